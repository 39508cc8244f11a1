"""In-tree volumes: the CSI drivers that they have been migrated to, and the disks that pods cannot share on a node.

Sources: k8s.io/csi-translation-lib and kube-scheduler's VolumeRestrictions, both 1.37.
"""

from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.requirements import BETA_REGION, BETA_ZONE, REGION_LABEL, ZONE_LABEL
from dra_scheduling.model.node_selectors import NodeSelectorTerm
from dra_scheduling.model.persistent_volumes import PersistentVolume
from dra_scheduling.model.volume_sources import InTreeSources, Volume
from dra_scheduling.volumes.topology import Access, Labels, is_accessible, one_of, volume_access, zone_labels


class MigratedPlugin(NamedTuple):
    """An in-tree plugin, its CSI driver, and the driver's zone label if the topology of volumes is translated."""

    name: str
    driver: str
    zone_key: str = ""


EBS = MigratedPlugin("kubernetes.io/aws-ebs", "ebs.csi.aws.com", "topology.ebs.csi.aws.com/zone")
GCE_PD = MigratedPlugin("kubernetes.io/gce-pd", "pd.csi.storage.gke.io", "topology.gke.io/zone")
CINDER = MigratedPlugin("kubernetes.io/cinder", "cinder.csi.openstack.org", "topology.cinder.csi.openstack.org/zone")
AZURE_DISK = MigratedPlugin("kubernetes.io/azure-disk", "disk.csi.azure.com")
PORTWORX = MigratedPlugin("kubernetes.io/portworx-volume", "pxd.portworx.com")
PLUGINS = {one.name: one for one in (EBS, GCE_PD, CINDER, AZURE_DISK, PORTWORX)}
DRIVER_ZONE_KEYS = {one.driver: one.zone_key for one in (EBS, GCE_PD, CINDER)} | {
    AZURE_DISK.driver: "topology.disk.csi.azure.com/zone"
}
"""By CSI driver, the label that it gives to a node with the value of the node's zone."""


class Attachable(NamedTuple):
    """A volume that counts towards the attach limit of a CSI driver. `plugin` is set for an in-tree one."""

    driver: str
    handle: str
    plugin: str = ""


class InlineDisk(NamedTuple):
    """A disk that a pod names itself. Two pods on a node can have the same one only if both are `is_shareable`."""

    name: str
    is_shareable: bool


def in_tree_attachable(sources: InTreeSources) -> Attachable | None:
    """Return an in-tree volume as its CSI driver knows it; None for all other volumes."""
    if sources.aws_elastic_block_store is not None:
        # The id may be a URL: aws://zone/vol-1.
        plugin, handle = EBS, sources.aws_elastic_block_store.volume_id.rpartition("/")[2]
    elif sources.gce_persistent_disk is not None:
        plugin, handle = GCE_PD, sources.gce_persistent_disk.pd_name
    elif sources.cinder is not None:
        plugin, handle = CINDER, sources.cinder.volume_id
    elif sources.azure_disk is not None:
        plugin, handle = AZURE_DISK, sources.azure_disk.disk_uri
    elif sources.portworx_volume is not None:
        plugin, handle = PORTWORX, sources.portworx_volume.volume_id
    else:
        return None
    return Attachable(plugin.driver, handle, plugin.name)


def migrated_access(volume: PersistentVolume, plugin: MigratedPlugin) -> Access:
    """Return the node affinity that an in-tree volume has on nodes where its CSI driver serves it."""
    access = volume_access(volume)
    if not plugin.zone_key:
        return access
    required = volume.spec.node_affinity.required
    expressions = [one for term in (required.node_selector_terms if required else ()) for one in term.match_expressions]
    keys = {one.key for one in expressions}
    labelled = {one.key: one.values for one in zone_labels(volume)}
    zone = next((key for known in (keys, labelled) for key in (ZONE_LABEL, BETA_ZONE) if key in known), None)
    if zone is None:
        return access
    names = {zone: plugin.zone_key} | ({BETA_REGION: REGION_LABEL} if zone == BETA_ZONE else {})
    # A key that is only required to exist, or not to, keeps its name.
    names = {one.key: names[one.key] for one in expressions if one.values and one.key in names}
    added = (one_of(plugin.zone_key, labelled[zone]),) if zone in labelled and zone not in names else ()
    if access is None and not added:
        return None
    return tuple(
        NodeSelectorTerm((*(replace(one, key=names.get(one.key, one.key)) for one in term.match_expressions), *added))
        for term in access or (NodeSelectorTerm(),)
    )


def possible_access(volume: PersistentVolume) -> Access:
    """Return where the volume is accessible with or without CSI migration, for callers that know no CSINodes."""
    if (access := volume_access(volume)) is None or (in_tree := in_tree_attachable(volume.spec)) is None:
        return access
    migrated = migrated_access(volume, PLUGINS[in_tree.plugin])
    return None if migrated is None else access + migrated


def may_access(volume: PersistentVolume, labels: Labels) -> bool:
    """Return whether a node with these labels is within the volume's `possible_access`."""
    return is_accessible(possible_access(volume), labels)


def inline_disks(volume: Volume) -> Iterator[InlineDisk]:
    """Yield the disk of a volume; an RBD image once for each monitor, since one common monitor is a conflict."""
    if (disk := volume.gce_persistent_disk) is not None:
        yield InlineDisk(f"GCE disk {disk.pd_name}", disk.read_only)
    if volume.aws_elastic_block_store is not None:
        yield InlineDisk(f"EBS volume {volume.aws_elastic_block_store.volume_id}", is_shareable=False)
    if volume.iscsi is not None:
        yield InlineDisk(f"iSCSI target {volume.iscsi.iqn}", volume.iscsi.read_only)
    if (rbd := volume.rbd) is not None:
        for monitor in rbd.monitors:
            yield InlineDisk(f"RBD image {rbd.pool}/{rbd.image} at {monitor}", rbd.read_only)
