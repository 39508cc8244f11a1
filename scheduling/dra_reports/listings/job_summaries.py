"""A line for each job of a snapshot. After a change, only the jobs that it concerns are read again."""

from bisect import bisect_left, insort
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import attrgetter
from typing import NamedTuple

from dra_reports.listings.gang_states import job_state
from dra_reports.listings.job_list.stalled_pods import outage_text
from dra_reports.snapshots.known_uids import with_known_names
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import awaited_bind, reported_pod, written_wait
from dra_reports.status.fault_messages import fault_condition
from dra_reports.status.group_status import PASSING_REASONS, PENDING, SCHEDULED
from dra_reports.waits.causes import BEING_BOUND, PendingCause, pending_cause, plain_reason
from dra_reports.waits.phrases import line_of
from dra_scheduling.basics.mappings import exchange, grouped, move_member
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.demand import sum_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import LONE_POD, POD_GROUP, Job, JobKey
from dra_scheduling.jobs.job_names import WorkloadName
from dra_scheduling.jobs.staleness import progress, stale_parts
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.conditions import Condition, condition_of
from dra_scheduling.model.device_faults import DEVICE_FAULT
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.metadata.wait_reason import stored_reason
from dra_scheduling.model.pods import Node, Pod, claim_keys
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.queues.amounts import NODE_RESOURCES, Amounts

WAITING, RUNNING, FINISHED, FAILED, WITHOUT_PODS = PHASES = ("waiting", "running", "finished", "failed", "empty")
MOST_INSERTED = 500
FAULTY_DEVICE, NODE_DOWN = "Faulty device", "Node is down"
_RANK = attrgetter("rank")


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
    workload: WorkloadName | None = None
    """The service or controller of which it is one replica or pod."""

    @property
    def row(self) -> object:
        """What the jobs of one row in a list have in common."""
        return (self.workload, self.queue) if self.workload else self.key


class JobTrouble(NamedTuple):
    """What is wrong with a job whose pods run."""

    title: str
    message: str


