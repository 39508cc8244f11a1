"""Device hours, summed up from the DeviceUsage of a cluster or of a dump."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from dra_cli.sources.snapshots import Snapshot
from dra_scheduling.model.crds.device_usage import DeviceUsage, DeviceUsageEntry, DeviceUsageStatus

SECONDS_PER_HOUR = 3_600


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
