"""One step at a time of NodeClaims that are not being deleted."""

from collections.abc import Mapping

import pytest
from msgspec.structs import replace

from dra_builders.values import GPU_DRIVER, NIC_DRIVER, devices, node, pool, quantities, resource_slice
from dra_scheduling.basics.times import time_of
from dra_scheduling.instancetypes import Expanded, expand
from dra_scheduling.inventory.nominations import REQUESTED_DRIVERS
from dra_scheduling.inventory.replacements import UNFIT
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.instancetypes import Failure, InstanceDevices, InstanceType
from dra_scheduling.model.crds.nodeclaims import (
    NodeClaim,
    NodeClaimResources,
    NodeClaimSpec,
    NodeClaimStatus,
    NodeClassRef,
    NodeRequirement,
)
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import Node, NodeCondition, NodeStatus, Pod
from dra_scheduling.model.slices import Device
from dra_scheduling.nodeclaims import (
    ChangeNode,
    ChangeStatus,
    ChangeType,
    Deadlines,
    Delete,
    NodeClaimSituation,
    NodeSlices,
    Protect,
    Wait,
    gate_step,
    next_step,
)
from dra_scheduling.nodeclaims.conditions import DRIVERS_TAINT, UNREGISTERED_TAINT
from dra_scheduling.nodeclaims.current_wait import overdue_wait
from dra_scheduling.nodeclaims.unfit_mark import UnfitMark, unfit_mark
from dra_scheduling.waits import WaitKind
from dra_scheduling.wire import read_as

CREATED, LAUNCHED, REGISTERED = "2026-01-01T00:00:00Z", "2026-01-01T00:00:10Z", "2026-01-01T00:00:20Z"
NOW = "2026-01-01T00:01:00Z"
LATE = "2026-01-01T01:00:00Z"
OWNED = ObjectMeta(
    name="c1", uid="uid-c1", creation_timestamp=CREATED, labels={"zone": "a"}, finalizers=("karpenter.sh/termination",)
)
REGISTERED_ONLY = {"karpenter.sh/registered": "true"}
OPEN = {"karpenter.sh/initialized": "true", "karpenter.sh/registered": "true"}
STARTING = Taint(key="example.com/starting", effect="NoSchedule")
TYPE = read_as(
    InstanceType,
    {
        "metadata": {"name": "t"},
        "spec": {
            "offerings": [{"zone": "a", "price": 1}],
            "capacity": {"cpu": 4},
            "devices": {"groups": [{"driver": GPU_DRIVER, "name": "gpu-{index}", "count": 2}]},
        },
    },
)
PLAIN = devices(1)[0]


def condition(kind: str, status: str = "True", *, at: str = NOW, reason: str = "") -> Condition:
    return Condition(type=kind, status=status, reason=reason or kind, last_transition_time=at)


def claim(*conditions: Condition, drivers: str = "", spec: Mapping[str, object] | None = None) -> NodeClaim:
    """A NodeClaim whose machine was launched, with what else is known of it."""
    annotations = {REQUESTED_DRIVERS: drivers} if drivers else {}
    wanted = NodeClaimSpec(node_class_ref=NodeClassRef("dra-scheduler.dev", "InstanceType", "default"), requirements=())
    return NodeClaim(
        metadata=replace(OWNED, annotations=annotations),
        spec=replace(wanted, **(spec or {})),
        status=NodeClaimStatus(provider_id="p", conditions=(condition("Launched", at=LAUNCHED), *conditions)),
    )


def registered(
    *conditions: Condition, drivers: str = GPU_DRIVER, spec: Mapping[str, object] | None = None
) -> NodeClaim:
    return claim(condition("Registered", at=REGISTERED), *conditions, drivers=drivers, spec=spec)


def machine(
    *taints: Taint, ready: str = "True", ready_since: str = REGISTERED, labels: Mapping[str, str] = REGISTERED_ONLY
) -> Node:
    """The node n1 of a NodeClaim, registered unless labels say otherwise."""
    made = node("n1", taints=taints, labels=labels)
    owner = OwnerReference(kind="NodeClaim", name="c1", uid="uid-c1") if labels else None
    made = replace(made, metadata=replace(made.metadata, owner_references=(owner,) if owner else ()))
    kubelet = NodeCondition(type="Ready", status=ready, reason="KubeletSays", last_transition_time=ready_since)
    return replace(made, status=replace(made.status, conditions=(kubelet,)))


def offering(resource: str, amount: str) -> Node:
    made = machine()
    return replace(made, status=replace(made.status, allocatable=quantities({resource: amount})))


def published(*names: str, driver: str = GPU_DRIVER, of: int = 1, like: Device = PLAIN) -> NodeSlices:
    slices = NodeSlices()
    content = tuple(replace(like, name=name) for name in names)
    slices.apply(resource_slice(f"s-{driver}", content, driver=driver, pool=pool("n1", slices=of), node="n1"))
    return slices


