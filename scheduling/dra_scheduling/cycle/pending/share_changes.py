"""Notices when fair shares change. No single event shows that: a pod that gives up raises other queues' shares."""

from collections.abc import Mapping, Sized

from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.part import LoopPart

Shares = Mapping[str, Mapping[str, int]]


class ShareChanges(LoopPart):
    """Compares the shares with those of the previous decision, which are its `state`."""

    def __init__(self, cluster: Cluster, state: Shares, pending: Sized | None = None) -> None:
        """While no pod is `pending`, shares wake nobody and are not computed."""
        self._pending = pending
        self._cluster = cluster
        self.state = state
        self._revisions: object = None

    def next_time(self) -> float | None:
        """Return 0 if the shares may have changed since the last look, otherwise None."""
        if self._pending is not None and not self._pending:
            return None
        return 0.0 if self._cluster.queues and self._revisions != self._cluster.shares.revisions else None

    def saved(self) -> Mapping[str, object]:
        """Return the shares of the last look."""
        return {"shares": self.state}

    def look(self) -> ClusterEvent:
        """Return `SHARES` if they have changed since the last look."""
        if self.next_time() is None:
            return ClusterEvent.NOTHING
        before, self.state = self.state, self._cluster.shares.current().shares
        self._revisions = self._cluster.shares.revisions
        return ClusterEvent.NOTHING if before == self.state else ClusterEvent.SHARES
