"""The tables of the benchmarks page: fewer columns than a section prints, rows in words, and rounded figures."""

import re
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from dra_bench import (
    backlog,
    backlog_mixes,
    bursts,
    commands,
    disruption,
    events,
    fleet_costs,
    idle_weeks,
    least_loss,
    node_faults,
    reclaim_weeks,
    role_costs,
)
from dra_bench.quality import WEEKS
from dra_bench.report import Table
from dra_bench.weeks import SIZES, WITH_QUEUES

NOISE = 1.3
"""Ratios of binds differ by up to this factor between runs of the same code."""
NUMBER = re.compile(r"\d[\d,]*(?:\.\d+)?")
DECISIONS = {
    "lone-pod": "place a pod with one GPU",
    "gang": "place a gang of eight such pods",
    "gang-victims": "find victims for that gang",
    "gang-victims-whole-nodes": "find victims that free two whole nodes",
    "gang-victims-in-rack": "find victims that free two whole nodes in one rack",
    "gang-victims-equal-starts": "find victims among pods that all started in the same second",
    "gang-without-victims": "learn that no victims would free two whole nodes",
    "reservation": "reserve two whole nodes",
    "repair": "replace a gang's member whose GPUs have failed",
    "serving-gang": "bind a member of a serving gang with four on each node, and delete another",
    "fraction": "place a pod with a quarter of a GPU",
    "forecast": "estimate a gang's start",
    "node-plan": "plan a new node for a pod",
    "disruption": "find a node whose pods fit elsewhere",
    "nvidia-partition": "NVIDIA: place a MIG partition among mixed ones",
    "nvidia-fraction": "NVIDIA: place a share of a card among mixed ones",
    "nvidia-reclaim": "NVIDIA: reclaim a whole card from partitions",
    "nvidia-gang-reclaim": "NVIDIA: reclaim two whole cards from partitions for a gang",
}
SEARCHES = {
    "hard-gang": "a place for a gang that packs into no rack",
    "gang-reclaims-half": "victims on half of all nodes",
    "gang-without-victims": "victims for a gang that no eviction can help",
    "gangs-move-pods": "pods to move for 41 gangs",
    "hard-claim": "30 of 32 devices, each constrained by the next",
    "plan": "new nodes for 1,000 pods",
    "forecast": "the expected starts of 150 gangs",
    "victims-leave": "a gang's promised place, while 50 of its victims end each second",
}
TRAITS = {
    "karpenters-pool": "with Karpenter's NodePool for nodes without GPUs",
    "pool-at-limit": "in a NodePool at its limit",
    "sold-out-pool": "in a NodePool whose GPUs are sold out",
    "one-mig-node": "with one MIG node that no job asks for",
    "mig": "with a third more jobs, for MIG partitions",
    "shares": "with a third more jobs, for shares of cards",
    "models": "with quotas for three GPU models",
    "model-without-nodes": "with a quota for a model that has no node",
}
PODS = {
    "extended": "with an extended resource",
    "template": "with a claim template",
    "gangs-template": "in gangs, with a claim template",
    "plain": "without devices",
    "partitions": "with mixed partitions",
    "fractions": "with mixed fractions",
}
WEEK_NAMES = dict(zip(map(str, WEEKS), ("hard week", "middling week", "mild week"), strict=True))
POD_LISTS = {
    "default": "original pods",
    "gpushare100": "more shared GPUs",
    "multigpu50": "more multi-GPU pods",
    "gpuspec33": "more required models",
}


def two_digits(cell: str) -> str:
    """Return the cell with each number rounded to two significant digits, and to one decimal at most."""

    def rounded(found: re.Match[str]) -> str:
        number = float(found[0].replace(",", ""))
        return f"{round(number, 1) if number < 1 else float(f'{number:.2g}'):,g}"

    return NUMBER.sub(rounded, cell)


def _tenths(cell: str) -> str:
    """Round to one decimal. Whole numbers are rates here, and as noisy as others."""
    return NUMBER.sub(lambda found: f"{float(found[0]):.1f}" if "." in found[0] else two_digits(found[0]), cell)


def _ratio(cell: str) -> str:
    return "about equal" if 1 / NOISE < float(cell) < NOISE else f"{float(cell):.1f} times"


def _pods(cell: str) -> str:
    count, kind = cell.split()
    return f"{count} {PODS[kind]}"


def _cluster(cell: str) -> str:
    return "with everything" if cell in backlog_mixes.EVERYTHING else TRAITS.get(cell, cell)


def _week(cell: str) -> str:
    return re.sub(r"^(?:row )?(\d+)", lambda found: WEEK_NAMES[found[1]], cell)


def _first_and_last(cell: str) -> str:
    first, *_, last = cell.split("/")
    return two_digits(f"{first} ({last})")


