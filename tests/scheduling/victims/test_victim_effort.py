"""What a search costs, in placements."""

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_fleets import full, impossible_gang, scattered, single_jobs, with_gangs
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.allocate import schedule
from dra_scheduling.state.assignments import Unschedulable
from dra_scheduling.victims.actions import SearchResult, find_victims
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import preemptor_of
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionSettings


def search(world: Json, settings: EvictionSettings = DEFAULT_EVICTION) -> SearchResult:
    cluster = VictimWorld(objects_of(world)).scheduler.cluster
    refused = [one for one in schedule(cluster, cluster.pending()).outcomes if isinstance(one, Unschedulable)]
    preemptor = preemptor_of(cluster, refused)
    assert preemptor is not None
    return find_victims(Occupants(cluster), preemptor, settings, NOW)


def figures(world: Json) -> tuple[int, int]:
    found = search(world)
    return 0 if found.victims is None else len(found.victims.pods), found.placements


@pytest.mark.parametrize("nodes", [12, 36])
def test_where_counting_is_exact_a_search_takes_one_placement_and_a_proof_none(nodes: int) -> None:
    assert figures(single_jobs(nodes, 1)) == (1, 1)
    assert figures(with_gangs(full(nodes), 1, nodes // 2)) == (4 * nodes, 1)
    assert figures(scattered(nodes, 1)) == (10, 1)
    assert figures(impossible_gang(nodes)) == (0, 0)


def test_a_queue_at_its_limit_takes_a_few_placements() -> None:
    world = full(36, each=4)
    world["quotas"]["other"] = {"limit": 144}
    world["pods"]["h"] = {"gpus": 1, "queue": "other", "priority": 9}
    assert figures(world) == (1, 4)


def test_a_large_gang_that_counting_says_nothing_about_still_gets_only_the_victims_it_needs() -> None:
    names = [f"n{number:02}" for number in range(30)]
    pods: Json = {f"{name}-{port}": {"runs": name, "ports": [port]} for name in names for port in (80, 81)}
    pods["h"] = {"count": 24, "group": "g", "priority": 9, "ports": [80]}
    world = {"nodes": {name: {} for name in names}, "pods": pods, "groups": {"g": {"min": 24}}}
    found = search(world, EvictionSettings(steps=0))
    assert found.victims is not None
    assert [one.pod.metadata.name[-2:] for one in found.victims.pods] == ["80"] * 24
    assert found.placements <= 24


def test_a_gang_spreads_its_victims_over_what_many_budgets_allow() -> None:
    world = full(12)
    for name, pod in world["pods"].items():
        pod["budget"] = f"b{name[-1]}"
    world["pods"]["h"] = {"count": 16, "group": "g", "gpus": 1}
    world |= {"groups": {"g": {"min": 16, "queue": "own"}}, "budgets": {f"b{slot}": 2 for slot in range(8)}}
    victims, placements = figures(world)
    assert victims == 16
    assert placements <= 8


def test_without_priorities_queues_and_groups_no_pod_is_read() -> None:
    world = VictimWorld(objects_of({"nodes": {"a": {"cpu": 1}}, "pods": {"l": {"runs": "a"}, "h": {}}}))
    world.run()
    assert "preemption" not in world.says["h"]
    assert not world.scheduler.cluster.placements.node_watchers


def test_pods_that_cannot_move_do_not_keep_a_job_from_reclaiming_for_long() -> None:
    world = full(80, each=1)
    for pod in world["pods"].values():
        pod["gpus"] = 5
    world["pods"]["h"] = {"gpus": 4, "queue": "own"}
    victims, placements = figures(world)
    assert victims == 1
    assert placements <= 45
