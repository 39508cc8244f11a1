"""How much 10,000 pods of one tenant, which never fit or all differ, slow the pods of another."""

from collections.abc import Callable, Sequence
from statistics import mean

import msgspec

from dra_bench.clock import milliseconds
from dra_bench.report import Say, Table, is_chosen
from dra_bench.timed_turns import TimedTurns
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject

NODES, PODS_A_NODE = 100, 100
CREATED_A_SECOND = 500
"""More than the API server of the other benchmarks takes."""
BATCH, BATCHES, BATCH_SECONDS = 20, 20, 0.2503


def _selecting(number: int) -> Json:
    return {"wants": [{"name": "r", "where": [f"device.driver == 'a' && {number} < 0"]}]}


FLOODS: dict[str, Callable[[int], Json]] = {
    "equal-too-large": lambda _: {"gpus": 9},
    "cpu-differs-too-large": lambda number: {"cpu": f"{100_000 + number}m"},
    "cpu-differs-and-fits": lambda number: {"cpu": f"{1 + number}u"},
    "selectors-differ": lambda number: {"selector": {"pool": f"p{number}"}},
    "cel-differs": _selecting,
}


class Slowed(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The mean seconds that the other tenant's pods wait: alone, while the flood arrives, and after freed room."""

    flood: str
    has_queues: bool
    alone: float
    arriving: float
    woken: float
    drained: float
    """The seconds until every pod of the flood has had a turn."""


def measure(say: Say, rows: Sequence[str] = (), size: int = NODES) -> list[Slowed]:
    """Measure each flood with namespaces and with queues."""
    found = []
    for name in (one for one in FLOODS if is_chosen(one, rows)):
        for has_queues in (False, True):
            found.append(run(name, size, has_queues=has_queues))
            say(f"{name}: {found[-1].arriving / found[-1].alone:.1f} and {found[-1].woken / found[-1].alone:.1f} times")
    return found


def run(name: str, nodes: int, *, has_queues: bool) -> Slowed:
    """Measure batches of pods with one GPU in the three phases of one scheduler."""
    fleet = {"nodes": {f"n{number}": {"gpus": 8, "cpu": 64} for number in range(nodes)}}
    turns = TimedTurns(objects_of(fleet, {"quotas": dict.fromkeys("ab", nodes * 4)} if has_queues else {}))
    own, other = ({"queue": "a"}, {"queue": "b"}) if has_queues else ({}, {"namespace": "b"})
    flood = {f"f{number}": FLOODS[name](number) | own for number in range(nodes * PODS_A_NODE)}
    made = [objects({"pods": {key: said}}) for key, said in flood.items()]
    batches = [_batches(phase, other) for phase in "waxy"]
    with turns.as_host():
        _, alone = (_mean_wait(turns, one, BATCH_SECONDS) for one in batches[:2])
        began = turns.monotonic()
        for number, some in enumerate(made):
            turns.arrive(began + number / CREATED_A_SECOND, some)
        arriving = _mean_wait(turns, batches[2], 1.003 * len(made) / CREATED_A_SECOND / BATCHES)
        turns.run_until(lambda: len(turns.decided) >= len(turns.arrived))
        drained = turns.monotonic() - began
        woken = _mean_wait(turns, batches[3], BATCH_SECONDS)
    return Slowed(flood=name, has_queues=has_queues, alone=alone, arriving=arriving, woken=woken, drained=drained)


def _batches(phase: str, tenant: Json) -> list[list[KubernetesObject]]:
    return [
        objects({"pods": {f"{phase}{one}": {"count": BATCH, "gpus": 1, "by": "name", **tenant}}})
        for one in range(BATCHES)
    ]


def _mean_wait(turns: TimedTurns, batches: Sequence[Sequence[KubernetesObject]], seconds: float) -> float:
    """Let the batches arrive one by one. Each ends before the next, which frees room and wakes what waits for it."""
    began = turns.monotonic() + seconds / 2
    names = [one.metadata.name for batch in batches for one in batch if isinstance(one, Pod)]
    for number, batch in enumerate(batches):
        turns.arrive(began + number * seconds, batch)
        turns.remove_when_decided(began + (number + 0.5) * seconds, batch)
    turns.run_until(lambda: names[-1] in turns.placed and turns.placed.issuperset(names))
    return mean(turns.waits(names))


def table(results: Sequence[Slowed]) -> Table:
    """Return one row for each flood and kind of tenants."""
    columns = ("flood", "tenants", "alone, ms", "times as long while it arrives", "after room is freed", "all tried, s")
    rows = (
        (
            one.flood,
            "queues" if one.has_queues else "namespaces",
            milliseconds(one.alone * 1e3),
            f"{one.arriving / one.alone:.1f}",
            f"{one.woken / one.alone:.1f}",
            f"{one.drained:.0f}",
        )
        for one in results
    )
    return Table(columns, tuple(rows))
