"""What the nodes of an InstanceType really offer, where one came with less than the type promises.

Plans count on the most that any of them has had since, so one faulty machine does not shrink a type that has others.
An edit of the type starts afresh. Extended resources are left out: a device plugin lowers them when a device fails.
"""

from dra_scheduling.basics.resources import CPU, PODS
from dra_scheduling.instancetypes import Expanded
from dra_scheduling.model.crds.instancetypes import InstanceType, ObservedRoom
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.conditions import INITIALIZED, is_own

RESOURCES = (CPU, "memory", "ephemeral-storage", PODS)


def observed_with(instance_type: InstanceType, expanded: Expanded, claim: NodeClaim, node: Node) -> ObservedRoom | None:
    """Return the type's `status.observed` with this node of it, None if that stays as it is."""
    if claim.metadata.is_deleting or not claim.holds(INITIALIZED):
        return None
    known, news = instance_type.observed_allocatable, {}
    for name in RESOURCES:
        promised, has = expanded.offered.get(name), node.status.allocatable.get(name)
        if promised is None or has is None or has.is_zero():
            continue
        # After an edit, the type may stand for another machine than the one that was launched.
        if is_own(claim) and claim.status.allocatable.get(name, promised) != promised:
            continue
        if known[name] < min(has, promised) if name in known else has < promised:
            news[name] = min(has, promised)
    return ObservedRoom(generation=instance_type.metadata.generation, allocatable=known | news) if news else None
