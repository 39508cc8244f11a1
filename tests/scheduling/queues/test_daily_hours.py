"""The names of the models in use, the gaps between leaders, and the bounds of a day's record."""

import json

import pytest
from msgspec.structs import replace

from dra_cases.gpu_clusters import cluster_of, objects
from dra_loop.decide_pods import decide_pods
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.device_usage import DailyUsage, DailyUsageEntry, DailyUsageStatus
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.queues.daily_hours import DAY, MOST_DAY_BYTES, DailyMeter, ModelSample
from dra_scheduling.queues.device_hours import OTHERS
from dra_scheduling.queues.product_models import models_by_product
from dra_scheduling.wire import key_of, read, write

ONE = 10**9
PRODUCT = "nvidia.com/gpu.product"


def models(cluster):
    return {model: amount / ONE for (*_, model), amount in cluster.charges.models_in_use().in_use.items()}


def sample(gpus, created=1):
    used = {account: count * ONE for account, count in gpus.items()}
    return ModelSample(used, {(account, time_of(created)): amount for account, amount in used.items()})


def test_each_device_of_a_claim_has_its_product_also_while_its_slice_is_gone():
    devices = [{"name": "d", "is": {"productName": "L4"}}, {"name": "e", "is": {"model": "H100", "profile": "1g"}}]
    slices, pods = [{"node": "n", "devices": devices}], {"p": {"wants": [{"name": "r", "count": 2}]}}
    cluster = cluster_of({"measure": {"capacity": "memory"}, "nodes": {"n": {}}, "slices": slices, "pods": pods})
    assert models(cluster) == {}
    decide_pods(cluster)
    assert models(cluster) == {"L4": 1, "H100 1g": 1}

    (published,) = (one for one in objects({"slices": slices}) if isinstance(one, ResourceSlice))
    cluster.apply(replace(published, spec=replace(published.spec, devices=())))
    assert models(cluster) == {"L4": 1, "H100 1g": 1}


@pytest.mark.parametrize("by", ["plugin", "template", "name"])
def test_a_name_follows_late_labels_and_the_models_of_queues_which_may_overlap(by):
    node = {"has": {"nvidia.com/gpu": 4}} if by == "plugin" else {"gpus": 4}
    world = {"nodes": {"n": node}, "pods": {"p": {"gpus": 2, "by": by, "queue": "a", "runs": "n"}}}
    cluster, labels = cluster_of(world), {"nvidia.com/gpu.product": "T4"}
    (source,) = models(cluster)
    assert source in {"nvidia.com/gpu", *(one.spec.driver for one in objects(world) if isinstance(one, ResourceSlice))}

    cluster.apply(*(one for one in objects({"nodes": {"n": {**node, "labels": labels}}}) if isinstance(one, Node)))
    assert models(cluster) == {"T4" if by == "plugin" else source: 2}

    spec = {"deviceResources": [{"name": name, "nodeSelector": labels} for name in ("t4", "cheap")]}
    cluster.apply(
        read({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "a"}, "spec": spec})
    )
    assert models(cluster) == {"cheap+t4": 2}

    for one in sorted(objects(world), key=lambda one: not isinstance(one, Pod)):
        cluster.remove(type(one), key_of(one))
    assert cluster.charges.models_in_use() == ModelSample({}, {})


@pytest.mark.parametrize(("selected", "names"), [({PRODUCT: "T4"}, {"T4": "t4"}), ({"rack": "n"}, {})])
def test_a_product_is_the_model_that_took_in_all_its_gpus_even_after_a_restart(selected, names):
    nodes = {name: {"has": {"nvidia.com/gpu": 1}, "labels": {PRODUCT: "T4", "rack": name}} for name in "nm"}
    pods = {name: {"gpus": 1, "by": "plugin", "queue": "a", "runs": name} for name in "nm"}
    cluster = cluster_of({"nodes": nodes, "pods": pods})
    meter = DailyMeter(DailyUsageStatus(), undefined := cluster.charges.models_in_use(), 1000)
    spec = {"deviceResources": [{"name": "t4", "nodeSelector": selected}]}
    cluster.apply(
        read({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "a"}, "spec": spec})
    )
    meter.sample(cluster.charges.models_in_use(), 1010)

    day, _ = DailyMeter(meter.oldest()[0], undefined, 1020).oldest()

    assert ({one.model for one in day.entries}, models_by_product(day.products)) == ({"T4", "t4"}, names)


