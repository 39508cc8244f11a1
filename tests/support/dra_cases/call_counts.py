"""Costs as numbers of calls, which do not depend on the machine."""

import cProfile
from collections.abc import Callable
from types import FunctionType


def calls_of(work: Callable[[], object]) -> int:
    """Return how many functions the work calls, built-in ones included."""
    with cProfile.Profile() as profile:
        work()
    return sum(entry.callcount for entry in profile.getstats())


def calls_to(work: Callable[[], object], *functions: FunctionType) -> list[int]:
    """Return how often the work calls each of the functions."""
    with cProfile.Profile() as profile:
        work()
    counts = {entry.code: entry.callcount for entry in profile.getstats()}
    return [counts.get(one.__code__, 0) for one in functions]
