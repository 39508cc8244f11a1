"""Victims on cards that are partitioned or shared as NVIDIA's driver does it."""

from collections import Counter
from itertools import combinations
from random import Random

import pytest

from dra_builders import nvidia
from dra_builders.gpu_worlds import GPU_CLASS
from dra_cases.call_counts import calls_of
from dra_cases.gpu_clusters import objects
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.victims.eviction_units import Tier, Unit, loss_by
from dra_scheduling.victims.occupants import Occupants, OccupantState
from dra_scheduling.victims.search.candidates import FEW_NODES, Candidates
from dra_scheduling.wire import read, read_as

CARD = {"name": "r", "class": GPU_CLASS}


def full_world(seed, slices, claims, nodes=3):
    """Return a world, and the claim of each running pod."""
    names, dice = [f"n{seed}-{number}" for number in range(nodes)], Random(seed)
    held = {f"{node}-{slot}": (node, claim) for node in names for slot, claim in enumerate(claims(node))}
    pods = {
        name: {"runs": node, "started": dice.randrange(86_400), "wants": claim | {"users": [name]}}
        for name, (node, claim) in held.items()
    }
    published = [*nvidia.device_classes(), *(one for node in names for one in slices(node))]
    world = VictimWorld([*map(read, published), *objects({"nodes": {one: {"cpu": 64} for one in names}, "pods": pods})])
    return world, {name: claim["has"][0] for name, (_, claim) in held.items()}


def occupants_by_name(world):
    occupants = Occupants(world.cluster)
    occupants.refresh(world.now)
    return {one.pod.metadata.name: one for one in occupants.by_uid.values()}


def submit(world, request, name="urgent"):
    world.put(*objects({"pods": {name: {"priority": 50, "wants": {"requests": [request]}}}}))


def assert_cheapest_goes(world, request, options):
    units = {name: Unit((one,), Tier(OccupantState.RUNNING)) for name, one in occupants_by_name(world).items()}
    cheapest = min(options, key=lambda names: loss_by(map(units.get, names), world.now))
    submit(world, request)
    world.run()
    assert sorted(world.victims) == sorted(cheapest)
    world.finish_evictions()
    world.run()
    assert list(world.placed) == ["urgent"]


def slices_of(device):
    card, _, rest = device.partition("-mig-")
    number, start = map(int, rest.split("-")[-2:])
    width = next(one.width for one in nvidia.PROFILES.values() if one.number == number)
    return {(card, start + step) for step in range(width)}


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("profile", ["7g.80gb", "4g.40gb", "2g.20gb"])
def test_the_partitions_in_the_cheapest_place_of_the_cluster_go(seed, profile):
    world, held = full_world(seed, nvidia.partitioned, nvidia.held_partitions)
    taken, wanted = {name: slices_of(device) for name, device in held.items()}, nvidia.PROFILES[profile]
    cards = {card for some in taken.values() for card, _ in some}
    places = [{(card, start + step) for step in range(wanted.width)} for card in cards for start in wanted.starts]
    options = [[name for name, some in taken.items() if some & place] for place in places]

    assert_cheapest_goes(world, CARD if wanted is nvidia.WHOLE else nvidia.partition(profile), options)


@pytest.mark.parametrize("seed", range(3))
def test_the_cheapest_shares_of_one_card_go(seed):
    world, held = full_world(seed, nvidia.shared, nvidia.held_shares)
    cards = {}
    for name, share in held.items():
        cards.setdefault(share["device"], {})[name] = int(share["takes"]["memory"].removesuffix("Gi"))
    options = [
        gone
        for users in cards.values()
        for count in (1, 2, 3)
        for gone in combinations(users, count)
        if sum(size for name, size in users.items() if name not in gone) + 60 < 80
    ]

    assert_cheapest_goes(world, nvidia.share("60Gi"), options)


