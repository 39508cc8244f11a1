"""A node's own devices in one measure, thousandths of a device, whether they are whole, shared or partitioned.

A share counts by the capacity of which it takes most. Each counter set is one device, and a partition counts by the
counter of which it draws most.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from functools import lru_cache

from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.cel_views import marks
from dra_scheduling.devices.consumable_capacity import Sizes, full_name, whole_rooms
from dra_scheduling.devices.device_criteria import DeviceCriteria, device_criteria, selection
from dra_scheduling.devices.free_devices import AvailabilitySignature, FreeDevices
from dra_scheduling.devices.ledger import CounterKey
from dra_scheduling.devices.mig_profiles import CARD_PARTS, parts_of_device, parts_of_resource
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.devices.partitionable_devices import charge_of
from dra_scheduling.model.claims import DeviceRequestAllocationResult
from dra_scheduling.model.slices import Device
from kube_cel.quantity import NANO_PER_UNIT
from kube_cel.reads import Read

ONE = 1000
"""A whole device."""
KEPT_MATCHES = 64
PARENT, UUID = "parentUUID", "uuid"
"""The attributes by which NVIDIA's driver names the card of a fixed partition, and a card itself."""


class PoolShares:
    """The measure of a pool that only this node reaches; valid for one `version` of the pool."""

    __slots__ = (
        "_capacities",
        "_cards",
        "_free",
        "_matches",
        "_seen",
        "_sizes",
        "_whole",
        "own",
        "pool",
        "total",
        "version",
    )

    def __init__(self, pool: PoolOnNode) -> None:
        self.pool, self.version = pool, pool.pool.version
        own = pool.pinned & pool.verdict(device_criteria(selection(()))).usable if pool.pool.problem is None else 0
        own &= pool.hardware
        self._capacities, measured = _capacities_of(pool.sizes, own & pool.shareable) if pool.shareable else ({}, 0)
        # A shareable device without capacities serves any number of pods, so it is never used up.
        self.own = own & ~pool.shareable | measured
        self._matches: dict[frozenset[Read], dict[DeviceCriteria, int]] = {}
        totals = tuple([pool.pool.totals.get(key, 0) for key in pool.profile.keys])
        self._sizes, self._cards = _partitions_of(pool.profile, self.own, totals)
        self._whole = self.own & ~pool.profile.consumers
        self.total = ONE * (self._whole.bit_count() + len(self._cards))
        self._seen: FreeDevices | None = None
        self._free = 0

    def free(self, devices: FreeDevices) -> int:
        """Return how much is free."""
        if devices is not self._seen:
            free = devices.free & self._whole
            amount = ONE * (free & ~devices.charged).bit_count()
            for number in members(free & devices.charged):
                left = devices.rooms[number]
                amount += max(min([left[name] * ONE // total for name, total in self._capacities[number].items()]), 0)
            if self._cards and not devices.closed:
                counters = zip(self.pool.profile.keys, devices.left, strict=True)
                amount += sum(
                    _by_card((one for one in counters if one[0][0] in self._cards), self.pool.pool.totals, min)
                )
            self._seen, self._free = devices, amount
        return self._free

    def matching(self, criteria: DeviceCriteria) -> int:
        """Return how much of the total some selectors match. Of pools that look the same to them, one is asked."""
        reads = criteria.selection.reads
        if reads is None:
            return self._matching(criteria)
        known = self._matches.get(reads)
        if known is None:
            driver, devices = self.pool.key.driver, map(self.pool.device, members(self.own))
            look = driver, self.own, self.total, *self._sizes.items(), *map(marks(driver, reads), devices)
            known = keep_bounded(self._matches, reads, _matches_of(look), KEPT_MATCHES)
        found = known.get(criteria)
        if found is None:
            found = keep_bounded(known, criteria, self._matching(criteria), KEPT_MATCHES)
        return found

    def _matching(self, criteria: DeviceCriteria) -> int:
        mask = self.pool.verdict(criteria).usable & self.own
        if mask == self.own:
            return self.total
        return min(sum([self._sizes.get(number, ONE) for number in members(mask)]), self.total)

    def taken(self, criteria: DeviceCriteria, count: int, among: int) -> int:
        """Return what so many devices take if they are like the first of `among` that matches; 0 stands for all."""
        mask = self.pool.verdict(criteria).usable & self.own & among
        if not mask:
            return 0
        number = (mask & -mask).bit_length() - 1
        size = self._sizes.get(number, ONE)
        if (totals := self._capacities.get(number)) is not None:
            portion = self.pool.portions(criteria)[number]
            size = max([size * amount // totals[name] for name, amount in portion if name in totals])
        return size * (count or mask.bit_count())


def part_of_result(result: DeviceRequestAllocationResult, device: Device, totals: Mapping[CounterKey, int]) -> int:
    """Return how much an allocated device is, at most a whole one. A share that consumes nothing counts in full."""
    size = min(sum(_by_card(charge_of(device), totals, max)), ONE) or part_of_profile(device)
    wholes = {full_name(name, result.driver): one.value.nano for name, one in device.capacity.items()}
    parts = [
        size * one.nano // whole
        for name, one in result.consumed_capacity.items()
        if one.nano > 0 and (whole := wholes.get(full_name(name, result.driver), 0)) > 0
    ]
    return min(max(*parts, 1), size) if parts else size


def part_of_profile(device: Device) -> int:
    """Return how much a device without counters is. Only the profile of a fixed MIG partition tells a part."""
    return ONE * parts_of_device(device) // CARD_PARTS


def part_of_resource(name: str) -> int:
    """Return how much one unit of a device plugin's resource is. Only the names of MIG partitions tell a part."""
    return ONE * parts_of_resource(name) // CARD_PARTS


def _by_card(
    amounts: Iterable[tuple[CounterKey, int]], totals: Mapping[CounterKey, int], pick: Callable[[list[int]], int]
) -> Iterator[int]:
    """Yield for each counter set one of the shares that the amounts are of its counters.

    A counter of 1 marks a place, as NVIDIA's `memory-slice-0` does. Only where no other tells the size do they count,
    and then together.
    """
    shares, places = defaultdict[str, list[int]](list), Counter[str]()
    for key, amount in amounts:
        if (total := totals.get(key, 0)) == NANO_PER_UNIT:
            places[key[0]] += max(amount, 0)
        elif total > 0:
            shares[key[0]].append(max(amount, 0) * ONE // total)
    yield from map(pick, shares.values())
    for card in places.keys() - shares.keys():
        yield places[card] * ONE // sum(one for key, one in totals.items() if key[0] == card and one == NANO_PER_UNIT)


@lru_cache(maxsize=256)
def _partitions_of(
    profile: AvailabilitySignature, among: int, totals: tuple[int, ...]
) -> tuple[Mapping[int, int], frozenset[str]]:
    """Return the sizes of those devices that draw from counters, by bit number, and their counter sets."""
    by_key = dict(zip(profile.keys, totals, strict=True))
    charges = {number: one.charge for one in profile.spendings for number in members(one.devices & among)}
    sizes = {number: sum(_by_card(charges[number], by_key, max)) for number in sorted(charges)}
    return sizes, frozenset(name for charge in charges.values() for (name, _), _ in charge)


@lru_cache(maxsize=4096)
def _capacities_of(sizes: Sizes, among: int) -> tuple[dict[int, dict[str, int]], int]:
    """Return the capacities above 0 of these devices by bit number, and the devices that have any."""
    rooms = (
        (number, {name: one for name, one in room.items() if one > 0}) for number, room in whole_rooms(sizes, among)
    )
    found = {number: room for number, room in rooms if room}
    return found, sum(1 << number for number in found)


@lru_cache(maxsize=4096)
def _matches_of(look: Hashable) -> dict[DeviceCriteria, int]:  # noqa: ARG001  the cache keeps one for each
    """Return the answers that pools of one look share."""
    return {}
