"""Decides whether a node's device plugin or DRA serves each extended resource of a pod (KEP-5004).

A 0 in `allocatable` counts as absent, since a node that was converted to DRA keeps the 0.
"""

from collections.abc import Set as AbstractSet

import msgspec

from dra_scheduling.basics.refusals import ClusterEvent, ReasonFacts, Refusal
from dra_scheduling.basics.resources import Resources
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.resource_names import is_extended_name

NOT_SERVED = "ResourceNotServed"
NOT_ON_NODE = "the node has no"
"""For people, before a resource that the device plugins of other nodes serve."""


class Split(msgspec.Struct, frozen=True, kw_only=True):
    """What DRA has to serve, as DeviceClass name by resource name, and what is left for the node itself to serve."""

    dra: dict[str, str]
    node: Resources


def extended_names(requests: Resources) -> frozenset[str]:
    """Return the extended resources among what a pod requests."""
    return frozenset(filter(is_extended_name, requests.amounts))


def split(requests: Resources, offered: AbstractSet[str], index: ClassIndex) -> Split | Refusal:
    """Return who serves what on a node that offers these resources, or the refusal where nobody serves one of them.

    A resource that the node offers is served by its device plugin, even if too little of it is left; 0 offered is the
    same as not offered. Anything else is served by the class that answers to its name. Whether the node has devices of
    that class, and enough of them, is for the allocator to say.

    The answer depends on the node only through `extended_names(requests) & offered`, and changes with `index.revision`.
    """
    dra: dict[str, str] = {}
    for name in sorted(extended_names(requests) - offered):
        item = index.serving(name)
        if item is None:
            message = f"Insufficient {name}: no node resource and no DeviceClass serves it"
            wake = ClusterEvent.NODE | ClusterEvent.CLASSES
            return Refusal(reason=NOT_SERVED, message=message, wake=wake, facts=ReasonFacts(resource=name))
        dra[name] = item.metadata.name
    return Split(dra=dra, node=requests.without(dra))
