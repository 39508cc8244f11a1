"""The taints of a slice's devices: their own, and those that DeviceTaintRules put on them (KEP-5055)."""

from collections.abc import Iterable
from typing import NamedTuple

from dra_scheduling.basics.unknown_fields import path_of
from dra_scheduling.model.device_faults import DeviceFault
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import DeviceID, PoolKey
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.slices import Device

BLOCKING_EFFECTS = frozenset({"NoSchedule", "NoExecute"})
"""A device with such a taint is for those who tolerate it; other effects, unknown ones too, mean nothing here."""


def is_blocking(fault: DeviceFault) -> bool:
    """Whether it is a taint that keeps new claims off the device."""
    return fault.taint is not None and fault.taint.effect in BLOCKING_EFFECTS


class SliceTaints(NamedTuple):
    """A taint of a device, and the DeviceTaintRule that it comes from; an empty name where the slice says so."""

    taint: Taint
    rule: str = ""

    def __str__(self) -> str:
        return f"{self.taint.text} of DeviceTaintRule {self.rule}" if self.rule else self.taint.text


def blocking_taints(
    pool: PoolKey, devices: Iterable[Device], rules: Iterable[DeviceTaintRule]
) -> dict[int, tuple[SliceTaints, ...]]:
    """Return the NoSchedule and NoExecute taints of the devices that have any, by their number."""
    found = {}
    mine = [rule for rule in rules if may_taint(rule, pool)]
    for number, device in enumerate(devices):
        taints = [SliceTaints(taint) for taint in device.taints]
        if mine:
            id_ = DeviceID(*pool, device.name)
            taints += [SliceTaints(rule.spec.taint, _called(rule)) for rule in mine if _selects(rule, id_)]
        if blocking := tuple(one for one in taints if one.taint.effect in BLOCKING_EFFECTS):
            found[number] = blocking
    return found


def may_taint(rule: DeviceTaintRule, pool: PoolKey) -> bool:
    """Whether the rule may select devices of the pool."""
    selector = rule.spec.device_selector
    return selector is not None and selector.driver in {None, pool.driver} and selector.pool in {None, pool.pool}


def _called(rule: DeviceTaintRule) -> str:
    fields = rule.spec.unknown_fields
    return f"{rule.name}, read without its unknown field {path_of(fields[0])}" if fields else rule.name


def _selects(rule: DeviceTaintRule, device: DeviceID) -> bool:
    selector = rule.spec.device_selector
    return selector is not None and selector.selects(device)
