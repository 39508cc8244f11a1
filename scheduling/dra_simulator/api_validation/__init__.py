"""What the API server would refuse of Kubernetes' own kinds: such an object can never be in a cluster."""

from collections.abc import Mapping

from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.wire import KubernetesObject, WireFault
from dra_simulator.api_validation import volume_fields
from dra_simulator.api_validation.claim_fields import CLAIM_SPEC, CLASS_SPEC
from dra_simulator.api_validation.pod_fields import pod_spec
from dra_simulator.api_validation.slice_fields import slice_faults
from dra_simulator.api_validation.validators import LABEL_SELECTOR, LABELS, at

VALIDATORS = {
    "ResourceClaim": at("spec", CLAIM_SPEC),
    "ResourceClaimTemplate": at("spec.spec", CLAIM_SPEC),
    "DeviceClass": at("spec", CLASS_SPEC),
    "PersistentVolumeClaim": volume_fields.VOLUME_CLAIM,
    "PersistentVolume": volume_fields.VOLUME,
    "StorageClass": volume_fields.STORAGE_CLASS,
    "CSINode": volume_fields.CSI_NODE,
    "CSIStorageCapacity": volume_fields.STORAGE_CAPACITY,
    "VolumeAttachment": volume_fields.VOLUME_ATTACHMENT,
    "Service": at("spec.selector", LABELS),
    "ReplicaSet": at("spec.selector", LABEL_SELECTOR),
    "StatefulSet": at("spec.selector", LABEL_SELECTOR),
}


def refused(value: KubernetesObject, raw: Mapping[str, object]) -> tuple[WireFault, ...]:
    """Return what the API server would refuse of an object that was read from `raw`; nothing for custom kinds."""
    if isinstance(value, ResourceSlice):
        return tuple(slice_faults(value))
    if isinstance(value, Pod):
        return tuple(at("spec", pod_spec(value.metadata.labels))(raw, "$"))
    validator = VALIDATORS.get(type(value).__name__)
    return () if validator is None else tuple(validator(raw, "$"))
