"""A number of a service's equal replicas is safe, not particular ones."""

from collections import Counter
from random import Random

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import cluster_with, objects, objects_of
from dra_cases.model_worlds import entries
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.disruption.service_outages import ServiceOutages
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.eviction_units import Unit
from dra_scheduling.victims.final_check import ForJob, eviction_refusal
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.rights import IN_QUOTA
from dra_scheduling.victims.settings import DEFAULT_EVICTION
from dra_scheduling.wire import key_of, read

VERSIONS = {"ReplicationController": "v1"}
UNREADY = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
CLAIMANT = {"gpus": 2, "queue": "p"}
HIGH = {"gpus": 2, "queue": "q", "priority": 500, "is": "preemptible"}


def replica(service, node, age, kind="Deployment", **more):
    owner = {
        "apiVersion": VERSIONS.get(kind, "apps/v1"),
        "kind": kind,
        "name": service,
        "uid": service,
        "controller": True,
    }
    meta = {"creationTimestamp": time_of(NOW - age), "ownerReferences": [owner]}
    said = {"runs": node, "gpus": 1, "queue": "q", "started": age, "is": "semi-preemptible", "metadata": meta}
    return said | more


def spread(nodes="abab", service="web", first=900, **more):
    """Return a replica for each letter, the oldest first."""
    return {f"{service}-{at}": replica(service, node, first - 10 * at, **more) for at, node in enumerate(nodes)}


def world_of(pods, quota=2, gpus=2, **more):
    nodes = {one["runs"]: {"gpus": gpus} for one in pods.values() if one.get("runs")}
    return {"nodes": nodes, "quotas": {"q": quota, "p": len(nodes) * gpus - quota}, "pods": pods} | more


def gang_of(members):
    return {"g": {"min": members, "queue": "q", "spec": {"preemptibility": "preemptible"}}}


def after(said, *others):
    world = VictimWorld([*objects_of(said), *map(read, others)])
    world.run()
    return world


def safe_in(cluster):
    replicas = filter(cluster.jobs.serves, cluster.placements.pods.values())
    return sorted(pod.key.name for pod in replicas if not cluster.charges.is_preemptible(pod))


def changed(pods, **more):
    return pods | {f"web-{name[1:]}": pods[f"web-{name[1:]}"] | said for name, said in more.items()}


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("kind", ["Deployment", "ReplicationController"])
def test_both_replicas_of_a_node_go_and_the_others_are_safe_from_then_on(kind, restart):
    world = RestartedWorld(world_of(spread(kind=kind) | {"h": CLAIMANT}), DEFAULT_SETTINGS, restart)
    world.step(5)
    assert sorted(world.victims) == ["web-1", "web-3"]
    world.put(*objects({"pods": {"high": HIGH | {"gpus": 1}}}))
    world.step(5)
    world.finish_evictions()
    world.step(5)
    assert (sorted(set(world.victims)), world.placed) == (["web-1", "web-3"], {"h": "b"})
    assert safe_in(world.cluster) == ["web-0", "web-2"]


@pytest.mark.parametrize("second", [CLAIMANT, HIGH], ids=["reclaim", "preemption"])
def test_jobs_of_one_moment_leave_the_safe_number_together(second):
    pods = spread("abcabc") | {"h": CLAIMANT, "i": second, "j": HIGH}
    world = after(world_of(pods, quota=2))
    assert len(world.victims) == 4
    assert safe_in(world.cluster) == sorted(spread("abcabc").keys() - set(world.victims))


def test_a_second_job_finds_no_spare_that_the_first_one_counts_on():
    world = after(world_of(spread("abcabc") | {"h": HIGH, "i": HIGH}, quota=3))
    assert len(world.victims) == 2
    assert IN_QUOTA in world.says["i"]


def test_a_gang_takes_whole_nodes_up_to_the_number_that_borrows():
    def victims(members):
        gang = {f"h{at}": HIGH | {"group": "g"} for at in range(members)}
        return after(world_of(spread("abcdabcd") | gang, quota=4, groups=gang_of(members))).victims

    assert (len(victims(2)), victims(3)) == (4, [])


