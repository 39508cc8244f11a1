"""Adds shards to the shipped manifests, as the chart's value `shards` does."""

from collections.abc import Sequence
from copy import deepcopy

from dra_kube.api import Json
from dra_scheduling.model.shards import DEFAULT_SHARD

SCHEDULER, COMPONENT = "dra-scheduler", "app.kubernetes.io/component"
RESERVED_SHARDS = (DEFAULT_SHARD, "bootstrap")
"""The installation has Deployments for these already."""


def with_shards(objects: Sequence[Json], names: Sequence[str]) -> list[Json]:
    """Return the objects with a scheduler for each of these shards. The one that is there gets the default shard."""
    found: list[Json] = []
    for one in objects:
        found.append(one)
        if not names or one["metadata"]["name"] != SCHEDULER:
            continue
        if one["kind"] == "Role":
            one["rules"][0]["verbs"].append("list")
            one["rules"][-1]["resourceNames"] += [f"{SCHEDULER}-{name}" for name in (DEFAULT_SHARD, *names)]
        elif one["kind"] in {"Deployment", "PodDisruptionBudget"}:
            found += [_of_shard(one, name) for name in names]
            _set_shard(one, DEFAULT_SHARD)
    return found


def _of_shard(original: Json, name: str) -> Json:
    value = deepcopy(original)
    value["metadata"]["name"] = f"{SCHEDULER}-{name}"
    _set_component(value, f"scheduler-{name}")
    _set_shard(value, name)
    return value


def _set_component(part: object, component: str) -> None:
    if isinstance(part, dict) and COMPONENT in part:
        part[COMPONENT] = component
    for inner in part.values() if isinstance(part, dict) else part if isinstance(part, list) else ():
        _set_component(inner, component)


def _set_shard(value: Json, name: str) -> None:
    if value["kind"] == "Deployment":
        value["spec"]["template"]["spec"]["containers"][0]["env"].append({"name": "DRA_SHARD", "value": name})
