"""Until when the unbound pods of other schedulers may be on their way.

A pod sets out when it appears, and again when a node comes to have room for it. Its way ends when it is bound or
refused. kube-scheduler does not write the same refusal twice, and may be dead, so a way also ends after a time without
progress. Progress with the pods that came before it counts, since a throttled scheduler writes in order.

A pod also sets out when it loses its gates, gets its claims or fails to bind, and after a restart of this scheduler.
When it sets out again, a first refusal within `DRA_YIELD_SECONDS` only restarts that time, since it may have been
decided before. Writes for pods that set out up to that time later count as progress too, and for ten minutes so do
writes for equal pods that were waiting then. A nominated pod is on its way to that node until it is bound or loses the
nomination, for `NOMINATED_SECONDS` at most.
"""

from bisect import bisect_right, insort
from collections.abc import Iterator
from functools import partial
from math import inf
from typing import NamedTuple

from msgspec import field

from dra_scheduling.basics.mappings import remove_member
from dra_scheduling.inbound.demands import InboundDemand
from dra_scheduling.model.base import Value

NOMINATED_SECONDS = 600.0
"""As long as kube-scheduler waits for volumes and binding conditions on the node that it has named."""
Progress = list[tuple[float, float]]
"""When a pod came, and when it was worked on. Both rise."""


class Way(Value, frozen=True, kw_only=True):
    """The times of one pod. It has set out at `since`, 0 if it was refused after that.

    Its last refusal was seen at `refused_at`, and holds for the room that was free at `refused_for`.
    """

    arrived: float
    since: float
    refused_for: float = 0.0
    refused_at: float = 0.0


class _Times(NamedTuple):
    """The times of equal pods, each list sorted by itself."""

    since: list[float]
    refused_for: list[float]
    refused_at: list[float]


class EqualPods(Value, frozen=True, kw_only=True):
    """The pods with one demand, by name. `opened` says when nodes last came to have room for one.

    `reopened` says the same of nodes that seemed to have room before, which unwritten decisions may have taken.
    """

    demand: InboundDemand
    ways: dict[str, Way] = field(default_factory=dict)
    opened: dict[str, float] = field(default_factory=dict)
    reopened: dict[str, float] = field(default_factory=dict)


class WaitingPods:
    """The pods by their demands' keys. A way lasts for so many `seconds` without progress."""

    def __init__(self, seconds: float) -> None:
        self.seconds = seconds
        self.by_key: dict[str, EqualPods] = {}
        self.key_of: dict[str, str] = {}
        self.served: dict[str, Progress] = {}
        """By key."""
        self.progress: dict[str, Progress] = {}
        """By scheduler."""
        self._by_node: dict[str, dict[str, EqualPods]] = {}
        self._times: dict[str, _Times] = {}

    def way_of(self, name: str) -> Way:
        """Return the times of a pod."""
        return self.by_key[self.key_of[name]].ways[name]

    def put(self, name: str, key: str, demand: InboundDemand, way: Way) -> None:
        """Add a pod, or change its demand or times."""
        if self.key_of.get(name, key) != key:
            self.drop(name)
        if key not in self.by_key:
            self.by_key[key] = self._by_node.setdefault(demand.node, {})[key] = EqualPods(demand=demand)
            self._times[key] = _Times([], [], [])
        if name in self.key_of:
            self._uncount(key, self.way_of(name))
        self.by_key[key].ways[name], self.key_of[name] = way, key
        for times, time in zip(self._times[key], _times_of(way), strict=True):
            insort(times, time)

    def drop(self, name: str) -> None:
        """Forget a pod, if it is there."""
        if (key := self.key_of.pop(name, None)) is None:
            return
        equal = self.by_key[key]
        self._uncount(key, equal.ways.pop(name))
        if not equal.ways:
            del self.by_key[key], self._times[key]
            self.served.pop(key, None)
            remove_member(self._by_node, equal.demand.node, key)
        if not self.by_key:
            self.progress.clear()

    def for_node(self, node: str) -> Iterator[tuple[str, EqualPods]]:
        """Yield the pods that are not tied to another node."""
        for place in ("", node):
            yield from self._by_node.get(place, {}).items()

    def note_served(self, name: str, now: float) -> None:
        """Take note that the pod has got something, which the equal pods that waited with it may get next."""
        self._note(self.served.setdefault(self.key_of[name], []), self.way_of(name).arrived, now)

    def note_progress(self, scheduler: str, start: float, now: float) -> None:
        """Take note that the scheduler has got to a pod that set out at `start`."""
        self._note(self.progress.setdefault(scheduler, []), start, now)

    def last_news(self, key: str) -> float:
        """Return when such a pod last set out by itself, or was refused."""
        return max(self._times[key].since[-1], self._times[key].refused_at[-1])

    def under_way(self, key: str, opened: float, now: float, arrived_by: float = inf) -> tuple[int, float]:
        """Return how many of the pods may be on their way to a node that has room since `opened`, and until when."""
        count, until = self._count(key, self._times[key], opened, now)
        if not count or arrived_by == inf:
            return count, until
        early = [_times_of(one) for one in self.by_key[key].ways.values() if one.arrived <= arrived_by]
        return self._count(key, _Times(*map(sorted, zip(*early, strict=True))), opened, now) if early else (0, 0.0)

    def end(self, key: str, start: float) -> float:
        """Return when the way of such a pod ends that has set out at `start`, unless there is progress."""
        demand = self.by_key[key].demand
        if demand.is_chosen and not demand.pod.spec.node_name:
            return start + max(self.seconds, NOMINATED_SECONDS)
        # A backlog of refused pods can move for hours.
        served = min(self._last(self.served.get(key, []), start), start + NOMINATED_SECONDS)
        progress = self._last(self.progress.get(demand.pod.spec.scheduler_name, []), start)
        return max(start, served, progress) + self.seconds

    def _count(self, key: str, times: _Times, opened: float, now: float) -> tuple[int, float]:
        starts = times.since
        count = len(starts) - bisect_right(starts, now, bisect_right(starts, 0.0), key=partial(self.end, key))
        until = self.end(key, starts[-1]) if count else 0.0
        # A pod is tried again only after its outdated refusal is written.
        start = max(opened, min(times.refused_at[-1], opened + self.seconds))
        # Events that are seen at one time may have happened in any order.
        if opened and times.refused_for[0] <= opened and (end := self.end(key, start)) > now:
            return len(starts), max(until, end)
        return count, until

    def _uncount(self, key: str, way: Way) -> None:
        for times, time in zip(self._times[key], _times_of(way), strict=True):
            del times[bisect_right(times, time) - 1]

    def _note(self, times: Progress, start: float, now: float) -> None:
        times[bisect_right(times, (start, -inf)) :] = [(start, now)]
        del times[: bisect_right(times, now - self.seconds, key=lambda one: one[1])]

    def _last(self, times: Progress, start: float) -> float:
        ahead = bisect_right(times, (start + self.seconds, inf))
        return times[ahead - 1][1] if ahead else 0.0


def _times_of(way: Way) -> tuple[float, float, float]:
    return way.since, way.refused_for, way.refused_at
