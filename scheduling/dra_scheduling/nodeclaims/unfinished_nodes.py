"""Finishes the initialization of Karpenter's nodes whose extended resource is served by DRA, once they are empty.

Karpenter never removes a node that is not initialized. Finished earlier, the node would seem to lack the resource:
Karpenter would launch another one for its pending pods, or try to replace it.
"""

from collections.abc import Iterable

from msgspec.structs import replace

from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster.served_nodes import awaited_resources
from dra_scheduling.model.conditions import Condition, with_condition
from dra_scheduling.model.pods import INITIALIZED_LABEL, Pod
from dra_scheduling.nodeclaims.conditions_and_steps import INITIALIZED, ChangeNode, ChangeStatus, Notice, Step, Wait
from dra_scheduling.nodeclaims.initialization_gate import gate_reason
from dra_scheduling.nodeclaims.lifecycle import Deadlines, NodeClaimSituation, gate_begins
from dra_scheduling.nodeclaims.termination import is_tied_to_node

SERVED_BY_DRA = "ServedByDRA"


def finishing_step(at: NodeClaimSituation, pods: Iterable[Pod], *, was_used: bool) -> Step | None:
    """Return the next write for such a node, None for any other. `pods` are those on it.

    `was_used` says that a pod has had the resource on it. Otherwise a device plugin may still come, or the rest of a
    gang, so the node is left as it is until the gate's deadline.
    """
    claim, node = at.claim, at.nodes[0]
    said = claim.condition(INITIALIZED)
    if said is not None and said.reason == SERVED_BY_DRA and node.is_being_set_up:
        return ChangeNode(name=node.name, uid=node.metadata.uid, labels={INITIALIZED_LABEL: "true"})
    awaited = awaited_resources(claim, node)
    if not awaited or not all(pod.is_finished or is_tied_to_node(pod) for pod in pods):
        return None
    if not was_used:
        if all(gate_reason((driver,), node.name, at.slices) for driver in at.slices.drivers(node.name)):
            return None
        deadline = gate_begins(claim, node) + (at.deadlines.gate or Deadlines().gate)
        if not at.is_over(deadline):
            return Wait(until=time_of(deadline))
    message = f"node {node.name} is empty, and has DRA devices instead of {', '.join(awaited)} in allocatable"
    done = Condition(
        type=INITIALIZED, status="True", reason=SERVED_BY_DRA, message=message, last_transition_time=at.now
    )
    return ChangeStatus(
        status=replace(claim.status, conditions=with_condition(claim.status.conditions, done)),
        notices=(Notice(reason=SERVED_BY_DRA, message=message, is_warning=False),),
    )
