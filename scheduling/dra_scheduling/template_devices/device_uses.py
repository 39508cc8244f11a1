"""The devices that an instance type would give to the claims of a pod."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

import msgspec

from dra_scheduling.allocation.claims.flat_requests import FlatRequest
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.outcomes import Chosen
from dra_scheduling.basics.requirements import Requirement, Requirements, merged, on_new_nodes
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.compatibility_groups import Memberships, memberships_of
from dra_scheduling.devices.consumable_capacity import Amounts
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.ledger import Charge
from dra_scheduling.devices.partitionable_devices import charge_of
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.template_devices.search_space import TemplateSearchSpace


class DeviceUse(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """A device, or with `consumed` a share of it, for one request.

    `request` is the name as results write it: `request` or `request/alternative`. Two instance types may promise
    different template devices under one id. `charge` is what the device draws from the counters of its pool, and
    `memberships` say with whom it does. It is held only if the candidate comes to be in the `place`.
    """

    request: str
    device: DeviceID
    is_template: bool
    consumed: Amounts | None = None
    is_admin: bool = False
    charge: Charge = ()
    memberships: Memberships = ()
    place: tuple[Requirement, ...] = ()

    def is_within(self, requirements: Requirements) -> bool:
        """Whether the device is held if the candidate comes to be under these requirements."""
        return not self.place or requirements.conflict(self.place) is None


class ClaimServed(msgspec.Struct, frozen=True, kw_only=True):
    """What one instance type gives to one claim.

    `requirements` say which nodes reach the devices; with `is_bound` they are of the candidate itself, and no other
    node ever reaches them.
    """

    uses: tuple[DeviceUse, ...] = ()
    requirements: tuple[Requirement, ...] = ()
    is_bound: bool = False


class TypeServed(msgspec.Struct, frozen=True, kw_only=True):
    """What one instance type gives: one entry a searched claim, and the alternative chosen for every request."""

    name: str
    claims: tuple[ClaimServed, ...] = ()
    choice: tuple[int, ...] = ()


class ClaimRecord(msgspec.Struct, frozen=True, kw_only=True):
    """What each type of the candidate gives to the claim; types that are not in it cannot serve the claim any more."""

    candidate: str
    by_type: Mapping[str, ClaimServed]

    @property
    def is_bound(self) -> bool:
        """Whether only the candidate itself reaches the devices of one of its types."""
        return any(served.is_bound for served in self.by_type.values())

    @property
    def requirements(self) -> tuple[Requirement, ...]:
        """What nodes must be like to reach the devices, whichever type comes true."""
        return merged(wanted for served in self.by_type.values() for wanted in served.requirements)

    def without(self, types: Iterable[str]) -> ClaimRecord | None:
        """Return the record without these types, None where none is left."""
        going = frozenset(types)
        left = {name: served for name, served in self.by_type.items() if name not in going}
        return msgspec.structs.replace(self, by_type=left) if left else None


Records = dict[ObjectKey, ClaimRecord]


class Place(msgspec.Struct, frozen=True, kw_only=True):
    """Where devices are looked for: the box, and which of its labels decide about "all devices" of a request."""

    box: Requirements
    deciding: Mapping[DeviceCriteria, frozenset[str]] = {}


def served_by(
    name: str, query: ClaimQuery, chosen: Chosen, search_space: TemplateSearchSpace, place: Place
) -> TypeServed:
    """Return what the type gives to each claim."""
    claims, first = [], 0
    for claim in query.claims:
        numbers = range(first, first + len(claim.requests))
        asks = [query.asks[number][chosen.choice[number]] for number in numbers]
        claims.append(_claim(asks, [chosen.picks[number] for number in numbers], search_space, place))
        first += len(claim.requests)
    return TypeServed(name=name, claims=tuple(claims), choice=chosen.choice)


def required_by(pool: PoolOnNode, mask: int) -> Iterator[Requirement]:
    """Yield what the devices of the mask require of nodes that do not exist yet."""
    for number in members(mask):
        term = pool.placement(number).term
        if term is not None:
            yield from on_new_nodes(term) or ()


def _claim(
    asks: Sequence[FlatRequest], picks: Sequence[int], search_space: TemplateSearchSpace, place: Place
) -> ClaimServed:
    uses, required, is_bound = list[DeviceUse](), list[Requirement](), False
    for ask, picked in zip(asks, picks, strict=True):
        for offset, pool, _ in search_space.pools:
            mask = picked >> offset & pool.everything
            if not mask:
                continue
            is_template = offset >= search_space.first_template
            uses += _uses(ask, pool, mask, is_template=is_template)
            is_bound |= is_template or _is_local(pool, mask)
            required += () if is_template else required_by(pool, mask)
        if ask.alternative.wants_all:
            # All devices of a place are all only there: the place itself is part of the answer.
            required += [place.box.of(key) for key in place.deciding.get(ask.alternative.criteria, ())]
    return ClaimServed(uses=tuple(uses), requirements=merged(required), is_bound=is_bound)


def _is_local(pool: PoolOnNode, mask: int) -> bool:
    """Whether some of the devices are of one node, or of nodes that are told by their names."""
    if mask & pool.pinned:
        return True
    terms = (pool.placement(number).term for number in members(mask))
    return any(term is not None and on_new_nodes(term) is None for term in terms)


def _uses(ask: FlatRequest, pool: PoolOnNode, mask: int, *, is_template: bool) -> Iterator[DeviceUse]:
    alternative = ask.alternative
    for number in members(mask):
        device = pool.device(number)
        is_share = not alternative.is_admin and bool(pool.shareable >> number & 1)
        yield DeviceUse(
            request=alternative.name,
            device=DeviceID(*pool.key, device.name),
            is_template=is_template,
            consumed=pool.portions(alternative.criteria)[number] if is_share else None,
            is_admin=alternative.is_admin,
            charge=charge_of(device),
            memberships=memberships_of(device),
        )