def test_a_gang_takes_one_node_of_the_service_and_one_of_a_dearer_borrower():
    pods = spread() | {"train": {"runs": "c", "gpus": 2, "queue": "q", "priority": 9, "moves": True}}
    gang = {f"h{at}": HIGH | {"group": "g"} for at in range(2)}
    assert len(after(world_of(pods | gang, groups=gang_of(2))).victims) == 3


@pytest.mark.parametrize("members", [5, 6])
def test_a_large_gang_takes_no_more_of_the_service_than_it_can_spare_and_the_rest_of_others(members):
    pods = spread("abcdefgh" * 2)
    pods |= {f"train{at}": {"runs": at, "gpus": 2, "queue": "q", "priority": 9, "moves": True} for at in "xy"}
    gang = {f"h{at}": HIGH | {"group": "g"} for at in range(members)}
    world = after(world_of(pods | gang, quota=8, groups=gang_of(members)))
    assert Counter(one[0] for one in world.victims) == {"w": 8, "t": members - 4}


def test_a_spare_replica_goes_rather_than_a_safe_one_that_would_lose_less():
    pods = changed(spread("aaaa"), r0={"started": 1}, r1={"started": 1})
    assert after(world_of(pods | {"h": HIGH | {"gpus": 1}}, gpus=4)).victims == ["web-3"]


@pytest.mark.parametrize(
    ("spares", "victims"),
    [
        ({"r2": UNREADY}, ["web-0", "web-2"]),
        ({"r3": UNREADY}, ["web-1", "web-3"]),
        ({"r2": UNREADY, "r3": UNREADY}, []),
    ],
)
def test_a_replica_that_is_not_ready_does_not_stay_in_place_of_a_ready_one(spares, victims):
    assert sorted(after(world_of(changed(spread(), **spares) | {"h": CLAIMANT})).victims) == victims


@pytest.mark.parametrize("spare", [{"runs": ""}, {"runs": "", "selector": {"no": "node"}}, {"deleting": True}])
def test_nor_does_one_that_has_no_node_or_is_terminating(spare):
    pods = changed(spread("abc"), r2=spare)
    nodes = {"a": {"gpus": 2}, "b": {"gpus": 2}, "c": {"gpus": 1}}
    assert set(after(world_of(pods | {"h": HIGH}, nodes=nodes)).victims) <= {"web-2"}


def test_a_smaller_replica_of_a_new_template_does_not_stay_in_place_of_a_larger_one():
    pods = changed(spread(), r0={"gpus": 2}, r1={"gpus": 2})
    assert not after(world_of(pods | {"h": HIGH | {"gpus": 3}}, quota=4, gpus=3)).victims


@pytest.mark.parametrize(("model", "victims"), [("big", ["web-0"]), ("small", [])])
def test_nor_does_one_on_a_model_that_has_no_quota(model, victims):
    nodes = {"a": {"model": "big", "fast": "yes"}, "b": {"model": model}}
    nodes = {name: {"gpus": 1, "labels": labels} for name, labels in nodes.items()}
    quotas = {"q": {"quota": 1, **entries(big={"quota": 1})}}
    pods = spread("ab") | {"h": HIGH | {"gpus": 1, "selector": {"fast": "yes"}}}
    assert after({"nodes": nodes, "quotas": quotas, "pods": pods}).victims == victims


def test_an_equal_replica_of_a_new_template_stays_in_place_of_a_safe_one():
    labels = {"labels": {"pod-template-hash": "new"}}
    assert len(after(world_of(changed(spread(), r2=labels, r3=labels) | {"h": CLAIMANT})).victims) == 2


@pytest.mark.parametrize(("policy", "count"), [("Parallel", 2), ("OrderedReady", 0)])
def test_a_stateful_set_keeps_its_low_ordinals_if_its_controller_would_wait_for_them(policy, count):
    meta = {"name": "web", "namespace": "default", "uid": "web"}
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": meta, "spec": {"podManagementPolicy": policy}}
    said = world_of(spread(kind="StatefulSet"))
    world = after(said)
    assert safe_in(world.cluster) == ["web-0", "web-1"]
    world.put(read(owner), *objects({"pods": {"h": CLAIMANT}}))
    world.run(5)
    assert len(world.victims) == count


def test_each_of_two_services_keeps_its_first_replica():
    pods = spread("ab") | spread("ba", "chat", 800)
    world = after(world_of(pods | {"h": CLAIMANT}))
    assert sorted(one.partition("-")[0] for one in world.victims) == ["chat", "web"]
    assert safe_in(world.cluster) == sorted(pods.keys() - set(world.victims))


