"""Bound pods that a live kubelet does not start. The tests play kubelet and the controllers."""

import pytest

from dra_builders import manifests
from dra_cluster.mirror import PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.world import NODES, World
from dra_controlplane.waiting import clock
from dra_kube.api import Json
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.evictions import overdue_starts
from dra_scheduling.waits import WaitKind
from dra_soak.kubelet import started, unprepared

DEADLINE = WaitKind.KUBELET.seconds
UNSTARTED = "dra_scheduler_unstarted_pods"
GPU = manifests.from_template("gpu", "gpus")
DISRUPTED = {"type": "DisruptionTarget", "status": "True"}
FREE_EVICTIONS = {"podFailurePolicy": {"rules": [{"action": "Ignore", "onPodConditions": [DISRUPTED]}]}}


def two_nodes(world: World, version: str = "v1.36.1-eks-4f2d", others: int = 8) -> None:
    """Packing prefers n1."""
    for stem, gpus in (("n1", 4), ("n2", others)):
        node = world.gpu_node(stem, gpus) if gpus else world.node(stem)
        world.patch_status(NODES, node, {"nodeInfo": {"kubeletVersion": version}})
    world.gpu_template(world.gpu_class(extended=world.resource))


def controller(world: World, kind: str = "ReplicaSet", name: str = "work", **spec: object) -> Json:
    body = manifests.workload(kind, name, 1)
    made = world.create(body | {"spec": body["spec"] | spec})
    owner = {"apiVersion": body["apiVersion"], "kind": kind, "name": name, "uid": made["metadata"]["uid"]}
    return {"labels": {"app": name}, "ownerReferences": [owner | {"controller": True}]}


def add_pod(world: World, name: str, metadata: Json, claim: Json | None = GPU, **spec: object) -> str:
    """Returns its node."""
    body = manifests.pod(name, *filter(None, [claim]), **spec)
    world.create(body | {"metadata": body["metadata"] | metadata})
    return world.bound(name).removesuffix(world.named(""))


