"""A gang that borrows is reclaimed, whatever its owner adds to it or writes on its members."""

import msgspec
import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import cluster_with, objects_of
from dra_scenarios.offline import LibraryRun
from dra_scenarios.scenario import Scenario, differences
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimConsumerReference
from dra_scheduling.model.pods import Pod

GRANT, QUEUE, LIMIT = (f"dra-scheduler.dev/{name}" for name in ("granted", "queue", "max-run-time"))


def notes(annotations):
    return {"metadata": {"annotations": annotations}}


def bound(grant, queue="a"):
    return notes({GRANT: grant, QUEUE: queue})


def owned_by(kind, api_version, name="x"):
    owner = {"apiVersion": api_version, "kind": kind, "name": name, "uid": name, "controller": True}
    return {"metadata": {"ownerReferences": [owner]}}


WORKER = merged({"runs": "n1", "gpus": 4, "group": "g", "queue": "a", "priority": 0}, bound("preemptible"))
EXTRA = {"runs": "n1", "gpus": 0, "group": "g", "queue": "a", "priority": 0, "started": 10}
WORLD = {
    "nodes": {"n1": {"gpus": 8}},
    "quotas": {"a": 1, "b": 7},
    "groups": {"g": {"min": 2, "queue": "a"}},
    "pods": {"w0": WORKER, "w1": WORKER},
}
NEW = {"new": {"gpus": 7, "queue": "b", "priority": 0}}
RECLAIMS = {"pods": NEW, "reason": "Reclaim", "binds": "new@n1", "seconds": 90}
AGENT = owned_by("DaemonSet", "apps/v1")
NIC = {"asks": {"rdma/hca": 1}}
IMPLICIT = "deviceclass.resource.kubernetes.io/gpu.nvidia.com"
# The API server takes this name for a native one, whose request may be below its limit. Only the request is served.
ONLY_A_LIMIT = {
    "spec": {"containers": [{"name": "main", "resources": {"limits": {IMPLICIT: "1"}, "requests": {IMPLICIT: "0"}}}]}
}
HELD = {"has": ["nics/nic"], "users": ["extra"]}
NIC_OR_GPU = [{"name": "gpu", "class": "gpu.nvidia.com"}, {"name": "nic", "class": "nic"}]
OTHER_DEVICES = {
    "a claim": {"wants": {"requests": [{"name": "r", "class": "nic"}]} | HELD},
    "an empty claim": {"wants": {"requests": [], "has": [], "users": ["extra"]}},
    "a claim that is not allocated": {"wants": {"requests": [{"name": "r", "class": "gpu.nvidia.com"}]}},
    "a second choice": {"wants": {"requests": [{"name": "r", "first": NIC_OR_GPU}], "got": "r/nic"} | HELD},
    "an implicit name": {"asks": {"deviceclass.resource.kubernetes.io/nic": 1}},
    "a name of the GPUs' maker": {"asks": {"nvidia.com/hostdev": 1}},
}
NO_GPUS = {"nothing": {}, "an extended resource": NIC, "only a limit": ONLY_A_LIMIT} | OTHER_DEVICES
without_gpus = pytest.mark.parametrize("asks", NO_GPUS.values(), ids=NO_GPUS)
PENDING_GPUS = {"pending": {"gpus": 16, "by": "plugin", "group": "g", "queue": "a", "priority": 0}}
BINDERS = {"another scheduler": {"scheduler": "other"}, "its owner": {}, "us": notes({QUEUE: "a"})}
STAYING = {
    "a DaemonSet": AGENT,
    "a mirror": notes({"kubernetes.io/config.mirror": "x"}),
    "a DaemonSet and a vital role": merged(AGENT, {"labels": {"ray.io/node-type": "head"}}),
}
GOING = {
    "a grant": notes({GRANT: "non-preemptible"}),
    "a service's grant": notes({GRANT: "non-preemptible serves"}),
    "a replica's grant": notes({GRANT: "semi-preemptible serves since=2020-01-01T00:00:00Z"}),
    "labels": {"is": "non-preemptible", "labels": {"dra-scheduler.dev/serves": "true"}},
    "a priority": {"priority": 1000},
    "do-not-disrupt": notes({"karpenter.sh/do-not-disrupt": "true"}),
}


