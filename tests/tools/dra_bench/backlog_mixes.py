"""The cluster of `backlog` with one trait at a time, or with all, each beside the plain one of the same size and seed.

``python -m dra_bench.backlog_mixes ROW`` plays one row in this process, and can profile it.
"""

import argparse
from collections.abc import Mapping, Sequence
from itertools import groupby
from pathlib import Path
from statistics import fmean
from typing import NamedTuple

import msgspec

from dra_bench import backlog
from dra_bench.backlog import Backlog, Carried, cpu_of
from dra_bench.backlog_traits.foreign_pods import ForeignPods
from dra_bench.backlog_traits.models import Models, ModelWithoutNodes
from dra_bench.backlog_traits.parts import ONE_FOR_JOBS, ONE_FOR_NODES, Fractions, OneMigNode, PartedNodes, Partitions
from dra_bench.backlog_traits.pools import KarpentersPool, PoolAtLimit, SoldOutPool
from dra_bench.backlog_traits.probes import Probes
from dra_bench.backlog_traits.queue_tree import QueueTree
from dra_bench.backlog_traits.trait import Trait
from dra_bench.backlog_traits.zones import Spread, Volumes, Zones
from dra_bench.profiles import Calls, PlayProfile, Samples
from dra_bench.report import Say, Table, is_chosen

MINUTES, SETTLE_SECONDS = 10, 120
PLAIN = "plain"
COLUMNS: tuple[str, ...] = ("cluster", "nodes / waiting jobs", "CPU s a minute", "ratio to plain", "attempts a minute")
COLUMNS += ("forked searches a minute", "writes a minute", "longest turn, s", "within quota, p99 s", "refill, p99 s")
COLUMNS += ("use, %",)


