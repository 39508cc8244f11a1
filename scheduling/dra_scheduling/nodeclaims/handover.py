"""An empty node that was given up waits for the scheduler to remove it. This is the end of that wait.

Only the scheduler knows which pods are on their way to a node. But none may run, or NodeClaim and node may be in
different shards, so that none sees both. The role `nodeclaims` sees all nodes and pods, and makes up with time for what
it does not know: it closes the node, and waits until every bind that was decided before has ended.
"""

from collections.abc import Iterable

from msgspec.structs import replace

from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.nodeclaims.conditions import (
    DISRUPTED_TAINT,
    DISRUPTION_REASON,
    UNFIT_TAINT,
    has_taint,
    is_own,
)
from dra_scheduling.nodeclaims.decision_annotations import DISRUPTION_GIVEN_UP, DecisionRecord, handover_of
from dra_scheduling.nodeclaims.karpenter_nodeclaims import REBOOTING
from dra_scheduling.nodeclaims.kept_nodes import is_kept
from dra_scheduling.nodeclaims.lifecycle import NodeClaimSituation, SetupDeadline
from dra_scheduling.nodeclaims.running_jobs import is_emptied
from dra_scheduling.nodeclaims.steps import ChangeNode, Delete, Notice, Step, TakeBack, Wait
from dra_scheduling.waits import BIND_WAITS, WaitKind

USED_AGAIN = "there are pods on it again"


def reason_to_stay(claim: NodeClaim, node: Node, bound: Iterable[Pod]) -> str:
    """Return in words why a node that was given up is not removed after all, empty if it is."""
    if is_kept(claim, node):
        return "somebody has asked that it stays"
    return "" if is_emptied(bound) else USED_AGAIN


def is_closed_by_scheduler(claim: NodeClaim, node: Node) -> bool:
    """Whether the node has the scheduler's taint. Karpenter sets the same, and then says why on its NodeClaim."""
    is_karpenters = not is_own(claim) and (claim.holds(DISRUPTION_REASON) or claim.holds(REBOOTING))
    return has_taint(node, DISRUPTED_TAINT) and not is_karpenters


def removal_deadline(record: DecisionRecord) -> SetupDeadline:
    """Return until when the removal is left to the scheduler."""
    return SetupDeadline(seconds_of(record.since) + WaitKind.REMOVAL.seconds, WaitKind.REMOVAL.seconds)


def handover_step(at: NodeClaimSituation) -> Step:
    """Return what is to be done for a NodeClaim that was handed over, or for what is left of that on its node."""
    node = next((node for node in at.nodes if node.name == at.claim.status.node_name), None)
    if node is None or at.claim.metadata.is_deleting:
        return Wait()
    if (record := handover_of(at.claim)) is None:
        is_left = has_taint(node, UNFIT_TAINT)
        return ChangeNode(name=node.name, uid=node.metadata.uid, removed=(UNFIT_TAINT,)) if is_left else Wait()
    deadline = removal_deadline(record)
    if not at.is_over(deadline.time):
        return Wait(until=time_of(deadline.time))
    if not (why := reason_to_stay(at.claim, node, at.pods())):
        return _removal(at, node, record)
    if is_closed_by_scheduler(at.claim, node):
        return ChangeNode(name=node.name, uid=node.metadata.uid, removed=(DISRUPTED_TAINT,))
    return TakeBack(notices=(Notice(reason=DISRUPTION_GIVEN_UP, message=f"Node stays after all: {why}"),))


def _removal(at: NodeClaimSituation, node: Node, record: DecisionRecord) -> Step:
    # Not the scheduler's taint: Karpenter takes that off its nodes again, and it has no age.
    closed_at = next((taint.time_added for taint in node.spec.taints if taint.key == UNFIT_TAINT.key), "")
    if not closed_at:
        notice = removal_deadline(record).notice(WaitKind.REMOVAL, f"no scheduler has removed node {node.name}")
        taint = replace(UNFIT_TAINT, time_added=at.now)
        return ChangeNode(name=node.name, uid=node.metadata.uid, added=(taint,), removed=(taint,), notices=(notice,))
    end = seconds_of(closed_at) + len(BIND_WAITS) * at.deadlines.binding
    if not at.is_over(end):
        return at.next_review.then(Wait(until=time_of(end)))
    message = f"Node is deleted ({record.reason}): {record.message}"
    return Delete(notices=(Notice(reason="Disrupted", message=message, is_warning=False),))
