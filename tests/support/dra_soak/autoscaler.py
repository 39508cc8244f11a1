"""Cluster Autoscaler, played from its source, with one group of nodes. It counts only GPUs, and drains no node.

Scale-down follows `eligibility.go` and `actuator.go`: an unneeded node gets a soft taint, later a hard one, and is
deleted after a delay unless a pod has arrived.
"""

from collections import Counter

from dra_builders.scale_ups import CANDIDATE, SCAN_SECONDS, TO_BE_DELETED, pod_event, scale_up
from dra_builders.storage_manifests import csi_node
from dra_histories.checker import events as ev
from dra_soak.checker.autoscaling import KEPT_BY_USER, SCALE_DOWN_DISABLED, asking_pods
from dra_soak.plans import SoakPlan
from dra_soak.world import SoakWorld

NODE_GPUS, RACK = 4, 8
DELETE_DELAY_SECONDS = 5


class SoakAutoscaler:
    def __init__(self, world: SoakWorld, plan: SoakPlan, counts: Counter) -> None:
        self._world, self._group, self._storage, self._counts = world, plan.node_group, plan.storage, counts
        self._booting: list[str] = []
        self._nodes: dict[str, ev.NodeSet] = {}
        self._unneeded: dict[str, float] = {}
        self._said: dict[str, str] = {}
        world.note(ev.Autoscaled())
        kept = {"metadata": {"annotations": {SCALE_DOWN_DISABLED: "true", KEPT_BY_USER: "true"}}}
        world.stored.patch(world.stored.get("Node", "", plan.nodes[0].name), kept)
        world.after(SCAN_SECONDS, self._scan)

    def _scan(self) -> None:
        world, books, group = self._world, self._world.books, self._group
        nodes = (one for one in books.nodes.values() if one.gpus and not one.is_cordoned)
        free = {one.name: books.free(one) for one in nodes} | dict.fromkeys(self._booting, NODE_GPUS)
        pods = asking_pods(world.stored, books)
        most = 0 if world.now < group.sold_out_until else group.most - len(self._nodes) - len(self._booting)
        found = scale_up({name: books.pods[name].made.gpus for name in pods}, free, NODE_GPUS, most)
        for index in range(found.nodes):
            self._launch(group.boot_seconds * (1 + index / 2), tuple(found.reasons))
        for name, reason in found.reasons.items():
            if found.nodes or self._said.get(pods[name]["metadata"]["uid"]) != reason:
                self._said[pods[name]["metadata"]["uid"]] = reason
                world.stored.put(pod_event(pods[name], reason, world.stored.timestamp()))
        for name in self._nodes:
            self._scale_down(name, is_needed=name in found.needed or self._is_used(name))
        world.after(SCAN_SECONDS, self._scan)

    def _launch(self, seconds: float, pods: tuple[str, ...]) -> None:
        self._counts["autoscaler: nodes added"] += 1
        self._booting.append(name := f"c{self._counts['autoscaler: nodes added']}")
        self._world.note(ev.Launched(name, self._world.now + seconds, pods))
        self._world.after(seconds, self._arrive, name)

    def _arrive(self, name: str) -> None:
        self._booting.remove(name)
        self._nodes[name] = ev.NodeSet(name, NODE_GPUS, has_dra=True, rack=RACK)
        if self._storage:
            self._world.save(csi_node(name, self._storage.limits))
        self._world.set_node(self._nodes[name])

    def _is_used(self, name: str) -> bool:
        pods = (self._world.stored.get("Pod", *one.key) for one in self._world.pods.values())
        return any(name == (one["spec"].get("nodeName") or one["status"].get("nominatedNodeName")) for one in pods)

    def _scale_down(self, name: str, *, is_needed: bool) -> None:
        world, node = self._world, self._world.stored.get("Node", "", name)
        if is_needed or node["metadata"].get("annotations", {}).get(SCALE_DOWN_DISABLED) == "true":
            self._counts["autoscaler: scans that spared a marked node"] += not is_needed
            self._unneeded.pop(name, None)
            self._taint(name)
        elif world.now < self._unneeded.setdefault(name, world.now) + self._group.unneeded_seconds:
            self._taint(name, CANDIDATE)
        else:
            self._taint(name, CANDIDATE, TO_BE_DELETED)
            world.note(self._nodes[name]._replace(is_cordoned=True))
            world.after(DELETE_DELAY_SECONDS, self._delete, name)

    def _delete(self, name: str) -> None:
        del self._unneeded[name]
        if any(one.node == name for one in self._world.pods.values()):
            self._taint(name)
            self._world.note(self._nodes[name])
        else:
            self._counts["autoscaler: nodes removed"] += 1
            self._world.lose_node(self._nodes.pop(name))

    def _taint(self, name: str, *taints: dict) -> None:
        node = self._world.stored.get("Node", "", name)
        if list(taints) != node.get("spec", {}).get("taints", []):
            self._world.stored.patch(node, {"spec": {"taints": list(taints)}})
