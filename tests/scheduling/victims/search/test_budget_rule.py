"""The last resort in searches of several attempts, and for jobs older than it. `../last_resort.yaml` has its rules."""

import pytest

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.device_usage import LAST_RESORT_SINCE, DeviceUsage
from dra_scheduling.victims.settings import BudgetPolicy, EvictionSettings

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


def waiting(seconds, **said):
    return {"gpus": 2, "queue": "p", "metadata": {"creationTimestamp": time_of(NOW - seconds)}, **said}


@pytest.mark.parametrize(
    ("pods", "policy", "promised"),
    [
        ({"old": waiting(61)}, "within-quota", []),
        ({"new": waiting(60)}, "within-quota", ["new"]),
        ({"old": waiting(61), "new": waiting(1)}, "within-quota", ["new"]),
        ({"old": waiting(61)}, "best-effort", ["old"]),
        ({"old": waiting(61, gpus=1, group="g"), "older": waiting(62, gpus=1, group="g")}, "within-quota", []),
        ({"old": waiting(61, gpus=1, group="g"), "new": waiting(1, gpus=1, group="g")}, "within-quota", ["new", "old"]),
    ],
    ids=["older", "as old", "behind an equal older job", "best-effort", "an older gang", "a gang completed later"],
)
def test_a_job_that_waited_before_the_last_resort_began_has_none(pods, policy, promised):
    upgrade = DeviceUsage(ObjectMeta(name="default", annotations={LAST_RESORT_SINCE: time_of(NOW - 60)}))
    borrower = {"gpus": 2, "queue": "q", "budget": "b", "runs": "a", "started": 900}
    said = {"nodes": {"a": {"gpus": 2}}, "quotas": {"p": 2, "q": 0}, "budgets": {"b": 0}}
    said |= {"groups": {"g": {"min": 2, "queue": "p"}}, "pods": {"l": borrower, **pods}}
    settings = SchedulerSettings(eviction=EvictionSettings(budgets=BudgetPolicy(policy)))
    world = VictimWorld([upgrade, *objects_of(said)], settings)
    world.shows = True

    world.run()

    assert (sorted(world.requests), set(world.victims)) == (promised, {"l"} if promised else set())
    assert promised or "submit the job again" in world.shown["old"]
