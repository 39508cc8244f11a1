"""A pod that is being bound makes no other pod surplus in its gang or queue, since its bind may still fail."""

import pytest

from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.queue_tables import queue
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.victims.final_check import left_behind

QUEUE = "kai.scheduler/queue"
ONE, TWO = {"min": 1}, {"min": 2}
# The gang, and the groups of `victim`, of `late`, which is being bound, and of further running members.
NEEDED = {
    "flat": (TWO, "g g g"),
    "leaf": ({"minGroups": 1, "subgroups": {"x": TWO, "y": ONE}}, "g/x g/x g/x g/y"),
    "subgroup": ({"minGroups": 2, "subgroups": {"x": ONE, "y": ONE, "z": ONE}}, "g/x g/y g/z"),
}
SPARE = {
    "flat": (ONE, "g g g"),
    "sibling": ({"minGroups": 1, "subgroups": {"x": ONE, "y": TWO}}, "g/x g/y g/x g/y"),
    "required sibling": ({"minGroups": 2, "subgroups": {"x": ONE, "y": ONE}}, "g/x g/y g/x"),
}


def during_a_bind(gang, groups):
    victim, late, *others = groups.split()
    pods = {"victim": {"runs": "a", "gpus": 2, "group": victim}, "late": {"group": late, "gpus": 1}}
    pods |= {f"other-{number}": {"runs": "b", "group": group} for number, group in enumerate(others)}
    world = VictimWorld(
        objects_of({"nodes": {"a": {"gpus": 2}, "b": {"gpus": 1}}, "groups": {"g": gang}, "pods": pods})
    )
    world.run()
    assert world.placed == {"late": "b"}
    return world


def preempt(world):
    world.put(*objects({"pods": {"h": {"priority": 9, "gpus": 2}}}))
    world.run(1)


@pytest.mark.parametrize("name", NEEDED)
def test_a_member_of_the_bound_minimum_goes_only_once_the_bind_has_succeeded(name):
    world = during_a_bind(*NEEDED[name])

    preempt(world)
    assert world.victims == []
    assert "not bound yet" in world.says["h"]

    world.carry_out(world.requests["late"])
    world.run(3)
    assert world.victims == ["victim"]


@pytest.mark.parametrize("name", SPARE)
def test_surplus_that_does_not_rely_on_the_bind_goes_at_once(name):
    world = during_a_bind(*SPARE[name])

    preempt(world)

    assert world.victims == ["victim"]


@pytest.mark.parametrize("name", NEEDED)
def test_the_final_check_does_not_count_on_the_bind_either(name):
    cluster = during_a_bind(*NEEDED[name]).scheduler.cluster
    victim = cluster.pod(ObjectKey("default", "victim"))

    assert {pod.key.name for pod in left_behind(cluster, cluster.jobs.job_of(victim), [victim])} == {"late", "other-0"}


def test_a_queue_that_only_a_bind_takes_above_its_quota_loses_no_running_pod():
    pods = {"running": {"runs": "n", "gpus": 1, "labels": {QUEUE: "a"}}, "late": {"gpus": 1, "labels": {QUEUE: "a"}}}
    queues = queue("a", quota=1), queue("b", quota=1)
    world = VictimWorld([*queues, *objects_of({"nodes": {"n": {"gpus": 2}}, "pods": pods})])
    world.run()
    assert world.placed == {"late": "n"}

    world.put(*objects({"pods": {"owner": {"gpus": 1, "labels": {QUEUE: "b"}}}}))
    world.run(1)
    assert world.victims == []

    world.carry_out(world.requests["late"])
    world.run(3)
    assert world.victims == ["late"]
