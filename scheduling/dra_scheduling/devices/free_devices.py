"""The devices of a pool that a node can reach and that are free in the ledger."""

from collections.abc import Mapping

import msgspec

from dra_scheduling.devices.bits import union
from dra_scheduling.devices.compatibility_groups import CounterSetMembers
from dra_scheduling.devices.consumable_capacity import Amounts
from dra_scheduling.devices.ledger import Charge, CounterKey
from dra_scheduling.devices.partitionable_devices import CounterState

CounterUsers = tuple[tuple[int, int], ...]
"""Each amount that is drawn from one counter, with the devices that draw it; the largest amount first."""


def drawing_more(users: CounterUsers, left: int) -> int:
    """Return the devices that draw more than is left."""
    found = 0
    for amount, devices in users:
        if amount <= left:
            break
        found |= devices
    return found


class Spending(msgspec.Struct, frozen=True, kw_only=True):
    """The devices (as bits) that draw the same from the counters of their pool."""

    devices: int
    charge: Charge


class AvailabilitySignature:
    """What the devices of a pool draw from counters, and with whom they do. One object stands for one content.

    `consumers` draw something, `sharers` draw from a set together with others, be it nothing. `users` belongs to
    `keys`.
    """

    __slots__ = ("_by_set", "companies", "consumers", "keys", "sharers", "spendings", "users")

    def __init__(self, spendings: tuple[Spending, ...], companies: tuple[CounterSetMembers, ...] = ()) -> None:
        self.spendings = spendings
        self.companies = companies
        self.keys = tuple(sorted({key for spending in spendings for key, _ in spending.charge}))
        users: dict[CounterKey, dict[int, int]] = {key: {} for key in self.keys}
        self._by_set = {key[0]: 0 for key in self.keys}
        for spending in spendings:
            for key, amount in spending.charge:
                self._by_set[key[0]] |= spending.devices
                users[key][amount] = users[key].get(amount, 0) | spending.devices
        self.users = tuple(tuple(sorted(amounts.items(), reverse=True)) for amounts in users.values())
        self.consumers = union(spending.devices for spending in spendings)
        self.sharers = union(company.devices for company in companies)

    def left(self, totals: Mapping[CounterKey, int], state: CounterState) -> tuple[int, ...]:
        """Return what is left of each counter, in the order of `keys`; it may be negative."""
        return tuple(totals.get(key, 0) - state.drawn.get(key, 0) for key in self.keys)

    def untouched(self, totals: Mapping[CounterKey, int], left: tuple[int, ...]) -> list[int]:
        """Return the devices of each counter set from which nothing has been drawn."""
        touched = {key[0] for key, amount in zip(self.keys, left, strict=True) if amount < totals.get(key, 0)}
        return [devices for name, devices in self._by_set.items() if name not in touched]

    def affordable(self, left: tuple[int, ...]) -> int:
        """Return the devices for which there is enough of every counter; those that draw nothing are not asked."""
        return self.consumers & ~union(map(drawing_more, self.users, left, strict=False))


NO_PROFILE = AvailabilitySignature(())


class FreeDevices(msgspec.Struct, frozen=True, kw_only=True):
    """The devices of a pool that are free and in reach of a node.

    `free` are devices that nobody has for himself and whose counters suffice, shareable ones with or without room left.
    `rooms` holds what is left of each capacity of shareable devices, by bit number. `charged` are shared devices, which
    have drawn from their counters already. `left` belongs to the profile's keys; `closed` says why it is not known.
    `allies` belongs to the profile's companies: the devices of each group that is still open; those that do not go with
    devices in use are `apart`. Those that only lack what is left of their counters are `exhausted`.
    """

    free: int
    rooms: dict[int, dict[str, int]] = {}
    charged: int = 0
    left: tuple[int, ...] = ()
    closed: str = ""
    allies: tuple[tuple[int, ...], ...] = ()
    apart: int = 0
    exhausted: int = 0

    def with_room_for(self, portions: Mapping[int, Amounts]) -> int:
        """Return those of the shareable devices that have room for their portion, given by bit number."""
        mask, rooms = 0, self.rooms
        for number, amounts in portions.items():
            left = rooms[number]
            for name, amount in amounts:
                if amount > left[name]:
                    break
            else:
                mask |= 1 << number
        return mask
