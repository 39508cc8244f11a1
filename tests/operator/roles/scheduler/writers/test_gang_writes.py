"""The BindRequests of gangs and promises."""

import asyncio

import pytest
from msgspec.structs import replace

from dra_apiserver.client import Fault, MemoryApi
from dra_binding.world import special
from dra_builders.values import pod
from dra_kube.api import Json
from dra_kube.errors import ApiError, UnclearError
from dra_operating.loop import running, settle
from dra_operating.objects import at
from dra_operator.api_resources import BIND_REQUESTS
from dra_operator.roles.scheduler.writers.bindrequests import BindRequestWriter
from dra_operator.roles.scheduler.writers.writer import Reports
from dra_operator.watch.cache import Cache
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.cycle.decisions import BindGroup
from dra_scheduling.model.crds.bindrequests import PREEMPT, BindPromise, BindRequest, GroupClaims, Victim, VolumeBinding
from dra_scheduling.model.metadata.revocations import POD_VERSION
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read_as, write
from dra_scheduling.wire.carried_fields import CARRIED_ANNOTATION, with_carried_decision
from dra_scheduling.wire.guarded_fields import GUARD, GUARDED_ANNOTATION

ALONE = Assignment(pod=pod("a"), node="n1")
PROMISED = replace(ALONE, promise=BindPromise(reason=PREEMPT, victims=(Victim("default", "v", "uid-v"),)))
GANG = tuple(Assignment(pod=pod(name), node="n1", gang=tuple("abc")) for name in "abc")
WITH_DEVICES = replace(ALONE, extended=special("gpu-0"), volumes=(VolumeBinding("data"),))
NOT_IN_KAI = frozenset(
    {"podUID", "promise", "gang", "groupClaims", "volumeBindings", "decision", "extendedResourceClaimAllocation"}
)


class Server(MemoryApi):
    """Takes its time for a creation, refuses some names, and prunes some fields."""

    refused = ""
    pruned: frozenset[str] = frozenset()

    async def request(self, method: str, path: str, body: Json | None = None, **headers: str) -> Json:
        if method == "POST" and body:
            await asyncio.sleep(0)
            if body["metadata"]["name"] == self.refused:
                raise ApiError("create", 403)
            for part in ("metadata", "spec"):
                body[part] = {name: value for name, value in body[part].items() if name not in self.pruned}
        return await super().request(method, path, body, **headers)


class World:
    def __init__(self) -> None:
        self.api, cache = Server(), Cache()
        self.results: asyncio.Queue[tuple[str, str]] = asyncio.Queue()
        self.refusals: list[str] = []
        reports = Reports(
            ended=lambda one, result: self.results.put_nowait((one.metadata.name, result.value)),
            refused=lambda _, message: self.refusals.append(message),
        )
        self.writer = BindRequestWriter(self.api, cache, reports, backoff_limit=3, may_write=lambda: True)
        for name in "abc":
            cache.put(at(pod(name), 1))

    async def write(self, *members: Assignment) -> dict[str, str]:
        self.writer.submit(BindGroup(members))
        async with running(self.writer.run()):
            await settle()
            return dict([await self.results.get() for _ in members])

    def requests(self) -> list[BindRequest]:
        return [read_as(BindRequest, one) for one in self.api.objects.values()]


@pytest.fixture
def world() -> World:
    return World()


async def test_the_members_of_a_gang_share_an_id_that_no_other_decision_has() -> None:
    worlds = World(), World()
    for one in worlds:
        assert await one.write(*GANG) == dict.fromkeys("abc", "Done")

    (first,), (second,) = ({request.spec.gang for request in one.requests()} for one in worlds)
    assert first is not None
    assert first.size == 3
    assert first != second


@pytest.mark.parametrize("refused", list("abc"))
async def test_no_request_of_a_gang_stays_if_one_is_refused(world: World, refused: str) -> None:
    world.api.refused = refused

    assert await world.write(*GANG) == dict.fromkeys("abc", "Dropped") | {refused: "Refused"}
    assert world.requests() == []


async def test_a_living_request_of_another_decision_stays_and_the_gang_does_not(world: World) -> None:
    await world.write(ALONE)

    assert await world.write(*GANG) == dict.fromkeys("abc", "Dropped")
    assert [one.spec.gang for one in world.requests()] == [None]


async def test_a_gang_that_may_be_complete_is_left_to_the_binder(world: World) -> None:
    world.api.faults += [
        Fault(verb="create", path="", error=UnclearError("create", 500), is_applied=True),
        Fault(verb="get", path="", error=ApiError("get", 401)),
        Fault(verb="get", path="", error=ApiError("get", 401)),
    ]

    world.writer.submit(BindGroup(GANG))
    async with running(world.writer.run()):
        results = [await world.results.get() for _ in GANG * 2]

    assert dict(results[:3]) == dict.fromkeys("abc", "Unsettled")
    assert dict(results[3:]) == dict.fromkeys("abc", "Done")
    assert len(world.requests()) == 3


