"""Plays `kubectl drain --ignore-daemonsets --force` on some nodes. Source: `k8s.io/kubectl/pkg/drain`."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.node_life_cycle import DRAIN
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster.collisions import is_staying
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets
from dra_scheduling.fit.plugins.node_unschedulable import UNSCHEDULABLE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.nodeclaims.termination import is_tied_to_node


class BlockedPod(NamedTuple):
    """A pod that the drain cannot evict, and why."""

    pod: Pod
    message: str


class Drain:
    """One run of the command: it cordons all nodes, and then empties one after the other."""

    def __init__(self, played: SimulatedCluster, nodes: Sequence[str]) -> None:
        self._api, self._evictions = played.api, played.evictions
        self._nodes = list(dict.fromkeys(nodes))
        """Those that are not empty yet."""
        for name in self._nodes:
            self._cordon(name)
        self._listed = self._pods_on(self._nodes[0]) if self._nodes else []

    def advance(self) -> bool:
        """Evict the pods that their budgets let go, and return whether there were any."""
        known = len(self._evictions.done)
        while self._nodes and not self._remaining():
            del self._nodes[0]
            self._listed = self._pods_on(self._nodes[0]) if self._nodes else []
        for pod in self._remaining():
            self._evictions.evict(pod, DRAIN)
        return len(self._evictions.done) > known

    def blocked(self) -> Iterator[BlockedPod]:
        """Yield the pods for which the command still waits."""
        budgets = PodBudgets(self._api.cluster.budgets)
        for pod in filter(is_staying, self._remaining()):
            yield from (BlockedPod(pod, str(refusal)) for refusal in budgets.refusals([pod]).values())
        for pod in filter(is_staying, (pod for node in self._nodes[1:] for pod in self._pods_on(node))):
            yield BlockedPod(pod, f"the drain has not got past node {self._nodes[0]}")

    def _cordon(self, name: str) -> None:
        node = self._api.get(Node, ObjectKey("", name))
        if node is not None and not node.spec.unschedulable:
            # The node controller adds the taint, by whose time the scheduler knows since when the node is missing.
            taints = (*node.spec.taints, replace(UNSCHEDULABLE, time_added=time_of(self._api.time)))
            self._api.put(replace(node, spec=replace(node.spec, unschedulable=True, taints=taints)))

    def _pods_on(self, node: str) -> list[Pod]:
        pods = (pod for pod in self._api.of(Pod) if pod.spec.node_name == node)
        return [pod for pod in pods if not (pod.is_finished or is_tied_to_node(pod))]

    def _remaining(self) -> list[Pod]:
        """Return the listed pods that are still there. One that tolerates the cordon may have been replaced there."""
        pairs = ((listed, self._api.get(Pod, listed.key)) for listed in self._listed)
        return [pod for listed, pod in pairs if pod is not None and pod.metadata.uid == listed.metadata.uid]
