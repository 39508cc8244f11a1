"""Pods that return wait until the role has compared their group with the workload."""

import asyncio

import pytest
from msgspec.structs import replace

from dra_apiserver.client import MemoryApi
from dra_apiserver.served_kinds import custom_kind
from dra_operator.api.leader_election import Leadership
from dra_operator.roles.podgroups.role import PodGroupsRole
from dra_operator.settings import Role, Settings
from dra_operator.watch.cache import Cache
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.families.disaggregated_set import SET_LABELS
from dra_scheduling.jobs.families.leader_worker_set import LWS_GROUP, LWS_NAME, LWS_WORKER
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.model.crds.podgroups import MANAGED_BY
from dra_scheduling.model.metadata.workload_descriptions import SURGE_ANNOTATION
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

COLLECTION = "/apis/kubeflow.org/v1/paddlejobs"
WORKLOAD = "/apis/kubeflow.org/v1/namespaces/n/paddlejobs/w"
GROUP = "/apis/scheduling.run.ai/v2alpha2/namespaces/n/podgroups/pg-w-u"
OWNER = {"apiVersion": "kubeflow.org/v1", "kind": "PaddleJob", "name": "w", "uid": "u", "controller": True}
SET = OWNER | {"apiVersion": "leaderworkerset.x-k8s.io/v1", "kind": "LeaderWorkerSet"}
SETS = f"/apis/{SET['apiVersion']}/namespaces/n/leaderworkersets/"


def workload(replicas):
    metadata = {"name": "w", "namespace": "n", "uid": "u", "generation": replicas, "resourceVersion": "1"}
    return {"metadata": metadata, "spec": {"paddleReplicaSpecs": {"Worker": {"replicas": replicas}}}}


def pod(name, owner=OWNER, labels=None, **annotations):
    metadata = {"name": name, "namespace": "n", "uid": name, "ownerReferences": [owner], "annotations": annotations}
    metadata["labels"] = labels or {}
    return read({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {"schedulerName": "dra-scheduler"}})


class Stage(MemoryApi):
    """The server, the role and a scheduler. The watch of workloads shows nothing until it is let speak."""

    def __init__(self):
        super().__init__()
        self.asked, self.told, self.deleted = asyncio.Queue(), [], asyncio.Queue()
        self.cache, self.cluster, self.written = Cache(), Cluster(grouping=Grouping.WATCHED), asyncio.Queue()
        leadership = Leadership(Role.PODGROUPS, lambda _: None, lambda: 0.0)
        leadership.take()
        self.role = PodGroupsRole(
            Settings(), api=self, cache=self.cache, report_event=self.told.append, leadership=leadership
        )
        self.server.serve(custom_kind("kubeflow.org/v1", "PaddleJob"))
        self.put(WORKLOAD, workload(2))
        self.server.serve(custom_kind(SET["apiVersion"], SET["kind"]))
        self.mute(COLLECTION)
        self.before = self._note_question
        self.server.store.listeners.append(self._show_group)

    def _note_question(self, method, path):
        if path == WORKLOAD:
            self.asked.put_nowait(self.objects[path]["metadata"]["generation"])

    def _show_group(self, change):
        if change.kind.kind == "PodGroup" and change.after is None:
            self.deleted.put_nowait(change.before["metadata"]["name"])
        elif change.kind.kind == "PodGroup":
            group = read(change.after)
            self.cache.put(group)
            self.show(group)
            self.written.put_nowait(group)

    def show(self, value):
        self.role.changed(value)
        self.cluster.apply(value)

    def delete_pod(self, value):
        self.role.removed(value)
        self.cluster.remove(Pod, value.key)

    def minimum(self, member):
        job = self.cluster.jobs.job_of(member)
        return job.fault.reason if job.fault else job.root.minimum


@pytest.fixture
async def stage():
    made = Stage()
    tasks = list(map(asyncio.create_task, made.role.jobs()))
    async with asyncio.timeout(60):
        yield made
    for task in tasks:
        task.cancel()


