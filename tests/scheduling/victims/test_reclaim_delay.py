"""What a job that spares costly victims says and costs. Its decisions are in cycle/holds/reclaim_delays.yaml."""

import json

import pytest

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_cases.written_pods import with_wait
from dra_reports.explain.explain_pod import explain_with_supply
from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.explain.summary.by_trials import wait_summary
from dra_reports.status.queue_positions import find_positions
from dra_reports.status.wait_messages import wait_text
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.recording.file_format import header_line, read_header
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, RECLAIM
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.idle_waits import IdleWait
from dra_scheduling.victims.search.victim_search import VictimSearch
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.wire import read

HALF_AN_HOUR = EvictionSettings(reclaim_delay_seconds=1800)
END = time_of(NOW + 1800)
DELAYED = f"reclaim: delayed until {END}, because its victims would lose far more work than it gains"


def job(age=0, **metadata):
    return {"gpus": 4, "queue": "own", "metadata": {"creationTimestamp": time_of(NOW - age), **metadata}}


def world_of(hours=10, **pods):
    """No job reserves, so nothing follows from a hold."""
    long = {
        "gpus": 4,
        "runs": "a",
        "queue": "other",
        "started": hours * 3600,
        "spec": {"activeDeadlineSeconds": 90_000},
    }
    # The job exceeds its quota, and has a fair share of one node.
    running = {"long": long, "longer": {**long, "runs": "b", "started": long["started"] + 60}}
    nodes = {"a": {"gpus": 4}, "b": {"gpus": 4}}
    said = {"nodes": nodes, "quotas": {"own": 0, "other": 0}, "pods": {**running, "job": job(), **pods}}
    return VictimWorld(objects_of(said), SchedulerSettings(reservation_seconds=-1, eviction=HALF_AN_HOUR))


@pytest.mark.parametrize(("hours", "victims"), [(2, ["long"]), (2.9, ["long"]), (3, [])])
def test_a_victim_of_the_same_size_is_costly_after_some_hours(hours, victims):
    world = world_of(hours)
    world.run()
    assert world.victims == victims


@pytest.mark.parametrize(("hours", "size", "reasons"), [(13, 2, []), (11, 2, [RECLAIM]), (13, 1, [CONSOLIDATE])])
def test_a_move_that_becomes_a_reclaim_spares_a_costly_victim_too(hours, size, reasons):
    """After four hours beside idle GPUs the move is worth it. A second pod of the job would reclaim the new place."""
    lent = {"gpus": 2, "queue": "other", "started": 20 * 3600}
    running = {"a": lent | {"runs": "a"}, "c": lent | {"runs": "c", "gpus": 8}}
    running["small"] = lent | {"runs": "b", "moves": True, "started": hours * 3600}
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": "job", "controller": True}
    waiting = {f"job{number}": job(4 * 3600, ownerReferences=[owner]) | {"gpus": 8} for number in range(size)}
    nodes, quotas = {name: {"gpus": 8} for name in "abc"}, {"own": {"quota": 0, "weight": 2}, "other": 0}
    settings = SchedulerSettings(reservation_seconds=-1, eviction=EvictionSettings(reclaim_delay_seconds=86_400))
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": quotas, "pods": running | waiting}), settings)
    world.cluster.idle_waits.state |= {pod.metadata.uid: IdleWait(4 * 3600) for pod in world.cluster.pending()}

    world.run()

    assert [one.spec.promise.reason for one in world.requests.values()] == reasons


def test_the_condition_names_the_end_of_the_delay_which_becomes_the_expected_start():
    world = world_of()
    [refused] = [one for decisions in world.run() for one in decisions.conditions]
    written = wait_text(world.cluster, refused)
    assert DELAYED in written.message
    world.put(with_wait(refused.pod, written))
    assert [one.expected_start for one in find_positions(world.cluster, NOW, -1).places.values()] == [END]


def test_explain_names_the_work_at_stake_and_the_start():
    world, now = world_of(), time_of(NOW)
    found = explain_with_supply(world.cluster, world.find(Pod, "job"), now, HALF_AN_HOUR)
    assert found.job.preemption.startswith(f"{DELAYED}: 40.3 device hours")
    assert found.line.expected_start == END
    assert f"by reclaim at {END}" in wait_summary(ExplainCache(world.cluster), found, now).start


def test_changes_during_the_pause_bring_no_search(monkeypatch):
    world = world_of()
    world.run()
    monkeypatch.setattr(VictimSearch, "run", lambda *_: pytest.fail("it has searched again"))
    for number in range(10):
        world.says.clear()
        world.put(*objects({"nodes": {f"n{number}": {"gpus": 1}}}))
        world.run(10)
        assert DELAYED in world.says["job"]


def test_a_job_whose_delay_is_over_does_not_wait_with_a_younger_one():
    world = world_of(old=job(age=1790))
    world.run()
    assert DELAYED in world.says["job"]
    world.run(10)
    assert (world.victims, list(world.requests)) == (["long"], ["old"])


def test_the_delay_takes_a_tenth_of_a_deadline_that_runs_meanwhile():
    kind, name = {"apiVersion": "batch/v1", "kind": "Job"}, {"name": "j", "uid": "j"}
    world = world_of(job=job(ownerReferences=[{**kind, **name, "controller": True}]))
    terms = {"spec": {"activeDeadlineSeconds": 1200}, "status": {"startTime": time_of(NOW)}}
    world.put(read({**kind, "metadata": {**name, "namespace": "default"}, **terms}))
    world.run()
    assert f"delayed until {time_of(NOW + 120)}" in world.says["job"]


def test_a_recording_from_before_the_delay_is_replayed_without_it():
    world = world_of()
    line = header_line(world.settings, world.scheduler.state)
    assert read_header(line).settings == world.settings
    old = json.loads(line)
    del old["settings"]["eviction"]
    assert read_header(json.dumps(old).encode()).settings.eviction.reclaim_delay_seconds == 0
