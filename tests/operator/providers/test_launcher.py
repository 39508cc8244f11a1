"""What the launcher makes of a provider's answers, and how launchers share a cluster."""

import asyncio
from functools import partial

import pytest
from msgspec.structs import replace

from dra_apiserver.object_store import with_metadata
from dra_kube.errors import MissingError
from dra_operating.loop import on_virtual_clock
from dra_operating.machines import NODE_CLAIMS, NODES, TERMINATION, TYPES, Machines
from dra_operating.provider_rigs import node_of
from dra_operator.host import HOST, monotonic
from dra_operator.provider_program import run_provider
from dra_operator.providers import (
    InsufficientCapacityError,
    LaunchFailedError,
    MachineDrift,
    MachineProvider,
    ProviderError,
    ProviderMachine,
    machine_steps,
    offering_choice,
)
from dra_operator.providers.launcher import Launcher
from dra_scheduling.basics.times import time_of
from dra_soak.virtual_loop import EPOCH

CLAIM, NODE = f"{NODE_CLAIMS}/n", f"{NODES}/n"
PROVIDER, FINALIZER = "dra-scheduler.dev/provider", "dra-scheduler.dev/instance"


class Cloud(MachineProvider):
    """Signals every change, and is listed only at a start."""

    list_seconds = 3600.0

    def __init__(self, name="paper"):
        self.name = name
        self.machines, self.errors, self.calls = {}, [], []
        self.is_instant, self.difference = True, None

    def change(self, name="n", **fields):
        self.machines[name] = replace(self.machines[name], **fields)
        self.changed(name)

    async def create(self, order):
        self.calls.append("create")
        if self.errors:
            raise self.errors.pop(0)
        provider_id = f"{self.name}://{order.name}" if self.is_instant else ""
        made = ProviderMachine(name=order.name, claim_uid=order.claim_uid, provider_id=provider_id)
        return self.machines.setdefault(order.name, made)

    async def get(self, name):
        return self.machines.get(name)

    async def list(self):
        return list(self.machines.values())

    async def delete(self, machine, *, is_drained):
        self.calls.append("delete drained" if is_drained else "delete")
        if self.errors:
            raise self.errors.pop(0)
        del self.machines[machine.name]

    async def watch(self, changed):
        self.changed = changed
        await super().watch(changed)

    def drift(self, _order, _machine):
        return self.difference


@pytest.fixture
def cloud():
    return Cloud()


@pytest.fixture
def world(cloud):
    world = Machines()
    world.make_role = partial(Launcher, cloud)
    world.instance_type(provider="paper")
    world.claim()
    return world


def said(world, kind="Launched", name="n"):
    conditions = world.get(f"{NODE_CLAIMS}/{name}").get("status", {}).get("conditions", ())
    return next(((one["status"], one["reason"], one["message"]) for one in conditions if one["type"] == kind), ("",))


def is_launched(world, name="n"):
    return said(world, name=name)[0] == "True"


def is_deleted(world):
    return "deletionTimestamp" in world.get(CLAIM)["metadata"]


def is_released(world):
    return world.get(CLAIM)["metadata"]["finalizers"] == [TERMINATION]


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (InsufficientCapacityError("none in a"), ("InsufficientCapacity", "none in a")),
        (LaunchFailedError("over quota", reason="QuotaExceeded"), ("QuotaExceeded", "over quota")),
        (LaunchFailedError("x" * 2000, reason="Image.NotFound"), ("ProviderReason", "Image.NotFound: " + "x" * 1008)),
    ],
    ids=["capacity", "own reason", "words that the server would refuse"],
)
@on_virtual_clock
async def test_a_failed_launch_is_shown_and_left_for_the_back_off(world, cloud, error, expected):
    cloud.errors = [error]
    async with world.role():
        await world.until(lambda: world.notices.told)

    assert said(world) == ("False", *expected)
    assert world.get(CLAIM)["metadata"]["labels"]["topology.kubernetes.io/zone"] == "a"
    assert (is_deleted(world), cloud.calls) == (False, ["create"])


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (ProviderError("slow down", reason="Throttled"), ("Throttled", "slow down")),
        (KeyError("id"), ("ProviderError", "KeyError('id')")),
    ],
    ids=["typed", "any other"],
)
@on_virtual_clock
async def test_a_passing_failure_is_shown_and_tried_again(world, cloud, error, expected):
    cloud.errors = [error] * 100
    async with world.role():
        await world.until(lambda: world.notices.told)
        assert said(world) == ("Unknown", *expected)
        cloud.errors = []
        await world.until(lambda: is_launched(world))


