"""Machines for NodeClaims, from the launch to the end, over a server that may fail."""

import asyncio
import itertools
from collections.abc import Callable

import pytest

from dra_apiserver.client import Disturbance, nth_write, writes_to
from dra_kube.errors import ApiError, ConflictError, UnclearError
from dra_operating.loop import on_virtual_clock
from dra_operating.machines import (
    LEASES,
    NODE_CLAIMS,
    NODES,
    PODS,
    SLICES,
    TYPES,
    Machines,
)
from dra_operator.roles.kwok.fake_cloud import FakeProvider

CLAIM = f"{NODE_CLAIMS}/n"
NODE = f"{NODES}/n"
POD = f"{PODS}/p"
PODS_OF_NODE = "/api/v1/pods?limit=500&fieldSelector=spec.nodeName%3Dn"
ALL_TYPES = f"{TYPES}?limit=500"
UNPUBLISHED = "kwok.dra-scheduler.dev/unpublished"


def is_up(machines: Machines) -> bool:
    return len(machines.slices()) == 2


def is_gone(machines: Machines) -> bool:
    finalizers: list[str] = machines.get(CLAIM)["metadata"]["finalizers"]
    return finalizers == ["karpenter.sh/termination"]


def on_first_question(path: str, happens: Callable[[], None]) -> Disturbance:
    """Something happens just before the server answers a question for the first time."""
    left = [happens]

    def fault(method: str, asked: str) -> ApiError | None:
        if (method, asked) == ("GET", path) and left:
            left.pop()()
        return None

    return fault


def what_is_left(machines: Machines) -> list[str]:
    return [path for path in machines.server.objects if path.startswith((NODES, SLICES, LEASES))]


@on_virtual_clock
async def test_a_node_claim_gets_a_machine_and_says_so() -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: is_up(machines))

    claim, node = machines.get(CLAIM), machines.get(NODE)
    assert claim["status"]["providerID"] == node["spec"]["providerID"] == "kwok://n"
    assert claim["metadata"]["labels"].items() <= node["metadata"]["labels"].items()
    assert {one["key"] for one in node["spec"]["taints"]} == {"karpenter.sh/unregistered"}
    assert machines.slices() == [("n-gpu.example.com-0", 1, 2, 128), ("n-gpu.example.com-1", 1, 2, 2)]


@on_virtual_clock
async def test_labels_come_before_the_launch_and_the_launch_before_the_node() -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: is_up(machines))

    assert [one for one in machines.server.writes() if "lease" not in one[1]] == [
        ("patch", CLAIM),
        ("patch", f"{CLAIM}/status"),
        ("create", NODES),
        ("create", SLICES),
        ("create", SLICES),
    ]


@pytest.mark.parametrize("number", range(5))
@pytest.mark.parametrize(
    "error", [UnclearError("write", 500), ConflictError("write", 409), ApiError("write", 422)], ids=lambda one: one.code
)
@on_virtual_clock
async def test_a_write_that_is_refused_is_made_again(error: ApiError, number: int) -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    machines.server.before = nth_write(number, error)
    async with machines.role():
        await machines.until(lambda: is_up(machines))

    assert [generation for _, generation, _, _ in machines.slices()] == [1, 1]


@pytest.mark.parametrize("number", range(5))
@on_virtual_clock
async def test_an_answer_that_is_lost_leads_to_no_second_machine(number: int) -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    machines.server.after = nth_write(number, UnclearError("write", 0))
    async with machines.role():
        await machines.until(lambda: is_up(machines))

    assert machines.server.names(NODES) == ["n"]
    assert [generation for _, generation, _, _ in machines.slices()] == [1, 1]


@pytest.mark.parametrize("number", range(5))
@on_virtual_clock
async def test_a_role_that_was_killed_is_followed_by_one_that_goes_on(number: int) -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    reached: list[int] = []
    counter = itertools.count()

    def stop(method: str, _: str) -> ApiError | None:
        if method != "GET" and next(counter) >= number:
            reached.append(number)
            return UnclearError("write", 0)
        return None

    machines.server.before = stop
    async with machines.role():
        await machines.until(lambda: bool(reached))
    machines.server.before = lambda _method, _path: None
    async with machines.role():
        await machines.until(lambda: is_up(machines))

    assert machines.server.names(NODES) == ["n"]
    assert [generation for _, generation, _, _ in machines.slices()] == [1, 1]