def situation(
    of: NodeClaim,
    *nodes: Node,
    slices: NodeSlices | None = None,
    now: str = NOW,
    kind: InstanceType | None = None,
    gate: float = 900.0,
    pods: tuple[Pod, ...] = (),
) -> NodeClaimSituation:
    """All that a step depends on; `kind` is the type that was launched, where it is known."""
    expanded = expand(kind) if kind is not None else None
    return NodeClaimSituation(
        claim=of,
        nodes=nodes,
        slices=slices or NodeSlices(),
        now=now,
        instance_type=kind,
        expanded=expanded if isinstance(expanded, Expanded) else None,
        deadlines=Deadlines(gate=gate),
        pods=lambda: pods,
    )


def after_steps(at: NodeClaimSituation) -> NodeClaim:
    """The NodeClaim once its status says all that there is to say."""
    while isinstance(step := next_step(at), ChangeStatus):
        at = replace(at, claim=replace(at.claim, status=step.status))
    return at.claim


def said(step: object, kind: str = "Initialized") -> tuple[str, str]:
    """Status and reason that a step gives to a condition."""
    assert isinstance(step, ChangeStatus)
    return next((one.status, one.reason) for one in step.status.conditions if one.type == kind)


def told(step: object) -> list[str]:
    return [notice.reason for notice in getattr(step, "notices", ())]


def test_a_claim_that_somebody_made_by_hand_is_held_first() -> None:
    by_hand = replace(claim(), metadata=replace(OWNED, finalizers=()))

    assert next_step(situation(by_hand, machine())) == Protect()


def test_a_claim_waits_for_its_provider_no_longer_than_its_time() -> None:
    fresh = replace(claim(), status=NodeClaimStatus())

    assert next_step(situation(fresh)) == Wait(until="2026-01-01T00:05:00Z")
    late = next_step(situation(fresh, now="2026-01-01T00:05:00Z"))
    assert isinstance(late, ChangeStatus)
    assert (said(late, "Launched"), told(late)) == (("False", "LaunchTimeout"), ["LaunchTimeout"])
    assert next_step(situation(replace(fresh, status=late.status))) == Delete()


def test_a_claim_that_nobody_can_launch_says_what_is_wrong_with_it() -> None:
    wanted = tuple(NodeRequirement(key="zone", operator="In", values=(value,)) for value in "ab")
    fresh = replace(claim(spec={"requirements": wanted}), status=NodeClaimStatus())

    step = next_step(situation(fresh))

    assert said(step, "ValidationSucceeded") == ("False", "ValidationFailed")
    assert isinstance(step, ChangeStatus)
    assert step.status.conditions[0].message.startswith("spec.requirements[1]: contradicts")


def test_a_claim_that_could_not_be_launched_goes_at_once() -> None:
    failed = replace(claim(), status=NodeClaimStatus(conditions=(condition("Launched", "False"),)))

    assert told(next_step(situation(failed))) == ["LaunchFailed"]


def test_a_machine_without_a_node_is_told_and_then_given_up() -> None:
    step = next_step(situation(claim()))
    assert said(step, "Registered") == ("Unknown", "NodeNotFound")
    assert isinstance(step, ChangeStatus)
    told_already = replace(claim(), status=step.status)

    assert next_step(situation(told_already)) == Wait(until="2026-01-01T00:15:10Z")
    late = next_step(situation(told_already, now=LATE))
    assert told(late) == ["RegistrationTimeout"]
    assert said(late, "Registered") == said(late, "Ready") == ("False", "RegistrationTimeout")


def given_up() -> NodeClaim:
    return claim(condition("Registered", "False", reason="RegistrationTimeout"))


def resting(failures: int, until: str) -> InstanceType:
    """The type after machines of it have not become nodes."""
    return replace(TYPE, status=replace(TYPE.status, registration_failures=failures, registration_retry_after=until))


def test_a_machine_that_never_registers_is_counted_once_and_then_its_claim_goes() -> None:
    counted = next_step(situation(given_up(), kind=TYPE))
    assert isinstance(counted, ChangeType)
    assert (counted.failures, counted.retry_after) == (1, "2026-01-01T00:06:00Z")
    assert (counted.failure, told(counted)) == (Failure.REGISTRATION, ["RegistrationFailure"])

    after = next_step(situation(given_up(), now=LATE, kind=resting(1, counted.retry_after)))

    assert after == Delete()
    assert next_step(situation(given_up())) == Delete()


def test_a_failure_that_cannot_be_counted_keeps_no_claim_for_ever() -> None:
    assert next_step(situation(given_up(), now=LATE, kind=TYPE)) == Delete()


def test_a_node_that_comes_after_the_claim_was_given_up_changes_nothing() -> None:
    assert next_step(situation(given_up(), machine(labels={}))) == Delete()