@on_virtual_clock
async def test_a_removal_that_fails_keeps_the_node_claim_and_is_tried_again(world, cloud):
    async with world.role():
        await world.until(lambda: is_launched(world))
        cloud.errors = [ProviderError("it is locked", reason="Locked")]
        world.end_claim()
        await world.until(lambda: is_released(world))

    assert cloud.calls == ["create", "delete drained", "delete drained"]
    assert [one.reason for one in world.notices.told] == ["Locked"]


@pytest.mark.parametrize(("seconds", "expected"), [(0.01, ("Unknown", "NoHost", "all are busy")), (3600, ("",))])
@on_virtual_clock
async def test_why_a_launch_is_pending_is_shown_once_it_has_lasted(world, cloud, monkeypatch, seconds, expected):
    monkeypatch.setattr(machine_steps, "PENDING_SECONDS", seconds)
    cloud.is_instant = False
    async with world.role():
        await world.until(lambda: cloud.machines)
        cloud.change(reason="NoHost", message="all are busy")
        await world.until(lambda: len(cloud.calls) == 2 and said(world) == expected)
        assert said(world) == expected
        cloud.change(provider_id="paper://1")
        await world.until(lambda: is_launched(world))

    assert cloud.calls == ["create"] * 3


@on_virtual_clock
async def test_an_ordinary_wait_does_not_replace_another_soon_but_a_failure_does(world, cloud, monkeypatch):
    monkeypatch.setattr(machine_steps, "PENDING_SECONDS", 0)
    cloud.is_instant = False
    async with world.role():
        await world.until(lambda: cloud.machines)
        cloud.change(reason="WaitingForMachine")
        await world.until(lambda: "WaitingForMachine" in said(world))
        cloud.change(reason="InstanceNotReady")
        await world.until(lambda: len(cloud.calls) == 3)
        # One name is looked at by one worker at a time, so the next call comes after any write.
        cloud.change(message="still")
        await world.until(lambda: len(cloud.calls) == 4)
        assert "WaitingForMachine" in said(world)
        cloud.change(reason="NoHost")
        await world.until(lambda: "NoHost" in said(world))


@pytest.mark.parametrize(
    ("launched", "timeouts", "seconds"),
    [
        ("n", (300, ""), 120),
        ("younger", (300, ""), 20),
        ("n", (200, ""), 65),
        ("n", (900, "200s"), 65),
        ("younger", (146, ""), 10),
    ],
    ids=["awaits its turn", "is overtaken", "nears the timeout", "nears its type's timeout", "is overtaken near it"],
)
@on_virtual_clock
async def test_an_ordinary_wait_is_not_rewritten_while_older_machines_launch(world, cloud, launched, timeouts, seconds):
    HOST.get().wall_time = lambda: EPOCH + monotonic()
    (waiting,) = {"n", "younger"} - {launched}
    world.make_role = partial(Launcher, cloud, launch_timeout_seconds=timeouts[0])
    world.instance_type(provider="paper", launchTimeout=timeouts[1])
    cloud.is_instant = False
    for age, name in enumerate(("younger", "n")):
        world.claim(name)
        path = f"{NODE_CLAIMS}/{name}"
        world.server.put(path, with_metadata(world.get(path), creationTimestamp=time_of(EPOCH - age)))
    async with world.role():
        await world.until(lambda: len(cloud.machines) == 2)
        cloud.change(waiting, reason="WaitingForMachine")
        await world.until(lambda: "WaitingForMachine" in said(world, name=waiting))
        cloud.change(waiting, reason="NotReady")
        await asyncio.sleep(100)

        cloud.change(launched, provider_id="paper://1")

        await asyncio.sleep(seconds - 1)
        assert "WaitingForMachine" in said(world, name=waiting)
        await asyncio.sleep(2)
        assert "NotReady" in said(world, name=waiting)


