"""Adds up device time by queue and namespace, without decay.

A pod's time is off by up to one sample, and a shorter pod can be missed. After a restart, each entry gets the smaller
of the devices in use before and after the gap. Pods that start or end in the gap lose their part of it.
"""

import re
from collections.abc import Mapping

from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.device_usage import DeviceUsageEntry, DeviceUsageStatus
from kube_cel.quantity import NANO_PER_UNIT

Account = tuple[str, str, str]
"""A queue, a namespace and a device resource or a model."""
DevicesInUse = Mapping[Account, int]
"""In billionths of a device."""

OTHERS = "(others)"
"""Stands for the queue and the namespace of entries that the record has no room for. It is no valid name."""
MOST_RECORD_BYTES = 800_000
BYTES_PER_ENTRY = 100
BYTES_PER_ESCAPE = 12
LONGEST_NAME = 253
_PLAIN = re.compile(r"[\w./()-]*", re.ASCII)


class DeviceTimeMeter:
    """A meter that continues a stored record. It keeps totals, so a write that is repeated adds nothing."""

    def __init__(self, stored: DeviceUsageStatus, in_use: DevicesInUse, now: float) -> None:
        self._until, self._devices = int(now), devices_of(in_use)
        self._since = stored.since or time_of(self._until)
        self._seconds: dict[Account, float] = {}
        last = seconds_of(stored.until)
        gap = max(0.0, self._until - last) if last else 0.0
        for one in stored.entries:
            # Nothing starts while no scheduler runs, so what is in use at both ends of the gap was in use during it.
            bridged = gap * min(one.devices, self._devices.get(account_of(one), 0.0))
            _add(self._seconds, account_of(one), one.device_seconds + bridged)

    def sample(self, in_use: DevicesInUse, now: float) -> None:
        """Count the previous sample until now, and this one from now on."""
        elapsed = max(0, int(now) - self._until)
        for account, devices in self._devices.items():
            _add(self._seconds, account, devices * elapsed)
        self._until, self._devices = self._until + elapsed, devices_of(in_use)

    def start_after(self, deleted: DeviceUsageStatus) -> None:
        """Keep only what was counted after this record was written."""
        self._since = deleted.until or self._since
        for one in deleted.entries:
            _add(self._seconds, account_of(one), -one.device_seconds)
        self._seconds = {account: seconds for account, seconds in self._seconds.items() if round(seconds, 6) > 0}

    def status(self) -> DeviceUsageStatus:
        """Return the totals as of the last sample, after merging the entries that the record has no room for."""
        seconds, devices, size = self._seconds, self._devices, 0
        kept: dict[Account, float] = {}
        for account in sorted({*seconds, *devices}, key=lambda one: (one not in devices, -seconds.get(one, 0), one)):
            size += entry_bytes(account)
            merged = account if size <= MOST_RECORD_BYTES else (OTHERS, OTHERS, account[2])
            _add(kept, merged, seconds.get(account, 0.0))
        self._seconds = kept
        entries = (DeviceUsageEntry(*one, round(kept[one], 6), devices.get(one, 0.0)) for one in sorted(kept))
        return DeviceUsageStatus(self._since, time_of(self._until), tuple(entries))


def account_of(entry: DeviceUsageEntry) -> Account:
    """Return the queue, namespace and resource of an entry."""
    return entry.queue, entry.namespace, entry.resource


def devices_of(in_use: DevicesInUse) -> dict[Account, float]:
    """Return the amounts in devices, under names of a bounded length."""
    devices: dict[Account, float] = {}
    for (queue, namespace, resource), amount in in_use.items():
        # An annotation can name a queue of any length.
        _add(devices, (queue[:LONGEST_NAME], namespace, resource), amount / NANO_PER_UNIT)
    return devices


def _add(sums: dict[Account, float], account: Account, amount: float) -> None:
    sums[account] = sums.get(account, 0.0) + amount


def entry_bytes(account: Account) -> int:
    """Return no less than the bytes of the entry in JSON."""
    return BYTES_PER_ENTRY + sum(len(name) * (1 if _PLAIN.fullmatch(name) else BYTES_PER_ESCAPE) for name in account)
