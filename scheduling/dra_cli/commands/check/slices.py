"""One ResourceSlice: amounts that make no sense, although the API server may store them."""

from dra_cli.commands.check.findings import Remarks, error
from dra_scheduling.devices.consumable_capacity import portion
from dra_scheduling.model.slices import Device, ResourceSlice
from kube_cel.quantity import Quantity


def slice_remarks(value: ResourceSlice) -> Remarks:
    """Yield what is wrong in one slice, whatever else its pool has."""
    spec = value.spec
    for number, defined in enumerate(spec.shared_counters):
        for name, counter in defined.counters.items():
            yield from _negative(counter.value, f'$.spec.sharedCounters[{number}].counters["{name}"].value')
    for number, device in enumerate(spec.devices):
        yield from _device_remarks(device, spec.driver, f"$.spec.devices[{number}]")


def _device_remarks(device: Device, driver: str, path: str) -> Remarks:
    for name, capacity in device.capacity.items():
        here = f'{path}.capacity["{name}"]'
        yield from _negative(capacity.value, f"{here}.value")
        if capacity.request_policy is not None and capacity.request_policy.valid_range is not None:
            yield from _negative(capacity.request_policy.valid_range.min, f"{here}.requestPolicy.validRange.min")
    for number, consumption in enumerate(device.consumes_counters):
        for name, counter in consumption.counters.items():
            yield from _negative(counter.value, f'{path}.consumesCounters[{number}].counters["{name}"].value')
    if device.allow_multiple_allocations and portion(device, driver, ()) is None:
        yield error(f"{path}.capacity", "expected room for a request that names no amounts, and there is none")


def _negative(value: Quantity, path: str) -> Remarks:
    if value.nano < 0:
        yield error(path, f"expected no negative amount, got {value}")
