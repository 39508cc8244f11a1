"""A gang in a large domain reads only the cheapest nodes, and gets the victims that reading all would give."""

from itertools import combinations
from random import Random
from types import SimpleNamespace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from dra_builders.shorthand import Json
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_fleets import full
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.allocation.search_budget import never
from dra_scheduling.gangs.node_counts import pods_within
from dra_scheduling.victims.lost_work import lost_work
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.protections import Protections
from dra_scheduling.victims.rights import Preempt
from dra_scheduling.victims.search import candidates
from dra_scheduling.victims.search.domain_search import DomainSearch
from dra_scheduling.victims.search.slot_prices import SlotPrices, member_prices

pytestmark = pytest.mark.slow

RACKS = {"default": {"levels": ["rack"]}}


def gang(name: str, members: Json, **group: object) -> Json:
    return {"groups": {name: {"min": members["count"], **group}}, "pods": {name: {"group": name, **members}}}


@pytest.mark.parametrize(
    ("required", "apart"),
    [({}, 100), ({"required": "rack"}, 100), ({}, 0)],
    ids=["anywhere", "in one rack", "of one age"],
)
@pytest.mark.parametrize("queue", ["own", "other"], ids=["reclaim", "preemption"])
def test_a_gang_judges_and_prices_no_more_pods_in_a_larger_cluster(queue: str, required: Json, apart: int) -> None:
    def calls(nodes: int) -> list[int]:
        said = full(nodes, each=2) | {"topologies": RACKS}
        for number, node in enumerate(said["nodes"].values()):
            node |= {"gpus": 2, "labels": {"rack": f"r{number // 10}"}}
        for pod in said["pods"].values():
            pod["started"] = apart * int(pod["runs"][1:])
        world, members = VictimWorld(objects_of(said)), {"count": 4, "gpus": 1, "priority": 9}
        # The second search is the first to meet leaving pods, and prices all nodes for these rights.
        for name in "ab":
            world.put(*objects(gang(name, members, queue=queue, **required)))
            world.run(1)
        world.put(*objects(gang("c", members, queue=queue, **required)))
        found = calls_to(lambda: world.run(1), Protections.reason, lost_work)
        assert len(world.victims) == 12
        return found

    for few, many in zip(calls(40), calls(80), strict=True):
        assert 0 < many <= few


def test_a_search_without_victims_reads_no_more_claims_in_a_larger_cluster() -> None:
    def calls(nodes: int) -> list[int]:
        said = full(nodes, each=2)
        for name, node in said["nodes"].items():
            node["gpus"], said["pods"][f"{name}-0"]["is"] = 2, "non-preemptible"
        world, members = VictimWorld(objects_of(said)), {"count": 2, "gpus": 2}
        world.put(*objects(gang("a", members, queue="own")))
        world.run(1)
        world.put(*objects(gang("b", members, queue="own")))
        return calls_to(lambda: world.run(1), Protections.staying, Occupant.claims.fget)

    few, many = calls(40), calls(80)
    assert few[0] > 0
    assert many == few


def random_cluster(random: Random) -> Json:
    """Return full nodes with lone pods, gangs and elastic gangs of all ages, some of them protected or leaving."""
    names, pods, sizes = [f"n{number:02}" for number in range(40)], {}, dict[str, int]()
    oldest, grouped = random.choice([1, 9_000]), random.choice([0.2, 0.8])
    for node in names:
        for gpus in random.choice([(1, 1), (2,), (0, 1, 1)]):
            pod = pods[f"p{random.random():.9f}"] = {"runs": node, "gpus": gpus, "started": random.randrange(oldest)}
            if random.random() < grouped:
                group = pod["group"] = f"v{len(pods) // 8}-{random.randrange(2)}"
                sizes[group] = sizes.get(group, 0) + 1
            else:
                pod["priority"] = random.choice([0, 0, 0, 1])
            pod |= random.choice([{"deleting": True}, *[{"budget": "none"}] * 6, *[{}] * 60])
    for pod in pods.values() if random.random() < 0.7 else ():
        pod.update(random.choice([{}, {"moves": True}, *[{"replicaOf": f"s{random.randrange(25)}"}] * 4]))
    groups = {name: {"min": random.choice([1, size - 1 or 1, size, size])} for name, size in sizes.items()}
    nodes = {name: {"gpus": 2, "cpu": 4, "labels": {"rack": f"r{number // 20}"}} for number, name in enumerate(names)}
    return {"nodes": nodes, "pods": pods, "groups": groups, "budgets": {"none": 0}, "topologies": RACKS}


