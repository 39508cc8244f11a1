"""Plays a world, and says where it breaks the promise."""

from collections import Counter
from collections.abc import Iterator
from functools import partial

from dra_histories.checker import events as ev
from dra_histories.checker.invariants import INVARIANTS
from dra_histories.checker.promise import reader
from dra_histories.checker.promise.unmoved import PromiseWithMoves
from dra_histories.checker.promise.wrongful import Loss
from dra_histories.failures import Judged, judged
from dra_histories.plans import Plan

FINDINGS = reader.FINDINGS | {
    "unmoved": "a job within its quota gets a move that is clearly worth it",
    "fair": INVARIANTS["fair"],
    "even": INVARIANTS["even"],
    "endless": "evictions come to an end",
}
OWED = "jobs were owed a start"
MOST_RETURNS = 2
"""So often each pod of a workload may start and be evicted again while nothing comes from outside."""


def judge(plan: Plan, counts: Counter | None = None, losses: list[Loss] | None = None) -> Judged:
    return judged(plan, counts, partial(findings, losses=losses))


def findings(
    history: ev.History, counts: Counter | None = None, losses: list[Loss] | None = None
) -> list[ev.Violation]:
    """Return the first finding of each kind. `counts` gets the jobs that were owed a start, `losses` the reclaims."""
    promise, first = PromiseWithMoves(losses), {}
    for one in (*promise.findings(history), *_loops(history)):
        first.setdefault(one.invariant, one)
    if counts is not None:
        counts[OWED] += len(promise.owed)
    return list(first.values())


def _loops(history: ev.History) -> Iterator[ev.Violation]:
    """Yield where evictions repeat, the scheduler's back-off has to stop them, or the world does not come to rest."""
    workloads, started, returns = {}, set(), Counter()
    for time, event in history:
        match event:
            case ev.Created(pod, workload):
                workloads[pod] = workload
            case ev.Gone(pod):
                del workloads[pod]
            case ev.Bound(pod):
                started.add(pod)
            case ev.Acted():
                started, returns = set(), Counter()
            case ev.Evicted(pod) if pod in started:
                returns[name := workloads[pod]] += 1
                if returns[name] > MOST_RETURNS * [*workloads.values()].count(name):
                    yield ev.Violation("endless", time, f"{name} is evicted again and again")
            case ev.Braked() | ev.Stopped(is_at_rest=False):
                yield ev.Violation("endless", time, "the evictions do not end by themselves")
