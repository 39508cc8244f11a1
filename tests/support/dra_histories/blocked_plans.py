"""Plans with a pod that has been blocked for a day. No checker hears of it, so all must be as if it were not there."""

from random import Random

from dra_builders.obstacles import OBSTACLES, Scene
from dra_histories.checker.events import QueueSet
from dra_histories.manifests import GPU, NAMESPACE, START, VALUES, manifest, queue_object
from dra_histories.plans import TRAIN, Plan, Step, leaves_of
from dra_scheduling.basics.times import time_of

BLOCK, BLOCKED = "block", "blocked"
"""The verb, and the name of the pod and of a queue of its own."""
DRAWN = [one for one in OBSTACLES if one not in {"HostPortTaken", "QueueNotAllowed"}]
"""The first needs a further pod on every node, also on those that come later. `namespace_plans` plays the second."""


def with_obstacle(plan: Plan, seed: int, chance: float = 0.3) -> Plan:
    """Return the plan, at times with such a pod in one of its queues or in a further one without quota."""
    dice = Random(f"obstacle {seed}")
    if not plan.queues or dice.random() >= chance:
        return plan
    queue, gpus = dice.choice([BLOCKED, dice.choice(leaves_of(plan.queues))]), max(one.gpus for one in plan.nodes)
    # It is tried every few minutes, so it does not come before the month for which a pod `old` runs alone.
    at = next((index for index, one in enumerate(plan.steps) if one.target != "old"), 0)
    step = Step(plan.steps[at].time, BLOCK, queue, gpus or 1, (("reason", dice.choice(DRAWN)),))
    return plan._replace(steps=(*plan.steps[:at], step, *plan.steps[at:]))


def blocked_objects(step: Step) -> list[dict]:
    """Return the pod, after all that it needs. An obstacle that edits a Queue gets one of its own."""
    meta = {"namespace": NAMESPACE, "creationTimestamp": time_of(START - 86_400)}
    spec = {"schedulerName": "dra-scheduler", "priority": VALUES[TRAIN]}
    spec["containers"] = [{"name": "main", "image": "app", "resources": {"limits": {GPU: str(step.number)}}}]
    pod = manifest("v1", "Pod", BLOCKED, meta | {"labels": {"kai.scheduler/queue": step.target}}, spec=spec)
    scene = Scene(pod, queue_object(QueueSet(step.target, 0)))
    OBSTACLES[dict(step.fields)["reason"]](scene)
    if step.target == BLOCKED:
        return [scene.queue, *scene.manifests]
    is_edited = scene.queue != queue_object(QueueSet(step.target, 0))
    return blocked_objects(step._replace(target=BLOCKED)) if is_edited else scene.manifests
