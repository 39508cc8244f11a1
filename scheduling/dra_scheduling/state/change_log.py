"""A log of what changed since somebody last looked, so that the work of a cycle grows with the changes alone.

Readers keep a cursor. Old entries are dropped once the log is long; a reader that fell behind is told to look at
everything, which is also what a change that concerns every node does.

What a statement undoes leaves no entry behind: who did not look meanwhile has nothing to look at again. A reader that
did notes in the `journal` how it was before, and goes back to that together with everything else.
"""

from enum import Enum, auto
from typing import NamedTuple

from dra_scheduling.basics.journal import Journal
from dra_scheduling.devices.indexed_slice import Reach

KEPT_ENTRIES = 50_000
KEPT_CURSORS = 8


class Everything(Enum):
    """The answer to a reader whose cursor says nothing any more."""

    EVERYTHING = auto()


class LogMark(NamedTuple):
    """A point in the log that it can be taken back to."""

    end: int
    oldest: int
    shared_takes: int
    upheavals: int


class ChangeLog:
    """Names of changed nodes, in the order of the changes."""

    def __init__(self, journal: Journal | None = None) -> None:
        self.journal = Journal() if journal is None else journal
        self._base = 0
        self._oldest = 0
        self.start: LogMark | None = None
        """How the log was when the open statement began, None while none is open."""
        self._tried: list[tuple[int, frozenset[str]]] = []
        """The nodes that the open statement had changed at some cursors, so that none is read twice."""
        self._entries: list[str] = []
        self.shared_takes = 0
        """How often a device that many nodes reach was taken: a fit found before is to be verified before use."""
        self.upheavals = 0
        """How often any node may have changed, those that are not there yet included."""

    @property
    def end(self) -> int:
        """The cursor of a reader that has seen all."""
        return self._base + len(self._entries)

    @property
    def is_exact(self) -> bool:
        """Whether it names every change for good: not in a trial, nor once a device of many nodes was taken."""
        return self.start is None and not self.shared_takes

    def changed(self, node: str) -> None:
        """Note that something on this node changed."""
        if len(self._entries) >= KEPT_ENTRIES and self.start is None:
            self.everything_changed()
        self._entries.append(node)

    def reach_changed(self, reach: Reach) -> None:
        """Note that something changed on each of these nodes."""
        if reach.is_everywhere:
            self.everything_changed()
        for node in sorted(reach.nodes):
            self.changed(node)

    def everything_changed(self) -> None:
        """Note that any node may have changed."""
        self.upheavals += 1
        if self.start is None:
            self._base += len(self._entries) + 1
            self._entries.clear()
        else:
            self._entries.append("")
        self._oldest = self.end

    def since(self, cursor: int) -> frozenset[str] | Everything:
        """Return the nodes that changed after the cursor, each once."""
        if cursor < self._oldest:
            return Everything.EVERYTHING
        return frozenset(self._entries[cursor - self._base :])

    @property
    def tried(self) -> frozenset[str] | Everything:
        """The nodes that are not as they were before the open statement, or all, where any may be another one."""
        start = self.start
        if start is None:
            return frozenset()
        if start.shared_takes != self.shared_takes or start.end < self._oldest:
            return Everything.EVERYTHING
        cursor, nodes = self._tried[-1] if self._tried else (start.end, frozenset[str]())
        if later := self._entries[cursor - self._base :]:
            nodes = nodes if nodes.issuperset(later) else nodes.union(later)
            self._tried[KEPT_CURSORS:] = [(self.end, nodes)]
        return nodes

    def begin(self) -> None:
        """Drop no entries until `rewind` has come back to this point for the last time."""
        self.start = self.mark()

    def finish(self) -> None:
        """Take note that the statement is over."""
        self.start = None

    def before_trial(self, cursor: int) -> list[str]:
        """Return the entries from the cursor up to the open statement.

        A reader takes these in for good. If a rollback brought them back, one that only looks during trials would
        read more each time.
        """
        if self.start is None or cursor < self._oldest:
            return []
        return self._entries[cursor - self._base : self.start.end - self._base]

    def mark(self) -> LogMark:
        """Return the present as a point to come back to."""
        return LogMark(self.end, self._oldest, self.shared_takes, self.upheavals)

    def rewind(self, mark: LogMark) -> None:
        """Drop what was noted since the mark, because all of it has been undone."""
        del self._entries[mark.end - self._base :]
        while self._tried and self._tried[-1][0] > mark.end:
            self._tried.pop()
        self._oldest, self.shared_takes, self.upheavals = mark.oldest, mark.shared_takes, mark.upheavals
