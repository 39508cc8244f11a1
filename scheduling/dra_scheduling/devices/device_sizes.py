"""The capacities of a device, as one object for all devices that have the same: a fleet has a handful of sizes."""

from collections.abc import Sequence
from functools import lru_cache

from dra_scheduling.devices.bits import members
from dra_scheduling.devices.consumable_capacity import Amounts, portion, room, satisfies
from dra_scheduling.model.slices import Device, DeviceCapacity


class DeviceSize:
    """Told apart by identity. `whole` is the room of such a device of which nothing is taken; nobody changes it."""

    __slots__ = ("device", "driver", "whole")

    def __init__(self, driver: str, device: Device) -> None:
        self.driver, self.device = driver, device
        self.whole = room(device, driver, {})


Sizes = tuple[tuple[DeviceSize, int], ...]
"""Devices, as bits, by their size."""


def sizes_of(driver: str, devices: Sequence[Device]) -> Sizes:
    """Return the devices by size, numbered as they are listed."""
    found: dict[DeviceSize, int] = {}
    for number, device in enumerate(devices):
        size = _size(driver, tuple(device.capacity.items()), is_shareable=device.allow_multiple_allocations)
        found[size] = found.get(size, 0) | 1 << number
    return tuple(found.items())


@lru_cache(maxsize=4096)
def _size(driver: str, capacity: tuple[tuple[str, DeviceCapacity], ...], *, is_shareable: bool) -> DeviceSize:
    return DeviceSize(driver, Device(name="", capacity=dict(capacity), allow_multiple_allocations=is_shareable))


@lru_cache(maxsize=4096)
def too_small(sizes: Sizes, asked: Amounts) -> int:
    """Return the devices that can never give these amounts."""
    return sum(mask for size, mask in sizes if not _can_give(size, asked))


@lru_cache(maxsize=4096)
def portions_of(sizes: Sizes, asked: Amounts, among: int) -> dict[int, Amounts]:
    """Return what a share takes of each of these devices that can give it, by bit number; nobody changes the result."""
    found = [(mask & among, portion(size.device, size.driver, asked)) for size, mask in sizes if mask & among]
    return dict(sorted((number, taken) for mask, taken in found if taken is not None for number in members(mask)))


@lru_cache(maxsize=4096)
def whole_rooms(sizes: Sizes, among: int) -> tuple[tuple[int, dict[str, int]], ...]:
    """Return the bit number of each of these devices with its room where nothing is taken, in order."""
    return tuple(sorted((number, size.whole) for size, mask in sizes for number in members(mask & among)))


def _can_give(size: DeviceSize, asked: Amounts) -> bool:
    if size.device.allow_multiple_allocations:
        return portion(size.device, size.driver, asked) is not None
    return satisfies(size.device, size.driver, asked)
