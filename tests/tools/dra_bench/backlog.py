"""What a full cluster with a backlog costs the role `scheduler`, and how quickly it answers, on the virtual clock.

The server in memory and the other roles run in the same process, but their time is not counted.
"""

import asyncio
import math
import multiprocessing
import os
from collections.abc import Callable, Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import nullcontext
from copy import copy
from itertools import groupby
from pathlib import Path
from random import Random
from statistics import fmean

import msgspec

from dra_bench.backlog_site import BacklogSite
from dra_bench.backlog_traits.trait import Trait
from dra_bench.backlog_workload import BacklogWorkload, shapes_of
from dra_bench.processes import anonymous_mib
from dra_bench.profiles import PlayProfile
from dra_bench.report import Say, Table, is_chosen
from dra_bench.timed_replica import CpuSeconds, TimedReplica
from dra_bench.timed_turns import percentile
from dra_operator import metrics
from dra_soak.replica import Replica

SEEDS, ENDS = 3, 100
SETTLE_SECONDS, QUIET_MINUTES = 600, 30
"""A quiet cluster is measured for so many minutes, once the evictions of its start have ended."""
LONGEST_MINUTES = 240
PARTS = 6
ALONE = {"DRA_LEADER_ELECT": "false"}
COLUMNS: tuple[str, ...] = ("nodes / waiting jobs", "jobs that ended", "CPU s a minute (worst seed)", "longest turn, s")
COLUMNS += ("within quota, p99 s", "refill, p99 s", "writes a minute", "restart: quota, all, s", "MiB", "use, %")


class Backlog(msgspec.Struct, frozen=True):
    """So many nodes and waiting jobs. With `shards`, one shard's part of them is played."""

    nodes: int
    waiting: int
    is_quiet: bool = False
    shards: int = 1
    most_seeds: int = 100
    longest_start: float | None = None
    """After so many seconds the start counts as over, even if the scheduler has not caught up."""
    settle: float = 60
    """The seconds from then until jobs begin to arrive and end."""
    teams: int = 0
    """Without any, there is one for every ten nodes."""

    @property
    def name(self) -> str:
        return f"{self.nodes}/{self.waiting}" + "-quiet" * self.is_quiet + f"-{self.shards}-shards" * (self.shards > 1)


ROWS = (
    Backlog(500, 100, is_quiet=True),
    Backlog(500, 1_000),
    Backlog(500, 5_000),
    Backlog(1_000, 1_000),
    Backlog(2_000, 10_000),
    Backlog(5_000, 10_000, most_seeds=1),
    Backlog(5_000, 10_000, shards=4, most_seeds=1),
)


