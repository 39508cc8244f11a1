"""How many nodes are evaluated for pods that each have a claim of their own."""

from typing import ClassVar

import pytest

from dra_builders.shorthand import Json
from dra_cases.storage_worlds import place, using, with_objects, zoned_nodes
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.fit.rules import RULES
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import plan

NODES, PODS = 200, 50
NAMES = [f"n{number}" for number in range(PODS)]
"""Of the pods, their claims and their volumes, and of the nodes of local volumes."""
BOUND = {name: {"pv": name} for name in NAMES}
STATIC = {"std": {"static": True}}
TRACKED = {"csi": {"capacity": True}}
ZONAL_CAPACITY: Json = {"csiDrivers": TRACKED, "capacities": {"z0": {"size": "1Ti", "at": {"zone": "z0"}}}}
ONE_PASS = NODES + 2 * PODS - 1
"""Every node once; then the chosen node once to place the pod, and once more for the next pod."""
IN_RUNS = 258
"""Equal pods that stay on one node ask it once each."""
WORLDS: dict[str, tuple[Json, int]] = {
    "bound zonal": ({"pvcs": BOUND, "pvs": {one: {"claim": one, "at": {"zone": "z0"}} for one in NAMES}}, IN_RUNS),
    "bound local": ({"pvcs": BOUND, "pvs": {one: {"claim": one, "at": {"host": one}} for one in NAMES}}, 2 * PODS),
    "selected node": ({"pvcs": {one: {"node": one} for one in NAMES}}, 2 * PODS),
    "provisioned": ({}, IN_RUNS),
    "zonal capacity": (ZONAL_CAPACITY, IN_RUNS),
    "local capacity": (
        {"csiDrivers": TRACKED, "capacities": {one: {"size": "2Gi", "at": {"host": one}} for one in NAMES}},
        275,
    ),
    "static zonal": ({"storageClasses": STATIC, "pvs": {one: {"at": {"zone": "z0"}} for one in NAMES}}, IN_RUNS),
    "static local": ({"storageClasses": STATIC, "pvs": {one: {"at": {"host": one}} for one in NAMES}}, ONE_PASS),
}


class Counting(Rule[bool]):
    """Passes every node, and counts them."""

    name: ClassVar[str] = "Counting"
    evaluated = 0

    def signature(self, _: Pod, _view: RuleView) -> object:
        return None

    def prepare(self, _: Wanted, _view: RuleView) -> bool:
        return True

    def filter(self, _: object, _host: Host) -> None:
        self.evaluated += 1


def counted(world: Json) -> tuple[Cluster, Counting]:
    counting = Counting()
    base: Json = {
        "nodes": zoned_nodes(NODES),
        "storageClasses": {"std": {}},
        "pvcs": {name: {} for name in NAMES},
        "pods": {name: using(name) for name in NAMES},
    }
    return with_objects(Cluster(rules=(counting, *RULES)), **base | world), counting


@pytest.mark.parametrize("name", WORLDS)
def test_a_pod_costs_what_it_changes(name: str) -> None:
    world, expected = WORLDS[name]
    cluster, counting = counted(world)

    for pod in NAMES:
        place(cluster, pod)

    assert counting.evaluated == expected


def test_the_events_of_provisioning_cost_no_other_node() -> None:
    cluster, counting = counted(ZONAL_CAPACITY)

    for number, name in enumerate(NAMES):
        node = place(cluster, name).node
        with_objects(cluster, pvcs={name: {"node": node}}, pvs={name: {"claim": name, "at": {"zone": "z0"}}})
        with_objects(cluster, pvcs={name: {"pv": name}}, attachments={name: {"node": node}})
        with_objects(cluster, capacities={"z0": {"size": f"{1023 - number}Gi", "at": {"zone": "z0"}}})

    assert counting.evaluated == ONE_PASS


def test_a_plan_for_an_empty_zone_asks_no_full_host_twice() -> None:
    types = {"small": {"zones": ["z0"], "spec": {"volumeAttachLimits": {"csi": 5}}}}
    cluster, _ = counted(WORLDS["bound zonal"][0] | {"nodes": {}, "pools": {"default": {}}, "types": types})

    result = plan(cluster, cluster.pending())

    assert len(result.created) == PODS // 5
    assert result.questions == PODS + len(result.created) - 1
