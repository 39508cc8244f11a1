"""Affinity and spread of pods that the real workload controllers create, and the changes that wake them."""

from collections import Counter
from collections.abc import Callable, Mapping

import pytest

from dra_builders import manifests
from dra_builders.manifests import HOSTNAME, workload
from dra_builders.storage_manifests import ZONE, volume_claim
from dra_cluster.mirror import PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.storage import Storage, segment_of
from dra_cluster.world import NODES, World
from dra_controlplane.client import Json, path_of

pytestmark = pytest.mark.controlplane

AddNodes = Callable[..., None]
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
PENDING = ""


@pytest.fixture
def add_nodes(world: World, scheduler: RunningOperator) -> AddNodes:
    """Creates nodes whose zone is the first letter of their name, and waits until the scheduler knows them."""

    def add(*stems: str, pods: int = 110) -> None:
        nodes = (
            manifests.node(world.named(one), labels={ZONE: one[0]}, resources={"pods": str(pods)}) for one in stems
        )
        scheduler.wait_seen(*map(world.create, nodes))

    return add


def term(app: str, key: str, **rest: object) -> Json:
    return {"labelSelector": {"matchLabels": {"app": app}}, "topologyKey": key, **rest}


def spread(app: str, **rest: object) -> list[Json]:
    return [term(app, ZONE, maxSkew=1, whenUnsatisfiable="DoNotSchedule") | rest]


def pods_of(world: World, app: str) -> list[str]:
    found = (pod["metadata"] for pod in world.mirror.items(PODS, world.namespace))
    return [meta["name"] for meta in found if meta.get("labels", {}).get("app") == app]


def assert_zones(world: World, app: str, expected: Mapping[str, int], reason: str = "") -> None:
    """Waits until the app has these numbers of pods in each zone; its pending pods must give the reason."""

    def zones() -> Counter[str]:
        return Counter(world.node_of(name)[:1] for name in pods_of(world, app))

    try:
        world.mirror.until(lambda: zones() == expected, f"{app} to be placed")
    except TimeoutError:
        assert zones() == expected
    for name in pods_of(world, app):
        if not world.node_of(name):
            world.pending(name, reason)


def test_anti_affine_replicas_wait_for_a_node_each(world: World, add_nodes: AddNodes) -> None:
    add_nodes("a1", "b1")
    world.create(workload("ReplicaSet", "web", 3, affinity={"podAntiAffinity": {REQUIRED: [term("web", HOSTNAME)]}}))
    assert_zones(world, "web", {"a": 1, "b": 1, PENDING: 1}, "didn't match pod anti-affinity rules")

    add_nodes("b2")

    assert_zones(world, "web", {"a": 1, "b": 2})


def test_the_anti_affinity_of_a_running_pod_keeps_others_out_until_it_ends(world: World, add_nodes: AddNodes) -> None:
    add_nodes("a1", "a2")
    world.pod("loner", nodeName=world.named("a1"), affinity={"podAntiAffinity": {REQUIRED: [term("web", ZONE)]}})
    world.create(workload("ReplicaSet", "web", 2))
    assert_zones(world, "web", {PENDING: 2}, "didn't satisfy existing pods anti-affinity rules")

    world.patch_status(PODS, "loner", {"phase": "Succeeded"})

    assert_zones(world, "web", {"a": 2})


def test_a_self_affine_job_stays_in_the_zone_of_its_first_pod(world: World, add_nodes: AddNodes) -> None:
    add_nodes("a1", "b1", pods=2)
    world.create(workload("Job", "train", 3, affinity={"podAffinity": {REQUIRED: [term("train", ZONE)]}}))
    assert_zones(world, "train", {"a": 2, PENDING: 1}, "didn't match pod affinity rules")

    world.api.patch(path_of(NODES, world.named("b1")), {"metadata": {"labels": {ZONE: "a"}}})

    assert_zones(world, "train", {"a": 2, "b": 1})


def test_a_self_affine_pod_is_first_again_when_the_last_match_is_deleted(world: World, add_nodes: AddNodes) -> None:
    add_nodes("a1", "b1")
    old = manifests.pod("old", nodeName=world.named("a1"))
    world.create(old | {"metadata": {"name": "old", "labels": {"app": "train"}}})
    affinity = {"podAffinity": {REQUIRED: [term("train", ZONE)]}}
    world.create(workload("Job", "train", 1, affinity=affinity, nodeSelector={ZONE: "b"}))
    assert_zones(world, "train", {"a": 1, PENDING: 1}, "didn't match pod affinity rules")

    world.remove(PODS, "old")

    assert_zones(world, "train", {"b": 1})


