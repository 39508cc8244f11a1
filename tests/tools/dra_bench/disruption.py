"""What would become of the pods of 100 nodes, one node after the other, out of 2,000 nodes with 8 devices each.

The last world has 500 half-empty nodes with replicas of services. There a merge of nodes is also carried out, and its
longest turn is measured: no pod is scheduled meanwhile. The search that decides on it has a deadline of its own.

The worlds run in processes of their own; run as ``python -m dra_bench.disruption WORLD`` this is such a process.
"""

import resource
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from itertools import cycle

import msgspec

from dra_bench.clock import median_run
from dra_bench.report import Say, Table
from dra_cases.fleet import DRIVER, NOW, Fleet, claim, pod
from dra_cases.fleet_steps import Api, bring_up
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.disrupt import Disruptor
from dra_scheduling.cycle.reporter import SILENT
from dra_scheduling.cycle.timers import NO_DEADLINES
from dra_scheduling.disruption import DisruptionView, WhatIfOptions, first_steps, next_decision
from dra_scheduling.disruption.methods import Decision
from dra_scheduling.disruption.simulate_scheduling import WhatIf, simulation
from dra_scheduling.model.ids import DeviceID

Json = dict[str, object]
NODES = 2_000
CANDIDATES = 100
GPUS = 8
SIZES = (1, 2, 4, 8)
VARIANTS = 100
RUNS = 3
LIMIT_SECONDS = 120
ROOM, FULL, HALF_EMPTY = WORLDS = ("room elsewhere", "no room elsewhere", "half-empty")
"""Whether pods of a candidate find free devices on other nodes, or need a new node out of 400 instance types."""
HALF_EMPTY_NODES = 500
HALF_EMPTY_VARIANTS = 175
REPLICAS = 20
MOST_TURNS = 20
MERGE_COLUMNS = ("nodes", "pods", "nodes in the merge", "search, CPU s", "longest turn of the removal, CPU s")


