"""A tenant with very many pods that are dear to decide: others go ahead of it, and all its pods still have turns."""

from collections.abc import Callable

import pytest

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.search_policy import BATCH, COSTLY_ATTEMPTS, CROWD, SMALL_BATCH
from dra_scheduling.model.pods import Pod

pytestmark = pytest.mark.slow

PODS = CROWD + 20
FLOODS: dict[str, Callable[[int], Json]] = {
    "equal": lambda _: {"cpu": 999},
    "too large": lambda number: {"cpu": 999 + number},
    "fitting": lambda number: {"cpu": f"{1 + number}u"},
}
TENANTS = {"namespaces": ({}, {"namespace": "b"}), "queues": ({"queue": "a"}, {"queue": "b"})}


class FloodedWorld(VictimWorld):
    """Notes the order of the turns. The pods f0, f1, ... are older than all others."""

    def __init__(self, flood: Callable[[int], Json], tenants: str = "namespaces", pods: int = 999) -> None:
        own, self.other = TENANTS[tenants]
        self.turns: list[str] = []
        flooding = {f"f{number:03}": flood(number) | own for number in range(PODS)}
        world = {"nodes": {"n": {"cpu": 64, "has": {"pods": pods}}}, "pods": flooding}
        super().__init__(objects_of(world, {"quotas": {"a": 0, "b": 0}} if own else {}))

    def allocating(self, pod: Pod) -> None:
        self.turns.append(pod.metadata.name)

    def turns_before_others(self, name: str) -> int:
        """Return how many turns the flood has until ten new pods of the other tenant are placed."""
        self.turns, self.now = [], self.now + 1
        self.put(*objects({"pods": {name: {"count": 10, "cpu": "1m", **self.other}}}))
        self.run()
        return self.turns.index(f"{name}-09") - 9


@pytest.mark.parametrize(("flood", "tenants"), [*((one, "namespaces") for one in FLOODS), ("too large", "queues")])
def test_another_tenant_waits_for_few_attempts_on_arrival_and_after_freed_room(flood: str, tenants: str) -> None:
    world = FloodedWorld(FLOODS[flood], tenants)

    # Without queues, a call finishes the pods that it has taken.
    assert world.turns_before_others("x") <= max(COSTLY_ATTEMPTS, world.scheduler.settings.cycle_pods) + SMALL_BATCH
    assert len({*world.says, *world.placed}) == PODS + 10

    world.now += 2
    world.drop(Pod, "x-00")
    assert world.turns_before_others("y") <= SMALL_BATCH


def test_equal_pods_that_fit_keep_their_place_in_line() -> None:
    world = FloodedWorld(lambda _: {"cpu": "1m"})

    assert world.turns_before_others("x") == PODS


def test_a_flood_of_higher_priority_gets_the_room_first() -> None:
    world = FloodedWorld(lambda number: FLOODS["fitting"](number) | {"priority": 5}, pods=300)
    world.scheduler.decide(world.now)
    world.now += 1
    world.put(*objects({"pods": {"low": {"cpu": "1m", "namespace": "b"}}}))

    world.run()

    assert "low" in world.says


def test_the_last_pod_of_a_flood_has_its_attempt_though_the_first_are_woken_all_the_time() -> None:
    world = FloodedWorld(lambda number: FLOODS["too large"](number) if number < PODS - 1 else {"cpu": 1})
    node = objects({"nodes": {"m": {"cpu": "1m"}}})[0]

    for _ in range(PODS // 7):
        world.now += 10
        world.scheduler.decide(world.now)
        world.put(node)
        world.drop(type(node), "m")

    assert f"f{PODS - 1}" in world.turns


def test_a_loop_that_goes_on_from_a_snapshot_paces_alike() -> None:
    world = FloodedWorld(FLOODS["too large"])
    for _ in range(3):
        world.scheduler.decide(world.now)
    other = world.heir()

    for _ in range(3):
        assert other.decide() == world.decide()


def test_within_a_flood_room_goes_to_the_higher_priority() -> None:
    world = FloodedWorld(FLOODS["fitting"], pods=0)
    world.run()
    world.put(*objects({"pods": {f"h{number}": {"cpu": f"{1 + number}m", "priority": 5} for number in range(40)}}))
    world.run(1)

    world.put(*objects({"nodes": {"m": {"cpu": 64, "has": {"pods": 40}}}}))
    world.run(1)

    assert ({name[0] for name in world.placed}, world.victims) == ({"h"}, [])


def test_a_burst_has_full_batches_between_the_pods_of_other_tenants() -> None:
    world = FloodedWorld(FLOODS["fitting"])
    world.scheduler.decide(world.now)
    world.put(*objects({"pods": {"x": {"cpu": "1m", "namespace": "b"}}}))

    sizes = [len(world.scheduler.decide(world.now).assignments) for _ in range(2)]

    assert sizes == [SMALL_BATCH + 1, BATCH]
