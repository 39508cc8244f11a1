"""The deadline of a search, as a callback: the library never reads a clock."""

from collections.abc import Callable

IsLate = Callable[[], bool]
"""Whether what has not been found yet comes too late."""


def never() -> bool:
    """Return that there is time, whatever the clock says."""
    return False
