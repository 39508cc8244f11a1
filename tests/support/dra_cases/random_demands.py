"""Tiny random worlds, in the YAML shorthand, whose pods demand devices, volumes, affinity and spread at once."""

import os
from random import Random

from dra_builders.shorthand import Json

ZONES = ("z1", "z2", "z3")
APPS = ("red", "green", "blue")
SEEDS = range(5_000 if os.environ.get("DRA_HYPOTHESIS") == "long" else 100)


def random_world(random: Random, nodes: int) -> Json:
    """Return so many nodes, some running pods, and up to four pending workloads."""
    world: Json = {word: {} for word in ("nodes", "pods", "pvs", "pvcs")}
    world["storageClasses"] = {"std": {"at": {"zone": _zones(random)}}, "static": {"static": True}}
    world["slices"] = []
    for name in (f"n{number}" for number in range(nodes)):
        world["nodes"][name] = {"cpu": random.randint(1, 6), "labels": {"zone": random.choice(ZONES), "host": name}}
        if devices := random.choice((0, 1, 3)):
            world["slices"].append({"pool": name, "node": name, "devices": [f"d{one}" for one in range(devices)]})
        if random.random() < 0.4:
            anti = [_term(random, random.choice(APPS))] if random.random() < 0.3 else []
            world["pods"][f"on-{name}"] = {"cpu": 1, "runs": name, "labels": {"app": random.choice(APPS)}, "anti": anti}
    for workload in "abcd"[: random.randint(2, 4)]:
        template, volume = _template(random), random.choice(("", "", "", "", "bound", "std", "static"))
        for name in (f"{workload}{number}" for number in range(random.randint(1, 4))):
            world["pods"][name] = template | ({"volumes": [name]} if volume else {})
            _add_volume(world, name, volume, random.choice(ZONES))
    return world


def random_supply(random: Random) -> Json:
    """Return a NodePool, instance types in some zones, and perhaps a DaemonSet that terms may select."""
    types = {
        "small": {"cpu": 3, "zones": _zones(random)},
        "large": {"cpu": 6, "price": 2, "zones": _zones(random)},
        "gpu": {"cpu": 4, "price": 3, "zones": _zones(random), "devices": {"a": 2}},
    }
    daemon = {"cpu": 0, "selector": random.choice(({}, {"type": "gpu"}, {"zone": "z1"}))}
    daemons = {random.choice(APPS): daemon} if random.random() < 0.3 else {}
    return {"pools": {"default": {}}, "types": types, "daemons": daemons}


def _zones(random: Random) -> list[str]:
    return sorted(random.sample(ZONES, random.choice((1, 2, 3, 3))))


def _term(random: Random, app: str) -> Json:
    return {"by": random.choice(("zone", "host")), "of": {"app": app}, "namespaceSelector": {}}


def _template(random: Random) -> Json:
    app = random.choice(APPS)
    spread = [
        {"by": key, "of": {"app": app}, "maxSkew": random.choice((1, 1, 2)), "minDomains": random.choice((1, 1, 3))}
        for key in random.choice((["zone"], ["zone"], ["host"], ["zone", "host"]))
    ]
    optional = (
        (0.45, "spread", spread),
        (0.25, "affinity", [_term(random, random.choice((app, *APPS)))]),
        (0.3, "anti", [_term(random, random.choice((app, *APPS)))]),
        (0.3, "wants", [{"name": "r", "count": random.choice((1, 1, 2))}]),
        (0.2, "needs", {"zone": _zones(random)}),
        (0.15, "priority", 1),
    )
    chosen = {word: value for chance, word, value in optional if random.random() < chance}
    return {"cpu": random.randint(1, 2), "labels": {"app": app}, **chosen}


def _add_volume(world: Json, name: str, kind: str, zone: str) -> None:
    if kind == "bound":
        world["pvcs"][name] = {"pv": name}
        world["pvs"][name] = {"claim": name, "at": {"zone": zone}}
    elif kind:
        world["pvcs"][name] = {"class": kind}
    if kind == "static":
        world["pvs"][name] = {"class": kind, "at": {"zone": zone}}
