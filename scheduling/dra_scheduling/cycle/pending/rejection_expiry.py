"""Opens the nodes again that pods avoid because kubelet has rejected others, and forgets old rejections."""

from collections.abc import Iterable, Mapping

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cycle.part import LoopPart
from dra_scheduling.state.kubelet_rejections import AVOID_SECONDS, WINDOW_SECONDS, KubeletRejection, KubeletRejections


class RejectionExpiry(LoopPart):
    """The timer of the cluster's rejections. It comes before the part that sets the clock."""

    def __init__(self, rejections: KubeletRejections, state: Iterable[KubeletRejection], time: float | None) -> None:
        self._rejections, self._next_sweep = rejections, 0.0
        if time is not None:
            rejections.now = time
            rejections.keep_only(state)

    def saved(self) -> Mapping[str, object]:
        """Return the rejections that still count, since their pods may be gone."""
        recent = tuple(sorted(self._recent(self._rejections.now), key=lambda one: one.uid))
        return {"rejections": recent, "rejections_time": self._rejections.now if recent else None}

    def advance(self, now: float) -> ClusterEvent | None:
        """Let time pass, and wake pods if a node has opened."""
        rejections = self._rejections
        has_opened = bool(rejections) and self.is_due(now)
        if self._next_sweep <= now:
            self._next_sweep = now + AVOID_SECONDS
            rejections.keep_only(self._recent(now))
        return ClusterEvent.NODE if has_opened else None

    def next_time(self) -> float | None:
        """Return when a node opens."""
        return self._rejections.next_end() if self._rejections else None

    def _recent(self, now: float) -> Iterable[KubeletRejection]:
        return (one for one in self._rejections if one.time + WINDOW_SECONDS + AVOID_SECONDS > now)
