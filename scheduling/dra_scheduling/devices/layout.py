"""Which devices of a node are close to each other, and which are equal but for their place.

Of an attribute that is a list, only the first value counts. A negative number counts as no value.
"""

from collections.abc import Hashable, Iterable, Mapping
from functools import lru_cache
from itertools import groupby, pairwise
from operator import attrgetter
from typing import NamedTuple

import msgspec

from dra_scheduling.basics.close_attributes import CloseAttributes
from dra_scheduling.devices.attributes import first_value
from dra_scheduling.devices.bits import members, union
from dra_scheduling.devices.indexed_slice import DevicePlacement, SliceOnNode
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.model.slices import DeviceAttribute

MOST_GROUPS = 64
"""An attribute with more values on one node is ignored there, which bounds the time of a choice."""
_encode = msgspec.json.Encoder(enc_hook=str, order="deterministic").encode
_effects = attrgetter(
    "capacity",
    "allow_multiple_allocations",
    "binds_to_node",
    "binding_conditions",
    "binding_failure_conditions",
    "node_allocatable_resources",
)
Masks = tuple[int, ...]


class LayoutLevel:
    """One level of closeness: `groups` of devices with one value. `known` are those of drivers that publish any."""

    __slots__ = ("groups", "known", "others")

    def __init__(self, groups: Masks, drivers: Masks) -> None:
        self.groups = groups
        self.others = ~union(groups)
        self.known = union(devices for devices in drivers if devices & ~self.others)

    def touched(self, devices: int) -> list[int]:
        """Return the groups of the devices. One that lacks a value which its driver gives to others is a group."""
        groups = [group for group in self.groups if group & devices]
        lacking = devices & self.known & self.others
        return groups + [1 << number for number in members(lacking)] if lacking else groups


class DeviceLayout:
    """The devices of a node by level, the nearest first. Nodes that are built alike have the same object.

    Devices of one of the `kinds` can replace each other: no charge, wait or reach of an allocation changes by that.
    Slices with no listed attribute and nothing to share or cut are in no kind. The levels are nested if each group
    lies in one group of the next level.
    """

    __slots__ = ("are_nested", "drivers", "kinds", "levels")

    def __init__(self, levels: tuple[Masks, ...], kinds: Masks, drivers: Masks) -> None:
        self.levels = tuple(LayoutLevel(groups, drivers) for groups in levels)
        self.are_nested = all(
            any(not group & ~one for one in wider) for near, wider in pairwise(levels) for group in near
        )
        self.kinds = kinds
        self.drivers = drivers


class _SliceFacts(NamedTuple):
    """All that a layout reads of a slice. It has no names of nodes or devices, so that equal slices are laid out once.

    `columns` has each published name of an attribute: its level, and its value on each device.
    """

    driver: str
    offset: int
    visible: int
    columns: tuple[tuple[int, tuple[DeviceAttribute | None, ...]], ...]
    kinds: tuple[tuple[bytes, int], ...]


def layout_of(pools: Iterable[PoolOnNode], attributes: CloseAttributes) -> DeviceLayout | None:
    """Return the layout of the usable pools side by side, None if no choice of devices is better than another."""
    facts, offset = [], 0
    for pool in pools:
        if pool.pool.problem is not None:
            continue
        driver = pool.key.driver
        for view in pool.slice_views:
            published = [device.attributes for device in view.indexed_slice.devices] if attributes else []
            names = set[str]().union(*published)
            keys = [(level, key) for level, key in _keys(attributes, driver) if key in names]
            columns = tuple([(level, tuple([one.get(key) for one in published])) for level, key in keys])
            if columns or view.indexed_slice.shareable or view.indexed_slice.charges:
                facts.append(_SliceFacts(driver, offset + view.offset, view.visible, columns, _kinds(pool, view)))
        offset += pool.width
    return _joined(*facts) if facts else None


@lru_cache(maxsize=256)
def _keys(attributes: CloseAttributes, driver: str) -> tuple[tuple[int, str], ...]:
    """Return the keys to look up, each with its level. A name without a domain is in that of the driver."""
    names = [(level, name) for level, names in enumerate(attributes) for name in names]
    return tuple(
        dict.fromkeys((level, key) for level, name in names for key in (name, name.removeprefix(f"{driver}/")))
    )


def _kinds(pool: PoolOnNode, view: SliceOnNode) -> tuple[tuple[bytes, int], ...]:
    """Return the runs of neighbours that are of one kind, each with a key for it."""
    piece = view.indexed_slice
    kinds: list[object] = list(map(_effects, piece.devices))
    if piece.charges:
        # A partition is charged its part of the card, so the card's size counts and its name does not.
        # A counter that it uses up only marks its place on the card.
        totals = pool.pool.totals
        draws = (
            sorted("" if amount == totals.get(key) else f"{key[1]} {amount}/{totals.get(key)}" for key, amount in one)
            for one in piece.charges
        )
        kinds = list(zip(kinds, draws, strict=True))
    place = piece.placements
    of_slice = (piece.key.driver, piece.content.spec.skip_node_operations)
    if isinstance(place, DevicePlacement) and kinds.count(kinds[0]) == len(kinds):
        return ((_encode((of_slice, bool(place.node), place.term, kinds[0])), piece.everything),)
    places = map(piece.placement, range(len(kinds)))
    runs, start = [], 0
    for kind, run in groupby((bool(one.node), one.term, kind) for one, kind in zip(places, kinds, strict=True)):
        end = start + len(list(run))
        runs.append((_encode((of_slice, *kind)), (1 << end) - (1 << start)))
        start = end
    return tuple(runs)


@lru_cache(maxsize=1024)
def _joined(*slices: _SliceFacts) -> DeviceLayout:
    values: dict[int, dict[int, Hashable]] = {}
    kinds: dict[Hashable, int] = {}
    drivers: dict[str, int] = {}
    for one in slices:
        for level, column in one.columns:
            for number in members(one.visible):
                if (value := first_value(column[number])) is not None:
                    values.setdefault(level, {}).setdefault(one.offset + number, value)
        for kind, mask in one.kinds:
            kinds[kind] = kinds.get(kind, 0) | (mask & one.visible) << one.offset
        drivers[one.driver] = drivers.get(one.driver, 0) | one.visible << one.offset
    levels = tuple(groups for level in sorted(values) if len(groups := _groups(values[level])) <= MOST_GROUPS)
    return _interned(levels, tuple(kinds.values()), tuple(drivers.values()))


def _groups(values: Mapping[int, Hashable]) -> Masks:
    groups: dict[Hashable, int] = {}
    for number, value in values.items():
        groups[value] = groups.get(value, 0) | 1 << number
    return tuple(sorted(groups.values()))


_interned = lru_cache(maxsize=4096)(DeviceLayout)
