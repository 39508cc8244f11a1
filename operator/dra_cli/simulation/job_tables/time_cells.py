"""Durations and dates as people, spreadsheets and Slurm write them. A date without a time zone is read as UTC.

A change to summer time is therefore not seen. Either all times of a table have a zone, or none.
"""

import re
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta, timezone
from functools import cached_property
from typing import NamedTuple

from dra_cli.simulation.job_tables.columns import TIME_UNITS
from dra_cli.simulation.job_tables.number_cells import NUMBER, CellError, NumberReader, expected

_DURATION_CLOCK = re.compile(
    r"(?:([0-9]+)(?:-|\.| ?d(?:ays?)?,? ?))?([0-9]+):([0-5][0-9])(?::([0-5][0-9](?:[.,][0-9]+)?))?"
)
"""`1-02:03:04` of Slurm, `1.02:03:04` of .NET, `1 day, 2:03:04` of Python."""
_PART = re.compile(rf"({NUMBER}) ?([a-z]+),? ?(?:and )?")
_ISO = re.compile(r"p((?:[0-9.,]+[wd])*)(?:t((?:[0-9.,]+[hms])+))?")
_A_DURATION = "a duration such as 5400, 1:30:00 or 1h30m"
_MINUTE, _HOUR, _DAY = 60, 3_600, 86_400

DATE_ORDERS = {"dmy": "the day", "mdy": "the month"}
_MONTHS = "january february march april may june july august september october november december".split()  # noqa: SIM905  one line
_CLOCK = re.compile(
    r"(?:t|\bat |(?<![0-9:]))(?P<hour>[0-9]{1,2}):(?P<minute>[0-9]{2})"
    r"(?::(?P<second>[0-9]{2})(?:[.,](?P<part>[0-9]+))?)?"
    r"(?: ?(?P<half>[ap])\.?m\.?)?"
    r"(?P<zone> ?(?:z\b|utc|gmt)?(?: ?(?P<sign>[+-])(?P<hours>[0-9]{1,2}):?(?P<minutes>[0-5][0-9])?(?: [a-z]{3,5}$)?)?)"
)
_WEEKDAY = re.compile(r"^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\.?,? ")
_YEAR_FIRST = re.compile(r"(?P<year>[0-9]{4})[-/.] ?(?P<month>[0-9]{1,2})[-/.] ?(?P<day>[0-9]{1,2})\.?")
_YEAR_LAST = re.compile(
    r"(?P<first>[0-9]{1,2})(?P<mark>[-/.]) ?(?P<second>[0-9]{1,2})(?P=mark) ?(?P<year>[0-9]{4}|(?<!-)[0-9]{2})"
)
_NTH, _NAME, _YEAR = "(?P<day>[0-9]{1,2})(?:st|nd|rd|th)?", "(?P<month>[a-z]{3,9})", "(?P<year>[0-9]{4}|[0-9]{2})"
_NAMED = [re.compile("[-/., ]+".join(parts)) for parts in ((_NTH, _NAME, _YEAR), (_NAME, _NTH, _YEAR))]
_COMPACT = re.compile(r"[0-9]{8}T[0-9]{4}")
_A_TIME = "a time such as 2026-03-14 08:00:00 or 2026-03-14T08:00+01:00"
_CENTURY, _LAST_MONTH, _NOON = 2_000, 12, 12


def seconds_in(text: str, unit: float, numbers: NumberReader, *, is_sacct: bool) -> float:
    """Return the seconds of a cell; a bare number has the column's unit, or else is seconds. Raises `CellError`."""
    lower = text.lower()
    if (clock := _DURATION_CLOCK.fullmatch(lower)) is not None:
        return _of_clock(clock, _MINUTE if is_sacct else unit)
    if (iso := _ISO.fullmatch(lower)) is not None:
        lower = iso[1] + (iso[2] or "")
    if not lower[-1:].isalpha():
        return numbers.amount(text, {}, unit or 1, _A_DURATION)
    seconds, position = 0.0, 0
    while position < len(lower):
        part = _PART.match(lower, position)
        if part is None or part[2] not in TIME_UNITS:
            raise expected(_A_DURATION, text)
        seconds, position = seconds + numbers.number(part[1]) * TIME_UNITS[part[2]], part.end()
    return seconds


