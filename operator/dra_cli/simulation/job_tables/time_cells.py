"""Durations and dates as people, spreadsheets and Slurm write them. A date without a time zone is read as UTC.

A change to summer time is therefore not seen. Either all times of a table have a zone, or none.
"""

import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from datetime import UTC, date, datetime, time
from functools import cached_property, lru_cache
from typing import NamedTuple

from dra_cli.simulation.job_tables.columns import TIME_UNITS
from dra_cli.simulation.job_tables.number_cells import NUMBER, CellError, NumberReader, expected

_DURATION_CLOCK = re.compile(
    r"(?:([0-9]+)(?:-| ?d(?:ays?)?,? ?))?([0-9]+):([0-5][0-9])(?::([0-5][0-9](?:[.,][0-9]+)?))?"
)
"""`1-02:03:04` of Slurm, `1 day, 2:03:04` of Python."""
_PART = re.compile(rf"({NUMBER}) ?([a-z]+),? ?")
_A_DURATION = "a duration such as 5400, 1:30:00 or 1h30m"
_MINUTE, _HOUR, _DAY = 60, 3_600, 86_400

DATE_ORDERS = {"dmy": "the day", "mdy": "the month"}
_NAMED = ("%d %b %Y", "%d %B %Y", "%b %d %Y", "%B %d %Y", "%d-%b-%Y", "%d-%b-%y", "%d %b %y", "%d/%b/%Y", "%d/%b/%y")
_DAY_FORMS = {
    "": ("%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", *_NAMED, *(f"{day} {form}" for day in ("%a", "%A") for form in _NAMED)),
    # No country puts the month first between dots.
    "dmy": ("%d/%m/%Y", "%d/%m/%y", "%d-%m-%Y", "%d.%m.%Y", "%d.%m.%y", "%d. %m. %Y"),
    "mdy": ("%m/%d/%Y", "%m/%d/%y", "%m-%d-%Y"),
}
"""By the order of day and month that they need."""
_CLOCK = re.compile(
    r"(?:^|[T ])(?P<hour>[01]?[0-9]|2[0-3])(?P<rest>:[0-9]{2}(?::[0-9.]+)?) ?(?P<half>[AP]M)? ?(?P<utc>Z|UTC|GMT)?"
    r"(?:(?P<offset>[+-][0-9:]+)(?: [A-Z]{3,5}$)?)?"
)
_COMMA_IN_SECONDS = re.compile(r"(?<=:[0-9]{2}:[0-9]{2}),(?=[0-9])")
_COMPACT = re.compile(r"[0-9]{8}T[0-9]{4}")
_LIKE_A_DATE = re.compile(r"(?i)[0-9]([-/.])[0-9]{1,2}\1|[0-9][:T][0-9]|jan|feb|ma[ry]|apr|ju[nl]|aug|sep|oct|nov|dec")
_A_TIME = "a date that exists, in one cell with its time, such as 2026-03-14 08:00:00 or 2026-03-14T08:00+01:00"


def seconds_in(text: str, unit: float, numbers: NumberReader, *, is_sacct: bool) -> float:
    """Return the seconds of a cell; a bare number has the column's unit, or else is seconds. Raises `CellError`."""
    lower = text.lower()
    if (clock := _DURATION_CLOCK.fullmatch(lower)) is not None:
        return _of_clock(clock, _MINUTE if is_sacct else unit)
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
        except CellError:
            raise
        except ValueError as error:
            raise expected(_A_TIME, text) from error
        return DatedMoment(found.replace(tzinfo=found.tzinfo or UTC).timestamp(), found.tzinfo is not None)

    def _spelt(self, text: str) -> datetime:
        day, clock = _split(text)
        return datetime.combine(self._day_of(day, text), _time_of_day(clock) if clock else time())

    def _day_of(self, day: str, text: str) -> date:
        if not (readings := _readings(day)):
            raise expected(_A_TIME, text)
        if "" in readings:
            return readings[""]
        order, source = (self._given, "--date-order says") if self._given else self._shown
        if order and order not in readings:
            raise expected(f"{DATE_ORDERS[order]} first, as {source}", day)
        if not order and len(set(readings.values())) > 1:
            message = f'"{day}" has the day or the month first, and no other row decides'
            raise CellError(message, "--date-order dmy or --date-order mdy")
        return readings[order or "dmy"]

    @cached_property
    def _shown(self) -> tuple[str, str]:
        for line, text in self._cells:
            if is_date(text) and len(readings := _readings(_split(text)[0])) == 1 and "" not in readings:
                return next(iter(readings)), f"in line {line}"
        return "", ""


def is_date(text: str) -> bool:
    """Whether the text is meant as a date or a time of day, rather than as a number with or without a unit."""
    return _LIKE_A_DATE.search(text) is not None


def _split(text: str) -> tuple[str, re.Match[str] | None]:
    upper = _COMMA_IN_SECONDS.sub(".", text.upper()).replace(",", " ").replace("SEPT ", "SEP ")
    return " ".join(_CLOCK.sub(" ", upper, count=1).split()), _CLOCK.search(upper)


def _time_of_day(clock: re.Match[str]) -> time:
    hour = time.strptime(clock["hour"] + clock["half"], "%I%p").hour if clock["half"] else int(clock["hour"])
    return time.fromisoformat(f"{hour:02}{clock['rest']}{clock['offset'] or ('Z' if clock['utc'] else '')}")


@lru_cache(maxsize=4_096)
def _readings(day: str) -> Mapping[str, date]:
    readings = {}
    for order, forms in _DAY_FORMS.items():
        for form in forms:
            with suppress(ValueError):
                readings[order] = date.strptime(day, form)
    return readings
