"""Clusters of GPU nodes in racks, with gangs, from a few words more than the YAML shorthand has."""

from collections.abc import Iterator

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests, standard_classes
from dra_scheduling.cluster import Cluster
from dra_scheduling.wire import KubernetesObject, read

GPU = "example.com/gpu"
SERVED_BY = ("plugin", "dra", "mixed")


def racks(fleet: str, levels: str = "rack", served_by: str = "dra") -> Json:
    """Return the nodes n0, n1, ... for `2:z1/r1 4:z1/r2`: their GPUs and their values of `levels` (`zone/rack`)."""
    labels = [f"t/{level}" for level in levels.split("/")]
    nodes, slices = {}, []
    for number, word in enumerate(fleet.split()):
        name, (gpus, _, path) = f"n{number}", word.partition(":")
        own = {"host": name, **dict(zip(labels, filter(None, path.split("/")), strict=False))}
        nodes[name] = {"cpu": 64, "labels": own}
        if served_by == "plugin" or (served_by == "mixed" and number % 2):
            nodes[name]["has"] = {GPU: int(gpus)}
        elif int(gpus):
            devices = [f"d{index}" for index in range(int(gpus))]
            slices.append({"name": name, "driver": "g", "pool": name, "node": name, "devices": devices})
    gpu = {"extendedResourceName": GPU, "selectors": [{"cel": {"expression": 'device.driver == "g"'}}]}
    aliased = [{"nodeLabel": label, "alias": label.removeprefix("t/")} for label in labels]
    return {"classes": {"g": gpu}, "nodes": nodes, "slices": slices, "topologies": {"default": {"levels": aliased}}}


def members(said: str | Json) -> Json:
    """Return pods of the group g. `4x2` are four with two GPUs each, and `4x2 a` are in its subgroup a."""
    if not isinstance(said, str):
        return {"group": "g", **(members(said["are"]) if "are" in said else {}), **said}
    size, _, leaf = said.partition(" ")
    count, gpus = map(int, size.split("x"))
    return {"group": f"g/{leaf}", "count": count, "asks": {GPU: gpus}}


def objects(*worlds: Json) -> Iterator[KubernetesObject]:
    """Yield the objects of some worlds."""
    return (read(raw) for world in worlds for raw in manifests(world))


def cluster_of(*worlds: Json) -> Cluster:
    """Return a cluster with the worlds and the standard classes."""
    cluster = Cluster()
    for value in (*map(read, standard_classes()), *objects(*worlds)):
        cluster.apply(value)
    return cluster
