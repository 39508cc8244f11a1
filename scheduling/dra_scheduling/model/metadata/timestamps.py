"""The times in objects, which are RFC 3339 text."""

import re
from datetime import datetime

_TIME = re.compile(r"\d{4}-\d\d-\d\dT(?!24)\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)", re.ASCII)
"""Python reads more than the API server does, such as 24:00:00 and a time without a zone."""


def moment_of(text: str) -> datetime | None:
    """Return the time with its zone, or None for text that the API server would refuse."""
    try:
        return datetime.fromisoformat(text) if _TIME.fullmatch(text) else None
    except ValueError:
        return None


def timestamp_of(text: str) -> float:
    """Return the seconds since 1970, or 0 for text that is no time. `basics.times.seconds_of` caches them."""
    return moment.timestamp() if (moment := moment_of(text)) else 0.0
