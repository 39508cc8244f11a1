"""What the API server refuses of names, labels and annotations (pkg/api/validation of k8s.io/apimachinery)."""

from collections.abc import Mapping

from dra_cli.manifests.api_validation import validators as valid
from dra_cli.manifests.api_validation.validators import Faults, Json, Validator, all_of, at, at_most, keys, text
from dra_cli.manifests.names_and_uids import CLUSTER_SCOPED
from dra_cli.manifests.unknown_fields import type_fault
from dra_scheduling.wire import WireFault
from kube_cel.functions.kubernetes import has_shape, is_label_key

MOST_ANNOTATION_BYTES = 256 * 1024
GENERATED_FROM = 58
"""The server cuts `generateName` to this length, and adds five characters."""

_PATH_SEGMENT = text(lambda name: name not in {".", ".."} and not {"/", "%"} & set(name), "a name without / and %")
_NAMES: Mapping[str, Validator] = {
    "v1 Namespace": valid.DNS_LABEL,
    "v1 Service": valid.DNS_LABEL,
    "v1 Event": _PATH_SEGMENT,
    "apps/v1 StatefulSet": valid.DNS_LABEL,
    "batch/v1 Job": all_of(valid.OBJECT_NAME, at_most(63, "characters")),
    "batch/v1 CronJob": all_of(valid.OBJECT_NAME, at_most(52, "characters")),
    "policy/v1 PodDisruptionBudget": _PATH_SEGMENT,
    "storage.k8s.io/v1 CSIDriver": text(lambda name: has_shape("dns1123Subdomain", name.lower()), "a driver's name"),
}


def _typed(type_name: str, *validators: Validator) -> Validator:
    inner = all_of(*validators)

    def validate(value: Json, path: str) -> Faults:
        fault = type_fault(value, type_name, path)
        return inner(value, path) if fault is None else iter((fault,))

    return validate


def _bytes_of(notes: Json) -> int:
    return sum(len(f"{key}{value}".encode(errors="replace")) for key, value in notes.items())


_KEY = "a key such as example.com/rack"
_LABELS = _typed("{}", keys(text(is_label_key, _KEY)), at("*", _typed("string", valid.LABEL_VALUE)))
_ANNOTATIONS = _typed(
    "{}",
    keys(text(lambda key: is_label_key(key.lower()), _KEY)),
    at("*", _typed("string")),
    at_most(MOST_ANNOTATION_BYTES, "bytes", _bytes_of),
)
LABELS_AND_ANNOTATIONS = at("metadata", at("labels", _LABELS), at("annotations", _ANNOTATIONS))


def metadata_faults(raw: Mapping[str, object]) -> tuple[WireFault, ...]:
    """Return what is wrong with the metadata of an object as it was written, whatever the types in it are."""
    metadata, kind = raw.get("metadata"), str(raw.get("kind"))
    if not isinstance(metadata, Mapping):
        return ()
    found = list(LABELS_AND_ANNOTATIONS(raw, "$"))
    of_name = _typed("string", _NAMES.get(f"{raw.get('apiVersion')} {kind}", valid.OBJECT_NAME))
    if (name := metadata.get("name")) not in (None, ""):
        found += of_name(name, "$.metadata.name")
    elif isinstance(prefix := metadata.get("generateName"), str) and prefix:
        found += of_name(f"{prefix[:GENERATED_FROM]}xxxxx", "$.metadata.generateName")
    if (namespace := metadata.get("namespace")) not in (None, "") and kind not in CLUSTER_SCOPED:
        found += _typed("string", valid.DNS_LABEL)(namespace, "$.metadata.namespace")
    return tuple(found)
