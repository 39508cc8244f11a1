"""Plays a table of jobs on a cluster. Time jumps to the next arrival, end, failure, launch or timer.

If the objects are younger than the first job, all jobs are moved to that time. Dates matter only for the schedules of
disruption budgets.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from math import floor, inf
from time import process_time

from msgspec.structs import replace

from dra_cli.emulation.admission import time_after
from dra_cli.simulation.cluster import SimulatedCluster, Watcher
from dra_cli.simulation.job_replay.gpu_failures import GpuFailures
from dra_cli.simulation.job_replay.gpu_supply import GpuSupply
from dra_cli.simulation.job_replay.job_shapes import JobShapes
from dra_cli.simulation.job_replay.options import DEFAULT_OPTIONS, ReplayOptions
from dra_cli.simulation.job_replay.past_usage import PastUsage
from dra_cli.simulation.job_replay.played_jobs import PlayedJobs
from dra_cli.simulation.job_replay.result import LoopCost, ReplayResult
from dra_cli.simulation.job_replay.use_meter import UseMeter
from dra_cli.simulation.job_tables.rows import JobRow
from dra_cli.simulation.node_life_cycle import SimulatedNodes
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.events import Event
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.reporter import CycleReporter
from dra_scheduling.cycle.scheduler import UNLIMITED, Scheduler
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.crds.queues import Queue, QueueUsage
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.wire import KubernetesObject

FIRST_DAY = seconds_of("2001-01-01T00:00:00Z")
"""Where a table without dates begins, unless the objects are younger."""
STALL_SECONDS = 7_200.0
"""The replay ends when jobs have waited so long in a cluster where none runs and none is to come."""


class TimedScheduler(Scheduler):
    """A scheduler that adds up the CPU time inside `observe` and `decide`."""

    cpu_seconds = 0.0
    calls = 0
    _is_deciding = False

    def observe(self, event: Event, now: float) -> None:
        """Take in what has happened."""
        began = process_time()
        super().observe(event, now)
        self.cpu_seconds += 0.0 if self._is_deciding else process_time() - began

    def decide(self, now: float, steps: int = UNLIMITED) -> Decisions:
        """Return what is to be written next."""
        began, self._is_deciding = process_time(), True
        decisions = super().decide(now, steps)
        self.cpu_seconds += process_time() - began
        self.calls, self._is_deciding = self.calls + 1, False
        return decisions


class JobReplay:
    """One replay. Raises `UnusableInputError` where the rows do not go with the objects; `file` is that of the rows."""

    def __init__(  # noqa: PLR0913 - independent inputs with defaults
        self,
        rows: Iterable[JobRow],
        objects: Iterable[KubernetesObject],
        settings: SchedulerSettings = DEFAULT_SETTINGS,
        options: ReplayOptions = DEFAULT_OPTIONS,
        *,
        file: str = "jobs",
        watchers: Sequence[Watcher] = (),
        played_jobs: Callable[[SimulatedCluster, Sequence[JobRow], JobShapes, ReplayOptions], PlayedJobs] = PlayedJobs,
    ) -> None:
        self.rows, there = sorted(rows, key=lambda row: row.submit), tuple(objects)
        if not self.rows:
            raise UnusableInputError(InputProblem(file, "", "", "expected at least one job"))
        self.options = options
        tree = None
        if options.ignores_queues or options.admits_by_quota:
            tree = QueueTree()
            for queue in (one for one in there if isinstance(one, Queue)):
                tree.apply(queue)
            there = tuple(one for one in there if not isinstance(one, Queue | QueueUsage))
        if not options.keeps_settings and any(isinstance(one, NodePool) for one in there):
            interval = settings.disruption_seconds or options.disruption_seconds
            settings = replace(settings, plan=settings.plan or PlanSettings(), disruption_seconds=interval)
        self.start = float(floor(max(self.rows[0].submit, options.now or seconds_of(time_after(there)), FIRST_DAY)))
        """When the first job arrives, in seconds since 1970."""
        self._played = SimulatedCluster(there, settings, watchers, time_of(self.start), self._scheduler_of)
        self.cluster, self.api = self._played.cluster, self._played.api
        self.api.time = self.start
        self.shapes = JobShapes(self.cluster, self.rows, options, file, tree)
        self._jobs = played_jobs(self._played, self.rows, self.shapes, options)
        self._nodes = SimulatedNodes(self._played, self.scheduler, options.launch_seconds)
        supply = GpuSupply(self.cluster, self.shapes.classes.values())
        self._meter = UseMeter(self.api, self._jobs, supply, options)
        self._failures = GpuFailures(self.api, self._jobs, supply, options)
        self._usage = PastUsage(self.api)
        self._longest_stall = STALL_SECONDS + 2 * options.launch_seconds
        self._longest_stall += options.mend_seconds if options.failure_rate else 0.0

    def _scheduler_of(self, settings: SchedulerSettings, reporter: CycleReporter) -> Scheduler:
        self.scheduler = TimedScheduler(settings, reporter=reporter)
        return self.scheduler

    @property
    def time(self) -> float:
        """The present, in seconds since 1970."""
        return self.api.time

    @property
    def jobs(self) -> PlayedJobs:
        """What `played_jobs` has made: the users and their controller."""
        return self._jobs

    @property
    def finished(self) -> int:
        """How many jobs have ended."""
        return len(self._jobs.outcomes)

    def waiting(self) -> Mapping[int, PodGroup]:
        """Return the PodGroups of the jobs that wait, by their places in `rows` and in the result."""
        return self._jobs.groups()

    def run(self, watch: Callable[[JobReplay], None] | None = None) -> ReplayResult:
        """Return what comes of the jobs. `watch` is called at each moment of the replay, once nothing more happens."""
        jobs, nodes, played, failures = self._jobs, self._nodes, self._played, self._failures
        while True:
            jobs.advance()
            nodes.advance()
            failures.advance()
            self._usage.advance()
            following = min(played.advance()[0], jobs.next_time(), nodes.next_time(), failures.next_time())
            if following <= self.time:
                continue
            played.choices.clear()
            self._meter.sample()
            self._usage.sample()
            if watch is not None:
                watch(self)
            reopens = (one.end for one in self.cluster.maintenance.announced.values() if one.end < inf)
            is_stalled = not jobs.waiting or following > max([jobs.changed, *reopens]) + self._longest_stall
            if following == inf or (is_stalled and jobs.are_all_waiting):
                return self._result()
            self.api.time = min(following, self._usage.next_time()) if jobs.waiting else following

    def _result(self) -> ReplayResult:
        jobs, rows = self._jobs, self.rows
        hopeless = [(since - self.start, rows[index].gpus) for index, since in jobs.waiting.items()]
        jobs.give_up()
        seconds = jobs.changed - self.start
        gpus, nodes, timeline = self._meter.figures(rows[-1].submit - rows[0].submit, seconds, hopeless)
        return ReplayResult(
            jobs=tuple(jobs.outcomes[index] for index in range(len(rows))),
            evictions=tuple(jobs.evictions),
            failures=tuple(one for one in jobs.failures if one.time <= seconds),
            seconds=seconds,
            gpus=gpus,
            nodes=nodes,
            timeline=timeline,
            loop=LoopCost(cpu_seconds=self.scheduler.cpu_seconds, calls=self.scheduler.calls, steps=self._played.steps),
        )