def _of_clock(clock: re.Match[str], unit: float) -> float:
    days, first, second, third = clock.groups()
    if days or third:
        seconds = float((third or "0").replace(",", "."))
        return int(days or 0) * _DAY + int(first) * _HOUR + int(second) * _MINUTE + seconds
    if unit not in {_MINUTE, _HOUR}:
        advice = "write h:mm:ss, or end the column's name with (h:mm) or (mm:ss)"
        raise CellError(f'"{clock[0]}" is h:mm or mm:ss: {advice}')
    return int(first) * unit + int(second) * unit / _MINUTE


class DatedMoment(NamedTuple):
    """Seconds since 1970, and whether the text had a time zone."""

    seconds: float
    has_zone: bool


class DateReader:
    """Reads the dates of one table, given with their lines. Where day and month could be swapped, the others decide."""

    def __init__(self, cells: Iterable[tuple[int, str]], order: str = "") -> None:
        self._cells = cells
        self._given = order

    def moment(self, text: str) -> DatedMoment:
        """Return the time in a cell. Raises `CellError`."""
        try:
            found = datetime.fromisoformat(text) if _COMPACT.match(text) else self._spelt(text)
            return DatedMoment(found.replace(tzinfo=found.tzinfo or UTC).timestamp(), found.tzinfo is not None)
        except CellError:
            raise
        except (ValueError, OverflowError) as error:
            raise expected("a date and a time that exist", text) from error

    def _spelt(self, text: str) -> datetime:
        date, clock = _split(text)
        day = datetime(*self._day_of(date, text))  # noqa: DTZ001  the zone, if there is one, follows the clock
        if clock is None:
            return day
        hour = int(clock["hour"])
        if clock["half"]:
            if hour > _NOON:
                raise expected(_A_TIME, text)
            hour = hour % _NOON + (_NOON if clock["half"] == "p" else 0)
        offset = timedelta(hours=int(clock["hours"] or 0), minutes=int(clock["minutes"] or 0))
        zone = timezone(-offset if clock["sign"] == "-" else offset) if clock["zone"].strip() else None
        whole = day.replace(hour=hour, minute=int(clock["minute"]), second=int(clock["second"] or 0), tzinfo=zone)
        return whole + timedelta(seconds=float(f"0.{clock['part'] or 0}"))

    def _day_of(self, date: str, text: str) -> tuple[int, int, int]:
        if (found := _YEAR_FIRST.fullmatch(date)) is not None:
            return int(found["year"]), int(found["month"]), int(found["day"])
        if (found := _YEAR_LAST.fullmatch(date)) is not None:
            first, second = int(found["first"]), int(found["second"])
            is_day_first = first == second or self._order_of(found) == "dmy"
            return (_year(found), second, first) if is_day_first else (_year(found), first, second)
        for found in filter(None, (form.fullmatch(date) for form in _NAMED)):
            for month, name in enumerate(_MONTHS, start=1):
                if name.startswith(found["month"]):
                    return _year(found), month, int(found["day"])
        raise expected(_A_TIME, text)

    def _order_of(self, date: re.Match[str]) -> str:
        order, source = (self._given, "--date-order says") if self._given else self._shown
        if order and _own_order(date) not in {"", order}:
            raise expected(f"{DATE_ORDERS[order]} first, as {source}", date[0])
        # No country puts the month first between dots.
        if not (order := order or _own_order(date) or ("dmy" if date["mark"] == "." else "")):
            message = f'"{date[0]}" has the day or the month first, and no other row decides'
            raise CellError(f"{message}: pass --date-order dmy or --date-order mdy")
        return order

    @cached_property
    def _shown(self) -> tuple[str, str]:
        for line, text in self._cells:
            if (found := _YEAR_LAST.fullmatch(_split(text)[0])) is not None and (order := _own_order(found)):
                return order, f"in line {line}"
        return "", ""


def is_date(text: str) -> bool:
    """Whether the text is meant as a date, rather than as a number or a duration."""
    date = _split(text)[0]
    return bool(_COMPACT.match(text)) or any(form.match(date) for form in (_YEAR_FIRST, _YEAR_LAST, *_NAMED))


def _split(text: str) -> tuple[str, re.Match[str] | None]:
    lower = _WEEKDAY.sub("", text.lower())
    clock = _CLOCK.search(lower)
    return (lower if clock is None else f"{lower[: clock.start()]} {lower[clock.end() :]}").strip(" ,"), clock


def _own_order(date: re.Match[str]) -> str:
    is_first, is_second = (int(date[part]) > _LAST_MONTH for part in ("first", "second"))
    return "" if is_first == is_second else "dmy" if is_first else "mdy"


def _year(date: re.Match[str]) -> int:
    return int(date["year"]) + (0 if date["year"][2:] else _CENTURY)
