import asyncio

import pytest

from dra_apiserver.client import Fault, MemoryApi
from dra_kube.errors import ApiError, ConflictError, UnclearError
from dra_operating.clock import ManualClock
from dra_operating.loop import running, settle
from dra_operator.api.leader_election import Election, Leadership
from dra_operator.settings import DEFAULT_NAMESPACE, Role, Settings

LEASE_SECONDS = 15
RENEW_SECONDS = 10
LEASE = "/apis/coordination.k8s.io/v1/namespaces/system/leases/dra-scheduler"


class Replica:
    """One of several that want the same Lease."""

    def __init__(self, name: str, api: MemoryApi, clock: ManualClock) -> None:
        self.changes: list[bool] = []
        self.leadership = Leadership(Role.SCHEDULER, self._changed, clock)
        settings = Settings.from_environment({"DRA_IDENTITY": name, "DRA_NAMESPACE": "system"})
        self.election = Election(api, self.leadership, settings, clock)

    @property
    def is_leading(self) -> bool:
        return self.leadership.is_leading

    async def turn(self) -> None:
        """Takes part once."""
        async with running(self.election.run()):
            await settle()

    def _changed(self, _: Role) -> None:
        self.changes.append(self.leadership.is_leading)


class World:
    def __init__(self) -> None:
        self.api = MemoryApi()
        self.api.server.add_namespace("system")
        self.clock = ManualClock()
        self.one = self.replica("one")
        self.two = self.replica("two")

    def replica(self, name: str) -> Replica:
        return Replica(name, self.api, self.clock)

    @property
    def holder(self) -> str:
        return str(self.api.objects[LEASE]["spec"]["holderIdentity"])


@pytest.fixture
def world() -> World:
    return World()


async def test_the_first_replica_leads_and_the_second_waits(world: World) -> None:
    await world.one.turn()
    await world.two.turn()

    assert (world.one.is_leading, world.two.is_leading, world.holder) == (True, False, "one")


async def test_a_lease_that_is_renewed_is_kept(world: World) -> None:
    await world.one.turn()
    for _ in range(20):
        world.clock.advance(5)
        await world.one.turn()
        await world.two.turn()

    assert (world.one.is_leading, world.two.is_leading) == (True, False)
    assert world.one.changes == [True]


async def test_a_lease_that_nobody_renews_is_taken_over_when_it_has_run_out(world: World) -> None:
    await world.one.turn()
    await world.two.turn()
    world.clock.advance(LEASE_SECONDS)
    await world.two.turn()
    assert not world.two.is_leading

    world.clock.advance(1)
    await world.two.turn()

    assert (world.two.is_leading, world.holder) == (True, "two")
    assert world.api.objects[LEASE]["spec"]["leaseTransitions"] == 1


async def test_the_clocks_of_two_hosts_need_not_agree(world: World) -> None:
    await world.one.turn()
    world.api.edit(LEASE, {"spec": {"renewTime": "1999-12-31T23:59:59.000000Z"}})

    await world.two.turn()

    assert not world.two.is_leading


async def test_a_holder_that_cannot_renew_steps_back_before_anybody_takes_over(world: World) -> None:
    await world.one.turn()
    world.api.faults += [Fault(verb="get", path="leases", error=UnclearError("get", 503)) for _ in range(9)]
    world.clock.advance(RENEW_SECONDS - 1)
    await world.one.turn()
    assert world.one.is_leading

    world.clock.advance(1)

    assert not world.one.is_leading


async def test_a_process_that_slept_through_its_lease_writes_nothing_when_it_wakes(world: World) -> None:
    await world.one.turn()

    world.clock.advance(3_600)

    assert not world.one.is_leading


async def test_a_lead_that_lapsed_for_a_moment_is_begun_anew(world: World) -> None:
    await world.one.turn()
    world.clock.advance(RENEW_SECONDS + 1)

    await world.one.turn()

    # Whoever was not allowed to write in between is told to begin again.
    assert world.one.changes == [True, False, True]


async def test_a_holder_that_finds_another_in_its_place_steps_back(world: World) -> None:
    await world.one.turn()
    world.api.edit(LEASE, {"spec": {"holderIdentity": "two"}})

    await world.one.turn()

    assert not world.one.is_leading
    assert world.one.changes == [True, False]


async def test_of_two_that_write_at_once_one_gets_it(world: World) -> None:
    await world.one.turn()
    world.api.edit(LEASE, {"spec": {"holderIdentity": ""}})

    await asyncio.gather(world.one.turn(), world.two.turn())

    assert [world.one.is_leading, world.two.is_leading].count(True) == 1


async def test_a_lease_that_is_given_back_is_taken_over_at_once(world: World) -> None:
    await world.one.turn()
    await world.two.turn()

    await world.one.election.release()
    await world.two.turn()

    assert (world.one.is_leading, world.two.is_leading) == (False, True)


async def test_a_lease_is_given_back_whatever_was_written_of_a_renewal_that_was_cut_short(world: World) -> None:
    await world.one.turn()
    world.api.put(LEASE, world.api.objects[LEASE])

    await world.one.election.release()

    assert world.holder == ""


async def test_a_lease_is_given_back_when_a_renewal_is_written_while_it_is_given_back(world: World) -> None:
    await world.one.turn()
    world.api.faults.append(Fault(verb="replace", path="leases", error=ConflictError("replace", 409)))

    await world.one.election.release()

    assert world.holder == ""


