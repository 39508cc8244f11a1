"""What one StorageClass has to give, by topology segment: available PersistentVolumes and capacity to provision.

Cached verdicts stay right in one of two ways. With few segments (zones), what each offers to a pod is part of the
pod's signature, so a change that leaves the offer the same costs nothing. With many segments (racks) or
local ones, a change is logged for the nodes of its segment instead.
"""

from bisect import bisect_left, insort
from collections.abc import Iterable, Iterator

from dra_scheduling.basics.mappings import discard_member
from dra_scheduling.basics.requirements import HOSTNAME_LABEL
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.persistent_volumes import PersistentVolume
from dra_scheduling.model.storage import CSIStorageCapacity
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.volumes import topology

FEW_SEGMENTS = 16
UNANCHORED = (("", ""),)
"""The index key of segments that have to be tested for every node."""


class Segment:
    """The storage of a class that the same nodes can access."""

    __slots__ = ("access", "capacities", "name", "reserved", "volumes")

    def __init__(self, access: topology.Access, reserved: int) -> None:
        self.access = access
        self.name = repr(access)
        """Identifies and orders segments, whatever order they were created in."""
        self.volumes: list[tuple[int, str, PersistentVolume]] = []
        """Size, name and object of the available volumes, sorted."""
        self.capacities: dict[ObjectKey, CSIStorageCapacity] = {}
        self.reserved = reserved
        """The bytes of the claims that are being provisioned for its nodes."""

    def volumes_from(self, size: int) -> Iterator[PersistentVolume]:
        """Yield the available volumes of at least this many bytes, the smallest first."""
        for index in range(bisect_left(self.volumes, (size,)), len(self.volumes)):
            yield self.volumes[index][2]


class ClassSupply:
    """The segments of one StorageClass."""

    def __init__(self, nodes: topology.AccessingNodes, changes: ChangeLog) -> None:
        self._nodes, self._changes = nodes, changes
        self.segments: dict[topology.Access, Segment] = {}
        self.epoch = 0
        """Counts the changes that were not logged. Verdicts that rely on the log hold for one epoch."""
        self._by_anchor: dict[str, dict[str, set[Segment]]] = {}
        self._provisioning: dict[ObjectKey, tuple[int, topology.Labels]] = {}

    @property
    def has_few_segments(self) -> bool:
        """Whether the segments belong into signatures, because their changes are not logged."""
        return len(self.segments) <= FEW_SEGMENTS and not self._by_anchor.get(HOSTNAME_LABEL)

    def segments_at(self, labels: topology.Labels) -> list[Segment]:
        """Return the segments that a node with these labels can access."""
        found = {one for key, by_value in self._by_anchor.items() for one in by_value.get(labels.get(key, ""), ())}
        return [one for one in found if topology.is_accessible(one.access, labels)]

    def segments_by(self, keys: Iterable[str]) -> set[Segment]:
        """Return the segments that a node with only these label keys may be able to access."""
        return {one for key in (*keys, "") for segments in self._by_anchor.get(key, {}).values() for one in segments}

    def add_volume(self, volume: PersistentVolume) -> None:
        """Offer a volume that is not on offer yet."""
        segment = self._segment(topology.volume_access(volume))
        insort(segment.volumes, (volume.size, volume.name, volume))
        self._changed(segment)

    def remove_volume(self, volume: PersistentVolume) -> None:
        """Withdraw a volume, given as it was added."""
        segment = self.segments[topology.volume_access(volume)]
        del segment.volumes[bisect_left(segment.volumes, (volume.size, volume.name))]
        self._changed(segment)

    def set_capacity(self, capacity: CSIStorageCapacity) -> None:
        """Add a capacity object, or update one whose topology is the same."""
        segment = self._segment(_capacity_access(capacity))
        segment.capacities[capacity.key] = capacity
        self._changed(segment)

    def remove_capacity(self, capacity: CSIStorageCapacity) -> None:
        """Remove a capacity object, given as it was set."""
        segment = self.segments[_capacity_access(capacity)]
        del segment.capacities[capacity.key]
        self._changed(segment)

    def reserve(self, claim: ObjectKey, size: int, labels: topology.Labels) -> None:
        """Count the bytes of a claim that is being provisioned for a node with these labels."""
        self._provisioning[claim] = (size, labels)
        self._charge(size, labels)

    def release(self, claim: ObjectKey) -> None:
        """Undo `reserve`."""
        size, labels = self._provisioning.pop(claim)
        self._charge(-size, labels)

    def _charge(self, size: int, labels: topology.Labels) -> None:
        for segment in self.segments_at(labels):
            segment.reserved += size
            if segment.capacities:
                self._changed(segment)

    def _segment(self, access: topology.Access) -> Segment:
        segment = self.segments.get(access)
        if segment is None:
            sizes = (size for size, labels in self._provisioning.values() if topology.is_accessible(access, labels))
            segment = self.segments[access] = Segment(access, sum(sizes))
            for key, value in topology.anchors(access) or UNANCHORED:
                self._by_anchor.setdefault(key, {}).setdefault(value, set()).add(segment)
        return segment

    def _changed(self, segment: Segment) -> None:
        if self.has_few_segments:
            self.epoch += 1
        elif (names := self._nodes.candidates(segment.access, len(self._nodes.labels))) is None:
            self._changes.everything_changed()
        else:
            for name in names:
                self._changes.changed(name)
        if not segment.volumes and not segment.capacities:
            del self.segments[segment.access]
            for key, value in topology.anchors(segment.access) or UNANCHORED:
                discard_member(self._by_anchor[key], value, segment)


def _capacity_access(capacity: CSIStorageCapacity) -> topology.Access:
    return () if capacity.node_topology is None else topology.selector_access(capacity.node_topology)
