"""Reads the figures of changed queues on the scheduling thread, at intervals, and keeps their metrics."""

import math
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from itertools import islice

import msgspec

from dra_operator.logs import log
from dra_operator.metrics import JOB_WAIT_SECONDS, QUEUE_CHARGED, QUEUE_FAIR_SHARE, QUEUE_QUOTA, QUEUE_REQUESTED
from dra_scheduling.basics.mappings import exchange
from dra_scheduling.charges.capacity import ResourceView
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU_TEXT
from dra_scheduling.charges.unlisted_classes import by_resource, unlisted_in
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.launchable_room import LaunchableRoom
from dra_scheduling.jobs.job import GUEST_QUEUE
from dra_scheduling.queues.amounts import INFINITE, Amounts
from dra_scheduling.queues.fair_shares import ShareTable
from dra_scheduling.queues.queue_status import QueueFigures, figures_of
from dra_scheduling.queues.quota_waits import QuotaWait
from kube_cel.quantity import NANO_PER_UNIT

SAMPLE_SECONDS = 2.0
SECONDS_PER_READ = 0.002
"""The next sample waits so long for each queue or pool that was read, which leaves the thread most of its time."""
READS_AT_ONCE = 200
"""Then pods have their turn again."""
GAUGES = (QUEUE_QUOTA, QUEUE_FAIR_SHARE, QUEUE_CHARGED, QUEUE_REQUESTED)

_log = log("queues")


class QueueSample(msgspec.Struct, frozen=True):
    """The cluster's capacity and the figures by queue, at a time in seconds since 1970.

    The figures of a queue that was not read again are the same object as in the previous sample.
    """

    time: float
    total: Amounts
    queues: Mapping[str, QueueFigures]
    users: Mapping[str, Mapping[str, Amounts]] = {}
    """By queue with `fairSharing`, what each user holds."""
    gpu_setting: str = ""
    """`DRA_GPU`, unless it is the default."""
    waits: Mapping[str, QuotaWait] | None = None
    """By queue, the job that waits within quota. With None, what the Queues say of that stays."""


class QueueSampler:
    """Delivers samples while the cluster has Queues."""

    def __init__(
        self,
        cluster: Cluster,
        deliver: Callable[[QueueSample], None],
        gpu: str = DEFAULT_GPU_TEXT,
        waits: Callable[[float], Mapping[str, QuotaWait] | None] = lambda _now: None,
    ) -> None:
        self._waits = waits
        self._gpu_setting = "" if gpu == DEFAULT_GPU_TEXT else gpu
        self._cluster = cluster
        self._launchable = LaunchableRoom(cluster)
        self._deliver = deliver
        self._due = 0.0
        self._revisions: object = None
        self._mark = 0
        self._table: ShareTable | None = None
        self._queues: dict[str, QueueFigures] = {}
        self._guests: QueueFigures | None = None
        """They have metrics, but no status."""
        self._pools: dict[ResourceView, frozenset[str]] = {}
        self._class_revision = 0
        self._reads: Iterator[None] | None = None
        self._count = 0

    def run(self, now: float) -> float:
        """Go on with a sample if one is due, and return when to be called again. No statement may be open."""
        if not self._cluster.queues and not self._queues:
            return math.inf
        if now < self._due:
            return self._due
        try:
            self._reads = self._reads or self._read()
            count = len(list(islice(self._reads, READS_AT_ONCE)))
            self._count += count
            if count == READS_AT_ONCE:
                return now
            total, users = self._cluster.charges.total(), self._cluster.users.sample()
            self._deliver(QueueSample(now, total, dict(self._queues), users, self._gpu_setting, self._waits(now)))
        except Exception as error:  # noqa: BLE001  scheduling goes on without a report
            self._table = None
            _log.error("the figures of the queues could not be read", exc_info=error)
        self._due = now + max(SAMPLE_SECONDS, SECONDS_PER_READ * self._count)
        self._reads, self._count = None, 0
        return self._due

    def _read(self) -> Iterator[None]:
        """Yield after each pool and queue that is read. What changes meanwhile is read again for the next sample."""
        yield from self._read_pools()
        cluster, unlisted = self._cluster, by_resource(self._pools)
        # One table for the whole sample: the next one is compared with it.
        table, gaps = cluster.shares.current(), self._launchable.model_gaps()
        for name in self._changed(table, (cluster.queues.revision, cluster.classes.revision, unlisted, gaps)):
            figures = None
            if name in cluster.queues.objects:
                figures = figures_of(table, name, cluster.classes.classes, unlisted, gaps)
            _measure(name, exchange(self._queues, name, figures), figures)
            yield
        has_guests = cluster.charges.requested(GUEST_QUEUE) or cluster.charges.charged(GUEST_QUEUE)
        before, self._guests = self._guests, figures_of(table, GUEST_QUEUE, (), {}) if has_guests else None
        if before or self._guests:
            _measure(GUEST_QUEUE, before, self._guests)

    def _read_pools(self) -> Iterator[None]:
        classes = self._cluster.classes
        known = self._pools if classes.revision == self._class_revision else {}
        self._pools, self._class_revision = {}, classes.revision
        for view in self._cluster.charges.device_views():
            if (names := known.get(view)) is None:
                names = unlisted_in(view, classes)
                yield
            self._pools[view] = names

    def _changed(self, table: ShareTable, revisions: object) -> list[str]:
        """Return the queues whose figures may have changed since the previous call; all if the `revisions` have."""
        cluster, before = self._cluster, self._table if revisions == self._revisions else None
        self._mark, touched = cluster.charges.touched_since(self._mark)
        self._table, self._revisions = table, revisions
        if before is None:
            return sorted({*cluster.queues.objects, *self._queues})
        return sorted(table.moved_since(before, self._queues).union(cluster.queues.with_ancestors(touched)))


def _measure(name: str, old: QueueFigures | None, new: QueueFigures | None) -> None:
    for resource in old.allocated if old else ():
        for gauge in () if new and resource in new.allocated else GAUGES:
            gauge.remove(name, resource)
    if new is None:
        with suppress(KeyError):
            JOB_WAIT_SECONDS.remove(name)
    if new and new != old:
        for gauge, amounts in zip(GAUGES, (new.deserved, new.fair_share, new.allocated, new.requested), strict=True):
            for resource, amount in amounts.items():
                gauge.labels(name, resource).set(amount / NANO_PER_UNIT if amount < INFINITE else math.inf)