def play(world, **step):
    scenario = msgspec.convert({"name": "", "world": merged(WORLD, world), "steps": {"": step}}, Scenario)
    observed = LibraryRun(scenario).play(scenario.steps[""])
    assert list(differences(scenario.steps[""], observed)) == []


@pytest.mark.parametrize("binder", BINDERS)
@pytest.mark.parametrize("mark", STAYING | GOING)
def test_a_member_without_devices_shields_nobody(mark, binder):
    extra = merged(merged(EXTRA, BINDERS[binder]), (STAYING | GOING)[mark])
    goes = mark in GOING and binder != "another scheduler"

    # All three are its minimum, so that an evictable member goes with the others.
    play({"groups": {"g": {"min": 3}}, "pods": {"extra": extra}}, evicts="w0, w1" + ", extra" * goes, **RECLAIMS)


@pytest.mark.parametrize("mark", [{"scheduler": "other"}, STAYING["a mirror"]], ids=["foreign", "mirror"])
@pytest.mark.parametrize("of_workers", [{}, NIC])
def test_nor_does_one_whose_extended_resource_the_policy_lets_pass(mark, of_workers):
    pods = {"w0": of_workers, "w1": of_workers, "extra": merged(EXTRA | NIC, mark)}

    play({"groups": {"g": {"min": 3}}, "pods": pods}, evicts="w0, w1", **RECLAIMS | {"seconds": 40})


@pytest.mark.parametrize("mark", [{"scheduler": "other"}, *STAYING.values()], ids=["foreign", *STAYING])
def test_nor_does_one_with_a_limit_for_devices_that_it_does_not_request(mark):
    pods = {"extra": merged(EXTRA | ONLY_A_LIMIT, mark)}

    play({"groups": {"g": {"min": 3}}, "pods": pods}, evicts="w0, w1", **RECLAIMS)


@pytest.mark.parametrize("mark", [{"scheduler": "other"}, STAYING["a mirror"]], ids=["foreign", "mirror"])
@pytest.mark.parametrize("asks", OTHER_DEVICES.values(), ids=OTHER_DEVICES)
def test_nor_does_one_with_another_device_than_a_gpu(mark, asks):
    pods = {"extra": merged(EXTRA | asks, mark)}

    play({"groups": {"g": {"min": 3}}, "pods": pods}, evicts="w0, w1", **RECLAIMS | {"seconds": 40})


@pytest.mark.parametrize("by", ["template", "name", "plugin"])
def test_a_gang_stays_with_another_schedulers_member_that_has_a_gpu(by):
    pods = {"w1": {"gpus": 3}, "extra": EXTRA | {"gpus": 1, "by": by, "scheduler": "other"}}

    play({"groups": {"g": {"min": 3}}, "pods": pods}, pods=NEW, waits={"new": "other schedulers"})


@pytest.mark.parametrize("device", ["example.com/chip", "google.com/tpu"])
@pytest.mark.parametrize("pending", [{}, PENDING_GPUS])
def test_a_gang_that_runs_only_on_other_devices_stays_with_another_schedulers_worker(device, pending):
    worker = {"gpus": 0, "cpu": 2, "asks": {device: 1}}
    pods = {"w0": worker, "w1": worker | {"scheduler": "other"}} | pending
    urgent = {"gpus": 0, "cpu": 2, "queue": "a", "priority": 50}

    play({"nodes": {"n1": {"cpu": 4}}, "pods": pods}, pods={"new": urgent}, waits={"new": "other schedulers"})


def test_nor_does_a_guest_without_devices():
    play(
        {"pods": {"extra": merged(EXTRA, notes({"dra-scheduler.dev/guest": "true"})) | {"queue": ""}}},
        evicts="w0, w1",
        **RECLAIMS,
    )


