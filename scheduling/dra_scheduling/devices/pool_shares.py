"""A node's own devices in one measure, thousandths of a device, whether they are whole, shared or partitioned.

A share counts by the capacity of which it takes most. Each counter set is one device, and a partition counts by the
counter of which it draws most.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator

from dra_scheduling.devices.bits import members
from dra_scheduling.devices.consumable_capacity import room
from dra_scheduling.devices.free_devices import FreeDevices
from dra_scheduling.devices.ledger import CounterKey
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.devices.partitionable_devices import charge_of
from dra_scheduling.devices.selections import DeviceCriteria, selection, wish

ONE = 1000
"""A whole device."""


class PoolShares:
    """Measures the usable devices of a pool that only this node reaches; valid for one `version` of the pool."""

    __slots__ = ("_capacities", "_cards", "_free", "_seen", "_sizes", "_whole", "own", "pool", "total", "version")

    def __init__(self, pool: PoolOnNode) -> None:
        self.pool, self.version = pool, pool.pool.version
        self.own = pool.pinned & pool.verdict(wish(selection(()))).usable if pool.pool.problem is None else 0
        self._capacities: dict[int, dict[str, int]] = {}
        for number in members(self.own & pool.shareable):
            capacities = room(pool.device(number), pool.key.driver, {})
            self._capacities[number] = {name: total for name, total in capacities.items() if total > 0}
            if not self._capacities[number]:
                # Any number of pods can share it, so it is never used up.
                self.own ^= 1 << number
        charges = {number: charge_of(pool.device(number)) for number in members(self.own & pool.profile.consumers)}
        self._sizes = {number: sum(self._by_card(charge, max)) for number, charge in charges.items()}
        self._cards = {name for charge in charges.values() for (name, _), _ in charge}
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
                amount += sum(self._by_card((one for one in counters if one[0][0] in self._cards), min))
            self._seen, self._free = devices, amount
        return self._free

    def matching(self, criteria: DeviceCriteria) -> int:
        """Return how much of the total the criteria select."""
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

    def _by_card(self, amounts: Iterable[tuple[CounterKey, int]], pick: Callable[[list[int]], int]) -> Iterator[int]:
        """Yield for each counter set one of the shares that the amounts are of its counters."""
        totals, shares = self.pool.pool.totals, defaultdict[str, list[int]](list)
        for key, amount in amounts:
            if totals.get(key, 0) > 0:
                shares[key[0]].append(max(amount, 0) * ONE // totals[key])
        return map(pick, shares.values())
