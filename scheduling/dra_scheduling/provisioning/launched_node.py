"""The Node that the machine of a NodeClaim comes up as, where no real kubelet registers it."""

from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import INITIALIZED_LABEL, REGISTERED_LABEL, Node, NodeSpec, NodeStatus
from dra_scheduling.nodeclaims.conditions import UNREGISTERED_TAINT
from dra_scheduling.provisioning.hosts.labels import with_aliases


def launched_node(
    claim: NodeClaim, labels: dict[str, str], provider_id: str, declared: tuple[str, ...], *, is_initialized: bool
) -> Node:
    """Return the node as it registers, or as it is once it is initialized. It has no conditions yet."""
    labels, taints, has = with_aliases(labels), claim.spec.taints, claim.status
    if is_initialized:
        labels |= {REGISTERED_LABEL: "true", INITIALIZED_LABEL: "true"}
    else:
        taints = tuple(dict.fromkeys((*taints, *claim.spec.startup_taints, UNREGISTERED_TAINT)))
    status = NodeStatus(allocatable=has.allocatable, capacity=has.capacity, declared_features=declared)
    return Node(ObjectMeta(name=claim.name, labels=labels), NodeSpec(taints=taints, provider_id=provider_id), status)