@on_virtual_clock
async def test_lists_lead_to_no_question_about_a_machine_that_is_slow_to_come_and_to_go(world, cloud):
    lists = []

    async def list_in_other_words():
        lists.append(len(cloud.calls))
        return [replace(one, message="listed") for one in cloud.machines.values()]

    async def delete_slowly(machine, **_):
        cloud.calls.append("delete")
        cloud.machines["n"] = replace(machine, is_deleting=True)

    async def quiet_after(call):
        await world.until(lambda: call in cloud.calls)
        lists.clear()
        await world.until(lambda: len(lists) > 10)
        return cloud.calls.count(call) <= 2

    cloud.list, cloud.delete, cloud.list_seconds, cloud.is_instant = list_in_other_words, delete_slowly, 0.002, False
    async with world.role():
        assert await quiet_after("create")
        world.end_claim()
        assert await quiet_after("delete")
        cloud.machines.clear()
        await world.until(lambda: is_released(world))


@on_virtual_clock
async def test_drift_is_shown_for_as_long_as_it_lasts(world, cloud):
    async with world.role():
        await world.until(lambda: is_launched(world))
        cloud.difference = MachineDrift("ImageChanged", "a newer image")
        cloud.changed("n")
        await world.until(lambda: said(world, "MachineDrifted") == ("True", "ImageChanged", "a newer image"))
        cloud.difference = None
        cloud.changed("n")
        await world.until(lambda: said(world, "MachineDrifted") == ("",))


@on_virtual_clock
async def test_a_missing_machine_is_given_up_only_when_its_node_is_not_ready(world, cloud):
    async with world.role():
        await world.until(lambda: is_launched(world))
        world.server.put(NODE, node_of("n", "paper://n"))
        cloud.machines.clear()
        cloud.changed("n")
        await world.until(lambda: world.notices.told)
        assert (world.notices.told[0].reason, is_deleted(world)) == ("MachineNotFound", False)
        world.server.edit(NODE, {"status": node_of("n", "", "Unknown")["status"]})
        await world.until(lambda: is_deleted(world))


@pytest.mark.parametrize(("is_launched_first", "is_gone"), [(False, False), (True, False), (True, True)])
@on_virtual_clock
async def test_a_machine_that_ends_before_it_has_a_node_is_a_failed_launch(world, cloud, is_launched_first, is_gone):
    cloud.is_instant = is_launched_first
    async with world.role():
        await world.until(lambda: cloud.machines and is_launched(world) == is_launched_first)
        cloud.change(is_deleting=True)
        if is_gone:
            cloud.machines.clear()
        await world.until(lambda: world.notices.told)

    assert (said(world)[:2], is_deleted(world)) == (("False", "MachineDeleted"), False)


@on_virtual_clock
async def test_a_machine_stays_whose_node_has_not_been_seen(world, cloud):
    async with world.role():
        await world.until(lambda: is_launched(world))
        with world.behind("Node"):
            world.server.put(NODE, node_of("n", "paper://n"))
            world.server.delete(CLAIM)
            await world.until(lambda: ("get", f"{NODES}?limit=500") in world.server.asked())

    assert cloud.calls == ["create"]


@on_virtual_clock
async def test_the_node_of_a_launch_that_was_never_written_down_is_removed(world, cloud):
    cloud.is_instant = False
    async with world.role():
        await world.until(lambda: cloud.machines)
    cloud.change(provider_id="paper://1")
    world.server.put(NODE, node_of("n", "paper://1"))
    world.end_claim()
    async with world.role():
        await world.until(lambda: is_released(world))

    assert (cloud.machines, world.get(NODE)) == ({}, {})


@pytest.mark.parametrize("is_drained", [False, True])
@on_virtual_clock
async def test_a_host_that_has_joined_again_for_somebody_else_keeps_its_node(world, cloud, is_drained):
    async with world.role():
        await world.until(lambda: is_launched(world))
    cloud.machines.clear()
    world.server.put(NODE, node_of("n", "paper://n"))
    (world.end_claim if is_drained else partial(world.server.delete, CLAIM))()
    async with world.role():
        await world.until(lambda: is_released(world))

    assert (world.server.names(NODES), world.get(CLAIM)["status"]["providerID"]) == (["n"], "")


