"""Plans in which one queue's workloads have it from the label of their namespace, which is edited while they run.

The checker knows one queue for each workload. So the label is edited only while none of their pods waits, and is
corrected once one is created. Any effect on a running pod then shows as a broken invariant.
"""

from random import Random

from dra_histories.checker.events import DEFAULT_QUEUE
from dra_histories.plans import GUEST, Plan, Step


def with_namespace_queue(plan: Plan, seed: int) -> Plan:
    dice, names = Random(f"namespace {seed}"), [one.name for one in plan.queues]
    named = {one.queue for one in plan.wishes if one.source != GUEST and one.kind != "System"}
    if not named or named & {"", DEFAULT_QUEUE} or dice.random() < 0.5:
        return plan
    queue = dice.choice(sorted(named))
    wishes = tuple(
        one._replace(is_queued_by_namespace=one.queue == queue and one.source != GUEST and one.kind != "System")
        for one in plan.wishes
    )
    times = (max(one.time + dice.choice([-1, 20]), 0) for one in plan.steps if dice.random() < 0.3)
    edits = [Step(time, "relabel", dice.choice([*names, "", "mistyped"])) for time in times]
    return plan._replace(wishes=wishes, steps=tuple(sorted((*plan.steps, *edits), key=lambda one: one.time)))