@pytest.mark.parametrize(("pruned", "verb"), [(frozenset(), "replace"), (NOT_IN_KAI, "delete")])
async def test_a_promise_is_replaced_by_the_next_decision(world: World, pruned: frozenset[str], verb: str) -> None:
    world.api.pruned = pruned
    await world.write(PROMISED)
    assert [one.spec.promise for one in world.requests()] == [PROMISED.promise]

    await world.write(ALONE)

    assert [(one.spec.promise, *one.metadata.annotations) for one in world.requests()] == [(None, POD_VERSION)]
    assert verb in world.api.verbs()


@pytest.mark.parametrize(("written", "left"), [(PROMISED, 0), (ALONE, 1)])
async def test_a_withdrawal_follows_the_write_and_takes_only_a_promise(
    world: World, written: Assignment, left: int
) -> None:
    world.writer.submit(BindGroup((written,)))
    world.writer.withdraw(PROMISED)

    await world.write()

    assert len(world.requests()) == left


@pytest.mark.parametrize(
    ("field", "assignment"),
    [
        ("promise", PROMISED),
        ("gang", replace(ALONE, follows="b")),
        ("groupClaims", replace(ALONE, group_claims=GroupClaims("g", "uid-g", ("c",)))),
        ("volumeBindings", replace(ALONE, volumes=(VolumeBinding("data"),))),
        ("extendedResourceClaimAllocation", replace(WITH_DEVICES, volumes=())),
    ],
)
async def test_a_lost_field_is_named_and_its_request_deleted(world: World, field: str, assignment: Assignment) -> None:
    world.api.pruned = NOT_IN_KAI | {"annotations"}

    assert await world.write(assignment) == {"a": "Refused"}
    assert f"dropped spec.{field};" in world.refusals[0]
    assert world.requests() == []


@pytest.mark.parametrize("annotation", ["", "{}", "[", '{"promise": 3}'])
def test_a_request_that_lost_its_promise_keeps_the_claim_that_binders_refuse(annotation: str) -> None:
    sent: Json = write(bind_request(PROMISED))
    del sent["spec"]["promise"]
    sent["metadata"]["annotations"][GUARDED_ANNOTATION] = annotation

    assert [entry.name for entry in read_as(BindRequest, sent).spec.resource_claim_allocations] == [GUARD]


@pytest.mark.parametrize("assignment", [WITH_DEVICES, replace(WITH_DEVICES, promise=PROMISED.promise)])
async def test_devices_and_volumes_outlast_a_crd_that_prunes_them(world: World, assignment: Assignment) -> None:
    world.api.pruned = NOT_IN_KAI

    assert await world.write(assignment) == {"a": "Done"}
    assert [one.spec for one in world.requests()] == [replace(bind_request(assignment).spec, pod_uid="")]


@pytest.mark.parametrize(("pruned", "carrying"), [(frozenset(), "a"), (NOT_IN_KAI, "ab")])
async def test_nothing_is_repeated_once_the_crd_is_known_to_be_ours(
    world: World, pruned: frozenset[str], carrying: str
) -> None:
    world.api.pruned = pruned
    for name in "ab":
        await world.write(replace(WITH_DEVICES, pod=pod(name)))

    stored = [one["metadata"] for one in world.api.objects.values()]
    assert [one["name"] for one in stored if CARRIED_ANNOTATION in one.get("annotations", {})] == list(carrying)


@pytest.mark.parametrize("change", [{"decision": 1}, {"selectedNode": "n2"}])
def test_the_annotation_of_an_earlier_decision_is_ignored(change: Json) -> None:
    sent = with_carried_decision(write(bind_request(WITH_DEVICES)))
    sent["spec"] = write(bind_request(ALONE))["spec"] | change

    assert read_as(BindRequest, sent).spec.extended_resource_claim_allocation is None


@pytest.mark.parametrize("text", ["", "[]", '{"podName": 3}'])
def test_an_annotation_that_cannot_be_read_leaves_the_spec(text: str) -> None:
    sent = with_carried_decision(write(bind_request(WITH_DEVICES)))
    sent["metadata"]["annotations"][CARRIED_ANNOTATION] = text

    assert read_as(BindRequest, sent) == bind_request(WITH_DEVICES)


async def test_a_failed_request_that_names_another_pod_makes_way(world: World) -> None:
    bad = write(bind_request(ALONE)) | {"status": {"phase": "Failed"}}
    bad["spec"]["podName"] = "typo"
    world.api.put(BIND_REQUESTS.object_path(ALONE.pod.key), bad)

    assert await world.write(ALONE) == {"a": "Done"}
    # The CRD does not let podName change.
    assert world.api.verbs() == ["create", "delete", "create"]
