"""What the API server refuses of the storage fields that scheduling reads (pkg/apis/{core,storage}/validation)."""

from dra_cli.manifests.api_validation import validators as valid
from dra_cli.manifests.api_validation.validators import Faults, Json, all_of, at, one_of, required, unique
from dra_scheduling.wire import WireFault


def _once_pod_alone(modes: Json, path: str) -> Faults:
    if isinstance(modes, list) and 0 < modes.count("ReadWriteOncePod") < len(modes):
        yield WireFault(path, "expected no other access mode beside ReadWriteOncePod")


def _local_has_affinity(spec: Json, path: str) -> Faults:
    if spec.get("local") is not None and spec.get("nodeAffinity") is None:
        yield WireFault(f"{path}.nodeAffinity", "expected one for a local volume, got nothing")


_ACCESS_MODE = one_of("ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany", "ReadWriteOncePod")
_SIZE = required("storage", valid.POSITIVE)
_CLAIM_OR_VOLUME = all_of(
    required("accessModes", at("*", _ACCESS_MODE), _once_pod_alone),
    at("volumeMode", one_of("Filesystem", "Block")),
    # An empty name asks for a volume without a class.
    at("storageClassName", lambda name, path: valid.OBJECT_NAME(name, path) if name else iter(())),
)
VOLUME_CLAIM = required(
    "spec", _CLAIM_OR_VOLUME, required("resources", required("requests", _SIZE)), at("selector", valid.LABEL_SELECTOR)
)
VOLUME = required(
    "spec",
    _CLAIM_OR_VOLUME,
    required("capacity", _SIZE),
    at("csi", required("driver", valid.DRIVER), required("volumeHandle")),
    at("nodeAffinity", required("required", required("nodeSelectorTerms", at("*", valid.NODE_SELECTOR_TERM)))),
    _local_has_affinity,
)
STORAGE_CLASS = all_of(
    required("provisioner"),
    at("volumeBindingMode", one_of("Immediate", "WaitForFirstConsumer")),
    at("allowedTopologies.*.matchLabelExpressions", unique("*.key")),
    at("allowedTopologies.*.matchLabelExpressions.*", required("key", valid.LABEL_KEY), required("values")),
)
CSI_NODE = at(
    "spec.drivers",
    unique("*.name"),
    at("*", required("name", valid.DRIVER), at("allocatable.count", valid.NOT_NEGATIVE)),
)
STORAGE_CAPACITY = all_of(
    required("storageClassName", valid.OBJECT_NAME),
    at("nodeTopology", valid.LABEL_SELECTOR),
    at("capacity", valid.NOT_NEGATIVE),
)
VOLUME_ATTACHMENT = required("spec", required("attacher"), required("nodeName", valid.OBJECT_NAME))
POD_VOLUMES = all_of(
    unique("volumes.*.name"),
    at("volumes.*", required("name", valid.DNS_LABEL)),
    at("volumes.*.persistentVolumeClaim", required("claimName")),
    # The server requires the template, but `dra dump` leaves it out.
    at("volumes.*.ephemeral.volumeClaimTemplate", VOLUME_CLAIM),
)
