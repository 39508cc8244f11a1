"""The thread takes in, asks whether all is read, and decides."""

import contextvars
import math
import queue
import threading
from typing import Self

from dra_builders.values import (
    allocated,
    claim,
    node,
    pod,
    request,
)
from dra_controlplane.waiting import wait_until
from dra_operator.host import HOST, OperatorHost
from dra_operator.metrics import REGISTRY
from dra_operator.roles.scheduler.scheduling_thread import (
    TURNS_AT_ONCE,
    TURNS_PER_SECOND,
    Calls,
    Level,
    SchedulingThread,
    Stop,
)
from dra_scheduling.cycle.decisions import Decisions, PodCondition
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_state import SchedulerSettings
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Node
from dra_scheduling.state.assignments import Assignment, Unschedulable


class Scheduling:
    """A running thread, and what it called."""

    def __init__(self) -> None:
        self.outcomes: queue.SimpleQueue[Decisions] = queue.SimpleQueue()
        self.failures: list[BaseException] = []
        self.questions = threading.Semaphore(0)
        calls = Calls(
            ask_level=self.questions.release,
            deliver=self.outcomes.put,
            failed=self.failures.append,
        )
        self.thread = SchedulingThread(Scheduler(SchedulerSettings(cycle_pods=10)), clock=lambda: 100.0, calls=calls)
        self.thread.inbox.put(LeadershipChanged(is_leading=True))

    def __enter__(self) -> Self:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.thread.inbox.put(Stop())
        self.thread.join(timeout=60)
        assert not self.thread.is_alive()

    def outcome(self) -> Assignment | PodCondition:
        """Waits until the thread asks whether all is read, says so, and returns what it decides."""
        assert self.questions.acquire(timeout=60)
        self.thread.inbox.put(Level())
        (outcome,) = self.outcomes.get(timeout=60).outcomes
        return outcome


def test_the_thread_takes_in_and_decides() -> None:
    with Scheduling() as scheduling:
        scheduling.thread.changed(node("n1"))
        scheduling.thread.changed(pod("p"))

        outcome = scheduling.outcome()

    assert isinstance(outcome, Assignment)
    assert (outcome.node, scheduling.failures) == ("n1", [])


def test_nothing_is_decided_before_the_rest_of_the_news_was_read() -> None:
    with Scheduling() as scheduling:
        scheduling.thread.changed(pod("p"))
        assert scheduling.questions.acquire(timeout=60)

        scheduling.thread.changed(node("n1"))
        scheduling.thread.inbox.put(Level())
        (outcome,) = scheduling.outcomes.get(timeout=60).outcomes

    assert isinstance(outcome, Assignment)


def test_an_object_that_cannot_be_taken_in_does_not_end_the_thread() -> None:
    with Scheduling() as scheduling:
        scheduling.thread.changed(Node(metadata=None))  # type: ignore[arg-type]
        scheduling.thread.changed(pod("p"))

        outcome = scheduling.outcome()

    assert isinstance(outcome, Unschedulable)
    assert scheduling.failures == []


def test_the_figures_follow_the_news_where_there_is_nothing_to_decide() -> None:
    with Scheduling() as scheduling:
        scheduling.thread.changed(allocated(claim("c", request()), DeviceID("d", "n1", "gpu-0")))

        wait_until(
            lambda: REGISTRY.get_sample_value("dra_scheduler_devices", {"state": "reserved"}) == 1,
            "the ledger's figure to follow",
        )


class Stream(OperatorHost):
    """A pod arrives every 10 ms of a clock that runs only while the thread rests or waits."""

    SECONDS = 4

    def __init__(self) -> None:
        self.milliseconds, self.messages, self.waits = 0, [LeadershipChanged(is_leading=True)], []
        self.messages += [ObjectChanged(node(f"n{number}")) for number in range(10)]

    def monotonic(self) -> float:
        return self.milliseconds / 1_000

    def new_inbox(self) -> Self:
        return self

    def sleep_in_thread(self, seconds: float) -> None:
        for _ in range(math.ceil(seconds * 1_000)):
            self.milliseconds += 1
            if self.milliseconds % 10 == 0:
                self.put(ObjectChanged(pod(str(self.milliseconds))) if self.monotonic() < self.SECONDS else Stop())

    def put(self, message: object) -> None:
        self.messages.append(message)

    def get(self, timeout: float) -> object:
        self.sleep_in_thread(0 if self.messages else min(timeout, 0.001))
        return self.get_nowait()

    def get_nowait(self) -> object:
        if not self.messages:
            raise queue.Empty
        return self.messages.pop(0)

    def deliver(self, decisions: Decisions) -> None:
        self.waits.append(max(self.milliseconds - int(one.pod.metadata.name) for one in decisions.outcomes))

    def play(self) -> None:
        HOST.set(self)
        calls = Calls(ask_level=lambda: self.put(Level()), deliver=self.deliver, failed=print)
        SchedulingThread(Scheduler(SchedulerSettings()), clock=self.monotonic, calls=calls).run()


def test_a_stream_of_pods_is_decided_in_batches_and_each_pod_rests_only_once() -> None:
    stream = Stream()

    contextvars.copy_context().run(stream.play)

    assert len(stream.waits) <= TURNS_AT_ONCE + stream.SECONDS * TURNS_PER_SECOND
    assert max(stream.waits) <= 1_000 / TURNS_PER_SECOND
