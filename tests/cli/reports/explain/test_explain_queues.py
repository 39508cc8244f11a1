"""The commands know a namespace's queue, and which queue's turn comes first."""

import argparse
import json

import pytest

from dra_cases.command import as_list, dra
from dra_cli.commands.doctor.job_checks import queue_findings
from dra_cli.sources.snapshots import CommandSnapshot
from dra_histories.manifests import GPU, manifest
from dra_scheduling.model.crds.device_usage import RECORD_NAME
from dra_scheduling.settings.published import PUBLISHED_SETTINGS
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


STRANGER = pod("c1", metadata={"labels": {"kai.scheduler/queue": "team-b"}})
CLOSED = "queue team-b belongs to other namespaces than c"
WITH_STRANGER = [node("n1"), *teams(), namespace("c", ""), STRANGER]


@pytest.mark.parametrize("words", [("explain", "pod", "c1", "-n", "c", "-f"), ("simulate",), ("check",)])
def test_the_commands_say_that_a_queue_is_closed_unless_it_is_shared_or_no_namespace_is_known(words):
    def says_so(objects, *flags):
        return CLOSED in json.dumps(output(objects, *words, "-", *flags))

    assert says_so(WITH_STRANGER)
    assert not says_so(WITH_STRANGER, "--shared-queues", "team-b")
    assert not says_so([one for one in WITH_STRANGER if one["kind"] != "Namespace"])


def test_check_does_not_judge_a_namespace_that_its_input_lacks():
    assert output([node("n1"), node("n2"), *teams(), STRANGER], "check", "-") == []


def test_a_stranger_has_no_position_and_is_not_listed_in_the_queue():
    objects = [*WITH_STRANGER, pod("b1", metadata={"creationTimestamp": "2030-01-01T00:00:00Z"})]

    jobs = output(objects, "jobs", "-A", "-f", "-")

    assert {one["name"]: one["position"] for one in jobs} == {"b1": 1, "c1": None}
    assert "c1" not in json.dumps(output(objects, "queues", "-f", "-"))


def test_the_doctor_names_the_strangers():
    (found,) = queue_findings(list(map(read, WITH_STRANGER)), frozenset({"dra-scheduler"}), None)

    assert CLOSED in repr(found)
    assert "c/c1" in repr(found)


@pytest.mark.parametrize(
    ("is_partial", "published", "is_closed"),
    [
        (False, {"DRA_SHARED_QUEUES": ""}, True),
        (True, {"DRA_SHARED_QUEUES": ""}, False),
        (False, {"DRA_SHARED_QUEUES": "team-b"}, False),
        (False, {"DRA_EVICTION": "on"}, False),
    ],
    ids=["all is known", "user of one namespace", "shared", "earlier release"],
)
def test_there_is_no_verdict_that_the_scheduler_might_not_share(is_partial, published, is_closed):
    meta = {"annotations": {PUBLISHED_SETTINGS: json.dumps(published)}}
    objects = [
        *map(read, WITH_STRANGER),
        read(manifest("dra-scheduler.dev/v1alpha1", "DeviceUsage", RECORD_NAME, meta)),
    ]
    snapshot = CommandSnapshot(argparse.Namespace(now=None), "cluster")
    snapshot.is_partial = is_partial

    snapshot.follow_settings(objects)
    snapshot.add(objects)

    assert bool(snapshot.cluster.blocked.reason(read(STRANGER))) == is_closed
