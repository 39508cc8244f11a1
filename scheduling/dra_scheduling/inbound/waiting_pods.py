"""Until when the unbound pods of other schedulers may be on their way.

A pod sets out when it appears, and again when a node comes to have room for it. Its way ends when it is bound or
refused. kube-scheduler does not write the same refusal twice, and may be dead, so a way also ends after a time without
progress. Progress with the pods that came before it counts, since a throttled scheduler writes in order.
"""

from bisect import bisect_right
from collections.abc import Iterator
from math import inf

from msgspec import field

from dra_scheduling.inbound.demands import Demand
from dra_scheduling.model.base import Value

NOMINATED_SECONDS = 600.0
"""As long as kube-scheduler waits for volumes and binding conditions on the node that it has named."""


class Way(Value, frozen=True, kw_only=True):
    """The times of one pod. It has set out at `since`, 0 if it was refused after that.

    Its last refusal holds for the room that was free at `refused_for`.
    """

    arrived: float
    since: float
    refused_for: float = 0.0


class EqualPods(Value, frozen=True, kw_only=True):
    """The pods with one demand, by name. `opened` says when nodes last came to have room for one."""

    demand: Demand
    ways: dict[str, Way] = field(default_factory=dict)
    opened: dict[str, float] = field(default_factory=dict)


class WaitingPods:
    """The pods by their demands' keys. A way lasts for so many `seconds` without progress."""

    def __init__(self, seconds: float) -> None:
        self.seconds = seconds
        self.by_key: dict[str, EqualPods] = {}
        self.key_of: dict[str, str] = {}
        self.served: dict[str, float] = {}
        """By key, when such a pod last got something."""
        self.progress: dict[str, list[tuple[float, float]]] = {}
        """By scheduler, the arrival of a new pod and when it was worked on. Both rise."""
        self._by_node: dict[str, dict[str, EqualPods]] = {}
        self._times: dict[str, tuple[list[float], list[float]]] = {}

    def way_of(self, name: str) -> Way | None:
        """Return the times of a pod."""
        return self.by_key[self.key_of[name]].ways[name] if name in self.key_of else None

    def put(self, name: str, key: str, demand: Demand, way: Way) -> None:
        """Add a pod, or change its demand or times."""
        if self.key_of.get(name, key) != key:
            self.drop(name)
        if key not in self.by_key:
            self.by_key[key] = self._by_node.setdefault(demand.node, {})[key] = EqualPods(demand=demand)
        self.by_key[key].ways[name], self.key_of[name] = way, key
        self._times.pop(key, None)

    def drop(self, name: str) -> None:
        """Forget a pod, if it is there."""
        if (key := self.key_of.pop(name, None)) is None:
            return
        equal = self.by_key[key]
        del equal.ways[name]
        self._times.pop(key, None)
        if not equal.ways:
            del self.by_key[key], self._by_node[equal.demand.node][key]
            self.served.pop(key, None)
            if not self._by_node[equal.demand.node]:
                del self._by_node[equal.demand.node]
        if not self.by_key:
            self.progress.clear()

    def for_node(self, node: str) -> Iterator[tuple[str, EqualPods]]:
        """Yield the pods that are not tied to another node."""
        for place in ("", node):
            yield from self._by_node.get(place, {}).items()

    def note_progress(self, name: str, now: float, *, is_served: bool) -> None:
        """Take note that the pod's scheduler has written something for it."""
        key = self.key_of[name]
        equal = self.by_key[key]
        if is_served:
            self.served[key] = now
        # A backlog of refused pods moves for hours, and says nothing of a queue of writes.
        if (way := equal.ways[name]).since and not way.refused_for:
            times = self.progress.setdefault(equal.demand.pod.spec.scheduler_name, [])
            times[bisect_right(times, (way.arrived, -inf)) :] = [(way.arrived, now)]
            del times[: bisect_right(times, now - self.seconds, key=lambda one: one[1])]

    def under_way(self, key: str, opened: float, now: float, arrived_by: float = inf) -> tuple[int, float]:
        """Return how many of the pods may be on their way to a node that has room since `opened`, and until when."""
        if arrived_by < inf or (times := self._times.get(key)) is None:
            ways = [one for one in self.by_key[key].ways.values() if one.arrived <= arrived_by]
            times = sorted(one.since for one in ways if one.since), sorted(one.refused_for for one in ways)
            if arrived_by == inf:
                self._times[key] = times
        starts, refusals = times
        count = len(starts) - bisect_right(starts, now, key=lambda start: self._end(key, start))
        until = self._end(key, starts[-1]) if count else 0.0
        if refusals and refusals[0] < opened and (end := self._end(key, opened)) > now:
            return len(refusals), max(until, end)
        return count, until

    def _end(self, key: str, start: float) -> float:
        demand = self.by_key[key].demand
        if demand.is_chosen and not demand.pod.spec.node_name:
            return start + max(self.seconds, NOMINATED_SECONDS)
        times = self.progress.get(demand.pod.spec.scheduler_name, [])
        ahead = bisect_right(times, (start + self.seconds, inf))
        return max(start, self.served.get(key, 0.0), times[ahead - 1][1] if ahead else 0.0) + self.seconds
