"""The records of device time by queue and namespace: the running total, and that of each day."""

import msgspec

from dra_scheduling.model.base import ClusterScopedObject, Value

RECORD_NAME = "default"
"""The name of the one DeviceUsage."""
REMAINDER_SINCE = "dra-scheduler.dev/remainder-since"
"""On a DeviceUsage: since when work without a written quota can be reclaimed (RFC 3339). Older pods cannot."""
EARLIER_GPU = "dra-scheduler.dev/earlier-gpu"
"""On a DeviceUsage: the earlier values of `DRA_GPU` by the time until which each held, as a JSON object."""
LAST_RESORT_SINCE = "dra-scheduler.dev/last-resort-since"
"""On a DeviceUsage: when `DRA_BUDGETS=respect` ended (RFC 3339). Jobs that waited by then still respect budgets."""


def earlier_gpu(annotations: dict[str, str]) -> dict[str, str]:
    """Return what `EARLIER_GPU` says; nothing if it cannot be read."""
    try:
        return msgspec.json.decode(annotations.get(EARLIER_GPU, "{}"), type=dict[str, str])
    except msgspec.DecodeError:
        return {}


class DeviceUsageEntry(Value, frozen=True):
    """The time that a namespace has held a device resource through a queue, and the `devices` that it held last."""

    queue: str = ""
    namespace: str = ""
    resource: str = ""
    device_seconds: float = 0.0
    devices: float = 0.0


class DeviceUsageStatus(Value, frozen=True):
    """The totals between two times (RFC 3339)."""

    since: str = ""
    until: str = ""
    entries: tuple[DeviceUsageEntry, ...] = ()


class DeviceUsage(ClusterScopedObject, frozen=True):
    """A DeviceUsage (dra-scheduler.dev/v1alpha1). Only the scheduler writes it. No decision reads its status."""

    status: DeviceUsageStatus = DeviceUsageStatus()


class DailyUsageEntry(Value, frozen=True):
    """The time that a namespace has held GPUs of a model through a queue, and the `devices` that it held last."""

    queue: str = ""
    namespace: str = ""
    model: str = ""
    device_seconds: float = 0.0
    devices: float = 0.0
    borrowed_seconds: float = 0.0
    borrowed_devices: float = 0.0
    """The parts of the two that were above the queue's quota."""


class ProductModels(Value, frozen=True):
    """The names under which GPUs of a product have counted, and the models that they were `outside` of."""

    name: str = ""
    counted_as: tuple[str, ...] = ()
    outside: tuple[str, ...] = ()


class DailyUsageStatus(Value, frozen=True):
    """The totals between two times of one day (UTC). For `gap_seconds` of it nobody counted."""

    since: str = ""
    until: str = ""
    entries: tuple[DailyUsageEntry, ...] = ()
    gap_seconds: int = 0
    is_split: bool = False
    """Whether the borrowed time is known for all of the day."""
    products: tuple[ProductModels, ...] = ()
    """Those that were in use while Queues defined models."""


class DailyUsage(ClusterScopedObject, frozen=True):
    """A DailyUsage (dra-scheduler.dev/v1alpha1), named after its DeviceUsage and its day: `default.2026-03-01`."""

    status: DailyUsageStatus = DailyUsageStatus()
