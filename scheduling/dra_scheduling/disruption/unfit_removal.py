"""Removes the empty nodes that the role `nodeclaims` has given up, also Karpenter's, and also with disruption off.

A node is closed first, and goes once no pod is on its way to it. It needs no replacement, and no pod has to move.
"""

from collections.abc import Iterator

from dra_scheduling.basics.times import time_of
from dra_scheduling.disruption.candidates import is_being_bound_to
from dra_scheduling.disruption.steps import AbandonDecision, Close, Remove, Reopen, Step
from dra_scheduling.disruption.view import DisruptionView
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, has_taint
from dra_scheduling.nodeclaims.decision_annotations import PAUSE_SECONDS, DecisionRecord, handover_of
from dra_scheduling.nodeclaims.handover import is_closed_by_scheduler, reason_to_stay


def removal_steps(view: DisruptionView, now: float) -> Iterator[Step]:
    """Yield what is to be written about such nodes."""
    for name, record in view.cache.of_node.each(_if_handed_over, view).items():
        claim = view.cluster.inventory.claims[name]
        # A node that is not seen may be another shard's, with pods that are not seen either. The role sees them all,
        # and ends that wait itself.
        if (state := view.cluster.nodes.get(claim.status.node_name)) is None:
            continue
        node = state.node
        if why := reason_to_stay(claim, node, (pod for pod in view.pods_on(node.name) if pod.spec.node_name)):
            # Nothing would open it afterwards if disruption is off.
            if is_closed_by_scheduler(claim, node):
                yield Reopen(node=node.name, uid=node.metadata.uid)
            yield AbandonDecision(claim=claim, retry_after=time_of(now + PAUSE_SECONDS), notice=why)
        elif not has_taint(node, DISRUPTED_TAINT):
            yield Close(node=node.name, uid=node.metadata.uid)
        elif not (is_being_bound_to(view, node.name) or view.awaits_slices(node.name)):
            yield Remove(claim=claim, reason=record.reason, notice=record.message)


def _if_handed_over(_: DisruptionView, claim: NodeClaim) -> DecisionRecord | None:
    return handover_of(claim)
