"""Plans in which a gang needs victims on several nodes, and things happen while its long search is taken over."""

from random import Random

from dra_histories.checker.events import NodeSet
from dra_histories.plans import VERBS, Plan, Step, Wish, random_queues, random_steps, random_wish

FIRST_SLOW = 9_000_000
ARRIVAL = 700
"""When the gang comes: after the longest min-runtime."""


def slow_plan(seed: int) -> Plan:
    """Return a full cluster, the gang, and a few steps in the seconds after its arrival."""
    dice = Random(f"slow plan {seed}")
    dra = dice.choice([0, 0.5, 1, 1])
    nodes = [NodeSet(f"n{i}", 4, dice.random() < dra, rack=i // 2) for i in range(dice.choice([2, 3, 4]))]
    queues = random_queues(dice, 4 * len(nodes))
    leaves = [one.name for one in queues if all(other.parent != one.name for other in queues)]
    resident, rival, large = (random_wish(dice, index, leaves, has_dra=dra == 1) for index in range(3))
    home = dice.choice(leaves or [""])
    filler = Wish("filler", "Deployment", dice.choice([home, *leaves]), "low", gpus=2, size=2 * len(nodes))
    large = large._replace(name="large", kind=dice.choice(["Gang", "Gang", "JobSet", "MPI"]), queue=home)
    large = large._replace(priority="high", gpus=dice.choice([3, 4]), size=dice.randint(2, max(len(nodes) - 1, 2)))
    large = large._replace(surplus=0, copies=1, budget=0, has_initializer=False)
    wishes = [resident, filler, large]
    steps = [Step(time, "submit", one.name) for time, one in zip((0, 5, ARRIVAL), wishes, strict=True)]
    steps.append(Step(ARRIVAL + dice.randint(1, 6), "submit", rival.name))
    for verb in dice.choices([*VERBS, "taint"], k=dice.randint(1, 4)):
        steps += random_steps(dice, Step(ARRIVAL + dice.randint(1, 6), verb), nodes, leaves, wishes)
    steps.sort(key=lambda one: one.time)
    return Plan(tuple(nodes), tuple(queues), (*wishes, rival), tuple(steps), slow_seed=seed)
