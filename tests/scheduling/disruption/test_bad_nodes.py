"""Nodes that are dead or on which pods have failed: when they go, and whether others go for their room."""

import pytest
from msgspec.structs import replace

from dra_builders.groups import pod_group, topology
from dra_cases.fleet import DRIVER, NOW, Fleet
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster.failed_nodes import note_refused_binding
from dra_scheduling.cluster.pod_placement import NodeHints, decide_pod
from dra_scheduling.cycle.events import DisruptionWrites
from dra_scheduling.cycle.nodes.disrupt import MOST_NODES, Disruptor
from dra_scheduling.cycle.reporter import SILENT
from dra_scheduling.cycle.timers import NO_DEADLINES
from dra_scheduling.disruption import (
    AbandonDecision,
    Close,
    DisruptionView,
    Remove,
    Reopen,
    WhatIfOptions,
    next_decision,
)
from dra_scheduling.disruption.unfit_removal import removal_steps
from dra_scheduling.inventory.nominations import NOMINATED_PODS
from dra_scheduling.inventory.replacements import DISRUPTION, UNFIT
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.instancetypes import InstanceTypeStatus
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod, PodCondition
from dra_scheduling.nodeclaims.decision_annotations import OF_NO_USE, DecisionRecord, annotated
from dra_scheduling.nodeclaims.unfit_mark import unfit_mark

ONE_AT_A_TIME = {"budgets": [{"nodes": "1"}]}
FAILED_AT = seconds_of(NOW) - 7200


def going(fleet: Fleet) -> list[str]:
    fleet.cluster.clock.now = seconds_of(NOW)
    decision = next_decision(DisruptionView(fleet.cluster), WhatIfOptions(now=NOW))
    return sorted(claim.status.node_name for claim in decision.claims) if decision else []


def add_dead_node(fleet: Fleet, name: str, seconds: float = 900) -> None:
    fleet.node(name, ready="Unknown")
    node = fleet.cluster.nodes[name].node
    ready = replace(node.ready, last_transition_time=time_of(seconds_of(NOW) - seconds))
    fleet.cluster.apply(replace(node, status=replace(node.status, conditions=(ready,))))


@pytest.mark.parametrize(("seconds", "gone"), [(899, []), (900, ["a"])])
def test_a_dead_node_goes_though_it_uses_up_the_budget_itself(seconds: int, gone: list[str]) -> None:
    fleet = Fleet(disruption=ONE_AT_A_TIME)
    add_dead_node(fleet, "a", seconds)
    fleet.pod("stuck", "a")
    stuck = fleet.cluster.pod(ObjectKey("default", "stuck"))
    fleet.cluster.apply(replace(stuck, metadata=replace(stuck.metadata, deletion_timestamp=time_of(FAILED_AT))))
    fleet.node("sound")

    assert going(fleet) == gone


def test_dead_nodes_go_in_turns() -> None:
    fleet = Fleet(disruption=ONE_AT_A_TIME)
    add_dead_node(fleet, "a")
    add_dead_node(fleet, "b")
    assert going(fleet) == ["a"]

    fleet.node("going", notes={"dra-scheduler.dev/disruption": "{}"})
    assert going(fleet) == []


@pytest.mark.parametrize(
    ("disruption", "has_pod"),
    [({"budgets": [{"nodes": "0"}]}, False), (ONE_AT_A_TIME, True)],
    ids=["shut budget", "a pod that tolerates it"],
)
def test_a_dead_node_stays_for_what_keeps_any_other(disruption: dict, *, has_pod: bool) -> None:
    fleet = Fleet(disruption=disruption)
    add_dead_node(fleet, "a")
    if has_pod:
        fleet.pod("one", "a")

    assert going(fleet) == []


def cordon(fleet: Fleet, name: str) -> None:
    node = fleet.cluster.nodes[name].node
    fleet.cluster.apply(replace(node, spec=replace(node.spec, unschedulable=True)))


@pytest.mark.parametrize(("after", "gone"), [("Never", ["a"]), ("48h", ["a"]), ("1m", ["a", "b"])])
def test_a_dead_node_waits_for_its_pools_time_only_if_it_is_cordoned(after: str, gone: list[str]) -> None:
    fleet = Fleet(disruption={"consolidateAfter": after})
    add_dead_node(fleet, "a")
    add_dead_node(fleet, "b")
    cordon(fleet, "b")

    assert going(fleet) == gone


