"""Beside devices, a quota of cpu or memory counts only while the cluster is short of it."""

import pytest

from dra_cases.gpu_clusters import cluster_of, objects
from dra_cases.restarted_worlds import RestartedWorld
from dra_cases.victim_worlds import ReplacingWorld
from dra_reports.status.jobs_within_quota import jobs_within_quota
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION
from dra_scheduling.queues.queue_order import ServingOrder

ZERO = {"quota": 0, "limit": -1, "overQuotaWeight": 1}
TERMS = {"omitted": {}, "zero": {"cpu": ZERO, "memory": ZERO}, "only a limit": {"cpu": {"limit": -1}}}
EACH_TERMS = pytest.mark.parametrize("terms", TERMS.values(), ids=list(TERMS))
HOLDERS = {
    "borrower": {"queue": "b"},
    "guest": {"metadata": {"annotations": {GUEST_ANNOTATION: "true"}}},
    "default": {},
}
EACH_HOLDER = pytest.mark.parametrize("holder", HOLDERS.values(), ids=list(HOLDERS))
NEW = {"gpus": 1, "cpu": 2, "queue": "a"}


def world_of(terms, pods, **quotas):
    quotas = {"a": {"quota": 4, "resources": terms}, "b": 0, **quotas}
    return {"nodes": {"n": {"gpus": 4, "cpu": 16}}, "quotas": quotas, "pods": pods, "measure": {}}


def victims(said):
    world = ReplacingWorld(said)
    world.settle()
    return sorted(world.victims)


@EACH_TERMS
@EACH_HOLDER
def test_a_team_gets_its_gpus_back(terms, holder):
    assert victims(world_of(terms, {"old": {"gpus": 4, "cpu": 4, "runs": "n", **holder}, "new": NEW})) == ["old"]


@EACH_TERMS
def test_also_beside_a_sibling_that_borrows(terms):
    pods = {
        "sibling": {"gpus": 2, "runs": "n", "queue": "s"},
        "old": {"gpus": 2, "runs": "n", "queue": "b"},
        "new": NEW | {"gpus": 4},
    }
    family = {"top": 4, "s": {"quota": 0, "parent": "top"}, "a": {"quota": 4, "parent": "top", "resources": terms}}

    assert victims(world_of(terms, pods, **family)) == ["old", "sibling"]


def test_while_cpus_are_short_their_quota_counts():
    pods = {"old": {"gpus": 4, "cpu": 15, "runs": "n"}, "new": NEW}

    assert victims(world_of(TERMS["zero"], pods)) == []


def test_a_job_above_its_cpu_quota_evicts_no_pod_without_gpus():
    said = world_of(TERMS["zero"], {"old": {"cpu": 15, "runs": "n", "queue": "b"}, "new": NEW})
    said["nodes"]["spare"] = {"cpu": 8}

    assert victims(said) == []


@EACH_TERMS
def test_it_passes_the_reservation_of_a_job_above_its_quota(terms):
    pods = {"x": {"gpus": 2, "runs": "n", "queue": "b"}, "big": NEW | {"gpus": 3}}
    said = world_of(terms, pods, a={"quota": 2, "resources": terms}, b=2)
    world = RestartedWorld(said, SchedulerSettings(gpu=cluster_of({}).charges.gpu))
    world.step(5)
    world.step(1000)
    assert "reserved" in world.says["big"]

    world.put(*objects({"pods": {"new": NEW | {"gpus": 2}}}))
    world.step(5)
    assert list(world.placed) == ["new"]


@pytest.mark.parametrize(("kind", "expected"), [("preemptible", ["a"]), ("non-preemptible", [])])
def test_it_is_said_to_wait_within_quota_unless_the_quota_of_cpu_refuses_it(kind, expected):
    assert list(jobs_within_quota(cluster_of(world_of(TERMS["zero"], {"new": NEW | {"is": kind}})))) == expected


def test_the_order_of_queues_follows_a_shortage():
    rival = {"gpus": 1, "cpu": 2, "queue": "b"}
    quotas = {"b": {"quota": 0, "spec": {"priority": 200}}}
    cluster = cluster_of(world_of(TERMS["zero"], {"new": NEW, "rival": rival}, **quotas))
    order = ServingOrder(table := cluster.shares.current())
    order.update(table, {cluster.jobs.job_of(pod).queue: cluster.charges.demand([pod]) for pod in cluster.pending()})
    assert order.first() == "a"

    for value in objects({"pods": {"wide": {"cpu": 16, "queue": "a"}}}):
        cluster.apply(value)
    order.update(cluster.shares.current(), {})
    assert order.first() == "b"
