"""The objects of a history that belong to no workload."""

from math import ceil, inf

from dra_histories.checker.events import (
    BY_LABEL,
    BY_SELECTOR,
    BY_TYPO,
    NODE_CPUS,
    NODE_GIB,
    UNLIMITED,
    ModelTerms,
    NodeSet,
    QueueSet,
)
from dra_histories.plans import INFERENCE, PLACEHOLDER, PRIORITIES, SYSTEM_CLASS, SYSTEM_PRIORITY, TRAIN
from dra_scheduling.basics.times import seconds_of, time_of

GPU, DRIVER, NAMESPACE = "nvidia.com/gpu", "gpu.nvidia.com", "default"
FAULT, FAULT_CONDITION = "gpu.nvidia.com/xid", "GpuMemWatch"
RACK, PRODUCT = "example.com/rack", "nvidia.com/gpu.product"
RESOURCES, GROUPS = "resource.k8s.io/v1", "scheduling.k8s.io/v1beta1"
MIG, UNREACHABLE = "mig.nvidia.com", "node.kubernetes.io/unreachable"
CARD_GIB = 80
FRACTION = "gpu-fraction"
SHAREABLE = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "80Gi"}}}
VALUES = PRIORITIES | {SYSTEM_CLASS: SYSTEM_PRIORITY, INFERENCE: 125, PLACEHOLDER: -10, "": 0}
BY_UNKNOWN_FIELD = "future"
"""A model that no node has, and that pods ask for in a field which the scheduler does not know."""
START = seconds_of("2026-01-01T00:00:00Z")


