"""A victim stays if a later job of the same call frees room that does for the earlier job too."""

import pytest

from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.evictions.needless_victims import NeedlessVictims
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.holds import MOVE
from dra_scheduling.model.metadata.run_limit import RUN_LIMIT
from dra_scheduling.victims.actions import find_room, find_victims

HOUR = 3600
B, URGENT = {"queue": "b", "started": 60}, {"queue": "a", "priority": 9}


def world_of(nodes, pods, **more):
    nodes = {name: {"gpus": count, "labels": {"name": name}} for name, count in nodes.items()}
    return VictimWorld(objects_of({"nodes": nodes, "quotas": {"a": 32, "b": 0}, "pods": pods, **more}))


def small_and_large(*sizes, small=1, large=None, **more):
    """Return two nodes with one victim each, and the pods w0, w1, ... in their order."""
    pods = {"small": {**B, "runs": "m", "gpus": small}, "large": {**B, "runs": "n", "gpus": 4, **(large or {})}}
    waiting = {f"w{at}": {"queue": "a", "gpus": size, "priority": 9 - at} for at, size in enumerate(sizes)}
    return world_of({"m": small, "n": 4}, pods | waiting, **more)


def outcome(world):
    """Return the victims, and where the waiting pods start."""
    world.run()
    world.finish_evictions()
    world.run(5)
    world.assert_consistent()
    return sorted(world.victims), world.placed


@pytest.mark.parametrize("more", [{}, {"quotas": {}}], ids=["reclaim", "preemption"])
def test_a_small_victim_stays_beside_a_large_one(more):
    world = small_and_large(1, 1, **more)
    world.run()
    assert "nominated to node n, waiting for terminating pods" in world.says["w0"]
    assert outcome(world) == (["large"], {"w0": "n", "w1": "n"})


def test_it_goes_if_the_later_pods_use_all_the_room():
    assert outcome(small_and_large(1, 2, 2)) == (["large", "small"], {"w0": "m", "w1": "n", "w2": "n"})


def test_it_goes_rather_than_let_a_job_within_its_quota_wait_for_hours():
    assert outcome(small_and_large(1, 1, large={"grace": 2 * HOUR})) == (["large", "small"], {"w0": "m", "w1": "n"})


def test_the_pods_that_await_the_same_victim_change_places_together():
    assert outcome(small_and_large(1, 1, 2, small=2)) == (["large"], {"w0": "n", "w1": "n", "w2": "n"})


def test_none_of_them_does_if_the_room_is_not_enough_for_all():
    assert outcome(small_and_large(1, 1, 3, small=2)) == (["large", "small"], {"w0": "m", "w1": "m", "w2": "n"})


def test_the_dearer_of_two_victims_stays():
    pods = {name: {**B, "runs": name, "gpus": 1, "started": age} for name, age in (("young", 60), ("old", HOUR))}
    pods |= {"large": {**B, "runs": "n", "gpus": 2, "priority": 1}}
    pods |= {f"w{at}": {**URGENT, "gpus": 1} for at in range(3)}
    assert outcome(world_of({"young": 1, "old": 1, "n": 2}, pods))[0] == ["large", "young"]


def test_a_gang_spares_some_of_its_victims():
    pods = {name: {**B, "runs": name, "gpus": 1, "started": age} for name, age in (("young", 60), ("old", HOUR))}
    pods |= {"large": {**B, "runs": "n", "gpus": 2, "priority": 1}, "later": {"queue": "a", "gpus": 1}}
    pods |= {f"g{at}": {"group": "g", "gpus": 1, "priority": 9} for at in range(2)}
    world = world_of({"young": 1, "old": 1, "n": 2}, pods, groups={"g": {"min": 2, "queue": "a"}})
    victims, placed = outcome(world)
    assert (victims, sorted(placed.values())) == (["large", "young"], ["n", "n", "young"])


def test_a_victim_stays_for_the_free_room_of_a_gang_that_loses_its_promises():
    pods = {"small": {**B, "runs": "m", "gpus": 1}, "slow": {**B, "runs": "o", "gpus": 1}}
    pods |= {f"g{at}": {"group": "g", "gpus": 1, "spec": {"nodeSelector": {"name": on}}} for at, on in enumerate("nno")}
    world = world_of(
        {"m": 1, "n": 2, "o": 1}, pods, quotas={"a": 2, "b": 0, "c": 2}, groups={"g": {"min": 3, "queue": "c"}}
    )
    world.run()
    assert world.victims == ["slow"]
    world.put(*objects({"pods": {f"w{at}": {**URGENT, "gpus": 1} for at in range(2)}}))
    world.run(1)
    world.run(1)
    assert (world.victims, world.placed) == (["slow"], {"w0": "n", "w1": "n"})


