"""The worlds of KAI's scale tests, for any number of nodes with 8 GPUs each, in the words of `gpu_worlds`."""

from dra_builders.shorthand import Json

GPUS = 8


def full(nodes: int, each: int = GPUS) -> Json:
    """Return nodes that run so many one-GPU pods of a queue without quota. The queue `own` has all quota."""
    names = [f"n{number:04}" for number in range(nodes)]
    pods = {
        f"{name}-{slot}": {"runs": name, "gpus": 1, "queue": "other", "moves": True, "started": slot * nodes + number}
        for number, name in enumerate(names)
        for slot in range(each)
    }
    quotas = {"own": nodes * GPUS, "other": 0}
    return {"nodes": {name: {"gpus": GPUS, "cpu": 64} for name in names}, "pods": pods, "quotas": quotas}


def single_jobs(nodes: int, jobs: int) -> Json:
    """Return a full cluster in which so many jobs ask for one GPU."""
    world = full(nodes)
    world["pods"] |= {f"h{number:04}": {"gpus": 1, "queue": "own"} for number in range(jobs)}
    return world


def with_gangs(world: Json, gangs: int, members: int) -> Json:
    """Return the world with gangs whose members ask for a whole node."""
    groups = {f"g{number:02}": {"min": members, "queue": "own"} for number in range(gangs)}
    pods = {f"{name}-{number:03}": {"gpus": GPUS, "group": name} for name in groups for number in range(members)}
    return {**world, "groups": groups, "pods": world["pods"] | pods}


def impossible_gang(nodes: int) -> Json:
    """Return a gang of 10 in a full cluster of which only 9 nodes can be emptied."""
    world = full(nodes)
    for name in list(world["nodes"])[9:]:
        world["pods"][f"{name}-0"]["is"] = "non-preemptible"
    return with_gangs(world, 1, 10)


def scattered(nodes: int, gangs: int) -> Json:
    """Return gangs of 10 in a cluster with one small pod on every node, which may be moved but not reclaimed."""
    world = full(nodes, each=1)
    return with_gangs({**world, "quotas": {"own": nodes * (GPUS - 1), "other": nodes}}, gangs, 10)
