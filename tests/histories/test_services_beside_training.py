"""Small plans with services, each with and without a restart."""

from collections import Counter

import pytest

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books
from dra_histories.failures import judged
from dra_histories.plans import Step, Wish
from dra_histories.service_cases import AT_QUOTA, BEFORE_NOTEBOOK, CHAT, GROUPS, OWNER, ROLL, plan

MISROLL = ROLL._replace(verb="misroll")
STRICT_GROUPS = GROUPS._replace(priority="build")
PREP = Wish("prep", "Deployment", "a", gpus=0, cpus=60)

# Each plan has the pods that run at its end, by workload and revision.
CASES = {
    "a Deployment rolls out at its quota": (AT_QUOTA, {"chat 1": 2}),
    "a LeaderWorkerSet does": (plan(STRICT_GROUPS, steps=(ROLL,)), {"chat 1": 4}),
    "its leaders start first": (plan(STRICT_GROUPS._replace(is_staged=True), steps=(ROLL,)), {"chat 1": 4}),
    "no new leader starts whose workers would exceed the quota": (
        plan(STRICT_GROUPS._replace(is_staged=True, surge=2), steps=(Step(45, "quota", "a", 3), MISROLL)),
        {"chat 0": 4, "chat 1": 1},
    ),
    "nor beside the place that is held for another leader's worker": (
        plan(
            STRICT_GROUPS._replace(is_staged=True, copies=1),
            steps=(Step(45, "quota", "a", 3), MISROLL, Step(80, "scale", "chat", 2)),
        ),
        {"chat 0": 2, "chat 1": 1},
    ),
    "a stuck rollout keeps the old replicas": (plan(CHAT, steps=(MISROLL,)), {"chat 0": 2, "chat 1": 1}),
    "it gives back what it has borrowed": (plan(CHAT, OWNER, steps=(MISROLL,)), {"chat 0": 2, "owner 0": 1}),
    "a stuck group does": (plan(STRICT_GROUPS, OWNER, steps=(MISROLL,)), {"chat 0": 4, "owner 0": 1}),
    "a later rollout mends it": (plan(CHAT, steps=(MISROLL, ROLL._replace(time=200))), {"chat 2": 2}),
    "a notebook waits for a service": (BEFORE_NOTEBOOK, {"chat 0": 4, "owner 0": 1}),
    "replicas beyond the quota borrow": (
        plan(CHAT._replace(is_semi=True), OWNER._replace(gpus=2), steps=(Step(50, "scale", "chat", 4),)),
        {"chat 0": 3, "owner 0": 1},
    ),
    "a group that has lost a node does not take the place of a ready one": (
        plan(GROUPS._replace(copies=3, lag=1), steps=(Step(100, "lose", "n0"),))._replace(
            nodes=tuple(ev.NodeSet(f"n{index}", 1) for index in range(6))
        ),
        {"chat 0": 4},
    ),
    "the only replica without GPUs or quota does not strand those of another queue": (
        plan(PREP, OWNER._replace(cpus=20))._replace(nodes=(ev.NodeSet("n0", 4),)),
        {"owner 0": 1},
    ),
    "nor do replicas that wait for one without room": (
        plan(PREP._replace(size=3), OWNER._replace(cpus=20)),
        {"prep 0": 1, "owner 0": 1},
    ),
    "a RayService outlasts a drain": (
        plan(Wish("chat", "RayService", "a", "", gpus=4, size=2), steps=(Step(50, "drain", "n1"),)),
        {"chat 0": 2},
    ),
}


@pytest.mark.parametrize("restart", [(), (Step(55, "restart", number=15),)], ids=["", "restart"])
@pytest.mark.parametrize(("case", "running"), CASES.values(), ids=list(CASES))
def test_the_invariants_hold_and_the_right_pods_run(case, running, restart):
    history, found = judged(case._replace(steps=(*case.steps, *restart)))
    books = Books()
    for _, event in history:
        books.add(event)

    assert found == []
    assert Counter(f"{one.made.workload} {one.made.revision}" for one in books.pods.values() if one.runs) == running


@pytest.mark.parametrize(
    ("wish", "created", "deleted"),
    [
        (CHAT, {20, 50, 60}, {60, 70}),
        (CHAT._replace(surge=0, unavailable=1), {20, 50, 60}, {50, 60}),
        (GROUPS, {20, 50, 60, 70}, {60, 70, 80}),
        (GROUPS._replace(surge=0, unavailable=1), {20, 50, 60}, {50, 60}),
    ],
)
def test_the_played_controllers_replace_a_replica_when_the_last_one_is_ready(wish, created, deleted):
    history, _ = judged(plan(wish, steps=(ROLL,)))

    times = [{time // 10 * 10 for time, one in history if isinstance(one, kind)} for kind in (ev.Created, ev.Deleted)]
    assert times == [created, deleted]
    assert sum(isinstance(one, ev.Rolled) for _, one in history) == 1


@pytest.mark.parametrize(
    ("wish", "label", "reasons"), [(GROUPS, "", set()), (GROUPS, "false", {ev.OVERRUN}), (CHAT, "false", set())]
)
def test_a_maximum_run_time_holds_for_groups_that_do_not_serve(wish, label, reasons):
    limit = Step(1, "edit", "a", fields=(("max_run_time", 60),))
    whole = plan(wish._replace(serves_label=label), Wish("next", "Gang", "a", "low", gpus=4, size=2), steps=(limit,))
    history, found = judged(whole._replace(nodes=(ev.NodeSet("n0", 8),)))

    assert found == []
    assert {one.reason for _, one in history if isinstance(one, ev.Evicted)} == reasons
