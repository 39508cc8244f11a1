"""The annotations that say why a NodeClaim is to go, and link it with its replacement."""

from msgspec.structs import replace

from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import CORDON_TAINT, Node

DISRUPTION = "dra-scheduler.dev/disruption"
"""On a NodeClaim that is to go, until it is deleted or the decision is given up: why, since when, and what comes."""
CLOSED = "dra-scheduler.dev/closed"
"""On an expired or drifted NodeClaim whose node takes no new pods and waits for its jobs: why, and since when."""
UNFIT = "dra-scheduler.dev/unfit"
"""On a NodeClaim whose empty node is of no use to a pod, which gets no other meanwhile: an `UnfitMark`."""
REPLACES = "dra-scheduler.dev/replaces"
"""On a NodeClaim that stands in for others: what it was decided for, with their names."""
OVER_LIMITS = "dra-scheduler.dev/over-limits"
"""On a replacement that takes its NodePool over its limits."""
CORDONED = "cordoned"
"""Its value on the node, while that is cordoned for this reason. Karpenter would copy the NodeClaim's value there."""


def is_to_go(claim: NodeClaim) -> bool:
    """Whether it is decided that the NodeClaim goes, or being done."""
    return claim.metadata.is_deleting or DISRUPTION in claim.metadata.annotations


def is_replacement(claim: NodeClaim) -> bool:
    """Whether the NodeClaim was made for pods that have other nodes still."""
    return REPLACES in claim.metadata.annotations


def is_cordoned_by_us(node: Node) -> bool:
    """Whether the node is a replacement that has been kept from all schedulers since its registration."""
    return node.metadata.annotations.get(OVER_LIMITS) == CORDONED


def without_our_cordon(node: Node) -> Node:
    """Return the node as scheduling is to see it. A hold stands for that cordon, and lets the moving pods pass."""
    if not is_cordoned_by_us(node):
        return node
    taints = tuple(one for one in node.spec.taints if one.key != CORDON_TAINT)
    return replace(node, spec=replace(node.spec, unschedulable=False, taints=taints))
