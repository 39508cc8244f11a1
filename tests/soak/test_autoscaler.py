"""Beside Cluster Autoscaler: small plans hold, and planted faults do not."""

import pytest

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import Step, Wish
from dra_soak.plans import FIRST_AUTOSCALED, NodeGroup, SoakPlan
from dra_soak.planted import PLANTED
from dra_soak.play import play

# Three gangs take turns while nothing is on sale. Then two nodes come, a minute apart.
GANGS = tuple(Wish(f"gang{index}", "Gang", "q", gpus=4, size=2) for index in range(3))
SHORTAGE = SoakPlan(
    FIRST_AUTOSCALED,
    (NodeSet("n0", 2, has_dra=True),),
    (QueueSet("q", 8, limit=8),),
    GANGS,
    (
        *(Step(time, verb, one.name) for time, verb in ((5, "submit"), (500, "cancel")) for one in GANGS),
        Step(560, "cordon", "n0"),
    ),
    settings=(("DRA_LEASE_SECONDS", "90"), ("DRA_AUTOSCALER_TURN_SECONDS", "100")),
    node_group=NodeGroup(most=6, boot_seconds=120, unneeded_seconds=20, sold_out_until=250),
)


def test_after_a_shortage_only_the_nodes_within_the_limit_are_bought_and_they_go_again() -> None:
    outcome = play(SHORTAGE)

    assert outcome.violation is None
    assert [outcome.counts[one] for one in ("autoscaler: nodes added", "binds", "autoscaler: nodes removed")] == [2] * 3


@pytest.mark.parametrize(
    ("plant", "text"), [("endless-turn", "more than its limit"), ("no-marks", "lacks"), ("kept-marks", "stays marked")]
)
def test_a_planted_fault_breaks_an_invariant(plant: str, text: str) -> None:
    with PLANTED[plant].patched():
        assert text in play(SHORTAGE).violation.text
