"""A job above its quota waits a bounded time for free room, if a reclaim would lose far more work than the job gains.

The bound counts from a creation time, so neither a restart nor other victims renew it. The threshold does not depend on
the bound: a longer one would otherwise spare fewer victims.

Meanwhile the job reserves no sooner than any other, so later jobs can take GPUs that come free one by one.
"""

from math import floor, inf

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.quota_position import ShareRank
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.pool_shares import ONE
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.run_times import run_time_of
from dra_scheduling.model.crds.bindrequests import RECLAIM
from dra_scheduling.state.assignments import PreemptionDelay
from dra_scheduling.victims.consolidation import job_weight
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

COSTLY_SECONDS = 3 * 3_600
"""Victims are costly if they lose more work than the job's devices do in this time."""
START_SECONDS = 300
"""What a victim loses besides its work so far. It is little, since a delay multiplies the loss of a young victim."""
DEADLINE_PART = 0.1
"""A job whose deadline runs while it waits spends at most this part of it on the delay."""


def delay_end(cluster: Cluster, preemptor: Preemptor, settings: EvictionSettings, now: float = -inf) -> float:
    """Return until when the job spares costly victims; -inf if it does not from `now` on."""
    job, pods = preemptor.job, preemptor.pods
    is_on = settings.reclaim_delay_seconds > 0 and settings.mode is EvictionMode.ON
    if not (is_on and cluster.queues and preemptor.is_preemptible):
        return -inf
    created = min([pod.metadata.creation_timestamp for pod in pods if not is_stand_in(pod)], default="")
    if job.is_gang and job.created and not cluster.jobs.tally(job).bound:
        # Its controller may replace the pending members again and again.
        created = min(created, job.created)
    if (start := seconds_of(created)) + settings.reclaim_delay_seconds <= now or _keeps_room_idle(cluster, preemptor):
        return -inf
    if cluster.reservations.rank_of(job, pods[0]) is ShareRank.WITHIN_QUOTA:
        return -inf
    deadline = run_time_of(cluster.jobs, pods[0]).deadline
    return floor(start + min(settings.reclaim_delay_seconds, DEADLINE_PART * (deadline - start)))


def reclaim_delay(
    occupants: Occupants, preemptor: Preemptor, found: Victims, settings: EvictionSettings, now: float
) -> PreemptionDelay | None:
    """Return the delay by which the job spares these victims, None if they may go now."""
    if found.reason != RECLAIM or now >= (end := delay_end(occupants.cluster, preemptor, settings, now)):
        return None
    running = (one for one in found.pods if one.pod.spec.node_name and not one.is_leaving)
    reclaimed = (one for one in running if one.job.queue != preemptor.job.queue and one.uid not in found.moves)
    lost = sum(one.weight * (START_SECONDS + int(max(now - one.works_since, 0))) for one in reclaimed) // ONE
    return PreemptionDelay(end, spared_work=lost) if lost > COSTLY_SECONDS * job_weight(occupants, preemptor) else None


def _keeps_room_idle(cluster: Cluster, preemptor: Preemptor) -> bool:
    """Whether running members, or nodes that were launched for the job, wait for these pods."""
    job, pods = preemptor.job, preemptor.pods
    if cluster.jobs.runs_below_minimum(job):
        return True
    is_repair = cluster.repairs.is_under_repair(job) or all(map(is_stand_in, pods))
    return is_repair or any(any(cluster.nodes_made_for(pod)) for pod in pods)
