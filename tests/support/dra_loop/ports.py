"""Reporters and deadlines for a loop."""

from contextlib import AbstractContextManager, nullcontext

from dra_scheduling.allocation.search_budget import IsLate, never
from dra_scheduling.cycle.reporter import CycleReporter, Phase


class Raising(CycleReporter):
    """Raises the defects that the loop would only report."""

    def failed(self, phase, error: Exception, pods) -> None:
        raise error

    def not_observed(self, event, error: Exception) -> None:
        raise error


class CountingReporter(CycleReporter):
    """Counts decisions about pods, those that nobody is told of included, and plans."""

    def __init__(self) -> None:
        self.decisions = 0
        self.plans = 0

    def timed(self, phase: Phase) -> AbstractContextManager[object]:
        self.plans += phase is Phase.PLAN
        return nullcontext()

    def decided(self, outcome) -> None:
        self.decisions += 1


class LateAtFirst:
    """Deadlines of so many seconds of which the first is over when it starts."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._is_first = True

    def start(self, seconds: float) -> IsLate:
        """Return whether it is late."""
        if seconds != self._seconds or not self._is_first:
            return never
        self._is_first = False
        return lambda: True
