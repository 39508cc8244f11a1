"""The place that consolidation finds for a moved pod is kept for its replacement."""

import pytest

from dra_builders.manifests import HOSTNAME
from dra_builders.shorthand import Json
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects_of
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.holds.held_moves import HeldMoves
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.crds.holds import MOVE
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.search.trials import Trials


@pytest.fixture(params=["gpus", "cpu"])
def resource(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture(params=["running", "restarted", "replayed"])
def world(request: pytest.FixtureRequest, resource: str) -> VictimWorld:
    """Pod l is moved from b to a for h, and a rival wants the room on a."""
    pods = {"bare": {"runs": "a", resource: 2}, "l": {"runs": "b", resource: 2, "moves": True}, "h": {resource: 3}}
    nodes = {name: {resource: 4} for name in "ab"}
    found = VictimWorld(objects_of({"nodes": nodes, "pods": pods, "quotas": {"default-queue": 8}}))
    found.run()
    assert found.victims == ["l"]
    if request.param == "restarted":
        found = VictimWorld(found.objects)
        found.victims = ["l"]
    elif request.param == "replayed":
        found.resume()
    found.put(*objects_of({"pods": {"rival": {resource: 2}}}))
    found.run()
    return found


def test_the_replacement_gets_the_place_although_it_comes_late(world: VictimWorld, resource: str) -> None:
    world.finish_evictions()
    world.run(30)
    world.put(*objects_of({"pods": {"z": {resource: 2, "moves": True, "replaces": "l"}}}))
    world.run()
    assert world.placed == {"h": "b", "z": "a"}
    assert not world.cluster.holds.of_kind(MOVE)


def test_without_a_replacement_the_place_is_free_again_in_time(world: VictimWorld) -> None:
    world.finish_evictions()
    world.run()
    world.run(90)
    assert world.placed == {"h": "b", "rival": "a"}


def test_the_place_is_free_at_once_if_the_victim_stays(world: VictimWorld) -> None:
    world.drop(Pod, "h")
    world.run()
    assert not world.cluster.holds.of_kind(MOVE)


def test_the_place_is_free_for_the_very_next_search(world: VictimWorld, resource: str) -> None:
    world.drop(Pod, "h")
    world.drop(Pod, "rival")
    world.put(*objects_of({"pods": {"again": {resource: 3}}}))
    assert [one.name for one in world.run()[0].victims] == ["l"]
    assert len(world.cluster.holds.of_kind(MOVE)) == 1


WEB = {"labels": {"app": "web"}}
TERM = {"labelSelector": {"matchLabels": WEB["labels"]}, "topologyKey": HOSTNAME}
SHUNS_WEB = {"spec": {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [TERM]}}}}


@pytest.mark.parametrize("winner", ["z", "rival"])
@pytest.mark.parametrize(("moved", "rival"), [({"ports": [80]},) * 2, (WEB, SHUNS_WEB), (SHUNS_WEB, WEB)])
def test_ports_and_anti_affinity_are_held_too(moved: Json, rival: Json, winner: str) -> None:
    mover = {**moved, "gpus": 1, "moves": True}
    start = {"nodes": {"a": {"gpus": 1}, "b": {"gpus": 2}}, "pods": {"l": {**mover, "runs": "b"}, "h": {"gpus": 2}}}
    world = VictimWorld(objects_of({**start, "quotas": {"default-queue": 8}}))
    world.run()
    world.finish_evictions()
    world.put(*objects_of({"pods": {"rival": {**rival, "selector": {HOSTNAME: "a"}}}}))
    world.run()
    assert world.placed == {"h": "b"}
    if winner == "z":
        world.put(*objects_of({"pods": {"z": {**mover, "replaces": "l"}}}))
        world.run()
    world.run(90)
    assert world.placed == {"h": "b", winner: "a"}


