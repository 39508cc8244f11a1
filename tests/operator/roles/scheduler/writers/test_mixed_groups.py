"""A PodGroup of Kubernetes with pods of both schedulers, as after its namespace has opted out."""

import asyncio

import pytest

from dra_apiserver.client import MemoryApi
from dra_cases.gpu_clusters import objects
from dra_operating.objects import raw
from dra_operator.concurrency import wait_until
from dra_operator.roles.scheduler.samplers.podgroups import GroupSampler
from dra_operator.roles.scheduler.writers.podgroups import GroupWriter
from dra_operator.watch.cache import Cache
from dra_reports.status.mixed_groups import MIXED_SCHEDULERS
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

OURS = {"in": "g"}
THEIRS = OURS | {"spec": {"schedulerName": "default-scheduler"}}
RUNS = {"runs": "n"}
GROUP = {"nodes": {"n": {}}, "native": {"g": {"schedulingPolicy": {"gang": {"minCount": 2}}}}}


class Site:
    def __init__(self, **pods):
        self.api, self.cluster, self.now = MemoryApi(), Cluster(), 0
        self.sampler = GroupSampler(self.cluster, lambda _: None, note=self.note)
        for one in objects({**GROUP, "pods": pods}):
            self.cluster.apply(read(self.api.server.put(raw(one))) if isinstance(one, Pod) else one)

    def note(self, key, notes):
        self.key, self.notes = key, notes

    def sample(self):
        self.now += 10
        self.sampler.run(self.now)
        return {pod.metadata.name: condition.status for pod, condition in self.notes}


@pytest.mark.parametrize(
    ("first", "second", "told"),
    [(OURS | RUNS, THEIRS, "b"), (OURS, THEIRS, "ab"), (OURS, THEIRS | RUNS, ""), (THEIRS, THEIRS, "")],
)
def test_the_pending_pods_are_told_while_kube_scheduler_has_one_of_them(first, second, told):
    assert Site(a=first, b=second).sample() == dict.fromkeys(told, "True")


async def test_the_next_leader_writes_the_remedy_once_and_it_ends_with_our_last_member():
    site, leads = Site(a=OURS | RUNS, b=THEIRS), []
    writer = GroupWriter(site.api, Cache(), print, served=(), may_write=lambda: bool(leads))
    running = asyncio.create_task(writer.run())
    site.sample()
    writer.note(site.key, site.notes)
    leads.append(True)
    writer.on_leadership(has_taken_over=True)
    stored = "/api/v1/namespaces/default/pods/b"
    await wait_until(lambda: MIXED_SCHEDULERS in str(site.api.objects[stored]), 30)
    running.cancel()

    pod = read(site.api.objects[stored])
    assert "delete all its pods" in pod.status.conditions[-1].message
    site.cluster.apply(pod)
    assert site.sample() == {}
    site.cluster.remove(Pod, pod.key._replace(name="a"))
    assert site.sample() == {"b": "False"}
