"""Plans in which nodes change between a device plugin, a DRA driver, and both for the same GPUs."""

from random import Random

from dra_histories.checker.cards import BOTH, WAYS, in_way
from dra_histories.plans import Plan, Step

FIRST_TWO_WAYS = 20_000_000
SWITCH = "switch"
"""Its number is the index of the node's new way."""


def with_two_ways(plan: Plan, seed: int) -> Plan:
    """Return a plan, of the histories or the soak, in which about half of the workloads have claims."""
    dice = Random(f"two ways {seed}")
    nodes = [in_way(one, dice.choice([BOTH, BOTH, *WAYS])) for one in plan.nodes]
    wishes = [one._replace(has_claims=dice.random() < 0.5) for one in plan.wishes]
    times = (dice.choice(plan.steps).time + dice.choice([0, 1, 20, 200]) for _ in range(dice.randint(0, 4)))
    switches = [Step(time, SWITCH, dice.choice(nodes).name, dice.randrange(len(WAYS))) for time in times]
    steps = sorted((*plan.steps, *switches), key=lambda one: one.time)
    return plan._replace(nodes=tuple(nodes), wishes=tuple(wishes), steps=tuple(steps))