def test_every_machine_in_a_row_that_never_registers_doubles_the_pause() -> None:
    step = next_step(situation(given_up(), kind=resting(2, time_of(600.0))))

    assert isinstance(step, ChangeType)
    assert (step.failures, step.retry_after) == (3, time_of(1_767_225_660 + 1200))


def test_a_node_that_registers_ends_the_row_of_those_that_did_not_whatever_its_devices_do() -> None:
    before, after = resting(1, "2026-01-01T00:05:19Z"), resting(1, "2026-01-01T00:05:20Z")

    ended = next_step(situation(registered(), machine(), kind=before))

    assert ended == ChangeType(name="t", failure=Failure.REGISTRATION, failures=0, retry_after="")
    assert not isinstance(next_step(situation(registered(), machine(), kind=after)), ChangeType)


def test_what_others_say_of_a_registration_is_no_failure() -> None:
    others = claim(condition("Registered", "False", reason="MultipleNodesFound"))

    assert not isinstance(next_step(situation(others, kind=TYPE)), ChangeType | Delete)


def test_two_nodes_of_one_machine_are_nobody() -> None:
    step = next_step(situation(claim(), machine(), replace(machine(), metadata=ObjectMeta(name="n2"))))

    assert said(step, "Registered") == ("Unknown", "MultipleNodesFound")


def test_a_node_is_registered_in_one_write() -> None:
    taint = Taint(key="example.com/mine", effect="NoSchedule")
    of = claim(spec={"taints": (taint,), "startup_taints": (STARTING,)})

    step = next_step(situation(of, machine(UNREGISTERED_TAINT, STARTING, labels={})))

    assert isinstance(step, ChangeNode)
    assert step.labels == {"zone": "a", "karpenter.sh/registered": "true"}
    assert step.owner is not None
    assert (step.added, step.removed) == ((taint,), (UNREGISTERED_TAINT,))


def test_a_startup_taint_that_somebody_took_off_stays_off() -> None:
    of = claim(spec={"startup_taints": (STARTING,)})
    half_done = replace(machine(), metadata=replace(machine().metadata, owner_references=()))

    step = next_step(situation(of, half_done))

    assert isinstance(step, ChangeNode)
    assert step.added == ()


@pytest.mark.parametrize(
    ("node", "spec", "expected"),
    [
        (machine(ready="Unknown"), {}, "NodeNotReady"),
        (replace(machine(), status=NodeStatus()), {}, "NodeNotReady"),
        (machine(STARTING), {"startup_taints": (STARTING,)}, "StartupTaintsExist"),
        (machine(STARTING), {}, "DRADriverPoolsNotPublished"),
        (
            machine(Taint(key="node.kubernetes.io/not-ready", effect="NoExecute")),
            {},
            "KnownEphemeralTaintsExist",
        ),
        (machine(Taint(key="readiness.k8s.io/net", effect="NoSchedule")), {}, "KnownEphemeralTaintsExist"),
        (machine(), {"resources": NodeClaimResources(quantities({"rdma/hca": "1"}))}, "ResourceNotRegistered"),
        (
            offering("rdma/hca", "0"),
            {"resources": NodeClaimResources(quantities({"rdma/hca": "1"}))},
            "ResourceNotRegistered",
        ),
        (machine(), {"resources": NodeClaimResources(quantities({"rdma/hca": "0"}))}, "DRADriverPoolsNotPublished"),
        (machine(STARTING, ready="False"), {"startup_taints": (STARTING,)}, "NodeNotReady"),
    ],
    ids=[
        "kubelet is silent",
        "kubelet never spoke",
        "a start-up taint",
        "a taint of somebody else",
        "not ready",
        "a readiness gate",
        "a device plugin is missing",
        "a device plugin has nothing",
        "none of a resource is needed",
        "the first that fails is told",
    ],
)
def test_the_first_check_that_fails_is_told(node: Node, spec: dict[str, object], expected: str) -> None:
    assert said(next_step(situation(registered(spec=spec), node))) == ("Unknown", expected)


def test_a_node_without_drivers_to_wait_for_is_opened() -> None:
    step = next_step(situation(registered(drivers=""), machine()))

    assert step == ChangeNode(name="n1", uid="uid-n1", labels={"karpenter.sh/initialized": "true"})


def test_where_nodes_do_not_wait_for_drivers_the_annotation_says_nothing() -> None:
    step = next_step(situation(registered(), machine(), gate=0))

    assert isinstance(step, ChangeNode)


def test_the_label_comes_before_the_condition() -> None:
    open_node = machine(labels=OPEN)
    slices = published("gpu-0", "gpu-1")

    assert isinstance(next_step(situation(registered(), machine(), slices=slices)), ChangeNode)
    step = next_step(situation(registered(), open_node, slices=slices, kind=TYPE))
    assert [said(step, kind)[0] for kind in ("Initialized", "Ready", "DevicesAsPromised")] == ["True"] * 3


