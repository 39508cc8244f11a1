"""A move becomes worth it while a job waits beside idle GPUs, and a job that it has set back is spared the next."""

from math import inf

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.events import LeadershipChanged
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.idle_waits import UNSEEN_SECONDS, IdleWait
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.move_gain import FEW_MOVES
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.reclaim_and_move import ReclaimAndMove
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


def waits(world: RestartedWorld, seconds: float) -> RestartedWorld:
    world.run()
    for done in range(0, int(seconds), int(UNSEEN_SECONDS)):
        world.run(min(seconds - done, UNSEEN_SECONDS))
    return world


def assert_moves_after(world: RestartedWorld, minutes: int) -> None:
    """Fail unless the pod is moved in the last of so many minutes."""
    waits(world, 5)
    assert not waits(world, 60 * (minutes - 1) - 5).victims
    assert waits(world, 60).victims == ["l"]


remembered = pytest.mark.parametrize("restart", ["never", "replayed"])
AFTER_A_DAY = 514
"""The minutes that it takes once the pod has a day more to lose."""


@remembered
def test_the_pod_moves_in_the_second_in_which_the_gain_suffices(restart: str) -> None:
    world = fragmented(restart)
    world.step(HOUR / 4)
    world.step(WORTH_IT - HOUR / 4 - 1)
    assert not world.victims
    world.step(1)
    assert world.victims == ["l"]


def test_equal_jobs_that_do_not_search_do_not_count_a_day_in_a_full_cluster() -> None:
    world = waits(fragmented(**dict.fromkeys("hijk", created(NOW))), 600)
    others = {name: {"gpus": 4, "queue": "q", "priority": 1000} for name in "xy"}
    world.put(*objects({"quotas": {"q": 12}, "pods": others}))
    waits(world, 2)
    for name in others:
        world.carry_out(world.requests[name])
    world.step(DAY)

    for name in "hi":
        world.drop(Pod, name)
    world.ends(*others)

    assert not waits(world, 4 * HOUR).victims


def test_the_time_without_a_peer_does_not_count() -> None:
    term = {"labelSelector": {"matchLabels": {"app": "db"}}, "topologyKey": "kubernetes.io/hostname"}
    affinity = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    world = waits(fragmented(h=created(NOW, spec={"affinity": affinity})), 5)
    world.step(DAY)

    world.put(*objects({"pods": {"db": {"runs": "b", "queue": "q", "labels": {"app": "db"}}}}))

    assert not waits(world, 4 * HOUR).victims
    assert waits(world, 5 * HOUR).victims == ["l"]


def test_the_quota_that_a_job_has_reserved_does_not_keep_its_queues_pods_from_moving() -> None:
    own = {"gpus": 2, "queue": "p", "spec": {"activeDeadlineSeconds": DAY}}
    pods = {
        "bare": own | {"runs": "a"},
        "l": own | {"runs": "b", "moves": True},
        "ending": {"gpus": 4, "queue": "p", "runs": "a", "spec": {"activeDeadlineSeconds": 4 * HOUR}},
        "also": {"gpus": 2, "queue": "p", "runs": "a", "spec": {"activeDeadlineSeconds": 4 * HOUR}},
        "h": created(NOW),
    }
    said = {"nodes": {name: {"gpus": 8} for name in "ab"}, "quotas": {"p": {"quota": 12, "limit": 12}}}
    world = RestartedWorld(said | {"pods": pods}, DEFAULT_SETTINGS, "never")
    world.step(3 * HOUR)
    assert world.cluster.reservations.quotas

    world.ends("ending", "also")
    world.step(5)

    assert world.victims == ["l"]


def test_a_restart_counts_the_wait_anew() -> None:
    world = fragmented("stored")
    waits(world, HOUR / 2).step()
    assert_moves_after(world, 44)


def test_a_pod_that_is_seen_late_has_not_waited() -> None:
    assert_moves_after(fragmented(h=created(NOW - DAY)), 34)


@restarted
def test_the_time_behind_a_gate_does_not_count(restart: str) -> None:
    world = waits(fragmented(restart, h=created(NOW, spec={"schedulingGates": [{"name": "a/b"}]})), DAY)
    pod = world.pod("h")
    world.put(replace(pod, spec=replace(pod.spec, scheduling_gates=())))
    world.step()
    assert_moves_after(world, AFTER_A_DAY)


