"""Plans learn from a type's nodes: they buy at most two wrong ones, and one odd machine does not spoil the type."""

from collections.abc import Mapping

import pytest

from dra_builders import manifests
from dra_cluster.machines import POOLS, TYPES, Machines
from dra_cluster.planning import Planning, if_there, types_of
from dra_cluster.world import NODES
from dra_controlplane.client import Json, path_of
from dra_controlplane.waiting import clock

GPU = "example.com/gpu"
LATE = "example.com/monitored"
WHOLE, SHORT = {"memory": "64Gi"}, {"memory": "48Gi"}
LARGE_POD = {"memory": "60Gi"}


class Cloud:
    """Launches the cheapest type that a NodeClaim allows. `bought` has those types, in order."""

    def __init__(self, planning: Planning, machines: Machines) -> None:
        self.planning, self.world, self.api, self._machines = planning, planning.world, planning.api, machines
        self.bought: list[str] = []
        self._seen: set[str] = set()
        self.api.patch(path_of(POOLS, planning.pool), {"spec": {"disruption": {"consolidateAfter": "10s"}}})

    def sells(self, stem: str, price: int = 1, **capacity: str) -> str:
        name = self.planning.instance_type(stem, price=price)
        self.api.patch(path_of(TYPES, name), {"spec": {"capacity": capacity}})
        return name

    def unlaunched(self) -> list[Json]:
        return [one for one in self.planning.claims() if one["metadata"]["uid"] not in self._seen]

    def launch(self, has: Mapping[str, str], *, within: int = 60) -> str:
        """Bring the next NodeClaim up as a node that has so much, and return the name of both."""
        for _ in range(within // 20):
            if self.unlaunched():
                break
            clock().sleep(20)
        claim, *_ = self.unlaunched()
        name, self._machines.type = claim["metadata"]["name"], types_of(claim)[0]
        self._seen.add(claim["metadata"]["uid"])
        self.bought.append(self._machines.type)
        self._machines.launch(name, machine=name)
        return self._machines.node(name, **has)

    def label(self, node: str) -> None:
        self.api.patch(path_of(NODES, node), {"metadata": {"labels": {LATE: "true"}}})

    def until_removed(self, node: str) -> None:
        """Wait until the node is given up, and take its machine away."""
        for _ in range(15):
            if not (claim := self._machines.get(node)) or "deletionTimestamp" in claim["metadata"]:
                break
            clock().sleep(20)
        else:
            pytest.fail(f"{node} stays")
        with if_there():
            self.api.delete(NODES, node)
        self._machines.gone(node)

    def listed(self, instance_type: str) -> list[Json]:
        return self.api.get(TYPES, instance_type)["status"].get("observed", {}).get("nodes", [])


@pytest.fixture
def cloud(planning: Planning, machines: Machines) -> Cloud:
    return Cloud(planning, machines)


def test_one_odd_machine_is_removed_and_its_type_is_tried_again(cloud: Cloud) -> None:
    cloud.sells("only")
    cloud.world.pod("train", limits=LARGE_POD)

    cloud.until_removed(cloud.launch(SHORT))
    assert cloud.unlaunched() == []
    sound = cloud.launch(WHOLE, within=1900)

    assert cloud.world.bound("train") == sound


def test_a_type_that_two_machines_have_shown_to_be_too_small_is_not_bought_again(cloud: Cloud) -> None:
    cloud.sells("only")
    cloud.world.pod("train", limits=LARGE_POD)

    cloud.until_removed(cloud.launch(SHORT))
    cloud.until_removed(cloud.launch(SHORT, within=1900))
    clock().sleep(1900)

    assert cloud.planning.claims() == []
    cloud.world.pending("train", "needs 60Gi (48Gi free at most)")


def test_an_odd_machine_beside_a_sound_one_is_replaced_at_once(cloud: Cloud) -> None:
    cloud.sells("only")
    cloud.world.pod("first", limits=LARGE_POD)
    assert cloud.launch(WHOLE) == cloud.world.bound("first")
    cloud.world.pod("second", limits=LARGE_POD)

    odd, sound = cloud.launch(SHORT), cloud.launch(WHOLE)

    assert cloud.world.bound("second") == sound
    cloud.until_removed(odd)


def test_a_daemon_that_selects_a_later_label_counts_for_the_next_node_even_if_it_is_installed_last(
    cloud: Cloud,
) -> None:
    small, large = cloud.sells("small"), cloud.sells("large", price=2, memory="128Gi")
    cloud.world.pod("first", limits={"memory": "40Gi"})
    cloud.label(cloud.launch(WHOLE))
    cloud.world.bound("first")
    spec = manifests.pod("agent", limits={"memory": "8Gi"}, nodeSelector={LATE: "true"})["spec"]
    spec["containers"][0]["resources"]["requests"] = {"memory": "8Gi"}
    template = {"metadata": {"labels": {"app": "agent"}}, "spec": spec}
    body = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "agent"}}
    cloud.world.create({**body, "spec": {"selector": {"matchLabels": {"app": "agent"}}, "template": template}})
    cloud.world.mirror.until(lambda: cloud.listed(small), "the label to be noted")

    cloud.world.pod("second", limits=LARGE_POD)

    assert types_of(cloud.planning.claim_of("second")) == [large]


def test_eight_pods_get_two_nodes_of_four_time_slices_until_two_nodes_have_settled_without(cloud: Cloud) -> None:
    sliced = cloud.sells("sliced", **{GPU: "1"})
    cloud.world.pod("first", limits={GPU: 1, "memory": "64Gi"})
    assert cloud.launch({**WHOLE, GPU: "4"}) == cloud.world.bound("first")
    cloud.world.mirror.until(lambda: cloud.listed(sliced), "the slices to be noted")

    for number in range(8):
        cloud.world.pod(f"small-{number}", limits={GPU: 1, "memory": "1Gi"})
    clock().sleep(20)

    assert [one["spec"]["resources"]["requests"][GPU] for one in cloud.unlaunched()] == ["1", "1"]
    for _ in range(2):
        cloud.launch({**WHOLE, GPU: "1"})
    clock().sleep(200)
    assert [one.get("allocatable") for one in cloud.listed(sliced)] == [{GPU: "4"}]
    clock().sleep(120)
    assert [one.get("allocatable") for one in cloud.listed(sliced)] == [None, None]
