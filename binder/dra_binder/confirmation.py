"""Asks the API server before a bind is refused: the scheduler may have seen a release that the cache has not."""

from dra_binder.allocations import is_same_allocation
from dra_binder.plan import Plan, binding_state
from dra_binder.ports import Ports
from dra_binder.prechecks import Taken, refusal
from dra_binder.steps import read_claims, read_pod
from dra_binder.stops import GiveUp, Retry
from dra_binder.undo import find_claim
from dra_scheduling.model.bindrequests import BindRequest
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey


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
    if isinstance(cached, BindRequest):
        return binding_state(cached, await read_pod(ports.pods, cached.pod_key)) is None
    claim = await find_claim(ports.claims, cached.key)
    return claim is not None and is_same_allocation(claim.status.allocation, cached.status.allocation)
