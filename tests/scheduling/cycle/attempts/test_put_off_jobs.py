"""In a long backlog, borrowers search for victims in turns. Free room and jobs within quota wait for no turn."""

import pytest

from dra_cases.backlogs import Backlog, RandomBacklog
from dra_cases.gpu_clusters import objects
from dra_scheduling.cycle import search_policy
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.search_policy import FEW_SETS, FEW_VICTIMS, LONGEST_TURN
from dra_scheduling.victims.search import candidates

pytestmark = pytest.mark.slow

UNLIKE = FEW_SETS + LONGEST_TURN


def crowded(**quotas: object) -> Backlog:
    """Queue a runs r0 to r7 on all eight GPUs, and queue b waits with unlike jobs of two GPUs."""
    cluster = {"nodes": {"n": {"gpus": 8, "cpu": 64}}, "quotas": {"a": 8, "b": 0, "c": 0} | quotas}
    world = Backlog(cluster, SchedulerSettings(reservation_seconds=-1))
    for number in range(8):
        world.submit(f"r{number}", gpus=1, cpu=7, queue="a")
    world.settle()
    for number in range(UNLIKE):
        world.submit(f"w{number}", gpus=2, cpu=f"{20_000 - 100 * number}m", queue="b")
    world.settle(2 * LONGEST_TURN)
    world.turns.clear()
    world.started.clear()
    return world


def test_free_room_goes_at_once_to_the_oldest_borrower_that_fits_and_costs_one_attempt() -> None:
    world = crowded()
    world.submit("small", cpu=4, queue="a")
    world.settle()
    world.turns.clear()

    world.end("r0")
    world.end("r1")
    world.run()

    assert world.turns == list(world.placed) == ["w20"]


def test_too_little_room_costs_no_attempt_however_long_it_lasts() -> None:
    world = crowded()

    world.end("r0")
    world.settle(5 * LONGEST_TURN)

    assert world.turns == []


def test_a_job_that_comes_to_be_within_its_quota_evicts_at_once() -> None:
    world = crowded()

    world.put(*objects({"quotas": {"a": 6, "b": 2}}))
    world.run()

    assert len(world.victims) == 2


def test_a_borrower_evicts_within_a_turn_once_it_has_the_right() -> None:
    world = crowded(a=0, c=8)
    assert len(world.victims) == 4

    world.put(*objects({"quotas": {"c": 0, "a": {"quota": 0, "weight": 0}}}))
    world.settle(LONGEST_TURN)

    assert (world.started, len(world.victims)) == (["w1"], 7)


def test_jobs_that_await_very_many_victims_are_not_all_tried_after_each_of_them() -> None:
    jobs = 2 * FEW_VICTIMS
    running = {f"r{number}": {"gpus": 1, "runs": f"n{number}", "queue": "a"} for number in range(jobs)}
    waiting = {f"w{number}": {"gpus": 1, "queue": "b"} for number in range(jobs)}
    nodes = {f"n{number}": {"gpus": 1} for number in range(jobs)}
    world = Backlog({"nodes": nodes, "quotas": {"a": 0, "b": jobs}, "pods": running | waiting})
    world.run()
    world.run(2)
    world.turns.clear()

    for name in world.victims[:8]:
        world.end(name)
        world.run(0.1)

    assert sorted(world.turns) == sorted(world.placed)
    assert len(world.placed) == 8


@pytest.mark.parametrize("seed", range(0, 6, 2))
def test_a_search_that_skips_the_nodes_without_candidates_finds_the_same_victims(seed: int, monkeypatch) -> None:
    def played() -> tuple[list[str], list[str]]:
        world = RandomBacklog(seed, has_queues=True, has_groups=True)
        for step in range(20):
            world.settle()
            world.change(step)
        return world.started, world.victims

    started, victims = played()
    monkeypatch.setattr(candidates, "MANY_NODES", 0)

    assert victims
    assert played() == (started, victims)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(6))
def test_after_a_turn_an_attempt_for_every_job_would_start_no_more(seed: int, monkeypatch) -> None:
    monkeypatch.setattr(search_policy, "FEW_SETS", -LONGEST_TURN)
    world = RandomBacklog(seed, has_queues=True, has_groups=seed % 2 == 0)
    world.settle()
    for step in range(15):
        world.change(step)
        heir = world.heir(world.scheduler.state)
        heir.run()
        world.run()
        assert (heir.requests, heir.victims) == (world.requests, world.victims)
        world.settle(3 * LONGEST_TURN)
        awake = world.wide_awake()
        awake.run()
        assert (awake.requests, awake.victims) == (world.requests, world.victims)
