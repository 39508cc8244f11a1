"""A node whose device plugin and DRA driver announce the same GPUs serves one way at a time."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from dra_builders.values import (
    GPU_DRIVER,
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
from dra_operating.planning import World, pods_of, said
from dra_operating.supply import instance_type, node_pool
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.holds import RESERVATION
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.node_state import SEPARATE_DEVICES

GPU, MIG, DRIVER, CHANNELS = "nvidia.com/gpu", "nvidia.com/mig-1g.10gb", "gpu.nvidia.com", "compute-domain.nvidia.com"
SLICE = resource_slice("gpus", devices(4), driver=DRIVER, node="n1", pool="n1")
# The setting that defines `gpu` links it to the plugin's resources.
CLASS = device_class(DRIVER, f'device.driver == "{DRIVER}"')


def offering(resource=GPU, amount=4, **annotations):
    made = node("n1", allocatable={resource: str(amount)})
    return replace(made, metadata=replace(made.metadata, annotations=annotations))


def of_plugin(name, on="", resource=GPU):
    made = pod(name, container(limits={resource: "1"}), node_name=on)
    return replace(made, spec=replace(made.spec, scheduler_name="default-scheduler")) if on else made


def of_dra(name, class_name=DRIVER):
    return claim(name, request("gpu", class_name)), pod(name, claims={"gpu": name})


def placed(world):
    return [one.pod.metadata.name for one in world.rest().assignments]


def world_with(*objects):
    world = World()
    world.put(*objects)
    return world


@pytest.fixture
def with_claim():
    world = world_with(offering(), CLASS, SLICE, *of_dra("old"))
    (assignment,) = world.rest().assignments
    world.bind(assignment)
    return world


@pytest.mark.parametrize("resource", [GPU, MIG])
@pytest.mark.parametrize("order", list(permutations(range(3))))
def test_claims_wait_until_the_last_pod_of_the_plugin_is_gone(resource, order):
    parts, old = (offering(resource), CLASS, SLICE), of_plugin("old", "n1", resource)
    world = world_with(old, *(parts[number] for number in order), *of_dra("new"))
    assert f"{resource}, and pods use the device plugin (stop one of the two on node n1, and let its pods end)" in said(
        world.rest()
    )

    world.put(replace(old, metadata=replace(old.metadata, deletion_timestamp="2026-01-01T00:10:00Z")))
    assert placed(world) == []

    world.remove(old)
    assert placed(world) == ["new"]


def test_the_plugin_waits_until_the_last_claim_is_gone(with_claim):
    with_claim.put(of_plugin("new"), *of_dra("second"))
    (second,) = with_claim.rest().assignments
    assert second.pod.metadata.name == "second"
    with_claim.bind(second)

    with_claim.api.delete(with_claim.find(Pod, "old"))
    assert placed(with_claim) == []

    with_claim.api.delete(with_claim.find(Pod, "second"))
    assert placed(with_claim) == ["new"]


@pytest.mark.parametrize("order", [None, 1, -1], ids=["running", "restarted", "restarted backwards"])
def test_claims_count_while_kubelet_has_deleted_the_slices(with_claim, order):
    with_claim.remove(SLICE)
    if order:
        with_claim.restart(with_claim.objects[::order])
    with_claim.put(of_plugin("new"))
    assert "pods use DRA" in said(with_claim.rest())

    with_claim.remove(with_claim.find(Pod, "old"))
    with_claim.rest()
    with_claim.remove(with_claim.find(ResourceClaim, "old"))
    assert placed(with_claim) == ["new"]


def test_decisions_that_are_not_written_yet_choose_the_way():
    world = world_with(offering(), CLASS, SLICE, of_plugin("a"), *of_dra("b"), of_plugin("c"), *of_dra("d"))

    assert sorted(placed(world)) == ["a", "c"]


def test_a_node_on_which_both_ways_are_in_use_takes_neither(with_claim):
    with_claim.put(of_plugin("intruder", "n1"), of_plugin("new"), *of_dra("other"), pod("plain"))

    assert placed(with_claim) == ["plain"]


def test_claims_still_wait_when_the_plugin_is_gone_before_its_pods():
    world = world_with(offering(amount=0), CLASS, SLICE, of_plugin("old", "n1"), *of_dra("new"))

    assert "from the device plugin must end first" in said(world.rest())


def test_a_pod_that_asks_both_ways_waits():
    wanted, _ = of_dra("both")
    both = pod("both", container(limits={GPU: "1"}), claims={"gpu": "both"})

    assert "the pod needs devices from both" in said(world_with(offering(), CLASS, SLICE, wanted, both).rest())


@pytest.mark.parametrize("driver", [CHANNELS, "gpu.amd.com"])
def test_a_driver_for_other_devices_is_used_beside_the_plugin(driver):
    other = device_class(driver, f'device.driver == "{driver}"')
    published = resource_slice("other", devices(1), driver=driver, node="n1")
    world = world_with(offering(), CLASS, SLICE, other, published, of_plugin("old", "n1"), *of_dra("new", driver))

    assert placed(world) == ["new"]


def test_the_annotation_opens_both_ways():
    world = world_with(offering(), CLASS, SLICE, of_plugin("old", "n1"), *of_dra("new"))
    assert placed(world) == []

    world.put(offering(**{SEPARATE_DEVICES: "true"}))
    assert placed(world) == ["new"]


@pytest.mark.parametrize(("annotations", "plans"), [({}, [["a"], ["b"]]), ({SEPARATE_DEVICES: "true"}, [["a", "b"]])])
@pytest.mark.parametrize("names", ["ab", "ba"])
def test_a_new_node_is_planned_for_one_way(names, annotations, plans):
    pool, resource = node_pool(), "example.com/gpu"
    template = replace(pool.spec.template, metadata=replace(pool.spec.template.metadata, annotations=annotations))
    world = world_with(replace(pool, spec=replace(pool.spec, template=template)), instance_type(plugged=4, gpus=4))
    world.put(driver_class(extended_resource_name=resource))
    world.put(of_plugin(names[0], resource=resource), *of_dra(names[1], GPU_DRIVER))

    assert sorted(map(pods_of, world.rest().node_claims)) == plans


@pytest.mark.parametrize("is_claim_waiting", [True, False])
def test_a_pod_that_has_waited_long_keeps_the_other_way_from_going_on_for_ever(is_claim_waiting):
    ways = [lambda name: (of_plugin(name),), of_dra]
    busy, waiting = ways if is_claim_waiting else reversed(ways)
    world = world_with(offering(), CLASS, SLICE, *busy("old"))
    world.bind(*world.rest().assignments)
    world.put(*waiting("patient"))
    world.rest()
    world.now += 2 * world.settings.reservation_seconds
    world.rest()
    assert [one.kind for one in world.cluster.holds.on("n1")] == [RESERVATION]

    world.put(*busy("young"))
    assert placed(world) == []

    world.api.delete(world.find(Pod, "old"))
    assert placed(world) == ["patient"]
