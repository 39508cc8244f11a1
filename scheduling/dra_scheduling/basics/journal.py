"""The undo log of a statement: the inverse of every step, newest last."""

from bisect import bisect_left
from collections.abc import Callable

Inverse = Callable[[], object]


def _nothing() -> None:
    """Take the place of a dropped inverse, so that checkpoints stay valid."""


class Journal:
    """The undo log of a statement. Nothing is kept while none is open, or while steps are undone.

    Whatever changes by trial notes its inverse here, kept answers included, so that one rollback takes back all of it
    in the opposite order, at the cost of what was done.
    """

    __slots__ = ("_inverses", "_private", "is_kept", "is_open", "is_undoing", "undone")

    def __init__(self) -> None:
        self._inverses: list[Inverse] = []
        self._private: list[int] = []
        self.is_undoing = False
        """Whether steps are being undone just now."""
        self.is_open = False
        """Whether what happens is a trial."""
        self.is_kept = False
        """Whether the inverse of a step is of use now: in a trial, unless it is being undone."""
        self.undone = 0
        """How many steps were undone so far: the cost of all rollbacks."""

    def __len__(self) -> int:
        """The number of steps that can be undone."""
        return len(self._inverses)

    def open(self) -> None:
        """Keep inverses from now on. Only the outermost statement calls this: a second call is a `ValueError`."""
        if self.is_open:
            raise ValueError("another statement of this cluster is open")
        self.is_open = self.is_kept = True

    def note(self, inverse: Inverse) -> None:
        """Keep what undoes a step that is taken now."""
        if self.is_kept:
            self._inverses.append(inverse)

    def note_private(self, inverse: Inverse) -> None:
        """Keep what undoes a step that changes only a plan's own objects, and nothing of the cluster."""
        if self.is_kept:
            self._private.append(len(self._inverses))
            self._inverses.append(inverse)

    def drop_private(self, length: int) -> None:
        """Free the private inverses after the first `length` steps: their plan will not go back to an earlier state."""
        while self._private and self._private[-1] >= length:
            self._inverses[self._private.pop()] = _nothing

    def rollback(self, length: int) -> None:
        """Undo all steps but the first `length`. To be asked for more than there are is a `ValueError`."""
        if length > len(self._inverses):
            raise ValueError("the history that this checkpoint belongs to is undone")
        self.is_undoing, self.is_kept = True, False
        try:
            while len(self._inverses) > length:
                self._inverses.pop()()
                self.undone += 1
        finally:
            del self._private[bisect_left(self._private, len(self._inverses)) :]
            self.is_undoing, self.is_kept = False, self.is_open

    def close(self) -> None:
        """Keep inverses no longer; there must be none left."""
        self.is_open = self.is_kept = False
