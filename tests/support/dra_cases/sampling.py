"""What `pytest --sample` leaves to the full run."""

import math
from collections import defaultdict
from collections.abc import Iterator, Sequence

import pytest
from hypothesis import settings

PROFILE = "sample"
EVERY = 3


def sample_size(count: int, every: int = EVERY) -> int:
    """How many of its seeds or examples a long random test plays: all, or with `--sample` one of `every`."""
    return math.ceil(count / every) if settings.get_current_profile_name() == PROFILE else count


def beyond_the_sample(items: Sequence[pytest.Item]) -> Iterator[pytest.Item]:
    """All but every so many cases of the tests that are marked `sampled`.

    `of_each` names a parameter whose values all stay. They take turns at the variants that the other parameters make.
    """
    variants: defaultdict[str, defaultdict[int, list[pytest.Item]]] = defaultdict(lambda: defaultdict(list))
    every: dict[str, int] = {}
    for item in items:
        if mark := item.get_closest_marker("sampled"):
            test = item.nodeid.partition("[")[0]
            every[test], kept = mark.kwargs["every"], mark.kwargs.get("of_each")
            variants[test][id(item.callspec.params[kept]) if kept else 0].append(item)
    for test, by_value in variants.items():
        for turn, cases in enumerate(by_value.values()):
            first = turn % min(every[test], len(cases))
            yield from (item for number, item in enumerate(cases) if number % every[test] != first)