def test_a_partition_weighs_its_part_although_it_takes_all_of_a_slice_of_memory():
    world, held = full_world(0, nvidia.partitioned, nvidia.held_partitions)

    weights = {held[name].split("-")[-3]: one.weight for name, one in occupants_by_name(world).items()}

    assert weights == {"1g10gb": 142, "1g20gb": 248, "2g20gb": 285, "3g40gb": 498, "4g40gb": 571}


def test_a_card_is_freed_without_trying_pods_of_different_cards():
    world, _ = full_world(0, nvidia.partitioned, nvidia.held_partitions)
    submit(world, CARD, "first")
    world.run()
    submit(world, CARD)

    assert calls_of(world.run) < 40_000
    assert len(world.requests) == 2


def test_a_gang_in_a_large_cluster_gets_the_cheapest_cards_from_a_few_nodes(monkeypatch):
    world, held = full_world(0, nvidia.shared, nvidia.held_shares, nodes=FEW_NODES + 1)
    losses = Counter()
    for name, one in occupants_by_name(world).items():
        losses[held[name]["device"]] += loss_by([Unit((one,), Tier(OccupantState.RUNNING))], world.now)
    cheapest = sorted(losses, key=losses.get)[:2]
    read_nodes, units = set(), Candidates.units
    monkeypatch.setattr(Candidates, "units", lambda self, on, **how: read_nodes.update(on) or units(self, on, **how))
    member = {"priority": 50, "group": "g", "wants": {"requests": [CARD]}}

    world.put(*objects({"groups": {"g": {"min": 2}}, "pods": {"a": member, "b": member}}))
    world.run()

    assert sorted(world.victims) == sorted(name for name, share in held.items() if share["device"] in cheapest)
    assert len(read_nodes) <= 4


def world_of_shares(pods, **more):
    """Return one node. Each pod has its card, its GiB and its other terms; the further cards are out of reach."""
    others = {f"fixed-{card}": (card, 79, {"priority": 90}) for card in range(2, nvidia.CARDS)}
    said = {}
    for name, (card, size, terms) in (pods | others).items():
        asked = nvidia.share(f"{size}Gi")
        held = {"device": f"{nvidia.DRIVER}/n/gpu-{card}", "takes": asked["takes"]}
        said[name] = {"runs": "n", "wants": {"requests": [asked], "has": [held], "users": [name]}, **terms}
    published = map(read, (*nvidia.device_classes(), *nvidia.shared("n")))
    return VictimWorld([*published, *objects({"nodes": {"n": {"cpu": 64}}, "pods": said, **more})])


@pytest.mark.parametrize("useful", ["a", "c"])
def test_an_elastic_gang_loses_only_the_member_whose_card_becomes_free(useful):
    members = {name: (int(name != useful), 20, {"group": "g", "started": ord(name)}) for name in "abc"}
    world = world_of_shares(members | {"fixed": (1, 20, {"priority": 90})}, groups={"g": {"min": 2}})
    budget = {"metadata": {"name": "b", "namespace": world.pods[0].key.namespace}, "spec": {"selector": {}}}
    world.put(read_as(PodDisruptionBudget, budget | {"status": {"disruptionsAllowed": 1}}))

    submit(world, CARD)
    world.run()

    assert world.victims == [useful]


def test_a_card_with_room_for_one_share_may_be_the_cheapest_place_for_a_second():
    small = {f"small-{number}": (1, 15, {"started": 100}) for number in range(2)}
    fixed = {f"fixed-{card}": (card, size, {"priority": 90}) for card, size in enumerate((10, 49))}
    world = world_of_shares({"cheapest": (0, 20, {"started": 100}), **small, **fixed})
    requests = [nvidia.share("30Gi") | {"name": name} for name in "ab"]

    world.put(*objects({"pods": {"urgent": {"priority": 50, "wants": {"requests": requests}}}}))
    world.run()

    assert world.victims == ["cheapest"]
