"""Replicas that are safe within their queue's quota, and the minimum of semi-preemptible jobs."""

from pathlib import Path
from random import Random
from unittest.mock import Mock

import msgspec
import pytest

from dra_builders.gpu_worlds import GPU_NAME, NOW
from dra_builders.shorthand import merged
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import cluster_with, gpus, objects, objects_of
from dra_cases.model_worlds import WAYS, model_world, settled
from dra_cases.victim_worlds import VictimWorld
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_reports.status.group_status import group_report
from dra_scenarios.offline import LibraryRun
from dra_scenarios.scenario import Scenario, differences
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.replicas import protection_cache
from dra_scheduling.cluster.pod_placement import NO_HINTS, decide_pod
from dra_scheduling.jobs.owners.job_labels import SERVES_LABEL
from dra_scheduling.model.metadata.grant import GRANT, Grant, grant_of, with_grant
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import key_of, read, write, write_value

pytestmark = pytest.mark.slow

CASES = load_yaml(Path(__file__).with_name("protected_pods.yaml").read_text())
SERVES = {"labels": {SERVES_LABEL: "true"}}


def with_defaults(part):
    def defaults(name):
        return {"priority": 0, "queue": name[0], "metadata": {"creationTimestamp": time_of(NOW)}}

    pods = part.get("pods", {}).items()
    return part | {"pods": {name: defaults(name) | (SERVES if "serve" in name else {}) | one for name, one in pods}}


def play(case, restarts, more=()):
    steps = {name: {"restarts": restarts} | with_defaults(one) for name, one in case["steps"].items()}
    scenario = msgspec.convert({"name": "", "world": with_defaults(case["world"]), "steps": steps}, Scenario)
    first = iter([more])
    run = LibraryRun(scenario, lambda found: [*found, *next(first, ())])
    for name, step in scenario.steps.items():
        assert list(differences(step, run.play(step))) == [], name
    return run


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("name", CASES)
def test_case(name, restarts):
    play(CASES[name], restarts).assert_settled()


def template(count):
    main = {"name": "main", "resources": {"limits": {GPU_NAME: count} if count else {}}}
    return {"metadata": {"labels": {"app": "w"}}, "spec": {"schedulerName": "dra-scheduler", "containers": [main]}}


WORKERS = {"groupName": "gpu", "replicas": 2, "minReplicas": 1, "template": template(2)}
WORKLOADS = {
    "apps/v1 Deployment": {"replicas": 2, "template": template(2)},
    "leaderworkerset.x-k8s.io/v1 LeaderWorkerSet": {
        "replicas": 2,
        "leaderWorkerTemplate": {"size": 2, "workerTemplate": template(1)},
    },
    "ray.io/v1 RayService": {
        "rayClusterConfig": {"headGroupSpec": {"template": template(0)}, "workerGroupSpecs": [WORKERS]}
    },
}
KSERVE = "serving.kserve.io/v1beta1 InferenceService"
SHIPPED = {"train": 50, "build": 100, "inference": 125}


def workload(name, labels=None, created=NOW):
    """Return the objects of a service in queue a with two replicas of two GPUs, and the number of its pods."""
    meta = {
        "name": "w",
        "labels": {"kai.scheduler/queue": "a", **(labels or {})},
        "creationTimestamp": time_of(created),
    }
    raw = dict(zip(("apiVersion", "kind"), name.split(), strict=True), metadata=meta, spec=WORKLOADS[name])
    found = complete(RawManifests(manifests=(Manifest(file="-", raw=raw),))).objects
    return list(map(write, found)), sum(isinstance(one, Pod) for one in found)


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("classes", [SHIPPED, {}], ids=["classes", "none"])
@pytest.mark.parametrize("name", WORKLOADS)
def test_a_service_outlasts_a_notebook_and_older_training(name, classes, restarts):
    service, pods = workload(name)
    world = {"nodes": {"n1": {"gpus": 8}}, "quotas": {"a": 4, "b": 4}, "priorities": classes}
    world["pods"] = {"a-train": {"runs": "n1", "gpus": 4, "started": 9000}}
    steps = {
        "starts": {"binds": f"{pods} w-*"},
        "notebook": {"pods": {"a-book": {"priority": 100}}, "waits": {"a-book": "5 > 4"}},
        "reclaim": {"pods": {"b": {"priority": 100}}, "evicts": "a-train", "reason": "Reclaim", "binds": "b@n1"},
    }
    play({"world": world, "steps": steps}, restarts, service)