class MixRow(NamedTuple):
    """The traits may add nodes and jobs to those counted here, unless these are `totals`."""

    nodes: int
    waiting: int
    traits: tuple[type[Trait], ...] = ()
    settle: float = SETTLE_SECONDS
    totals: bool = False

    @property
    def size(self) -> str:
        return f"{self.nodes:,} / {self.waiting:,}"

    @property
    def plain(self) -> MixRow:
        """The row that it is compared with."""
        return self._replace(traits=(), totals=False)

    @property
    def backlog(self) -> Backlog:
        """The workload. A scheduler that never catches up gets a second for every four nodes to start."""
        kinds = sum(issubclass(trait, PartedNodes) for trait in self.traits) * self.totals
        nodes = self.nodes - kinds * (self.nodes // (ONE_FOR_NODES + kinds))
        waiting = self.waiting - kinds * (self.waiting // (ONE_FOR_JOBS + kinds))
        return Backlog(nodes, waiting, longest_start=self.nodes / 4, settle=self.settle)

    def scaled(self, nodes: int) -> MixRow:
        """Return it with so many nodes, and as many waiting jobs for each; without any, as it is."""
        return self._replace(nodes=nodes, waiting=self.waiting * nodes // self.nodes) if nodes else self


ROWS: Mapping[str, MixRow] = {
    "karpenters-pool": MixRow(200, 1_000, (KarpentersPool,)),
    "pool-at-limit": MixRow(200, 1_000, (PoolAtLimit,)),
    "sold-out-pool": MixRow(500, 1_000, (SoldOutPool,)),
    "one-mig-node": MixRow(100, 250, (OneMigNode,)),
    "mig": MixRow(100, 250, (Partitions,)),
    "shares": MixRow(200, 500, (Fractions,)),
    "models": MixRow(200, 500, (Models,)),
    "model-without-nodes": MixRow(40, 100, (ModelWithoutNodes,)),
}
ALL_TRAITS = (
    Partitions,
    Fractions,
    Models,
    KarpentersPool,
    PoolAtLimit,
    Zones,
    Spread,
    Volumes,
    QueueTree,
    ForeignPods,
)
EVERYTHING: Mapping[str, MixRow] = {
    f"everything-{nodes}": MixRow(nodes, 5 * nodes, ALL_TRAITS, backlog.SETTLE_SECONDS, totals=True)
    for nodes in (200, 2_000)
}


class Compared(msgspec.Struct, frozen=True):
    """A play of a row, and that of the plain cluster."""

    name: str
    size: str
    mixed: Carried
    plain: Carried


def play(
    row: MixRow,
    seed: int = 0,
    minutes: float = MINUTES,
    *,
    traces: Path | None = None,
    profile: PlayProfile | None = None,
) -> Carried:
    """Play a row in this process."""
    return backlog.play(row.backlog, seed, traces, minutes, profile, (*row.traits, Probes))


def measure(  # noqa: PLR0913  the options of the command
    known: Mapping[str, MixRow],
    say: Say,
    rows: Sequence[str] = (),
    *,
    size: int = 0,
    traces: Path | None = None,
    minutes: int = MINUTES,
    seeds: int = backlog.SEEDS,
) -> list[Compared]:
    """Play each row and seed, and the plain cluster of each size, in a process of its own."""
    chosen = {name: row.scaled(size) for name, row in known.items() if is_chosen(name, rows)}
    pairs = [(name, (row, row.plain), seed) for name, row in chosen.items() for seed in range(seeds)]
    found = []
    with backlog.fresh_processes() as pool:
        wanted = dict.fromkeys((row, seed) for _, both, seed in pairs for row in both)
        plays = {key: pool.submit(play, *key, minutes, traces=traces) for key in wanted}
        for name, both, seed in pairs:
            mixed, plain = (plays[row, seed].result() for row in both)
            say(f"{name}, seed {seed}: {cpu_of([mixed]):.1f} CPU seconds a minute, plain {cpu_of([plain]):.1f}")
            found.append(Compared(name, both[0].size, mixed, plain))
    return found


def table(results: Sequence[Compared]) -> Table:
    """Return one row for all seeds together, and before the first of a size that of the plain cluster."""
    rows = []
    for name, group in groupby(results, lambda result: result.name):
        seeds = list(group)
        size, plain = seeds[0].size, [seed.plain for seed in seeds]
        rows += [_row(PLAIN, size, plain, plain), _row(name, size, [seed.mixed for seed in seeds], plain)]
    return Table(COLUMNS, tuple(dict.fromkeys(rows)))


def _row(name: str, size: str, plays: Sequence[Carried], plain: Sequence[Carried]) -> tuple[str, ...]:
    minutes = sum(played.minutes for played in plays)
    counts = zip(*((played.attempts, played.forks, played.writes) for played in plays), strict=True)
    return (
        name,
        size,
        f"{cpu_of(plays):.2f}",
        f"{cpu_of(plays) / cpu_of(plain):.1f}" if plain else "",
        *(f"{sum(counted) / minutes:,.0f}" for counted in counts),
        f"{max(played.spent.longest_turn for played in plays):.2f}",
        *backlog.waits(plays),
        f"{100 * fmean(played.use for played in plays):.1f}",
    )


def main() -> None:
    """Print the figures of one play, and write its profile."""
    parser = argparse.ArgumentParser(description=__doc__)
    known = {**ROWS, **EVERYTHING}
    parser.add_argument("row", choices=known)
    parser.add_argument("--plain", action="store_true", help="leave out the row's traits")
    parser.add_argument("--nodes", type=int, default=40)
    parser.add_argument("--minutes", type=float, default=2)
    parser.add_argument("--settle", type=float, help="seconds between the start and those")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--profile", type=Path, metavar="FILE", help="write samples of the scheduler, for pstats")
    parser.add_argument("--calls", action="store_true", help="profile with cProfile instead")
    arguments = parser.parse_args()
    row = known[arguments.row].scaled(arguments.nodes)
    row = row if arguments.settle is None else row._replace(settle=arguments.settle)
    name, row = (PLAIN, row.plain) if arguments.plain else (arguments.row, row)
    profile = (Calls() if arguments.calls else Samples()) if arguments.profile else None
    played = play(row, arguments.seed, arguments.minutes, profile=profile)
    print(Table(COLUMNS, (_row(name, row.size, [played], ()),)).markdown())
    print(f"{played.ends} jobs ended, {played.evictions} pods were evicted; {played.spent}")
    if profile:
        profile.stats.dump_stats(arguments.profile)


if __name__ == "__main__":
    main()
