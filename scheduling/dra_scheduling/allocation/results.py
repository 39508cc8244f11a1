"""Allocations in the form that a claim's status takes."""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from hashlib import sha1
from uuid import UUID

from msgspec.structs import replace

from dra_scheduling.allocation.claims.requests import Alternative, ParsedClaim
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.basics.requirements import NODE_NAME_FIELD
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.model.claims import AllocationResult, DeviceAllocationResult, DeviceRequestAllocationResult
from dra_scheduling.model.expiry import expiring
from dra_scheduling.model.node_selectors import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from kube_cel.quantity import Quantity

SHARE_NAMESPACE = UUID("6f1f3b0c-6d0e-5a7e-9a52-2f6d6a1f7c11")
"""Shares get their ids from names below this one (RFC 9562, version 5), so that a plan made twice is the same plan."""
_NAMESPACE_BYTES = SHARE_NAMESPACE.bytes


def allocation(
    claim: ParsedClaim, chosen: Sequence[Alternative], picks: Sequence[int], search_space: SearchSpace, node: str
) -> AllocationResult:
    """Return the claim's allocation: `picks` holds the devices of each request, in the order of the requests."""
    results: list[DeviceRequestAllocationResult] = []
    taken = pinned = 0
    # Plain loops: this runs for every pod that is placed or tried, mostly for one device.
    for place, mask in enumerate(picks):
        taken |= mask
        for offset, pool, _ in search_space.pools:
            part = mask >> offset & pool.everything
            pinned |= part & pool.pinned
            while part:
                results.append(_result(chosen[place], pool, (part & -part).bit_length() - 1))
                part &= part - 1
    return AllocationResult(
        devices=DeviceAllocationResult(results=tuple(results), config=claim.config_of(chosen)),
        # A device of one node, or one that binds to the node it is used on, pins the allocation (as in kube-scheduler).
        node_selector=one_node(node) if pinned else _node_selector(taken, search_space),
    )


def with_share_ids(value: AllocationResult, claim_uid: str) -> AllocationResult:
    """Return the allocation with the ids of its shares, which follow from the claim, the request and the device."""
    for result in value.devices.results:
        if result.share_id is not None:
            break
    else:
        return value
    results = tuple(
        result if result.share_id is None else replace(result, share_id=share_id(claim_uid, result))
        for result in value.devices.results
    )
    return replace(value, devices=replace(value.devices, results=results))


def share_id(claim_uid: str, result: DeviceRequestAllocationResult) -> str:
    """Return the id of the share that a result describes."""
    # What `str(uuid5(SHARE_NAMESPACE, name))` returns, in a third of its time.
    name = "\n".join((claim_uid, result.request, *result.device_id))
    text = sha1(_NAMESPACE_BYTES + name.encode(), usedforsecurity=False).hexdigest()
    return f"{text[:8]}-{text[8:12]}-5{text[13:16]}-{'89ab'[int(text[16], 16) & 3]}{text[17:20]}-{text[20:32]}"


def _result(alternative: Alternative, pool: PoolOnNode, number: int) -> DeviceRequestAllocationResult:
    device = pool.device(number)
    is_share = bool(pool.shareable >> number & 1)
    return DeviceRequestAllocationResult(
        request=alternative.name,
        driver=pool.key.driver,
        pool=pool.key.pool,
        device=device.name,
        admin_access=alternative.is_admin,
        tolerations=alternative.criteria.tolerations,
        binding_conditions=device.binding_conditions,
        binding_failure_conditions=device.binding_failure_conditions,
        share_id="" if is_share else None,
        consumed_capacity=dict(_consumed(alternative, pool, number)) if is_share else {},
        skip_node_operations=pool.skipped_operations(number),
    )


def _consumed(alternative: Alternative, pool: PoolOnNode, number: int) -> Iterator[tuple[str, Quantity]]:
    """Yield what a share takes of each capacity, under the names that the device publishes."""
    amounts = dict(pool.portions(alternative.criteria)[number])
    for name, capacity in pool.device(number).capacity.items():
        yield name, Quantity(amounts[full_name(name, pool.key.driver)], capacity.value.family)


def _node_selector(taken: int, search_space: SearchSpace) -> NodeSelector | None:
    """Return where devices of many nodes can be used: on the nodes of all terms at once, or (None) on every node."""
    expressions: dict[NodeSelectorRequirement, None] = {}
    fields: dict[NodeSelectorRequirement, None] = {}
    for pool, part in search_space.parts(taken):
        for number in members(part):
            term = pool.placement(number).term
            if term is not None:
                expressions |= dict.fromkeys(term.match_expressions)
                fields |= dict.fromkeys(term.match_fields)
    if not expressions and not fields:
        return None
    term = NodeSelectorTerm(match_expressions=tuple(expressions), match_fields=tuple(fields))
    return NodeSelector(node_selector_terms=(term,))


@expiring
@lru_cache(maxsize=16_384)
def one_node(name: str) -> NodeSelector:
    """Return the selector of one node by its name."""
    requirement = NodeSelectorRequirement(key=NODE_NAME_FIELD, operator="In", values=(name,))
    return NodeSelector(node_selector_terms=(NodeSelectorTerm(match_fields=(requirement,)),))
