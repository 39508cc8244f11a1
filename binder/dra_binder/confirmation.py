"""Asks the API server before a bind is refused: the scheduler may have seen a release that the cache has not."""

from dra_binder.allocations import devices_of
from dra_binder.outcomes import GiveUp, Retry
from dra_binder.plan import Bound, Plan, binding_state
from dra_binder.ports import Ports
from dra_binder.prechecks import Taken, refusal
from dra_binder.rollback import find_claim
from dra_binder.steps import read_claims, read_pod
from dra_scheduling.model.claims import AllocationResult, ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys


async def usable_claims(
    ports: Ports, request: BindRequest, plan: Plan
) -> dict[ObjectKey, ResourceClaim] | GiveUp | Retry:
    """Return the regular claims by key if the plan may be carried out on them, else why not. Raises `ApiError`."""
    claims = await read_claims(ports, plan)
    if isinstance(claims, GiveUp):
        return claims
    refused = refusal(request, plan, claims, ports.view)
    if not isinstance(refused, GiveUp):
        return refused or claims
    claims = await read_claims(ports, plan, is_cached=False)
    return claims if isinstance(claims, GiveUp) else await _confirmed(ports, request, plan, claims) or claims


async def _confirmed(
    ports: Ports, request: BindRequest, plan: Plan, claims: dict[ObjectKey, ResourceClaim]
) -> GiveUp | Retry | None:
    outdated: set[str] = set()
    while isinstance(refused := refusal(request, plan, claims, ports.view, outdated), Taken):
        found = {one.metadata.uid for one in refused.by if not await _still_holds(ports, one)}
        if not found:
            break
        outdated |= found
    return refused


async def _still_holds(ports: Ports, cached: ResourceClaim | BindRequest) -> bool:
    if isinstance(cached, ResourceClaim):
        return await _may_have(ports, cached.key, cached.status.allocation)
    pod = await read_pod(ports.pods, cached.pod_key)
    state = binding_state(cached, pod)
    if pod is None or not isinstance(state, Bound):
        return state is None
    return any([await _may_have(ports, key, allocation) for key, allocation in _promised(cached, pod)])


def _promised(request: BindRequest, pod: Pod) -> list[tuple[ObjectKey | None, AllocationResult]]:
    """Return the request's allocations, each with its claim if the pod names it."""
    keys = claim_keys(pod)
    found = [(keys.get(one.name), one.allocation) for one in request.spec.resource_claim_allocations]
    if (extended := request.spec.extended_resource_claim_allocation) is not None:
        status = pod.status.extended_resource_claim_status
        found.append(
            (ObjectKey(pod.key.namespace, status.resource_claim_name) if status else None, extended.allocation)
        )
    return found


async def _may_have(ports: Ports, key: ObjectKey | None, allocation: AllocationResult | None) -> bool:
    """Whether the server leaves open that the claim has one of these devices. A share counts, unlike in `clash`."""
    if key is None:
        return True
    claim = await find_claim(ports.claims, key)
    return claim is not None and not set(devices_of(allocation)).isdisjoint(devices_of(claim.status.allocation))