@on_virtual_clock
async def test_a_machine_goes_when_its_pods_are_away_and_not_before() -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: is_up(machines))
        machines.server.delete(CLAIM)
        await machines.until(lambda: True)
        assert machines.get(NODE)
        machines.condition("n", "Drained")
        await machines.until(lambda: is_gone(machines))

    assert what_is_left(machines) == []


@pytest.mark.parametrize("number", range(5))
@pytest.mark.parametrize("is_applied", [True, False], ids=["applied", "refused"])
@on_virtual_clock
async def test_a_removal_is_finished_whatever_fails(number: int, *, is_applied: bool) -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: is_up(machines))
        fault = nth_write(number, UnclearError("write", 500))
        if is_applied:
            machines.server.after = fault
        else:
            machines.server.before = fault
        machines.end_claim()
        await machines.until(lambda: is_gone(machines))

    assert what_is_left(machines) == []


@on_virtual_clock
async def test_a_node_claim_that_was_never_launched_holds_nothing_up() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim(never="launch")
    async with machines.role():
        await machines.until(lambda: True)
        machines.server.delete(CLAIM)
        await machines.until(lambda: True)

    assert machines.server.writes() == []


@on_virtual_clock
async def test_a_node_claim_without_capacity_says_so_and_goes() -> None:
    machines = Machines()
    machines.instance_type(offerings=[{"zone": "a", "price": 1, "available": False}])
    machines.claim()
    async with machines.role():
        await machines.until(lambda: "deletionTimestamp" in machines.get(CLAIM)["metadata"])

    (condition,) = machines.get(CLAIM)["status"]["conditions"]
    assert (condition["type"], condition["status"], condition["reason"]) == (
        "Launched",
        "False",
        "InsufficientCapacity",
    )
    assert [one.reason for one in machines.notices.told] == ["InsufficientCapacity"]
    assert is_gone(machines)


@on_virtual_clock
async def test_a_node_that_was_taken_away_does_not_come_back() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    async with machines.role():
        await machines.until(machines.slices)
        machines.condition("n", "Registered")
        machines.server.delete(NODE)
        await machines.until(lambda: not machines.slices())

    assert what_is_left(machines) in ([], [f"{LEASES}/n"])


@on_virtual_clock
async def test_pods_go_with_a_node_that_somebody_deletes() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    machines.pod()
    async with machines.role():
        await machines.until(lambda: machines.get(POD).get("status", {}).get("phase") == "Running")
        machines.condition("n", "Registered")
        machines.server.delete(NODE)
        machines.server.delete(CLAIM)
        await machines.until(lambda: is_gone(machines))

    assert machines.server.names(PODS) == []


@on_virtual_clock
async def test_pods_stay_on_another_node_of_the_name() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    machines.server.put(NODE, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "spec": {}})
    machines.pod()
    async with machines.role():
        await machines.until(lambda: machines.notices.told)
        machines.server.delete(CLAIM)
        await machines.until(lambda: is_gone(machines))

    assert machines.server.names(PODS) == ["p"]


@on_virtual_clock
async def test_others_node_claims_nodes_and_pods_are_left_alone() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim("theirs", group="karpenter.kwok.sh")
    for name, provider in (("theirs", "kwok://theirs"), ("plain", "aws:///i-1"), ("orphan", "kwok://orphan")):
        body = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "spec": {"providerID": provider}}
        machines.server.put(f"{NODES}/{name}", body)
        machines.pod(f"on-{name}", node=name)
    async with machines.role():
        await machines.until(lambda: True)

    assert machines.server.writes() == []


@on_virtual_clock
async def test_a_node_that_comes_up_after_its_node_claim_has_gone_is_removed() -> None:
    machines = Machines()
    machines.instance_type(count=0)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: machines.get(NODE))
        late = machines.get(NODE)
        machines.end_claim()
        await machines.until(lambda: is_gone(machines))
        machines.server.edit(CLAIM, {"metadata": {"finalizers": []}})
        machines.server.delete(CLAIM)
        machines.server.put(NODE, late)
        await machines.until(lambda: not machines.get(NODE))


