"""The status of queues is written once per change, by the leader alone."""

import asyncio

from dra_cases.queue_tables import queue
from dra_kube.api import Json
from dra_kube.errors import ConflictError
from dra_operating.api import ApiInMemory, Fault
from dra_operator.api.events import EventMessage
from dra_operator.metrics import REGISTRY
from dra_operator.roles.scheduler.queue_sampler import SAMPLE_SECONDS, QueueSampler
from dra_operator.roles.scheduler.queue_writer import QueueWriter
from dra_operator.watch.cache import Cache
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.queues import Queue


class PruningApi(ApiInMemory):
    """Accepts every status, and keeps nothing of it."""

    async def replace(self, path: str, body: Json) -> Json:
        self._meet("replace", path, body, is_applied=False)
        return {**body, "status": {}}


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

    def see(self, *queues: Queue) -> None:
        for one in queues:
            self.cache.put(one)
            self.cluster.apply(one)

    def written(self, after: float = SAMPLE_SECONDS) -> list[str]:
        self.now += after
        self.api.calls.clear()
        self.sampler.run(self.now)
        asyncio.run(self.writer.flush())
        return [body["metadata"]["name"] for _, _, body in self.api.calls]


def test_a_status_that_the_server_prunes_is_not_written_again() -> None:
    replica = Replica(queue("a"))

    assert [replica.written(), replica.written()] == [["a"], []]


def test_a_change_waits_for_the_next_sample_and_concerns_its_queue_only() -> None:
    replica = Replica(queue("a"), queue("b"))
    replica.written()
    replica.see(queue("gone/b"))

    assert [replica.written(after=0.1), replica.written()] == [[], ["b"]]
    assert [(one.severity.value, one.reason) for one in replica.events] == [("Warning", "ParentNotFound")]


def test_a_failed_write_is_repeated() -> None:
    replica = Replica(queue("a"), queue("b"))
    replica.api.faults.append(Fault(verb="replace", path="/a/", error=ConflictError("replace", 409)))

    assert [replica.written(), replica.written(), replica.written()] == [["a", "b"], ["a"], []]


def test_a_standby_writes_nothing() -> None:
    replica = Replica(queue("a"))
    replica.is_leading = False

    assert replica.written() == []


def test_the_metrics_of_a_queue_end_with_it() -> None:
    replica, labels = Replica(queue("measured", 2.5)), {"queue": "measured", "resource": "gpu"}
    replica.written()
    assert REGISTRY.get_sample_value("dra_scheduler_queue_quota", labels) == 2.5

    replica.cluster.remove(Queue, ObjectKey("", "measured"))
    replica.written()

    assert REGISTRY.get_sample_value("dra_scheduler_queue_quota", labels) is None
