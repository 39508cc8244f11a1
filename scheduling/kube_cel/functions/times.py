"""Timestamps and durations: their text and their calendar fields, without a clock or a time-zone database."""

import re
from collections.abc import Callable
from datetime import UTC, date, datetime
from typing import NamedTuple

from kube_cel.arithmetic import moment, span
from kube_cel.errors import CelErrorKind, EvaluationError, no_such_overload
from kube_cel.values import NANOSECONDS, Duration, Timestamp, Value

_UNITS = {
    "ns": 1,
    "us": 1_000,
    "\N{MICRO SIGN}s": 1_000,
    "\N{GREEK SMALL LETTER MU}s": 1_000,
    "ms": 1_000_000,
    "s": NANOSECONDS,
    "m": 60 * NANOSECONDS,
    "h": 3600 * NANOSECONDS,
}
_PART = re.compile(r"([0-9]+\.?[0-9]*|\.[0-9]+)(ns|us|\N{MICRO SIGN}s|\N{GREEK SMALL LETTER MU}s|ms|s|m|h)")
_TIMESTAMP = re.compile(
    r"([0-9]{4})-([0-9]{2})-([0-9]{2})T([0-9]{1,2}):([0-9]{2}):([0-9]{2})(?:[.,]([0-9]+))?(Z|[+-][0-9]{2}:[0-9]{2})"
)
_OFFSET = re.compile(r"([+-]?)([0-9]{1,2}):([0-9]{2})")
_MAX_TEXT = 256
_SECONDS_A_DAY = 86_400
_DAYS_A_CYCLE = 146_097
"""Days of 400 years, after which the calendar repeats."""
_EPOCH_DAY = date(1970, 1, 1).toordinal()


class Moment(NamedTuple):
    """A point in time as people write it; months and days count from 1, days of the week from Sunday as 0."""

    year: int
    month: int
    day: int
    day_of_year: int
    day_of_week: int
    hour: int
    minute: int
    second: int
    nanosecond: int


def _invalid(what: str, text: str) -> EvaluationError:
    return EvaluationError(CelErrorKind.OTHER, f"invalid {what}: {text[:_MAX_TEXT]!r}")


def duration_nanoseconds(text: str) -> int | None:
    """Return the length of a duration in Go's notation, such as 1h30m, -1.5s or 0. None for other text."""
    unsigned = text[1:] if text[:1] in ("+", "-") else text
    if unsigned == "0":
        return 0
    parts = list(_PART.finditer(unsigned)) if len(text) <= _MAX_TEXT else []
    if not parts or "".join(part.group() for part in parts) != unsigned:
        return None
    total = 0
    for part in parts:
        whole, _, fraction = part.group(1).partition(".")
        unit = _UNITS[part.group(2)]
        total += int(whole or 0) * unit + int(fraction or 0) * unit // 10 ** len(fraction)
    return -total if text.startswith("-") else total


def read_duration(text: str) -> Duration:
    """Return the duration in Go's notation."""
    if (nanoseconds := duration_nanoseconds(text)) is None:
        raise _invalid("duration", text)
    return span(nanoseconds)


def duration_text(value: Duration) -> str:
    """Return the duration in seconds with a trailing s."""
    sign = "-" if value.nanoseconds < 0 else ""
    seconds, rest = divmod(abs(value.nanoseconds), NANOSECONDS)
    fraction = f".{rest:09d}".rstrip("0") if rest else ""
    return f"{sign}{seconds}{fraction}s"


def read_timestamp(text: str) -> Timestamp:
    """Return the time of an RFC 3339 string."""
    shape = _TIMESTAMP.fullmatch(text) if len(text) <= _MAX_TEXT else None
    if shape is None:
        raise _invalid("timestamp", text)
    year, month, day, hour, minute, second = (int(shape.group(index)) for index in range(1, 7))
    try:
        days = datetime(year, month, day, hour, minute, second, tzinfo=UTC).toordinal() - _EPOCH_DAY
    except ValueError:
        raise _invalid("timestamp", text) from None
    fraction = (shape.group(7) or "")[:9].ljust(9, "0")
    seconds = days * _SECONDS_A_DAY + hour * 3600 + minute * 60 + second
    offset = 0 if shape.group(8) == "Z" else offset_seconds(shape.group(8))
    return moment((seconds - offset) * NANOSECONDS + int(fraction))


def timestamp_text(value: Timestamp) -> str:
    """Return the time in RFC 3339, in UTC."""
    at = calendar(value)
    fraction = f".{at.nanosecond:09d}".rstrip("0") if at.nanosecond else ""
    return f"{at.year:04d}-{at.month:02d}-{at.day:02d}T{at.hour:02d}:{at.minute:02d}:{at.second:02d}{fraction}Z"


def offset_seconds(zone: str) -> int:
    """Return the seconds east of UTC of a zone written as UTC or +hh:mm.

    Names of regions raise EvaluationError: they need the time-zone database of the machine, and no device has times.
    """
    if zone in ("", "UTC"):
        return 0
    shape = _OFFSET.fullmatch(zone)
    if shape is None:
        raise EvaluationError(CelErrorKind.OTHER, f"unknown time zone {zone[:_MAX_TEXT]}: expected UTC or an offset")
    seconds = int(shape.group(2)) * 3600 + int(shape.group(3)) * 60
    return -seconds if shape.group(1) == "-" else seconds


def calendar(value: Timestamp, offset: int = 0) -> Moment:
    """Return the calendar fields of a time, as seen `offset` seconds east of UTC."""
    seconds, nanosecond = divmod(value.nanoseconds, NANOSECONDS)
    days, second_of_day = divmod(seconds + offset, _SECONDS_A_DAY)
    # An offset can lead into the years 0 and 10,000, which Python's dates lack.
    cycles, day_of_cycle = divmod(days + _EPOCH_DAY - 1, _DAYS_A_CYCLE)
    day = date.fromordinal(day_of_cycle + 1)
    minutes, second = divmod(second_of_day, 60)
    hour, minute = divmod(minutes, 60)
    year, day_of_year = day.year + 400 * cycles, (day - date(day.year, 1, 1)).days + 1
    return Moment(year, day.month, day.day, day_of_year, (days + 4) % 7, hour, minute, second, nanosecond)


Getter = Callable[..., int]


def _field(read: Callable[[Moment], int], nanoseconds: int = 0) -> Getter:
    """Return a function for a calendar field; with a unit it also answers how many of them a duration holds."""

    def getter(value: Value, zone: Value = "UTC") -> int:
        if value.__class__ is Duration and nanoseconds and zone == "UTC":
            whole = abs(value.nanoseconds) // nanoseconds
            return int(whole if value.nanoseconds >= 0 else -whole)
        if value.__class__ is not Timestamp or zone.__class__ is not str:
            raise no_such_overload()
        return read(calendar(value, offset_seconds(zone)))

    return getter


TIME_FUNCTIONS: dict[str, Getter] = {
    "getFullYear": _field(lambda at: at.year),
    "getMonth": _field(lambda at: at.month - 1),
    "getDate": _field(lambda at: at.day),
    "getDayOfMonth": _field(lambda at: at.day - 1),
    "getDayOfYear": _field(lambda at: at.day_of_year - 1),
    "getDayOfWeek": _field(lambda at: at.day_of_week),
    "getHours": _field(lambda at: at.hour, 3600 * NANOSECONDS),
    "getMinutes": _field(lambda at: at.minute, 60 * NANOSECONDS),
    "getSeconds": _field(lambda at: at.second, NANOSECONDS),
    "getMilliseconds": _field(lambda at: at.nanosecond // 1_000_000, 1_000_000),
}
