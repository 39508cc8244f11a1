"""The slices of one pool, by generation: whether they are all there and fit together, and what a node sees of them."""

from collections.abc import Iterator, Mapping, Sequence

from dra_scheduling.basics.features import (
    COMPATIBILITY_GROUPS,
    OPTIONAL_NODE_OPERATIONS,
    PARTITIONABLE_DEVICES,
    Features,
)
from dra_scheduling.basics.mappings import add_count, exchange, remove_member
from dra_scheduling.basics.unknown_fields import field_problem
from dra_scheduling.devices.compatibility_groups import has_groups
from dra_scheduling.devices.indexed_slice import (
    EVERY_NODE,
    IndexedSlice,
    NodePlace,
    Placements,
    Reach,
    SliceOnNode,
    reached_from,
)
from dra_scheduling.devices.ledger import Charge, CounterKey, TakenDevices
from dra_scheduling.devices.node_view import PoolOnNode, PoolProblem
from dra_scheduling.devices.partitionable_devices import CounterBook, CounterState
from dra_scheduling.devices.product_names import is_admin_device
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.slices import Device

INCOMPLETE = "PoolIncomplete"
INVALID = "PoolInvalid"
SUPERSEDED = "PoolSuperseded"


class Generation:
    """The slices of one pool that carry one generation number, with what tells whether they are all there."""

    __slots__ = (
        "_drawers",
        "_features",
        "_has_counters",
        "_has_groups",
        "_unknown",
        "anchored",
        "clashing",
        "counters",
        "counts",
        "homes",
        "misread",
        "number",
        "slices",
        "version",
        "views",
        "wide",
    )

    def __init__(self, number: int, features: Features) -> None:
        self.number = number
        self._features = features
        self._unknown: dict[str, str] = {}
        """The problems of slices with unknown fields, which may concern counters that the whole pool shares."""
        self._has_counters = features.has(PARTITIONABLE_DEVICES)
        self._has_groups = features.has(COMPATIBILITY_GROUPS)
        self.slices: dict[str, IndexedSlice] = {}
        self.counts: dict[int, int] = {}
        self.homes: dict[str, tuple[IndexedSlice, ...]] = {}
        self.clashing: set[str] = set()
        self.misread: set[str] = set()
        """Slices with compatibility groups while that feature is off."""
        self.counters = CounterBook()
        self.version = object()
        self._drawers: dict[str, list[str]] | None = None
        self.anchored: dict[str, dict[str, IndexedSlice]] = {}
        self.wide: dict[Placements, dict[str, IndexedSlice]] = {}
        self.views: dict[tuple[bool, tuple[tuple[str, int], ...]], PoolOnNode] = {}

    def add(self, indexed_slice: IndexedSlice) -> None:
        """Take in a slice that is not there yet."""
        self.forget_views()
        self.slices[indexed_slice.name] = indexed_slice
        if self._has_counters:
            self.counters.add(indexed_slice.content.spec.shared_counters, indexed_slice.devices)
        add_count(self.counts, indexed_slice.content.spec.pool.resource_slice_count, 1)
        if not self._has_groups and any(map(has_groups, indexed_slice.devices)):
            self.misread.add(indexed_slice.name)
        if fields := indexed_slice.content.spec.unknown_fields:
            problem = field_problem(f"ResourceSlice {indexed_slice.name}", fields, self._features)
            exchange(self._unknown, indexed_slice.name, problem or None)
        alone = (indexed_slice,)
        for device in indexed_slice.devices:
            others = self.homes.get(device.name)
            if others:
                self.clashing.add(device.name)
            self.homes[device.name] = (*others, indexed_slice) if others else alone
        if indexed_slice.reach.is_everywhere:
            self.wide.setdefault(indexed_slice.placements, {})[indexed_slice.name] = indexed_slice
        for node in indexed_slice.reach.nodes:
            self.anchored.setdefault(node, {})[indexed_slice.name] = indexed_slice

    def remove(self, indexed_slice: IndexedSlice) -> None:
        """Let a slice go that is there."""
        self.forget_views()
        del self.slices[indexed_slice.name]
        if self._has_counters:
            self.counters.remove(indexed_slice.content.spec.shared_counters, indexed_slice.devices)
        add_count(self.counts, indexed_slice.content.spec.pool.resource_slice_count, -1)
        self.misread.discard(indexed_slice.name)
        self._unknown.pop(indexed_slice.name, None)
        for name in {device.name for device in indexed_slice.devices}:
            self._leave_home(name, indexed_slice)
        if indexed_slice.reach.is_everywhere:
            remove_member(self.wide, indexed_slice.placements, indexed_slice.name)
        for node in indexed_slice.reach.nodes:
            remove_member(self.anchored, node, indexed_slice.name)

    def forget_views(self) -> None:
        """Drop what nodes see: the slices, or the taints on their devices, changed."""
        self.views.clear()
        self.version = object()
        self._drawers = None

    def problem(self) -> PoolProblem | None:
        """Return why the devices must not be handed out, or None."""
        if len(self.counts) > 1:
            counts = ", ".join(map(str, sorted(self.counts)))
            text = f"its slices disagree on resourceSliceCount ({counts})"
            return PoolProblem(INVALID, text, self._has_missing_slices)
        if self.clashing:
            return PoolProblem(INVALID, f"it has two devices called {min(self.clashing)}", self._has_missing_slices)
        expected = next(iter(self.counts))
        if len(self.slices) != expected:
            seen = f"{len(self.slices)} of {expected} slices of generation {self.number} seen"
            return PoolProblem(INCOMPLETE, f"it is being updated, {seen}", self._has_missing_slices)
        if self._unknown:
            return PoolProblem(INVALID, min(self._unknown.values()), has_unknown_field=True)
        if self.misread:
            # Its other devices might draw from a counter set together with devices that do not go with them.
            return PoolProblem(INCOMPLETE, f"it has compatibility groups, and feature {COMPATIBILITY_GROUPS} is off")
        wrong = self.counters.problem()
        return PoolProblem(INVALID, wrong) if wrong else None

    @property
    def _has_missing_slices(self) -> bool:
        return len(self.slices) < max(self.counts)

    def is_seen_from(self, place: NodePlace) -> bool:
        """Whether the node reaches any of the slices."""
        return place.name in self.anchored or any(reached_from(placements, place) for placements in self.wide)

    def device(self, name: str) -> Device | None:
        """Return the device of that name."""
        homes = self.homes.get(name)
        return None if not homes else homes[0].devices[number_of(homes[0], name)]

    def charge(self, name: str) -> Charge | None:
        """Return what the device of that name draws from counters, None if there is no such device."""
        homes = self.homes.get(name)
        if not homes:
            return None
        return homes[0].charges[number_of(homes[0], name)] if homes[0].charges else ()

    def drawing_from(self, counter_set: str) -> Sequence[str]:
        """Return the names of the devices that draw from the counter set."""
        if self._drawers is None:
            self._drawers = {}
            for name, homes in self.homes.items():
                for consumption in homes[0].devices[number_of(homes[0], name)].consumes_counters:
                    self._drawers.setdefault(consumption.counter_set, []).append(name)
        return self._drawers.get(counter_set, ())

    def view(self, pool: Pool, place: NodePlace) -> PoolOnNode:
        """Return the pool as the node sees it; nodes that reach the same devices get the same object."""
        seen = [(one, one.visible_on(place)) for one in self.anchored.get(place.name, {}).values()]
        for placements, slices in self.wide.items():
            reached = reached_from(placements, place)
            if reached:
                seen += [(indexed_slice, reached & indexed_slice.everything) for indexed_slice in slices.values()]
        seen = sorted((pair for pair in seen if pair[1]), key=lambda pair: pair[0].name)
        can_skip = OPTIONAL_NODE_OPERATIONS in place.declared_features
        content = (can_skip, tuple((indexed_slice.name, mask) for indexed_slice, mask in seen))
        found = self.views.get(content)
        if found is None:
            found = self.views[content] = PoolOnNode(pool.key, pool, line_up(seen, can_skip=can_skip), pool.features)
        return found

    def _leave_home(self, name: str, indexed_slice: IndexedSlice) -> None:
        others = tuple(home for home in self.homes[name] if home is not indexed_slice)
        exchange(self.homes, name, others or None)
        if len(others) <= 1:
            self.clashing.discard(name)


