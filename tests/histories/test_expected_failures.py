"""A small plan for each invariant that the scheduler is known to break. Once it holds, take it out of `EXPECTED`."""

import pytest

from dra_histories.checker import events as ev
from dra_histories.checker.invariants import EXPECTED
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish

WISHES = Wish("first", "Deployment", "a", size=4), Wish("stuck", "Pod", "c", gpus=5), Wish("second", "Pod", "b", gpus=2)
PLANS = {
    "phantom": Plan(
        (ev.NodeSet("n0", 4),),
        tuple(ev.QueueSet(name, 0) for name in "abc"),
        WISHES,
        tuple(Step(10 * index, "submit", one.name) for index, one in enumerate(WISHES)),
    )
}


@pytest.mark.xfail(strict=True, raises=AssertionError, reason="the scheduler is known to break it")
@pytest.mark.parametrize("invariant", sorted(EXPECTED))
def test_the_invariant_holds(invariant):
    assert invariant not in {one.invariant for one in judged(PLANS[invariant])[1]}
