"""The histories' invariants about waiting, turns, last retries and the promise, for the times without faults."""

from collections import Counter
from collections.abc import Container, Iterator
from math import floor

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books
from dra_histories.checker.last_retries import LastRetries
from dra_histories.checker.pauses import Pauses
from dra_histories.checker.room import CanMount
from dra_histories.checker.user_turns import UserTurns
from dra_histories.checker.waits import Waits
from dra_soak.checker.eviction_rights import EvictionRights
from dra_soak.checker.guarantee import Guarantee
from dra_soak.checker.trouble import Trouble
from dra_soak.cluster_objects import MACHINE

FIRST_LOOK_SECONDS = 20.0
"""So long after a fault's aftermath the waiting jobs have surely been looked at."""


class Waiting:
    """Follows the history with books of its own, in which a fault and its aftermath are a time without a scheduler.

    `outages` are the times in which a driver or the cloud fails. They excuse waits, and no old view.
    `can_mount` answers for the present, so the history has to be read every few seconds.
    """

    def __init__(
        self,
        history: ev.History,
        trouble: Trouble,
        machines: int,
        refused: Container[str],
        can_mount: CanMount,
        *,
        rights: EvictionRights,
    ) -> None:
        self._history, self._trouble, self._read = history, trouble, 0
        self._books, self.outages = Books(), Trouble()
        self._guarantee = Guarantee(history, rights, self._end_of_faults)
        for books in (self._books, self._guarantee.promise.books):
            books.pool = ev.PoolSet(machines, MACHINE) if machines else None
            books.refused, books.can_mount = refused, can_mount
        self._pauses = Pauses(self._books, FIRST_LOOK_SECONDS)
        self._turns = UserTurns(self._books)
        self.waited = Counter()
        self._waits, self._retries = Waits(self._books, self.waited), LastRetries(self._books)

    @property
    def is_undecided(self) -> bool:
        """Whether a job waits, and only more time can show if it does so rightly."""
        books = self._books
        return (
            self._waits.has_suspects
            or self._guarantee.promise.has_suspects
            or (books.now <= books.down_until + FIRST_LOOK_SECONDS and bool(books.waiting_gangs))
        )

    def faults(self, now: float) -> Iterator[tuple[str, str]]:
        """Read on until now."""
        books = self._books
        unread, self._read = self._history[self._read :], len(self._history)
        for time, event in unread:
            # In whole seconds, the evictions of one decision are of one moment, as in a history.
            yield from self._waits.until(floor(time))
            books.down_until = self._end_of_faults(time)
            yield from self._pauses.see(event)
            yield from self._turns.see([event])
            if time > books.down_until:
                yield from self._retries.see(event)
            self._waits.see(event)
            books.add(event)
        yield from self._waits.until(floor(now))
        yield from self._guarantee.faults(now)

    def _end_of_faults(self, time: float) -> float:
        return max(self._trouble.end_of(time), self.outages.end_of(time))
