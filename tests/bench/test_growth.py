"""Each row of the benchmark of growth comes to the decision that it names, at both sizes."""

import pytest
from msgspec.structs import replace

from dra_bench import growth


def test_every_decision_is_made_in_a_tiny_cluster_and_in_a_larger_one() -> None:
    found = growth.measure(lambda _: None, size=3, rounds=1)

    assert [row[0] for row in growth.table(found).rows] == [row.name for row in growth.ROWS]


def test_a_round_that_decides_something_else_is_not_measured() -> None:
    row = replace(growth.ROWS[0], stage=growth.borrowed)

    with pytest.raises(RuntimeError, match="lone-pod on 2 nodes: 0 placed, not 1 placed"):
        growth.played(row, row.stage(2))
