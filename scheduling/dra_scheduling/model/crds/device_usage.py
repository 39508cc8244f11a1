"""The record of device time by queue and namespace."""

from dra_scheduling.model.base import ClusterScopedObject, Value

RECORD_NAME = "default"
"""The name of the one DeviceUsage."""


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
    """A DeviceUsage (dra-scheduler.dev/v1alpha1). Only the scheduler writes it, and no decision reads it."""

    status: DeviceUsageStatus = DeviceUsageStatus()
