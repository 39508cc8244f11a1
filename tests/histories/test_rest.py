"""A cluster at rest has no work, and jobs that are put off break no invariant."""

import pytest

from dra_cases.call_counts import calls_to
from dra_cases.sampling import sample_size
from dra_histories.checker import events as ev
from dra_histories.checker.rest import rest_begins
from dra_histories.failures import judged
from dra_histories.mixed_plans import plan_of
from dra_histories.plans import Plan, Step, Wish
from dra_histories.put_off_plans import FIRST_PUT_OFF
from dra_scheduling.cycle.attempts.put_off_jobs import next_turn
from dra_soak.planted import PLANTED

pytestmark = pytest.mark.long

NODES, QUEUES = (ev.NodeSet("n0", 4),), (ev.QueueSet("team", 8),)
SUBMITS = Step(0, "submit", "first"), Step(10, "submit", "second")
FULL = Plan(NODES, QUEUES, (Wish("first", "Job", "team", gpus=4), Wish("second", "Pod", "team", gpus=4)), SUBMITS)


@pytest.mark.parametrize(
    ("plant", "work"),
    [
        ("restless-net", "an attempt of second"),
        ("restless-net", "a search for victims"),
        ("restless-holds", "a write of HoldSet n0"),
    ],
)
def test_planted_work_at_rest_is_found(plant, work):
    assert judged(FULL)[1] == []

    with PLANTED[plant].patched():
        (found,) = judged(FULL)[1]

    assert found.invariant == "quiet"
    assert work in found.text


@pytest.mark.parametrize(("watched", "begin"), [(1000, 4701), (5000, 9901)])
def test_rest_begins_after_the_safety_net_of_the_last_change_and_of_each_timer_that_is_near(watched, begin):
    history = [(0.0, ev.Created("pod", "workload", "gang", 1))]

    assert rest_begins(history, 2000, watched) == begin


@pytest.mark.parametrize(("moves", "begin"), [(1, 5701), (8, 12_701), (100, 12_701)])
def test_a_scheduler_that_chases_a_move_does_not_put_the_rest_off_for_ever(moves, begin):
    assert rest_begins([], 0, 3700, [3000 + 1000 * number for number in range(moves)]) == begin


def test_the_invariants_hold_where_jobs_are_put_off():
    seeds = range(FIRST_PUT_OFF, FIRST_PUT_OFF + sample_size(14))
    found = {}

    (turns,) = calls_to(lambda: found.update({seed: judged(plan_of(seed))[1] for seed in seeds}), next_turn)

    assert {seed: some for seed, some in found.items() if some} == {}
    assert turns