def test_affinity_waits_for_the_pod_and_for_the_label_of_its_namespace(world: World, add_nodes: AddNodes) -> None:
    add_nodes("a1", "b1")
    for app, selector in (("web", None), ("batch", {"matchLabels": {"team": world.id}})):
        affinity = {"podAffinity": {REQUIRED: [term("cache", ZONE, namespaceSelector=selector)]}}
        world.create(workload("ReplicaSet", app, 1, affinity=affinity))
        assert_zones(world, app, {PENDING: 1}, "didn't match pod affinity rules")

    world.create(workload("StatefulSet", "cache", 1, nodeSelector={ZONE: "b"}))
    assert_zones(world, "web", {"b": 1})
    assert_zones(world, "batch", {PENDING: 1})

    world.label_namespace(team=world.id)
    assert_zones(world, "batch", {"b": 1})


@pytest.mark.parametrize(
    "preference",
    [
        {"affinity": {"podAntiAffinity": {PREFERRED: [{"weight": 100, "podAffinityTerm": term("web", ZONE)}]}}},
        {"topologySpreadConstraints": spread("web", whenUnsatisfiable="ScheduleAnyway")},
    ],
    ids=["anti-affinity", "spread"],
)
def test_a_preference_spreads_as_far_as_there_is_room(world: World, add_nodes: AddNodes, preference: Json) -> None:
    add_nodes("a1")
    add_nodes("b1", pods=2)
    world.create(workload("Job", "web", 7, **preference))

    assert_zones(world, "web", {"a": 5, "b": 2})


def test_preferred_affinity_attracts_as_far_as_there_is_room(world: World, add_nodes: AddNodes) -> None:
    add_nodes("a1")
    add_nodes("b1", "b2", pods=1)
    world.create(workload("StatefulSet", "cache", 1, nodeSelector={ZONE: "b"}))
    assert_zones(world, "cache", {"b": 1})
    affinity = {"podAffinity": {PREFERRED: [{"weight": 100, "podAffinityTerm": term("cache", ZONE)}]}}

    world.create(workload("Job", "train", 2, affinity=affinity))

    assert_zones(world, "train", {"a": 1, "b": 1})


@pytest.mark.parametrize("kind", ["ReplicaSet", "StatefulSet"])
def test_replicas_are_spread_by_default(
    world: World, add_nodes: AddNodes, scheduler: RunningOperator, kind: str
) -> None:
    replicas = workload(kind, "web", 4)
    replicas["spec"] |= {"podManagementPolicy": "Parallel"} if kind == "StatefulSet" else {}
    add_nodes("a1", "b1")
    # Kinds are watched apart, so the first pods could otherwise be decided before their owner is known.
    scheduler.wait_seen(world.create(replicas | {"spec": replicas["spec"] | {"replicas": 0}}))

    world.api.apply(replicas, namespace=world.namespace)

    assert_zones(world, "web", {"a": 2, "b": 2})


def test_a_full_zone_holds_a_spread_back_until_its_last_node_is_deleted(world: World, add_nodes: AddNodes) -> None:
    add_nodes("a1", "b1")
    add_nodes("c1", pods=0)
    world.create(workload("ReplicaSet", "web", 4, topologySpreadConstraints=spread("web")))
    assert_zones(world, "web", {"a": 1, "b": 1, PENDING: 2}, "didn't match pod topology spread constraints")

    world.remove(NODES, world.named("c1"))

    assert_zones(world, "web", {"a": 2, "b": 2})


def test_each_revision_of_a_deployment_spreads_by_itself(world: World, add_nodes: AddNodes) -> None:
    add_nodes("a1")
    constraints = spread("web", minDomains=2, matchLabelKeys=["pod-template-hash"])
    deployment = workload("Deployment", "web", 2, topologySpreadConstraints=constraints)
    deployment["spec"]["strategy"] = {"rollingUpdate": {"maxSurge": "100%", "maxUnavailable": 0}}
    world.create(deployment)
    assert_zones(world, "web", {"a": 1, PENDING: 1}, "didn't match pod topology spread constraints")

    # No pod ever becomes ready, so the old revision stays.
    restart = {"spec": {"template": {"metadata": {"annotations": {"restarted": "yes"}}}}}
    world.api.patch(path_of("apps/v1/deployments", "web", namespace=world.namespace), restart)
    assert_zones(world, "web", {"a": 2, PENDING: 2})

    add_nodes("b1")
    assert_zones(world, "web", {"a": 2, "b": 2})


def test_a_stateful_set_spreads_with_its_volumes_and_returns_to_them(
    world: World, storage: Storage, add_nodes: AddNodes
) -> None:
    add_nodes("a1", "b1")
    database = workload("StatefulSet", "db", 4, topologySpreadConstraints=spread("db"))
    database["spec"] |= {
        "podManagementPolicy": "Parallel",
        "volumeClaimTemplates": [volume_claim("data", storage.dynamic)],
    }
    world.create(database)
    assert_zones(world, "db", {"a": 2, "b": 2})
    homes = {name: segment_of(storage.bound(f"data-{name}")) for name in pods_of(world, "db")}

    add_nodes("a0", "b0")
    for name in homes:
        world.remove(PODS, name)
    world.mirror.catch_up(world.namespace)

    assert {name: world.bound(name) for name in homes} == homes
