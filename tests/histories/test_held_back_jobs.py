"""A large job holds back later ones of its queue after two hours, and no sooner."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.cycle.holds import reservation_holds
from dra_scheduling.fit import backfill

CANNOT_BORROW = pytest.mark.parametrize(
    ("queue", "priority"),
    [(ev.QueueSet("a", 4), "build"), (ev.QueueSet("a", 4, limit=4), "train")],
    ids=["non-preemptible", "limit"],
)


def plan(queue: ev.QueueSet, priority: str, late_at: float) -> Plan:
    sizes = {"first": 2, "large": 4, "late": 1}
    wishes = tuple(Wish(name, "Pod", "a", priority, gpus=size) for name, size in sizes.items())
    steps = Step(0, "submit", "first"), Step(10, "submit", "large"), Step(late_at, "submit", "late")
    return Plan((ev.NodeSet("n0", 4), ev.NodeSet("n1", 4)), (queue, ev.QueueSet("b", 4)), wishes, steps)


@CANNOT_BORROW
@pytest.mark.parametrize(("late_at", "started"), [(5000, ["first", "late"]), (7500, ["first"])])
def test_a_later_job_waits_only_after_two_hours(queue, priority, late_at, started):
    history, found = judged(plan(queue, priority, late_at))

    assert ([one.pod for _, one in history if isinstance(one, ev.Bound)], found) == (started, [])


@CANNOT_BORROW
def test_a_job_that_holds_back_sooner_is_found(monkeypatch, queue, priority):
    monkeypatch.setattr(backfill, "HOLD_BACK_SECONDS", 3600.0)

    assert "late waits within its quota" in str(judged(plan(queue, priority, 5000))[1])


def borrowing_plan(*residents: Wish) -> Plan:
    """Return a gang that needs both nodes, with a quota of one, behind four hours of its own queue's small jobs."""
    stream = Wish("stream", "Stream", "a", "train", size=36, every=400, run_time=ev.SMALL_SECONDS)
    large = Wish("large", "Gang", "a", "train", gpus=4, size=2, run_time=300)
    steps = *(Step(0, "submit", one.name) for one in (*residents, stream)), Step(30, "submit", "large")
    nodes, queues = (ev.NodeSet("n0", 4), ev.NodeSet("n1", 4)), (ev.QueueSet("a", 4), ev.QueueSet("b", 4))
    return Plan(nodes, queues, (*residents, stream, large), (*steps, Step(4 * 3600, "cancel", "stream")))


def test_a_borrowing_gang_starts_once_it_has_held_back_its_own_stream():
    history, found = judged(borrowing_plan())

    start = min(time for time, one in history if isinstance(one, ev.Bound) and one.pod.startswith("large"))
    assert (7200 < start < 8000, found) == (True, [])


def test_a_borrowing_gang_that_its_own_stream_starves_is_found(monkeypatch):
    monkeypatch.setattr(reservation_holds, "_awaits_own_queue", lambda *_: False)

    assert "large waits while small jobs keep passing it" in str(judged(borrowing_plan())[1])


def test_a_hold_back_beside_the_work_of_another_queue_is_found(monkeypatch):
    plan = borrowing_plan(Wish("other", "Pod", "b", "train", run_time=20_000))
    assert judged(plan)[1] == []

    monkeypatch.setattr(reservation_holds, "_awaits_own_queue", lambda *_: True)

    assert "waits within its quota" in str(judged(plan)[1])
