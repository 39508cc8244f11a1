"""What a search costs, in placements."""

from itertools import chain, repeat

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_fleets import full, impossible_gang, scattered, single_jobs, with_gangs
from dra_cases.victim_worlds import VictimWorld
from dra_loop.decide_pods import decide_pods
from dra_scheduling.allocation.search_budget import IsLate, never
from dra_scheduling.cycle import search_policy
from dra_scheduling.cycle.events import NodeClaimWrite, WriteResult
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.state.assignments import Unschedulable
from dra_scheduling.victims import actions
from dra_scheduling.victims.actions import SearchResult, find_victims
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import preemptor_of
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionSettings


def search(world: Json, settings: EvictionSettings = DEFAULT_EVICTION, is_late: IsLate = never) -> SearchResult:
    cluster = VictimWorld(objects_of(world)).scheduler.cluster
    refused = [one for one in decide_pods(cluster).outcomes if isinstance(one, Unschedulable)]
    preemptor = preemptor_of(cluster, refused)
    assert preemptor is not None
    return find_victims(Occupants(cluster), preemptor, settings, NOW, is_late=is_late)


def figures(world: Json) -> tuple[int, int]:
    found = search(world)
    return 0 if found.victims is None else len(found.victims.pods), found.placements


@pytest.mark.parametrize("nodes", [12, 36])
def test_where_counting_is_exact_a_search_takes_one_placement_and_a_proof_none(nodes: int) -> None:
    assert figures(single_jobs(nodes, 1)) == (1, 1)
    assert figures(with_gangs(full(nodes), 1, nodes // 2)) == (4 * nodes, 1)
    assert figures(scattered(nodes, 1)) == (10, 1)
    assert figures(impossible_gang(nodes)) == (0, 0)


def test_no_fairer_plan_is_sought_while_no_queue_is_above_its_fair_share() -> None:
    def steps(nodes: int) -> int:
        # One GPU of each node is idle, so both queues' requests fit their shares, but no node has two.
        world = full(nodes, each=7)
        world["quotas"]["own"] = {"quota": 2}
        world["pods"]["h"] = {"gpus": 2, "queue": "own"}
        found = search(world, EvictionSettings(consolidation=False))
        assert found.victims is not None
        assert (found.victims.reason, len(found.victims.pods)) == ("Reclaim", 1)
        return found.steps

    assert steps(24) == steps(6)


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
    assert found.placements <= 12


def test_a_victim_that_only_moving_a_member_spares_is_put_back_after_the_steps_have_run_out(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    names = [f"n{number:02}" for number in range(30)]
    pods: Json = {f"{name}-{port}": {"runs": name, "ports": [port]} for name in names for port in (80, 81)}
    # The last unit to be released makes room for three members, of which only one is needed by then.
    pods |= {f"w{name}": {"runs": name, "ports": [80], "group": "w", "priority": 1} for name in "xyz"}
    pods["h"] = {"count": 31, "group": "g", "priority": 9, "ports": [80]}
    nodes = {name: {"cpu": 4} for name in names} | {name: {"cpu": 64} for name in "xyz"}
    world = {"nodes": nodes, "pods": pods, "groups": {"g": {"min": 31}, "w": {"min": 3}}}
    monkeypatch.setattr(actions, "MEMBER_STEPS", 0)
    found = search(world, EvictionSettings(steps=22_000))
    assert found.victims is not None
    assert len(found.victims.pods) == 31


def hard_gang(small: int, supply: Json) -> VictimWorld:
    nodes = {f"n{number}": {"cpu": f"{8000 + number}m"} for number in range(9)}
    pods: Json = {f"l-{name}": {"runs": name, "cpu": 8} for name in list(nodes)[5:]}
    pods |= {
        name: {"count": count, "cpu": cpu, "group": "g", "priority": 9}
        for name, count, cpu in (("a", 3, small), ("b", 5, 5))
    }
    world = {"nodes": nodes, "pods": pods, "groups": {"g": {"min": 8}}, **supply}
    return VictimWorld(objects_of(world), SchedulerSettings(plan=PlanSettings() if supply else None))


@pytest.mark.parametrize("supply", [{}, {"pools": {"default": {}}, "types": {"tiny": {"cpu": 1}}}])
@pytest.mark.parametrize(("small", "victims"), [(4, 2), (3, 0)], ids=["too little room", "room that it did not find"])
def test_a_gang_whose_placement_runs_out_of_steps_evicts_what_it_needs(
    small: int, victims: int, supply: Json, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(search_policy, "POD_STEPS", 100)
    world = hard_gang(small, supply)
    world.run()
    world.run(2 if supply else 0)
    world.finish_evictions()
    world.run()
    assert (len(world.victims), len(world.placed)) == (victims, 8), world.says


def test_a_gang_whose_placement_runs_out_of_steps_gets_a_node_before_victims(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(search_policy, "POD_STEPS", 100)
    world = hard_gang(4, {"pools": {"default": {}}, "types": {"large": {"cpu": 64}}})
    claims = []
    for _ in range(15):
        for claim in [order.claim for one in world.run(2) for order in one.node_claims]:
            claims.append(claim)
            world.put(claim)
            world.scheduler.observe(NodeClaimWrite(claim.name, WriteResult.DONE), world.now)
    assert (len(claims), world.victims) == (1, []), world.says


def test_no_pod_is_evicted_needlessly_whenever_the_time_is_up() -> None:
    pods: Json = {f"l{port}": {"runs": "a", "gpus": 1, "ports": [port]} for port in range(80, 84)}
    world = {"nodes": {"a": {"gpus": 4}}, "pods": {**pods, "h": {"priority": 9, "gpus": 1, "ports": [83]}}}
    clocks = (chain(repeat(object=False, times=looks), repeat(object=True)) for looks in range(20))
    results = (search(world, is_late=clock.__next__).victims for clock in clocks)
    assert {len(one.pods) if one else 0 for one in results} == {0, 1}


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
