"""The player of histories: it repeats itself, its controllers behave, and a failure is told in few lines."""

import os
import subprocess
import sys

import pytest
from msgspec.structs import replace

from dra_histories.checker import events as ev
from dra_histories.day_two_plans import FIRST_DAY_TWO
from dra_histories.failures import judged, shrunk, story
from dra_histories.mixed_plans import plan_of
from dra_histories.plans import TRAIN, Plan, Step, Wish
from dra_histories.play import play
from dra_histories.wording import LONGEST, check_text, check_value
from dra_reports.waits.verdicts import verdict_on
from dra_scheduling.model.metadata.wait_reason import WaitOutlook, WaitReason

pytestmark = pytest.mark.long

NODES = (ev.NodeSet("n0", 2), ev.NodeSet("n1", 2, has_dra=True))


def times_of(kind, wish, *steps):
    history = play(Plan(NODES, (), (wish,), (Step(0, "submit", wish.name), *steps)))
    return [round(time) for time, one in history if isinstance(one, kind)]


def test_no_workload_names_the_default_class_where_that_is_missing():
    plans = [one for seed in range(100) if TRAIN not in (one := plan_of(FIRST_DAY_TWO + seed)).optional_classes]
    wishes = [wish for one in plans for wish in one.wishes]

    assert any(one.user for one in wishes)
    assert [one.name for one in wishes if one.priority == TRAIN] == []


def test_a_seed_gives_the_same_history_in_every_process():
    program = "from dra_histories import plans, play; print([play.play(plans.random_plan(one)) for one in range(5)])"
    env = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}

    first, second = (
        subprocess.check_output([sys.executable, "-c", program], env=env | {"PYTHONHASHSEED": one}) for one in "12"
    )

    assert b"Bound" in first
    assert first == second


def test_the_command_plays_in_fresh_processes_and_says_where_to_go_on():
    command = [sys.executable, "-m", "dra_histories", "--first=499", "--histories=2", "--workers=1"]

    said = subprocess.check_output(command, env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}, text=True)

    assert said.startswith("still to play: FIRST=500 HISTORIES=1\n")
    assert "\n0 of 7 histories fail;" in said


def test_a_job_backs_off_longer_after_each_failure_and_fails_after_its_retries():
    wish, crashes = Wish("w", "Job", retries=2), [Step(time, "crash", "w") for time in (100, 200, 300)]

    assert times_of(ev.Created, wish, *crashes) == [0, 110, 220]
    assert times_of(ev.Ended, wish, *crashes) == [300]


@pytest.mark.parametrize(
    ("wish", "created"),
    [
        (Wish("w", "LWS", size=3, is_staged=True, warm_up=5), [0, 5, 5]),
        (Wish("w", "MPI", size=2, is_staged=True, warm_up=5), [0, 0, 5]),
        (Wish("w", "JobSet", size=2, is_staged=True, has_initializer=True, warm_up=5), [0, 45, 45, 50]),
    ],
    ids=lambda one: getattr(one, "kind", ""),
)
def test_later_pods_are_created_when_the_first_ones_are_ready_or_done(wish, created):
    assert times_of(ev.Created, wish) == created


def test_no_pod_is_bound_while_the_scheduler_is_down():
    steps = Step(10, "restart", number=70), Step(20, "scale", "w", 2)

    assert times_of(ev.Bound, Wish("w", "Deployment"), *steps) == [0, 80]


def test_a_planted_fault_is_found_and_told_without_what_has_no_part_in_it():
    wishes = Wish("w", "MPI", size=3, warm_up=5), Wish("bystander", "Deployment")
    steps = Step(0, "submit", "w"), Step(5, "submit", "bystander"), Step(50, "restart"), Step(100, "lose", "n1")
    plan = Plan(NODES, (), wishes, steps, staleness_seconds=20)

    assert [one.invariant for one in judged(plan)[1]] == ["right"]
    small = shrunk(plan, "right")
    assert (small.wishes, small.steps) == ((Wish("w", "MPI", size=3),), (steps[0], steps[3]))
    assert story(small, "right").endswith("is evicted (Stale) within the grace period of its gang")


@pytest.mark.parametrize("text", ["x" * 251, "PodGroup a/pg-big-1 does not fit", "no victims found in 12400 steps"])
def test_a_long_or_private_message_fails_a_history(text):
    with pytest.raises(AssertionError):
        check_text(text, LONGEST)
    with pytest.raises(AssertionError):
        check_value(WaitReason(cause="TooLarge", detail="none", no_new_node=text))


@pytest.mark.parametrize("second", [Wish("second", "Pod"), Wish("second", "Gang", size=2)])
def test_a_pod_that_starts_although_waiting_was_not_to_help_fails_a_history(second, monkeypatch):
    def hopeless(*arguments):
        found = verdict_on(*arguments)
        return found._replace(reason=replace(found.reason, outlook=WaitOutlook.NEEDS_OTHER_NODES, remedy="give up"))

    steps = Step(0, "submit", "first"), Step(20, "submit", "second"), Step(100, "finish", "first")
    plan = Plan(NODES, (), (Wish("first", "Gang", size=4), second), steps)
    play(plan)
    monkeypatch.setattr("dra_reports.status.wait_messages.verdict_on", hopeless)

    with pytest.raises(AssertionError, match="is bound, though nothing has changed"):
        play(plan)


@pytest.mark.parametrize("stop", [100, 101])
def test_a_quota_that_is_omitted_while_no_pod_waits_outlasts_a_restart(stop):
    wishes = Wish("train", "Pod", "a", gpus=2), Wish("next", "Pod", "b", gpus=2)
    steps = Step(0, "submit", "train"), Step(100, "omit", "a"), Step(stop, "restart"), Step(200, "submit", "next")
    queues = ev.QueueSet("a", 2), ev.QueueSet("b", 2)

    events = [one for _, one in play(Plan(NODES[1:], queues, wishes, steps, rest_seconds=500))]

    assert ev.Acted("omit", "a") in events
    assert [one for one in events if isinstance(one, ev.Evicted)] == []
