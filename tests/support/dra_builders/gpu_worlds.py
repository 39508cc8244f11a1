"""Worlds with GPUs, queues and running pods; `README.md` beside this file has the words."""

from collections import Counter
from collections.abc import Iterator

from dra_builders.manifests import HOSTNAME, consumer
from dra_builders.shorthand import CLASSES, Json, claim_of, merged
from dra_builders.worlds import SOON, copies, made, manifests, standard_classes
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.wire import write

NOW = seconds_of(SOON) - 10
GPU_CLASS, GPU_NAME = "gpu.nvidia.com", "nvidia.com/gpu"
NAMES = {"name": GPU_NAME, "plugin": GPU_NAME, "implicit": f"deviceclass.resource.kubernetes.io/{GPU_CLASS}"}
LABELS = {"budget": "budget", "queue": "kai.scheduler/queue", "is": "kai.scheduler/preemptibility"}
SERVED_BY = ("plugin", "dra", "mixed")
READY = {"conditions": [{"type": "Ready", "status": "True"}]}


def gpu_classes() -> tuple[Json, ...]:
    """Return the standard classes, and the one of GPUs, which are the devices of driver `a`."""
    spec = {**CLASSES["a"], "extendedResourceName": GPU_NAME}
    return (*standard_classes(), made("resource.k8s.io/v1", "DeviceClass", GPU_CLASS, spec=spec))


def gpu_manifests(world: Json, now: float = NOW, gpu_class: str = GPU_CLASS) -> Iterator[Json]:
    """Yield the objects of a world at a time, in seconds since 1970. Running pods get a node's GPUs in order."""
    for name, said in world.get("quotas", {}).items():
        yield queue(name, said if isinstance(said, dict) else {"quota": said})
    for name, said in world.get("budgets", {}).items():
        status = said if isinstance(said, dict) else {"disruptionsAllowed": said, "currentHealthy": 9}
        spec = {"selector": {"matchLabels": {"budget": name}}}
        yield made("policy/v1", "PodDisruptionBudget", name, spec=spec, status=status, namespace="default")
    for name, value in world.get("priorities", {}).items():
        priority_class = made("scheduling.k8s.io/v1", "PriorityClass", name, spec={})
        yield {**priority_class, "value": value, "preemptionPolicy": "PreemptLowerPriority"}
    for name, said in world.get("native", {}).items():
        spec = {"schedulingPolicy": {"gang": {"minCount": 1}}, **said}
        yield made("scheduling.k8s.io/v1beta1", "PodGroup", name, spec=spec, namespace="default")
    for name, said in world.get("composites", {}).items():
        spec = {"schedulingPolicy": {"basic": {}}, **said}
        yield made("scheduling.k8s.io/v1beta1", "CompositePodGroup", name, spec=spec, namespace="default")
    nodes = {name: one for key, said in world.get("nodes", {}).items() for name, one in copies(key, said or {}).items()}
    slices = [
        {"name": name, "pool": name, "node": name, "devices": [f"g{number}" for number in range(said["gpus"])]}
        for name, said in nodes.items()
        if said.get("gpus")
    ]
    ready = {name: merged({"labels": {HOSTNAME: name}, "status": READY}, said) for name, said in nodes.items()}
    yield from manifests({**world, "nodes": ready, "slices": [*slices, *world.get("slices", [])], "pods": {}})
    taken = Counter[str]()
    for key, said in world.get("pods", {}).items():
        for name, one in copies(key, _on_nodes(said, list(nodes))).items():
            yield from _pod(name, merged(_fields(name, one, now), one), taken, gpu_class)


def queue(name: str, said: Json) -> Json:
    """Return a Queue with the terms for GPUs."""
    gpu = {"quota": said.get("quota", 0), "limit": said.get("limit", -1), "overQuotaWeight": said.get("weight", 1)}
    parent = {"parentQueue": said["parent"]} if said.get("parent") else {}
    spec = {"resources": {"gpu": gpu, **said.get("resources", {})}, **parent}
    return made("scheduling.run.ai/v2", "Queue", name, spec=merged(spec, said.get("spec", {})))


def racks(fleet: str, levels: str = "rack", served_by: str = "dra") -> Json:
    """Return the nodes n0, n1, ... for `2:z1/r1 4:z1/r2`: their GPUs and their values of `levels` (`zone/rack`)."""
    labels = [f"t/{level}" for level in levels.split("/")]
    nodes = {}
    for number, word in enumerate(fleet.split()):
        gpus, _, path = word.partition(":")
        has_plugin = served_by == "plugin" or (served_by == "mixed" and number % 2)
        nodes[f"n{number}"] = {
            "cpu": 64,
            "labels": dict(zip(labels, filter(None, path.split("/")), strict=False)),
            **({"has": {GPU_NAME: gpus}} if has_plugin else {"gpus": int(gpus)}),
        }
    aliased = [{"nodeLabel": label, "alias": label.removeprefix("t/")} for label in labels]
    return {"nodes": nodes, "topologies": {"default": {"levels": aliased}}}


