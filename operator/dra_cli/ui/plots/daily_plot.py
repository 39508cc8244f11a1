"""The GPU hours of the last days, as a stacked bar for each day."""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.plots.stacked_plots import HEIGHT, WIDTH, Band, stacked_bands
from dra_reports.listings.device_usage import UsagePeriod, today_of
from dra_scheduling.model.crds.device_usage import DailyUsageEntry

DAYS = 30


class DailyPlot(NamedTuple):
    """Each band's figure is its sum from `first` through `last`. `amounts` label the axis from the top."""

    bands: Sequence[Band]
    amounts: Sequence[str]
    first: str
    last: str
    notes: Sequence[str]


def daily_plot(snapshot: CommandSnapshot, is_wanted: Callable[[DailyUsageEntry], bool]) -> DailyPlot | None:
    """Return the plot by queue; None if no day is recorded."""
    today = today_of(snapshot)
    first = today - timedelta(DAYS - 1)
    period = UsagePeriod(snapshot, first, today)
    if not period.records:
        return None
    numbers = {str(first + timedelta(number)): number for number in range(DAYS)}
    by_queue = defaultdict[str, dict[int, float]](dict)
    for (queue, day), hours in period.hours(("queue", "day"), is_wanted).items():
        by_queue[queue][numbers[day]] = hours
    sums = [(queue, sum(days.values())) for queue, days in by_queue.items()]
    return DailyPlot(*stacked_bands(by_queue, range(DAYS), sums, _bars), str(first), str(today), [*period.notes()])


def _bars(below: Mapping[int, float], above: Mapping[int, float]) -> list[str]:
    step = WIDTH / DAYS
    return [
        f"M{step * (day + 0.1):.0f} {HEIGHT * (1 - low):.1f}V{HEIGHT * (1 - above[day]):.1f}"
        f"h{step * 0.8:.0f}V{HEIGHT * (1 - low):.1f}Z"
        for day, low in below.items()
        if above[day] > low
    ]
