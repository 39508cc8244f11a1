"""What one pod takes, derived from the pod, its plan and its BindRequests."""

import msgspec

from dra_scheduling.model.crds.bindrequests import (
    BindRequest,
    ExtendedResourceClaimAllocation,
    ResourceClaimAllocation,
    VolumeBinding,
)
from dra_scheduling.model.pods import ContainerExtendedResourceRequest, Pod, claim_key
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.claim_book import Intent
from dra_scheduling.state.node_state import PodCharge, charge_of
from dra_scheduling.state.planned_placements import PlannedPlacement

SPECIAL_ENTRY = "<extended-resources>"


class Commitment(msgspec.Struct, frozen=True, gc=False):
    """What one pod takes: room on a node, devices through the claims that get them, and volumes."""

    pod_uid: str
    node: str
    charge: PodCharge
    intents: tuple[Intent, ...]
    volumes: tuple[VolumeBinding, ...]
    is_nominated: bool = False


def derive_commitment(pod: Pod, plan: PlannedPlacement | None, requests: list[BindRequest]) -> Commitment | None:
    """Return what the pod takes with this plan and these living BindRequests, None if it has no node."""
    node = pod.spec.node_name
    intents: tuple[Intent, ...] = ()
    volumes: tuple[VolumeBinding, ...] = ()
    of_claims = pod.status.node_allocatable_resource_claim_statuses if node else ()
    # A decision for the pod's node knows better than the status, which may be left over from an earlier attempt.
    status = pod.status.extended_resource_claim_status
    mappings = () if status is None else status.request_mappings
    if requests and node in {"", requests[0].spec.selected_node}:
        mappings = _mappings(requests[0].spec.extended_resource_claim_allocation)
    if plan is not None and plan.promise is not None:
        if not node and not requests:
            return _nominated(pod, plan.assignment)
    elif plan is not None:
        of_claims = of_claims or plan.assignment.of_node
        node = node or plan.assignment.node
        mappings = _mappings(plan.assignment.extended) if node == plan.assignment.node else mappings
        intents = _intents(pod, plan.assignment.claims, plan.assignment.extended)
        volumes = plan.assignment.volumes
        requests = requests and [request for request in requests if request.key != pod.key]
    for request in requests:
        spec = request.spec
        node = node or spec.selected_node
        of_claims = of_claims or spec.node_allocatable_resource_claim_statuses
        volumes += spec.volume_bindings
        said = _intents(pod, spec.resource_claim_allocations, spec.extended_resource_claim_allocation)
        intents += tuple(_told_apart(intent, request) for intent in said) if intents else said
    return Commitment(pod.metadata.uid, node, charge_of(pod, of_claims, mappings), intents, volumes) if node else None


def _nominated(pod: Pod, assignment: Assignment) -> Commitment:
    intents = tuple(one._replace(is_promised=True) for one in _intents(pod, assignment.claims, assignment.extended))
    # What serves its extended resources is decided when it is placed.
    charge = msgspec.structs.replace(charge_of(pod, assignment.of_node), from_plugin=())
    return Commitment(pod.metadata.uid, assignment.node, charge, intents, assignment.volumes, is_nominated=True)


def _mappings(extended: ExtendedResourceClaimAllocation | None) -> tuple[ContainerExtendedResourceRequest, ...]:
    return () if extended is None else extended.container_mappings


def _intents(
    pod: Pod, claims: tuple[ResourceClaimAllocation, ...], extended: ExtendedResourceClaimAllocation | None
) -> tuple[Intent, ...]:
    intents = [
        Intent(entry.name, key, entry.allocation, entry.claim_uid)
        for entry in claims
        if (key := claim_key(pod, entry.name)) is not None
    ]
    if extended is not None:
        intents.append(Intent(SPECIAL_ENTRY, None, extended.allocation, special=extended))
    return tuple(intents)


def _told_apart(intent: Intent, request: BindRequest) -> Intent:
    return intent._replace(entry=f"{intent.entry} of {request.metadata.name}")
