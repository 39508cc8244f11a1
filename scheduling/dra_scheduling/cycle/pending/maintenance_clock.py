"""Sets the cluster's clock. The loop sees a node as changed when its maintenance comes closer, begins or ends."""

from collections.abc import Callable, Mapping, Sized
from math import inf

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.events import Event, ObjectChanged
from dra_scheduling.cycle.part import LoopPart


class MaintenanceClock(LoopPart):
    """The clock of the cluster's windows. Pods, holds, promises and plans follow it as they follow a cordon."""

    def __init__(self, cluster: Cluster, queue: Sized, observe: Callable[[Event, float], None]) -> None:
        self._cluster, self._planned, self._queue, self._observe = cluster, cluster.maintenance, queue, observe

    def saved(self) -> Mapping[str, object]:
        """Return the time, without which a resumed loop would see the nodes change once more."""
        return {"maintenance_time": self._planned.now} if self._planned.announced and self._planned.now > -inf else {}

    def advance(self, now: float) -> None:
        """Let time pass. An event that has waited for a plan does not turn it back."""
        if not self._planned.windows:
            self._cluster.clock.now = now
        elif now > self._planned.now:
            self._cluster.set_time(now, lambda node: self._observe(ObjectChanged(node), now))

    def next_time(self) -> float | None:
        """Return when a node may change."""
        return self._planned.next_time(has_pending=bool(len(self._queue))) if self._planned.windows else None
