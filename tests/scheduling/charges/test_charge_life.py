"""Charges while pods, claims, classes and queues come and go."""

import json

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_CLASS, GPU_NAME, gpu_manifests, in_queues
from dra_builders.shorthand import Json
from dra_cases.command import dra
from dra_cases.gpu_clusters import cluster_of, cluster_with, gpu_resource, gpus, objects, objects_of
from dra_cases.trials import allocate_each
from dra_scheduling.charges.gpu_setting import gpu_named
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import EXTENDED_CLAIM_ANNOTATION, ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import key_of, write

RUNNING: Json = {"runs": "n", "wants": {"has": ["p/d0"], "users": ["old"]}}
FULL: Json = {"terms": {"limit": 1}, "pods": {"old": RUNNING, "new": {"wants": ["r"]}}}
SETTINGS = SchedulerSettings(gpu=gpu_resource())


def started(world: Json) -> Scheduler:
    scheduler = Scheduler(SETTINGS)
    for value in objects_of(in_queues(world)):
        scheduler.observe(ObjectChanged(value), 0)
    scheduler.observe(LeadershipChanged(is_leading=True), 0)
    assert not scheduler.decide(0).bind_groups
    return scheduler


@pytest.mark.parametrize("change", [{"terms": {"limit": 2}}, {"pods": {"old": {**RUNNING, "queue": "other"}}}])
def test_a_higher_limit_or_a_pod_that_changes_queue_wakes_the_waiting_pod(change: Json) -> None:
    scheduler = started(FULL)

    for value in objects_of(in_queues(FULL | change)):
        scheduler.observe(ObjectChanged(value), 1)

    assert scheduler.decide(1).bind_groups


def test_a_claim_stays_charged_after_its_pod_also_in_a_snapshot() -> None:
    first, known = started(FULL), {one.metadata.name: one for one in objects_of(in_queues(FULL))}
    first.observe(ObjectRemoved(known.pop("old")), 1)
    second = Scheduler(SETTINGS, objects=known.values(), state=first.state)

    assert not second.decide(1).bind_groups
    assert gpus(second.cluster.charges.leaving("q")) == 1
    second.observe(ObjectRemoved(known["old-gpu"]), 2)
    assert second.decide(2).bind_groups


@pytest.mark.parametrize(
    "classes", [{}, {"a": {"extendedResourceName": "example.com/nic"}}, {"new": {"extendedResourceName": GPU_NAME}}]
)
def test_no_change_of_classes_alters_a_charge_with_or_without_a_restart(classes: Json) -> None:
    mapping = {"containerName": "main", "resourceName": GPU_NAME, "requestName": "r"}
    status = {"extendedResourceClaimStatus": {"resourceClaimName": "named-gpu", "requestMappings": [mapping]}}
    wants = {"requests": [{"name": "r", "class": "unlisted"}], "has": ["p/d1"], "users": ["named"]}
    named = {"runs": "n", "asks": {GPU_NAME: 1}, "wants": wants, "status": status, "spec": {"resourceClaims": []}}
    world = {"pods": {"old": RUNNING, "named": named}}
    lived, restarted = cluster_of(in_queues(world)), cluster_with(objects(in_queues({**world, "classes": classes})))
    for cluster in (lived, restarted):
        claim = cluster.claims.get(ObjectKey("default", "named-gpu"))
        assert claim is not None
        cluster.apply(replace(claim, metadata=replace(claim.metadata, annotations={EXTENDED_CLAIM_ANNOTATION: "true"})))
        assert gpus(cluster.charges.charged("q")) == 2

    for name in ("a", GPU_CLASS):
        lived.remove(DeviceClass, ObjectKey("", name))
    lived.add(classes=classes)
    assert gpus(lived.charges.charged("q")) == 2
    lived.remove(Pod, ObjectKey("default", "named"))
    assert gpus(lived.charges.charged("q")) == 2
    lived.remove(ResourceClaim, ObjectKey("default", "named-gpu"))
    assert gpus(lived.charges.charged("q")) == 1