def test_a_node_that_was_opened_stays_open_though_its_driver_restarts_before_that_is_said() -> None:
    step = next_step(situation(registered(), machine(labels=OPEN), now=LATE))

    assert said(step) == ("True", "Initialized")


def test_a_second_node_of_a_machine_takes_nothing_from_the_first() -> None:
    ready = registered(condition("Initialized"))

    assert (
        next_step(situation(ready, machine(labels=OPEN), replace(machine(), metadata=ObjectMeta(name="n2")))) == Wait()
    )


def test_the_drivers_own_taint_goes_when_they_have_published() -> None:
    taint = Taint(key=DRIVERS_TAINT, effect="NoSchedule")
    of = registered(spec={"startup_taints": (taint,)})

    assert said(next_step(situation(of, machine(taint)))) == ("Unknown", "DRADriverPoolsNotPublished")
    step = next_step(situation(of, machine(taint), slices=published("gpu-0")))
    assert isinstance(step, ChangeNode)
    assert step.removed == (taint,)


def test_a_driver_that_only_other_types_have_is_not_waited_for() -> None:
    of = registered(drivers=f"{GPU_DRIVER}, {NIC_DRIVER},")
    slices = published("gpu-0")

    assert said(next_step(situation(of, machine(), slices=slices)))[1] == "DRADriverPoolsNotPublished"
    assert isinstance(next_step(situation(of, machine(), slices=slices, kind=TYPE)), ChangeNode)


def test_pods_that_are_nominated_later_widen_the_gate() -> None:
    narrow, wide = registered(drivers=GPU_DRIVER), registered(drivers=f"{GPU_DRIVER},{NIC_DRIVER}")
    slices = published("gpu-0")

    assert isinstance(next_step(situation(narrow, machine(), slices=slices)), ChangeNode)
    assert said(next_step(situation(wide, machine(), slices=slices))) == ("Unknown", "DRADriverPoolsNotPublished")


def test_drivers_have_their_time_from_when_the_node_is_ready() -> None:
    of = registered(condition("Initialized", "Unknown", at=REGISTERED))
    step = next_step(situation(of, machine()))
    assert isinstance(step, ChangeStatus)
    shut = replace(of, status=step.status)
    assert next_step(situation(shut, machine())) == Wait(until="2026-01-01T00:15:20Z")

    late = next_step(situation(shut, machine(), now="2026-01-01T00:15:20Z"))

    assert said(late) == ("False", "DRADriverPoolsTimeout")
    assert said(late, "Ready") == ("False", "DRADriverPoolsTimeout")
    assert told(late) == ["DRADriverPoolsTimeout"]


def test_a_node_that_is_not_ready_costs_its_drivers_no_time() -> None:
    waiting = after_steps(situation(registered(), machine(ready="False"), now=REGISTERED))
    rebooted = machine(ready_since="2026-01-01T00:14:00Z")

    assert next_step(situation(waiting, machine(ready="False"))) == Wait(until="2026-01-01T00:15:20Z")
    back = situation(after_steps(situation(waiting, rebooted)), rebooted, now="2026-01-01T00:28:00Z")
    assert next_step(back) == Wait(until="2026-01-01T00:29:00Z")


def test_a_failure_is_counted_once_and_then_the_claim_goes() -> None:
    gone = registered(condition("Initialized", "False", reason="DRADriverPoolsTimeout"))
    counted = next_step(situation(gone, machine(), kind=TYPE))
    assert isinstance(counted, ChangeType)
    assert (counted.failures, counted.retry_after) == (1, "2026-01-01T00:06:00Z")
    status = replace(TYPE.status, device_failures=counted.failures, retry_after=counted.retry_after)

    step = next_step(situation(gone, machine(), now=LATE, kind=replace(TYPE, status=status)))

    assert step == Delete()


@pytest.mark.parametrize(("failures", "pause"), [(0, 300), (1, 600), (2, 1200), (6, 19200), (7, 21600), (99, 21600)])
def test_every_failure_in_a_row_doubles_the_pause(failures: int, pause: int) -> None:
    long_ago = time_of(pause / 2) if failures else ""
    status = replace(TYPE.status, device_failures=failures, retry_after=long_ago)
    gone = registered(condition("Initialized", "False"))

    step = next_step(situation(gone, machine(), now=NOW, kind=replace(TYPE, status=status)))

    assert isinstance(step, ChangeType)
    assert step.failures == failures + 1
    assert step.retry_after == time_of(1_767_225_660 + pause)