async def test_what_another_has_taken_meanwhile_is_not_given_back(world: World) -> None:
    await world.one.turn()
    lease = world.api.objects[LEASE]
    world.api.put(LEASE, {**lease, "spec": {**lease["spec"], "holderIdentity": "two"}})

    await world.one.election.release()

    assert world.holder == "two"


async def test_nobody_gives_back_what_another_holds(world: World) -> None:
    await world.one.turn()
    await world.two.turn()

    await world.two.election.release()

    assert world.holder == "one"


async def test_no_right_to_leases_means_no_lead(world: World) -> None:
    world.api.faults += [Fault(verb="get", path="leases", error=ApiError("get", 403)) for _ in range(3)]

    await world.one.turn()

    assert not world.one.is_leading


def test_without_an_election_a_replica_leads_for_good() -> None:
    clock = ManualClock()
    replica = Replica("only", MemoryApi(), clock)

    replica.leadership.take()
    clock.advance(1e9)

    assert replica.is_leading


@pytest.mark.parametrize("is_clean", [True, False])
async def test_the_next_leader_knows_whether_the_lease_was_given_back(world: World, *, is_clean: bool) -> None:
    await world.one.turn()
    world.one.leadership.may_hand_over = is_clean
    await world.one.election.release()

    await world.two.turn()
    world.clock.advance(1 if is_clean else LEASE_SECONDS + 1)
    await world.two.turn()

    assert (world.two.is_leading, world.two.leadership.was_handed_over) == (True, is_clean)


async def test_a_lease_that_an_older_release_gave_back_counts_as_expired(world: World) -> None:
    await world.one.turn()
    await world.one.election.release()
    # It has held the Lease since, and left the annotation as it was.
    world.api.edit(LEASE, {"spec": {"acquireTime": "2020-01-01T00:00:00.000000Z"}})

    await world.two.turn()

    assert (world.two.is_leading, world.two.leadership.was_handed_over) == (True, False)


async def test_a_leader_whose_lease_lapsed_counts_as_its_own_unclean_predecessor(world: World) -> None:
    await world.one.turn()
    assert world.one.leadership.was_handed_over

    world.clock.advance(LEASE_SECONDS)
    await world.one.turn()

    assert not world.one.leadership.was_handed_over


NAMESPACES = "/api/v1/namespaces"


def without_namespace(world: World, namespace: str, *faults: Fault) -> Election:
    world.api.faults += faults
    settings = Settings.from_environment({"DRA_NAMESPACE": namespace})
    return Election(world.api, world.one.leadership, settings, world.clock)


async def take_part(election: Election) -> None:
    async with running(election.run()):
        await settle()


async def test_the_namespace_of_an_installation_is_created_at_the_start_only(world: World) -> None:
    election = without_namespace(world, DEFAULT_NAMESPACE)

    await take_part(election)
    assert (world.one.is_leading, election.problem) == (True, "")
    assert f"{NAMESPACES}/{DEFAULT_NAMESPACE}" in world.api.objects

    world.api.remove(*world.api.objects, f"{NAMESPACES}/{DEFAULT_NAMESPACE}")
    await take_part(election)
    assert world.api.objects == {}
    assert "create the namespace" in election.problem


@pytest.mark.parametrize(
    ("namespace", "faults"),
    [("mistyped", []), (DEFAULT_NAMESPACE, [Fault(verb="create", path="namespaces$", error=ApiError("create", 403))])],
    ids=["another name", "no right"],
)
async def test_a_missing_namespace_is_a_problem_until_it_is_there(
    world: World, namespace: str, faults: list[Fault]
) -> None:
    election = without_namespace(world, namespace, *faults)

    await take_part(election)
    assert (world.one.is_leading, world.api.objects) == (False, {})
    assert election.problem.startswith(f"no Lease can be created in namespace {namespace} (")
    assert "DRA_NAMESPACE" in election.problem

    world.api.server.add_namespace(namespace)
    await take_part(election)
    assert (world.one.is_leading, election.problem) == (True, "")


async def test_a_renewal_is_one_request_and_still_notices_a_lease_that_was_taken_away(world: World) -> None:
    await world.one.turn()
    await world.one.turn()
    before = len(world.api.calls)
    await world.one.turn()
    assert [verb for verb, _, _ in world.api.calls[before:]] == ["replace"]

    world.api.edit(LEASE, {"spec": {"holderIdentity": "two"}})
    await world.one.turn()

    assert (world.one.is_leading, world.holder) == (False, "two")


async def test_a_leader_that_moves_steps_back_at_once_and_waits_for_the_lease_there(world: World) -> None:
    world.api.server.add_namespace("elsewhere")
    visitor = world.two
    visitor.election.move_to("elsewhere")
    await visitor.turn()
    assert not visitor.is_leading, "the leader of the former namespace needs time to step back"
    await visitor.turn()
    await world.one.turn()
    assert (visitor.is_leading, world.one.is_leading) == (True, True)

    visitor.election.move_to("system")
    assert not visitor.is_leading
    for _ in range(2):
        await visitor.turn()
    assert not visitor.is_leading

    await world.one.election.release()
    await visitor.turn()
    assert (visitor.is_leading, world.holder, visitor.leadership.namespace) == (True, "two", "system")
    assert not visitor.leadership.was_handed_over
