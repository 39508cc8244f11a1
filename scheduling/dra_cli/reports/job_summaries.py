"""A line for each job of a snapshot. After a change, only the jobs that it concerns are read again."""

from bisect import bisect_left, insort
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from dra_cli.reports.gang_states import job_state
from dra_cli.reports.selected_devices import Selectors, claim_selectors, selected_devices
from dra_cli.reports.wait_causes import PendingCause, cause_of
from dra_cli.sources.snapshots import Snapshot
from dra_cli.sources.written_state import written_reason
from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.cycle.status.group_status import PENDING, SCHEDULED
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice

WAITING, RUNNING, FINISHED, WITHOUT_PODS = PHASES = ("waiting", "running", "finished", "empty")
MOST_INSERTED = 500


class JobSummary(NamedTuple):
    """A job by the `name` and `kind` that people know it by. It is waiting as long as any of its pods is pending."""

    key: JobKey
    name: str
    kind: str
    queue: str
    priority: int
    phase: str
    placed: int
    pending: int
    since: str
    """When the job was created, or if it waits, its oldest pending pod."""
    cause: PendingCause | None = None
    message: str = ""


class CauseTotal(NamedTuple):
    """The jobs that wait for one cause."""

    cause: PendingCause
    jobs: int
    pods: int
    oldest: JobSummary


class JobSummaries:
    """The summaries of our scheduler's jobs in a snapshot. `job_summaries` returns them up to date."""

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot, self._cluster = snapshot, snapshot.cluster
        self.by_key: dict[JobKey, JobSummary] = {}
        self.waiting: dict[JobKey, JobSummary] = {}
        self.of_pod: dict[ObjectKey, JobKey] = {}
        self._pods: dict[JobKey, set[ObjectKey]] = {}
        self._order: list[JobKey] = []
        self._unfinished = Counter[str]()
        self._stale_pods, self._stale_jobs = set(self._cluster.placements.pods), set(self._cluster.jobs.groups)
        snapshot.watchers.append(self._note)
        self._cluster.placements.pod_watchers.append(self._stale_pods.add)
        self._cluster.jobs.watchers.append(lambda pods: self._stale_pods.update(pod.key for pod in pods))
        self._cluster.jobs.group_watchers.append(self._stale_jobs.add)

    @property
    def queues(self) -> Iterable[str]:
        """The queues that running and waiting jobs name, whether they exist or not."""
        return +self._unfinished

    def in_order(self) -> list[JobSummary]:
        """Return all jobs by namespace and name."""
        return list(map(self.by_key.__getitem__, self._order))

    def pods_of(self, key: JobKey) -> list[Pod]:
        """Return the pods of a job in any state, in no fixed order."""
        return list(filter(None, map(self._cluster.pod, self._pods.get(key, ()))))

    def refresh(self) -> None:
        """Read the jobs that have changed."""
        cluster, known = self._cluster, dict[JobKey, Job]()
        while self._stale_pods:
            pod = cluster.pod(key := self._stale_pods.pop())
            job = cluster.jobs.job_of(pod) if pod and pod.spec.scheduler_name in cluster.scheduler_names else None
            now = None if job is None else job.key
            before = exchange(self.of_pod, key, now)
            move_member(self._pods, key, before, now)
            self._stale_jobs.update(filter(None, (before, now)))
            if job is not None:
                known[job.key] = job
        is_many = len(self._stale_jobs) > MOST_INSERTED
        while self._stale_jobs:
            stale = self._stale_jobs.pop()
            self._set(stale, self._read(stale, cluster.jobs.get(stale) or known.get(stale)), keeps_order=not is_many)
        if is_many:
            self._order = sorted(self.by_key)

    def _note(self, kind: type, key: ObjectKey, _before: object, now: object) -> None:
        if kind is Pod and (now is not None or key in self.of_pod):
            self._stale_pods.add(key)
        elif kind is Pod:
            # Pods and groups come and go while nobody asks for a page.
            self._stale_pods.discard(key)
        groups = self._cluster.jobs.groups
        if len(self._stale_jobs) > 2 * (len(self.by_key) + len(groups)) + MOST_INSERTED:
            self._stale_jobs.intersection_update(self.by_key.keys() | groups.keys())

    def _set(self, key: JobKey, now: JobSummary | None, *, keeps_order: bool) -> None:
        before = exchange(self.by_key, key, now)
        exchange(self.waiting, key, now if now and now.phase == WAITING else None)
        for one, step in ((before, -1), (now, 1)):
            if one is not None and one.queue and one.phase in {WAITING, RUNNING}:
                self._unfinished[one.queue] += step
        if keeps_order and now and not before:
            insort(self._order, key)
        elif keeps_order and before and not now:
            del self._order[bisect_left(self._order, key)]

    def _read(self, key: JobKey, job: Job | None) -> JobSummary | None:
        cluster, pods = self._cluster, self.pods_of(key)
        if not pods and (key not in cluster.jobs.groups or job is None):
            return None
        job = job or cluster.jobs.job_of(pods[0])
        pending = sorted(filter(cluster.is_pending, pods), key=lambda pod: pod.rank)
        placed = sum(cluster.placements.is_committed(pod.key) and not pod.is_finished for pod in pods)
        phase = WAITING if pending else RUNNING if placed else FINISHED if pods else WITHOUT_PODS
        since = min((pod.metadata.creation_timestamp for pod in pending), default=job.created)
        known, why = cluster.jobs.name_of(key), self._why(key, pending) if pending else (None, "")
        return JobSummary(
            key, known.name, known.kind, job.queue, job.priority, phase, placed, len(pending), since, *why
        )

    def _why(self, key: JobKey, pending: Sequence[Pod]) -> tuple[PendingCause, str]:
        state, written = job_state(self._snapshot, key), written_reason(pending)
        if state is not None and state.status not in {SCHEDULED, PENDING}:
            reason, message = state.status, state.message
        else:
            reason, message = (written.reason or PENDING, written.message) if written else (PENDING, "")
        return cause_of(reason, message, lambda: self._has_devices(pending[0]))

    def _has_devices(self, pod: Pod) -> bool:
        """Whether each request of the pod selects a device. That is assumed where devices are hidden."""
        cluster, known = self._cluster, self._snapshot.kept(_selections_with_devices, ResourceSlice, Node)

        def exists(selectors: Selectors) -> bool:
            if selectors not in known:
                pools = (pool for node in cluster.nodes.values() for pool in cluster.pools.on_node(node.place))
                known[selectors] = any(selected_devices(selectors, pools))
            return known[selectors]

        is_hidden = not self._snapshot.unseen.isdisjoint((ResourceSlice, Node, DeviceClass))
        return is_hidden or all(any(map(exists, every)) for every in claim_selectors(cluster, pod))


def _selections_with_devices(_: Snapshot) -> dict[Selectors, bool]:
    return {}


def job_summaries(snapshot: Snapshot) -> JobSummaries:
    """Return the jobs as they are now."""
    found = snapshot.kept(JobSummaries)
    found.refresh()
    return found


def cause_totals(jobs: Iterable[JobSummary]) -> list[CauseTotal]:
    """Return the waiting ones of these jobs by cause, the most frequent first."""
    by_cause: dict[PendingCause, list[JobSummary]] = {}
    for job in jobs:
        if job.cause is not None:
            by_cause.setdefault(job.cause, []).append(job)
    totals = (
        CauseTotal(cause, len(some), sum(one.pending for one in some), min(some, key=lambda one: (one.since, one.key)))
        for cause, some in by_cause.items()
    )
    return sorted(totals, key=lambda one: (-one.jobs, one.cause.title))
