"""Random jobs arrive, and every victim is created again. `DRA_LOOP_WORLDS=500` is the long run."""

import os
from random import Random

import pytest

from dra_builders.shorthand import Json
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.evictions.outranked_reclaims import OutrankedReclaims
from dra_scheduling.cycle.evictions.wasted_evictions import SHORT_RUN_SECONDS
from dra_scheduling.model.crds.holds import CONTROLLER

pytestmark = pytest.mark.slow

WORLDS = int(os.environ.get("DRA_LOOP_WORLDS", "25"))
CONTESTED = (103, 199, 283)
"""In these, a second job has a right to the place that the first could get by evicting."""


def bind(world: VictimWorld) -> None:
    for request in map(world.requests.get, world.placed):
        results = request.spec.resource_claim_allocations[0].allocation.devices.results
        assert all(len(world.cluster.ledger.holders(one.device_id)) == 1 for one in results)
        world.carry_out(request)


def cycle(world: VictimWorld, pods: Json) -> list[str]:
    """Decide, bind, and replace the victims; return them. A scheduler without caches must promise the same."""
    fresh = world.heir()
    for first in world.run(20)[:1]:
        assert fresh.scheduler.decide(world.now).promises == first.promises
    bind(world)
    world.finish_evictions()
    victims, world.victims = sorted(set(world.victims)), []
    again = {f"{name}x": pods[name] for name in victims}
    pods |= again
    world.put(*objects_of({"pods": again}))
    return victims


def play(seed: int) -> None:
    """Assert that evictions end, and that none is in vain."""
    random = Random(seed)
    nodes = {f"n{number}": {"gpus": 4} for number in range(random.randint(1, 3))}
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {name: random.randint(0, 4) for name in "pqr"}}))
    pods: Json = {}
    # A job may be the victim of one that arrives right after it, but not of one that was there all along.
    is_calm = seed % 2
    for job in range(8):
        size, queue = random.choice((1, 1, 2, 3)), random.choice("pqr")
        pod = {"gpus": random.randint(1, 3), "priority": random.randint(0, 2), "group": f"g{job}"}
        members = {f"g{job}-{number}": {**pod, "moves": True, "replaces": f"g{job}"} for number in range(size)}
        pods |= members
        world.put(
            *objects_of({"groups": {f"g{job}": {"min": random.randint(1, size), "queue": queue}}, "pods": members})
        )
        world.now += SHORT_RUN_SECONDS if is_calm else 0
        while (cycle(world, pods) or world.requests) and is_calm:
            assert len(pods) < 200
    rounds = [cycle(world, pods) for _ in range(20)]
    assert not any(rounds[-10:]), rounds
    assert not world.requests
    assert not (is_calm and world.in_vain)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", [seed for seed in range(WORLDS) if seed not in CONTESTED])
def test_evictions_come_to_an_end_and_none_is_in_vain(seed: int) -> None:
    play(seed)


@pytest.mark.parametrize("seed", CONTESTED)
def test_none_is_in_vain_where_two_jobs_have_a_right_to_one_place(seed: int) -> None:
    play(seed)


@pytest.mark.parametrize(("quota", "priority", "victims"), [(0, 1, []), (0, 0, ["guest"]), (2, 1, ["guest"])])
def test_only_a_quota_is_reclaimed_for_a_place_that_a_higher_priority_would_take(quota, priority, victims):
    pods = {
        "guest": {"gpus": 4, "queue": "q", "runs": "a", "moves": True},
        "large": {"gpus": 4, "queue": "p", "priority": priority},
    }
    quotas = {"p": {"quota": quota, "weight": 3}, "q": {"quota": 0, "weight": 1}}
    world = VictimWorld(objects_of({"nodes": {"a": {"gpus": 4}}, "quotas": quotas, "pods": pods}))
    world.run(1)
    world.run(900)
    world.put(*objects_of({"pods": {"small": {"gpus": 2, "queue": "p"}}}))
    world.run(1)
    assert set(world.victims) == set(victims)
    assert ("Pod default/large has a higher priority" in world.says["small"]) == (not victims)


