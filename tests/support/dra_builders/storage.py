"""The YAML shorthand for storage objects; `README.md` beside this file has its words."""

from dra_builders import storage_manifests as manifest
from dra_builders.shorthand import LABELS, Json, Written, expressions, merged, selector_of
from dra_scheduling.model.persistent_volumes import BIND_COMPLETED, SELECTED_NODE
from dra_scheduling.model.storage import MIGRATED_PLUGINS

CLASS = "std"
DRIVER = "csi"


def pod_volume(written: Written) -> Json:
    """Return an entry of `spec.volumes`: a claim by name, `{scratch: NAME}` for an ephemeral one, or as written."""
    if isinstance(written, str):
        return dict(manifest.mounts(written)[0])
    return dict(manifest.ephemeral(written["scratch"], CLASS)) if "scratch" in written else written


def _storage_class(name: str, said: Json) -> Json:
    at = said.get("at", [])
    terms = [
        {"matchLabelExpressions": [{"key": one["key"], "values": one["values"]} for one in expressions(term)]}
        for term in (at if isinstance(at, list) else [at])
    ]
    driver = manifest.NO_PROVISIONER if said.get("static") else said.get("driver", DRIVER)
    mode = said.get("mode", "WaitForFirstConsumer")
    return manifest.storage_class(name, driver, allowedTopologies=terms, volumeBindingMode=mode)


def _claim(key: str, said: Json) -> Json:
    namespace, _, name = key.rpartition("/")
    meta: Json = {"namespace": namespace or "default", "uid": f"uid-{key}", "annotations": {}}
    if "pv" in said:
        meta["annotations"][BIND_COMPLETED] = "yes"
    if "node" in said:
        meta["annotations"][SELECTED_NODE] = said["node"]
    if "of" in said:
        owner = {"apiVersion": "v1", "kind": "Pod", "name": said["of"], "uid": said["of"], "controller": True}
        meta["ownerReferences"] = [owner]
    spec = {"volumeName": said.get("pv"), "accessModes": said.get("modes", ["ReadWriteOnce"])}
    claim = manifest.volume_claim(name, said.get("class", CLASS), said.get("size", "1Gi"))
    return merged(claim, {"metadata": meta, "spec": spec, "status": {"phase": "Bound" if "pv" in said else "Pending"}})


def _volume(name: str, said: Json) -> Json:
    spec: Json = {"accessModes": said.get("modes", ["ReadWriteOnce"])}
    if "at" in said:
        spec["nodeAffinity"] = {"required": selector_of(said["at"])}
    if "claim" in said:
        spec["claimRef"] = {"namespace": "default", "name": said["claim"]}
    if "source" in said:
        spec |= {"csi": None, **said["source"]}
    meta = {"uid": name, "labels": _labels(said.get("labels", {}))}
    volume = manifest.csi_volume(name, said.get("class", CLASS), said.get("driver", DRIVER), said.get("size", "1Gi"))
    return merged(
        volume, {"metadata": meta, "spec": spec, "status": {"phase": "Bound" if "claim" in said else "Available"}}
    )


def _csi_node(name: str, said: Json) -> Json:
    annotations = {MIGRATED_PLUGINS: said.get("migrated")}
    return merged(manifest.csi_node(name, said.get("limits", {})), {"metadata": {"annotations": annotations}})


def _csi_driver(name: str, said: Json) -> Json:
    spec = {"storageCapacity": said.get("capacity"), "preventPodSchedulingIfMissing": said.get("required")}
    return merged(manifest.csi_driver(name), {"spec": spec})


def _capacity(name: str, said: Json) -> Json:
    at = said.get("at", {})
    capacity = manifest.storage_capacity(name, said.get("class", CLASS), {} if at == "nowhere" else _labels(at), "")
    fields = {"metadata": {"namespace": "default"}, "capacity": said.get("size"), "maximumVolumeSize": said.get("max")}
    return merged(capacity, fields | ({"nodeTopology": None} if at == "nowhere" else {}))


def _attachment(name: str, said: Json) -> Json:
    return manifest.volume_attachment(name, said.get("driver", DRIVER), said["node"])


def _labels(written: Json) -> dict[str, str]:
    return {LABELS.get(key, key): value for key, value in written.items()}


STORAGE_MAKERS = {
    "storageClasses": _storage_class,
    "csiDrivers": _csi_driver,
    "csiNodes": _csi_node,
    "capacities": _capacity,
    "pvs": _volume,
    "pvcs": _claim,
    "attachments": _attachment,
}
