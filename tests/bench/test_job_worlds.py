"""The worlds of queues, gangs and victims end as their names say, so that their times mean something."""

import pytest

from dra_bench import job_decisions, queue_shares

# Nodes, and then the pods that are placed and the victims.
OUTCOMES = {
    "gangs-in-racks": (10, 8, 0),
    **dict.fromkeys(("elastic-gang", "no-queues", "ten-queues", "many-queues"), (2, 16, 0)),
    "reclaim-one": (2, 1, 1),
    "impossible-gang": (11, 0, 0),
    "jobs-alone": (3, 20, 20),
    "jobs-behind-impossible-gang": (11, 20, 20),
    "reclaim-half": (4, 2, 16),
    "reclaim-all": (2, 16, 16),
    "consolidation": (25, 20, 20),
}


@pytest.mark.parametrize("row", [*job_decisions.GANGS, *job_decisions.VICTIMS], ids=lambda row: row.name)
def test_a_small_world_ends_as_meant(row: job_decisions.Row) -> None:
    nodes, placed, victims = OUTCOMES[row.name]

    (found,) = job_decisions.measure([row], lambda _: None, size=nodes)

    assert (found.placed, found.victims) == (placed, victims)


def test_a_tree_of_queues_can_be_scaled() -> None:
    ((queues, *_),) = queue_shares.table(queue_shares.measure(lambda _: None, 30)).rows

    assert queues == "30"
