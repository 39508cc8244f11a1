"""Durations as people, Slurm and other programs write them."""

import re

from dra_cli.simulation.job_tables.columns import TIME_UNITS
from dra_cli.simulation.job_tables.number_cells import NUMBER, CellError, NumberReader, expected

_CLOCK = re.compile(r"(?:([0-9]+)(?:-|\.| ?d(?:ays?)?,? ?))?([0-9]+):([0-5][0-9])(?::([0-5][0-9](?:[.,][0-9]+)?))?")
"""`1-02:03:04` of Slurm, `1.02:03:04` of .NET, `1 day, 2:03:04` of Python."""
_PART = re.compile(rf"({NUMBER}) ?([a-z]+),? ?(?:and )?")
_ISO = re.compile(r"p((?:[0-9.,]+[wd])*)(?:t((?:[0-9.,]+[hms])+))?")
_WHAT = "a duration such as 5400, 1:30:00 or 1h30m"
_MINUTE, _HOUR, _DAY = 60, 3_600, 86_400


def seconds_in(text: str, unit: float, numbers: NumberReader, *, is_sacct: bool) -> float:
    """Return the seconds of a cell; a bare number has the column's unit, or else is seconds. Raises `CellError`."""
    lower = text.lower()
    if (clock := _CLOCK.fullmatch(lower)) is not None:
        return _of_clock(clock, _MINUTE if is_sacct else unit)
    if (iso := _ISO.fullmatch(lower)) is not None:
        lower = iso[1] + (iso[2] or "")
    if not lower[-1:].isalpha():
        return numbers.amount(text, {}, unit or 1, _WHAT)
    seconds, position = 0.0, 0
    while position < len(lower):
        part = _PART.match(lower, position)
        if part is None or part[2] not in TIME_UNITS:
            raise expected(_WHAT, text)
        seconds, position = seconds + numbers.number(part[1]) * TIME_UNITS[part[2]], part.end()
    return seconds


def _of_clock(clock: re.Match[str], unit: float) -> float:
    days, first, second, third = clock.groups()
    if days or third:
        return (
            int(days or 0) * _DAY + int(first) * _HOUR + int(second) * _MINUTE + float((third or "0").replace(",", "."))
        )
    if unit not in {_MINUTE, _HOUR}:
        raise CellError(
            f'"{clock[0]}" is h:mm or mm:ss: write h:mm:ss, or end the column\'s name with (h:mm) or (mm:ss)'
        )
    return int(first) * unit + int(second) * unit / _MINUTE
