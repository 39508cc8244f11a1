"""A pod of another scheduler appears between our decision and its writes. The test is that scheduler, and is slow."""

import pytest

from dra_builders import manifests
from dra_cluster.faults import Hold, Match, answer
from dra_cluster.mirror import PODS
from dra_cluster.world import devices
from dra_controlplane.client import path_of
from dra_controlplane.waiting import clock

LATE_SECONDS = 15
CLAIM_WRITE = Match(path="/resourceclaims/.*/status")
REQUEST_WRITE = Match(method="POST", path="/bindrequests")


def theirs(world, *claims, **rest):
    pod = world.pod("theirs", *claims, schedulerName="default-scheduler", **rest)
    world.mirror.catch_up(world.namespace)
    return pod


def bind_theirs(world, node):
    binding = {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": "theirs"}, "target": {"name": node}}
    world.api.request("POST", path_of(PODS, "theirs", namespace=world.namespace, subresource="binding"), binding)


def assert_nothing_is_bound_soon(world):
    clock().sleep(LATE_SECONDS)
    assert world.bound_pods() == []


def held(proxy, match):
    hold = Hold()
    proxy.disturb(match, hold.before())
    return hold


@pytest.mark.parametrize("write", [REQUEST_WRITE, CLAIM_WRITE], ids=["before-the-claim", "with-the-claim"])
@pytest.mark.parametrize(("taken", "left"), [("gpu-0", "gpu-1"), ("gpu-1", "gpu-0")])
def test_a_bind_waits_to_see_which_device_the_other_pod_gets(world, proxy, write, taken, left):
    world.is_contested = write is CLAIM_WRITE
    node, gpu, hold = world.gpu_node("n", 2), world.gpu_class(), held(proxy, write)
    world.gpu_claim("theirs", gpu)
    world.pod("ours", manifests.from_template("gpu", world.gpu_template(gpu)))
    hold.reached()
    pod = theirs(world, {"name": "gpu", "resourceClaimName": "theirs"})
    hold.release()
    assert_nothing_is_bound_soon(world)
    world.told("ours", "YieldingToScheduler", "default-scheduler")

    result = manifests.result("gpu", driver=world.driver, pool_name=node, device_name=taken)
    world.allocate("theirs", manifests.allocation(node, result), pod)
    bind_theirs(world, node)

    world.bound("ours", seconds=10)
    assert devices(world.claim_of("ours")) == [left]


def test_a_bind_does_not_take_the_last_cpu_from_a_pod_that_came_while_its_claim_was_written(world, proxy):
    node, hold = world.gpu_node("n", 1, resources={"cpu": "4"}), held(proxy, CLAIM_WRITE)
    world.pod("ours", manifests.from_template("gpu", world.gpu_template(world.gpu_class())), limits={"cpu": 3})
    hold.reached()
    theirs(world, limits={"cpu": 2})
    hold.release()
    assert_nothing_is_bound_soon(world)
    bind_theirs(world, node)

    assert "too little cpu is left" in world.failed("ours")["status"]["reason"]
    world.pending("ours", "Insufficient cpu")


@pytest.mark.parametrize("contested", [0, 1])
def test_no_member_of_a_gang_is_bound_if_one_loses_its_room(world, proxy, contested):
    nodes, hold = [world.gpu_node(name, 1, resources={"cpu": "4"}) for name in "ab"], held(proxy, CLAIM_WRITE)
    claim = manifests.from_template("gpu", world.gpu_template(world.gpu_class()))
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": {"name": "gang"}}
    world.create(group | {"spec": {"minMember": 2}})
    for name in "xy":
        pod = manifests.pod(name, claim, limits={"cpu": 3})
        world.create(pod | {"metadata": {"name": name, "annotations": {"pod-group-name": "gang"}}})
    hold.reached()
    world.mirror.catch_up(world.namespace)
    theirs(world, limits={"cpu": 2}, on=nodes[contested])
    hold.release()
    assert_nothing_is_bound_soon(world)
    bind_theirs(world, nodes[contested])

    for name in "xy":
        world.failed(name)
    assert world.bound_pods() == ["theirs"]


@pytest.mark.parametrize("is_quick", [True, False])
def test_the_binding_of_a_plain_pod_is_not_repeated_into_contested_room(world, proxy, is_quick):
    node = world.node("n", resources={world.resource: "1"})
    refused = proxy.disturb(Match(method="POST", path="/binding"), answer(429, retry_after=2))
    world.pod("ours", limits={world.resource: 1})
    refused.wait()
    theirs(world, limits={world.resource: 1})
    if not is_quick:
        assert_nothing_is_bound_soon(world)
    bind_theirs(world, node)

    world.pending("ours", "Insufficient")
    assert world.bound_pods() == ["theirs"]


def test_a_claim_is_not_bound_beside_a_pod_that_has_just_got_the_same_gpus_from_the_device_plugin(world, proxy):
    node, hold = world.gpu_node("n", 2, resources={world.resource: "2"}), held(proxy, REQUEST_WRITE)
    world.pod("ours", manifests.from_template("gpu", world.gpu_template(world.gpu_class(extended=world.resource))))
    hold.reached()
    theirs(world, limits={world.resource: 1})
    bind_theirs(world, node)
    world.mirror.catch_up(world.namespace)
    hold.release()

    assert "pods use the device plugin" in world.failed("ours")["status"]["reason"]
    world.pending("ours", "both announce")


def test_a_pod_is_not_bound_to_the_device_plugin_beside_one_that_has_just_got_the_same_gpus_from_dra(world, proxy):
    node, hold = world.gpu_node("n", 2, resources={world.resource: "2"}), held(proxy, Match(path="/binding"))
    world.gpu_claim("theirs", world.gpu_class(extended=world.resource))
    world.pod("ours", limits={world.resource: 1})
    hold.reached()
    pod = theirs(world, {"name": "gpu", "resourceClaimName": "theirs"})
    result = manifests.result("gpu", driver=world.driver, pool_name=node, device_name="gpu-0")
    world.allocate("theirs", manifests.allocation(node, result), pod)
    bind_theirs(world, node)
    # The Binding that is under way fails, and the next attempt looks again.
    world.api.patch(path_of(PODS, "ours", namespace=world.namespace), {"metadata": {"annotations": {"seen": "yes"}}})
    world.mirror.catch_up(world.namespace)
    hold.release()

    world.pending("ours", "pods use DRA")