@pytest.mark.parametrize("name", WORKLOADS)
def test_a_semi_preemptible_service_loses_the_replica_above_its_quota(name):
    service, pods = workload(name, {"kai.scheduler/preemptibility": "semi-preemptible"})
    high = {"priority": 200, "is": "preemptible", "gpus": 2}
    steps = {
        "starts": {"binds": f"{pods} w-*"},
        "one": {"pods": {"a-one": high}, "evicts": f"{pods // 2} w-*", "binds": "a-one@n1", "seconds": 40},
        "two": {"pods": {"a-two": high}, "waits": {"a-two": "serving within"}},
    }
    world = {"nodes": {"n1": {"gpus": 4}}, "quotas": {"a": 2}, "priorities": SHIPPED}
    play({"world": world, "steps": steps}, restarts=False, more=service)


def test_workers_without_gpus_do_not_cost_a_ray_service_its_protection(monkeypatch):
    name, cpus = "ray.io/v1 RayService", WORKERS | {"groupName": "cpu", "template": template(0)}
    monkeypatch.setitem(WORKLOADS[name]["rayClusterConfig"], "workerGroupSpecs", [cpus, WORKERS])
    asks = {"pods": {"a-high": {"priority": 75}}, "waits": {"a-high": "serving within"}}
    world = {"nodes": {"n1": {"gpus": 4}}, "quotas": {"a": 4}}
    play(
        {"world": world, "steps": {"starts": {"binds": "5 w-*"}, "asks": asks}}, restarts=False, more=workload(name)[0]
    )


def owned(name, age=0, kind="apps/v1 StatefulSet"):
    owner = dict(zip(("apiVersion", "kind"), kind.split(), strict=True), name=name, uid=name, controller=True)
    return {"metadata": {"creationTimestamp": time_of(NOW - age), "ownerReferences": [owner]}}


def stateful_set(name, age, of="example.com/v1 Model"):
    meta = owned(name, age, of)["metadata"] | {"name": name, "namespace": "default", "uid": name}
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": meta}


@pytest.mark.parametrize(("gap", "victim"), [(20, "a-late"), (600, "a-new")], ids=["replaced", "woken up"])
@pytest.mark.parametrize("of", ["example.com/v1 Model", KSERVE])
def test_a_service_keeps_its_quota_when_its_pod_is_replaced_but_not_while_it_sleeps(of, gap, victim):
    pods = {
        "a-old": owned("old") | {"runs": "n1", "started": 900},
        "a-late": owned("late") | {"runs": "n1", "started": 500},
    }
    steps = {
        "ends": {"removes": ["Pod/a-old"], "seconds": gap},
        "starts": {"pods": {"a-new": owned("old")}, "binds": "a-new@n1"},
        "asks": {"restarts": True, "pods": {"b": {}}, "evicts": victim, "reason": "Reclaim", "binds": "b@n1"},
    }
    world = {"nodes": {"n1": {"gpus": 2}}, "quotas": {"a": 1, "b": 1}, "priorities": SHIPPED, "pods": pods}
    play(
        {"world": world, "steps": steps}, restarts=False, more=[stateful_set("old", 900, of), stateful_set("late", 500)]
    )


