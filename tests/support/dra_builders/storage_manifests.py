"""Storage objects as plain mappings, as short as a server accepts them."""

from collections.abc import Mapping

from dra_kube.api import Json

STORAGE = "storage.k8s.io/v1"
ZONE = "topology.kubernetes.io/zone"
NO_PROVISIONER = "kubernetes.io/no-provisioner"
SELECTED_NODE = "volume.kubernetes.io/selected-node"


def storage_class(name: str, provisioner: str, **fields: object) -> Json:
    """A StorageClass that waits for the first consumer, unless `volumeBindingMode` says otherwise."""
    return _storage("StorageClass", name, provisioner=provisioner, volumeBindingMode="WaitForFirstConsumer") | fields


def volume_claim(name: str, class_name: str, size: str = "1Gi", **spec: object) -> Json:
    """A PersistentVolumeClaim, by default ReadWriteOnce."""
    wanted = {
        "storageClassName": class_name,
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": size}},
    }
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": wanted | spec}


def csi_volume(name: str, class_name: str, driver: str, size: str = "1Gi", **spec: object) -> Json:
    """A PersistentVolume of a CSI driver, by default ReadWriteOnce and accessible from every node."""
    offered = {
        "storageClassName": class_name,
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": size},
        "csi": {"driver": driver, "volumeHandle": name},
    }
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": offered | spec}


def accessible_from(key: str, value: str) -> Json:
    """The `nodeAffinity` of a volume that only nodes with this label can use."""
    return {
        "required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]}]}
    }


def csi_driver(name: str, **spec: object) -> Json:
    """A CSIDriver."""
    return _storage("CSIDriver", name, spec=spec)


def csi_node(name: str, limits: Mapping[str, int]) -> Json:
    """A CSINode with the attach limit of each driver."""
    drivers = [{"name": driver, "nodeID": name, "allocatable": {"count": count}} for driver, count in limits.items()]
    return _storage("CSINode", name, spec={"drivers": drivers})


def storage_capacity(name: str, class_name: str, topology: Mapping[str, str], size: str) -> Json:
    """A CSIStorageCapacity for the nodes with these labels."""
    segment = {"matchLabels": dict(topology)}
    return _storage("CSIStorageCapacity", name, storageClassName=class_name, nodeTopology=segment, capacity=size)


def volume_attachment(volume: str, driver: str, node: str) -> Json:
    """A VolumeAttachment, named after its volume."""
    spec = {"attacher": driver, "nodeName": node, "source": {"persistentVolumeName": volume}}
    return _storage("VolumeAttachment", volume, spec=spec)


def mounts(*claims: str) -> list[Json]:
    """The `spec.volumes` of a pod that uses these claims."""
    return [{"name": claim, "persistentVolumeClaim": {"claimName": claim}} for claim in claims]


def ephemeral(name: str, class_name: str) -> Json:
    """An entry of `spec.volumes` for a generic ephemeral volume."""
    return {"name": name, "ephemeral": {"volumeClaimTemplate": {"spec": volume_claim(name, class_name)["spec"]}}}


def _storage(kind: str, name: str, **fields: object) -> Json:
    return {"apiVersion": STORAGE, "kind": kind, "metadata": {"name": name}, **fields}
