"""The search against all subsets of units in random worlds. `DRA_VICTIM_WORLDS=2000` is the long run."""

import os
from collections import Counter
from collections.abc import Iterable
from itertools import combinations
from random import Random

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects_of
from dra_cases.trials import state_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.scheduler_state import SchedulerSettings
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.victims.settings import EvictionSettings

WORLDS = int(os.environ.get("DRA_VICTIM_WORLDS", "150"))
SETTINGS = SchedulerSettings(eviction=EvictionSettings(consolidation=False))
Pods = frozenset[str]


def slices_of(node: str, random: Random) -> list[Json]:
    """Four devices in two NUMA nodes, or four halves of two cards that can also be had whole."""
    small = [{"name": f"g{n}", "is": {"numa": n // 2, "size": 1}} for n in range(4)]
    where = {"pool": node, "node": node if random.random() < 0.9 else "all"}
    if random.random() < 0.6:
        return [{**where, "devices": small}]
    halves = [{**one, "draws": {f"c{n // 2}": {"m": 1}}} for n, one in enumerate(small)]
    whole = [{"name": f"w{n}", "is": {"numa": n, "size": 2}, "draws": {f"c{n}": {"m": 2}}} for n in range(2)]
    counters = [[f"c{n}", {"m": 2}] for n in range(2)]
    return [{**where, "count": 2, "counters": counters}, {**where, "count": 2, "devices": halves + whole}]


def random_world(random: Random) -> Json:
    nodes = [f"n{number}" for number in range(random.randint(1, 6))]
    free = {node: random.sample(range(4), 4) for node in nodes}
    has_queues = random.random() < 0.3
    claims: Json = {}
    pods: Json = {}
    for number in range(10):
        name, node = f"p{number}", nodes[number % len(nodes)]
        pods[name] = {"runs": node, "cpu": random.randint(1, 3), "started": random.randint(1, 99), "queue": "other"}
        pods[name] |= {"priority": random.choice((0, 0, 0, 1, 100)), "budget": random.choice("bxxx")}
        shared = [key for key, claim in claims.items() if claim["has"][0].startswith(node)]
        if shared and random.random() < 0.3:
            pods[name]["claims"] = [key := random.choice(shared)]
            claims[key]["users"].append(name)
        elif free[node]:
            held = [f"{node}/g{free[node].pop()}" for _ in range(min(random.randint(1, 4), len(free[node])))]
            claims[name], pods[name]["claims"] = {"has": held, "users": [name]}, [name]
    for name in random.sample(sorted(pods), random.choice((0, 2))):
        pods[name] |= {"group": "low", "priority": 0}
    cpus = {node: sum(pod["cpu"] for pod in pods.values() if pod["runs"] == node) for node in nodes}
    size, count = random.choice(((1, 1), (1, 2), (1, 2), (1, 3), (2, 1)))
    asked = {"name": "r", "count": count, "where": [f'device.attributes["a"].size == {size}']}
    wants = {"requests": [asked], "match": [["a/numa", []]] if count == 2 else []}
    members = random.choice((1, 1, 2, 3))
    for number in range(members):
        pods[f"h{number}"] = {"priority": 9, "cpu": random.randint(1, 3), "wants": wants, "group": "high"}
    return {
        "nodes": {node: {"cpu": cpus[node] + random.randint(0, 2)} for node in nodes},
        "slices": [one for node in nodes for one in slices_of(node, random)],
        "claims": claims,
        "pods": pods,
        "groups": {"low": {"min": 2, "queue": "other"}, "high": {"min": members, "queue": "own"}},
        "budgets": {"b": random.randint(0, 2)},
        "quotas": {"own": 99, "other": {"resources": {"cpu": {"quota": 0, "limit": -1}}}} if has_queues else {},
    }


class Oracle:
    """Knows the units, their costs and the budget from the description of the world alone."""

    def __init__(self, world: Json) -> None:
        self.cluster = VictimWorld(objects_of(world)).scheduler.cluster
        self.pods = {name: pod for name, pod in world["pods"].items() if pod["priority"] < 9}
        gang = Pods(name for name, pod in self.pods.items() if "group" in pod)
        units = {gang if name in gang else Pods((name,)) for name in self.pods}
        sets = (Pods().union(*some) for size in range(len(units) + 1) for some in combinations(units, size))
        allowed = world["budgets"]["b"]
        self.sets = [one for one in sets if sum(self.pods[name]["budget"] == "b" for name in one) <= allowed]

    def cost(self, pods: Pods) -> tuple[int, int]:
        return max((self.pods[name]["priority"] for name in pods), default=-1), len(pods)

    def any_fits(self, sets: Iterable[Pods]) -> bool:
        """Whether one of the sets makes room; a subset of one that does not is not tried."""
        failed: list[Pods] = []
        for pods in sorted(sets, key=len, reverse=True):
            if not any(pods <= one for one in failed):
                with self.cluster.statement() as trial:
                    for name in pods:
                        trial.evict(self.cluster.placements.pods[ObjectKey("default", name)], EvictedAs.GONE)
                    if place_job(self.cluster, trial, self.cluster.pending(), SearchBudget()).assignments:
                        return True
                failed.append(pods)
        return False


def verdict_on(seed: int) -> str:
    described = random_world(Random(seed))
    oracle, world = Oracle(described), VictimWorld(objects_of(described), SETTINGS)
    before = state_of(world.scheduler.cluster)
    world.run()
    victims = Pods(world.victims)
    if world.placed:
        return "fits"
    if not victims:
        assert state_of(world.scheduler.cluster) == before, seed
        is_missed = oracle.any_fits(oracle.sets)
        assert not is_missed or "no victims found in" in world.says["h0"], (seed, world.says["h0"])
        return "missed" if is_missed else "impossible"
    assert victims in oracle.sets, seed
    assert not oracle.any_fits(one for one in oracle.sets if one < victims), seed
    world.finish_evictions()
    world.run()
    assert "h0" in world.placed, (seed, world.says)
    assert sorted(world.victims) == sorted(victims), seed
    cheaper = (one for one in oracle.sets if oracle.cost(one) < oracle.cost(victims))
    return "irreducible" if oracle.any_fits(cheaper) else "minimal"


def test_victims_are_always_irreducible_and_nearly_always_minimal() -> None:
    found = Counter(map(verdict_on, range(WORLDS)))
    print(found)  # noqa: T201 - the figures of the long run
    assert found["minimal"] > WORLDS // 3
    assert found["minimal"] >= 0.95 * (found["minimal"] + found["irreducible"] + found["missed"])
