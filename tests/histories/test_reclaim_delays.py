"""The checker knows how long a job spares costly victims."""

import pytest
from msgspec.structs import replace

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.cycle.evictions import preempt
from dra_scheduling.victims import reclaim_delay

PLAN = Plan(
    (ev.NodeSet("n0", 4), ev.NodeSet("n1", 4)),
    (ev.QueueSet("a", 4), ev.QueueSet("b", 4)),
    (Wish("large", "Gang", "b", gpus=4, size=2), Wish("small", "Pod", "a")),
    (Step(0, "submit", "large"), Step(3600, "submit", "small"), Step(4500, "restart"), Step(6000, "restart")),
)


def test_a_delay_with_a_restart_is_right():
    assert judged(PLAN)[1] == []


@pytest.mark.parametrize(("shift", "fault"), [(-900, "has not waited for free room"), (900, "though it may evict")])
def test_a_shorter_or_longer_delay_is_found(monkeypatch, shift, fault):
    right = reclaim_delay.delay_end

    def wrong(cluster, preemptor, settings, *now):
        seconds = settings.reclaim_delay_seconds and settings.reclaim_delay_seconds + shift
        return right(cluster, preemptor, replace(settings, reclaim_delay_seconds=seconds), *now)

    for module in (reclaim_delay, preempt):
        monkeypatch.setattr(module, "delay_end", wrong)
    assert fault in str(judged(PLAN)[1])