def report(world: World, name: str, status=unprepared, ago: float = DEADLINE) -> None:
    """Writes kubelet's status, as if the pod had been bound and reported so many seconds ago."""
    time = time_of(clock().time_of_day() // 1 - ago)
    new = status(world.api.get(PODS, name, namespace=world.namespace), time)
    bound = {"type": "PodScheduled", "status": "True", "lastTransitionTime": time}
    world.patch_status(PODS, name, new | {"conditions": [bound, *new.get("conditions", ())]})


def wait_for_eviction(world: World, name: str) -> None:
    world.told(name, "NeverStarted", world.named("n1"), "within 30 minutes")
    world.mirror.until(lambda: not world.find_pod(name), f"{name} to go")


def stays(world: World, name: str, why: str) -> None:
    world.told(name, "PodNotStarted", why)
    assert world.node_of(name)
    assert not world.events(name, "NeverStarted")


@pytest.mark.parametrize(
    ("kind", "spec", "by_claim"),
    [("ReplicaSet", {}, True), ("Job", FREE_EVICTIONS, True), ("Job", {}, True), ("StatefulSet", {}, False)],
)
def test_a_pod_that_comes_back_is_moved_after_the_deadline(
    world: World, kind: str, spec: Json, *, by_claim: bool
) -> None:
    two_nodes(world)
    owned = controller(world, kind, **spec)
    asks = {} if by_claim else {"claim": None, "limits": {world.resource: 1}}
    assert add_pod(world, "first", owned, **asks) == "n1"
    report(world, "first", ago=DEADLINE - 60)

    clock().sleep(50)
    assert world.node_of("first")
    assert not world.events("first", "PodNotStarted")
    wait_for_eviction(world, "first")

    assert add_pod(world, "second", owned, **asks) == "n2"


@pytest.mark.parametrize(
    ("on", "why"), [("n2", "another node has not started its controller's pods"), ("n1", "was moved before")]
)
def test_a_pod_whose_replacement_fares_no_better_is_moved_only_once(world: World, on: str, why: str) -> None:
    two_nodes(world)
    owned = controller(world)
    add_pod(world, "first", owned)
    report(world, "first")
    wait_for_eviction(world, "first")
    # This opens the node again.
    add_pod(world, "other", {}, on=world.named("n1"))
    report(world, "other", started, ago=0)

    add_pod(world, "second", owned, on=world.named(on))
    report(world, "second", ago=0)
    clock().sleep(DEADLINE)

    stays(world, "second", why)


def test_a_bare_pod_stays_and_new_pods_avoid_its_node_until_it_starts(world: World, scheduler: RunningOperator) -> None:
    two_nodes(world)
    assert add_pod(world, "bare", {}) == "n1"
    report(world, "bare")

    stays(world, "bare", "has no controller")
    assert scheduler.metric(UNSTARTED) == 1
    assert add_pod(world, "during", {}) == "n2"

    world.remove(PODS, "during")
    report(world, "bare", started)
    world.mirror.until(lambda: not scheduler.metric(UNSTARTED), "the alert to end")
    assert add_pod(world, "after", {}) == "n1"


def test_a_new_leader_keeps_the_deadline(world: World, scheduler: RunningOperator) -> None:
    two_nodes(world)
    add_pod(world, "first", controller(world))
    report(world, "first", ago=DEADLINE - 30)
    scheduler.kill()
    scheduler.run()

    wait_for_eviction(world, "first")


def test_a_job_keeps_its_last_retry(world: World) -> None:
    two_nodes(world)
    add_pod(world, "first", controller(world, "Job", backoffLimit=1))
    report(world, "first")

    stays(world, "first", "could use up the last retry")


def test_a_job_spends_a_second_retry_only_once_the_first_has_helped(world: World) -> None:
    two_nodes(world)
    owned = controller(world, "Job")
    assert [add_pod(world, name, owned) for name in ("first", "second")] == ["n1", "n1"]
    report(world, "first")
    wait_for_eviction(world, "first")
    report(world, "second")
    assert add_pod(world, "third", owned) == "n2"
    stays(world, "second", "has yet to start")

    report(world, "third", started, ago=0)

    wait_for_eviction(world, "second")


def test_the_node_is_closed_to_the_replacement_until_it_starts_a_pod(world: World) -> None:
    two_nodes(world, others=4)
    owned = controller(world)
    add_pod(world, "first", owned)
    report(world, "first")
    wait_for_eviction(world, "first")
    world.remove(NODES, world.named("n2"))
    world.gpu_node("n3", 1)
    assert add_pod(world, "filler", {}) == "n3"

    body = manifests.pod("second", GPU)
    world.create(body | {"metadata": body["metadata"] | owned})
    world.told("second", "FailedScheduling", "kubelet did not start a pod of its controller")

    assert add_pod(world, "other", {}) == "n1"
    report(world, "other", started, ago=0)
    assert world.bound("second") == world.named("n1")


@pytest.mark.parametrize("version", ["v1.35.12", ""])
def test_a_kubelet_that_may_be_pulling_a_large_image_keeps_its_pod(world: World, version: str) -> None:
    two_nodes(world, version)
    add_pod(world, "first", controller(world))
    report(world, "first")

    stays(world, "first", "while it pulls an image")


def test_a_pod_of_which_kubelet_says_nothing_stays(world: World) -> None:
    two_nodes(world)
    add_pod(world, "first", controller(world))
    report(world, "first", lambda *_: {})

    stays(world, "first", "its kubelet has reported nothing")


def test_a_pod_whose_claim_would_tie_its_replacement_to_the_node_stays(world: World) -> None:
    two_nodes(world)
    world.gpu_claim("own", world.gpu_class(stem="other"))
    add_pod(world, "first", controller(world), manifests.from_claim("gpu", "own"))
    report(world, "first")

    stays(world, "first", "its claim is shared")


@pytest.mark.parametrize("minimum", [1, 2])
def test_only_a_gangs_member_stays_beside_one_that_runs(world: World, minimum: int) -> None:
    two_nodes(world)
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": {"name": "work"}}
    world.create(group | {"spec": {"minMember": minimum}})
    owned = controller(world) | {"annotations": {"pod-group-name": "work"}}
    for name in ("first", "second"):
        body = manifests.pod(name, GPU)
        world.create(body | {"metadata": body["metadata"] | owned})
    for name, status in (("second", started), ("first", unprepared)):
        world.bound(name)
        report(world, name, status)

    if minimum > 1:
        stays(world, "first", "it belongs to a gang")
    else:
        wait_for_eviction(world, "first")
        assert world.node_of("second")


def test_a_few_pods_are_judged_each_time_and_the_last_one_gets_its_turn(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(overdue_starts, "MOST_JUDGED", 1)
    two_nodes(world)
    for name, metadata in (("a", {}), ("b", {}), ("c", controller(world))):
        add_pod(world, name, metadata)
    for name in "abc":
        report(world, name, ago=DEADLINE - 5)

    stays(world, "a", "it stays")
    assert not world.events("b", "PodNotStarted")
    # A change has all of them judged again, but behind those that still wait.
    world.gpu_node("n3", 1)
    stays(world, "b", "it stays")
    wait_for_eviction(world, "c")


def test_a_pod_is_moved_only_once_another_node_has_room(world: World) -> None:
    two_nodes(world, others=0)
    add_pod(world, "first", controller(world))
    report(world, "first")
    stays(world, "first", "no other node has room")

    world.gpu_node("n3", 1)

    wait_for_eviction(world, "first")


def test_a_pod_that_kubelet_does_not_release_either_is_still_reported(world: World, scheduler: RunningOperator) -> None:
    two_nodes(world)
    add_pod(world, "first", controller(world), terminationGracePeriodSeconds=30)
    report(world, "first")

    world.told("first", "PodNotStarted", "kubelet has yet to finish its deletion")
    assert len(world.events("first", "NeverStarted")) == scheduler.metric(UNSTARTED) == 1
    world.remove(PODS, "first")
