"""Finds the moves that are in vain, because further pods of the same workload would reclaim the new places.

Pods that are not one gang's minimum search their victims one after the other. The first could move a borrower to an
idle GPU that the last one needs, so that the borrower would be announced as moved, and then lose its new place.
"""

from msgspec.structs import replace

from dra_scheduling.basics.mappings import plus
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, RECLAIM
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU
from dra_scheduling.queues.reclaim_rights import Aftermath
from dra_scheduling.victims.consolidation import SpareDevices
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.search.bounds import DemandRooms
from dra_scheduling.victims.search.victim_search import Victims
from kube_cel.quantity import NANO_PER_UNIT


def instead_of_vain_moves(occupants: Occupants, preemptor: Preemptor, found: Victims) -> Victims | None:
    """Propose to reclaim the same victims, if all that they hold is borrowed and the moves are in vain."""
    if found.reason != CONSOLIDATE or found.later or not _needs_idle_gpus(occupants, preemptor):
        return None
    rights = Reclaim(occupants, preemptor)
    if any(map(rights.verdict_on, found.units)) or rights.left_short(rights.reclaimed(found.units)):
        return None
    return replace(found, reason=RECLAIM, moves={})


def _needs_idle_gpus(occupants: Occupants, preemptor: Preemptor) -> bool:
    """Whether the job and further pods like it, all within the queue's share, need more GPUs than are idle for them."""
    cluster = occupants.cluster
    table, pods = cluster.shares.current(), list(preemptor.needed_pods)
    queue, demand = table.tree.leaf(preemptor.job.queue), cluster.charges.demand(pods)
    if cluster.charges.requested(queue).get(GPU, 0) <= cluster.charges.staying(queue).get(GPU, 0) + demand.get(GPU, 0):
        return False
    nodes = DemandRooms(occupants, preemptor.demands[0]).helpful(cluster.nodes)
    idle = SpareDevices(occupants).counted_on(nodes) * NANO_PER_UNIT
    shares = Aftermath(table)
    for pod in _further_pods(cluster, preemptor):
        pods.append(pod)
        demand = plus(demand, cluster.charges.demand((pod,)))
        if shares.exceeds_share(preemptor.job.queue, demand):
            return False
        if demand.get(GPU, 0) > idle:
            return not cluster.limits.would_exceed(pods)
    return False


def _further_pods(cluster: Cluster, preemptor: Preemptor) -> list[Pod]:
    """Return the other pods of the job or of its controller that have no place."""
    at = cluster.placements
    keys = cluster.jobs.workload_keys(preemptor.pods[0]) - {pod.key for pod in preemptor.needed_pods}
    waiting = (at.pods[key] for key in sorted(key for key in keys if key in at.unbound))
    return [pod for pod in waiting if cluster.is_pending(pod) and at.promise_of(pod.metadata.uid) is None]
