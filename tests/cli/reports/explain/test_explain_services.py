"""What the command line and the web view say about the replicas of a service."""

import json
import re

import pytest

from dra_cases.command import as_list, dra
from dra_cases.web_sites import site_of_files

pytestmark = pytest.mark.slow

PREEMPTIBILITY, SERVES = "kai.scheduler/preemptibility", "dra-scheduler.dev/serves"


def manifest(version, kind, name, metadata=None, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "uid": name, **(metadata or {})}, **fields}


def service(kind, labels, *, running, limit=-1):
    """Three replicas with a GPU each, in a queue with a quota of two. The Queue comes first."""
    gpu = {"quota": 2, "limit": limit}
    containers = [{"name": "main", "image": "i", "resources": {"limits": {"nvidia.com/gpu": 1}}}]
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": "chat", "uid": "chat", "controller": True}
    yield manifest("scheduling.run.ai/v2", "Queue", "apps", spec={"resources": {"gpu": gpu}})
    yield manifest("v1", "Node", "n", status={"allocatable": {"pods": 9, "nvidia.com/gpu": 4}})
    yield manifest("scheduling.k8s.io/v1", "PriorityClass", "inference", value=125)
    yield manifest("apps/v1", kind, "chat", {"labels": {"kai.scheduler/queue": "apps", **labels}}, spec={"replicas": 3})
    for index in range(3):
        spec = {"schedulerName": "dra-scheduler", "containers": containers, "nodeName": "n" if index < running else ""}
        status = {"phase": "Running" if index < running else "Pending"}
        yield manifest("v1", "Pod", f"chat-{index}", {"ownerReferences": [owner]}, spec=spec, status=status)


def explained(kind, manifests, form="json"):
    return dra("explain", kind, "chat", "-f", "-", "-o", form, text=as_list(list(manifests))).out


@pytest.mark.parametrize(
    ("kind", "labels", "has_queue", "words"),
    [
        ("Deployment", {PREEMPTIBILITY: "semi-preemptible"}, True, ["safe", "safe", "preemptible"]),
        ("StatefulSet", {}, True, ["safe", "safe", "preemptible"]),
        ("StatefulSet", {PREEMPTIBILITY: "preemptible"}, True, ["preemptible"] * 3),
        ("StatefulSet", {SERVES: "false"}, True, []),
        ("Deployment", {}, False, []),
    ],
)
def test_each_replica_is_called_safe_or_preemptible(tmp_path, kind, labels, has_queue, words):
    given = list(service(kind, labels, running=3))[0 if has_queue else 1 :]
    (path := tmp_path / "cluster.json").write_text(as_list(given))
    site = site_of_files("-f", str(path))
    pages = "".join(site.get(f"/pods/default/chat-{index}").html for index in range(3))

    assert [one["replica"] for one in json.loads(explained(kind, given))["pods"] if "replica" in one] == words
    assert re.findall(r"node n \((\w+)\)", explained(kind, given, "table")) == list(dict.fromkeys(words))
    if kind == "StatefulSet":
        page = site.get(re.search(r'/jobs/default/[^"]+', pages)[0]).html.partition('id="members"')[2]
        assert re.findall(r">(safe|preemptible)<", page) == words


@pytest.mark.parametrize(
    ("labels", "limit", "kinds"),
    [
        ({}, -1, ["RaiseLimit", "Borrow"]),
        ({}, 2, ["RaiseLimit"]),
        ({PREEMPTIBILITY: "non-preemptible"}, -1, ["RaiseLimit"]),
    ],
)
def test_a_replica_above_the_quota_could_borrow_and_awaits_no_other_replica(labels, limit, kinds):
    found = json.loads(explained("Deployment", service("Deployment", labels, running=2, limit=limit)))

    assert [one["kind"] for one in found["wait"]["remedies"]] == kinds


@pytest.mark.parametrize(
    ("key", "meant"),
    [
        ("kai.scheduler/serves", [SERVES]),
        ("dra-scheduler.io/serves", [SERVES]),
        ("dra-scheduler.dev/preemptibility", [PREEMPTIBILITY]),
        ("example.com/serves", []),
        ("dra-scheduler.dev/queue", []),
    ],
)
def test_check_finds_a_label_with_the_wrong_prefix(key, meant):
    pod = [*service("StatefulSet", {}, running=0)][-1] | {"metadata": {"name": "p", "labels": {key: "false"}}}

    assert re.findall(r'it reads the label ([^"]+)', dra("check", "-", text=as_list([pod])).out) == meant


def test_the_replica_starts_with_the_advised_label():
    advised = re.findall(
        r"label Deployment chat with (\S+)=(\S+):", explained("Deployment", service("Deployment", {}, running=2))
    )
    given = as_list(list(service("Deployment", dict(advised), running=2)))

    assert not json.loads(dra("simulate", "-", text=given).out)["pending"]


@pytest.mark.parametrize(("serves", "is_said"), [("true", True), ("false", False)])
def test_the_advice_to_wait_says_that_a_service_does_not_end(serves, is_said):
    *world, last = service("StatefulSet", {SERVES: serves}, running=3)
    containers = [{"name": "main", "image": "i", "resources": {"limits": {"nvidia.com/gpu": 2}}}]
    spec = last["spec"] | {"nodeName": "", "containers": containers}
    waiting = manifest("v1", "Pod", "chat", {"labels": {"kai.scheduler/queue": "apps"}}, spec=spec)

    said = explained("pod", [*world, last, waiting])

    assert "wait for the end of" in said
    assert ("only if it is scaled down" in said) == is_said


@pytest.mark.parametrize(
    ("theirs", "own", "warns"),
    [({"quota": 2}, [], True), ({"limit": 2}, [], False), ({"quota": 2}, [{"name": "l4", "quota": 0}], False)],
)
def test_check_warns_if_quotas_by_model_leave_a_queue_out(theirs, own, warns):
    queue = next(service("StatefulSet", {}, running=0))
    queue["spec"]["deviceResources"] = own
    model = {"name": "l4", "nodeSelector": {"model": "l4"}, **theirs}
    other = manifest("scheduling.run.ai/v2", "Queue", "vision", spec={"deviceResources": [model]})

    said = dra("check", "-", "-o", "json", text=as_list([queue, other])).out

    assert ("its gpu quota protects no preemptible pod on l4" in said) == warns
