"""The HoldSets follow the book of the leader, whatever becomes of single writes."""

from dra_apiserver.client import Fault, MemoryApi
from dra_kube.errors import UnclearError
from dra_operating.loop import run_briefly, running
from dra_operator.roles.scheduler.writers.holds import HoldWriter
from dra_operator.watch.cache import Cache
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.holds import COOLDOWN, Hold
from dra_scheduling.wire import read

FIRST, SECOND = (Hold(kind=COOLDOWN, id=name, node="n", until=30.0) for name in "ab")


class Replica:
    def __init__(self, *, is_leading=True):
        self.api, self.cache, self.cluster = MemoryApi(), Cache(), Cluster()
        self.writer = HoldWriter(self.api, self.cache, may_write=lambda: is_leading)
        self.cluster.stored_holds.set_writing(is_writing=True)

    def submit(self):
        self.writer.submit(self.cluster.stored_holds.take_outdated())

    def watch(self):
        for one in map(read, self.api.objects.values()):
            self.cache.put(one)
            self.cluster.apply(one)

    async def stored(self):
        self.submit()
        await run_briefly(self.writer.run())
        return [hold["id"] for one in self.api.objects.values() for hold in one["spec"]["holds"]]


async def test_the_object_is_created_changed_and_deleted_and_an_echo_writes_nothing():
    replica = Replica()
    for change, hold, ids in (("put", FIRST, ["a"]), ("put", SECOND, ["a", "b"]), ("end", FIRST, ["b"])):
        getattr(replica.cluster.holds, change)(hold)
        assert await replica.stored() == ids
        replica.watch()
        assert await replica.stored() == ids
    replica.cluster.holds.end(SECOND)
    assert await replica.stored() == []
    assert replica.api.verbs() == ["create", "replace", "replace", "delete"]


async def test_a_hold_that_ends_before_its_echo_does_not_come_back():
    replica = Replica()
    replica.cluster.holds.put(FIRST)
    await replica.stored()
    replica.cluster.holds.end(FIRST)
    assert await replica.stored() == ["a"]
    replica.watch()
    assert (await replica.stored(), len(replica.cluster.holds)) == ([], 0)


async def test_a_write_that_fails_is_repeated():
    replica = Replica()
    replica.api.faults.append(Fault(verb="create", path="holdsets", error=UnclearError("create", 500)))
    replica.cluster.holds.put(FIRST)
    replica.submit()
    async with running(replica.writer.run()):
        await replica.writer.drain(2)
    assert (replica.api.verbs(), len(replica.api.objects)) == (["create", "create"], 1)


async def test_only_the_leader_writes():
    replica = Replica(is_leading=False)
    replica.cluster.holds.put(FIRST)
    assert await replica.stored() == []