class CauseTotal(NamedTuple):
    """The jobs that wait for one cause. The replicas of a workload count as one."""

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
        self.troubles: dict[JobKey, tuple[JobTrouble, ...]] = {}
        """Of the jobs that need repair, have a faulty device, or are on a node that is down."""
        self.of_pod: dict[ObjectKey, JobKey] = {}
        self._pods: dict[JobKey, set[ObjectKey]] = {}
        self._order: list[JobKey] = []
        self._unfinished = Counter[str]()
        self._device_totals: dict[JobKey, int] = {}
        self._uncounted: set[JobKey] = set()
        self._uncounted_namespaces: set[str] = set()
        """Their waiting jobs are uncounted, too. To look for these at each change would cost with the line's length."""
        self._loose_claims: set[ObjectKey] = set()
        self._outages = {name: text for name, one in self._cluster.nodes.items() if (text := outage_text(one.node))}
        self._counted_in: ChargeBook | None = None
        self._stale_pods, self._stale_jobs = set(self._cluster.placements.pods), set(self._cluster.jobs.groups)
        snapshot.watchers += (self._note, self._note_devices, self._note_outage)
        self._cluster.placements.pod_watchers.append(self._stale_pods.add)
        self._cluster.faults.watchers.append(self._stale_pods.add)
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

    def devices_of(self, key: JobKey) -> Counter[str]:
        """Return the devices that a job holds and asks for, as Queues count them."""
        charges, pods = self._cluster.charges, self.pods_of(key)
        amounts = Counter[str]()
        parts = charges.held_by(pods), charges.demand(pods), self._unqueued_demand(pods)
        for name, amount in sum_of(parts).items():
            if amount and name not in NODE_RESOURCES and name not in self._cluster.queues.models.of_gpu:
                amounts[name] += amount
        return amounts

    def _unqueued_demand(self, pods: Sequence[Pod]) -> Amounts:
        """Return what waiting pods ask for that no Queue's figures have: Kueue's, guests, and some blocked ones."""
        cluster, book = self._cluster, self._cluster.charges.book()
        if book is None or not (left := [pod for pod in pods if pod.key not in book.pods and cluster.is_pending(pod)]):
            return {}
        counted = {key for pod in pods for key in claim_keys(pod).values() if key in book.claims}
        return sum_of(book.reader.devices_asked(pod, counted) for pod in left)

    def device_totals(self) -> Mapping[JobKey, int]:
        """Return the sum of `devices_of` for each job that has any. Counting all jobs takes too long for a page."""
        if (book := self._cluster.charges.book()) is not self._counted_in:
            self._counted_in, self._uncounted = book, set(self.by_key)
        if self._uncounted_namespaces:
            self._uncounted.update(one for one in self.waiting if one.namespace in self._uncounted_namespaces)
            self._uncounted_namespaces.clear()
        while self._uncounted:
            key = self._uncounted.pop()
            exchange(self._device_totals, key, self.devices_of(key).total() or None)
        return self._device_totals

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
        if self._loose_claims:
            self._stale_jobs.update(self._waiting_with(self._loose_claims))
            self._loose_claims.clear()
        is_many = len(self._stale_jobs) > MOST_INSERTED
        while self._stale_jobs:
            stale = self._stale_jobs.pop()
            self._set(stale, self._read(stale, cluster.jobs.get(stale) or known.get(stale)), keeps_order=not is_many)
            exchange(self.troubles, stale, self._troubles(stale) or None)
        if is_many:
            self._order = sorted(self.by_key)

    def _waiting_with(self, claims: set[ObjectKey]) -> Iterator[JobKey]:
        namespaces = {one.namespace for one in claims}
        for key in (one for one in self.waiting if one.namespace in namespaces):
            if any(not claims.isdisjoint(claim_keys(pod).values()) for pod in self.pods_of(key)):
                yield key

    def _troubles(self, key: JobKey) -> tuple[JobTrouble, ...]:
        cluster, summary = self._cluster, self.by_key.get(key)
        if summary is None or not summary.placed:
            return ()
        faulty = sorted(cluster.faults.pods.keys() & self._pods[key])
        found = [*_shortfalls(cluster, job)] if (job := cluster.jobs.get(key)) and job.is_gang else []
        if fault := fault_condition(cluster, filter(None, map(cluster.pod, faulty))) or self._written_fault(key):
            found.append(JobTrouble(FAULTY_DEVICE, fault.message))
        pods = (pod for pod in self.pods_of(key) if not pod.is_finished) if self._outages else ()
        if stalled := min((pod for pod in pods if pod.spec.node_name in self._outages), key=_RANK, default=None):
            found.append(JobTrouble(NODE_DOWN, f"pod {stalled.key.name}: {self._outages[stalled.spec.node_name]}"))
        return tuple(found)

    def _written_fault(self, key: JobKey) -> Condition | None:
        """Return what the scheduler wrote, for a user who may not read the taints."""
        group = self._cluster.jobs.groups.get(key) if self._snapshot.is_partial else None
        return None if group is None else condition_of(group.status.conditions, DEVICE_FAULT)

    def _note(self, kind: type, key: ObjectKey, _: object, now: object) -> None:
        if kind is Pod and (now is not None or key in self.of_pod):
            self._stale_pods.add(key)
        elif kind is Pod:
            # Pods and groups come and go while nobody asks for a page.
            self._stale_pods.discard(key)
        elif isinstance(now, KubernetesEvent) and self._snapshot.is_partial:
            job = self.of_pod.get(ObjectKey(key.namespace, now.involved_object.name))
            self._stale_jobs.update([job] if job is not None and job in self.waiting else ())
        elif (group := JobKey(*key, KIND_NAMES.get(kind, ""))) in self.by_key:
            # No watcher of the cluster reports a change of a group's conditions alone.
            self._stale_jobs.add(group)
        groups = self._cluster.jobs.groups
        if len(self._stale_jobs) > 2 * (len(self.by_key) + len(groups)) + MOST_INSERTED:
            self._stale_jobs.intersection_update(self.by_key.keys() | groups.keys())

    def _note_outage(self, kind: type, key: ObjectKey, _: object, now: object) -> None:
        if kind is Node:
            text = outage_text(now if isinstance(now, Node) else None) or None
            if exchange(self._outages, key.name, text) != text:
                self._stale_pods.update(pod.key for pod in self._cluster.placements.pods_on(key.name))

    def _note_devices(self, kind: type, key: ObjectKey, before: object, now: object) -> None:
        if kind is DeviceClass:
            self._uncounted.update(self.by_key)
        elif kind is ResourceClaimTemplate:
            self._uncounted_namespaces.add(key.namespace)
        for claim in (one for one in (before, now) if isinstance(one, ResourceClaim)):
            names = [one.name for one in claim.status.reserved_for] + [
                one.name for one in claim.metadata.owner_references
            ]
            self._uncounted.update(filter(None, (self.of_pod.get(ObjectKey(key.namespace, one)) for one in names)))
            if not names:
                # A claim that pods name has no owner, and knows its pods only once they are placed.
                self._loose_claims.add(key)

    def _set(self, key: JobKey, now: JobSummary | None, *, keeps_order: bool) -> None:
        before = exchange(self.by_key, key, now)
        (self._uncounted.add if now else self._uncounted.discard)(key)
        self._device_totals.pop(key, None)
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
        phase = WAITING if pending else RUNNING if placed else _outcome(pods) if pods else WITHOUT_PODS
        since = min((pod.metadata.creation_timestamp for pod in pending), default=job.created)
        known = cluster.jobs.name_of(key)
        cause, message = self._why(key, pending) if pending else (None, "")
        state = (phase, placed, len(pending), since, cause, message)
        workload = _workload(cluster, known, pods)
        queue = "" if job.admitted_by else job.queue
        return JobSummary(key, known.name, known.kind, queue, job.priority, *state, workload=workload)

    def _why(self, key: JobKey, pending: Sequence[Pod]) -> tuple[PendingCause, str]:
        if bind := awaited_bind(self._snapshot, pending):
            return pending_cause(plain_reason(BEING_BOUND, "")), bind.message
        pod = reported_pod(pending)
        found = stored_reason(pod)
        # Where its pods only wait for each other, the state of the group says more.
        if found is None or (found.can_wait and found.cause in PASSING_REASONS):
            state = job_state(self._snapshot, key)
            is_told = state is not None and state.status not in {SCHEDULED, PENDING}
            found = plain_reason(state.status, state.message) if state and is_told else written_wait(pod)
        found = found or plain_reason(PENDING, "")
        text = "; no new node: ".join(filter(None, (line_of(found), found.no_new_node)))
        return pending_cause(found), self._cluster.jobs.named(with_known_names(self._snapshot, text))


