"""Chooses the closest devices out of sets in which any would do.

The choice descends from the widest level to the nearest. It stays in one group if any has enough, and otherwise fills
the groups that give most. Devices are bits. Of four on two PCIe roots, the first is taken:

>>> layout = DeviceLayout(((0b0011, 0b1100),), kinds=(0b1111,), drivers=(0b1111,))
>>> chooser = DeviceChooser(layout, unused=0b1110)
>>> bin(chooser.closest({0b1110: 2})), bin(chooser.closest({0b1110: 1}))
('0b1100', '0b10')
"""

from collections.abc import Iterable, Mapping
from math import gcd

from dra_scheduling.devices.bits import smallest, union
from dra_scheduling.devices.layout import DeviceLayout

Needs = Mapping[int, int]
"""Disjoint sets of devices, and how many of each are needed."""


class DeviceChooser:
    """A chooser of close devices on one node.

    Nobody has any part of the `unused` devices. `tiers` are disjoint sets of devices, each to be taken before the next
    one and before all other devices.
    """

    __slots__ = ("_layout", "_tiers", "_unused")

    def __init__(self, layout: DeviceLayout, unused: int, tiers: tuple[int, ...] = ()) -> None:
        self._layout = layout
        self._unused = unused
        self._tiers = (*tiers, ~union(tiers))

    def closest(self, needs: Needs) -> int:
        """Return the devices. Where levels do not nest, the descent starts at each of them in turn."""
        widest = len(self._layout.levels)
        depths = (widest,) if self._layout.are_nested else range(widest, 0, -1)
        return self.best(self._within(needs, depth) for depth in depths)

    def best(self, choices: Iterable[int]) -> int:
        """Return the first of the best choices. Each measure only decides among those that the ones before it leave."""
        left = list(dict.fromkeys(choices))
        for measure in (self._distance, self._tier, self._harm):
            if len(left) > 1:
                values = {devices: measure(devices) for devices in left}
                least = min(values.values())
                left = [devices for devices, value in values.items() if value == least]
        return left[0]

    def _distance(self, devices: int) -> list[int]:
        """Return whether each level splits the devices; then, from the widest on, lone drivers and groups."""
        drivers = [mask & devices for mask in self._layout.drivers if mask & devices]
        split, counts = list[int](), list[int]()
        for level in self._layout.levels:
            groups = level.touched(devices)
            lone = sum([not group & own for own in drivers if own & level.known for group in groups])
            split.append(len(groups) > 1)
            counts[:0] = lone, len(groups)
        return split + counts

    def _tier(self, devices: int) -> list[int]:
        return [sum([place * (devices & tier).bit_count() for place, tier in enumerate(self._tiers)])]

    def _harm(self, devices: int) -> list[int]:
        """Return the free pairs that break; then what stays free in the groups, of the same drivers and of any."""
        free = [mask & self._unused for mask in self._layout.drivers if mask & devices]
        own = sum(free)
        pairs, of_own, of_any = [], [], []
        for level in self._layout.levels:
            groups = level.touched(devices)
            pairs.append(sum([_broken_pairs(group & mask, devices) for group in groups for mask in free]))
            rest = sum(groups) & ~devices
            of_own.append((rest & own).bit_count())
            of_any.append((rest & self._unused).bit_count())
        return pairs + of_own + of_any

    def _within(self, needs: Needs, depth: int) -> int:
        """Return a choice by the first `depth` levels."""
        if all(devices.bit_count() == count for devices, count in needs.items()):
            return union(needs)
        if not depth:
            return union(self._first(devices, count) for devices, count in needs.items())
        level, chosen = self._layout.levels[depth - 1], 0
        if apart := {devices: count for devices, count in needs.items() if not devices & level.known}:
            chosen = self._within(apart, depth - 1)
        while left := _left(needs, chosen):
            devices = union(left)
            parts = [_part(left, group) for group in (*level.groups, level.others) if group & devices]
            most = max(map(_size, parts))
            options = [chosen | self._within(part, depth - 1) for part in parts if _size(part) == most]
            chosen = self.best(options)
        return chosen

    def _first(self, devices: int, count: int) -> int:
        chosen = 0
        for tier in self._tiers:
            chosen |= smallest(devices & tier, count - chosen.bit_count())
        return chosen


def _left(needs: Needs, chosen: int) -> Needs:
    counts = ((devices & ~chosen, count - (devices & chosen).bit_count()) for devices, count in needs.items())
    return {devices: count for devices, count in counts if count}


def _part(needs: Needs, group: int) -> Needs:
    """Return what the group can give, in the proportion of the needs if possible: each GPU with its network card."""
    units = gcd(*needs.values())
    whole = min(min((devices & group).bit_count() * units // count, units) for devices, count in needs.items())
    return {
        devices & group: count * whole // units or min(count, (devices & group).bit_count())
        for devices, count in needs.items()
        if devices & group
    }


def _size(part: Needs) -> tuple[int, int]:
    return len(part), sum(part.values())


def _broken_pairs(free: int, taken: int) -> int:
    return free.bit_count() // 2 - (free & ~taken).bit_count() // 2
