"""DeviceTaintRules: those that taint no device of the input."""

from collections.abc import Iterable

from dra_cli.commands.check.findings import Remarks, warning
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.slices import ResourceSlice


def rule_remarks(rule: DeviceTaintRule, published: frozenset[DeviceID]) -> Remarks:
    """Yield what is suspicious in a rule, held against the devices of the input."""
    selector = rule.spec.device_selector
    if selector is None:
        yield warning("$.spec.deviceSelector", "taints no device: without a selector a rule selects none")
    elif published and not any(map(selector.selects, published)):
        yield warning("$.spec.deviceSelector", f"selects none of the {len(published)} devices of the input")


def devices_of(slices: Iterable[ResourceSlice]) -> frozenset[DeviceID]:
    """Return every device that a slice of any generation publishes."""
    return frozenset(
        DeviceID(value.spec.driver, value.spec.pool.name, device.name)
        for value in slices
        for device in value.spec.devices
    )
