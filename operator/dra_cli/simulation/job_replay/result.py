"""What came of a replay. Times are seconds from the first arrival, work is in GPU seconds, and a use is from 0 to 1."""

from collections.abc import Iterable
from math import ceil, inf

import msgspec

from dra_cli.simulation.job_tables.rows import JobRow
from dra_scheduling.basics.mappings import grouped_by

SIZES = (("no GPU", 0), ("under 1", 0.999), ("1 to 4", 4), ("5 to 8", 8), ("9 to 31", 31), ("32 and more", inf))
"""The name of each class of jobs, and the most GPUs in it."""


class JobOutcome(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """One job. `start` is its first one. A job without an `end` could not finish, and `reason` says why."""

    row: JobRow
    group: str
    """The name of its PodGroup."""
    queue: str
    submit: float
    wait: float
    """All the time in which it did not run, also after evictions."""
    start: float | None
    end: float | None
    evictions: int = 0
    is_timed_out: bool = False
    reason: str = ""
    cause: tuple[str, ...] = ()
    """The reason without the name of the job, so that it is equal for equal jobs."""

    @property
    def gpus(self) -> float:
        """The GPUs of all its pods."""
        return self.row.gpus


class JobEviction(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """The eviction of a job. `job` and `winner` are places in `ReplayResult.jobs`."""

    time: float
    job: int
    reason: str
    winner: int | None
    gpus: float
    lost: float
    """The work since its last checkpoint."""
    interrupted: float
    """The work since its last start, which is lost without checkpoints."""
    is_wasted: bool = False
    """Whether the winner did not start within ten minutes, or was itself evicted within ten minutes of its start."""


class GpuFailure(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """The failure of a GPU. `job` is the index in `ReplayResult.jobs` of the job that it stopped, if any."""

    time: float
    device: str
    job: int | None = None
    gpus: float = 0
    lost: float = 0.0
    """The job's work since its last checkpoint."""
    idle: float = 0.0
    """The GPU seconds that the job had allocated until it ran again."""
    outage: float | None = None
    """The seconds until it ran again, None if it never did."""
    is_in_place: bool | None = None
    """Whether it ran again without an eviction of its healthy members. None for a job of one pod."""


class FailureCosts(msgspec.Struct, frozen=True, kw_only=True):
    """The sums over the failures that stopped a job. A job that never ran again counts in no outage."""

    stops: int
    of_gangs: int
    in_place: int
    mean_outage: float
    lost: float
    idle: float
    outage: float
    """The outages, each times the GPUs of its job."""


class WaitTimes(msgspec.Struct, frozen=True, kw_only=True):
    """How long some finished jobs have waited. Percentiles are by nearest rank."""

    jobs: int = 0
    mean: float = 0.0
    p50: float = 0.0
    p99: float = 0.0
    longest: float = 0.0


class UsePoint(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """The means from `time` until the next point. The first four are numbers of GPUs."""

    time: float
    allocated: float
    present: float
    waiting: float
    stranded: float
    waiting_jobs: float
    nodes: float


class GpuUse(msgspec.Struct, frozen=True, kw_only=True):
    """What became of the GPUs. A job that could not finish does not count as waiting."""

    present: float
    allocated: float
    stranded: float
    """Free while a job waits, on a node with too few GPUs, cpus or memory left for any waiting pod."""
    most_gpus: int
    while_waiting: float | None
    """The use while a job waits, until the last arrival; if none waits until then, after it. None if none ever does."""

    @property
    def overall(self) -> float:
        """The use from the first arrival to the last end."""
        return self.allocated / self.present if self.present else 0.0


class NodeUse(msgspec.Struct, frozen=True, kw_only=True):
    """How many nodes there were, and what they cost. `cost` is None if no node has a price.

    Times include the launch. The price is that of the InstanceType, or else `--node-price`.
    """

    first: int
    most: int
    launched: int
    removed: int
    seconds: float
    unpriced_seconds: float
    cost: float | None


class LoopCost(msgspec.Struct, frozen=True, kw_only=True):
    """What the scheduler took inside `observe` and `decide`. Only `cpu_seconds` differs between two runs."""

    cpu_seconds: float
    calls: int
    steps: int


class ReplayResult(msgspec.Struct, frozen=True, kw_only=True):
    """The jobs in the order of their arrival, evictions and failures in theirs, and the figures of the whole."""

    jobs: tuple[JobOutcome, ...]
    evictions: tuple[JobEviction, ...]
    failures: tuple[GpuFailure, ...] = ()
    seconds: float
    gpus: GpuUse
    nodes: NodeUse
    timeline: tuple[UsePoint, ...]
    loop: LoopCost
    is_observed: bool = False
    """Whether this is what the table says happened. That tells waits and allocated GPUs, and nothing of nodes."""

    @property
    def unfinished(self) -> tuple[JobOutcome, ...]:
        """The jobs that never started, or never again."""
        return tuple(one for one in self.jobs if one.end is None)

    @property
    def work(self) -> float:
        """The work of the finished jobs, without what was done twice."""
        return sum(one.gpus * run_seconds(one.row) for one in self.jobs if one.end is not None)

    @property
    def lost(self) -> float:
        """The work that evicted jobs did after their last checkpoint."""
        return sum(one.lost for one in self.evictions)

    @property
    def interrupted(self) -> float:
        """The work of all runs that ended by an eviction."""
        return sum(one.interrupted for one in self.evictions)

    @property
    def failure_costs(self) -> FailureCosts:
        """What all failures cost."""
        return costs_of(self.failures)

    @property
    def waits(self) -> WaitTimes:
        """The waits of all jobs."""
        return waits_of(self.jobs)

    @property
    def waits_by_queue(self) -> dict[str, WaitTimes]:
        """The waits in each queue, by name."""
        found = grouped_by(self.jobs, lambda one: one.queue)
        return {queue: waits_of(found[queue]) for queue in sorted(found)}

    @property
    def waits_by_size(self) -> dict[str, WaitTimes]:
        """The waits in each of the `SIZES` that has jobs, the smallest first."""
        found = grouped_by(self.jobs, lambda one: next(name for name, most in SIZES if one.gpus <= most))
        return {name: waits_of(found[name]) for name, _ in SIZES if name in found}


def run_seconds(row: JobRow) -> float:
    """Return how long the job runs if nothing interrupts it: its time limit ends it."""
    return min(row.duration, row.time_limit or inf)


def costs_of(failures: Iterable[GpuFailure]) -> FailureCosts:
    """Return what these failures cost."""
    stops = [one for one in failures if one.job is not None]
    outages = [(one.gpus, one.outage) for one in stops if one.outage is not None]
    return FailureCosts(
        stops=len(stops),
        of_gangs=sum(one.is_in_place is not None for one in stops),
        in_place=sum(bool(one.is_in_place) for one in stops),
        mean_outage=sum(seconds for _, seconds in outages) / max(len(outages), 1),
        lost=sum(one.lost for one in stops),
        idle=sum(one.idle for one in stops),
        outage=sum(gpus * seconds for gpus, seconds in outages),
    )


def waits_of(jobs: Iterable[JobOutcome]) -> WaitTimes:
    """Return the waits of those of the jobs that have finished."""
    waits = sorted(one.wait for one in jobs if one.end is not None)
    if not waits:
        return WaitTimes()
    p50, p99 = (waits[ceil(len(waits) * percent / 100) - 1] for percent in (50, 99))
    return WaitTimes(jobs=len(waits), mean=sum(waits) / len(waits), p50=p50, p99=p99, longest=waits[-1])
