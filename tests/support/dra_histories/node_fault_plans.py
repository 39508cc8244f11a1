"""Plans in which nodes report faults, by a taint or a condition. Some last, and some flap."""

from random import Random

from dra_histories.checker.events import NodeSet
from dra_histories.plans import Plan, Step

FIRST_NODE_FAULTS = 40_000_000
REPORT, CLEAR = "report", "clear"
"""The number of `REPORT` is the index of its mark."""
MARKS = ("taint", "condition")


def with_node_faults(plan: Plan, seed: int) -> Plan:
    """Return a plan, of the histories or the soak, with up to three faults soon after its steps."""
    dice, steps = Random(f"node faults {seed}"), [*plan.steps]
    for _ in range(dice.randint(1, 3)):
        time, node = dice.choice(plan.steps).time + dice.choice([1, 20, 200]), dice.choice(plan.nodes).name
        mark = dice.randrange(len(MARKS))
        for seconds in dice.choice([(45, 45), (5, 100), (58,), (62,), (200,), (200,), (700,), (700,)]):
            steps += (Step(time, REPORT, node, mark), Step(time + seconds, CLEAR, node))
            time += seconds + 5
    return plan._replace(steps=tuple(sorted(steps, key=lambda one: one.time)))


def reported(node: NodeSet, step: Step, now: float) -> NodeSet:
    """Return the node after such a step. One that is closed for another reason reports nothing."""
    if step.verb == CLEAR:
        return node._replace(is_cordoned=False, fault=()) if node.fault else node
    if node.is_cordoned or node.maintenance:
        return node
    return node._replace(is_cordoned=True, fault=(MARKS[step.number], now))
