"""The gang search against an exhaustive one that shares no code with it. `DRA_GANG_WORLDS` sets the number of worlds.

Several gangs follow one another in one cluster, so that what is kept between searches is checked, too.
"""

import os
import random
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import combinations
from typing import NamedTuple

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import cluster_of, objects
from dra_cases.sampling import sample_size
from dra_scheduling.cycle.allocate import allocate_job, by_steps
from dra_scheduling.state.assignments import Assignment, OutOfBudget

WORLDS = int(os.environ.get("DRA_GANG_WORLDS") or sample_size(200))
CARD = 3


class Device(NamedTuple):
    """Without a `node`, every node of the `rack` reaches it. The devices of a node draw from one counter."""

    name: str
    node: str
    rack: str
    model: int
    numa: int
    draws: int


class Member(NamedTuple):
    """`wants` are alternatives: a count and a model, -1 for any."""

    leaf: str
    cpu: int
    wants: tuple[tuple[int, int], ...]
    is_aligned: bool
    is_apart: bool
    shares_claim: bool


class Place(NamedTuple):
    member: Member
    node: str
    devices: frozenset[Device]


class Model:
    def __init__(self, rng: random.Random) -> None:
        self.racks = {f"n{number}": rng.choice(["r0", "r0", "r1", ""]) for number in range(rng.randint(1, 4))}
        self.cpu = {node: rng.choice([3, 3, 6]) for node in self.racks}
        homes = [(node, "") for node in self.racks for _ in range(rng.randint(1, 4))]
        homes += [("", "r0")] * rng.choice([0, 0, 1, 2])
        kinds, draws = rng.choice([1, 2, 2]), rng.choice([[0], [0], [1, 2, 3]])
        self.devices = [
            Device(f"d{number}", node, rack, rng.randrange(kinds), rng.randrange(kinds), rng.choice(draws) * bool(node))
            for number, (node, rack) in enumerate(homes)
        ]
        self.taken: list[Place] = []

    def world(self) -> Json:
        slices: list[Json] = []
        for node in (*self.racks, ""):
            pool = {"pool": node or "rack", "node": node or {"rack": "r0"}, "count": 2}
            devices = [
                {
                    "name": one.name,
                    "is": {"model": one.model, "numa": one.numa},
                    "draws": {"s": {"m": one.draws}} if one.draws else {},
                }
                for one in self.devices
                if one.node == node
            ]
            slices += [{**pool, "counters": [["s", {"m": CARD}]]}, {**pool, "devices": devices}]
        nodes = {
            node: {"cpu": self.cpu[node], "labels": {"at": node} | ({"rack": rack} if rack else {})}
            for node, rack in self.racks.items()
        }
        return {"nodes": nodes, "slices": slices, "topologies": {"default": {"levels": ["rack", "at"]}}}

    def places(self, member: Member, placed: Sequence[Place]) -> Iterator[Place]:
        everyone = [*self.taken, *placed]
        used = {device for one in everyone for device in one.devices}
        shared = [one.devices for one in placed if one.member.shares_claim and member.shares_claim]
        for node, rack in self.racks.items():
            here = [one.member for one in everyone if one.node == node]
            if sum(one.cpu for one in here) + member.cpu > self.cpu[node]:
                continue
            if member.is_apart and any(one.is_apart for one in here):
                continue
            reached = {one for one in self.devices if one.node == node or (rack and one.rack == rack)}
            for devices in shared[:1] or choices(member, reached - used):
                if devices <= reached and sum(one.draws for one in used | devices if one.node == node) <= CARD:
                    yield Place(member, node, devices)

    def keeps_racks(self, group: Json, placed: Sequence[Place]) -> bool:
        parts = {"": group, **group["subgroups"]}
        racks = (
            {self.racks[one.node] for one in placed if name in {"", one.member.leaf}}
            for name in parts
            if "required" in parts[name]
        )
        return all(len(used) <= 1 and "" not in used for used in racks)

    def has_placement(self, group: Json, left: Sequence[Member], placed: Sequence[Place] = ()) -> bool:
        chosen = [one.member for one in placed]
        if not self.keeps_racks(group, placed) or not is_enough(group, [*chosen, *left]):
            return False
        return (
            is_enough(group, chosen)
            or any(self.has_placement(group, left[1:], [*placed, one]) for one in self.places(left[0], placed))
            or self.has_placement(group, left[1:], placed)
        )


def choices(member: Member, free: set[Device]) -> Iterator[frozenset[Device]]:
    for count, model in member.wants or [(0, -1)]:
        for devices in combinations(sorted(one for one in free if model in {-1, one.model}), count):
            if not member.is_aligned or len({one.numa for one in devices}) <= 1:
                yield frozenset(devices)


def is_enough(group: Json, members: Sequence[Member]) -> bool:
    if not group["subgroups"]:
        return bool(len(members) >= group["min"])
    counts = Counter(one.leaf for one in members)
    return bool(sum(counts[name] >= leaf["min"] for name, leaf in group["subgroups"].items()) >= group["minGroups"])


