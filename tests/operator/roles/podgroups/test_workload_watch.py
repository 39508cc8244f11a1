"""A watch of a custom kind, on a server that expires versions and loses the CRD."""

import asyncio
from collections.abc import AsyncIterator

from dra_apiserver.client import Fault, MemoryApi
from dra_apiserver.served_kinds import custom_kind
from dra_kube.api import Json
from dra_kube.errors import ApiError
from dra_operating.loop import on_virtual_clock, running
from dra_operator.roles.podgroups.workload_watch import WorkloadWatch
from dra_scheduling.grouping.pod_grouper import PodGrouper
from dra_scheduling.jobs.owners.owner_kinds import WATCHED_OWNERS

(MPI,) = (one for one in WATCHED_OWNERS if one.kind == "MPIJob")
OLDER = custom_kind("kubeflow.org/v1", "MPIJob")


def workload(name: str) -> Json:
    return {"metadata": {"name": name, "namespace": "n", "resourceVersion": "9"}}


class ExpiringApi(MemoryApi):
    """Each watch reports two changes and expires; by then the CRD is gone."""

    async def watch(self, path: str, version: str, *, accept: str = "") -> AsyncIterator[Json]:
        yield {"type": "ADDED", "object": workload("c") | {"spec": "unreadable"}}
        yield {"type": "DELETED", "object": workload("a")}
        self.server.withdraw("mpijobs")
        yield {"type": "ERROR", "object": {"code": 410}}


@on_virtual_clock
async def test_the_workloads_follow_the_server_in_its_older_version() -> None:
    api, grouper, seen = ExpiringApi(), PodGrouper(frozenset()), asyncio.Queue[str]()
    api.server.serve(OLDER)
    for name in "ab":
        api.put(OLDER.path("n", name), workload(name))

    def note(_: object) -> None:
        seen.put_nowait("".join(one.key.name for one in grouper.workloads(MPI)))

    task = asyncio.create_task(WorkloadWatch(api, MPI, grouper, note).run())
    states = [await asyncio.wait_for(seen.get(), 60) for _ in range(6)]
    task.cancel()

    assert states == ["a", "ab", "abc", "bc", "c", ""]


class MuteApi(MemoryApi):
    """Watches end without an event, and from the first one on two lists fail."""

    async def watch(self, path: str, version: str, *, accept: str = "") -> AsyncIterator[Json]:
        self.faults += [Fault(verb="get", path=r"/v1/mpijobs\?limit", error=ApiError("list", 500))] * 2
        nothing: list[Json] = []
        for event in nothing:
            yield event


@on_virtual_clock
async def test_a_mute_watch_whose_lists_fail_is_a_problem_until_one_works() -> None:
    api = MuteApi()
    api.server.serve(OLDER)
    watch = WorkloadWatch(api, MPI, PodGrouper(frozenset()), lambda _: None)

    async def until(*, has_problem: bool) -> str:
        while bool(watch.problem) is not has_problem:
            watch.expect()
            await asyncio.sleep(0.05)
        return watch.problem

    async with running(watch.run()), asyncio.timeout(60):
        assert (await until(has_problem=True)).startswith("mpijobs.kubeflow.org: its list fails: ")
        await until(has_problem=False)