def test_a_node_with_its_devices_ends_a_row_of_failures() -> None:
    ready = registered(condition("Initialized"), condition("DevicesAsPromised"))
    opened = machine(labels=OPEN)
    before, after = (
        replace(TYPE, status=replace(TYPE.status, device_failures=1, retry_after=time))
        for time in ("2026-01-01T00:05:30Z", "2026-01-01T00:06:30Z")
    )

    assert next_step(situation(ready, opened, kind=before)) == ChangeType(
        name="t", failure=Failure.DEVICES, failures=0, retry_after=""
    )
    assert next_step(situation(ready, opened, kind=after)) == Wait()


@pytest.mark.parametrize(
    ("names", "reason"),
    [
        (("gpu-0",), "DevicesMissing"),
        (("gpu-0", "gpu-1", "gpu-2"), "DevicesUnexpected"),
        (("gpu-0", "other"), "DevicesMissing"),
    ],
    ids=["too few", "too many", "others"],
)
def test_devices_that_differ_from_the_promise_are_told(names: tuple[str, ...], reason: str) -> None:
    opened = machine(labels=OPEN)

    step = next_step(situation(registered(), opened, slices=published(*names), kind=TYPE))

    assert said(step, "DevicesAsPromised") == ("False", reason)
    assert said(step) == ("True", "Initialized")
    assert told(step) == ["Initialized", reason]


@pytest.mark.parametrize(
    ("ready", "expected"),
    [(("b", "a"), "DevicesAsPromised"), (("a",), "DevicesDiffer"), ((), "DevicesDiffer")],
    ids=["in another order", "other ones", "none"],
)
def test_devices_that_pods_wait_for_otherwise_than_promised_are_told(ready: tuple[str, ...], expected: str) -> None:
    (group,) = TYPE.spec.devices.groups
    waited = replace(group, binding_conditions=("a", "b"), binding_failure_conditions=("c",))
    kind = replace(TYPE, spec=replace(TYPE.spec, devices=InstanceDevices(groups=(waited,))))
    like = replace(PLAIN, binding_conditions=ready, binding_failure_conditions=("c",) if ready else ())
    slices = published("gpu-0", "gpu-1", like=like)

    step = next_step(situation(registered(), machine(labels=OPEN), slices=slices, kind=kind))

    assert said(step, "DevicesAsPromised")[1] == expected


def test_devices_that_come_later_make_good() -> None:
    lacking = registered(condition("Initialized"), condition("DevicesAsPromised", "False", reason="DevicesMissing"))
    opened = machine(labels=OPEN)
    status = replace(TYPE.status, device_failures=1, retry_after=LATE)
    kind = replace(TYPE, status=status)

    assert next_step(situation(lacking, opened, slices=published("gpu-0"), kind=kind)) == Wait()
    for names, reason in (
        (("gpu-0", "gpu-1"), "DevicesAsPromised"),
        (("gpu-0", "gpu-1", "whole"), "DevicesUnexpected"),
    ):
        taken_back = next_step(situation(lacking, opened, slices=published(*names), kind=kind))
        assert taken_back == ChangeType(name="t", failure=Failure.DEVICES, failures=0, retry_after="")
        step = next_step(situation(lacking, opened, slices=published(*names), kind=TYPE))
        assert said(step, "DevicesAsPromised")[1] == reason


def test_a_driver_that_restarts_changes_nothing() -> None:
    ready = registered(condition("Initialized"), condition("DevicesAsPromised"))
    opened = machine(labels=OPEN)

    assert next_step(situation(ready, opened, slices=NodeSlices(), kind=TYPE)) == Wait()


def test_a_claim_whose_node_has_gone_goes() -> None:
    ready = registered(condition("Initialized"))

    step = next_step(situation(replace(ready, status=replace(ready.status, node_name="n1"))))

    assert isinstance(step, Delete)


def test_a_node_that_was_deleted_and_came_back_begins_anew() -> None:
    ready = registered(condition("Initialized"), condition("DevicesAsPromised"))
    back = next_step(situation(ready, machine(UNREGISTERED_TAINT, labels={})))

    assert isinstance(back, ChangeNode)
    assert back.removed == (UNREGISTERED_TAINT,)
    waiting = after_steps(situation(ready, machine(), now=LATE))
    assert next_step(situation(waiting, machine(), now=LATE)) == Wait(until="2026-01-01T01:15:00Z")
    assert isinstance(next_step(situation(ready, machine(), slices=published("gpu-0"))), ChangeNode)


def test_of_foreign_claims_only_the_drivers_taint_is_taken_off() -> None:
    taint = Taint(key=DRIVERS_TAINT, effect="NoSchedule")

    assert gate_step(situation(registered(), machine())) == Wait()
    assert gate_step(situation(registered(), machine(taint))) == Wait(until="2026-01-01T00:15:20Z")
    assert told(gate_step(situation(registered(), machine(taint), now=LATE))) == ["DRADriverPoolsTimeout"]
    step = gate_step(situation(registered(), machine(taint), slices=published("gpu-0"), now=LATE))
    assert step == ChangeNode(name="n1", uid="uid-n1", removed=(taint,))


