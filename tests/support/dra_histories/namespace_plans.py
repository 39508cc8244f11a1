"""Plans in which one queue belongs to the namespace of the workloads, and some have it from its label.

The checker knows one queue for each workload. So the label is edited only while none of their pods waits, and is
corrected once one is created. Any effect on a running pod then shows as a broken invariant. A further namespace names
the queue all the time, so that meanwhile they run in a queue that is closed to them.

These workloads have the label `project` with another queue, also edited while they run. An urgent stranger names their
queue. No checker hears of it unless it gets something, so all must be as if it were not there.
"""

from random import Random

from dra_histories.checker.events import DEFAULT_QUEUE, Trespassed
from dra_histories.manifests import GPU, NAMESPACE, VALUES, manifest
from dra_histories.plans import GUEST, Plan, Step, Wish

LABEL = KEPT = "dra-scheduler.dev/queue"
OWN, INTRUDE, REPROJECT, RELABEL = VERBS = "own", "intrude", "reproject", "relabel"
STRANGER = "stranger"
"""The name of the namespace without a queue, of its pod, and of that pod's group."""
WAYS_IN = "kai.scheduler/queue", "project", "PodGroup"


def with_namespace_queue(plan: Plan, seed: int, *, is_edited: bool = True) -> Plan:
    dice, names = Random(f"namespace {seed}"), [one.name for one in plan.queues]
    named = {one.queue for one in plan.wishes if one.source != GUEST and one.kind != "System"}
    if not named or named & {"", DEFAULT_QUEUE} or dice.random() < 0.5:
        return plan
    queue = dice.choice(sorted(named))
    times = (max(one.time + dice.choice([-1, 20]), 0) for one in plan.steps if dice.random() < 0.3)
    edits = [Step(time, RELABEL, dice.choice([*names, "", "mistyped"])) for time in times] * is_edited
    others = [*(one for one in names if one != queue), "website"]
    wishes = tuple(
        one._replace(is_queued_by_namespace=True, project=dice.choice(["", *others]))
        if one.queue == queue and one.source != GUEST and one.kind != "System"
        else one
        for one in plan.wishes
    )
    # The stranger is tried every few minutes, so it does not come before the month for which a pod `old` runs alone.
    late = [one.time for one in plan.steps if one.target != "old"]
    edits += [Step(time + 20, REPROJECT, dice.choice(others)) for time in dice.sample(late, min(len(late), 2))]
    edits += [Step(dice.choice(late), INTRUDE, queue, dice.choice([1, 2]), (("way", dice.choice(WAYS_IN)),))]
    steps = sorted((Step(0, OWN, queue), *plan.steps, *edits), key=lambda one: one.time)
    return plan._replace(wishes=wishes, steps=tuple(steps))


def namespace_object(name: str, queue: str) -> dict:
    return manifest("v1", "Namespace", name, {"labels": {LABEL: queue} if queue else {}})


def act(world, step: Step) -> None:
    """Carry out a step with one of the `VERBS`, in the world of a history or of a soak."""
    pods = [one for one in world.pods.values() if one.owner.wish.is_queued_by_namespace]
    if step.verb == OWN:
        for name in ("second", NAMESPACE):
            world.save(namespace_object(name, step.target))
    elif step.verb == INTRUDE:
        for raw in _stranger(step):
            world.save(raw)
    elif step.verb == REPROJECT:
        for pod in (one for one in pods if one.node):
            world.label_pod(pod, {"project": step.target})
    elif all(one.node for one in pods):
        world.label_namespace(step.target)


def _stranger(step: Step) -> list[dict]:
    way, meta = dict(step.fields)["way"], {"namespace": STRANGER, "labels": {"app": STRANGER}}
    spec = {"schedulerName": "dra-scheduler", "priority": VALUES["high"], "priorityClassName": "high"}
    spec["containers"] = [{"name": "main", "image": "app", "resources": {"limits": {GPU: str(step.number)}}}]
    found = [namespace_object(STRANGER, "")]
    if way == "PodGroup":
        terms = {"minMember": 1, "queue": step.target, "priorityClassName": "high"}
        found.append(manifest("scheduling.run.ai/v2alpha2", way, STRANGER, meta, spec=terms))
        meta |= {"annotations": {"pod-group-name": STRANGER}}
    else:
        meta["labels"][way] = step.target
    return [*found, manifest("v1", "Pod", STRANGER, meta, spec=spec)]


def in_wrong_queue(pod: str, wish: Wish, annotations) -> list[Trespassed]:
    """Return the event if a pod is bound in another queue than that of its namespace. Kueue's pods are in none."""
    queue = annotations.get(KEPT, wish.queue)
    return [Trespassed(pod, queue)] * (wish.is_queued_by_namespace and queue != wish.queue)
