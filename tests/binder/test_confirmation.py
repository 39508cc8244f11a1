"""A holder that the cache shows is passed over only if the server says that it has let the device go."""

import pytest
from msgspec.structs import replace

from dra_binder.attempt import usable_claims
from dra_binder.plan import make_plan
from dra_binder.prechecks import Taken
from dra_binding.world import POD, SPECIAL_REQUEST, World, allocation
from dra_builders.values import claim, request
from dra_scheduling.model.claims import ResourceClaimStatus


def allocate(world: World, name: str, *devices: str) -> None:
    held = allocation(*devices, request_name=SPECIAL_REQUEST) if devices else None
    world.server.put(replace(world.claim(name), status=ResourceClaimStatus(allocation=held)))


def fall_behind(world: World):
    """Return a BindRequest for `gpu-0`. The cache shows nothing that happens after it."""
    world.server.clock.seconds = 60
    value = world.add_extended(POD, "gpu-0")
    world.lag = 1_000
    world.start()
    return value


async def is_taken(world: World, value) -> bool:
    return isinstance(await usable_claims(world.ports, value, make_plan(value, world.pod())), Taken)


@pytest.mark.parametrize(("devices", "holds"), [(("gpu-0", "gpu-1"), True), (("gpu-1",), False), ((), False)])
async def test_a_claim_that_was_allocated_anew_holds_what_it_has_again(devices: tuple[str, ...], holds) -> None:
    world = World()
    world.add_neighbour("neighbour")
    value = fall_behind(world)

    allocate(world, "shared", *devices)

    assert await is_taken(world, value) == holds


@pytest.mark.parametrize("is_extended", [False, True])
@pytest.mark.parametrize(("devices", "holds"), [(("gpu-0",), True), ((), False)])
async def test_a_rival_that_is_bound_holds_what_its_claim_has(is_extended, devices: tuple[str, ...], holds) -> None:
    world = World()
    world.server.put(claim("its", request()))
    if is_extended:
        world.add_extended("rival", "gpu-0")
        world.name_in_status("its", "rival")
    else:
        world.add_shared("rival", "its")
    value = fall_behind(world)

    allocate(world, "its", *devices)
    world.bind_pod("rival")

    assert await is_taken(world, value) == holds
