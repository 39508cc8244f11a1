import msgspec
import pytest

from dra_apiserver.client import Fault, MemoryApi
from dra_builders.values import pod
from dra_kube.api import STRATEGIC_PATCH, Json
from dra_kube.errors import error_of
from dra_operating.clock import ManualClock
from dra_operating.loop import run_briefly
from dra_operating.objects import raw
from dra_operator.api.events import Recorder
from dra_operator.roles.scheduler.writers.pod_status import EVENT_LIFE_SECONDS, PASSING_SECONDS, PodStatusWriter
from dra_operator.watch.cache import Cache
from dra_reports.status.wait_text import WaitText
from dra_scheduling.basics.refusals import ClusterEvent, FoldedReason
from dra_scheduling.model.metadata.wait_reason import LAST_WAIT, WaitReason, stored_reason
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.state.assignments import Assignment, Outcome, Unschedulable, Waiting
from dra_scheduling.wire import read

PATH = "/api/v1/namespaces/default/pods/p"


def refused(message: str = "0/1 nodes fit", value: Pod | None = None) -> Unschedulable:
    reason = FoldedReason(reason="NotEnoughDevices", message=message, nodes=1)
    return Unschedulable(pod=value or pod("p"), message=message, reasons=(reason,), wake=ClusterEvent.DEVICES)


def waiting(reason: str) -> Waiting:
    return Waiting(
        pod=pod("p"),
        message="waits",
        reasons=(FoldedReason(reason=reason, message="waits", nodes=0),),
        wake=ClusterEvent.POD,
    )


def with_condition(value: Pod, **fields: str) -> Pod:
    status = msgspec.structs.replace(value.status, conditions=(PodCondition(type="PodScheduled", **fields),))
    return msgspec.structs.replace(value, status=status)


class World:
    def __init__(self) -> None:
        self.api = MemoryApi()
        self.clock = ManualClock()
        self.cache = Cache()
        self.may_write = True
        self.recorder = Recorder(self.api, "tester", self.clock)
        self.status = PodStatusWriter(
            self.api, self.recorder, self.cache, clock=self.clock, may_write=lambda: self.may_write
        )
        self.show(pod("p"))

    def show(self, value: Pod) -> None:
        """Lets server and cache have the pod like this."""
        self.cache.put(read(self.api.server.put(raw(value))))

    async def decide(self, outcome: Outcome) -> None:
        self.status.decided(outcome)
        await self.run()

    async def run(self) -> None:
        await run_briefly(self.status.run(), self.recorder.run())

    def conditions(self) -> list[Json]:
        """Every condition written so far."""
        return [body["status"]["conditions"][0] for _, path, body in self.api.calls if path == f"{PATH}/status"]

    def stored(self) -> Pod:
        """Lets the cache catch up with the server, and returns the pod."""
        self.cache.put(value := read(self.api.objects[PATH]))
        self.status.changed(value)
        return value

    def event_counts(self) -> list[int]:
        return [value["count"] for path, value in self.api.objects.items() if "/events/" in path]


@pytest.fixture
def world() -> World:
    return World()


async def test_a_pod_says_why_no_node_takes_it(world: World) -> None:
    await world.decide(refused("0/1 nodes fit: no devices"))

    (condition,) = world.conditions()
    told = {key: condition[key] for key in ("type", "status", "reason", "message")}
    assert told == {
        "type": "PodScheduled",
        "status": "False",
        "reason": "Unschedulable",
        "message": "0/1 nodes fit: no devices",
    }
    assert "lastTransitionTime" in condition
    assert world.event_counts() == [1]


async def test_a_write_is_meant_for_this_pod_and_not_for_the_next_of_its_name(world: World) -> None:
    world.api.put(PATH, raw(pod("p"), uid="another"))

    await world.decide(refused())

    assert world.api.objects[PATH]["metadata"]["uid"] == "another"
    assert "conditions" not in world.api.objects[PATH].get("status", {})


async def test_what_the_pod_says_already_is_not_written_again(world: World) -> None:
    earlier = World()
    await earlier.decide(refused("0/1 nodes fit"))
    world.show(earlier.stored())

    await world.decide(refused("0/1 nodes fit"))

    assert world.conditions() == []


async def test_value_and_message_go_into_one_write(world: World) -> None:
    reason = WaitReason(cause="NotEnoughDevices", detail="at most 1 free", needs="2 GPUs", nodes=3)

    world.status.decided(refused(), text=WaitText(reason, ("too few devices",)))
    await world.run()

    (body,) = (body for _, path, body in world.api.calls if path.startswith(PATH))
    assert [one["type"] for one in body["status"]["conditions"]] == ["PodScheduled", LAST_WAIT]
    assert body["status"]["conditions"][0]["message"] == "too few devices"
    assert msgspec.structs.replace(stored_reason(world.stored()), gist=0, length=0, checksum=0) == reason


