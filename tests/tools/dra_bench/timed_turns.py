"""Drives the turns of the operator's scheduling thread on a clock that shows its CPU time, and skips all waiting.

Writes succeed at once. A copy of the process is real, and counts as running on another core.
"""

import heapq
import math
import queue
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from itertools import count
from typing import Any

from msgspec.structs import replace

from dra_bench.clock import frozen_heap
from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import gpu_resource
from dra_loop.bare_loop import BareLoop
from dra_operator.host import HOST, OperatorHost
from dra_operator.roles.scheduler.background import FOREGROUND_SECONDS, CopyBackground, HostDeadlines
from dra_operator.roles.scheduler.cycle_reporter import MetricsReporter
from dra_operator.roles.scheduler.scheduling_thread import Calls, CaughtUp, SchedulingThread
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.events import BindRequestWrite, WriteResult
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject

LONGEST_SECONDS = 300.0


class TimedTurns(OperatorHost):
    """A leading scheduler. `arrived` and `decided` have the times of pods by name; `placed` have a place or promise."""

    def __init__(self, objects: Iterable[KubernetesObject], *, in_background: bool = True, plans: bool = False) -> None:
        self._skipped = NOW - time.thread_time()
        self._agenda: list[tuple[float, int, Callable[[], object]]] = []
        self._numbers = count()
        self.arrived: dict[str, float] = {}
        self.decided: dict[str, float] = {}
        self.placed: set[str] = set()
        self.sample: Callable[[float], float] = lambda _: math.inf
        self.in_background = in_background
        self.background = CopyBackground(lambda event: self.thread.inbox.put(event))  # noqa: PLW0108  it is made below
        settings = SchedulerSettings(gpu=gpu_resource(), plan=PlanSettings() if plans else None)
        self.scheduler = BareLoop(
            objects,
            replace(settings, patience_seconds=FOREGROUND_SECONDS if in_background else None),
            NOW,
            deadlines=HostDeadlines(),
            reporter=MetricsReporter(),
            background=self.background,
        ).scheduler
        calls = Calls(
            ask_caught_up=lambda: self.thread.inbox.put(CaughtUp()),
            deliver=self._written,
            failed=print,
            sample=lambda now: self.sample(now),  # noqa: PLW0108  it may be replaced
        )
        self.thread: SchedulingThread = SchedulingThread(self.scheduler, clock=self.monotonic, calls=calls)

    def monotonic(self) -> float:
        return self._skipped + time.thread_time()

    def run_on_copy(self, work: Callable[[], Any], done: Callable[[Any], None]) -> Callable[[], None]:
        results, began = queue.SimpleQueue[Any](), self.monotonic()

        def timed() -> tuple[Any, float]:
            # The CPU time of the copy starts at zero.
            self._skipped = began
            return work(), time.thread_time()

        super().run_on_copy(timed, results.put)
        result, seconds = results.get()
        self.at(self.monotonic() + seconds, partial(done, result))
        return lambda: None

    @contextmanager
    def as_host(self) -> Iterator[None]:
        """Be the machine of the operator's code within the block."""
        token = HOST.set(self)
        try:
            with frozen_heap():
                yield
        finally:
            HOST.reset(token)

    def at(self, when: float, action: Callable[[], object]) -> None:
        """Let something happen at a time; the thread sees it once it is between two turns."""
        heapq.heappush(self._agenda, (when, next(self._numbers), action))

    def arrive(self, when: float, objects: Iterable[KubernetesObject]) -> None:
        """Let objects be created at a time."""
        for value in objects:
            self.at(when, partial(self.thread.changed, value))
            if isinstance(value, Pod):
                self.arrived[value.metadata.name] = when

    def remove_when_decided(self, when: float, objects: Sequence[KubernetesObject]) -> None:
        """Let objects be deleted at a time, or later if their pods have had no decision by then."""

        def remove() -> None:
            if any(isinstance(one, Pod) and one.metadata.name not in self.decided for one in objects):
                self.remove_when_decided(when + 1.0, objects)
                return
            for value in objects:
                self.thread.removed(value)

        self.at(when, remove)

    def run_until(self, is_done: Callable[[], object]) -> None:
        """Have turns until something holds."""
        end = self.monotonic() + LONGEST_SECONDS
        while not is_done():
            if self.monotonic() > end:
                raise TimeoutError("the scheduler does not come to an end")
            while self._agenda and self._agenda[0][0] <= self.monotonic():
                heapq.heappop(self._agenda)[2]()
            self.thread.turn()
            if self.thread.inbox.empty():
                following = self._agenda[0][0] - self.monotonic() if self._agenda else math.inf
                self._skipped += max(min(self.thread.patience(), following), 0.0)

    def waits(self, names: Iterable[str]) -> list[float]:
        """Return the seconds from the arrival of these pods to their first decision, sorted."""
        return sorted(self.decided[name] - self.arrived[name] for name in names)

    def _written(self, decisions: Decisions) -> None:
        now, promised = self.monotonic(), [one for group in decisions.promises for one in group.members]
        for one in (*decisions.outcomes, *(one for order in decisions.node_claims for one in order.nominated)):
            self.decided.setdefault(one.pod.metadata.name, now)
        for one in (*decisions.assignments, *promised):
            self.placed.add(one.pod.metadata.name)
            self.thread.inbox.put(BindRequestWrite(one.pod.key, one.pod.metadata.uid, WriteResult.DONE))


def percentile(ordered: list[float], part: float) -> float:
    """Return the value that this part of the values does not exceed."""
    return ordered[math.ceil(part * len(ordered)) - 1]
