"""What must hold before anything is written: the API server protects claims, but never devices."""

from collections.abc import Container, Iterator, Mapping
from contextlib import suppress

from dra_binder.claim_queries import (
    clash,
    classes_of,
    devices_of,
    is_reserved_for,
    is_same_allocation,
    is_same_requests,
)
from dra_binder.device_conflicts import drawn
from dra_binder.outcomes import Foreign, GiveUp, Retry
from dra_binder.plan import Plan, RegularClaim, binding_state, unknown_request
from dra_binder.ports import Ports, Presence, View
from dra_kube.errors import MissingError
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.model.claims import (
    EXTENDED_CLAIM_ANNOTATION,
    MAX_CONSUMERS_PER_CLAIM,
    AllocationResult,
    ResourceClaim,
)
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.metadata.fractions import FRACTION_TYPES, INSTEAD, asks_for_fraction, fraction_problem
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Node, Pod, claim_keys

_Unwritten = list[tuple[ObjectKey | None, AllocationResult]]
"""The allocations that a bind would add, by claim; the special claim has no name yet."""


class Taken(GiveUp, frozen=True):
    """Others have what the plan gives out: `by` are their claims or BindRequests, as the cache shows them."""

    by: tuple[ResourceClaim | BindRequest, ...] = ()


async def left_to_others(ports: Ports, request: BindRequest, pod: Pod, names: frozenset[str]) -> Foreign | None:
    """Return why the request is not for this binder, which serves the schedulers `names`. Raises `ApiError`.

    KAI writes BindRequests of the same kind. Those that only its binder can carry out are left as they are: it may be
    at work on them, and KAI takes a failure as final. The others are carried out like ours.
    """
    scheduler = pod.spec.scheduler_name
    # Only our scheduler sets podUID.
    if scheduler in names or request.spec.pod_uid:
        return None
    if request.spec.received_resource_type in FRACTION_TYPES or asks_for_fraction(pod):
        return Foreign(f"scheduler {scheduler} has given the pod a part of a GPU")
    decided = {binding.claim_name for binding in request.spec.volume_bindings}
    for key in (one.key for one in volume_claims(pod) if one.key.name not in decided):
        with suppress(MissingError):
            if not (await ports.volumes.get_claim(key)).is_bound:
                return Foreign(f"scheduler {scheduler} leaves the volume of claim {key} to its own binder")
    return None


def refusal(
    request: BindRequest,
    plan: Plan,
    claims: Mapping[ObjectKey, ResourceClaim],
    view: View,
    outdated: Container[str] = (),
) -> GiveUp | Retry | None:
    """Return why the plan may not be carried out, whoever decided it, or None.

    `claims` are the regular claims as the server holds them. Allocations that are there already were checked when they
    were written, so only the node has to match. Claims and BindRequests with a UID in `outdated` hold nothing.
    """
    if (fraction := _fraction(request, plan)) is not None:
        return fraction
    node = view.node(plan.node)
    if node is None:
        return Retry(f"node {plan.node} does not exist")
    if (unserved := _unserved(plan, node)) is not None:
        return unserved
    for regular in plan.regular:
        if (refused := unusable(regular, claims[regular.key], plan)) is not None:
            return refused
    for allocation in _allocations(plan, claims):
        selector = allocation.node_selector
        if selector is not None and not view.matches(selector, plan.node):
            devices = ", ".join(str(result.device_id) for result in allocation.devices.results)
            return GiveUp(f"node {plan.node} cannot reach {devices}: the allocation's node selector excludes it")
    unwritten = _unwritten(plan, claims, view)
    return (
        _unpublished(unwritten, plan.node, view)
        or _taken(request, plan, unwritten, view, outdated)
        or _overdrawn(plan, unwritten, view, outdated)
    )


def is_written(plan: Plan, claims: Mapping[ObjectKey, ResourceClaim], view: View) -> bool:
    """Whether all allocations of the plan are in claims already."""
    return not _unwritten(plan, claims, view)


def unwritten_devices(plan: Plan, claims: Mapping[ObjectKey, ResourceClaim], view: View) -> set[DeviceID]:
    """Return the devices that the plan would add to claims."""
    return {device for _, allocation in _unwritten(plan, claims, view) for device in devices_of(allocation)}