def new_node(after: str, age: float, *taints: dict) -> Fleet:
    """Return a fleet whose only node was made for a pod that still waits."""
    fleet = Fleet(disruption={"consolidateAfter": after})
    born = time_of(seconds_of(NOW) - age)
    fleet.node("a", born=born, taints=list(taints), notes={NOMINATED_PODS: '["default/one/uid-one"]'})
    fleet.pod("one", gpus=1)
    return fleet


BROKEN = {"key": "example.com/broken", "effect": "NoSchedule"}
ZONE, TYPE, RACK = "topology.kubernetes.io/zone", "node.kubernetes.io/instance-type", "example.com/rack"


def relabel(fleet: Fleet, name: str, labels: dict[str, str]) -> None:
    node = fleet.cluster.nodes[name].node
    fleet.cluster.apply(replace(node, metadata=replace(node.metadata, labels={**node.metadata.labels, **labels})))


def marks(fleet: Fleet, *, removes_nodes: bool = True, after: float = 0) -> dict[str, str | None]:
    """Write the marks that are due; return by node who is at fault."""
    disruptor = Disruptor(fleet.cluster, 10.0, deadlines=NO_DEADLINES, reporter=SILENT, removes_nodes=removes_nodes)
    steps = disruptor.steps(seconds_of(NOW) + after, is_quiet=False)
    for step in steps:
        notes = {**step.claim.metadata.annotations, UNFIT: step.mark.text if step.mark else ""}
        fleet.cluster.apply(replace(step.claim, metadata=replace(step.claim.metadata, annotations=notes)))
    return {step.claim.status.node_name: step.mark and step.mark.fault for step in steps}


def lose_slices(fleet: Fleet, name: str, kind: str = "gpu-1") -> None:
    for piece in fleet.expanded[kind].slices_for_node(name, node_uid=f"uid-{name}"):
        fleet.cluster.remove(type(piece), ObjectKey("", piece.metadata.name))


@pytest.mark.parametrize("removes_nodes", [True, False])
def test_a_tainted_new_node_is_marked_once_and_left_to_the_role_that_counts_failures(*, removes_nodes: bool) -> None:
    fleet = new_node("1m", 1000, BROKEN)

    assert marks(fleet, removes_nodes=removes_nodes) == {"a": "node"}
    assert (marks(fleet), going(fleet)) == ({}, [])


def give_up(fleet: Fleet, node: str) -> None:
    claim = fleet.claim_of(node)
    record = DecisionRecord(reason=OF_NO_USE, message="it is broken", since=NOW, node_claims=(claim.name,))
    fleet.cluster.apply(annotated(claim, {DISRUPTION: record.text}))


@pytest.mark.parametrize("removes_nodes", [True, False])
@pytest.mark.parametrize(
    ("is_closed", "pod", "expected"),
    [(False, "", [Close]), (True, "", [Remove]), (True, "being bound", []), (True, "bound", [Reopen, AbandonDecision])],
)
def test_a_node_that_was_given_up_is_closed_and_goes_only_if_no_pod_has_come(
    pod: str, expected: list[type], *, is_closed: bool, removes_nodes: bool
) -> None:
    fleet = Fleet()
    fleet.node("a", taints=[{"key": "karpenter.sh/disrupted", "effect": "NoSchedule"}] * is_closed)
    give_up(fleet, "a")
    if pod:
        fleet.pod("late", "a" if pod == "bound" else "", spec={"tolerations": [{"operator": "Exists"}]})
    if pod == "being bound":
        late = fleet.cluster.pod(ObjectKey("default", "late"))
        place, _ = decide_pod(fleet.cluster, late, SearchBudget(), NodeHints())
        fleet.cluster.placements.assume(place)
    disruptor = Disruptor(fleet.cluster, 10.0, deadlines=NO_DEADLINES, reporter=SILENT, removes_nodes=removes_nodes)

    disruptor.steps(seconds_of(NOW), is_quiet=False)
    disruptor.written(frozenset())

    assert list(map(type, disruptor.steps(seconds_of(NOW) + 1, is_quiet=False))) == expected


