"""What `--sample` keeps of a test that is marked `sampled`."""

from itertools import product
from types import SimpleNamespace

import pytest

from dra_cases.sampling import beyond_the_sample


def kept(cases, **arguments):
    items = [
        SimpleNamespace(
            nodeid=f"test_it[{name}{variant}]",
            callspec=SimpleNamespace(params={"name": name, "variant": variant}),
            get_closest_marker=lambda _: pytest.mark.sampled(**arguments),
        )
        for name, variant in cases
    ]
    left_out = list(beyond_the_sample(items))
    return " ".join("{name}{variant}".format_map(item.callspec.params) for item in items if item not in left_out)


def test_the_first_and_every_so_many_seeds_stay():
    assert kept(product("a", range(7)), every=3) == "a0 a3 a6"


def test_every_value_stays_and_the_values_take_turns_at_the_variants():
    assert kept(product("abcd", range(3)), every=3, of_each="name") == "a0 b1 c2 d0"


def test_a_value_with_fewer_variants_stays_too():
    assert kept([("a", 0), ("a", 1), ("b", 0), ("c", 0), ("c", 1)], every=3, of_each="name") == "a0 b0 c0"
