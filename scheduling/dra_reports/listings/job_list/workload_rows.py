"""One row for each job or service. The scheduler takes each replica, and each pod without a gang, for a job."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from dra_reports.listings.job_list.missing_pods import (
    JOB_FAILED,
    Controller,
    is_meant_for_us,
    missing_pods,
    names_of,
    next_pod,
)
from dra_reports.listings.job_list.returning_jobs import returning_jobs
from dra_reports.listings.job_summaries import (
    FAILED,
    PHASES,
    WAITING,
    JobSummaries,
    JobSummary,
    JobTrouble,
    job_summaries,
)
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import published
from dra_reports.waits.causes import PendingCause
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.queues.amounts import GPU, figure
from dra_scheduling.wire import key_of
from kube_cel.quantity import NANO_PER_UNIT

DEGRADED = "degraded"
"""Stands in a filter for the jobs that need repair or have a faulty device, in any phase."""
STATES = (DEGRADED, *PHASES)
FAILED_SECONDS = 86_400
"""So long a failed Job is listed by default: its owner sees it the next morning, and old ones do not pile up."""
BACKING_OFF = PendingCause("JobBackoff", "Evicted, waits for new pods")


class WorkloadRow(NamedTuple):
    """The `parts` of a workload in one queue. `whole` has their sums, and the key and cause of the most urgent one."""

    whole: JobSummary
    parts: Sequence[JobSummary]
    troubles: Sequence[JobTrouble] = ()

    @property
    def state(self) -> str:
        """One of `STATES`."""
        return DEGRADED if self.troubles else self.whole.phase

    def has_just_failed(self, now: str) -> bool:
        """Whether it is a Job that has failed within the last day."""
        return self.whole.cause is JOB_FAILED and seconds_of(now) - seconds_of(self.whole.since) < FAILED_SECONDS

    def is_in(self, state: str) -> bool:
        """Whether any part is in this state."""
        return self.state == state or any(one.phase == state for one in self.parts)


def listed_jobs(snapshot: Snapshot) -> list[JobSummary]:
    """Return all jobs by namespace and name, with those whose controllers create no pods."""
    summaries = job_summaries(snapshot)
    if not (changed := _without_pods(snapshot)):
        return summaries.in_order()
    by_key = {one.key: one for one in summaries.in_order()} | changed
    return [by_key[key] for key in sorted(by_key)]


def listed_waiting(snapshot: Snapshot) -> list[JobSummary]:
    """Return those of them that wait, in no order."""
    return [one for one in (job_summaries(snapshot).waiting | _without_pods(snapshot)).values() if one.phase == WAITING]


def _without_pods(snapshot: Snapshot) -> dict[JobKey, JobSummary]:
    """Return the jobs of which no pod waits or runs, and whose controllers tell why."""
    summaries, found = job_summaries(snapshot), dict[JobKey, JobSummary]()
    missing, returning = missing_pods(snapshot), returning_jobs(snapshot)
    if not (missing or returning):
        return found
    named = grouped_by(
        summaries.by_key.values(), lambda one: one.workload or (one.kind, one.key.namespace, one.name, "")
    )

    def idle_parts(controller: Controller, key: JobKey | None = None) -> Sequence[JobSummary]:
        pod, names = next_pod(controller), names_of(snapshot, controller)
        of_pods = snapshot.cluster.jobs.pods_of_batch_job(controller.key) if isinstance(controller, BatchJob) else ()
        keys = sorted(set(filter(None, map(summaries.of_pod.get, of_pods))))
        parts = named.get(names[0]) or named.get(names[1]) or [summaries.by_key[one] for one in keys]
        if not parts and (key or is_meant_for_us(snapshot, pod)):
            job, (kind, namespace, name, _) = snapshot.cluster.jobs.job_of(pod), names[0]
            queue = "" if job.queue == DEFAULT_QUEUE or job.admitted_by else job.queue
            state = (WAITING, 0, 0, controller.metadata.creation_timestamp)
            return [JobSummary(key or JobKey(namespace, name, kind), name, kind, queue, job.priority, *state)]
        return () if any(one.placed or one.pending for one in parts) else parts

    for one in missing:
        phase = FAILED if one.cause is JOB_FAILED else WAITING
        for part in idle_parts(one.controller):
            found[part.key] = part._replace(
                phase=phase,
                cause=one.cause,
                message=one.text(part.workload.kind if part.workload else part.kind),
                since=one.since or part.since,
            )
    for key, back in returning.items():
        for part in idle_parts(snapshot.by_key(BatchJob)[key], back.job)[:1]:
            found[part.key] = part._replace(phase=WAITING, cause=BACKING_OFF, message=back.text)
    return found


def workload_rows(snapshot: Snapshot, jobs: Iterable[JobSummary]) -> list[WorkloadRow]:
    """Return the rows of these jobs, in the order of `STATES`."""
    troubles = job_summaries(snapshot).troubles
    workloads = grouped_by(jobs, lambda one: one.row)
    by_state = grouped_by((_row(parts, troubles) for parts in workloads.values()), lambda one: one.state)
    return [row for state in STATES for row in by_state.get(state, ())]


def _row(parts: Sequence[JobSummary], troubles: Mapping[JobKey, Sequence[JobTrouble]]) -> WorkloadRow:
    if (name := parts[0].workload) is None:
        return WorkloadRow(parts[0], parts, troubles.get(parts[0].key, ()))
    first = min(parts, key=lambda one: (PHASES.index(one.phase), one.key not in troubles, one.since))
    placed, pending = sum(one.placed for one in parts), sum(one.pending for one in parts)
    whole = first._replace(name=name.name, kind=name.kind, placed=placed, pending=pending)
    return WorkloadRow(whole, parts, next((troubles[one.key] for one in parts if one.key in troubles), ()))


@contextmanager
def counting(cluster: Cluster) -> Iterator[None]:
    """Lend a Queue to a cluster without any, since only then are GPUs counted."""
    if lent := None if cluster.queues else Queue(metadata=ObjectMeta(name=DEFAULT_QUEUE)):
        cluster.apply(lent)
    yield
    if lent:
        cluster.remove(Queue, key_of(lent))


def devices_of(snapshot: Snapshot, jobs: Sequence[JobSummary]) -> dict[str, str]:
    """Return the figures of the devices that these jobs hold and ask for, by the resources of Queues."""
    amounts = sum((snapshot.kept(JobSummaries).devices_of(one.key) for one in jobs), Counter[str]())
    if DeviceClass in snapshot.unseen and (asked := _uncounted(snapshot, jobs)):
        amounts[GPU] += asked * NANO_PER_UNIT
    return {name: figure(name, amounts[name]) for name in sorted(amounts)}


def _uncounted(snapshot: Snapshot, jobs: Sequence[JobSummary]) -> int:
    """Return the GPUs that waiting pods ask for by an extended resource whose DeviceClass is hidden."""
    names, summaries = published(snapshot).gpu_resources, snapshot.kept(JobSummaries)
    pods = (pod for one in jobs for pod in summaries.pods_of(one.key) if snapshot.cluster.is_pending(pod))
    return sum(pod_requests(pod).get(name) for pod in pods for name in names)


def queue_test(snapshot: Snapshot, top: str) -> Callable[[str], bool]:
    """Return whether a queue is this one or below it."""
    return {top, *(name for name, path in snapshot.cluster.queues.attached.items() if top in path)}.__contains__
