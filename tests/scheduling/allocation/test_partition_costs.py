"""What a search costs, in calls, on a node with 208 devices and 120 counters."""

import pytest

from dra_builders import nvidia
from dra_cases.call_counts import calls_of
from dra_cases.gpu_clusters import objects
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.wire import read


@pytest.mark.parametrize(("count", "most"), [(1, 8_000), (2, 40_000)])
def test_a_search_does_not_walk_all_devices_for_each_counter(count, most):
    published = map(read, (*nvidia.device_classes(), *nvidia.partitioned("n")))
    world = VictimWorld([*published, *objects({"nodes": {"n": {"cpu": 64}}})])
    pod = {"wants": {"requests": [nvidia.partition("1g.10gb") | {"count": count}]}}
    world.put(*objects({"pods": {"first": pod}}))
    world.run()
    world.put(*objects({"pods": {"second": pod}}))

    assert calls_of(world.run) < most
    assert len(world.placed) == 2
