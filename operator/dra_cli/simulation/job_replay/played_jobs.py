"""Plays the users and the Job controller: jobs arrive, run, are evicted or lose a GPU, return and end.

The pods of an evicted job stay for 30 seconds. The eviction of a pod with a failed GPU counts as no eviction of its
job, and an outage does not use up a time limit.
"""

import heapq
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import count
from math import inf

from msgspec.structs import replace

from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.job_replay.job_flavors import Choices, nodes_of
from dra_cli.simulation.job_replay.job_objects import JobObjects, around_names, job_name
from dra_cli.simulation.job_replay.job_shapes import JobShapes, PodSize
from dra_cli.simulation.job_replay.options import ReplayOptions
from dra_cli.simulation.job_replay.quota_admission import QuotaAdmission
from dra_cli.simulation.job_replay.result import GpuFailure, JobEviction, JobOutcome, run_seconds
from dra_cli.simulation.job_tables.rows import JobRow
from dra_reports.listings.eviction_rows import PodEviction
from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.basics.times import time_of
from dra_scheduling.jobs.run_time_annotations import CHECKPOINT_ANNOTATION
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.node_selectors import NodeSelector
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.state.assignments import Assignment

WASTED_SECONDS = 600.0
MOST_EVICTIONS = 100
"""A job is given up after so many stops in a row without a new checkpoint, so that every replay ends."""


@dataclass(slots=True)
class _Outage:
    """The time from a failure until its job runs again."""

    failure: int
    """The place in `PlayedJobs.failures`."""
    evictions: int
    """Those of the job before it."""
    counted: float
    """Until when the idle GPUs are summed up."""


@dataclass(slots=True, eq=False)
class _Job:
    """A job between its arrival and its end."""

    index: int
    row: JobRow
    owner: BatchJob
    group: PodGroup
    sizes: tuple[PodSize, ...]
    left: float
    """The seconds to run from its last checkpoint."""
    since: float
    """When it began to wait or to run."""
    nodes: NodeSelector | None = None
    """Those of its flavors."""
    pods: dict[ObjectKey, PodSize] = field(default_factory=dict)
    unbound: set[ObjectKey] = field(default_factory=set)
    leaving: set[ObjectKey] = field(default_factory=set)
    """The pods that are being stopped, or hang on a failed GPU."""
    missing: list[PodSize] = field(default_factory=list)
    """The pods that are gone, and are replaced once no other is leaving."""
    creations: int = 0
    stops: int = 0
    outage: _Outage | None = None
    is_evicted: bool = False
    """Whether all of its pods are being stopped."""
    is_running: bool = False
    wait: float = 0.0
    start: float | None = None
    evictions: int = 0
    fruitless: int = 0
    won: list[int] = field(default_factory=list)
    """The evictions for it that may yet turn out to be wasted."""


