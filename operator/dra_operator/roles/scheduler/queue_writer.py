"""Writes the status of Queues, their Events, and the usage record. Whatever fails is tried with the next sample."""

import asyncio
from collections import OrderedDict
from collections.abc import Callable

from msgspec.structs import replace

from dra_kube.api import Api
from dra_kube.errors import ApiError, ConflictError, MissingError
from dra_kube.retry import Sleep
from dra_operator.api.events import EventMessage, EventType, Regarding
from dra_operator.api_resources import BY_KIND
from dra_operator.logs import log
from dra_operator.roles.scheduler.queue_sampler import QueueSample
from dra_operator.watch.cache import Cache
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.conditions import condition_of
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.queues import USAGE_NAME, Queue, QueueStatus, QueueUsage
from dra_scheduling.queues.queue_status import OVER_QUOTA, VALID, QueueFigures, queue_status
from dra_scheduling.queues.usage_meter import UsageMeter
from dra_scheduling.wire import key_of, write

WRITE_PAUSE = 0.05
"""Seconds between two writes: the status of thousands of queues must not crowd out binds."""
ERROR_PAUSE = 5.0

_log = log("queues")


class QueueWriter:
    """Brings the API up to the latest sample, one object at a time, the longest outdated first."""

    def __init__(
        self,
        api: Api,
        cache: Cache,
        tell: Callable[[EventMessage], None],
        *,
        may_write: Callable[[], bool],
        sleep: Sleep = asyncio.sleep,
    ) -> None:
        self._api, self._cache, self._tell = api, cache, tell
        self._may_write, self._sleep = may_write, sleep
        self._sample = QueueSample(0.0, {}, {})
        self._is_fresh = asyncio.Event()
        self._outdated: OrderedDict[str, None] = OrderedDict()
        self._written: dict[str, tuple[str, QueueFigures]] = {}
        """By name, the UID and the figures. The stored status is no guide: KAI's CRD prunes `fairShare` from it."""
        self._meter: UsageMeter | None = None

    def submit(self, sample: QueueSample) -> None:
        """Take a sample; it replaces one that is not written yet."""
        self._sample = sample
        self._is_fresh.set()

    async def run(self) -> None:
        """Write until cancelled."""
        while True:
            await self._is_fresh.wait()
            await self.flush()

    async def flush(self) -> None:
        """Write until everything is current, or a newer sample has come."""
        self._is_fresh.clear()
        sample = self._sample
        if not self._may_write():
            # Another replica writes and meters meanwhile.
            self._written, self._meter = {}, None
            return
        await self._record_usage(sample)
        self._written = {name: known for name, known in self._written.items() if self._is_current(name, known, sample)}
        self._outdated.update((name, None) for name in sample.queues if name not in self._written)
        while self._outdated and self._may_write():
            name, _ = self._outdated.popitem(last=False)
            queue = self._cache.get(Queue, ObjectKey("", name))
            if queue is not None and name in sample.queues:
                await self._write_status(queue, sample.queues[name], time_of(sample.time))
            if self._is_fresh.is_set():
                return

    def _is_current(self, name: str, written: tuple[str, QueueFigures], sample: QueueSample) -> bool:
        queue = self._cache.get(Queue, ObjectKey("", name))
        return queue is not None and written == (queue.metadata.uid, sample.queues.get(name))

    async def _write_status(self, queue: Queue, figures: QueueFigures, now: str) -> None:
        status = queue_status(figures, queue.status, now)
        if status == queue.status:
            await asyncio.sleep(0)
        elif await self._put(replace(queue, status=status)):
            self._announce(queue, status)
        else:
            return
        self._written[queue.name] = (queue.metadata.uid, figures)

    def _announce(self, queue: Queue, status: QueueStatus) -> None:
        """Record an Event for each condition whose reason has changed. A new queue that is fine gets none."""
        for kind, usual, text in ((VALID, VALID, "is valid"), (OVER_QUOTA, "WithinQuota", "is within its quota")):
            before, now = condition_of(queue.status.conditions, kind), condition_of(status.conditions, kind)
            if now is not None and now.reason != (before.reason if before else usual):
                severity = EventType.WARNING if kind == VALID and now.reason != usual else EventType.NORMAL
                message = now.message or f"Queue {queue.name} {text} again"
                self._tell(
                    EventMessage(regarding=Regarding.of(queue), severity=severity, reason=now.reason, message=message)
                )

    async def _record_usage(self, sample: QueueSample) -> None:
        record = self._cache.get(QueueUsage, ObjectKey("", USAGE_NAME))
        if record is None:
            self._meter = None
            return
        meter = self._meter = self._meter or UsageMeter(sample.time)
        meter.sample(sample.total, {name: one.allocated for name, one in sample.queues.items()}, sample.time)
        if meter.is_due(record) and await self._put(replace(record, status=meter.folded_into(record))):
            meter.written()

    async def _put(self, value: Queue | QueueUsage) -> bool:
        """Replace the status, unless the object has changed since it was read; return whether that worked."""
        try:
            await self._api.request("PUT", BY_KIND[type(value)].object_path(key_of(value), "status"), write(value))
        except (ConflictError, MissingError):
            await self._sleep(WRITE_PAUSE)
            return False
        except ApiError as error:
            _log.warning("status not written", kind=type(value).__name__, name=value.metadata.name, error=str(error))
            await self._sleep(max(ERROR_PAUSE, error.retry_after))
            return False
        await self._sleep(WRITE_PAUSE)
        return True