class Pool:
    """All slices of one driver's pool, obsolete ones included: a slice may be replaced before its successor is seen."""

    __slots__ = (
        "_counter_stamp",
        "_counter_state",
        "_generations",
        "current",
        "features",
        "key",
        "nodes",
        "problem",
        "wide",
    )

    def __init__(self, key: PoolKey, features: Features) -> None:
        self.key = key
        self.features = features
        self._counter_stamp: tuple[object, object] | None = None
        self._counter_state = CounterState({})
        self.current = Generation(-1, features)
        self.problem: PoolProblem | None = None
        self.nodes: dict[str, int] = {}
        self.wide = 0
        self._generations: dict[int, Generation] = {}

    @property
    def is_gone(self) -> bool:
        """Whether no slice is left."""
        return not self._generations

    @property
    def reach(self) -> Reach:
        """The nodes that any slice of the pool could be reached from."""
        return EVERY_NODE if self.wide else Reach(frozenset(self.nodes))

    @property
    def hardware(self) -> list[Device]:
        """The devices of the present generation, except those that only give monitors access to the others."""
        return [one for part in self.current.slices.values() for one in part.devices if not is_admin_device(one)]

    @property
    def is_settled(self) -> bool:
        """Whether a device that it lacks is gone. A driver that starts may publish an empty first generation."""
        return self.problem is None and (bool(self.current.homes) or self.current.number > 1)

    @property
    def validity(self) -> tuple[int, str]:
        """What changes for every node of the pool at once: its generation, and whether it is complete and valid."""
        return self.current.number, self.problem.reason if self.problem is not None else ""

    @property
    def totals(self) -> Mapping[CounterKey, int]:
        """The shared counters."""
        return self.current.counters.totals

    @property
    def version(self) -> object:
        """Another object after every change of the present generation."""
        return self.current.version

    def counter_state(self, taken: TakenDevices) -> CounterState:
        """Return what has been drawn from the counters."""
        stamp = self._counter_stamp
        if stamp is None or stamp[0] is not taken.stamp or stamp[1] is not self.version:
            self._counter_state = CounterState.of(taken, self.current.counters, self.current.device)
            self._counter_stamp = (taken.stamp, self.version)
        return self._counter_state

    def slices(self) -> Iterator[IndexedSlice]:
        """Yield all slices, obsolete ones too."""
        for generation in self._generations.values():
            yield from generation.slices.values()

    def is_seen_from(self, place: NodePlace) -> bool:
        """Whether the node reaches any slice, an obsolete one too: then those that are not seen yet may be for it."""
        return any(generation.is_seen_from(place) for generation in self._generations.values())

    def superseded_on(self, place: NodePlace) -> PoolOnNode | None:
        """Return the pool as a node sees it whose slices are all of older generations, None for any other node."""
        older = [number for number, one in self._generations.items() if one.is_seen_from(place)]
        if not older or self.current.number in older:
            return None
        here, newest = max(older), self.current.number
        text = f"its slices for this node are of generation {here}, generation {newest} is published for other nodes"
        return PoolOnNode(self.key, SupersededPool(self, PoolProblem(SUPERSEDED, text)), (), self.features)

    def forget_views(self) -> None:
        """Drop what nodes see of any generation."""
        for generation in self._generations.values():
            generation.forget_views()

    def add(self, indexed_slice: IndexedSlice) -> None:
        """Take in a slice that is not there yet."""
        number = indexed_slice.content.spec.pool.generation
        self._generations.setdefault(number, Generation(number, self.features)).add(indexed_slice)
        self.wide += indexed_slice.reach.is_everywhere
        for node in indexed_slice.reach.nodes:
            self.nodes[node] = self.nodes.get(node, 0) + 1
        self._update_current()

    def remove(self, indexed_slice: IndexedSlice) -> None:
        """Let a slice go that is there."""
        number = indexed_slice.content.spec.pool.generation
        self._generations[number].remove(indexed_slice)
        if not self._generations[number].slices:
            del self._generations[number]
        self.wide -= indexed_slice.reach.is_everywhere
        for node in indexed_slice.reach.nodes:
            add_count(self.nodes, node, -1)
        self._update_current()

    def _update_current(self) -> None:
        if self._generations:
            self.current = self._generations[max(self._generations)]
            self.problem = self.current.problem()


