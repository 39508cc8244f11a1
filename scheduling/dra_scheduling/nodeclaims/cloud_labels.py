"""The labels of a node that cloud and kubelet know better than its NodeClaim, which has them from an InstanceType."""

from dra_scheduling.basics.requirements import REGION_LABEL, ZONE_LABEL
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.cheapest_offering import ARCHITECTURE, OPERATING_SYSTEM
from dra_scheduling.nodeclaims.conditions_and_steps import LABELS_AS_PROMISED

CLOUD_LABELS = (INSTANCE_TYPE_LABEL, ZONE_LABEL, REGION_LABEL, ARCHITECTURE, OPERATING_SYSTEM)


def label_mismatch(claim: NodeClaim, node: Node) -> Condition | None:
    """Return the condition that says where the node is not what was launched, None where it is."""
    promised, there = claim.metadata.labels, node.metadata.labels
    parts = [
        f"{key}={there[key]} instead of {promised[key]}"
        for key in CLOUD_LABELS
        if key in promised and key in there and promised[key] != there[key]
    ]
    if not parts:
        return None
    message = f"node {node.name} has {' and '.join(parts)}: correct the InstanceType, or what its offering launches"
    return Condition(type=LABELS_AS_PROMISED, status="False", reason="LabelsDiffer", message=message)
