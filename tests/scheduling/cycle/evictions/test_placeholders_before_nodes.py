"""A pod takes the place of a placeholder instead of waiting for a new node."""

import pytest

from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings

SUPPLY = {"pools": {"default": {}}, "types": {"t": {"devices": [{"driver": "a", "count": 4}]}}}
PLACEHOLDER = {"runs": "a", "gpus": 2, "priority": -10}


def world_of(pods, gpus=2, **more):
    said = {"nodes": {"a": {"gpus": gpus}}, **SUPPLY, "pods": pods, **more}
    return VictimWorld(objects_of(said), SchedulerSettings(plan=PlanSettings()))


def planned_for(world):
    orders = (order for seconds in (0, 15) for decisions in world.run(seconds) for order in decisions.node_claims)
    return [one.pod.key.name for order in orders for one in order.nominated]


@pytest.mark.parametrize("queues", [{}, {"quotas": {"default-queue": 2}}])
def test_the_new_node_is_for_the_placeholder(queues):
    world = world_of({"spare": PLACEHOLDER, "one": {"gpus": 1}, "two": {"gpus": 1}}, **queues)
    assert (planned_for(world), world.victims) == ([], ["spare"])
    world.finish_evictions()
    world.put(*objects({"pods": {"next": {"gpus": 2, "priority": -10}}}))
    assert (planned_for(world), world.placed) == (["next"], {"one": "a", "two": "a"})


@pytest.mark.parametrize("other", [{"priority": 0}, {"deleting": True}])
def test_a_node_is_launched_if_more_than_placeholders_are_in_the_way(other):
    pods = {"spare": PLACEHOLDER, "other": {"runs": "a", "gpus": 1, **other}, "job": {"gpus": 3, "priority": 5}}
    world = world_of(pods, gpus=3)
    assert (planned_for(world), world.victims) == (["job"], [])


def test_a_node_is_launched_for_a_pod_that_never_preempts():
    world = world_of({"spare": PLACEHOLDER, "job": {"gpus": 1, "spec": {"preemptionPolicy": "Never"}}})
    assert (planned_for(world), world.victims) == (["job"], [])
