"""A pod that a plan refused is planned again when the cause ends, long before the periodic retry."""

import pytest

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_cases.storage_worlds import pod_of
from dra_operating.planning import World, pods_of
from dra_scheduling.cycle.nodes.provisioner import TIED_SECONDS
from dra_scheduling.wire import read

SUPPLY: Json = {"pools": {"default": {}}, "types": {"t": {}}}
WITH_CLAIM: Json = {"storageClasses": {"std": {}}, "pvcs": {"c": {}}, "pods": {"p": {"volumes": ["c"]}}}
STATIC = WITH_CLAIM | {"storageClasses": {"std": {"static": True}}}
TRACKED = WITH_CLAIM | {"csiDrivers": {"csi": {"capacity": True}}}
CAPACITY: Json = {"capacities": {"all": {"size": "1Gi"}}}
TWO_CLAIMS: Json = {"pvcs": {"c": {}, "d": {}}, "pods": {"first": {"volumes": ["d"]}, "p": {"volumes": ["c"]}}}

CHANGES: dict[str, tuple[Json, Json]] = {
    "a volume is created": (STATIC, {"pvs": {"v": {}}}),
    "capacity is published": (TRACKED, CAPACITY),
    "its claim is replaced": (TRACKED | CAPACITY | {"pvcs": {"c": {"size": "9Gi"}}}, {"pvcs": {"c": {}}}),
    "it gets a toleration": (
        {"pools": {"default": {"taints": ["a=b:NoSchedule"]}}, "pods": {"p": {}}},
        {"pods": {"p": {"tolerates": ["a=b:NoSchedule"]}}},
    ),
}
CONTESTED: dict[str, Json] = {
    "volume": STATIC | TWO_CLAIMS | {"pvs": {"v": {}}},
    "capacity": TRACKED | TWO_CLAIMS | CAPACITY,
    "claim": {
        **WITH_CLAIM,
        "pvcs": {"c": {"modes": ["ReadWriteOncePod"]}},
        "pods": {name: {"volumes": ["c"]} for name in ("first", "p")},
    },
    "zone": {"pods": {"first": {"labels": {"app": "a"}}, "p": {"anti": [{"by": "zone", "of": {"app": "a"}}]}}},
}


def planned_after(world: World, objects: Json) -> list[str]:
    world.put(*map(read, manifests(objects)))
    world.now += TIED_SECONDS
    orders = world.rest().node_claims
    for order in orders:
        world.settle(order)
    return [name for order in orders for name in pods_of(order)]


@pytest.mark.parametrize("name", CHANGES)
def test_a_refused_pod_gets_a_node_when(name: str) -> None:
    world, (before, change) = World(), CHANGES[name]
    assert planned_after(world, SUPPLY | before) == []

    assert planned_after(world, change) == ["p"]


@pytest.mark.parametrize("name", CONTESTED)
def test_a_planned_pod_that_is_deleted_gives_up_its(name: str) -> None:
    world = World()
    assert planned_after(world, SUPPLY | CONTESTED[name]) == ["first"]
    assert planned_after(world, {}) == []

    world.remove(pod_of(world.cluster, "first"))

    assert "p" in planned_after(world, {})
