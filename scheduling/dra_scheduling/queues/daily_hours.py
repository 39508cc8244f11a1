"""Adds up GPU time by day (UTC), queue, namespace and model.

Each day's record says up to which second it counts, and the days are stored in order. So the latest record is all that
a new leader needs. The gap since then counts for the GPUs that were in use at both of its ends.
"""

import re
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_count
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.device_usage import DailyUsageEntry, DailyUsageStatus
from dra_scheduling.queues.device_hours import OTHERS, Account, DevicesInUse, devices_of, entry_bytes

DAY = 86_400
MOST_DAY_BYTES = 200_000
LONG_GAP_SECONDS = 900
"""More than a restart or a change of leader takes. Counting may have been off meanwhile, while pods came and went."""
_NAME = re.compile(r"([-a-z0-9]+)\.(\d{4}-\d\d-\d\d)")
Sums = Mapping[Account, float]


class ModelSample(NamedTuple):
    """The GPUs in use by queue, namespace and model, and the same by the creation time of their pods or claims."""

    in_use: DevicesInUse
    by_creation: Mapping[tuple[Account, str], int]


@dataclass(slots=True)
class _Day:
    since: int
    until: int
    gap: int = 0
    seconds: defaultdict[Account, float] = field(default_factory=lambda: defaultdict(float))
    devices: Sums = field(default_factory=dict)


class DailyMeter:
    """A meter that continues the latest stored day. It keeps totals, so a write that is repeated adds nothing."""

    def __init__(self, latest: DailyUsageStatus, sample: ModelSample, now: float) -> None:
        since, until = int(seconds_of(latest.since) or now), int(seconds_of(latest.until) or now)
        day = _Day(since, until, latest.gap_seconds, devices=_through_gap(latest, sample))
        for one in latest.entries:
            day.seconds[one.queue, one.namespace, one.model] += one.device_seconds
        self._days = [day]
        self.sample(sample, now, is_gap=now - until > LONG_GAP_SECONDS)

    def sample(self, sample: ModelSample, now: float, *, is_gap: bool = False) -> None:
        """Count the previous sample until now, and this one from now on. A clock that was set back counts nothing."""
        while True:
            day = self._days[-1]
            midnight = (day.since // DAY + 1) * DAY
            elapsed = max(0, min(int(now), midnight) - day.until)
            for account, devices in day.devices.items():
                day.seconds[account] += devices * elapsed
            day.until += elapsed
            day.gap += elapsed if is_gap else 0
            if day.until < midnight:
                break
            self._days.append(_Day(midnight, midnight, devices=day.devices))
        day.devices = devices_of(sample.in_use)

    def oldest(self) -> tuple[DailyUsageStatus, bool]:
        """Return the day that is to be stored next, and whether it is over."""
        day = self._days[0]
        return DailyUsageStatus(time_of(day.since), time_of(day.until), _entries(day), day.gap), len(self._days) > 1

    def drop_oldest(self) -> None:
        """Forget a day that is over and stored."""
        del self._days[0]


def date_of(seconds: float) -> str:
    """Return the day in UTC, such as `2026-03-01`."""
    return time_of(int(seconds)).partition("T")[0]


def record_and_date(name: str) -> tuple[str, str]:
    """Return the two parts of a DailyUsage's name; empty ones for a name that no scheduler gives."""
    found = _NAME.fullmatch(name)
    return (found[1], found[2]) if found and seconds_of(f"{found[2]}T00:00:00Z") else ("", "")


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
    rows: dict[Account, tuple[float, float]] = {}
    size, kept = 0, defaultdict[Account, float](float)
    for account in sorted({*day.seconds, *day.devices}, key=lambda one: (-day.seconds.get(one, 0), one)):
        row = account if size < MOST_DAY_BYTES * 3 // 4 else (account[0], OTHERS, account[2])
        if row not in rows and (size := size + entry_bytes(row)) > MOST_DAY_BYTES:
            row = OTHERS, OTHERS, OTHERS
        seconds, devices = rows.get(row, (0.0, 0.0))
        rows[row] = seconds + day.seconds.get(account, 0.0), devices + day.devices.get(account, 0.0)
        kept[account if account in day.devices else row] += day.seconds.get(account, 0.0)
    day.seconds = kept
    return tuple(DailyUsageEntry(*row, round(seconds, 6), devices) for row, (seconds, devices) in sorted(rows.items()))
