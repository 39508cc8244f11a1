"""Follows each moved pod until its workload runs again."""

from collections.abc import Iterator
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, has
from dra_histories.checker.promise.late import ALLOWANCE_SECONDS
from dra_histories.checker.promise.quotas import Quotas


class Move(NamedTuple):
    pod: Member
    by: Member
    running: int
    """The pods of its workload that are to run again."""
    since: float


class Moves:
    """A move is forgotten once something comes from outside, or a job starts that could have evicted the pod."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self._moves: list[Move] = []

    def evicting(self, evicted: list[ev.Evicted]) -> None:
        books = self._books
        lost = {books.pods[one.pod] for one in evicted if one.reason != ev.MOVED}
        gone = {one.pod for one in evicted}
        self._moves = [one for one in self._moves if all(pod.made.workload != one.pod.made.workload for pod in lost)]
        for one in evicted:
            if one.reason == ev.MOVED:
                pod = books.pods[one.pod]
                # A waiting member that starts at this moment may have got the new place.
                earlier = {
                    other for other in self._running(pod) if other.bound_at < books.now or other.made.pod in gone
                }
                running = len(earlier - lost)
                self._moves.append(Move(pod, books.known[one.preemptor], running, books.now))

    def see(self, event: ev.Event) -> None:
        """Take in an event that the books have."""
        books = self._books
        if isinstance(event, ev.Acted) and event.verb != "restart":
            self._moves = []
        elif isinstance(event, ev.Gone):
            # The wait for the new place begins when the last victim has ended.
            self._moves = [one._replace(since=books.now) for one in self._moves]
        elif isinstance(event, ev.Bound) and self._moves:
            pod = books.pods[event.pod]
            open_ = (one for one in self._moves if len(self._running(one.pod)) < one.running)
            self._moves = [one for one in open_ if not self._may_displace(pod, one)]

    def until(self, end: float) -> Iterator[tuple[str, str]]:
        books = self._books
        if not any(one.node and one.is_leaving for one in books.pods.values()):
            for move in self._moves:
                if end > max(move.since, move.pod.gang.waits_until, books.down_until) + ALLOWANCE_SECONDS:
                    yield "moved", f"{move.pod.made.pod} was moved for {move.by.made.pod}, and does not run again"

    def _running(self, like: Member) -> list[Member]:
        return [one for one in self._books.pods.values() if one.runs and one.made.workload == like.made.workload]

    def _may_displace(self, pod: Member, move: Move) -> bool:
        books, job, moved = self._books, pod.gang.workload, move.pod.gang.workload
        quotas, running = Quotas(books), [one for one in books.pods.values() if one.runs]
        # A member above the minimum is a job of its own to its queue's priorities.
        is_later_member = pod is not move.by and has(
            [one for one in pod.gang.running if one is not pod], pod.gang.floor
        )
        may_preempt = is_later_member and quotas.pools(job) and quotas.pools(job) == quotas.pools(moved)
        if job is moved or (pod.gang is move.by.gang and not may_preempt):
            return False
        if not (pools := quotas.pools(job)) or not (its := quotas.pools(moved)):
            return True
        if pools == its:
            return job.priority > moved.priority
        lacking = (move.running - len(self._running(move.pod))) * move.pod.made.gpus
        borrowed = quotas.used(its[0], running) + lacking - quotas.least[its[0]]
        # A queue above its quota may still be below its fair share.
        excess = quotas.used(pools[0], running) - quotas.most[pools[0]]
        return (not lacking or borrowed > 0) and excess < max(borrowed, 1)
