"""A paused queue starts and keeps nothing for new work, and a drained one gets empty."""

from collections import Counter
from collections.abc import Iterator

from dra_histories.checker import events as ev
from dra_histories.checker.books import EDIT_SECONDS, Books, Gang, Member

SETTLE_SECONDS = 60.0
"""So long after the pause a job may still have its promise or reservation, or run in a drained queue."""


class Pauses:
    """Is shown each event before the books are. A bind may have been decided `bind_seconds` earlier."""

    def __init__(self, books: Books, bind_seconds: float = EDIT_SECONDS) -> None:
        self._books, self._bind_seconds = books, bind_seconds
        self._edited_at = 0.0
        self._most = Counter[str]()
        """By workload, the most pods that it has run at once."""
        self._most_gpus: dict[str, float] = {}

    def see(self, event: ev.Event) -> Iterator[tuple[str, str]]:
        books = self._books
        seconds = books.now - max(self._edited_at, books.down_until)
        if seconds > SETTLE_SECONDS and any(one.stop_policy in {ev.HOLD, ev.DRAIN} for one in books.queues.values()):
            yield from (("pause", text) for text in self._left_over())
        if isinstance(event, ev.QueueSet):
            self._edited_at = books.now
        elif isinstance(event, ev.Bound):
            pod = books.pods[event.pod]
            name = pod.made.workload
            running = [pod, *(one for one in books.pods.values() if one.runs and one.made.workload == name)]
            count, gpus = len(running), sum(one.made.gpus for one in running)
            if seconds > self._bind_seconds and (books.is_barred(pod.gang) or self._grows(pod, count, gpus)):
                yield "pause", f"{event.pod} starts in a paused queue, and replaces no pod"
            self._most[name] = max(self._most[name], count)
            self._most_gpus[name] = max(self._most_gpus.get(name, 0), gpus)

    def _grows(self, pod: Member, count: int, gpus: float) -> bool:
        is_needed = pod.made.parent or _lacks_members(pod.gang) or _has_driving_head(pod.gang)
        is_larger = count > self._most[pod.made.workload] or gpus > self._most_gpus.get(pod.made.workload, 0)
        return bool(self._books.stop_policy(pod.gang)) and is_larger and not is_needed

    def _left_over(self) -> Iterator[str]:
        books = self._books
        for gang in filter(books.is_barred, (*books.reserving.values(), *(one.gang for one in books.promised))):
            yield f"room is kept for {gang.name}, whose queue is paused"
        for pod in (one for one in books.pods.values() if one.runs and not one.gang.workload.budget):
            if books.stop_policy(pod.gang) == ev.DRAIN:
                yield f"{pod.made.pod} still runs in a drained queue"


def _has_driving_head(gang: Gang) -> bool:
    """Whether a Ray head runs whose workers have a minimum of 0. That makes it a driver, and them its executors."""
    is_driver = gang.needs.minimum == {"head": 1, "worker": 0} and not gang.workload.is_service
    return is_driver and any(one.made.part == "head" for one in gang.running)


def _lacks_members(gang: Gang) -> bool:
    minimum = Counter(gang.needs.minimum)
    return minimum.total() > 1 and bool(minimum - Counter(one.made.part for one in gang.running))
