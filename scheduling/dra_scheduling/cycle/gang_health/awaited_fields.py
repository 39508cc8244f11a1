"""Finds the members that wait for something which evicting their gang would not mend, such as an unknown field."""

from collections.abc import Container, Iterable

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.unknown_fields import UNKNOWN_FIELD
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.rules import refusals
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.node_state import NodeState


def awaits_field(cluster: Cluster, pods: Iterable[Pod]) -> bool:
    """Whether one of these pending pods is blocked so, or a class or pool that it could use has an unknown field."""
    pods = list(pods)
    if any(map(cluster.blocked.prevents_staleness, pods)):
        return True
    for one in dict.fromkeys(present_class(cluster, pod) for pod in pods):
        if any(why.reason == UNKNOWN_FIELD for why in _refusals_of(cluster, one)):
            return True
        if isinstance(one, PodClass) and one.has_devices:
            closed = {key for key, problem in cluster.pools.problems() if problem.has_unknown_field}
            if closed and any(_could_use(cluster, one, state, closed) for state in cluster.nodes.values()):
                return True
    return False


def _refusals_of(cluster: Cluster, wanted: PodClass | Refusal) -> list[Refusal]:
    """Return what rules out the pod, an extended resource or an alternative, whatever devices are free."""
    if isinstance(wanted, Refusal):
        return [wanted]
    query = wanted.needs.requested.query
    requests = [request for claim in query.claims for request in claim.requests] if query else []
    needs = (wanted.needs.on(offered, cluster.classes) for offered in cluster.offers)
    return [*(one for one in needs if isinstance(one, Refusal)), *(why for one in requests for why in one.left_out)]


def _could_use(cluster: Cluster, wanted: PodClass, state: NodeState, closed: Container[PoolKey]) -> bool:
    need = wanted.needs.on(state.offered, cluster.classes)
    if isinstance(need, Refusal) or need.query is None:
        return False
    pools = (pool for pool in cluster.pools.on_node(state.place) if pool.key in closed)
    has_devices = any(pool.verdict(criteria).usable for pool in pools for criteria in need.query.all_criteria)
    return has_devices and all(why.wake & ClusterEvent.ROOM for why in refusals(wanted.checks, state))