def test_a_resumed_loop_knows_since_when_a_service_without_pods_has_been_running():
    web = {"queue": "a", "gpus": 1, "replicaOf": "web"}
    said = {"nodes": {"n": {"gpus": 1}}, "quotas": {"a": 1}, "pods": {"old": web | {"runs": "n", "started": 900}}}
    world = VictimWorld(objects_of(said))
    world.run()
    world.ends("old")
    world.resume()
    world.put(*objects({"pods": {"new": web}}))

    grants = [one.grant for decisions in world.run(30) for one in decisions.assignments]
    assert grants == [f"semi-preemptible serves since={time_of(NOW - 900)}"]


def test_an_old_notebook_that_is_resumed_takes_no_quota_from_a_service():
    world = {"nodes": {"n1": {"gpus": 8}}, "quotas": {"a": 2}, "priorities": SHIPPED}
    world["pods"] = {"a-web": {"runs": {"n1": 2}, "replicaOf": "web"}}
    steps = {"asks": {"pods": {"a-book": owned("book")}, "waits": {"a-book": "3 > 2"}}}
    play({"world": world, "steps": steps}, restarts=False, more=[stateful_set("book", 900, "kubeflow.org/v1 Notebook")])


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("age", [900, 300], ids=["older", "younger"])
@pytest.mark.parametrize(
    ("terms", "webs", "victim"), [({}, 1, "a-new"), ({}, 2, "a-web*"), ({"priority": 125}, 1, "a-web*")]
)
def test_a_new_non_preemptible_replica_starts_and_leaves_another_service_one_safe(terms, webs, victim, age, restarts):
    pods = {"a-web": owned("web", 500) | {"runs": {"n1": webs}}, "a-chat": owned("chat", age) | {"runs": "n1"} | terms}
    steps = {
        "starts": {"pods": {"a-new": owned("chat") | terms}, "binds": "a-new@n1"},
        "reclaim": {"pods": {"b": {"priority": 100}}, "evicts": victim, "reason": "Reclaim", "binds": "b@n1"},
    }
    play_beside_chat(pods, steps, age, quota=webs + 1, restarts=restarts)


def play_beside_chat(pods, steps, age=900, *, quota, spare=1, restarts=False):
    """Play with the services `web`, which may borrow, and `chat`, which is non-preemptible by its default class."""
    world = {"nodes": {"n1": {"gpus": quota + spare}}, "quotas": {"a": quota, "b": 1}, "priorities": SHIPPED}
    owners = [stateful_set("web", 500), stateful_set("chat", age, KSERVE)]
    play({"world": world | {"pods": pods}, "steps": steps}, restarts, owners).assert_settled()


@pytest.mark.parametrize("restarts", [False, True])
def test_a_scale_up_does_not_preempt_the_only_replica_of_another_service(restarts):
    pods = {"a-web": owned("web", 500) | {"runs": "n1", "gpus": 2}, "a-chat": owned("chat", 900) | {"runs": "n1"}}
    steps = {
        "borrows": {"pods": {"a-two": owned("chat")}, "binds": "a-two@n1"},
        "full": {"pods": {"a-three": owned("chat")}, "waits": {"a-three": "serving within"}},
        "inherits": {"removes": ["Pod/a-web"], "binds": "a-three@n1"},
        "is safe": {"pods": {"a-high": {"priority": 200, "is": "preemptible", "gpus": 2}}},
    }
    play_beside_chat(pods, steps, quota=3, restarts=restarts)


def test_a_replica_that_has_ceded_its_quota_still_counts_against_it():
    pods = {"a-web": owned("web", 500) | {"runs": "n1"}, "a-chat": owned("chat", 900) | {"runs": "n1"}}
    late = {"a-more": owned("chat"), "a-book": {"priority": 100}}
    steps = {
        "borrows": {"pods": {"a-big": owned("chat") | {"gpus": 3}}, "binds": "a-big@n1"},
        "others": {"pods": late, "waits": dict.fromkeys(late, "5 > 4")},
    }
    play_beside_chat(pods, steps, quota=4, spare=4)


