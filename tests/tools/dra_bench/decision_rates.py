"""How many pods the loop decides in a CPU second, from equal pods to pods that all differ."""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

import msgspec

from dra_bench import decisions, generated_traces, job_decisions, packing, world
from dra_bench.clock import frozen_heap, median_run
from dra_bench.deciding import Deciding
from dra_bench.packing_trace import VARIANTS, arrivals_of
from dra_bench.report import Say, Table
from dra_scheduling.state.assignments import Assignment

RUNS = 5


class Rate(msgspec.Struct, frozen=True):
    """The CPU seconds for so many pods, and how many of them have a place in the end."""

    world: str
    nodes: int
    pods: int
    placed: int
    seconds: float


def measure(say: Say, size: int = 0, traces: Path | None = None, runs: int = RUNS) -> list[Rate]:
    """Return the median run of each world, at its full size or with `size` nodes."""
    worlds: tuple[Callable[[], Rate], ...] = (
        partial(equal_pods, size or 250),
        partial(_ten_queues, size or 125),
        partial(mixed_pods, size or 120, traces),
    )
    found = []
    for run in worlds:
        found.append(median_run((run() for _ in range(runs)), lambda one: one.seconds))
        say(f"{found[-1].world}: {found[-1].seconds:.2f} s")
    return found


def equal_pods(nodes: int) -> Rate:
    deciding, pods = Deciding(), nodes * world.DEVICES
    deciding.put(*decisions.equal_pods(nodes, pods))
    with frozen_heap():
        seconds = deciding.decide_all().cpu / 1e3
    return Rate("equal pods", nodes, pods, deciding.placed, seconds)


def _ten_queues(nodes: int) -> Rate:
    played = job_decisions.timed_cluster(job_decisions.filling(nodes, 10))
    pods = len(played.cluster.pending())
    with frozen_heap():
        played.plan()
    placed = sum(isinstance(one, Assignment) for one in played.outcomes.values())
    return Rate("equal pods of ten queues", nodes, pods, placed, played.lap())


def mixed_pods(nodes: int, traces: Path | None) -> Rate:
    draw = partial(arrivals_of, traces, VARIANTS[0]) if traces else generated_traces.mixed_pods
    placed, seconds = packing.through_loop(draw(packing.SEEDS[0], nodes))
    return Rate(f"mixed pods, {'Alibaba' if traces else 'generated'}", nodes, len(placed), sum(placed), seconds)


def table(results: Sequence[Rate]) -> Table:
    """Return one row a world."""
    rows = ((one.world, f"{one.pods:,} pods, {one.nodes:,} nodes", f"{one.pods / one.seconds:,.0f}") for one in results)
    return Table(("work", "size", "pods per CPU second"), tuple(rows))
