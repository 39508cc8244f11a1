"""Judges gangs beside an autoscaler, and says how long its launches excuse one that runs in part."""

from collections.abc import Iterator
from itertools import combinations
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang

LAUNCH_SECONDS, PAUSE_SECONDS = 1200.0, 3600.0


class Launches:
    """Is shown each event before the books are."""

    def __init__(self, books: Books) -> None:
        self._books, self._is_autoscaled = books, False
        self._launches: list[tuple[float, ev.Launched]] = []
        self._created: dict[str, float] = {}
        """By gang, when its last pod was created."""
        self._gave_up: dict[str, float] = {}

    def excuse_until(self, gang: Gang, since: float) -> float:
        """Return until when a gang may wait for nodes that has run in part `since`."""
        if self._has_lone_leader(gang):
            # Only a LeaderWorkerSet is sure to replace its leader at no cost.
            if not any(one.made.gpus and one.made.part == "leader" for one in gang.running):
                return inf
            is_complete = len(gang.members) > len(gang.running)
            since = max(since, self._created[gang.name] if is_complete else inf) + LAUNCH_SECONDS
        # An Event does not show that its node has come, and has gone to another job.
        own = (time for time, one in self._launches if any(self._books.known[pod].gang is gang for pod in one.pods))
        ends = (*(one.until for _, one in self._launches), *(time + LAUNCH_SECONDS for time in own))
        return min(max((since, *ends)), since + LAUNCH_SECONDS)

    def see(self, event: ev.Event) -> Iterator[tuple[str, str]]:
        books = self._books
        match event:
            case ev.Autoscaled():
                self._is_autoscaled = True
            case ev.Launched():
                self._launches.append((books.now, event))
            case ev.Created():
                self._created[event.gang] = books.now
            case ev.Evicted(pod, ev.STALE) if self._is_idle(gang := books.pods[pod].gang):
                if 0 < books.now - self._gave_up.get(gang.name, -inf) < PAUSE_SECONDS:
                    yield "launch", f"the lone leader of {gang.name} is evicted twice within an hour"
                self._gave_up[gang.name] = books.now
            case ev.Evicted(pod, ev.STALE) if self._awaits_nodes(gang := books.pods[pod].gang):
                yield "launch", f"{gang.name} is evicted while the nodes of its replacements boot"
            case ev.Stopped(is_at_rest=True):
                lone = (one for one in books.gangs.values() if self._has_lone_leader(one) and not one.lost_room)
                for pair in combinations(lone, 2):
                    if self._is_in_the_way(*pair) and self._is_in_the_way(*reversed(pair)):
                        yield "launch", f"the leaders of {pair[0].name} and {pair[1].name} keep each other's nodes"

    def _has_lone_leader(self, gang: Gang) -> bool:
        return self._is_autoscaled and bool(gang.needs.later and gang.running) and gang.reached is None

    def _is_idle(self, gang: Gang) -> bool:
        """Whether its leader has been alone for longer than any played node boots."""
        return self._has_lone_leader(gang) and self._books.now > self._created[gang.name] + LAUNCH_SECONDS

    def _is_in_the_way(self, gang: Gang, other: Gang) -> bool:
        nodes = (self._books.nodes[one.node] for one in gang.running if one.made.gpus)
        return not other.workload.in_one_rack and any(one.gpus >= max(other.needs.later.values()) for one in nodes)

    def _awaits_nodes(self, gang: Gang) -> bool:
        now = self._books.now
        come = {pod for _, one in self._launches if one.until <= now for pod in one.pods}
        booting = {pod for time, one in self._launches if time < now for pod in one.pods} - come
        pending = {one.made.pod for one in gang.members if not one.node}
        is_complete = len(gang.running) + len(pending) >= sum(gang.needs.minimum.values())
        return bool(pending) and pending <= booting and is_complete and now < gang.lost_at + LAUNCH_SECONDS
