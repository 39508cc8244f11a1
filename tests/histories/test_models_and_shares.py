"""Small plans with several GPU models, stuck pods and pods without GPUs, each with and without a restart."""

from collections import Counter

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish

H100, T4 = ev.NodeSet("n0", 4, has_dra=True, model="h100"), ev.NodeSet("n1", 4, has_dra=True, model="t4")
A, B, C = EQUALS = tuple(ev.QueueSet(name, 0) for name in "abc")
FIRST = Wish("first", "Deployment", "a", size=4, model="h100")
SECOND = Wish("second", "Pod", "b", gpus=2, model="h100")
STUCK = Wish("stuck", "Deployment", "c", size=4)
ANY_MODEL = Wish("first", "Deployment", "a", size=5), Wish("second", "Deployment", "b", size=5)
EVEN = {"first": 2, "second": 1}


def plan(nodes, queues, *wishes, steps=()):
    submits = (Step(10 * index, "submit", one.name) for index, one in enumerate(wishes))
    return Plan(tuple(nodes), tuple(queues), wishes, (*submits, *steps))


def with_h100(queue, **terms):
    entry = ev.ModelTerms("h100", **terms)
    return queue._replace(quota=queue.quota + entry.quota, models=(entry,))


# Each plan has the number of pods that run at its end.
CASES = {
    "another model is idle": (plan([H100, T4], EQUALS, FIRST, SECOND), EVEN),
    "partitions are idle": (
        plan([H100, T4._replace(has_mig=True, is_split=True, model="h100")], EQUALS, FIRST, SECOND),
        EVEN,
    ),
    "a pod fits no node": (plan([H100], EQUALS, FIRST, STUCK._replace(gpus=5), SECOND), EVEN),
    "replicas are beyond their quota": (plan([H100], EQUALS, FIRST, STUCK._replace(priority="build"), SECOND), EVEN),
    "a gang is larger than the cluster": (
        plan([H100], EQUALS, FIRST, STUCK._replace(kind="Gang", size=5), SECOND),
        EVEN,
    ),
    "a gang is larger than any rack": (
        plan(
            [H100._replace(gpus=2), H100._replace(name="n1", gpus=2, rack=1)],
            EQUALS,
            FIRST,
            STUCK._replace(kind="Gang", size=3, in_one_rack=True),
            SECOND,
        ),
        EVEN,
    ),
    "a gang is too large with the pod that is created later": (
        plan([H100], EQUALS, FIRST, STUCK._replace(kind="JobSet", size=4, head_gpus=1, is_staged=True), SECOND),
        EVEN,
    ),
    "a gang needs a cordoned node": (
        plan(
            [H100, H100._replace(name="n1", is_cordoned=True)],
            EQUALS,
            FIRST,
            STUCK._replace(kind="Gang", size=5),
            SECOND,
        ),
        EVEN,
    ),
    "a model has a limit": (
        plan([H100, T4], [with_h100(A, limit=1, defined_by=ev.BY_SELECTOR)], FIRST._replace(model="", size=8)),
        {"first": 5},
    ),
    "limits leave a model idle": (
        plan(
            [H100, T4],
            [with_h100(A, limit=1), with_h100(B, limit=0)],
            FIRST._replace(model="", size=6),
            SECOND._replace(model=""),
        ),
        {"first": 3, "second": 1},
    ),
    "both teams are at such a limit": (
        plan([H100._replace(gpus=8), T4], [with_h100(one, limit=1) for one in (A, B)], *ANY_MODEL),
        {"first": 3, "second": 3},
    ),
    "a team at such a limit has all of a third model": (
        plan(
            [H100, T4, H100._replace(name="n2", gpus=2, model="a100")],
            [with_h100(A, limit=2), B._replace(weight=2)],
            FIRST,
            FIRST._replace(name="early", size=2, model="a100"),
            FIRST._replace(name="other", queue="b", size=6, model="t4"),
            SECOND._replace(gpus=1, model="a100"),
        ),
        {"first": 2, "early": 1, "other": 4, "second": 1},
    ),
    "a borrower that takes any model is lent a reserved one": (
        plan(
            [H100, T4],
            [with_h100(A, quota=4), B, C._replace(quota=4)],
            Wish("long", "Pod", "a", model="h100"),
            Wish("full", "Deployment", "c", gpus=4, model="t4"),
            Wish("large", "Pod", "a", gpus=4, model="h100"),
            SECOND._replace(model=""),
        )._replace(reservation_seconds=0),
        {"long": 1, "full": 1, "second": 1},
    ),
    "a model has a quota": (plan([H100, T4], [A._replace(quota=4), with_h100(B, quota=2)], FIRST, SECOND), EVEN),
    "pods without GPUs have the CPUs": (
        plan([H100], [A, B._replace(quota=2)], FIRST._replace(gpus=0, cpus=20, size=3), SECOND._replace(cpus=20)),
        EVEN,
    ),
    "a parent is mistyped": (
        plan([H100], [A._replace(quota=4), B], FIRST, SECOND, steps=[Step(12, "mistype", "a")]),
        {"first": 4},
    ),
    "a queue gets a child": (
        plan([H100], [A], FIRST, steps=[Step(12, "branch", "a"), Step(50, "delete", "first")]),
        {"first": 4},
    ),
}


@pytest.mark.parametrize("restart", [(), (Step(15, "restart", number=15),)], ids=["", "restart"])
@pytest.mark.parametrize(("case", "running"), CASES.values(), ids=list(CASES))
def test_the_invariants_hold_and_each_team_gets_its_part(case, running, restart):
    history, found = judged(case._replace(steps=(*case.steps, *restart)))

    assert found == []
    bound, gone = ({one.pod for _, one in history if isinstance(one, kind)} for kind in (ev.Bound, ev.Gone))
    assert Counter(name.partition("-")[0] for name in bound - gone) == running
