"""The unit in which an axis or a table shows all of its times."""

from typing import NamedTuple

MINUTE, HOUR, DAY = 60, 3_600, 86_400


class TimeUnit(NamedTuple):
    """A unit of time, and how many decimal `digits` a table gives it."""

    name: str
    symbol: str
    seconds: int
    digits: int


def unit_for(seconds: float) -> TimeUnit:
    """Return the unit for times of about this length."""
    if seconds > 4 * DAY:
        return TimeUnit("days", "d", DAY, 2)
    return TimeUnit("hours", "h", HOUR, 2) if seconds > 2 * HOUR else TimeUnit("minutes", "min", MINUTE, 1)
