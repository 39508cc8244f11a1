"""What StepFun's node faults cost gangs that each need one rack, with the repair of gangs and without."""

import csv
import random
from collections import Counter, deque
from collections.abc import Iterator, Sequence
from functools import partial
from math import inf
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from dra_bench import generated_traces
from dra_bench.failure_costs import SETTINGS
from dra_bench.report import Table
from dra_bench.weeks import CLASS, HOUR, Week, objects_of, rare_retries
from dra_cli.simulation.job_replay.gpu_failures import TAINT_KEY
from dra_cli.simulation.job_replay.job_flavors import Choices
from dra_cli.simulation.job_replay.played_jobs import PlayedJobs, _Job
from dra_cli.simulation.job_replay.player import JobReplay
from dra_cli.simulation.job_replay.result import FailureCosts
from dra_scheduling.model.crds.podgroups import TopologyConstraint
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import Node
from dra_scheduling.wire import KubernetesObject

TRACE = "stepfun-node-faults.csv"
NODES, DAYS, RACK_NODES = 400, 98, 40
STRETCH = 14
"""The generated trainings arrive and run so many times as slowly, so that months have few enough jobs."""
SEEDS = (1,)
DAY = 24 * HOUR
RACK = "example.com/rack"
COLUMNS = (
    "settings",
    "stops (GPUs)",
    "gangs repaired in place",
    "median outage, min",
    "outages over an hour",
    "idle, GPU h",
    "outage, GPU h",
    "mean wait, h",
)


class NodeEvent(NamedTuple):
    """The start (1) or the end (-1) of a fault, in seconds from the first arrival."""

    time: float
    node: int
    step: int


class NodeOutages(msgspec.Struct, frozen=True):
    """What the faults of one replay cost: the seconds of each outage, the GPUs that they stopped, and all waits."""

    settings: str
    costs: FailureCosts
    outages: tuple[float, ...]
    gpus: float
    mean_wait: float


def events_of(path: Path, seed: int) -> list[NodeEvent]:
    """Return the trace's events. It has no racks, so its nodes are shuffled."""
    places = random.Random(seed).sample(range(NODES), NODES)
    with path.open(newline="") as file:
        return sorted(
            NodeEvent(
                round(float(row["day"]) * DAY), places[int(row["node"][1:])], 1 if row["event"] == "start" else -1
            )
            for row in csv.DictReader(file)
        )


def trainings(seed: int, days: int = DAYS) -> Week:
    """Return gangs of 2 to 32 nodes and jobs of one node, which run for one to four weeks and make a load of 0.9."""
    rows = generated_traces.trainings(seed, NODES, max(days // STRETCH, 1))
    slow = (replace(one, submit=one.submit * STRETCH, duration=one.duration * STRETCH, queue="") for one in rows)
    return Week(tuple(slow), NODES)


class _JobsInRacks(PlayedJobs):
    """Jobs that require one rack, beside a monitor that taints each node for as long as it has a fault."""

    def __init__(self, events: Sequence[NodeEvent], *arguments: Any) -> None:
        super().__init__(*arguments)
        self._events, self._faults = deque(events), Counter[int]()

    @property
    def are_all_waiting(self) -> bool:
        return super().are_all_waiting and not (self.waiting and self._events)

    def next_time(self) -> float:
        return min(super().next_time(), self.start + self._events[0].time if self._events else inf)

    def advance(self) -> None:
        super().advance()
        while self._events and self.start + self._events[0].time <= self._api.time:
            _, number, step = self._events.popleft()
            self._faults[number] += step
            node = self._api.get(Node, ObjectKey("", f"node-{number:03d}"))
            taints = (Taint(TAINT_KEY, effect="NoSchedule"),) if self._faults[number] > 0 else ()
            if node is not None and node.spec.taints != taints:
                self._api.put(replace(node, spec=replace(node.spec, taints=taints)))
                if taints:
                    there = self._api.cluster.placements.pods_on(node.name)
                    self.failed(DeviceID(CLASS, node.name, "gpu-0"), [pod.key for pod in there if pod.spec.node_name])

    def _create(self, job: _Job, choices: Choices) -> None:
        spec = replace(job.group.spec, topology_constraint=TopologyConstraint(required_topology_level=RACK))
        job.group = replace(job.group, spec=spec)
        super()._create(job, choices)


def _in_racks(week: Week, rack_nodes: int) -> Iterator[KubernetesObject]:
    for value in objects_of(week):
        if isinstance(value, Node):
            labels = value.metadata.labels | {RACK: f"rack-{int(value.name.removeprefix('node-')) // rack_nodes}"}
            yield replace(value, metadata=replace(value.metadata, labels=labels))
        else:
            yield value


@rare_retries()
def outages(week: Week, events: Sequence[NodeEvent], settings: str, rack_nodes: int = RACK_NODES) -> list[NodeOutages]:
    """Return what the faults cost with one of `SETTINGS`. Raises `RuntimeError` if a job did not finish."""
    jobs = partial(_JobsInRacks, events)
    # Reservations are reviewed every quarter of an hour, which over months takes most of the replay's time.
    chosen = replace(SETTINGS[settings], reservation_seconds=-1)
    result = JobReplay(week.rows, _in_racks(week, rack_nodes), chosen, played_jobs=jobs).run()
    if result.unfinished:
        raise RuntimeError(f"{len(result.unfinished)} jobs did not finish: {result.unfinished[0].reason}")
    of_gangs = tuple(one.outage or 0.0 for one in result.failures if one.is_in_place is not None)
    gpus = sum(one.gpus for one in result.failures)
    return [NodeOutages(settings, result.failure_costs, of_gangs, gpus, result.waits.mean)]


def table(results: Sequence[NodeOutages]) -> Table:
    """Return a row for each of the settings, with the sums over the seeds."""
    by_settings = ([one for one in results if one.settings == name] for name in SETTINGS)
    return Table(COLUMNS, tuple(_cells(runs) for runs in by_settings if runs))


def _cells(runs: Sequence[NodeOutages]) -> tuple[str, ...]:
    costs, seconds = [one.costs for one in runs], [each for one in runs for each in one.outages]
    return (
        runs[0].settings,
        f"{sum(one.stops for one in costs)} ({sum(one.gpus for one in runs):,.0f})",
        f"{sum(one.in_place for one in costs)} of {sum(one.of_gangs for one in costs)}",
        f"{median(seconds or [0]) / 60:.1f}",
        str(sum(one > HOUR for one in seconds)),
        f"{sum(one.idle for one in costs) / HOUR:,.0f}",
        f"{sum(one.outage for one in costs) / HOUR:,.0f}",
        f"{sum(one.mean_wait for one in runs) / len(runs) / HOUR:.1f}",
    )
