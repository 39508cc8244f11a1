"""Pods that do not start after their Binding: another scheduler gives their GPUs away, or kubelet rejects them."""

from random import Random

from msgspec.structs import replace

from dra_histories.checker import events as ev
from dra_histories.manifests import GPU
from dra_histories.plans import Plan, Step
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaimConsumerReference
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

FIRST_UNLUCKY = 8_000_000
START_SECONDS = 10
"""So long a pod that collides takes to start. The other scheduler's pod ends then."""


def with_failed_starts(plan: Plan, seed: int) -> Plan:
    """Return the plan with collisions for the next pods of some workloads, and a node that rejects pods for a time."""
    dice, submits = Random(f"unlucky {seed}"), [one for one in plan.steps if one.verb == "submit"]
    steps = [Step(one.time, "collide", one.target, dice.randint(1, 3)) for one in submits if dice.random() < 0.5]
    steps.append(Step(dice.choice(submits).time, "reject", dice.choice(plan.nodes).name, dice.choice([5, 100, 700])))
    return plan._replace(steps=tuple(sorted((*steps, *plan.steps), key=lambda one: one.time)))


class FailedStarts:
    def __init__(self, world) -> None:
        self._world = world
        self._collisions: dict[str, int] = {}
        self._rejects_until: dict[str, float] = {}

    def arm(self, step: Step) -> None:
        if step.verb == "collide":
            self._collisions[step.target] = step.number
        else:
            self._rejects_until[step.target] = self._world.now + step.number

    def strike(self, pod) -> bool:
        """Return whether a pod that was just bound does not start now."""
        world = self._world
        if pod.made.gpus and world.now < self._rejects_until.get(pod.node, 0):
            world.after(1, lambda: pod.is_active and self._reject(pod))
            return True
        if pod.made.gpus >= 1 and self._collisions.get(pod.made.workload):
            self._collisions[pod.made.workload] -= 1
            world.after(0.5, lambda: pod.is_active and self._collide(pod))
            return True
        return False

    def _set_status(self, pod, **status) -> None:
        api = self._world.stage.api
        stored = api.get(Pod, pod.key)
        api.put(replace(stored, status=replace(stored.status, start_time=time_of(api.time), **status)))

    def _reject(self, pod) -> None:
        self._world.note(ev.Acted(ev.REJECT, pod.made.pod))
        self._set_status(pod, reason="UnexpectedAdmissionError")
        self._world.end(pod, "Failed")

    def _collide(self, pod) -> None:
        world, name = self._world, f"rival-of-{pod.made.pod}"
        api = world.stage.api
        world.note(ev.Acted(ev.COLLIDE, pod.made.pod))
        users = (ResourceClaimConsumerReference(resource="pods", name=name, uid=name),)
        meta = {"name": name, "namespace": pod.key.namespace, "uid": name}
        claims = [
            replace(one, metadata=ObjectMeta(**meta), status=replace(one.status, reserved_for=users))
            for one in api.claims_of(api.get(Pod, pod.key))
        ]
        asked = {} if claims else {GPU: str(max(api.cluster.nodes[pod.node].free[GPU], 0) + pod.made.gpus)}
        spec = {"nodeName": pod.node, "containers": [{"name": "main", "resources": {"limits": asked}}]}
        spec["resourceClaims"] = [{"name": "gpu", "resourceClaimName": name} for _ in claims]
        meta["creationTimestamp"] = time_of(api.time)
        rival = read({"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec})
        for one in (*claims, rival):
            api.put(one)
        world.after(START_SECONDS, lambda: self._start(pod, rival))

    def _start(self, pod, rival: Pod) -> None:
        self._world.note(ev.Acted(ev.PART, pod.made.pod))
        self._world.stage.api.delete(rival)
        if pod.is_active:
            self._set_status(pod, phase="Running")
            self._world.get_ready(pod)
