"""Whichever role evicts a pod, the eviction gets one line in the log and counts once."""

import asyncio

import pytest
from msgspec.structs import replace
from structlog.testing import capture_logs

from dra_apiserver.client import MemoryApi
from dra_builders.values import pod
from dra_kube.errors import ThrottledError
from dra_operating.clock import ManualClock
from dra_operating.objects import bind_request
from dra_operator.api.events import Recorder, Regarding, warning
from dra_operator.metrics import REGISTRY
from dra_operator.roles.binder.role import EventReport
from dra_operator.roles.nodeclaims.writer import StepWriter
from dra_operator.roles.scheduler.writers.podgroups import GroupWriter
from dra_operator.watch.cache import Cache
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.bindrequests import BindPromise
from dra_scheduling.model.eviction_causes import EvictionCause

VICTIM, PREEMPTOR = pod("victim"), pod("p")
FOR_A_JOB = (EvictionCause.PREEMPT, EvictionCause.RECLAIM, EvictionCause.CONSOLIDATE, EvictionCause.OVERRUN)


async def by_the_binder(api, cause):
    report = EventReport(Recorder(api, "tester", ManualClock()))
    report.evicted(bind_request(PREEMPTOR, "gpu-0"), PREEMPTOR, VICTIM, cause.value)


async def by_the_scheduler(api, cause):
    events = asyncio.Queue()
    writer = GroupWriter(api, Cache(), events.put_nowait, served=(), may_write=lambda: True)
    writer.evict([EvictionRequest(JobKey("default", "g"), (VICTIM,), "why", cause)])
    tasks = [asyncio.create_task(writer.run())]
    await asyncio.wait_for(events.get(), 30)
    for task in tasks:
        task.cancel()


async def by_a_drain(api, _):
    await StepWriter(api, ManualClock()).evict(VICTIM)


async def by_a_forced_drain(api, _):
    await StepWriter(api, ManualClock()).end(VICTIM)


def counted(cause):
    return REGISTRY.get_sample_value("dra_scheduler_evictions_total", {"reason": cause.value}) or 0


@pytest.fixture
def api():
    api = MemoryApi()
    api.put("/api/v1/namespaces/default/pods/victim", {"metadata": {"name": "victim", "uid": VICTIM.metadata.uid}})
    return api


@pytest.mark.parametrize(
    ("evict", "cause"),
    [
        *((by_the_binder, one) for one in FOR_A_JOB),
        *((by_the_scheduler, one) for one in EvictionCause if one not in {*FOR_A_JOB, EvictionCause.NODE_DRAINED}),
        (by_a_drain, EvictionCause.NODE_DRAINED),
        (by_a_forced_drain, EvictionCause.NODE_DRAINED),
    ],
)
async def test_an_eviction_is_logged_and_counted_with_its_cause(api, evict, cause):
    before = counted(cause)

    with capture_logs() as logs:
        await evict(api, cause)

    (line,) = (one for one in logs if one["event"] == "evicted pod")
    assert (line["victim"], line["reason"]) == ("default/victim", cause.value)
    assert line.get("preemptor") == ("default/p" if cause in FOR_A_JOB else None)
    assert counted(cause) == before + 1


@pytest.mark.parametrize(
    ("evict", "cause"), [(by_the_scheduler, EvictionCause.STALE), (by_a_drain, EvictionCause.NODE_DRAINED)]
)
async def test_a_refused_eviction_is_neither_logged_nor_counted(api, evict, cause):
    before = counted(cause)
    api.before = lambda *_: ThrottledError("evict", 429)

    with capture_logs() as logs:
        await evict(api, cause)

    assert ([one for one in logs if one["event"] == "evicted pod"], counted(cause)) == ([], before)


def test_the_log_has_the_names_that_the_event_of_a_node_lacks() -> None:
    recorder = Recorder(MemoryApi(), "tester", ManualClock())
    node = Regarding(api_version="v1", kind="Node", namespace="", name="n1", uid="1")

    with capture_logs() as lines:
        for message in ("pod lab/train stays", "pod default/web stays"):
            recorder.report(warning(node, "Unconsolidatable", message))

    assert [(one["name"], one["message"]) for one in lines] == [("n1", "pod lab/train stays")]


@pytest.mark.parametrize(("cause", "is_named"), [(EvictionCause.MISSING_NODES, True), (EvictionCause.RECLAIM, False)])
async def test_the_message_for_a_victim_of_missing_nodes_names_them(api, cause, is_named):
    request, terms = bind_request(PREEMPTOR, "gpu-0"), BindPromise(reason="Reclaim", missing_nodes=tuple("abcdef"))
    request = replace(request, spec=replace(request.spec, promise=terms))

    with capture_logs() as logs:
        EventReport(Recorder(api, "tester", ManualClock())).evicted(request, PREEMPTOR, VICTIM, cause.value)

    (message,) = (one["why"] for one in logs if one["event"] == "evicted pod")
    assert ("nodes a, b, c, d and 2 more were missing" in message) == is_named
