"""A large gang has no attempts while its victims end, and still starts as soon as it fits anywhere."""

from random import Random

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.call_counts import calls_of, calls_to
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.allocate import allocate_gang
from dra_scheduling.cycle.evictions import promised_room
from dra_scheduling.cycle.evictions.promised_room import LARGE_GANG
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import Node, Pod


def promised(members: int = LARGE_GANG, by: str = "template", gpus: int = 2, others: int = 0) -> VictimWorld:
    """Return a gang whose members wait for two victims each. The `others` are nodes with pods that are no victims."""
    nodes = [f"n{number:02}" for number in range(members * 2 // gpus + others)]
    node: Json = {"has": {"nvidia.com/gpu": gpus}} if by == "plugin" else {"gpus": gpus}
    pods: Json = {"m": {"count": members, "gpus": 2, "by": by, "group": "g"}}
    for number, name in enumerate(nodes):
        terms = {"is": "non-preemptible", "queue": "kept"} if number < others else {"queue": "other"}
        pods |= {f"{name}-{slot}": {"runs": name, "gpus": 1, "by": by, **terms} for slot in range(gpus)}
    said = {"nodes": dict.fromkeys(nodes, node), "quotas": {"own": 999, "other": 0, "kept": 999}, "pods": pods}
    world = VictimWorld(objects_of(said | {"groups": {"g": {"min": members, "queue": "own"}}}))
    world.run()
    assert (len(world.victims), world.placed) == (2 * members, {})
    return world


def ends_beside_a_small_pod(world: VictimWorld, name: str) -> None:
    world.ends(name)
    world.put(*objects({"pods": {f"after-{name}": {"queue": "own"}}}))
    world.run(0.01)


def test_the_ends_of_victims_cost_the_same_for_a_gang_of_any_size() -> None:
    def calls(members: int) -> int:
        world = promised(members)
        # The first count reads all members, and the next one what its trial has touched.
        ends_beside_a_small_pod(world, "n00-0")
        ends_beside_a_small_pod(world, "n02-0")
        gone = [one for name in ("n00-1", "n01-0") for one in world.objects if one.metadata.name.startswith(name)]
        return calls_of(lambda: [(world.remove(one), world.run(0.01)) for one in gone])

    assert calls(4 * LARGE_GANG) < 1.1 * calls(LARGE_GANG)


@pytest.mark.parametrize("by", ["template", "name", "plugin"])
def test_a_gang_has_its_next_attempt_when_the_last_victim_is_gone(by: str) -> None:
    world = promised(by=by)
    *first, last = world.victims

    assert calls_to(lambda: [ends_beside_a_small_pod(world, name) for name in first], allocate_gang) == [0]

    world.ends(last)
    world.run()
    assert sum(name.startswith("m-") for name in world.placed) == LARGE_GANG


def test_a_gang_takes_room_that_comes_free_elsewhere_ahead_of_a_later_pod() -> None:
    world = promised(others=1)
    world.ends(*sorted(world.victims)[:-1])
    world.run()

    world.ends("n00-0", "n00-1")
    world.put(*objects({"pods": {"later": {"gpus": 1, "queue": "own"}}}))
    world.run()

    assert "n00" in {node for name, node in world.placed.items() if name.startswith("m-")}


def random_change(world: VictimWorld, dice: Random, number: int) -> None:
    running = sorted(pod.key.name for pod in world.pods if pod.spec.node_name)
    members = sorted(name for name in world.requests if name.startswith("m-"))
    luck = dice.random()
    if luck < 0.01 and members:
        world.ends(dice.choice(members))
    elif luck < 0.02 and members:
        world.drop(BindRequest, dice.choice(members))
    elif luck < 0.03:
        node = world.find(Node, "n03")
        world.put(replace(node, spec=replace(node.spec, unschedulable=not node.spec.unschedulable)))
    elif luck < 0.05:
        world.put(*objects({"groups": {"g": {"min": LARGE_GANG + dice.randint(-2, 1), "queue": "own"}}}))
    elif luck < 0.08:
        world.put(*objects({"nodes": {f"x{number}": {"gpus": 2}}}))
    elif luck < 0.2:
        world.put(*objects({"pods": {f"s{number}": {"gpus": dice.randint(0, 1), "queue": "own"}}}))
    elif luck < 0.25:
        world.resume()
    elif running and world.find(Pod, name := dice.choice(running)):
        world.ends(name)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_after_any_changes_the_decisions_are_those_of_a_gang_that_has_every_attempt(seed: int, monkeypatch) -> None:
    def history() -> list[object]:
        world, dice = promised(gpus=(2, 4)[seed % 2], others=3), Random(seed)
        found: list[object] = []
        for number in range(55):
            random_change(world, dice, number)
            world.run()
            world.run(1.1)
            found.append(({name: one.spec for name, one in world.requests.items()}, list(world.victims)))
        world.assert_consistent()
        return found

    with_counts = history()
    monkeypatch.setattr(promised_room, "LARGE_GANG", 999)

    assert with_counts == history()