def is_contended(plan: Plan, claims: Mapping[ObjectKey, ResourceClaim], view: View) -> bool:
    """Whether another scheduler may be giving out the devices that the plan would add to claims."""
    pools = {device.pool_key for device in unwritten_devices(plan, claims, view)}
    if not pools:
        return False
    classes = {name for claim in claims.values() for name in classes_of(claim.spec.devices.requests)}
    if plan.extended is not None:
        classes.update(classes_of(plan.extended.device_requests))
    return view.is_contended(pools, classes)


def unusable(regular: RegularClaim, claim: ResourceClaim, plan: Plan) -> GiveUp | None:
    """Return why the pod cannot be added to the claim in the state given, or None."""
    uid = plan.consumer_of(claim).uid
    subject = f"claim {claim.key}"
    owner = claim.metadata.controller
    if claim.metadata.is_deleting:
        return GiveUp(f"{subject} is being deleted")
    if regular.uid not in {"", claim.metadata.uid}:
        return GiveUp(f"{subject} was recreated after the decision")
    if claim.metadata.annotations.get(EXTENDED_CLAIM_ANNOTATION) == "true":
        return GiveUp(f"{subject} is the extended resource claim of a pod, which nobody else may use")
    if regular.is_generated and (owner is None or owner.uid != uid):
        return GiveUp(f"{subject} was not generated for pod {plan.pod.key} with UID {uid}")
    return _mismatch(regular, claim) or _overcrowded(claim, uid)


def is_reusable(claim: ResourceClaim, plan: Plan) -> bool:
    """Whether a special claim that exists already is what this plan would create (devices and node included)."""
    extended = plan.extended
    return (
        extended is not None
        and claim.is_special_claim_of(plan.pod.metadata.name, plan.pod.metadata.uid)
        and not claim.metadata.is_deleting
        and is_same_requests(extended.device_requests, claim.spec.devices.requests)
        and (claim.status.allocation is None or is_same_allocation(claim.status.allocation, extended.allocation))
    )


def special_claims(plan: Plan, view: View) -> tuple[ResourceClaim, ...]:
    """Return the pod's special claims as far as the cache knows: the one in the pod's status first, then the oldest."""
    pod, status = plan.pod.metadata, plan.pod.status.extended_resource_claim_status
    named = status.resource_claim_name if status else ""
    found = [claim for claim in view.claims_of_pod(pod.uid) if claim.is_special_claim_of(pod.name, pod.uid)]
    found.sort(key=lambda one: (one.metadata.name != named, one.metadata.creation_timestamp, one.metadata.name))
    return tuple(found)


def _fraction(request: BindRequest, plan: Plan) -> GiveUp | None:
    kind = request.spec.received_resource_type
    if kind in FRACTION_TYPES:
        return GiveUp(f"receivedResourceType {kind} is not supported: {INSTEAD}")
    problem = fraction_problem(plan.pod)
    return GiveUp(f"pod {plan.pod.key}: {problem}") if problem is not None else None


def _unserved(plan: Plan, node: Node) -> GiveUp | None:
    """Return the first extended resource of a container that kubelet would not find, and refuse the pod for."""
    mappings = plan.extended.container_mappings if plan.extended is not None else ()
    served = {(mapping.container_name, mapping.resource_name) for mapping in mappings}
    for container in (*plan.pod.spec.init_containers, *plan.pod.spec.containers):
        for name, asked in sorted(container.resources.requested.items()):
            if not is_extended_name(name) or not asked.nano or (container.name, name) in served:
                continue
            offered = node.status.allocatable.get(name)
            if offered is None or not offered.nano:
                return GiveUp(
                    f"container {container.name} wants {name}, which node {plan.node} does not have, "
                    "and the BindRequest has no claim for it"
                )
    return None


def _mismatch(regular: RegularClaim, claim: ResourceClaim) -> GiveUp | None:
    held, decided = claim.status.allocation, regular.allocation
    if decided is None and held is None:
        return GiveUp(f"the BindRequest holds no allocation for claim {claim.key}, and it is not allocated yet")
    if decided is None:
        return None
    if held is not None and not is_same_allocation(held, decided):
        return GiveUp(f"claim {claim.key} has been allocated to other devices meanwhile")
    stray = unknown_request(decided, claim.spec.devices.requests)
    return GiveUp(f"the BindRequest does not fit claim {claim.key}: it {stray}") if stray else None


