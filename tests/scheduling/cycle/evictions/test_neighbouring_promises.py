"""A job waits for its own victims, and delays no other job that has a promise on its node."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS

UNITS = {
    "cpu": (lambda n: {"cpu": n}, lambda n: {"cpu": n}),
    "device plugin": (lambda n: {"cpu": 99, "has": {GPU_NAME: n}}, lambda n: {"gpus": n, "by": "plugin"}),
    "claims": (lambda n: {"cpu": 99, "gpus": n}, lambda n: {"gpus": n}),
    "claims and cpu": (lambda n: {"cpu": n, "gpus": n}, lambda n: {"cpu": n, "gpus": n}),
}


def promised(kind, restart, room, running, *jobs):
    """Return a node on which each job, the highest first, has a promise. Running pods are victims in their order."""
    node, pod = UNITS[kind]
    pods = {name: pod(size) | {"runs": "a", "priority": rank} for rank, (name, size) in enumerate(running.items())}
    world = RestartedWorld({"nodes": {"a": node(room)}, "pods": pods}, DEFAULT_SETTINGS, restart)
    for rank, job in enumerate(jobs):
        said = {"priority": 9 - rank} | ({"group": "g"} if len(job) > 1 else {})
        groups = {"g": {"min": len(job)}} if len(job) > 1 else {}
        world.put(*objects({"groups": groups, "pods": {name: pod(size) | said for name, size in job.items()}}))
        world.run()
    assert (world.victims, world.placed) == (list(running), {})
    world.terminates(*running)
    world.step()
    return world


def starting_after(world, victim):
    world.ends(victim)
    world.step(2)
    names = sorted(world.placed)
    for name in names:
        world.carry_out(world.requests[name])
    world.assert_consistent()
    return names


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("kind", UNITS)
@pytest.mark.parametrize("second", [{"q": 2}, {"q0": 1, "q1": 1}], ids=["pod", "gang"])
@pytest.mark.parametrize("order", ["vw", "wv"])
def test_each_job_starts_when_its_own_victim_is_gone(restart, kind, second, order):
    world = promised(kind, restart, 4, {"v": 2, "w": 2}, {"p": 2}, second)
    assert {name: starting_after(world, name) for name in order} == {"v": ["p"], "w": list(second)}


@pytest.mark.parametrize("kind", UNITS)
def test_free_room_that_is_promised_to_another_stays_free(kind):
    world = promised(kind, "never", 5, {"v": 2, "w": 2}, {"p": 3}, {"q": 2})
    assert [starting_after(world, name) for name in "wv"] == [["q"], ["p"]]


@pytest.mark.parametrize("kind", UNITS)
def test_a_job_that_needs_the_rest_of_a_slow_victim_does_not_take_the_room_of_a_third(kind):
    world = promised(kind, "never", 7, {"u": 2, "v": 4, "w": 1}, {"p": 2}, {"q": 3}, {"r": 2})
    assert [starting_after(world, name) for name in "wuv"] == [[], ["p"], ["q", "r"]]
