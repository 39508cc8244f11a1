"""The answers name the node where that is the cause: it is down, starts no pod, or is not what its type promised."""

import json

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders.worlds import BORN, manifests, standard_classes
from dra_cases.command import as_list, dra
from dra_cases.written_pods import wait_status
from dra_scheduling.model.metadata.wait_reason import WaitReason

SET_UP = [{"type": kind, "status": "True"} for kind in ("Launched", "Registered", "Initialized")]
LABELS = {"pool": "default", "karpenter.sh/initialized": "true"}
BOUND = {"type": "PodScheduled", "status": "True", "lastTransitionTime": BORN}
DEAD = "node n has condition Ready=Unknown (NodeStatusUnknown)"
CLOSED = "its binds keep failing (the Binding is refused), next try at 2030-01-01T00:05:00Z"


def cluster(pod, status=None, *, ready="True", conditions=(), **more):
    """The pod p, and the node n that was launched for it."""
    reported = {"conditions": [{"type": "Ready", "status": ready, "reason": "NodeStatusUnknown"}]}
    claim = {"node": "n", "machine": "m", "pods": ["p"], "status": {"conditions": [*SET_UP, *conditions]}}
    world = {
        "pools": {"default": {}},
        "nodes": {"n": {"labels": LABELS, "machine": "m", "status": reported}},
        "nodeclaims": {"c": claim},
        "pods": {"p": pod},
    }
    objects = [*standard_classes(), *manifests(world | more)]
    return [one | {"status": status} if status and one["kind"] == "Pod" else one for one in objects]


def bound(phase, ready):
    return cluster({"runs": "n"}, {"phase": phase, "conditions": [BOUND]}, ready=ready)


def said(words, objects):
    return " ".join(dra(*words.split(), "-f", "-", "-o", "table", text=as_list(objects)).out.split())


def waits_of_doctor(objects, folder):
    with HttpFront(objects) as server:
        found = json.loads(dra("doctor", "--kubeconfig", str(server.kubeconfig(folder))).out)
    return [one["message"] for one in found if one["check"] == "waits"]


@pytest.mark.parametrize(
    ("phase", "ready", "state"),
    [
        ("Running", "True", " Runs;"),
        ("Running", "Unknown", f", but {DEAD} Is bound;"),
        ("Pending", "Unknown", f", but {DEAD} Is bound;"),
        ("Pending", "True", ", but kubelet has not started it yet Is bound;"),
    ],
)
def test_a_bound_pod_is_said_to_run_only_if_it_may(phase, ready, state):
    assert f"Pod default/p: is bound to node n{state}" in said("explain pod p", bound(phase, ready))


@pytest.mark.parametrize(("ready", "waits"), [("True", []), ("Unknown", [f"its node to be ready again: {DEAD}"])])
def test_an_initialized_nodeclaim_waits_for_a_node_that_is_down(ready, waits):
    (claim,) = json.loads(dra("nodeclaims", "-f", "-", text=as_list(bound("Running", ready))).out)

    assert claim["waitsFor"] == waits


@pytest.mark.parametrize(
    ("phase", "ready", "found"),
    [
        ("Running", "Unknown", ["the node of pod default/p on n is not ready"]),
        ("Succeeded", "Unknown", []),
        ("Running", "True", []),
    ],
)
def test_the_doctor_names_pods_on_a_node_that_is_down(phase, ready, found, tmp_path):
    assert waits_of_doctor(bound(phase, ready), tmp_path) == found


@pytest.mark.parametrize(
    ("phase", "ready", "is_degraded"),
    [("Running", "Unknown", True), ("Succeeded", "Unknown", False), ("Running", "True", False)],
)
def test_a_job_on_a_node_that_is_down_is_degraded(phase, ready, is_degraded):
    assert (f"pod p: {DEAD}" in dra("jobs", "-f", "-", text=as_list(bound(phase, ready))).out) == is_degraded
    assert ("Node is down" in said("jobs --state degraded", bound(phase, ready))) == is_degraded


def test_the_doctor_and_the_list_of_jobs_name_binds_that_keep_failing(tmp_path):
    refused = WaitReason(cause="BindsKeepFailing", detail=CLOSED, nodes=1, has_failing_binds=True)
    objects = cluster({}, {"phase": "Pending"} | wait_status(refused))

    assert waits_of_doctor(objects, tmp_path) == ["the binds of pod default/p keep failing"]
    assert "Its binds keep failing" in said("jobs", objects)


@pytest.mark.parametrize("kind", ["DevicesAsPromised", "LabelsAsPromised"])
@pytest.mark.parametrize("has_other", [True, False], ids=["another node is on offer", "none is"])
def test_an_empty_new_node_that_is_not_as_promised_is_the_cause(kind, has_other):
    broken = {"type": kind, "status": "False", "message": "InstanceType t does not match"}
    types = {"t": {"devices": {"a": 2}}} if has_other else {}

    text = said("explain pod p", cluster({"wants": ["r"]}, conditions=[broken], types=types))

    assert ". Node n was launched for it, but InstanceType t does not match" in text
    assert ("it is given up, and another is planned" in text) == has_other
    assert "a NodePool offers a node" not in text
