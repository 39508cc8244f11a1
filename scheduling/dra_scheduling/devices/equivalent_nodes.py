"""The devices in reach of a node, as one object for all nodes whose devices look the same and are taken alike.

Devices look the same if they differ only in names and in attributes that no selector has read so far.
"""

from collections.abc import Hashable
from weakref import WeakValueDictionary

from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.devices.cel_views import marks
from dra_scheduling.devices.consumable_capacity import Amounts, portions_of
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.free_devices import NO_PROFILE, FreeDevices
from dra_scheduling.devices.indexed_slice import NodePlace, SliceOnNode
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.devices.pool_index import PoolIndex
from kube_cel.reads import Read

KEPT_SIGHTS = 32


class DeviceMake:
    """The devices of a node, whoever has them, as one object for equivalent nodes."""

    __slots__ = ("__weakref__", "has_counters", "shared")

    def __init__(self, pools: tuple[PoolOnNode, ...]) -> None:
        self.has_counters = any(pool.profile is not NO_PROFILE for pool in pools)
        self.shared = tuple((pool.sizes, pool.shareable) for pool in pools)
        """For each pool, its devices by size and those that can be shared."""


class DeviceState:
    """A make, and what is to be had of each of its pools. Told apart by identity."""

    __slots__ = ("__weakref__", "_seen", "free", "make")

    def __init__(self, make: DeviceMake, free: tuple[FreeDevices, ...]) -> None:
        self.make, self.free = make, free
        self._seen: dict[Amounts, Hashable] = {}

    def seen_by(self, criteria: DeviceCriteria) -> Hashable:
        """Return what a lone request can tell of it: which devices have room for its share, but not how much."""
        found = self._seen.get(criteria.capacity)
        if found is not None:
            return found
        if self.make.has_counters:
            return self
        seen: list[Hashable] = [self.make]
        for (sizes, shareable), free in zip(self.make.shared, self.free, strict=True):
            seen += (free.free, shareable and free.with_room_for(portions_of(sizes, criteria.capacity, shareable)))
        return keep_bounded(self._seen, criteria.capacity, tuple(seen), KEPT_SIGHTS)


class DeviceStates:
    """An index of the nodes' device states, for selectors that read no more than `reads`."""

    __slots__ = ("_by_node", "_ledger", "_makes", "_pools", "_states", "reads")

    def __init__(self, pools: PoolIndex, ledger: Ledger, reads: frozenset[Read] = frozenset()) -> None:
        self._pools, self._ledger, self.reads = pools, ledger, reads
        self._by_node: dict[str, tuple[tuple[PoolOnNode, ...], DeviceMake | None]] = {}
        self._makes = WeakValueDictionary[Hashable, DeviceMake]()
        self._states = WeakValueDictionary[Hashable, DeviceState]()

    def of(self, node: NodePlace) -> DeviceState | None:
        """Return the state of the node's devices, None if it is like no other node's."""
        pools = self._pools.on_node(node)
        known, make = self._by_node.get(node.name, (None, None))
        # All nodes without pools have the same empty tuple, whatever slices without devices come and go.
        if known is not pools or not pools:
            make = self._make_of(node, pools)
            self._by_node[node.name] = pools, make
        if make is None:
            return None
        free = tuple([pool.free_devices(self._ledger) for pool in pools])
        if make.has_counters and any(one.closed for one in free):
            return None
        key = (make, *map(_content, free))
        found = self._states.get(key)
        if found is None:
            found = self._states[key] = DeviceState(make, free)
        return found

    def forget(self, node: str) -> None:
        """Drop what is kept for a node that is gone."""
        self._by_node.pop(node, None)

    def _make_of(self, node: NodePlace, pools: tuple[PoolOnNode, ...]) -> DeviceMake | None:
        """Return None where refusals name a pool or a slice, or where devices take resources of the node."""
        if self._pools.ignored_on(node) or any(map(_is_special, pools)):
            return None
        key = (self._pools.drivers_on(node), *map(self._look_of, pools))
        found = self._makes.get(key)
        if found is None:
            found = self._makes[key] = DeviceMake(pools)
        return found

    def _look_of(self, pool: PoolOnNode) -> Hashable:
        counters = () if pool.profile is NO_PROFILE else (pool.profile, *pool.pool.totals.items())
        slices = map(self._slice_look, pool.slice_views)
        return pool.key.driver, pool.pinned, pool.has_conditions, pool.sizes, counters, *slices

    def _slice_look(self, view: SliceOnNode) -> Hashable:
        one = view.indexed_slice
        read = tuple(map(marks(one.key.driver, self.reads), one.devices))
        return view.visible, read, tuple(view.needs.items()), tuple(one.taints.items())


def _is_special(pool: PoolOnNode) -> bool:
    return pool.pool.problem is not None or pool.takes_of_node


def _content(free: FreeDevices) -> Hashable:
    rooms = [amount for left in free.rooms.values() for amount in left.values()]
    return free.free, free.charged, free.left, free.allies, free.apart, free.exhausted, *rooms
