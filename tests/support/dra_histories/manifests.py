"""The objects of a history that belong to no workload."""

from math import inf

from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.plans import PRIORITIES, SYSTEM_CLASS, SYSTEM_PRIORITY

GPU, DRIVER, NAMESPACE = "nvidia.com/gpu", "gpu.nvidia.com", "default"
FAULT = "gpu.nvidia.com/xid"
RACK = "example.com/rack"
RESOURCES = "resource.k8s.io/v1"
SHAREABLE = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "80Gi"}}}
VALUES = PRIORITIES | {SYSTEM_CLASS: SYSTEM_PRIORITY}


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


def classes() -> list[dict]:
    selector = {"cel": {"expression": f'device.driver == "{DRIVER}"'}}
    return [
        manifest(RESOURCES, "DeviceClass", DRIVER, spec={"selectors": [selector], "extendedResourceName": GPU}),
        *(manifest("scheduling.k8s.io/v1", "PriorityClass", name, value=value) for name, value in VALUES.items()),
    ]


def claim_spec(gpus: int) -> dict:
    return {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": DRIVER, "count": gpus}}]}}


def node_objects(node: NodeSet) -> list[dict]:
    allocatable = {"cpu": "64", "memory": "256Gi", "pods": "110"} | ({} if node.has_dra else {GPU: str(node.gpus)})
    status = {"allocatable": allocatable, "conditions": [{"type": "Ready", "status": "True"}]}
    labels = {"labels": {"kubernetes.io/hostname": node.name, RACK: f"r{node.rack}"}}
    found = [manifest("v1", "Node", node.name, labels, spec={"unschedulable": node.is_cordoned}, status=status)]
    if node.has_dra:
        pool = {"name": node.name, "generation": 1, "resourceSliceCount": 1}
        taints = [{"key": FAULT, "effect": "NoSchedule"}]
        names = (f"gpu-{index}" for index in range(node.gpus))
        # Claims that name no amount take a share of all the memory, so the checker still counts whole GPUs.
        shared = SHAREABLE if node.rack % 2 else {}
        devices = [{"name": name, "taints": taints if name in node.tainted else [], **shared} for name in names]
        spec = {"driver": DRIVER, "nodeName": node.name, "pool": pool, "devices": devices}
        found.append(manifest(RESOURCES, "ResourceSlice", node.name, spec=spec))
    return found


def queue_object(queue: QueueSet) -> dict:
    terms = {"quota": queue.quota, "limit": -1 if queue.limit == inf else queue.limit, "overQuotaWeight": queue.weight}
    runtimes = {"preemptMinRuntime": queue.preempt_after, "reclaimMinRuntime": queue.reclaim_after}
    spec = {"parentQueue": queue.parent, "resources": {"gpu": terms}}
    spec |= {name: f"{seconds}s" for name, seconds in runtimes.items() if seconds is not None}
    return manifest("scheduling.run.ai/v2", "Queue", queue.name, spec=spec)