@on_virtual_clock
async def test_a_new_node_claim_of_an_old_name_is_launched_once_the_old_node_is_seen_to_go() -> None:
    machines = Machines()
    machines.instance_type(count=0)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: machines.get(NODE))
    machines.claim()
    async with machines.role(), asyncio.timeout(FakeProvider.list_seconds / 2):
        with machines.behind("Node"):
            await machines.until(lambda: not machines.get(NODE))
        await machines.until(lambda: machines.get(NODE))

    assert list(machines.get(NODE)["metadata"]["annotations"].values()) == [machines.get(CLAIM)["metadata"]["uid"]]


@on_virtual_clock
async def test_an_error_on_one_node_does_not_stop_the_others() -> None:
    machines = Machines()
    machines.instance_type()
    for name in ("bad", "good"):
        machines.claim(name)
    machines.server.before = lambda _, path: UnclearError("x", 500) if "/bad" in path else None
    async with machines.role():
        await machines.until(machines.slices)

    assert machines.server.names(NODES) == ["good"]


@on_virtual_clock
async def test_another_node_of_the_name_is_told_and_left_alone() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    machines.server.put(NODE, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "spec": {}})
    async with machines.role():
        await machines.until(lambda: machines.notices.told)

    assert machines.notices.told[0].reason == "NodeNameTaken"
    assert machines.get(NODE)["spec"] == {}


@on_virtual_clock
async def test_a_pod_runs_and_succeeds_after_its_time() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    machines.pod(runs_for="10ms")
    machines.pod("lasting")
    async with machines.role():
        await machines.until(lambda: machines.get(POD).get("status", {}).get("phase") == "Succeeded")
        await machines.until(lambda: machines.get(f"{PODS}/lasting").get("status", {}).get("phase") == "Running")


