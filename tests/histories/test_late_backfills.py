"""A job that backfills and outlives its estimate yields, and both judges know when that is right."""

import pytest

from dra_guarantee.judge import findings
from dra_histories.checker import events as ev
from dra_histories.checker.invariants import violations
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish

WISHES = (
    Wish("old", "Pod", "a", gpus=2, run_time=1500, declared=1500),
    Wish("large", "Gang", "a", gpus=2, size=2, run_time=600),
    Wish("late", "Pod", "a", run_time=9000, declared=300),
)
QUEUES = (ev.QueueSet("a", 0),)


def played(queues=QUEUES, *more):
    steps = Step(0, "submit", "old"), Step(10, "submit", "large"), Step(1000, "submit", "late"), *more
    wishes = WISHES if queues else tuple(one._replace(queue="") for one in WISHES)
    return judged(Plan((ev.NodeSet("n0", 4),), queues, wishes, steps))


@pytest.mark.parametrize("queues", [QUEUES, ()])
@pytest.mark.parametrize("more", [(), (Step(1400, "restart", "", 20),)])
def test_it_goes_when_the_job_that_it_delays_can_start(queues, more):
    history, found = played(queues, *more)

    assert found == []
    assert [(time, one.pod, one.reason) for time, one in history if isinstance(one, ev.Evicted)] == [
        (1500, "late", ev.OVERRUN)
    ]


def within_its_estimate(event):
    return event._replace(declared=900) if isinstance(event, ev.Submitted) and event.workload == "late" else event


def without_a_reservation(event):
    return ev.Held() if isinstance(event, ev.Held) else event


@pytest.mark.parametrize("forged", [within_its_estimate, without_a_reservation])
def test_both_judges_refuse_that_eviction_otherwise(forged):
    history = [(time, forged(event)) for time, event in played()[0]]

    assert "right" in {one.invariant for one in violations(history)}
    assert "protected" in {one.invariant for one in findings(history)}