@pytest.mark.parametrize(
    ("after", "created", "hours"),
    [
        ({"qna": 8, "qnb": 1}, 1, {"a": 4, "b": 1}),
        ({"qnb": 1}, 1, {"b": 1}),
        ({"qnx": 3, "qnb": 1}, 1, {"a": 3, "b": 1}),
        ({"qma": 4}, 1, {}),
        ({"qna": 4}, 4000, {}),
    ],
    ids=["more", "one ended", "renamed", "another namespace", "started while counting was off"],
)
def test_a_gap_counts_what_ran_through_it(after, created, hours):
    before, _ = DailyMeter(DailyUsageStatus(), sample({("q", "n", "a"): 4, ("q", "n", "b"): 1}), 1000).oldest()

    day, _ = DailyMeter(before, sample({tuple(one): count for one, count in after.items()}, created), 4600).oldest()

    assert {one.model: one.device_seconds / 3600 for one in day.entries if one.device_seconds} == hours
    assert day.gap_seconds == 3600


@pytest.mark.parametrize(("queues", "stem"), [(10, "team"), (3000, "team"), (3000, "\N{ROCKET}" * 300)], ids="abc")
def test_a_full_day_keeps_its_sum_through_a_restart_and_if_it_can_that_of_each_queue(queues, stem):
    used = sample({(f"{number % queues}-{stem}", f"n{number}", "m"): 1 for number in range(3000)})
    before, _ = DailyMeter(DailyUsageStatus(), used, 1000).oldest()
    meter = DailyMeter(before, used, 1010)
    meter.sample(used, 1012)

    day, _ = meter.oldest()

    assert sum(one.device_seconds for one in day.entries) == 3000 * 12
    assert any(one.queue == OTHERS for one in day.entries) == (queues > 10)
    assert len(json.dumps(write(DailyUsage(ObjectMeta(name="default"), day)))) < MOST_DAY_BYTES


def test_a_full_day_keeps_the_sum_of_each_queue_when_its_namespaces_have_gone():
    used = sample({(f"team-{number % 10}", f"n{number}", "m"): 1 for number in range(3000)})
    meter = DailyMeter(DailyUsageStatus(), used, 1000)
    meter.sample(sample({}), 1012)

    for _ in range(3):
        day, _ = meter.oldest()

        assert any(one.namespace == OTHERS for one in day.entries)
        assert sum(one.device_seconds for one in day.entries) == 3000 * 12
        assert sum(one.device_seconds for one in day.entries if one.queue == "team-7") == 300 * 12


def test_a_day_that_was_begun_without_the_split_keeps_its_hours_and_the_next_day_has_it():
    used = sample({("q", "n", "a"): 4})._replace(borrowed_parts={("q", "a"): 0.5})
    old = DailyUsageStatus(time_of(0), time_of(1000), (DailyUsageEntry("q", "n", "a", 4000, 4),))
    meter = DailyMeter(old, used, 1010)
    meter.sample(used, DAY + 100)

    first, _ = meter.oldest()
    meter.drop_oldest()
    second, _ = DailyMeter(meter.oldest()[0], used, DAY + 200).oldest()

    assert (first.is_split, first.entries[0].device_seconds) == (False, 4 * DAY)
    assert (second.is_split, second.entries) == (True, (DailyUsageEntry("q", "n", "a", 800, 4, 400, 2),))
