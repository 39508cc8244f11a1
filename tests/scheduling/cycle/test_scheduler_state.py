"""A loop that is made from a snapshot decides as the one that the snapshot was taken of."""

import pytest
from msgspec.structs import replace

from dra_builders.values import GPU_DRIVER, allocated, claim, driver_class, node, pod, pool, request, resource_slice
from dra_operating.planning import World, names
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.slices import Counter, CounterSet, Device, DeviceCounterConsumption, ResourceSlice
from dra_scheduling.state.assignments import Assignment
from kube_cel.quantity import Quantity

HELD = allocated(claim("held", request()), DeviceID(GPU_DRIVER, "n1", "taken"))


def memory(amount: str) -> dict[str, Counter]:
    return {"memory": Counter(Quantity.parse(amount))}


def partitions(**amounts: str) -> tuple[ResourceSlice, ResourceSlice]:
    """A GPU of 80Gi with these partitions."""
    home = pool("n1", slices=2)
    empty = resource_slice("counters", pool=home, node="n1")
    counters = replace(empty, spec=replace(empty.spec, shared_counters=(CounterSet("gpu", memory("80Gi")),)))
    parts = (
        Device(name=name, consumes_counters=(DeviceCounterConsumption("gpu", memory(amount)),))
        for name, amount in amounts.items()
    )
    return counters, resource_slice("partitions", parts, pool=home, node="n1")


@pytest.mark.parametrize("loop", ["original", "restored"])
@pytest.mark.parametrize(
    ("later", "placed"),
    [({"taken": "10Gi", "free": "40Gi"}, []), ({"free": "20Gi"}, ["new"])],
    ids=["shrunk", "unpublished"],
)
def test_a_device_draws_what_it_drew_when_it_was_taken(loop: str, later: dict[str, str], placed: list[str]) -> None:
    objects = (driver_class(), node("n1"), HELD, *partitions(**later))
    world = World()
    world.put(*partitions(taken="60Gi"), *objects)
    if loop == "restored":
        world.resume()

    world.put(claim("wanted", request()), pod("new", claims={"gpu": "wanted"}))

    assert names(world.rest(), Assignment) == placed
