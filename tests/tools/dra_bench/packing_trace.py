"""The nodes and pods of Alibaba's GPU trace of 2023, drawn as Weng et al. draw them (USENIX ATC 2023)."""

import csv
import random
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

VARIANTS = ("default", "gpushare100", "multigpu50", "gpuspec33")
WHOLE = 1000
"""One GPU, in the thousandths that pods ask for."""
OVERLOAD = 1.3
"""Pods arrive until they ask for so many times the GPUs that there are."""


class TraceNode(NamedTuple):
    """A node: cpu in thousandths, memory in MiB, and equal GPUs."""

    name: str
    cpu: int
    memory: int
    gpus: int
    model: str


class TracePod(NamedTuple):
    """A pod that asks for `milli` of each of so many GPUs, of one of the models if it names any."""

    cpu: int
    memory: int
    gpus: int
    milli: int
    models: tuple[str, ...] = ()

    @property
    def asked(self) -> int:
        """Thousandths of a GPU, in all."""
        return self.gpus * self.milli


class Arrivals(NamedTuple):
    """One experiment: nodes by name, pods in their order, and the list that these were drawn from."""

    nodes: tuple[TraceNode, ...]
    pods: tuple[TracePod, ...]
    population: tuple[TracePod, ...]

    def allocated(self, is_placed: Iterable[bool]) -> tuple[float, float]:
        """Return the percent of GPUs that are allocated when 100 % have arrived, and in the end."""
        total = WHOLE * sum(node.gpus for node in self.nodes)
        arrived = taken = early = 0
        for pod, placed in zip(self.pods, is_placed, strict=True):
            arrived += pod.asked
            taken += pod.asked * placed
            early = taken if arrived <= total else early
        return 100 * early / total, 100 * taken / total


def arrivals_of(folder: Path, variant: str, seed: int, nodes: int = 0) -> Arrivals:
    """Return the experiment on the files of a folder, with so many of the nodes or all of them."""
    machines = [
        TraceNode(row["sn"], int(row["cpu_milli"]), int(row["memory_mib"]), int(row["gpu"]), row["model"])
        for row in _rows(folder / "alibaba-nodes.csv")
    ]
    pods = [
        TracePod(
            *(int(row[column]) for column in ("cpu_milli", "memory_mib", "num_gpu", "gpu_milli")),
            tuple(sorted(set(filter(None, row.get("gpu_spec", "").split("|"))))),
        )
        for row in _rows(folder / f"alibaba-pods-{variant}.csv")
    ]
    return drawn(machines, pods, seed, nodes)


def drawn(machines: Sequence[TraceNode], population: Sequence[TracePod], seed: int, nodes: int = 0) -> Arrivals:
    """Return every pod once in a random order and then random ones, until the next would exceed the overload."""
    chance = random.Random(seed)
    chosen = sorted(chance.sample(machines, nodes or len(machines)))
    unused = chance.sample(population, len(population))
    room, pods = OVERLOAD * WHOLE * sum(node.gpus for node in chosen), []
    while True:
        pod = unused.pop() if unused else chance.choice(population)
        room -= pod.asked
        if room < 0:
            return Arrivals(tuple(chosen), tuple(pods), tuple(population))
        pods.append(pod)


def _rows(path: Path) -> list[dict[str, str]]:
    with path.open(newline="") as file:
        return list(csv.DictReader(file))
