"""Finds the scheduler to which a job that fits leaves its room."""

from collections.abc import Sequence

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.attempts.yielding import contest_for
from dra_scheduling.inbound.inbound_pods import InboundPods
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject


def contesting_scheduler(cluster: Cluster, places: Sequence[Assignment]) -> str:
    """Return the scheduler whose unbound pods could take one of the places, else nothing.

    No object shows since when they could, so all count as on their way, as after a restart.
    """
    inbound, pods = InboundPods(cluster.scheduler_names, 1.0, cluster.pools, cluster.classes), cluster.placements.pods
    if not (unbound := [one for one in pods.values() if not one.spec.node_name and inbound.is_foreign(one)]):
        return ""
    nodes = {one.node: cluster.nodes[one.node].node for one in places}
    bound = (one for one in pods.values() if one.spec.node_name in nodes)
    objects: list[KubernetesObject] = [*nodes.values(), *cluster.claims.values(), *bound, *unbound]
    for value in objects:
        inbound.apply(value)
    inbound.advance(1.0)
    contests = (
        contest_for(cluster, inbound, one, [each for each in places if each.node == one.node]) for one in places
    )
    return next((one.scheduler for one in contests if one), "")