def random_gang(rng: random.Random) -> tuple[Json, list[Member]]:
    def level() -> Json:
        return rng.choice(
            [{}, {}, {"required": "rack"}, {"preferred": "rack"}, {"required": "rack", "preferred": "at"}]
        )

    def kind(number: int) -> Member:
        wants = tuple((rng.choice([1, 1, 2]), rng.choice([-1, -1, 0, 1])) for _ in range(rng.choice([0, 1, 1, 1, 2])))
        is_aligned, is_apart, shares = (rng.random() < 0.25 for _ in range(3))
        return Member("", rng.choice([1, 1, 2]), wants, is_aligned, is_apart, shares and not number and bool(wants))

    kinds, leaves = [kind(number) for number in range(rng.randint(1, 3))], rng.choice([[""], ["a", "b", "c"]])
    members = [rng.choice(kinds)._replace(leaf=rng.choice(leaves)) for _ in range(rng.randint(2, 5))]
    sizes = Counter(one.leaf for one in members if one.leaf)
    below = {name: {"min": max(size - rng.choice([0, 0, 1]), 1), **level()} for name, size in sizes.items()}
    spare = rng.choice([0, 0, 1])
    minimum = {"minGroups": max(len(below) - spare, 1)} if below else {"min": max(len(members) - spare, 2)}
    return {**minimum, **level(), "subgroups": below}, members


def gang_world(name: str, group: Json, members: Sequence[Member]) -> Json:
    pods: Json = {}
    claims = {}
    for number, one in enumerate(members):
        pod: Json = {"group": f"{name}/{one.leaf}", "cpu": one.cpu}
        first = [
            {"name": f"r{rank}", "count": count, "where": [f'device.attributes["a"].model == {model}'] * (model >= 0)}
            for rank, (count, model) in enumerate(one.wants)
        ]
        claim = {
            "requests": [{"name": "r", "first": first}] if first[1:] else first,
            "match": [["a/numa", []]] * one.is_aligned,
        }
        if one.shares_claim:
            claims[name], pod["claims"] = claim, [name]
        elif first:
            pod["wants"] = claim
        if one.is_apart:
            pod |= {"labels": {"apart": "x"}, "anti": [{"by": "at", "of": {"apart": ["x"]}}]}
        pods[f"{name}-{number}"] = pod
    return {"groups": {name: group}, "claims": claims, "pods": pods}


def play(seed: int) -> Iterator[bool]:
    rng = random.Random(seed)
    model = Model(rng)
    cluster = cluster_of(model.world())
    group, members = random_gang(rng)
    for name in "xyz":
        for value in objects(gang_world(name, group, members)):
            cluster.apply(value)
        held = dict(cluster.ledger.held)
        outcomes, _ = allocate_job(cluster, [pod for pod in cluster.pending() if pod.key.name[0] == name], by_steps())
        placed: list[Place] = []
        for one in outcomes:
            assert not isinstance(one, OutOfBudget), seed
            if isinstance(one, Assignment):
                names = {result.device for claim in one.claims for result in claim.allocation.devices.results}
                devices = frozenset(device for device in model.devices if device.name in names)
                place = Place(members[int(one.pod.key.name[2:])], one.node, devices)
                assert place in model.places(place.member, placed), seed
                placed.append(place)
        assert model.has_placement(group, [] if placed else members, placed) == bool(placed), seed
        assert placed or cluster.ledger.held == held, seed
        model.taken += placed
        yield bool(placed)
        if not placed or rng.random() < 0.5:
            group, members = random_gang(rng)


def test_a_gang_is_placed_exactly_if_there_is_a_placement() -> None:
    found = Counter(is_placed for seed in range(WORLDS) for is_placed in play(seed))

    print(f"{found[True]} gangs placed, {found[False]} impossible")  # noqa: T201 - the figures of the long run
    assert min(found[True], found[False]) > WORLDS // 2


class Neighbour(NamedTuple):
    """A pod of one cpu with a role, and a `term` by zone about the pods of the role `of`."""

    role: str
    term: str
    of: str

    def admits(self, zone: str, placed: Sequence[tuple[Neighbour, str]], zones: set[str]) -> bool:
        counts = Counter(at for other, at in placed if other.role == self.of)
        is_own = self.role == self.of
        if any(other.term == "anti" and other.of == self.role and at == zone for other, at in placed):
            return False
        return {
            "affinity": counts[zone] > 0 or (is_own and not counts),
            "anti": not counts[zone],
            "spread": counts[zone] + is_own - min(counts[each] for each in zones) <= 1,
        }.get(self.term, True)


def fits_in_some_order(room: Counter[str], left: Counter[Neighbour], placed: list[tuple[Neighbour, str]]) -> bool:
    free = room - Counter(zone for _, zone in placed)
    steps = ((pod, zone) for pod in left for zone in free if pod.admits(zone, placed, set(room)))
    return not left or any(fits_in_some_order(room, left - Counter([step[0]]), [*placed, step]) for step in steps)


def test_members_with_affinity_and_spread_are_placed_if_any_order_will_do() -> None:
    for seed in range(WORLDS):
        rng = random.Random(seed)
        sizes = [(rng.choice("xyz"), rng.randint(1, 2)) for _ in range(rng.randint(3, 5))]
        terms = ["affinity", "spread", "spread", "anti", "none"]
        kinds = [Neighbour(rng.choice("ab"), rng.choice(terms), rng.choice("ab")) for _ in range(rng.randint(1, 3))]
        members = rng.choices(kinds, k=rng.randint(2, 5))
        nodes = {f"n{number}": {"cpu": cpu, "labels": {"zone": zone}} for number, (zone, cpu) in enumerate(sizes)}
        pods = {
            f"p{number}": {"group": "g", "labels": {"role": role}, term: [{"by": "zone", "of": {"role": [of]}}]}
            for number, (role, term, of) in enumerate(members)
        }
        cluster = cluster_of({"nodes": nodes, "groups": {"g": {"min": len(pods)}}, "pods": pods})

        outcomes, _ = allocate_job(cluster, cluster.pending(), by_steps())

        room = Counter(zone for zone, cpu in sizes for _ in range(cpu))
        assert isinstance(outcomes[0], Assignment) == fits_in_some_order(room, Counter(members), []), seed
