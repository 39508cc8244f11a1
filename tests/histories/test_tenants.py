"""Histories and soaks play a stranger in a team's queue and the label `project`, and notice if either has an effect."""

import pytest

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.day_two_plans import FIRST_DAY_TWO
from dra_histories.failures import judged
from dra_histories.mixed_plans import plan_of
from dra_histories.namespace_plans import INTRUDE, OWN, REPROJECT, WAYS_IN
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.queues.queue_access import QueueAccess
from dra_soak.plans import SoakPlan, soak_plan
from dra_soak.play import play

NODES, QUEUES = (NodeSet("n0", 4, has_dra=True),), (QueueSet("a", 2), QueueSet("b", 2))
WISHES = (Wish("team", "Job", "a", gpus=2, size=1, is_queued_by_namespace=True, project="b"),)


def steps(way: str) -> tuple[Step, ...]:
    intrusion = Step(40, INTRUDE, "a", 1, (("way", way),))
    return Step(0, OWN, "a"), Step(25, "submit", "team"), intrusion, Step(50, REPROJECT, "website")


def in_history(way: str) -> list[str]:
    return [one.invariant for one in judged(Plan(NODES, QUEUES, WISHES, steps(way)))[1]]


def in_soak(way: str) -> list[str]:
    plan = SoakPlan(FIRST_DAY_TWO, NODES, QUEUES, WISHES, steps(way), settings=(("DRA_LEASE_SECONDS", "90"),))
    return [one.invariant for one in filter(None, [play(plan).violation])]


each_harness = pytest.mark.parametrize("broken", [in_history, in_soak])


@pytest.mark.parametrize("drawn", [plan_of, soak_plan])
def test_seeds_draw_each_way_in_and_the_label_project(drawn):
    plans = [drawn(FIRST_DAY_TWO + seed) for seed in range(40)]

    assert {dict(one.fields)["way"] for plan in plans for one in plan.steps if one.verb == INTRUDE} == {*WAYS_IN}
    assert any(one.project for plan in plans for one in plan.wishes)


@each_harness
@pytest.mark.parametrize("way", WAYS_IN)
def test_the_invariants_hold(broken, way):
    assert broken(way) == []


@each_harness
def test_a_stranger_that_starts_is_found(broken, monkeypatch):
    monkeypatch.setattr(QueueAccess, "namespaces_of", lambda *_: ())

    assert broken(WAYS_IN[0]) == ["tenant"]


@each_harness
def test_a_label_project_that_wins_is_found(broken, monkeypatch):
    monkeypatch.setattr(OwnerTerms, "queue_name", lambda terms, **_: terms.queue or terms.project)

    assert "tenant" in broken(WAYS_IN[0])
