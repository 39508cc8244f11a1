"""The promise of quotas, by the histories' judge, for the times without faults."""

from collections.abc import Iterator

from dra_histories.checker import events as ev
from dra_histories.checker.promise.reader import Promise, as_invariant
from dra_soak.checker.eviction_rights import EvictionRights

DECISION_SECONDS = 3.0
"""The evictions of one decision take at most so long. The history is read that much later, to have them all."""


class Guarantee:
    """`end_of` says until when the faults last that have begun by a time."""

    def __init__(self, history: ev.History, rights: EvictionRights, end_of) -> None:
        self._history, self._rights, self._end_of, self._read = history, rights, end_of, 0
        self._taken: set[int] = set()
        """The positions of the evictions that were read early, with the first of their decision."""
        self.promise = Promise()

    def faults(self, now: float) -> Iterator[tuple[str, str]]:
        """Read on until shortly before now."""
        promise, end = self.promise, now - DECISION_SECONDS
        while self._read < len(self._history) and (entry := self._history[self._read])[0] <= end:
            time, event = entry
            events = self._decision() if isinstance(event, ev.Evicted) else [event]
            self._read += 1
            yield from map(as_invariant, promise.until(time))
            promise.books.down_until = self._end_of(time)
            found = [*promise.read(events)]
            yield from map(as_invariant, found if time > promise.books.down_until else ())
        yield from map(as_invariant, promise.until(end))

    def _decision(self) -> list[ev.Evicted]:
        """Return the next eviction with those that follow at once, of pods that are running by now."""
        first, found = self._history[self._read][0], []
        for position in range(self._read, len(self._history)):
            time, event = self._history[position]
            if time > first + DECISION_SECONDS:
                break
            if isinstance(event, ev.Deleted) and found:
                event = self._forestalled(event.pod, time)
            if isinstance(event, ev.Evicted) and position not in self._taken and self._is_decided(event, position):
                self._taken.add(position)
                found.append(event)
        return found

    def _forestalled(self, name: str, time: float) -> ev.Evicted | None:
        """Return the eviction that was promised for a deleted pod. Its controller may be quicker than the binder."""
        pod = self.promise.books.pods.get(name)
        return self._rights.promised(pod, time) if pod else None

    def _is_decided(self, event: ev.Evicted, position: int) -> bool:
        pods = self.promise.books.pods
        by = pods.get(event.preemptor)
        return position == self._read or (event.pod in pods and pods[event.pod].runs and bool(by and by.is_nominated))
