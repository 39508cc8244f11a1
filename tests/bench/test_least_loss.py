"""The table of lost work; `make bench ONLY=least-loss` plays more worlds."""

from dra_bench import least_loss
from dra_bench.least_loss import Reclaim
from dra_guarantee.judge import judge
from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.checker.promise.wrongful import Loss
from dra_histories.plans import Plan, Step, Wish


def test_a_row_has_the_median_the_95th_percentile_and_the_ratio_of_the_sums():
    losses = [*[Loss(1, 10, 10)] * 9, Loss(16, 90, 30, passed_on=45)]

    rows = least_loss.table([Reclaim(0, one) for one in losses]).rows

    assert rows[0] == ("all", "10", "90", "1.00", "3.00", "1.50", "25")
    assert rows[2] == ("for a gang of 8 to 16", "1", "0", "3.00", "3.00", "3.00", "50")


def test_no_reclaim_loses_less_than_the_least():
    found = least_loss.measure(print, 4)

    assert found
    assert all(one.loss.least <= one.loss.ours for one in found)


def test_a_reclaim_also_loses_the_work_that_its_victim_preempts_when_it_comes_back():
    steps = {"old": 0, "kept": 0, "young": 9 * 3600, "new": 10 * 3600}
    wishes = (
        Wish("old", "Job", "b", "low", gpus=4, places=(("n0", 0),)),
        Wish("kept", "Job", "c", gpus=4, places=(("n0", 4),)),
        Wish("young", "Job", "b", "high", gpus=4, places=(("n1", 0),)),
        Wish("new", "Pod", "a", gpus=8),
    )
    nodes, queues = (NodeSet("n0", 8), NodeSet("n1", 8)), (QueueSet("a", 8), QueueSet("b", 4), QueueSet("c", 4))
    plan, losses = Plan(nodes, queues, wishes, tuple(Step(at, "submit", name) for name, at in steps.items())), []

    judge(plan, losses=losses)

    # GPU hours, with half an hour for each restart.
    assert [[round(one / 3600) for one in loss[1:]] for loss in losses] == [[6 + 42, 6, 42]]