@pytest.mark.parametrize("removes_nodes", [True, False])
def test_a_node_that_was_given_up_stays_while_it_is_in_another_shard_than_its_nodeclaim(*, removes_nodes: bool) -> None:
    fleet = Fleet()
    fleet.node("a")
    give_up(fleet, "a")
    fleet.cluster.remove(Node, ObjectKey("", "a"))
    disruptor = Disruptor(fleet.cluster, 10.0, deadlines=NO_DEADLINES, reporter=SILENT, removes_nodes=removes_nodes)

    assert disruptor.steps(seconds_of(NOW), is_quiet=False) == ()


@pytest.mark.parametrize(("said", "expected"), [("Ready", [Reopen]), ("DisruptionReason", []), ("Rebooting", [])])
def test_a_node_that_stays_keeps_the_taint_that_karpenter_has_set(said: str, expected: list[type]) -> None:
    fleet = Fleet()
    fleet.node("a", group="karpenter.test", taints=[{"key": "karpenter.sh/disrupted", "effect": "NoSchedule"}])
    claim = fleet.claim_of("a")
    conditions = (*claim.status.conditions, Condition(type=said, status="True"))
    fleet.cluster.apply(replace(claim, status=replace(claim.status, conditions=conditions)))
    give_up(fleet, "a")
    fleet.pod("late", "a")

    steps = removal_steps(DisruptionView(fleet.cluster), seconds_of(NOW))

    assert list(map(type, steps)) == [*expected, AbandonDecision]


def test_a_node_in_another_zone_than_promised_is_marked_only_for_a_pod_that_minds() -> None:
    fleet = new_node("1m", 10)
    relabel(fleet, "a", {ZONE: "zone-b"})
    assert marks(fleet) == {}

    fleet.cluster.remove(Pod, ObjectKey("default", "one"))
    fleet.pod("one", gpus=1, spec={"nodeSelector": {ZONE: "zone-a"}})
    assert marks(fleet) == {"a": "node"}


def test_a_pod_that_the_promised_node_would_refuse_too_marks_nothing() -> None:
    fleet = Fleet()
    fleet.node("a", notes={NOMINATED_PODS: '["default/one/uid-one"]'})
    fleet.pod("one", gpus=2)

    assert marks(fleet) == {}


@pytest.mark.parametrize("change", ["used", "cordoned"])
def test_the_mark_goes_once_the_node_is_used_or_cordoned(change: str) -> None:
    fleet = new_node("1m", 10, BROKEN)
    assert marks(fleet) == {"a": "node"}

    if change == "used":
        fleet.pod("other", "a")
    else:
        cordon(fleet, "a")

    assert marks(fleet) == {"a": None}


@pytest.mark.parametrize("is_counted", [True, False])
def test_a_protected_node_is_marked_as_kept_until_its_failure_is_counted_or_cannot_be(*, is_counted: bool) -> None:
    fleet = new_node("1m", 0, BROKEN)
    fleet.mark("a", do_not_disrupt="true")
    assert marks(fleet) == marks(fleet, after=900) == {"a": "node"}
    assert unfit_mark(fleet.claim_of("a")).is_kept

    if is_counted:
        status = InstanceTypeStatus(registration_failures=1, registration_retry_after=time_of(seconds_of(NOW) + 1200))
        fleet.cluster.apply(replace(fleet.cluster.inventory.instance_types["gpu-1"], status=status))

    assert marks(fleet, after=901 if is_counted else 1500) == {"a": None}
    assert marks(fleet, after=1501) == {}


def test_a_mark_is_renewed_and_keeps_its_beginning() -> None:
    fleet = new_node("1m", 10, BROKEN)
    marks(fleet)

    assert (marks(fleet, after=119), marks(fleet, after=120)) == ({}, {"a": "node"})
    assert unfit_mark(fleet.claim_of("a")).since == NOW


