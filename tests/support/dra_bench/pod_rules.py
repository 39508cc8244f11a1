"""How many pods with affinity, spread constraints or volumes the library places in a second."""

from collections.abc import Sequence

import msgspec

from dra_bench.clock import frozen_heap, timed
from dra_bench.pod_workloads import FULL_SIZE, WORKLOADS, Workload
from dra_bench.report import Say, Table, is_chosen
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import schedule
from dra_scheduling.wire import read


class Rate(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One workload, by CPU time. The rate includes the first pod, which builds the indexes and ranks all nodes."""

    world: str
    nodes: int
    pods: int
    placed: int
    pods_per_cpu_second: float
    first_pod_milliseconds: float
    threshold: int | None
    target: int


def measure(say: Say, rows: Sequence[str] = (), size: int = FULL_SIZE) -> list[Rate]:
    """Measure each workload once, scaled to `size` nodes."""
    rates = []
    for workload in (one for one in WORKLOADS if is_chosen(one.name, rows)):
        rates.append(_run(workload.scaled(size)))
        say(f"{workload.name}: {rates[-1].pods_per_cpu_second:,.0f} pods/s")
    return rates


def cluster_of(workload: Workload) -> Cluster:
    """Return the workload's cluster, with the measured pods pending."""
    cluster = Cluster()
    for item in (*workload.cluster(), *workload.measured()):
        cluster.apply(read(item))
    return cluster


def _run(workload: Workload) -> Rate:
    cluster = cluster_of(workload)
    pods = cluster.pending()
    with frozen_heap():
        first = timed(lambda: schedule(cluster, pods[:1]))
        rest = timed(lambda: schedule(cluster, pods[1:]))
    return Rate(
        world=workload.name,
        nodes=workload.nodes,
        pods=len(pods),
        placed=len(pods) - len(cluster.pending()),
        pods_per_cpu_second=len(pods) * 1e3 / (first.cpu + rest.cpu),
        first_pod_milliseconds=first.cpu,
        threshold=workload.threshold,
        target=workload.target,
    )


def table(results: Sequence[Rate]) -> Table:
    """Return one row a workload. A row misses its target if it is slower, or leaves a pod pending."""
    columns = ("workload", "nodes", "placed", "first pod, ms", "pods/s", "target", "kube-scheduler's threshold")
    return Table(columns, tuple(map(_row, results)))


def _row(one: Rate) -> tuple[str, ...]:
    is_met = one.placed == one.pods and one.pods_per_cpu_second >= one.target
    return (
        one.world,
        f"{one.nodes:,}",
        f"{one.placed:,} of {one.pods:,}",
        f"{one.first_pod_milliseconds:,.0f}",
        f"{one.pods_per_cpu_second:,.0f}",
        f"{one.target:,}" if is_met else f"{one.target:,} (missed)",
        str(one.threshold or "none"),
    )
