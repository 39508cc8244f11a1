"""The status of queues is written once per change, by the leader alone."""

import asyncio

import pytest
from msgspec.structs import replace

from dra_apiserver.client import Fault, MemoryApi
from dra_cases.call_counts import calls_of
from dra_cases.gpu_clusters import cluster_of, cluster_with, objects
from dra_cases.queue_tables import queue
from dra_kube.api import Json
from dra_kube.errors import ConflictError
from dra_operating.loop import run_briefly, running
from dra_operator.api.events import EventMessage
from dra_operator.metrics import REGISTRY
from dra_operator.roles.scheduler.samplers.queues import READS_AT_ONCE, SAMPLE_SECONDS, QueueSample, QueueSampler
from dra_operator.roles.scheduler.writers.queues import QueueWriter
from dra_operator.watch.cache import Cache
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.queues.quota_waits import QuotaWait, QuotaWaitCause
from dra_scheduling.wire import KubernetesObject, read, write


class PruningApi(MemoryApi):
    """Accepts every status, and keeps nothing of it."""

    async def request(self, method: str, path: str, body: Json) -> Json:
        self.sent = body
        stored = self.objects.get(path.removesuffix("/status"), body)
        return await super().request(method, path, {**stored, "status": {}})


class Replica:
    def __init__(self, *queues: Queue) -> None:
        self.api, self.cache, self.cluster = PruningApi(), Cache(), Cluster()
        self.events: list[EventMessage] = []
        self.is_leading, self.now = True, 0.0
        self.writer = QueueWriter(
            self.api,
            self.cache,
            self.events.append,
            may_write=lambda: self.is_leading,
            sleep=lambda _: asyncio.sleep(0),
        )
        self.sampler = QueueSampler(self.cluster, self.writer.submit)
        self.see(*queues)

    def see(self, *values: KubernetesObject) -> None:
        for one in values:
            self.api.server.put(write(one))
            self.cache.put(one)
            self.cluster.apply(one)

    async def written(self, after: float = SAMPLE_SECONDS) -> list[str]:
        self.now += after
        self.api.calls.clear()
        self.sampler.run(self.now)
        await run_briefly(self.writer.run())
        return [body["metadata"]["name"] for _, _, body in self.api.calls]


async def test_a_status_that_the_server_prunes_is_not_written_again() -> None:
    replica = Replica(queue("a"))

    assert [await replica.written(), await replica.written()] == [["a"], []]


async def test_a_wait_of_which_the_server_keeps_only_the_condition_is_not_written_again() -> None:
    replica, wait = Replica(queue("a")), QuotaWait(job="Job a/x", cause=QuotaWaitCause.HELD_ROOM, detail="held")
    waits = {"a": wait}
    replica.sampler = QueueSampler(replica.cluster, replica.writer.submit, waits=lambda _: waits)
    assert await replica.written() == ["a"]
    assert replica.api.sent["status"].pop("withinQuota") == {"job": "Job a/x", "detail": "held"}
    replica.cache.put(read(replica.api.sent))

    # The writer now looks at every queue with a wait.
    waits = {"a": wait, "gone": wait}

    assert await replica.written() == []


async def test_a_change_waits_for_the_next_sample_and_concerns_its_queue_only() -> None:
    replica = Replica(queue("a"), queue("b"))
    await replica.written()
    replica.see(queue("gone/b"))

    assert [await replica.written(after=0.1), await replica.written()] == [[], ["b"]]
    assert [(one.severity.value, one.reason) for one in replica.events] == [("Warning", "ParentNotFound")]


async def test_a_failed_write_is_repeated() -> None:
    replica = Replica(queue("a"), queue("b"))
    replica.api.faults.append(Fault(verb="replace", path="/a/", error=ConflictError("replace", 409)))

    replica.sampler.run(0)

    async with asyncio.timeout(30), running(replica.writer.run()):
        while len(replica.api.calls) < 3:  # noqa: ASYNC110  the work queue's timer
            await asyncio.sleep(0.01)

    assert [body["metadata"]["name"] for _, _, body in replica.api.calls] == ["a", "b", "a"]


async def test_a_pod_changes_its_queue_the_parent_and_those_that_lose_a_share() -> None:
    replica = Replica(*map(queue, ("top", "top/a", "b", "idle")))
    pod = {"gpus": 2, "by": "plugin", "queue": "b"}
    replica.see(*objects({"nodes": {"n": {"has": {"nvidia.com/gpu": 2}}}, "pods": {"b": pod}}))
    await replica.written()

    replica.see(*objects({"pods": {"a": {**pod, "queue": "a"}}}))

    assert await replica.written() == ["a", "b", "top"]


