"""`dra explain` lets a driver wait for other drivers only where the scheduler does."""

import pytest

from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra
from dra_scheduling.basics.times import time_of


def driver(application, **said):
    return {"labels": {"spark-role": "driver", "spark-app-selector": application}, **said}


def with_pool(**pool):
    pods = {"d1": driver("a", gpus=1, runs="a", started=0), "d2": driver("b", gpus=1)}
    types = {"one": {"devices": {"a": 1}}}
    return {"nodes": {"a": {"gpus": 1}}, "pools": {"default": pool}, "types": types, "pods": pods}


BESIDE_A_SERVICE = {
    "nodes": {"a": {"cpu": 8}},
    "pods": {
        "web": {"cpu": 4, "runs": "a", "moves": True},
        "d1": driver("a", cpu=2, priority=50, runs="a", started=0),
        "d2": driver("b", cpu=2, priority=50),
    },
}


@pytest.mark.parametrize(
    ("world", "flags", "waits"),
    [
        pytest.param(with_pool(), [], False, id="a pool can launch nodes"),
        pytest.param(with_pool(limits={"nodes": 2}), [], True, id="the pool is too small"),
        pytest.param(BESIDE_A_SERVICE, [], False, id="a service can be evicted"),
        pytest.param(BESIDE_A_SERVICE, ["--no-evict"], True, id="eviction is off"),
    ],
)
def test_explain_counts_the_same_room_for_a_driver_as_the_scheduler(world, flags, waits):
    text, flags = as_list([*gpu_classes(), *gpu_manifests(world)]), [*flags, "--now", time_of(NOW), "-o", "json"]
    assert ("other drivers" in dra("simulate", "-", *flags, text=text).out) == waits
    explained = dra("explain", "pod", "d2", "-f", "-", *flags, text=text).out
    assert '"d2"' in explained or "default/d2" in explained
    assert ("TooManyDrivers" in explained) == waits