def test_what_the_cloud_says_of_a_node_is_kept_and_a_mismatch_is_reported_while_it_lasts() -> None:
    zone, kind = "topology.kubernetes.io/zone", "node.kubernetes.io/instance-type"
    promised = {zone: "a", kind: "t"}
    of = replace(registered(), metadata=replace(OWNED, labels=promised))

    first = next_step(situation(of, machine(labels={})))
    assert (first.labels, first.default_labels) == (REGISTERED_ONLY, promised)

    elsewhere = machine(labels={**REGISTERED_ONLY, zone: "b", kind: "t"})
    shown = next_step(situation(of, elsewhere))
    assert (said(shown, "LabelsAsPromised"), told(shown)) == (("False", "LabelsDiffer"), ["LabelsDiffer"])
    assert f"node n1 has {zone}=b instead of a:" in shown.notices[0].message

    reported = replace(of, status=shown.status)
    assert isinstance(next_step(situation(reported, elsewhere)), ChangeNode)
    assert next_step(situation(reported, machine(labels=REGISTERED_ONLY | promised))) == ChangeStatus(status=of.status)


def test_a_node_waits_until_cluster_api_has_taken_its_taint_off() -> None:
    taint = Taint(key="node.cluster.x-k8s.io/uninitialized", effect="NoSchedule")

    step = next_step(situation(registered(drivers=""), machine(taint)))

    assert said(step) == (
        "Unknown",
        "KnownEphemeralTaintsExist",
    )


def test_a_node_that_has_registered_with_its_own_taints_gets_none_back() -> None:
    of = claim(spec={"taints": (Taint(key="example.com/mine", effect="NoSchedule"),), "startup_taints": (STARTING,)})

    kept, synced = (
        next_step(situation(of, machine(UNREGISTERED_TAINT, labels={"karpenter.sh/do-not-sync-taints": value})))
        for value in ("true", "false")
    )

    assert (kept.added, kept.removed) == ((), (UNREGISTERED_TAINT,))
    assert STARTING in synced.added


TAINTED = {"startup_taints": (STARTING,)}
ASKS_PLUGIN = {"resources": NodeClaimResources(quantities({"example.com/gpu": "8"}))}
UNINITIALIZED = Taint(key="node.cloudprovider.kubernetes.io/uninitialized", effect="NoSchedule")
TWIN = replace(machine(), metadata=ObjectMeta(name="n2"))


@pytest.mark.parametrize("gate", [0.0, 900.0])
@pytest.mark.parametrize(
    ("nodes", "spec", "reason", "cause", "failure"),
    [
        ((machine(ready="Unknown"),), {}, "NodeReadyTimeout", "Ready=Unknown", Failure.REGISTRATION),
        ((machine(UNINITIALIZED),), {}, "NodeReadyTimeout", UNINITIALIZED.key, Failure.REGISTRATION),
        ((machine(), TWIN), {}, "NodeReadyTimeout", "nodes n1, n2 have", Failure.REGISTRATION),
        ((machine(STARTING),), TAINTED, "StartupTaintTimeout", STARTING.key, Failure.REGISTRATION),
        ((machine(),), ASKS_PLUGIN, "ResourceTimeout", "example.com/gpu", Failure.DEVICES),
    ],
)
def test_every_wait_of_a_node_ends_with_its_cause_and_a_back_off(nodes, spec, reason, cause, failure, gate) -> None:
    at = situation(registered(spec=spec), *nodes, now=REGISTERED, kind=TYPE, gate=gate)
    at = replace(at, claim=after_steps(at), now="2026-01-01T00:15:19Z")
    assert next_step(at) == Wait(until="2026-01-01T00:15:20Z")
    at = replace(at, now="2026-01-01T00:15:20Z")

    late = next_step(at)

    (notice,) = late.notices
    assert (said(late), notice.reason, notice.is_for_pods) == (("False", reason), reason, True)
    assert cause in notice.message
    at = replace(at, claim=after_steps(at))
    assert (next_step(at).failure, next_step(at).failures) == (failure, 1)
    assert next_step(replace(at, instance_type=None)) == Delete()


def test_a_node_that_reboots_again_and_again_is_given_up() -> None:
    waiting = after_steps(situation(registered(), machine(), now=REGISTERED))
    at = situation(waiting, machine(ready_since="2026-01-01T00:44:00Z"), now="2026-01-01T00:45:00Z")

    assert next_step(at) == Wait(until="2026-01-01T00:45:20Z")
    assert Deadlines().setup == WaitKind.KARPENTERS_NODE.seconds
    assert said(next_step(replace(at, now="2026-01-01T00:45:20Z")))[0] == "False"