@pytest.mark.parametrize(
    ("age", "started", "count", "victim"),
    [(900, 800, 2, "a-web"), (900, 9, 1, "a-chat*"), (300, 200, 1, "a-web"), (300, 9, 1, "a-chat*")],
    ids=["ran before the service", "the older woke up", "only replica ran before the pod", "came last"],
)
def test_a_non_preemptible_replica_cedes_its_quota_only_to_what_was_there_first(age, started, count, victim):
    chat = owned("chat", started) | {"runs": {"n1": count}, "started": started}
    steps = {"asks": {"pods": {"b": {"priority": 100}}, "evicts": victim, "reason": "Reclaim", "binds": "b@n1"}}
    play_beside_chat(
        {"a-web": owned("web", 100) | {"runs": "n1", "started": 100}, "a-chat": chat}, steps, age, quota=count
    )


def test_a_service_does_not_wait_behind_equal_pods_that_get_no_quota_from_replicas():
    pods = {"a-book": {"runs": "n1", "priority": 100}, "a-web": owned("web", 500) | {"runs": "n1"}}
    pods |= {f"a-{name}": owned(name, age) | {"priority": 125} for name, age in (("x", 9), ("y", 8), ("old", 1))}
    steps = {"wait": {}, "free": {"removes": ["Pod/a-book"], "binds": "a-old@n1"}}
    world = {"nodes": {"n1": {"gpus": 8}}, "quotas": {"a": 1}, "pods": pods}
    owners = [stateful_set(name, 9, "kubeflow.org/v1 Notebook") for name in "xy"]
    play({"world": world, "steps": steps}, restarts=False, more=[*owners, stateful_set("old", 1)])


@pytest.mark.parametrize("way", WAYS, ids="-".join)
@pytest.mark.parametrize(("on_big", "victims"), [({}, ["abig"]), ({"priority": 5}, [])])
def test_a_replica_preempts_equals_only_on_a_model_with_quota(way, on_big, victims):
    quotas = {"a": {"models": {"big": {"quota": 1}}}, "b": {"models": {"small": {"quota": 1}}}}
    pods = {"abig": {"runs": "big", "started": 900, **on_big}, "asmall": {"runs": "small"}, "aserve": SERVES}
    _, played = settled(model_world({"gpus": {"big": 1, "small": 1}, "quotas": quotas, "pods": pods}, *way))

    assert sorted(set(played.victims)) == victims


def random_change(dice):
    if dice.random() < 0.15:
        name = dice.choice(["a", "b", "top"])
        return {"quotas": {name: {"quota": dice.randint(0, 9), "parent": dice.choice(["top", ""]) * (name != "top")}}}
    pod = {"runs": dice.choice(["n", "n", "n", ""]), "queue": dice.choice("ab"), "by": "plugin", **SERVES}
    pod |= {"gpus": dice.randint(0, 3), "deleting": dice.random() < 0.1}
    pod |= {"status": {"conditions": [{"type": "Ready", "status": dice.choice(["True", "False"])}]}}
    pod |= dice.choice([{}, {"priority": 100}, {"group": "loose"}, {"group": "gang"}, {"group": "semi", "labels": {}}])
    pod |= {"claims": ["shared"], "queue": "a"} if dice.random() < 0.2 else {}
    if "priority" in pod and dice.random() < 0.7:
        pod |= owned(pod["queue"]) | {"priority": 0, "started": 0}
        return {"pods": {f"{pod['queue']}{dice.randrange(3)}": pod}}
    return {"pods": {f"p{dice.randrange(12)}": pod}}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(11))
