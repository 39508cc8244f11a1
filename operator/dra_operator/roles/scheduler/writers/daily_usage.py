"""Keeps a DailyUsage for each day, and deletes the old ones. They are not watched: only the latest one is ever read."""

import asyncio
from collections.abc import Callable
from contextlib import suppress

from dra_kube.api import Api
from dra_kube.errors import ApiError
from dra_operator.api.object_requests import delete_if_there, get_or_none
from dra_operator.api_resources import DAILY_USAGES
from dra_operator.roles.scheduler.writers.device_usage import seconds_between_writes
from dra_operator.roles.scheduler.writers.holds import LAST_SECONDS
from dra_operator.watch.freshness import list_metadata
from dra_operator.watch.workqueue import WorkQueue
from dra_operator.watch.writer import Writer
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.device_usage import DailyUsage, DailyUsageStatus
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.queues.daily_hours import DAY, DailyMeter, ModelSample, date_of, record_and_date
from dra_scheduling.wire import read_as, write

IDLE_SECONDS = 300.0
"""An idle cluster is recorded too, so that a reader can tell it from one in which nobody counts."""


class DailyUsageWriter(Writer):
    """The leader's counter of GPU hours by day. It keeps today's record, and those of so many `days` before."""

    def __init__(self, api: Api, *, days: int, may_write: Callable[[], bool], record: str) -> None:
        self._api, self._days, self._may_write, self._record = api, days, may_write, record
        self._outdated = WorkQueue[str]("usage")
        self._writing = asyncio.Lock()
        self._sample: tuple[ModelSample, float] | None = None
        self._meter: DailyMeter | None = None
        self._written = DailyUsageStatus()
        self._due = self._last_use = 0.0
        self._pruned_before = ""
        self._term = 0

    async def run(self) -> None:
        """Write until cancelled."""
        await self._outdated.work(self._write)

    def submit(self, sample: ModelSample, now: float) -> None:
        """Take a sample."""
        if not self._may_write():
            return
        self._sample, until = (sample, now), seconds_of(self._written.until)
        if self._meter is not None:
            self._meter.sample(sample, now)
        if sample.in_use:
            self._last_use = now
        if now >= self._due and (self._last_use >= until or now >= until + IDLE_SECONDS):
            self._due = now + seconds_between_writes(len(self._written.entries))
            self._outdated.add(self._record)

    def on_leadership(self, *, has_taken_over: bool) -> None:
        """Forget the totals, since another replica may add to them."""
        if not has_taken_over:
            self._forget()

    async def drain(self, seconds: float) -> bool:
        """Write what was counted since the last write, if that takes only a short time."""
        with suppress(TimeoutError, ApiError):
            async with asyncio.timeout(min(seconds, LAST_SECONDS)):
                await self._write(self._record)
        return True

    def _forget(self) -> None:
        self._term += 1
        self._sample, self._meter, self._written, self._due = None, None, DailyUsageStatus(), 0.0

    def _is_in(self, term: int) -> bool:
        return term == self._term and self._may_write()

    async def _write(self, _: str) -> None:
        async with self._writing:
            term = self._term
            if self._sample is None or not self._may_write():
                return
            first = date_of(self._sample[1] - self._days * DAY)
            if self._meter is None:
                last = max(await self._dates(), default="")
                latest = (await self._get(last)).status if last >= first else DailyUsageStatus()
                if not self._is_in(term):
                    return
                self._meter = DailyMeter(latest, *self._sample)
            await self._store(self._meter, term)
            if self._is_in(term) and first != self._pruned_before:
                for date in [one for one in await self._dates() if one < first]:
                    await delete_if_there(self._api, self._path(date))
                self._pruned_before = first

    async def _store(self, meter: DailyMeter, term: int) -> None:
        """Write the days in order: none exists before the previous one is complete."""
        while True:
            status, is_over = meter.oldest()
            stored = await self._get(date := date_of(seconds_of(status.since)))
            if not self._is_in(term):
                return
            if seconds_of(stored.status.until) > seconds_of(status.until):
                # A late write of the previous leader, whose clock was ahead.
                self._forget()
                return
            method, path = ("PUT", self._path(date)) if stored.metadata.uid else ("POST", DAILY_USAGES.path)
            await self._api.request(method, path, write(DailyUsage(stored.metadata, status)))
            if not is_over:
                break
            meter.drop_oldest()
        if term == self._term:
            self._written = status

    async def _dates(self) -> list[str]:
        names = [record_and_date(one["metadata"]["name"]) async for one in list_metadata(self._api, DAILY_USAGES)]
        return [date for record, date in names if record == self._record]

    async def _get(self, date: str) -> DailyUsage:
        answer = await get_or_none(self._api, self._path(date))
        return DailyUsage(ObjectMeta(name=f"{self._record}.{date}")) if answer is None else read_as(DailyUsage, answer)

    def _path(self, date: str) -> str:
        return DAILY_USAGES.object_path(ObjectKey("", f"{self._record}.{date}"))
