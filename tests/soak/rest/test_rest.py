"""The whole operator has no work in a cluster at rest, and jobs that are put off break no invariant."""

import pytest

from dra_cases.call_counts import calls_to
from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import Step, Wish
from dra_histories.put_off_plans import FIRST_PUT_OFF
from dra_histories.service_plans import FIRST_SERVICES
from dra_scheduling.cycle.attempts.put_off_jobs import next_turn
from dra_soak.plans import SoakPlan, soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import play

WISHES = Wish("first", "Job", "team", gpus=4), Wish("second", "Pod", "team", gpus=4)
STEPS = Step(20, "submit", "first"), Step(30, "submit", "second")
SETTINGS = (("DRA_LEASE_SECONDS", "90"),)
FULL = SoakPlan(
    0, (NodeSet("n0", 4),), (QueueSet("team", 8),), WISHES, STEPS, settings=SETTINGS, is_watched_at_rest=True
)


def test_a_full_cluster_with_a_waiting_pod_falls_silent() -> None:
    outcome = play(FULL)

    assert (outcome.violation, outcome.counts["rests watched"]) == (None, 1)


@pytest.mark.long
@pytest.mark.parametrize(
    ("plant", "work"), [("restless-net", ("an attempt", "a search for victims")), ("restless-holds", ("holdsets/n0",))]
)
def test_planted_work_at_rest_is_found(plant: str, work: tuple[str, ...]) -> None:
    with PLANTED[plant].patched():
        violation = play(FULL).violation

    assert violation is not None
    assert violation.invariant == "quiet"
    assert [one for one in work if one not in violation.text] == []


@pytest.mark.long
def test_the_invariants_hold_in_a_seed_in_which_jobs_are_put_off() -> None:
    found = []

    (turns,) = calls_to(lambda: found.append(play(soak_plan(FIRST_PUT_OFF + 2)).violation), next_turn)

    assert found == [None]
    assert turns


@pytest.mark.long
def test_the_extra_group_of_a_stuck_rollout_is_not_tried_again_when_its_turn_at_the_autoscalers_ends() -> None:
    plan = soak_plan(FIRST_SERVICES + 12)

    outcome = play(plan)

    assert any(one.kind == "LWS" and one.surge for one in plan.wishes)
    assert (outcome.violation, outcome.counts["rests watched"]) == (None, 1)