def test_after_any_changes_the_same_pods_are_protected_as_after_a_restart(seed):
    groups = {
        "loose": {"min": 1},
        "gang": {"min": 2},
        "semi": {"min": 1, "spec": {"preemptibility": "semi-preemptible"}},
    }
    world = {
        "nodes": {"n": {"gpus": 1}},
        "quotas": {"top": 8, "a": {"quota": 6, "parent": "top"}, "b": {"quota": 4, "parent": "top"}},
        "groups": {name: one | {"queue": "a"} for name, one in groups.items()},
        "claims": {"shared": {"requests": [{"name": "r", "class": "a"}], "has": ["n/g0"]}},
    }
    owners = [read(stateful_set(name, 0, KSERVE)) for name in "ab"]
    first = [*objects_of(world | {"priorities": {"inference": 125}}), *owners]
    dice, known = Random(seed), {(type(one), key_of(one)): one for one in first}
    cluster, seen = cluster_with(known.values()), set()

    def answers(one):
        kept = frozenset(key for key, pod in one.placements.pods.items() if not one.charges.is_preemptible(pod))
        return kept, *(gpus(one.charges.non_preemptible(queue)) for queue in world["quotas"])

    for _ in range(60):
        for value in objects(*(random_change(dice) for _ in range(dice.randint(1, 2)))):
            known[type(value), key_of(value)] = value
            cluster.apply(value)
        assert answers(cluster) == answers(cluster_with(known.values()))
        seen.add(frozenset(cluster.charges.protection.in_quota))
    assert len(seen) > 2, "the changes must move the protection"


def random_edit(dice):
    kinds = ["semi-preemptible"] * 3 + ["preemptible", "non-preemptible", ""]
    if (luck := dice.random()) < 0.1:
        return {"quotas": {"a": dice.randint(0, 9)}}
    if luck < 0.3:
        group = {"min": dice.randint(1, 3), "queue": "a", "spec": {"preemptibility": dice.choice(kinds)}}
        return {"groups": {dice.choice("gh"): group}}
    number = dice.randrange(10)
    grant = Grant(dice.choice(kinds), serves=number > 7, above=dice.randint(0, 2))
    pod = {"runs": dice.choice(["n", "n", "n", ""]), "group": "gh"[number % 2], "by": "plugin"}
    pod |= {"gpus": dice.randint(1, 2), "deleting": dice.random() < 0.1, "started": dice.randint(1, 9)}
    return {"pods": {f"p{number}": pod | {"metadata": {"annotations": {GRANT: str(grant)}}}}}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(6))
def test_after_any_edits_the_same_is_granted_as_after_a_restart(seed):
    dice = Random(seed)
    known = {(type(one), key_of(one)): one for one in objects_of({"nodes": {"n": {"gpus": 1}}, "quotas": {"a": 5}})}
    cluster, seen = cluster_with(known.values()), set()

    def answers(one):
        why = {key: one.charges.why_protected(pod) for key, pod in one.placements.pods.items()}
        minimums = {job.key: one.charges.protection.as_granted(job).root for job in one.jobs}
        return why, minimums, one.charges.protection.exchangeable, gpus(one.charges.non_preemptible("a"))

    for _ in range(80):
        for value in objects(random_edit(dice)):
            known[type(value), key_of(value)] = value
            cluster.apply(value)
        assert answers(cluster) == answers(cluster_with(known.values()))
        seen.add(frozenset(cluster.charges.protection.in_quota))
    assert len(seen) > 1, "the edits must move the protection"


