"""When this replica may write: while it leads, once it has taken over, or only in the term of a decision."""

from collections.abc import Callable
from functools import partial

from dra_operator.api.leader_election import Leadership


class Term:
    """The scheduler's present term. Its three checks, each stricter than the last, are the writers' `may_write`.

    Changes of leadership are counted: a decision of an earlier term may be older than another leader's Bindings.
    """

    def __init__(self, leadership: Leadership) -> None:
        self._leadership = leadership
        self.number = self._taken_over = self._deciding = 0

    def is_leading(self) -> bool:
        """Whether this replica holds the Lease at this moment."""
        return self._leadership.is_leading

    def has_taken_over(self) -> bool:
        """Whether it leads, and has seen all that the last leader wrote."""
        return self._leads_in(self._taken_over)

    def of_decisions(self) -> Callable[[], bool]:
        """Return a check that holds while it leads in the term in which the present decisions were made."""
        return partial(self._leads_in, self._deciding)

    @property
    def has_revoked_late_writes(self) -> bool:
        """Whether no write of an earlier leader is left for the next one to revoke."""
        return self._leadership.was_handed_over or self._taken_over == self.number

    def advance(self) -> None:
        """Count a gain or a loss of the lead."""
        self.number += 1

    def end_takeover(self, number: int) -> bool:
        """Take note that the takeover of a term has ended; return whether this replica still leads in that term."""
        if is_current := self._leads_in(number):
            self._taken_over = number
        return is_current

    def begin_decisions(self) -> None:
        """Take note that the loop is about to decide, on the state of the last takeover."""
        self._deciding = self._taken_over

    def _leads_in(self, number: int) -> bool:
        return number == self.number and self._leadership.is_leading
