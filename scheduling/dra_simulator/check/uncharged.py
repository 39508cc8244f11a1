"""Findings about ways to get devices that no queue is charged for."""

from dra_scheduling.charges.device_measure import extended_names_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.queues.amounts import GPU
from dra_simulator.check.findings import Remarks, warning

PATH = "$.spec.extendedResourceName"


def uncharged_remarks(device_class: DeviceClass, cluster: Cluster, offered: frozenset[str]) -> Remarks:
    """Yield a warning where only one of a class and its extended resource counts. `offered` is by device plugins."""
    name = device_class.spec.extended_resource_name
    for one in (cluster.charges.gpu, *cluster.queues.device_resources.values()) if cluster.queues else ():
        has_class, has_name = device_class.metadata.name in one.device_classes, name in extended_names_of(one)
        if has_name and not has_class:
            place = "DRA_GPU (--gpu)" if one.name == GPU else "the resource's deviceClasses"
            yield warning(PATH, f"{name} counts as {one.name}, but claims for this class are free: add it to {place}")
        elif has_class and not has_name and name in offered:
            advice = "add it to DRA_GPU (--gpu)" if one.name == GPU else "give the device resource that name"
            yield warning(PATH, f"this class counts as {one.name}, but {name} from a device plugin is free: {advice}")