def test_many_empty_nodes_are_compared_a_few_in_each_second() -> None:
    fleet, now = Fleet(), seconds_of(NOW)
    for number in range(MOST_NODES + 2):
        fleet.node(f"n{number}", taints=[BROKEN], notes={NOMINATED_PODS: f'["default/p{number}/uid-p{number}"]'})
        fleet.pod(f"p{number}")
    disruptor = Disruptor(fleet.cluster, 10.0, deadlines=NO_DEADLINES, reporter=SILENT, removes_nodes=False)

    first = {step.claim.name for step in disruptor.steps(now, is_quiet=True)}
    disruptor.observe_event(DisruptionWrites(frozenset()), now)
    second = {step.claim.name for step in disruptor.steps(now + 1, is_quiet=True)}

    assert (len(first), second) == (MOST_NODES, fleet.cluster.inventory.claims.keys() - first)


def test_a_node_that_is_closed_for_its_removal_is_not_unfit() -> None:
    fleet = new_node("1m", 10, {"key": "karpenter.sh/disrupted", "effect": "NoSchedule"})

    assert marks(fleet, removes_nodes=False) == {}


@pytest.mark.parametrize(("selector", "found"), [({"pool": "a"}, {"a": "devices"}), ({"driver": DRIVER}, {})])
def test_a_later_taint_rule_marks_a_node_unless_the_next_would_get_it_too(selector: dict, found: dict) -> None:
    fleet = new_node("1m", 10)
    disruptor = Disruptor(fleet.cluster, 10.0, deadlines=NO_DEADLINES, reporter=SILENT, removes_nodes=False)
    assert disruptor.steps(seconds_of(NOW), is_quiet=True) == ()

    rule = {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceTaintRule", "metadata": {"name": "rule"}}
    fleet.show(rule | {"spec": {"deviceSelector": selector, "taint": BROKEN}})

    steps = disruptor.steps(seconds_of(NOW) + 10, is_quiet=True)
    assert {step.claim.status.node_name: step.mark.fault for step in steps} == found
    assert all("example.com/broken:NoSchedule of DeviceTaintRule rule" in step.mark.message for step in steps)


@pytest.mark.parametrize(
    ("key", "labels", "found"),
    [
        ("kubernetes.io/hostname", {TYPE: "called-otherwise"}, {}),
        ("kubernetes.io/hostname", {ZONE: "zone-b"}, {}),
        (ZONE, {TYPE: "called-otherwise"}, {}),
        (ZONE, {ZONE: "zone-b"}, {"a": "node"}),
    ],
)
def test_another_label_matters_to_affinity_only_if_a_term_names_it(key: str, labels: dict, found: dict) -> None:
    fleet = Fleet()
    fleet.node("a", notes={NOMINATED_PODS: '["default/one/uid-one"]'})
    term = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": "x"}}}
    apart = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    fleet.pod("one", gpus=1, spec={"affinity": apart})
    relabel(fleet, "a", labels)

    assert marks(fleet) == found


@pytest.mark.parametrize(
    ("level", "labels", "found"),
    [
        ({"required": RACK}, {RACK: "r1"}, {}),
        ({"required": RACK}, {RACK: "r2"}, {"b": "node"}),
        ({"required": RACK}, {}, {"b": "node"}),
        ({"required": RACK}, {RACK: "r1", ZONE: "zone-b"}, {"b": "node"}),
        ({"required": ZONE}, {RACK: "r2"}, {}),
        ({"required": ZONE}, {}, {"b": "node"}),
        ({"preferred": RACK}, {RACK: "r2"}, {}),
    ],
)
@pytest.mark.parametrize("is_subgroup", [False, True])
def test_a_node_outside_the_domain_that_its_gang_requires_is_marked(
    level: dict, labels: dict, found: dict, *, is_subgroup: bool
) -> None:
    fleet, group = Fleet(), {"min": 2, **level}
    whole = {"subgroups": {"workers": group}} if is_subgroup else group
    fleet.show(topology("default", {"levels": [ZONE, RACK]}), pod_group("g", whole))
    in_rack = {"requirements": [{"key": RACK, "operator": "In", "values": ["r1"]}]}
    subgroup = {"kai.scheduler/subgroup-name": "workers"} if is_subgroup else {}
    for name, member in (("a", "one"), ("b", "two")):
        fleet.node(name, claim=in_rack, notes={NOMINATED_PODS: f'["default/{member}/uid-{member}"]'})
        fleet.pod(member, gpus=1, notes={"pod-group-name": "g"}, labels=subgroup)
    relabel(fleet, "a", {RACK: "r1"})
    relabel(fleet, "b", labels)

    assert marks(fleet) == found


def test_a_gang_keeps_all_its_nodes_while_one_refuses_its_member() -> None:
    fleet = Fleet()
    fleet.show(pod_group("g", {"min": 2}))
    for name, member in (("a", "one"), ("b", "two")):
        fleet.node(name, notes={NOMINATED_PODS: f'["default/{member}/uid-{member}"]'})
        fleet.pod(member, gpus=1, notes={"pod-group-name": "g"})
    lose_slices(fleet, "b")
    assert going(fleet)

    assert (marks(fleet), going(fleet)) == ({"b": "devices"}, [])


def test_a_node_is_marked_that_takes_each_member_of_a_gang_but_not_all() -> None:
    fleet = Fleet()
    fleet.show(pod_group("g", {"min": 2}))
    fleet.node("a", "gpu-2", notes={NOMINATED_PODS: '["default/one/uid-one", "default/two/uid-two"]'})
    for member in ("one", "two"):
        fleet.pod(member, gpus=1, notes={"pod-group-name": "g"})
    assert marks(fleet) == {}

    (piece,) = fleet.expanded["gpu-2"].slices_for_node("a", node_uid="uid-a")
    fleet.cluster.apply(replace(piece, spec=replace(piece.spec, devices=piece.spec.devices[:1])))
    assert marks(fleet) == {"a": "devices"}


@pytest.mark.parametrize(("after", "age", "gone"), [("1m", 899, []), ("1m", 900, ["a"]), ("Never", 900, [])])
def test_a_new_node_that_stays_cordoned_is_not_kept_for_its_pod(after: str, age: int, gone: list[str]) -> None:
    fleet = new_node(after, age)
    assert going(fleet) == []

    cordon(fleet, "a")
    assert going(fleet) == gone


def two_half_full_nodes() -> Fleet:
    """Return a fleet in which only the pod of `a` may move, and only to `b`."""
    fleet = Fleet()
    for name in ("a", "b"):
        fleet.node(name, "gpu-2")
    fleet.pod("one", "a", gpus=1)
    fleet.pod("two", "b", gpus=1, notes={"karpenter.sh/do-not-disrupt": "true"})
    fleet.remove_kind("gpu-1")
    return fleet


@pytest.mark.parametrize(
    ("bound_at", "phase", "gone"),
    [(FAILED_AT - 1, "Running", []), (FAILED_AT + 1, "Pending", []), (FAILED_AT + 1, "Running", ["a"])],
)
def test_no_node_goes_for_the_room_of_a_failed_one_until_a_pod_has_started_there(
    bound_at: float, phase: str, gone: list[str]
) -> None:
    fleet = two_half_full_nodes()
    one, two = (fleet.cluster.pod(ObjectKey("default", name)) for name in ("one", "two"))
    note_refused_binding(fleet.cluster, one, "b", FAILED_AT)

    scheduled = PodCondition(type="PodScheduled", status="True", last_transition_time=time_of(bound_at))
    fleet.cluster.failures.bound(replace(two, status=replace(two.status, phase=phase, conditions=(scheduled,))))

    assert going(fleet) == gone


@pytest.mark.parametrize(("reason", "gone"), [("UnexpectedAdmissionError", []), ("OutOfcpu", ["a"])])
def test_a_pod_without_devices_does_not_show_that_they_work_again(reason: str, gone: list[str]) -> None:
    fleet = two_half_full_nodes()
    fleet.pod("plain", "b")
    plain = fleet.cluster.pod(ObjectKey("default", "plain"))
    failed = replace(plain.status, phase="Failed", reason=reason, start_time=time_of(FAILED_AT))
    fleet.cluster.apply(replace(plain, status=failed))
    assert going(fleet) == []

    scheduled = PodCondition(type="PodScheduled", status="True", last_transition_time=NOW)
    fleet.cluster.failures.bound(replace(plain, status=replace(plain.status, conditions=(scheduled,))))

    assert going(fleet) == gone
