"""What keeps each partition or shared device of a node from being free, and what each occupant uses of that.

Such devices cannot be counted: two victims on different cards free no whole card.
"""

from collections.abc import Hashable, Iterator, Mapping
from math import inf
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped, grouped_by, keep_bounded, plus, summed
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.gangs.node_counts import Wanted
from dra_scheduling.victims.occupants import Occupant, Occupants

KEPT_WANTED = 32
"""A node keeps its answers for so many sorts of requests."""
Amounts = Mapping[str, int]
"""By device, by a device's capacity, or by counter; each name begins with its pool."""


class Gap(NamedTuple):
    """What has to be released at least for one device. Each further share of it takes a `portion` more.

    `lacking` is negative where a capacity has more left than one share takes.
    """

    lacking: Amounts
    portion: Amounts | None = None

    def served(self, freed: Amounts) -> float:
        """Return how many requests the device serves at most once these amounts are free."""
        lacking = self.lacking
        for name, amount in lacking.items():
            if freed.get(name, 0) < amount:
                return 0
        if self.portion is None:
            return 1
        return 1 + min([(freed.get(one, 0) - lacking[one]) // each for one, each in self.portion.items()], default=inf)

    def rest(self, freed: Amounts) -> dict[str, int]:
        """Return what it then lacks to serve one more; nothing if it never does."""
        portion = self.portion or {}
        shares = int(self.served(freed)) if portion else 0
        wanted = ((name, amount + shares * portion.get(name, 0)) for name, amount in self.lacking.items())
        return {name: rest for name, amount in wanted if (rest := amount - freed.get(name, 0)) > 0}


class Bundle[Member](NamedTuple):
    """Victims that free a device only together, such as the shares of one card. What it `frees` is only compared."""

    members: tuple[Member, ...]
    frees: Hashable = 0


class DeviceGaps:
    """The gaps of the devices that a pod could use on one node. They are valid until the node changes."""

    def __init__(self, cluster: Cluster, gaps: list[Gap]) -> None:
        self._cluster, self.gaps = cluster, gaps
        self._names = {name: name for gap in gaps for name in gap.lacking}
        self._gains: dict[Occupant, Amounts] = {}

    @classmethod
    def on(cls, cluster: Cluster, node: str, wanted: Wanted, ledger: Ledger | None = None) -> DeviceGaps | None:
        """Return the gaps; None if pods of other nodes may use such devices."""
        gaps: list[Gap] = []
        for pool in cluster.pools.on_node(cluster.nodes[node].place):
            seen = 0
            for criteria in wanted if pool.pool.problem is None else ():
                if devices := pool.verdict(criteria).usable & ~seen:
                    if cluster.pools.is_shared(pool.key):
                        return None
                    gaps += _gaps(cluster.ledger if ledger is None else ledger, pool, criteria, devices)
                    seen |= devices & ~pool.shareable
        return cls(cluster, gaps)

    @classmethod
    def kept(cls, occupants: Occupants, node: str, wanted: Wanted) -> DeviceGaps | None:
        """Return the gaps that all pods share which want these devices, until the node changes."""
        known: dict[Wanted, DeviceGaps | None] = occupants.table(DeviceGaps).setdefault(node, {})
        if wanted not in known:
            keep_bounded(known, wanted, cls.on(occupants.cluster, node, wanted), KEPT_WANTED)
        return known[wanted]

    def served(self, freed: Amounts) -> float:
        """Return how many devices can be had at most. Those that overlap are each counted."""
        return sum([gap.served(freed) for gap in self.gaps])

    def gain(self, occupant: Occupant) -> Amounts:
        """Return the most that its eviction frees of what is lacking. A promised device counts for the nominee."""
        if occupant not in self._gains:
            gain: dict[str, int] = {}
            for name, amount in self._used_by(occupant):
                if name in self._names:
                    gain[self._names[name]] = gain.get(name, 0) + amount
            self._gains[occupant] = gain
        return self._gains[occupant]

    def bundles[Member](self, gains: Mapping[Member, Amounts], freed: Amounts) -> list[Bundle[Member]]:
        """Return the victims with these gains in bundles, in the order of each bundle's last one.

        A bundle that has its devices to itself frees a number of them, so that it equals those on other cards.
        """
        total, users = summed((freed, *gains.values())), grouped((name, one) for one in gains for name in gains[one])
        before = {at: now for at, gap in enumerate(self.gaps) if (now := gap.served(freed)) < gap.served(total)}
        in_way = {at: {one for name in self.gaps[at].lacking for one in users.get(name, ())} for at in before}
        opened = grouped((one, at) for at in in_way for one in in_way[at])

        def needed_for(member: Member) -> Hashable:
            rest, gaps = plus(total, gains[member], -1), opened.get(member, ())
            is_needed = gaps and all(self.gaps[at].served(rest) <= before[at] for at in gaps)
            return frozenset(gaps) if is_needed else member

        def bundle(members: tuple[Member, ...]) -> Bundle[Member]:
            gaps = opened.get(members[0], ())
            if all(in_way[at].issubset(members) for at in gaps):
                return Bundle(members, sum(self.gaps[at].served(total) - before[at] for at in gaps))
            return Bundle(members, frozenset(summed(gains[one] for one in members).items()))

        return [bundle(tuple(some[::-1])) for some in grouped_by(reversed([*gains]), needed_for).values()][::-1]

    def _used_by(self, occupant: Occupant) -> Iterator[tuple[str, int]]:
        for device in occupant.devices.difference(occupant.promised_devices()):
            pool = str(device.pool_key)
            yield f"{pool} {device.device}", 1
            for (card, counter), amount in self._cluster.pools.drawn_by(device, self._cluster.ledger):
                yield f"{pool}:{card} {counter}", amount
        # A pod that this scheduler has bound has each share twice: in its claim, and in its commitment.
        results = (one for allocation in occupant.allocations() for one in allocation.devices.results)
        for result in {(one.device_id, one.share_id): one for one in results}.values():
            for name, consumed in result.consumed_capacity.items():
                capacity = full_name(name, result.driver)
                yield f"{result.device_id.pool_key} {result.device} {capacity}", max(consumed.nano, 0)


def _gaps(ledger: Ledger, pool: PoolOnNode, criteria: DeviceCriteria, devices: int) -> Iterator[Gap]:
    free, taken, title = pool.free_devices(ledger), ledger.taken(pool.key), str(pool.key)
    left, portions = dict(zip(pool.profile.keys, free.left, strict=True)), pool.portions(criteria)
    is_overdrawn = min(free.left, default=0) < 0
    for number in members(devices):
        name, is_shareable = pool.device(number).name, pool.shareable >> number & 1
        portion, lacking, is_exhausted = {}, {}, bool(free.exhausted >> number & 1)
        for capacity, amount in portions.get(number, ()):
            if amount > 0:
                portion[key := f"{title} {name} {capacity}"] = amount
                lacking[key] = amount - free.rooms[number][capacity]
        if taken is not None and (name in taken.dedicated if is_shareable else taken.has(name)):
            lacking[f"{title} {name}"] = 1
            # A partition that is promised to another pod may overlap it, and still lacks these counters.
            is_exhausted = is_overdrawn and not is_shareable and any(left[one] < 0 for one, _ in pool.charge(number))
        if is_exhausted:
            drawn = pool.charge(number)
            lacking |= {f"{title}:{one[0]} {one[1]}": rest for one, amount in drawn if (rest := amount - left[one]) > 0}
        yield Gap(lacking, portion if is_shareable else None)
