"""Binds, the start and `dra simulate` on nodes as NVIDIA's driver publishes them, each in a fresh process."""

import os
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

import msgspec
import orjson

from dra_bench import binds, startup, world
from dra_bench.clock import median_run
from dra_bench.report import Say, Table, is_chosen
from dra_builders import manifests, nvidia
from dra_builders.shorthand import Json, merged, request

BIND_NODES, START_NODES = 100, 1_000
PODS_PER_NODE = 2
RUNS = 5
REQUESTS = {
    "partitions": [nvidia.partition(one) for one in ("1g.10gb", "2g.20gb", "3g.40gb", "1g.20gb", "4g.40gb")],
    "fractions": [nvidia.share(one) for one in ("10Gi", "20Gi", "40Gi", "16Gi", "24Gi")],
    "small": [nvidia.partition("1g.10gb")],
}
BIND_ROWS = ("partitions", "fractions")


class NvidiaWorkload(binds.Workload, frozen=True):
    """Pods that take the `REQUESTS` of their kind in turn, by claim templates."""

    def cluster(self) -> Iterator[Json]:
        yield from nvidia.device_classes()
        for number, asked in enumerate(REQUESTS[self.kind]):
            template = manifests.template(self._template(number), request(asked))
            yield merged(template, {"metadata": {"namespace": world.NAMESPACE}})
        slices = nvidia.shared if self.kind == "fractions" else nvidia.partitioned
        for number in range(self.nodes):
            yield world.node(number)
            yield from slices(world.node_name(number))

    def manifests(self, scheduler: str) -> list[Json]:
        return [world.pod(number, scheduler, "template", self._template(number)) for number in range(self.pods)]

    def _template(self, number: int) -> str:
        return f"size-{number % len(REQUESTS[self.kind])}"


FULL_NODE = NvidiaWorkload("small", nvidia.CARDS * len(nvidia.PROFILES["1g.10gb"].starts), nodes=1)


class Simulated(msgspec.Struct, frozen=True):
    """CPU seconds of `dra simulate`."""

    example: float
    partitions: float


def measure_binds(say: Say, rows: Sequence[str] = (), size: int = BIND_NODES) -> list[binds.Binds]:
    """Measure mixed partitions, and mixed shares, beside kube-scheduler."""
    kinds = (kind for kind in BIND_ROWS if is_chosen(kind, rows))
    return binds.measure(say, [NvidiaWorkload(kind, size * PODS_PER_NODE, size) for kind in kinds])


def measure_start(say: Say, size: int = START_NODES) -> list[startup.StartUp]:
    """Measure a start beside nodes with dynamic MIG, while a pod waits for a partition."""
    return [startup.measure_one(NvidiaWorkload("small", 1, size), say)]


def measure_simulation(say: Say, runs: int = RUNS) -> list[Simulated]:
    """Run the example and the `FULL_NODE` in turns, and return the pair with the median ratio."""
    say(f"{runs} runs of each")
    with TemporaryDirectory() as folder:
        path, items = Path(folder, "node.json"), [*FULL_NODE.cluster(), *FULL_NODE.manifests(manifests.SCHEDULER)]
        path.write_bytes(orjson.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
        pairs = [Simulated(_simulate("--example"), _simulate(str(path), "--fail-on-pending")) for _ in range(runs)]
    return [median_run(pairs, lambda one: one.partitions / one.example)]


def _simulate(*words: str) -> float:
    before = os.times()
    command = [Path(sys.executable).with_name("dra"), "simulate", *words]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(f"dra simulate ended with {done.returncode}:\n{done.stdout[-1000:]}{done.stderr}")
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system


def simulation_table(results: Sequence[Simulated]) -> Table:
    """Return the one row."""
    figures = ((one.example, one.partitions, one.partitions / one.example) for one in results)
    rows = tuple(tuple(f"{figure:.2f}" for figure in row) for row in figures)
    return Table(("CPU seconds, the example", "CPU seconds, the partitions", "ratio"), rows)
