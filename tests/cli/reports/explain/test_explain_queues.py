"""The commands know a namespace's queue, and which queue's turn comes first."""

import json

import pytest

from dra_cases.command import as_list, dra
from dra_cli.commands.doctor.job_checks import queue_findings
from dra_histories.manifests import GPU, manifest
from dra_scheduling.wire import read

REMEDY = "correct the label dra-scheduler.dev/queue of namespace a"


def node(name, **spec):
    return manifest("v1", "Node", name, spec=spec, status={"allocatable": {"cpu": "8", "pods": "9", GPU: "8"}})


def queue(name, quota):
    return manifest("scheduling.run.ai/v2", "Queue", name, spec={"resources": {"gpu": {"quota": quota}}})


def namespace(name, queue):
    return manifest("v1", "Namespace", name, {"labels": {"dra-scheduler.dev/queue": queue}})


def pod(name, gpus=8, metadata=None, **spec):
    """A pod in the namespace that its name begins with."""
    containers = [{"name": "main", "image": "x", "resources": {"limits": {GPU: gpus}}}]
    spec |= {"schedulerName": "dra-scheduler", "containers": containers}
    return manifest("v1", "Pod", name, {"namespace": name[0], **(metadata or {})}, spec=spec)


def teams(quota_of_a=8):
    return [queue("team-a", quota_of_a), queue("team-b", 8), namespace("a", "team-a"), namespace("b", "team-b")]


def output(objects, *words):
    return json.loads(dra(*words, "-o", "json", text=as_list(objects)).out)


@pytest.mark.parametrize(("quota_of_a", "is_advised"), [(8, True), (16, False)])
def test_a_cordon_is_advised_unless_a_job_within_its_quota_may_take_the_node(quota_of_a, is_advised):
    pods = pod("a1", nodeName="n2"), pod("a2"), pod("b1")
    objects = [node("n1", unschedulable=True), node("n2"), *teams(quota_of_a), *pods]

    remedies = output(objects, "explain", "pod/b1", "-n", "b", "-f", "-")["wait"]["remedies"]

    assert ("uncordon node n1" in [one["text"] for one in remedies]) == is_advised


@pytest.mark.parametrize(
    ("metadata", "charged"), [({}, 8), ({"uid": "u", "creationTimestamp": "2026-01-01T00:00:00Z"}, 0)]
)
def test_a_running_pod_is_in_the_queue_of_its_namespace_only_if_it_was_written_by_hand(metadata, charged):
    objects = [node("n1"), *teams(), pod("a1", metadata=metadata, nodeName="n1")]

    table = dra("queues", "-f", "-", "-o", "table", text=as_list(objects)).out

    (row,) = (line.split() for line in table.splitlines() if line.startswith("team-a"))
    assert row[6] == str(charged)


def test_the_commands_name_a_mistyped_label():
    objects = [node("n1"), queue("team-a", 8), namespace("a", "taem-a"), pod("a1")]

    assert "queue taem-a does not exist" in dra("check", "-", text=as_list(objects)).out
    assert REMEDY in dra("explain", "pod/a1", "-n", "a", "-f", "-", "-o", "table", text=as_list(objects)).out
    (finding,) = queue_findings(list(map(read, objects)), frozenset({"dra-scheduler"}), None)
    assert REMEDY in finding.remedy
