"""Follows the VolumeAttachments that have outlived their pods, so that nobody is evicted for room that they will free.

One can be stuck for good, so each is awaited only for a while. A new leader cannot know since when, and starts anew.
"""

from collections.abc import Iterable, Mapping

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.promises import DETACH_SECONDS


class DetachingVolumes(LoopPart):
    """Keeps the `awaited` attachments of the cluster."""

    def __init__(self, cluster: Cluster, state: Iterable[tuple[str, float]] = ()) -> None:
        self._cluster, self._attachments = cluster, cluster.volumes.attachments
        for name, until in state:
            self._attachments.await_until(name, until)

    def saved(self) -> Mapping[str, object]:
        """Return until when each attachment is awaited."""
        return {"awaited_detaches": tuple(self._attachments.awaited.items())}

    @hears(Pod, foreign=False)
    def before_change(self, change: ObservedChange) -> None:
        """Await the attachments of a pod that ends, or whose name another one has by now."""
        pod = change.value
        if change.before is None or not isinstance(pod, Pod) or (use := self._cluster.volumes.use_of(pod.key)) is None:
            return
        if change.is_removed or pod.is_finished or pod.metadata.uid != use.pod.metadata.uid:
            self._await(self._attachments.of(use), change.now)

    def set_leading(self, now: float, *, is_leading: bool) -> None:
        """Await the attachments whose pods have ended unseen."""
        for node in sorted(self._cluster.nodes) if is_leading else ():
            self._await(self._attachments.unused_on(node), now)

    def advance(self, now: float) -> ClusterEvent | None:
        """Give up on the attachments whose time is over. The jobs that waited for them may need victims now."""
        wake = None
        while self._attachments.awaited and self.is_due(now):
            self._attachments.stop_awaiting(next(iter(self._attachments.awaited)))
            wake = ClusterEvent.VOLUMES
        return wake

    def next_time(self) -> float | None:
        """Return when the next attachment counts as stuck."""
        return next(iter(self._attachments.awaited.values()), None)

    def _await(self, names: Iterable[str], now: float) -> None:
        for name in sorted(names):
            self._attachments.await_until(name, now + DETACH_SECONDS)
