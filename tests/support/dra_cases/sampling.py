"""What `pytest --sample` leaves to the full run."""

import math
from collections import Counter
from collections.abc import Iterator, Sequence

import pytest
from hypothesis import settings

PROFILE = "sample"
EVERY = 3


def sample_size(count: int, every: int = EVERY) -> int:
    """How many of its seeds or examples a long random test plays: all, or with `--sample` one of `every`."""
    return math.ceil(count / every) if settings.get_current_profile_name() == PROFILE else count


def beyond_the_sample(items: Sequence[pytest.Item]) -> Iterator[pytest.Item]:
    """All but every so many cases of the tests that are marked `sampled`."""
    cases: Counter[str] = Counter()
    for item in items:
        if mark := item.get_closest_marker("sampled"):
            test = item.nodeid.partition("[")[0]
            if cases[test] % mark.kwargs["every"]:
                yield item
            cases[test] += 1
