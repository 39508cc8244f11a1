"""The pod that a controller creates in place of an evicted one, and its claims. They exist only in trials."""

from msgspec.structs import replace

from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod, PodStatus

SUFFIX = " recreated"


def successor_of(pod: Pod) -> Pod:
    """Return a pending pod with the same name and spec, and another UID."""
    return Pod(
        replace(pod.metadata, uid=pod.metadata.uid + SUFFIX, deletion_timestamp=""),
        replace(pod.spec, node_name=""),
        PodStatus(resource_claim_statuses=pod.status.resource_claim_statuses),
    )


def claim_for_successor(claim: ResourceClaim, pod: Pod) -> ResourceClaim | None:
    """Return the claim as it is made for the pod's successor; None if it was not made for the pod."""
    metadata = owned_by_successor(claim.metadata, pod)
    return None if metadata is None else ResourceClaim(metadata=metadata, spec=claim.spec)


def owned_by_successor(metadata: ObjectMeta, pod: Pod) -> ObjectMeta | None:
    """Return the metadata with the pod's successor as its owner; None if the pod does not own the object."""
    owner = metadata.controller
    if owner is None or owner.uid != pod.metadata.uid:
        return None
    return replace(metadata, owner_references=(replace(owner, uid=owner.uid + SUFFIX),))
