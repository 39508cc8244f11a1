"""Where running nodes are not what their InstanceTypes promise, so that plans for more of them would be wrong."""

from collections.abc import Iterator, Mapping

from dra_cli.commands.check.findings import Remarks, warning
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_reports.listings import running_machines
from dra_reports.listings.running_machines import MEMORY, DriverItem, RunningMachine, attribute_text, is_near
from dra_reports.text.blocks import counted
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.requirements import ZONE_LABEL
from dra_scheduling.basics.resources import CPU
from dra_scheduling.devices.attributes import values_of
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.devices.product_names import is_admin_device
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, INSTANCE_TYPE_LABEL, Expanded
from dra_scheduling.instancetypes.device_groups import counter_sets_of, devices_of
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import Device, ResourceSlice
from dra_scheduling.nodeclaims.cheapest_offering import NOTHING
from dra_scheduling.nodeclaims.node_slices import NodeSlices
from dra_scheduling.provisioning.hosts.refusals import values_text

Mismatches = Iterator[tuple[str, str]]
"""Paths in an InstanceType, each with what a node does instead."""


class ProducedNodes:
    """The initialized nodes of an input by type: the one that their NodeClaim was launched as, or else their label."""

    def __init__(self, manifests: LoadedManifests, features: Features) -> None:
        self._slices = NodeSlices(features)
        self._nodes: dict[str, list[tuple[Node, NodeClaim | None]]] = {}
        slices = manifests.of(ResourceSlice)
        self._has_slices = bool(slices)
        if not manifests.of(InstanceType):
            return
        for value in slices:
            self._slices.apply(value)
        claims = {one.status.node_name: one for one in manifests.of(NodeClaim)}
        for node in manifests.of(Node):
            claim = claims.get(node.name)
            labels = node.metadata.labels | (claim.metadata.labels if claim else {})
            if not (node.is_being_set_up or node.metadata.is_deleting):
                self._nodes.setdefault(labels.get(INSTANCE_TYPE_LABEL, ""), []).append((node, claim))

    def remarks(self, value: InstanceType, expanded: Expanded) -> Remarks:
        """Yield one warning for each field that nodes contradict, in the words of the first."""
        found: dict[str, dict[str, str]] = {}
        for node, claim in self._nodes.get(value.instance_type, ()):
            if claim is not None and not value.belongs_to(claim.spec.node_class_ref.name):
                continue
            machine = RunningMachine(node, self._slices)
            # An input without any slice says nothing of devices.
            of_devices = _of_devices(value, expanded, machine) if self._has_slices else ()
            for path, text in (*_of_labels(expanded, machine, claim), *_of_resources(expanded, machine), *of_devices):
                found.setdefault(path, {}).setdefault(node.name, text)
        for path, texts in found.items():
            first = min(texts)
            more = f" (and {counted(len(texts) - 1, 'more node')})" if len(texts) > 1 else ""
            yield warning(path, f"node {first} {texts[first]}{more}")


def _of_labels(expanded: Expanded, machine: RunningMachine, claim: NodeClaim | None) -> Mismatches:
    for key, wanted in expanded.requirements.by_key.items():
        has = machine.labels.get(key)
        if key not in {ZONE_LABEL, CAPACITY_TYPE_LABEL} and has is not None and not wanted.has(has):
            yield "$.spec.requirements", f"has {key}={has} instead of {values_text(wanted)}"
    zone, launched = machine.labels.get(ZONE_LABEL), claim.metadata.labels.get(ZONE_LABEL) if claim else None
    if zone and launched and zone != launched:
        yield "$.spec.offerings", f"was launched for {launched} and is in {zone}"
    if lacking := sorted(set(expanded.declared_features).difference(machine.node.status.declared_features)):
        yield "$.spec.declaredFeatures", f"does not declare {', '.join(lacking)}"


def _of_resources(expanded: Expanded, machine: RunningMachine) -> Mismatches:
    for name in sorted(expanded.offered.keys() | machine.allocatable.keys()) if machine.allocatable else ():
        promised, has = expanded.offered.get(name, NOTHING), machine.allocatable.get(name)
        if has is None and name == "pods":
            continue
        has = has or NOTHING
        # Too little leaves pods without the node that was made for them; much more wastes machines.
        is_wasteful = (name in {CPU, MEMORY} or is_extended_name(name)) and not is_near(has, promised)
        if has < promised or is_wasteful:
            yield f'$.spec.capacity["{name}"]', f"has {has} allocatable, capacity less overhead is {promised}"


def _of_devices(value: InstanceType, expanded: Expanded, machine: RunningMachine) -> Mismatches:
    promised: dict[DriverItem, Device] = {}
    for number, group in enumerate(value.spec.devices.groups):
        path = f"$.spec.devices.groups[{number}]"
        own = {DriverItem(group.driver, it.name): it for it in devices_of(group)}
        promised |= own
        there = {key: machine.devices[key] for key in own if key in machine.devices}
        if group.driver not in machine.unsettled:
            yield from ((path, text) for text in running_machines.name_differences(own, there, "devices"))
        for key, device in there.items():
            by_index = group.attributes_by_index
            yield from ((f"{path}.{field}", text) for field, text in _of_device(key, own[key], device, by_index))
    others = {key: one for key, one in machine.devices.items() if key not in promised and not is_admin_device(one)}
    yield from (("$.spec.devices", text) for text in running_machines.name_differences({}, others, "devices"))
    yield from _of_counters(value, machine)
    yield from _of_bindings(expanded, machine)


def _of_device(key: DriverItem, promised: Device, there: Device, by_index: Mapping[str, object]) -> Mismatches:
    attributes = {full_name(name, key.driver): one for name, one in there.attributes.items()}
    for name, wanted in promised.attributes.items():
        has = attributes.get(full_name(name, key.driver))
        if has != wanted:
            field = "attributesByIndex" if name in by_index else "attributes"
            text = "without it" if has is None else f"with {attribute_text(has)} instead of {attribute_text(wanted)}"
            yield f'{field}["{name}"]', f"has {key} {text}"
    capacity = {full_name(name, key.driver): one.value for name, one in there.capacity.items()}
    for name, one in promised.capacity.items():
        amount = capacity.get(full_name(name, key.driver), NOTHING)
        if amount < one.value or not is_near(amount, one.value):
            yield f'capacity["{name}"]', f"has {key} with {amount} instead of {one.value}"
    for name in running_machines.field_differences(promised, there):
        yield "capacity" if name == "requestPolicy" else name, f"has {key} with other {name}"


def _of_counters(value: InstanceType, machine: RunningMachine) -> Mismatches:
    for number, declared in enumerate(value.spec.devices.shared_counters):
        for promised in counter_sets_of(declared) if declared.driver not in machine.unsettled else ():
            key = DriverItem(declared.driver, promised.name)
            if (has := machine.counter_sets.get(key)) != promised:
                text = f"lacks the counter set {key}" if has is None else f"has other counters in {key}"
                yield f"$.spec.devices.sharedCounters[{number}]", text


def _of_bindings(expanded: Expanded, machine: RunningMachine) -> Mismatches:
    for bound in expanded.devices.bound:
        keys = sorted({DriverItem(one.driver, one.device) for one in bound.devices} & machine.devices.keys())
        values = [set(values_of(machine.devices[key], key.driver, bound.attribute)) for key in keys]
        if values and not set.intersection(*values):
            other = next((key for key, own in zip(keys[1:], values[1:], strict=True) if not own & values[0]), keys[-1])
            yield "$.spec.devices.bindings", f"has {keys[0]} and {other} without a common {bound.attribute}"