def test_many_queues_are_read_in_parts_and_then_only_if_they_change() -> None:
    count, samples = READS_AT_ONCE + 1, list[QueueSample]()
    cluster = cluster_of({"quotas": {f"many-{number}": 0 for number in range(count)}})
    sampler = QueueSampler(cluster, samples.append)

    assert (sampler.run(1), samples) == (1, [])
    assert (sampler.run(1), len(samples[0].queues)) == (1 + SAMPLE_SECONDS, count)
    cluster.apply(*objects({"pods": {"p": {"queue": "many-0"}}}))
    assert calls_of(lambda: sampler.run(10)) < 5 * count
    assert samples[1].queues["many-0"].requested["cpu"]


@pytest.mark.parametrize(("card", "warned"), [("s", ["DeviceClassNotCharged"]), ("other", [])])
def test_a_queue_is_warned_of_a_class_for_partitions_of_its_cards(card: str, warned: list[str]) -> None:
    devices = [{"name": "whole", "is": {"k": 0}, "draws": {"s": {"m": 4}}}]
    devices += [{"name": "part", "is": {"k": 1}, "draws": {card: {"m": 1}}}]
    parts: list[Json] = [{"counters": [[name, {"m": 4}] for name in ("s", "other")]}, {"devices": devices}]
    classes = {
        name: {"selectors": [{"cel": {"expression": f"device.attributes['a'].k == {number}"}}]}
        for number, name in enumerate(("a", "mig"))
    }
    slices = [{"node": "n", "count": 2, **part} for part in parts]
    cluster = cluster_with(objects({"quotas": {"q": 1}, "nodes": {"n": {}}, "classes": classes, "slices": slices}))
    samples: list[QueueSample] = []
    sampler = QueueSampler(cluster, samples.append)

    sampler.run(0)
    cluster.remove(DeviceClass, ObjectKey("", "mig"))
    sampler.run(10)

    assert [[one.reason for one in sample.queues["q"].warnings] for sample in samples] == [warned, []]


async def test_a_standby_writes_nothing_until_it_leads() -> None:
    replica = Replica(queue("a"))
    replica.is_leading = False

    assert await replica.written() == []
    replica.is_leading = True
    assert await replica.written() == ["a"]


async def test_the_metrics_of_a_queue_end_with_it() -> None:
    replica, labels = Replica(queue("measured", 2.5)), {"queue": "measured", "resource": "gpu"}
    await replica.written()
    assert REGISTRY.get_sample_value("dra_scheduler_queue_quota", labels) == 2.5

    replica.cluster.remove(Queue, ObjectKey("", "measured"))
    await replica.written()

    assert REGISTRY.get_sample_value("dra_scheduler_queue_quota", labels) is None


async def test_the_usage_of_users_is_stored_in_their_queue_and_decays_under_the_next_leader() -> None:
    def replica_with(user: str) -> Replica:
        pods = {"p": {"queue": "a", "namespace": user, "runs": "n", "cpu": 4}}
        quotas = {"a": {"quota": 0, "spec": {"fairSharing": {"by": "Namespace"}}}}
        return Replica(*objects({"nodes": {"n": {}}, "quotas": quotas, "pods": pods}))

    def cores(replica: Replica) -> dict[str, float]:
        return {name: one["cpu"] for name, one in replica.api.sent["status"]["users"]["average"].items()}

    first, second = replica_with("ann"), replica_with("bob")
    assert [await first.written(after) for after in (0, 30, 86_370)] == [["a"], [], ["a"]]
    assert cores(first) == pytest.approx({"namespace/ann": 2})

    second.see(read(first.api.sent))
    await second.written(86_400)
    await second.written(86_400)
    assert cores(second) == pytest.approx({"namespace/ann": 1, "namespace/bob": 2})
    assert await second.written() == []

    second.see(replace(second.cluster.queues.objects["a"], spec=queue("a").spec))
    await second.written()
    assert "users" not in second.api.sent["status"]


def test_guests_have_metrics_while_there_are_any_and_no_status() -> None:
    guest = {"gpus": 3, "runs": "n", "metadata": {"annotations": {"dra-scheduler.dev/guest": "true"}}}
    cluster = cluster_of({"nodes": {"n": {"gpus": 8}}, "quotas": {"a": 6}, "pods": {"guest": guest}})
    sampler = QueueSampler(cluster, (samples := list[QueueSample]()).append)

    def measured(now: float) -> list[float | None]:
        sampler.run(now)
        labels = {"queue": "~guests", "resource": "gpu"}
        return [REGISTRY.get_sample_value(f"dra_scheduler_queue_{one}", labels) for one in ("quota", "charged")]

    assert (measured(0), list(samples[0].queues)) == ([2, 3], ["a"])
    cluster.remove(Queue, ObjectKey("", "a"))
    assert measured(SAMPLE_SECONDS) == [None, None]
