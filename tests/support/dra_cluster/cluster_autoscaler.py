"""Plays Cluster Autoscaler beside an API server, for one group of nodes with a device plugin."""

from dra_builders.scale_ups import CANDIDATE, SCAN_SECONDS, TO_BE_DELETED, pod_event, scale_up
from dra_cluster.mirror import EVENTS, PODS
from dra_cluster.world import NODES, World
from dra_controlplane.client import Json, path_of
from dra_controlplane.waiting import clock
from dra_scheduling.basics.times import time_of

GPU, NODE_GPUS = "nvidia.com/gpu", 8
BOOT_SECONDS, APART_SECONDS, UNNEEDED_SECONDS = 180, 120, 600


class ClusterAutoscaler:
    """Its group has `most` nodes at most, which come one after the other. It acts only within `run`."""

    def __init__(self, world: World, most: int = 10) -> None:
        self._world, self.most, self.bought = world, most, 0
        self._booting: dict[str, float] = {}
        self._unneeded: dict[str, float] = {}

    def add_node(self, stem: str) -> str:
        return self._world.node(stem, resources={GPU: str(NODE_GPUS)})

    def run(self, seconds: int) -> None:
        for _ in range(seconds // SCAN_SECONDS):
            self._scan(clock().time_of_day())
            clock().sleep(SCAN_SECONDS)

    def _scan(self, now: float) -> None:
        world = self._world
        for name in [name for name, when in self._booting.items() if when <= now]:
            del self._booting[name]
            self.add_node(name)
        nodes = {one["metadata"]["name"]: one for one in world.api.items(NODES)}
        pods = {one["metadata"]["name"]: one for one in world.mirror.items(PODS, world.namespace)}
        free = {name: NODE_GPUS for name, one in nodes.items() if TO_BE_DELETED not in _taints(one)}
        for pod in (one for one in pods.values() if one["spec"].get("nodeName") in free):
            free[pod["spec"]["nodeName"]] -= _gpus(pod)
        free |= dict.fromkeys(self._booting, NODE_GPUS)
        asking = {name: _gpus(pod) for name, pod in pods.items() if _asks(pod)}
        found = scale_up(asking, free, NODE_GPUS, self.most - len(free))
        for index in range(found.nodes):
            self.bought += 1
            self._booting[f"new-{self.bought}"] = now + BOOT_SECONDS + index * APART_SECONDS
        for name, reason in found.reasons.items():
            event = pod_event(pods[name], reason, time_of(now))
            world.ensure(event)
            world.api.patch(path_of(EVENTS, event["metadata"]["name"], namespace=world.namespace), event)
        for name, node in nodes.items():
            self._scale_down(node, now, is_needed=name in found.needed or free.get(name, NODE_GPUS) < NODE_GPUS)

    def _scale_down(self, node: Json, now: float, *, is_needed: bool) -> None:
        name, notes = node["metadata"]["name"], node["metadata"].get("annotations") or {}
        if TO_BE_DELETED in _taints(node):
            self._world.remove(NODES, name)
            return
        if is_needed or notes.get("cluster-autoscaler.kubernetes.io/scale-down-disabled") == "true":
            self._unneeded.pop(name, None)
            taints = []
        else:
            taints = [CANDIDATE if now < self._unneeded.setdefault(name, now) + UNNEEDED_SECONDS else TO_BE_DELETED]
        if taints != _taints(node):
            self._world.api.patch(path_of(NODES, name), {"spec": {"taints": taints}})


def _taints(node: Json) -> list[Json]:
    return node.get("spec", {}).get("taints") or []


def _gpus(pod: Json) -> int:
    return sum(int(one["resources"]["limits"].get(GPU, 0)) for one in pod["spec"]["containers"])


def _asks(pod: Json) -> bool:
    status = pod.get("status") or {}
    said = {(one["type"], one.get("reason")) for one in status.get("conditions") or ()}
    is_marked = ("PodScheduled", "Unschedulable") in said
    return is_marked and not pod["spec"].get("nodeName") and not status.get("nominatedNodeName")
