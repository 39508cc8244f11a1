"""Histories draw the reasons of the table of blocked pods, and notice an index that is wrong."""

from dra_histories.blocked_plans import BLOCK, BLOCKED, DRAWN
from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.failures import CRASH, judged
from dra_histories.mixed_plans import plan_of
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.blocked.blocked_pods import BlockedPods
from dra_scheduling.blocked.reasons import REASONS
from dra_scheduling.charges.waiting_requests import WaitingRequests


def contested(reason: str) -> Plan:
    """Return two equal teams, of which the second has its share only if the blocked pod has none."""
    wishes = [Wish(name, "Pod", queue, gpus=4) for name, queue in (("old", "a"), ("older", "a"), ("new", "b"))]
    steps = (
        Step(0, BLOCK, BLOCKED, 4, (("reason", reason),)),
        *(Step(5 * at + 1, "submit", one.name) for at, one in enumerate(wishes)),
    )
    return Plan((NodeSet("n0", 8),), (QueueSet("a", 2), QueueSet("b", 2)), tuple(wishes), steps)


def broken(reason: str) -> list[str]:
    return [one.invariant for one in judged(contested(reason))[1]]


def test_seeds_draw_every_reason_that_needs_no_other_pods():
    steps = (one for seed in range(600) for one in plan_of(seed).steps if one.verb == BLOCK)

    assert {dict(one.fields)["reason"] for one in steps} == REASONS.keys() - {"HostPortTaken", "QueueNotAllowed"}


def test_the_invariants_hold_beside_each():
    assert {reason: found for reason in DRAWN if (found := broken(reason))} == {}


def test_a_blocked_pod_that_claims_a_share_is_found(monkeypatch):
    monkeypatch.setattr(BlockedPods, "lacks_share", lambda *_: False)

    assert broken("ClaimMissing") == ["share"]


def test_an_index_that_misses_a_pod_is_found(monkeypatch):
    monkeypatch.setattr(BlockedPods, "follow", lambda _: None)

    assert broken("ClaimMissing") == [CRASH]


def test_a_gang_that_needs_all_nodes_and_a_new_one_claims_its_share(monkeypatch):
    """Without it, a stream of a queue that has no quota stays within its own share, and passes the reservation."""
    plan, can_start = plan_of(1175438), vars(WaitingRequests)["_can_start"]
    assert judged(plan)[1] == []

    monkeypatch.setattr(WaitingRequests, "_can_start", lambda *args, **_: can_start(*args, grows=False))

    assert {one.invariant for one in judged(plan)[1]} == {"starve"}
