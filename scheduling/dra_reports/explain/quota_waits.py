"""The jobs that wait within quota, each with its cause, and why others reclaim nothing.

The cause is found here, at once: what the scheduler has written on a Queue may be minutes old. That counts only where
no search is possible, or where the scheduler knows more: its settings, and which evictions were refused.
"""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from dra_reports.explain.explain_pod import as_the_loop_has_it
from dra_reports.listings.queue_positions import FORECAST_SECONDS
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.status.jobs_within_quota import JobWithinQuota, jobs_within_quota, within_quota, workload_name
from dra_reports.status.quota_obstacles import QuotaObstacles, quota_obstacles
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.quota_waits import QuotaWait, QuotaWaitCase, QuotaWaitCause, stored_wait
from dra_scheduling.victims.settings import EvictionMode

COMMAND_STEPS, PAGE_STEPS = 200_000, 10_000
MOST_PAGE_OBJECTS = 3_000
"""With more pods and nodes, a page shows only what the scheduler has written."""
_BY_SETTINGS: Mapping[QuotaWaitCause, Mapping[str, object]] = {
    QuotaWaitCause.EVICTION_OFF: {"mode": EvictionMode.OFF},
    QuotaWaitCause.FRAGMENTATION: {"consolidation": False},
}
"""The settings with which a scheduler may find these causes where there is room by default."""


def quota_waits(snapshot: Snapshot, steps: int = COMMAND_STEPS) -> dict[str, QuotaWait]:
    """Return, by queue, a job that is kept from its quota. After so many search steps, only stored causes count."""
    cluster = snapshot.cluster
    stored = {name: wait for name, one in cluster.queues.objects.items() if (wait := _stored(snapshot, one))}
    if snapshot.is_partial or not steps:
        return stored
    if not (jobs := jobs_within_quota(cluster)):
        return {}
    # Queues with a stored cause come last, since they have an answer even after the last step.
    names = sorted(jobs, key=lambda name: (name in stored, name))
    with quota_obstacles(cluster, snapshot.settings.eviction, seconds_of(snapshot.now)) as finder:
        found = {name: _present(snapshot, finder, jobs[name], stored.get(name), steps) for name in names}
    return {name: wait for name in sorted(found) if (wait := found[name])}


def bounded_quota_waits(snapshot: Snapshot) -> Mapping[str, QuotaWait]:
    """Return `quota_waits` in the time that a web page has."""
    kept, period = snapshot.kept(_by_period, object), int(seconds_of(snapshot.now) // FORECAST_SECONDS)
    if period not in kept:
        kept.clear()
        is_small = len(snapshot.cluster.placements.pods) + len(snapshot.cluster.nodes) <= MOST_PAGE_OBJECTS
        kept[period] = quota_waits(snapshot, PAGE_STEPS * is_small)
    return kept[period]


def quota_wait_of(snapshot: Snapshot, pod: Pod, *, may_search: bool) -> QuotaWait | None:
    """Return why a pending pod's job is kept from its quota; None if it is above that, or nothing is in its way."""
    cluster = snapshot.cluster
    if (queue := cluster.queues.objects.get(cluster.jobs.job_of(pod).charged_queue)) is None:
        return None
    stored = wait if (wait := _stored(snapshot, queue)) and wait.job == workload_name(cluster, pod) else None
    if snapshot.is_partial:
        return stored
    if (waiting := within_quota(cluster, pod)) is None:
        return None
    if not may_search:
        return stored
    with quota_obstacles(cluster, snapshot.settings.eviction, seconds_of(snapshot.now)) as finder:
        return _present(snapshot, finder, (waiting,), stored, COMMAND_STEPS)


def _by_period(_: Snapshot) -> dict[int, dict[str, QuotaWait]]:
    return {}


def _stored(snapshot: Snapshot, queue: Queue) -> QuotaWait | None:
    """Return what the scheduler has written, unless a pod that it names is known to be gone."""
    wait = stored_wait(queue.status)
    return wait if wait and (snapshot.is_partial or all(_pods_in_the_way(snapshot.cluster, wait))) else None


def _pods_in_the_way(cluster: Cluster, wait: QuotaWait) -> list[Pod | None]:
    return [cluster.pod(ObjectKey(*one.partition("/")[::2])) for one in wait.pods]


def _present(
    snapshot: Snapshot, finder: QuotaObstacles, jobs: Sequence[JobWithinQuota], stored: QuotaWait | None, steps: int
) -> QuotaWait | None:
    """Return the wait of the first of these jobs that has an obstacle, beginning with that of the `stored` one."""
    for job in sorted(jobs, key=lambda one: not (stored and one.name == stored.job)):
        written = stored if stored and stored.may_be_of(job.name) else None
        # Each shard decides on its own nodes, and this cluster has those of all.
        if written and snapshot.unchosen_shards:
            return written
        found = _found(finder, job.pods[0]) if finder.steps < steps else None
        if written and (found is None or _knows_more(finder, job.pods[0], written, found)):
            return written
        if found and found.cause is not QuotaWaitCause.UNKNOWN:
            return found
    return None


def _knows_more(finder: QuotaObstacles, pod: Pod, stored: QuotaWait, found: QuotaWait) -> bool:
    """Whether the stored cause may still hold, for a reason that no object shows."""
    if stored.cause is QuotaWaitCause.EVICTION_REFUSED:
        is_going = any(one and one.metadata.is_deleting for one in _pods_in_the_way(finder.occupants.cluster, stored))
        return not is_going and found.cause in {QuotaWaitCause.UNKNOWN, QuotaWaitCause.GRACE_PERIOD}
    if found.cause is not QuotaWaitCause.UNKNOWN:
        return False
    if found.case is QuotaWaitCase.SEARCH_CUT or stored.cause in {QuotaWaitCause.FORMER_TERMS, QuotaWaitCause.UNKNOWN}:
        return True
    if (changes := _BY_SETTINGS.get(stored.cause)) is None:
        return False
    other = QuotaObstacles(finder.occupants, replace(finder.settings, **changes), finder.now)
    again = _found(other, pod)
    finder.steps += other.steps
    return again is not None and again.cause is stored.cause


def _found(finder: QuotaObstacles, pod: Pod) -> QuotaWait | None:
    cluster = finder.occupants.cluster
    with as_the_loop_has_it(cluster, pod, finder.now):
        # With its stand-ins, a leader asks for more.
        return (whole := within_quota(cluster, pod)) and finder.of(whole)
