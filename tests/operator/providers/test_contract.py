"""What holds of every provider: at its port, and behind the launcher."""

import asyncio
import itertools
from collections import Counter

import pytest
from msgspec.structs import replace

from dra_kube.errors import UnclearError
from dra_operating.cluster_api_rig import ClusterApiRig
from dra_operating.machines import NODE_CLAIMS, NODES, SECONDS, TERMINATION, TYPES
from dra_operating.provider_rigs import ExampleRig, KwokRig
from dra_operator.providers import MachineOrder
from dra_scheduling.wire import read

pytestmark = pytest.mark.slow

RIGS = (KwokRig, ExampleRig, ClusterApiRig)
CLAIM = f"{NODE_CLAIMS}/n"


@pytest.fixture(params=RIGS, ids=lambda one: one.__name__)
async def rig(request):
    rig = request.param()
    async with rig.opened():
        yield rig


def calm(_method, _path):
    return None


def provider_id(rig, name="n"):
    claim = rig.world.get(f"{NODE_CLAIMS}/{name}")
    conditions = claim.get("status", {}).get("conditions", ())
    is_launched = any((one["type"], one["status"]) == ("Launched", "True") for one in conditions)
    return claim["status"]["providerID"] if is_launched else ""


def is_released(rig, name="n"):
    return rig.world.get(f"{NODE_CLAIMS}/{name}")["metadata"]["finalizers"] == [TERMINATION]


def force_away(rig, name="n"):
    rig.world.server.edit(f"{NODE_CLAIMS}/{name}", {"metadata": {"finalizers": []}})
    rig.world.server.delete(f"{NODE_CLAIMS}/{name}")


async def bring_up(rig, name="n"):
    rig.world.claim(name)
    await rig.world.until(lambda: provider_id(rig, name))
    rig.register(name)
    await rig.world.until(lambda: rig.world.get(f"{NODES}/{name}"))


def order_of(rig, name="n"):
    """An order that the launcher does not look after."""
    rig.world.claim(name, group="example.com")
    claim, (kind,) = read(rig.world.get(f"{NODE_CLAIMS}/{name}")), rig.world.server.names(TYPES)
    instance_type = read(rig.world.get(f"{TYPES}/{kind}"))
    return MachineOrder(claim=claim, instance_type=instance_type, offering=instance_type.spec.offerings[0])


async def answered(question):
    async with asyncio.timeout(SECONDS):
        while not await question():  # noqa: ASYNC110
            await asyncio.sleep(0.01)


async def test_a_machine_is_created_once_found_listed_and_deleted(rig):
    async with rig.world.role():
        provider, order = rig.provider, order_of(rig)
        assert await provider.get("n") is None
        made = [await provider.create(order), await provider.create(order), await provider.get("n")]
        assert {(one.name, one.claim_uid, one.is_deleting) for one in made} == {("n", order.claim_uid, False)}
        await answered(provider.list)
        assert [(one.name, one.claim_uid) for one in await provider.list()] == [("n", order.claim_uid)]

        async def is_gone():
            await provider.delete(made[0], is_drained=True)
            await provider.list()
            return await provider.get("n") is None

        await answered(is_gone)
        await provider.delete(made[0], is_drained=True)

    assert rig.machines() == []


async def test_the_machine_of_another_node_claim_of_the_name_is_neither_taken_over_nor_deleted(rig):
    async with rig.world.role():
        first = order_of(rig)
        machine = await rig.provider.create(first)
        second = replace(first, claim=replace(first.claim, metadata=replace(first.claim.metadata, uid="second")))

        assert (await rig.provider.create(second)).claim_uid == first.claim_uid
        await rig.provider.delete(replace(machine, claim_uid="second"), is_drained=True)
        left = await rig.provider.get("n")
        assert (left.claim_uid, left.is_deleting) == (first.claim_uid, False)


async def test_a_machine_stays_until_its_node_is_drained_and_leaves_nothing(rig):
    async with rig.world.role():
        await bring_up(rig)
        rig.world.server.delete(CLAIM)
        await rig.world.until(lambda: True)
        assert not (await rig.provider.get("n")).is_deleting
        rig.world.condition("n", "Drained")
        await rig.world.until(lambda: is_released(rig))

    assert (rig.machines(), rig.world.server.names(NODES)) == ([], [])


class Kill:
    """The process dies at the write of that number: nothing that it asks for later arrives."""

    def __init__(self, rig, number, *, is_applied):
        self.is_dead = False
        self._writes, self._number, self._is_applied = itertools.count(), number, is_applied
        rig.disturb(self._before, self._after)

    def _before(self, method, _path):
        was_dead = self.is_dead
        self.is_dead |= method != "GET" and next(self._writes) == self._number
        return self._after(method, _path) if was_dead or not self._is_applied else None

    def _after(self, _method, _path):
        return UnclearError("write", 0) if self.is_dead else None


