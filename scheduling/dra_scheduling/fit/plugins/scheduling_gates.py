"""Scheduling gates, which keep a pod off every host."""

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.model.pods import Pod


def gate_refusal(pod: Pod) -> Refusal | None:
    """Return what the pod waits for while it has scheduling gates."""
    gates = pod.spec.scheduling_gates
    if not gates:
        return None
    names = ", ".join(gate.name for gate in gates)
    return Refusal(reason="SchedulingGated", message=f"waiting for scheduling gates: {names}", wake=ClusterEvent.POD)