class Asked(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """All candidates of one world; CPU seconds. `decision` is one whole look for a node to take away."""

    world: str
    pods: int
    possible: int
    created: int
    seconds: float
    again: float
    decision: float
    merged: int = 0
    longest_turn: float = 0.0
    peak_mib: float


def measure(say: Say, worlds: Sequence[str] = WORLDS) -> list[Asked]:
    """Measure these worlds, each the median of several runs."""
    return [_measure(world, say) for world in worlds]


def _measure(world: str, say: Say) -> Asked:
    command = [sys.executable, "-m", "dra_bench.disruption", world]
    outputs = (
        subprocess.run(command, stdout=subprocess.PIPE, timeout=LIMIT_SECONDS, check=True).stdout for _ in range(RUNS)
    )
    median = median_run((msgspec.json.decode(text, type=Asked) for text in outputs), lambda run: run.seconds)
    say(f"{world}: {CANDIDATES} nodes in {median.seconds:.2f} CPU seconds")
    return median


def ask(world: str) -> Asked:
    """Return one run in this process."""
    fleet = half_empty_fleet() if world == HALF_EMPTY else fleet_of(is_full=world == FULL)
    started = time.process_time()
    possible, created = _ask_all(fleet)
    seconds = time.process_time() - started
    _ask_all(fleet)
    again = time.process_time() - started - seconds
    found = next_decision(DisruptionView(fleet.cluster), WhatIfOptions(now=NOW))
    decision = time.process_time() - started - seconds - again
    pods = len(fleet.cluster.placements.pods)
    merge = found if world == HALF_EMPTY else None
    longest_turn = max(_turns(fleet, merge)) if merge else 0.0
    return Asked(
        world=world,
        pods=pods,
        possible=possible,
        created=created,
        seconds=seconds,
        again=again,
        decision=decision,
        merged=len(merge.claims) if merge else 0,
        longest_turn=longest_turn,
        peak_mib=resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024,
    )


def fleet_of(*, is_full: bool, nodes: int = NODES, cluster: Cluster | None = None) -> Fleet:
    """Return nodes with pods of two devices each: all devices taken, or two left on every third node."""
    fleet = Fleet(_kinds(VARIANTS), cluster=cluster)
    fleet.pool("pool", spec={"limits": {"cpu": "1000000"}})
    for number in range(nodes):
        name = f"node-{number:04}"
        fleet.node(name, "gpu-8-000")
        for place in range(GPUS // 2 - (0 if is_full or number % 3 else 1)):
            mine = [DeviceID(DRIVER, name, f"gpu-{2 * place + each}") for each in range(2)]
            _pod(fleet, f"pod-{number}-{place}", name, mine)
    return fleet


def half_empty_fleet(nodes: int = HALF_EMPTY_NODES) -> Fleet:
    """Return a pool with the default budget and 700 types. A node has 1 to 7 replicas with a GPU each."""
    fleet = Fleet(_kinds(HALF_EMPTY_VARIANTS), disruption={"budgets": [{"nodes": "10%"}]})
    deployments = nodes * GPUS // 2 // REPLICAS
    turns = cycle(range(deployments))
    for number in range(nodes):
        node = f"node-{number:04}"
        fleet.node(node, "gpu-8-000")
        for place in range(1 + number % (GPUS - 1)):
            name, owner = f"pod-{number}-{place}", f"web-{next(turns)}"
            replica = pod(name, node, {"gpus": f"{name}-gpus"}, cpu="4", serves=True)
            replica["metadata"]["ownerReferences"][0] |= {"name": owner, "uid": owner}
            replica["status"]["conditions"] = [{"type": "Ready", "status": "True"}]
            fleet.show(claim(f"{name}-gpus", [DeviceID(DRIVER, node, f"gpu-{place}")], users=[name], owner=name))
            fleet.show(replica)
    return fleet


def _kinds(variants: int) -> dict[str, Json]:
    return {
        f"gpu-{gpus}-{variant:03}": {"price": f"{gpus}.{variant:03}", "gpus": gpus, "cpu": str(8 * gpus)}
        for gpus in SIZES
        for variant in range(variants)
    }


def _turns(fleet: Fleet, merge: Decision) -> Iterator[float]:
    """Carry the merge out, and yield the CPU seconds of each turn. Raises `RuntimeError` if its nodes do not go."""
    api, disruptor = Api(fleet), Disruptor(fleet.cluster, 10.0, deadlines=NO_DEADLINES, reporter=SILENT)
    api.take(first_steps(merge, NOW))
    bring_up(api)
    for turn in range(MOST_TURNS):
        started = time.process_time()
        steps = disruptor.steps(seconds_of(NOW) + turn, is_quiet=False)
        yield time.process_time() - started
        api.take(steps)
        disruptor.written(frozenset())
        if not any(gone.name in fleet.cluster.inventory.claims for gone in merge.claims):
            return
    raise RuntimeError(f"the merge was not carried out: {api.taken[-5:]}")


def _pod(fleet: Fleet, name: str, node: str, devices: Sequence[DeviceID]) -> None:
    fleet.show(claim(f"{name}-gpus", devices, users=[name], owner=name))
    fleet.show(pod(name, node, {"gpus": f"{name}-gpus"}, cpu="4"))


def _ask_all(fleet: Fleet) -> tuple[int, int]:
    view = DisruptionView(fleet.cluster)
    names = sorted(fleet.cluster.nodes)[:CANDIDATES]
    results = [_without(view, name) for name in names]
    return sum(result.is_possible for result in results), sum(len(result.created) for result in results)


def _without(view: DisruptionView, name: str) -> WhatIf:
    with simulation(view, [name]) as scenario:
        return scenario.result()


def table(results: Sequence[Asked]) -> Table:
    """Return one row a world."""
    columns = (
        "world",
        "pods",
        "nodes that could go",
        "new nodes for that",
        "s",
        "s, asked again",
        "s, a decision",
        "nodes in a merge",
        "s, its longest turn",
        "peak MiB",
    )
    return Table(columns, tuple(map(_row, results)))


def merge_table(results: Sequence[Asked]) -> Table:
    """Return what the half-empty world shows of its merge."""
    rows = (
        (f"{HALF_EMPTY_NODES:,}", f"{one.pods:,}", f"{one.merged}", f"{one.decision:.2f}", f"{one.longest_turn:.2f}")
        for one in results
    )
    return Table(MERGE_COLUMNS, tuple(rows))


def _row(one: Asked) -> tuple[str, ...]:
    return (
        one.world,
        f"{one.pods:,}",
        f"{one.possible} of {CANDIDATES}",
        f"{one.created:,}",
        f"{one.seconds:.2f}",
        f"{one.again:.2f}",
        f"{one.decision:.2f}",
        f"{one.merged}" if one.merged else "",
        f"{one.longest_turn:.2f}" if one.merged else "",
        f"{one.peak_mib:,.0f}",
    )


if __name__ == "__main__":
    sys.stdout.write(msgspec.json.encode(ask(sys.argv[1])).decode())