@pytest.mark.parametrize(
    ("outcome", "reason", "events"),
    # A refusal is reported once by each process, whatever the pod says.
    [(refused(), "Unschedulable", [1]), (waiting("ClaimMissing"), "ClaimMissing", [])],
)
async def test_a_message_without_a_value_gets_it_by_one_write_that_is_no_news(world: World, outcome, reason, events):
    world.show(with_condition(pod("p"), status="False", reason=reason, message=outcome.message))

    for _ in range(3):
        await world.decide(outcome)
        world.clock.advance(100)
        await world.run()
        assert stored_reason(world.stored()).detail == outcome.message

    assert ([one["message"] for one in world.conditions()], world.event_counts()) == ([outcome.message], events)


async def test_a_value_does_not_count_once_an_older_scheduler_has_rewritten_its_message(world: World) -> None:
    await world.decide(refused("ours"))
    theirs = {"status": {"conditions": [{"type": "PodScheduled", "message": "theirs"}]}}
    world.api.server.call("PATCH", f"{PATH}/status", theirs, STRATEGIC_PATCH)
    assert [one.type for one in world.stored().status.conditions] == ["PodScheduled", LAST_WAIT]
    assert stored_reason(world.stored()) is None
    world.clock.advance(100)

    await world.decide(refused("ours"))

    assert [one["message"] for one in world.conditions()] == ["ours", "ours"]
    assert stored_reason(world.stored()).detail == "ours"


async def test_another_message_keeps_the_time_since_which_the_pod_waits(world: World) -> None:
    world.show(with_condition(pod("p"), status="False", reason="Unschedulable", message="old"))

    await world.decide(refused("new"))

    (condition,) = world.conditions()
    assert "lastTransitionTime" not in condition


async def test_a_message_that_keeps_changing_is_written_now_and_then(world: World) -> None:
    for second in range(100):
        await world.decide(refused(f"message {second}"))
        world.clock.advance(1)

    # At once, then after pauses of 1, 2, 4, 8, 16, 32 and 60 seconds.
    assert [one["message"].split()[1] for one in world.conditions()] == ["0", "1", "3", "7", "15", "31", "63"]


async def test_the_last_message_is_written_in_the_end(world: World) -> None:
    await world.decide(refused("first"))
    await world.decide(refused("second"))
    await world.decide(refused("third"))
    world.clock.advance(1)

    await world.run()

    assert [one["message"] for one in world.conditions()] == ["first", "third"]


async def test_an_event_is_repeated_only_before_the_server_would_delete_it(world: World) -> None:
    for _ in range(50):
        await world.decide(refused())
        world.clock.advance(EVENT_LIFE_SECONDS / 20)

    assert world.event_counts() == [3]


@pytest.mark.parametrize(("reason", "events"), [("ClaimMissing", [1]), ("ClaimNotCreated", [])])
async def test_a_pod_that_waits_for_others_is_told_once_it_has_waited(
    world: World, reason: str, events: list[int]
) -> None:
    await world.decide(waiting(reason))
    assert (world.conditions(), world.event_counts()) == ([], [])

    world.clock.advance(PASSING_SECONDS)
    await world.run()

    assert [one["reason"] for one in world.conditions()] == [reason]
    assert world.event_counts() == events


async def test_a_pod_that_waits_for_its_claim_for_a_moment_is_not_written_to(world: World) -> None:
    await world.decide(waiting("ClaimMissing"))
    world.clock.advance(PASSING_SECONDS / 2)
    await world.decide(Assignment(pod=pod("p"), node="n"))
    world.clock.advance(PASSING_SECONDS)
    await world.run()

    assert world.conditions() == []


async def test_pods_that_waited_for_a_moment_keep_no_others_from_being_told(world: World) -> None:
    for number in range(200):
        passing = pod(f"p{number}")
        world.status.decided(msgspec.structs.replace(waiting("ClaimMissing"), pod=passing))
        world.status.decided(Assignment(pod=passing, node="n"))
    world.clock.advance(PASSING_SECONDS + 1)

    await world.decide(refused())

    assert len(world.conditions()) == 1


async def test_what_the_server_says_about_gates_is_left_alone(world: World) -> None:
    world.show(with_condition(pod("p"), status="False", reason="SchedulingGated", message="the server's own words"))

    await world.decide(waiting("SchedulingGated"))

    assert world.conditions() == []


async def test_nothing_is_written_about_a_pod_that_has_gone(world: World) -> None:
    world.status.decided(refused())
    world.status.removed(pod("p"))

    await world.run()

    assert world.conditions() == []


