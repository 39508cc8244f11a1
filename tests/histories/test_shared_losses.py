"""Histories in which a borrower must spare a gang, and in which a service shares the loss of a node."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish

NODES = ev.NodeSet("n0", 4), ev.NodeSet("n1", 4)
BORROWER = Plan(
    NODES,
    (ev.QueueSet("a", 4), ev.QueueSet("b", 0)),
    (Wish("train", "Gang", "a", gpus=4, size=2), Wish("small", "Pod", "b")),
    (Step(0, "submit", "train"), Step(600, "submit", "small"), Step(1800, "restart")),
)
DRAIN = Plan(
    NODES,
    (ev.QueueSet("a", 4), ev.QueueSet("b", 4)),
    (Wish("train", "Job", "a", gpus=2, size=2, ignores_disruptions=True), Wish("chat", "Deployment", "b")),
    (Step(0, "drain", "n1"), Step(10, "submit", "train"), Step(600, "submit", "chat"), Step(1800, "restart")),
)
OF_A_GANG = DRAIN._replace(wishes=(DRAIN.wishes[0]._replace(kind="Gang"), DRAIN.wishes[1]))
WITH_POOL = DRAIN._replace(machines=1)


@pytest.mark.parametrize(
    ("plan", "victims"),
    [(BORROWER, 0), (DRAIN, 1), (OF_A_GANG, 0), (WITH_POOL, 0)],
    ids=["borrower", "drain", "a gang", "a new node"],
)
def test_all_invariants_hold(plan, victims):
    history, found = judged(plan)

    assert found == []
    assert sum(isinstance(one, ev.Evicted) for _, one in history) == victims