@pytest.mark.parametrize("is_applied", [False, True], ids=["before", "after"])
@pytest.mark.parametrize("is_given_up", [False, True], ids=["wanted", "deleted meanwhile"])
async def test_a_kill_at_any_write_of_a_launch_leaves_one_machine_or_none(rig, is_applied, is_given_up):
    world = rig.world
    for number in itertools.count():
        name, kill = f"n{number}", Kill(rig, number, is_applied=is_applied)
        world.claim(name)
        async with world.role():
            await world.until(lambda: kill.is_dead or provider_id(rig, name))  # noqa: B023
        rig.disturb(calm, calm)
        async with world.role():
            if not is_given_up:
                await world.until(lambda: provider_id(rig, name) and rig.machines())  # noqa: B023
                assert rig.machines() == [name]
                assert (await rig.provider.get(name)).provider_id == provider_id(rig, name)
            world.end_claim(name)
            await world.until(lambda: is_released(rig, name) and not rig.machines())  # noqa: B023
        if not kill.is_dead:
            break

    assert number >= 2


@pytest.mark.parametrize("is_applied", [False, True], ids=["before", "after"])
async def test_a_kill_at_any_write_of_a_removal_leaves_nothing(rig, is_applied):
    world = rig.world
    for number in itertools.count():
        name = f"n{number}"
        async with world.role():
            await bring_up(rig, name)
            kill = Kill(rig, number, is_applied=is_applied)
            world.end_claim(name)
            await world.until(lambda: kill.is_dead or is_released(rig, name))  # noqa: B023
        rig.disturb(calm, calm)
        async with world.role():
            await world.until(lambda: is_released(rig, name))  # noqa: B023
        assert (rig.machines(), world.server.names(NODES)) == ([], [])
        if not kill.is_dead:
            break

    assert number >= 3


@pytest.mark.parametrize("is_running", [True, False], ids=["seen", "while nobody ran"])
async def test_a_machine_without_a_node_claim_is_removed_and_those_of_others_stay(rig, is_running):
    rig.add_strangers("theirs")
    theirs = rig.machines()
    async with rig.world.role():
        await bring_up(rig)
        if is_running:
            force_away(rig)
            await rig.world.until(lambda: "n" not in rig.machines() and not rig.world.get(f"{NODES}/n"))
    if not is_running:
        force_away(rig)
    async with rig.world.role():
        await rig.world.until(lambda: "n" not in rig.machines() and not rig.world.get(f"{NODES}/n"))
        assert await rig.provider.get("theirs") is None

    assert rig.machines() == theirs


async def test_a_machine_stays_whose_node_claim_has_not_been_seen(rig):
    async with rig.world.role():
        await bring_up(rig)
    rig.world.server.calls.clear()
    with rig.world.behind("NodeClaim"):
        async with rig.world.role():
            await rig.world.until(lambda: ("get", CLAIM) in rig.world.server.asked())
            assert not (await rig.provider.get("n")).is_deleting

    assert rig.machines() == ["n"]


async def test_a_new_node_claim_of_an_old_name_gets_a_new_machine(rig):
    async with rig.world.role():
        await bring_up(rig)
    force_away(rig)
    rig.world.claim()
    async with rig.world.role():
        await rig.world.until(lambda: provider_id(rig))
        assert (await rig.provider.get("n")).claim_uid == rig.world.get(CLAIM)["metadata"]["uid"]


async def test_a_strangers_machine_outlives_a_node_claim_of_its_name(rig):
    rig.add_strangers("n")
    theirs = rig.machines()
    rig.world.claim()
    async with rig.world.role():
        await rig.world.until(lambda: any("NameTaken" in one.reason for one in rig.world.notices.told))
        rig.world.end_claim()
        await rig.world.until(lambda: is_released(rig))

    assert rig.machines() == theirs


# A made-up machine is its node, and the role `nodeclaims` gives up the NodeClaim of a node that is gone.
@pytest.mark.parametrize("rig", [one for one in RIGS if one is not KwokRig], indirect=True)
async def test_a_machine_that_somebody_else_deletes_is_drained_first(rig):
    async with rig.world.role():
        await bring_up(rig)
        rig.delete_by_hand("n")
        await rig.world.until(lambda: "deletionTimestamp" in rig.world.get(CLAIM)["metadata"])
        assert (rig.machines(), rig.world.server.names(NODES)) == (["n"], ["n"])
        rig.world.condition("n", "Drained")
        await rig.world.until(lambda: is_released(rig))

    assert {one.reason for one in rig.world.notices.told} == {"MachineDeleted"}
    assert (rig.machines(), rig.world.server.names(NODES)) == ([], [])


async def test_a_hundred_machines_cost_at_most_ten_requests_each_and_none_while_they_run(rig):
    names = [f"n{number}" for number in range(100)]

    def about_one_machine():
        return Counter(path for _, path in rig.requests() if not set(names).isdisjoint(path.split("/")))

    async with rig.world.role():
        for name in names:
            rig.world.claim(name)
        await rig.world.until(lambda: all(provider_id(rig, name) for name in names) and len(rig.machines()) == 100)
        assert len(list(rig.requests())) <= 10 * len(names)
    before = about_one_machine()
    async with rig.world.role():
        # Whatever a restart asks about the others comes before this one's launch.
        await bring_up(rig, "z")
        for name in names:
            rig.world.condition(name, "Registered")
        await rig.world.until(lambda: True)

    assert about_one_machine() == before
