"""What the preference for close devices costs: the same pods on the same nodes, with and without it."""

import gc
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import cycle
from random import Random

import msgspec

from dra_bench import world
from dra_bench.clock import frozen_heap, median_run
from dra_bench.deciding import Deciding
from dra_bench.report import Say, Table
from dra_builders import manifests
from dra_scheduling.basics.close_attributes import DEFAULT_CLOSE
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.wire import read

NODES = 1_000
RUNS = 3
WARM_UP = 2
"""Nodes of a run that does not count: the first one in a process compiles selectors and imports modules."""
CYCLE_PODS = 20
NIC_DRIVER, NIC = "dra.net", "example.com/nic"
ROOT = "resource.kubernetes.io/pcieRoot"
WORKLOADS = {
    "1 GPU": [(1, 0)],
    "1, 2 or 4 GPUs": [(1, 0), (1, 0), (2, 0), (4, 0)],
    "1, 2 or 4 GPUs, some with network cards": [(1, 0), (1, 1), (2, 0), (2, 1), (4, 2)],
}
"""The GPUs and network cards of the pods, which are drawn from these at random."""


class ClosenessCost(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Pods per CPU second, in the median of several runs."""

    workload: str
    placed: int
    without: float
    preferring: float

    @property
    def ratio(self) -> float:
        return self.preferring / self.without


def measure(say: Say, size: int = NODES, runs: int = RUNS) -> list[ClosenessCost]:
    """Measure every workload on so many nodes, which it fills to nine tenths."""
    found = []
    for name, sizes in WORKLOADS.items():
        objects = [*_cluster(size), *_pods(sizes, size * world.DEVICES * 9 // 10)]
        _run(name, [*_cluster(WARM_UP), *_pods(sizes, WARM_UP * world.DEVICES)])
        median = median_run((_run(name, objects) for _ in range(runs)), lambda one: one.ratio)
        say(f"{name}: {median.ratio:.2f}")
        found.append(median)
    return found


def _run(name: str, objects: Sequence[world.Json]) -> ClosenessCost:
    """Two schedulers take turns, cycle by cycle, so that other work on the machine slows both alike.

    They alternate in going first, since the second finds the caches of the process warm.
    """
    settings = (SchedulerSettings(close_attributes=one, cycle_pods=CYCLE_PODS) for one in ((), DEFAULT_CLOSE))
    plain, close = (Deciding(map(read, objects), one) for one in settings)
    cycles, spent = {one: one.cycles() for one in (plain, close)}, {plain: 0.0, close: 0.0}
    with frozen_heap(), _without_collections():
        for one in cycle((plain, close, close, plain)):
            if not cycles:
                break
            if one in cycles and (took := next(cycles[one], None)) is not None:
                spent[one] += took.cpu
            else:
                cycles.pop(one, None)
    without, preferring = (one.placed * 1e3 / spent[one] for one in (plain, close))
    return ClosenessCost(workload=name, placed=close.placed, without=without, preferring=preferring)


@contextmanager
def _without_collections() -> Iterator[None]:
    """A full collection takes a twentieth of a run, and would be charged to one scheduler by chance."""
    gc.disable()
    try:
        yield
    finally:
        gc.enable()


def _cluster(nodes: int) -> Iterator[world.Json]:
    """Each node has two NUMA nodes of two PCIe roots, and each root two GPUs and a network card."""
    yield world.device_class()
    yield manifests.device_class(NIC_DRIVER, f'device.driver == "{NIC_DRIVER}"', extended=NIC)
    for number in range(nodes):
        name, gpus = world.node_name(number), world.resource_slice(number)
        for index, gpu in enumerate(gpus["spec"]["devices"]):
            gpu["attributes"][ROOT] = {"string": f"pci0000:{index // 2}0"}
            gpu["attributes"]["resource.kubernetes.io/numaNode"] = {"int": index // 4}
        cards = [manifests.device(f"nic-{n}", **{ROOT: f"pci0000:{n}0", "dra.net/numaNode": n // 2}) for n in range(4)]
        yield world.node(number)
        yield gpus
        yield manifests.resource_slice(
            f"{name}-nics", driver=NIC_DRIVER, pool=manifests.pool(name), devices=cards, nodeName=name
        )


def _pods(sizes: Sequence[tuple[int, int]], total: int) -> Iterator[world.Json]:
    dice = Random(0)
    while total > 0:
        gpus, cards = dice.choice(sizes)
        pod = world.pod(total, "dra-scheduler", "extended")
        pod["metadata"] |= {"uid": f"uid-{total}", "creationTimestamp": "2026-01-01T00:00:00Z"}
        limits = {name: str(count) for name, count in ((world.RESOURCE, gpus), (NIC, cards)) if count}
        pod["spec"]["containers"][0]["resources"]["limits"] = limits
        total -= gpus
        yield pod


def table(results: Sequence[ClosenessCost]) -> Table:
    """Return one row a workload."""
    columns = ("each pod asks for", "placed", "pods per CPU second, `none`", "with the default attributes", "ratio")
    return Table(columns, tuple(map(_row, results)))


def _row(one: ClosenessCost) -> tuple[str, ...]:
    rates = (f"{one.without:,.0f}", f"{one.preferring:,.0f}", f"{one.ratio:.2f}")
    return (one.workload, f"{one.placed:,}", *rates)
