"""What `dra doctor` and `dra explain` say of waits for other parties."""

import pytest
import yaml

from dra_builders.karpenter import GPU, STUCK, their_claim
from dra_builders.worlds import manifests
from dra_cases.command import dra
from dra_cli.commands.doctor.stranded_checks import (
    failing_types,
    overdue_binds,
    overdue_nodeclaims,
    overdue_starts,
    unreleased_claims,
)
from dra_operator.settings import Settings
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.inventory.replacements import DISRUPTION
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.decision_annotations import OF_NO_USE, DecisionRecord
from dra_scheduling.wire import read, read_as

JOINED = "2030-01-01T00:00:00Z"
UP = [
    {"type": kind, "status": "True", "reason": kind, "lastTransitionTime": JOINED}
    for kind in ("Launched", "Registered")
]
NODE = {"labels": {"pool": "default"}, "machine": "m", "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
OURS = {"node": "n", "machine": "m", "spec": {"resources": {"requests": {GPU: "1"}}}, "status": {"conditions": UP}}
THEIRS = their_claim({GPU: "1"}, node="n", machine="m", status={"conditions": [*UP, STUCK]})
NETWORK = {"node": "n", "driver": "b", "devices": ["b-0"]}
CLASSES = {"a": {"selectors": [{"cel": {"expression": "device.driver == 'a'"}}], "extendedResourceName": GPU}}
SETTINGS = Settings.from_environment({"DRA_ROLES": "nodeclaims"})
LACKS = f'NodeClaim c (node n offers no "{GPU}" yet) has waited too long for'


def after(minutes):
    return seconds_of(JOINED) + 60 * minutes


@pytest.mark.parametrize(
    ("claim", "slices", "minutes", "said"),
    [
        (OURS, [], 14, []),
        (OURS, [], 17, [f"{LACKS} a device plugin to offer a requested resource"]),
        (THEIRS, [], 44, []),
        (THEIRS, [], 47, [f"{LACKS} the set-up of a node that Karpenter planned"]),
        (THEIRS, [{"node": "n", "devices": ["a-0"]}], 600, []),
        (THEIRS, [NETWORK], 47, [f"{LACKS} the set-up of a node that Karpenter planned"]),
    ],
)
def test_doctor_names_nodeclaims_that_wait_beyond_their_deadline(claim, slices, minutes, said):
    world = {"nodes": {"n": NODE}, "nodeclaims": {"c": claim}, "slices": slices, "classes": CLASSES}
    objects = map(read, manifests(world))

    assert [one.message for one in overdue_nodeclaims(objects, SETTINGS, after(minutes))] == said


@pytest.mark.parametrize(("minutes", "late"), [(15, []), (16, [("c",)])])
def test_doctor_names_a_node_that_was_given_up_and_that_no_scheduler_removes(minutes, late):
    record = DecisionRecord(reason=OF_NO_USE, message="it is broken", since=JOINED, node_claims=("c",))
    conditions = [*UP, {"type": "Initialized", "status": "True"}]
    claim = OURS | {"status": {"conditions": conditions}, "metadata": {"annotations": {DISRUPTION: record.text}}}
    objects = map(read, manifests({"nodes": {"n": NODE}, "nodeclaims": {"c": claim}}))

    assert [found.details for found in overdue_nodeclaims(objects, SETTINGS, after(minutes))] == late


def test_doctor_names_a_type_while_it_is_avoided_for_its_nodes():
    status = {"registrationFailures": 1, "registrationRetryAfter": JOINED, "launchRetryAfter": JOINED}
    objects = list(map(read, manifests({"types": {"t": {"status": status}}})))

    (found,) = failing_types(objects, after(-1))

    assert found.message == f"InstanceType t is avoided until {JOINED}: its machines failed to become usable nodes"
    assert not list(failing_types(objects, after(1)))


@pytest.mark.parametrize(("phase", "minutes", "late"), [("", 71, [("a/p",)]), ("", 69, []), ("Succeeded", 71, [])])
def test_doctor_names_bind_requests_that_no_binder_ends(phase, minutes, late):
    meta = {"namespace": "a", "name": "p", "creationTimestamp": JOINED}
    raw = {"metadata": meta, "spec": {"podName": "p", "selectedNode": "n"}, "status": {"phase": phase}}

    assert [one.details for one in overdue_binds([read_as(BindRequest, raw)], SETTINGS, after(minutes))] == late


@pytest.mark.parametrize(
    ("deleted", "users", "minutes", "late"),
    [
        (JOINED, [("pods", "gone")], 2, [("a/c",)]),
        (JOINED, [], 2, [("a/c",)]),
        (JOINED, [("pods", "gone")], 1, []),
        (JOINED, [("pods", "gone"), ("pods", "there")], 2, []),
        (JOINED, [("podgroups", "group")], 2, []),
        (JOINED, None, 2, []),
        ("", [("pods", "newer than the list")], 2, []),
    ],
)
def test_doctor_names_deleted_claims_that_stay_allocated_without_a_pod(deleted, users, minutes, late):
    reserved = [{"resource": resource, "name": "p", "uid": uid} for resource, uid in users or ()]
    status = {} if users is None else {"allocation": {}, "reservedFor": reserved}
    meta = {"namespace": "a", "name": "c", "deletionTimestamp": deleted}
    pod = read_as(Pod, {"metadata": {"namespace": "a", "name": "p", "uid": "there"}, "spec": {}})

    found = unreleased_claims([read_as(ResourceClaim, {"metadata": meta, "status": status}), pod], after(minutes))

    assert [one.details for one in found] == late


def test_explain_says_what_the_new_node_of_a_pod_lacks():
    lacking = {**STUCK, "lastTransitionTime": JOINED, "message": f'node n offers no "{GPU}" yet'}
    claim = {**OURS, "node": "n1", "pods": ["p"], "status": {"conditions": [*UP, lacking]}}
    world = {"pools": {"default": {}}, "nodes": {"n1": NODE}, "nodeclaims": {"c": claim}, "pods": {"p": {}}}

    said = dra("explain", "pod", "p", "-f", "-", "-o", "table", text=yaml.safe_dump_all(manifests(world)))

    assert " ".join(said.out.split()).count(f'and is not set up: node n offers no "{GPU}" yet') == 1


@pytest.mark.parametrize(
    ("scheduler", "minutes", "late"),
    [("dra-scheduler", 30, [("a/p on n",)]), ("dra-scheduler", 29, []), ("default-scheduler", 30, [])],
)
def test_doctor_names_our_pods_that_kubelet_does_not_start(scheduler, minutes, late):
    bound = {"type": "PodScheduled", "status": "True", "lastTransitionTime": JOINED}
    spec = {"nodeName": "n", "schedulerName": scheduler}
    pod = read_as(Pod, {"metadata": {"namespace": "a", "name": "p"}, "spec": spec, "status": {"conditions": [bound]}})

    assert [found.details for found in overdue_starts([pod], SETTINGS, after(minutes))] == late
