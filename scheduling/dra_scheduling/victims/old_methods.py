"""The searches of earlier releases that the scheduler no longer makes. Only old programs come here."""

from dra_scheduling.victims.actions import SearchResult
from dra_scheduling.victims.search.victim_search import Victims


def find_leaving(*_: object, **__: object) -> SearchResult:
    """Return no victims: a job whose reclaim is delayed is promised no place."""
    return SearchResult()


def without_vain_moves(occupants: object, preemptor: object, found: Victims, settings: object, now: float) -> Victims:  # noqa: ARG001  as released
    """Return the victims as they are: a move stays a move."""
    return found