@remembered
@pytest.mark.parametrize("before", [0, 10], ids=["from the start", "after ten minutes"])
@pytest.mark.parametrize("obstacle", ["pause", "full cluster", "other leader"])
def test_a_day_in_which_no_move_could_help_does_not_count(restart: str, before: int, obstacle: str) -> None:
    world = fragmented(restart)
    if before:
        waits(world, 60 * before)
    others = {name: {"gpus": 4, "queue": "q", "priority": 1000} for name in "xy"}

    def set_obstacle(*, is_there: bool) -> None:
        if obstacle == "pause":
            world.put(*objects({"quotas": {"p": {"quota": 8, "spec": {"stopPolicy": "Hold" if is_there else "None"}}}}))
        elif obstacle == "other leader":
            world.scheduler.observe(LeadershipChanged(is_leading=not is_there), world.now)
        elif is_there:
            world.put(*objects({"quotas": {"q": 12}, "pods": others}))
            waits(world, 2)
            for name in others:
                world.carry_out(world.requests[name])
        else:
            world.ends(*others)

    set_obstacle(is_there=True)
    world.step(DAY)
    set_obstacle(is_there=False)
    # Each minute of the earlier wait is one less to wait.
    assert_moves_after(world, AFTER_A_DAY - before)


def test_the_wait_of_a_pod_that_is_gone_is_forgotten() -> None:
    world = waits(fragmented(), 60)
    assert world.scheduler.state.idle_waits
    world.drop(Pod, "h")
    assert not world.scheduler.state.idle_waits


def test_the_search_says_when_that_is() -> None:
    assert search(fragmented(), 0).retry_at == NOW + WORTH_IT


def test_the_search_names_no_time_while_too_few_gpus_idle_for_the_wait_to_count() -> None:
    borrower = {"runs": "b", "gpus": 6, "queue": "r"}
    world = fragmented(x=borrower, y={"runs": "a", "gpus": 4, "queue": "q"}, h=created(NOW))
    world.put(*objects({"quotas": {"r": 0}}))

    assert search(world, 0).retry_at == inf


def test_a_gang_has_waited_only_since_it_is_complete() -> None:
    pods = {"h0": created(NOW - DAY, gpus=1, group="g"), "h1": created(NOW, gpus=7, group="g")}
    world = fragmented(**pods)
    world.put(*objects({"groups": {"g": {"min": 2, "queue": "p"}}}))
    world.scheduler.cluster.idle_waits.state[world.pod("h0").metadata.uid] = IdleWait(DAY)
    assert search(world, 0).retry_at == NOW + WORTH_IT


def test_the_wait_before_the_pod_started_is_not_its_fault() -> None:
    world = fragmented(small={"gpus": 6, "started": 60, "grace": HOUR}, h=created(NOW - DAY, gpus=7))
    world.scheduler.cluster.idle_waits.state[world.pod("h").metadata.uid] = IdleWait(DAY)
    assert not search(world, 0).victims
    assert search(world, 6 * HOUR).victims


@pytest.mark.parametrize(
    ("small", "job"),
    [({}, {"spec": {"activeDeadlineSeconds": HOUR}}), ({"spec": {"activeDeadlineSeconds": 6 * HOUR}}, {})],
    ids=["the job is short", "the pod ends soon"],
)
def test_no_wait_gains_more_than_run_times_allow(small: Json, job: Json) -> None:
    world = fragmented(small=small, h=created(NOW, **job))
    result = search(waits(world, WORTH_IT), WORTH_IT)
    assert (result.victims, result.retry_at) == (None, float("inf"))


def moved_once(restart: str = "never") -> RestartedWorld:
    """Return the world after the move of l. Its replacement z runs in its place, and the job is gone."""
    world = fragmented(restart, h=created(NOW))
    world.step()
    waits(world, WORTH_IT)
    assert world.victims == ["l"]
    world.finish_evictions()
    world.step()
    world.drop(Pod, "h")
    again = SMALL | {"runs": "b", "replaces": "l", "started": -WORTH_IT}
    again["metadata"] = {"creationTimestamp": time_of(world.now)}
    world.put(*objects({"pods": {"z": again}}))
    return world


def victims_of_next_job(world: RestartedWorld) -> list[str]:
    world.put(*objects({"pods": {"next": created(NOW)}}))
    world.step()
    for _ in range(3 * 24):
        if waits(world, HOUR).victims[1:]:
            break
    return sorted(set(world.victims[1:]))


