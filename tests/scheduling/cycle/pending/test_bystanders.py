"""The small pods of other schedulers wake only the jobs that they could start."""

import pytest

from dra_cases.backlogs import Backlog
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects
from dra_scheduling.cycle.attempts.equal_jobs import EqualJobs
from dra_scheduling.cycle.attempts.prechecks import Prechecks
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.search_policy import FEW_SETS

THEIRS = {"scheduler": "default-scheduler", "priority": 100}
NO_RESERVATIONS = SchedulerSettings(reservation_seconds=-1)


def with_promise(gpus: int, idle: int) -> Backlog:
    """The job w awaits its victim on node a. On node b, a bystander has the cpus, and so many GPUs are idle."""
    pods = {"victim": {"runs": "a", "gpus": 1, "cpu": 8}, "theirs": {"runs": "b", "cpu": 8, **THEIRS}}
    pods["fixed"] = {"runs": "b", "gpus": 1, "priority": 100}
    nodes = {"a": {"gpus": 1, "cpu": 8}, "b": {"gpus": 1 + idle, "cpu": 8}}
    world = Backlog({"nodes": nodes, "pods": pods}, NO_RESERVATIONS)
    world.submit("w", gpus=gpus, cpu=4, priority=10)
    for _ in range(3):
        world.run(2)
    assert world.victims == ["victim"]
    world.turns.clear()
    return world


@pytest.mark.parametrize(
    ("gpus", "idle", "placed"), [(1, 0, {}), (1, 1, {"w": "b"}), (0, 0, {"w": "b"})], ids=["busy", "idle", "no devices"]
)
def test_a_job_that_awaits_victims_is_tried_after_a_bystander_only_where_it_could_start(gpus, idle, placed) -> None:
    world = with_promise(gpus, idle)

    world.end("theirs")
    world.run()

    assert (world.placed, world.turns) == (placed, list(placed))


def test_a_job_whose_victim_frees_only_cpus_starts_once_a_bystander_on_that_node_has_ended() -> None:
    pods = {"victim": {"runs": "a", "cpu": 4}, "theirs": {"runs": "a", "cpu": 4, **THEIRS}}
    world = Backlog({"nodes": {"a": {"gpus": 1, "cpu": 8}}, "pods": pods}, NO_RESERVATIONS)
    world.submit("w", gpus=1, cpu=4, priority=10)
    for _ in range(3):
        world.run(2)
    assert (world.victims, world.placed) == (["victim"], {})

    world.end("theirs")
    world.run()

    assert world.placed == {"w": "a"}


def with_backlog() -> Backlog:
    """Unlike borrowers wait for the GPUs of node busy. Those of node idle are of no use to them."""
    pods = {"r": {"runs": "busy", "gpus": 2, "cpu": 1, "queue": "a"}, "theirs": {"runs": "busy", "cpu": 6, **THEIRS}}
    nodes = {"busy": {"gpus": 2, "cpu": 8, "labels": {"model": "x"}}, "idle": {"gpus": 2, "cpu": 8}}
    cpu = {"resources": {"cpu": {"quota": 0, "limit": -1, "overQuotaWeight": 1}}}
    world = Backlog({"nodes": nodes, "pods": pods, "quotas": {"a": 2, "b": cpu}}, NO_RESERVATIONS)
    for number in range(2 * FEW_SETS):
        world.submit(f"w{number}", gpus=1, cpu=f"{1_000 + number}m", queue="b", selector={"model": "x"})
    world.settle(2 * FEW_SETS)
    return world


def test_idle_devices_are_not_offered_again_after_a_bystander_elsewhere() -> None:
    world = with_backlog()
    world.submit("passing", cpu="1m", queue="a")
    world.settle(2 * FEW_SETS)
    world.run(0.5)

    world.end("theirs")

    assert calls_to(world.run, Prechecks.of) == [0]


def test_the_cpus_of_a_bystander_go_at_once_to_a_borrower_without_devices() -> None:
    world = with_backlog()
    world.submit("small", cpu=4, queue="b", selector={"model": "x"})
    world.settle()

    world.end("theirs")
    world.run()

    assert world.placed == {"small": "busy"}


def test_the_cpus_of_a_bystander_go_at_once_to_the_launcher_of_a_borrowing_gang() -> None:
    world = with_backlog()
    pods = {"launcher": {"group": "g", "cpu": 4, "selector": {"model": "x"}}, "worker": {"group": "g", "gpus": 2}}
    world.put(*objects({"groups": {"g": {"min": 2, "queue": "b"}}, "pods": pods}))
    world.settle(2 * FEW_SETS)
    assert not world.started

    world.end("theirs")
    world.run()

    assert world.placed == {"launcher": "busy", "worker": "idle"}


@pytest.mark.parametrize(("cpu_quota", "asks"), [(0, 0), (8_000, 1)])
def test_a_new_bystander_makes_victims_only_by_shrinking_the_remainder(cpu_quota: int, asks: int) -> None:
    quota = {"quota": 1, "resources": {"cpu": {"quota": cpu_quota, "limit": -1}}}
    pods = {"r": {"runs": "n", "gpus": 1, "queue": "a"}, "w": {"gpus": 1, "queue": "a"}}
    world = Backlog({"nodes": {"n": {"gpus": 1, "cpu": 64}}, "pods": pods, "quotas": {"a": quota}}, NO_RESERVATIONS)
    world.settle()

    world.put(*objects({"pods": {"theirs": {"runs": "n", "cpu": 1, **THEIRS}}}))

    assert calls_to(lambda: world.run(2), vars(EqualJobs)["_ask_all"]) == [asks]
