"""A namespace reads from its QueueView the hours that the bill has for it, and they cost few writes."""

import asyncio
from contextlib import asynccontextmanager
from datetime import date

import pytest

from dra_apiserver.client import MemoryApi
from dra_cases.web_sites import site_of_objects
from dra_kube.errors import MissingError
from dra_operating.loop import on_virtual_clock, running
from dra_operator.roles.scheduler.writers.daily_usage import DailyUsageWriter
from dra_operator.roles.scheduler.writers.queue_views import HOURS_SECONDS, QueueViewWriter
from dra_reports.listings.device_usage import UsagePeriod
from dra_reports.status.namespace_hours import MOST_ENTRIES, VIEWED_DAYS, PastDays
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.device_usage import DailyUsage, DailyUsageEntry, DailyUsageStatus
from dra_scheduling.model.crds.queue_views import QueueViewStatus, ViewedQueue
from dra_scheduling.queues.daily_hours import DAY, ModelSample
from dra_scheduling.wire import read

MARCH, HOUR = seconds_of("2026-03-01T00:00:00Z"), 3600
BY = ("namespace", "day")
VIEW = QueueViewStatus(queues=(ViewedQueue(name=""),))
"""As without Queues, it does not change with the GPUs in use."""


class Site:
    """Two namespaces share a queue, which has borrowed a quarter of what it holds."""

    def __init__(self) -> None:
        self.api, self.now = MemoryApi(), MARCH + 22 * HOUR
        for name in "ab":
            self.api.server.call(
                "POST", "/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
            )

    @asynccontextmanager
    async def leader(self):
        self._days = DailyUsageWriter(self.api, days=400, may_write=lambda: True, record="default")
        self._views = QueueViewWriter(self.api, may_write=lambda: True, record="default", days=self._days)
        self._views.on_leadership(has_taken_over=True)
        async with running(self._days.run()), running(self._views.run()):
            yield

    async def use(self, seconds: float, step: float = 60, **gpus: int) -> list[str]:
        """Return the writes of views in that time."""
        self.api.calls.clear()
        used = {("q", name, "H100"): count * 10**9 for name, count in gpus.items()}
        sample = ModelSample(used, {(one, ""): amount for one, amount in used.items()}, {("q", "H100"): 0.25})
        for _ in range(int(seconds // step)):
            self._days.submit(sample, self.now)
            self._views.submit(dict.fromkeys(gpus, VIEW))
            await asyncio.sleep(step)
            self.now += step
        return [verb for verb, path, _ in self.api.calls if verb != "get" and "queueviews" in path]

    def hours(self, plural: str, namespace: str = "") -> tuple[dict, dict]:
        objects = (read(one) for one in self.api.server.objects(plural).values())
        seen = [one for one in objects if one.metadata.namespace == namespace]
        snapshot = site_of_objects(seen, "--now", time_of(self.now)).snapshot
        snapshot.unseen = frozenset({DailyUsage} if namespace else ())
        period = UsagePeriod(snapshot, date(2026, 3, 1), date(2026, 12, 31))
        return period.hours(BY, bool), period.borrowed_hours(BY, bool)


@on_virtual_clock
async def test_steady_use_costs_no_write_through_midnight_and_a_change_of_leader() -> None:
    site = Site()
    async with site.leader():
        await site.use(HOUR, a=4, b=8)
        assert await site.use(2 * HOUR, a=4, b=8) == []
    async with site.leader():
        assert await site.use(HOUR, a=4, b=8) == []

    days = ("a", "2026-03-01"), ("a", "2026-03-02")
    assert site.hours("queueviews", "a") == (dict.fromkeys(days, 8), dict.fromkeys(days, 2))


@on_virtual_clock
async def test_pods_that_come_and_go_cost_one_write_in_five_minutes_and_the_hours_outlast_them() -> None:
    site, writes = Site(), []
    async with site.leader():
        await site.use(3 * HOUR, a=1, b=1)
        for number in range(180):
            writes += await site.use(10, step=10, a=1 + number % 7, b=1)
        await site.use(HOUR, b=1)
    async with site.leader():
        assert await site.use(HOUR, b=1) == []

    assert 0 < len(writes) <= 1800 / HOURS_SECONDS + 1
    billed = tuple({key: one for key, one in sums.items() if key[0] == "a"} for sums in site.hours("dailyusages"))
    assert (site.hours("queueviews", "a"), len(billed[1])) == (billed, 2)


@on_virtual_clock
async def test_a_new_leader_publishes_stored_days_until_they_are_too_old() -> None:
    site = Site()
    async with site.leader():
        await site.use(HOUR, a=2)
        await site.use(2 * HOUR)
    site.api.server.call("DELETE", "/apis/dra-scheduler.dev/v1alpha1/namespaces/a/queueviews/default")

    async with site.leader():
        assert await site.use(HOUR) == ["create"]
        assert site.hours("queueviews", "a")[0] == {("a", "2026-03-01"): 2}
        site.now += (VIEWED_DAYS - 1) * DAY
        assert await site.use(HOUR) == []
        site.now += DAY
        assert await site.use(HOUR) == ["delete"]


@on_virtual_clock
async def test_the_hours_of_a_deleted_namespace_are_not_written_again_and_again() -> None:
    site, refused = Site(), []

    def refuse(method, path):
        if "/namespaces/a/" in path:
            refused.append(method)
            return MissingError(method, 404)
        return None

    async with site.leader():
        await site.use(HOUR, a=2)
        site.api.before = refuse
        await site.use(HOUR)

    assert refused == ["PUT", "GET", "POST"]


@pytest.mark.parametrize(("models", "days"), [(1, VIEWED_DAYS), (50, MOST_ENTRIES // 50)])
def test_a_view_that_would_be_too_large_says_where_its_days_begin(models, days) -> None:
    past, entries = PastDays(), tuple(DailyUsageEntry("q", "a", str(one), 1.0) for one in range(models))
    for number in range(VIEWED_DAYS):
        past.add(DailyUsageStatus(time_of(MARCH + number * DAY), entries=entries))

    hours = past.hours_of("a", [DailyUsageStatus(time_of(MARCH + VIEWED_DAYS * DAY))])

    assert (len(hours.days), hours.since) == (days + 1, time_of(MARCH + (VIEWED_DAYS - days) * DAY))