@pytest.mark.parametrize("mark", [AGENT, {"scheduler": "other"}])
def test_nor_does_one_in_a_subgroup_that_the_gang_can_spare(mark):
    group = {"min": None, "minGroups": 1, "subgroups": {"head": {"min": 1}, "more": {"min": 3}}}
    pods = {name: {"group": "g/more"} for name in WORLD["pods"]}
    pods |= {"head": EXTRA | {"group": "g/head"}, "extra": merged(EXTRA, mark) | {"group": "g/more"}}

    play({"groups": {"g": group}, "pods": pods}, evicts="w0, w1", **RECLAIMS)


def test_a_system_pod_still_evicts_a_gang_of_agents():
    agent = merged(EXTRA | {"cpu": 2}, AGENT)
    world = {"nodes": {"n1": {"cpu": 4}}, "pods": {"w0": None, "w1": None, "d0": agent, "d1": agent}}
    dns = {"namespace": "kube-system", "priority": 2_000_000_000, "gpus": 0, "cpu": 4}

    play(world, pods={"dns": dns}, evicts="d0, d1", binds="dns@n1", seconds=90)


def test_a_service_within_quota_that_joins_the_gang_does_not_lend_it_its_terms():
    service = merged(EXTRA | {"gpus": 1}, bound("non-preemptible serves"))
    world = {"groups": {"g": {"min": 3}}, "pods": {"w1": {"gpus": 3}, "service": service}}

    play(world, evicts="w0, w1, service", **RECLAIMS)


@pytest.mark.parametrize("binder", ["its owner", "us"])
@pytest.mark.parametrize("limit", [{}, {LIMIT: "900h"}])
@without_gpus
def test_a_member_without_devices_does_not_prolong_a_run(binder, limit, asks):
    late = merged(bound("non-preemptible"), notes({LIMIT: "10m"}))
    extra = merged(merged(EXTRA | asks, BINDERS[binder]), notes(limit))
    world = {"groups": {"g": {"min": 3}}, "pods": {"w0": late, "w1": late, "extra": extra}}
    world["quotas"] = {"a": {"quota": 8, "spec": {"maxRunTime": "10m"}}}

    play(world, evicts="w0, w1, extra", **RECLAIMS | {"reason": "Overrun"})


def test_nor_beside_a_pending_member_that_asks_for_better_devices_than_the_gang_runs_on():
    late = merged(bound("non-preemptible"), notes({LIMIT: "10m"})) | {
        "gpus": 0,
        "cpu": 2,
        "asks": {"google.com/tpu": 1},
    }
    world = {"nodes": {"n1": {"cpu": 5}}, "groups": {"g": {"min": 3}}}
    world["pods"] = {"w0": late, "w1": late, "extra": EXTRA} | PENDING_GPUS
    world["quotas"] = {"a": {"quota": 8, "spec": {"maxRunTime": "10m"}}}
    new = {"gpus": 0, "cpu": 2, "queue": "b", "priority": 50}

    play(world, evicts="w0, w1, extra", **RECLAIMS | {"pods": {"new": new}, "reason": "Overrun"})


@pytest.mark.parametrize("asks", [*NO_GPUS.values(), {"gpus": 1}], ids=[*NO_GPUS, "even a GPU"])
def test_nor_does_it_renew_a_minimum_runtime(asks):
    group = {"min": 3, "metadata": {"annotations": {"kai.scheduler/last-start-timestamp": time_of(NOW)}}}
    quotas = {"a": {"quota": 1, "spec": {"reclaimMinRuntime": "10m"}}}

    world = {"groups": {"g": group}, "quotas": quotas, "pods": {"w1": {"gpus": 3}, "extra": EXTRA | asks}}

    play(world, evicts="w0, w1, extra", **RECLAIMS)


