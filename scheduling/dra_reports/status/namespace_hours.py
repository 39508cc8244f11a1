"""The part of the DailyUsages that each namespace may see in its QueueView.

A view has the GPUs in use at its end, and its reader counts on with them. So hours that only grow need no write.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.crds.device_usage import DailyUsageEntry, DailyUsageStatus
from dra_scheduling.model.crds.queue_views import ViewedHours
from dra_scheduling.queues.daily_hours import counted_on, date_of
from dra_scheduling.queues.device_hours import OTHERS

VIEWED_DAYS = 62
"""Before today. They cover last month on any day of this one."""
MOST_ENTRIES = 400
"""In one view, which then grows by about 50 kB. Beyond them it leaves out its oldest days."""
TOLERANCE = 3.6
"""In GPU seconds: the last digit that `dra usage` shows."""


class PastDays:
    """The last days that are over, by namespace."""

    def __init__(self) -> None:
        self._days: dict[str, tuple[DailyUsageStatus, dict[str, list[DailyUsageEntry]]]] = {}

    def add(self, day: DailyUsageStatus) -> None:
        """Take a day that is later than all others."""
        ended = ((one.namespace, _ended(one)) for one in day.entries)
        self._days[_date(day)] = replace(day, entries=(), products=()), grouped(ended)

    def drop_before(self, date: str) -> None:
        """Forget the earlier days."""
        self._days = {key: one for key, one in self._days.items() if key >= date}

    def namespaces(self) -> set[str]:
        """Return those that have hours."""
        return {name for _, entries in self._days.values() for name in entries} - {OTHERS}

    def hours_of(self, namespace: str, present: Sequence[DailyUsageStatus]) -> ViewedHours | None:
        """Return the hours of a namespace, whose `present` days follow these. None if it has none."""
        past = [replace(day, entries=tuple(entries.get(namespace, ()))) for day, entries in self._days.values()]
        own = (replace(day, entries=tuple(replace(one, namespace="") for one in day.entries)) for day in present)
        days = [*past, *own]
        size = sum(len(one.entries) for one in days)
        while size > MOST_ENTRIES and days[1:]:
            size -= len(days.pop(0).entries)
        return ViewedHours(days[0].since, (*(one for one in days[:-1] if one.entries), days[-1])) if size else None


def are_hours_outdated(shown: ViewedHours | None, hours: ViewedHours | None) -> bool:
    """Whether a reader who counts on from what is `shown` gets other figures than these, now or later."""
    if not (shown and shown.days and hours):
        return shown != hours
    last, today = shown.days[-1], hours.days[-1]
    since = max(last.since, hours.since)
    expected, found = _by_day(counted_on(last, seconds_of(today.until)), since), _by_day(hours.days, since)
    for key in {*expected, *found}:
        old, new = expected.get(key, DailyUsageEntry()), found.get(key, DailyUsageEntry())
        errors = old.device_seconds - new.device_seconds, old.borrowed_seconds - new.borrowed_seconds
        if max(map(abs, errors)) > TOLERANCE:
            return True
        if key[0] == _date(today) and (old.devices, old.borrowed_devices) != (new.devices, new.borrowed_devices):
            return True
    return False


def _by_day(days: Iterable[DailyUsageStatus], since: str) -> dict[tuple[str, str, str], DailyUsageEntry]:
    return {(_date(day), one.queue, one.model): one for day in days if day.since >= since for one in day.entries}


def _ended(one: DailyUsageEntry) -> DailyUsageEntry:
    return DailyUsageEntry(one.queue, "", one.model, one.device_seconds, borrowed_seconds=one.borrowed_seconds)


def _date(day: DailyUsageStatus) -> str:
    return date_of(seconds_of(day.since))