@pytest.mark.parametrize(("age", "victims"), [(800, ["web-1", "web-3"]), (885, [])])
def test_a_safe_replica_stays_if_another_service_would_get_its_quota(age, victims):
    pods = spread("cbab") | {"chat-0": replica("chat", "a", 990), "chat-1": replica("chat", "d", age)}
    nodes = {"a": {"gpus": 2}, "b": {"gpus": 2, "labels": {"fast": "yes"}}, "c": {"gpus": 1}, "d": {"gpus": 1}}
    world = after(world_of(pods | {"h": CLAIMANT | {"selector": {"fast": "yes"}}}, quota=3, nodes=nodes))
    assert sorted(world.victims) == victims


def test_a_notebook_does_not_get_the_quota_of_a_replica_that_has_a_spare():
    book = {"gpus": 1, "queue": "q", "priority": 500}
    world = after(world_of(spread() | {"book": book}))
    assert not world.victims
    assert not world.in_vain
    assert find_victims(Occupants(world.cluster), preemptor(world, "book"), DEFAULT_EVICTION, NOW).victims is None


def preemptor(world, name):
    return waiting_preemptor(world.cluster, [world.cluster.pod(ObjectKey("default", name))])


@pytest.mark.parametrize(
    ("numbers", "is_refused"), [("02", False), ("13", False), ("01", False), ("012", True), ("123", True)]
)
def test_the_last_check_counts_the_replicas_that_stay(numbers, is_refused):
    world = VictimWorld(objects_of(world_of(spread() | {"h": HIGH})))
    occupants, job = Occupants(world.cluster), preemptor(world, "h")
    found = find_victims(occupants, job, DEFAULT_EVICTION, NOW).victims
    pods = occupants.of(world.cluster.pod(ObjectKey("default", f"web-{one}")) for one in numbers)
    proposal = replace(found, pods=pods, units=[Unit((one,), found.cost.tier) for one in pods])
    said = eviction_refusal(world.cluster, ForJob(occupants, job, proposal), DEFAULT_EVICTION, NOW)
    assert said.endswith(IN_QUOTA) if is_refused else not said


@pytest.mark.parametrize("seed", range(4))
def test_whichever_replicas_may_go_each_service_has_as_many_safe_ones_after_a_restart(seed):
    dice, exchanges = Random(seed), 0
    quotas = {"top": 9, "q": {"quota": 6, "parent": "top"}, "r": {"quota": 4, "parent": "top"}}
    known = {(type(one), key_of(one)): one for one in objects_of({"nodes": {"a": {"gpus": 1}}, "quotas": quotas})}
    cluster, said = cluster_with(known.values()), {}

    def numbers(names):
        return Counter((name[0], said[name]["gpus"]) for name in names if "status" not in said[name])

    for _ in range(80):
        name = f"{dice.choice('xxyz')}{dice.randrange(5)}"
        terms = {"gpus": dice.choice([1, 1, 1, 2, 3]), "queue": "qr"[name[0] == "z"], "by": "plugin", "started": 9}
        said[name] = replica(name[0], "a", dice.randrange(900), **terms) | dice.choice([UNREADY, {}, {}, {}, {}])
        for one in objects({"pods": {name: said[name]}}):
            known[type(one), key_of(one)] = one
            cluster.apply(one)
        safe, fresh = safe_in(cluster), cluster_with(known.values())
        exchangeable = cluster.charges.protection.equal_replicas.exchangeable.keys()
        assert (safe, exchangeable) == (safe_in(fresh), fresh.charges.protection.equal_replicas.exchangeable.keys())
        keys = [ObjectKey("default", one) for one in said]
        keys = [key for key in keys if (key in exchangeable or key.name not in safe) and dice.random() < 0.3]
        taken = exchangeable & {*keys}
        if taken and not any(
            ServiceOutages(cluster).below_safe_number({one: [cluster.pod(one)] for one in keys}, taken)
        ):
            left = cluster_with(one for (_, key), one in known.items() if key not in keys)
            lost = {key.name[0] for key in taken}
            assert numbers(one for one in safe if one[0] in lost) <= numbers(safe_in(left))
            exchanges += 1
    assert exchanges
