"""The checker knows how long a job above its quota spares costly victims."""

import pytest
from msgspec.structs import replace

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cycle.evictions import preempt
from dra_scheduling.victims import reclaim_delay

PLAN = Plan(
    (ev.NodeSet("n0", 4), ev.NodeSet("n1", 4)),
    (ev.QueueSet("a", 0), ev.QueueSet("b", 0)),
    (Wish("large", "Deployment", "b", size=8, serves_label="false"), Wish("small", "Pod", "a")),
    (Step(0, "submit", "large"), Step(14400, "submit", "small"), Step(15300, "restart"), Step(16800, "restart")),
    reclaim_delay=1800.0,
)
WITHIN_QUOTA = PLAN._replace(queues=(ev.QueueSet("a", 4), ev.QueueSet("b", 4)))
OF_SERVICE = PLAN._replace(wishes=(PLAN.wishes[0]._replace(serves_label=""), PLAN.wishes[1]))


@pytest.mark.parametrize(
    ("plan", "waits"),
    [(PLAN, 1800), (WITHIN_QUOTA, 0), (OF_SERVICE, 0)],
    ids=["above", "within", "replicas lose little"],
)
def test_only_a_job_above_its_quota_is_delayed(plan, waits):
    history, found = judged(plan)

    assert found == []
    assert next(time for time, one in history if isinstance(one, ev.Evicted)) == pytest.approx(14400 + waits, abs=5)


def test_a_delay_within_the_quota_is_found(monkeypatch):
    for module in (reclaim_delay, preempt):
        monkeypatch.setattr(
            module, "delay_end", lambda _cluster, job, *_: seconds_of(job.pods[0].metadata.creation_timestamp) + 1800
        )

    assert {one.invariant for one in judged(WITHIN_QUOTA)[1]} >= {"promise", "invert"}


@pytest.mark.parametrize(
    ("shift", "fault"), [(-900, "has not waited for free room"), (900, "waits within its fair share")]
)
def test_a_shorter_or_longer_delay_is_found(monkeypatch, shift, fault):
    right = reclaim_delay.delay_end

    def wrong(cluster, preemptor, settings, *now):
        seconds = settings.reclaim_delay_seconds and settings.reclaim_delay_seconds + shift
        return right(cluster, preemptor, replace(settings, reclaim_delay_seconds=seconds), *now)

    for module in (reclaim_delay, preempt):
        monkeypatch.setattr(module, "delay_end", wrong)
    assert fault in str(judged(PLAN)[1])
