"""The one timer that no object shows: when a waiting job's gain will outweigh a move that was too dear."""

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from math import inf
from unittest.mock import patch

from dra_scheduling.victims.consolidation import Consolidate


@contextmanager
def move_timers(start: float) -> Iterator[set[float]]:
    """Collect the times that searches name, in seconds since `start`. Older commits name none."""
    found, usual = set[float](), vars(Consolidate).get("retry_at")

    def retry_at(rights: Consolidate) -> float:
        if (time := usual.fget(rights)) < inf:
            found.add(time - start)
        return time

    with patch.object(Consolidate, "retry_at", property(retry_at)) if usual else nullcontext():
        yield found
