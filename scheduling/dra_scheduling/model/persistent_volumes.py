"""PersistentVolumeClaims and PersistentVolumes (core/v1), with the annotations of the binding protocol."""

from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.model.base import ClusterScopedObject, NamespacedObject, Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import LabelSelector, NodeSelector
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.volume_sources import InTreeSources
from kube_cel.quantity import Quantity

BIND_COMPLETED = "pv.kubernetes.io/bind-completed"
BOUND_BY_CONTROLLER = "pv.kubernetes.io/bound-by-controller"
SELECTED_NODE = "volume.kubernetes.io/selected-node"
BETA_STORAGE_CLASS = "volume.beta.kubernetes.io/storage-class"
READ_WRITE_ONCE_POD = "ReadWriteOncePod"
MULTI_NODE_MODES = frozenset({"ReadWriteMany", "ReadOnlyMany"})
FILESYSTEM = "Filesystem"
STORAGE = "storage"
AVAILABLE = "Available"
BOUND = "Bound"
LOST = "Lost"


class VolumeResourceRequirements(Value, frozen=True):
    """The size that a claim requests."""

    requests: dict[str, Quantity] = {}


class PersistentVolumeClaimSpec(Value, frozen=True):
    """The volume that a claim asks for."""

    access_modes: tuple[str, ...] = ()
    selector: LabelSelector | None = None
    resources: VolumeResourceRequirements = VolumeResourceRequirements()
    volume_name: str = ""
    storage_class_name: str | None = None
    volume_mode: str = FILESYSTEM
    volume_attributes_class_name: str = ""


class VolumeStatus(Value, frozen=True):
    """The phase of a claim or a volume."""

    phase: str = "Pending"


class PersistentVolumeClaim(NamespacedObject, frozen=True):
    """A request for storage."""

    spec: PersistentVolumeClaimSpec = PersistentVolumeClaimSpec()
    status: VolumeStatus = VolumeStatus()

    @property
    def is_bound(self) -> bool:
        """Whether the PersistentVolume controller has completed the binding."""
        return bool(self.spec.volume_name) and BIND_COMPLETED in self.metadata.annotations

    @property
    def selected_node(self) -> str:
        """The node for which its volume is to be provisioned; empty if none was chosen."""
        return self.metadata.annotations.get(SELECTED_NODE, "")

    @property
    def storage_class(self) -> str:
        """The name of its StorageClass. The beta annotation takes precedence over the field."""
        return self.metadata.annotations.get(BETA_STORAGE_CLASS, self.spec.storage_class_name or "")

    @property
    def size(self) -> int:
        """The requested bytes."""
        return _bytes(self.spec.resources.requests)

    def recreated(self) -> PersistentVolumeClaim:
        """Return a new, unbound claim with the same name, owner and request."""
        metadata = replace(self.metadata, uid=f"{self.metadata.uid} recreated", annotations={})
        spec = replace(self.spec, volume_name="", storage_class_name=self.storage_class)
        return PersistentVolumeClaim(metadata, spec)

    def is_owned_by(self, pod: Pod) -> bool:
        """Return whether the pod controls the claim, as it must for a generic ephemeral volume."""
        return self.metadata.is_controlled_by(pod.metadata.uid)


class ClaimReference(Value, frozen=True):
    """The claim that a volume is reserved for. A reference written by hand has no uid."""

    namespace: str = ""
    name: str = ""
    uid: str = ""

    @property
    def key(self) -> ObjectKey:
        """Namespace and name of the claim."""
        return ObjectKey(self.namespace, self.name)


class CSIPersistentVolumeSource(Value, frozen=True):
    """A volume of a CSI driver."""

    driver: str = ""
    volume_handle: str = ""


class VolumeNodeAffinity(Value, frozen=True):
    """The nodes that can access a volume."""

    required: NodeSelector | None = None


class PersistentVolumeSpec(InTreeSources, frozen=True):
    """What a volume offers, and where."""

    capacity: dict[str, Quantity] = {}
    access_modes: tuple[str, ...] = ()
    claim_ref: ClaimReference | None = None
    storage_class_name: str = ""
    volume_mode: str = FILESYSTEM
    volume_attributes_class_name: str = ""
    node_affinity: VolumeNodeAffinity = VolumeNodeAffinity()
    csi: CSIPersistentVolumeSource | None = None


class PersistentVolume(ClusterScopedObject, frozen=True):
    """A piece of storage."""

    spec: PersistentVolumeSpec = PersistentVolumeSpec()
    status: VolumeStatus = VolumeStatus()

    @property
    def storage_class(self) -> str:
        """The name of its StorageClass. The beta annotation takes precedence over the field."""
        return self.metadata.annotations.get(BETA_STORAGE_CLASS, self.spec.storage_class_name)

    @property
    def size(self) -> int:
        """The capacity in bytes."""
        return _bytes(self.spec.capacity)

    def is_reserved_for(self, claim: PersistentVolumeClaim) -> bool:
        """Return whether `claimRef` names the claim, and not an earlier one of the same name."""
        reference = self.spec.claim_ref
        return reference is not None and reference.key == claim.key and reference.uid in {"", claim.metadata.uid}


class PodVolumeClaim(NamedTuple):
    """A volume of a pod that is backed by a claim."""

    volume: str
    key: ObjectKey
    is_ephemeral: bool


def volume_claims(pod: Pod) -> tuple[PodVolumeClaim, ...]:
    """Return the claims behind the pod's volumes, in order. A claim that is mounted twice appears twice."""
    meta = pod.metadata
    found = []
    for volume in pod.spec.volumes:
        source = volume.persistent_volume_claim
        if source is not None or volume.ephemeral is not None:
            name = f"{meta.name}-{volume.name}" if source is None else source.claim_name
            found.append(PodVolumeClaim(volume.name, ObjectKey(meta.namespace, name), source is None))
    return tuple(found)


def _bytes(amounts: dict[str, Quantity]) -> int:
    amount = amounts.get(STORAGE)
    return 0 if amount is None else amount.ceil_value()
