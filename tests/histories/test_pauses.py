"""A small history with a pause and a drain holds, and planted faults break it."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.charges.paused_queues import PausedQueues
from dra_scheduling.cycle.evictions.drained_queues import QueueDrains


def paused(kind: str) -> Plan:
    hold, drain, resume = (
        Step(time, "edit", "a", fields=(("stop_policy", policy),))
        for time, policy in ((50, ev.HOLD), (600, ev.DRAIN), (900, "None"))
    )
    old = Wish("old", kind, "a", size=2, is_staged=True, ignores_disruptions=True, restarts=3)
    steps = Step(1, "submit", "old"), hold, Step(60, "submit", "new"), Step(70, "delete", "old", 1), drain, resume
    return Plan((ev.NodeSet("n0", 8),), (ev.QueueSet("a", 8),), (old, old._replace(name="new")), steps)


@pytest.mark.parametrize("kind", ["Deployment", "Job", "Gang", "LWS", "Ray", "RayService", "JobSet", "Spark"])
def test_a_held_workload_gets_back_all_pods_that_it_had(kind: str) -> None:
    history, found = judged(paused(kind))
    before = sum(isinstance(one, ev.Bound) for time, one in history if time < 50)

    assert found == []
    assert [one.reason for _, one in history if isinstance(one, ev.Evicted)] == [ev.DRAINED] * before != []


@pytest.mark.parametrize(("owner", "name"), [(PausedQueues, "was_waiting"), (QueueDrains, "_request")])
def test_the_checker_sees_a_queue_that_is_not_held_or_not_drained(monkeypatch, owner: type, name: str) -> None:
    monkeypatch.setattr(owner, name, lambda *_: None)

    assert [one.invariant for one in judged(paused("Deployment"))[1]] == ["pause"]
