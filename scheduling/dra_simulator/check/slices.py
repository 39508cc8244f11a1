"""One ResourceSlice: limits of the API, names that the API server refuses, amounts that make no sense."""

from dra_scheduling.devices.consumable_capacity import portion
from dra_scheduling.instancetypes.binding_conditions import check_binding_conditions
from dra_scheduling.instancetypes.consumable_capacity import check_policies
from dra_scheduling.instancetypes.device_checks import is_qualified_name
from dra_scheduling.instancetypes.instance_type_faults import Findings
from dra_scheduling.instancetypes.slice_templates import most_in_a_slice
from dra_scheduling.model.node_selectors import NodeSelector
from dra_scheduling.model.slices import Device, ResourceSlice
from dra_scheduling.wire import write
from dra_simulator.api_validation.slice_fields import SLICE_SPEC
from dra_simulator.check.findings import Remarks, error
from kube_cel.quantity import Quantity


def slice_remarks(value: ResourceSlice) -> Remarks:
    """Yield what is wrong in one slice, whatever else its pool has."""
    spec = value.spec
    yield from (error(*fault) for fault in SLICE_SPEC(write(value)["spec"], "$.spec"))
    most = most_in_a_slice(spec.devices)
    if len(spec.devices) > most:
        yield error("$.spec.devices", f"expected at most {most} devices in a slice, got {len(spec.devices)}")
    if spec.devices and spec.shared_counters:
        yield error("$.spec.sharedCounters", "expected devices or shared counters in a slice, got both")
    yield from _one_term(spec.node_selector, "$.spec")
    for number, defined in enumerate(spec.shared_counters):
        for name, counter in defined.counters.items():
            yield from _negative(counter.value, f'$.spec.sharedCounters[{number}].counters["{name}"].value')
    for number, device in enumerate(spec.devices):
        yield from _device_remarks(device, spec.driver, f"$.spec.devices[{number}]")


def _device_remarks(device: Device, driver: str, path: str) -> Remarks:
    yield from _one_term(device.node_selector, path)
    yield from _as_for_instance_types(device, path)
    for field, names in (("attributes", device.attributes), ("capacity", device.capacity)):
        for name in names:
            if not is_qualified_name(name):
                yield error(f"{path}.{field}", f"expected a C identifier, with or without a domain, got {name}")
    for name, capacity in device.capacity.items():
        here = f'{path}.capacity["{name}"]'
        yield from _negative(capacity.value, f"{here}.value")
        if capacity.request_policy is not None and not device.allow_multiple_allocations:
            yield error(f"{here}.requestPolicy", "expected none without allowMultipleAllocations")
        if capacity.request_policy is not None and capacity.request_policy.valid_range is not None:
            yield from _negative(capacity.request_policy.valid_range.min, f"{here}.requestPolicy.validRange.min")
    for number, consumption in enumerate(device.consumes_counters):
        for name, counter in consumption.counters.items():
            yield from _negative(counter.value, f'{path}.consumesCounters[{number}].counters["{name}"].value')
    if device.allow_multiple_allocations and portion(device, driver, ()) is None:
        yield error(f"{path}.capacity", "expected room for a request that names no amounts, and there is none")


def _one_term(selector: NodeSelector | None, path: str) -> Remarks:
    if selector is not None and len(selector.node_selector_terms) != 1:
        terms = len(selector.node_selector_terms)
        yield error(f"{path}.nodeSelector.nodeSelectorTerms", f"expected exactly one term, got {terms}")


def _as_for_instance_types(device: Device, path: str) -> Remarks:
    findings = Findings()
    check_policies(device.capacity, f"{path}.capacity", findings)
    check_binding_conditions(device, path, findings)
    return (error(fault.path, fault.message) for fault in findings.faults)


def _negative(value: Quantity, path: str) -> Remarks:
    if value.nano < 0:
        yield error(path, f"expected no negative amount, got {value}")
