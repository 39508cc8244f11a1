"""Gangs as victims, and costs that change with time. The cases of one moment are in `lost_work.yaml`."""

from random import Random

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import cluster_of, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_loop.decide_pods import decide_pods
from dra_scheduling.basics.times import time_of
from dra_scheduling.jobs.run_time_annotations import CHECKPOINT_ANNOTATION, RUN_TIME_ANNOTATION
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.consolidation import SpareDevices
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import preemptor_of, waiting_preemptor
from dra_scheduling.victims.settings import DEFAULT_EVICTION


def gang_and_pod(size: int, minimum: int, rights: str) -> Json:
    """Return full nodes with a gang that has just started, and a pod that has run for a month."""
    own = {"queue": "q"} if rights == "reclaim" else {"queue": "p", "priority": 9}
    pods: Json = {
        f"g{number}": {"runs": f"n{number}", "gpus": 2, "by": "plugin", "group": "g", "started": 1}
        for number in range(size)
    }
    pods["lone"] = {"runs": f"n{size}", "gpus": 2, "by": "plugin", "queue": "p", "started": 30 * 86_400}
    return {
        "nodes": {f"n{number}": {"has": {"nvidia.com/gpu": 2}} for number in range(size + 1)},
        "quotas": {"p": 2, "q": 2},
        "groups": {"g": {"min": minimum, "queue": "p"}},
        "pods": {**pods, "h": {"gpus": 1, "by": "plugin", **own}},
    }


@pytest.mark.parametrize("rights", ["reclaim", "preemption"])
@pytest.mark.parametrize("size", [2, 7, 8, 9, 64])
def test_a_gang_never_goes_where_one_pod_would_do(size: int, rights: str) -> None:
    world = VictimWorld(objects_of(gang_and_pod(size, size, rights)))
    world.run()
    assert world.victims == ["lone"]


@pytest.mark.parametrize(
    ("told", "part"),
    [
        ({"parentUUID": "card", "profile": "2g.20gb"}, 285),
        ({"parentUUID": "card", "profile": "fast"}, 1000),
        ({"profile": "2g.20gb"}, 285),
    ],
)
def test_a_fixed_partition_loses_and_gains_the_work_of_its_profile(told: Json, part: int) -> None:
    pool = {"name": "n", "pool": "n", "node": "n", "devices": [{"name": "g0", "is": told}]}
    pods = {"old": {"runs": "n", "gpus": 1}, "new": {"gpus": 1}}
    cluster = cluster_of({"nodes": {"n": {"gpus": 1}}, "pods": pods}, {"slices": [pool]})
    occupants = Occupants(cluster)
    occupants.refresh(NOW)
    (asking,) = waiting_preemptor(cluster, [cluster.pod(ObjectKey("default", "new"))]).classes
    assert (occupants.on["n"][0].weight, SpareDevices(occupants).part_asked(asking)) == (part, part)


def test_the_part_asked_is_sought_again_only_when_devices_change() -> None:
    pool = {"name": "n", "pool": "n", "node": "n"}
    pool["devices"] = [{"name": "g0", "is": {"parentUUID": "card", "profile": "2g.20gb"}}]
    cluster = cluster_of({"nodes": {"n": {"gpus": 1}}, "pods": {"new": {"gpus": 1}}}, {"slices": [pool]})
    occupants, without_nodes = Occupants(cluster), Occupants(cluster)
    occupants.refresh(NOW)
    (asking,) = waiting_preemptor(cluster, [cluster.pod(ObjectKey("default", "new"))]).classes
    assert [SpareDevices(one).part_asked(asking) for one in (occupants, without_nodes)] == [285, 285]
    cluster.pools.remove("n")
    assert SpareDevices(occupants).part_asked(asking) == 1000


def test_nor_does_a_gang_whose_surplus_is_of_no_use() -> None:
    said = gang_and_pod(20, 20, "preemption")
    said["pods"]["spare"] = {"runs": "far", "group": "g", "started": 0, "budget": "b"}
    said["pods"] |= {f"also{n}": {"runs": f"n{n}", "group": "g", "ports": [80], "started": 1} for n in range(20)}
    said["nodes"]["far"], said["groups"]["g"]["min"], said["pods"]["h"]["ports"] = {}, 40, [80]
    world = VictimWorld(objects_of(said))
    world.run()
    assert world.victims == ["lone"]


def test_the_gang_goes_if_the_pod_is_protected() -> None:
    said = gang_and_pod(9, 9, "reclaim")
    said["pods"]["lone"]["is"] = "non-preemptible"
    world = VictimWorld(objects_of(said))
    world.run()
    assert len(world.victims) == 9


def test_a_gang_takes_two_old_nodes_of_one_pod_rather_than_a_large_young_gang() -> None:
    said = gang_and_pod(32, 32, "preemption")
    said["nodes"]["more"], said["groups"]["own"] = said["nodes"]["n0"], {"min": 2, "queue": "p"}
    said["pods"]["lone"]["started"] = 3_600
    said["pods"]["other"] = {**said["pods"]["lone"], "runs": "more"}
    said["pods"]["h"] |= {"gpus": 2, "count": 2, "group": "own"}
    world = VictimWorld(objects_of(said))
    world.run()
    assert sorted(world.victims) == ["lone", "other"]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(12))
def test_kept_bounds_lead_to_the_victims_of_a_fresh_search_as_time_passes_and_annotations_change(seed: int) -> None:
    dice, nodes = Random(seed), [f"n{number}" for number in range(6)]
    pods: Json = {
        f"{node}-{half}": {"runs": node, "gpus": 2, "started": dice.randint(1, 4_000), "group": f"g{dice.randrange(6)}"}
        for node in nodes
        for half in "ab"
    }
    groups = {
        name: {"min": sum(one["group"] == name for one in pods.values())}
        for name in sorted({one["group"] for one in pods.values()})
    }
    pods["h"] = {"gpus": dice.choice((2, 4)), "priority": 9}
    world = VictimWorld(objects_of({"nodes": {node: {"gpus": 4} for node in nodes}, "groups": groups, "pods": pods}))
    cluster, now, answers = world.scheduler.cluster, NOW, set()
    kept = Occupants(cluster)
    for _ in range(15):
        now += dice.choice((0, 100, 3_000, -50))
        name = dice.choice(sorted(groups))
        notes = dice.choice(
            ({CHECKPOINT_ANNOTATION: time_of(now)}, {RUN_TIME_ANNOTATION: f"{now - NOW + 4_500:.0f}s"}, {})
        )
        edited = {"min": max(groups[name]["min"] - dice.randrange(2), 1), "metadata": {"annotations": notes}}
        world.put(*objects_of({"groups": {name: edited}}))
        preemptor = preemptor_of(cluster, decide_pods(cluster).outcomes)
        old, new = (find_victims(one, preemptor, DEFAULT_EVICTION, now).victims for one in (kept, Occupants(cluster)))
        assert (old.cost, [one.uid for one in old.pods]) == (new.cost, [one.uid for one in new.pods])
        answers.add(frozenset(one.uid for one in new.pods))
    assert len(answers) > 1