@pytest.mark.parametrize(("seconds", "placed"), [(0, {"h": "b"}), (90, {"h": "b", "rival": "a"})])
def test_a_held_place_counts_for_topology_spread(seconds: int, placed: Json) -> None:
    """Only node a has the cpu for the rival, and with the held place it would be two pods ahead of b."""
    nodes = {"a": {"gpus": 1, "cpu": 8}, "b": {"gpus": 2, "cpu": 4}}
    pods = {"l": {**WEB, "gpus": 1, "moves": True, "runs": "b"}, "h": {"gpus": 2}}
    world = VictimWorld(objects_of({"nodes": nodes, "pods": pods, "quotas": {"default-queue": 8}}))
    world.run()
    world.finish_evictions()
    spread = {"topologySpreadConstraints": [{**TERM, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]}
    world.put(*objects_of({"pods": {"rival": {**WEB, "cpu": 6, "spec": spread}}}))
    world.run()
    world.run(seconds)
    assert world.placed == placed


@pytest.mark.parametrize("group", [{}, {"group": "g"}], ids=["lone", "in a PodGroup"])
def test_a_higher_priority_does_not_take_the_place_of_a_replica_within_quota(group: Json) -> None:
    replica = {"gpus": 2, "replicaOf": "web", "queue": "q"}
    pods = {"stays": {**replica, "runs": "a"}, "l": {**replica, **group, "runs": "b", "started": 5}}
    start = {"nodes": {"a": {"gpus": 4}, "b": {"gpus": 3}}, "quotas": {"p": 3, "q": 4}, "groups": {"g": {"queue": "q"}}}
    job = {"gpus": 3, "queue": "p", "selector": {HOSTNAME: "b"}}
    world = VictimWorld(objects_of({**start, "pods": {**pods, "h": job}}))
    world.run()
    assert world.victims == ["l"]
    world.finish_evictions()
    world.put(*objects_of({"pods": {"rival": {"gpus": 1, "queue": "q", "priority": 60}}}))
    world.run(5)
    world.put(*objects_of({"pods": {"z": {**replica, **group}}}))
    world.run(5)
    assert world.placed == {"h": "b", "z": "a"}


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("is_reserved", [True, False])
def test_a_move_does_not_take_a_job_round_a_reservation_that_keeps_it_out(restart: str, *, is_reserved: bool) -> None:
    """Pod l is within its quota and would pass the reservation of a, where h has room and may not go."""
    pods = {"bare": {"runs": "a", "gpus": 2, "queue": "p"}, "l": {"runs": "b", "gpus": 1, "queue": "q", "moves": True}}
    pods["l"] |= {"started": 5}
    pods |= {"other": {"runs": "b", "gpus": 2, "queue": "q", "is": "non-preemptible"}}
    pods |= {"large": {"gpus": 4, "queue": "p", "selector": {HOSTNAME: "a"}}} if is_reserved else {}
    said = {"nodes": {name: {"gpus": 4} for name in "ab"}, "quotas": {"p": 2, "q": 3}, "pods": pods}
    world = RestartedWorld(said, DEFAULT_SETTINGS, restart)
    world.step(1_000)
    assert bool(world.scheduler.cluster.reservations.on("a")) == is_reserved
    world.put(*objects_of({"pods": {"h": {"gpus": 2, "queue": "p"}}}))
    world.step(5)
    assert (world.victims, world.placed) == ([], {} if is_reserved else {"h": "a"})


def test_no_move_is_tried_to_a_reserved_node_that_would_do_for_the_job() -> None:
    pods = {"bare": {"runs": "a", "gpus": 2, "queue": "p"}, "old": {"runs": "b", "gpus": 1, "queue": "q"}}
    pods |= {"large": {"gpus": 4, "queue": "p"}}
    said = {"nodes": {"a": {"gpus": 4}, "b": {"gpus": 1}}, "quotas": {"p": 12, "q": 8}, "pods": pods}
    world = RestartedWorld(said, DEFAULT_SETTINGS)
    world.step(1_000)
    world.put(*objects_of({"pods": {"h": {"gpus": 1, "queue": "p"}}}))
    world.step(3_000)
    world.ends("old")
    world.put(*objects_of({"pods": {"young": pods["old"] | {"moves": True, "started": -3_990}}}))

    assert calls_to(lambda: world.step(5), Trials.move) == [0]
    assert "too few pods fit on other nodes" in world.says["h"]


@pytest.mark.parametrize("is_gone", [False, True])
def test_a_move_is_tried_only_once_a_terminating_pod_has_left_its_devices(*, is_gone: bool) -> None:
    pods = {"bare": {"runs": "a", "gpus": 2}, "l": {"runs": "b", "gpus": 2, "moves": True}, "h": {"gpus": 3}}
    pods |= {} if is_gone else {"going": {"runs": "a", "gpus": 2, "deleting": True}}
    nodes = {"a": {"gpus": 4}, "b": {"gpus": 3}}
    world = VictimWorld(objects_of({"nodes": nodes, "pods": pods, "quotas": {"default-queue": 8}}))

    (moves,) = calls_to(world.run, Trials.move)

    assert (bool(moves), world.victims) == (is_gone, ["l"] * is_gone)


@pytest.mark.parametrize("has_terminating_pod", [False, True])
def test_a_member_moves_into_the_room_that_a_smaller_one_leaves(*, has_terminating_pod: bool) -> None:
    member = {"group": "g", "moves": True}
    pods = {"large": {"runs": "a", "gpus": 2, **member}, "small": {"runs": "b", "gpus": 1, **member}}
    pods |= {name: {"runs": name, "gpus": 1} for name in "bc"} | {"h": {"gpus": 3, "selector": {HOSTNAME: "a"}}}
    pods |= {"d": {"runs": "d", "gpus": 2, "deleting": has_terminating_pod}}
    nodes = {"a": {"gpus": 3}, "b": {"gpus": 3}, "c": {"gpus": 2}, "d": {"gpus": 2}}
    said = {"nodes": nodes, "pods": pods, "groups": {"g": {"min": 2}}, "quotas": {"default-queue": 16}}
    world = VictimWorld(objects_of(said))

    world.run()

    assert sorted(world.victims) == ["large", "small"]
    assert sorted(one.node for one in world.scheduler.cluster.holds.of_kind(MOVE)) == ["b", "c"]


def test_a_new_leader_finds_the_place_of_a_moved_pod_beside_a_reservation() -> None:
    pods = {"bare": {"runs": "a", "gpus": 2}, "l": {"runs": "b", "gpus": 2, "moves": True}}
    pods |= {"other": {"runs": "c", "gpus": 3}, "large": {"gpus": 4, "selector": {HOSTNAME: "c"}}}
    said = {"nodes": {name: {"gpus": 4} for name in "abc"}, "quotas": {"default-queue": 20}, "pods": pods}
    world = RestartedWorld(said, DEFAULT_SETTINGS, RESTARTS[0])
    world.step(1_000)
    world.put(*objects_of({"pods": {"h": {"gpus": 3}}}))
    world.run()
    cluster, moves = world.scheduler.cluster, world.cluster.holds.of_kind(MOVE)
    assert world.victims == ["l"]
    assert cluster.reservations.on("c")
    cluster.holds.end(*cluster.holds.of_kind(MOVE))
    HeldMoves(cluster).rebuild()
    assert [hold.node for hold in cluster.holds.of_kind(MOVE)] == [hold.node for hold in moves] == ["a"]
