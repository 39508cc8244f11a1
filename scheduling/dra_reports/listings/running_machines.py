"""A node with what its drivers publish, and whether several of them are one kind of machine."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.requirements import FORMER_NAMES
from dra_scheduling.basics.resources import CPU
from dra_scheduling.devices.product_names import MODEL_ATTRIBUTES
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import CounterSet, Device, DeviceAttribute
from dra_scheduling.nodeclaims.cheapest_offering import ARCHITECTURE, NOTHING, OPERATING_SYSTEM
from dra_scheduling.nodeclaims.initialization import EMPTY, newest_slices, pool_state
from dra_scheduling.nodeclaims.node_slices import NodeSlices
from kube_cel.quantity import Quantity

MEMORY = "memory"
TOLERATED_PERCENT = 5
"""By so much the memory of equal machines, or of equal devices, differs with firmware, kernel and driver."""
MOST_NAMED = 3


class DriverItem(NamedTuple):
    """A device or a counter set, as an InstanceType knows it: without its pool."""

    driver: str
    name: str

    def __str__(self) -> str:
        return f"{self.driver}/{self.name}"


class RunningMachine:
    """A node with its local devices and counter sets. `unsettled` says by driver why these are not known."""

    def __init__(self, node: Node, slices: NodeSlices) -> None:
        self.node, self.name = node, node.name
        labels = node.metadata.labels
        renamed = {FORMER_NAMES[key]: value for key, value in labels.items() if key in FORMER_NAMES}
        self.labels = renamed | {key: value for key, value in labels.items() if key not in FORMER_NAMES}
        self.allocatable = node.status.allocatable or node.status.capacity
        self.capacity = self.allocatable | node.status.capacity
        self.devices: dict[DriverItem, Device] = {}
        self.counter_sets: dict[DriverItem, CounterSet] = {}
        self.unsettled: dict[str, str] = {}
        for driver in slices.drivers(node.name):
            self._read(driver, slices)

    def _read(self, driver: str, slices: NodeSlices) -> None:
        for pool in slices.pools(self.name, driver):
            state = pool_state(pool, slices.features)
            if state is not None and state.reason != EMPTY:
                self.unsettled[driver] = state.message
                continue
            specs = [one.spec for one in newest_slices(pool)]
            devices = {DriverItem(driver, one.name): one for spec in specs for one in spec.devices}
            sets = {DriverItem(driver, one.name): one for spec in specs for one in spec.shared_counters}
            if twice := (devices.keys() & self.devices.keys()) | (sets.keys() & self.counter_sets.keys()):
                self.unsettled[driver] = f"two pools have {min(twice).name}, and an InstanceType has one pool a driver"
            self.devices |= devices
            self.counter_sets |= sets


def type_differences(first: RunningMachine, other: RunningMachine) -> Iterator[str]:
    """Yield why `other` is not the same kind of machine as `first`, each as `has ... instead of ...` or the like."""
    for label in (INSTANCE_TYPE_LABEL, ARCHITECTURE, OPERATING_SYSTEM):
        ours, theirs = first.labels.get(label), other.labels.get(label)
        if ours and theirs and ours != theirs:
            yield f"has {label}={theirs} instead of {ours}"
    for name in sorted(first.capacity.keys() | other.capacity.keys()):
        one, two = first.capacity.get(name, NOTHING), other.capacity.get(name, NOTHING)
        # Disks, pods and huge pages are a matter of configuration.
        is_counted = name == CPU or is_extended_name(name)
        if (is_counted and one != two) or (name == MEMORY and not is_near(one, two)):
            yield f"has {two} {name} instead of {one}"
    yield from name_differences(first.devices, other.devices, "devices")
    yield from name_differences(first.counter_sets, other.counter_sets, "counter sets")
    for key, declared in first.counter_sets.items():
        if other.counter_sets.get(key, declared) != declared:
            yield f"has other counters in {key}"
    for key, device in first.devices.items():
        if key in other.devices:
            yield from (f"has {key} with {one}" for one in _device_differences(device, other.devices[key]))


def name_differences(
    expected: Mapping[DriverItem, object], there: Mapping[DriverItem, object], what: str
) -> Iterator[str]:
    """Yield which of the expected devices or counter sets are missing, and which others are there."""
    missing, further = expected.keys() - there.keys(), there.keys() - expected.keys()
    for verb, names in (("lacks the", missing), ("also has the", further)):
        if names:
            yield f"{verb} {what} {in_short(sorted(map(str, names)), MOST_NAMED)}"


def is_near(one: Quantity, other: Quantity) -> bool:
    """Whether equal hardware may report these two amounts."""
    return abs(one.nano - other.nano) * 100 <= max(one.nano, other.nano) * TOLERATED_PERCENT


def attribute_text(value: DeviceAttribute) -> str:
    """Return the value of an attribute for a sentence, spelt as in a selector."""
    found = next(one for name in value.__struct_fields__ if (one := getattr(value, name)) is not None)
    spelt = "semver({!r})".format if value.version or value.versions else _literal
    return f"[{', '.join(map(spelt, found))}]" if isinstance(found, tuple) else spelt(found)


def _literal(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else repr(value)


def field_differences(expected: Device, there: Device) -> Iterator[str]:
    """Yield the fields in which two devices differ, other than attributes, amounts of capacity and taints."""
    ours, theirs = _fields(expected), _fields(there)
    return (name for name in ours if ours[name] != theirs[name])


def smallest_devices(machines: Sequence[RunningMachine]) -> dict[DriverItem, Device]:
    """Return the devices of equal machines with the least capacities, and with the taints that all of them have."""
    found = {}
    for key, device in machines[0].devices.items():
        copies = [one.devices[key] for one in machines]
        capacity = {
            name: min((one.capacity[name] for one in copies), key=lambda it: it.value) for name in device.capacity
        }
        taints = [[replace(taint, time_added="") for taint in one.taints] for one in copies]
        common = tuple(taint for taint in taints[0] if all(taint in others for others in taints))
        found[key] = replace(device, capacity=capacity, taints=common)
    return found


def _device_differences(expected: Device, there: Device) -> Iterator[str]:
    for name, value in expected.attributes.items():
        found = there.attributes.get(name, value)
        if name.rpartition("/")[2] in MODEL_ATTRIBUTES and found != value:
            yield f"{name} {attribute_text(found)} instead of {attribute_text(value)}"
    if expected.capacity.keys() != there.capacity.keys():
        yield "other capacities"
    for name, amount in expected.capacity.items():
        has = there.capacity.get(name, amount).value
        if not is_near(has, amount.value):
            yield f"{has} {name} instead of {amount.value}"
    yield from (f"other {name}" for name in field_differences(expected, there))


def _fields(device: Device) -> dict[str, object]:
    return {
        "requestPolicy": {name: one.request_policy for name, one in device.capacity.items() if one.request_policy},
        "consumesCounters": {one.counter_set: one for one in device.consumes_counters},
        "allowMultipleAllocations": device.allow_multiple_allocations,
        "bindsToNode": device.binds_to_node,
        "bindingConditions": set(device.binding_conditions),
        "bindingFailureConditions": set(device.binding_failure_conditions),
        "nodeAllocatableResources": device.node_allocatable_resources,
    }
