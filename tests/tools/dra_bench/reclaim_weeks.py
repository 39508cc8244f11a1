"""Whether quotas are kept, and what that costs: ten weeks with queues."""

from collections.abc import Sequence
from operator import attrgetter
from statistics import fmean

import msgspec

from dra_bench import weeks
from dra_bench.report import Table
from dra_bench.weeks import Figures, Week

WEEKS = (0, 1100, 2201, 3898, 5000, 6200, 7411, 8400, 9401, 10700)
"""The first rows of overlapping weeks that cover the trace."""
FIGURES = {
    "longest wait within quota, s": ("quota_wait", 0),
    "jobs held back": ("held_back", 0),
    "longest hold-back, h": ("held_back_wait", 1),
    "longest wait of 32 GPUs and more, h": ("large_wait", 0),
    "of those that fit their quota, h": ("fitting_wait", 0),
    "evictions": ("evictions", 0),
    "interrupted, %": ("interrupted", 1),
    "lost, %": ("lost", 2),
    "fair shares missed, %": ("below_share", 1),
    "mean wait, h": ("mean_wait", 2),
    "use, %": ("use", 1),
}
"""The field and the decimals of each column."""
COLUMNS = ("week from row", *FIGURES)


class Reclaims(msgspec.Struct, frozen=True):
    """The figures of one week."""

    week: str
    figures: Figures


def measured(name: str, week: Week) -> list[Reclaims]:
    """Return the figures of a week with the default settings."""
    return [Reclaims(name, weeks.played(week))]


def table(results: Sequence[Reclaims]) -> Table:
    """Return one row a week, and their mean."""
    rows = [_row(one.week, [one]) for one in results]
    return Table(COLUMNS, (*rows, _row("mean", results)) if results else ())


def _row(name: str, some: Sequence[Reclaims]) -> tuple[str, ...]:
    means = ((fmean(map(attrgetter(f"figures.{field}"), some)), decimals) for field, decimals in FIGURES.values())
    return (name, *(f"{mean:.{decimals}f}" for mean, decimals in means))
