"""The volumes of a pod, and the in-tree disks that a pod or a PersistentVolume can name (core/v1)."""

from msgspec import field
from msgspec.structs import force_setattr

from dra_scheduling.model.base import Value


class GCEPersistentDiskVolumeSource(Value, frozen=True):
    """A Google Compute Engine disk."""

    pd_name: str = ""
    read_only: bool = False


class IdentifiedVolumeSource(Value, frozen=True):
    """An AWS EBS, Cinder or Portworx volume."""

    volume_id: str = field(default="", name="volumeID")


class AzureDiskVolumeSource(Value, frozen=True):
    """An Azure data disk."""

    disk_uri: str = field(default="", name="diskURI")


class ISCSIVolumeSource(Value, frozen=True):
    """An iSCSI target."""

    iqn: str = ""
    read_only: bool = False


class RBDVolumeSource(Value, frozen=True):
    """A Ceph block device."""

    monitors: tuple[str, ...] = ()
    pool: str = "rbd"
    image: str = ""
    read_only: bool = False


class InTreeSources(Value, frozen=True, kw_only=True):
    """The in-tree disks that have been migrated to CSI drivers and count towards their attach limits."""

    aws_elastic_block_store: IdentifiedVolumeSource | None = None
    azure_disk: AzureDiskVolumeSource | None = None
    cinder: IdentifiedVolumeSource | None = None
    gce_persistent_disk: GCEPersistentDiskVolumeSource | None = None
    portworx_volume: IdentifiedVolumeSource | None = None


class PersistentVolumeClaimVolumeSource(Value, frozen=True):
    """A claim in the namespace of the pod."""

    claim_name: str = ""


class EphemeralVolumeSource(Value, frozen=True):
    """A generic ephemeral volume. Its template is not read: a controller creates the claim `<pod>-<volume>` from it."""


class ImageVolumeSource(Value, frozen=True):
    """An OCI image that is mounted as a volume."""

    reference: str = ""


class PodCertificateProjection(Value, frozen=True):
    """A key that kubelet makes, and its certificate."""

    key_type: str = ""


class VolumeProjection(Value, frozen=True):
    """One source of a projected volume."""

    pod_certificate: PodCertificateProjection | None = None


class ProjectedVolumeSource(Value, frozen=True):
    """Several sources in one folder."""

    sources: tuple[VolumeProjection, ...] = ()


class Volume(InTreeSources, frozen=True):
    """A volume of a pod, with the sources that matter for scheduling."""

    name: str = ""
    persistent_volume_claim: PersistentVolumeClaimVolumeSource | None = None
    ephemeral: EphemeralVolumeSource | None = None
    iscsi: ISCSIVolumeSource | None = None
    rbd: RBDVolumeSource | None = None
    image: ImageVolumeSource | None = None
    projected: ProjectedVolumeSource | None = None
    """Kept only with an ML-DSA certificate, which not every kubelet can make. Each pod has one for its token."""

    def __post_init__(self) -> None:
        if self.projected is not None:
            for source in self.projected.sources:
                if source.pod_certificate and source.pod_certificate.key_type.startswith("MLDSA"):
                    return
            force_setattr(self, "projected", None)
