"""Limits and names of a ResourceSlice (pkg/apis/resource/validation of Kubernetes)."""

from dra_cli.manifests.api_validation import validators as valid
from dra_cli.manifests.api_validation.validators import Faults, Json, all_of, at, at_most, one_of, required
from dra_scheduling.instancetypes.device_checks import (
    MOST_NAMED_VALUES,
    MOST_TEXT,
    check_binding_conditions,
    check_policies,
    is_qualified_name,
)
from dra_scheduling.instancetypes.faults import Findings
from dra_scheduling.instancetypes.slice_templates import MOST_COUNTER_SETS, most_in_a_slice
from dra_scheduling.model.slices import Device, ResourceSlice
from dra_scheduling.wire import WireFault, write

MOST_ATTRIBUTE_VALUES = 48
MOST_COUNTERS = 32
MOST_CONSUMPTIONS = 2
MOST_COMPATIBILITY_GROUPS = 2
MOST_TAINTS = 16
MOST_VALID_VALUES = 10
PREPARE, UNPREPARE = "NodePrepareResources", "NodeUnprepareResources"
NODE_FIELDS = ("nodeName", "nodeSelector", "allNodes")


def slice_faults(value: ResourceSlice) -> Faults:
    """Yield what the API server refuses of a slice."""
    spec = value.spec
    yield from _SLICE_SPEC(write(value)["spec"], "$.spec")
    yield from at_most(most_in_a_slice(spec.devices), "devices in a slice")(spec.devices, "$.spec.devices")
    if spec.devices and spec.shared_counters:
        yield WireFault("$.spec.sharedCounters", "expected devices or shared counters in a slice, got both")
    for number, device in enumerate(spec.devices):
        yield from _device_faults(device, f"$.spec.devices[{number}]")


def _device_faults(device: Device, path: str) -> Faults:
    findings = Findings()
    check_policies(device.capacity, f"{path}.capacity", findings)
    check_binding_conditions(device, path, findings)
    yield from (WireFault(fault.path, fault.message) for fault in findings.faults)
    for field, names in (("attributes", device.attributes), ("capacity", device.capacity)):
        for name in names:
            if not is_qualified_name(name):
                yield WireFault(f"{path}.{field}", f"expected a C identifier, with or without a domain, got {name}")
    for name, capacity in device.capacity.items():
        if capacity.request_policy is not None and not device.allow_multiple_allocations:
            here = f'{path}.capacity["{name}"].requestPolicy'
            yield WireFault(here, "expected none without allowMultipleAllocations")


def _one_term(selector: Json, path: str) -> Faults:
    terms = len(selector.get("nodeSelectorTerms", ()))
    if terms != 1:
        yield WireFault(f"{path}.nodeSelectorTerms", f"expected exactly one term, got {terms}")


def _named_values(device: Json) -> int:
    return len(device.get("attributes", ())) + len(device.get("capacity", ()))


def _attribute_values(attributes: Json) -> int:
    values = (value for attribute in attributes.values() for value in attribute.values())
    return sum(len(value) if isinstance(value, list | tuple) else 1 for value in values)


def _no_empty_list(attribute: Json, path: str) -> Faults:
    if any(value in ([], ()) for value in attribute.values()):
        yield WireFault(path, "expected at least one value in a list")


def _pool_name(name: Json, path: str) -> Faults:
    for part in name.split("/"):
        yield from valid.OBJECT_NAME(part, path)


def _node_selection(spec: Json, path: str) -> Faults:
    count, words = (1, "exactly one of {} with") if spec.get("perDeviceNodeSelection") else (0, "none of {} without")
    for number, device in enumerate(spec.get("devices", ())):
        if sum(field in device for field in NODE_FIELDS) != count:
            problem = f"expected {words.format(', '.join(NODE_FIELDS))} perDeviceNodeSelection"
            yield WireFault(f"{path}.devices[{number}]", problem)


def _partition_types(spec: Json, path: str) -> Faults:
    name = spec.get("partitionTypeAttribute")
    if not name:
        return
    partitions = {number: one for number, one in enumerate(spec.get("devices") or ()) if one.get("consumesCounters")}
    if "/" not in name or not partitions:
        problem = "expected an attribute name with a domain, in a slice whose devices consume counters"
        yield WireFault(f"{path}.partitionTypeAttribute", problem)
        return
    for number, device in partitions.items():
        attributes = device.get("attributes") or {}
        if "string" not in (attributes.get(name) or attributes.get(name.removeprefix(f"{spec['driver']}/")) or {}):
            problem = "expected a string, because partitionTypeAttribute names it"
            yield WireFault(f'{path}.devices[{number}].attributes["{name}"]', problem)


def _skips_both(operations: Json, path: str) -> Faults:
    if PREPARE in operations and UNPREPARE not in operations and "*" not in operations:
        yield WireFault(path, f"expected {UNPREPARE} to be skipped together with {PREPARE}")


_SHORT = at_most(MOST_TEXT, "bytes", lambda value: len(value.encode()))
_COUNTERS = required("counters", at_most(MOST_COUNTERS), valid.keys(valid.DNS_LABEL))
_NODES = all_of(
    at("nodeName", valid.OBJECT_NAME),
    at("nodeSelector", _one_term, at("nodeSelectorTerms.*", valid.NODE_SELECTOR_TERM)),
)
_TAINT = all_of(
    required("key", valid.LABEL_KEY), at("value", valid.LABEL_VALUE), required("effect", valid.DEVICE_EFFECT)
)
_DEVICE = all_of(
    at("name", valid.DNS_LABEL),
    at_most(MOST_NAMED_VALUES, "attributes and capacities", _named_values),
    at("attributes", at_most(MOST_ATTRIBUTE_VALUES, "values", _attribute_values)),
    at("attributes.*", _no_empty_list, *(at(one, _SHORT) for one in ("string", "version", "strings.*", "versions.*"))),
    at("capacity.*.requestPolicy.validValues", at_most(MOST_VALID_VALUES)),
    at("taints", at_most(MOST_TAINTS)),
    at("taints.*", _TAINT),
    at("consumesCounters", at_most(MOST_CONSUMPTIONS), valid.unique("*.counterSet")),
    at("consumesCounters.*", required("counterSet", valid.DNS_LABEL), _COUNTERS),
    at("consumesCounters.*.compatibilityGroups", at_most(MOST_COMPATIBILITY_GROUPS)),
    _NODES,
)
_SLICE_SPEC = all_of(
    at("driver", valid.DRIVER),
    at("pool", at("name", _pool_name), at("generation", valid.text(str.isdigit, "0 or more"))),
    _NODES,
    _node_selection,
    _partition_types,
    at("skipNodeOperations", _skips_both, at("*", one_of(PREPARE, UNPREPARE, "*"))),
    at("sharedCounters", at_most(MOST_COUNTER_SETS), at("*", required("name", valid.DNS_LABEL), _COUNTERS)),
    at("devices.*", _DEVICE),
)
