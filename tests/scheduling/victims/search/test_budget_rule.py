"""The last resort where the searches take several attempts. `../last_resort.yaml` has its rules."""

import pytest

from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.victims.settings import EvictionSettings

NODES = [f"n{number:03}" for number in range(600)]


def lent_cluster(job, **changed):
    """Return nodes that are full of borrowers under one budget. The first has run for the shortest time."""
    borrower = {"gpus": 2, "queue": "q", "budget": "b"}
    pods = {f"l-{node}": borrower | {"runs": node, "started": 600 * at + 1} for at, node in enumerate(NODES)}
    pods[f"l-{NODES[-1]}"] |= changed
    nodes = {node: {"gpus": 2} for node in NODES}
    world = {"nodes": nodes, "quotas": {"p": 8, "q": 0}, "budgets": {"b": 0}, "pods": {**pods, "h": job}}
    return objects_of(world | {"groups": {"g": {"min": 4, "queue": "p"}}})


@pytest.mark.parametrize(("last", "victim"), [({}, NODES[0]), ({"budget": "none"}, NODES[-1])])
def test_a_budget_is_violated_only_once_every_node_has_been_searched(last, victim):
    settings = SchedulerSettings(eviction=EvictionSettings(steps=100))
    world = VictimWorld(lent_cluster({"gpus": 2, "queue": "p"}, **last), settings)
    world.run()
    assert (world.victims, "search limit" in world.says["h"]) == ([], True)

    for _ in range(60):
        world.run(1)

    assert world.victims == [f"l-{victim}"]


def test_a_gang_takes_the_one_borrower_without_a_budget_among_its_victims():
    world = VictimWorld(lent_cluster({"gpus": 2, "group": "g", "count": 4}, budget="none"))

    world.run()

    assert sorted(world.victims) == [f"l-{node}" for node in (*NODES[:3], NODES[-1])]
