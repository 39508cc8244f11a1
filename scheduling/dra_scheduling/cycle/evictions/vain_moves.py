"""Finds the moves that would be in vain, because the job's own queue would reclaim the new places at once."""

from msgspec.structs import replace

from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, RECLAIM
from dra_scheduling.queues.amounts import GPU
from dra_scheduling.victims.consolidation import SpareDevices
from dra_scheduling.victims.final_check import ForJob, eviction_refusal
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.settings import EvictionSettings
from kube_cel.quantity import NANO_PER_UNIT


def without_vain_moves(
    occupants: Occupants, preemptor: Preemptor, found: Victims, settings: EvictionSettings, now: float
) -> Victims:
    """Return the same victims as reclaimed ones, if all that they hold is borrowed and the idle GPUs are owed."""
    if found.reason != CONSOLIDATE or found.later or not _is_owed_more(occupants, preemptor):
        return found
    rights = Reclaim(occupants, preemptor)
    if any(map(rights.verdict_on, found.units)) or rights.leaves_short(found.units):
        return found
    lost = replace(found, reason=RECLAIM, moves={})
    return found if eviction_refusal(occupants.cluster, ForJob(occupants, preemptor, lost), settings, now) else lost


def _is_owed_more(occupants: Occupants, preemptor: Preemptor) -> bool:
    """Whether the job and further pods wait within the queue's quota or fair share for more GPUs than are idle."""
    cluster = occupants.cluster
    table, charges = cluster.shares.current(), cluster.charges
    queue = table.tree.leaf(preemptor.job.queue)
    owed = min(charges.claimed(queue).get(GPU, 0), table.entitled(queue).get(GPU, 0))
    idle = max(SpareDevices(occupants).whole * NANO_PER_UNIT, charges.demand(preemptor.needed_pods).get(GPU, 0))
    return owed - charges.staying(queue).get(GPU, 0) > idle