class Carried(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One play. Times are seconds, and `mib` is the most that the process had grown by in each sixth of the time."""

    row: Backlog
    seed: int
    minutes: float
    ends: int
    spent: CpuSeconds
    attempts: int
    forks: int
    writes: int
    evictions: int
    use: float
    quota_waits: list[float]
    unplaced: int
    """The jobs within quota that had no BindRequest in the end."""
    refills: list[float]
    restart_quota: float
    """Until the jobs within quota that came while no scheduler ran have their BindRequests."""
    restart: float
    mib: list[float]


class BacklogPlay:
    """The site with its operator: one process is the scheduler, and another has the other roles."""

    def __init__(
        self,
        row: Backlog,
        seed: int,
        traces: Path | None = None,
        replica: type[Replica] = TimedReplica,
        traits: Sequence[type[Trait]] = (),
    ) -> None:
        nodes, waiting = row.nodes // row.shards, row.waiting // row.shards
        workload = BacklogWorkload(nodes, waiting, shapes_of(traces), seed, row.teams)
        self.row, self.seed, self.site = row, seed, BacklogSite(workload, traits)
        self.others = Replica(self.site.network, "others", Random(seed), {"DRA_ROLES": "binder,podgroups", **ALONE})
        self.scheduler = replica(self.site.network, "scheduler", Random(seed), {"DRA_ROLES": "scheduler", **ALONE})
        self.scheduler.after_write = self._wrote
        self.writes = 0

    async def start(self) -> tuple[float, float]:
        """Start the scheduler; return the seconds until the jobs within quota, and until all, have had a decision."""
        site, restart = self.site, await self.restart()
        await asyncio.sleep(SETTLE_SECONDS if self.row.is_quiet else self.row.settle)
        first_waits, site.quota_waits, site.refills = site.quota_waits, [], []
        return max(first_waits, default=0.0), restart

    async def restart(self) -> float:
        """Submit the jobs within quota and start the scheduler; return the seconds until it has caught up."""
        for job in self.site.workload.owed:
            self.site.submit(job, is_owed=True)
        self.scheduler.start()
        return await self.caught_up(self.row.longest_start or math.inf)

    async def caught_up(self, longest: float) -> float:
        """Return the seconds until the scheduler has taken in what there is, and no pod is ready for an attempt."""
        loop, began = self.site.loop, self.site.loop.now
        await asyncio.sleep(0.1)
        await self._until(lambda: (_gauge("waiting") and not _gauge("ready")) or loop.now > began + longest, 0.1)
        return loop.now - began

    async def measured(self, minutes: float, profile: PlayProfile | None = None) -> Carried:
        """Play for so many minutes, or without any until `ENDS` jobs have ended."""
        site, scheduler, mib = self.site, self.scheduler, list[float]()
        assert isinstance(scheduler, TimedReplica)
        self.others.start()
        await asyncio.sleep(SETTLE_SECONDS)
        base = anonymous_mib(os.getpid())
        restart_quota, restart = await self.start()
        minutes = minutes or QUIET_MINUTES * self.row.is_quiet
        scheduler.spent.longest_turn, scheduler.profile = 0.0, profile
        began, before, counts = site.loop.now, copy(scheduler.spent), (attempts(), self.writes, site.evictions)
        forks = scheduler.forks
        if not self.row.is_quiet:
            site.begin()

        def is_over() -> bool:
            mib.append(anonymous_mib(os.getpid()) - base)
            return site.loop.now - began >= 60 * (minutes or LONGEST_MINUTES) or (not minutes and site.ends >= ENDS)

        with profile or nullcontext():
            await self._until(is_over, 5.0)
        part = -(-len(mib) // PARTS)
        return Carried(
            row=self.row,
            seed=self.seed,
            minutes=(site.loop.now - began) / 60,
            ends=site.ends,
            spent=scheduler.spent.since(before),
            attempts=attempts() - counts[0],
            forks=scheduler.forks - forks,
            writes=self.writes - counts[1],
            evictions=site.evictions - counts[2],
            use=site.use,
            quota_waits=site.quota_waits,
            unplaced=site.unplaced,
            refills=site.refills,
            restart_quota=restart_quota,
            restart=restart,
            mib=[max(mib[at : at + part]) for at in range(0, len(mib), part)],
        )

    async def _until(self, is_done: Callable[[], object], pause: float) -> None:
        while not is_done():
            if failures := self.scheduler.failures + self.others.failures:
                raise RuntimeError(failures[0])
            await asyncio.sleep(pause)

    def _wrote(self, _method: str, _path: str) -> None:
        self.writes += 1


def _gauge(state: str) -> float:
    return next((one.value for one in metrics.QUEUE.collect()[0].samples if state in one.labels.values()), 0.0)


def attempts() -> int:
    """Return how many pods have had an attempt in this process."""
    return round(sum(one.value for one in metrics.OUTCOMES.collect()[0].samples if one.name.endswith("_total")))


def play(
    row: Backlog,
    seed: int,
    traces: Path | None = None,
    minutes: float = 0,
    profile: PlayProfile | None = None,
    traits: Sequence[type[Trait]] = (),
) -> Carried:
    """Play one row in this process. The `profile` is of the measured part."""
    one = BacklogPlay(row, seed, traces, traits=traits)
    return one.site.loop.run(one.measured(minutes, profile))


def fresh_processes() -> ProcessPoolExecutor:
    """Return a pool that has a new process for each play, one on each core."""
    return ProcessPoolExecutor(os.cpu_count(), multiprocessing.get_context("spawn"), max_tasks_per_child=1)


def measure(
    say: Say, rows: Sequence[str] = (), traces: Path | None = None, minutes: int = 0, seeds: int = SEEDS
) -> list[Carried]:
    """Play each row and seed in a process of its own, one on each core."""
    plays = [(row, seed) for row in ROWS if is_chosen(row.name, rows) for seed in range(min(seeds, row.most_seeds))]
    with fresh_processes() as pool:
        found = [pool.submit(play, row, seed, traces, minutes) for row, seed in plays]
        for one in (each.result() for each in found):
            say(f"{one.row.name}, seed {one.seed}: {cpu_of([one]):.1f} CPU seconds a minute")
    return [one.result() for one in found]


def table(results: Sequence[Carried]) -> Table:
    """Return one row for all seeds together."""
    return Table(COLUMNS, tuple(_row(row, list(some)) for row, some in groupby(results, lambda one: one.row)))


def cpu_of(plays: Sequence[Carried]) -> float:
    """Return the CPU seconds a minute, with those of the copies."""
    return sum(one.spent.own + one.spent.copies for one in plays) / sum(one.minutes for one in plays)


def waits(plays: Sequence[Carried]) -> tuple[str, str]:
    """Return the cells for the waits of jobs within quota, and for the refills."""
    within_quota = _p99([wait for one in plays for wait in one.quota_waits], sum(one.unplaced for one in plays))
    return within_quota, _p99([wait for one in plays for wait in one.refills])


def _p99(seconds: list[float], never: int = 0) -> str:
    late = f", {never} never" if never else ""
    return f"{percentile(sorted(seconds), 0.99):.2f} (of {len(seconds)}{late})" if seconds else late.removeprefix(", ")


def _row(row: Backlog, plays: Sequence[Carried]) -> tuple[str, ...]:
    note = ", quiet" * row.is_quiet + f", each of {row.shards} shards" * (row.shards > 1)
    return (
        f"{row.nodes:,} / {row.waiting:,}{note}",
        str(sum(one.ends for one in plays)),
        f"{cpu_of(plays):.2f} ({max(cpu_of([one]) for one in plays):.2f})",
        f"{max(one.spent.longest_turn for one in plays):.2f}",
        *waits(plays),
        f"{sum(one.writes for one in plays) / sum(one.minutes for one in plays):,.0f}",
        f"{max(one.restart_quota for one in plays):.1f}, {max(one.restart for one in plays):.0f}",
        f"{max(max(one.mib) for one in plays):,.0f}",
        f"{100 * fmean(one.use for one in plays):.1f}",
    )
