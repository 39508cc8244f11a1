"""Plans in which some nodes have a maintenance, less than a day after it is announced."""

from random import Random

from dra_histories.checker.events import NodeSet
from dra_histories.plans import Plan, Step

ANNOUNCE, REOPEN = "announce", "reopen"
"""The second tells the checker that the window is over. A soak may play it sooner, which calls the window off."""
WINDOW_SECONDS = 200


def with_maintenance(plan: Plan, seed: int) -> Plan:
    dice = Random(f"maintenance {seed}")
    if dice.random() < 0.5 or not plan.nodes:
        return plan
    time, notice, steps = dice.choice(plan.steps).time, dice.choice([0, 100, 400, 1500]), []
    for node in dice.sample(plan.nodes, dice.randint(1, min(2, len(plan.nodes)))):
        steps += Step(time, ANNOUNCE, node.name, notice), Step(time + notice + WINDOW_SECONDS + 1, REOPEN, node.name)
    return plan._replace(steps=(*plan.steps, *steps))


def maintained(node: NodeSet, step: Step, now: float) -> NodeSet:
    """Return the node after such a step. Whatever else is done to a node calls its maintenance off."""
    if step.verb == REOPEN:
        if not node.maintenance:
            return node
        return node._replace(is_cordoned=False, maintenance=node.maintenance if node.maintenance[1] <= now else ())
    start = int(now) + step.number
    return node if node.is_cordoned else node._replace(is_cordoned=True, maintenance=(start, start + WINDOW_SECONDS))
