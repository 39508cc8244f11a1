"""Worlds with the GPU models `big` and `small`, and what runs in them once evictions and replacements have settled."""

from collections import Counter

from dra_builders.gpu_worlds import GPU_NAME
from dra_builders.shorthand import Json, merged
from dra_builders.worlds import copies
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import RestartedWorld
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.pods import Pod

WAYS = [("plugin", "labels"), ("name", "labels"), ("template", "labels"), ("name", "cel"), ("template", "cel")]
"""How pods ask, and how entries tell a model."""


def is_model(name: str) -> str:
    return f'device.attributes["a"].model == "{name}"'


def entries(told: str = "labels", **terms: Json) -> Json:
    """Return the part of a Queue with terms for models."""

    def entry(name: str) -> Json:
        by_cel = {"selectors": [{"cel": {"expression": is_model(name)}}]}
        return {"name": name, **({"nodeSelector": {"model": name}} if told == "labels" else by_cel), **terms[name]}

    return {"spec": {"deviceResources": list(map(entry, terms))}}


def model_world(case: Json, by: str = "plugin", told: str = "labels") -> Json:
    """Return the world of a case. `gpus` has a node for each model, queues have `models`, and pods `only` one."""
    nodes, slices = {}, []
    for name, count in case.get("gpus", {"big": 4, "small": 4}).items():
        nodes[name] = {"cpu": 64, "labels": {"model": name}, "has": {GPU_NAME: count} if by == "plugin" else {}}
        devices = [{"name": f"g{at}", "is": {"model": name}} for at in range(count)]
        slices += [] if by == "plugin" else [{"name": name, "pool": name, "node": name, "devices": devices}]
    quotas = {name: said | entries(told, **said.get("models", {})) for name, said in case["quotas"].items()}
    pods = {}
    for key, said in case["pods"].items():
        selector = {"model": said["only"]} if "only" in said else {}
        pods |= copies(key, {"gpus": 1, "by": by, "queue": key[0], "selector": selector, "started": 60, **said})
    pods = {name: said | {"count": 0} for name, said in pods.items()}
    return merged({"nodes": nodes, "slices": slices}, case) | {"quotas": quotas, "pods": pods}


def settled(world: Json, restart: str = "never") -> tuple[dict[str, int], RestartedWorld]:
    """Return the number of pods by `queue@node`. Each victim is replaced."""
    played, pods, replaced = RestartedWorld(world, DEFAULT_SETTINGS, restart), dict(world["pods"]), set()
    for seconds in (1, 2, 5, 5, 5, 60, 600, 5, 5):
        played.step(seconds)
        for pod in played.placed:
            played.carry_out(played.requests[pod])
        for victim in sorted(set(played.victims) - replaced):
            replaced.add(victim)
            played.terminates(victim)
            played.ends(victim)
            pods[f"{victim}x"] = pods[victim] | {"runs": ""}
            played.put(*objects({"pods": {f"{victim}x": pods[f"{victim}x"]}}))
        played.finish_evictions()
    bound = (one for one in played.objects if isinstance(one, Pod) and one.spec.node_name)
    return dict(Counter(f"{one.metadata.name[0]}@{one.spec.node_name}" for one in bound)), played