@pytest.mark.parametrize("backwards", [False, True])
@pytest.mark.parametrize("is_serving", [False, True])
def test_a_gang_that_grows_in_order_is_not_read_again_for_each_pod(monkeypatch, is_serving, backwards):
    group = {"min": 2, "queue": "a", "spec": {"preemptibility": "semi-preemptible"}}
    pods = {"p": {"count": 20, "gpus": 1, "group": "g", **(SERVES if is_serving else {})}}
    world = {"nodes": {"n": {"gpus": 20, "cpu": 64}}, "quotas": {"a": 9}, "groups": {"g": group}, "pods": pods}
    cluster = cluster_with(objects_of(world))
    monkeypatch.setattr(
        protection_cache, "minimum_and_surplus", divide := Mock(wraps=protection_cache.minimum_and_surplus)
    )
    members = sorted(cluster.pending(), key=lambda pod: pod.rank)
    for pod in reversed(members) if backwards else members:
        cluster.assume(decide_pod(cluster, pod, SearchBudget(), NO_HINTS)[0])
        cluster.charges.settle_protection()

    assert [pod for pod in members if not cluster.charges.is_preemptible(pod)] == members[: 9 if is_serving else 2]
    assert backwards or divide.call_count < 10


def test_a_waiting_replica_learns_that_it_has_no_ceiling_without_the_charges(monkeypatch):
    cluster = cluster_with(objects_of({"quotas": {"a": 1}, "pods": {"p": {"queue": "a", "gpus": 1, **SERVES}}}))
    monkeypatch.setattr(cluster.charges, "book", Mock(side_effect=AssertionError))

    assert not cluster.limits.has_ceiling(*cluster.pending())


def test_the_status_of_a_semi_preemptible_group_has_only_its_minimum_as_non_preemptible():
    group = {"min": 2, "queue": "a", "spec": {"preemptibility": "semi-preemptible"}}
    pods = {"p": {"runs": {"n": 3}, "gpus": 1, "group": "g"}}
    world = {"nodes": {"n": {"gpus": 3}}, "quotas": {"a": 3}, "groups": {"g": group}, "pods": pods}
    cluster = cluster_with(objects_of(world))
    found = write_value(group_report(cluster, *cluster.jobs, {}).resources)

    assert (found["allocated"]["gpu"], found["allocatedNonPreemptible"]["gpu"]) == ("3", "2")


@pytest.mark.parametrize(("unready", "safe"), [("", "new"), ("new-gpu-1", "old")])
@pytest.mark.parametrize("workers", [1, 2])
def test_the_quota_follows_the_requests_to_the_second_cluster_of_a_ray_service(unready, safe, workers):
    owner = {"apiVersion": "ray.io/v1", "kind": "RayService", "name": "w", "uid": "w", "controller": True}
    cluster = cluster_with(objects_of({"nodes": {"n": {"has": {GPU_NAME: 8}}}, "quotas": {"a": 2 * workers}}))
    for name, created in (("old", NOW - 600), ("new", NOW)):
        meta = {"name": name, "uid": name, "labels": {"kai.scheduler/queue": "a"}, "ownerReferences": [owner]}
        spec = WORKLOADS["ray.io/v1 RayService"]["rayClusterConfig"]
        raw = {"apiVersion": "ray.io/v1", "kind": "RayCluster", "metadata": meta, "spec": spec}
        for one in map(write, complete(RawManifests(manifests=(Manifest(file="-", raw=raw),))).objects):
            ready = {"type": "Ready", "status": str(one["metadata"]["name"] != unready)}
            runs = {"spec": {"nodeName": "n"}, "status": {"phase": "Running", "conditions": [ready]}}
            runs["metadata"] = {"creationTimestamp": time_of(created)}
            cluster.apply(read(merged(one, runs) if one["kind"] == "Pod" else one))

    kept = (key.name for key, pod in cluster.placements.pods.items() if not cluster.charges.is_preemptible(pod))
    assert [name.partition("-")[0] for name in kept] == [safe] * (1 + workers)


