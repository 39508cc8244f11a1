"""The section that times the commands."""

import pytest

from dra_bench import commands

pytestmark = pytest.mark.long


def test_every_command_runs_on_the_played_cluster_and_has_a_row() -> None:
    found = list(commands.costs_at(commands.NODES, 1, print))

    assert all(one.cpu > 0 for one in found)
    assert [row[0] for row in commands.table(2 * found).rows] == [one.kind for one in found]
