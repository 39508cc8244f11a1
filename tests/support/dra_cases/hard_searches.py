"""Worlds in which one search takes long, for any number of nodes, in the words of `gpu_worlds`."""

import random

from dra_builders.gpu_worlds import members, racks
from dra_builders.shorthand import Json
from dra_cases.victim_fleets import full, with_gangs
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION

SIDES = ("left", "right")


def hard_gang(nodes: int) -> Json:
    """Return racks of 8 nodes, and a gang that has enough GPUs in each but packs into none."""
    sizes = {"a": "5x5", "b": "5x4", "c": "3x6", "d": "1x1"}
    fleet = racks(" ".join(f"8:r{number // 8:03}" for number in range(nodes)))
    pods = {name: members(said) for name, said in sizes.items()}
    return {**fleet, "groups": {"g": {"min": 14, "required": "rack"}}, "pods": pods}


def dominoes(nodes: int, links: int = 30) -> Json:
    """Return nodes with 32 dominoes each, and a pod that wants a chain of nearly all of them."""
    dice, names = random.Random(1), [f"n{number}" for number in range(min(nodes, 20))]

    def devices() -> list[Json]:
        return [{"name": f"d{one}", "is": {side: dice.randrange(7) for side in SIDES}} for one in range(links + 2)]

    match = [[f"a/{SIDES[one % 2]}", [f"r{one}", f"r{one + 1}"]] for one in range(links - 1)]
    return {
        "nodes": {name: {} for name in names},
        "slices": [{"name": name, "pool": name, "node": name, "devices": devices()} for name in names],
        "pods": {"chain": {"wants": {"requests": [f"r{one}" for one in range(links)], "match": match}}},
    }


def many_new_nodes(nodes: int) -> Json:
    """Return no node but a NodePool, and two pods with GPUs for each of so many nodes."""
    types = {f"t{size}": {"cpu": 8 * size, "price": size, "devices": {"a": size}} for size in (1, 2, 4, 8)}
    pods = {f"p{number}": {"gpus": 1 + number % 4, "cpu": 1 + number % 5} for number in range(2 * nodes)}
    return {"pools": {"default": {}}, "types": types, "pods": pods}


def timed_line(nodes: int) -> Json:
    """Return a full cluster and 150 gangs that may evict nobody. All pods say how long they run."""
    world = with_gangs(full(nodes), 150, 2)
    for number, pod in enumerate(world["pods"].values()):
        pod |= {"is": "non-preemptible", "metadata": {"annotations": {RUN_TIME_ANNOTATION: f"{2 + number % 40}h"}}}
    return world
