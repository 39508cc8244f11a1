"""Gangs over time: what wakes them, how their decisions are grouped, and what follows a failed bind."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import members, racks
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_loop.loop import Loop
from dra_reports.status.group_status import group_report
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.pending.scheduling_queue import SAFETY_NET
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequest, BindRequestStatus
from dra_scheduling.model.crds.podgroups import PriorityClass
from dra_scheduling.state.assignments import Assignment

PAIR = {"groups": {"g": {"min": 2, "required": "rack"}}, "pods": {"p": members("2x1")}}


class World(Loop):
    def __init__(self, *worlds: Json, cycle_pods: int = 100) -> None:
        super().__init__((), SchedulerSettings(cycle_pods=cycle_pods), 100.0)
        self.put(*objects_of(*worlds))

    def decide(self) -> Decisions:
        self.now += 5
        return self.scheduler.decide(self.now)

    def groups(self) -> list[list[str]]:
        return [[one.pod.metadata.name for one in group.members] for group in self.decide().bind_groups]

    def reasons(self) -> list[str]:
        return [one.reasons[0].reason for one in self.decide().conditions]


def failed(assignment: Assignment) -> BindRequest:
    request = bind_request(assignment)
    status = BindRequestStatus(phase=FAILED, failed_attempts=1, observed_generation=1)
    return replace(request, metadata=replace(request.metadata, generation=1), status=status)


def test_a_gang_starts_with_the_last_thing_that_it_needs_in_any_order() -> None:
    nodes = racks("2:a", served_by="plugin")
    for *first, last in permutations(objects(nodes, PAIR)):
        world = World()
        for value in first:
            world.put(value)
            assert world.groups() == []
        world.put(last)
        assert world.groups() == [["p-00", "p-01"]]
        assert world.decide().is_empty


def test_a_gang_larger_than_a_cycle_is_one_group() -> None:
    world = World(racks("8"), {"groups": {"g": {"min": 5}}, "pods": {"p": members("5x1")}}, cycle_pods=2)

    assert list(map(len, world.groups())) == [5]


def test_the_surplus_is_bound_only_after_the_minimum() -> None:
    world = World(racks("8:a", served_by="plugin"), {**PAIR, "pods": {"p": members("3x1")}})

    found = [(one.gang, one.follows, one.is_plain) for one in world.decide().assignments]

    assert found == [(("p-00", "p-01"), "", False), (("p-00", "p-01"), "", False), ((), "p-00", False)]


@pytest.mark.parametrize("written", [0, 2])
def test_the_surplus_does_not_stand_in_for_a_minimum_that_failed(written: int) -> None:
    world = World(racks("8:a"), {**PAIR, "pods": {"p": members("4x1")}})
    first, second, *surplus = world.decide().assignments

    world.put(failed(first), failed(second), *map(bind_request, surplus[:written]))
    assert world.reasons() == ["GangBeingBound"] * 2

    world.put(*map(failed, surplus))
    assert world.groups() == [["p-00", "p-01"], ["p-02"], ["p-03"]]


def test_a_gang_that_does_not_fit_leaves_the_room_to_others() -> None:
    world = World(racks("1:a"), PAIR, {"pods": {"z": {"asks": members("1x1")["asks"]}}})

    assert world.groups() == [["z"]]


def test_a_member_that_the_minimum_does_without_is_shown_why_it_waits() -> None:
    world = World(racks("2:a"), PAIR, {"pods": {"a": members("1x3")}})

    told = [one.pod.metadata.name for _ in range(3) for one in world.decide().outcomes]

    assert told == ["p-00", "p-01", "a-00"]


def test_a_lower_minimum_lets_a_gang_start() -> None:
    """U24 of kube-scheduler's tables. Here a higher minimum gives a turn too, so that the reason stays true."""
    world = World(racks("1:a"), PAIR)
    assert world.reasons() == ["GangDoesNotFit"] * 2
    world.put(*objects({"groups": {"g": {"min": 3}}}))
    assert world.reasons() == ["GangIncomplete"] * 2

    world.put(*objects({"groups": {"g": {"min": 1}}}))

    assert world.groups() == [["p-00"]]


def test_a_group_has_the_priority_of_its_class_or_else_of_its_pods() -> None:
    world = World({"groups": {"g": {"spec": {"priorityClassName": "high"}}}, "pods": {"p": members({"priority": 7})}})
    high, jobs = PriorityClass(ObjectMeta(name="high"), 100), world.scheduler.cluster.jobs

    world.put(high)
    assert [(job.priority, job.may_borrow_whole) for job in jobs] == [(100, False)]
    world.remove(high)
    assert [(job.priority, job.may_borrow_whole) for job in jobs] == [(7, True)]


@pytest.fixture(params=["one bind failed", "restarted between two writes"])
def half(request: pytest.FixtureRequest) -> tuple[World, Assignment]:
    """A world in which only the first member of a pair has a living BindRequest."""
    world = World(racks("3:a 3:b"), PAIR)
    first, second = world.decide().assignments
    if request.param == "one bind failed":
        world.put(failed(second))
    else:
        world = World(racks("3:a 3:b"), PAIR)
    world.put(bind_request(first))
    assert world.reasons() == ["GangBeingBound"]
    return world, first


def test_half_a_gang_that_is_undone_is_decided_again_as_a_whole(half: tuple[World, Assignment]) -> None:
    world, first = half

    world.put(failed(first))

    assert not world.scheduler.decide(world.now).assignments
    assert world.groups() == [["p-00", "p-01"]]


def test_half_a_gang_that_is_bound_is_completed_in_its_rack(half: tuple[World, Assignment]) -> None:
    world, first = half

    world.put(*objects(racks("3:a 1:b")), replace(first.pod, spec=replace(first.pod.spec, node_name=first.node)))

    assert [(one.node, one.gang, one.follows) for one in world.decide().assignments] == [("n0", (), "")]


def test_fifty_failed_tries_of_a_gang_leave_nothing_behind() -> None:
    """KAI-Scheduler#1217."""
    nodes = {f"n{number}": {"gpus": 4} for number in range(15)}
    pods = {"p": {"count": 16, "gpus": 4, "group": "g"}}
    world = VictimWorld(objects_of({"nodes": nodes, "groups": {"g": {"min": 16}}, "pods": pods}))
    for number in range(50):
        world.put(*objects({"priorities": {"unused": number}}))
        assert sum(len(one.conditions) for one in world.run(SAFETY_NET)) == 16
        world.assert_consistent()

    world.put(*objects({"nodes": {"last": {"gpus": 4}}}))
    world.run(1)

    assert len(set(world.placed.values())) == 16


def test_a_group_that_backs_off_names_the_member_that_failed() -> None:
    world = World(racks("2:a"), PAIR)
    first, second = map(failed, world.decide().assignments)
    world.put(first, replace(second, status=replace(second.status, reason="denied")))

    (job,) = world.scheduler.cluster.jobs
    found = group_report(world.scheduler.cluster, job, {}).scheduled

    assert (found.reason, found.message) == ("BindFailed", "pod p-01 was not bound: denied")
