"""Finds the pods that get a GPU on which the containers of a force-deleted pod may still run."""

from collections.abc import Iterator

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member

ROUNDING = 1.0


class ForcedDeletions:
    """Is shown each event before the books are. Kubelet itself guards the GPUs of a device plugin."""

    def __init__(self, books: Books) -> None:
        self._books = books
        self._running_until: dict[Member, float] = {}
        self._forced_at: dict[Member, float] = {}

    def see(self, event: ev.Event) -> Iterator[tuple[str, str]]:
        books = self._books
        # Nothing shows a deletion to a scheduler that starts after it.
        if isinstance(event, ev.Forced) and books.now > books.down_until:
            pod = books.pods[event.pod]
            self._running_until[pod] = min(pod.leaving_since, books.now) + pod.gang.workload.grace
            self._forced_at[pod] = books.now
        elif isinstance(event, ev.Down):
            # Nor has one stored a hold that stops in the same instant.
            self._running_until = {
                pod: end for pod, end in self._running_until.items() if self._forced_at[pod] < books.now
            }
        elif isinstance(event, ev.Bound):
            for pod, until in self._running_until.items():
                is_taken = pod.node == event.node and not {*pod.devices}.isdisjoint(event.devices)
                if is_taken and pod.made.gpus >= 1 and books.now + ROUNDING < until:
                    yield "forced", f"{event.pod} gets a GPU of {pod.made.pod}, which may run until {until:.0f}s"