class Column(NamedTuple):
    """A column of a section's table, how the page shows a cell of it, and its title there if that differs."""

    source: str
    show: Callable[[str], str] = str
    title: str = ""
    needs: str = ""
    """The cell stays empty in the rows in which this other column is."""


def _rounded(*sources: str) -> list[Column]:
    return [Column(one, two_digits) for one in sources]


BINDS = (
    Column("pods", _pods),
    Column("scheduler"),
    *_rounded("pods/s"),
    Column("ratio", _ratio, needs="at most"),
    Column("range", _tenths),
    Column("at most", _tenths),
    Column("writes a pod", _tenths),
    *_rounded("CPU ms a pod"),
)
WAITS = (
    Column("week", _week),
    Column("policy"),
    *_rounded("use, %"),
    *(Column(size, _first_and_last) for size in SIZES),
)
MIXES = (
    Column("cluster", _cluster),
    *map(Column, ("nodes / waiting jobs", "CPU s a minute", "ratio to plain")),
    *map(Column, ("longest turn, s", "within quota, p99 s", "refill, p99 s", "use, %")),
)
TABLES: Mapping[str, Sequence[Column]] = {
    "backlog-everything": MIXES,
    "backlog-mixes": MIXES,
    "backlog": tuple(map(Column, backlog.COLUMNS)),
    "backlog-real": (Column("what"), Column("measured")),
    "commands": (Column("command"), *_rounded(*commands.COLUMNS[2:])),
    "events": (*map(Column, events.COLUMNS[:3]), *_rounded(*events.COLUMNS[3:6])),
    "quality-queues": (*WAITS, *_rounded(*WITH_QUEUES[:-1]), Column(WITH_QUEUES[-1])),
    "quality-reclaim": tuple(map(Column, reclaim_weeks.COLUMNS)),
    "least-loss": tuple(map(Column, least_loss.COLUMNS)),
    "quality-packing": (
        Column("percent of GPUs allocated"),
        *(Column(variant, _tenths, title) for variant, title in POD_LISTS.items()),
    ),
    "quality-waits": WAITS,
    "quality-starts": (
        Column("week from row", _week, "week"),
        Column("run times"),
        Column("wait, h p50/p90", _first_and_last, "wait"),
        Column("error, h p50/p90", _first_and_last, "error"),
        Column("no later than told, %", title="started no later than expected, %"),
    ),
    "quality-failures": (Column("jobs"), Column("settings"), *_rounded("stops (GPUs)", "idle (saved)")),
    "quality-node-faults": (*map(Column, node_faults.COLUMNS[:5]), *_rounded(*node_faults.COLUMNS[5:])),
    "quality-idle": tuple(map(Column, idle_weeks.COLUMNS)),
    "binds": BINDS,
    "gang-binds": BINDS,
    "binds-plain": BINDS,
    "role-costs": (Column("pods", _pods), *_rounded(*role_costs.COLUMNS[1:])),
    "full-size": (
        Column("nodes"),
        Column("pods"),
        *_rounded("seconds to /readyz", "seconds to the first bind", "CPU seconds until then", "peak MiB"),
        *_rounded("seconds from a kill to the standby's first bind"),
    ),
    "shards": (Column("shard"), *_rounded("MiB in all", "seconds to take in", "seconds to decide")),
    "nvidia-binds": BINDS,
    "nvidia-start": (
        Column("nodes"),
        *_rounded("seconds to /readyz", "seconds to the first bind", "CPU seconds", "peak MiB"),
    ),
    "nvidia-simulate": _rounded("CPU seconds, the example", "CPU seconds, the partitions", "ratio"),
    "decision-rates": (Column("work"), Column("size"), *_rounded("pods per CPU second")),
    "growth": (Column("decision", DECISIONS.__getitem__), *_rounded("CPU ms, 400 nodes"), Column("growth")),
    "small-pods": (Column("search", SEARCHES.__getitem__, "during a search for"), *_rounded("median, ms", "p99, ms")),
    "bursts": tuple(map(Column, bursts.COLUMNS)),
    "fleet-costs": tuple(map(Column, fleet_costs.COLUMNS)),
    "merge": (*map(Column, disruption.MERGE_COLUMNS[:3]), *_rounded(*disruption.MERGE_COLUMNS[3:])),
}
"""By the name of the measured table, in the order of the page."""


def for_page(name: str, measured: Table) -> Table:
    """Return a measured table as the page shows it."""
    columns = TABLES[name]
    records = (dict(zip(measured.columns, row, strict=True)) for row in measured.rows)
    rows = (
        tuple(one.show(record[one.source]) if record[one.needs or one.source] else "" for one in columns)
        for record in records
    )
    return Table(tuple(one.title or one.source for one in columns), tuple(rows))
