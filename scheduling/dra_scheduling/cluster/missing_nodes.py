"""The nodes whose devices take no pods for now, and the guard against many of them failing at once.

A node is missing while it is cordoned, not ready, faulty or in its maintenance. One that was deleted cannot be told
from quotas that never fitted.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property

from dra_scheduling.basics.mappings import add_amounts, plus
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.restricted_nodes import is_down
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.cluster.node_gpus import NodeGpus
from dra_scheduling.cluster.restarts import first_lost_pod
from dra_scheduling.model.pods import CORDON_TAINT, Node, Pod
from dra_scheduling.queues.amounts import Amounts
from dra_scheduling.queues.shortage import NodeLoss, parts_of

WINDOW_SECONDS = 600.0
"""Taints that were added at most so long before or after one count as added together with it."""
JOINING_SECONDS = 60.0
FEW_DEVICES = 2
"""So many are never too many, however small the cluster is."""


class NodeWaves:
    """Counts the nodes that failed together. `times` are those of each node's faults; 0 belongs to every wave."""

    def __init__(self, cluster: Cluster, times: Mapping[str, Sequence[float]], percent: float) -> None:
        self._cluster, self._times, self._percent = cluster, times, percent

    def above_limit(self, time: float) -> int:
        """Return the number of nodes in the wave around this time, or 0 if that is within the limit."""
        times = self._times.values()
        wave = sum(any(not (one and time) or abs(one - time) <= WINDOW_SECONDS for one in some) for some in times)
        is_within = wave <= 1 or wave <= max(min(FEW_DEVICES, self.total / 2), self.total * self._percent / 100)
        return 0 if is_within else wave

    @cached_property
    def total(self) -> int:
        """The number of nodes with GPUs. A faulty one may have lost them."""
        gpus = NodeGpus(self._cluster)
        return sum(name in self._times or gpus.has_any(state) for name, state in self._cluster.nodes.items())


class MissingNodes:
    """The missing nodes in one state of the cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        names = {*cluster.charges.closed_nodes(), *cluster.faults.nodes}
        times = {name: self._since(cluster.nodes[name].node) for name in names if name in cluster.nodes}
        self._devices = {name: own for name in times if times[name] and (own := cluster.charges.devices_on(name))}
        self._times = {name: times[name] for name in self._devices}

    @cached_property
    def guarded(self) -> set[str]:
        """Those that went together with too many others. Nobody is evicted for them."""
        waves = NodeWaves(self._cluster, self._times, self._cluster.faults.limit_percent)
        large = set(filter(waves.above_limit, {one for some in self._times.values() for one in some}))
        return {name for name, some in self._times.items() if not large.isdisjoint(some)}

    def shortage(self) -> NodeLoss | None:
        """Return what queues have to share the loss of, None if that is nothing."""
        if not (nodes := self._devices.keys() - self.guarded):
            return None
        cluster = self._cluster
        counted = (one for one in self._devices if not is_down(cluster.nodes[one].node))
        left = plus(cluster.charges.total(), _sum(map(self._devices.__getitem__, counted)), -1)
        missing = plus(_sum(map(self._devices.__getitem__, nodes)), self._staying_on(nodes), -1)
        missing = {name: amount for name, amount in missing.items() if amount > 0}
        return NodeLoss(plus(left, self._staying_on(self._devices)), missing)

    def lacked_by(self, demand: Amounts) -> tuple[str, ...]:
        """Return the nodes of the `shortage` whose lost devices are of a kind in the demand."""
        asked = self._cluster.queues.models.judged(demand)
        nodes = self._devices.keys() - self.guarded
        lost = {node: plus(self._devices[node], self._staying_on((node,)), -1) for node in nodes}
        return tuple(sorted(node for node, some in lost.items() if any(some.get(name, 0) > 0 for name in asked)))

    def _staying_on(self, nodes: Iterable[str]) -> Amounts:
        pods = [pod for node in nodes for pod in self._cluster.placements.pods_on(node)]
        return _sum(self._cluster.charges.freed_by(pods).values())

    def _since(self, node: Node) -> list[float]:
        """Return when each reason began for which the node is missing, 0 where that is unknown."""
        planned, taints = self._cluster.maintenance, node.spec.taints
        texts = [one.time_added for one in self._cluster.faults.nodes.get(node.name, ())]
        texts += [one.time_added for one in taints if one.key == CORDON_TAINT] or [""] * node.spec.unschedulable
        # A node that is joining has never been ready, so nobody has lost its devices.
        joined_at = seconds_of(node.metadata.creation_timestamp) + JOINING_SECONDS
        if node.ready and is_down(node) and not 0 < seconds_of(node.ready.last_transition_time) <= joined_at:
            texts.append(node.ready.last_transition_time)
        window = [planned.by_node[node.name].start] if planned.is_under_way(node.name) else []
        return [*map(seconds_of, texts), *window]


def why_quota_is_kept(cluster: Cluster, pods: Sequence[Pod], *, stops_gang: bool) -> str:
    """Return as what these pods keep their queue's whole quota while nodes are missing; empty if they share the loss.

    A service could lose its last replica, or take the place back. A pod that has no node yet loses no work.
    """
    if any(map(cluster.jobs.serves, pods)):
        return "a service"
    if stops_gang:
        return "a gang"
    bound = [pod for pod in pods if pod.spec.node_name]
    return "pods that might not come back" if first_lost_pod(cluster, bound) else ""


def is_within_part(cluster: Cluster, queue: str, demand: Amounts) -> bool:
    """Whether queues share a loss of the devices in the demand, and this one stays within its part with it."""
    if (shortage := MissingNodes(cluster).shortage()) is None:
        return False
    table, leaf = cluster.shares.current(), cluster.queues.leaf(queue)
    asked, held = table.tree.models.judged(demand), table.charges.staying(leaf)
    parts = {name: parts_of(table, shortage, name) for name in asked.keys() & shortage.missing.keys()}
    fits = [held.get(name, 0) + asked[name] <= some.get(leaf, 0) for name, some in parts.items() if some]
    return bool(fits) and all(fits)


def _sum(some: Iterable[Amounts]) -> Amounts:
    return add_amounts({}, (item for one in some for item in one.items()))
