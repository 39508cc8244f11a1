"""Devices in use and waiting jobs since the view started, by queue and namespace, in bounded memory."""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_reports.listings.job_summaries import job_summaries
from kube_cel.quantity import NANO_PER_UNIT

WAITING_JOBS = "waiting jobs"
"""The measure beside the device resources, whose names have no spaces."""
MOST_PERIODS = 120
FIRST_PERIOD_SECONDS = 30.0


class Series(NamedTuple):
    """What a figure counts."""

    queue: str
    namespace: str
    measure: str


Sample = dict[Series, float]


@dataclass(slots=True)
class Period:
    """The sums of the `count` samples of one period."""

    count: int = 0
    sums: Sample = field(default_factory=dict)

    def add(self, sums: Sample, count: int) -> None:
        """Take in the sums of so many samples."""
        self.count += count
        for series, amount in sums.items():
            self.sums[series] = self.sums.get(series, 0.0) + amount


class QueueHistory:
    """The samples from `start` to `end`: `snapshot.kept(QueueHistory)`.

    `periods` are numbered from the start, and one without samples is missing. When there are too many, their
    length in `seconds` doubles.
    """

    is_history = True

    def __init__(self, _snapshot: CommandSnapshot) -> None:
        self.start = self.end = 0.0
        self.seconds = FIRST_PERIOD_SECONDS
        self.periods: dict[int, Period] = {}
        self.latest: Sample = {}

    def add(self, now: float, sample: Sample) -> None:
        """Take in the figures of this moment."""
        self.start = self.start if self.periods else now
        self.end, self.latest = max(now, self.end), sample
        while (number := int((self.end - self.start) // self.seconds)) >= MOST_PERIODS:
            shorter, self.periods, self.seconds = self.periods, {}, 2 * self.seconds
            for old, period in shorter.items():
                self.periods.setdefault(old // 2, Period()).add(period.sums, period.count)
        self.periods.setdefault(number, Period()).add(sample, 1)

    def learn(self, other: QueueHistory, part: Callable[[Sample], Sample]) -> None:
        """Take over a part of another history."""
        self.start, self.end, self.seconds, self.latest = other.start, other.end, other.seconds, part(other.latest)
        self.periods = {number: Period(one.count, part(one.sums)) for number, one in other.periods.items()}


def sample_of(snapshot: CommandSnapshot) -> Sample:
    """Return the figures of the moment. Both sources follow the changes, so no node or running pod is read."""
    used = {Series(*account): amount / NANO_PER_UNIT for account, amount in snapshot.cluster.charges.in_use().items()}
    waiting = Counter((one.queue, one.key.namespace) for one in job_summaries(snapshot).waiting.values())
    return used | {Series(*whose, WAITING_JOBS): float(count) for whose, count in waiting.items()}