def decisions(seed: int) -> object:
    random = Random(seed)
    world = VictimWorld(objects_of(random_cluster(random)))
    members = {"count": random.choice([2, 3]), "gpus": random.choice([1, 2]), "priority": 9}
    for name in "abc":
        said = gang(name, members, **random.choice([{}, {}, {"required": "rack"}]))
        if random.random() < 0.3:
            said["groups"][name]["min"] += 1
            said["pods"][f"{name}-leader"] = {"group": name, "cpu": 3, "priority": 9}
        world.put(*objects(said))
        world.run(random.choice([0, 1, 300]))
    assert world.victims
    return world.victims, {name: one.spec.selected_node for name, one in world.requests.items()}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(6))
def test_victims_and_places_are_those_of_reading_every_pod(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    found = decisions(seed)
    monkeypatch.setattr(candidates, "FEW_NODES", 1_000)
    assert found == decisions(seed)


@pytest.mark.parametrize("seed", range(6))
def test_raised_prices_stay_bounds_and_keep_the_order_of_nodes(seed: int) -> None:
    random = Random(seed)
    said = random_cluster(random)
    for pod in said["pods"].values():
        pod["started"] = random.randrange(900)
    world = VictimWorld(objects_of(said))
    world.put(*objects(gang("a", {"count": 3, "gpus": 1 + seed % 2, "priority": 9})))
    cluster = world.cluster
    preemptor = waiting_preemptor(cluster, [pod for pod in cluster.placements.pods.values() if not pod.spec.node_name])

    def prices(occupants: Occupants, now: float) -> SlotPrices:
        occupants.refresh(now)
        return SlotPrices(occupants, Preempt(occupants, preemptor).tiers, preemptor.demands[0], never)

    kept = Occupants(cluster)
    for now in (world.now + seconds for seconds in (0.7, 0.9, 1.1, 40.5, 5_000)):
        old, new = prices(kept, now), prices(Occupants(cluster), now)
        for before, after in zip(old.of(cluster.nodes), new.of(cluster.nodes), strict=True):
            assert before.trend is None or before.trend.after(int(now) - int(before.time)) <= after.least
        assert list(old.lowest_first(cluster.nodes)) == list(new.lowest_first(cluster.nodes)) != []


def test_a_gang_of_whole_nodes_searches_one_rack_if_no_other_can_be_cheaper() -> None:
    said = full(16, each=2) | {"topologies": RACKS}
    for number, node in enumerate(said["nodes"].values()):
        node |= {"gpus": 2, "labels": {"rack": f"r{number // 4}"}}
    world = VictimWorld(objects_of(said))
    world.put(*objects(gang("a", {"count": 2, "gpus": 2}, queue="own", required="rack")))

    assert calls_to(lambda: world.run(1), DomainSearch.grow) == [1]
    assert sorted(world.victims) == ["n0000-0", "n0000-1", "n0001-0", "n0001-1"]


def decisions_in_racks(seed: int) -> object:
    random = Random(seed)
    said, size = random_cluster(random), random.choice([3, 4, 8])
    for number, node in enumerate(said["nodes"].values()):
        node["labels"] = {"rack": f"r{number // size}"}
    for name in random.sample(sorted(one for one, pod in said["pods"].items() if "group" not in pod), 3):
        del said["pods"][name]
    world = VictimWorld(objects_of(said))
    members = {"count": random.choice([2, 3]), "gpus": random.choice([1, 2, 2]), "cpu": 1, "priority": 9}
    for name in "abcd":
        world.put(*objects(gang(name, members, required="rack")))
        world.run(random.choice([0, 1, 300]))
    return world.victims, {name: one.spec.selected_node for name, one in world.requests.items()}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(8))
def test_victims_and_places_are_those_of_comparing_further_racks(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    found = decisions_in_racks(seed)
    monkeypatch.setattr(candidates.Candidates, "may_undercut", lambda *_: True)
    assert found == decisions_in_racks(seed)


@given(
    free=st.tuples(st.integers(-1, 5), st.integers(0, 9)),
    need=st.tuples(st.integers(1, 3), st.integers(1, 3)),
    pods=st.lists(st.tuples(st.integers(0, 7), st.integers(0, 4), st.integers(0, 50)), max_size=5),
    count=st.integers(1, 4),
)
def test_no_victims_make_room_on_a_node_below_the_prices_of_its_members(free, need, pods, count) -> None:
    counts = SimpleNamespace(free=dict(zip("ab", free, strict=True)), need=dict(zip("ab", need, strict=True)))
    parts = [({"a": a, "b": b}, loss) for a, b, loss in pods]

    prices = member_prices(parts, counts, count)

    for gone in (one for size in range(len(parts) + 1) for one in combinations(parts, size)):
        after = {name: amount + sum(gain[name] for gain, _ in gone) for name, amount in counts.free.items()}
        members = min(count, pods_within(counts.need, after))
        assert members <= len(prices)
        assert sum(prices[:members]) <= sum(loss for _, loss in gone)
