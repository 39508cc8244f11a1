"""What the API server would refuse of Kubernetes' own kinds: such an object can never be in a cluster."""

from collections.abc import Mapping

from dra_cli.manifests.api_validation import volume_fields, workload_fields
from dra_cli.manifests.api_validation.claim_fields import CLAIM_SPEC, CLASS_SPEC, claim_faults, class_faults
from dra_cli.manifests.api_validation.pod_fields import pod_spec
from dra_cli.manifests.api_validation.slice_fields import slice_faults
from dra_cli.manifests.api_validation.validators import (
    LABEL_KEY,
    LABEL_SELECTOR,
    LABEL_VALUE,
    LABELS,
    Faults,
    Json,
    Validator,
    at,
    one_of,
    required,
    text,
)
from dra_scheduling.jobs.system_pods import BUILT_IN_PRIORITIES
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.wire import KubernetesObject, WireFault

EFFECTS = ("NoSchedule", "NoExecute", "None")
NODE_EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")
HIGHEST_PRIORITY = 1_000_000_000


def _priority(raw: Json, path: str) -> Faults:
    if (raw.get("value") or 0) > HIGHEST_PRIORITY and raw["metadata"]["name"] not in BUILT_IN_PRIORITIES:
        yield WireFault(f"{path}.value", f"expected at most {HIGHEST_PRIORITY}, got {raw['value']}")


VALIDATORS: Mapping[str, Validator] = {
    "PriorityClass": _priority,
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
    "ReplicaSet": workload_fields.WITH_SELECTOR,
    "StatefulSet": workload_fields.WITH_SELECTOR,
    "Deployment": workload_fields.WITH_SELECTOR,
    "DaemonSet": workload_fields.WITH_SELECTOR,
    "ReplicationController": workload_fields.REPLICATION_CONTROLLER,
    "BatchJob": workload_fields.JOB,
    "CronJob": workload_fields.CRON_JOB,
    "PodDisruptionBudget": at("spec.selector", LABEL_SELECTOR),
    "DeviceTaintRule": at("spec.taint", required("effect", text(EFFECTS.__contains__, f"one of {', '.join(EFFECTS)}"))),
    "Node": at(
        "spec.taints.*", required("key", LABEL_KEY), at("value", LABEL_VALUE), required("effect", one_of(*NODE_EFFECTS))
    ),
}


def refused(value: KubernetesObject, raw: Mapping[str, object]) -> tuple[WireFault, ...]:
    """Return what the API server would refuse of an object that was read from `raw`; nothing for custom kinds."""
    if isinstance(value, ResourceSlice):
        return tuple(slice_faults(value))
    if isinstance(value, Pod):
        return tuple(at("spec", pod_spec(value.metadata.labels))(raw, "$"))
    validator = VALIDATORS.get(type(value).__name__)
    faults = () if validator is None else tuple(validator(raw, "$"))
    reported = tuple(one.path for one in faults)
    return (*faults, *(one for one in _of_requests(value) if not one.path.startswith(reported)))


def _of_requests(value: KubernetesObject) -> Faults:
    match value:
        case ResourceClaim():
            yield from claim_faults(value.spec, "$.spec")
        case ResourceClaimTemplate():
            yield from claim_faults(value.spec.spec, "$.spec.spec")
        case DeviceClass():
            yield from class_faults(value)
        case _:
            return
