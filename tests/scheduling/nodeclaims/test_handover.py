"""An empty node that was given up: how many go for a pod, and how they go if no scheduler removes them."""

import pytest
from msgspec.structs import replace

from dra_cases.fleet import NOW, Fleet
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.inventory.replacements import DISRUPTION
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.nodeclaims import (
    ChangeNode,
    Deadlines,
    Delete,
    HandOver,
    NodeClaimSituation,
    NodeSlices,
    TakeBack,
    Wait,
)
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, UNFIT_TAINT
from dra_scheduling.nodeclaims.decision_annotations import OF_NO_USE, DecisionRecord
from dra_scheduling.nodeclaims.handover import handover_step
from dra_scheduling.nodeclaims.leftover_marks import unmarking_patch
from dra_scheduling.provisioning.karpenter_faults import FaultyNodes

GIVEN_UP = {DISRUPTION: DecisionRecord(reason=OF_NO_USE, message="broken", since=NOW, node_claims=("claim-a",)).text}
BROKEN = {"key": "example.com/broken", "effect": "NoSchedule"}


def after(minutes: float) -> str:
    return time_of(seconds_of(NOW) + 60 * minutes)


def closed(minutes: float) -> dict:
    return {"key": UNFIT_TAINT.key, "effect": "NoSchedule", "timeAdded": after(minutes)}


def situation(fleet: Fleet, node: str, minutes: float) -> NodeClaimSituation:
    claim, state = fleet.claim_of(node), fleet.cluster.nodes[node]
    room = state.node.status.allocatable
    return NodeClaimSituation(
        claim=replace(claim, status=replace(claim.status, allocatable=room, capacity=room)),
        nodes=(state.node,),
        slices=NodeSlices(),
        now=after(minutes),
        pods=lambda: fleet.cluster.placements.pods_on(node),
    )


def handed_over(*taints: dict, notes: dict = GIVEN_UP) -> Fleet:
    fleet = Fleet()
    fleet.node("a", notes=notes, taints=list(taints))
    return fleet


def test_the_scheduler_has_a_quarter_of_an_hour() -> None:
    assert handover_step(situation(handed_over(), "a", 14)) == Wait(until=after(15))


@pytest.mark.parametrize("taints", [[], [{"key": UNFIT_TAINT.key, "effect": "NoSchedule"}]], ids=["open", "no time"])
@pytest.mark.parametrize("minutes", [15, 600])
def test_however_late_it_is_the_node_is_closed_first(taints: list[dict], minutes: int) -> None:
    step = handover_step(situation(handed_over(*taints), "a", minutes))

    assert step.added == (replace(UNFIT_TAINT, time_added=after(minutes)),)
    assert [(notice.reason, notice.is_for_pods) for notice in step.notices] == [("RemovalTimeout", True)]


@pytest.mark.parametrize(("binding", "end"), [(600, 50), (1200, 80)])
def test_it_goes_once_every_earlier_bind_has_ended(binding: int, end: int) -> None:
    at = replace(situation(handed_over(closed(20)), "a", end - 0.5), deadlines=Deadlines(binding=binding))

    assert handover_step(at) == Wait(until=after(end))
    assert isinstance(handover_step(replace(at, now=after(end))), Delete)


@pytest.mark.parametrize("why", ["running", "just bound", "protected"])
def test_it_stays_for_a_pod_or_a_wish(why: str) -> None:
    fleet = handed_over(closed(15))
    if why == "protected":
        fleet.mark("a", do_not_disrupt="true")
    else:
        fleet.pod("late", "a", phase="Running" if why == "running" else "Pending")

    assert isinstance(handover_step(situation(fleet, "a", 600)), TakeBack)


def test_a_node_that_stays_loses_the_taint_of_a_scheduler_that_has_stopped() -> None:
    fleet = handed_over({"key": DISRUPTED_TAINT.key, "effect": "NoSchedule"})
    fleet.pod("late", "a")

    assert handover_step(situation(fleet, "a", 15)) == ChangeNode(name="a", uid="uid-a", removed=(DISRUPTED_TAINT,))


@pytest.mark.parametrize("notes", [{}, {DISRUPTION: GIVEN_UP[DISRUPTION].replace(OF_NO_USE, "Empty")}])
def test_the_taint_goes_with_the_handover(notes: dict) -> None:
    assert handover_step(situation(handed_over(closed(15), notes=notes), "a", 600)).removed == (UNFIT_TAINT,)
    assert handover_step(situation(handed_over(notes=notes), "a", 600)) == Wait()


def test_the_taint_goes_with_the_operator() -> None:
    node = {"metadata": {"resourceVersion": "1"}, "spec": {"taints": [BROKEN, closed(15)]}}

    assert unmarking_patch(node)["spec"] == {"taints": [BROKEN]}


class FullPool:
    """Three broken nodes of 8 CPUs that Karpenter planned, in a pool at its limit."""

    def __init__(self, *pods: dict) -> None:
        self.fleet, self.faulty = Fleet(), FaultyNodes()
        self.pool = self.fleet.pool("theirs", spec={"limits": {"cpu": "0"}})
        for node in "abc":
            self.fleet.node(node, pool="theirs", group="karpenter.test", taints=[BROKEN])
        for number, said in enumerate(pods):
            self.fleet.pod(f"p{number}", **said)
        self.pods = [self.fleet.cluster.pod(ObjectKey("default", f"p{number}")) for number in range(len(pods))]

    def going(self, minutes: range, nodes: str = "abc") -> set[str]:
        """Review the nodes at these times; return those that are given up."""
        reviews = ((node, situation(self.fleet, node, minute)) for minute in minutes for node in nodes)
        return {node for node, at in reviews if isinstance(self.faulty.step(at, self.pool, self.pods.copy), HandOver)}


@pytest.mark.parametrize(
    ("pods", "gone"),
    [([{}], "a"), ([{"cpu": "3"}] * 2, "a"), ([{"cpu": "3"}] * 3, "ab"), ([{"gpus": 1}] * 2, "ab")],
    ids=str,
)
def test_only_as_many_nodes_of_karpenter_go_as_the_waiting_pods_need(pods: list[dict], gone: str) -> None:
    assert FullPool(*pods).going(range(0, 100, 5)) == set(gone)


def test_a_node_of_karpenter_whose_removal_hangs_is_not_counted_on_for_ever() -> None:
    pool = FullPool({})
    assert pool.going(range(0, 50, 5)) == {"a"}

    assert pool.going(range(50, 105, 5), "bc") == set()
    assert pool.going(range(105, 110, 5), "bc") == {"b"}