def test_a_share_keeps_its_charge_while_the_driver_restarts() -> None:
    world = {
        "measure": {"capacity": "m"},
        "slices": [{"node": "n", "devices": [{"name": "d", "shared": True, "has": {"m": 4}}]}],
        "pods": {"old": {"runs": "n", "wants": {"has": [{"device": "p/d", "takes": {"m": 1}}], "users": ["old"]}}},
    }
    cluster = cluster_of(in_queues(world))
    assert gpus(cluster.charges.charged("q")) == 0.25

    cluster.remove(
        ResourceSlice, next(key_of(one) for one in objects_of(in_queues(world)) if isinstance(one, ResourceSlice))
    )
    cluster.apply(cluster.named("old"))

    assert (gpus(cluster.charges.charged("q")), gpus(cluster.charges.total())) == (0.25, 0)


def test_what_a_victim_hands_over_within_its_queue_counts_once() -> None:
    cluster = cluster_of(in_queues({**FULL, "pods": {**FULL["pods"], "old": {**RUNNING, "deleting": True}}}))
    victim, charges = cluster.named("old"), cluster.charges

    with cluster.statement() as trial:
        trial.evict(victim, EvictedAs.GONE)
        (found,) = allocate_each(cluster, cluster.pending())
        assert isinstance(found, Assignment)
        trial.promise(found, [victim])
        (promise,) = cluster.placements.promised()
    cluster.placements.promise(promise)

    assert [gpus(kind("top")) for kind in (charges.charged, charges.staying, charges.leaving)] == [1, 1, 1]


def test_the_claim_of_a_group_is_requested_once_before_it_exists() -> None:
    spec = {"spec": {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "a"}}]}}}
    template = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaimTemplate", "spec": spec}
    claims = {"resourceClaims": [{"name": "c", "resourceClaimTemplateName": "t"}]}
    member = {"group": "g", "in": "shared", "count": 3, "spec": claims}
    cluster = cluster_of(in_queues({"groups": {"g": {"min": 3, "queue": "other"}}, "pods": {"p": member}}))
    assert gpus(cluster.charges.requested("other")) == 0
    cluster.add(objects={"t": {**template, "metadata": {"name": "t", "namespace": "default"}}})
    assert gpus(cluster.charges.requested("other")) == 3

    cluster.add(objects={"shared": next(gpu_manifests({"native": {"shared": claims}}))})

    assert gpus(cluster.charges.requested("other")) == gpus(cluster.charges.demand(cluster.pending())) == 1


@pytest.mark.parametrize("text", ["", "counter=m", "a,counter=", "a,size=m", "a,counter=m,counter=n", "A B"])
def test_a_gpu_setting_with_a_mistake_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="DeviceClass"):
        gpu_named(text)


def as_input(world: Json) -> str:
    return "\n---\n".join(json.dumps(write(one)) for one in objects_of(in_queues({"pools": {}, **world})))


@pytest.mark.parametrize(("gpu", "pending"), [("a", 1), ("b", 0)])
def test_the_command_line_charges_what_its_flag_names(gpu: str, pending: int) -> None:
    ended = dra("simulate", "-", "--gpu", gpu, text=as_input(FULL))

    assert len(json.loads(ended.out)["pending"]) == pending


@pytest.mark.parametrize(("gpu", "free"), [(GPU_CLASS, "device plugin is free"), (GPU_NAME, "this class are free")])
def test_check_finds_a_way_around_quota(gpu: str, free: str) -> None:
    text = as_input({"nodes": {"n": {"has": {GPU_NAME: 1}}}})

    assert free in dra("check", "-", "--gpu", gpu, text=text).out
    assert free not in dra("check", "-", "--gpu", f"{GPU_CLASS},{GPU_NAME}", text=text).out


def test_check_finds_an_unlisted_class_for_the_same_devices() -> None:
    def findings(gpu: str) -> int:
        return dra("check", "-", "--gpu", gpu, text=as_input({})).out.count("gets gpu devices for free")

    assert findings(GPU_CLASS) == findings(f"a,{GPU_CLASS}") + 1
