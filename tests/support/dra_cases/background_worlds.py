"""A scheduler whose long searches end when the test says so."""

import pickle
from collections.abc import Callable
from itertools import chain, repeat

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.background.search_results import BackgroundResult
from dra_scheduling.cycle.events import SearchEnded
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.recording.file_format import event_line, read_line
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings

PATIENCE = 0.04


class BackgroundWorld(VictimWorld):
    """A search is long once it has looked at the clock so often. Its finding comes when the test says so."""

    def __init__(self, world: Json, readings: int = 10, plan: PlanSettings | None = None) -> None:
        self.searches = Searches()
        self.ports = {"deadlines": Readings(readings), "background": self.searches}
        super().__init__(objects_of(world), SchedulerSettings(patience_seconds=PATIENCE, plan=plan), **self.ports)

    def add(self, **pods: Json) -> None:
        self.put(*objects({"pods": pods}))
        self.run()

    def finish(self, *, is_lost: bool = False) -> list:
        """Deliver the finding as a recording would have it, after its way from the copy."""
        number, search = self.searches.started.pop()
        search = pickle.loads(pickle.dumps(search))  # noqa: S301  written just now
        event = SearchEnded(number, None if is_lost else search)
        self.scheduler.observe(read_line(event_line(event, self.now)).content, self.now)
        return self.run()

    def gang(self) -> dict[str, str]:
        return {name: node for name, node in self.placed.items() if name[0] in "ab"}


class Readings:
    def __init__(self, readings: int) -> None:
        self.readings = readings

    def start(self, seconds: float) -> Callable[[], bool]:
        return chain([False] * self.readings, repeat(seconds <= PATIENCE)).__next__


class Searches:
    def __init__(self) -> None:
        self.started: list[tuple[int, BackgroundResult | None]] = []
        self.is_run, self.may_interrupt = True, False

    def start(self, number: int, search: Callable[[], BackgroundResult]) -> None:
        assert self.may_interrupt or not self.started, "two searches at a time"
        self.started.append((number, search() if self.is_run else None))
