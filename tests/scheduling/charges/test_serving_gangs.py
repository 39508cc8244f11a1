"""One member of a serving gang costs the same in a gang of any size, and leaves the quota as a whole reading would."""

from random import Random

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.call_counts import calls_of, calls_to
from dra_cases.gpu_clusters import cluster_with, gpus, objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.replicas import protection_cache
from dra_scheduling.charges.replicas.replica_quota import PlacedReplica, ReplicaQuota, ReplicaRank
from dra_scheduling.jobs.members.minimum_and_surplus import minimum_and_surplus
from dra_scheduling.jobs.members.rollouts import RolloutRole
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import key_of

MEMBER = {"gpus": 1, "by": "plugin", "group": "g", "replicaOf": "web", "queue": "a"}


def serving(size: int, minimum: int, quota: int, running: int | None = None) -> VictimWorld:
    runs = [{"runs": "n", "started": 9000 - number} for number in range(size if running is None else running)]
    pods = {f"m{number:03}": MEMBER | one for number, one in enumerate([*runs, *[{}] * (size - len(runs))])}
    node = {"cpu": 999, "has": {"nvidia.com/gpu": 999, "pods": 999}}
    groups = {"g": {"min": minimum, "queue": "a"}}
    world = VictimWorld(objects_of({"nodes": {"n": node}, "quotas": {"a": quota}, "groups": groups, "pods": pods}))
    world.run(5)
    return world


@pytest.mark.parametrize(("minimum", "quota"), [(1, 0.5), (2, 0), (2, 0.5), (2, 2)])
def test_a_bind_and_a_deletion_cost_the_same_in_a_gang_of_ten_times_the_size(minimum: int, quota: float) -> None:
    def calls(size: int) -> int:
        world = serving(size, minimum, int(quota * size))

        def change(number: int) -> None:
            world.put(*objects({"pods": {f"new{number}": MEMBER}}))
            world.run()
            world.carry_out(world.requests[f"new{number}"])
            world.run()
            world.remove(world.find(Pod, f"m00{3 + number}"))
            world.run()
            world.run(5)

        change(0)
        found = calls_of(lambda: change(1))
        world.cluster.charges.settle_protection()
        assert len(world.cluster.charges.protection.in_quota) == min(int(quota * size), size)
        return found

    assert calls(120) < 1.1 * calls(12)


def test_the_binds_of_a_minimum_do_not_each_divide_the_gang_again() -> None:
    world = serving(40, 40, 40, running=0)
    binds = [lambda one=one: (world.carry_out(one), world.run()) for one in world.requests.values()]

    assert len(binds) == 40
    assert calls_to(lambda: [bind() for bind in binds], minimum_and_surplus) < [5]


def test_the_place_of_a_member_keeps_its_quota_only_if_the_minimum_needs_it() -> None:
    world = serving(9, 8, 9)
    for name, protected in (("m008", 8), ("m007", 8)):
        world.remove(world.find(Pod, name))
        world.cluster.charges.settle_protection()
        assert len(world.cluster.charges.protection.in_quota) == protected
        world.run()


GROUPS = {
    "flat": ({"min": 2}, [""]),
    "large minimum": ({"min": 7}, [""]),
    "head": ({"subgroups": {"h": {"min": 1}, "w": {"min": 0}, "x": {"min": 1}}, "minGroups": 2}, ["/w", "/w", "/x"]),
    "optional": ({"subgroups": {"h": {"min": 2}, "w": {"min": 2}}, "minGroups": 1}, ["/h", "/w"]),
}


