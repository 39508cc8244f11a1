"""How many GPUs the loop hands out to the mixed pods of Alibaba's trace, beside reference policies on the same pods.

A GPU is a device that can be shared by its capacity `milli`. One pod is decided at a time; a refused one is deleted, a
placed one stays. `python -m dra_bench.packing FOLDER --variant default --seed 42` runs one experiment.
"""

import argparse
import json
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import mean

import msgspec

from dra_bench.clock import frozen_heap
from dra_bench.packing_policies import POLICIES, placed_by
from dra_bench.packing_trace import VARIANTS, WHOLE, Arrivals, TraceNode, TracePod, arrivals_of
from dra_bench.report import Say, Table
from dra_builders import manifests
from dra_loop.loop import Loop
from dra_scheduling.cycle.events import Event
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.wire import KubernetesObject, read

DRIVER = "gpu.example.com"
SEEDS = (42, 43, 44, 45, 46)


class Packed(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Percent of GPUs allocated when 100 % have arrived and in the end; for the loop also pods per CPU second."""

    variant: str
    policy: str
    seed: int
    at_full_load: float
    at_end: float
    pace: float = 0.0


class StopwatchScheduler(Scheduler):
    """Sums the CPU seconds inside `observe`."""

    seconds = 0.0

    def observe(self, event: Event, now: float) -> None:
        started = time.process_time()
        super().observe(event, now)
        self.seconds += time.process_time() - started


def through_loop(arrivals: Arrivals, settings: SchedulerSettings = DEFAULT_SETTINGS) -> tuple[list[bool], float]:
    """Return for each pod whether the loop placed it, and the CPU seconds inside `observe` and `decide`."""
    gpus = read(manifests.device_class(DRIVER, f'device.driver == "{DRIVER}"'))
    nodes = (value for node in arrivals.nodes for value in node_objects(node))
    loop, placed = Loop((gpus, *nodes), settings, make=StopwatchScheduler), []
    scheduler, now = loop.scheduler, loop.now
    coming = [pod_objects(f"pod-{number:05}", pod) for number, pod in enumerate(arrivals.pods)]
    scheduler.seconds = 0.0
    with frozen_heap():
        for objects in coming:
            loop.put(*objects)
            started = time.process_time()
            assignments = scheduler.decide(now).assignments
            scheduler.seconds += time.process_time() - started
            for one in assignments:
                loop.bind(one)
            for value in () if assignments else reversed(objects):
                loop.remove(value)
            placed.append(bool(assignments))
    return placed, scheduler.seconds


def node_objects(node: TraceNode) -> list[KubernetesObject]:
    """Return the node and the slice of its GPUs."""
    room = {"cpu": f"{node.cpu}m", "memory": f"{node.memory}Mi", "pods": "1000"}
    shared = {"allowMultipleAllocations": True, "capacity": {"milli": {"value": str(WHOLE)}}}
    gpus = [device | shared for device in manifests.numbered(node.gpus, model=node.model)]
    pool = manifests.pool(node.name)
    return [
        read(manifests.node(node.name, resources=room)),
        read(manifests.resource_slice(node.name, driver=DRIVER, pool=pool, devices=gpus, nodeName=node.name)),
    ]


def pod_objects(name: str, pod: TracePod) -> list[KubernetesObject]:
    """Return the claim of a pod, if it asks for GPUs, and the pod."""
    made = manifests.pod(name, *([manifests.from_template("gpu", "gpu")] if pod.gpus else []))
    made["metadata"] |= {"namespace": "default", "uid": name}
    made["spec"]["containers"][0]["resources"]["requests"] = {"cpu": f"{pod.cpu}m", "memory": f"{pod.memory}Mi"}
    if not pod.gpus:
        return [read(made)]
    made["status"] = {"resourceClaimStatuses": [{"name": "gpu", "resourceClaimName": name}]}
    models = [f'device.attributes["{DRIVER}"].model in {json.dumps(pod.models)}'] if pod.models else []
    share = {"requests": {"milli": str(pod.milli)}}
    claim = manifests.claim(name, manifests.request("gpu", DRIVER, *models, count=pod.gpus, capacity=share))
    owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": name, "controller": True}
    claim["metadata"] |= {"namespace": "default", "uid": f"{name}-gpu", "ownerReferences": [owner]}
    return [read(claim), read(made)]


def experiment(arrivals: Arrivals, variant: str, seed: int, policies: Sequence[str]) -> Iterator[Packed]:
    """Yield the result of each policy: a reference policy, or a score profile of the loop."""
    for policy in policies:
        if policy in POLICIES:
            placed, pace = list(placed_by(policy, arrivals)), 0.0
        else:
            placed, seconds = through_loop(arrivals, SchedulerSettings(profile=policy))
            pace = len(placed) / seconds
        at_full_load, at_end = arrivals.allocated(placed)
        yield Packed(variant=variant, policy=policy, seed=seed, at_full_load=at_full_load, at_end=at_end, pace=pace)


def measure(
    folder: Path,
    say: Say,
    variants: Sequence[str] = VARIANTS,
    seeds: Sequence[int] = SEEDS,
    policies: Sequence[str] = (DEFAULT_SETTINGS.profile, *POLICIES),
    nodes: int = 0,
) -> list[Packed]:
    """Measure every policy on every variant and seed, with so many of the trace's nodes or all of them."""
    found = []
    for variant in variants:
        for seed in seeds:
            for one in experiment(arrivals_of(folder, variant, seed, nodes), variant, seed, policies):
                pace = f", {one.pace:,.0f} pods per CPU second" if one.pace else ""
                say(f"{variant}, seed {seed}, {one.policy}: {one.at_end:.2f} % ({one.at_full_load:.2f}){pace}")
                found.append(one)
    return found


def table(results: Sequence[Packed]) -> Table:
    """Return the means over the seeds, a row a policy and a column a variant; in brackets when 100 % have arrived."""
    cells: dict[str, dict[str, list[Packed]]] = {}
    for one in results:
        cells.setdefault(one.policy, {}).setdefault(one.variant, []).append(one)
    rows = [(policy, *map(_allocated, runs.values())) for policy, runs in cells.items()]
    rows += [
        (f"{policy}, pods per CPU second", *(f"{mean(one.pace for one in each):,.0f}" for each in runs.values()))
        for policy, runs in cells.items()
        if policy not in POLICIES
    ]
    return Table(("percent of GPUs allocated", *dict.fromkeys(one.variant for one in results)), tuple(rows))


def _allocated(runs: Sequence[Packed]) -> str:
    return f"{mean(one.at_end for one in runs):.2f} ({mean(one.at_full_load for one in runs):.2f})"


def main() -> None:
    """Print one line for each experiment of the command line."""
    parser = argparse.ArgumentParser(prog="python -m dra_bench.packing", description=__doc__)
    parser.add_argument("folder", type=Path, help="has alibaba-nodes.csv and alibaba-pods-VARIANT.csv")
    parser.add_argument("--variant", nargs="+", choices=VARIANTS, default=VARIANTS[:1])
    parser.add_argument("--seed", nargs="+", type=int, default=SEEDS[:1])
    parser.add_argument("--nodes", type=int, default=0, help="so many of the nodes; all by default")
    parser.add_argument(
        "--policy", nargs="+", default=[DEFAULT_SETTINGS.profile], help=f"score profiles, or {' or '.join(POLICIES)}"
    )
    given = parser.parse_args()
    measure(given.folder, print, given.variant, given.seed, given.policy, given.nodes)


if __name__ == "__main__":
    main()
