"""Keeps a DailyUsage for each day, and deletes the old ones. They are not watched.

A shard that returns after over 15 minutes fills the gap only for queues and namespaces that no other shard has counted
on those days. A scheduler whose clock is over 15 minutes ahead of the API server's logs a warning, and neither writes
nor deletes days. Without the CRD it logs one warning, and begins to count once the CRD is applied.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress

from msgspec.structs import replace

from dra_kube.api import Api
from dra_kube.errors import ApiError, MissingError
from dra_operator.api.binder_ports import DRY_RUN
from dra_operator.api.discovery import APPLY_CRDS, optional
from dra_operator.api.object_requests import delete_if_there, get_or_none
from dra_operator.api_resources import DAILY_USAGES, WatchedKinds
from dra_operator.logs import log
from dra_operator.roles.scheduler.writers.device_usage import seconds_between_writes
from dra_operator.roles.scheduler.writers.holds import LAST_SECONDS
from dra_operator.watch.freshness import list_metadata
from dra_operator.watch.workqueue import WorkQueue
from dra_operator.watch.writer import Writer
from dra_reports.status.namespace_hours import VIEWED_DAYS, PastDays
from dra_scheduling.basics.mappings import in_both
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.device_usage import DailyUsage, DailyUsageStatus
from dra_scheduling.model.crds.queue_views import ViewedHours
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.queues.daily_hours import DAY, LONG_GAP_SECONDS, DailyMeter, ModelSample, date_of, record_and_date
from dra_scheduling.wire import read_as, write

IDLE_SECONDS = 300.0
"""An idle cluster is recorded too, so that a reader can tell it from one in which nobody counts."""
NO_CRD_SECONDS = 60.0

_log = log("usage")


class DailyUsageWriter(Writer):
    """The leader's counter of GPU hours by day. It keeps today's record, and those of so many `days` before."""

    def __init__(self, api: Api, *, days: int, may_write: Callable[[], bool], record: str) -> None:
        self._api, self._days, self._may_write, self._record = api, days, may_write, record
        self._outdated = WorkQueue[str]("usage")
        self._writing = asyncio.Lock()
        self._sample: tuple[ModelSample, float] | None = None
        self._throughout = ModelSample({}, {})
        """What was in use in all samples that no meter has counted. Only that can have run through the gap."""
        self._meter: DailyMeter | None = None
        self._past: PastDays | None = None
        self._written = DailyUsageStatus()
        self._due = self._last_use = 0.0
        self._pruned_before = ""
        self._term, self._was_ahead, self._lacked_crd = 0, False, False

    async def run(self) -> None:
        """Write until cancelled."""
        await self._outdated.work(self._write)

    def submit(self, sample: ModelSample, now: float) -> None:
        """Take a sample."""
        if not self._may_write():
            return
        if self._meter is None:
            before = sample if self._sample is None else self._throughout
            self._throughout = ModelSample(
                in_both(before.in_use, sample.in_use), in_both(before.by_creation, sample.by_creation)
            )
        self._sample, until = (sample, now), seconds_of(self._written.until)
        if self._meter is not None:
            self._meter.sample(sample, now)
        if sample.in_use:
            self._last_use = now
        if now >= self._due and (self._last_use >= until or now >= until + IDLE_SECONDS):
            self._due = now + seconds_between_writes(len(self._written.entries))
            self._outdated.add(self._record)

    @property
    def knows_hours(self) -> bool:
        """Whether the next two answers are complete. A new leader first has to read the stored days."""
        return not self._days or (self._meter is not None and self._past is not None)

    def namespaces(self) -> set[str]:
        """Return those that have hours in the last days."""
        return self._past.namespaces() | self._meter.namespaces() if self._past and self._meter else set()

    def hours_of(self, namespace: str) -> ViewedHours | None:
        """Return a namespace's last days, as of the last sample."""
        return self._past.hours_of(namespace, self._meter.days_of(namespace)) if self._past and self._meter else None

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
        self._term, self._past = self._term + 1, None
        self._sample, self._meter, self._written, self._due = None, None, DailyUsageStatus(), 0.0

    def _is_in(self, term: int) -> bool:
        return term == self._term and self._may_write()

    async def _write(self, _: str) -> None:
        try:
            await self._write_days()
        except MissingError:
            if await optional(self._api, WatchedKinds((), (DAILY_USAGES,))):
                raise
            if not self._lacked_crd:
                _log.warning(f"no GPU hours are recorded by day without the CRD {DAILY_USAGES.name}: {APPLY_CRDS}")
            self._lacked_crd, now = True, self._sample[1] if self._sample else 0.0
            self._forget()
            self._due = now + NO_CRD_SECONDS

    async def _write_days(self) -> None:
        async with self._writing:
            term = self._term
            if self._sample is None or not self._may_write():
                return
            now = self._sample[1]
            if await self._is_ahead(now):
                if not self._was_ahead:
                    _log.warning("no GPU hours are recorded by day while this clock is ahead of the API server's")
                self._was_ahead = True
                self._forget()
            if not self._is_in(term):
                return
            first, self._was_ahead = date_of(now - self._days * DAY), False
            if self._meter is None:
                last = max(await self._dates(), default="")
                latest = (await self._get(last)).status if last >= first else DailyUsageStatus()
                if latest.entries and now - seconds_of(latest.until) > LONG_GAP_SECONDS:
                    latest = await self._without_taken_over(latest, last)
                if not self._is_in(term):
                    return
                self._meter = DailyMeter(latest, self._throughout, self._sample[1])
                self._meter.sample(*self._sample)
            await self._store(self._meter, term)
            if self._is_in(term) and first != self._pruned_before:
                for date in [one for one in await self._dates() if one < first]:
                    await delete_if_there(self._api, self._path(date))
                self._pruned_before = first
            await self._keep_past(date_of(now - min(self._days, VIEWED_DAYS) * DAY), term)

    async def _keep_past(self, first: str, term: int) -> None:
        """Have the days from the `first` on that the meter no longer has. They are read once in a term."""
        if self._past is None and self._is_in(term):
            past, today = PastDays(), date_of(seconds_of(self._written.since))
            for date in sorted(await self._dates()):
                if first <= date < today and (day := (await self._get(date)).status).since:
                    past.add(day)
            if term == self._term:
                self._past = past
        if self._past is not None:
            self._past.drop_before(first)

    async def _is_ahead(self, now: float) -> bool:
        """Whether the server denies that much time has passed since the last write. A dry run shows its clock."""
        if now - seconds_of(self._written.until) <= LONG_GAP_SECONDS:
            return False
        probe = write(DailyUsage(ObjectMeta(name=f"{self._record}.clock")))
        answer = await self._api.request("POST", DAILY_USAGES.path + DRY_RUN, probe)
        return now - seconds_of(answer["metadata"]["creationTimestamp"]) > LONG_GAP_SECONDS

    async def _without_taken_over(self, latest: DailyUsageStatus, last: str) -> DailyUsageStatus:
        """Return the day without the rows' present devices where another shard may have counted these since."""
        taken: set[tuple[str, str]] = set()
        for record, date in await self._names():
            if record != self._record and date >= last:
                other = (await self._get(date, record)).status
                taken.update((one.queue, one.namespace) for one in other.entries if other.until > latest.until)
        rows = (replace(one, devices=0.0) if (one.queue, one.namespace) in taken else one for one in latest.entries)
        return replace(latest, entries=tuple(rows))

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
            if self._past is not None:
                self._past.add(status)
        if term == self._term:
            self._written = status

    async def _names(self) -> list[tuple[str, str]]:
        return [record_and_date(one["metadata"]["name"]) async for one in list_metadata(self._api, DAILY_USAGES)]

    async def _dates(self) -> list[str]:
        return [date for record, date in await self._names() if record == self._record]

    async def _get(self, date: str, record: str = "") -> DailyUsage:
        answer = await get_or_none(self._api, self._path(date, record))
        return DailyUsage(ObjectMeta(name=f"{self._record}.{date}")) if answer is None else read_as(DailyUsage, answer)

    def _path(self, date: str, record: str = "") -> str:
        return DAILY_USAGES.object_path(ObjectKey("", f"{record or self._record}.{date}"))