@restarted
@pytest.mark.parametrize(("days", "victims"), [(1, []), (7, ["z"])])
def test_a_job_that_a_move_has_set_back_is_not_moved_for_another_wait_within_a_week(restart, days, victims) -> None:
    assert victims_of_next_job(waits(moved_once(restart), days * DAY)) == victims


def test_the_setback_holds_although_an_older_crd_drops_it() -> None:
    world = waits(moved_once(), DAY)
    (record,) = (one for one in world.objects if isinstance(one, EvictionRecord))
    assert record.spec.setback

    world.put(replace(record, spec=replace(record.spec, setback=None)))

    assert victims_of_next_job(world) == []


def test_a_replica_of_any_age_is_worth_moving_at_once() -> None:
    replica = {"gpus": 2, "queue": "q", "replicaOf": "web", "started": 30 * DAY}
    pods = {"peer": replica | {"runs": "a"}, "l": replica | {"runs": "b"}, "h": created(NOW)}
    said = {"nodes": {name: {"gpus": 8} for name in "ab"}, "quotas": {"p": 8, "q": 8}, "pods": pods}

    assert len(search(RestartedWorld(said, DEFAULT_SETTINGS, "never"), 0).victims.moves) == 1


@pytest.mark.parametrize(("quota", "least", "most"), [(8, 201, 201), (0, HOUR / 2, HOUR)])
def test_among_many_moves_only_a_job_within_quota_awaits_the_very_next(quota: int, least: int, most: int) -> None:
    nodes = {f"n{number}": {"gpus": 8} for number in range(2 * FEW_MOVES)}
    pods = {f"l{at}": SMALL | {"runs": node, "started": 3.5 * HOUR + 60 * at} for at, node in enumerate(nodes)}
    said = {"nodes": nodes, "quotas": {"p": quota, "q": 64}, "pods": pods | {"h": created(NOW)}}

    result = search(RestartedWorld(said, DEFAULT_SETTINGS, "never"), 0)

    assert result.victims is None
    assert least <= result.retry_at - NOW <= most


def test_a_pod_that_was_spared_for_its_near_end_moves_once_it_has_outlived_its_estimate() -> None:
    owner = {"apiVersion": "v1", "kind": "ReplicationController", "name": "l", "uid": "owner-l", "controller": True}
    meta = {"annotations": {RUN_TIME_ANNOTATION: "220m"}, "ownerReferences": [owner]}
    assert_moves_after(fragmented(small={"started": 3 * HOUR, "metadata": meta}), 41)


def test_a_borrower_does_not_judge_moves_that_are_too_dear_together_again_with_more_pods(monkeypatch) -> None:
    one = {"gpus": 1, "runs": "a", "started": 3 * HOUR // 2}
    pods = {f"kept{n}": one | {"queue": "q", "moves": True} for n in range(7)} | {"lent": one | {"queue": "r"}}
    nodes = {"a": {"gpus": 8}} | {f"spare{n}": {"gpus": 1} for n in range(7)}
    said = {"nodes": nodes, "quotas": {"p": 3, "q": 7, "r": 0}, "pods": pods | {"h": created(NOW, gpus=4)}}
    world, judged, judge = RestartedWorld(said, DEFAULT_SETTINGS, "never"), [], ReclaimAndMove.unjustified
    monkeypatch.setattr(ReclaimAndMove, "unjustified", lambda self, units: judged.append(units) or judge(self, units))

    assert search(world, 0).victims is None
    assert {len(units) for units in judged} == {4}


def test_a_job_within_its_quota_moves_a_pod_that_ends_soon_along_with_one_that_runs_on() -> None:
    term = {"labelSelector": {"matchLabels": {"app": "x"}}, "topologyKey": "kubernetes.io/hostname"}
    shy = {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    young = {"runs": "a", "queue": "q", "moves": True, "started": 600}
    pods = {
        "ending": young | {"gpus": 4, "spec": {"activeDeadlineSeconds": 900}},
        "shunned": young | {"gpus": 1, "labels": {"app": "x"}},
        "h": created(NOW, gpus=6, spec=shy),
    }
    said = {"nodes": {"a": {"gpus": 8}, "b": {"gpus": 5}}, "quotas": {"p": 8, "q": 5}, "pods": pods}

    assert sorted(waits(RestartedWorld(said, DEFAULT_SETTINGS, "never"), 5).victims) == ["ending", "shunned"]