@without_gpus
def test_nor_does_it_lend_its_gang_the_grant_of_a_replica(asks):
    replica = merged(EXTRA | asks, bound("semi-preemptible serves"))
    world = {"groups": {"g": {"min": 3}}, "quotas": {"a": 8, "b": 0}, "pods": {"extra": replica}}
    urgent = {"gpus": 8, "queue": "a", "priority": 50}

    play(world, pods={"new": urgent}, evicts="w0, w1, extra", reason="Preempt", binds="new@n1", seconds=90)


def through_podgroup(one):
    if isinstance(one, Pod):
        return replace(
            one, spec=replace(one.spec, scheduling_group=replace(one.spec.scheduling_group, pod_group_name="g"))
        )
    if isinstance(one, ResourceClaim):
        user = ResourceClaimConsumerReference("scheduling.k8s.io", "podgroups", "g", "g")
        return replace(one, status=replace(one.status, reserved_for=(user,)))
    return one


@pytest.mark.parametrize("reserved", [lambda one: one, through_podgroup], ids=["for pods", "for a PodGroup"])
def test_nor_if_the_claims_are_seen_after_the_pods(reserved):
    replica = merged(EXTRA | OTHER_DEVICES["a claim"], bound("semi-preemptible serves"))
    group = {"min": 3, "spec": {"preemptibility": "preemptible"}}
    objects = objects_of(merged(WORLD, {"groups": {"g": group}, "pods": {"extra": replica}}))

    cluster = cluster_with(sorted(map(reserved, objects), key=lambda one: isinstance(one, ResourceClaim)))

    assert [job.preemptibility for job in cluster.jobs] == ["preemptible"]


def derived(queue, named):
    labels = {"app.kubernetes.io/managed-by": "dra-scheduler"}
    return {"queue": queue, "metadata": {"labels": labels, "annotations": {"dra-scheduler.dev/named-queue": named}}}


@pytest.mark.parametrize("minimum", [1, 2])
@pytest.mark.parametrize(("named", "is_edited"), [("shared", False), ("a", True)])
def test_pods_borrow_in_a_group_of_another_queue_unless_the_group_itself_was_moved(minimum, named, is_edited):
    group = derived("shared", named) | {"min": minimum}
    pods = dict.fromkeys(WORLD["pods"], bound("non-preemptible"))
    world = {"quotas": {"shared": 0}, "groups": {"g": group}, "pods": pods}

    play(world, **{"pods": NEW, "waits": {"new": "not preemptible"}} if is_edited else RECLAIMS | {"evicts": "w0, w1"})


@pytest.mark.parametrize("minimum", [1, 2])
def test_a_group_that_was_moved_and_moved_back_keeps_the_grants_from_the_other_queue(minimum):
    note = {"metadata": {"annotations": {"dra-scheduler.dev/moved": "true"}}, "min": minimum}
    pods = dict.fromkeys(WORLD["pods"], bound("non-preemptible"))
    world = {"quotas": {"shared": 0}, "groups": {"g": merged(derived("shared", "shared"), note)}, "pods": pods}

    play(world, pods=NEW, waits={"new": "not preemptible"})


@pytest.mark.parametrize("extra", [{"runs": None}, {"scheduler": "other"}, {}], ids=["waits", "foreign", "on a node"])
def test_the_marks_of_kueue_on_one_member_take_no_gang_out_of_its_queue(extra):
    labels = {"training.kubeflow.org/job-name": "x", "training.kubeflow.org/replica-type": "worker"}
    member = merged({"group": None, "labels": labels}, owned_by("PyTorchJob", "kubeflow.org/v1"))
    marked = merged(merged(merged(EXTRA, member), extra), {"labels": {"kueue.x-k8s.io/podset": "worker"}})
    pods = {"w0": member, "w1": member, "extra": marked}
    world = {"groups": {"g": None, "pg-x-x": derived("a", "a") | {"min": 2}}, "pods": pods}
    scenario = msgspec.convert({"name": "", "world": merged(WORLD, world), "steps": {"": RECLAIMS}}, Scenario)

    observed = LibraryRun(scenario).play(scenario.steps[""])

    assert {"w0", "w1"} <= set(observed.evicted)
    assert "new@n1" in observed.bound
