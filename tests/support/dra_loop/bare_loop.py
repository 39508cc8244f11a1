"""A `Scheduler` with a clock. It keeps no objects, so benchmarks measure nothing but the scheduler."""

from collections.abc import Callable, Iterable, Iterator

from dra_loop.ports import Raising
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.events import (
    BindRequestWrite,
    Event,
    LeadershipChanged,
    ObjectChanged,
    ObjectRemoved,
    WriteResult,
)
from dra_scheduling.cycle.scheduler import UNLIMITED, Scheduler
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject

START = 1_767_225_600.0
"""The first second of 2026."""
IDLE_SECONDS = 60.0
MOST_TURNS = 1000


class BareLoop(Raising):
    """Sees the objects, and then leads. It is its own reporter, unless the `ports` of the scheduler have another.

    Time passes when `now` is changed.
    """

    def __init__(
        self,
        objects: Iterable[KubernetesObject] = (),
        settings: SchedulerSettings = DEFAULT_SETTINGS,
        now: float = START,
        *,
        leads: bool = True,
        make: Callable[..., Scheduler] = Scheduler,
        **ports,
    ) -> None:
        self.settings, self._make, self._ports = settings, make, ports
        self._start(now)
        for value in objects:
            self.put(value)
        if leads:
            self.lead()

    def put(self, *values: KubernetesObject) -> None:
        """Create or change objects."""
        for value in values:
            self.scheduler.observe(ObjectChanged(value), self.now)

    def remove(self, value: KubernetesObject) -> None:
        self.observe(ObjectRemoved(value))

    def observe(self, event: Event) -> None:
        self.scheduler.observe(event, self.now)

    def lead(self) -> None:
        self.observe(LeadershipChanged(is_leading=True))

    def decide(self, steps: int = UNLIMITED) -> Decisions:
        return self.scheduler.decide(self.now, steps)

    def pause(self) -> float:
        """Return the seconds until there is something to decide, if nothing happens."""
        when = self.scheduler.next_time()
        return IDLE_SECONDS if when is None else min(max(when - self.now, 0.0), IDLE_SECONDS)

    def due(self, seconds: float = 0.0) -> Iterator[Decisions]:
        """Yield each decision of the next seconds at its time."""
        end, turns = self.now + seconds, 0
        while (when := self.scheduler.next_time()) is not None and when <= end:
            turns = 0 if when > self.now else turns + 1
            assert turns < MOST_TURNS, "the loop does not settle"
            self.now = max(self.now, when)
            yield self.scheduler.decide(self.now)
        self.now = end

    def answer(self, pod: Pod, result: WriteResult = WriteResult.DONE) -> None:
        """Tell what became of the write of the pod's BindRequest."""
        self.observe(BindRequestWrite(pod.key, pod.metadata.uid, result))

    def _start(self, now: float, **known) -> None:
        self.scheduler = self._make(self.settings, **{"reporter": self} | self._ports | known)
        self.cluster = self.scheduler.cluster
        self._attach(now)

    def _attach(self, now: float) -> None:
        self.now = now
