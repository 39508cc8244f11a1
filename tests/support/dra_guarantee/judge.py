"""Plays a world, and says where it breaks the promise."""

from collections import Counter
from itertools import groupby

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books
from dra_histories.checker.promise import reader
from dra_histories.failures import Judged, judged
from dra_histories.plans import Plan

FINDINGS = reader.FINDINGS | {"endless": "evictions come to an end"}
OWED = "jobs were owed a start"
MOST_RETURNS = 2
"""So often each pod of a workload may start and be evicted again while nothing comes from outside."""


def judge(plan: Plan, counts: Counter | None = None) -> Judged:
    return judged(plan, counts, findings)


def findings(history: ev.History, counts: Counter | None = None) -> list[ev.Violation]:
    """Return the first finding of each kind. The jobs that were owed a start are added to `counts`."""
    books, found = Books(), {}
    promise, returns, acted_at = reader.Promise(books), Counter(), 0.0
    for (time, kind), run in groupby(history, key=lambda entry: (entry[0], type(entry[1]))):
        events, faults = [event for _, event in run], [*promise.until(time)]
        books.now = time
        if kind is ev.Evicted:
            faults += promise.evicting(events)
            returns.update({pod.made.workload for one in events if (pod := books.pods[one.pod]).bound_at > acted_at})
        elif kind is ev.Acted:
            returns, acted_at = Counter(), time
        sizes = Counter(one.made.workload for one in books.pods.values())
        loops = [name for name, count in returns.items() if count > MOST_RETURNS * max(sizes[name], 1)]
        if loops or kind is ev.Braked or (kind is ev.Stopped and not events[0].is_at_rest):
            faults.append(("endless", f"{' and '.join(loops) or 'some job'} is evicted again and again"))
        for event in events:
            books.add(event)
            promise.see(event)
        for name, text in faults:
            found.setdefault(name, ev.Violation(name, time, text))
    if counts is not None:
        counts[OWED] += len(promise.owed)
    return list(found.values())
