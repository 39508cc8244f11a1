"""Taints, health reports and other slices for the devices of `gpu_worlds`."""

from msgspec.structs import replace

from dra_builders.shorthand import taint
from dra_builders.worlds import taint_rule
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import ContainerStatus, Pod
from dra_scheduling.model.slices import Device, DeviceAttribute, ResourceSlice
from dra_scheduling.wire import read_as

XID = "gpu.nvidia.com/xid"
FATAL = f"{XID}=79:NoSchedule"


def with_taints(value: ResourceSlice, devices: str, written: str = FATAL, time: float = 0.0) -> ResourceSlice:
    """Return the slice in which just these devices have the taint."""
    added = read_as(Taint, taint(written) | ({"timeAdded": time_of(time)} if time else {}))
    tainted = tuple(replace(one, taints=(added,) if one.name in devices.split() else ()) for one in value.spec.devices)
    return replace(value, spec=replace(value.spec, devices=tainted))


def rule_for(name: str = "rule", written: str = FATAL, **selector: str) -> DeviceTaintRule:
    """Return a rule for the devices of a `driver`, `pool` and `device`."""
    return read_as(DeviceTaintRule, taint_rule(name, {"taint": written, **selector}))


def with_health(pod: Pod, resource: str, resource_id: str, health: str = "Unhealthy", message: str = "") -> Pod:
    """Return the pod with a report as kubelet writes it."""
    report = {"name": resource, "resources": [{"resourceID": resource_id, "health": health, "message": message}]}
    status = read_as(ContainerStatus, {"name": "main", "allocatedResourcesStatus": [report]})
    return replace(pod, status=replace(pod.status, container_statuses=(status,)))


def without(value: ResourceSlice, devices: str, **pool: int) -> ResourceSlice:
    """Return the slice without these devices, and with other fields of its pool."""
    kept = tuple(one for one in value.spec.devices if one.name not in devices.split())
    return replace(value, spec=replace(value.spec, devices=kept, pool=replace(value.spec.pool, **pool)))


def with_device(value: ResourceSlice, name: str, **attributes: str) -> ResourceSlice:
    """Return the slice with one more device."""
    added = Device(name=name, attributes={key: DeviceAttribute(string=text) for key, text in attributes.items()})
    return replace(value, spec=replace(value.spec, devices=(*value.spec.devices, added)))
