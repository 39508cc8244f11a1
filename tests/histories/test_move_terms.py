"""A small history in which only a move makes room holds under KAI's terms for moves, and a planted fault breaks it."""

from math import inf

import pytest

from dra_histories.checker import events as ev
from dra_histories.failures import judged
from dra_histories.plans import Plan, Step, Wish
from dra_scheduling.victims import protections


def fragmented(*, is_pinned: bool = False, **terms: int) -> Plan:
    """Two nodes have one GPU of two left each once the fillers have ended."""
    small = [Wish(f"small{number}", "Job", "a", is_pinned=is_pinned, ignores_disruptions=True) for number in range(2)]
    fillers = [Wish(f"filler{number}", "Pod", "a", run_time=20) for number in range(2)]
    wishes = small[0], fillers[0], small[1], fillers[1], Wish("large", "Pod", "a", gpus=2)
    steps = [Step(time, "submit", one.name) for time, one in zip((1, 2, 3, 4, 100), wishes, strict=True)]
    return Plan((ev.NodeSet("n0", 2), ev.NodeSet("n1", 2)), (ev.QueueSet("a", 4, **terms),), wishes, tuple(steps))


@pytest.mark.parametrize(
    ("terms", "moved_at"),
    [
        ({}, [100]),
        ({"move_after": 300}, [300]),
        ({"preempt_after": 300}, [300]),
        ({"preempt_after": 300, "move_after": 0}, [100]),
        ({"is_pinned": True}, []),
    ],
    ids=str,
)
def test_a_pod_moves_once_its_terms_allow_it(terms, moved_at) -> None:
    history, found = judged(fragmented(**terms))

    assert found == []
    assert [time for time, one in history if isinstance(one, ev.Evicted)] == pytest.approx(moved_at, abs=20)


@pytest.mark.parametrize("terms", [{"move_after": 300}, {"is_pinned": True}], ids=str)
def test_the_checker_sees_a_move_against_them(monkeypatch, terms) -> None:
    monkeypatch.setattr(protections, "unmovable_until", lambda *_: (-inf, ""))

    assert "right" in [one.invariant for one in judged(fragmented(**terms))[1]]
