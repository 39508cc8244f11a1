"""Fields that the API server requires and no decision reads.

What a sketch of a cluster leaves out as a whole, such as images, only warns. An entry that is half written is refused.
"""

from collections.abc import Mapping

from dra_cli.manifests.api_validation.validators import Faults, Json, Validator, all_of, at, required
from dra_scheduling.wire import WireFault

LEFT_OUT = "got nothing: the API server would refuse the object"
OF_VOLUME_SOURCES = {
    "configMap": ("name",),
    "csi": ("driver",),
    "hostPath": ("path",),
    "nfs": ("server", "path"),
    "secret": ("secretName",),
}
NOT_A_SOURCE = frozenset(
    {
        "accessModes",
        "capacity",
        "claimRef",
        "mountOptions",
        "nodeAffinity",
        "persistentVolumeReclaimPolicy",
        "storageClassName",
        "volumeAttributesClassName",
        "volumeMode",
    }
)


class _LeftOut(WireFault):
    """A fault that a sketch may have."""


def _demands(*fields: str) -> Validator:
    present = all_of(*map(required, fields))
    # A value of another type is refused for that.
    return lambda value, path: present(value, path) if isinstance(value, Mapping) else iter(())


def _needs(*fields: str) -> Validator:
    present = _demands(*fields)
    return lambda value, path: (_LeftOut(fault.path, f"expected a value, {LEFT_OUT}") for fault in present(value, path))


def _has_ports(spec: Json, path: str) -> Faults:
    if not isinstance(spec, Mapping):
        return
    if spec.get("type") == "ExternalName":
        yield from _needs("externalName")(spec, path)
    elif spec.get("clusterIP") != "None" and spec.get("clusterIPs") != ["None"]:
        yield from _needs("ports")(spec, path)


def _has_source(spec: Json, path: str) -> Faults:
    if isinstance(spec, Mapping) and spec.keys() <= NOT_A_SOURCE:
        yield _LeftOut(path, f"expected a source such as csi or nfs, {LEFT_OUT}")


_CONTAINER = all_of(
    _demands("name"),
    _needs("image"),
    at("env.*", _demands("name")),
    at("env.*.valueFrom", at("configMapKeyRef", _demands("name", "key")), at("secretKeyRef", _demands("name", "key"))),
    at("envFrom.*", at("configMapRef", _demands("name")), at("secretRef", _demands("name"))),
    at("ports.*", _needs("containerPort")),
    at("volumeMounts.*", _demands("name", "mountPath")),
    at("volumeDevices.*", _demands("name", "devicePath")),
)
_POD = all_of(
    _needs("spec"),
    at("spec", _needs("containers"), at("containers.*", _CONTAINER), at("initContainers.*", _CONTAINER)),
    at("spec.volumes.*", *(at(source, _demands(*fields)) for source, fields in OF_VOLUME_SOURCES.items())),
)
_TEMPLATE = all_of(_needs("template"), at("template", _POD))
_JOB = all_of(_needs("spec"), at("spec", _TEMPLATE, at("template.spec", _needs("restartPolicy"))))
_WITH_SELECTOR = all_of(_needs("spec"), at("spec", _needs("selector"), _TEMPLATE))
REQUIRED_FIELDS: Mapping[str, Validator] = {
    "v1 Pod": _POD,
    "v1 ReplicationController": all_of(_needs("spec"), at("spec", _TEMPLATE)),
    "v1 Service": all_of(_needs("spec"), at("spec", _has_ports, at("ports.*", _demands("port")))),
    "v1 PersistentVolume": at("spec", _has_source),
    "batch/v1 Job": _JOB,
    "batch/v1 CronJob": all_of(_needs("spec"), at("spec", _needs("schedule", "jobTemplate"), at("jobTemplate", _JOB))),
    **{f"apps/v1 {kind}": _WITH_SELECTOR for kind in ("DaemonSet", "Deployment", "ReplicaSet", "StatefulSet")},
    "node.k8s.io/v1 RuntimeClass": _needs("handler"),
    "storage.k8s.io/v1 CSINode": at("spec.drivers.*", _needs("nodeID")),
    "storage.k8s.io/v1 VolumeAttachment": at("spec", _needs("source")),
}


def missing_fields(raw: Mapping[str, object]) -> tuple[tuple[WireFault, ...], tuple[WireFault, ...]]:
    """Return what a new object is refused for, and what a sketch may leave out."""
    validator = REQUIRED_FIELDS.get(f"{raw.get('apiVersion')} {raw.get('kind')}")
    faults = () if validator is None else tuple(validator(raw, "$"))
    left_out = tuple(one for one in faults if isinstance(one, _LeftOut))
    return tuple(one for one in faults if one not in left_out), left_out