@on_virtual_clock
async def test_a_registered_node_is_removed_whose_machine_went_while_nobody_ran(world, cloud):
    async with world.role():
        await world.until(lambda: is_launched(world))
    cloud.machines.clear()
    world.server.put(NODE, node_of("n", "paper://n"))
    owner = {"kind": "NodeClaim", "name": "n", "uid": world.get(CLAIM)["metadata"]["uid"]}
    world.server.edit(NODE, {"metadata": {"ownerReferences": [owner]}})
    world.end_claim()
    async with world.role():
        await world.until(lambda: is_released(world))

    assert not world.get(NODE)


@on_virtual_clock
async def test_the_node_that_follows_an_orphan_on_its_host_stays(world, cloud):
    async def delete_and_join_again(machine, **_):
        del cloud.machines[machine.name]
        world.server.delete(NODE)
        world.server.put(NODE, node_of("n", "paper://host"))

    cloud.delete = delete_and_join_again
    cloud.machines["old"] = ProviderMachine(name="old", claim_uid="gone", provider_id="paper://host")
    world.server.put(NODE, node_of("n", "paper://host"))
    async with world.role():
        await world.until(lambda: "old" not in cloud.machines and is_launched(world))

    assert world.get(NODE)


@on_virtual_clock
async def test_the_provider_is_told_that_nobody_has_drained_the_node(world, cloud):
    async with world.role():
        await world.until(lambda: is_launched(world))
        world.server.put(NODE, node_of("n", "paper://n"))
        world.server.edit(CLAIM, {"metadata": {"finalizers": [FINALIZER]}})
        world.server.delete(CLAIM)
        await world.until(lambda: not world.get(CLAIM))

    assert (cloud.calls, world.get(NODE)) == (["create", "delete"], {})


@on_virtual_clock
async def test_an_orphan_is_not_drained_and_the_next_node_of_its_host_stays(world, cloud):
    async with world.role():
        await world.until(lambda: is_launched(world))
        world.server.put(NODE, node_of("n", "paper://n"))
        cloud.machines["old"] = ProviderMachine(name="old", claim_uid="gone", provider_id="paper://n")
        cloud.changed("old")
        await world.until(lambda: "old" not in cloud.machines)

    assert (cloud.calls, world.server.names(NODES)) == (["create", "delete"], ["n"])


@on_virtual_clock
async def test_no_machine_is_an_orphan_to_a_server_without_node_claims(world, cloud):
    cloud.machines["old"] = ProviderMachine(name="old", claim_uid="gone")
    world.server.before = lambda _, path: MissingError("get", 404) if path.endswith("/old") else None
    async with world.role():
        await world.until(lambda: ("get", f"{NODE_CLAIMS}/old") in world.server.asked())

    assert "old" in cloud.machines


@on_virtual_clock
async def test_a_node_claim_from_a_backup_keeps_its_machine(world, cloud):
    async with world.role():
        await world.until(lambda: is_launched(world))
    world.server.edit(CLAIM, {"metadata": {"uid": "restored"}})
    async with world.role():
        await world.until(lambda: True)

    assert (cloud.calls, is_deleted(world)) == (["create"], False)


@pytest.mark.parametrize("is_made", [True, False])
@on_virtual_clock
async def test_another_offering_is_chosen_only_while_there_is_no_machine(world, cloud, is_made):
    cloud.is_instant, cloud.errors = False, [] if is_made else [ProviderError("later")] * 100
    async with world.role():
        await world.until(lambda: cloud.calls)
        world.instance_type(provider="paper", offerings=[{"zone": "b", "price": 1}])
        cloud.is_instant, cloud.errors = True, []
        await world.until(lambda: said(world)[0] in {"True", "False"})

    zone = world.get(CLAIM)["metadata"]["labels"]["topology.kubernetes.io/zone"]
    assert (said(world)[1], zone) == (("OfferingNotFound", "a") if is_made else ("Launched", "b"))