async def test_nothing_is_written_about_a_pod_that_was_placed_meanwhile(world: World) -> None:
    world.status.decided(refused())
    world.status.decided(Assignment(pod=pod("p"), node="n"))

    await world.run()

    assert world.conditions() == []


async def test_a_replica_that_does_not_lead_writes_nothing(world: World) -> None:
    world.may_write = False

    await world.decide(refused())

    assert world.conditions() == []


@pytest.mark.parametrize(
    ("code", "is_cached", "pauses"),
    [(429, True, [5, 5, 5]), (500, True, [1, 2, 4]), (401, True, [1, 2, 4]), (500, False, [1, 2, 4])],
)
async def test_a_refused_write_is_repeated_after_a_pause(world: World, code, is_cached, pauses) -> None:
    error = error_of("patch", code, {}, {"Retry-After": "5"})
    world.api.faults += [Fault(verb="patch", path="/status", error=error) for _ in pauses]
    if not is_cached:
        world.cache.drop(Pod, pod("p").key, pod("p").metadata.uid)
    await world.decide(refused())

    for tries, pause in enumerate(pauses, 1):
        for seconds in (pause - 0.5, 0.5):
            assert len(world.conditions()) == tries
            world.clock.advance(seconds)
            await world.run()
    assert [one.type for one in world.stored().status.conditions] == ["PodScheduled", LAST_WAIT]


@pytest.mark.parametrize(("reason", "later"), [("SchedulingGated", []), ("GangIncomplete", ["GangIncomplete"])])
async def test_a_gated_pod_keeps_the_status_that_multikueue_mirrors(world: World, reason, later) -> None:
    plain = raw(with_condition(pod("p"), status="True"))
    world.show(gated := read(plain | {"spec": plain["spec"] | {"schedulingGates": [{"name": "a.com/gate"}]}}))
    world.status.waits(gated, reason, "waits")
    world.clock.advance(PASSING_SECONDS)
    await world.run()
    assert world.conditions() == []

    world.show(pod("p"))
    world.status.changed(pod("p"))
    await world.run()
    assert [one["reason"] for one in world.conditions()] == later


async def test_many_pods_are_told_at_a_bounded_rate(world: World) -> None:
    for number in range(200):
        world.show(pod(f"p{number}"))
        world.status.decided(refused(value=pod(f"p{number}")))
    await world.run()

    assert sum(path.endswith("/status") for _, path, _ in world.api.calls) == 50


async def test_a_pod_over_the_limit_of_its_queue_asks_no_autoscaler_for_a_node(world: World) -> None:
    reason = FoldedReason(reason="OverLimit", message="3 > 2", nodes=0)

    await world.decide(Unschedulable(pod=pod("p"), message="3 > 2", reasons=(reason,), wake=ClusterEvent.CHARGES))

    assert [one["reason"] for one in world.conditions()] == ["OverLimit"]


async def test_a_namespace_with_very_many_pods_holds_up_no_other() -> None:
    world = World()
    for number in range(1_000):
        many = pod(f"f{number}")
        many = msgspec.structs.replace(many, metadata=msgspec.structs.replace(many.metadata, namespace="flood"))
        world.status.decided(refused(value=many))

    await world.decide(refused())

    assert (len(world.conditions()), world.event_counts()) == (1, [1])


async def test_a_long_error_is_cut_in_the_condition_and_whole_in_an_event(world: World) -> None:
    error = "could not write: " + "denied by a policy, " * 20 + "the end"

    world.status.refused(pod("p"), "BindRequestNotWritten", error)
    await world.run()

    (condition,) = world.conditions()
    assert error.startswith(condition["message"])
    assert 200 < len(condition["message"]) <= 250
    assert [one["message"] for path, one in world.api.objects.items() if "/events/" in path] == [error]


async def test_the_event_follows_each_change_in_the_kinds_of_reasons(world: World) -> None:
    closing = FoldedReason(reason="MaintenanceAhead", message="closing", nodes=1)
    both = msgspec.structs.replace(refused("full or closing"), reasons=(*refused().reasons, closing))
    for outcome in (refused(), waiting("QueuePaused"), refused(), both):
        world.cache.put(read(world.api.objects[PATH]))
        await world.decide(outcome)
        world.clock.advance(2)
        await world.run()

        assert [one["message"] for path, one in world.api.objects.items() if "/events/" in path] == [outcome.message]


async def test_reasons_that_keep_changing_bring_no_more_events_than_conditions(world: World) -> None:
    for second in range(100):
        world.cache.put(read(world.api.objects[PATH]))
        await world.decide(waiting(f"Reason{second}"))
        world.clock.advance(1)

    assert world.event_counts() == [len(world.conditions())] == [7]
