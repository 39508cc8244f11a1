"""A PodGroup loses its claim if it does not fit or was evicted, and never while a member may use it."""

import json

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.manifests import HOSTNAME
from dra_builders.shorthand import Json
from dra_cases.command import as_list, dra
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import KubernetesObject, write

GROUP = {"apiGroup": "scheduling.k8s.io", "resource": "podgroups", "name": "g", "uid": "g"}
MEMBER = {"in": "g", "claims": ["c"]}
OLD = {**MEMBER, "runs": "a"}
RUNNING = {**OLD, "status": {"containerStatuses": [{"name": "main", "state": {"running": {}}}]}}
NEEDS_B = {**MEMBER, "selector": {HOSTNAME: "b"}}
PREEMPTOR = {"priority": 9, "gpus": 1, "selector": {HOSTNAME: "a"}}


def cluster(**pods: Json) -> list[KubernetesObject]:
    """The claim c of the group g has the only device of node a."""
    group = {"resourceClaims": [{"name": "c", "resourceClaimName": "c"}], "priority": 5}
    claim = {"requests": [{"name": "r", "class": "a"}], "has": ["a/g0"], "users": [GROUP], "at": {HOSTNAME: "a"}}
    nodes = {name: {"gpus": 1, "cpu": 4} for name in "ab"}
    return objects_of({"nodes": nodes, "native": {"g": group}, "claims": {"c": claim}, "pods": pods})


def started(**pods: Json) -> VictimWorld:
    world = VictimWorld(cluster(**pods), SchedulerSettings(cooldown_seconds=30))
    world.run()
    return world


def add(world: VictimWorld, **pods: Json) -> None:
    world.put(*objects({"pods": pods}))
    world.run()


def test_a_group_that_does_not_fit_asks_until_its_claim_is_released_and_evicts_nobody() -> None:
    world = started(low={"runs": "a", "cpu": 4}, new={**MEMBER, "cpu": 2})
    assert "release of ResourceClaim default/c, because its PodGroup has no placed pods" in world.says["new"]
    world.releases.clear()
    world.run(10)
    world.finish_releases()
    assert (world.placed, world.victims) == ({"new": "b"}, [])


@pytest.mark.parametrize(
    "other",
    [OLD, {**OLD, "deleting": True}, MEMBER, {**MEMBER, "spec": {"schedulerName": "other"}}],
    ids=["bound", "terminating", "being bound", "foreign"],
)
def test_a_member_keeps_the_claim_until_it_is_gone(other: Json) -> None:
    world = started(other=other)
    add(world, new=NEEDS_B)
    assert not world.releases
    world.drop(Pod, "other")
    world.run(300 if "spec" in other else 0)
    world.finish_releases()
    assert world.placed["new"] == "b"


def test_a_promised_member_keeps_the_claim() -> None:
    world = started(old=OLD, low={"runs": "a", "cpu": 3}, promised={**MEMBER, "cpu": 2})
    assert world.victims == ["low"]
    world.drop(Pod, "old")
    add(world, new=NEEDS_B)
    world.finish_evictions()
    world.run(1)
    assert (world.placed, world.releases) == ({"promised": "a"}, [])


@pytest.mark.parametrize(("pod", "node"), [(NEEDS_B, "b"), (PREEMPTOR, "a")])
def test_a_force_deleted_member_keeps_the_claim_for_its_cool_down(pod: Json, node: str) -> None:
    world = started(old=RUNNING, new=pod)
    world.drop(Pod, "old")
    world.run(34)
    assert not world.releases
    world.run(1)
    world.finish_releases()
    assert world.placed == {"new": node}


def test_the_cool_down_outlasts_the_claim() -> None:
    world = started(old=RUNNING)
    world.drop(Pod, "old")
    world.drop(ResourceClaim, "c")
    add(world, h=PREEMPTOR)
    assert "are blocked" in world.says["h"]


def test_a_replacement_does_not_return_to_promised_devices_even_after_a_restart() -> None:
    world = started(old=OLD, h=PREEMPTOR)
    assert not world.releases
    world.finish_evictions()
    world = VictimWorld(world.objects)
    add(world, new=MEMBER)
    assert "was evicted for another job" in world.says["new"]
    world.finish_releases()
    assert (world.placed, world.in_vain) == ({"h": "a", "new": "b"}, 0)


@pytest.mark.parametrize(
    ("pods", "words", "nodes"),
    [({"new": NEEDS_B}, (), ["b"]), ({"h": PREEMPTOR, "old": {**OLD, "moves": True}}, ("--evict",), ["a", "b"])],
)
def test_the_simulator_releases_it_too(pods: Json, words: tuple[str, ...], nodes: list[str]) -> None:
    ended = dra("simulate", "-", "--now", time_of(NOW), *words, text=as_list(map(write, cluster(**pods))))
    assert ended.out, ended.err
    assert [one["spec"]["selectedNode"] for one in json.loads(ended.out)["bindRequests"]] == nodes
