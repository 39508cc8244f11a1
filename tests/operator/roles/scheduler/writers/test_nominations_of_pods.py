import msgspec
import pytest

from dra_apiserver.client import Fault, MemoryApi
from dra_builders.values import pod
from dra_cases.written_pods import with_wait
from dra_kube.api import Json
from dra_kube.errors import ConflictError
from dra_operating.clock import ManualClock
from dra_operating.loop import run_briefly
from dra_operating.objects import raw
from dra_operator.api.events import Recorder
from dra_operator.roles.scheduler.writers.pod_status import PodStatusWriter
from dra_operator.watch.cache import Cache
from dra_reports.status.wait_text import plain_text
from dra_scheduling.basics.refusals import ClusterEvent, FoldedReason
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.model.pods import PodStatus as Status
from dra_scheduling.state.assignments import Nominated, Unschedulable
from dra_scheduling.wire import read

PATH = "/api/v1/namespaces/default/pods/p"


def nominated(node_claim: str) -> Nominated:
    message = f"waits for NodeClaim {node_claim}"
    reason = FoldedReason(reason="Nominated", message=message, nodes=0)
    return Nominated(pod=pod("p"), message=message, reasons=(reason,), wake=ClusterEvent.POD, node_claim=node_claim)


class World:
    def __init__(self) -> None:
        self.api = MemoryApi()
        self.clock = ManualClock()
        self.cache = Cache()
        self.recorder = Recorder(self.api, "tester", self.clock)
        self.status = PodStatusWriter(self.api, self.recorder, self.cache, clock=self.clock, may_write=lambda: True)
        self.show(pod("p"))

    def show(self, value: Pod) -> None:
        self.cache.put(read(self.api.put(PATH, raw(value))))

    async def decide(self, outcome: Nominated) -> None:
        self.status.decided(outcome)
        await run_briefly(self.status.run(), self.recorder.run())
        self.clock.advance(100)

    def events(self) -> list[Json]:
        return [body for verb, path, body in self.api.calls if "/events" in path and verb in {"create", "patch"}]

    def conditions(self) -> list[Json]:
        return [body["status"]["conditions"][0] for _, path, body in self.api.calls if path == f"{PATH}/status"]


@pytest.fixture
def world() -> World:
    return World()


async def test_a_nominated_pod_says_what_it_waits_for(world: World) -> None:
    await world.decide(nominated("n-1"))

    (condition,) = world.conditions()
    (event,) = world.events()
    assert (condition["status"], condition["message"]) == ("False", "waits for NodeClaim n-1")
    assert (event["type"], event["reason"], event["message"]) == ("Normal", "Nominated", "waits for NodeClaim n-1")


async def test_a_pod_is_told_once_of_each_node_claim(world: World) -> None:
    for name in ("n-1", "n-1", "n-2"):
        await world.decide(nominated(name))

    assert [event["message"] for event in world.events()] == ["waits for NodeClaim n-1", "waits for NodeClaim n-2"]


async def test_what_an_earlier_process_told_is_not_told_again(world: World) -> None:
    earlier = World()
    await earlier.decide(nominated("n-1"))
    world.show(read(earlier.api.objects[PATH]))

    await world.decide(nominated("n-1"))

    assert (world.events(), world.conditions()) == ([], [])


async def test_what_an_older_scheduler_told_gets_its_value_and_no_second_event(world: World) -> None:
    condition = PodCondition(
        type="PodScheduled", status="False", reason="Unschedulable", message="waits for NodeClaim n-1"
    )
    world.show(msgspec.structs.replace(pod("p"), status=Status(conditions=(condition,))))

    await world.decide(nominated("n-1"))

    assert (world.events(), [one["message"] for one in world.conditions()]) == ([], [condition.message])


async def test_a_nominated_node_is_written_and_cleared_without_a_pause(world: World) -> None:
    for node in ("", "n1", ""):
        world.status.decided(msgspec.structs.replace(nominated("n-1"), node=node))
        await run_briefly(world.status.run())
        world.show(msgspec.structs.replace(pod("p"), status=Status(nominated_node_name=node)))

    written = [body["status"].get("nominatedNodeName", "untouched") for _, _, body in world.api.calls]
    assert written == ["untouched", "n1", None]


async def test_a_nomination_that_met_a_newer_pod_is_written_as_soon_as_that_is_seen(world: World) -> None:
    world.api.faults.append(Fault(verb="patch", path="/status", error=ConflictError("patch", 409)))
    world.status.decided(msgspec.structs.replace(nominated("n-1"), node="n1"))
    await run_briefly(world.status.run())

    world.status.changed(pod("p"))
    await run_briefly(world.status.run())

    assert world.api.objects[PATH]["status"]["nominatedNodeName"] == "n1"


@pytest.mark.parametrize(("seen", "written"), [("n1", ["n1", None]), ("of-an-autoscaler", ["n1"])])
async def test_only_an_own_nomination_is_cleared_if_it_is_seen_after_its_end(
    world: World, seen: str, written: list[str | None]
) -> None:
    world.show(with_wait(pod("p"), plain_text("Nominated", "waits for NodeClaim n-1")))
    for node in ("n1", ""):
        await world.decide(msgspec.structs.replace(nominated("n-1"), node=node))

    world.show(late := msgspec.structs.replace(pod("p"), status=Status(nominated_node_name=seen)))
    world.status.changed(late)
    await run_briefly(world.status.run())

    assert [body["status"]["nominatedNodeName"] for _, path, body in world.api.calls if PATH in path] == written


async def test_a_refused_pod_says_without_a_pause_that_it_gets_a_node(world: World) -> None:
    reason = FoldedReason(reason="BackedOff", message="no new node", nodes=0)
    refused = Unschedulable(pod=pod("p"), message="no new node", reasons=(reason,), wake=ClusterEvent.SUPPLY)
    for outcome in (refused, nominated("n-1")):
        world.status.decided(outcome)
        await run_briefly(world.status.run())

    assert [condition["message"] for condition in world.conditions()] == ["no new node", "waits for NodeClaim n-1"]
