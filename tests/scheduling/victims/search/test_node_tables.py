"""Tables that rest give the answers of those that follow every change."""

from random import Random

import pytest

from dra_scheduling.victims.search import node_tables
from dra_scheduling.victims.search.node_tables import KEPT_TABLES, TABLE_SECONDS, NodeTables


@pytest.mark.parametrize("seed", range(5))
def test_a_table_has_exactly_the_answers_about_unchanged_nodes(seed, monkeypatch):
    monkeypatch.setattr(node_tables, "KEPT_TABLES", 2)
    dice, tables, expected = Random(seed), NodeTables(), {key: {} for key in range(8)}
    for step in range(1_000):
        key, node = dice.randrange(8), f"n{dice.randrange(12)}"
        if dice.random() < 0.3:
            tables.drop(node)
            for table in expected.values():
                table.pop(node, None)
        elif dice.random() < 0.3:
            tables.advance(step)
        else:
            assert tables.get(key) == expected[key]
            tables.get(key)[node] = expected[key][node] = step


def test_a_change_visits_only_the_tables_that_were_asked_for_last():
    tables = NodeTables()
    held = [tables.get(key) for key in range(3 * KEPT_TABLES)]
    for table in held:
        table["node"] = True

    tables.advance(1.0)
    tables.drop("node")

    assert [not table for table in held] == [False] * 2 * KEPT_TABLES + [True] * KEPT_TABLES
    assert tables.get(0) == {}


def test_a_table_that_nobody_asks_for_is_forgotten():
    tables = NodeTables()
    for key in range(KEPT_TABLES + 2):
        tables.get(key)["node"] = True
    tables.advance(0.0)
    assert tables.get(0)

    tables.advance(TABLE_SECONDS)

    assert not tables.get(1)
