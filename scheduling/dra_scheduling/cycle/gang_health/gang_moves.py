"""Searches new places for all members of a gang that cannot be repaired where it runs.

Its running members are evicted like those of a stale gang, and their new places are held for their replacements.
Lost members whose replacements do not exist yet take part as stand-ins. `repair` decides when this runs.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.reasons import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import place_hold
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.holds.held_moves import is_moving
from dra_scheduling.gangs.lost_places import former_of, has_grown, is_alive, member_name, standing_in
from dra_scheduling.gangs.relocation import NewPlace, Relocation, find_relocation
from dra_scheduling.jobs.families.built_in import LONGEST_BACKOFF_SECONDS
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN, is_stand_in
from dra_scheduling.model.crds.holds import LONGEST_WAIT_SECONDS, MOVE, Hold, gang_move_reason
from dra_scheduling.model.eviction_events import EvictionCause
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import is_being_evicted
from dra_scheduling.victims.promises import EVICTIONS_A_SECOND, MARGIN_SECONDS, end_of

SHOWN_NODES = 3


def may_move(cluster: Cluster, job: Job) -> bool:
    """Whether nothing else is under way for the gang."""
    tally, members = cluster.jobs.tally(job), cluster.jobs.members(job)
    return (
        not (tally.victims or tally.being_bound or is_moving(cluster, job.key))
        and not any(is_stand_in(pod) or cluster.placements.promise_of(pod.metadata.uid) for pod in members)
        and not is_being_evicted(cluster, job.key)
        and not has_grown(cluster, job)
    )


def find_move(cluster: Cluster, job: Job, lost: Sequence[Hold], budget: SearchBudget) -> Relocation | None:
    """Return the gang's new places, if there are any. `lost` are the holds of its lost members."""
    pending = list(filter(cluster.is_pending, cluster.jobs.members(job)))
    with standing_in(cluster, _not_replaced(cluster, job, lost, pending)) as stand_ins:
        own = [pod for pod in stand_ins if cluster.jobs.job_of(pod).key == job.key]
        return find_relocation(cluster, job, [*pending, *own], budget)


def move_request(job: Job, found: Relocation) -> EvictionRequest:
    """Return the eviction of the members that move."""
    nodes = in_short(sorted({one.place.node for one in found.places}), SHOWN_NODES)
    message = f"{job.key} has lost a member that cannot be replaced where it runs, and moves to {nodes}"
    return EvictionRequest(job.key, tuple(found.pods), message, EvictionCause.GANG_MOVED)


def move_holds(cluster: Cluster, job: Job, found: Relocation, now: float) -> list[Hold]:
    """Return the holds of the new places. They last until the owner should have replaced all members."""
    jobs = cluster.jobs
    leaving = (pod for pod in jobs.members(job) if pod.metadata.is_deleting)
    gone = min(max(now, *(end_of(pod, now) for pod in (*found.pods, *leaving))), now + LONGEST_WAIT_SECONDS)
    # Each evicted pod doubles the back-off of a Job.
    backoff = max(map(jobs.replacement_seconds, found.pods)) * 2.0 ** min(len(found.pods), 10)
    until = gone + min(backoff, LONGEST_BACKOFF_SECONDS) + MARGIN_SECONDS + len(found.pods) // EVICTIONS_A_SECOND
    return [_hold_of(job, one, until) for one in found.places]


def _not_replaced(cluster: Cluster, job: Job, lost: Sequence[Hold], pending: Sequence[Pod]) -> Iterator[Pod]:
    """Yield the lost members whose replacements are awaited and do not exist yet."""
    there = Counter(cluster.jobs.leaf_of(job, pod) for pod in pending)
    for hold in lost:
        former = former_of(cluster, hold)
        if hold.pod is not None and not (former and is_alive(former)):
            there[hold.subgroup] -= 1
            if there[hold.subgroup] < 0:
                yield replace(hold.pod, spec=replace(hold.pod.spec, volumes=hold.volumes))


def _hold_of(job: Job, new: NewPlace, until: float) -> Hold:
    member = new.member
    hold = place_hold(
        MOVE,
        member.metadata.uid.removeprefix(STAND_IN),
        new.place,
        beneficiary=job.key,
        reason=gang_move_reason(job.key, member_name(member)),
        until=until,
        subgroup=new.subgroup,
        charge=new.charge,
    )
    return replace(hold, former_pod=member.key if member.spec.node_name else None, is_gang_move=True)
