"""Replicas that work alone start alone, and outlive the loss of others."""

import pytest

from dra_builders.foreign_jobs import other_group
from dra_builders.manifests import pod
from dra_cases.foreign_site import ForeignSite
from dra_histories.manifests import GPU, RACK, manifest
from dra_scheduling.model.crds.podgroups import MANAGED_BY

pytestmark = pytest.mark.parametrize("restarts", [False, True])
SERVES, KAI_API = "dra-scheduler.dev/serves", "scheduling.run.ai/v2alpha2"
each_owner = pytest.mark.parametrize(
    ("owner", "label", "serves"),
    [("RayService", "", True), ("RayService", "false", False), ("RayJob", "", False), ("RayJob", "true", True)],
)


def owned_by(api, kind):
    return {"ownerReferences": [{"apiVersion": api, "kind": kind, "name": "o", "uid": "uid-o", "controller": True}]}


def ray_pod(site, name, labels, gpus=1):
    site.save(pod(name, limits={GPU: gpus} if gpus else None), labels=labels, **owned_by("ray.io/v1", "RayCluster"))


def ray(site, owner="RayService", label="", hosts=1, notes=None):
    """Submit a head and four pods with a GPU, all of which are in `minReplicas`."""
    ray_pod(site, "head", {"ray.io/group": "headgroup", "ray.io/node-type": "head"}, 0)
    for n in range(4):
        replica = {f"ray.io/worker-group-replica-{key}": str(n // hosts) for key in ("name", "index") if hosts > 1}
        ray_pod(site, f"w{n}", {"ray.io/group": "w"} | replica)
    metadata = {"namespace": "default", "uid": "uid-o", "generation": 1, "annotations": notes or {}}
    metadata |= owned_by("ray.io/v1", owner) | {"labels": {SERVES: label}}
    workers = {"groupName": "w", "replicas": 4 // hosts, "minReplicas": 4 // hosts, "numOfHosts": hosts}
    site.derive_groups(manifest("ray.io/v1", "RayCluster", "o", metadata, spec={"workerGroupSpecs": [workers]}))
    return site.run()


@each_owner
@pytest.mark.parametrize(("hosts", "workers"), [(1, 3), (2, 2)])
def test_the_replicas_that_fit_start(restarts, owner, label, serves, hosts, workers):
    assert len(ray(ForeignSite(3, restarts=restarts), owner, label, hosts)) == (1 + workers) * serves


@each_owner
@pytest.mark.parametrize("lost", ["w0", "head"])
def test_the_rest_outlives_a_loss(restarts, owner, label, serves, lost):
    site = ForeignSite(4, restarts=restarts)
    ray(site, owner, label)
    site.end(lost)
    site.run(600)
    assert len(site.victims) == (0 if serves else 4)


@pytest.mark.parametrize("hosts", [1, 2])
def test_one_replica_is_the_unit_of_eviction(restarts, hosts):
    site = ForeignSite(4, restarts=restarts)
    ray(site, hosts=hosts)
    site.pods("urgent", priority=90)
    site.run()
    assert len(site.victims) == hosts


def test_the_places_of_lost_workers_are_held_and_each_returns_alone(restarts):
    site = ForeignSite(4, restarts=restarts)
    ray(site)
    site.pods("training", priority=50)
    site.end("w0 w1")
    assert site.run(3).keys() == {"head", "w2", "w3"}
    for count, name in enumerate(("x", "y"), 4):
        ray_pod(site, name, {"ray.io/group": "w"})
        running = site.run(3)
        assert (name in running, len(running)) == (True, count)


def test_workers_do_not_wait_behind_younger_jobs_as_surplus_does(restarts):
    site = ForeignSite(4, restarts=restarts)
    site.pods("first", priority=50)
    site.run()
    ray(site)
    site.pods("younger", priority=50)
    site.end("first")
    assert site.run().keys() == {"head", "w0", "w1", "w2", "w3"}


def test_a_required_domain_has_room_for_all_but_replacements_start_alone(restarts):
    notes = {"kai.scheduler/topology-required-placement": RACK}
    site = ForeignSite(1, 4, restarts=restarts)
    assert list(ray(site, notes=notes).values()) == ["n1"] * 5

    site.end("w0 w1")
    ray_pod(site, "new", {"ray.io/group": "w"})
    assert site.run()["new"] == "n1"


@pytest.mark.parametrize("is_stored", [False, True], ids=["new", "with the group of an earlier release"])
@pytest.mark.parametrize(("label", "bound"), [("", 2), ("false", 0)])
def test_knative_starts_below_its_scale(restarts, is_stored, label, bound):
    site = ForeignSite(2, restarts=restarts)
    site.save(manifest("apps/v1", "Deployment", "o"), **owned_by("serving.knative.dev/v1", "Revision"))
    marks = {"annotations": {"autoscaling.knative.dev/min-scale": "3"}, "labels": {SERVES: label}}
    site.pods("a b c", marks, owner="Deployment/o")
    if is_stored:
        site.save(
            other_group(KAI_API, "pg-o-uid-o", minMember=3), labels=MANAGED_BY, **owned_by("apps/v1", "Deployment")
        )
    else:
        site.derive_groups()
    assert len(site.run()) == bound


@pytest.mark.parametrize(
    ("owner", "stale"),
    [
        ("serving.knative.dev/v1 Revision", set()),
        ("ray.io/v1 RayService", set()),
        ("leaderworkerset.x-k8s.io/v1 LeaderWorkerSet", {"b"}),
    ],
)
def test_the_family_also_decides_for_a_group_that_kai_wrote(restarts, owner, stale):
    site = ForeignSite(2, restarts=restarts)
    site.save(other_group(KAI_API, "g", minMember=2), **owned_by(*owner.split()))
    site.pods("a b", {"annotations": {"pod-group-name": "g"}})
    site.run()
    site.end("a")
    site.run(600)
    assert site.victims == stale