def test_a_node_ends_the_row_of_failed_ones_only_without_its_startup_taint() -> None:
    kind, of = resting(1, "2026-01-01T00:05:19Z"), registered(spec=TAINTED)

    assert not isinstance(next_step(situation(of, machine(STARTING), kind=kind)), ChangeType)
    assert next_step(situation(of, machine(), kind=kind)).failures == 0


def pod_of(owner: str = "", phase: str = "Running", limits: Mapping[str, str] | None = None, **meta: object) -> Pod:
    api = "batch/v1" if owner == "Job" else "apps/v1"
    owners = [{"apiVersion": api, "kind": owner, "name": "o", "uid": "o", "controller": True}] if owner else []
    spec = {"nodeName": "n1", "containers": [{"name": "c", "resources": {"limits": limits or {}}}]}
    metadata = {"name": "p", "namespace": "a", "ownerReferences": owners, **meta}
    return read_as(Pod, {"metadata": metadata, "spec": spec, "status": {"phase": phase}})


@pytest.mark.parametrize(
    ("pod", "status"),
    [
        (pod_of(), "Unknown"),
        (pod_of("Job"), "Unknown"),
        (pod_of("ReplicaSet", limits={"example.com/gpu": "1"}), "Unknown"),
        (pod_of("ReplicaSet", annotations={"karpenter.sh/do-not-disrupt": "true"}), "Unknown"),
        (pod_of("ReplicaSet"), "False"),
        (pod_of("DaemonSet", limits={"example.com/gpu": "1"}), "False"),
        (pod_of("Job", "Pending"), "False"),
        (pod_of("Job", "Succeeded"), "False"),
        (pod_of("Job", deletionTimestamp=NOW), "False"),
    ],
)
def test_a_node_long_past_its_deadline_is_kept_only_for_work_that_would_be_lost(pod: Pod, status: str) -> None:
    step = next_step(situation(registered(spec=TAINTED), machine(STARTING), now=LATE, kind=TYPE, pods=(pod,)))

    assert (said(step), told(step)) == ((status, "StartupTaintTimeout"), ["StartupTaintTimeout"])


def test_a_node_that_is_kept_for_a_job_counts_once_and_goes_after_it_or_is_set_up_after_all() -> None:
    at = situation(registered(spec=TAINTED), machine(STARTING), now="2026-01-01T00:16:00Z", kind=TYPE, pods=(pod_of(),))
    counted = next_step(at)
    kind = resting(counted.failures, counted.retry_after)
    at = replace(at, claim=after_steps(replace(at, instance_type=kind)))

    assert next_step(at) == Wait(until="2026-01-01T00:17:00Z")
    assert isinstance(next_step(replace(at, pods=tuple)), Delete)
    at = replace(at, nodes=(machine(labels=OPEN),), now=LATE, instance_type=kind)
    assert next_step(replace(at, claim=after_steps(at))).failures == 0


def test_a_job_that_starts_as_its_node_is_given_up_keeps_it() -> None:
    gone = registered(condition("Initialized", "False", reason="DRADriverPoolsTimeout"))

    assert said(next_step(situation(gone, machine(), pods=(pod_of(),))))[0] == "Unknown"


def with_plugin(amount: str) -> Node:
    return replace(offering("example.com/gpu", amount), metadata=machine(labels=OPEN).metadata)


def marked(of: NodeClaim, fault: str, since: str = NOW, seen: str = "2026-01-01T00:15:00Z", **flags: bool) -> NodeClaim:
    mark = UnfitMark(since=since, pod_uid="uid-p", message="it does not", fault=fault, seen=seen, **flags)
    return replace(of, metadata=replace(of.metadata, annotations={**of.metadata.annotations, UNFIT: mark.text}))


def test_an_empty_node_with_too_few_devices_for_its_pod_is_given_up() -> None:
    of = marked(registered(condition("Initialized"), drivers="", spec=ASKS_PLUGIN), "devices")
    at = replace(situation(of, with_plugin("7")), is_needed=lambda: True)
    assert next_step(at) == Wait(until="2026-01-01T00:16:00Z")
    at = replace(at, now="2026-01-01T00:16:00Z")

    assert next_step(replace(at, instance_type=TYPE)).failure is Failure.DEVICES
    (notice,) = next_step(at).notices
    assert (notice.reason, notice.pod_uid) == ("DevicesMissingTimeout", "uid-p")
    assert 'it does not; node n1 offers 7 of 8 "example.com/gpu"' in notice.message
    assert next_step(replace(at, is_needed=bool)) == Wait()
    assert next_step(replace(at, pods=lambda: (pod_of("ReplicaSet"),))) == Wait()


def test_a_device_that_is_lost_while_its_pod_still_waits_is_missing_from_then_on() -> None:
    of = registered(condition("Initialized"), condition("DevicesAsPromised"))
    at = situation(of, machine(labels=OPEN), slices=published("gpu-0"), kind=TYPE, now=LATE)
    assert next_step(at) == Wait()

    at = replace(at, is_needed=lambda: True, instance_type=None)
    at = replace(at, claim=after_steps(at))

    assert at.claim.condition("DevicesAsPromised").reason == "DevicesMissing"
    assert next_step(replace(at, claim=marked(at.claim, "devices", LATE))) == Wait(until="2026-01-01T01:15:00Z")


