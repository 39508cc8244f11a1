"""Judges a history by the promise on the page on queues, and by no other rule of the scheduler."""

from collections.abc import Iterator

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang
from dra_histories.checker.promise.grants import Grants
from dra_histories.checker.promise.late import Lateness
from dra_histories.checker.promise.moves import Moves
from dra_histories.checker.promise.quotas import Quotas
from dra_histories.checker.promise.wrongful import Wrongs

FINDINGS = {
    "late": "a job within its quota starts as soon as borrowed work can leave",
    "needless": "no victim could have stayed",
    "protected": "no pod is evicted that is non-preemptible, or that a quota has granted",
    "quota": "a queue falls below its quota only by its own priorities, or by one job when nothing else would do",
    "own": "a job within its quota preempts its queue's work only if borrowed work would not do",
    "part": "no gang is left in part",
    "moved": "a moved pod runs again",
}
Faults = Iterator[tuple[str, str]]


class Promise:
    """Is shown time and evictions before the books are, and every event after them."""

    def __init__(self, books: Books) -> None:
        self._books, self._grants, self._moves = books, Grants(books), Moves(books)
        self._lateness = Lateness(books, self._grants)
        self._has_changed = False

    @property
    def owed(self) -> set[Gang]:
        """The jobs within their quota that had or were owed victims."""
        return {*+self._lateness.owed}

    @property
    def has_suspects(self) -> bool:
        return self._lateness.has_suspects

    def until(self, end: float) -> Faults:
        """Let time pass without an event."""
        if end > self._books.now and self._applies():
            yield from self._lateness.until(end)
            yield from self._moves.until(end)

    def evicting(self, evicted: list[ev.Evicted]) -> Faults:
        """Judge the evictions of one moment."""
        if self._applies():
            wrongs = Wrongs(self._books, self._grants, evicted)
            yield from wrongs.faults()
            self._lateness.owed.update(one.gang for one in wrongs.decisions if one.is_within_quota)
            self._moves.evicting(evicted)

    def see(self, event: ev.Event) -> None:
        self._has_changed |= isinstance(event, ev.Bound | ev.Gone | ev.Needs | ev.QueueSet | ev.Rolled)
        self._moves.see(event)
        if isinstance(event, ev.Bound):
            self._lateness.started(self._books.pods[event.pod].gang)

    def _applies(self) -> bool:
        """Bring the grants up to date, and return whether there are Queues that count only in GPUs of any model."""
        books = self._books
        if not books.queues or any(one.models for one in books.queues.values()):
            return False
        if self._has_changed:
            self._has_changed = False
            self._grants.update(Quotas(books))
        return True
