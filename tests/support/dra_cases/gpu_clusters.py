"""The worlds of `gpu_worlds` as objects and as clusters. Claims ask for the class `a`, which is charged as `gpu`."""

from collections.abc import Iterable

from dra_builders.gpu_worlds import GPU_CLASS, GPU_NAME, gpu_classes, gpu_manifests
from dra_builders.shorthand import Json
from dra_cases.shorthand_cluster import ShorthandCluster
from dra_scheduling.queues.amounts import Amounts, DeviceResource
from dra_scheduling.wire import KubernetesObject, read


def gpu_resource(capacity: str = "", counter: str = "") -> DeviceResource:
    """Return what counts as `gpu`."""
    return DeviceResource("gpu", ("a", GPU_CLASS), capacity, counter, (GPU_NAME,))


def objects(*worlds: Json) -> list[KubernetesObject]:
    """Return the objects of some worlds, to be added to a cluster that has the DeviceClasses."""
    return [read(raw) for world in worlds for raw in gpu_manifests(world, gpu_class="a")]


def objects_of(*worlds: Json) -> list[KubernetesObject]:
    """Return the DeviceClasses and the objects of some worlds."""
    return [*map(read, gpu_classes()), *objects(*worlds)]


def cluster_of(world: Json, *more: Json) -> ShorthandCluster:
    """Return a cluster with the worlds. The first may name a capacity or counter as the `measure` of GPUs."""
    return cluster_with(objects_of(world, *more), **world.get("measure", {}))


def cluster_with(values: Iterable[KubernetesObject], **measure: str) -> ShorthandCluster:
    """Return a cluster that has seen the objects in this order."""
    cluster = ShorthandCluster(gpu=gpu_resource(**measure))
    for value in values:
        cluster.apply(value)
    return cluster


def gpus(amounts: Amounts) -> float:
    """Return the number of GPUs."""
    return amounts.get("gpu", 0) / 10**9
