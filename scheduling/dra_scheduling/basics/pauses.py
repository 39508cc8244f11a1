"""Pauses after failures. It imports nothing, so that the retries of requests can use it too."""


def doubling_pause(failures: int, first: float, longest: float) -> float:
    """Return the pause after so many failures: `first` after one, and twice as long after each further one."""
    return min(longest, first * 2.0 ** min(max(failures, 1) - 1, 30))
