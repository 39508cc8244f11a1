"""Reads the figures of all queues on the scheduling thread, at intervals, and keeps their metrics."""

import math
from collections.abc import Callable, Mapping

import msgspec

from dra_operator.logs import log
from dra_operator.metrics import QUEUE_CHARGED, QUEUE_FAIR_SHARE, QUEUE_QUOTA, QUEUE_REQUESTED
from dra_scheduling.cluster import Cluster
from dra_scheduling.queues.amounts import INFINITE, Amounts
from dra_scheduling.queues.queue_status import QueueFigures, figures_of
from kube_cel.quantity import NANO_PER_UNIT

SAMPLE_SECONDS = 2.0
SECONDS_PER_QUEUE = 0.002
"""With many queues samples are rarer, so that they take only a few percent of the thread's time."""
GAUGES = (QUEUE_QUOTA, QUEUE_FAIR_SHARE, QUEUE_CHARGED, QUEUE_REQUESTED)

_log = log("queues")


class QueueSample(msgspec.Struct, frozen=True):
    """The cluster's capacity and the figures by queue, at a time in seconds since 1970."""

    time: float
    total: Amounts
    queues: Mapping[str, QueueFigures]


class QueueSampler:
    """Delivers samples while the cluster has Queues."""

    def __init__(self, cluster: Cluster, deliver: Callable[[QueueSample], None]) -> None:
        self._cluster = cluster
        self._deliver = deliver
        self._due = 0.0
        self._revisions: object = None
        self._queues: Mapping[str, QueueFigures] = {}

    def run(self, now: float) -> float:
        """Take a sample if one is due, and return when the next one is. No statement may be open."""
        if not self._cluster.queues and not self._queues:
            return math.inf
        if now >= self._due:
            self._due = now + max(SAMPLE_SECONDS, SECONDS_PER_QUEUE * len(self._cluster.queues))
            try:
                self._deliver(self._sample(now))
            except Exception as error:  # noqa: BLE001  scheduling goes on without a report
                _log.error("the figures of the queues could not be read", exc_info=error)
        return self._due

    def _sample(self, now: float) -> QueueSample:
        cluster = self._cluster
        table = cluster.shares.current()
        revisions = (table.shares, cluster.queues.revision, cluster.charges.revision, cluster.classes.revision)
        if revisions != self._revisions:
            queues = {name: figures_of(table, name, cluster.classes.classes) for name in cluster.queues.objects}
            _measure(self._queues, queues)
            self._revisions, self._queues = revisions, queues
        return QueueSample(now, table.total, self._queues)


def _measure(before: Mapping[str, QueueFigures], now: Mapping[str, QueueFigures]) -> None:
    for name, old in before.items():
        for resource in old.allocated.keys() - (now[name].allocated.keys() if name in now else set()):
            for gauge in GAUGES:
                gauge.remove(name, resource)
    for name, new in now.items():
        if new != before.get(name):
            for gauge, amounts in zip(
                GAUGES, (new.deserved, new.fair_share, new.allocated, new.requested), strict=True
            ):
                for resource, amount in amounts.items():
                    gauge.labels(name, resource).set(amount / NANO_PER_UNIT if amount < INFINITE else math.inf)
