"""A small cluster and what happens in it, as objects of the API."""

import msgspec

from dra_oracle.world import Json

SELECTED_NODE = "volume.kubernetes.io/selected-node"
CLASS_ANNOTATION = "volume.beta.kubernetes.io/storage-class"

Key = tuple[str, str, str]
"""Kind, namespace (empty if there is none) and name."""
Objects = dict[Key, Json]


class Cycle(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Changes of the cluster, then a pod to schedule. The pod is bound to its best node before the next cycle."""

    applied: tuple[Json, ...] = ()
    removed: tuple[Key, ...] = ()
    pod: Json


class PodWorld(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Cycles that start from an empty cluster. `settings` are fields of `SchedulerSettings` in camelCase."""

    cycles: tuple[Cycle, ...]
    gates: dict[str, bool] = {}
    settings: Json = {}


def manifest(api_version: str, kind: str, name: str, **metadata: object) -> Json:
    """The head of an object."""
    uid = f"{metadata.get('namespace', '')}-{name}"
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "uid": uid, **metadata}}


def key_of(one: Json) -> Key:
    """What tells an object from all others."""
    return one["kind"], one["metadata"].get("namespace", ""), one["metadata"]["name"]


def of_kind(objects: Objects, kind: str) -> list[Json]:
    """All objects of one kind."""
    return [one for key, one in objects.items() if key[0] == kind]
