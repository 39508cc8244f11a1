"""Schedules in cron's notation, as Karpenter reads them: five fields in UTC, or a name such as `@daily`."""

import re
from datetime import UTC, datetime
from functools import lru_cache
from typing import NewType

from cronsim import CronSim, CronSimError

NAMES = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
FIELDS = 5

Schedule = NewType("Schedule", str)
"""A valid schedule, in the notation of Debian's cron."""


def parse_schedule(text: str) -> Schedule:
    """Return the schedule. Raises `ValueError` with what is wrong."""
    fields = NAMES.get(text, text).replace("?", "*").split()
    if len(fields) != FIELDS:
        raise ValueError("expected five fields, or a name such as @daily")
    minutes, hours, days, months, weekdays = fields
    # Karpenter's week ends on Saturday, so `1/2` does not reach the Sunday that Debian also calls 7.
    weekdays = re.sub(r"(?<![^,])(\w+)/", r"\1-6/", weekdays)
    schedule = f"{minutes} {hours} {_days(days, '1-31')} {months} {_days(weekdays, '0-6')}"
    try:
        CronSim(schedule, datetime.fromtimestamp(0, UTC))
    except CronSimError as error:
        raise ValueError(str(error).lower()) from None
    return Schedule(schedule)


@lru_cache(maxsize=512)
def schedule_of(text: str) -> Schedule | None:
    """Return the schedule, None for text that is none."""
    try:
        return parse_schedule(text)
    except ValueError:
        return None


def is_open(schedule: Schedule, duration: float, now: float) -> bool:
    """Whether a window of so many seconds that begins by the schedule is open now (seconds since 1970).

    A window is open from its beginning until just before its end.
    """
    begin = next(CronSim(schedule, datetime.fromtimestamp(max(now - duration, 0), UTC)), None)
    return begin is not None and begin.timestamp() <= now


def _days(field: str, every: str) -> str:
    """Return a field of days that begins with a star only if Karpenter takes it for one.

    If neither field of days is a star, a day has to match only one of them. Debian takes `*/2` for a star there.
    """
    return f"*,{field}" if {"*", "*/1"} & {*field.split(",")} else field.replace("*", every)
