"""A pod whose volumes could not be bound tries other nodes."""

import pytest
from msgspec.structs import replace

from dra_builders.values import node, pod
from dra_loop.loop import Loop
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.cycle.pending.scheduling_queue import LONGEST_BACKOFF
from dra_scheduling.instancetypes import ZONE_LABEL
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequestStatus, VolumeBinding
from dra_scheduling.state.assignments import Assignment

DATA = (VolumeBinding(claim_name="data"),)


def fail_next_bind(core: Loop, volumes: tuple[VolumeBinding, ...], number: int) -> str:
    core.now += LONGEST_BACKOFF
    (outcome,) = core.scheduler.decide(core.now).outcomes
    assert isinstance(outcome, Assignment)
    request = bind_request(replace(outcome, volumes=volumes))
    request = replace(request, metadata=replace(request.metadata, uid="request", generation=number))
    core.put(request, replace(request, status=BindRequestStatus(phase=FAILED, failed_attempts=1)))
    return outcome.node


@pytest.mark.parametrize(
    ("nodes", "volumes", "tried"),
    [
        pytest.param("a1 a2 a3", DATA, "a1 a2 a3 a1 a2", id="nodes take turns"),
        pytest.param("a1 a2 a3 b1 b2", DATA, "a1 b1 a2 b2 a3 a1", id="zones take turns"),
        pytest.param("a1", DATA, "a1 a1", id="the only node is tried again"),
        pytest.param("a1 a2", (), "a1 a1", id="a bind without volumes says nothing about its node"),
    ],
)
def test_the_order_of_nodes_after_failures(nodes: str, volumes: tuple[VolumeBinding, ...], tried: str) -> None:
    core = Loop(now=0.0)
    core.put(*(node(name, labels={ZONE_LABEL: name[0]}) for name in nodes.split()), pod("p"))
    expected = tried.split()

    assert [fail_next_bind(core, volumes, number + 1) for number in range(len(expected))] == expected


def test_a_failed_node_may_be_gone() -> None:
    core = Loop(now=0.0)
    core.put(node("a1"), node("a2"), pod("p"))
    core.remove(node(fail_next_bind(core, DATA, 1)))

    assert fail_next_bind(core, DATA, 2) == "a2"
