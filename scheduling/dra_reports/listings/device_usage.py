"""Device hours, summed up from the DeviceUsage or the DailyUsages of a cluster or of a dump."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from datetime import date
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.text.blocks import some_of, span_text
from dra_reports.text.kind_words import bare_name
from dra_reports.text.near_names import unknown_name
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.device_measure import DeviceMeasure
from dra_scheduling.model.crds.device_usage import (
    RECORD_NAME,
    DailyUsage,
    DailyUsageEntry,
    DailyUsageStatus,
    DeviceUsage,
    DeviceUsageEntry,
    DeviceUsageStatus,
)
from dra_scheduling.model.crds.queue_views import QueueView, ViewedHours
from dra_scheduling.queues.daily_hours import DAY, LONG_GAP_SECONDS, counted_on, date_of, record_and_date
from dra_scheduling.queues.device_hours import OTHERS
from dra_scheduling.queues.product_models import models_by_product

SECONDS_PER_HOUR = 3_600
EntryTest = Callable[[DailyUsageEntry], bool]


class DeviceHours(NamedTuple):
    """A sum of entries that agree in `names`, and the `devices` that they held last."""

    names: tuple[str, ...]
    hours: float
    devices: float


def recorded_usage(snapshot: Snapshot) -> DeviceUsageStatus:
    """Return the scheduler's record, or those of all shards as one; an empty one if there is none."""
    own = snapshot.shard and snapshot.shard.scope.shard.record_name
    found = [one.status for one in snapshot.of(DeviceUsage) if own in {None, one.metadata.name}]
    return DeviceUsageStatus(
        since=min(filter(None, (one.since for one in found)), default=""),
        until=max((one.until for one in found), default=""),
        entries=tuple(entry for one in found for entry in one.entries),
    )


def summed_hours(entries: Iterable[DeviceUsageEntry], grouping: Sequence[str]) -> list[DeviceHours]:
    """Return the sums by these fields of the entries, sorted."""
    sums: dict[tuple[str, ...], tuple[float, float]] = {}
    for one in entries:
        names = tuple(getattr(one, field) for field in grouping)
        seconds, devices = sums.get(names, (0.0, 0.0))
        sums[names] = seconds + one.device_seconds, devices + one.devices
    return [
        DeviceHours(names, round(seconds / SECONDS_PER_HOUR, 6), round(devices, 6))
        for names, (seconds, devices) in sorted(sums.items())
    ]


def parts_of_gpu(snapshot: Snapshot) -> set[str]:
    """Return the device resources of today's Queues whose devices all count as `gpu` too, such as models."""
    cluster = snapshot.cluster
    gpu, *others = DeviceMeasure((cluster.charges.gpu, *cluster.queues.device_resources.values())).resources
    return {
        one.name
        for one in others
        if all(map(gpu.lists_class, one.device_classes)) and all(map(gpu.lists, one.resource_names))
    }


def subtree_filter(snapshot: Snapshot, name: str | None, recorded: Iterable[str]) -> Callable[[str], bool]:
    """Return whether a queue is the named one or below it today. A deleted one can be named if it is `recorded`."""
    if not name:
        return lambda _queue: True
    top, tree = bare_name(name, "Queue"), snapshot.cluster.queues
    if top not in (known := {*tree.objects, *recorded}):
        raise unknown_name("Queue", top, known)
    return lambda queue: top in tree.attached.get(queue, (queue,))


def hours_of(sums: Mapping[tuple[str, ...], float]) -> dict[tuple[str, ...], float]:
    """Return sums of seconds in hours, sorted and without the empty ones."""
    return {names: round(seconds / SECONDS_PER_HOUR, 6) for names, seconds in sorted(sums.items()) if seconds}


def today_of(snapshot: Snapshot) -> date:
    """Return the present day in UTC."""
    return date.fromisoformat(date_of(_present(snapshot)))


def _present(snapshot: Snapshot) -> float:
    # The time of a backup is that of its youngest object, whose status is later.
    ends = [seconds_of(one.status.until) - 1 for one in snapshot.by_key(DailyUsage).values()]
    return max([seconds_of(snapshot.now), *([] if snapshot.is_time_given else ends)])


