"""Two shards and a binder as processes, with Kopf, the server's selectors and the rights of `dra install --shard`."""

import json

import pytest

from dra_builders import manifests
from dra_cases.command import dra
from dra_cluster.operators import Operators, run_all
from dra_cluster.world import World
from dra_controlplane.client import path_of
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_scheduling.model.shards import SHARD_LABEL
from dra_simulator.install.install_command import operator_objects
from dra_simulator.install.shard_objects import with_shards

pytestmark = pytest.mark.controlplane

LEASES = "coordination.k8s.io/v1/leases"


def add_pod(place: World, name: str, shard: str, template: str = "", **limits: int) -> None:
    claims = [manifests.from_template("gpu", template)] if template else []
    pod = manifests.pod(name, *claims, limits=limits)
    place.create({**pod, "metadata": {"name": name, "labels": {SHARD_LABEL: shard}}})


def test_shards_share_a_device_and_hand_over_a_node(replicas: Operators, place: World, own_plane: ControlPlane) -> None:
    api = place.api
    for one in with_shards(operator_objects(None, None, {}), ["a", "b"]):
        if one["kind"] in {"Role", "RoleBinding"} and one["metadata"]["name"] == "dra-scheduler":
            one["metadata"]["name"] = one.get("roleRef", {})["name"] = "dra-shards"
            api.apply(one)
    if api.find(LEASES, "dra-scheduler", namespace=OPERATOR_NAMESPACE):
        api.delete(LEASES, "dra-scheduler", namespace=OPERATOR_NAMESPACE)
    nodes = {name: place.node(name, labels={SHARD_LABEL: name}, resources={"cpu": "4"}) for name in "ab"}
    pool, devices = manifests.pool("fabric"), manifests.numbered(1)
    place.create(
        manifests.resource_slice(place.namespace, driver=place.driver, pool=pool, devices=devices, allNodes=True)
    )
    template = place.gpu_template(place.gpu_class())
    shards = {
        name: replicas.add(name, roles="scheduler", account="dra-scheduler", shard=name, leader_elect="true")
        for name in "ab"
    }
    run_all(*shards.values(), replicas.add("binder", roles="binder", account="dra-scheduler"))

    for name in "ab":
        add_pod(place, f"device-{name}", name, template)
        add_pod(place, f"full-{name}", name, cpu=3)
    assert [place.bound(f"full-{name}") for name in "ab"] == [nodes["a"], nodes["b"]]
    winner = wait_until(lambda: next((one for one in "ab" if place.node_of(f"device-{one}")), ""), "the device's pod")
    place.pending(f"device-{'b' if winner == 'a' else 'a'}", "0/1 nodes")
    assert shards["b"].metric('dra_scheduler_watch_events_total{novelty="dropped",resource="pods"}') > 0

    add_pod(place, "large", "b", cpu=2)
    api.patch(path_of("v1/nodes", nodes["a"]), {"metadata": {"labels": {SHARD_LABEL: "b"}}})
    place.pending("large", "0/2 nodes")
    add_pod(place, "nobodys", "c")
    found = json.loads(dra("doctor", f"--kubeconfig={own_plane.kubeconfig}", "-o", "json").out)
    said = "\n".join(one["message"] for one in found)
    for part in ("scheduler-a is led by", "1 pending pod in no shard", f"full-a of shard a on {nodes['a']} of shard b"):
        assert part in said
    api.delete("v1/pods", "full-a", namespace=place.namespace)
    assert place.bound("large") == nodes["a"]
    for one in shards.values():
        one.terminate()
