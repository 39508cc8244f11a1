"""Whether a running job may be evicted, and what a user of one namespace reads from a QueueView."""

import json

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.timed_worlds import HOUR, timed
from dra_cases.gpu_clusters import objects_of
from dra_cases.refused_sites import both_sites, with_waits
from dra_cases.web_sites import site_of_objects
from dra_reports.listings.job_list.eviction_risks import eviction_risk
from dra_reports.listings.queue_states import viewed_queues
from dra_reports.snapshots.written_state import published_queue, several_default_queues
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queue_views import QueueView, QueueViewStatus, ViewedJob, ViewedQueue
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.metadata.grant import GRANT
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import SHARD_LABEL
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.settings.published import SHARD_LABEL_VARIABLE

RUNS = {"gpus": 2, "queue": "a", "runs": "n"}


def sites(quotas, pods, *words, **more):
    """The administrator's, and that of a user of the namespace."""
    objects = objects_of(timed({"nodes": {"n": {"gpus": 4}}, "pods": pods, "quotas": quotas} | more))
    words = ("--now", time_of(NOW), "--gpu", "a,gpu.nvidia.com", *words)
    return both_sites(with_waits(objects, *words), *words)


def below(quota):
    return {"quota": quota, "spec": {"parentQueue": "top"}}


@pytest.mark.parametrize(
    ("quotas", "pod", "borrows", "said"),
    [
        ({"a": 1}, {}, True, "Runs in queue a; borrows, and may be evicted for another queue (queue a holds 2 gpu"),
        ({"a": 2}, {}, False, "no other queue reclaims it while its own stays within quota"),
        ({"a": 2}, {"is": "non-preemptible"}, False, "safe from other jobs, since it is not preemptible"),
        ({}, {}, False, "Runs; may be moved, or evicted for any job of higher priority"),
        ({"top": 1, "a": below(2)}, {}, True, "queue top holds 2 gpu with a quota of 1"),
        ({"a": {"quota": 1, "spec": {"reclaimMinRuntime": "1h"}}}, {}, True, f"queues until {time_of(NOW + HOUR)}"),
        ({"a": {"quota": 2, "spec": {"maxIdleTime": "2h"}}}, {"is": "non-preemptible"}, False, "been idle for 2h"),
    ],
)
def test_both_kinds_of_user_read_the_same_risk(quotas, pod, borrows, said):
    whole, own = (eviction_risk(one.snapshot, one.snapshot.of(Pod)) for one in sites(quotas, {"p": RUNS | pod}))

    assert (whole.borrows, said in str(whole), own) == (borrows, True, whole)


@pytest.mark.parametrize(
    ("pod", "minimum", "is_exposed"),
    [({}, 1, False), ({"moves": True}, 1, True), ({"moves": True}, 2, False)],
    ids=["bare pods", "pods that come back", "a gang"],
)
def test_a_job_within_its_quota_is_warned_of_missing_nodes_if_they_can_evict_it(pod, minimum, is_exposed):
    pods = {name: RUNS | pod | {"group": "g"} for name in "pq"}

    for site in sites({"a": 4}, pods, groups={"g": {"min": minimum, "queue": "a"}}):
        assert ("while nodes are missing" in str(eviction_risk(site.snapshot, site.snapshot.of(Pod)))) == is_exposed


@pytest.mark.parametrize(("replicas", "borrows"), [(1, False), (2, True)])
def test_a_service_in_a_queue_that_borrows_is_at_risk_only_if_replicas_lack_quota(replicas, borrows):
    granted = {"annotations": {GRANT: "semi-preemptible serves"}}
    replica = RUNS | {"gpus": 1, "replicaOf": "chat", "metadata": granted}
    pods = {"train": RUNS} | {f"chat-{number}": replica for number in range(replicas)}

    for site in sites({"a": 1}, pods):
        risk = eviction_risk(site.snapshot, [one for one in site.snapshot.of(Pod) if one.key.name != "train"])
        assert (risk.borrows, risk.preemptible) == (borrows, borrows)


def test_nothing_is_at_risk_while_evictions_are_only_reported():
    snapshot = sites({"a": 1}, {"p": RUNS}, "--eviction", "report")[0].snapshot

    assert not eviction_risk(snapshot, snapshot.of(Pod)).preemptible


