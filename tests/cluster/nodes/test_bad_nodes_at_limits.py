"""A bad node that uses up its NodePool's limits goes, or is named to the pod that waits behind it."""

import pytest

from dra_builders import manifests
from dra_builders.groups import member_of, pod_group
from dra_cluster.faults import Hold, Match
from dra_cluster.machines import POOLS
from dra_cluster.mirror import PODS
from dra_cluster.proxy import Proxy
from dra_cluster.scene import Scene
from dra_cluster.world import NODES
from dra_controlplane.client import Json, path_of
from dra_controlplane.waiting import clock

SETTINGS = {"gate_timeout_seconds": "6", "republish_timeout_seconds": "3", "reservation_seconds": "2"}
TAINTED = {"spec": {"taints": [{"key": "example.com/broken", "effect": "NoSchedule"}]}}
PROTECTED = {"metadata": {"annotations": {"karpenter.sh/do-not-disrupt": "true"}}}


def delete_pod(scene: Scene, name: str) -> None:
    scene.api.delete(PODS, name, namespace=scene.world.namespace, options={"gracePeriodSeconds": 0})
    scene.world.mirror.until(lambda: not scene.world.find_pod(name), f"pod {name} to be gone")


def used_node(scene: Scene, limit: int = 1) -> tuple[str, str]:
    """Returns the type and the name of the first node of a pool with this limit. Pod `first` runs there."""
    scene.open_pool(limits={"nodes": limit}, disruption={"consolidateAfter": "1h"})
    kind = scene.machine("gpus", scene.group("gpu", 2))
    scene.pod("first", scene.wants("gpu", 2))
    return kind, scene.runs("first")[0]


def unfinished_node(scene: Scene) -> str:
    """Returns the only node that the pool may have. It is for pod `first`, and only its drivers have not published."""
    scene.open_pool(faults={"unpublished": "*"}, limits={"nodes": 1})
    scene.machine("gpus", scene.group("gpu", 2))
    scene.pod("first", scene.wants("gpu", 2))
    name = scene.waits("first")
    scene.until(name, "Registered", "True")
    return name


def test_a_tainted_new_node_goes_for_the_successor_of_its_pod(scene: Scene) -> None:
    bad = unfinished_node(scene)
    scene.api.patch(path_of(NODES, bad), TAINTED)
    # Without a budget the changed template replaces no node.
    mended = {"template": {"metadata": {"annotations": None}}, "disruption": {"budgets": [{"nodes": "0"}]}}
    scene.api.patch(path_of(POOLS, scene.pool), {"spec": mended})
    delete_pod(scene, "first")
    scene.mend(bad, "unpublished")
    scene.until(bad, "Initialized", "True")
    scene.pod("second", scene.wants("gpu", 2))

    assert scene.runs("second") == scene.nodes() != [bad]


@pytest.mark.parametrize("fault", ["taint", "no slices", "taint while the pod waits"])
def test_a_node_that_breaks_after_its_work_goes_and_backs_no_type_off(scene: Scene, fault: str) -> None:
    kind, bad = used_node(scene)
    if waits := fault == "taint while the pod waits":
        scene.pod("second", scene.wants("gpu", 2))
        scene.world.pending("second", "its limits are reached")
    if fault == "no slices":
        scene.spoil(bad, fault="unpublished")
        scene.world.mirror.until(lambda: not scene.published(bad), "the slices to be gone")
    else:
        scene.api.patch(path_of(NODES, bad), TAINTED)
    delete_pod(scene, "first")
    if not waits:
        scene.pod("second", scene.wants("gpu", 2))

    assert scene.runs("second") == scene.nodes() != [bad]
    assert not any(count for name, count in scene.type_status(kind).items() if name.endswith("Failures"))


@pytest.mark.parametrize("change", [{"spec": {"unschedulable": True}}, TAINTED | PROTECTED])
def test_a_node_that_somebody_keeps_stays_and_is_named(scene: Scene, change: Json) -> None:
    _, kept = used_node(scene)
    scene.api.patch(path_of(NODES, kept), change)
    delete_pod(scene, "first")
    scene.pod("second", scene.wants("gpu", 2))

    scene.world.pending("second", f"NodeClaim {kept} is empty", "raise the limit")
    with pytest.raises(TimeoutError):
        scene.runs("second", seconds=45)
    assert scene.nodes() == [kept]


