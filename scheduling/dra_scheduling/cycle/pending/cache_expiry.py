"""Forgets what was computed for workloads that have gone, long before the caches are full: they may take 200 MB."""

from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.cycle.part import LoopPart
from dra_scheduling.cycle.pending.scheduling_queue import SchedulingQueue


class CacheExpiry(LoopPart):
    """The expiry of caches. Periods begin at multiples of `seconds`, so a replay forgets the same without a state."""

    def __init__(self, cluster: Cluster, queue: SchedulingQueue, seconds: float) -> None:
        self._cluster, self._queue, self._seconds = cluster, queue, seconds
        self._period = -1.0

    def is_due(self, now: float) -> bool:
        """Whether a period is over."""
        return now // self._seconds != self._period

    def update(self, now: float) -> None:
        """End a period if it is over."""
        before, self._period = self._period, now // self._seconds
        if before == self._period:
            return
        cluster, depth = self._cluster, self._queue.depth
        cluster.runs.forget()
        if cluster.pod_classes.end_period(depth.ready + depth.waiting + depth.backing_off):
            cluster.pools.forget_answers()
            cluster.topology.forget_counts()
