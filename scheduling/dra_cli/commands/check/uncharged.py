"""Findings about ways to get devices that no queue is charged for."""

from collections.abc import Container, Mapping

from dra_cli.commands.check.findings import Remarks, warning
from dra_scheduling.charges.device_measure import counts_for
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.queues.amounts import GPU
from dra_scheduling.queues.queue_warnings import listing_advice

PATH = "$.spec.extendedResourceName"


def uncharged_remarks(
    device_class: DeviceClass, cluster: Cluster, offered: frozenset[str], unlisted: Mapping[str, Container[str]]
) -> Remarks:
    """Yield a warning where a class or its extended resource gets around a quota. `offered` is by device plugins."""
    name = device_class.spec.extended_resource_name
    for one in (cluster.charges.gpu, *cluster.queues.device_resources.values()) if cluster.queues else ():
        has_class, has_name = device_class.metadata.name in one.device_classes, counts_for(one, name)
        listing = listing_advice(one.name)
        if has_name and not has_class:
            yield warning(PATH, f"{name} counts as {one.name}, but claims for this class are free: {listing}")
        elif device_class.metadata.name in unlisted.get(one.name, ()):
            yield warning("$.spec.selectors", f"this class gets {one.name} devices for free: {listing}")
        elif has_class and not has_name and name in offered:
            advice = "add it to DRA_GPU (--gpu)" if one.name == GPU else "give the device resource that name"
            yield warning(PATH, f"this class counts as {one.name}, but {name} from a device plugin is free: {advice}")
