"""Works out the places of the waiting groups on the scheduling thread, and passes on those that are worth a write."""

import math
from collections.abc import Callable

from dra_operator.host import cpu_seconds
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.line_places import is_outdated, line_places, stored_place
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.podgroups import LinePlace

FIRST_SECONDS = 5.0
"""A group that starts sooner is told nothing."""
ROUND_SECONDS = 30.0
TIME_SHARE = 0.02
"""Of the thread's time, rounds take this much at most."""
MOST_TOLD = 100
"""In one round, from the front of each queue on."""


class LineSampler:
    """Has rounds only while a group waits. `reserve_after` is the setting of the loop."""

    def __init__(self, cluster: Cluster, reserve_after: float, cpu_seconds: Callable[[], float] = cpu_seconds) -> None:
        self._cluster, self._reserve_after, self._cpu_seconds = cluster, reserve_after, cpu_seconds
        self.told: dict[JobKey, LinePlace | None] = {}
        """For each waiting group, the place that its status is to show; None until the first round."""
        self._due, self._rest_until = math.inf, 0.0

    @property
    def due(self) -> float:
        """When the next round is."""
        return max(self._due, self._rest_until) if self.told else math.inf

    def note(self, key: JobKey, now: float, *, is_waiting: bool) -> LinePlace | None:
        """Follow whether a group waits, and return its place."""
        if not is_waiting:
            self.told.pop(key, None)
        elif key not in self.told:
            self._due = min(self._due if self.told else math.inf, now + FIRST_SECONDS)
            # What an earlier leader wrote may still hold.
            self.told[key] = stored_place(self._cluster, key)
        return self.told.get(key)

    def run(self, now: float) -> list[JobKey]:
        """Have a round if one is due, and return the groups whose place has changed. No statement may be open."""
        if now < self.due:
            return []
        self._due, began = now + ROUND_SECONDS, self._cpu_seconds()
        try:
            places = line_places(self._cluster, now, self._reserve_after).places
        finally:
            self._rest_until = now + (self._cpu_seconds() - began) / TIME_SHARE
        outdated = (key for key, told in self.told.items() if key in places and is_outdated(told, places[key], now))
        changed = sorted(outdated, key=lambda key: places[key].position)[:MOST_TOLD]
        self.told |= {key: places[key] for key in changed}
        return changed
