"""Judges a history by the promise on the page on queues, and by no other rule of the scheduler."""

from collections.abc import Iterator
from itertools import groupby

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang
from dra_histories.checker.promise.grants import Grants
from dra_histories.checker.promise.late import Lateness
from dra_histories.checker.promise.moves import Moves
from dra_histories.checker.promise.quotas import Quotas, has_models
from dra_histories.checker.promise.wrongful import Wrongs

FINDINGS = {
    "late": "a job within its quota starts as soon as borrowed work can leave",
    "needless": "no victim could have stayed",
    "protected": "no pod is evicted that is non-preemptible, or that a quota has granted",
    "quota": "a queue falls below its quota only by its own priorities, or by one job when nothing else would do",
    "budget": "a budget is broken only if no other victims would do",
    "own": "a job within its quota preempts its queue's work only if borrowed work would not do",
    "outage": "no service stops where other victims would do",
    "unbought": "a new node comes before victims",
    "part": "no gang is left in part",
    "moved": "a moved pod runs again",
}
PROMISE = "promise"
"""The invariant of the histories and the soak that has all of these."""
Faults = Iterator[tuple[str, str]]


def as_invariant(finding: tuple[str, str]) -> tuple[str, str]:
    return PROMISE, ": ".join(finding)


class Promise:
    """Reads a history into books of its own."""

    judges_models = False

    def __init__(self) -> None:
        self.books = books = Books()
        self._grants, self._moves = Grants(books), Moves(books)
        self._lateness = Lateness(books, self._grants)
        self._has_changed = False
        self._deleted: set[str] = set()
        """The workloads that their users have deleted."""
        self._held_at: dict[float, list[ev.Held]] = {}

    @property
    def owed(self) -> set[Gang]:
        """The jobs within their quota that had or were owed victims."""
        return self._lateness.owed

    @property
    def has_suspects(self) -> bool:
        """Whether a job is owed a start, and only more time can show if it is late."""
        return self._lateness.has_suspects

    def findings(self, history: ev.History) -> Iterator[ev.Violation]:
        for time, event in history:
            if isinstance(event, ev.Held):
                self._held_at.setdefault(time, []).append(event)
        for (time, _), run in groupby(history, key=lambda entry: (entry[0], type(entry[1]))):
            for name, text in (*self.until(time), *self.read([event for _, event in run])):
                yield ev.Violation(name, time, text)

    def until(self, end: float) -> Faults:
        """Let time pass without an event."""
        if end > self.books.now and self._applies():
            yield from self._lateness.until(end)
            yield from self._moves.until(end)
        self.books.now = max(self.books.now, end)

    def read(self, events: list[ev.Event]) -> Faults:
        """Take in events of this moment. The evictions of one decision have to come together."""
        if (evicted := [one for one in events if isinstance(one, ev.Evicted)]) and self._applies():
            wrongs = Wrongs(self.books, self._grants, evicted, self._held_at.get(self.books.now, ()), self._deleted)
            yield from self._faults(wrongs, evicted)
            self.owed.update(one.gang for one in wrongs.decisions if one.is_within_quota)
            self._moves.evicting(evicted)
        for event in events:
            self.books.add(event)
            self._has_changed |= isinstance(event, ev.Bound | ev.Gone | ev.Needs | ev.QueueSet | ev.Rolled | ev.Held)
            self._moves.see(event)
            if isinstance(event, ev.Acted) and event[0] == "cancel":
                self._deleted.add(event[1])
            if isinstance(event, ev.Bound):
                self._lateness.started(self.books.pods[event.pod].gang)

    def _faults(self, wrongs: Wrongs, _evicted: list[ev.Evicted]) -> Faults:
        return wrongs.faults()

    def _applies(self) -> bool:
        """Bring the grants up to date, and return whether there are Queues that can be judged."""
        books = self.books
        if not books.queues or (has_models(books) and not self.judges_models):
            return False
        if self._has_changed:
            self._has_changed = False
            self._grants.update(Quotas(books))
        return True
