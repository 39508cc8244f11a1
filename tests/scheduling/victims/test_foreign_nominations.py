"""A `nominatedNodeName` that kube-scheduler or an autoscaler wrote is tried first."""

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.model.pods import Pod

NODES = {"a": {"cpu": 2}, "b": {"cpu": 4}, "small": {"cpu": "1m"}}
JOBS: dict[str, Json] = {
    "pod": {"pods": {"h": {}}},
    "gang": {"groups": {"g": {"min": 2}}, "pods": {"h": {"group": "g"}, "i": {"group": "g"}}},
}


@pytest.mark.parametrize("job", JOBS)
@pytest.mark.parametrize(("nominated", "chosen"), [("b", "b"), ("small", "a"), ("gone", "a")])
def test_the_nominated_node_is_taken_if_it_fits(job: str, nominated: str, chosen: str) -> None:
    objects = [
        replace(one, status=replace(one.status, nominated_node_name=nominated)) if isinstance(one, Pod) else one
        for one in objects_of({"nodes": NODES, **JOBS[job]})
    ]
    world = VictimWorld(objects)
    world.run()
    assert set(world.placed.values()) == {chosen}
