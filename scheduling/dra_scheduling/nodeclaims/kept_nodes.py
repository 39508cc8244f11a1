"""Which nodes somebody wants to stay, so that they are neither disrupted nor given up for a fault."""

from dra_scheduling.inventory.delegation import is_delegated
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.conditions import DO_NOT_DISRUPT, DO_NOT_REPAIR, GIVEN_UP, is_own
from dra_scheduling.nodeclaims.node_marks import marks_for_holds


def is_protected(claim: NodeClaim, node: Node | None) -> bool:
    """Whether either says of itself that it is not to be disrupted. The mark for a hold is meant for others."""
    every = (value.metadata.annotations for value in (claim, node) if value is not None)
    return any(notes.get(DO_NOT_DISRUPT) == "true" and DO_NOT_DISRUPT not in marks_for_holds(notes) for notes in every)


def is_kept(claim: NodeClaim, node: Node) -> bool:
    """Whether the node may not be given up, whatever its fault."""
    if is_own(claim):
        return is_protected(claim, node)
    if is_delegated(claim):
        # There, the annotation is ours.
        return False
    # Karpenter planned it. Somebody may be examining a cordoned one, and an initialized one's taint may be deliberate.
    wishes = (DO_NOT_REPAIR,) if node.is_being_set_up else (DO_NOT_REPAIR, DO_NOT_DISRUPT)
    is_wished = any(value.metadata.annotations.get(wish) == "true" for value in (claim, node) for wish in wishes)
    return is_wished or (node.spec.unschedulable and GIVEN_UP not in node.metadata.annotations)
