"""How much of the loop jobs get that search victims in vain, in steps."""

import pytest

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle import search_policy
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionSettings

BUDGET = 4_000
STEPS_PER_SECOND = 500
NODES = [f"n{number:02}" for number in range(30)]
BLOCKED = {"priority": 9, "ports": [80]}


class CountingWorld(VictimWorld):
    """Each node has a possible victim, and a pod that keeps port 80, which only a placement finds out."""

    def __init__(self, pods: Json) -> None:
        running: Json = {f"l-{name}": {"runs": name, "ports": [81]} for name in NODES}
        running |= {f"x-{name}": {"runs": name, "labels": {"on": name}, **BLOCKED} for name in NODES}
        world = {"nodes": {name: {"cpu": 4, "labels": {"host": name}} for name in NODES}, "pods": running | pods}
        super().__init__(objects_of(world), SchedulerSettings(eviction=EvictionSettings(steps=BUDGET - 2_000)))
        self.steps = 0

    def allocated(self, outcome: object, steps: int) -> None:
        self.steps += steps


@pytest.fixture(autouse=True)
def _slow_searches(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(search_policy, "STEPS_PER_SECOND", STEPS_PER_SECOND)


def different(count: int, pod: Json, millicores: int = 100) -> Json:
    return {f"h{number}": {**pod, "cpu": f"{millicores + number}m"} for number in range(count)}


def test_equal_pods_share_a_search_across_calls_and_come_to_rest() -> None:
    world = CountingWorld({"h": {**BLOCKED, "count": 20}})
    for _ in range(20):
        world.scheduler.decide(world.now, steps=1)
    assert BUDGET <= world.steps < 1.2 * BUDGET

    for _ in range(20):
        world.run(10)
    assert len(world.says) == 20
    assert world.steps < 1.5 * BUDGET


def test_different_jobs_share_the_steps_and_a_new_one_does_not_wait_for_them() -> None:
    world = CountingWorld(different(20, BLOCKED))
    world.run()
    assert world.steps < 6 * BUDGET

    world.steps = 0
    for _ in range(60):
        world.run(1)
    assert 30 * STEPS_PER_SECOND < world.steps < 75 * STEPS_PER_SECOND

    world.put(objects_of({"pods": {"new": {"priority": 1, "ports": [81]}}})[-1])
    world.run()
    assert len(world.victims) == 1


def test_a_change_on_a_node_that_an_unfinished_search_has_passed_is_not_lost() -> None:
    world = CountingWorld({"h": {"priority": 9, "ports": [80, 81]}})
    world.run()
    world.drop(Pod, "x-n00")
    for _ in range(20):
        world.run(1)
    assert world.victims == ["l-n00"]


def test_proofs_by_counting_use_up_the_steps_of_a_call() -> None:
    world = CountingWorld(different(20, {"priority": 9}, 3_500))
    conditions = world.scheduler.decide(world.now, steps=600).conditions
    assert ["no room even with" in one.message for one in conditions] == [True] * 4


def test_nodes_that_affinity_rules_out_are_not_searched() -> None:
    world = CountingWorld({"h": {"priority": 9, "cpu": 3, "affinity": [{"by": "host", "of": {"on": "n29"}}]}})
    world.run()
    assert world.victims == ["l-n29"]


def test_a_pod_does_not_inherit_a_result_that_a_change_has_outdated() -> None:
    pod = {"priority": 9, "ports": [80, 81], "needs": {"host": NODES[:8]}}
    world = CountingWorld({"first": pod})
    world.run()
    world.drop(Pod, "x-n00")
    world.run()
    world.put(objects_of({"pods": {"second": pod}})[-1])
    world.run()
    world.drop(Pod, "first")
    assert world.victims == []

    world.run(20)
    assert world.victims == ["l-n00"]
