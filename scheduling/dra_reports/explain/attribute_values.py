"""The values that devices and nodes do have, for a selector that asks for one that none has."""

from collections import Counter
from collections.abc import Iterator, Sequence

from dra_reports.explain.node_rows import NodeGroup
from dra_reports.listings.running_machines import attribute_text
from dra_scheduling.allocation.claims.validation import class_selector_texts
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.short_texts import shortened
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.devices.device_criteria import SelectorText, device_criteria, selection
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceAttribute, DeviceCapacity

MOST_ATTRIBUTES, MOST_VALUES, LONGEST_VALUE = 3, 8, 80
_FIELDS = ("attributes", "capacity")


def label_values(cluster: Cluster, key: str) -> list[str]:
    """Return the values that nodes have for a label."""
    return sorted({value for one in cluster.nodes.values() if (value := one.node.metadata.labels.get(key)) is not None})


def existing_labels(cluster: Cluster, pod: Pod) -> str:
    """Return a sentence on the first label of which the pod requires a value that no node has, else nothing."""
    required = pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    rules = (one for term in (required.node_selector_terms if required else ()) for one in term.match_expressions)
    asked = [(one.key, one.values) for one in rules if one.operator == "In"]
    for key, wanted in (*((key, (value,)) for key, value in pod.spec.node_selector.items()), *asked):
        if (values := label_values(cluster, key)) and set(wanted).isdisjoint(values):
            return f"Nodes have {key} {in_short(values, MOST_VALUES)}"
    return ""


def existing_values(cluster: Cluster, groups: Sequence[NodeGroup]) -> str:
    """Return a sentence on the values that the first selector without any device reads, else nothing."""
    counts = [one for group in groups for one in group.view.requests]
    matched = {(count.device_class, one.expression) for count in counts for one in count.selectors if one.left}
    for asked in dict.fromkeys((count.device_class, one.expression) for count in counts for one in count.selectors):
        if asked not in matched and (texts := list(_values_read(cluster, *asked))):
            return f"Devices of class {asked[0]} have {'; '.join(texts[:MOST_ATTRIBUTES])}"
    return ""


def _values_read(cluster: Cluster, device_class: str, expression: str) -> Iterator[str]:
    """Yield each name with its values, the most common first; nothing if the selector alone finds a device."""
    of_class = class_selector_texts(cluster.classes.classes[device_class])
    every, own = (device_criteria(selection(one)) for one in (of_class, (*of_class, SelectorText("", expression))))
    pools = {pool for node in cluster.nodes.values() for pool in cluster.pools.on_node(node.place)}
    if any(pool.verdict(own).matching for pool in pools):
        return
    devices = [(pool.key.driver, pool.device(one)) for pool in pools for one in members(pool.verdict(every).matching)]
    for field, domain, name in sorted(one for one in own.selection.programs[-1].reads or () if one[0] in _FIELDS):
        values = Counter(
            _listed(value)
            for driver, device in devices
            for key, value in getattr(device, field).items()
            if key.endswith(name) and full_name(key, driver) == f"{domain}/{name}"
        )
        if ranked := sorted(values, key=lambda one: (-values[one], one)):
            yield f"{name} {in_short([shortened(text, LONGEST_VALUE) for _, text in ranked], MOST_VALUES)}"


def _listed(value: DeviceAttribute | DeviceCapacity) -> tuple[int, str]:
    """Return the number to sort by, and the text."""
    if isinstance(value, DeviceCapacity):
        return value.value.nano, f"quantity('{value.value}')"
    return value.int_ or 0, attribute_text(value)
