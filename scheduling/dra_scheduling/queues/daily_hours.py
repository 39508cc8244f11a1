"""Adds up GPU time by day (UTC), queue, namespace and model.

Each day's record says up to which second it counts, and the days are stored in order. So the latest record is all that
a new leader needs. The gap since then counts for the GPUs that were in use at both of its ends.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import add_count
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.device_usage import DailyUsageEntry, DailyUsageStatus, ProductModels
from dra_scheduling.queues.device_hours import OTHERS, Account, DevicesInUse, devices_of, entry_bytes
from dra_scheduling.queues.product_models import united

DAY = 86_400
MOST_DAY_BYTES = 200_000
BORROWED_BYTES = 75
"""What an entry grows by if it has borrowed."""
LONG_GAP_SECONDS = 900
"""More than a restart or a change of leader takes. Counting may have been off meanwhile, while pods came and went."""
_NAME = re.compile(r"([-a-z0-9]+)\.(\d{4}-\d\d-\d\d)")
Sums = Mapping[Account, float]


class ModelSample(NamedTuple):
    """The GPUs in use by queue, namespace and model, and the same by the creation time of their pods or claims."""

    in_use: DevicesInUse
    by_creation: Mapping[tuple[Account, str], int]
    borrowed_parts: Mapping[tuple[str, str], float] = {}
    """By queue and model, the part of its GPUs that is above the queue's quota."""
    products: tuple[ProductModels, ...] = ()


class _Use(NamedTuple):
    """GPUs or GPU seconds, and the borrowed ones among them."""

    whole: float = 0.0
    borrowed: float = 0.0

    def plus(self, other: _Use, times: int = 1) -> _Use:
        return _Use(self.whole + other.whole * times, self.borrowed + other.borrowed * times)


_NO_USE = _Use()


@dataclass(slots=True)
class _Day:
    since: int
    until: int
    is_split: bool
    devices: Mapping[Account, _Use]
    gap: int = 0
    seconds: dict[Account, _Use] = field(default_factory=dict)
    products: tuple[ProductModels, ...] = ()

    def status(self, entries: tuple[DailyUsageEntry, ...]) -> DailyUsageStatus:
        return DailyUsageStatus(time_of(self.since), time_of(self.until), entries, self.gap, self.is_split)

    def entries_of(self, accounts: Iterable[Account]) -> tuple[DailyUsageEntry, ...]:
        seconds, devices = self.seconds, self.devices
        return tuple(_entry(one, seconds.get(one, _NO_USE), devices.get(one, _NO_USE)) for one in sorted(accounts))


class DailyMeter:
    """A meter that continues the latest stored day. It keeps totals, so a write that is repeated adds nothing."""

    def __init__(self, latest: DailyUsageStatus, sample: ModelSample, now: float) -> None:
        day = _day_of(latest, _through_gap(latest, sample), now)
        self._days = [day]
        _count_until(
            self._days, now, is_gap=now - day.until > LONG_GAP_SECONDS, is_split=day.is_split or not day.devices
        )
        self.sample(sample, now)

    def sample(self, sample: ModelSample, now: float) -> None:
        """Count the previous sample until now, and this one from now on. A clock that was set back counts nothing."""
        _count_until(self._days, now)
        parts = sample.borrowed_parts
        self._days[-1].products = united((*self._days[-1].products, *sample.products))
        self._days[-1].devices = {
            account: _Use(devices, round(devices * parts.get((account[0], account[2]), 0.0), 9))
            for account, devices in devices_of(sample.in_use).items()
        }

    def namespaces(self) -> set[str]:
        """Return those that have a part in the days that it still has."""
        return {account[1] for day in self._days for account in (*day.seconds, *day.devices)} - {OTHERS}

    def days_of(self, namespace: str) -> list[DailyUsageStatus]:
        """Return these days with the entries of one namespace."""
        return [
            day.status(day.entries_of({one for one in (*day.seconds, *day.devices) if one[1] == namespace}))
            for day in self._days
        ]

    def oldest(self) -> tuple[DailyUsageStatus, bool]:
        """Return the day that is to be stored next, and whether it is over."""
        day = self._days[0]
        return replace(day.status(_entries(day)), products=day.products), len(self._days) > 1

    def drop_oldest(self) -> None:
        """Forget a day that is over and stored."""
        del self._days[0]


def counted_on(latest: DailyUsageStatus, now: float) -> list[DailyUsageStatus]:
    """Return this day and the later ones until now, if its last GPUs have stayed in use."""
    days = [_day_of(latest, {(one.queue, one.namespace, one.model): one.devices for one in latest.entries}, now)]
    _count_until(days, now)
    return [day.status(day.entries_of({*day.seconds, *day.devices})) for day in days]


