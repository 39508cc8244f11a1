"""A node changes between device plugin and DRA while pods run on it."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from dra_builders.values import (
    GPU_DRIVER,
    NIC_DRIVER,
    claim,
    container,
    device_class,
    devices,
    driver_class,
    node,
    pod,
    request,
    resource_slice,
)
from dra_operating.planning import World, said
from dra_operating.supply import instance_type, node_pool
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.model.pods import (
    ContainerExtendedResourceRequest,
    Node,
    Pod,
    PodExtendedResourceClaimStatus,
    PodStatus,
)

GPU = "example.com/gpu"
FROM_PLUGIN = f"pods that got {GPU} from the device plugin must end first"


def gpu_pod(name: str, on: str = "") -> Pod:
    return pod(name, container(limits={GPU: "1"}), node_name=on)


def served_by_dra(name: str, on: str) -> Pod:
    special = PodExtendedResourceClaimStatus("special", (ContainerExtendedResourceRequest("main", GPU, "request"),))
    return replace(gpu_pod(name, on), status=PodStatus(extended_resource_claim_status=special))


def offering(amount: int) -> Node:
    return node("n1", allocatable={GPU: str(amount)})


def placed(world: World) -> list[str]:
    return [one.node for one in world.rest().assignments]


@pytest.fixture
def world() -> World:
    made = World()
    made.put(driver_class(extended_resource_name=GPU), resource_slice("gpus", devices(4), node="n1"))
    return made


@pytest.mark.parametrize("after", [offering(0), node("n1")], ids=["zero", "absent"])
@pytest.mark.parametrize("order", list(permutations(range(3))))
def test_dra_waits_for_the_last_pod_of_the_plugin(world: World, after: Node, order: tuple[int, ...]) -> None:
    first, last = gpu_pod("first", "n1"), gpu_pod("last", "n1")
    world.put(offering(4), *((first, last, after)[number] for number in order), gpu_pod("new"))
    assert FROM_PLUGIN in said(world.rest())

    world.remove(first)
    assert placed(world) == []

    world.put(replace(last, status=PodStatus(phase="Succeeded")))
    assert placed(world) == ["n1"]


def test_a_pod_that_is_still_being_bound_counts_until_the_plugin_is_back(world: World) -> None:
    world.put(offering(4), gpu_pod("old"))
    assert placed(world) == ["n1"]

    world.put(offering(0), gpu_pod("new"))
    assert FROM_PLUGIN in said(world.rest())

    world.put(offering(4))
    assert [one.extended for one in world.rest().assignments] == [None]


def test_a_plugin_that_comes_waits_for_the_pods_of_dra(world: World) -> None:
    world.put(offering(0), served_by_dra("old", "n1"), offering(4), gpu_pod("new"))
    assert f"pods that got {GPU} from DRA must end first" in said(world.rest())

    world.remove(served_by_dra("old", "n1"))
    assert placed(world) == ["n1"]


@pytest.mark.parametrize(("class_name", "nodes"), [(GPU_DRIVER, []), ("partitions", []), (NIC_DRIVER, ["n1"])])
def test_claims_wait_only_for_the_same_driver(world: World, class_name: str, nodes: list[str]) -> None:
    world.put(driver_class(NIC_DRIVER), resource_slice("nics", devices(1), driver=NIC_DRIVER, node="n1"))
    world.put(device_class("partitions", f'device.driver == "{GPU_DRIVER}"'), offering(0), gpu_pod("old", "n1"))

    world.put(claim("wanted", request("any", class_name)), pod("new", claims={"any": "wanted"}))

    assert placed(world) == nodes


def test_a_node_with_the_same_room_does_not_share_the_refusal(world: World) -> None:
    world.put(node("n1"), gpu_pod("old", "n1"))
    world.put(node("n2"), served_by_dra("other", "n2"), resource_slice("more", devices(8), node="n2"), gpu_pod("new"))

    assert placed(world) == ["n2"]


@pytest.mark.parametrize(("staying", "node_claims"), [((), 0), ((gpu_pod("stays", "n1"),), 1)])
def test_a_plan_counts_on_the_node_if_all_pods_of_the_plugin_are_terminating(
    world: World, staying: tuple[Pod, ...], node_claims: int
) -> None:
    old = gpu_pod("old", "n1")
    terminating = replace(old, metadata=replace(old.metadata, deletion_timestamp="2026-01-01T00:10:00Z"))

    world.put(node_pool(), instance_type(gpus=1), offering(0), terminating, *staying, gpu_pod("new"))

    assert len(world.rest().node_claims) == node_claims


def test_a_pod_that_asks_for_zero_devices_has_none_from_a_plugin(world: World) -> None:
    world.put(node("n1"), pod("none", container(limits={GPU: "0"}), node_name="n1"), gpu_pod("new"))

    assert placed(world) == ["n1"]


@pytest.mark.parametrize("decision", ["assumed", "written"])
def test_a_decision_for_another_node_does_not_hide_a_pod_of_the_plugin(world: World, decision: str) -> None:
    world.put(node("n2"), resource_slice("more", devices(1), node="n2"), gpu_pod("old"))
    (assignment,) = world.rest().assignments
    if decision == "written":
        world.put(bind_request(assignment))

    world.put(offering(4), gpu_pod("old", "n1"), offering(0), gpu_pod("new"))

    assert placed(world) == []
