"""Says whom the end of a *bystander* cannot start: a pod of another scheduler that has no devices.

Such pods come and go all the time, and mostly on nodes whose devices are all taken. Their number grows with the
cluster, as does that of the waiting jobs, so an attempt for each job after each of them would cost its square.
"""

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.extended_resources.resource_names import DeviceRank, device_rank
from dra_scheduling.gangs.node_counts import idle_devices, plugin_devices
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import NODE_RESOURCES


def is_bystander(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod is bound by another scheduler, and has no devices."""
    return cluster.is_bound_by_others(pod) and device_rank(pod) is DeviceRank.NONE


def bears_on_remainder(cluster: Cluster) -> bool:
    """Whether bystanders take of what the written quotas leave. Only quotas of cpu or memory leave any of these."""
    return not cluster.queues.remainder.written.keys().isdisjoint(NODE_RESOURCES)


class Bystanders:
    """The answers for a queue of pods. They follow from the cluster alone."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._without_devices: set[ObjectKey] = set()
        """Our own pods without devices, waiting or placed."""
        for key in cluster.placements.pods:
            self._follow(key)
        cluster.placements.pod_watchers.append(self._follow)

    def _follow(self, key: ObjectKey) -> None:
        cluster = self._cluster
        if cluster.journal.is_open:
            return
        pod = cluster.placements.pods.get(key)
        is_ours = pod is not None and pod.spec.scheduler_name in cluster.scheduler_names and not pod.is_finished
        if pod is not None and is_ours and device_rank(pod) is DeviceRank.NONE:
            self._without_devices.add(key)
        else:
            self._without_devices.discard(key)

    def busy_node_of(self, changed: object) -> str:
        """Return the node of a bystander if no device is idle there, or held for a job; else nothing."""
        cluster = self._cluster
        if type(changed) is not Pod or not is_bystander(cluster, changed):
            return ""
        state = cluster.nodes.get(node := changed.spec.node_name)
        return node if state and node not in cluster.holds.nodes and idle_devices(cluster, state) == 0 else ""

    def is_of_no_use(self, node: str) -> bool:
        """Whether room on a busy node starts no job even with victims: it has no devices, and our pods need some.

        A placed pod without devices could move there, and so make room for a job on another node. A driver is admitted
        by the cpus of the whole cluster. If fair shares change, that is an event of its own.
        """
        cluster, state = self._cluster, self._cluster.nodes[node]
        if self._without_devices or cluster.jobs.drivers.drivers or bears_on_remainder(cluster):
            return False
        return not (plugin_devices(state.allocatable) or cluster.pools.on_node(state.place))

    def awaits_devices_elsewhere(self, uid: str, node: str) -> bool:
        """Whether the pod is promised the devices of victims on another node."""
        placements = self._cluster.placements
        promise = placements.promise_of(uid)
        if promise is None or promise.assignment.node == node or not placements.awaits_victims(promise):
            return False
        results = (each for one in allocations_of(promise.assignment) for each in one.devices.results)
        of_plugins = plugin_devices(pod_requests(promise.assignment.pod).amounts)
        return of_plugins > 0 or any(not one.admin_access for one in results)
