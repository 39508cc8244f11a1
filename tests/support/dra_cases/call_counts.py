"""Costs as numbers of calls, which do not depend on the machine."""

import cProfile
from collections.abc import Callable


def calls_of(work: Callable[[], object]) -> int:
    """Return how many functions the work calls, built-in ones included."""
    with cProfile.Profile() as profile:
        work()
    return sum(entry.callcount for entry in profile.getstats())
