"""A notebook has all GPUs, and a job comes after nine minutes: small plans hold, and planted faults do not."""

from math import inf

import pytest

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import Step, Wish
from dra_soak.idleness.prometheus import Outage
from dra_soak.idleness.use_plans import MEASURED, UsePlan
from dra_soak.plans import FIRST_MEASURED, FIRST_MIXED, SoakPlan, soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import play

COMES, GIVES_UP = 590, 650


def plan(*outages: Outage, busy: tuple[tuple[float, float], ...] = ()) -> SoakPlan:
    nodes, queues = (NodeSet("n0", 2, has_dra=True),), (QueueSet("a", 2, max_idle_time=120),)
    wishes = (Wish("notebook", "Notebook", "a", "high", gpus=2), Wish("job", "Pod", "a", "low", gpus=2))
    steps = (Step(5, "submit", "notebook"), Step(COMES, "submit", "job"), Step(GIVES_UP, "cancel", "job"))
    use = UsePlan(GIVES_UP, outages, (("notebook", busy), ("job", ((0, inf),))))
    settings = (("DRA_LEASE_SECONDS", "90"), MEASURED)
    return SoakPlan(FIRST_MEASURED, nodes, queues, wishes, steps, settings=settings, use=use, like=FIRST_MIXED)


IDLE, WOKEN, AWAY = plan(), plan(busy=((375, inf),)), plan(Outage("unreachable", 400, 700))
# After the last of the readings that come each minute.
JUST_WOKEN, JUST_AWAY = plan(busy=((565, inf),)), plan(Outage("unreachable", 565, 700))


@pytest.mark.parametrize(
    ("case", "evicted"),
    [(IDLE, 1), (WOKEN, 0), (AWAY, 0), (JUST_WOKEN, 0), (JUST_AWAY, 0)],
    ids=["idle", "woken", "away", "just woken", "just away"],
)
def test_only_a_notebook_that_is_proven_idle_gives_way(case: SoakPlan, evicted: int) -> None:
    outcome = play(case)

    assert outcome.violation is None
    assert outcome.counts["idle: True"]
    assert outcome.counts["evicted: Idle"] == evicted


@pytest.mark.parametrize(
    ("plant", "case", "text"),
    [
        ("old-proof", AWAY, "without a proof"),
        ("unseen-use", WOKEN, "without a proof"),
        ("never-idle", IDLE, "not marked"),
        ("unasked", JUST_WOKEN, "showed its use"),
        ("unasked", JUST_AWAY, "could not be read"),
    ],
    ids=["old-proof", "unseen-use", "never-idle", "unasked-woken", "unasked-away"],
)
def test_a_planted_fault_breaks_the_invariant(plant: str, case: SoakPlan, text: str) -> None:
    with PLANTED[plant].patched():
        violation = play(case).violation

    assert violation.invariant == "idle"
    assert text in violation.text


def test_a_seed_keeps_the_work_and_the_faults_of_the_earlier_one() -> None:
    for seed in range(FIRST_MEASURED, FIRST_MEASURED + 14):
        earlier = soak_plan((found := soak_plan(seed)).like)

        assert {*earlier.steps} < {*found.steps}
        assert (found.blows, found.is_sharded, earlier.use) == (earlier.blows, earlier.is_sharded, None)
