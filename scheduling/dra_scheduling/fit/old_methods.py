"""Deprecated methods of `ReservedNodes`, which only old programs call."""

from collections.abc import Callable, Iterable
from typing import Any, TypeVar

from dra_deprecated.old_members import warn
from dra_scheduling.model.pods import Pod

_Found = TypeVar("_Found")


class OldReservedNodes:
    """What `ReservedNodes` had before a score kept borrowers off reserved nodes."""

    def search_elsewhere(self: Any, places: Iterable[tuple[Pod, str]], search: Callable[[], _Found]) -> _Found | None:
        """Return the result of a search with reservations closed to victims; None if no pod `would_be_victim` there."""
        warn("ReservedNodes", "search_elsewhere", "the score of the rule Reservation")
        if not any(self.would_be_victim(pod, node) for pod, node in places):
            return None
        vars(self)["access_of"] = lambda pod: _without_lending(type(self).access_of(self, pod))
        try:
            return search()
        finally:
            del self.access_of


def _without_lending(access: Any) -> object:  # noqa: ANN401  its module imports this one
    return access._replace(closed=sorted(access.closed + access.lent), lent=[])
