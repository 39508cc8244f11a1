"""Replicas move one after the other for one job, while its room and theirs is held."""

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_scheduling.cycle.evictions.preempt import Preemption
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.cycle.search_policy import STEPS_PER_SECOND
from dra_scheduling.model.crds.holds import MOVE
from dra_scheduling.model.pods import Pod, PodCondition

REPLICA = {"gpus": 1, "queue": "q", "replicaOf": "web", "is": "preemptible", "started": 60, "budget": "web"}
RIVAL = {"gpus": 1, "queue": "other"}
pytestmark = pytest.mark.parametrize("restart", RESTARTS)


def world_of(restart: str, count: int = 2, **more: Json) -> RestartedWorld:
    """Return replicas on a, which h needs. Node b has just the room for them."""
    pods = {f"r{number}": REPLICA | {"runs": "a"} for number in range(count)}
    pods |= {"fixed": {"runs": "b", "gpus": 4 - count, "queue": "q"}, "h": {"gpus": 4, "queue": "p"}}
    said = {"nodes": {name: {"gpus": 4} for name in "ab"}, "quotas": {"p": 4, "q": 4, "other": 0}, "pods": pods}
    world = RestartedWorld(said | more, DEFAULT_SETTINGS, restart)
    world.step(2)
    return world


def set_ready(world: RestartedWorld, name: str, *, is_ready: bool) -> None:
    pod = world.pod(name)
    world.put(replace(pod, status=replace(pod.status, conditions=(PodCondition("Ready", str(is_ready)),))))


def replace_victim(world: RestartedWorld, name: str) -> None:
    """Let the last victim go, and its replacement start on b without being ready."""
    world.terminates(world.victims[-1])
    world.put(*objects({"pods": {name: REPLICA}}))
    world.step(2)
    world.finish_evictions()
    world.step(2)
    assert world.placed[name] == "b"
    world.carry_out(world.requests[name])
    set_ready(world, name, is_ready=False)


@pytest.mark.parametrize("count", [2, 3])
def test_each_replica_goes_once_the_last_is_ready_and_no_later_pod_takes_the_room(restart: str, count: int) -> None:
    world = world_of(restart, count)
    world.put(*objects({"pods": {"rival": RIVAL}}))
    for number in range(count):
        assert len(world.victims) == number + 1
        replace_victim(world, f"new{number}")
        world.step(200)
        assert len(world.victims) == number + 1
        set_ready(world, f"new{number}", is_ready=True)
        world.step(2)
    assert sorted(world.victims) == [f"r{number}" for number in range(count)]
    assert world.placed == {"h": "a"}


def test_a_budget_of_one_sets_the_pace(restart: str) -> None:
    world = world_of(restart, budgets={"web": 1})
    world.put(*objects_of({"budgets": {"web": 0}}), *objects({"pods": {"rival": RIVAL}}))
    replace_victim(world, "new")
    set_ready(world, "new", is_ready=True)
    world.step(20)
    assert (world.victims, world.placed) == (["r0"], {})
    world.put(*objects_of({"budgets": {"web": 1}}))
    world.step(2)
    assert (world.victims, world.placed) == (["r0", "r1"], {})


def test_the_room_is_given_up_if_the_replacement_never_gets_ready(restart: str) -> None:
    world = world_of(restart)
    replace_victim(world, "new")
    world.step(10)
    world.run(1_900)
    assert (world.victims, world.requests) == (["r0"], {})
    assert not world.cluster.holds.of_kind(MOVE)


def test_the_later_replica_stays_if_the_job_is_deleted(restart: str) -> None:
    world = world_of(restart)
    replace_victim(world, "new")
    world.drop(Pod, "h")
    set_ready(world, "new", is_ready=True)
    world.step(10)
    assert world.victims == ["r0"]
    assert not world.cluster.holds.of_kind(MOVE)


@pytest.mark.parametrize(("first", "victims"), [({}, ["r0"]), ({"runs": "b"}, [])], ids=["waits", "runs"])
def test_no_turns_begin_while_a_member_of_a_gang_without_devices_would_idle(
    restart: str, first: Json, victims: list[str]
) -> None:
    pods = {f"r{number}": REPLICA | {"runs": "a", "cpu": 2} for number in range(2)}
    pods["first"] = {"cpu": 1, "group": "g", **first}
    pods["h"] = {"cpu": 3, "count": 4, "selector": {"kubernetes.io/hostname": "a"}, "group": "g"}
    nodes = {"a": {"cpu": 12, "gpus": 2}, "b": {"cpu": 5, "gpus": 2}}

    assert world_of(restart, nodes=nodes, pods=pods, groups={"g": {"min": 5, "queue": "q"}}).victims == victims


def borrowed_node() -> Json:
    return {"nodes": {"c": {"gpus": 4}}, "pods": {"x": {"runs": "c", "gpus": 4, "queue": "other"}}}


def test_a_job_within_quota_does_not_await_the_turn_once_borrowed_work_can_leave(restart: str) -> None:
    world = world_of(restart)
    replace_victim(world, "new")
    world.step(10)
    world.put(*objects(borrowed_node()))
    world.step(5)
    assert world.victims == ["r0", "x"]


def test_nor_does_it_begin_with_turns_then(restart: str) -> None:
    pods = {f"r{number}": REPLICA | {"runs": "a"} for number in range(2)} | borrowed_node()["pods"]
    pods |= {"fixed": {"runs": "b", "gpus": 2, "queue": "q"}, "h": {"gpus": 4, "queue": "p"}}
    assert world_of(restart, nodes={name: {"gpus": 4} for name in "abc"}, pods=pods).victims == ["x"]


def test_the_search_for_such_work_backs_off_and_goes_on_by_itself(restart: str, monkeypatch) -> None:
    world, searched_at = world_of(restart), []
    replace_victim(world, "new")
    world.step(10)
    checked = Preemption.checked

    def costly(self, preemptor, now, *more):
        searched_at.append(now)
        return replace(checked(self, preemptor, now, *more), steps=100 * STEPS_PER_SECOND)

    monkeypatch.setattr(Preemption, "checked", costly)
    for number in range(10):
        world.put(*objects({"nodes": {f"cpu{number}": {}}}))
        world.run(3)
    world.put(*objects(borrowed_node()))
    world.run(3)
    assert (len(searched_at), world.victims) == (1, ["r0"])
    world.step(100)
    assert set(world.victims) == {"r0", "x"}