class SupersededPool:
    """A pool of which a node reaches nothing but slices of older generations: it has no device for that node."""

    __slots__ = ("_pool", "problem")

    def __init__(self, pool: Pool, problem: PoolProblem) -> None:
        self._pool = pool
        self.problem: PoolProblem | None = problem

    @property
    def totals(self) -> Mapping[CounterKey, int]:
        """The shared counters."""
        return self._pool.totals

    @property
    def version(self) -> object:
        """Another object after every change of the present generation."""
        return self._pool.version

    def counter_state(self, taken: TakenDevices) -> CounterState:
        """Return what has been drawn from the counters."""
        return self._pool.counter_state(taken)


def line_up(seen: list[tuple[IndexedSlice, int]], *, can_skip: bool) -> tuple[SliceOnNode, ...]:
    """Return the slices side by side, each with its visible devices."""
    slice_views, offset = [], 0
    for one, mask in seen:
        slice_views.append(SliceOnNode(indexed_slice=one, visible=mask, offset=offset, can_skip_operations=can_skip))
        offset += len(one.devices)
    return tuple(slice_views)


def number_of(home: IndexedSlice, name: str) -> int:
    """Return the number of the device in its slice. Raises KeyError if it is not there."""
    try:
        return home.names.index(name)
    except ValueError:
        raise KeyError(name) from None