def test_a_node_that_refuses_its_pod_for_another_reason_backs_its_type_off_for_all_pods() -> None:
    of = marked(registered(condition("Initialized"), drivers=""), "node")
    at = replace(situation(of, machine(labels=OPEN), now="2026-01-01T00:16:00Z"), is_needed=lambda: True)

    assert next_step(replace(at, instance_type=TYPE)).failure is Failure.REGISTRATION
    assert told(next_step(at)) == ["UnfitNodeTimeout"]


def test_a_mark_that_no_scheduler_renews_costs_neither_the_node_nor_its_type() -> None:
    of = marked(registered(condition("Initialized"), drivers=""), "node", seen="2026-01-01T00:14:00Z")
    at = replace(situation(of, machine(labels=OPEN), now="2026-01-01T00:16:00Z"), is_needed=lambda: True)

    assert next_step(at) == next_step(replace(at, instance_type=TYPE)) == Wait()


@pytest.mark.parametrize(
    ("flag", "flags"),
    [
        ("", {}),
        ('"isOverdue":true,', {"is_overdue": True}),
        ('"isKept":true,', {"is_kept": True}),
        ('"fillsLimits":true,', {"fills_limits": True}),
    ],
)
def test_the_kind_of_a_mark_is_stored_as_a_flag(flag: str, flags: dict[str, bool]) -> None:
    of = marked(claim(), "node", seen=NOW, **flags)

    assert f'"fault":"node",{flag}"seen":' in of.metadata.annotations[UNFIT]
    assert unfit_mark(of).text == of.metadata.annotations[UNFIT]


def test_an_unfit_node_that_is_kept_is_only_counted() -> None:
    of = marked(registered(condition("Initialized"), drivers=""), "node", is_kept=True)
    at = replace(situation(of, machine(labels=OPEN), now="2026-01-01T00:16:00Z"), is_needed=lambda: True)

    assert next_step(replace(at, instance_type=TYPE)).failure is Failure.REGISTRATION
    assert next_step(at) == Wait()


def test_a_node_that_refuses_its_pod_survives_a_reboot_however_short_the_gate() -> None:
    of = marked(registered(condition("Initialized"), drivers=""), "node")
    at = situation(of, machine(labels=OPEN, ready="Unknown"))

    assert next_step(replace(at, is_needed=lambda: True, deadlines=Deadlines(gate=6))).until == "2026-01-01T00:16:00Z"


def test_a_node_ends_no_back_off_while_it_is_empty_and_its_pod_waits() -> None:
    of = registered(condition("Initialized"), condition("DevicesAsPromised"))
    kind = replace(TYPE, status=replace(TYPE.status, device_failures=1, retry_after="2026-01-01T00:05:30Z"))
    at = replace(
        situation(of, machine(labels=OPEN), slices=published("gpu-0", "gpu-1"), kind=kind), is_needed=lambda: True
    )

    assert next_step(at) == Wait()
    assert next_step(replace(at, pods=lambda: (pod_of(),))).failures == 0


def test_a_device_plugin_that_offers_all_ends_a_row_of_failures() -> None:
    of = registered(condition("Initialized"), drivers="", spec=ASKS_PLUGIN)
    kind = replace(TYPE, status=replace(TYPE.status, device_failures=1, retry_after="2026-01-01T00:05:30Z"))

    assert next_step(situation(of, with_plugin("8"), kind=kind)).failures == 0
    assert next_step(situation(of, with_plugin("7"), kind=kind)) == Wait()


DELETED = replace(OWNED, deletion_timestamp=NOW)


@pytest.mark.parametrize(
    ("of", "nodes", "awaited"),
    [
        (replace(claim(), status=NodeClaimStatus()), (), "Launch"),
        (claim(), (), "Registration"),
        (registered(spec=TAINTED), (machine(STARTING),), "StartupTaint"),
        (registered(drivers=""), (machine(),), "InitializedCondition"),
        (registered(condition("Initialized")), (machine(ready="False"),), None),
        (replace(registered(), metadata=DELETED), (machine(),), None),
        (replace(registered(condition("Drained")), metadata=DELETED), (machine(),), "MachineDeletion"),
    ],
)
def test_a_wait_that_nobody_has_ended_is_overdue(of: NodeClaim, nodes: tuple[Node, ...], awaited: str | None) -> None:
    found = overdue_wait(situation(of, *nodes, now="2026-01-01T02:00:00Z"))

    assert (found and found.awaited) == awaited
    assert overdue_wait(situation(of, *nodes, now="2026-01-01T00:05:30Z")) is None
