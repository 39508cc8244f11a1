"""Consumable capacity (KEP-5075): the sizes of devices, and exactly how much of one a request takes."""

from collections.abc import Mapping, Sequence
from functools import lru_cache

from dra_scheduling.devices.bits import members
from dra_scheduling.model.slices import CapacityRequestPolicy, Device, DeviceCapacity
from dra_scheduling.queues.amounts import MEMORY

Amounts = tuple[tuple[str, int], ...]
"""Capacities by name, in the order of the names."""


def full_name(name: str, driver: str) -> str:
    """Return the name with its domain; without one it belongs to the driver."""
    return name if "/" in name else f"{driver}/{name}"


def portion(device: Device, driver: str, asked: Amounts) -> Amounts | None:
    """Return what a request takes of a shareable device, by full name; None where it never can.

    Every capacity of the device counts, asked for or not: without a request the policy's default is taken, without a
    policy the whole. A device without capacities is shared freely.
    """
    wanted = {full_name(name, driver): amount for name, amount in asked}
    taken: dict[str, int] = {}
    for name, capacity in device.capacity.items():
        key = full_name(name, driver)
        amount = _amount(capacity, wanted.pop(key, None))
        if amount is None or not 0 <= amount <= capacity.value.nano:
            return None
        taken[key] = amount
    return None if wanted else tuple(sorted(taken.items()))


def satisfies(device: Device, driver: str, asked: Amounts) -> bool:
    """Whether a device that is given away as a whole has all that is asked for."""
    offered = {full_name(name, driver): capacity.value.nano for name, capacity in device.capacity.items()}
    return all(0 <= amount <= offered.get(full_name(name, driver), -1) for name, amount in asked)


def room(device: Device, driver: str, consumed: Mapping[str, int]) -> dict[str, int]:
    """Return what is left of each capacity, by full name; it may be negative."""
    whole = {full_name(name, driver): capacity.value.nano for name, capacity in device.capacity.items()}
    return room_left(whole, driver, consumed)


def room_left(whole: Mapping[str, int], driver: str, consumed: Mapping[str, int]) -> dict[str, int]:
    """Return what `room` returns for a device with these capacities, by full name."""
    used = {full_name(name, driver): amount for name, amount in consumed.items()}
    return {name: total - used.get(name, 0) for name, total in whole.items()}


def is_consumable(capacity: DeviceCapacity) -> bool:
    """Whether a request can take more than nothing of it."""
    return 0 < (_amount(capacity, 1) or 0) <= capacity.value.nano


def _amount(capacity: DeviceCapacity, asked: int | None) -> int | None:
    policy = capacity.request_policy
    if policy is None:
        return capacity.value.nano if asked is None else asked
    if asked is None:
        return capacity.value.nano if policy.default is None else policy.default.nano
    return _rounded(policy, asked)


def _rounded(policy: CapacityRequestPolicy, asked: int) -> int | None:
    """Return the smallest amount that the policy allows and that is not less than asked for, or None."""
    if policy.default is not None and policy.default.nano == asked:
        return asked
    if policy.valid_values:
        return min((value.nano for value in policy.valid_values if value.nano >= asked), default=None)
    span = policy.valid_range
    if span is None:
        return asked
    amount = max(asked, span.min.nano)
    if span.step is not None:
        if span.step.nano <= 0:
            return None
        steps = -(-(amount - span.min.nano) // span.step.nano)
        amount = span.min.nano + steps * span.step.nano
    return None if span.max is not None and amount > span.max.nano else amount


class DeviceSize:
    """The capacities of a device, as one object for all that have the same. `whole` is its room while unused."""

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


@lru_cache(maxsize=4096)
def shared_by_default(sizes: Sizes) -> int:
    """Return the cards that a request without capacity does not get for itself, and of whose memory it takes nothing.

    Where the default is a part of the memory, or a device has none, such a request is meant as a share.
    """
    return sum(mask for size, mask in sizes if _is_shared_by_default(size))


def _is_shared_by_default(size: DeviceSize) -> bool:
    taken = (portion(size.device, size.driver, ()) or ()) if size.device.allow_multiple_allocations else ()
    return (full_name(MEMORY, size.driver), 0) in taken and all(amount < size.whole[name] for name, amount in taken)


def _can_give(size: DeviceSize, asked: Amounts) -> bool:
    if size.device.allow_multiple_allocations:
        return portion(size.device, size.driver, asked) is not None
    return satisfies(size.device, size.driver, asked)
