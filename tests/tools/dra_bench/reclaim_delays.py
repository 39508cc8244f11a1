"""What the reclaim delay saves and costs: weeks with queues, played without it and with it."""

from collections.abc import Sequence
from operator import attrgetter
from statistics import fmean

import msgspec

from dra_bench import weeks
from dra_bench.report import Table
from dra_bench.weeks import Figures, Week
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.victims.settings import EvictionSettings

WEEKS = (0, 1100, 2201, 3898, 5000, 6200, 7411, 8400, 9401, 10700)
"""The first rows of overlapping weeks that cover the trace."""
DELAY = 1_800.0
FIGURES = {
    "longest wait within quota, s": ("quota_wait", 0),
    "longest wait of 32 GPUs and more, h": ("large_wait", 0),
    "evictions": ("evictions", 0),
    "interrupted, %": ("interrupted", 1),
    "mean wait, h": ("mean_wait", 2),
    "use, %": ("use", 1),
}
"""The field and the decimals of each column."""
COLUMNS = ("week from row", *FIGURES)


class Compared(msgspec.Struct, frozen=True):
    """The figures of one week."""

    week: str
    at_once: Figures
    delayed: Figures


def compared(name: str, week: Week) -> list[Compared]:
    """Return the figures of a week without the delay and with it."""

    def played(seconds: float) -> Figures:
        settings = msgspec.structs.replace(DEFAULT_SETTINGS, eviction=EvictionSettings(reclaim_delay_seconds=seconds))
        return weeks.played(week, settings)

    return [Compared(name, played(0), played(DELAY))]


def table(results: Sequence[Compared]) -> Table:
    """Return one row a week, and their mean."""
    return Table(COLUMNS, (*(_row(one.week, [one]) for one in results), _row("mean", results)))


def _row(name: str, some: Sequence[Compared]) -> tuple[str, ...]:
    def cell(field: str, decimals: int) -> str:
        means = (fmean(map(attrgetter(f"{side}.{field}"), some)) for side in ("at_once", "delayed"))
        return " → ".join(f"{one:.{decimals}f}" for one in means)

    return (name, *(cell(*one) for one in FIGURES.values()))
