"""Says whom the end of a *bystander* cannot start: a pod of another scheduler that has no devices.

Such pods come and go all the time, and mostly on nodes whose devices are all taken. Their number grows with the
cluster, as does that of the waiting jobs, so an attempt for each job after each of them would cost its square.
"""

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.extended_resources.resource_names import DeviceRank, device_rank
from dra_scheduling.gangs.node_counts import idle_devices, plugin_devices
from dra_scheduling.model.pods import Pod


def is_bystander(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod is bound by another scheduler, and has no devices."""
    return cluster.is_bound_by_others(pod) and device_rank(pod) is DeviceRank.NONE


class Bystanders:
    """The answers for a queue of pods. They follow from the cluster alone."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def busy_node_of(self, changed: object) -> str:
        """Return the node of a bystander if no device is idle there, or held for a job; else nothing."""
        cluster = self._cluster
        if type(changed) is not Pod or not is_bystander(cluster, changed):
            return ""
        state = cluster.nodes.get(node := changed.spec.node_name)
        return node if state and node not in cluster.holds.nodes and idle_devices(cluster, state) == 0 else ""

    def awaits_devices_elsewhere(self, uid: str, node: str) -> bool:
        """Whether the pod is promised the devices of victims on another node."""
        placements = self._cluster.placements
        promise = placements.promise_of(uid)
        if promise is None or promise.assignment.node == node or not placements.awaits_victims(promise):
            return False
        results = (each for one in allocations_of(promise.assignment) for each in one.devices.results)
        of_plugins = plugin_devices(pod_requests(promise.assignment.pod).amounts)
        return of_plugins > 0 or any(not one.admin_access for one in results)