def test_a_victim_goes_whose_quota_gave_a_later_job_its_right():
    pods = {
        "own": {"queue": "a", "runs": "m", "gpus": 2, "started": 60},
        "large": {**B, "runs": "n", "gpus": 4},
        "w0": {**URGENT, "gpus": 1},
        "w1": {"queue": "a", "gpus": 1, "spec": {"nodeSelector": {"name": "n"}}},
    }
    world = world_of({"m": 2, "n": 4}, pods, quotas={"a": 2, "b": 3, "idle": 1})
    assert outcome(world) == (["large", "own"], {"w0": "m", "w1": "n"})


def test_a_surplus_member_goes_if_a_later_job_evicts_the_rest_of_its_gang():
    pods = {f"g{at}": {"group": "g", "runs": "n", "gpus": 2, "started": 99} for at in range(2)}
    pods |= {"surplus": {"group": "g", "runs": "m", "gpus": 1, "started": 60}}
    pods |= {"w0": {**URGENT, "gpus": 1}, "w1": {"queue": "a", "gpus": 3}}
    world = world_of({"m": 1, "n": 4}, pods, groups={"g": {"min": 2, "queue": "b"}})
    assert outcome(world) == (["g0", "g1", "surplus"], {"w0": "m", "w1": "n"})


def test_it_stays_if_the_later_job_takes_only_another_surplus_member():
    pods = {
        "oldest": {"group": "g", "runs": "o", "gpus": 1, "started": HOUR},
        "large": {"group": "g", "runs": "n", "gpus": 4, "started": 99},
        "small": {"group": "g", "runs": "m", "gpus": 1, "started": 60},
    }
    pods |= {"w0": {**URGENT, "gpus": 1}, "w1": {"queue": "a", "gpus": 3}}
    world = world_of({"m": 1, "n": 4, "o": 1}, pods, groups={"g": {"min": 1, "queue": "b"}})
    assert outcome(world) == (["large"], {"w0": "n", "w1": "n"})


LAST_RESORTS = {
    "a service": ({**B, "replicaOf": "chat"}, {}),
    "a budget": ({**B, "budget": "guard"}, {"budgets": {"guard": 0}}),
    "own work": ({"queue": "a", "started": 60}, {}),
}


def with_last_resort(kind, gpus, jobs, sizes, **limited):
    """Return a node for each job, one with a pod that goes only as the last resort, and w0, w1, ... in their order.

    The `limited` pods may use only the nodes that are named.
    """
    words, more = LAST_RESORTS[kind]
    pods = {name: {**B, "runs": name, "gpus": size} for name, size in jobs.items()}
    pods["last"] = {**words, "runs": "last", "gpus": gpus}
    pods |= {f"w{at}": {"queue": "a", "gpus": size, "priority": 9 - at} for at, size in enumerate(sizes)}
    for name, nodes in limited.items():
        terms = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "name", "operator": "In", "values": nodes}]}]}
        pods[name]["spec"] = {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}}
    return world_of(jobs | {"last": gpus}, pods, **more)


@pytest.mark.parametrize("kind", LAST_RESORTS)
def test_a_victim_stays_beside_a_last_resort_that_one_of_two_pods_needs_in_any_case(kind):
    assert outcome(with_last_resort(kind, 4, {"job": 2}, (2, 2))) == (["last"], {"w0": "last", "w1": "last"})


@pytest.mark.parametrize("kind", LAST_RESORTS)
def test_a_spared_victim_goes_in_place_of_a_later_last_resort(kind):
    world = with_last_resort(kind, 2, {"job": 2, "large": 4}, (1, 2, 3), w1=["job", "last"])
    assert outcome(world) == (["job", "large"], {"w0": "large", "w1": "job", "w2": "large"})


@pytest.mark.parametrize("kind", LAST_RESORTS)
def test_it_does_so_if_the_pod_that_spared_it_has_another_victim(kind):
    world = with_last_resort(kind, 4, {"job": 2, "other": 3}, (2, 2), w1=["job", "last"])
    assert outcome(world) == (["job", "other"], {"w0": "other", "w1": "job"})


def test_a_pod_above_its_quota_gives_up_the_room_that_a_last_resort_would_have_left_over():
    pods = {name: {**B, "runs": name, "gpus": size} for name, size in (("job", 2), ("large", 4))}
    pods["last"] = {**B, "runs": "last", "gpus": 4, "replicaOf": "chat"}
    on = {name: {"spec": {"nodeSelector": {name: ""}}} for name in ("x", "y", "z")}
    pods |= {"w0": {**URGENT, "gpus": 1, **on["x"]}, "w1": {**URGENT, "priority": 8, "gpus": 2, **on["y"]}}
    pods |= {"w2": {"queue": "a", "gpus": 3, **on["x"]}, "above": {"queue": "c", "gpus": 2, **on["z"]}}
    labels = {"job": "xy", "large": "x", "last": "yz"}
    nodes = {name: {"gpus": pods[name]["gpus"], "labels": dict.fromkeys(its, "")} for name, its in labels.items()}
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"a": 6, "b": 0, "c": 0}, "pods": pods}))
    world.run()
    assert (sorted(world.victims), sorted(world.requests)) == (["job", "large"], ["w0", "w1", "w2"])


