"""What the server fills into objects of some kinds, and the changes that it refuses."""

import re
from collections.abc import Callable

from dra_apiserver.object_store import with_metadata
from dra_apiserver.served_kinds import ServedKind
from dra_apiserver.statuses import invalid
from dra_kube.api import Json

GRACE_SECONDS = 30
MOST_CONSUMERS = 256
LONGEST_NAME = 253
MOST_ANNOTATION_BYTES = 256 * 1024
_FIRST_STATUS: dict[str, Json] = {
    "pods": {"phase": "Pending"},
    "namespaces": {"phase": "Active"},
    "persistentvolumes": {"phase": "Pending"},
    "persistentvolumeclaims": {"phase": "Pending"},
    "resourceclaims": {},
    "poddisruptionbudgets": dict.fromkeys(
        ("currentHealthy", "desiredHealthy", "disruptionsAllowed", "expectedPods"), 0
    ),
}
_NAME = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_LABEL_VALUE = re.compile(r"([A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?)?", re.ASCII)
_MUTABLE_IN_PODS = frozenset(
    {"containers", "initContainers", "activeDeadlineSeconds", "tolerations", "schedulingGates"}
)
_MUTABLE_WHILE_GATED = _MUTABLE_IN_PODS | {"nodeSelector", "affinity"}


def first_status(kind: ServedKind, value: Json) -> Json | None:
    """Return the status of a new object, of a kind whose status is a subresource."""
    if kind.name == "pods" and value.get("spec", {}).get("schedulingGates"):
        message = "Scheduling is blocked due to non-empty scheduling gates"
        gated = {"type": "PodScheduled", "status": "False", "reason": "SchedulingGated", "message": message}
        return {
            "phase": "Pending",
            "conditions": [{**gated, "lastTransitionTime": value["metadata"]["creationTimestamp"]}],
        }
    return value.get("status") if kind.name == "nodes" else _FIRST_STATUS.get(kind.name)


def with_defaults(kind: ServedKind, value: Json) -> Json:
    """Return an object of one of Kubernetes' kinds with the defaults that bear on scheduling."""
    fill = _DEFAULTS.get(kind.name)
    return fill(value) if fill else value


def check(kind: ServedKind, before: Json | None, after: Json) -> None:
    """Raise a 422 if the object may not be created, or changed in this way."""
    _check_metadata(before["metadata"] if before else {}, after["metadata"])
    if before is not None and (rule := _CHANGES.get(kind.name)):
        rule(before, after)


def _check_metadata(old: Json, new: Json) -> None:
    if not old and (len(new["name"]) > LONGEST_NAME or not _NAME.fullmatch(new["name"])):
        raise invalid("metadata.name", "must be a lowercase RFC 1123 subdomain")
    if old and new["uid"] != old["uid"]:
        raise invalid("metadata.uid", "field is immutable")
    if "deletionTimestamp" in old and set(new.get("finalizers", ())) - set(old.get("finalizers", ())):
        raise invalid("metadata.finalizers", "no new finalizers can be added if the object is being deleted")
    labels, notes = new.get("labels"), new.get("annotations")
    if labels and labels is not old.get("labels") and not all(map(_LABEL_VALUE.fullmatch, labels.values())):
        raise invalid("metadata.labels", "a value is no valid label")
    if notes and sum(len(key) + len(text.encode()) for key, text in notes.items()) > MOST_ANNOTATION_BYTES:
        raise invalid("metadata.annotations", "Too long")


def _pod(pod: Json) -> Json:
    spec = {
        "schedulerName": "default-scheduler",
        "restartPolicy": "Always",
        "terminationGracePeriodSeconds": GRACE_SECONDS,
        **pod.get("spec", {}),
    }
    for name in ("containers", "initContainers"):
        if name in spec:
            spec[name] = [_container(one) for one in spec[name]]
    return {**pod, "spec": spec}


def _container(container: Json) -> Json:
    resources = container.get("resources") or {}
    if not resources.get("limits"):
        return container
    return {**container, "resources": {**resources, "requests": resources["limits"] | resources.get("requests", {})}}


