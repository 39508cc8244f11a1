"""The count of idle GPUs that tells whether a move is in vain."""

import pytest

from dra_builders import manifests, nvidia
from dra_cases.replays import gpu_node, objects_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.victims.consolidation import SpareDevices
from dra_scheduling.victims.occupants import Occupants

PLUGIN = "nvidia.com/gpu"


def by_plugin(count):
    return [manifests.pod("p", limits={PLUGIN: count}, nodeName="n") | {"status": {"phase": "Running"}}]


def by_claim(count):
    results = [{"request": "r", "driver": nvidia.DRIVER, "pool": "n", "device": f"gpu-{at}"} for at in range(count)]
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "c"}, "spec": {}}
    return [claim | {"status": {"allocation": {"devices": {"results": results}}}}]


@pytest.mark.parametrize(
    ("of_plugin", "users", "idle"),
    [(4, [], 4), (4, by_plugin(3), 1), (4, by_claim(3), 1), (8, by_plugin(3), 5), (0, by_plugin(4), 0), (0, [], 4)],
    ids=["empty", "by the plugin", "by a claim", "time-sliced", "by a stopped plugin", "without a plugin"],
)
def test_the_gpus_of_a_node_with_a_plugin_and_a_driver_count_once(of_plugin, users, idle):
    plain, published = gpu_node("n", 4, nvidia.DRIVER)
    (node,) = gpu_node("n", of_plugin, PLUGIN) if of_plugin else [plain]
    cluster = Cluster()
    for value in objects_of([node, published, manifests.device_class(nvidia.DRIVER), *users]):
        cluster.apply(value)
    occupants = Occupants(cluster)
    occupants.refresh(0)

    assert SpareDevices(occupants).counted_on(["n"]) == idle
