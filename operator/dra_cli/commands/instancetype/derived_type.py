"""The InstanceType that promises what all of some equal machines have, with notes on what had to be decided.

Capacity and allocatable are the least of the nodes. Declared features, attach limits and device taints are those that
all nodes have. Devices that no node owns are left out.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.commands.instancetype.folded_devices import folded_devices
from dra_cli.commands.instancetype.varying_attributes import varying_attributes
from dra_reports.listings.running_machines import DriverItem, RunningMachine, smallest_devices
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.requirements import HOSTNAME_LABEL, REGION_LABEL, ZONE_LABEL
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.instancetypes import CAPACITY_TYPE_LABEL, INSTANCE_TYPE_LABEL, MOST_CHARACTERS
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.instancetypes import InstanceOffering, InstanceType, InstanceTypeSpec
from dra_scheduling.model.crds.nodeclaims import LabelRequirement
from dra_scheduling.model.slices import Device, DeviceAttribute
from dra_scheduling.model.storage import CSINode
from dra_scheduling.nodeclaims.cheapest_offering import ARCHITECTURE, NOTHING, OPERATING_SYSTEM
from kube_cel.quantity import Quantity

HARDWARE_LABELS = (
    ARCHITECTURE,
    OPERATING_SYSTEM,
    REGION_LABEL,
    *(f"nvidia.com/gpu.{name}" for name in ("product", "family", "count", "memory", "present")),
    "amd.com/gpu.*",
    "cloud.google.com/gke-accelerator",
    "cloud.google.com/gke-tpu-accelerator",
    "cloud.google.com/machine-family",
    "karpenter.azure.com/sku-*",
    "karpenter.k8s.aws/instance-*",
)
"""Labels that follow from the kind of machine. Others may be those of a pool, which the next node need not be in."""
OF_EACH_NODE = (HOSTNAME_LABEL, INSTANCE_TYPE_LABEL, "topology.*/zone", "karpenter.sh/*")
SPOT_LABELS = {
    "cloud.google.com/gke-spot": "true",
    "eks.amazonaws.com/capacityType": "SPOT",
    "kubernetes.azure.com/scalesetpriority": "spot",
}
NO_ZONE = "default"
USUAL_PRICE = Quantity.from_int(1)
MOST_NAMED = 8


class TypeOptions(NamedTuple):
    """What the user adds to the nodes: the object's name, the price, and patterns of more labels to keep."""

    name: str = ""
    price: Quantity | None = None
    labels: Sequence[str] = ()


class DerivedType(NamedTuple):
    """An InstanceType, and sentences for its user."""

    value: InstanceType
    notes: tuple[str, ...]


def derived_type(machines: Sequence[RunningMachine], csi_nodes: Sequence[CSINode], options: TypeOptions) -> DerivedType:
    """Return the type of machines that have no `type_differences`. Of amounts that differ it has the least."""
    label = next(filter(None, (one.labels.get(INSTANCE_TYPE_LABEL) for one in machines)), "")
    name = options.name or _object_name(label or machines[0].name)
    labels, left_out = _labels(machines, (*HARDWARE_LABELS, *options.labels))
    labels |= {INSTANCE_TYPE_LABEL: label} if label not in {"", name} else {}
    capacity = {key: one for key, one in _least([it.capacity for it in machines]).items() if not one.is_zero()}
    allocatable = _least([one.allocatable for one in machines])
    overhead = {key: whole - allocatable.get(key, NOTHING) for key, whole in capacity.items()}
    varying = varying_attributes(machines)
    devices = {key: _without(one, key.driver, varying) for key, one in smallest_devices(machines).items()}
    price = USUAL_PRICE if options.price is None else options.price
    features = [set(one.node.status.declared_features) for one in machines]
    spec = InstanceTypeSpec(
        offerings=tuple(InstanceOffering(zone, price, kind) for zone, kind in sorted(set(map(_offering, machines)))),
        capacity=capacity,
        declared_features=tuple(sorted(set.intersection(*features))),
        requirements=tuple(LabelRequirement(key, "In", (value,)) for key, value in sorted(labels.items())),
        overhead={key: amount for key, amount in overhead.items() if amount > NOTHING},
        devices=folded_devices(devices, machines[0].counter_sets, varying),
        volume_attach_limits=_attach_limits(csi_nodes),
    )
    notes = (
        *_attribute_notes(devices, varying),
        *_caveats(machines, devices, options, left_out),
        *(
            f"--label {pattern} keeps nothing: it names no label that the nodes share and a type can have."
            for pattern in options.labels
            if not any(fnmatchcase(key, pattern) for key in labels)
        ),
    )
    return DerivedType(InstanceType(ObjectMeta(name=name), spec), notes)