def _claim(claim: Json) -> Json:
    spec = claim.get("spec") or {}
    devices = spec.get("devices") or {}
    if devices.get("requests"):
        devices = {**devices, "requests": [_request(one) for one in devices["requests"]]}
    return {**claim, "spec": {**spec, "devices": devices}}


def _request(request: Json) -> Json:
    if "exactly" in request:
        return {**request, "exactly": _counted(request["exactly"])}
    return {**request, "firstAvailable": [_counted(one) for one in request.get("firstAvailable", ())]}


def _counted(request: Json) -> Json:
    return (
        request if request.get("allocationMode") == "All" else {"allocationMode": "ExactCount", "count": 1, **request}
    )


def _template(template: Json) -> Json:
    return {**template, "spec": _claim(template.get("spec") or {})}


def _with_volume_mode(value: Json) -> Json:
    return {**value, "spec": {"volumeMode": "Filesystem", **value.get("spec", {})}}


def _namespace(namespace: Json) -> Json:
    metadata = namespace["metadata"]
    return with_metadata(
        namespace, labels=metadata.get("labels", {}) | {"kubernetes.io/metadata.name": metadata["name"]}
    )


def _pod_change(before: Json, after: Json) -> None:
    old, new = before.get("spec", {}), after.get("spec", {})
    gates = old.get("schedulingGates") or ()
    mutable = _MUTABLE_WHILE_GATED if gates else _MUTABLE_IN_PODS
    if old != new and any(old.get(name) != new.get(name) for name in {*old, *new} - mutable):
        raise invalid("spec", "pod updates may not change these fields")
    for index, gate in enumerate(new.get("schedulingGates") or ()):
        if gate not in gates:
            raise invalid(f"spec.schedulingGates[{index}].name", "only deletion is allowed")
    nominated = after.get("status", {}).get("nominatedNodeName")
    if old.get("nodeName") and nominated and nominated != before.get("status", {}).get("nominatedNodeName"):
        raise invalid("status.nominatedNodeName", "may not be set on pods that are already bound to a node")


def _spec_change(before: Json, after: Json) -> None:
    if before.get("spec") != after.get("spec"):
        raise invalid("spec", "field is immutable")


def _claim_change(before: Json, after: Json) -> None:
    _spec_change(before, after)
    old, new = before.get("status") or {}, after.get("status") or {}
    users = new.get("reservedFor") or ()
    if old.get("allocation") and new.get("allocation") and old["allocation"] != new["allocation"]:
        raise invalid("status.allocation", "field is immutable")
    if users and "allocation" not in new:
        raise invalid("status.reservedFor", "may not be specified when `allocated` is not set")
    if len(users) > MOST_CONSUMERS:
        raise invalid("status.reservedFor", "Too many")
    uids = [one["uid"] for one in users]
    for index, uid in enumerate(uids):
        if uid in uids[:index]:
            raise invalid(f"status.reservedFor[{index}]", "Duplicate value")
    if "deletionTimestamp" in before["metadata"] and any(one not in old.get("reservedFor", ()) for one in users):
        raise invalid("status.reservedFor", "new entries may not be added while `deletionTimestamp` is set")


def _slice_change(before: Json, after: Json) -> None:
    old, new = before["spec"], after["spec"]
    for name in ("driver", "nodeName"):
        if old.get(name) != new.get(name):
            raise invalid(f"spec.{name}", "field is immutable")
    if old["pool"]["name"] != new["pool"]["name"]:
        raise invalid("spec.pool.name", "field is immutable")


def _request_change(before: Json, after: Json) -> None:
    for name in ("podName", "podUID"):
        if name in before["spec"] and before["spec"][name] != after["spec"].get(name):
            raise invalid(f"spec.{name}", "cannot change")


_DEFAULTS: dict[str, Callable[[Json], Json]] = {
    "pods": _pod,
    "resourceclaims": _claim,
    "resourceclaimtemplates": _template,
    "namespaces": _namespace,
    "persistentvolumeclaims": _with_volume_mode,
    "persistentvolumes": _with_volume_mode,
}
_CHANGES: dict[str, Callable[[Json, Json], None]] = {
    "pods": _pod_change,
    "resourceclaims": _claim_change,
    "resourceclaimtemplates": _spec_change,
    "resourceslices": _slice_change,
    "bindrequests": _request_change,
    "nodeclaims": _spec_change,
}
