"""Deprecated methods of `Ledger` and `PoolOnNode`, which only old programs call."""

# ruff: noqa: ANN401  `self` is the class that inherits these methods, and imports this module
from collections.abc import Callable
from typing import Any, ClassVar

from dra_deprecated.old_members import OldAttribute, old_arguments, warn

Mark = dict[object, tuple[object, Callable[[], None]]]
"""For each source of a ledger: what it held, and what lets it hold that again."""


class OldNodePool:
    """Deprecated members of `PoolOnNode`, from when it was `NodePool`."""

    __slots__ = ()
    sights = OldAttribute("slice_views")
    stock = OldAttribute("free_devices")
    stock_with = OldAttribute("free_devices_with")
    likeness = OldAttribute("signature")
    kept_likeness = OldAttribute("cached_signature")
    face_with = OldAttribute("content_with")

    @old_arguments(stock="free_devices")
    def roomy(self: Any, wish: Any, free_devices: Any) -> Any:
        """Return `roomy_for`."""
        return self.roomy_for(wish, free_devices)

    @old_arguments(stock="free_devices")
    def available(self: Any, wish: Any, free_devices: Any) -> Any:
        """Return `available_for`."""
        return self.available_for(wish, free_devices)

    old_arguments: ClassVar = {"sights": "slice_views"}
    """The old keyword that the constructor takes, declared as the decorator of this name would declare it."""


class OldLedger:
    """Deprecated methods of `Ledger`, from before statements. A mark costs as much as the ledger holds."""

    __slots__ = ("_marks",)

    def mark(self: Any) -> Mark:
        """Return the present as a point to come back to."""
        warn("Ledger", "mark", "Cluster.statement")
        mark = {source: (held, self._setter(source)) for source, held in self.held.items()}
        self._marks = [*getattr(self, "_marks", ()), mark]
        return mark

    def rewind(self: Any, mark: Mark) -> None:
        """Undo everything since `mark`, which stays valid. A mark of settled or undone history is a ValueError."""
        warn("Ledger", "rewind", "Cluster.statement")
        place = next((number for number, one in enumerate(getattr(self, "_marks", ())) if one is mark), None)
        if place is None:
            raise ValueError("the history that this mark belongs to is settled or undone")
        del self._marks[place + 1 :]
        for source, (held, put_back) in mark.items():
            if self.held.get(source) is not held:
                put_back()
        for source in self.held.keys() - mark.keys():
            self.release(source)

    def settle(self: Any) -> None:
        """Make everything so far final: marks end."""
        warn("Ledger", "settle", "Cluster.statement")
        self._marks = []
