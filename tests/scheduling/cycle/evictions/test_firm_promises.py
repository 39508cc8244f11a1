"""Who gets the room of a terminating pod that was promised to a job, also under a new leader."""

import json

import pytest

from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.evictions.promised_jobs import PromisedJobs
from dra_scheduling.cycle.recording.file_format import header_line, read_header
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import MOVE, Hold
from dra_scheduling.state.planned_placements import PlannedPlacement
from dra_scheduling.wire import read, write
from dra_scheduling.wire.guarded_fields import GUARDED_ANNOTATION

POD = {"gpus": 1, "queue": "q"}
EVICTED = {"conditions": [{"type": "DisruptionTarget", "status": "True", "reason": "EvictionByEvictionAPI"}]}
BOTH = pytest.mark.parametrize(("is_firm", "winner"), [(True, "promised"), (False, "ahead")])


def waiting(*, is_firm: bool) -> VictimWorld:
    """A job awaits a terminating pod, which was evicted or deleted. A later job is ahead, but evicts nobody."""
    old = {**POD, "runs": "a", "deleting": True, **({"status": EVICTED} if is_firm else {})}
    pods = {"old": old, "promised": {**POD, "priority": 5}}
    world = VictimWorld(objects_of({"nodes": {"a": {"gpus": 1}}, "quotas": {"q": 1}, "pods": pods}))
    world.run()
    world.put(*objects({"pods": {"ahead": {**POD, "priority": 9, "spec": {"preemptionPolicy": "Never"}}}}))
    world.run()
    assert world.requests["promised"].spec.promise.firm is is_firm
    return world


def restart_with(world: VictimWorld, stored: dict) -> None:
    world.api.objects[BindRequest, world.requests["promised"].key] = read(stored)
    world.restart()


def without_the_field(world: VictimWorld) -> dict:
    stored = write(world.requests["promised"])
    notes = stored["metadata"]["annotations"]
    guarded = json.loads(notes[GUARDED_ANNOTATION])
    del guarded["promise"]["firm"], stored["spec"]["promise"]["firm"]
    notes[GUARDED_ANNOTATION] = json.dumps(guarded)
    return stored


def started(world: VictimWorld) -> list[str]:
    world.finish_evictions()
    world.run(1)
    assert world.victims == []
    return list(world.placed)


@BOTH
@pytest.mark.parametrize("go_on", [VictimWorld.run, VictimWorld.restart, VictimWorld.resume])
def test_only_a_firm_promise_keeps_the_room_from_a_job_that_is_ahead(is_firm, winner, go_on):
    world = waiting(is_firm=is_firm)
    go_on(world)
    assert started(world) == [winner]


@BOTH
def test_that_holds_if_the_room_comes_free_while_nobody_leads(is_firm, winner):
    world = waiting(is_firm=is_firm)
    world.finish_evictions()
    world.restart()
    assert started(world) == [winner]


@BOTH
def test_that_holds_if_an_older_crd_prunes_the_field(is_firm, winner):
    world = waiting(is_firm=is_firm)
    stored = write(world.requests["promised"])
    del stored["spec"]["promise"]["firm"]
    assert read(stored) == world.requests["promised"]
    restart_with(world, stored)
    assert started(world) == [winner]


@pytest.mark.parametrize("is_firm", [True, False])
@pytest.mark.parametrize(("is_free", "winner"), [(False, "promised"), (True, "ahead")])
def test_a_promise_of_an_older_release_is_firm_if_it_still_waits_at_the_takeover(is_firm, is_free, winner):
    world = waiting(is_firm=is_firm)
    if is_free:
        world.finish_evictions()
    restart_with(world, without_the_field(world))
    assert started(world) == [winner]


def test_a_snapshot_keeps_what_a_new_leader_has_assumed():
    world = waiting(is_firm=False)
    restart_with(world, without_the_field(world))
    world.resume()
    assert started(world) == ["promised"]


def test_the_snapshot_of_an_older_release_lists_its_firm_promises():
    world = waiting(is_firm=False)
    header = json.loads(header_line(world.settings, world.scheduler.state))
    header["state"]["heirs"] = [world.requests["promised"].pod_uid]
    world.resume(read_header(json.dumps(header).encode()).state)
    assert started(world) == ["promised"]


@pytest.mark.parametrize("is_firm", [True, False])
def test_a_job_that_displaces_a_firm_promise_gets_a_firm_one(is_firm):
    world = waiting(is_firm=is_firm)
    (old,) = objects({"pods": {"old": {**POD, "runs": "a", "deleting": True}}})[-1:]
    world.put(old, *objects({"pods": {"high": {**POD, "priority": 20}}}))
    world.run()
    assert {name: one.spec.promise.firm for name, one in world.requests.items()} == {"high": is_firm}


def test_a_new_leader_knows_that_a_move_has_made_a_promise_firm(monkeypatch):
    parts, make = [], PromisedJobs.make
    monkeypatch.setattr(PromisedJobs, "make", lambda *given, **named: parts.append(given[0]) or make(*given, **named))
    world = waiting(is_firm=False)

    parts[0].keep_for_moved({world.requests["promised"].pod_uid: Hold(kind=MOVE, id="moved", node="b")})
    world.put(*objects({"pods": {"later": POD}}))
    world.run()
    world.restart()

    assert started(world) == ["promised"]


def test_the_request_of_an_older_recording_carries_its_promise():
    world = waiting(is_firm=False)
    promise = world.scheduler.cluster.placements.promise_of(world.requests["promised"].pod_uid)

    assert PlannedPlacement(promise.assignment, None, promise).is_written_as(read(without_the_field(world)))
