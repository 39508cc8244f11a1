"""How long the loop takes to decide about gangs and victims, in the worlds of KAI's and Kueue's scale tests."""

import time
from collections.abc import Callable, Sequence

import msgspec

from dra_bench.clock import frozen_heap
from dra_bench.report import Say, Table, is_chosen
from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_builders.shorthand import Json
from dra_cases.victim_fleets import GPUS, full, impossible_gang, scattered, single_jobs, with_gangs
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Outcome
from dra_scheduling.wire import KubernetesObject, read

NODES_A_RACK = 20
SMALL_JOBS = 20
SETTLE_SECONDS = 35.0


class Row(msgspec.Struct, frozen=True):
    """A world by its number of nodes, and what another scheduler has published about the like."""

    name: str
    world: Callable[[int], Json]
    peer: str = ""
    nodes: int = 500


class Decided(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """CPU seconds in `Scheduler.decide`. `lone_pods` is the part of the repeated run that pods without a gang took."""

    world: str
    nodes: int
    pods: int
    placed: int
    victims: int
    first: float
    repeated: float
    lone_pods: float
    afterwards: float
    peer: str


def racks(nodes: int) -> Json:
    """Return empty racks, and for every five nodes a gang of 4 that requires one rack."""
    gangs = [f"g{number:04}" for number in range(nodes // 5)]
    return {
        "topologies": {"default": {"levels": ["rack"]}},
        "nodes": {
            f"n{number:04}": {"gpus": GPUS, "cpu": 64, "labels": {"rack": f"r{number // NODES_A_RACK}"}}
            for number in range(nodes)
        },
        "groups": {name: {"min": 4, "required": "rack"} for name in gangs},
        "pods": {name: {"count": 4, "gpus": 1, "group": name} for name in gangs},
    }


def filling(nodes: int, queues: int) -> Json:
    """Return empty nodes and a pod for each GPU, spread over so many top queues."""
    names = [f"q{number}" for number in range(queues)]
    pods = [{"gpus": 1, **({"queue": names[number % queues]} if queues else {})} for number in range(nodes * GPUS)]
    return {
        "nodes": racks(nodes)["nodes"],
        "quotas": dict.fromkeys(names, 0),
        "pods": {f"p{number}": pod for number, pod in enumerate(pods)},
    }


def elastic_gang(nodes: int) -> Json:
    """Return empty nodes and one gang with a pod for each GPU, of which it needs 4."""
    pods = {"g": {"count": nodes * GPUS, "gpus": 1, "group": "g"}}
    return {"nodes": racks(nodes)["nodes"], "groups": {"g": {"min": 4}}, "pods": pods}


def behind_gang(nodes: int) -> Json:
    """Return the impossible gang, and small jobs behind it."""
    world = impossible_gang(nodes)
    return {**world, "pods": {**world["pods"], "small": {"count": SMALL_JOBS, "gpus": 1, "queue": "own"}}}


def without_gang(nodes: int) -> Json:
    """Return the same small jobs alone."""
    world = behind_gang(nodes)
    return {**world, "pods": {name: pod for name, pod in world["pods"].items() if "group" not in pod}}


VICTIMS = (
    Row("reclaim-one", lambda nodes: single_jobs(nodes, 1), "KAI 13.9 s"),
    Row("impossible-gang", impossible_gang, "KAI 249 s"),
    Row("jobs-alone", without_gang),
    Row("jobs-behind-impossible-gang", behind_gang),
    Row("reclaim-half", lambda nodes: with_gangs(full(nodes), 1, nodes // 2), "KAI 102 s"),
    Row("reclaim-all", lambda nodes: single_jobs(nodes, nodes * GPUS), "KAI 694 s"),
    Row("consolidation", lambda nodes: scattered(nodes, max(nodes * 41 // 500, 1)), "KAI 456 s"),
)
GANGS = (
    Row("gangs-in-racks", racks, "Kueue 37 jobs/s", nodes=5_000),
    Row("elastic-gang", elastic_gang),
    Row("no-queues", lambda nodes: filling(nodes, 0)),
    Row("ten-queues", lambda nodes: filling(nodes, 10)),
    Row("many-queues", lambda nodes: filling(nodes, 20 * nodes)),
)


class LonePodTimer:
    """A watcher that sums the CPU seconds of the turns of pods without a gang."""

    def __init__(self) -> None:
        self.seconds = 0.0
        self._started: float | None = None

    def before(self, cluster: Cluster, pod: Pod, _time: float, /) -> None:
        group = cluster.jobs.group_of(pod)
        self._started = None if group is not None and group.is_gang else time.process_time()

    def after(self, outcome: Outcome) -> None:
        if self._started is not None:
            self.seconds += time.process_time() - self._started

    def planning(self, cluster: Cluster, pods: object, now: str) -> None:
        """No nodes are planned here."""

    def planned(self, nominations: object) -> None:
        """No nodes are planned here."""


class TimedCluster(SimulatedCluster):
    """Sums the CPU seconds of decisions, without those of the simulated API server."""

    seconds = 0.0

    def _decide(self) -> bool:
        started = time.process_time()
        decisions = self._scheduler.decide(self.api.time)
        self.seconds += time.process_time() - started
        return self._carry_out(decisions)

    def lap(self) -> float:
        """Return the seconds since the last lap."""
        seconds, self.seconds = self.seconds, 0.0
        return seconds


def measure(known: Sequence[Row], say: Say, rows: Sequence[str] = (), size: int = 0) -> list[Decided]:
    """Measure the rows that the patterns select, each at its full size or with `size` nodes."""
    found = []
    for row in known:
        if is_chosen(row.name, rows):
            found.append(run(row, size or row.nodes))
            say(f"{row.name}: {found[-1].first:.2f} s")
    return found


def timed_cluster(world: Json, *timers: LonePodTimer) -> TimedCluster:
    """Return the world before its first decision."""
    objects = [read(raw) for raw in (*gpu_classes(), *gpu_manifests(world))]
    return TimedCluster(objects, DEFAULT_SETTINGS, timers, time_of(NOW))


def run(row: Row, nodes: int) -> Decided:
    timer = LonePodTimer()
    played = timed_cluster(row.world(nodes), timer)
    pods = played.cluster.pending()
    arrivals: list[KubernetesObject] = [*(claim for pod in pods for claim in played.api.claims_of(pod)), *pods]
    with frozen_heap():
        played.plan()
        first, timer.seconds = played.lap(), 0.0
        for pod in pods:
            played.api.delete(pod)
        for value in arrivals:
            played.api.put(value)
        played.plan()
        repeated, lone_pods = played.lap(), timer.seconds
        while played.evictions.planned() or played.cluster.placements.promised():
            played.run_for(SETTLE_SECONDS)
    return Decided(
        world=row.name,
        nodes=nodes,
        pods=len(pods),
        placed=sum(isinstance(played.outcomes[pod.key], Assignment) for pod in pods),
        victims=len(played.evictions.done),
        first=first,
        repeated=repeated,
        lone_pods=lone_pods,
        afterwards=played.lap(),
        peer=row.peer,
    )


def table(results: Sequence[Decided]) -> Table:
    """Return one row a world."""
    seconds = ("first, s", "repeated, s", "of that lone pods, s", "afterwards, s")
    return Table(("world", "nodes", "placed", "victims", *seconds, "peer"), tuple(map(_row, results)))


def _row(one: Decided) -> tuple[str, ...]:
    seconds = (f"{figure:.3f}" for figure in (one.first, one.repeated, one.lone_pods, one.afterwards))
    counts = f"{one.nodes:,}", f"{one.placed:,} of {one.pods:,}", f"{one.victims:,}"
    return (one.world, *counts, *seconds, one.peer)
