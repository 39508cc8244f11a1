"""NodeVolumeLimits: how many volumes of a CSI driver a node can attach, and drivers that a node lacks."""

from collections.abc import Collection
from functools import lru_cache
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.model.pods import Pod
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.in_tree import Attachable
from dra_scheduling.volumes.node_volumes import FEW_VOLUMES, NodeVolumes
from dra_scheduling.volumes.pod_volumes import volume_refusal


class DriverVolumes(NamedTuple):
    """A pod's volumes of one driver. Only the `shared` ones, which other pods use, have to be known by handle."""

    driver: str
    total: int
    shared: tuple[Attachable, ...]
    is_driver_required: bool
    is_in_tree: bool


class WantedAttachments(NamedTuple):
    """The attachable volumes of a class of pods, and the volumes on the nodes of its cluster."""

    drivers: tuple[DriverVolumes, ...]
    on_nodes: NodeVolumes

    def needed_limit(self, volumes: DriverVolumes, node: str) -> int:
        """Return the attach limit that the node needs to take the pod; 0 if the pod adds no volume to it."""
        new = volumes.total
        for volume in volumes.shared:
            new -= self.on_nodes.is_mounted(node, volume)
        return new + self.on_nodes.count(node, volumes.driver) if new else 0

    def refusal(self, node: str) -> Refusal | None:
        """Return the refusal for the first driver that the node's CSINode lacks, or whose limit is too low."""
        installed = self.on_nodes.drivers.get(node)
        for volumes in self.drivers:
            limit = self.on_nodes.limit(node, volumes.driver)
            if limit is not None and self.needed_limit(volumes, node) > limit:
                return limit_exceeded(volumes.driver, limit)
            # In-tree volumes belong to their CSI driver only on nodes that have a CSINode.
            is_missing = not volumes.is_in_tree if installed is None else volumes.driver not in installed.limits
            if volumes.is_driver_required and is_missing:
                return driver_missing(volumes.driver)
        return None


class NodeVolumeLimits(Rule[WantedAttachments]):
    """Keeps pods off nodes that cannot attach their volumes. Unusable claims are left to VolumeBinding."""

    name = "NodeVolumeLimits"
    follows_room = True
    is_of_instance_type = True

    def signature(self, pod: Pod, view: RuleView) -> object:
        """Return the number of volumes by driver."""
        found = wanted_attachments(view.volumes, pod) if pod.spec.volumes else None
        return None if found is None else found.drivers

    def prepare(self, wanted: Wanted, view: RuleView) -> WantedAttachments | None:
        """Return the attachable volumes, None if there are none."""
        return wanted_attachments(view.volumes, wanted.pod)

    def group_labels(self, wanted: Wanted, view: RuleView) -> Collection[str] | None:
        """Return no labels for a pod with few volumes. A node without room for these is a group of its own."""
        found = wanted_attachments(view.volumes, wanted.pod)
        return None if found and any(one.total > FEW_VOLUMES for one in found.drivers) else ()

    def filter(self, prepared: WantedAttachments, host: Host) -> Refusal | None:
        """Return the refusal for the first driver that cannot attach the volumes."""
        return prepared.refusal(host.node.name)


def wanted_attachments(book: VolumeBook, pod: Pod) -> WantedAttachments | None:
    """Return the pod's attachable volumes by driver, None if it has none."""
    if not pod.has_storage:
        return None
    by_driver = grouped_by(book.mounts_of(pod).attachables, lambda volume: volume.driver)
    drivers = tuple(
        DriverVolumes(
            driver,
            total=len(volumes),
            shared=tuple(filter(book.on_nodes.is_in_use, volumes)),
            is_driver_required=book.driver(driver).prevent_pod_scheduling_if_missing,
            is_in_tree=all(volume.plugin for volume in volumes),
        )
        for driver, volumes in by_driver.items()
    )
    return WantedAttachments(drivers, book.on_nodes) if drivers else None


@lru_cache
def limit_exceeded(driver: str, limit: int) -> Refusal:
    """Return the refusal of a node that would have too many volumes of the driver."""
    message = f"node(s) exceed max volume count: driver {driver} attaches at most {limit}"
    return volume_refusal("VolumeLimitExceeded", message, ClusterEvent.NODE | ClusterEvent.ROOM)


@lru_cache
def driver_missing(driver: str) -> Refusal:
    """Return the refusal of a node without a driver that has `preventPodSchedulingIfMissing`."""
    return volume_refusal("CSIDriverMissing", f"{driver} CSI driver is not installed on the node", ClusterEvent.NODE)
