"""Worlds of `gpu_worlds` whose pods also have `hours` (a time limit) and have `waited` some minutes."""

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json, merged
from dra_scheduling.basics.times import time_of

HOUR = 3600


def timed(world: Json) -> Json:
    """Return the world in the words of `gpu_worlds`. Running pods have just started, unless they say otherwise."""
    pods = {name: _pod(said) for name, said in world["pods"].items()}
    created = {said["group"]: said["metadata"] for said in pods.values() if "group" in said}
    groups = {name: merged({"metadata": created[name]}, said) for name, said in world.get("groups", {}).items()}
    return world | {"pods": pods, "groups": groups}


def _pod(said: Json) -> Json:
    spec = {"activeDeadlineSeconds": int(said["hours"] * HOUR)} if "hours" in said else {}
    created = {"creationTimestamp": time_of(NOW - 60 * said.get("waited", 0))}
    return merged({"started": 0, "spec": spec, "metadata": created}, said)


def maintenance(at: float, until: float | None = None) -> Json:
    """Return the words of a node whose maintenance begins and ends in so many hours."""
    hours = {"dra-scheduler.dev/maintenance-at": at, "dra-scheduler.dev/maintenance-until": until}
    notes = {key: time_of(NOW + one * HOUR) for key, one in hours.items() if one is not None}
    return {"metadata": {"annotations": notes}}