@pytest.mark.parametrize("error", [UnclearError("write", 500), ConflictError("write", 409)], ids=lambda one: one.code)
@on_virtual_clock
async def test_a_pod_that_is_deleted_goes_even_if_that_fails_once(error: ApiError) -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    machines.pod()
    machines.server.before = writes_to("DELETE .*/pods/", error)
    async with machines.role():
        await machines.until(lambda: machines.get(POD).get("status", {}).get("phase") == "Running")
        machines.server.edit(POD, {"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}})
        await machines.until(lambda: not machines.get(POD))


@on_virtual_clock
async def test_containers_with_devices_are_reported_as_stopped_before_their_pod_goes() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    machines.pod()
    machines.server.edit(POD, {"spec": {"resourceClaims": [{"name": "gpu", "resourceClaimName": "gpu"}]}})
    machines.server.edit(POD, {"metadata": {"finalizers": ["example.com/keep"]}})
    async with machines.role():
        await machines.until(lambda: machines.get(POD).get("status", {}).get("phase") == "Running")
        machines.server.edit(POD, {"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}})
        await machines.until(lambda: "running" not in machines.get(POD)["status"]["containerStatuses"][0]["state"])


@on_virtual_clock
async def test_a_deleted_pod_of_a_job_gets_the_final_phase_that_its_replacement_waits_for() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    machines.pod()
    machines.server.edit(POD, {"metadata": {"finalizers": ["batch.kubernetes.io/job-tracking"]}})
    async with machines.role():
        await machines.until(lambda: machines.get(POD).get("status", {}).get("phase") == "Running")
        machines.server.edit(POD, {"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}})
        await machines.until(lambda: machines.get(POD)["status"]["phase"] == "Failed")


@on_virtual_clock
async def test_a_changed_type_reaches_the_slices_that_are_there() -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: is_up(machines))
        machines.instance_type(count=3)
        await machines.until(lambda: len(machines.slices()) == 1)

    assert machines.slices() == [("n-gpu.example.com-0", 2, 1, 3)]


@on_virtual_clock
async def test_each_driver_of_a_machine_has_a_pool_of_its_own() -> None:
    machines = Machines()
    groups = [{"driver": one, "name": "device-{index}", "count": 2} for one in ("fpga.example.com", "nic.example.com")]
    machines.instance_type(devices={"groups": groups})
    machines.claim(unpublished="nic.example.com")
    async with machines.role():
        await machines.until(machines.slices)
        assert [name for name, _, _, _ in machines.slices()] == ["n-fpga.example.com-0"]
        machines.server.edit(CLAIM, {"metadata": {"annotations": {UNPUBLISHED: ""}}})
        await machines.until(lambda: len(machines.slices()) == 2)


@on_virtual_clock
async def test_a_machine_without_devices_publishes_nothing() -> None:
    machines = Machines()
    machines.instance_type(count=0)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: machines.server.names(NODES))

    assert machines.server.names(SLICES) == []


@on_virtual_clock
async def test_an_annotation_that_cannot_be_used_is_reported() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim(never="sleep")
    async with machines.role():
        await machines.until(machines.slices)

    assert [one.reason for one in machines.notices.told] == ["BadAnnotation"]


@on_virtual_clock
async def test_settings_hold_where_no_annotation_says_otherwise() -> None:
    machines = Machines(DRA_KWOK_REGISTRATION_SECONDS="3600", DRA_KWOK_POD_SECONDS="0.01")
    machines.instance_type()
    machines.claim("slow")
    machines.claim("n", registration_delay="0s")
    machines.pod()
    async with machines.role():
        await machines.until(lambda: machines.get(POD).get("status", {}).get("phase") == "Succeeded")

    assert machines.server.names(NODES) == ["n"]


@on_virtual_clock
async def test_a_replica_that_does_not_lead_writes_nothing_until_it_does() -> None:
    machines = Machines()
    machines.instance_type()
    async with machines.role():
        machines.leadership.step_back()
        machines.claim()
        await machines.until(lambda: True)
        assert machines.server.writes() == []
        machines.leadership.take()
        await machines.until(machines.slices)


@pytest.mark.parametrize("types", [(), ({"available": False},)], ids=["no type", "no offering"])
@on_virtual_clock
async def test_no_node_claim_is_refused_for_a_type_that_has_not_been_seen(types: tuple[dict[str, bool], ...]) -> None:
    machines = Machines()
    for offering in types:
        machines.instance_type(count=130, offerings=[{"zone": "a", "price": 1, **offering}])
    async with machines.role():
        with machines.behind("InstanceType"):
            machines.instance_type(count=130)
            machines.claim()
            await machines.until(lambda: ("get", ALL_TYPES) in machines.server.asked())
        await machines.until(lambda: is_up(machines))

    assert machines.notices.told == []


@on_virtual_clock
async def test_a_type_that_comes_while_the_server_is_asked_is_taken() -> None:
    machines = Machines()
    async with machines.role():
        machines.server.before = on_first_question(ALL_TYPES, lambda: machines.instance_type(count=130))
        machines.claim()
        await machines.until(lambda: is_up(machines))

    assert machines.notices.told == []


@on_virtual_clock
async def test_slices_stay_while_the_server_has_a_node_that_has_not_been_seen() -> None:
    machines = Machines()
    machines.instance_type(count=130)
    machines.claim()
    async with machines.role():
        await machines.until(lambda: is_up(machines))
    before = [machines.get(f"{SLICES}/{name}")["metadata"]["uid"] for name in machines.server.names(SLICES)]
    machines.server.calls.clear()
    with machines.behind("Node"):
        async with machines.role():
            await machines.until(lambda: ("get", NODE) in machines.server.asked())

    assert [machines.get(f"{SLICES}/{name}")["metadata"]["uid"] for name in machines.server.names(SLICES)] == before


@on_virtual_clock
async def test_a_machine_goes_with_the_pods_that_have_not_been_seen_yet() -> None:
    machines = Machines()
    machines.instance_type()
    machines.claim()
    async with machines.role():
        await machines.until(machines.slices)
        with machines.behind("Pod"):
            machines.pod()
            machines.end_claim()
            await machines.until(lambda: ("get", PODS_OF_NODE) in machines.server.asked())
            assert machines.get(NODE)
        await machines.until(lambda: is_gone(machines))

    assert machines.server.names(PODS) == []
