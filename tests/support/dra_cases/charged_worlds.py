"""Worlds for charges: the queues `q` and `other` under `top`, where `gpu` is class `a` and `example.com/gpu`."""

from dra_builders.shorthand import CLASSES, Json, merged
from dra_builders.worlds import made, manifests
from dra_cases.shorthand_cluster import ShorthandCluster
from dra_scheduling.model.podgroups import QUEUE_LABEL
from dra_scheduling.queues.amounts import Amounts, DeviceResource
from dra_scheduling.wire import KubernetesObject, read

GPU_NAME = "example.com/gpu"
BASE: Json = {
    "classes": merged(dict(CLASSES), {"a": {"extendedResourceName": GPU_NAME}}),
    "nodes": {"n": {}},
    "pools": {"default": {}},
    "slices": [{"node": "n", "devices": ["d0", "d1", "d2", "d3"]}],
}


def gpu_resource(capacity: str = "", counter: str = "") -> DeviceResource:
    """Return what counts as `gpu`."""
    return DeviceResource("gpu", ("a",), capacity, counter, (GPU_NAME,))


def objects_of(case: Json) -> list[KubernetesObject]:
    """Return the objects; `terms` are those of `q` for gpu, and `specs` are merged into the queues."""
    free = {"resources": {"gpu": {"quota": -1, "limit": -1}}}
    below = {**free, "parentQueue": "top"}
    specs = {"top": free, "other": below, "q": merged(below, {"resources": {"gpu": case.get("terms", {})}})}
    queues = [
        made("scheduling.run.ai/v2", "Queue", name, spec=spec)
        for name, spec in merged(specs, case.get("specs", {})).items()
    ]
    pods = {name: {**pod, "labels": {QUEUE_LABEL: pod.get("queue", "q")}} for name, pod in case.get("pods", {}).items()}
    return [read(raw) for raw in (*queues, *manifests({**BASE, **case, "pods": pods}))]


def cluster_of(case: Json) -> ShorthandCluster:
    """Return a cluster with the objects of the case."""
    cluster = ShorthandCluster(gpu=gpu_resource(**case.get("measure", {})))
    for value in objects_of(case):
        cluster.apply(value)
    return cluster


def gpus(amounts: Amounts) -> float:
    """Return the number of GPUs."""
    return amounts.get("gpu", 0) / 10**9
