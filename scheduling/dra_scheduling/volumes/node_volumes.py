"""The volumes on each node, counted by CSI driver and handle, and the limits of the node's CSINode."""

from collections import Counter
from collections.abc import Hashable, Mapping
from typing import NamedTuple, Self

from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.storage import MIGRATED_PLUGINS, CSINode
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.volumes.in_tree import Attachable, InlineDisk

FEW_VOLUMES = 3


class NodeDrivers(NamedTuple):
    """The attach limit of each installed driver (None is unlimited), and the in-tree plugins that are migrated."""

    limits: Mapping[str, int | None]
    migrated: frozenset[str]

    @classmethod
    def of(cls, node: CSINode) -> Self:
        """Return what scheduling reads of a CSINode."""
        limits = {one.name: one.allocatable.count for one in node.spec.drivers}
        return cls(limits, frozenset(filter(None, node.metadata.annotations.get(MIGRATED_PLUGINS, "").split(","))))


class Mounts(NamedTuple):
    """The volumes that a pod or a VolumeAttachment has on a node."""

    node: str
    attachables: tuple[Attachable, ...]
    disks: tuple[InlineDisk, ...] = ()


class NodeVolumes:
    """Reference counts of the volumes on all nodes. Every change is logged for its node only."""

    def __init__(self, changes: ChangeLog) -> None:
        self._changes = changes
        self.drivers: dict[str, NodeDrivers] = {}
        self._sources: dict[ObjectKey | str, Mounts] = {}
        self._attached: Counter[tuple[str, str, str]] = Counter()
        self._counts: Counter[tuple[str, str]] = Counter()
        self._mounted: Counter[tuple[str, str, str]] = Counter()
        self._in_use: Counter[tuple[str, str]] = Counter()
        self._nodes_with: Counter[tuple[str, str]] = Counter()
        self._disks: Counter[tuple[str, InlineDisk]] = Counter()

    def count(self, node: str, driver: str) -> int:
        """Return how many distinct volumes of the driver pods and VolumeAttachments have on the node."""
        return self._counts.get((node, driver), 0)

    def is_mounted(self, node: str, volume: Attachable) -> bool:
        """Return whether a pod on the node uses the volume."""
        return (node, volume.driver, volume.handle) in self._mounted

    def is_in_use(self, volume: Attachable) -> bool:
        """Return whether a pod on any node uses the volume."""
        return (volume.driver, volume.handle) in self._in_use

    def is_counted(self, volume: Attachable) -> bool:
        """Return whether the volume is in the `count` of any node."""
        return (volume.driver, volume.handle) in self._nodes_with

    def limit(self, node: str, driver: str) -> int | None:
        """Return how many volumes of the driver the node attaches; None if it has no limit."""
        return self.drivers[node].limits.get(driver) if node in self.drivers else None

    def free_attachments(self, node: str, driver: str) -> int | None:
        """Return how many more volumes of the driver the node attaches; None if it has no limit."""
        limit = self.limit(node, driver)
        return None if limit is None else max(limit - self.count(node, driver), 0)

    def signature(self, node: str) -> Hashable:
        """Return a value that is equal only for nodes with the same drivers, which each attach `FEW_VOLUMES` more."""
        if (drivers := self.drivers.get(node)) is None:
            return None
        limits = drivers.limits
        is_near = any(one is not None and one < self.count(node, name) + FEW_VOLUMES for name, one in limits.items())
        return object() if is_near else frozenset(limits)

    def has_conflict(self, node: str, disk: InlineDisk) -> bool:
        """Return whether a pod on the node has the disk in a way that excludes this use."""
        if (node, InlineDisk(disk.name, is_shareable=False)) in self._disks:
            return True
        return not disk.is_shareable and (node, InlineDisk(disk.name, is_shareable=True)) in self._disks

    def set_drivers(self, node: str, drivers: NodeDrivers | None) -> bool:
        """Record the CSINode of a node, or with None its removal; return whether anything changed."""
        if exchange(self.drivers, node, drivers) == drivers:
            return False
        self._changes.changed(node)
        return True

    def set_mounts(self, source: ObjectKey | str, mounts: Mounts | None) -> bool:
        """Record the volumes of a pod (by key) or a VolumeAttachment (by name); return whether earlier ones ended."""
        before = exchange(self._sources, source, mounts)
        if before == mounts:
            return False
        if before is not None:
            self._count(source, before, -1)
        if mounts is not None:
            self._count(source, mounts, 1)
        return before is not None

    def _count(self, source: ObjectKey | str, mounts: Mounts, step: int) -> None:
        node = mounts.node
        for driver, handle, _ in mounts.attachables:
            is_first_or_last = add_count(self._attached, (node, driver, handle), step) == max(step, 0)
            if is_first_or_last:
                add_count(self._counts, (node, driver), step)
                add_count(self._nodes_with, (driver, handle), step)
            if isinstance(source, ObjectKey):
                add_count(self._mounted, (node, driver, handle), step)
                add_count(self._in_use, (driver, handle), step)
        for disk in mounts.disks:
            add_count(self._disks, (node, disk), step)
        self._changes.changed(node)
