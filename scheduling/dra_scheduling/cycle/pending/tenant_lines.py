"""Keeps each tenant's pending pods sorted, so that its first jobs are found without reading its backlog."""

from bisect import bisect_left, insort
from collections.abc import Callable, Hashable, Iterator, Mapping
from math import inf

from dra_scheduling.basics.keyed_heap import KeyedHeap
from dra_scheduling.cycle.pending.queue_state import QueueEntry
from dra_scheduling.model.pods import Pod

_Place = tuple[str, float, str, str, str, str]


class TenantLines:
    """An index of a queue's entries by tenant, priority and age. The queue calls `update` when one changes."""

    def __init__(self, entries: Mapping[str, QueueEntry]) -> None:
        self._entries, self._latest = entries, -inf
        self._places: dict[str, _Place] = {}
        self._all: list[_Place] = []
        self._old: list[_Place] = []
        """The pods that had arrived by a past time that was asked for. The others are in `_young`, by arrival."""
        self._young: KeyedHeap[str, float] = KeyedHeap()
        for uid in entries:
            self.update(uid)

    def update(self, uid: str) -> None:
        """Sort the pod in again, or forget it if it has left the queue."""
        entry, before = self._entries.get(uid), self._places.pop(uid, None)
        self._young.discard(uid)
        for line in (self._all, self._old):
            if before and (index := bisect_left(line, before)) < len(line) and line[index] == before:
                del line[index]
        if entry is not None:
            _, created, namespace, name = entry.pod.rank
            self._places[uid] = (entry.tenant, -entry.priority, entry.queued_at or created, namespace, name, uid)
            insort(self._all, self._places[uid])
            self._young.push(uid, entry.arrived)
            self._latest = max(self._latest, entry.arrived)

    def first_jobs(self, time: float, job_of: Callable[[Pod], Hashable], jobs: int) -> Iterator[Pod]:
        """Yield the pods of each tenant's first `jobs` that had arrived by then. The tenant "" has no such limit."""
        line = self._all if time >= self._latest else self._old
        while line is self._old and self._young and self._young.peek()[0] <= time:
            insort(line, self._places[self._young.pop()])
        end = 0
        while (start := end) < len(line):
            end, seen = bisect_left(line, (line[start][0], inf)), set[Hashable]()
            for index in range(start, end):
                if (entry := self._entries[line[index][-1]]).arrived <= time:
                    seen.add(job_of(entry.pod))
                    if entry.tenant and len(seen) > jobs:
                        break
                    yield entry.pod
