"""The jobs that wait within quota, each with its cause.

What the scheduler has written on a Queue comes first: only it knows its settings, and which evictions were refused.
For other jobs the cause is found here, at once, since no object shows for how long they have been within quota.
"""

from collections.abc import Iterator, Mapping, Sequence

from dra_cli.reports.explain.explain_pod import as_the_loop_has_it
from dra_cli.reports.queue_positions import FORECAST_SECONDS
from dra_cli.sources.snapshots import Snapshot
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cycle.status.jobs_within_quota import JobWithinQuota, jobs_within_quota, within_quota, workload_name
from dra_scheduling.cycle.status.quota_obstacles import QuotaObstacles, quota_obstacles
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.quota_waits import QuotaWait, QuotaWaitCause, stored_wait

COMMAND_STEPS, PAGE_STEPS = 200_000, 10_000
MOST_PAGE_OBJECTS = 3_000
"""With more pods and nodes, a page shows only what the scheduler has written."""


def quota_waits(snapshot: Snapshot, steps: int = COMMAND_STEPS) -> dict[str, QuotaWait]:
    """Return, by queue, a job that is kept from its quota. After so many search steps, only stored causes count."""
    cluster = snapshot.cluster
    stored = {name: wait for name, one in cluster.queues.objects.items() if (wait := stored_wait(one.status))}
    if snapshot.is_partial or not steps:
        return stored
    jobs = jobs_within_quota(cluster)
    found = {name: wait for name, wait in stored.items() if any(one.name == wait.job for one in jobs.get(name, ()))}
    if others := sorted(jobs.keys() - found.keys()):
        with quota_obstacles(cluster, snapshot.settings.eviction, seconds_of(snapshot.now)) as finder:
            found |= {name: wait for name in others if (wait := next(_found(finder, jobs[name], steps), None))}
    return found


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
    stored = wait if (wait := stored_wait(queue.status)) and wait.job == workload_name(cluster, pod) else None
    if snapshot.is_partial:
        return stored
    if (waiting := within_quota(cluster, pod)) is None:
        return None
    if stored or not may_search:
        return stored
    with quota_obstacles(cluster, snapshot.settings.eviction, seconds_of(snapshot.now)) as finder:
        return next(_found(finder, (waiting,), COMMAND_STEPS), None)


def _by_period(_: Snapshot) -> dict[int, dict[str, QuotaWait]]:
    return {}


def _found(finder: QuotaObstacles, jobs: Sequence[JobWithinQuota], steps: int) -> Iterator[QuotaWait]:
    cluster = finder.occupants.cluster
    for pod in (one.pods[0] for one in jobs if finder.steps < steps):
        with as_the_loop_has_it(cluster, pod, finder.now):
            # With its stand-ins, a leader asks for more.
            wait = (whole := within_quota(cluster, pod)) and finder.of(whole)
        if wait and wait.cause is not QuotaWaitCause.UNKNOWN:
            yield wait
