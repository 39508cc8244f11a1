"""How long nodes that Karpenter planned may take, one after the other."""

from msgspec.structs import replace

from dra_builders.karpenter import GPU, their_claim
from dra_builders.shorthand import merged
from dra_builders.values import node, quantities
from dra_builders.worlds import node_claim
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, NodeCondition
from dra_scheduling.nodeclaims import Delete, NodeClaimSituation, NodeSlices, Step
from dra_scheduling.nodeclaims.karpenter_nodeclaims import stuck_step
from dra_scheduling.nodeclaims.setup_history import SetupHistory
from dra_scheduling.wire import read_as

START = seconds_of("2026-01-01T00:00:00Z")


def step_of(history: SetupHistory, born: float, now: float, *, works: bool = False, kind: str = "t") -> Step:
    """The step for a machine that a pod waits for. Times are in minutes."""
    since = time_of(START + 60 * born)
    said = their_claim({GPU: "1"}, conditions={"Registered": f"since {since}"}) | {"is": {"type": kind}}
    written = {"metadata": {"creationTimestamp": since, "uid": f"{kind}-{born}"}, "spec": said["spec"]}
    made = node("n", labels={NODE_POOL_LABEL: "theirs"})
    ready = NodeCondition(type="Ready", status="True")
    status = replace(
        made.status, conditions=(ready,), allocatable=quantities({"cpu": "1", "pods": "2", GPU: str(+works)})
    )
    at = NodeClaimSituation(
        claim=read_as(NodeClaim, merged(node_claim("c", said), written)),
        nodes=(replace(made, status=status),),
        slices=NodeSlices(),
        now=time_of(START + 60 * now),
        is_needed=lambda: True,
    )
    return stuck_step(at, history)


def end_of(history: SetupHistory, born: float, kind: str = "t") -> float:
    """Lets a machine without GPUs wait until it is deleted, and returns when that is."""
    end = (seconds_of(step_of(history, born, born, kind=kind).until) - START) / 60
    # The role asks again once it knows that its cache is current.
    assert [type(step_of(history, born, end, kind=kind)) for _ in range(2)] == [Delete, Delete]
    return end


def test_each_failure_in_a_row_doubles_the_time_up_to_six_hours() -> None:
    history, ends = SetupHistory(), [0.0]
    for _ in range(5):
        ends.append(end_of(history, ends[-1]))

    assert ends == [0, 45, 45 + 90, 135 + 180, 315 + 360, 675 + 360]


def test_machines_that_were_launched_together_are_one_failure() -> None:
    history = SetupHistory()

    assert [end_of(history, born) for born in (0, 1, 2, 50)] == [45, 46, 47, 50 + 90]


def test_another_type_keeps_its_time_and_ends_no_row() -> None:
    history = SetupHistory()
    end_of(history, 0)

    assert end_of(history, 50, "u") == 50 + 45
    step_of(history, 100, 101, works=True, kind="u")
    assert end_of(history, 110) == 110 + 90


def test_only_a_node_that_came_up_after_the_failure_ends_the_row() -> None:
    history = SetupHistory()
    end_of(history, 10)

    step_of(history, 0, 60, works=True)
    assert end_of(history, 60) == 60 + 90
    step_of(history, 150, 151, works=True)
    assert end_of(history, 160) == 160 + 45


def test_a_node_that_has_worked_without_being_initialized_gets_its_time_anew() -> None:
    history = SetupHistory()
    step_of(history, 0, 1, works=True)

    assert {step_of(history, 0, now).until for now in (600, 640)} == {time_of(START + 60 * 645)}
    assert isinstance(step_of(history, 0, 645), Delete)
