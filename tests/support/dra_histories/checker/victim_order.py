"""Finds the victims that go in place of an equal pod which their service should lose first."""

from collections.abc import Iterator, Sequence

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member

SETTLING_SECONDS = 5.0


class VictimOrder:
    """A StatefulSet loses its highest ordinals first, and a Knative service its canary."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self._routes: dict[str, tuple[int, float]] = {}

    def see(self, event: ev.Event) -> None:
        if isinstance(event, ev.Routed):
            self._routes[event.workload] = event.revision, self._books.now

    def evicting(self, events: Sequence[ev.Evicted]) -> Iterator[tuple[str, str]]:
        """Yield the faults among the evictions of one moment. The books do not have these yet."""
        books, victims = self._books, {one.pod for one in events}
        for pod in (books.pods[one.pod] for one in events if one.reason in {"Reclaim", "Preempt"}):
            for other in books.pods.values():
                if other.made.pod not in victims and _is_alike(pod, other) and self._goes_before(other, pod):
                    yield "right", f"{pod.made.pod} is evicted, and {other.made.pod} beside it stays"

    def _goes_before(self, one: Member, other: Member) -> bool:
        main, since = self._routes.get(one.made.workload, (None, 0.0))
        is_canary = other.made.revision == main != one.made.revision and since + SETTLING_SECONDS < self._books.now
        return is_canary or one.made.ordinal > other.made.ordinal


def _is_alike(one: Member, other: Member) -> bool:
    """Whether both are ready, and the eviction of either would free the same."""
    is_same = (one.made.workload, one.node, one.made.gpus) == (other.made.workload, other.node, other.made.gpus)
    return is_same and all(pod.runs and pod.is_ready and not pod.devices for pod in (one, other))
