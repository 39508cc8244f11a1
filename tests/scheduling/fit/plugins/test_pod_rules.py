import msgspec

from dra_builders.values import pod
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.blocked.checks import gate_refusal
from dra_scheduling.model.pods import PodSchedulingGate, PodSpec


def test_a_gated_pod_waits_for_its_gates() -> None:
    gates = (PodSchedulingGate(name="example.com/quota"), PodSchedulingGate(name="example.com/data"))
    refusal = gate_refusal(msgspec.structs.replace(pod("p"), spec=PodSpec(scheduling_gates=gates)))

    assert refusal is not None
    assert refusal.message == "waiting for scheduling gates: example.com/quota, example.com/data"
    assert refusal.wake == ClusterEvent.POD


def test_a_pod_without_gates_waits_for_none() -> None:
    assert gate_refusal(pod("p")) is None
