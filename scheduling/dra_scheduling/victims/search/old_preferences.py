"""Preferences and passes that the search no longer has. Only old programs come here, by the table of moved names."""

from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.restarts import RESTART_SECONDS
from dra_scheduling.model.crds.bindrequests import OVERRUNS
from dra_scheduling.victims.actions import SearchResult
from dra_scheduling.victims.eviction_units import OWN_WORK_RANK
from dra_scheduling.victims.lost_work import SLOW_SECONDS
from dra_scheduling.victims.occupants import OccupantState
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.rights import SearchLimits
from dra_scheduling.victims.search.damage import seconds_to_leave
from dra_scheduling.victims.search.victim_search import Victims


class BranchReclaim(Reclaim):
    """The right that the job's branch has as a whole."""

    limits = SearchLimits(within_branch=True)


class SparingReclaim(BranchReclaim):
    """The right to evict pods of queues above their fair share, leaving them their quota."""

    limits = SearchLimits(within_branch=True, keeps_shares=True)


def disrupts_more(other: Victims, first: Victims) -> bool:
    """Whether more budgets are violated, or more services stop."""
    return len(other.violating) > len(first.violating) or len(other.outages) > len(first.outages)


def stopped_priority(cluster: Cluster, found: Victims) -> int:
    """Return the highest priority of the services that the victims stop."""
    replicas = ((one, cluster.jobs.services.replica_of(one.pod)) for one in found.pods)
    return max(one.attributes.priority for one, replica in replicas if replica and replica.service in found.outages)


def may_replace_outage(other: Victims, first: Victims, priority: int) -> bool:
    """Whether no more budgets are violated, and no more goes of a higher priority, or of a quota's own work."""

    def higher(found: Victims) -> int:
        return sum(one.attributes.priority > priority and not one.is_leaving for one in found.pods)

    def own(found: Victims) -> int:
        running = (unit for unit in found.units if unit.tier.state is OccupantState.RUNNING)
        return sum(len(unit.occupants) for unit in running if unit.tier.queue_rank == OWN_WORK_RANK)

    has_more_own = own(other) > own(first) == 0
    return not (disrupts_more(other, first) or has_more_own) and higher(other) <= higher(first)


def may_replace_for_share(sparing: Victims, first: Victims) -> bool:
    """Whether budgets and services are kept, no gang goes for one pod, and no victim would preempt a spared one."""
    if disrupts_more(sparing, first) or (sparing.stops_gang and first.cost.pods == 1):
        return False
    return not _passes_eviction_on(sparing, first) and not sparing.violating


def may_replace_for_time(sooner: Victims, first: Victims, queue: str) -> bool:
    """Whether budgets and services are kept, no victim would preempt a spared one, and the queue loses no more."""

    def own(found: Victims) -> int:
        lost = (one for one in found.pods if not (one.is_leaving or one.uid in found.moves))
        return sum(one.job.queue == queue and found.ground_of(one.uid) not in OVERRUNS for one in lost)

    return not (disrupts_more(sooner, first) or _passes_eviction_on(sooner, first)) and own(sooner) <= own(first)


def is_slow(found: Victims, now: float) -> bool:
    """Whether quicker victims are worth a search. If nobody has to go, the wait must outweigh a victim's restart."""
    return seconds_to_leave(found, now) > (SLOW_SECONDS if found.cost.pods else RESTART_SECONDS)


def find_leaving(*_: object, **__: object) -> SearchResult:
    """Return no victims: a job whose reclaim is delayed is promised no place."""
    return SearchResult()


def _passes_eviction_on(other: Victims, first: Victims) -> bool:
    spared = {one.attributes for one in set(first.pods).difference(other.pods) if not one.is_leaving}
    taken = {one.attributes for one in set(other.pods).difference(first.pods) if not one.is_leaving}
    return any(one.queue == rest.queue and one.priority > rest.priority for one in taken for rest in spared)
