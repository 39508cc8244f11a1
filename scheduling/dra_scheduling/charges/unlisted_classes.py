"""Finds the DeviceClasses through which a device resource can be had for free.

They are reported and not charged: what a class selects can change, and the charge of a running pod must not.
"""

from collections.abc import Iterable, Iterator, Mapping

from dra_scheduling.charges.capacity import ResourceView, criteria_of, devices_for
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.queues.amounts import DeviceResource


def unlisted_in(view: ResourceView, classes: ClassIndex) -> frozenset[str]:
    """Return the unlisted classes that select a device of the resource in this pool, or a partition of its card."""
    resource, pool = view
    if resource.is_model:
        return frozenset()
    counted = set(_hardware(resource, pool, classes))
    others = (DeviceResource(name, (name,)) for name in classes.classes if not resource.lists_class(name))
    return frozenset(one.name for one in others if not counted.isdisjoint(_hardware(one, pool, classes)))


def by_resource(found: Mapping[ResourceView, frozenset[str]]) -> dict[str, set[str]]:
    """Return the classes of all pools by the name of the resource."""
    merged: dict[str, set[str]] = {}
    for (resource, _), names in found.items():
        if names:
            merged.setdefault(resource.name, set()).update(names)
    return merged


def unlisted_classes(views: Iterable[ResourceView], classes: ClassIndex) -> dict[str, set[str]]:
    """Return the unlisted classes by the name of the resource. This evaluates every class on every pool."""
    return by_resource({view: unlisted_in(view, classes) for view in views})


def _hardware(resource: DeviceResource, pool: PoolOnNode, classes: ClassIndex) -> Iterator[tuple[str, str]]:
    for device in devices_for(criteria_of(resource, classes), pool):
        yield "device", device.name
        yield from (("counters", one.counter_set) for one in device.consumes_counters)
