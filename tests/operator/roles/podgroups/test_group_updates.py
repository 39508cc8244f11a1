"""What the role writes when a group exists already."""

import asyncio

import pytest
from msgspec.structs import replace

from dra_apiserver.client import MemoryApi
from dra_builders import manifests
from dra_kube.api import Json
from dra_operator.api.leader_election import Leadership
from dra_operator.api_resources import POD_GROUPS
from dra_operator.roles.podgroups.role import PodGroupsRole
from dra_operator.settings import Role, Settings
from dra_operator.watch.cache import Cache
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import MANAGED_BY, PodGroup, PodGroupSpec
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.wire import read, write

STORED = PodGroupSpec(min_member=2, queue="moved-by-hand", priority_class_name="train", preemption_delay="1m")


class PatchedApi(MemoryApi):
    """Serves no workload kind, and signals the first patch."""

    def __init__(self) -> None:
        super().__init__()
        self.patched = asyncio.Event()

    def learn(self, answer: Json) -> None:
        self.patched.set()


async def test_an_owner_that_flaps_costs_one_patch_and_only_of_our_own_fields() -> None:
    api, cache, events = PatchedApi(), Cache(), list[object]()
    leadership = Leadership(Role.PODGROUPS, lambda _: None, lambda: 0.0)
    leadership.take()
    role = PodGroupsRole(Settings(), api=api, cache=cache, report_event=events.append, leadership=leadership)  # type: ignore[arg-type]
    for name, labels in (("foreign", {}), ("ours", MANAGED_BY)):
        meta = ObjectMeta(name=name, namespace="n", uid="u")
        group = PodGroup(replace(meta, name=f"pg-{name}-u", labels=labels), STORED)
        cache.put(group)
        api.put(POD_GROUPS.object_path(group.key), write(group))
        pod, owner = manifests.pod(name), {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": "u"}
        pod["metadata"] |= {"namespace": "n", "ownerReferences": [{**owner, "controller": True}]}
        role.changed(read(pod))
        for minimum in range(100):
            role.changed(BatchJob(replace(meta, annotations={MIN_MEMBER_ANNOTATION: str(minimum)})))

    tasks = list(map(asyncio.create_task, role.jobs()))
    await asyncio.wait_for(api.patched.wait(), 60)
    for task in tasks:
        task.cancel()

    writes = [(path.rpartition("/")[2], body) for verb, path, body in api.calls if verb != "get"]
    assert (writes, events) == ([("pg-ours-u", {"spec": {"minMember": 99, "preemptionDelay": None}})], [])


@pytest.mark.parametrize("nodes", [["n1"] * 2, ["n1"] * 3 + [""]], ids=["shrunk", "grown"])
async def test_a_new_leader_first_reviews_a_gang_that_was_scaled_meanwhile(
    nodes: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("dra_operator.roles.podgroups.role.UPDATE_SECONDS", 0.0)
    monkeypatch.setattr("dra_operator.roles.podgroups.role.REVIEW_SECONDS", 3600.0)
    api, cache = PatchedApi(), Cache()
    leadership = Leadership(Role.PODGROUPS, lambda _: None, lambda: 0.0)
    role = PodGroupsRole(Settings(), api=api, cache=cache, report_event=lambda _: None, leadership=leadership)
    for name, places in (("a", ["n1"] * 3), ("z", nodes)):
        meta = ObjectMeta(name=name, namespace="n", uid="u")
        group = PodGroup(replace(meta, name=f"pg-{name}-u", labels=MANAGED_BY), replace(STORED, min_member=3))
        cache.put(group)
        api.put(POD_GROUPS.object_path(group.key), write(group))
        role.changed(BatchJob(replace(meta, annotations={MIN_MEMBER_ANNOTATION: str(len(places))})))
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": "u", "controller": True}
        for number, node in enumerate(places):
            pod = manifests.pod(f"{name}-{number}")
            pod["metadata"] |= {"namespace": "n", "ownerReferences": [owner]}
            pod["spec"]["nodeName"] = node
            role.changed(read(pod))

    leadership.take()
    role.leadership_changed()
    tasks = list(map(asyncio.create_task, role.jobs()))
    await asyncio.wait_for(api.patched.wait(), 60)
    for task in tasks:
        task.cancel()

    writes = [(path.rpartition("/")[2], body["spec"]["minMember"]) for verb, path, body in api.calls if verb != "get"]
    assert writes == [("pg-z-u", len(nodes))]


@pytest.mark.parametrize(
    ("named", "node", "queue"),
    [("vison", "", "vision"), ("vison", "n1", None), ("vision", "", None)],
    ids=["relabelled", "started", "moved by hand"],
)
async def test_only_a_waiting_gang_follows_an_edit_of_its_queue_label(named, node, queue) -> None:
    api, cache = PatchedApi(), Cache()
    leadership = Leadership(Role.PODGROUPS, lambda _: None, lambda: 0.0)
    leadership.take()
    role = PodGroupsRole(Settings(), api=api, cache=cache, report_event=lambda _: None, leadership=leadership)
    meta, notes = ObjectMeta(name="j", namespace="n", uid="u"), {"dra-scheduler.dev/named-queue": named}
    group = PodGroup(replace(meta, name="pg-j-u", labels=MANAGED_BY, annotations=notes), STORED)
    cache.put(group)
    api.put(POD_GROUPS.object_path(group.key), write(group))
    pod, owner = manifests.pod("p"), {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "u"}
    pod["metadata"] |= {"namespace": "n", "ownerReferences": [{**owner, "controller": True}]}
    pod["spec"]["nodeName"] = node
    role.changed(read(pod))
    role.changed(
        BatchJob(replace(meta, labels={"kai.scheduler/queue": "vision"}, annotations={MIN_MEMBER_ANNOTATION: "2"}))
    )

    tasks = list(map(asyncio.create_task, role.jobs()))
    await asyncio.wait_for(api.patched.wait(), 60)
    for task in tasks:
        task.cancel()

    assert [body["spec"].get("queue") for verb, _, body in api.calls if verb != "get"] == [queue]
    notes = api.calls[-1][2].get("metadata", {}).get("annotations", {})
    assert notes.get("dra-scheduler.dev/former-queue") == (queue and STORED.queue)
    assert ("dra-scheduler.dev/moved" in notes) == (queue is None)
