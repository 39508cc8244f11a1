"""The history as stacked bands, one for each queue. Paths are in a box of 1,000 by 100, which the page stretches."""

import math
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import groupby
from typing import NamedTuple

from dra_cli.ui.plots.queue_history import WAITING_JOBS, QueueHistory, Series
from dra_reports.listings.nodeclaim_progress import age_text
from dra_scheduling.basics.times import time_of
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts
from kube_cel.quantity import NANO_PER_UNIT

WIDTH, HEIGHT = 1000, 100
MOST_BANDS, MOST_RESOURCES = 8, 3
ByQueue = Mapping[str, Mapping[int, float]]
"""The means of each queue, by the number of the period."""


class Band(NamedTuple):
    """A queue, or with None the smaller queues together. `latest` is its figure in the legend."""

    queue: str | None
    path: str
    latest: str


class StackedPlot(NamedTuple):
    """The plot of one measure. `amounts` label its axis from the top, and `age` is that of its left edge."""

    measure: str
    bands: Sequence[Band]
    amounts: Sequence[str]
    age: str
    capacity: Band | None = None
    """A line at the cluster's present capacity."""


def stacked_plots(
    history: QueueHistory, is_wanted: Callable[[Series], bool], capacity: Amounts = NO_AMOUNTS
) -> list[StackedPlot]:
    """Return the plots of the most used device resources and of the waiting jobs; none without a sample."""
    if not history.periods:
        return []
    means: defaultdict[str, defaultdict[str, dict[int, float]]] = defaultdict(lambda: defaultdict(dict))
    for number, period in history.periods.items():
        for series in filter(is_wanted, period.sums):
            own = means[series.measure][series.queue]
            own[number] = own.get(number, 0.0) + period.sums[series] / period.count
    waiting = means.pop(WAITING_JOBS, None) or defaultdict(dict)
    resources = sorted(means, key=lambda name: (-sum(sum(one.values()) for one in means[name].values()), name))
    measures = [*((name, means[name]) for name in resources[:MOST_RESOURCES]), (WAITING_JOBS, waiting)]
    latest = [item for item in history.latest.items() if is_wanted(item[0])]
    return [
        _plot(history, name, by_queue, latest, capacity.get(name, 0) / NANO_PER_UNIT) for name, by_queue in measures
    ]


def _plot(
    history: QueueHistory, measure: str, by_queue: ByQueue, latest: Sequence[tuple[Series, float]], capacity: float
) -> StackedPlot:
    figures = [(series.queue, amount) for series, amount in latest if series.measure == measure]
    bands, amounts = stacked_bands(by_queue, history.periods, figures, partial(_outlines, history), capacity)
    height = HEIGHT * (1 - capacity / _top(by_queue, history.periods, capacity))
    line = Band(None, f"M0 {height:.1f}H{WIDTH}", _amount_text(capacity)) if capacity else None
    return StackedPlot(measure, bands, amounts, age_text(time_of(history.start), time_of(history.end)), line)


def stacked_bands(
    by_queue: ByQueue,
    periods: Collection[int],
    figures: Sequence[tuple[str, float]],
    outlines: Callable[[Mapping[int, float], Mapping[int, float]], Iterable[str]],
    least_top: float = 0.0,
) -> tuple[list[Band], list[str]]:
    """Return the bands and the labels of the axis. `outlines` draws between two edges, given as parts of the height."""
    largest = sorted(by_queue, key=lambda name: (-sum(by_queue[name].values()), name))
    named = MOST_BANDS - 1 if len(largest) > MOST_BANDS else MOST_BANDS
    # By name, so that bands do not change places while somebody looks.
    groups: dict[str | None, set[str]] = {name: {name} for name in sorted(largest[:named])}
    if others := set(largest[named:]):
        groups[None] = others
    top = _top(by_queue, periods, least_top)
    bands, below = [], dict.fromkeys(periods, 0.0)
    for name, queues in groups.items():
        above = {n: y + sum(by_queue[one].get(n, 0.0) for one in queues) / top for n, y in below.items()}
        figure = sum(amount for queue, amount in figures if queue in queues)
        bands.append(Band(name, "".join(outlines(below, above)), _amount_text(figure)))
        below = above
    return bands, [_amount_text(one) for one in (top, top / 2, 0)]


def _top(by_queue: ByQueue, periods: Collection[int], least: float) -> int:
    return _round_above(max(least, *(sum(one.get(number, 0.0) for one in by_queue.values()) for number in periods)))


def _outlines(history: QueueHistory, below: Mapping[int, float], above: Mapping[int, float]) -> Iterator[str]:
    """Yield a closed path for each run of periods. Where nothing was sampled, nothing is drawn."""
    count = max(below) + 1
    span = max(history.end - history.start, (count - 0.5) * history.seconds)

    def x(number: int) -> str:
        return f"{WIDTH if number == count else WIDTH * number * history.seconds / span:.0f}"

    def y(part: float) -> str:
        return f"{HEIGHT * (1 - part):.1f}"

    for _, pairs in groupby(enumerate(sorted(below)), lambda pair: pair[1] - pair[0]):
        run = [number for _, number in pairs]
        there = "".join(f"V{y(above[one])}H{x(one + 1)}" for one in run)
        back = "".join(f"V{y(below[one])}H{x(one)}" for one in reversed(run))
        yield f"M{x(run[0])} {y(below[run[0]])}{there}{back}Z"


def _round_above(amount: float) -> int:
    """Return the top of an axis: a round number whose half is whole."""
    unit = 10 ** math.floor(math.log10(max(amount, 1)))
    tops = (tenths * unit // 10 for tenths in (10, 12, 16, 20, 24, 30, 40, 50, 60, 80, 100))
    return int(next(top for top in tops if top >= amount and top % 2 == 0))


def _amount_text(amount: float) -> str:
    return f"{amount:,.2f}".rstrip("0").rstrip(".")