@pytest.mark.parametrize(("gpus", "victims"), [(3, ["low"]), (4, [])])
def test_a_job_does_not_preempt_for_a_place_above_its_fair_share_while_another_queue_would_reclaim_it(gpus, victims):
    pods = {
        "low": {"gpus": 3, "queue": "p", "runs": "a"},
        "other": {"gpus": 3, "queue": "q"},
        "high": {"gpus": gpus, "queue": "p", "priority": 1},
    }
    nodes = {"a": {"gpus": 4}, "b": {"gpus": 2}}
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"p": 3, "q": 3}, "pods": pods}))
    world.run(1)
    assert world.victims == victims
    assert ("Pod default/other would reclaim the place" in world.says["high"]) == (not victims)
    world.assert_settled()
    world.ends("other")
    world.run(60)
    assert world.victims == ["low"]


@pytest.mark.parametrize(("priority", "later"), [(0, []), (1, ["small"])])
def test_a_victim_does_not_pass_its_eviction_on_through_a_lower_job_of_its_queue(priority, later):
    victims = ["large", "guest"]
    large = {"gpus": 4, "queue": "p", "priority": priority, "moves": True, "replaces": "web"}
    pods = {
        "large": large | {"runs": "a"},
        "guest": {"gpus": 4, "queue": "q", "runs": "b"},
        "small": {"gpus": 1, "queue": "p"},
        "owner": {"gpus": 4, "queue": "r", "selector": {"zone": "y"}},
    }
    nodes = {"a": {"gpus": 4, "labels": {"zone": "y"}}, "b": {"gpus": 4}}
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"p": 2, "q": 2, "r": 4}, "pods": pods}))
    world.run(1)
    world.run(10)
    assert world.victims == victims
    world.finish_evictions()
    world.put(*objects_of({"pods": {"again": large}}))
    world.run(70)
    bind(world)
    world.run(70)
    assert world.victims == victims
    assert not world.in_vain
    assert ("Pod default/small has got the quota" in world.says["again"]) == bool(later)
    world.run(3_600)
    assert world.victims == victims + later


@pytest.mark.parametrize(("priority", "victims"), [(100, ["guest", "own"]), (9, [])])
def test_freeing_a_quota_starts_no_loop_although_the_victim_returns_at_once(priority, victims):
    waiting = {
        "own": {"gpus": 3, "queue": "p", "selector": {"zone": "y"}},
        "guest": {"gpus": 2, "queue": "q", "selector": {"zone": "z"}},
        "large": {"gpus": 4, "queue": "p", "selector": {"zone": "z"}, "priority": priority},
    }
    pods = waiting | {"own": waiting["own"] | {"runs": "a"}, "guest": waiting["guest"] | {"runs": "b"}}
    nodes = {"a": {"gpus": 4, "labels": {"zone": "y"}}, "b": {"gpus": 4, "labels": {"zone": "z"}}}
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"p": 4, "q": 0}, "pods": pods}))

    assert [name for _ in range(8) for name in cycle(world, waiting)] == victims


@pytest.mark.parametrize(("quota", "victims"), [(2, 1), (3, 0)])
def test_the_place_of_a_moved_pod_is_reclaimed_before_running_pods_and_counts_once(quota, victims):
    staying = {f"a{number}": {"gpus": 1, "queue": "a", "runs": "n1"} for number in range(3)}
    moved = {"gpus": 1, "queue": "a", "runs": "n2", "moves": True, "replaces": "web"}
    pods = {**staying, "moved": moved, "large": {"gpus": 4, "queue": "c"}}
    nodes = {"n1": {"gpus": 4}, "n2": {"gpus": 4}}
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"a": quota, "b": 2, "c": 4}, "pods": pods}))
    world.run(20)
    world.finish_evictions()
    world.run(20)
    bind(world)
    assert (world.victims, [one.beneficiary.kind for one in world.cluster.holds]) == (["moved"], [CONTROLLER])

    world.put(*objects_of({"pods": {"owner": {"gpus": 2, "queue": "b"}}}))
    world.run(20)

    assert len(world.victims[1:]) == victims


def test_the_look_ahead_reads_only_the_first_jobs_of_a_backlog():
    def pods_read(backlog):
        pods = {f"w{number}": {"gpus": 8, "queue": "p"} for number in range(backlog)}
        pods["low"] = {"gpus": 3, "queue": "p", "runs": "a"}
        pods["other"] = {"gpus": 3, "queue": "q"}
        nodes = {"a": {"gpus": 4}, "b": {"gpus": 2}}
        world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"p": 0, "q": 0}, "pods": pods}))
        world.run(1)
        world.put(*objects_of({"pods": {"high": {"gpus": 4, "queue": "p", "priority": 1}}}))
        return calls_to(lambda: world.run(1), OutrankedReclaims._has_no_place)[0]  # noqa: SLF001

    assert pods_read(40) == pods_read(5) > 0
