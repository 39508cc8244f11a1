"""Finds the pods that are bound to a node although they may run into its maintenance."""

from collections.abc import Iterator
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books

LEAD_SECONDS = 86_400
"""Before this, a node still takes pods whose run time is unknown."""


class Maintenance:
    """A Binding may come up to `lag` seconds after its decision."""

    def __init__(self, books: Books, lag: float = 0.0) -> None:
        self._books, self._lag = books, lag
        self._announced: dict[tuple, float] = {}

    def see(self, event: ev.Event) -> Iterator[tuple[str, str]]:
        """Judge an event that the books do not have yet."""
        books = self._books
        if isinstance(event, ev.NodeSet):
            self._announced.setdefault((event.name, event.maintenance), books.now)
        if not isinstance(event, ev.Bound) or not (node := books.nodes.get(event.node)) or not node.maintenance:
            return
        (start, end), gang, decided = node.maintenance, books.known[event.pod].gang, books.now - self._lag
        job = gang.workload
        if job.is_system or job.is_rivals or books.now >= end or decided < self._announced[node.name, node.maintenance]:
            return
        # Whichever queue's default applies, it is no shorter than this.
        defaults = (one.default_run_time for one in books.queues.values() if one.default_run_time)
        run_time = min(job.declared or min(defaults, default=inf), books.max_run_time(job))
        is_replacement = job.serves or any(one.node and one.bound_at < books.now for one in gang.members)
        is_in_time = decided + (run_time if run_time < inf else LEAD_SECONDS) <= start
        if decided >= start or not (is_replacement or is_in_time):
            yield "maintenance", f"{event.pod} is bound to {node.name}, whose maintenance begins at {start}s"
