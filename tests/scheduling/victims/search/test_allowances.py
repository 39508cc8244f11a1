"""A gang gets its room although the cheapest victims would use up a queue, a budget or a service."""

from collections import Counter
from itertools import combinations
from random import Random

import pytest

from dra_builders import nvidia
from dra_builders.gpu_worlds import GPU_CLASS, NOW
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_reports.status.jobs_within_quota import jobs_within_quota
from dra_reports.status.quota_obstacles import quota_obstacles
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.queues.quota_waits import QuotaWaitCase, QuotaWaitCause
from dra_scheduling.victims import actions
from dra_scheduling.victims.search import allowances
from dra_scheduling.victims.search.domain_search import DomainSearch
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.wire import read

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


@pytest.mark.parametrize("is_ending", [False, True])
def test_a_department_at_its_limit_gives_what_the_job_takes_wherever_the_room_is_made(is_ending):
    nodes = ["bbcc", "bbbb", "cccc", "dddd", "dddd", "eeex", "eeex", "fffx", "fxxx"]
    teams = {name: {"quota": quota, "parent": "lab"} for name, quota in {"a": 8, "d": 7, "e": 2, "f": 0}.items()}
    world = world_of(nodes, {"lab": {"quota": 18, "limit": 18}, **teams, "b": 2, "c": 2, "x": 6}, 2)
    world["groups"]["train"] = {"min": 8, "queue": "d"}
    for name in (f"n{node}-{place}" for node in (3, 4) for place in range(4)):
        world["pods"][name] |= {"group": "train", "started": 60}
    world["pods"]["n8-0"] |= {"deleting": is_ending}

    lost = Counter(world["pods"][name]["queue"] for name in played(world).victims)

    assert lost == {"b": 4, "c": 4, "e": 4, "f": 4 - is_ending}


def quarters(count):
    return nvidia.share(f"{int(nvidia.SHARED_MEMORY.removesuffix('Mi')) // 4 * count}Mi")


def shared_cards(cards, borrowed, request):
    """Return nodes whose cards have a quarter for each letter, of that queue, and a gang of two that asks for more."""
    pods, asked = {}, quarters(1)
    for card, queues in enumerate(cards):
        node = f"n{card // 8}"
        has = [{"device": f"{nvidia.DRIVER}/{node}/gpu-{card % 8}", "takes": asked["takes"]}]
        for name, queue in ((f"card{card}-{place}", queue) for place, queue in enumerate(queues)):
            claim = {"requests": [asked], "has": has, "users": [name]}
            pods[name] = {"runs": node, "queue": queue, "started": 600 * (card + 1), "wants": claim}
    quotas = {queue: count / 4 - (borrowed + 0.01) * (queue != "x") for queue, count in Counter("".join(cards)).items()}
    return {
        "nodes": {pod["runs"]: {"cpu": 64} for pod in pods.values()},
        "quotas": {"a": 2 * borrowed, **quotas},
        "groups": {"g": {"min": 2, "queue": "a"}},
        "pods": {**pods, "h": {"group": "g", "count": 2, "wants": {"requests": [request]}}},
    }


def cards_of_victims(world):
    published = [*nvidia.device_classes(), *(one for node in world["nodes"] for one in nvidia.shared(node))]
    found = VictimWorld([*map(read, published), *objects(world)], SETTINGS)
    found.run()
    return Counter(name.partition("-")[0] for name in found.victims)


@pytest.mark.parametrize("elastic", ["", "b", "bc"])
def test_the_shares_of_a_card_go_together_among_any_number_of_others(elastic):
    world = shared_cards(["bbcc", "bbbb", "cccc", *["bbcx"] * 5], 1, {"name": "r", "class": GPU_CLASS})
    for queue in elastic:
        world["groups"][queue] = {"min": 1, "queue": queue}
        for pod in (one for one in world["pods"].values() if one.get("queue") == queue):
            pod["group"] = queue

    assert cards_of_victims(world) == {"card1": 4, "card2": 4}


def test_a_few_shares_are_found_on_a_node_with_thousands_of_sets():
    world = shared_cards(["bcxx", *["cccx"] * 6, "bbbx", *["cccx"] * 8], 0.5, quarters(2))

    found = cards_of_victims(world)

    assert (found["card7"], found.total()) == (2, 4)


@pytest.mark.sampled(every=3)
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
    assert (cause_of(world).cause, cause_of(world).case) == (QuotaWaitCause.UNKNOWN, QuotaWaitCase.SEARCH_CUT)


def test_fragmentation_is_blamed_once_every_set_is_ruled_out():
    world = played(world_of(["bbbc", "bbbc", "bbbc", "bbbc"], {"b": 8, "c": 0}, 2))

    assert "search limit" not in world.says["h-00"]
    assert cause_of(world).cause is QuotaWaitCause.FRAGMENTATION
