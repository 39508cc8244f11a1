"""While nodes are missing, a service within its quota reclaims what other queues hold above their parts."""

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json, merged
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_reports.status.jobs_within_quota import within_quota
from dra_reports.status.quota_obstacles import quota_obstacles
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.eviction_causes import DETAILS, EvictionCause, EvictionDetail
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.quota_waits import QuotaWait, QuotaWaitCause
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionSettings
from dra_scheduling.wire import read

CORDONED = {"gpus": 4, "spec": {"unschedulable": True}}
REPLICA = {"gpus": 1, "queue": "apps", "replicaOf": "chat", "priority": 100}
FIRST, LAST = {"spec": {"priority": 200}}, {"spec": {"priority": 1}}


def down(seconds_ago: float = 0) -> Json:
    ready = {"type": "Ready", "status": "Unknown", "lastTransitionTime": time_of(NOW - seconds_ago)}
    taint = {"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}
    return {"gpus": 4, "status": {"conditions": [ready]}, "spec": {"taints": [taint]}}


def drained(replicas: int = 1, missing: Json = CORDONED, replica: Json = REPLICA, **changes: Json) -> Json:
    """Two queues have a node's worth of quota each. Training fills node a, and b is missing."""
    pods = {f"t{at}": {"gpus": 1, "queue": "lab", "runs": "a", "started": 100 + at, "moves": True} for at in range(4)}
    pods |= {f"s{at}": replica for at in range(replicas)}
    quotas = {"lab": {"quota": 4}, "apps": {"quota": 4}}
    return merged({"nodes": {"a": {"gpus": 4}, "b": missing}, "quotas": quotas, "pods": pods}, changes)


def played(world: Json, **settings: float) -> VictimWorld:
    loop = VictimWorld(objects_of(world), SchedulerSettings(eviction=EvictionSettings(**settings)))
    loop.run()
    loop.run(5)
    return loop


def wait_of(loop: VictimWorld, pod: str) -> QuotaWait:
    cluster = loop.scheduler.cluster
    with quota_obstacles(cluster, DEFAULT_EVICTION, loop.now) as causes:
        return causes.of(within_quota(cluster, loop.find(Pod, pod)))


BELOW = {"lab": {"parent": "science"}, "science": {"quota": 4}}
WORLDS = {
    "a cordoned node": (drained(), 1),
    "a node that is down": (drained(missing=down()), 1),
    "in proportion to the quotas": (drained(4), 2),
    "unequal ones": (drained(4, nodes={"b": {"gpus": 12}}, quotas={"apps": {"quota": 12}}), 3),
    "a higher priority first": (drained(4, quotas={"apps": FIRST}), 4),
    "a lower one last": (drained(quotas={"apps": LAST}), 0),
    "an idle quota takes no part": (drained(nodes={"b": {"gpus": 8}}, quotas={"idle": {"quota": 4, **FIRST}}), 1),
    "through a department": (drained(4, quotas=BELOW), 2),
    "within one": (drained(4, quotas={**BELOW, "science": {"quota": 8}, "apps": {"parent": "science"}}), 2),
    "a batch job waits": (drained(replica={"gpus": 1, "queue": "apps", "priority": 100}), 0),
    "also ahead of a service": (drained(pods={"batch": {"gpus": 1, "queue": "apps", "priority": 100}}), 1),
    "only within the quota": (
        drained(4, replica={**REPLICA, "priority": 0}, quotas={"apps": {"quota": 1, **FIRST}}),
        1,
    ),
    "quotas that never fitted": (drained(missing={}), 0),
    "nor would with the missing node": (drained(4, nodes={"b": {"gpus": 1}}, quotas={"apps": FIRST}), 0),
    "no more than the missing devices": (drained(1, nodes={"b": {"gpus": 1}}, quotas={"apps": FIRST}), 1),
    "a node that is only joining": (
        drained(missing=down(2) | {"metadata": {"creationTimestamp": time_of(NOW - 3)}}),
        0,
    ),
    "a cordoned node that is still in use": (
        drained(pods={"x": {"gpus": 4, "queue": "lab", "runs": "b"}}, quotas={"lab": {"quota": 8}}),
        0,
    ),
    "too many nodes at once": (drained(nodes={"c": CORDONED}), 0),
    "the same one after the other": (drained(missing=down(), nodes={"c": down(3600)}), 1),
}


@pytest.mark.parametrize(("world", "victims"), WORLDS.values(), ids=WORLDS)
def test_a_service_shares_the_loss(world: Json, victims: int) -> None:
    loop = played(world)

    assert len(loop.victims) == victims
    loop.finish_evictions()
    loop.run(5)
    assert [name[0] for name in loop.placed] == ["s"] * victims


def test_a_borrower_goes_before_work_within_its_quota() -> None:
    world = drained(quotas={"lab": {"quota": 3}, "guests": {"quota": 0}}, pods={"t3": {"queue": "guests"}})

    assert played(world).victims == ["t3"]


def test_oversold_queues_do_not_each_pay_for_the_same_missing_device() -> None:
    pods = {f"t{at}": {"gpus": 1, "queue": f"q{at // 2}", "runs": "a", "moves": True} for at in range(8)}
    world = {
        "nodes": {"a": {"gpus": 8}, "b": {**CORDONED, "gpus": 1}},
        "quotas": {**{f"q{at}": 2 for at in range(4)}, "apps": 8},
        "pods": pods | {f"s{at}": REPLICA for at in range(4)},
    }

    assert not played(world).victims


def training(**words: object) -> Json:
    return {f"t{at}": words for at in range(4)}


def job(**spec: object) -> tuple[Json, Json]:
    """Return a Job of four pods, and the words of a pod that it owns."""
    meta = {"name": "train", "namespace": "default", "uid": "train"}
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "train", "uid": "train", "controller": True}
    made = {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": {"parallelism": 4, **spec}}
    return made, {"moves": False, "metadata": {"ownerReferences": [owner]}}


def as_group(minimum: int) -> Json:
    return {"pods": training(group="g"), "groups": {"g": {"min": minimum, "queue": "lab"}}}


MEMBER = {"group": "g"}
LOST = "pods that might not come back"
KEPT = {
    "a gang": (as_group(4), "a gang"),
    "pods that outrank a gang": (
        {"pods": {**training(priority=50), **dict.fromkeys(("t0", "t1"), MEMBER)}, "groups": as_group(2)["groups"]},
        "pods whose replacements would preempt its other work",
    ),
    "bare pods": ({"pods": training(moves=False)}, LOST),
    "a queue whose limit was lowered": ({"quotas": {"lab": {"limit": 3}}}, LOST),
}


@pytest.mark.parametrize(("changes", "what"), KEPT.values(), ids=KEPT)
def test_the_replica_waits_and_says_what_keeps_its_quota(changes: Json, what: str) -> None:
    loop = played(drained(**changes))

    assert not loop.victims
    assert f"queue lab keeps its quota for {what} while nodes are missing" in loop.says["s0"]
    assert "other queues keep their part, their gangs" in wait_of(loop, "s0").detail


@pytest.mark.parametrize(("retries", "victims"), [(0, 0), (3, 0), (6, 1)])
def test_a_job_loses_a_pod_only_if_it_would_survive_the_loss_of_all(retries: int, victims: int) -> None:
    made, words = job(backoffLimit=retries)
    loop = VictimWorld([*objects_of(drained(pods=training(**words))), read(made)])
    loop.run()

    assert len(loop.victims) == victims


def test_an_elastic_gang_loses_only_its_surplus() -> None:
    assert len(played(drained(2, **as_group(3))).victims) == 1


def test_a_gang_that_borrows_is_reclaimed_as_ever() -> None:
    loop = played(drained(quotas={"lab": {"quota": 3}}, **as_group(4)))

    assert set(causes(loop).values()) == {(EvictionCause.RECLAIM, DETAILS[EvictionDetail.BORROWED][1])}
    assert len(loop.victims) == 4


def causes(loop: VictimWorld) -> dict[str, tuple[str, str]]:
    promises = filter(None, (one.spec.promise for one in loop.requests.values()))
    return {victim.name: (one.cause_of(victim), one.meaning_of(victim)) for one in promises for victim in one.victims}


def test_in_one_plan_only_what_was_borrowed_is_said_to_be_and_the_rest_names_the_node() -> None:
    nodes = {"cpus": {"spec": {"unschedulable": True}}}
    loop = played(drained(replica={**REPLICA, "gpus": 2}, quotas={"lab": {"quota": 3}, "apps": FIRST}, nodes=nodes))

    assert sorted((cause, text.partition(",")[0]) for cause, text in causes(loop).values()) == [
        (EvictionCause.MISSING_NODES, "Node b was missing"),
        (EvictionCause.RECLAIM, "Its queue had borrowed"),
    ]
    assert "(MissingNodes)" in loop.says["s0"]


def test_what_is_not_preemptible_stays() -> None:
    assert not played(drained(pods={f"t{at}": {"priority": 100} for at in range(4)})).victims


def test_another_service_keeps_its_quota() -> None:
    rival = {"replicaOf": "rival", "is": "preemptible"}

    assert not played(drained(pods={f"t{at}": rival for at in range(4)})).victims
    assert played(drained(pods={f"t{at}": rival for at in range(3)})).victims == ["t3"]


def test_the_victims_do_not_take_the_place_back() -> None:
    loop = played(drained(4, replica={**REPLICA, "priority": 0, "is": "preemptible"}))
    loop.finish_evictions()
    loop.put(*objects_of({"pods": {f"r{at}": {"gpus": 1, "queue": "lab"} for at in range(2)}}))
    loop.run(5)
    for name in loop.placed:
        loop.carry_out(loop.requests[name])
    loop.run(3600)

    assert (len(loop.victims), loop.requests) == (2, {})
    assert wait_of(loop, "r0").cause is QuotaWaitCause.NODES_UNAVAILABLE


def test_batch_jobs_do_not_reclaim_through_a_service_that_they_outrank() -> None:
    batch = {f"b{at}": {"gpus": 1, "queue": "apps", "priority": 50} for at in range(3)}
    world = drained(replica={**REPLICA, "priority": 0, "is": "preemptible"}, pods=batch)

    assert not played(world).victims


def test_the_message_names_the_part() -> None:
    assert "queue lab would fall below its part of the remaining nodes" in played(drained(3)).says["s2"]


@pytest.mark.parametrize("queue", ["apps", "other"])
def test_room_that_is_reserved_for_a_waiting_job_does_not_stop_the_service(queue: str) -> None:
    changes = {"nodes": {"b": {"gpus": 6}}, "quotas": {"other": {"quota": 2}, "apps": FIRST}}
    loop = played(drained(0, pods={"batch": {"gpus": 2, "queue": queue}}, **changes))
    loop.run(3600)
    loop.put(*objects_of({"pods": {"s0": REPLICA}}))
    loop.run(5)
    loop.finish_evictions()
    loop.run(5)

    assert (len(loop.victims), list(loop.placed)) == (1, ["s0"])


def test_the_guard_is_named_and_can_be_turned_off() -> None:
    world = drained(nodes={"c": CORDONED})

    assert "too many nodes are missing at once" in wait_of(played(world), "s0").detail
    assert len(played(world, fault_limit_percent=100).victims) == 1


def test_a_budget_that_keeps_the_victims_is_the_cause() -> None:
    loop = played(drained(budgets={"lab": 0}, pods={f"t{at}": {"budget": "lab"} for at in range(4)}))

    assert wait_of(loop, "s0").cause is QuotaWaitCause.DISRUPTION_BUDGET


def test_the_service_grows_into_its_part_while_a_victim_waits() -> None:
    loop = played(drained())
    loop.finish_evictions()
    loop.put(*objects_of({"pods": {"r0": {"gpus": 1, "queue": "lab"}}}))
    loop.run(5)
    loop.carry_out(loop.requests["s0"])
    loop.run(3600)
    loop.put(*objects_of({"pods": {"s1": REPLICA}}))
    loop.run(5)
    loop.finish_evictions()
    loop.run(5)

    assert (len(loop.victims), list(loop.placed)) == (2, ["s1"]), loop.says


def test_a_replica_on_a_cordoned_node_is_no_spare() -> None:
    replica = {"gpus": 1, "queue": "apps", "replicaOf": "chat"}
    pods = {
        "safe": {**replica, "runs": "a", "started": 900},
        "spare": {**replica, "runs": "b", "started": 100},
        "job": {"gpus": 2, "queue": "lab"},
    }
    world = {"nodes": {"a": {"gpus": 2}, "b": {"gpus": 1}}, "quotas": {"apps": 1, "lab": 2}, "pods": pods}

    assert not played(merged(world, {"nodes": {"b": {"spec": {"unschedulable": True}}}})).victims
    assert played(world).victims == ["safe"]
