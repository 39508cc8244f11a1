"""What is in use by queue and namespace, and the bounds of its record."""

import json

import pytest

from dra_cases.gpu_clusters import cluster_of, objects
from dra_loop.decide_pods import decide_pods
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.device_usage import DeviceUsage, DeviceUsageStatus
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.queues.device_hours import MOST_RECORD_BYTES, OTHERS, DeviceTimeMeter
from dra_scheduling.wire import key_of, write

ONE = 10**9


@pytest.mark.parametrize("by", ["plugin", "template", "name"])
@pytest.mark.parametrize("queues", [{}, {"quotas": {"a": 1}}])
def test_placed_pods_are_in_use_with_and_without_queues(queues, by):
    node = {"has": {"nvidia.com/gpu": 4}} if by == "plugin" else {"gpus": 4}
    cluster = cluster_of({"nodes": {"n": node}, **queues})
    assert cluster.charges.in_use() == {}
    pod = {"gpus": 2, "by": by, "queue": "a"}
    made = objects({"nodes": {"n": node}, "pods": {"runs": {**pod, "runs": "n"}, "waits": pod}})
    for one in made:
        cluster.apply(one)
    assert cluster.charges.in_use() == {("a", "default", "gpu"): 2 * ONE}

    (queue,) = objects({"quotas": {"a": 2}})
    cluster.apply(queue)
    assert cluster.charges.in_use() == {("a", "default", "gpu"): 2 * ONE}
    cluster.remove(type(queue), key_of(queue))
    assert cluster.charges.in_use() == {("a", "default", "gpu"): 2 * ONE}
    for one in made:
        cluster.remove(type(one), key_of(one))
    assert cluster.charges.in_use() == {}


@pytest.mark.parametrize("stem", ["team", "\N{ROCKET}" * 5000], ids=["plain", "long"])
def test_a_full_record_merges_small_idle_entries_and_keeps_the_sum(stem):
    old = {(f"{number}-{stem[:300]}", "n", "gpu"): (number + 1) * ONE for number in range(8000)}
    meter = DeviceTimeMeter(DeviceUsageStatus(), old, 1000)
    meter.sample({(stem, "new", "gpu"): ONE // 4}, 1002)
    meter.sample({(stem, "new", "gpu"): ONE // 4}, 1004)

    status = meter.status()

    names = {one.queue.partition("-")[0] for one in status.entries}
    assert {"7999", OTHERS, stem[:253]} <= names
    assert "0" not in names
    assert sum(one.device_seconds for one in status.entries) == 8000 * 8001 + 0.5
    assert len(json.dumps(write(DeviceUsage(ObjectMeta(name="default"), status)))) < MOST_RECORD_BYTES


def test_a_share_counts_its_fraction_in_a_cluster_without_queues():
    slices = [{"node": "n", "devices": [{"name": "d", "shared": True, "has": {"memory": 8}}]}]
    pods = {"p": {"wants": [{"name": "r", "takes": {"memory": 2}}]}}
    cluster = cluster_of({"measure": {"capacity": "memory"}, "nodes": {"n": {}}, "slices": slices, "pods": pods})
    assert cluster.charges.in_use() == {}

    decide_pods(cluster)

    assert cluster.charges.in_use() == {("default-queue", "default", "gpu"): ONE // 4}
    slices[0]["devices"][0]["has"]["memory"] = 4
    cluster.apply(*(one for one in objects({"slices": slices}) if isinstance(one, ResourceSlice)))
    assert cluster.charges.in_use() == {("default-queue", "default", "gpu"): ONE // 2}