def _outcome(pods: Sequence[Pod]) -> str:
    """Return how a job has ended: by its youngest pods, since a later pod may be the retry of one that failed."""
    _, has_failed = max((pod.metadata.creation_timestamp, pod.status.phase == "Failed") for pod in pods)
    return FAILED if has_failed else FINISHED


def _workload(cluster: Cluster, known: WorkloadName, pods: Sequence[Pod]) -> WorkloadName | None:
    replicas = filter(None, map(cluster.jobs.services.replica_of, pods))
    if known.kind != POD_GROUP and (service := min((one.service for one in replicas), default=None)):
        return WorkloadName(service.kind, service.namespace, service.name)
    if known.kind == LONE_POD and pods and (owner := pods[0].metadata.controller):
        owner = (owner.kind == "ReplicaSet" and cluster.jobs.top_owner(pods[0])) or owner
        return WorkloadName(owner.kind, known.namespace, owner.name)
    return known._replace(part="") if known.part else None


def _shortfalls(cluster: Cluster, job: Job) -> Iterator[JobTrouble]:
    """Yield the first part of a gang that has lost a member, whether or not its grace period runs."""
    jobs, tally = cluster.jobs, cluster.jobs.tally(job)
    if tally.victims or all(one.is_satisfied(tally.counts) for one in job.root.walk()):
        return
    parts = stale_parts(jobs, job, [pod for pod in jobs.placed(job) if not jobs.is_left_over(pod)])
    if parts:
        part, pods = next(iter(parts.items()))
        subject = f"subgroup {part}" if part else "the gang"
        yield JobTrouble(f"{progress(jobs, job, part, pods)}, needs repair", f"{subject} runs below its minimum")


def job_summaries(snapshot: Snapshot) -> JobSummaries:
    """Return the jobs as they are now."""
    found = snapshot.kept(JobSummaries)
    found.refresh()
    return found


def cause_totals(jobs: Iterable[JobSummary]) -> list[CauseTotal]:
    """Return the waiting ones of these jobs by cause, the most frequent first."""
    by_cause = grouped((job.cause, job) for job in jobs if job.cause is not None)
    totals = (
        CauseTotal(
            cause,
            len({one.row for one in some}),
            sum(one.pending for one in some),
            min(some, key=lambda one: (one.since, one.key)),
        )
        for cause, some in by_cause.items()
    )
    return sorted(totals, key=lambda one: (-one.jobs, one.cause.title))
