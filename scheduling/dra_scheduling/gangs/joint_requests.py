"""Bounds what an empty node can serve of requests that are tied: by a constraint, a choice, or the same devices.

Like all counts of empty nodes, it fills no cache of the loop. What it cannot count is left out, which only raises
the bound.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import reduce
from operator import or_
from typing import NamedTuple

from dra_scheduling.allocation.claims.validation import selector_texts
from dra_scheduling.devices.attributes import AttributeKey, values_of
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.device_criteria import Selection, selection
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.model.claims import EXACT_COUNT, DeviceClaim, DeviceRequest
from dra_scheduling.model.slices import DeviceClass

Matching = Callable[[PoolOnNode, Selection], int]
"""Returns the devices of a pool that may be selected."""
Choice = tuple[tuple[int, Selection], ...]
"""The ways to serve one request, each a number of devices."""
_Masks = Sequence[Sequence[tuple[int, int]]]
"""The same for several requests, with a node's devices as bits."""


class JointRequests(NamedTuple):
    """Requests of one pod that get different devices, with one value of an `attribute`, or each with its own."""

    choices: tuple[Choice, ...]
    attribute: str = ""
    is_distinct: bool = False
    has_admin_access: bool = False
    """Then the next pod may get the same devices."""

    @property
    def least(self) -> int:
        """The fewest devices that serve them."""
        return sum(min(amount for amount, _ in one) for one in self.choices)


def joint_requests(claims: Sequence[DeviceClaim], classes: Mapping[str, DeviceClass]) -> Iterator[JointRequests]:
    """Yield what the claims of a pod ask beyond each plain request by itself. Raises `CompileError`."""

    def joint(requests: Sequence[DeviceRequest], attribute: str = "", *, is_distinct: bool = False) -> JointRequests:
        choices = tuple(filter(None, (_choice(one, classes) for one in requests)))
        return JointRequests(choices, attribute, is_distinct, any(map(_is_admin, requests)))

    exclusive = [one for claim in claims for one in claim.requests if not _is_admin(one)]
    yield from (joint([one]) for one in exclusive if one.first_available)
    if exclusive[1:]:
        yield joint(exclusive)
    for claim in claims:
        # One claim never has a device twice, in whatever mode.
        if any(map(_is_admin, claim.requests)):
            yield joint(claim.requests)
        for rule in claim.constraints:
            if attribute := rule.match_attribute or rule.distinct_attribute:
                bound = [one for one in claim.requests if _is_bound(one, rule.requests)]
                yield joint(bound, attribute, is_distinct=not rule.match_attribute)


def pods_served(pools: Sequence[PoolOnNode], asked: JointRequests, wanted: int, matching: Matching) -> int:
    """Return for how many pods, at most, a node with these pools has the devices; `wanted` if it cannot tell."""
    if not (masks := _masks(pools, asked, matching)):
        return wanted
    if not asked.attribute:
        pods = _pods_among(masks, -1)
    elif asked.is_distinct:
        least = sum(min(amount for amount, _ in one) for one in masks)
        pods = _pods_among(masks, -1) if len(_groups(pools, asked.attribute, masks)) >= least else 0
    else:
        pods = sum(_pods_among(masks, one) for one in _groups(pools, asked.attribute, masks))
    return wanted if pods and asked.has_admin_access else pods


def devices_for(pools: Sequence[PoolOnNode], asked: JointRequests, matching: Matching) -> int:
    """Return how many devices, at most, a node has for these requests together under their constraint."""
    masks = _masks(pools, asked, matching)
    if not asked.attribute:
        return _union(masks).bit_count()
    groups = _groups(pools, asked.attribute, masks)
    return len(groups) if asked.is_distinct else max(map(int.bit_count, groups), default=0)


def _is_admin(request: DeviceRequest) -> bool:
    return request.exactly is not None and request.exactly.admin_access


def _is_bound(request: DeviceRequest, names: Sequence[str]) -> bool:
    """Whether a constraint on these names compares published attributes of the request, however it is served."""
    if any(one.derived_attributes for one in filter(None, (request.exactly, *request.first_available))):
        return False
    alternatives = {f"{request.name}/{one.name}" for one in request.first_available}
    return not names or request.name in names or (bool(alternatives) and alternatives.issubset(names))


def _choice(request: DeviceRequest, classes: Mapping[str, DeviceClass]) -> Choice:
    ways = list(filter(None, (request.exactly, *request.first_available)))
    if any(one.mode != EXACT_COUNT or one.device_class_name not in classes for one in ways):
        return ()
    return tuple((one.wanted, selection(selector_texts(one, classes[one.device_class_name]))) for one in ways)


def _numbered(pools: Iterable[PoolOnNode]) -> Iterator[tuple[int, PoolOnNode]]:
    offset = 0
    for pool in pools:
        yield offset, pool
        offset += pool.width


def _masks(pools: Sequence[PoolOnNode], asked: JointRequests, matching: Matching) -> _Masks:
    """Return the devices that may serve each request. One that may get a share of a device is left out."""
    shareable = sum(pool.shareable << offset for offset, pool in _numbered(pools))
    every = (
        [(amount, sum(matching(pool, one) << offset for offset, pool in _numbered(pools))) for amount, one in choice]
        for choice in asked.choices
    )
    return [ways for ways in every if not _union([ways]) & shareable]


def _union(masks: _Masks) -> int:
    return reduce(or_, (mask for ways in masks for _, mask in ways), 0)


def _groups(pools: Sequence[PoolOnNode], attribute: str, masks: _Masks) -> list[int]:
    """Return the devices of the masks by their values of the attribute."""
    found, wanted = dict[AttributeKey, int](), _union(masks)
    for offset, pool in _numbered(pools):
        for number in members(wanted >> offset & pool.everything):
            for value in values_of(pool.device(number), pool.key.driver, attribute):
                found[value] = found.get(value, 0) | 1 << offset + number
    return list(found.values())


def _pods_among(masks: _Masks, devices: int) -> int:
    """Return the bound for these devices. Requests that can only take from one set must all find enough in it."""
    needs = []
    for ways in masks:
        if not (possible := [(amount, one & devices) for amount, one in ways if (one & devices).bit_count() >= amount]):
            return 0
        needs.append((min(amount for amount, _ in possible), _union([possible])))
    sets = {_union([needs]), *(mask for _, mask in needs)}
    return min(one.bit_count() // sum(amount for amount, mask in needs if not mask & ~one) for one in sets)
