"""Two shards and a binder as processes, with Kopf, the server's selectors and the rights of `dra install --shard`."""

import json
from collections.abc import Iterator

import pytest

from dra_builders import manifests
from dra_cases.command import dra
from dra_cli.commands.install.run import operator_objects, with_shards
from dra_cluster.operators import Operators, run_all
from dra_cluster.world import World, devices
from dra_controlplane.client import ApiClient, path_of
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION
from dra_scheduling.model.shards import SHARD_LABEL

pytestmark = pytest.mark.long


@pytest.fixture
def rights_of_shards(api: ApiClient, installed: None) -> Iterator[None]:
    for one in with_shards(operator_objects(None, None, {}), ["a", "b"]):
        if one["kind"] in {"Role", "RoleBinding"} and one["metadata"]["name"] == "dra-scheduler":
            one["metadata"]["name"] = one.get("roleRef", {})["name"] = "dra-shards"
            api.apply(one)
    yield
    api.delete("rbac.authorization.k8s.io/v1/rolebindings", "dra-shards", namespace=OPERATOR_NAMESPACE)


def add_pod(ground: World, name: str, shard: str, template: str = "", **limits: int) -> None:
    claims = [manifests.from_template("gpu", template)] if template else []
    pod = manifests.pod(name, *claims, limits=limits)
    ground.create({**pod, "metadata": {"name": name, "labels": {SHARD_LABEL: shard}}})


def test_shards_share_a_device_and_hand_over_a_node(
    rights_of_shards: None, replicas: Operators, ground: World, control_plane: ControlPlane
) -> None:
    api = ground.api
    # Shards are two schedulers: both claims may be written, and the younger is undone before its Binding.
    ground.is_contested = True
    nodes = {name: ground.node(name, labels={SHARD_LABEL: name}, resources={"cpu": "4"}) for name in "ab"}
    pool, published = manifests.pool("fabric"), manifests.numbered(1)
    ground.create(
        manifests.resource_slice(ground.namespace, driver=ground.driver, pool=pool, devices=published, allNodes=True)
    )
    template = ground.gpu_template(ground.gpu_class())
    shards = {
        name: replicas.add(name, roles="scheduler", account="dra-scheduler", shard=name, leader_elect="true")
        for name in "ab"
    }
    run_all(*shards.values(), replicas.add("binder-of-shards", roles="binder", account="dra-binder"))

    for name in "ab":
        add_pod(ground, f"device-{name}", name, template)
        add_pod(ground, f"full-{name}", name, cpu=3)
    assert [ground.bound(f"full-{name}") for name in "ab"] == [nodes["a"], nodes["b"]]
    winner = wait_until(lambda: next((one for one in "ab" if ground.node_of(f"device-{one}")), ""), "the device's pod")
    loser = "b" if winner == "a" else "a"
    ground.pending(f"device-{loser}", "0/1 nodes")
    assert shards["b"].metric('dra_scheduler_watch_events_total{novelty="dropped",resource="pods"}') > 0

    add_pod(ground, "large", "b", cpu=2)
    api.patch(path_of("v1/nodes", nodes["a"]), {"metadata": {"labels": {SHARD_LABEL: "b"}}})
    ground.pending("large", "0/2 nodes")
    add_pod(ground, "nobodys", "c")
    found = json.loads(dra("doctor", f"--kubeconfig={control_plane.kubeconfig}", "-o", "json").out)
    said = "\n".join(one["message"] for one in found)
    for part in ("scheduler-a is led by", "1 pending pod in no shard", f"full-a of shard a on {nodes['a']} of shard b"):
        assert part in said
    api.delete("v1/pods", "full-a", namespace=ground.namespace)
    assert ground.bound("large") == nodes["a"]
    assert [name for name in ground.bound_pods() if name.startswith("device-")] == [f"device-{winner}"]
    ground.mirror.until(lambda: devices(ground.claim_of(f"device-{loser}")) == [], "the loser's claim to be empty")
    for one in shards.values():
        one.terminate()


def test_a_node_that_leaves_the_shard_and_returns_costs_no_victim(
    rights_of_shards: None, replicas: Operators, ground: World
) -> None:
    api, labels = ground.api, {SHARD_LABEL: "a"}
    stays, leaves = (ground.node(name, labels=labels, resources={"cpu": "4"}) for name in ("stays", "leaves"))
    high = ground.named("high")
    ground.create(
        {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": high}, "value": 80}
    )
    group = {"metadata": {"name": "gang"}, "spec": {"minMember": 2, "priorityClassName": high}}
    ground.create({"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", **group})
    member = {"annotations": {POD_GROUP_ANNOTATION: "gang"}, "labels": {**labels, "app": "gang"}}
    for name, node, metadata in (("gang-0", stays, member), ("gang-1", leaves, member), ("batch", stays, {})):
        pod = manifests.pod(name, limits={"cpu": 2}, nodeName=node, priorityClassName=high if metadata else "")
        ground.create({**pod, "metadata": {"name": name, "labels": labels, **metadata}})
    ground.create(manifests.workload("StatefulSet", "gang", 2))
    ground.mirror.until(lambda: "ownerReferences" in ground.find_pod("gang-1")["metadata"], "the member's adoption")
    shard = replicas.add("a", roles="scheduler", account="dra-scheduler", shard="a")
    shard.run()
    replicas.add("binder-of-shards", roles="binder", account="dra-binder").run()
    # Prometheus sees an increase only in a series that was there before.
    for counter in ("watch_repairs", "invalid_objects"):
        assert f'dra_scheduler_{counter}_total{{resource="nodes"}} 0.0' in shard.ask("/metrics")[1]

    def has_batch_after_a_cycle(probe: str, nodes: int) -> bool:
        add_pod(ground, probe, "a", cpu=9)
        ground.pending(probe, f"0/{nodes} nodes")
        assert not api.items("scheduling.run.ai/v1alpha2/bindrequests", namespace=ground.namespace)
        return any(one["metadata"]["name"] == "batch" for one in api.items("v1/pods", namespace=ground.namespace))

    api.patch(path_of("v1/nodes", leaves), {"metadata": {"labels": {SHARD_LABEL: "b"}}})
    assert has_batch_after_a_cycle("after-the-move", 1)
    shard.terminate()
    shard.run()
    assert has_batch_after_a_cycle("after-the-takeover", 1)
    api.patch(path_of("v1/nodes", leaves), {"metadata": {"labels": labels}})
    assert has_batch_after_a_cycle("after-the-return", 2)
    shard.terminate()
