"""The searches of earlier releases that the scheduler no longer makes. Only old programs come here."""

from dra_scheduling.victims.actions import SearchResult


def find_leaving(*_: object, **__: object) -> SearchResult:
    """Return no victims: a job whose reclaim is delayed is promised no place."""
    return SearchResult()
