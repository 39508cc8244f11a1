"""VolumeRestrictions: ReadWriteOncePod claims that another pod uses, and inline disks that pods cannot share."""

from typing import NamedTuple

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.model.persistent_volumes import READ_WRITE_ONCE_POD, volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.in_tree import InlineDisk, inline_disks
from dra_scheduling.volumes.node_volumes import NodeVolumes
from dra_scheduling.volumes.pod_volumes import volume_refusal

IN_USE = (
    "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod"
)


class WantedDisks(NamedTuple):
    """The inline disks of a class of pods, and the volumes on the nodes of its cluster."""

    disks: list[InlineDisk]
    on_nodes: NodeVolumes

    def refusal(self, node: str) -> Refusal | None:
        """Return the refusal for the first disk that a pod on the node has."""
        for disk in self.disks:
            if self.on_nodes.has_conflict(node, disk):
                message = f"node(s) had no available disk: another pod uses {disk.name}"
                return Refusal(reason="DiskConflict", message=message, wake=ClusterEvent.ROOM | ClusterEvent.NODE)
        return None


class VolumeRestrictions(Rule[WantedDisks]):
    """Keeps pods from volumes that only one pod can have. Missing claims are left to VolumeBinding."""

    name = "VolumeRestrictions"
    follows_room = True
    is_of_instance_type = True

    def signature(self, pod: Pod, view: RuleView) -> object:
        """Return the inline disks, or the refusal for a claim in use."""
        found = restrictions(view.volumes, pod) if pod.spec.volumes else None
        return found.disks if isinstance(found, WantedDisks) else found

    def prepare(self, wanted: Wanted, view: RuleView) -> WantedDisks | Refusal | None:
        """Return the inline disks, None if there are none, or the refusal for a claim in use."""
        return restrictions(view.volumes, wanted.pod)

    def filter(self, prepared: WantedDisks, host: Host) -> Refusal | None:
        """Return the refusal for the first disk that a pod on the node has."""
        return prepared.refusal(host.node.name)


def restrictions(book: VolumeBook, pod: Pod) -> WantedDisks | Refusal | None:
    """Return which pod has a ReadWriteOncePod claim of this one; else its inline disks, None if it has none."""
    if not pod.has_storage:
        return None
    for entry in volume_claims(pod):
        claim = None if entry.is_ephemeral else book.claims.get(entry.key)
        if claim is not None and READ_WRITE_ONCE_POD in claim.spec.access_modes:
            other = min((use.pod.key for use in book.uses_of(entry.key) if use.pod.key != pod.key), default=None)
            if other is not None:
                message = f"{IN_USE}: pod {other} uses {entry.key.name}"
                return volume_refusal("VolumeClaimInUse", message, ClusterEvent.ROOM)
    disks = [disk for volume in pod.spec.volumes for disk in inline_disks(volume)]
    return WantedDisks(disks, book.on_nodes) if disks else None