@on_virtual_clock
async def test_node_claims_that_come_together_share_a_reservation(world):
    offerings = [{"zone": "a", "price": 0, "capacity": 2}, {"zone": "b", "price": 1}]
    world.instance_type(provider="paper", offerings=offerings)
    for name in "opq":
        world.claim(name)
    async with world.role():
        await world.until(lambda: all(is_launched(world, name) for name in "nopq"))

    labels = (world.get(f"{NODE_CLAIMS}/{name}")["metadata"]["labels"] for name in "nopq")
    assert sorted(one["topology.kubernetes.io/zone"] for one in labels) == ["a", "a", "b", "b"]


class Together:
    """Several roles on one cache."""

    def __init__(self, providers, **parts):
        self._roles = [Launcher(one, **parts) for one in providers]

    def jobs(self):
        return [job for role in self._roles for job in role.jobs()]

    def __getattr__(self, name):
        return lambda *arguments: [getattr(role, name)(*arguments) for role in self._roles]


@pytest.mark.parametrize(
    ("cheapest", "running", "expected"),
    [
        ({}, ("paper", "kwok", "cluster-api"), "kwok"),
        ({"machineDeployment": "gpu"}, ("paper", "kwok", "cluster-api"), "cluster-api"),
        ({"available": False}, ("kwok", "paper"), "paper"),
        ({}, ("paper",), "paper"),
    ],
    ids=["no name", "a pattern", "a label", "the cheapest one's does not run"],
)
@on_virtual_clock
async def test_a_node_claim_gets_one_machine_of_one_provider(world, monkeypatch, cheapest, running, expected):
    monkeypatch.setattr(offering_choice, "HEAD_START_SECONDS", 3600 if len(running) > 1 else 0.01)
    clouds = [Cloud(name) for name in running]
    world.make_role = partial(Together, clouds)
    world.instance_type("cheap", offerings=[{"zone": "a", "price": "0.5", **cheapest}])
    async with world.role():
        await world.until(lambda: is_launched(world))
        assert world.get(CLAIM)["metadata"]["annotations"][PROVIDER] == expected
        world.end_claim()
        await world.until(lambda: is_released(world))

    assert {one.name: one.calls for one in clouds if one.calls} == {expected: ["create", "delete drained"]}


@on_virtual_clock
async def test_a_node_claim_says_which_provider_it_waits_for(world, monkeypatch):
    monkeypatch.setattr(offering_choice, "HEAD_START_SECONDS", 0.01)
    world.instance_type()
    async with world.role():
        await world.until(lambda: said(world)[0])
        assert said(world)[1:] == ("ProviderNotRunning", "small in a is of the provider kwok, which has not taken it")
        world.server.edit(f"{TYPES}/small", {"metadata": {"labels": {PROVIDER: "paper"}}})
        await world.until(lambda: is_launched(world))


@pytest.mark.parametrize(("provider_id", "is_kwoks"), [("kwok://n", True), ("", True), ("aws:///i-1", False)])
@on_virtual_clock
async def test_a_node_claim_of_an_earlier_release_is_kwoks_unless_its_machine_is_anothers(provider_id, is_kwoks):
    world = Machines()
    world.claim()
    held = {"metadata": {"finalizers": [TERMINATION, FINALIZER]}, "status": {"providerID": provider_id}}
    world.server.edit(CLAIM, held)
    world.end_claim()
    async with world.role():
        await world.until(lambda: is_released(world) == is_kwoks)

    assert is_released(world) == is_kwoks


@on_virtual_clock
async def test_a_watch_that_fails_is_begun_again(world, cloud):
    watch, begun = cloud.watch, asyncio.Event()

    async def fails_once(_changed):
        cloud.watch = lambda changed: (begun.set(), watch(changed))[1]
        raise OSError

    cloud.watch = fails_once
    async with world.role():
        await world.until(begun.is_set)


@pytest.mark.parametrize("name", ["", "My Cloud", "kwok", "cluster-api"])
def test_a_program_refuses_a_provider_whose_name_cannot_be_used(name):
    with pytest.raises(ValueError, match=f"Cloud.name is '{name}': expected"):
        run_provider(Cloud(name), [])
