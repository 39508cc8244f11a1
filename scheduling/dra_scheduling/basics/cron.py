"""Schedules in cron's notation: five fields in UTC, or a name such as `@daily`."""

import re
from datetime import UTC, datetime
from functools import lru_cache

import msgspec

NAMES = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
DAYS = ("sun", "mon", "tue", "wed", "thu", "fri", "sat")
FIELDS = 5
CRON_PART = re.compile(r"(?:[*?]|([0-9a-z]+)(?:-([0-9a-z]+))?)(?:/([0-9]+))?", re.IGNORECASE)
MINUTE, HOUR, DAY = 60, 3_600, 86_400
LONGEST_WALK = 366


class Schedule(msgspec.Struct, frozen=True, kw_only=True):
    """The minutes, hours, days and months on which something begins. Days of the week count from Sunday as 0."""

    minutes: frozenset[int]
    hours: frozenset[int]
    days: frozenset[int]
    months: frozenset[int]
    weekdays: frozenset[int]
    any_day: bool
    any_weekday: bool

    def is_on(self, month: int, day: int, weekday: int) -> bool:
        """Whether something begins on the day. If days of both kinds are named, one of them is enough, as in cron."""
        if month not in self.months:
            return False
        by_date, by_week = day in self.days, weekday in self.weekdays
        return by_date and by_week if self.any_day or self.any_weekday else by_date or by_week


def parse_schedule(text: str) -> Schedule:
    """Return the schedule. Raises `ValueError` with what is wrong."""
    fields = NAMES.get(text, text).split()
    if len(fields) != FIELDS:
        raise ValueError("expected five fields, or a name such as @daily")
    return Schedule(
        minutes=_values(fields[0], "minute", 0, 59),
        hours=_values(fields[1], "hour", 0, 23),
        days=_values(fields[2], "day of month", 1, 31),
        months=_values(fields[3], "month", 1, 12, MONTHS),
        weekdays=frozenset(number % 7 for number in _values(fields[4], "day of week", 0, 7, DAYS)),
        any_day=fields[2][0] in "*?",
        any_weekday=fields[4][0] in "*?",
    )


@lru_cache(maxsize=512)
def schedule_of(text: str) -> Schedule | None:
    """Return the schedule, None for text that is none."""
    try:
        return parse_schedule(text)
    except ValueError:
        return None


def is_open(schedule: Schedule, duration: float, now: float) -> bool:
    """Whether a window of so many seconds that begins by the schedule is open now (seconds since 1970).

    A window is open from its beginning until just before its end. One that began over a year ago is not looked for.
    """
    today = int(now // DAY)
    for number in range(min(int(duration // DAY) + 2, LONGEST_WALK)):
        start = (today - number) * DAY
        at = datetime.fromtimestamp(start, UTC)
        if schedule.is_on(at.month, at.day, at.isoweekday() % 7):
            begins = (start + hour * HOUR + minute * MINUTE for hour in schedule.hours for minute in schedule.minutes)
            if any(now - duration < begin <= now for begin in begins):
                return True
    return False


def _values(field: str, unit: str, least: int, most: int, names: tuple[str, ...] = ()) -> frozenset[int]:
    found: set[int] = set()
    for part in field.split(","):
        match = CRON_PART.fullmatch(part.lower())
        low, high, step = match.groups("") if match else ("", "", "")
        begin = _number(low, names, least) if low else least
        # `5/10` means from 5 on, every 10.
        end = _number(high, names, least) if high else most if step or not low else begin
        if not match or int(step or 1) < 1 or not least <= begin <= end <= most:
            raise ValueError(f"{part!r} is no {unit}")
        found.update(range(begin, end + 1, int(step or 1)))
    return frozenset(found)


def _number(text: str, names: tuple[str, ...], first: int) -> int:
    return names.index(text) + first if text in names else int(text) if text.isdecimal() else -1
