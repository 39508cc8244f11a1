"""A gang gets its room although the cheapest victims would use up a queue, a budget or a service."""

from collections import Counter
from itertools import combinations
from random import Random

import pytest

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.status.jobs_within_quota import jobs_within_quota
from dra_scheduling.cycle.status.quota_obstacles import quota_obstacles
from dra_scheduling.queues.quota_waits import SEARCH_CUT, QuotaWaitCause
from dra_scheduling.victims import actions
from dra_scheduling.victims.search import allowances
from dra_scheduling.victims.search.domain_search import DomainSearch
from dra_scheduling.victims.settings import EvictionSettings

SETTINGS = SchedulerSettings(eviction=EvictionSettings(consolidation=False))


def world_of(nodes, quotas, members, **more):
    """Each letter of a node is a pod with one GPU, of that queue. Earlier nodes have younger pods."""
    pods = {
        f"n{node}-{place}": {"runs": f"n{node}", "gpus": 1, "queue": queue, "started": 600 * (node + 1)}
        for node, queues in enumerate(nodes)
        for place, queue in enumerate(queues)
    }
    size = len(nodes[0])
    return {
        "nodes": {f"n{node}": {"gpus": size, "cpu": 64} for node in range(len(nodes))},
        "quotas": {"a": size * members, **quotas},
        "groups": {"g": {"min": members, "queue": "a"}},
        "pods": {**pods, "h": {"gpus": size, "group": "g", "count": members}},
        **more,
    }


def played(world, settings=SETTINGS):
    found = VictimWorld(objects_of(world), settings)
    found.run()
    found.assert_consistent()
    return found


def emptied(world, settings=SETTINGS):
    return sorted({name.partition("-")[0] for name in played(world, settings).victims})


def test_the_cheapest_node_stays_if_it_would_use_up_two_queues():
    assert emptied(world_of(["bbcc", "bbbb", "cccc"], {"b": 2, "c": 2}, 2)) == ["n1", "n2"]


def test_the_cheapest_node_stays_if_it_would_use_up_two_budgets():
    world = world_of(["bbbb"] * 3, {"b": 0}, 2, budgets={"x": 4, "y": 4})
    for node, budgets in enumerate(["xxyy", "xxxx", "yyyy"]):
        for place, budget in enumerate(budgets):
            world["pods"][f"n{node}-{place}"]["budget"] = budget

    assert emptied(world) == ["n1", "n2"]


def test_the_teams_of_a_department_share_what_it_can_give():
    quotas = {"lab": 6, "b": {"quota": 0, "parent": "lab"}, "c": {"quota": 0, "parent": "lab"}, "d": 2}

    assert emptied(world_of(["bcdd", "bbcc", "dddd", "bcbc"], quotas, 2)) == ["n1", "n2"]


def test_no_queue_falls_below_its_quota_if_dearer_nodes_avoid_that():
    world = world_of(["bbcc", "bbbb", "cccc", "dddd"], {"b": 2, "c": 2, "d": 3}, 2)
    world["groups"]["train"] = {"min": 4, "queue": "d"}
    for place in range(4):
        world["pods"][f"n3-{place}"] |= {"group": "train"}

    assert emptied(world) == ["n1", "n2"]


@pytest.mark.parametrize("seed", range(40))
def test_a_gang_gets_the_nodes_of_least_lost_work_that_the_queues_can_give(seed):
    dice = Random(seed)
    nodes = ["".join(dice.choices(dice.sample("bcde", dice.randint(1, 3)), k=4)) for _ in range(dice.randint(6, 10))]
    members, held = dice.randint(2, 4), Counter("".join(nodes))
    # Exactly the excess that some set of nodes needs, in half of the worlds.
    excess = Counter(
        "".join(dice.sample(nodes, members)) if seed % 2 else dice.sample(sorted(held.elements()), 4 * members)
    )
    ways = [
        sum(way)
        for way in combinations(range(len(nodes)), members)
        if Counter("".join(nodes[node] for node in way)) <= excess
    ]

    found = emptied(world_of(nodes, {queue: count - excess[queue] for queue, count in held.items()}, members))

    assert len(found) == (members if ways else 0)
    assert sum(int(name[1:]) for name in found) == min(ways, default=0)


def test_the_choice_takes_no_more_steps_in_a_larger_cluster(monkeypatch):
    steps, within = [], DomainSearch.within

    def counted(search, *arguments):
        before = (trials := vars(search)["_trials"]).steps
        found = within(search, *arguments)
        steps.append(trials.steps - before)
        return found

    monkeypatch.setattr(DomainSearch, "within", counted)
    for size in (80, 240):
        world = world_of(["bbcc"] * size + ["bbbb", "cccc"], {"b": 2 * size, "c": 2 * size}, 2)
        world["budgets"] = {"x": 4}
        for name in (name for name in world["pods"] if name.endswith(("-0", "-1", "-2")) and int(name[1:-2]) < size):
            world["pods"][name]["budget"] = "x"
        assert emptied(world) == [f"n{size}", f"n{size + 1}"]

    assert 0 < steps[-1] <= steps[0]


def test_the_choice_has_steps_of_its_own(monkeypatch):
    monkeypatch.setattr(actions, "MEMBER_STEPS", 0)
    world = world_of(["bbcc", "bbbb", "cccc"], {"b": 2, "c": 2}, 2)
    settings = SchedulerSettings(eviction=EvictionSettings(consolidation=False, steps=500))

    assert emptied(world, settings) == ["n1", "n2"]


def test_the_allowances_hold_beside_moves():
    world = world_of(["bbccm", "bbbbm", "ccccm"], {"b": 2, "c": 2, "m": 3}, 2)
    world["nodes"] |= {"s1": {"gpus": 1}, "s2": {"gpus": 1}}
    for node in range(3):
        world["pods"][f"n{node}-4"] |= {"moves": True, "started": 60}

    assert emptied(world, SchedulerSettings()) == ["n1", "n2"]


def cause_of(world):
    cluster = world.scheduler.cluster
    (waiting,) = jobs_within_quota(cluster)["a"]
    with quota_obstacles(cluster, SETTINGS.eviction, NOW) as obstacles:
        return obstacles.of(waiting)


def test_a_search_that_gave_up_says_so(monkeypatch):
    monkeypatch.setattr(allowances, "MOST_SETS", 0)

    world = played(world_of(["bbcc", "bbbb", "cccc"], {"b": 2, "c": 2}, 2))

    assert "no victims found within the search limit" in world.says["h-00"]
    assert (cause_of(world).cause, cause_of(world).detail) == (QuotaWaitCause.UNKNOWN, SEARCH_CUT)


def test_fragmentation_is_blamed_once_every_set_is_ruled_out():
    world = played(world_of(["bbbc", "bbbc", "bbbc", "bbbc"], {"b": 8, "c": 0}, 2))

    assert "search limit" not in world.says["h-00"]
    assert cause_of(world).cause is QuotaWaitCause.FRAGMENTATION