def _overcrowded(claim: ResourceClaim, uid: str) -> GiveUp | None:
    if is_reserved_for(claim, uid) or len(claim.status.reserved_for) < MAX_CONSUMERS_PER_CLAIM:
        return None
    return GiveUp(f"claim {claim.key} has {MAX_CONSUMERS_PER_CLAIM} consumers already, the most that Kubernetes allows")


def _allocations(plan: Plan, claims: Mapping[ObjectKey, ResourceClaim]) -> Iterator[AllocationResult]:
    for regular in plan.regular:
        if allocation := regular.allocation or claims[regular.key].status.allocation:
            yield allocation
    if plan.extended is not None:
        yield plan.extended.allocation


def _unwritten(plan: Plan, claims: Mapping[ObjectKey, ResourceClaim], view: View) -> _Unwritten:
    new: _Unwritten = [
        (regular.key, regular.allocation)
        for regular in plan.regular
        if regular.allocation is not None and claims[regular.key].status.allocation is None
    ]
    allocated = (claim for claim in special_claims(plan, view) if claim.status.allocation is not None)
    if plan.extended is not None and not any(is_reusable(claim, plan) for claim in allocated):
        new.append((None, plan.extended.allocation))
    return new


def _unpublished(unwritten: _Unwritten, node: str, view: View) -> GiveUp | None:
    for _, allocation in unwritten:
        for result in allocation.devices.results:
            presence = view.presence(result.device_id, node)
            if presence is Presence.ABSENT:
                return GiveUp(f"device {result.device_id} is not published any more")
            if presence is Presence.ELSEWHERE:
                return GiveUp(f"device {result.device_id} cannot be reached from node {node}")
    return None


def _taken(
    request: BindRequest, plan: Plan, unwritten: _Unwritten, view: View, outdated: Container[str]
) -> Taken | None:
    pod = plan.pod.metadata
    for key, allocation in unwritten:
        for device in devices_of(allocation):
            for claim in view.claims_holding(device):
                is_own = claim.key == key or claim.is_special_claim_of(pod.name, pod.uid)
                if not is_own and claim.metadata.uid not in outdated and clash(allocation, claim.status.allocation):
                    return Taken(f"device {device} is held by claim {claim.key}", by=(claim,))
            for other in view.bind_requests_holding(device):
                has_precedence = other.metadata.uid not in outdated and _age(other) < _age(request)
                if has_precedence and _is_rival(other, key, allocation, view):
                    reason = f"device {device} is promised to pod {other.pod_key} by BindRequest {other.key}"
                    return Taken(reason, by=(other,))
    return None


def _overdrawn(plan: Plan, unwritten: _Unwritten, view: View, outdated: Container[str]) -> Taken | None:
    """Return why there is not enough left of something that claims draw from."""
    allocations = [allocation for _, allocation in unwritten]
    own = {key for key, _ in unwritten} | {claim.key for claim in special_claims(plan, view)}
    for account in sorted({draw.account for allocation in allocations for draw in view.draws(allocation)}):
        limit = view.limit(account)
        drawing = {claim.key: claim for claim in view.claims_drawing(account) if claim.metadata.uid not in outdated}
        others = tuple(claim for key, claim in drawing.items() if key not in own)
        parts: dict[str, int] = {}
        for allocation in (*(claim.status.allocation for claim in others), *allocations):
            parts |= drawn(allocation, account, view)
        if limit is not None and sum(parts.values()) > limit:
            return Taken(f"there is not enough left of {account}", by=others)
    return None


def _age(request: BindRequest) -> tuple[str, str]:
    return request.metadata.creation_timestamp, request.metadata.uid


def _is_rival(other: BindRequest, key: ObjectKey | None, allocation: AllocationResult, view: View) -> bool:
    """Whether a BindRequest whose pod still waits gives a device of the allocation to another claim than `key`.

    Without a key the allocation is that of a special claim, which is no claim of another pod.
    """
    pod = view.pod(other.pod_key)
    if pod is None or other.spec.promise is not None or binding_state(other, pod) is not None:
        return False
    keys, entries = claim_keys(pod), other.spec.resource_claim_allocations
    promised = [entry.allocation for entry in entries if key is None or keys.get(entry.name) != key]
    if other.spec.extended_resource_claim_allocation is not None:
        promised.append(other.spec.extended_resource_claim_allocation.allocation)
    return any(clash(allocation, one) for one in promised)
