"""Judges who starts among the equal pods of users. A history is too short for past usage to outweigh a pod."""

from collections.abc import Iterator
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member

SETTLE_SECONDS = 30.0
"""The binds of one decision may be so far apart, and a decision so much older than its bind."""


class UserTurns:
    """Is shown the events before the books are."""

    def __init__(self, books: Books) -> None:
        self._books, self._edited_at = books, -inf
        self._promised: set[Member] = set()
        self._ended: list[tuple[float, str]] = []
        self._passed: list[tuple[float, str, Member]] = []

    def see(self, events: list[ev.Event]) -> Iterator[tuple[str, str]]:
        books = self._books
        while self._passed and max(self._passed[0][0], books.down_until) + SETTLE_SECONDS < books.now:
            _, name, other = self._passed.pop(0)
            yield "turn", f"{name} has started before {other.made.pod}, whose user has less"
        for event in events:
            if isinstance(event, ev.QueueSet):
                self._edited_at = books.now
            pod = books.pods.get(getattr(event, "pod", ""))
            if pod is None or not (user := pod.gang.workload.user):
                continue
            if isinstance(event, ev.Bound | ev.Nominated):
                self._passed = [one for one in self._passed if one[2].gang.workload.user != user]
            if isinstance(event, ev.Nominated) and event.is_promise:
                self._promised.add(pod)
            if isinstance(event, ev.Bound):
                # A promise, a new node or a bind that has awaited a volume was decided earlier.
                is_slow = -inf < pod.nomination[0] < books.now - SETTLE_SECONDS
                if not (event.was_planned or is_slow or pod in self._promised):
                    able = (
                        one for one in self._passed_by(pod, events) if books.can_mount(one.gang, 1, {event.node: 1})
                    )
                    self._passed += [(books.now, event.pod, one) for one in able]
            elif pod.runs or pod.is_nominated:
                self._ended.append((books.now, user))

    def _passed_by(self, pod: Member, binds: list) -> list[Member]:
        books, job = self._books, pod.gang.workload
        since = books.now - SETTLE_SECONDS
        queue = books.queues.get(job.queue)
        if queue is None or queue.fair_by != "user" or max(self._edited_at, books.down_until) > since:
            return []
        pods = [one for one in books.pods.values() if one.gang.workload.user and not one.is_leaving]
        bound = {one.pod for one in binds}
        waiting = [one for one in pods if not (one.node or one.is_nominated or one.made.pod in bound)]
        held = [one.gang.workload.user for one in pods if one not in waiting]
        own = sum(one.gang.workload.user == job.user and one.bound_at < books.now for one in pods)
        held += [user for time, user in self._ended if time > since]
        waiting = [one for one in waiting if one.gang.workload.declared == job.declared]
        return [one for one in waiting if one.created_at < since and held.count(one.gang.workload.user) < own]
