"""Judges the pods that are of use only together, although no one controller creates them at once."""

from collections.abc import Iterator
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member

ROOM_SECONDS = 30.0
"""So long a submitter may wait while a scheduler runs."""


class Partners:
    """Is shown each event before the books are. The binds of one decision may be `lag` seconds apart."""

    def __init__(self, books: Books, lag: float = 0.0) -> None:
        self._books, self._lag = books, lag
        self._alone: list[Member] = []
        """The leaders that were bound while the other role had no leader on a node, and has had none since."""
        self._first_submitters: dict[str, str] = {}

    def see(self, event: ev.Event) -> None:
        books = self._books
        if isinstance(event, ev.Created) and event.part == ev.SUBMITTER:
            self._first_submitters.setdefault(event.workload, event.pod)
        elif isinstance(event, ev.Bound) and (pod := books.pods[event.pod]).made.role:
            self._alone = [leader for leader in self._alone if not _are_partners(pod, leader)]
            self._alone += (
                [] if any(other.node and _are_partners(pod, other) for other in books.pods.values()) else [pod]
            )

    def faults(self, until: float, troubled_until: float = -inf) -> Iterator[tuple[str, str]]:
        """Yield what is wrong if the cluster stays as it is until then."""
        books = self._books
        for pod in self._alone:
            if pod.runs and until > max(pod.bound_at, troubled_until) + self._lag:
                yield "roles", f"{pod.made.pod} has started although the other role has no replica"
        for pod in filter(None, map(books.pods.get, self._first_submitters.values())):
            since = max(pod.created_at, books.down_until, troubled_until)
            if until > since + ROOM_SECONDS + self._lag and self._is_owed_room(pod):
                yield "submit", f"{pod.made.pod} has no room since {pod.created_at:g}s"

    def _is_owed_room(self, submitter: Member) -> bool:
        """Whether it waits beside its cluster, and no node or queue has lost room since that has started."""
        cluster = self._books.gangs[submitter.made.workload].members
        if submitter.node or not cluster or not all(pod.runs for pod in cluster):
            return False
        return self._books.shrunk_at < min(pod.bound_at for pod in cluster)


def _are_partners(leader: Member, other: Member) -> bool:
    return other.made.workload == leader.made.workload and other.made.role not in {"", leader.made.role}
