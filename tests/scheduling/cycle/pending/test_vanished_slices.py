"""A starting kubelet deletes the slices of its node, and drivers publish them again."""

import pytest
from msgspec.structs import replace

from dra_builders.values import container, devices, driver_class, node, pod, pool, resource_slice
from dra_operating.planning import World, names, pods_of, said
from dra_operating.supply import instance_type, node_pool
from dra_scheduling.cycle.events import Event, ObjectChanged, ObjectRemoved
from dra_scheduling.model.pods import Node, NodeCondition, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.state.assignments import Assignment

GPU = "example.com/gpu"
SECONDS = 50.0
WAITING = "no new node: waiting until 2026-01-01T00:00:50Z for node n1 to publish its ResourceSlices again"


def reporting(ready: str) -> Node:
    plain = node("n1")
    return replace(plain, status=replace(plain.status, conditions=(NodeCondition("Ready", ready),)))


def published(name: str, count: int = 2, generation: int = 1) -> list[ResourceSlice]:
    """A pool of so many slices with one device each."""
    home = pool("n1", slices=count, generation=generation)
    return [resource_slice(f"{name}-{n}", devices(1, prefix=f"gpu-{n}-"), pool=home, node="n1") for n in range(count)]


def gpu_pod(name: str) -> Pod:
    return pod(name, container(limits={GPU: "2"}))


OBJECTS = (node_pool(), instance_type(gpus=2), driver_class(extended_resource_name=GPU), reporting("True"))


def restarted(seconds: float = SECONDS) -> World:
    world = World(republish_seconds=seconds)
    world.put(*OBJECTS, *published("old"))
    for one in published("old"):
        world.remove(one)
    world.put(gpu_pod("a"))
    return world


@pytest.mark.parametrize("generation", [1, 2])
def test_a_pod_waits_for_the_node_until_its_pool_is_complete_again(generation: int) -> None:
    world = restarted()
    first, last = published("new", generation=generation)
    assert said(world.rest()).endswith(f"the node has published no ResourceSlices; {WAITING}")

    world.put(first)
    assert WAITING in said(world.rest())

    world.put(last)
    assert names(world.rest(), Assignment) == ["a"]
    assert world.scheduler.state.vanished_pools == ()


def test_a_later_pod_that_the_node_would_not_serve_gets_a_new_one() -> None:
    world = restarted()
    world.rest()

    world.put(gpu_pod("b"))
    decisions = world.rest()

    assert ([pods_of(order) for order in decisions.node_claims], decisions.assignments) == ([["b"]], ())


def test_the_wait_ends_in_time_even_after_a_snapshot() -> None:
    world = restarted()
    end = world.now + SECONDS
    world.resume()
    assert WAITING in said(world.rest())
    assert world.scheduler.next_time() == end

    world.now = end

    assert len(world.rest().node_claims) == 1


@pytest.mark.parametrize(
    "event",
    [ObjectChanged(reporting("Unknown")), ObjectRemoved(reporting("True")), ObjectChanged(published("new", 1)[0])],
    ids=["not ready", "deleted", "back with fewer devices"],
)
def test_the_wait_ends_early_if_the_node_will_not_help(event: Event) -> None:
    world = restarted()
    assert WAITING in said(world.rest())

    world.scheduler.observe(event, world.now)

    assert len(world.rest().node_claims) == 1


def test_a_timeout_of_zero_waits_for_nothing() -> None:
    assert len(restarted(seconds=0).rest().node_claims) == 1


def test_a_slice_of_an_old_generation_is_not_expected_back() -> None:
    world = World(republish_seconds=SECONDS)
    world.put(*OBJECTS, *published("old"), *published("new", generation=2))

    world.remove(published("old")[0])

    assert world.scheduler.state.vanished_pools == ()


def test_a_plan_does_not_lose_a_slice_that_came_back_in_another_pool() -> None:
    world = restarted()
    world.put(resource_slice("old-0", devices(1), pool="renamed", node="n1"))
    world.rest()

    world.put(pod("small", container(limits={GPU: "1"})))

    assert names(world.rest(), Assignment) == ["small"]
