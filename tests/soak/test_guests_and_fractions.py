"""Guests, and fractions of GPUs under Kueue: small plans hold, and planted faults do not."""

import pytest

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import ANNOTATION, GUEST, KUEUE, OWN_CLAIM, Step, Wish
from dra_soak.plans import FIRST_WITH_GUESTS, PLACING_FRACTIONS, SoakPlan, soak_plan
from dra_soak.planted import PLANTED
from dra_soak.play import play


def plan(*wishes: Wish, steps: tuple[Step, ...] = ()) -> SoakPlan:
    nodes, queues = (NodeSet("n0", 4, has_dra=True, rack=1),), (QueueSet("a", 4),)
    submits = (Step(5 + 5 * index, "submit", one.name) for index, one in enumerate(wishes))
    settings = (("DRA_LEASE_SECONDS", "90"),)
    return SoakPlan(FIRST_WITH_GUESTS, nodes, queues, wishes, (*submits, *steps), settings=settings)


LOW = Wish("low", "Pod", "a", "low", gpus=4, source=GUEST)
# The second guest preempts the first, and is reclaimed for the queue's quota.
GUESTS = plan(LOW, LOW._replace(name="high", priority="high"), Wish("queued", "Pod", "a", gpus=4))
GUESTS = GUESTS._replace(steps=tuple(one._replace(time=one.time * 4) for one in GUESTS.steps))
FAULTY = plan(LOW._replace(kind="Deployment"), steps=(Step(20, "taint", "low"),))
DRIFTED = plan(LOW._replace(kind="Deployment", size=2), steps=(Step(90, "drift"),))._replace(machines=2)
SHARE = Wish("uncounted", "Gang", "a", gpus=0.5, size=2, has_claims=True, source=KUEUE, share_by=ANNOTATION)
REFUSED = plan(SHARE, SHARE._replace(name="claimed", share_by=OWN_CLAIM), SHARE._replace(name="queued", source=""))
PLACED = REFUSED._replace(settings=(*REFUSED.settings, PLACING_FRACTIONS))

CASES = {
    "faulty-guest": (FAULTY, "right", "low-0"),
    "drained-guest": (DRIFTED, "right", "a guest"),
    "unrefused-fraction": (REFUSED, "fraction", "is refused"),
    "kept-template": (PLACED, "leak", "gpu-fraction-0.5"),
}


@pytest.mark.parametrize(
    ("case", "counted"),
    [
        (GUESTS, {"guests: binds": 2, "evictions": 2}),
        (FAULTY, {"guests: binds": 1, "evictions": 0}),
        (DRIFTED, {"guests: binds": 2, "evictions": 0}),
        (PLACED, {"kueue: placed fractions": 2, "binds": 6 + 4}),
        (REFUSED, {"kueue: refused fractions": 2, "kueue: placed fractions": 0, "binds": 4 + 4}),
    ],
    ids=["guests", "faulty", "drifted", "placed", "refused"],
)
def test_the_invariants_hold(case: SoakPlan, counted: dict[str, int]) -> None:
    outcome = play(case)

    assert outcome.violation is None
    assert {name: outcome.counts[name] for name in counted} == counted


@pytest.mark.parametrize("plant", CASES)
def test_a_planted_fault_breaks_an_invariant(plant: str) -> None:
    case, invariant, text = CASES[plant]
    with PLANTED[plant].patched():
        violation = play(case).violation

    assert violation is not None
    assert (violation.invariant, text in violation.text) == (invariant, True), violation


def test_a_guest_that_is_never_reclaimed_breaks_the_promise() -> None:
    violation = play(GUESTS._replace(settings=(*GUESTS.settings, ("DRA_QUOTA_REMAINDER", "false")))).violation

    assert violation is not None
    assert (violation.invariant, violation.text.startswith("late: queued waits")) == ("promise", True), violation


def test_some_seeds_have_both_beside_a_second_scheduler_and_an_autoscaler() -> None:
    plans = [soak_plan(seed) for seed in range(FIRST_WITH_GUESTS, FIRST_WITH_GUESTS + 60)]
    full = [one for one in plans if one.rival and one.node_group and any(wish.source == GUEST for wish in one.wishes)]

    assert {bool(one.refused) for one in full if any(wish.share_by for wish in one.wishes)} == {False, True}