def test_the_condition_names_a_node_that_lacks_a_device_and_stays_for_another_pod(scene: Scene) -> None:
    bad = unfinished_node(scene)
    scene.pod("squatter", limits={"cpu": 1})
    assert scene.waits("squatter") == bad
    scene.spoil(bad, fault="fewer-devices")
    scene.runs("squatter")

    scene.world.pending("first", f"NodeClaim {bad} ", "stays for other pods", "raise the limit")


@pytest.mark.parametrize("broken", [1, 2])
def test_a_gang_loses_only_the_broken_ones_of_its_pools_two_nodes(scene: Scene, broken: int) -> None:
    scene.open_pool(limits={"nodes": 2})
    scene.machine("gpus", scene.group("gpu", 2))
    for name in "ab":
        scene.pod(name, scene.wants("gpu", 2))
    before = scene.runs("a", "b")
    for node in before[:broken]:
        scene.api.patch(path_of(NODES, node), TAINTED)
    scene.remove_pods()
    scene.world.create({**pod_group("g", {"min": 2}), "metadata": {"name": "g"}})
    for name in "cd":
        member = manifests.pod(name, manifests.from_template("devices", "a"))
        scene.world.create({**member, "metadata": {"name": name, **member_of("g")}})

    scene.runs("c", "d")
    assert set(before) & set(scene.nodes()) == set(before[broken:])


def test_a_pod_that_is_bound_while_its_node_is_given_up_stays(scene: Scene, proxy: Proxy) -> None:
    _, bad = used_node(scene)
    scene.api.patch(path_of(NODES, bad), TAINTED)
    delete_pod(scene, "first")
    hold = Hold()
    proxy.disturb(Match(path=f"/nodeclaims/{bad}", body='preconditions|/disruption"'), hold.before())
    scene.pod("second", scene.wants("gpu", 2))
    hold.reached(120)
    scene.world.pod("late", limits={"cpu": 1}, nodeName=bad, schedulerName="default-scheduler")
    assert scene.runs("late") == [bad]

    hold.release()
    clock().sleep(30)

    assert scene.runs("late", seconds=1) == scene.nodes() == [bad]
    assert scene.api.get(NODES, bad)["spec"]["taints"] == TAINTED["spec"]["taints"]


def test_a_node_that_is_protected_while_it_is_given_up_stays(scene: Scene, proxy: Proxy) -> None:
    _, bad = used_node(scene)
    scene.api.patch(path_of(NODES, bad), TAINTED)
    delete_pod(scene, "first")
    hold = Hold()
    proxy.disturb(Match(path=f"/nodeclaims/{bad}", body='preconditions|/disruption"'), hold.before())
    scene.pod("second", scene.wants("gpu", 2))
    hold.reached(120)
    scene.api.patch(path_of(NODES, bad), {"metadata": {"annotations": {"karpenter.sh/do-not-disrupt": "true"}}})

    hold.release()
    clock().sleep(30)

    assert scene.nodes() == [bad]
    scene.world.told(bad, "DisruptionGivenUp", "somebody has asked that it stays")


@pytest.mark.parametrize(("gpus", "gone"), [((2,), 1), ((1, 1), 1), ((2, 1), 2), ((2, 2), 2)], ids=str)
def test_only_as_many_broken_nodes_go_as_the_waiting_pods_need(scene: Scene, gpus: tuple[int, ...], gone: int) -> None:
    scene.open_pool(limits={"nodes": 3})
    scene.machine("gpus", scene.group("gpu", 2))
    for name in "abc":
        scene.pod(name, scene.wants("gpu", 2))
    for node in (broken := scene.runs(*"abc")):
        scene.api.patch(path_of(NODES, node), TAINTED)
    scene.remove_pods()
    waiting = {f"p{number}": count for number, count in enumerate(gpus)}
    for name, count in waiting.items():
        scene.pod(name, scene.wants("gpu", count))

    scene.runs(*waiting)
    clock().sleep(30)

    assert len(set(broken) - set(scene.nodes())) == gone


@pytest.mark.parametrize(("limit", "wanted"), [(2, 2), (1, 4)], ids=["room for another", "too large for its type"])
def test_a_tainted_node_stays_if_it_keeps_no_pod_from_a_node(scene: Scene, limit: int, wanted: int) -> None:
    _, tainted = used_node(scene, limit)
    scene.api.patch(path_of(NODES, tainted), TAINTED)
    delete_pod(scene, "first")
    scene.pod("second", scene.wants("gpu", wanted))

    with pytest.raises(TimeoutError):
        scene.world.mirror.until(lambda: tainted not in scene.nodes(), "the node to go", seconds=45)
