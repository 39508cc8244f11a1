import pytest
from msgspec.structs import replace

from dra_apiserver.client import MemoryApi
from dra_binder.ports import WaitCause
from dra_builders.values import pod
from dra_operating.clock import ManualClock
from dra_operating.loop import run_briefly
from dra_operating.objects import bind_request
from dra_operator.api.events import Recorder
from dra_operator.roles.binder.role import EventReport
from dra_scheduling.jobs.job_names import Pseudonym


@pytest.mark.parametrize(
    ("ending", "said"),
    [
        ("bound", ("Normal", "Scheduled", "Successfully assigned default/p to n1")),
        ("waiting", ("Normal", "BindingConditionsPending", "Binding to n1: why")),
        ("failed", ("Warning", "BindFailed", "Could not bind to n1: why")),
    ],
)
async def test_a_pod_is_told_how_its_bind_goes(ending: str, said: tuple[str, str, str]) -> None:
    api = MemoryApi()
    recorder = Recorder(api, "tester", ManualClock())
    report = EventReport(recorder)
    request = bind_request(pod("p"), "gpu-0")

    match ending:
        case "bound":
            report.bound(request, pod("p"))
        case "waiting":
            report.waiting(request, pod("p"), "why", WaitCause.DEVICES)
        case _:
            report.failed(request, pod("p"), "why")
    await run_briefly(recorder.run())

    assert [(one["type"], one["reason"], one["message"]) for one in api.objects.values()] == [said]


@pytest.mark.parametrize(("group", "named"), [("", "pod default/p"), ("g", "podgroup default/g for pod default/p")])
async def test_a_victim_is_told_who_preempted_it(group: str, named: str) -> None:
    api = MemoryApi()
    recorder = Recorder(api, "tester", ManualClock())
    spec = pod("p").spec
    preemptor = replace(
        pod("p"), spec=replace(spec, scheduling_group=replace(spec.scheduling_group, pod_group_name=group))
    )

    EventReport(recorder).evicted(bind_request(preemptor, "gpu-0"), preemptor, pod("victim"), "Preempt")
    await run_briefly(recorder.run())

    told = {one["involvedObject"]["name"]: one["message"] for one in api.objects.values()}
    assert told["victim"] == f"Preempted by {named} on node n1 (reason: Preempt)"


@pytest.mark.parametrize(
    ("namespace", "notes"),
    [
        ("default", {"preemptor": "default/p"}),
        ("other", {"preemptor": "1234", "made-room-for": "pod 1234 of queue lab"}),
    ],
)
async def test_the_event_of_a_victim_has_its_last_cause_and_preemptor_but_no_foreign_name(namespace, notes) -> None:
    api = MemoryApi()
    recorder = Recorder(api, "tester", ManualClock(), identify=lambda *_: Pseudonym("1234", "lab"))
    preemptor = replace(pod("p"), metadata=replace(pod("p").metadata, namespace=namespace, uid="1234"))

    for cause in ("Preempt", "Reclaim"):
        EventReport(recorder).evicted(bind_request(preemptor, "gpu-0"), preemptor, pod("victim"), cause)
    await run_briefly(recorder.run())

    (stored,) = (one["metadata"]["annotations"] for one in api.objects.values() if one["reason"] == "Preempted")
    assert stored == {f"dra-scheduler.dev/{key}": text for key, text in (notes | {"cause": "Reclaim"}).items()}
