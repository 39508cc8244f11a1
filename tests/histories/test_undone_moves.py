"""A job above its quota moves no pod to a GPU model that another of its victims would reclaim."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.victims import final_check
from dra_scheduling.victims.search import victim_search

MOVED = Wish("moved", "Job", "b", gpus=2, size=2, linger=20)
OWN = Wish("own", "JobSet", "a", size=2)
GANG = Wish("gang", "LWS", "a", "high", size=3, model="h100")


def plan(*, quotas=(4, 4), model="t4", own=OWN, has_dra=False, defined_by="nodeSelector", parents=()):
    """The gang needs the H100s, where a pod of b runs. That pod fits only on the T4s of a job of the gang's queue."""
    nodes = (ev.NodeSet(name, 4, has_dra=has_dra, model=its) for name, its in (("n0", "h100"), ("n1", "t4")))
    terms = ev.ModelTerms(model, 2, defined_by=defined_by)
    a = ev.QueueSet("a", quotas[0], models=(terms._replace(defined_by=""),))
    queues = [a, ev.QueueSet("b", quotas[1], limit=4, models=(terms,))]
    above = [ev.QueueSet(f"above-{one.name}", one.quota) for one in queues if one.name in parents]
    queues = [one._replace(parent=f"above-{one.name}") if one.name in parents else one for one in queues]
    steps = Step(0, "submit", "moved"), Step(100, "submit", "own"), Step(200, "submit", "gang")
    return Plan(tuple(nodes), (*above, *queues), (MOVED, own, GANG), steps)


def evictions(history):
    return sorted((one.pod.split("-")[0], one.reason) for _, one in history if isinstance(one, ev.Evicted))


def lift_veto(monkeypatch, *modules):
    for module in modules:
        monkeypatch.setattr(module, "undone_moves", lambda *_: [])


LOOPS = {
    "a device plugin": plan(),
    "claims": plan(has_dra=True),
    "a model by selectors": plan(has_dra=True, defined_by="selectors"),
    "departments": plan(parents="ab"),
    "a victim that needs the model": plan(own=OWN._replace(model="t4")),
    "quotas of the old model only": plan(quotas=(5, 2), model="h100"),
}


@pytest.mark.parametrize("played", LOOPS.values(), ids=list(LOOPS))
def test_the_gang_waits(played):
    history, found = judged(played)

    assert (found, evictions(history)) == ([], [])


@pytest.mark.parametrize("played", LOOPS.values(), ids=list(LOOPS))
def test_without_the_veto_a_victim_reclaims_the_new_place(monkeypatch, played):
    lift_veto(monkeypatch, victim_search, final_check)

    found = evictions(judged(played)[0])

    assert found.count(("moved", "Reclaim")) > 1
    assert ("gang", "Reclaim") in found


def test_jobs_that_arrive_together_come_to_rest(monkeypatch):
    """The gang is within its quota at first, so it moves the pod once."""
    played = plan()._replace(
        steps=(Step(100, "submit", "moved"), *(Step(600, "submit", one) for one in ("own", "gang")))
    )
    history, found = judged(played)

    assert (found, evictions(history)) == ([], [("moved", ev.MOVED)])

    lift_veto(monkeypatch, victim_search, final_check)

    assert {one.invariant for one in judged(played)[1]} == {"rest"}


def test_the_final_check_refuses_such_a_plan_too(monkeypatch):
    lift_veto(monkeypatch, victim_search)

    assert evictions(judged(plan())[0]) == []


@pytest.mark.parametrize(
    "played",
    [plan(quotas=(5, 4)), plan(own=Wish("own", "Pod", "a", gpus=2))],
    ids=["the gang is within its quota", "the victim does not come back"],
)
def test_the_pod_still_moves(played):
    history, found = judged(played)

    assert found == []
    assert ("moved", ev.MOVED) in evictions(history)
    assert "gang" not in dict(evictions(history))
