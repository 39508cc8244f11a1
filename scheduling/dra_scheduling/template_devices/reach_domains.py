"""The domains in which devices are searched for one host, each with the published pools in reach."""

from collections.abc import Iterable, Iterator, Sequence

import msgspec

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.requirements import Requirement, Requirements
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.bits import mask_of, members, union
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.template_devices.device_host import DeviceHost
from dra_scheduling.template_devices.device_uses import Place, required_by
from dra_scheduling.template_devices.published_devices import Published, ReachableDevices, Term, narrowed

MAX_TOPOLOGIES = 4096


class ReachBox(msgspec.Struct, frozen=True, kw_only=True):
    """A box of requirements, and the terms (as bits, by number) that hold everywhere in it.

    A NodeClaim carries one requirement a label, for all its instance types. So devices are only looked for within one
    box at a time: everything that is reached from the whole box goes together, whatever type uses it.
    """

    box: Requirements
    holding: int


class TooManyReachBoxesError(Exception):
    """The terms overlap in more ways than anybody could look at."""


class Reached(msgspec.Struct, frozen=True, kw_only=True):
    """The published devices that a NodeClaim with these requirements could reach from somewhere."""

    requirements: Requirements
    device_groups: tuple[ReachableDevices, ...]

    def within(self, requirements: Requirements) -> Reached:
        """Return what is left under narrower requirements."""
        return Reached(requirements=requirements, device_groups=narrowed(self.device_groups, requirements))

    def covers(self, requirements: Requirements) -> bool:
        """Whether nothing beyond this is reached with such requirements."""
        return requirements.is_within(self.requirements.by_key.values())


class ReachDomain(msgspec.Struct, frozen=True, kw_only=True):
    """One place, and the pools that are reached from all of it. `holding` tells places apart by what is reached."""

    place: Place
    pools: tuple[PoolOnNode, ...]
    holding: int = 0


class ReachDomains(msgspec.Struct, frozen=True, kw_only=True):
    """The places to look at, the one that reaches most first.

    With `is_independent` more devices can only help, so that a place from which less is reached may be passed over.
    """

    domains: tuple[ReachDomain, ...]
    is_independent: bool = True


def domains_of_node(candidate: DeviceHost, published: Published) -> ReachDomains:
    """Return the one place of a node that exists."""
    pools: tuple[PoolOnNode, ...] = ()
    if candidate.node is not None:
        pools = published.on_node(candidate.node, candidate.types[0].devices.drivers)
    return ReachDomains(domains=(ReachDomain(place=Place(box=candidate.requirements), pools=pools),))


def domains_of(reached: Reached, query: ClaimQuery, published: Published) -> ReachDomains:
    """Return the places of a NodeClaim. Raises `TooManyReachBoxesError`."""
    pools = published.pools_with(reached.device_groups)
    wanted = _terms(pools, query.all_criteria)
    deciding = _deciding(pools, query)
    decided = {requirement for requirements in deciding.values() for requirement in requirements}
    keys = {criteria: frozenset(one.key for one in requirements) for criteria, requirements in deciding.items()}
    domains = tuple(
        ReachDomain(
            place=Place(box=topology.box, deciding=keys),
            pools=published.pools_with(_visible(reached.device_groups, topology)),
            holding=topology.holding,
        )
        for topology in topologies(reached.requirements, wanted, decided)
    )
    return ReachDomains(domains=domains, is_independent=not deciding)


def _visible(device_groups: Iterable[ReachableDevices], topology: ReachBox) -> Iterator[ReachableDevices]:
    """Yield the groups of devices that are reached from everywhere in the box."""
    verdicts: dict[Term, bool] = {}
    for device_group in device_groups:
        is_seen = verdicts.get(device_group.term)
        if is_seen is None:
            is_seen = verdicts[device_group.term] = topology.box.is_within(device_group.term)
        if is_seen:
            yield device_group


def _terms(pools: Sequence[PoolOnNode], all_criteria: Sequence[DeviceCriteria]) -> list[Term]:
    """Return the different terms of all devices that any of the criteria select."""
    found: dict[Term, None] = {}
    for pool in pools:
        for number in members(union([pool.verdict(criteria).matching for criteria in all_criteria])):
            if term := tuple(required_by(pool, 1 << number)):
                found[term] = None
    return list(found)


def _deciding(pools: Sequence[PoolOnNode], query: ClaimQuery) -> dict[DeviceCriteria, frozenset[Requirement]]:
    """Return, for criteria that want all devices, what tells whether a device is one of them."""
    wants_all = {
        ask.alternative.criteria for alternatives in query.asks for ask in alternatives if ask.alternative.wants_all
    }
    found = {
        criteria: frozenset(
            requirement for pool in pools for requirement in required_by(pool, pool.verdict(criteria).matching)
        )
        for criteria in wants_all
    }
    return {criteria: requirements for criteria, requirements in found.items() if requirements}


def topologies(base: Requirements, terms: Sequence[Term], decided: Iterable[Requirement] = ()) -> tuple[ReachBox, ...]:
    """Return the boxes within `base`, those where most terms hold first; all sets of terms that go together are there.

    About a `decided` requirement each box knows whether it holds or not, as far as one requirement can say that it does
    not. Raises `TooManyReachBoxesError`.
    """
    parted = set(decided)
    boxes = [base]
    for wanted in sorted({wanted for term in terms for wanted in term}, key=_text_of):
        boxes = _split(boxes, wanted, wanted.complement() if wanted in parted else None)
        if len(boxes) > MAX_TOPOLOGIES:
            raise TooManyReachBoxesError
    found = grouped_by(boxes, lambda box: mask_of(map(box.is_within, terms)))
    every = [ReachBox(box=box, holding=holding) for holding, equivalent in found.items() for box in equivalent]
    return tuple(sorted(every, key=lambda one: (-one.holding.bit_count(), [*map(_text_of, _content(one.box))])))


def _split(boxes: list[Requirements], wanted: Requirement, otherwise: Requirement | None) -> list[Requirements]:
    """Return the boxes, and what of each meets the requirement; with `otherwise` what of each does not instead."""
    result: dict[tuple[Requirement, ...], Requirements] = {}
    for box in boxes:
        if otherwise is None:
            result.setdefault(_content(box), box)
        for part in (wanted, otherwise):
            if part is not None and box.conflict((part,)) is None:
                inner = box.narrowed((part,))
                result.setdefault(_content(inner), inner)
    return list(result.values())


def _content(box: Requirements) -> tuple[Requirement, ...]:
    return tuple(box.by_key[key] for key in sorted(box.by_key))


def _text_of(wanted: Requirement) -> tuple[str, ...]:
    bounds = tuple("" if bound is None else f"{bound:+021}" for bound in (wanted.above, wanted.below))
    return (wanted.key, str(wanted.excludes), *sorted(wanted.values), "", *bounds, str(wanted.may_be_absent))
