"""Forms of holds and of the loop's state that no stored release in tests/releases happens to have."""

import json

import pytest

from dra_builders.gpu_worlds import racks
from dra_cases.gpu_clusters import objects_of
from dra_cases.restarted_worlds import MEMBER, RestartedWorld
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cluster.held_places import place_hold
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.recording.file_format import InvalidRecordingError, header_line, read_header
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS, SchedulerSettings
from dra_scheduling.cycle.scheduler_state import SchedulerState
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.holds import MOVE, QUOTA
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read, write_value

GANG = JobKey("default", "g")


def state_with(fields, state=None):
    header = json.loads(header_line(DEFAULT_SETTINGS, state or SchedulerState()))
    header["state"] |= fields
    return read_header(json.dumps(header).encode()).state


@pytest.mark.parametrize("is_in_holds", [False, True])
def test_a_move_of_a_recording_is_held_once(is_in_holds):
    pods = {"bare": {"runs": "a", "gpus": 2}, "l": {"runs": "b", "gpus": 2, "moves": True}, "h": {"gpus": 3}}
    nodes = {name: {"gpus": 4} for name in "ab"}
    world = VictimWorld(objects_of({"nodes": nodes, "pods": pods, "quotas": {"default-queue": 8}}))
    world.run()
    (hold,) = world.scheduler.state.holds
    move = {"victim": hold.id, "place": {"pod": write_value(hold.pod), "node": "a"}, "until": hold.until}

    (held,) = state_with({"moves": [move]} | ({} if is_in_holds else {"holds": []}), world.scheduler.state).holds

    assert (held.key, held.node, held.beneficiary, held.until) == (hold.key, "a", hold.beneficiary, hold.until)
    assert (held.charge is not None) is is_in_holds


def test_a_reservation_of_quota_without_terms_is_not_read():
    assert state_with({"holds": [{"kind": QUOTA, "id": "q", "node": "a"}]}).holds == ()


def test_a_gang_that_was_completing_has_a_member_that_succeeded():
    ((gang, reached),) = state_with({"stale": {"completing": [GANG]}}).stale.reached

    assert (gang, reached.completed) == (GANG, ("",))


@pytest.mark.parametrize("fields", [{"heirs": 3}, {"moves": [{}]}, {"stale": {"completing": "g"}}])
def test_a_damaged_former_field_is_refused(fields):
    with pytest.raises(InvalidRecordingError):
        state_with(fields)


def test_the_rest_of_a_gang_that_was_being_moved_runs_on_while_its_new_places_are_held():
    members = {f"m{number}": MEMBER | {"runs": f"n{number}"} for number in range(2)}
    world = RestartedWorld(
        racks("1:a 1:a 1:b") | {"groups": {"g": {"min": 2}}, "pods": members}, DEFAULT_SETTINGS, "never"
    )
    world.step(5)
    moved = world.find(Pod, "m1")
    place, reason = Assignment(pod=moved, node="n2"), f"for the move of {GANG} (pod m1)"
    hold = write_value(place_hold(MOVE, "m1", place, beneficiary=GANG, reason=reason, until=world.now + 300))
    stored = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "HoldSet", "metadata": {"name": "n2"}}
    world.ends("m1")
    world.restart([*world.objects, read(stored | {"spec": {"holds": [hold | {"isGangMove": True}]}})])

    assert world.step(290) == []
    assert [place.node for place in world.cluster.holds.of_kind(MOVE)] == ["n2"]
    assert "m0" in world.step(30)


def test_only_a_recording_of_an_earlier_release_plans_for_jobs_that_get_no_node():
    header = json.loads(header_line(SchedulerSettings(plan=PlanSettings()), SchedulerState()))
    assert read_header(json.dumps(header).encode()).settings.plan == PlanSettings()

    del header["settings"]["plan"]["skipsUnserved"]

    assert read_header(json.dumps(header).encode()).settings.plan == PlanSettings(skips_unserved=False)