def test_the_line_has_rounded_starts_and_gpus_that_only_a_hidden_class_names():
    waits = {"queue": "a", "spec": {"containers": [{"name": "c", "resources": {"limits": {"nvidia.com/gpu": "3"}}}]}}
    pods = {"p": RUNS | {"hours": 3 - 1 / 60}, "next": waits}

    for site in sites({"a": 4}, pods):
        line = site.get("/queues").html.partition('id="line"')[2]
        assert (">in 3h<" in line, ">3 gpu<" in line) == (True, True)
        assert ">in 3h<" in site.get("/pods/default/next").html


@pytest.mark.parametrize(("nodeclaims", "is_too_large"), [({}, True), ({"new": {"pods": ["vast"]}}, False)])
def test_beside_a_nodepool_a_job_is_too_large_for_the_nodes_unless_one_is_launched_for_it(nodeclaims, is_too_large):
    _, own = sites({"a": 4}, {"vast": {"gpus": 16, "queue": "a"}}, pools={"default": {}}, nodeclaims=nodeclaims)

    assert ("on one node; no node has more than 4" in own.get("/pods/default/vast").html) == is_too_large


def sharded(pods, *words, more=(), order=1, label=SHARD_LABEL):
    """A snapshot in which `default-queue` has a quota of 1 in the default shard, and of 2 in shard x."""
    settings = json.dumps({SHARD_LABEL_VARIABLE: label})
    views = [
        QueueView(
            ObjectMeta(name=name, namespace="default"),
            QueueViewStatus(queues=(ViewedQueue(name="default-queue", quota=quota),), jobs=jobs, settings=settings),
        )
        for name, quota, jobs in (
            ("default", "1", ()),
            ("shard-x", "2", (ViewedJob(kind="Pod", name="waits", position=1),)),
        )
    ]
    objects = objects_of({"nodes": {"n": {"gpus": 4}}, "pods": pods})
    snapshot = site_of_objects((), *words).snapshot
    snapshot.is_partial = True
    snapshot.unseen = frozenset(kind for kind, api in KIND_OF.items() if not api.is_namespaced)
    snapshot.follow_settings(views)
    snapshot.add([*(one for one in objects if KIND_OF[type(one)].is_namespaced), *more, *views[::order]])
    return snapshot


def quotas_by_pod(snapshot):
    job_of = snapshot.cluster.jobs.job_of
    return {pod.key.name: published_queue(snapshot, job_of(pod)).quota for pod in snapshot.of(Pod)}


@pytest.mark.parametrize("order", [1, -1])
def test_each_job_gets_the_default_queue_of_its_own_shard(order):
    runs = {"gpus": 1, "runs": "n"}
    pods = {"here": runs, "there": runs | {"labels": {SHARD_LABEL: "x"}}, "waits": {"gpus": 8}}

    assert quotas_by_pod(sharded(pods, order=order)) == {"here": "1", "there": "2", "waits": "2"}


@pytest.mark.parametrize("label", [SHARD_LABEL, "example.com/pool"])
@pytest.mark.parametrize("state", [{"runs": "n"}, {}])
def test_a_job_that_no_view_lists_gets_the_shard_of_its_owner(label, state):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "train", "uid": "train", "controller": True}
    job = BatchJob(ObjectMeta(name="train", namespace="default", uid="train", labels={label: "x"}))
    pods = {"member": {"gpus": 1, "metadata": {"ownerReferences": [owner]}, **state}}

    assert quotas_by_pod(sharded(pods, more=[job], label=label)) == {"member": "2"}


@pytest.mark.parametrize(
    ("words", "quota", "notes"), [("", "1", 1), ("--shard x", "2", 0), ("--shard default", "1", 0)]
)
def test_a_list_of_queues_has_the_default_queue_of_the_chosen_shard_or_says_that_there_are_more(words, quota, notes):
    snapshot = sharded({}, *words.split())

    assert (viewed_queues(snapshot)["default-queue"].quota, len(several_default_queues(snapshot))) == (quota, notes)


def test_a_replica_is_told_that_its_victim_would_go_for_missing_nodes():
    pods = {"train": RUNS | {"gpus": 4, "moves": True}, "chat": {"gpus": 1, "queue": "b", "replicaOf": "chat"}}
    nodes = {"n": {"gpus": 4}, "m": {"gpus": 4, "spec": {"unschedulable": True}}}

    assert "MissingNodes" in sites({"a": 4, "b": 4}, pods, nodes=nodes)[0].get("/pods/default/chat").html
