"""What befalls the cluster of `backlog` now and then, each at a usual size and at ten times that.

``python -m dra_bench.events ROW`` plays one row in this process, and can profile it.
"""

import argparse
import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import nullcontext
from copy import copy
from functools import partial
from pathlib import Path
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from dra_bench import backlog
from dra_bench.backlog import Backlog, BacklogPlay
from dra_bench.backlog_site import REPLACE_SECONDS, BacklogSite
from dra_bench.backlog_traits.probes import Probes
from dra_bench.backlog_workload import HOUR, BacklogJob
from dra_bench.profiles import PlayProfile, Samples
from dra_bench.report import Say, Table, is_chosen
from dra_bench.timed_replica import CpuSeconds, TimedReplica
from dra_bench.world import node_name

SETTLE_SECONDS, LEAST_SECONDS, LONGEST_SECONDS = 60, 60, 900
"""An event comes so long after the start, and is measured for at least so long, and at most."""
JOBS_A_SECOND, BATCH = 500, 50
"""How fast a sweep is submitted, and how many of its jobs come at the same moment."""
COLUMNS: tuple[str, ...] = ("event", "nodes / waiting jobs", "longest wait within quota, s", "until all are decided, s")
COLUMNS += ("CPU s", "longest turn, s", "attempts", "writes")


class FrequentProbes(Probes):
    """Several of them meet an event that takes only seconds."""

    pauses = (2, 6)


async def lose_nodes(count: int, site: BacklogSite) -> None:
    """Delete nodes all over the cluster with their pods, and wait until those are replaced."""
    for number in range(count):
        site.lose_node(node_name(number * site.workload.nodes // count))
    await asyncio.sleep(REPLACE_SECONDS)


async def sweep(count: int, site: BacklogSite) -> None:
    """Submit equal Jobs of one GPU for the largest team, which is above its quota."""
    job = BacklogJob(team=site.workload.teams[0].name, pods=1, gpus=1, millicores=8_000, mib=32_768, seconds=HOUR)
    for number in range(count):
        if number and not number % BATCH:
            await asyncio.sleep(BATCH / JOBS_A_SECOND)
        site.submit(replace(job, name=f"sweep-{number}", priority=50))


async def nothing(_: BacklogSite) -> None:
    """Leave it at the jobs that arrive and end anyway."""


class Event(NamedTuple):
    """What `happens` to a cluster. It returns once its last pod exists. Without one, the start is measured."""

    title: str
    cluster: Backlog
    happens: Callable[[BacklogSite], Awaitable[None]] | None = None


def _rows(size: int) -> dict[str, Event]:
    """Return the rows at so many times the usual size."""
    nodes, lost, teams, jobs = 50 * size, 5 * size, 50 * size, 2_000 * size
    return {
        f"restart-{nodes}": Event("a restart", Backlog(nodes, 5 * nodes)),
        f"lost-{lost}": Event(f"{lost} nodes lost at once", Backlog(250, 500), partial(lose_nodes, lost)),
        f"queues-{teams}": Event(f"a minute with {teams} queues", Backlog(250, 500, teams=teams), nothing),
        f"sweep-{jobs}": Event(f"a sweep of {jobs:,} jobs", Backlog(100, 200), partial(sweep, jobs)),
    }


ROWS: Mapping[str, Event] = dict(row for pair in zip(_rows(1).items(), _rows(10).items(), strict=True) for row in pair)


class Timed(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """One play. Times are seconds. `decided` counts from the last pod of the event until no pod is ready."""

    title: str
    cluster: Backlog
    quota_waits: list[float]
    unplaced: int
    decided: float
    spent: CpuSeconds
    attempts: int
    writes: int


async def _timed(event: Event, play: BacklogPlay, profile: PlayProfile | None) -> Timed:
    site, scheduler = play.site, play.scheduler
    assert isinstance(scheduler, TimedReplica)
    play.others.start()
    await asyncio.sleep(backlog.SETTLE_SECONDS)
    before = CpuSeconds()
    if event.happens:
        await play.start()
        await asyncio.sleep(SETTLE_SECONDS)
        before, site.quota_waits, scheduler.spent.longest_turn = copy(scheduler.spent), [], 0.0
    began, attempts, writes, scheduler.profile = site.loop.now, backlog.attempts(), play.writes, profile
    with profile or nullcontext():
        if event.happens:
            site.begin()
            await event.happens(site)
            decided = await play.caught_up(LONGEST_SECONDS)
            await asyncio.sleep(began + LEAST_SECONDS - site.loop.now)
        else:
            decided = await play.restart()
    return Timed(
        title=event.title,
        cluster=event.cluster,
        quota_waits=site.quota_waits,
        unplaced=site.unplaced,
        decided=decided,
        spent=scheduler.spent.since(before),
        attempts=backlog.attempts() - attempts,
        writes=play.writes - writes,
    )


def play(event: Event, seed: int = 0, traces: Path | None = None, profile: PlayProfile | None = None) -> Timed:
    """Play an event in this process."""
    cluster = replace(event.cluster, longest_start=LONGEST_SECONDS, settle=0)
    one = BacklogPlay(cluster, seed, traces, traits=(FrequentProbes,))
    return one.site.loop.run(_timed(event, one, profile))


def measure(say: Say, rows: Sequence[str] = (), traces: Path | None = None) -> list[Timed]:
    """Play each row in a process of its own."""
    with backlog.fresh_processes() as pool:
        plays = {name: pool.submit(play, event, 0, traces) for name, event in ROWS.items() if is_chosen(name, rows)}
        for name, one in plays.items():
            say(f"{name}: all decided after {one.result().decided:.1f} s")
    return [one.result() for one in plays.values()]


def table(results: Sequence[Timed]) -> Table:
    """Return a row for each play."""
    return Table(COLUMNS, tuple(map(_row, results)))


def _row(one: Timed) -> tuple[str, ...]:
    never = f", {one.unplaced} never" if one.unplaced else ""
    return (
        one.title,
        f"{one.cluster.nodes:,} / {one.cluster.waiting:,}",
        f"{max(one.quota_waits, default=0):.2f} (of {len(one.quota_waits)}{never})",
        f"{one.decided:.1f}",
        f"{one.spent.own + one.spent.copies:.1f}",
        f"{one.spent.longest_turn:.2f}",
        f"{one.attempts:,}",
        f"{one.writes:,}",
    )


def main() -> None:
    """Print the figures of one play, and write its profile."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("row", choices=ROWS)
    parser.add_argument("--nodes", type=int, help="scale the cluster and its backlog to so many")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--profile", type=Path, metavar="FILE", help="write samples of the scheduler, for pstats")
    arguments = parser.parse_args()
    event, profile = ROWS[arguments.row], Samples() if arguments.profile else None
    if nodes := arguments.nodes:
        waiting = event.cluster.waiting * nodes // event.cluster.nodes
        event = event._replace(cluster=replace(event.cluster, nodes=nodes, waiting=waiting))
    played = play(event, arguments.seed, profile=profile)
    print(table([played]).markdown(), played.spent, sep="\n")
    if profile:
        profile.stats.dump_stats(arguments.profile)


if __name__ == "__main__":
    main()
