"""A job that fits its quota holds back later ones of its queue after two hours, and no sooner."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish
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
