"""The YAML shorthand for devices, slices and claims; `README.md` beside this file has its words."""

from collections.abc import Mapping
from typing import Any

from dra_builders.manifests import attribute
from dra_scheduling.devices.ledger import Ledger, Source, held_by, holder_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.wire.objects import read_as

Json = dict[str, Any]
Written = Json | str
CLASSES: Mapping[str, Json] = {
    "a": {"selectors": [{"cel": {"expression": 'device.driver == "a"'}}]},
    "b": {"selectors": [{"cel": {"expression": 'device.driver == "b"'}}]},
    "any": {},
}
LABELS = {
    "zone": "topology.kubernetes.io/zone",
    "host": "kubernetes.io/hostname",
    "arch": "kubernetes.io/arch",
    "capacity": "karpenter.sh/capacity-type",
}


def merged(target: Json, patch: Json) -> Json:
    """Return the target after a JSON merge patch: mappings are merged, None removes, anything else replaces."""
    found = dict(target)
    for key, value in patch.items():
        if value is None:
            found.pop(key, None)
        else:
            are_mappings = isinstance(value, dict) and isinstance(found.get(key), dict)
            found[key] = merged(found[key], value) if are_mappings else value
    return found


def expressions(written: Json) -> list[Json]:
    """`zone: [a, b]` means one of these, `zone: [!a]` none of these, `zone: {operator: ...}` what it says."""
    found = []
    for key, values in written.items():
        entry: Json = {"key": LABELS.get(key, key)}
        if isinstance(values, dict):
            entry |= values
        else:
            listed = values if isinstance(values, list) else [values]
            is_negative = bool(listed) and str(listed[0]).startswith("!")
            entry |= {
                "operator": "NotIn" if is_negative else "In",
                "values": [str(each).lstrip("!") for each in listed],
            }
        found.append(entry)
    return found


def selector_of(where: list[Json] | Json) -> Json:
    if isinstance(where, dict) and "nodeSelectorTerms" in where:
        return where
    terms = where if isinstance(where, list) else [where]
    return {"nodeSelectorTerms": [{"matchExpressions": expressions(term)} for term in terms]}


def reach(where: list[Json] | Written) -> Json:
    if not isinstance(where, str):
        return {"nodeSelector": selector_of(where)}
    flags = {"all": "allNodes", "each": "perDeviceNodeSelection"}
    return {flags[where]: True} if where in flags else {"nodeName": where}


def taint(written: str) -> Json:
    """`key:Effect` or `key=value:Effect`."""
    text, _, effect = written.rpartition(":")
    key, _, value = text.partition("=")
    return {"key": key, **({"value": value} if value else {}), "effect": effect}


def toleration(written: str) -> Json:
    """Written as a taint; a key, value or effect that is left out stands for any."""
    return {**taint(written), "operator": "Equal" if "=" in written else "Exists"}


def classes_of(case: Json) -> dict[str, DeviceClass]:
    specs = {**CLASSES, **case.get("classes", {})}
    return {name: read_as(DeviceClass, {"metadata": {"name": name}, "spec": spec}) for name, spec in specs.items()}


def device(written: Written) -> Json:
    said: Json = {"name": written} if isinstance(written, str) else written
    policies = said.get("policy", {})
    return {
        "name": said["name"],
        "attributes": {key: attribute(value) for key, value in said.get("is", {}).items()},
        "capacity": {
            key: {"value": str(value), **({"requestPolicy": policies[key]} if key in policies else {})}
            for key, value in said.get("has", {}).items()
        },
        "consumesCounters": [
            {
                "counterSet": name,
                "counters": {key: {"value": str(amount)} for key, amount in counters.items()},
                "compatibilityGroups": said.get("groups", {}).get(name, []),
            }
            for name, counters in said.get("draws", {}).items()
        ],
        **({"taints": [taint(text) for text in said["taints"]]} if "taints" in said else {}),
        "allowMultipleAllocations": said.get("shared", False),
        "bindsToNode": said.get("binds", False),
        "bindingConditions": said.get("conditions", []),
        "bindingFailureConditions": said.get("failures", []),
        "nodeAllocatableResources": said.get("of_node", {}),
        **(reach(said["node"]) if "node" in said else {}),
    }