def test_a_pod_takes_the_room_that_a_spared_move_has_held_and_leaves_its_victim_to_the_pod_that_needs_it():
    pods = {"small": {**B, "runs": "m", "gpus": 1, "moves": True}, "large": {**B, "runs": "m", "gpus": 2}}
    pods |= {"fixed": {"queue": "a", "runs": "n", "gpus": 1, "priority": 9}}
    pods |= {"w0": {**URGENT, "gpus": 2}, "w1": {"queue": "a", "gpus": 1}}
    world = world_of({"m": 4, "n": 2}, pods)
    world.run()
    assert "waiting for the eviction of default/large" in world.says["w0"]
    assert outcome(world)[0] == ["large"]


def test_a_job_that_is_spared_has_no_record():
    pods = {f"g{at}": {"group": "g", "runs": "m", "gpus": 1, "started": 60} for at in range(2)}
    pods |= {"large": {**B, "runs": "n", "gpus": 4}, "w0": {**URGENT, "gpus": 1}, "w1": {"queue": "a", "gpus": 3}}
    pods["large"]["priority"] = 1
    world = world_of({"m": 2, "n": 4}, pods, groups={"g": {"min": 2, "queue": "b"}})
    world.run()
    assert (world.victims, [one for one in world.objects if isinstance(one, EvictionRecord)]) == (["large"], [])


def test_a_job_that_is_spared_does_not_count_as_evicted_for_its_overrun():
    quotas = {"a": 32, "b": {"quota": 0, "spec": {"maxRunTime": "1h"}}}
    overrun = {**B, "started": 2 * HOUR, "metadata": {"annotations": {RUN_LIMIT: "1h"}}}
    pods = {"small": {**overrun, "runs": "m", "gpus": 1}, "large": {**overrun, "runs": "n", "gpus": 4}}
    world = world_of({"m": 1, "n": 4}, pods | {f"w{at}": {**URGENT, "gpus": 1} for at in range(2)}, quotas=quotas)
    world.run()
    records = [one for one in world.objects if isinstance(one, EvictionRecord)]
    timed_out = [one.spec.job.name for one in records if one.spec.overrun and one.spec.overrun.has_yielded]
    assert (world.victims, timed_out) == (["large"], ["large"])


def test_a_pod_does_not_move_and_keeps_no_other_place():
    pods = {
        "small": {**B, "runs": "m", "gpus": 1, "moves": True},
        "large": {**B, "runs": "n", "gpus": 4},
        **{f"w{at}": {**URGENT, "gpus": 2} for at in range(2)},
    }
    world = world_of({"m": 2, "n": 4, "o": 1}, pods)
    world.run()
    assert (world.victims, list(world.scheduler.cluster.holds.of_kind(MOVE))) == (["large"], [])


@pytest.mark.parametrize(("size", "searches"), [(4, 0), (3, 1)])
def test_equal_jobs_share_one_second_look_and_need_none_where_nothing_is_left_over(size, searches):
    pods = {f"v{at}": {**B, "runs": f"n{at}", "gpus": 4} for at in range(6)}
    pods |= {f"w{at}": {**URGENT, "gpus": size} for at in range(6)}
    world = world_of({f"n{at}": 4 for at in range(6)}, pods)
    assert calls_to(world.run, find_room) == [searches]
    assert len(world.victims) == 6


def test_a_pod_with_several_victims_does_not_search_again_for_room_on_other_nodes():
    pods = {f"v{at}": {**B, "runs": f"n{at // 2}", "gpus": 2} for at in range(12)}
    pods |= {f"w{at}": {**URGENT, "gpus": 3} for at in range(6)}
    world = world_of({f"n{at}": 4 for at in range(6)}, pods)
    assert calls_to(world.run, find_room, find_victims) == [1, 6]


def test_a_pod_spares_one_of_its_victims_for_room_on_its_own_node():
    pods = {name: {**B, "runs": "n", "gpus": 1, "started": age} for name, age in (("young", 60), ("old", HOUR))}
    pods |= {"large": {**B, "runs": "n", "gpus": 4, "priority": 1}}
    pods |= {"w0": {**URGENT, "gpus": 2}, "w1": {"queue": "a", "gpus": 3}}
    assert outcome(world_of({"n": 6}, pods)) == (["large", "young"], {"w0": "n", "w1": "n"})


def test_the_promises_go_out_despite_a_defect_in_the_second_look(monkeypatch):
    world, errors = small_and_large(1, 1), []
    monkeypatch.setattr(NeedlessVictims, "_lift", lambda *_: 1 / 0)
    monkeypatch.setattr(world, "failed", lambda _phase, error, _pods: errors.append(type(error)))
    assert (outcome(world)[0], errors) == (["large", "small"], [ZeroDivisionError])
