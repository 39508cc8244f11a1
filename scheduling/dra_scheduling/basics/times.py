"""Times and durations as the API writes them, as seconds. Nothing here asks what time it is."""

import re
from datetime import UTC, datetime, timedelta
from functools import lru_cache

from dra_scheduling.model.expiry import expiring
from dra_scheduling.model.metadata.timestamps import timestamp_of
from kube_cel.functions.times import duration_nanoseconds

_NUMBER = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)", re.ASCII)
_MOST_NANOSECONDS = 2**63 - 1
"""What a duration of Go holds, 292 years."""
_LONGEST_TEXT = 256
_FIRST_SECOND, _LAST_SECOND = -62_135_596_800, 253_402_300_799
"""Of the years 1 and 9999. A number in a stored object may lie beyond them."""
_parsed = expiring(lru_cache(maxsize=4_096)(timestamp_of))


def seconds_of(time: str) -> float:
    """Return the seconds since 1970 of RFC 3339 text; 0 for what is none, such as a time that was never set."""
    return _parsed(time) if time and len(time) <= _LONGEST_TEXT else 0.0


def time_of(seconds: float) -> str:
    """Return the RFC 3339 text, in UTC and whole seconds, rounded up: what is due then is due."""
    return _written(-int(-min(max(seconds, _FIRST_SECOND), _LAST_SECOND) // 1))


@lru_cache(maxsize=64)
def _written(seconds: int) -> str:
    return (datetime(1970, 1, 1, tzinfo=UTC) + timedelta(seconds=seconds)).strftime("%Y-%m-%dT%H:%M:%SZ")


def duration_of(text: str) -> float | None:
    """Return the seconds of a duration in Go's notation (`1h30m`), None for text that is none.

    Source: `time.ParseDuration` of Go, which the API server reads durations with.
    """
    total = duration_nanoseconds(text) if text else None
    return None if total is None or abs(total) > _MOST_NANOSECONDS else total / 10**9


def written_duration(seconds: float) -> str:
    """Return a positive duration in Go's notation, such as `1h30m`."""
    parts = zip((seconds // 3600, seconds % 3600 // 60, seconds % 60), "hms", strict=True)
    return "".join(f"{round(count, 3):.15g}{unit}" for count, unit in parts if count)


def seconds_named(text: str) -> float | None:
    """Return the seconds of a duration that a user gave, as a plain number or in Go's notation. None for other text."""
    return duration_of(f"{text}s" if _NUMBER.fullmatch(text) else text)