def date_of(seconds: float) -> str:
    """Return the day in UTC, such as `2026-03-01`."""
    return time_of(int(seconds)).partition("T")[0]


def record_and_date(name: str) -> tuple[str, str]:
    """Return the two parts of a DailyUsage's name; empty ones for a name that no scheduler gives."""
    found = _NAME.fullmatch(name)
    return (found[1], found[2]) if found and seconds_of(f"{found[2]}T00:00:00Z") else ("", "")


def _day_of(stored: DailyUsageStatus, devices: Sums, now: float) -> _Day:
    """Return a stored day, of whose last GPUs these `devices` are still in use."""
    since, until = int(seconds_of(stored.since) or now), int(seconds_of(stored.until) or now)
    seconds: dict[Account, _Use] = {}
    staying: dict[Account, _Use] = {}
    for one in stored.entries:
        account = one.queue, one.namespace, one.model
        seconds[account] = seconds.get(account, _NO_USE).plus(_Use(one.device_seconds, one.borrowed_seconds))
        if one.devices and (left := devices.get(account)):
            staying[account] = _Use(left, one.borrowed_devices * (left / one.devices))
    is_split = stored.is_split or not stored.entries
    return _Day(since, until, is_split, staying, stored.gap_seconds, seconds, stored.products)


def _count_until(days: list[_Day], now: float, *, is_gap: bool = False, is_split: bool = True) -> None:
    """Count the devices of the last day, and add days as needed. `is_split` if their borrowed parts are known."""
    while True:
        day = days[-1]
        midnight = (day.since // DAY + 1) * DAY
        elapsed = max(0, min(int(now), midnight) - day.until)
        for account, devices in day.devices.items():
            day.seconds[account] = day.seconds.get(account, _NO_USE).plus(devices, elapsed)
        day.until += elapsed
        day.gap += elapsed if is_gap else 0
        if day.until < midnight:
            return
        days.append(_Day(midnight, midnight, is_split, day.devices))


def _through_gap(latest: DailyUsageStatus, sample: ModelSample) -> Sums:
    """Return the stored devices that are still in use, be it under another name of their model or in a merged row."""
    old: dict[Account, int] = {}
    for (account, created), amount in sample.by_creation.items():
        if seconds_of(created) <= seconds_of(latest.until) + LONG_GAP_SECONDS:
            add_count(old, account, amount)
    left: list[tuple[tuple[str, ...], float]] = [*devices_of(old).items()]
    found = defaultdict[Account, float](float)
    for width in (3, 2, 1, 0):
        unmatched = defaultdict[tuple[str, ...], float](float)
        for names, devices in left:
            unmatched[names[:width]] += devices
        for one in latest.entries:
            account = one.queue, one.namespace, one.model
            if width > 1 or account[width] == OTHERS:
                taken = min(one.devices - found[account], unmatched[account[:width]])
                found[account] += taken
                unmatched[account[:width]] -= taken
        left = [*unmatched.items()]
    return {account: devices for account, devices in found.items() if devices > 0}


def _entries(day: _Day) -> tuple[DailyUsageEntry, ...]:
    """Return the rows. In a record that fills up, the smallest lose their namespace, and at last all their names.

    The day then forgets those names too, unless they use GPUs and may yet earn a row.
    """
    rows: dict[Account, tuple[_Use, _Use]] = {}
    kept: dict[Account, _Use] = {}
    size = 0
    for account in sorted({*day.seconds, *day.devices}, key=lambda one: (-day.seconds.get(one, _NO_USE).whole, one)):
        seconds, devices = day.seconds.get(account, _NO_USE), day.devices.get(account, _NO_USE)
        row = account if size < MOST_DAY_BYTES * 3 // 4 else (account[0], OTHERS, account[2])
        more = BORROWED_BYTES if seconds.borrowed or devices.borrowed or row != account else 0
        if row not in rows and (size := size + entry_bytes(row) + more) > MOST_DAY_BYTES:
            row = OTHERS, OTHERS, OTHERS
        before = rows.get(row, (_NO_USE, _NO_USE))
        rows[row] = before[0].plus(seconds), before[1].plus(devices)
        name = account if account in day.devices else row
        kept[name] = kept.get(name, _NO_USE).plus(seconds)
    day.seconds = kept
    return tuple(_entry(row, *uses) for row, uses in sorted(rows.items()))


def _entry(account: Account, seconds: _Use, devices: _Use) -> DailyUsageEntry:
    whole = *account, round(seconds.whole, 6), devices.whole
    # Only the default itself is left out of the JSON, and no other 0.0.
    if seconds.borrowed or devices.borrowed:
        return DailyUsageEntry(*whole, round(seconds.borrowed, 6), devices.borrowed)
    return DailyUsageEntry(*whole)