class PlayedJobs:
    """The jobs of `rows`, which are in the order of their arrival. The first arrives at the API's present time."""

    def __init__(
        self, played: SimulatedCluster, rows: Sequence[JobRow], shapes: JobShapes, options: ReplayOptions
    ) -> None:
        self._played, self._api, self._rows, self._shapes, self._options = played, played.api, rows, shapes, options
        self._objects = JobObjects(played.api, shapes)
        self._admission = QuotaAdmission(shapes) if options.admits_by_quota and shapes.tree else None
        self.start = self.changed = played.api.time
        self._arrived = 0
        self._live: dict[int, _Job] = {}
        self._by_pod: dict[ObjectKey, _Job] = {}
        self._timers: list[tuple[float, int, int, int, Callable[[_Job], None]]] = []
        """Time, ticket, job, its stops by then, and what to do."""
        self._tickets = count()
        self.outcomes: dict[int, JobOutcome] = {}
        self.evictions: list[JobEviction] = []
        self.failures: list[GpuFailure] = []
        self._broken: set[ObjectKey] = set()
        """The pods that have a failed GPU."""
        self.waiting: dict[int, float] = {}
        """Since when each job waits that needs new pods to run."""
        self.waiting_gpus = 0.0
        self.waiting_pods: dict[PodSize, int] = {}
        self.revision = 0
        played.evictions.owner = self

    @property
    def are_all_waiting(self) -> bool:
        """Whether no job runs, terminates or is yet to arrive."""
        is_quiet = self._arrived == len(self._rows) and len(self.waiting) == len(self._live)
        return is_quiet and all((job.unbound or not job.creations) and not job.leaving for job in self._live.values())

    def groups(self) -> Mapping[int, PodGroup]:
        """Return the PodGroups of the waiting jobs."""
        return {index: self._live[index].group for index in self.waiting}

    def size_of(self, pod: Pod) -> PodSize | None:
        """Return what a pod asks for, None if it is not of these jobs."""
        job = self._by_pod.get(pod.key)
        return None if job is None else job.pods[pod.key]

    def next_time(self) -> float:
        """Return when the next job arrives, saves its work, ends or may be admitted."""
        if self._admission is not None and self._admission.is_due:
            return self._api.time
        while self._timers and not self._is_current(*self._timers[0][2:4]):
            heapq.heappop(self._timers)
        return min(self._timers[0][0] if self._timers else inf, self._arrival(self._arrived))

    def advance(self) -> None:
        """End the jobs whose time has come, and then create those that arrive or get quota."""
        now = self._api.time
        while self._timers and self._timers[0][0] <= now:
            _, _, index, stops, action = heapq.heappop(self._timers)
            if self._is_current(index, stops):
                action(self._live[index])
        while self._arrival(self._arrived) <= now:
            self._arrive(self._arrived)
            self._arrived += 1
        for index, choice in self._admission.admit() if self._admission else ():
            self._create(self._live[index], (choice,))

    def give_up(self) -> None:
        """Record the jobs that still wait as unfinished, each with what the scheduler last reported."""
        for job in list(self._live.values()):
            if self._admission is not None and not job.creations:
                self._record(job, None, self._admission.reason(job.index))
                continue
            outcomes = (self._played.outcomes.get(key) for key in job.pods)
            messages = (one.message for one in outcomes if one is not None and not isinstance(one, Assignment))
            self._record(job, None, *around_names(" ".join(next(messages, "it never had a turn").split()), job.index))

    def owns(self, pod: Pod) -> bool:
        """Whether the pod is of one of these jobs."""
        return pod.key in self._by_pod

    def started(self, pod: Pod) -> None:
        """Let the pod's job run once all of its pods do."""
        job, now = self._by_pod[pod.key], self._api.time
        self._count_idle(job)
        job.unbound.remove(pod.key)
        if job.unbound or job.leaving or job.missing:
            return
        self._set_waiting(job, -1)
        self._end_outage(job)
        job.wait += now - job.since
        job.is_running, job.since, job.start = True, now, now if job.start is None else job.start
        self._mark_wasted(job, lambda one: now - self.start - one.time > WASTED_SECONDS)
        self._at(now + job.left, job, self._finish)
        self._plan_checkpoint(job)

    def evicted(self, eviction: PodEviction) -> None:
        """Stop all pods of the job, unless this one has a failed GPU: it alone is replaced."""
        job, now = self._by_pod[eviction.pod.key], self._api.time
        job.leaving.add(eviction.pod.key)
        self._set_waiting(job, 1)
        if job.is_evicted or eviction.pod.key in self._broken:
            return
        was_running = job.is_running
        ran, lost = self._stop(job)
        if was_running and ran <= WASTED_SECONDS:
            self._mark_wasted(job, lambda _: True)
        job.won.clear()
        winner = None if eviction.preemptor is None else self._by_pod.get(eviction.preemptor)
        if winner is not None:
            winner.won.append(len(self.evictions))
        gpus = job.row.gpus
        self.evictions.append(
            JobEviction(
                time=now - self.start,
                job=job.index,
                reason=eviction.reason,
                winner=None if winner is None else winner.index,
                gpus=gpus,
                lost=gpus * lost,
                interrupted=gpus * ran,
            )
        )
        job.evictions, job.is_evicted = job.evictions + 1, True
        job.leaving |= job.pods.keys() - job.unbound
        self._at(now, job, self._stop_others)

    def failed(self, device: DeviceID, users: Iterable[ObjectKey]) -> None:
        """Stop the jobs whose pods use a GPU that has failed. Their other pods stay, and wait for a replacement."""
        now = self._api.time
        failure = GpuFailure(time=now - self.start, device="/".join(device))
        for key in users:
            if (job := self._by_pod.get(key)) is None or key in job.leaving:
                continue
            if job.is_running:
                gpus, is_in_place = job.row.gpus, False if job.sizes[1:] else None
                lost = gpus * self._stop(job)[1]
                failure = replace(failure, job=job.index, gpus=gpus, lost=lost, is_in_place=is_in_place)
                job.outage = _Outage(len(self.failures), job.evictions, now)
                job.won.clear()
            job.leaving.add(key)
            self._broken.add(key)
            self._at(now + self._options.hang_seconds, job, partial(self._crash, key))
        self.failures.append(failure)

    def ended(self, pod: Pod) -> None:
        """Replace the job's lost pods: at once after a failure, and after an eviction when all of them are gone."""
        job = self._by_pod[pod.key]
        self._count_idle(job)
        job.missing.append(job.pods[pod.key])
        self._forget(job, pod.key)
        if job.is_evicted and job.leaving:
            return
        self._set_waiting(job, 1)
        if job.fruitless < MOST_EVICTIONS:
            self._create_pods(job, sorted(job.missing, key=job.sizes.index))
        else:
            how = "evicted" if job.outage is None else "stopped"
            self._set_waiting(job, -1)
            self._close(job, None, f"it was {how} {MOST_EVICTIONS} times in a row before it had saved any work")

    def _stop(self, job: _Job) -> tuple[float, float]:
        """Return how long the job ran, and how much of that it had not saved; nothing if it did not run."""
        if not job.is_running:
            return 0.0, 0.0
        ran, interval = self._api.time - job.since, self._options.checkpoint_seconds
        saved = ran // interval * interval if interval else 0.0
        job.is_running, job.since, job.left = False, self._api.time, job.left - saved
        job.stops, job.fruitless = job.stops + 1, 0 if saved else job.fruitless + 1
        return ran, ran - saved

    def _crash(self, key: ObjectKey, _: _Job) -> None:
        if (pod := self._api.get(Pod, key)) is not None:
            self._played.evictions.end(pod)

    def _count_idle(self, job: _Job) -> None:
        """Add the GPU seconds since the job's bound pods last changed to the failure that has stopped it."""
        if (outage := job.outage) is not None:
            gpus = sum(size.gpus for key, size in job.pods.items() if key not in job.unbound)
            failure = self.failures[outage.failure]
            idle = failure.idle + gpus * (self._api.time - outage.counted)
            self.failures[outage.failure] = replace(failure, idle=idle)
            outage.counted = self._api.time

    def _end_outage(self, job: _Job) -> None:
        if (outage := job.outage) is not None:
            failure = self.failures[outage.failure]
            is_in_place = job.evictions == outage.evictions if job.sizes[1:] else None
            self.failures[outage.failure] = replace(failure, outage=self._api.time - job.since, is_in_place=is_in_place)
            job.outage = None

    def _arrival(self, index: int) -> float:
        rows = self._rows
        return self.start + (rows[index].submit - rows[0].submit) if index < len(rows) else inf

    def _arrive(self, index: int) -> None:
        row = self._rows[index]
        sizes = self._shapes.pods_of(row)
        owner, group = self._objects.owners(index, row, len(sizes))
        job = self._live[index] = _Job(index, row, owner, group, sizes, run_seconds(row), self._api.time)
        self._set_waiting(job, 1)
        if self._admission is None:
            self._create(job, self._shapes.choices(row))
        else:
            self._admission.submit(index, row)
            self.changed = self._api.time

    def _create(self, job: _Job, choices: Choices) -> None:
        job.nodes = self._shapes.gpus_of(job.row).among(nodes_of(choices, job.row.node_selector))
        self._api.put(job.owner)
        self._api.put(job.group)
        self._create_pods(job, job.sizes)

    def _create_pods(self, job: _Job, sizes: Sequence[PodSize]) -> None:
        job.missing, job.is_evicted, self.changed = [], False, self._api.time
        each = iter(sizes)
        for value in self._objects.members(job.owner, job.row, sizes, job.creations, job.nodes):
            if isinstance(value, Pod):
                job.pods[value.key], self._by_pod[value.key] = next(each), job
                job.unbound.add(value.key)
            self._api.put(value)
        job.creations += 1

    def _pods(self, job: _Job) -> Iterator[Pod]:
        return filter(None, [self._api.get(Pod, key) for key in job.pods])

    def _stop_others(self, job: _Job) -> None:
        for pod in self._pods(job):
            if pod.key in job.leaving:
                self._played.evictions.evict(pod, "", is_forced=True)

    def _plan_checkpoint(self, job: _Job) -> None:
        interval = self._options.checkpoint_seconds
        if self._options.annotates_checkpoints and interval:
            self._at(self._api.time + interval, job, self._annotate)

    def _annotate(self, job: _Job) -> None:
        meta = replace(job.group.metadata, annotations={CHECKPOINT_ANNOTATION: time_of(self._api.time)})
        job.group = replace(job.group, metadata=meta)
        self._api.put(job.group)
        self._plan_checkpoint(job)

    def _finish(self, job: _Job) -> None:
        self._close(job, self._api.time, "")

    def _close(self, job: _Job, end: float | None, reason: str) -> None:
        for pod in [self._api.finish(one, "Failed" if end is None else "Succeeded") for one in self._pods(job)]:
            self._api.remove(pod)
            self._forget(job, pod.key)
        self._record(job, end, reason)
        self._api.remove(job.group)
        self._api.remove(job.owner)
        if self._admission is not None:
            self._admission.release(job.index)
        self.changed = self._api.time

    def _forget(self, job: _Job, key: ObjectKey) -> None:
        del job.pods[key], self._by_pod[key]
        for keys in (job.unbound, job.leaving, self._broken):
            keys.discard(key)
        self._played.outcomes.pop(key, None)

    def _record(self, job: _Job, end: float | None, *cause: str) -> None:
        if end is None:
            self._mark_wasted(job, lambda _: True)
        del self._live[job.index]
        self.outcomes[job.index] = JobOutcome(
            row=job.row,
            group=job_name(job.index),
            queue=self._shapes.queues[job.row.queue],
            submit=job.row.submit - self._rows[0].submit,
            wait=job.wait,
            start=None if job.start is None else job.start - self.start,
            end=None if end is None else end - self.start,
            evictions=job.evictions,
            is_timed_out=end is not None and run_seconds(job.row) < job.row.duration,
            reason=job.row.name.join(cause),
            cause=cause,
        )

    def _mark_wasted(self, job: _Job, is_so: Callable[[JobEviction], bool]) -> None:
        for number in job.won:
            if is_so(self.evictions[number]):
                self.evictions[number] = replace(self.evictions[number], is_wasted=True)

    def _set_waiting(self, job: _Job, step: int) -> None:
        if (step > 0) == (job.index in self.waiting):
            return
        exchange(self.waiting, job.index, self._api.time if step > 0 else None)
        self.waiting_gpus = round(self.waiting_gpus + step * job.row.gpus, 3)
        for size in set(job.sizes):
            add_count(self.waiting_pods, size, step)
        self.revision += 1

    def _at(self, time: float, job: _Job, action: Callable[[_Job], None]) -> None:
        heapq.heappush(self._timers, (time, next(self._tickets), job.index, job.stops, action))

    def _is_current(self, index: int, stops: int) -> bool:
        return index in self._live and self._live[index].stops == stops
