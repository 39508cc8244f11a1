"""When the operator may have acted on an old view of the cluster, and the views that it may have had."""

from collections.abc import Iterator

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books

CALM_LAG = 15.0
"""Without faults, a decision is at most so many seconds old when it is carried out."""
AFTERMATH = 240.0
"""So long after a fault a write may still arrive, or a watch still be behind."""


class Trouble:
    """The spans of time with faults, each with its aftermath."""

    def __init__(self) -> None:
        self._spans: list[list[float]] = []

    def add(self, now: float, seconds: float) -> None:
        end = now + seconds + AFTERMATH
        if self._spans and now <= self._spans[-1][1]:
            self._spans[-1][1] = max(self._spans[-1][1], end)
        else:
            self._spans.append([now, end])

    @property
    def ends_at(self) -> float:
        return self._spans[-1][1] if self._spans else 0.0

    def end_of(self, time: float) -> float:
        """Return when the last span ends that has begun by this time."""
        return max((end for begin, end in self._spans if begin <= time), default=0.0)

    def oldest_view(self, time: float) -> float:
        """Return the time of the oldest view that a write of this time may rest on."""
        begin = next((begin for begin, end in self._spans if begin <= time <= end), time)
        return max(begin, time - AFTERMATH) - CALM_LAG


def moments(history: ev.History, present: Books, since: float) -> Iterator[Books]:
    """Yield the present, and then the cluster at each moment since that time. Each lasts until the next is taken."""
    yield present
    books = Books()
    for time, event in history:
        books.now = time
        if time >= since:
            yield books
        books.add(event)
