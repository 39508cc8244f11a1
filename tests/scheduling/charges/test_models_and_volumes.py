"""A waiting pod counts on a model's quota only if its bound volumes let it reach that model."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME
from dra_builders.shorthand import merged
from dra_cases.backlogs import Backlog
from dra_cases.gpu_clusters import cluster_of, objects
from dra_cases.model_worlds import model_world
from dra_loop.shortcuts import provision
from dra_scheduling.charges.quota_position import quota_position
from dra_scheduling.cycle.attempts.put_off_jobs import urgent_sets
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node

UNBOUND = {"storageClasses": {"std": {}}, "pvcs": {"disk": {}}}
EBS = {"source": {"awsElasticBlockStore": {"volumeID": "v"}}}


def disk(*zones, **more):
    at = {"at": {"zone": list(zones)}} if zones else {}
    return UNBOUND | {"pvcs": {"disk": {"pv": "v"}}, "pvs": {"v": {"claim": "disk", **at, **more}}}


def node(model, zone):
    return {"cpu": 64, "labels": {"model": model, "zone": zone}, "has": {GPU_NAME: 1}}


def world(storage, **pod):
    """Queue a has quota left only of the model big, which is in z1. Its pod `w` waits."""
    quotas = {"a": {"models": {"big": {"quota": 1}, "small": {"quota": 1}}}, "b": {"models": {"big": {"quota": 1}}}}
    pods = {"a": {"runs": "small"}, "b": {"runs": "big"}, "w": {"queue": "a", "volumes": ["disk"], **pod}}
    nodes = {"big": node("big", "z1"), "small": node("small", "z2")}
    return merged(model_world({"gpus": {}, "quotas": quotas, "pods": pods}), {"nodes": nodes, **storage})


def is_within_quota(cluster):
    (pod,) = cluster.pending()
    return quota_position(cluster, cluster.jobs.job_of(pod), [pod]).is_within_quota


@pytest.mark.parametrize(
    ("storage", "expected"),
    [
        (UNBOUND, True),
        (disk(), True),
        (disk("z1"), True),
        (disk("z1", "z2"), True),
        (disk("z1", **EBS), True),
        (disk("z2"), False),
        (disk("z2", **EBS), False),
    ],
)
def test_a_pod_is_within_quota_only_by_a_model_beside_its_volume(storage, expected):
    assert is_within_quota(cluster_of(world(storage))) is expected


def test_a_volume_confines_a_pod_to_the_same_models_as_a_selector():
    by_volume, by_selector = cluster_of(world(disk("z2"))), cluster_of(world(disk(), selector={"zone": "z2"}))

    for question in ("demand", "preferred_demand", "optional_models"):
        first, second = (getattr(one.charges, question)(one.pending()) for one in (by_volume, by_selector))
        assert first == second


def test_the_answer_follows_the_binding_of_the_volume_and_the_nodes():
    cluster = cluster_of(world(UNBOUND))
    answers = [is_within_quota(cluster)]
    for change in (disk("z2"), {"nodes": {"new": node("big", "z2")}}):
        for value in objects(change):
            cluster.apply(value)
        answers.append(is_within_quota(cluster))
    cluster.remove(Node, ObjectKey("", "new"))

    assert [*answers, is_within_quota(cluster)] == [True, False, True, False]


def test_a_job_is_put_off_only_while_no_node_beside_its_volume_has_its_model():
    def urgent():
        (line,) = played.scheduler._loop.pods.queue.sets.lines.values()  # noqa: SLF001  shows nowhere else
        return len(urgent_sets(played.cluster, line))

    played = Backlog(world(disk("z2"), **{"is": "preemptible"}), SchedulerSettings(reservation_seconds=-1))
    played.settle()
    counts = [urgent()]
    for zone in ("z2", "z1"):
        played.put(*objects({"nodes": {"big": node("big", zone)}}))
        counts.append(urgent())

    assert counts == [0, 1, 0]


@pytest.mark.parametrize("has_quota", [True, False], ids=["its quota", "the remainder"])
def test_a_node_pool_launches_the_model_beside_the_volume(has_quota):
    big = {"zones": ["z1", "z2"], "needs": {"model": ["big"]}, "has": {GPU_NAME: 1}}
    said = world(disk("z2"), **{"is": "non-preemptible"}) | {"pools": {"default": {}}, "types": {"big": big}}
    if not has_quota:
        said["quotas"]["a"] = {"quota": 2}
    cluster = cluster_of(said)
    SchedulerSettings(plan=PlanSettings()).configure(cluster)

    assert len(provision(cluster, cluster.pending()).created) == 1
