"""What outlasts a promise: the rest of a half-evicted gang, the count for the brake, and no inherited victim."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import gpu_resource, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionSettings

NO_BRAKE = SchedulerSettings(eviction=EvictionSettings(brake=False))
NEVER_STALE = replace(NO_BRAKE, staleness_seconds=-1)
GROUPS = {
    "gang": ({"groups": {"g": {"min": 3}}}, {"runs": "a", "group": "g"}),
    "disruption mode": ({"native": {"g": {"disruptionMode": {"all": {}}}}}, {"runs": "a", "in": "g"}),
}
SYSTEM = {"namespace": "kube-system", "priority": 2_000_000_000, "spec": {"priorityClassName": "system-node-critical"}}


def add(world, **more):
    world.put(*objects_of(more))
    world.run()


def wait(world, seconds):
    for _ in range(seconds):
        world.run(1)


def records(world):
    return [one for one in world.objects if isinstance(one, EvictionRecord)]


def promised_gang(kind="gang", **more):
    group, member = GROUPS[kind]
    pods = {name: {**member, "budget": "b"} for name in "klm"} | {"h": {"priority": 9, "cpu": 3}}
    world = VictimWorld(objects_of({**group, **more, "nodes": {"a": {"cpu": 3}}, "pods": pods}), NEVER_STALE)
    world.run()
    assert world.victims == ["k", "l", "m"]
    return world


def delete_preemptor(world):
    world.drop(Pod, "h")
    world.drop(BindRequest, "h")


@pytest.mark.parametrize("kind", GROUPS)
@pytest.mark.parametrize("restarts_after", range(4))
def test_a_gang_is_finished_when_its_preemptor_is_deleted(kind, restarts_after):
    world = promised_gang(kind)
    for number, step in enumerate((lambda: None, lambda: world.drop(Pod, "k"), lambda: delete_preemptor(world))):
        step()
        if number == restarts_after:
            world.restart()
    wait(world, 6)
    assert world.stranded == ["l", "m"]

    world.drop(Pod, "l")
    wait(world, 15)
    assert world.stranded == ["l", "m", "m"]
    world.drop(Pod, "m")
    wait(world, 2)
    assert not records(world)


def test_a_gang_is_finished_when_an_eviction_crosses_the_placement_of_its_preemptor_elsewhere():
    world = promised_gang()
    add(world, nodes={"b": {"cpu": 3}})
    assert world.placed == {"h": "b"}
    wait(world, 2)
    world.drop(Pod, "k")
    wait(world, 4)
    assert world.stranded == ["l", "m"]


def test_a_promise_whose_record_was_never_written_is_taken_over():
    world = promised_gang()
    world.drop(EvictionRecord, records(world)[0].metadata.name)
    world.restart()
    world.run()
    world.drop(Pod, "k")
    delete_preemptor(world)
    wait(world, 6)
    assert world.stranded == ["l", "m"]


@pytest.mark.parametrize("phase", ["Running", "Failed"])
def test_a_gang_of_which_nobody_was_evicted_stays(phase):
    world = promised_gang()
    add(world, pods={"k": {"runs": "a", "group": "g", "phase": phase}})
    delete_preemptor(world)
    wait(world, 6)
    assert not records(world)
    world.drop(Pod, "l")
    wait(world, 30)
    assert not world.stranded


def test_a_gang_that_is_whole_again_stays():
    world = promised_gang()
    world.drop(Pod, "k")
    delete_preemptor(world)
    add(world, pods={"new": {"group": "g"}})
    wait(world, 30)
    assert (world.placed, world.stranded, records(world)) == ({"new": "a"}, [], [])


def test_the_rest_of_a_gang_goes_as_its_budget_allows():
    world = promised_gang(budgets={"b": 3})
    world.drop(Pod, "k")
    add(world, budgets={"b": 0})
    delete_preemptor(world)
    wait(world, 6)
    assert not world.stranded
    assert "protected by PodDisruptionBudget" in world.notices[0]
    add(world, budgets={"b": 1})
    wait(world, 15)
    assert world.stranded == ["l"]


def test_a_job_that_displaces_a_nominee_does_not_inherit_its_victims():
    gang = {"runs": "a", "gpus": 2, "group": "g"}
    start = {"nodes": {"a": {"gpus": 4}}, "quotas": {"p": 2, "q": 2}, "groups": {"g": {"min": 2, "queue": "p"}}}
    world = VictimWorld(objects_of({**start, "pods": {"k": gang, "l": gang, "small": {"gpus": 1, "queue": "q"}}}))
    world.run()
    add(world, pods={"wide": {"gpus": 4, "queue": "q", "priority": 9}})
    assert (list(world.requests), world.victims) == (["small"], ["k", "l"])
    assert "nominated, with victims that still run" in world.says["wide"]

    add(world, pods={name: {**gang, "deleting": True} for name in "kl"})
    world.run(2)
    assert (list(world.requests), world.victims) == (["wide"], ["k", "l"])


def test_a_reclaimed_gang_moves_no_pod_to_come_back_above_its_share():
    def job(queue, gpus, minute, **more):
        created = {"creationTimestamp": time_of(NOW - 600 + 60 * minute)}
        return {"queue": queue, "gpus": gpus, "moves": True, "metadata": created, **more}

    pods = {
        **{f"train{name}": job("p", 2, 0, group="train", runs=name, replaces="train") for name in "abc"},
        **{f"sweep{name}": job("q", 4, 1, group="sweep", replaces="sweep") for name in "12"},
        "eval": job("p", 2, 2, runs="b", started=500),
        "notebook": job("q", 1, 3, runs="c", priority=50),
    }
    groups = {"train": {"min": 3, "queue": "p"}, "sweep": {"min": 1, "queue": "q"}}
    start = {"nodes": {name: {"gpus": 4} for name in "abc"}, "quotas": {"p": 6, "q": 6}, "groups": groups}
    played = SimulatedCluster(
        objects_of({**start, "pods": pods}), replace(NO_BRAKE, gpu=gpu_resource()), (), time_of(NOW)
    )

    played.run_for(600)

    evicted = [(one.pod.metadata.name, one.reason) for one in played.evictions.done]
    assert sorted(evicted) == [(f"train{name}", "Reclaim") for name in "abc"]


class Loop:
    """A pod of one controller that returns after each eviction, and an endless supply of preemptors."""

    def __init__(self, settings=SchedulerSettings(), *, restarts=False):  # noqa: B008 - frozen
        self.world, self._restarts, self._pods = (
            VictimWorld(objects_of({"nodes": {"a": {"cpu": 1}}}), settings),
            restarts,
            0,
        )

    def ask(self, preemptor=None):
        """Start the pod and create a preemptor."""
        self._pods += 1
        low = {"runs": "a", "moves": True, "replaces": "low", "started": NOW - self.world.now}
        add(self.world, pods={f"low{self._pods}": low, "h": preemptor or {"priority": 9}})

    def minutes_until_evicted(self):
        world, start = self.world, self.world.now
        self.ask()
        while not world.victims:
            world.run(10)
        minutes = round((world.now - start) / 60)
        world.drop(Pod, world.victims.pop())
        delete_preemptor(world)
        world.run(1)
        if self._restarts:
            world.restart()
        return minutes


@pytest.mark.parametrize("restarts", [False, True])
def test_a_job_that_keeps_being_evicted_is_spared_for_a_growing_time(restarts):
    loop = Loop(restarts=restarts)

    assert [loop.minutes_until_evicted() for _ in range(9)] == [0, 0, 0, 5, 10, 20, 40, 60, 60]
    assert len(loop.world.notices) == 7
    assert " low keeps being evicted, and is spared until" in loop.world.notices[0]


def test_the_brake_forgets_an_hour_after_the_last_pause():
    loop = Loop()
    assert [loop.minutes_until_evicted() for _ in range(3)] == [0, 0, 0]
    loop.world.run(3_900)

    assert [loop.minutes_until_evicted() for _ in range(4)] == [0, 0, 0, 5]


def test_rare_evictions_are_not_braked_and_their_record_goes():
    loop = Loop()
    for _ in range(5):
        assert loop.minutes_until_evicted() == 0
        loop.world.run(1_900)
    loop.world.run(1_900)
    add(loop.world, pods={"any": {}})

    assert (loop.world.notices, records(loop.world)) == ([], [])


def test_the_brake_can_be_turned_off():
    loop = Loop(NO_BRAKE)

    assert [loop.minutes_until_evicted() for _ in range(5)] == [0] * 5
    assert not records(loop.world)


def test_the_brake_does_not_hold_against_a_system_pod():
    loop = Loop()
    for _ in range(3):
        loop.minutes_until_evicted()

    loop.ask(SYSTEM)

    assert loop.world.victims == ["low4"]


def test_a_large_job_that_loses_one_old_pod_after_the_other_is_not_spared():
    low = {"runs": {"a": 6}, "moves": True, "replaces": "low"}
    world = VictimWorld(objects_of({"nodes": {"a": {"cpu": 6}}, "pods": {"low": low}}))
    for number in range(6):
        add(world, pods={f"h{number}": {"priority": 9}})
        world.finish_evictions()
        wait(world, 2)

    assert (len(world.placed), world.notices) == (6, [])


def test_a_gang_that_keeps_going_stale_is_spared_too():
    world = VictimWorld(objects_of({"nodes": {"a": {"cpu": 2}}, "groups": {"g": {"min": 2}}}))
    for number in range(4):
        member = {"runs": "a", "group": "g", "started": NOW - world.now}
        add(world, pods={f"lost{number}": member, f"left{number}": member})
        world.drop(Pod, f"lost{number}")
        wait(world, 62)
        for name in world.stranded[number:]:
            world.drop(Pod, name)
        wait(world, 2)

    assert world.stranded == ["left0", "left1", "left2"]
    assert "nobody is evicted: evicted too often" in world.notices[-1]

    add(world, pods={"h": {"priority": 9, "cpu": 2}})
    assert world.victims == ["left3"]