async def test_pods_that_return_after_an_edit_wait_for_a_late_watch(stage):
    stage.show(old := pod("old"))
    await stage.written.get()
    assert stage.minimum(old) == 2

    stage.delete_pod(old)
    stage.put(WORKLOAD, workload(4))
    stage.show(new := pod("new"))
    while await stage.asked.get() < 4:
        pass
    await stage.asked.get()
    assert stage.minimum(new) == "PodGroupNotCreated"

    stage.mute()
    await stage.written.get()
    assert stage.minimum(new) == 4


async def test_a_group_of_an_earlier_release_is_not_trusted_once_its_pods_are_gone(stage):
    metadata = {"name": "pg-w-u", "namespace": "n", "labels": MANAGED_BY, "ownerReferences": [OWNER]}
    stage.put(GROUP, {"metadata": metadata, "spec": {}})
    for _ in ("by the earlier release", "by the role"):
        await stage.written.get()

    stage.show(new := pod("new"))
    assert stage.minimum(new) == "PodGroupNotCreated"
    await stage.written.get()
    assert stage.minimum(new) == 2


async def test_a_running_gang_takes_a_replacement_without_the_role(stage):
    stage.show(first := pod("a"))
    await stage.written.get()
    other = pod("b")

    for value in (replace(other, spec=replace(other.spec, node_name="node")), new := pod("c")):
        stage.cluster.apply(value)
    stage.cluster.remove(Pod, first.key)

    assert stage.minimum(new) == 2


async def test_the_mark_of_a_surge_outlasts_a_scale_up_but_not_its_pods(stage):
    def scale(replicas):
        body = workload(replicas) | {"spec": {"replicas": replicas, "leaderWorkerTemplate": {"size": 1}}}
        stage.put(SETS + "w", body)

    async def is_marked():
        return SURGE_ANNOTATION in (await stage.written.get()).metadata.annotations

    scale(0)
    stage.show(surge := pod("surge", SET))
    assert await is_marked()

    scale(1)
    assert await is_marked()

    stage.delete_pod(surge)
    stage.show(pod("regular", SET))
    assert not await is_marked()

    scale(0)
    assert await is_marked()


async def test_the_group_of_a_replica_without_a_number_is_deleted_after_its_last_pod(stage):
    stage.put(SETS + "w", workload(1) | {"spec": {"leaderWorkerTemplate": {"size": 1}}})
    stays, goes = (pod(key, SET, {LWS_NAME: "w", LWS_GROUP: key * 40, LWS_WORKER: "0"}) for key in "ab")
    for one in (stays, goes):
        stage.show(one)
        await stage.written.get()

    stage.show(replace(stays, metadata=replace(stays.metadata, deletion_timestamp="2026-01-01T00:00:00Z")))
    stage.delete_pod(goes)

    assert await stage.deleted.get() == f"pg-w-u-group-{'b' * 40}"


async def test_the_gang_of_a_revision_is_deleted_after_its_last_leader_worker_set(stage):
    owner = {"apiVersion": "disaggregatedset.x-k8s.io/v1", "kind": "DisaggregatedSet", "name": "pd", "uid": "pd"}
    stage.server.serve(custom_kind(owner["apiVersion"], owner["kind"]))
    stage.put(f"/apis/{owner['apiVersion']}/namespaces/n/disaggregatedsets/pd", {"metadata": {"uid": "pd"}})
    for revision in "ab":
        labels = dict(zip(SET_LABELS, ("pd", "0", revision, "decode"), strict=True))
        metadata = {"uid": revision, "labels": labels, "ownerReferences": [owner | {"controller": True}]}
        stage.put(SETS + revision, {"metadata": metadata, "spec": {}})
        leader = pod(
            revision, SET | {"name": revision, "uid": revision}, labels | {LWS_NAME: revision, LWS_WORKER: "0"}
        )
        stage.show(leader)
        await stage.written.get()
        stage.delete_pod(leader)

    await stage.request("DELETE", SETS + "b")

    assert await stage.deleted.get() == "pg-pd-slice-0-b"


async def test_a_required_level_that_the_group_lacks_is_reported(stage):
    stage.show(pod("a", **{"kai.scheduler/topology-required-placement": "rack"}))

    await stage.written.get()

    assert "does not honour the annotation kai.scheduler/topology-required-placement: rack" in stage.told[0].message