def job_with(labels):
    meta = {"name": "j", "namespace": "default", "uid": "j", "labels": {"kai.scheduler/queue": "a", **labels}}
    return {"objects": {"j": {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": {"backoffLimit": 9}}}}


@pytest.mark.parametrize(
    ("completions", "outcome"),
    [(2, {"evicts": "a-g-01", "binds": "a-high@n1"}), (9, {"waits": {"a-high": "not preemptible: 1"}})],
)
def test_only_a_sweep_passes_on_the_place_of_a_member_that_has_succeeded(completions, outcome):
    job = merged(job_with({}), {"objects": {"j": {"spec": {"parallelism": 2, "completions": completions}}}})
    group = {"min": 1, "queue": "a", "spec": {"preemptibility": "semi-preemptible"}}
    steps = {
        "starts": {"pods": {"a-g": {"count": 2, "group": "g", **OF_JOB}}, "binds": "2 a-g-*"},
        "ends": {"finishes": {"a-g-00": "Succeeded"}},
        "asks": {"pods": {"a-high": {"priority": 75, "gpus": 2}}, **outcome},
    }
    world = {"nodes": {"n1": {"gpus": 2}}, "quotas": {"a": 1}, "groups": {"g": group}, **job}
    play({"world": world, "steps": steps}, restarts=False)


NON_PREEMPTIBLE, OF_JOB = {"kai.scheduler/preemptibility": "non-preemptible"}, owned("j", kind="batch/v1 Job")
EDITS = [NON_PREEMPTIBLE, {"priorityClassName": "build"}, {"kai.scheduler/preemptibility": "semi-preemptible"}]


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("labels", [*EDITS, SERVES["labels"]], ids=str)
def test_an_edit_of_its_owner_does_not_protect_a_running_pod(labels, restarts):
    steps = {
        "starts": {"pods": {"a-job": OF_JOB}, "binds": "a-job@n1"},
        "edited": {"adds": job_with(labels)},
        "asks": {"pods": {"a-high": {"priority": 200, "is": "preemptible"}}, "evicts": "a-job", "binds": "a-high@n1"},
    }
    world = {"nodes": {"n1": {"gpus": 1}}, "quotas": {"a": 1}, "priorities": SHIPPED, **job_with({})}
    play({"world": world, "steps": steps}, restarts).assert_settled()


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("labels", [*EDITS, SERVES["labels"]], ids=str)
def test_nor_does_one_expose_it(labels, restarts):
    steps = {
        "starts": {"pods": {"a-job": OF_JOB}, "binds": "a-job@n1"},
        "edited": {"adds": job_with({})},
        "asks": {"pods": {"a-high": {"priority": 200, "is": "preemptible"}}, "waits": {"a-high": ": 1"}},
    }
    world = {"nodes": {"n1": {"gpus": 1}}, "quotas": {"a": 1}, "priorities": SHIPPED, **job_with(labels)}
    play({"world": world, "steps": steps}, restarts).assert_settled()


@pytest.mark.parametrize("restarts", [False, True])
def test_a_job_that_is_labelled_as_a_service_keeps_its_maximum_run_time(restarts):
    steps = {
        "starts": {"pods": {"a-job": OF_JOB}, "binds": "a-job@n1"},
        "edited": {"adds": job_with(SERVES["labels"]), "seconds": 600},
        "asks": {"pods": {"a-next": {}}, "evicts": "a-job", "reason": "Overrun", "binds": "a-next@n1"},
    }
    world = {"nodes": {"n1": {"gpus": 1}}, "quotas": {"a": {"quota": 1, "spec": {"maxRunTime": "5m"}}}, **job_with({})}
    play({"world": world, "steps": steps}, restarts)


@pytest.mark.parametrize("grant", [Grant("preemptible"), Grant("semi-preemptible", serves=True, above=2, since="2026")])
def test_a_grant_counts_only_on_a_bound_pod_and_if_it_can_be_read(grant):
    bound, pending = (one for one in objects({"pods": {"a": {"runs": "n"}, "b": {}}}) if isinstance(one, Pod))

    assert grant_of(with_grant(bound, f"{grant} later=word")) == grant
    assert grant_of(with_grant(pending, str(grant))) is None
    for text in ("", "always", "preemptible above=-1", "preemptible above=" + "9" * 5000):
        assert grant_of(with_grant(bound, text)) is None
