"""The example's nodes, devices and queues, as manifests."""

from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]
DRIVER, RACK, MODEL = "gpu.nvidia.com", "example.com/rack", "nvidia.com/gpu.product"
RESOURCE = "resource.k8s.io/v1"
MEMORY = {"H100": 80, "H200": 141, "A100": 80, "L40S": 48, "L4": 24, "B200": 180}
NODES = (("a", "H100", 6), ("b", "H100", 6), ("c", "H200", 6), ("d", "A100", 2), ("d", "L40S", 2), ("d", "L4", 2))
"""Rack, model and number. A100s are cut by MIG, L40Ss are shared by memory, and L4s have a device plugin."""
PROFILES = {"1g.20gb": 1, "3g.40gb": 2}
"""The quarters of a GPU that a partition takes."""
QUEUES = (
    # name, parent, quota, limit
    ("research", "", 128, -1),
    ("language", "research", 72, -1),
    ("vision", "research", 24, 56),
    ("speech", "research", 32, -1),
    ("product", "", 56, -1),
    ("serving", "product", 44, -1),
    ("notebooks", "product", 12, 20),
)


def manifest(api_version: str, kind: str, name: str, metadata: Json | None = None, **rest: object) -> Json:
    """Return an object."""
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **rest}


def policies() -> Iterator[Json]:
    """Yield the classes, the topology and the queues."""
    for name, kind, more in (
        (DRIVER, "gpu", {"extendedResourceName": "nvidia.com/gpu"}),
        ("mig.nvidia.com", "mig", {}),
    ):
        expression = f'device.driver == "{DRIVER}" && device.attributes["{DRIVER}"].type == "{kind}"'
        yield manifest(RESOURCE, "DeviceClass", name, spec={"selectors": [{"cel": {"expression": expression}}], **more})
    for name, value in (("sweep", 25), ("train", 50), ("build", 100), ("inference", 125)):
        yield manifest("scheduling.k8s.io/v1", "PriorityClass", name, value=value)
    levels = [{"nodeLabel": RACK}, {"nodeLabel": "kubernetes.io/hostname"}]
    yield manifest("kai.scheduler/v1alpha1", "Topology", "datacenter", spec={"levels": levels})
    for name, parent, quota, limit in QUEUES:
        resources = {"gpu": {"quota": quota, "limit": limit, "overQuotaWeight": 1}}
        yield manifest("scheduling.run.ai/v2", "Queue", name, spec={"parentQueue": parent, "resources": resources})


def machines() -> Iterator[Json]:
    """Yield the nodes with their slices, and the NodePool that rents more."""
    for rack, model, number in NODES:
        for index in range(1, number + 1):
            yield from _node(f"{model.lower()}-{rack}{index}", rack, model)
    group = {"driver": DRIVER, "name": "gpu-{index}", "count": 8, **_gpu("B200")}
    machine = {
        "requirements": [{"key": MODEL, "operator": "In", "values": ["NVIDIA-B200"]}],
        "offerings": [{"zone": "cloud-a", "price": "68.8"}],
        "capacity": {"cpu": 192, "memory": "2Ti"},
        "devices": {"groups": [group]},
    }
    yield manifest("dra-scheduler.dev/v1alpha1", "InstanceType", "b200-8x", spec=machine)
    template = {
        "nodeClassRef": {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"},
        "requirements": [{"key": RACK, "operator": "In", "values": ["rented"]}],
    }
    yield manifest("karpenter.sh/v1", "NodePool", "b200", spec={"template": {"spec": template}, "limits": {"cpu": 768}})


def _node(name: str, rack: str, model: str) -> Iterator[Json]:
    count = 4 if rack == "d" else 8
    room = {"cpu": "96", "memory": "1536Gi", "pods": "110"}
    room |= {"nvidia.com/gpu": str(count)} if model == "L4" else {}
    labels = {"kubernetes.io/hostname": name, RACK: f"rack-{rack}", MODEL: f"NVIDIA-{model}"}
    status = {"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}
    yield manifest("v1", "Node", name, {"labels": labels}, status=status)
    if model == "L4":
        return
    parts: Json = {"devices": [device for index in range(count) for device in _devices(f"gpu-{index}", model)]}
    if model == "A100":
        parts["sharedCounters"] = [{"name": f"gpu-{index}", "counters": _quarters(0, 4)} for index in range(count)]
    pool = {"name": name, "generation": 1, "resourceSliceCount": len(parts)}
    for field, values in parts.items():
        spec = {"driver": DRIVER, "nodeName": name, "pool": pool, field: values}
        yield manifest(RESOURCE, "ResourceSlice", name if field == "devices" else f"{name}-counters", spec=spec)


def _devices(name: str, model: str) -> Iterator[Json]:
    whole = {"name": name, **_gpu(model)}
    if model == "L40S":
        policy = {"default": "48Gi", "validRange": {"min": "1Gi", "max": "48Gi", "step": "1Gi"}}
        whole["capacity"]["memory"]["requestPolicy"] = policy
        whole["allowMultipleAllocations"] = True
    if model != "A100":
        yield whole
        return
    yield whole | {"consumesCounters": [{"counterSet": name, "counters": _quarters(0, 4)}]}
    for profile, size in PROFILES.items():
        for start in range(0, 4, size):
            yield {
                "name": f"{name}-mig-{profile.replace('.', '')}-{start}",
                "attributes": whole["attributes"] | {"type": {"string": "mig"}, "profile": {"string": profile}},
                "capacity": {"memory": {"value": f"{20 * size}Gi"}},
                "consumesCounters": [{"counterSet": name, "counters": _quarters(start, size)}],
            }


def _gpu(model: str) -> Json:
    attributes = {"type": {"string": "gpu"}, "productName": {"string": f"NVIDIA {model}"}}
    return {
        "attributes": attributes | {"driverVersion": {"version": "580.126.9"}},
        "capacity": {"memory": {"value": f"{MEMORY[model]}Gi"}},
    }


def _quarters(start: int, size: int) -> Json:
    slices = {f"memory-slice-{index}": {"value": "1"} for index in range(start, start + size)}
    return {"memory": {"value": f"{20 * size}Gi"}, **slices}