class UsagePeriod:
    """The days from `first` through `last`. `records` has all stored days of each shard, also those outside.

    For a user who may not read those, it has the days in the QueueViews, counted on until now.
    """

    def __init__(self, snapshot: Snapshot, first: date, last: date) -> None:
        self._first, self._last, self._now = str(first), str(last), _present(snapshot)
        self.records: dict[str, dict[str, DailyUsageStatus]] = {}
        own = snapshot.shard and snapshot.shard.scope.shard.record_name
        for one in snapshot.of(DailyUsage):
            record, day = record_and_date(one.metadata.name)
            if record and own in {None, record}:
                self.records.setdefault(record, {})[day] = one.status
        self._viewed: dict[str, list[ViewedHours]] = {}
        for view in snapshot.of(QueueView) if DailyUsage in snapshot.unseen else ():
            if (hours := view.status.hours) and hours.days and own in {None, view.key.name}:
                self._add_view(view.key.name, view.key.namespace, hours)

    def _add_view(self, record: str, namespace: str, hours: ViewedHours) -> None:
        self._viewed.setdefault(record, []).append(hours)
        days = self.records.setdefault(record, {})
        for one in (*hours.days[:-1], *counted_on(hours.days[-1], self._now)):
            before = days.get(day := date_of(seconds_of(one.since)), replace(one, entries=()))
            entries = (*before.entries, *(replace(entry, namespace=namespace) for entry in one.entries))
            days[day] = replace(before, entries=entries, is_split=before.is_split and one.is_split)

    def hours(self, by: Sequence[str], is_wanted: EntryTest) -> dict[tuple[str, ...], float]:
        """Return the sums by `day` and by fields of the entries, sorted."""
        sums = defaultdict[tuple[str, ...], float](float)
        for names, _, one in self._entries(by, is_wanted):
            sums[names] += one.device_seconds
        return hours_of(sums)

    def borrowed_hours(self, by: Sequence[str], is_wanted: EntryTest) -> dict[tuple[str, ...], float]:
        """Return the borrowed part of those `hours` for all of whose days it is known."""
        sums, unknown = defaultdict[tuple[str, ...], float](float), set[tuple[str, ...]]()
        for names, status, one in self._entries(by, is_wanted):
            sums[names] += one.borrowed_seconds
            if one.device_seconds and not status.is_split:
                unknown.add(names)
        return {names: round(one / SECONDS_PER_HOUR, 6) for names, one in sums.items() if names not in unknown}

    def unsplit_days(self) -> list[str]:
        """Return the days with hours of which it is not known how many were borrowed."""
        every = (one for days in self.records.values() for one in self._within(days).items())
        return sorted({day for day, status in every if status.entries and not status.is_split})

    def notes(self) -> Iterator[str]:
        """Yield a sentence for each way in which the hours may be incomplete."""
        for record, days in self.records.items():
            shard = "" if self.records.keys() == {RECORD_NAME} else f"Shard {record.removeprefix('shard-')}: "
            of_extent = self._notes_on_views(views) if (views := self._viewed.get(record)) else self._notes_on(days)
            yield from (shard + one for one in (*of_extent, *self._notes_on_gaps(days)))

    def _entries(
        self, by: Sequence[str], is_wanted: EntryTest
    ) -> Iterator[tuple[tuple[str, ...], DailyUsageStatus, DailyUsageEntry]]:
        within = [one for days in self.records.values() for one in self._within(days).items()]
        models = models_by_product(one for _, status in within for one in status.products)
        for day, status in within:
            for one in filter(is_wanted, status.entries):
                own = {"day": day, "model": models.get(one.model, one.model)}
                yield tuple(own[field] if field in own else getattr(one, field) for field in by), status, one

    def _notes_on_views(self, views: Sequence[ViewedHours]) -> Iterator[str]:
        if (since := max(one.since for one in views)) > f"{self._first}T00:00:00Z":
            yield f"The hours that you can see begin at {since}."
        ends = [one.days[-1].until for one in views if any(entry.devices for entry in one.days[-1].entries)]
        if ends and date_of(seconds_of(min(ends))) <= self._last:
            yield f"The GPUs that were in use at {min(ends)} count until now. A change shows within five minutes."

    def _within(self, days: Mapping[str, DailyUsageStatus]) -> dict[str, DailyUsageStatus]:
        return {day: status for day, status in days.items() if self._first <= day <= self._last}

    def _notes_on(self, days: Mapping[str, DailyUsageStatus]) -> Iterator[str]:
        start, end = seconds_of(f"{self._first}T00:00:00Z"), seconds_of(f"{self._last}T00:00:00Z") + DAY
        since, until = seconds_of(days[min(days)].since), seconds_of(days[max(days)].until)
        if since > start:
            yield f"The records begin at {time_of(since)}. Earlier hours were not counted, or are no longer kept."
        if until < min(end, self._now - LONG_GAP_SECONDS):
            yield f"Counting stopped at {time_of(until)}. Check that the scheduler runs, and DRA_USAGE_DAYS is not 0."
        elif until < end:
            yield f"The period is counted until {time_of(until)} so far."
        expected = map(date_of, range(int(max(start, since)) // DAY * DAY, int(min(end, until)), DAY))
        if missing := [day for day in expected if day not in days]:
            yield f"There is no record of {some_of(missing)}."

    def _notes_on_gaps(self, days: Mapping[str, DailyUsageStatus]) -> Iterator[str]:
        within = self._within(days)
        if gaps := {day: one.gap_seconds for day, one in within.items() if one.gap_seconds}:
            when = f"for {span_text(sum(gaps.values()))} on {some_of([*gaps])}"
            yield f"Counting was interrupted {when}. That time counts only for pods that ran through it."
        if full := [day for day, status in within.items() if any(one.namespace == OTHERS for one in status.entries)]:
            yield f"The smallest rows of {some_of(full)} are merged into {OTHERS}."
