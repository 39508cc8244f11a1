"""The devices of an abandoned bind are held for as long as needed, and nobody pays for that."""

import pytest

from dra_builders.values import claim, devices, driver_class, node, pod, request, resource_slice
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_operating.planning import World, said
from dra_operating.supply import instance_type, node_pool
from dra_scheduling.cycle.events import WriteResult
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.hold_book import HoldBook

SECONDS = 30
HIGH = {"gpus": 1, "priority": 9}


def world_with(gpus: int, pods: dict, **more) -> VictimWorld:
    """Node `a` is free, and `low` runs on node `b`."""
    nodes, low = {"a": {"gpus": gpus}, "b": {"gpus": 1}}, {"gpus": 1, "runs": "b"}
    found = objects_of({"nodes": nodes, "pods": {"low": low, **pods}, **more})
    return VictimWorld(found, SchedulerSettings(cooldown_seconds=SECONDS))


def decided(gpus: int = 1) -> VictimWorld:
    world = world_with(gpus, {"p": HIGH})
    world.run()
    assert world.placed == {"p": "a"}
    return world


def abandon(world: VictimWorld) -> None:
    world.drop(Pod, "p")
    world.drop(BindRequest, "p")


@pytest.mark.parametrize("waiting", ["p", "q"], ids=["same-pod", "next-pod"])
def test_a_pod_that_fits_when_the_hold_ends_evicts_nobody(waiting: str) -> None:
    world = decided()
    if waiting == "p":
        world.drop(BindRequest, "p")
    else:
        abandon(world)
        world.put(*objects({"pods": {"q": HIGH}}))

    world.run(2)
    assert (world.victims, world.placed) == ([], {})
    assert "preemption: not needed" in world.says[waiting]

    world.run(SECONDS - 2)
    assert (world.victims, world.placed) == ([], {waiting: "a"})


def test_a_gang_that_fits_when_the_hold_ends_evicts_nobody() -> None:
    world = decided(gpus=2)
    abandon(world)
    world.put(*objects({"groups": {"g": {"min": 2}}, "pods": dict.fromkeys("mn", HIGH | {"group": "g"})}))

    world.run(2)
    world.run(SECONDS)

    assert (world.victims, world.placed) == ([], {"m": "a", "n": "a"})


def test_a_pod_that_fits_when_the_hold_ends_gets_no_node() -> None:
    gone, supply = pod("gone", claims={"gpu": "first"}), (node_pool(), instance_type(gpus=1))
    there = (driver_class(), node("n1"), resource_slice("gpus", devices(1), node="n1"), claim("first", request()))
    world = World(cooldown_seconds=SECONDS)
    world.put(*there, *supply, gone)
    world.answer(world.decide().assignments[0].pod)
    world.remove(gone)

    world.put(claim("second", request()), pod("next", claims={"gpu": "second"}))

    assert "no new node: node n1 will fit once the devices of force-deleted pods are released" in said(world.rest())


def test_a_gang_for_which_the_held_device_is_not_enough_evicts_at_once() -> None:
    world = decided()
    abandon(world)
    world.put(*objects({"groups": {"g": {"min": 2}}, "nodes": {"c": {"gpus": 1}}}))
    world.put(*objects({"pods": {"other": {"gpus": 1, "runs": "c"}, **dict.fromkeys("mn", HIGH | {"group": "g"})}}))

    world.run(2)

    assert "low" in world.victims


def test_of_two_pods_that_wait_for_one_held_device_the_second_evicts_when_it_is_gone() -> None:
    world = decided()
    abandon(world)
    world.put(*objects({"pods": {"q": HIGH, "r": HIGH}}))

    world.run(2)
    world.run(SECONDS)
    world.run(2)

    assert (world.victims, world.placed) == (["low"], {"q": "a"})


@pytest.mark.parametrize("seen_before", [0, 1, 2], ids=["answer-first", "answer-between", "answer-last"])
def test_a_gang_that_is_rolled_back_holds_nothing(seen_before: int) -> None:
    world = world_with(2, dict.fromkeys("mn", HIGH | {"group": "g"}), groups={"g": {"min": 2}})
    written, refused = next(one.assignments for one in world.due(2) if one.assignments)
    steps = [lambda: world.api.write_request(written), lambda: world.drop(BindRequest, written.pod.key.name)]
    steps.insert(seen_before, lambda: world.answer(written.pod, WriteResult.DROPPED))

    for step in steps:
        step()
        world.resume()
    world.answer(refused.pod, WriteResult.THROTTLED)

    assert not world.cluster.holds
    world.run(5)
    assert (world.victims, world.placed) == ([], {"m": "a", "n": "a"})


@pytest.mark.parametrize("is_answered", [False, True])
def test_the_decision_after_a_dropped_one_is_held(is_answered) -> None:
    world = world_with(1, {"p": HIGH})
    world.answer(world.decide().assignments[0].pod, WriteResult.DROPPED)
    world.now += 2
    (again,) = world.decide().assignments
    if is_answered:
        world.answer(again.pod)

    world.drop(Pod, "p")

    assert len(world.cluster.holds) == 1


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_dropped_decision_leaves_the_hold_of_an_earlier_one(is_deleted) -> None:
    world = decided(gpus=2)
    world.drop(BindRequest, "p")
    (earlier,) = world.cluster.holds
    (again,) = world.decide().assignments
    if is_deleted:
        world.drop(Pod, "p")

    world.answer(again.pod, WriteResult.DROPPED)

    assert list(world.cluster.holds) == [earlier]


def test_a_claim_ends_its_hold_without_listing_the_others(monkeypatch: pytest.MonkeyPatch) -> None:
    world = decided()
    abandon(world)
    (its,) = (one for one in world.objects if isinstance(one, ResourceClaim) and not one.status.allocation)
    monkeypatch.delattr(HoldBook, "of_kind")

    world.remove(its)

    assert not world.cluster.holds
