"""Small clusters and tables for replays."""

import json

from dra_builders.shorthand import Json
from dra_cases.command import as_list, dra
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_scheduling.wire import KubernetesObject

GPU = "gpu.nvidia.com"
HOUR = 3_600


def gpu_class(name: str = GPU, **spec: object) -> Json:
    """Return the class of all devices of the driver of that name."""
    selectors = [{"cel": {"expression": f'device.driver == "{name}"'}}]
    spec = {"selectors": selectors, **spec}
    return {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass", "metadata": {"name": name}, "spec": spec}


def gpu_node(name: str, gpus: int = 8, driver: str = GPU, **spec: object) -> list[Json]:
    """Return a node with 16 cpus, and its slice. A `driver` with a slash is a device plugin's resource."""
    room = {"cpu": "16", "memory": "64Gi"} | ({driver: str(gpus)} if "/" in driver else {})
    node = {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name},
        "spec": spec,
        "status": {"allocatable": room},
    }
    pool = {"name": name, "generation": 1, "resourceSliceCount": 1}
    devices = [{"name": f"gpu-{number}"} for number in range(gpus)]
    published = {"driver": driver, "nodeName": name, "pool": pool, "devices": devices}
    of_node = {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceSlice",
        "metadata": {"name": name},
        "spec": published,
    }
    return [node] if "/" in driver else [node, of_node]


def team(name: str, quota: float, limit: float = -1) -> Json:
    """Return a Queue with a quota of GPUs."""
    spec = {"resources": {"gpu": {"quota": quota, "limit": limit, "overQuotaWeight": 1}}}
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def machine(name: str, gpus: int, price: int) -> Json:
    """Return an InstanceType."""
    spec = {
        "offerings": [{"zone": "a", "price": str(price)}],
        "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"},
        "devices": {"groups": [{"driver": GPU, "name": "gpu-{index}", "count": gpus}]},
    }
    return {
        "apiVersion": "dra-scheduler.dev/v1alpha1",
        "kind": "InstanceType",
        "metadata": {"name": name},
        "spec": spec,
    }


def node_pool(policy: str = "WhenEmpty", expiry: str = "Never", **spec: object) -> Json:
    """Return a NodePool of all InstanceTypes, whose idle nodes go after ten minutes."""
    node_class = {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"}
    template = {"spec": {"nodeClassRef": node_class, "requirements": [], "expireAfter": expiry}}
    disruption = {"consolidationPolicy": policy, "consolidateAfter": "10m", "budgets": [{"nodes": "100%"}]}
    spec = {"template": template, "disruption": disruption, **spec}
    return {"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "gpus"}, "spec": spec}


def nodes(count: int, *more: Json) -> list[Json]:
    """Return the class, so many nodes of 8 GPUs, and further objects."""
    return [gpu_class(), *(one for number in range(count) for one in gpu_node(f"n{number}")), *more]


def objects_of(manifests: list[Json]) -> tuple[KubernetesObject, ...]:
    """Return the objects as `dra simulate` reads them."""
    return complete(RawManifests(manifests=tuple(Manifest(file="-", raw=raw) for raw in manifests))).objects


def table(*rows: str, more: str = "") -> str:
    """Return a CSV file whose rows have name, submit and duration in seconds, GPUs, and the `more` columns."""
    return "\n".join((",".join(filter(None, ("name,submit_s,duration_s,gpus", more))), *rows, ""))


def runs(jobs: str, objects: list[Json], *flags: str) -> list[Json]:
    """Return the runs of a replay of the file `jobs`, each with its jobs by name."""
    ended = dra("simulate", "-", "--jobs", jobs, *flags, text=as_list(objects))
    assert ended.code == 0, ended.err
    return [run | {"jobs": {job["name"]: job for job in run["jobs"]}} for run in json.loads(ended.out)["runs"]]
