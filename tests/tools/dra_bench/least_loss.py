"""The work that reclaims lose in the judge's worlds of real size, against the least that an exact solver finds."""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from dra_bench.report import Say, Table
from dra_guarantee.campaign import ratios, summaries
from dra_guarantee.real_worlds import kinds_of
from dra_histories.checker.promise.wrongful import Loss

FIRST, WORLDS = 200_000, 1000
"""These are not the seeds of the default campaign, whose failures have shaped the scheduler."""
SAY_EVERY = 100
AS_GOOD = 1.01
COLUMNS = ("reclaims", "count", "within 1 % of the least, %", "median", "p95", "in sum", "passed on, % of ours")


class Reclaim(NamedTuple):
    """A decision in the world of this seed."""

    seed: int
    loss: Loss


def _is_plain(one: Reclaim) -> bool:
    return {"priorities", "services", "a queue tree"}.isdisjoint(kinds_of(one.seed))


ROWS: Mapping[str, Callable[[Reclaim], bool]] = {
    "all": lambda _: True,
    "for one pod": lambda one: one.loss.pods == 1,
    "for a gang of 2 to 7": lambda one: 1 < one.loss.pods < 8,
    "for a gang of 8 to 16": lambda one: one.loss.pods >= 8,
    "among jobs of one priority, without a tree": _is_plain,
}


def measure(say: Say, size: int = WORLDS) -> list[Reclaim]:
    """Play so many worlds, on all cores."""
    found, seeds = [], range(FIRST, FIRST + size)
    for seed, (_, _, losses) in zip(seeds, summaries(seeds, None if size > SAY_EVERY else 1, "real"), strict=True):
        found += (Reclaim(seed, one) for one in losses)
        if (played := seed + 1 - FIRST) % SAY_EVERY == 0:
            say(f"{played} of {size} worlds")
    return found


def table(results: Sequence[Reclaim]) -> Table:
    """Return a row for each sort of reclaim that occurred."""
    groups = {name: [one.loss for one in results if is_in(one)] for name, is_in in ROWS.items()}
    return Table(COLUMNS, tuple(_row(name, some) for name, some in groups.items() if some))


def _row(name: str, losses: Sequence[Loss]) -> tuple[str, ...]:
    as_good = sum(one.ours <= AS_GOOD * one.least for one in losses)
    passed_on = sum(one.passed_on for one in losses) / sum(one.ours for one in losses)
    figures = (f"{one:.2f}" for one in ratios(losses))
    return name, str(len(losses)), f"{100 * as_good / len(losses):.0f}", *figures, f"{100 * passed_on:.0f}"
