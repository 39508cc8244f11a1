"""The checker notices if the users of a queue do not take turns."""

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.charges.user_shares import UserShares


def test_a_flood_that_goes_first_by_its_age_is_found(monkeypatch):
    users = enumerate(["ann"] * 4 + ["bob"])
    wishes = tuple(Wish(f"p{index}", "Pod", "team", run_time=100 + 100 * index, user=user) for index, user in users)
    steps = tuple(Step(time, "submit", one.name) for time, one in enumerate(wishes))
    plan = Plan((NodeSet("n", 2),), (QueueSet("team", 2, fair_by="user"),), wishes, steps)
    assert not judged(plan)[1]

    monkeypatch.setattr(UserShares, "dominant", lambda *_: (0.0, ""))
    assert [one.invariant for one in judged(plan)[1]] == ["turn"]