def slice_of(number: int, written: Json) -> ResourceSlice:
    name = written.get("name", f"s{number}")
    owners = [{"apiVersion": "v1", "kind": "Node", "name": each, "uid": each} for each in written.get("owner", [])]
    pool = {
        "name": written.get("pool", "p"),
        "generation": written.get("generation", 1),
        "resourceSliceCount": written.get("count", 1),
    }
    counters = [
        {"name": key, "counters": {each: {"value": str(value)} for each, value in amounts.items()}}
        for key, amounts in written.get("counters", [])
    ]
    spec = {
        "driver": written.get("driver", "a"),
        "pool": pool,
        **reach(written.get("node", "all")),
        "devices": [device(each) for each in written.get("devices", [])],
        "sharedCounters": counters,
        "skipNodeOperations": written.get("skips", []),
    }
    return read_as(ResourceSlice, {"metadata": {"name": name, "ownerReferences": owners}, "spec": spec})


def wish(written: Json) -> Json:
    count = written.get("count", 1)
    selectors = [{"cel": {"expression": text}} if isinstance(text, str) else text for text in written.get("where", [])]
    amounts = {key: str(value) for key, value in written.get("takes", {}).items()}
    return {
        "deviceClassName": written.get("class", "a"),
        "selectors": selectors,
        **({"allocationMode": "All"} if count == "all" else {"count": count}),
        **({"allocationMode": written["mode"]} if "mode" in written else {}),
        "tolerations": [toleration(text) for text in written.get("tolerates", [])],
        **({"adminAccess": True} if written.get("admin") else {}),
        **({"capacity": {"requests": amounts}} if amounts else {}),
        "derivedAttributes": [{"name": name, "expression": text} for name, text in written.get("derives", {}).items()],
    }


def request(written: Written) -> Json:
    said: Json = {"name": written} if isinstance(written, str) else written
    if "first" in said:
        return {"name": said["name"], "firstAvailable": [{"name": sub["name"], **wish(sub)} for sub in said["first"]]}
    return {"name": said["name"], "exactly": wish(said)}


def claim_of(name: str, written: list[Written] | Json) -> ResourceClaim:
    """A claim; `namespace/name` puts it in another namespace than `default`."""
    said: Json = {"requests": written} if isinstance(written, list) else written
    namespace, _, short = name.rpartition("/")
    constraints = [
        {f"{kind}Attribute": key, "requests": requests}
        for kind in ("match", "distinct")
        for key, requests in said.get(kind, [])
    ] + said.get("constraints", [])
    config = [
        {"requests": requests, "opaque": {"driver": "a", "parameters": {"is": label}}}
        for label, requests in said.get("config", [])
    ]
    asked = {
        "requests": [request(each) for each in said.get("requests", ["r"])],
        "constraints": constraints,
        "config": config,
    }
    metadata = {"name": short, "namespace": namespace or "default", "uid": f"uid-{name}"}
    return read_as(ResourceClaim, {"metadata": metadata, "spec": {"devices": asked}, "status": status_of(said)})


def status_of(said: Json) -> Json:
    if "has" not in said:
        return {}
    served = {"request": said["got"]} if "got" in said else {}
    results = [result_of(number, each) | served for number, each in enumerate(said["has"])]
    allocation: Json = {"devices": {"results": results}}
    if "at" in said:
        allocation["nodeSelector"] = selector_of(said["at"])
    users = [
        {"resource": "pods", "name": each, "uid": each} if isinstance(each, str) else each
        for each in said.get("users", [])
    ]
    return {"allocation": allocation, "reservedFor": users}


def result_of(number: int, written: Written) -> Json:
    text, amounts = (written, None) if isinstance(written, str) else (written["device"], written.get("takes", {}))
    id_ = device_id(text)
    found: Json = {"request": "r", "driver": id_.driver, "pool": id_.pool, "device": id_.device}
    if amounts is not None:
        found |= {"shareID": f"share-{number}", "consumedCapacity": {key: str(value) for key, value in amounts.items()}}
    if isinstance(written, dict) and written.get("admin"):
        found["adminAccess"] = True
    return found


def device_id(text: str) -> DeviceID:
    """`pool/device`, of driver `a` unless there is a driver in front."""
    *driver, pool, name = text.split("/")
    return DeviceID(driver[0] if driver else "a", pool, name)


def held_claims(taken: list[Written]) -> list[ResourceClaim]:
    return [claim_of(f"held-{number}", {"has": [each]}) for number, each in enumerate(taken)]


def ledger_of(claims: list[ResourceClaim]) -> Ledger:
    ledger = Ledger()
    for claim in claims:
        held = held_by(holder_of(claim), claim.status.allocation)
        ledger.put(Source("claim", claim.metadata.uid), held)
    return ledger
