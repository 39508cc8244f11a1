"""Without its slice, a part of a device may be charged as a whole one. No queue loses a job for that excess."""

import pytest
from msgspec.structs import replace

from dra_cases.gpu_clusters import gpu_resource, gpus, objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.pods import Pod

# What a claim has of a quarter of a card, the slices, and how the quarter is measured.
PARTS = {
    "share": (
        {"device": "p/d", "takes": {"m": 1}},
        [{"node": "n", "devices": [{"name": "d", "shared": True, "has": {"m": 4}}]}],
        gpu_resource(capacity="m"),
    ),
    "partition": (
        "p/d",
        [
            {"node": "n", "count": 2, "counters": [["s", {"m": 4}]]},
            {"node": "n", "count": 2, "devices": [{"name": "d", "draws": {"s": {"m": 1}}}]},
        ],
        gpu_resource(counter="m"),
    ),
}


def without_slices(part, quota):
    """Queue `q` has 1.25 GPUs. Return a scheduler that has not seen the quarter's slices, and these."""
    has, slices, gpu = PARTS[part]
    pods = {
        "whole": {"runs": "a", "gpus": 1, "queue": "q"},
        "part": {"runs": "n", "wants": {"has": [has], "users": ["part"]}, "queue": "q", "priority": 99},
    }
    nodes = {"a": {"gpus": 1, "labels": {"own": "a"}}, "n": {}, "spare": {"gpus": 4}}
    values = objects_of({"nodes": nodes, "quotas": {"q": quota, "r": 4}, "pods": pods})
    world = VictimWorld(values, replace(DEFAULT_SETTINGS, gpu=gpu))
    world.run()
    return world, objects({"slices": slices})


def reclaim(world):
    world.put(*objects({"pods": {"h": {"gpus": 1, "queue": "r", "selector": {"own": "a"}}}}))
    world.run(1)


@pytest.mark.parametrize("part", PARTS)
@pytest.mark.parametrize(("quota", "victims"), [(1.5, []), (1, ["whole"])], ids=["within its quota", "above it"])
@pytest.mark.parametrize("is_resumed", [False, True])
def test_reclaim_waits_for_the_slices_that_decide_it(part, quota, victims, is_resumed):
    world, slices = without_slices(part, quota)
    if is_resumed:
        world.resume()

    reclaim(world)
    assert world.victims == []
    assert "until their ResourceSlices are back" in world.says["h"]

    world.put(*slices)
    world.run(3)
    assert world.victims == victims


@pytest.mark.parametrize("part", PARTS)
def test_a_queue_that_is_above_its_quota_in_any_case_loses_its_job(part):
    world, _ = without_slices(part, 0.5)

    reclaim(world)

    assert world.victims == ["whole"]


@pytest.mark.parametrize("part", PARTS)
def test_a_charge_from_before_the_slices_went_is_no_guess(part):
    world, slices = without_slices(part, 1)
    world.put(*slices)
    assert gpus(world.cluster.charges.charged("q")) == 1.25
    for one in slices:
        world.remove(one)
    world.put(world.find(Pod, "part"))

    reclaim(world)

    assert world.victims == ["whole"]


@pytest.mark.parametrize("part", PARTS)
def test_nobody_is_preempted_for_a_limit_that_only_the_guess_fills(part):
    world, slices = without_slices(part, {"quota": 2.5, "limit": 2.5})

    world.put(*objects({"pods": {"h": {"gpus": 1, "queue": "q", "priority": 9}}}))
    world.run(1)
    assert (world.victims, world.placed) == ([], {})
    assert "until their ResourceSlices are back" in world.says["h"]

    world.put(*slices)
    world.run(3)
    assert (world.victims, list(world.placed)) == ([], ["h"])


def test_a_reclaimer_preempts_nobody_for_a_share_that_only_the_guess_fills():
    world, slices = without_slices("share", 2.5)
    pods = {
        "busy": {"runs": "spare", "gpus": 4, "queue": "r"},
        "waiting": {"gpus": 4, "queue": "r"},
        "borrower": {"runs": "b", "gpus": 1, "queue": "s"},
        "h": {"gpus": 1, "queue": "q", "priority": 100, "selector": {"own": "b"}},
    }

    world.put(*objects({"nodes": {"b": {"gpus": 1, "labels": {"own": "b"}}}, "quotas": {"s": 0, "r": 9}, "pods": pods}))
    world.run(1)
    assert world.victims == []

    world.put(*slices)
    world.run(3)
    assert world.victims == ["borrower"]


@pytest.mark.parametrize("part", PARTS)
def test_a_guess_that_decides_nothing_does_not_hold_up_reclaim_with_preemption(part):
    world, _ = without_slices(part, 6)
    pods = {
        "low": {"runs": "b", "gpus": 1, "queue": "q"},
        "borrower": {"runs": "b", "gpus": 1, "queue": "s"},
        "h": {"gpus": 2, "queue": "q", "priority": 9, "selector": {"own": "b"}},
    }

    world.put(*objects({"nodes": {"b": {"gpus": 2, "labels": {"own": "b"}}}, "quotas": {"s": 0}, "pods": pods}))
    world.run(1)

    assert sorted(world.victims) == ["borrower", "low"]


@pytest.mark.parametrize("part", PARTS)
@pytest.mark.parametrize(
    ("quotas", "victims"),
    [
        pytest.param({"q": 1.5, "r": 2}, ["pair", "part"], id="above its quota without it"),
        pytest.param({"q": 2, "r": 2}, [], id="within its quota without it"),
        pytest.param({"q": 0.5, "r": 1.9}, [], id="it may fit into the quota and reclaim in turn"),
    ],
)
def test_a_victim_whose_charge_is_guessed_counts_as_nothing(part, quotas, victims):
    has, _, gpu = PARTS[part]
    pods = {
        "pair": {"runs": "n", "gpus": 2, "cpu": 1, "queue": "q"},
        "part": {"runs": "n", "wants": {"has": [has], "users": ["part"]}, "cpu": 1, "queue": "q"},
        "h": {"gpus": 2, "cpu": 2, "queue": "r", "selector": {"own": "n"}},
    }
    nodes = {"n": {"gpus": 2, "cpu": 2, "labels": {"own": "n"}}, "spare": {"gpus": 1}}
    values = objects_of({"nodes": nodes, "quotas": quotas, "pods": pods})
    world = VictimWorld(values, replace(DEFAULT_SETTINGS, gpu=gpu))

    world.run(1)

    assert sorted(world.victims) == victims
