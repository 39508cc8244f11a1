"""Decisions only: how many pods a second `Scheduler.decide` places, and how that grows with the cluster."""

from collections.abc import Sequence

import msgspec

from dra_bench import world
from dra_bench.clock import frozen_heap, median_run, timed
from dra_bench.deciding import Deciding
from dra_bench.report import Say, Table
from dra_scheduling.wire import KubernetesObject, read

SIZES = (100, 500, 1_000, 5_000)
PODS = 4_000
RUNS = 3


class Decisions(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One size of cluster: the median of several runs. By the clock, and by the CPU time that the process got."""

    nodes: int
    placed: int
    pods_per_second: float
    pods_per_cpu_second: float
    build_cpu_seconds: float


def measure(say: Say) -> list[Decisions]:
    """Measure every size."""
    return [_measure(nodes, say) for nodes in SIZES]


def _measure(nodes: int, say: Say) -> Decisions:
    median = median_run((_run(nodes) for _ in range(RUNS)), lambda run: run.pods_per_second)
    say(f"{nodes} nodes: {median.pods_per_second:,.0f} pods/s")
    return median


def equal_pods(nodes: int, pods: int) -> list[KubernetesObject]:
    """Return empty nodes, and pods that each ask for a device."""
    pending = (_with_identity(world.pod(number, "dra-scheduler", "extended")) for number in range(pods))
    return [read(item) for item in (*world.cluster(nodes), *pending)]


def _run(nodes: int) -> Decisions:
    objects, deciding = equal_pods(nodes, PODS), Deciding()
    taken_in = timed(lambda: deciding.put(*objects))
    with frozen_heap():
        took = deciding.decide_all()
    return Decisions(
        nodes=nodes,
        placed=deciding.placed,
        pods_per_second=PODS * 1e3 / took.wall,
        pods_per_cpu_second=PODS * 1e3 / took.cpu,
        build_cpu_seconds=taken_in.cpu / 1e3,
    )


def _with_identity(pod: world.Json) -> world.Json:
    name = pod["metadata"]["name"]
    pod["metadata"] |= {"uid": f"uid-{name}", "creationTimestamp": "2026-01-01T00:00:00Z"}
    return pod


def table(results: Sequence[Decisions]) -> Table:
    """Return one row a size."""
    columns = ("nodes", "placed", "pods/s", "pods per CPU second", "CPU seconds to take the cluster in")
    return Table(columns, tuple(map(_row, results)))


def _row(one: Decisions) -> tuple[str, ...]:
    return (
        f"{one.nodes:,}",
        f"{one.placed:,} of {PODS:,}",
        f"{one.pods_per_second:,.0f}",
        f"{one.pods_per_cpu_second:,.0f}",
        f"{one.build_cpu_seconds:.2f}",
    )
