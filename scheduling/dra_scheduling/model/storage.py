"""The kinds of storage.k8s.io/v1, as far as scheduling reads them."""

from msgspec import field

from dra_scheduling.model.base import ClusterScopedObject, NamespacedObject, Value
from dra_scheduling.model.node_selectors import LabelSelector
from dra_scheduling.model.persistent_volumes import PersistentVolume, PersistentVolumeClaim
from kube_cel.quantity import Quantity

WAIT_FOR_FIRST_CONSUMER = "WaitForFirstConsumer"
IMMEDIATE = "Immediate"
NO_PROVISIONER = "kubernetes.io/no-provisioner"
MIGRATED_PLUGINS = "storage.alpha.kubernetes.io/migrated-plugins"


class TopologySelectorLabelRequirement(Value, frozen=True):
    """A node label that must have one of the values."""

    key: str
    values: tuple[str, ...] = ()


class TopologySelectorTerm(Value, frozen=True):
    """All requirements must hold; a term without any matches no node."""

    match_label_expressions: tuple[TopologySelectorLabelRequirement, ...] = ()


class StorageClass(ClusterScopedObject, frozen=True):
    """How and when volumes are provisioned. The API server fills in a missing `volumeBindingMode` as Immediate."""

    provisioner: str = ""
    volume_binding_mode: str = ""
    allowed_topologies: tuple[TopologySelectorTerm, ...] = ()

    @property
    def can_provision(self) -> bool:
        """Whether volumes of the class are created on demand."""
        return self.provisioner not in {"", NO_PROVISIONER}


class VolumeNodeResources(Value, frozen=True):
    """How many volumes of a driver a node can attach; None is unlimited."""

    count: int | None = None


class CSINodeDriver(Value, frozen=True):
    """A CSI driver that is installed on a node."""

    name: str
    node_id: str = field(default="", name="nodeID")
    allocatable: VolumeNodeResources = VolumeNodeResources()
    topology_keys: tuple[str, ...] = ()


class CSINodeSpec(Value, frozen=True):
    """The CSI drivers of a node."""

    drivers: tuple[CSINodeDriver, ...] = ()


class CSINode(ClusterScopedObject, frozen=True):
    """The CSI drivers of the node of the same name."""

    spec: CSINodeSpec = CSINodeSpec()


class CSIDriverSpec(Value, frozen=True):
    """What a driver asks the scheduler to check."""

    storage_capacity: bool = False
    prevent_pod_scheduling_if_missing: bool = False


class CSIDriver(ClusterScopedObject, frozen=True):
    """A CSI driver."""

    spec: CSIDriverSpec = CSIDriverSpec()


class CSIStorageCapacity(NamespacedObject, frozen=True):
    """The free storage of one class in one topology segment. Without `nodeTopology` no node can access it."""

    storage_class_name: str = ""
    node_topology: LabelSelector | None = None
    capacity: Quantity | None = None
    maximum_volume_size: Quantity | None = None

    @property
    def largest_volume(self) -> int:
        """The size in bytes of the largest volume that can be provisioned; 0 if none is reported."""
        limit = self.capacity if self.maximum_volume_size is None else self.maximum_volume_size
        return 0 if limit is None else limit.ceil_value()


class VolumeAttachmentSource(Value, frozen=True):
    """The attached volume; the name is empty for an inline one."""

    persistent_volume_name: str = ""


class VolumeAttachmentSpec(Value, frozen=True):
    """Which driver attaches which volume to which node."""

    attacher: str = ""
    node_name: str = ""
    source: VolumeAttachmentSource = VolumeAttachmentSource()


class VolumeAttachment(ClusterScopedObject, frozen=True):
    """A volume that is attached to a node, or is being attached or detached."""

    spec: VolumeAttachmentSpec = VolumeAttachmentSpec()


StorageObject = (
    PersistentVolumeClaim
    | PersistentVolume
    | StorageClass
    | CSINode
    | CSIDriver
    | CSIStorageCapacity
    | VolumeAttachment
)