def members(said: str | Json) -> Json:
    """Return pods of the group g. `4x2` are four with two GPUs each, and `4x2 a` are in its subgroup a."""
    if not isinstance(said, str):
        return {"group": "g", **(members(said["are"]) if "are" in said else {}), **said}
    size, _, leaf = said.partition(" ")
    count, gpus = map(int, size.split("x"))
    return {"group": f"g/{leaf}", "count": count, "asks": {GPU_NAME: gpus}}


def in_queues(world: Json) -> Json:
    """Return the world with the queues `q` and `other` under `top`, and by default a node `n` with four devices.

    Pods are in `q`, which has the world's `terms`. Its `specs` are merged into the queues.
    """
    below = {"quota": -1, "parent": "top"}
    quotas = {"top": {"quota": -1}, "other": below, "q": below | world.get("terms", {})}
    return {
        "nodes": {"n": {}},
        "pools": {"default": {}},
        "slices": [{"node": "n", "devices": ["d0", "d1", "d2", "d3"]}],
        **world,
        "quotas": merged(quotas, {name: {"spec": spec} for name, spec in world.get("specs", {}).items()}),
        "pods": {name: {"queue": "q", **pod} for name, pod in world.get("pods", {}).items()},
    }


def _on_nodes(said: Json, nodes: list[str]) -> Json:
    """Return a pod whose `runs` names every node that a prefix with `*` stands for."""
    if not isinstance(said.get("runs"), dict):
        return said
    runs: Json = {}
    for key, count in said["runs"].items():
        runs |= {name: count for name in nodes if name.startswith(key[:-1])} if key.endswith("*") else {key: count}
    return {**said, "runs": runs}


def _fields(name: str, said: Json, now: float) -> Json:
    found: Json = {"labels": {label: said[word] for word, label in LABELS.items() if word in said}}
    if said.get("runs"):
        start = time_of(now - said.get("started", 1000))
        found["status"] = {"phase": said.get("phase", "Running"), "startTime": start, **READY}
    if said.get("moves") or "replicaOf" in said:
        # A kind whose pods come back, and whose controller the test servers do not run.
        first = str(said.get("replicaOf") or said.get("replaces", name))
        found["labels"] |= {} if "replicaOf" in said else {"dra-scheduler.dev/serves": "false"}
        owner = {"apiVersion": "v1", "kind": "ReplicationController", "name": first, "uid": f"owner-{first}"}
        found["metadata"] = {"ownerReferences": [owner | {"controller": True}]}
    if "grace" in said:
        found["spec"] = {"terminationGracePeriodSeconds": said["grace"]}
    if "in" in said:
        found = merged(found, {"spec": {"schedulingGroup": {"podGroupName": said["in"]}}})
    return found


def _pod(name: str, said: Json, taken: Counter[str], gpu_class: str) -> Iterator[Json]:
    count, node, by = said.get("gpus", 0), said.get("runs"), said.get("by", "template")
    claim: Json = {"requests": [{"name": "r", "class": gpu_class, "count": count}]}
    if count and node and by != "plugin":
        devices = said.get("holds") or [f"g{taken[node] + one}" for one in range(count)]
        claim |= {"has": [f"{node}/{one}" for one in devices], "users": [name]}
        taken[node] += count
    if count:
        said = merged(said, {"wants": claim} if by == "template" else {"asks": {NAMES[by]: count}})
    *claims, pod = manifests({"pods": {name: {**said, "count": 0}}})
    if "has" in claim and by != "template":
        claims.append(_special_claim(pod, claim))
        mapping = {"containerName": "main", "resourceName": NAMES[by], "requestName": "r"}
        named = {"resourceClaimName": f"{name}-extended", "requestMappings": [mapping]}
        pod = merged(pod, {"status": {"extendedResourceClaimStatus": named}})
    yield from (*claims, pod)


def _special_claim(pod: Json, said: Json) -> Json:
    user = consumer(pod)
    owner = {"apiVersion": "v1", "kind": "Pod", "name": user["name"], "uid": user["uid"], "controller": True}
    meta = {"annotations": {"resource.kubernetes.io/extended-resource-claim": "true"}, "ownerReferences": [owner]}
    return merged(write(claim_of(f"{user['name']}-extended", said)), {"metadata": meta})
