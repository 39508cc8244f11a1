"""The API server can time out on the status of a PodGroup with thousands of subgroups."""

import asyncio

from dra_apiserver.client import MemoryApi
from dra_kube.api import Json
from dra_operator.api_resources import BY_KIND
from dra_operator.roles.scheduler.writers.podgroups import GroupWriter
from dra_operator.watch.cache import Cache
from dra_reports.status.group_status import SCHEDULED, GroupReport
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.podgroups import GroupResources, PodGroup


async def test_a_write_that_hangs_does_not_hold_up_other_groups() -> None:
    written = asyncio.Queue[str]()

    class SlowApi(MemoryApi):
        async def request(self, method: str, path: str, body: Json) -> Json:
            if "huge" in path:
                await asyncio.Event().wait()
            written.put_nowait(body["metadata"]["name"])
            return body

    cache, scheduled = Cache(), Condition(SCHEDULED, "True", SCHEDULED)
    writer = GroupWriter(SlowApi(), cache, print, served=(BY_KIND[PodGroup],), may_write=lambda: True)
    for key in (JobKey("default", "huge"), JobKey("default", "small")):
        cache.put(PodGroup(ObjectMeta(name=key.name, namespace=key.namespace, uid=key.name, resource_version="1")))
        report = GroupReport(
            key=key, uid=key.name, placed=1, pending=0, scheduled=scheduled, stale=None, resources=GroupResources()
        )
        writer.submit([(key, report)])
    tasks = [asyncio.create_task(writer.run())]

    assert await asyncio.wait_for(written.get(), 30) == "small"

    for task in tasks:
        task.cancel()
