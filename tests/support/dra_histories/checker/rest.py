"""When a cluster is at rest, so that the scheduler must try, search and write nothing."""

from collections.abc import Iterable, Iterator, Sequence

from dra_histories.checker import events as ev

QUIET = "quiet"
SEARCHES = {"preempt": "a search for victims", "provision": "a plan of nodes"}
"""By the name of the loop's step."""
NET_SECONDS = 1800.0
"""So long after a change or a timer, a waiting job may have the attempt of its safety net."""
AGES = (900.0, 7200.0, 3 * 86_400.0)
"""A waiting pod may reserve, holds later jobs back, and is itself held back no more."""
REVIEW_SECONDS = 901.0
"""A reservation is reviewed so often. That is no work at rest, unless an attempt or a write comes of it."""
REACH_SECONDS = REVIEW_SECONDS + NET_SECONDS
"""A change may move a reservation at its next review, and that starts the safety net again."""
STALL_SECONDS = 12 * 3600.0
"""After so long a reservation gives up the pods that it awaits, and a driver holds no others back."""
MOST_MOVES = 8
"""After so many timers for moves, the scheduler is chasing one."""


def changed_at(history: ev.History) -> float:
    """Return the time of the last change. What the scheduler holds is its own doing, and excuses nothing."""
    return next((time for time, one in reversed(history) if not isinstance(one, ev.Held)), 0.0)


def rest_begins(history: ev.History, since: float, seconds: float, moves: Iterable[float] = ()) -> float:
    """Return the start of the first span of so many seconds that no change up to `since`, and no timer, reaches.

    `moves` are the times at which the scheduler expects a move to be worth it.
    """
    begin = since + REACH_SECONDS
    for time in sorted([*_timers(history), *sorted(one for one in moves if one >= begin)[:MOST_MOVES]]):
        if time <= begin + seconds:
            begin = max(begin, time + REACH_SECONDS)
    return begin


def work_faults(work: Sequence[tuple[float, str]]) -> Iterator[tuple[str, str]]:
    """Yield a fault if there was any work at rest. Each piece has its time."""
    if work:
        kinds = list(dict.fromkeys(what for _, what in work))
        yield QUIET, f"work goes on at rest, {len(work)} times from {work[0][0]:.0f}s on: {'; '.join(kinds[:5])}"


def _timers(history: ev.History) -> Iterator[float]:
    """Yield the times that objects or the manual declare."""
    created, started, run_times = dict[str, float](), dict[str, float](), {STALL_SECONDS}
    for time, one in history:
        match one:
            case ev.Created():
                created[one.pod] = time
            case ev.Bound():
                started[one.pod] = time
            case ev.Gone():
                created.pop(one.pod, None)
                started.pop(one.pod, None)
            case ev.Submitted():
                run_times.update(filter(None, [one.declared]))
            case ev.QueueSet():
                run_times.update(filter(None, (one.default_run_time, one.max_run_time)))
            case ev.Down():
                yield one.until + AGES[0]
            case ev.Braked() | ev.Idles():
                yield one.until
    yield from (one.since + one.template.expire_after for _, one in history if isinstance(one, ev.Bought))
    waiting = [time for pod, time in created.items() if pod not in started]
    yield from (time + age for time in waiting for age in AGES)
    for end in {time + seconds for time in started.values() for seconds in run_times}:
        # A job awaits a pod that overruns for as long again as it has waited.
        yield from (end, *(end + max(end - time, REVIEW_SECONDS) for time in waiting))