def manifest(api_version: str, kind: str, name: str, metadata=None, **fields) -> dict:
    meta = {"name": name, "uid": f"{kind}-{name}".lower(), **(metadata or {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": meta, **fields}


def reference(owner: dict) -> dict:
    meta = owner["metadata"]
    return {key: owner[key] for key in ("apiVersion", "kind")} | {
        "name": meta["name"],
        "uid": meta["uid"],
        "controller": True,
    }


def classes(optional: tuple[str, ...] = (TRAIN,)) -> list[dict]:
    names = [one for one in VALUES if one in optional or one not in {"", TRAIN, INFERENCE, PLACEHOLDER}]
    selector = {"cel": {"expression": f'device.driver == "{DRIVER}"'}}
    return [
        manifest(RESOURCES, "DeviceClass", DRIVER, spec={"selectors": [selector], "extendedResourceName": GPU}),
        *(manifest("scheduling.k8s.io/v1", "PriorityClass", name, value=VALUES[name]) for name in names),
    ]


def mig_classes() -> list[dict]:
    """Return the classes of whole GPUs and of partitions, for a cluster that has both."""
    of_driver, is_part = f'device.driver == "{DRIVER}"', f'("profile" in device.attributes["{DRIVER}"])'
    whole, part = ({"selectors": [{"cel": {"expression": f"{of_driver} && {no}{is_part}"}}]} for no in ("!", ""))
    return [
        manifest(RESOURCES, "DeviceClass", DRIVER, spec=whole | {"extendedResourceName": GPU}),
        manifest(RESOURCES, "DeviceClass", MIG, spec=part),
    ]


def model_attributes(model: str) -> dict:
    return {"attributes": {"productName": {"string": model}}} if model else {}


def on_model(model: str) -> dict:
    return {"affinity": {"model": model}} if model == BY_UNKNOWN_FIELD else {"nodeSelector": {PRODUCT: model}}


def _model_selectors(model: str) -> list[dict]:
    is_model = f'device.attributes["{DRIVER}"].productName == "{model}"'
    return [{"cel": {"expression": f'device.driver == "{DRIVER}" && {is_model}'}}]


def claim_spec(gpus: float, *, is_mig: bool = False, model: str = "") -> dict:
    request = {"deviceClassName": MIG if is_mig else DRIVER, "count": ceil(gpus)}
    request |= {"selectors": _model_selectors(model)} if model else {}
    if gpus < 1 and not is_mig:
        request["capacity"] = {"requests": {"memory": f"{gpus * CARD_GIB:g}Gi"}}
    return {"devices": {"requests": [{"name": "gpu", "exactly": request}]}}


def node_objects(node: NodeSet) -> list[dict]:
    allocatable = {"cpu": str(NODE_CPUS), "memory": f"{NODE_GIB}Gi", "pods": "110"} | (
        {GPU: str(node.gpus)} if node.has_plugin else {}
    )
    status = {
        "allocatable": allocatable,
        "conditions": [{"type": "Ready", "status": "Unknown" if node.is_dead else "True"}],
    }
    labels = {"labels": {"kubernetes.io/hostname": node.name, RACK: f"r{node.rack}"}}
    labels["labels"] |= {PRODUCT: node.model} if node.model else {}
    if node.maintenance:
        at, until = (time_of(START + one) for one in node.maintenance)
        labels["annotations"] = {"dra-scheduler.dev/maintenance-at": at, "dra-scheduler.dev/maintenance-until": until}
    unreachable = {"taints": [{"key": UNREACHABLE, "effect": one} for one in ("NoSchedule", "NoExecute")]}
    spec = unreachable if node.is_dead else {"unschedulable": node.is_cordoned and not (node.maintenance or node.fault)}
    if node.fault[:1] == ("taint",):
        spec["taints"] = [{"key": FAULT, "effect": "NoSchedule"}]
    elif node.fault:
        since = time_of(START + node.fault[1])
        status["conditions"].append({"type": FAULT_CONDITION, "status": "True", "lastTransitionTime": since})
    spec |= {"providerID": f"cloud://{node.name}"} if node.has_provider else {}
    found = [manifest("v1", "Node", node.name, labels, spec=spec, status=status)]
    if node.has_dra:
        pool = {"name": node.name, "generation": 1, "resourceSliceCount": 1 + (node.has_mig and not node.is_split)}
        taints = [{"key": FAULT, "effect": "NoSchedule"}]
        names = (f"gpu-{index}" for index in range(node.gpus))
        # Claims that name no amount take a share of all the memory.
        shared = (SHAREABLE if node.has_shares else {}) | model_attributes(node.model)
        devices = [{"name": name, "taints": taints if name in node.tainted else [], **shared} for name in names]
        spec = {"driver": DRIVER, "nodeName": node.name, "pool": pool, "devices": devices}
        found += (
            _with_partitions(spec, is_split=node.is_split)
            if node.has_mig
            else [manifest(RESOURCES, "ResourceSlice", node.name, spec=spec)]
        )
    return found


def _with_partitions(spec: dict, *, is_split: bool) -> list[dict]:
    """Return slices in which each GPU is published as two halves, and unless it `is_split` also whole.

    Split cards have no counters, as with static MIG, so only the name of an A30's profile tells the size.
    """

    def memory(part: float) -> dict:
        return {"memory": {"value": f"{part * CARD_GIB:g}Gi"}}

    cards, node, devices = spec.pop("devices"), spec["nodeName"], []
    for card in cards:
        whole, half = ({"consumesCounters": [{"counterSet": card["name"], "counters": memory(n)}]} for n in (1, 0.5))
        half["attributes"] = card.get("attributes", {}) | {"profile": {"string": "2g.12gb"}}
        half = {"attributes": half["attributes"]} if is_split else half
        devices += [] if is_split else [card | whole]
        devices += (card | half | {"name": f"{card['name']}-mig-{index}"} for index in range(2))
    counters = [{"name": one["name"], "counters": memory(1)} for one in cards]
    of_counters = manifest(RESOURCES, "ResourceSlice", f"{node}-counters", spec=spec | {"sharedCounters": counters})
    return [
        *[of_counters] * (not is_split),
        manifest(RESOURCES, "ResourceSlice", node, spec=spec | {"devices": devices}),
    ]


def queue_object(queue: QueueSet) -> dict:
    terms = {"quota": queue.quota, "limit": -1 if queue.limit == inf else queue.limit, "overQuotaWeight": queue.weight}
    if not queue.writes_quota:
        del terms["quota"]
    runtimes = {"preemptMinRuntime": queue.preempt_after, "reclaimMinRuntime": queue.reclaim_after}
    runtimes |= {"consolidationMinRuntime": queue.move_after}
    runtimes |= {"defaultRunTime": queue.default_run_time, "maxRunTime": queue.max_run_time}
    runtimes |= {"maxIdleTime": queue.max_idle_time}
    resources = ("gpu", "cpu", "memory") if queue.quota == UNLIMITED else ("gpu",)
    spec = {"parentQueue": queue.parent, "resources": dict.fromkeys(resources, terms)}
    spec |= {name: f"{seconds}s" for name, seconds in runtimes.items() if seconds is not None}
    spec |= {"stopPolicy": queue.stop_policy} if queue.stop_policy else {}
    sharing = {"by": "Namespace"} if queue.fair_by == "Namespace" else {"by": "Label", "label": queue.fair_by}
    spec |= {"fairSharing": sharing} if queue.fair_by else {}
    spec |= {"deviceResources": [_model_entry(one, queue.weight) for one in queue.models]} if queue.models else {}
    return manifest("scheduling.run.ai/v2", "Queue", queue.name, spec=spec)


def _model_entry(terms: ModelTerms, weight: int) -> dict:
    definitions = {BY_LABEL: {PRODUCT: terms.name}, BY_SELECTOR: _model_selectors(terms.name)}
    entry = {"name": terms.name, "overQuotaWeight": weight}
    if terms.defined_by == BY_TYPO:
        entry[BY_LABEL] = {PRODUCT: terms.name.upper()}
    elif terms.defined_by:
        entry[terms.defined_by] = definitions[terms.defined_by]
    return (
        entry | ({"quota": terms.quota} if terms.quota else {}) | ({"limit": terms.limit} if terms.limit < inf else {})
    )
