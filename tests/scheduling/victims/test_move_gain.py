"""A move becomes worth it while a job waits beside idle GPUs, and a job that it has set back is spared the next."""

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.settings import DEFAULT_EVICTION

HOUR, DAY = 3_600, 86_400
SMALL = {"gpus": 2, "queue": "q", "moves": True}
WORTH_IT = 2_001
"""Then 8 GPUs for an hour and the wait exceed 2 GPUs for five and a half hours and the wait, and the stop."""
restarted = pytest.mark.parametrize("restart", RESTARTS)


def created(time: float, **said: object) -> Json:
    return {"gpus": 8, "queue": "p", "metadata": {"creationTimestamp": time_of(time)}, **said}


def fragmented(restart: str = "never", small: Json | None = None, **pods: Json) -> RestartedWorld:
    """Return two nodes of 8 GPUs: one with a pod that cannot move, one with a job of 2 GPUs that is five hours old."""
    running = {"bare": {"runs": "a", "gpus": 2, "queue": "q"}, "l": SMALL | {"runs": "b", "started": 5 * HOUR}}
    running["l"] |= small or {}
    said = {"nodes": {name: {"gpus": 8} for name in "ab"}, "quotas": {"p": 8, "q": 8}}
    return RestartedWorld(said | {"pods": running | (pods or {"h": created(NOW)})}, DEFAULT_SETTINGS, restart)


def search(world: RestartedWorld, seconds: float):
    cluster = world.scheduler.cluster
    preemptor = waiting_preemptor(cluster, list(cluster.pending()))
    return find_victims(Occupants(cluster), preemptor, DEFAULT_EVICTION, NOW + seconds)


@restarted
def test_the_pod_moves_in_the_second_in_which_the_gain_suffices(restart: str) -> None:
    world = fragmented(restart)
    world.step(HOUR / 4)
    world.step(WORTH_IT - HOUR / 4 - 1)
    assert not world.victims
    world.step(1)
    assert world.victims == ["l"]


def test_the_search_says_when_that_is() -> None:
    assert search(fragmented(), 0).retry_at == NOW + WORTH_IT


def test_a_gang_has_waited_only_since_it_is_complete() -> None:
    pods = {"h0": created(NOW - DAY, gpus=1, group="g"), "h1": created(NOW, gpus=7, group="g")}
    world = fragmented(**pods)
    world.put(*objects({"groups": {"g": {"min": 2, "queue": "p"}}}))
    assert search(world, 0).retry_at == NOW + WORTH_IT


def test_the_wait_before_the_pod_started_is_not_its_fault() -> None:
    world = fragmented(small={"gpus": 6, "started": 60, "grace": HOUR}, h=created(NOW - DAY, gpus=7))
    assert not search(world, 0).victims
    assert search(world, 6 * HOUR).victims


@pytest.mark.parametrize(
    ("small", "job"),
    [({}, {"spec": {"activeDeadlineSeconds": HOUR}}), ({"spec": {"activeDeadlineSeconds": 6 * HOUR}}, {})],
    ids=["the job is short", "the pod ends soon"],
)
def test_no_wait_gains_more_than_run_times_allow(small: Json, job: Json) -> None:
    world = fragmented(small=small, h=created(NOW, **job))
    result = search(world, WORTH_IT)
    assert (result.victims, result.retry_at) == (None, float("inf"))


@restarted
@pytest.mark.parametrize(("days", "moves"), [(1, 1), (7, 2)])
def test_a_job_that_a_move_has_set_back_is_not_moved_for_another_wait_within_a_week(restart, days, moves) -> None:
    world = fragmented(restart, h=created(NOW - HOUR))
    world.step()
    assert world.victims == ["l"]
    world.finish_evictions()
    world.step()
    world.drop(Pod, "h")
    again = SMALL | {"runs": "b", "replaces": "l", "started": 0, "metadata": {"creationTimestamp": time_of(NOW)}}
    world.put(*objects({"pods": {"z": again}}))
    world.run(days * DAY)
    world.put(*objects({"pods": {"next": created(NOW)}}))
    world.step(5)
    assert world.victims == ["l", "z"][:moves]
