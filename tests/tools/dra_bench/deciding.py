"""Drives the scheduling loop as the operator's thread does, with writes that succeed at once."""

from collections.abc import Iterable, Iterator

from dra_bench.clock import Took, running_time
from dra_scheduling.cycle.events import BindRequestWrite, LeadershipChanged, ObjectChanged, ObjectRemoved, WriteResult
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_state import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.wire import KubernetesObject

NOW = 1_767_225_600.0
"""The first second of 2026, in which the pods of the benchmark were created."""


class Deciding:
    """A leading scheduler whose clock stands still, so that no pod gets a second turn."""

    def __init__(
        self, objects: Iterable[KubernetesObject] = (), settings: SchedulerSettings = DEFAULT_SETTINGS
    ) -> None:
        self.placed = 0
        self._scheduler = Scheduler(settings)
        self.observe(objects)
        self._scheduler.observe(LeadershipChanged(is_leading=True), NOW)

    def observe(self, objects: Iterable[KubernetesObject]) -> None:
        """Take objects in."""
        for value in objects:
            self._scheduler.observe(ObjectChanged(value), NOW)

    def remove(self, value: KubernetesObject) -> None:
        """Take in that an object is gone."""
        self._scheduler.observe(ObjectRemoved(value), NOW)

    def decide(self) -> Took:
        """Give every pending pod its turn, and return the time spent in `Scheduler.decide`."""
        return sum(self.cycles(), Took(0.0, 0.0))

    def cycles(self) -> Iterator[Took]:
        """Do the same, and yield the time of each call."""
        while self._scheduler.backlog.ready:
            started = running_time()
            decisions = self._scheduler.decide(NOW)
            took = running_time() - started
            if decisions.is_empty:
                raise RuntimeError("pods are ready, and the scheduler decides nothing")
            for one in decisions.assignments:
                self._scheduler.observe(BindRequestWrite(one.pod.key, one.pod.metadata.uid, WriteResult.DONE), NOW)
                self.placed += 1
            yield took
