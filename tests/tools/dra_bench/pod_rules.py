"""How many pods with affinity, spread constraints or volumes `Scheduler.decide` places in a second."""

from collections.abc import Sequence

import msgspec

from dra_bench.clock import frozen_heap
from dra_bench.deciding import Deciding
from dra_bench.pod_workloads import FULL_SIZE, WORKLOADS, Workload
from dra_bench.report import Say, Table, is_chosen
from dra_scheduling.model.pods import Pod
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


def measure(say: Say, rows: Sequence[str] = (), size: int = FULL_SIZE) -> list[Rate]:
    """Measure each workload once, scaled to `size` nodes."""
    rates = []
    for workload in (one for one in WORKLOADS if is_chosen(one.name, rows)):
        rates.append(run(workload.scaled(size)))
        say(f"{workload.name}: {rates[-1].pods_per_cpu_second:,.0f} pods/s")
    return rates


def run(workload: Workload) -> Rate:
    deciding = Deciding(map(read, workload.cluster()))
    measured = [read(item) for item in workload.measured()]
    pods = [value for value in measured if isinstance(value, Pod)]
    deciding.put(*(value for value in measured if not isinstance(value, Pod)))
    deciding.put(*pods[:1])
    with frozen_heap():
        first = deciding.decide_all()
    deciding.put(*pods[1:])
    with frozen_heap():
        rest = deciding.decide_all()
    return Rate(
        world=workload.name,
        nodes=workload.nodes,
        pods=len(pods),
        placed=deciding.placed,
        pods_per_cpu_second=len(pods) * 1e3 / (first.cpu + rest.cpu),
        first_pod_milliseconds=first.cpu,
        threshold=workload.threshold,
    )


def table(results: Sequence[Rate]) -> Table:
    """Return one row a workload."""
    columns = ("workload", "nodes", "placed", "first pod, ms", "pods/s", "kube-scheduler's threshold")
    return Table(columns, tuple(map(_row, results)))


def _row(one: Rate) -> tuple[str, ...]:
    return (
        one.world,
        f"{one.nodes:,}",
        f"{one.placed:,} of {one.pods:,}",
        f"{one.first_pod_milliseconds:,.0f}",
        f"{one.pods_per_cpu_second:,.0f}",
        str(one.threshold or "none"),
    )