def random_member(dice: Random, group: str, number: int, leaves: list[str]) -> Json:
    is_head = number == 0 and len(leaves) == 3
    pod = MEMBER | {"group": group + ("/h" if is_head else leaves[number % len(leaves)])}
    pod |= {"gpus": 0 if is_head else dice.choice([1] * 8 + [0, 2]), "deleting": dice.random() < 0.05}
    pod |= {"runs": dice.choice(["n"] * 7 + [""]), "started": 500 - number * dice.choice([1, 1, 1, 9])}
    status = {"conditions": [{"type": "Ready", "status": dice.choice(["True"] * 4 + ["False"])}]}
    status |= {"phase": "Failed"} if dice.random() < 0.05 else {}
    return pod | {"status": status, "metadata": {"creationTimestamp": time_of(NOW - 900 + number)}}


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["", "semi-preemptible"])
@pytest.mark.parametrize("shape", GROUPS)
def test_after_any_changes_the_replicas_are_those_of_a_whole_reading(shape: str, kind: str, monkeypatch) -> None:
    group, leaves = GROUPS[shape]
    dice, known = Random(shape + kind), {}
    groups = {name: group | {"queue": "a", "spec": {"preemptibility": kind}} for name in "gh"}
    first = objects_of({"nodes": {"n": {"gpus": 1}}, "quotas": {"a": 12}, "groups": groups})
    followed, whole = cluster_with(first), cluster_with(first)

    def answers(cluster, least: int) -> object:
        monkeypatch.setattr(protection_cache, "FOLLOWED_MEMBERS", least)
        kept = {key for key, pod in cluster.placements.pods.items() if not cluster.charges.is_preemptible(pod)}
        return kept, gpus(cluster.charges.non_preemptible("a")), cluster.charges.protection.readings

    for step in range(200):
        name, number = dice.choice("ggh"), dice.randrange(14)
        change = {"pods": {f"{name}{number:02}": random_member(dice, name, number, leaves)}}
        for value in objects({"quotas": {"a": dice.randint(0, 24)}} if dice.random() < 0.03 else change):
            is_gone = isinstance(value, Pod) and dice.random() < 0.1
            known[type(value), key_of(value)] = None if is_gone else value
            for cluster in (followed, whole):
                cluster.remove(Pod, value.key) if is_gone else cluster.apply(value)
        if dice.random() < 0.8:
            assert answers(followed, 3) == answers(whole, 999), step
    assert answers(followed, 3) == answers(cluster_with([*first, *filter(None, known.values())]), 999)


GPUS, OTHER = ("a", "gpu"), ("b", "gpu")


def replica(name: str, needs: dict, created: str = "", **terms) -> PlacedReplica:
    is_first = terms.pop("is_first", False)
    rank = ReplicaRank(RolloutRole.NONE, not is_first, False, ("5",) * is_first, created, (name,), ())  # noqa: FBT003  a key
    return PlacedReplica(rank, "top", (ObjectKey("", name),), needs, {}, **terms)


def settle(quota: ReplicaQuota, rooms: dict) -> None:
    quota.settle(("a", "b"), lambda *key: rooms[key] - quota.used[key] + quota.ceded[key])


def test_a_replica_that_has_borrowed_is_judged_again_only_when_its_quota_changes() -> None:
    quota, rooms = ReplicaQuota(lambda _: None), {GPUS: -1, OTHER: 9}
    quota.add(replica("firm", {GPUS: 1}, is_firm=True, has_borrowed=True))
    settle(quota, rooms)

    def judged() -> list[int]:
        return calls_to(lambda: settle(quota, rooms), ReplicaQuota._judge_all)  # noqa: SLF001  its cost

    quota.add(replica("other", {OTHER: 1}))
    assert (judged(), quota.ceded[GPUS], len(quota.protected)) == ([0], 1, 1)
    rooms[GPUS] = 0
    assert (judged(), quota.ceded[GPUS], len(quota.protected)) == ([1], 0, 1)


@pytest.mark.parametrize("seed", range(8))
def test_after_any_changes_the_quota_is_given_as_if_all_replicas_were_judged_again(seed: int) -> None:
    dice, quota, rooms, there = Random(seed), ReplicaQuota(lambda _: None), {GPUS: 9, OTHER: 9}, {}
    for step in range(400):
        for name in dice.sample("abcdefghijklmnop", dice.randint(0, 2)):
            if name in there:
                quota.remove(there.pop(name))
            needs = {key: dice.choice([1, 1, 1, 3]) for key in dice.sample([GPUS, OTHER], dice.randint(1, 2))}
            if name < "c":
                there[name] = replica(name, needs, str(dice.randrange(5)), is_first=dice.random() < 0.5)
            elif name < "f" and seed % 2:
                terms = {"started": dice.choice(["", "", "9"]), "has_borrowed": dice.random() < 0.5}
                there[name] = replica(name, needs, is_firm=True, **terms)
            elif dice.random() < 0.8:
                after = ObjectKey("", "a") if dice.random() < 0.3 and "a" in there else None
                there[name] = replica(name, needs, str(dice.randrange(5 if after else 0, 9)), after=after)
            if name in there:
                quota.add(there[name])
        rooms |= {dice.choice([GPUS, OTHER]): dice.randint(-3, 16)} if dice.random() < 0.3 else {}
        settle(quota, rooms)
        found = set(quota.protected), +quota.ceded
        quota._judge_all()  # noqa: SLF001  the rule itself
        assert found == (set(quota.protected), +quota.ceded), step
