"""Devices in the cool-down of a forced deletion are waited for, and cost no running pod."""

import pytest

from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.hold_book import HoldBook

RUNS = {"containerStatuses": [{"state": {"running": {"startedAt": "2026-01-01T00:00:00Z"}}}]}
HIGH = {"pods": {"h": {"gpus": 1, "priority": 9}}}
restarts = pytest.mark.parametrize("restarts", [False, True])


def full_node(grace=30):
    pods = {name: {"gpus": 1, "runs": "a", "status": RUNS, "grace": grace} for name in "kl"}
    return VictimWorld(objects_of({"nodes": {"a": {"gpus": 2}}, "pods": pods}), SchedulerSettings(cooldown_seconds=30))


def delete_by_force(world, name, restarts):
    world.drop(Pod, name)
    for claim in world.objects:
        if isinstance(claim, ResourceClaim) and any(one.name == name for one in claim.status.reserved_for):
            world.remove(claim)
    world.run(1)
    if restarts:
        world.restart([*world.objects, *world.hold_sets()])


@restarts
def test_nobody_is_evicted_for_a_job_that_fits_after_a_cool_down(restarts):
    world = full_node()
    world.run()
    delete_by_force(world, "k", restarts)
    world.put(*objects(HIGH))
    world.run(1)
    assert "not needed" in world.says["h"]

    world.run(35)

    assert (world.placed, world.victims) == ({"h": "a"}, [])


@pytest.mark.parametrize("is_gone", [False, True], ids=["dead", "gone"])
def test_the_cool_downs_of_a_lost_node_cost_a_job_no_trial(is_gone):
    pods = {name: {"gpus": 1, "runs": node, "status": RUNS} for name, node in ("ka", "lb")}
    cluster = {"nodes": {"a": {"gpus": 1}, "b": {"gpus": 1}}, "pods": pods}
    world = VictimWorld(objects_of(cluster), SchedulerSettings(cooldown_seconds=30))
    world.run()
    taint = {"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}
    world.put(*objects({"nodes": {"a": {"gpus": 1, "spec": {"taints": [taint]}}}}))
    if is_gone:
        world.drop(Node, "a")
    delete_by_force(world, "k", restarts=False)
    assert world.cluster.holds
    world.put(*objects(HIGH))

    assert calls_to(lambda: world.run(1), HoldBook._set) == [0]  # noqa: SLF001 - what a trial of a hold costs
    assert world.victims == ["l"]


@restarts
@pytest.mark.parametrize(("grace", "victims"), [(600, []), (7_200, ["l"])])
def test_a_job_waits_for_minutes_of_a_grace_period_but_not_for_hours(restarts, grace, victims):
    world = full_node(grace)
    world.run()
    delete_by_force(world, "k", restarts)
    world.put(*objects(HIGH))

    world.run(20)

    assert (world.placed, world.victims) == ({}, victims)


@restarts
def test_a_job_whose_victim_is_deleted_by_force_keeps_its_promise(restarts):
    world = full_node()
    world.put(*objects(HIGH))
    world.run()
    (victim,) = world.victims
    delete_by_force(world, victim, restarts)
    world.run(10)
    assert (list(world.requests), world.placed) == (["h"], {})

    world.run(25)

    assert (world.placed, world.victims, world.in_vain) == ({"h": "a"}, [victim], 0)
