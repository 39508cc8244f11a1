"""Answers about nodes, each kept until its node changes.

A backlog has hundreds of such tables, and uses few at a time. If a change of a node visited all of them, it would cost
work for every job that has waited lately. So the others rest, and catch up when they are asked for.
"""

from collections.abc import Callable, Hashable, Sized
from itertools import takewhile
from typing import Any, NamedTuple

KEPT_TABLES, KEPT_ENTRIES = 64, 300_000
"""More tables are kept while they have no more entries together, of about 500 bytes each."""
TABLE_WEIGHT = 200
"""A table counts as so many more, for its key and the pod classes in it."""
TABLE_SECONDS = 1_800.0
"""A table that nobody has asked for in so long is for a job that has gone."""
Table = dict[str, Any]


class _Resting(NamedTuple):
    """A table that knows of so many `changes`, and has not been asked for `since` then."""

    table: Table
    changes: int
    since: float
    weight: int


class NodeTables:
    """Tables by node name. One may be held until the time moves on, or while it is among the last `KEPT_TABLES`."""

    def __init__(self) -> None:
        self._followed: dict[Hashable, Table] = {}
        self._resting: dict[Hashable, _Resting] = {}
        self._resting_weight = 0
        self._changes = 0
        self._changed: dict[str, int] = {}
        """By node, the number of its last change, the latest last."""

    def get(self, key: Hashable) -> Table:
        """Return the table of the key."""
        return last_used(self._followed, key, lambda: self._woken(key), KEPT_ENTRIES)

    def drop(self, node: str) -> None:
        """Forget the answers about a node."""
        for table in self._followed.values():
            table.pop(node, None)
        if self._resting:
            self._changes += 1
            self._changed.pop(node, None)
            self._changed[node] = self._changes

    def advance(self, now: float) -> None:
        """Let the tables rest that were not asked for last, and forget the oldest."""
        followed, resting = self._followed, self._resting
        while len(followed) > KEPT_TABLES:
            table = followed.pop(key := next(iter(followed)))
            resting[key] = _Resting(table, self._changes, now, len(table) + TABLE_WEIGHT)
            self._resting_weight += resting[key].weight
        while resting:
            oldest = resting[key := next(iter(resting))]
            if self._resting_weight <= KEPT_ENTRIES and now < oldest.since + TABLE_SECONDS:
                break
            self._resting_weight -= resting.pop(key).weight
        known = next(iter(resting.values())).changes if resting else self._changes
        for node in list(takewhile(lambda node: self._changed[node] <= known, self._changed)):
            del self._changed[node]

    def _woken(self, key: Hashable) -> Table:
        if (found := self._resting.pop(key, None)) is None:
            return {}
        self._resting_weight -= found.weight
        for node in takewhile(lambda node: self._changed[node] > found.changes, reversed(self._changed)):
            found.table.pop(node, None)
        return found.table


def last_used[Kept: Sized](tables: dict[Hashable, Kept], key: Hashable, new: Callable[[], Kept], entries: int) -> Kept:
    """Return the table of the key, which is the last to be forgotten now."""
    is_new = key not in tables
    table = tables[key] = new() if is_new else tables.pop(key)
    if is_new and len(tables) > KEPT_TABLES:
        kept = sum(map(len, tables.values())) + TABLE_WEIGHT * len(tables)
        while kept > entries and len(tables) > KEPT_TABLES:
            kept -= len(tables.pop(next(iter(tables)))) + TABLE_WEIGHT
    return table