def _object_name(text: str) -> str:
    words = re.sub(r"[^a-z0-9.]+", "-", text.lower())[:MOST_CHARACTERS].split(".")
    return ".".join(filter(None, (word.strip("-") for word in words)))


def _labels(machines: Sequence[RunningMachine], wanted: Sequence[str]) -> tuple[dict[str, str], list[str]]:
    """Return the wanted labels that all machines agree on, and the keys of the others that they agree on."""
    common = {
        key: value
        for key, value in machines[0].labels.items()
        if all(one.labels.get(key) == value for one in machines) and not _is_among(key, OF_EACH_NODE)
    }
    kept = {key: value for key, value in common.items() if _is_among(key, wanted)}
    return kept, sorted(common.keys() - kept.keys())


def _is_among(key: str, patterns: Iterable[str]) -> bool:
    return any(fnmatchcase(key, pattern) for pattern in patterns)


def _least(amounts: Sequence[Mapping[str, Quantity]]) -> dict[str, Quantity]:
    return {name: min(one.get(name, NOTHING) for one in amounts) for name in sorted(amounts[0])}


def _offering(machine: RunningMachine) -> tuple[str, str]:
    labels = machine.labels
    is_spot = any(labels.get(key) == value for key, value in SPOT_LABELS.items())
    return labels.get(ZONE_LABEL) or NO_ZONE, labels.get(CAPACITY_TYPE_LABEL) or ("spot" if is_spot else "on-demand")


def _attach_limits(csi_nodes: Sequence[CSINode]) -> dict[str, int]:
    counts = ((one.name, one.allocatable.count) for node in csi_nodes for one in node.spec.drivers)
    # The least of a driver comes last.
    return dict(sorted(((name, count) for name, count in counts if count is not None), key=lambda it: (it[0], -it[1])))


def _without(device: Device, driver: str, names: Mapping[str, object]) -> Device:
    kept = {name: one for name, one in device.attributes.items() if full_name(name, driver) not in names}
    return replace(device, attributes=kept)


def _attribute_notes(devices: Mapping[DriverItem, Device], varying: Mapping[str, Sequence[object]]) -> Iterator[str]:
    values: dict[str, set[DeviceAttribute]] = {}
    for key, device in devices.items():
        for name, one in device.attributes.items():
            values.setdefault(full_name(name, key.driver), set()).add(one)
    by_index = {name for name, own in values.items() if len(own) > 1}
    kinds = {
        "The same on every machine": values.keys() - by_index,
        "The same on every machine, by index": by_index,
        "Only bound together, since machines differ": {name for name, sets in varying.items() if sets},
        "Left out, since they are unique to a machine": {name for name, sets in varying.items() if not sets},
    }
    return (f"{kind}: {', '.join(sorted(names))}" for kind, names in kinds.items() if names)


def _caveats(
    machines: Sequence[RunningMachine], devices: Mapping[DriverItem, Device], options: TypeOptions, left_out: list[str]
) -> Iterator[str]:
    if not devices:
        yield "No DRA devices: if there should be some, their driver has not published, or -f lacks the slices."
    elif len(machines) == 1:
        yield "With one node, what is unique is guessed from names and values. Name more nodes to compare."
    if options.price is None:
        yield f"Nodes do not tell their price: correct the {USUAL_PRICE} in each offering, or use --price."
    if not all(one.labels.get(ZONE_LABEL) for one in machines):
        yield f'A node without a zone is offered in the zone "{NO_ZONE}".'
    if left_out:
        yield f"Labels left out, which --label would keep: {in_short(left_out, MOST_NAMED)}"
    if tainted := [str(key) for key, one in devices.items() if one.taints]:
        yield f"Remove the taints that only tell of a passing state: {in_short(tainted, MOST_NAMED)}"
    if any(one.node_allocatable_resource_mappings for one in devices.values()):
        yield "nodeAllocatableResourceMappings are left out: write them as nodeAllocatableResources."
