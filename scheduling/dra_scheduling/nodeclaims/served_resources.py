"""The devices by which a node's own DRA drivers serve an extended resource, in place of a device plugin."""

from collections.abc import Iterator

from dra_scheduling.cluster.karpenter_initialization import selection_of
from dra_scheduling.devices.bits import mask_of
from dra_scheduling.devices.indexed_slice import IndexedSlice
from dra_scheduling.nodeclaims.initialization import newest_slices, pool_state
from dra_scheduling.nodeclaims.node_slices import NodeSlices


def is_served(resource: str, node: str, slices: NodeSlices) -> bool:
    """Whether the node has a device of the class that serves the resource. Other drivers' devices say nothing."""
    return any(selected for _, selected in _serving(resource, node, slices))


def untainted_devices(resource: str, node: str, slices: NodeSlices) -> int:
    """Return how many of these devices a pod could get: its request for the resource tolerates no taint."""
    return sum(
        (selected & mask_of([number not in indexed.taints for number in range(len(indexed.devices))])).bit_count()
        for indexed, selected in _serving(resource, node, slices)
    )


def usable_slices(driver: str, node: str, slices: NodeSlices) -> Iterator[IndexedSlice]:
    """Yield the slices of the driver's pools on the node that hand out devices."""
    for pool in slices.pools(node, driver):
        if pool_state(pool, slices.features) is None:
            yield from map(slices.indexed, newest_slices(pool))


def _serving(resource: str, node: str, slices: NodeSlices) -> Iterator[tuple[IndexedSlice, int]]:
    if (device_class := slices.classes.serving(resource)) is None:
        return
    selected = selection_of(device_class)
    for driver in slices.drivers(node):
        for indexed in usable_slices(driver, node, slices):
            yield indexed, selected(indexed, indexed.everything)
