"""What the reclaim delay saves and costs: weeks with queues, played without it and with it."""

from collections.abc import Sequence
from operator import attrgetter
from statistics import fmean

import msgspec

from dra_bench.report import Table
from dra_bench.weeks import Figures, Week, figures_of, objects_of
from dra_cli.simulation.job_replay.player import play
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.victims.settings import EvictionSettings

WEEKS = (0, 1100, 2201, 3898, 5000, 6200, 7411, 8400, 9401, 10700)
"""The first rows of overlapping weeks that cover the trace."""
LONG = 14_400.0
LONG_WEEKS = ("3898", "7411", "9401")
"""These are also played with the long delay."""
FIGURES = {
    "evictions": ("evictions", 0),
    "interrupted, %": ("interrupted", 1),
    "mean wait, h": ("mean_wait", 2),
    "use, %": ("use", 1),
}
"""The field and the decimals of each column."""
COLUMNS = ("delay", "week from row", *FIGURES)


class Compared(msgspec.Struct, frozen=True):
    """The figures of one week."""

    week: str
    seconds: float
    at_once: Figures
    delayed: Figures


def compared(name: str, week: Week) -> list[Compared]:
    """Return the figures of a week without the delay and with each length of it."""

    def played(seconds: float) -> Figures:
        settings = msgspec.structs.replace(DEFAULT_SETTINGS, eviction=EvictionSettings(reclaim_delay_seconds=seconds))
        return figures_of(play(week.rows, objects_of(week), settings))

    at_once, default = played(0), DEFAULT_SETTINGS.eviction.reclaim_delay_seconds
    return [
        Compared(name, one, at_once, played(one)) for one in ((default, LONG) if name in LONG_WEEKS else (default,))
    ]


def table(results: Sequence[Compared]) -> Table:
    """Return one row a week, and their mean, for each delay."""
    rows = []
    for seconds in sorted({one.seconds for one in results}):
        weeks = [one for one in results if one.seconds == seconds]
        rows += [*(_row(one.week, [one]) for one in weeks), _row("mean", weeks)]
    return Table(COLUMNS, tuple(rows))


def _row(name: str, weeks: Sequence[Compared]) -> tuple[str, ...]:
    def cell(field: str, decimals: int) -> str:
        means = (fmean(map(attrgetter(f"{side}.{field}"), weeks)) for side in ("at_once", "delayed"))
        return " → ".join(f"{one:.{decimals}f}" for one in means)

    return (f"{weeks[0].seconds / 60:.0f} min", name, *(cell(*one) for one in FIGURES.values()))
