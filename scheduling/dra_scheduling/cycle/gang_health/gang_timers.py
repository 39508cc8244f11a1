"""The timers that stale gangs and unready gangs share: a gang is checked when its time has come, not at each change."""

import math
from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator

from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.part import LoopPart
from dra_scheduling.jobs.job import JobKey


class GangTimers(LoopPart, ABC):
    """A part that has a time for each gang, at which `_check` may evict it. The loop keeps `now` current."""

    def __init__(self, due: Iterable[tuple[JobKey, float]]) -> None:
        self.now = 0.0
        self._due = dict(due)
        self._next = min(self._due.values(), default=math.inf)

    def advance(self, now: float) -> None:
        """Take note of the time."""
        self.now = now

    def next_time(self) -> float | None:
        """Return when a gang is checked next."""
        return self._next if self._due else None

    def is_due(self, now: float) -> bool:
        """Whether a gang is to be checked."""
        return self._next <= now

    def decide(self) -> tuple[EvictionRequest, ...]:
        """Check the gangs whose time has come, and return their evictions."""
        if self.now < self._next:
            return ()
        found: list[EvictionRequest] = []
        for key in sorted(key for key, when in self._due.items() if when <= self.now):
            del self._due[key]
            found += self._check(key)
        self._next = min(self._due.values(), default=math.inf)
        return tuple(found)

    @abstractmethod
    def _check(self, key: JobKey) -> Iterator[EvictionRequest]:
        """Yield the gang's evictions, or set its next time with `_check_by`."""

    def _check_by(self, key: JobKey, when: float) -> None:
        self._due[key] = min(self._due.get(key, math.inf), when)
        self._next = min(self._next, when)
