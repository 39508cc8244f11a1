"""`dra simulate` names the pods that a drain or a change would evict. tests/cluster holds that to the operator."""

import json

import pytest
from msgspec.structs import replace

from dra_builders import gpu_worlds, manifests
from dra_builders.chores import URGENT, Chore, Work, random_chore
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.sampling import sample_size
from dra_cli.emulation.complete import complete
from dra_cli.emulation.loaded_manifests import FILE_SETTINGS
from dra_cli.manifests.load import RawManifests, followed_by, load_text
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.preview.play import preview
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import CORDON_TAINT, Node, Pod
from dra_scheduling.wire import read, write

pytestmark = pytest.mark.slow

NOW = "2026-05-04T12:00:00Z"
ROOMY = {"a": {"quota": 12}}
IGNORED = {"podFailurePolicy": {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}}


def running(work, *nodes, **of_workload):
    """Return a workload and its pods, which have run on these nodes for a minute."""
    body = merged(work._replace(pods=len(nodes)).manifest(), {"metadata": {"uid": work.name}, "spec": of_workload})
    status = {"phase": "Running", "startTime": "2026-05-04T11:59:00Z"}
    if work.kind == "Pod":
        return [merged(body, {"spec": {"nodeName": nodes[0]}, "status": status})]
    owner = {
        "apiVersion": body["apiVersion"],
        "kind": work.kind,
        "name": work.name,
        "uid": work.name,
        "controller": True,
    }
    pod = body["spec"]["template"] | {"apiVersion": "v1", "kind": "Pod", "status": status}
    pods = (
        {"metadata": {"name": f"{work.name}-{number}", "ownerReferences": [owner]}, "spec": {"nodeName": node}}
        for number, node in enumerate(nodes)
    )
    return [body, *(merged(pod, one) for one in pods)]


def budget(app, **spec):
    spec |= {"selector": {"matchLabels": {"app": app}}}
    return {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": app}, "spec": spec}


def asked(nodes, queues, objects, *words):
    return dra("simulate", "-", *words, "--now", NOW, text=as_list([*Chore(nodes, queues, ()).cluster(), *objects]))


def evictions(ended, *keys):
    found = json.loads(ended.out)["evictions"]
    return {one["pod"].removeprefix("default/"): tuple(one[key] for key in keys) for one in found}


def drained(nodes, objects, *keys, queues=ROOMY):
    return evictions(asked(nodes, queues, objects, "--without-node", "n0"), *keys)


@pytest.fixture
def later(tmp_path):
    def saved(*objects):
        (file := tmp_path / "later.json").write_text(as_list(objects))
        return str(file)

    return saved


def test_each_owner_answers_a_drain_in_its_own_way():
    works = [Work("bare", "Pod", "a"), Work("set", "StatefulSet", "a"), Work("daemon", "DaemonSet", "a")]
    objects = [one for work in works for one in running(work, "n0")]
    objects = [one for one in objects if one["kind"] != "DaemonSet"] + running(Work("web", "ReplicaSet", "a"), "n0")

    assert drained(2, objects, "reason", "replacement", "newNode") == {
        "bare": ("NodeRemoval", "Gone", ""),
        "set-0": ("NodeRemoval", "Runs", "n1"),
        "web-0": ("NodeRemoval", "Runs", "n1"),
    }


@pytest.mark.parametrize("scheduler", ["dra-scheduler", "default-scheduler"])
@pytest.mark.parametrize(("nodes", "blocked"), [(2, []), (1, ["default/web-1"])])
def test_a_budget_lets_the_next_pod_go_once_a_replacement_runs(scheduler, nodes, blocked):
    web = running(Work("web", "ReplicaSet", "a"), "n0", "n0", template={"spec": {"schedulerName": scheduler}})

    result = json.loads(asked(nodes, ROOMY, [*web, budget("web", minAvailable=1)], "--without-node", "n0").out)

    assert [one["pod"] for one in result["preview"]["blocked"]] == blocked
    assert len(result["evictions"]) == 2 - len(blocked)


def test_a_drain_that_hangs_leaves_the_next_node_alone_and_says_so():
    web = running(Work("web", "ReplicaSet", "a"), "n0", "n1")
    words = ("--without-node", "n0", "--without-node", "n1", "-o", "table", "--fail-on-pending")

    ended = asked(3, ROOMY, [*web, budget("web", minAvailable=2)], *words)

    assert ended.code == 1
    assert ended.out.endswith(
        "NOT DRAINED     WHY\n"
        "default/web-0   protected by PodDisruptionBudget default/web\n"
        "default/web-1   the drain has not got past node n0\n\n"
        "The drain would evict no pod. It would not finish.\n"
    )


def test_a_job_that_fails_for_the_drain_loses_its_other_pods():
    policy = {"podFailurePolicy": {"rules": [{"action": "Count", "onPodConditions": [{"type": "DisruptionTarget"}]}]}}
    job = running(Work("job", "Job", "a"), "n0", "n0", "n1", backoffLimit=1, **policy)

    assert drained(2, job, "reason", "replacement") == {
        "job-0": ("NodeRemoval", "Gone"),
        "job-1": ("NodeRemoval", "Gone"),
        "job-2": ("WorkloadFailed", "Gone"),
    }


@pytest.mark.parametrize(("restarts", "fate"), [(0, "Gone"), (3, "Runs")])
def test_a_jobset_ends_or_restarts_as_a_whole(restarts, fate):
    head = {"apiVersion": "jobset.x-k8s.io/v1alpha2", "kind": "JobSet"}
    policy = {"podFailurePolicy": {"rules": [{"action": "FailJob", "onPodConditions": [{"type": "DisruptionTarget"}]}]}}
    objects = []
    for index in range(2):
        terms = {"jobset-name": "set", "replicatedjob-name": "w", "job-index": str(index), "restart-attempt": "0"}
        labels = {"labels": {f"jobset.sigs.k8s.io/{key}": value for key, value in terms.items()}}
        job, pod = running(Work(f"set-w-{index}", "Job", "a"), f"n{index}", template={"metadata": labels}, **policy)
        owners = {"ownerReferences": [head | {"name": "set", "uid": "set", "controller": True}]}
        objects += [merged(job, {"metadata": labels | owners}), pod]
    parts = [{"name": "w", "replicas": 2, "template": {"spec": job["spec"]}}]
    spec = {"replicatedJobs": parts, "failurePolicy": {"maxRestarts": restarts}}
    objects.append(head | {"metadata": {"name": "set", "uid": "set"}, "spec": spec})

    assert drained(2, objects, "reason", "replacement") == {
        "set-w-0-0": ("NodeRemoval", fate),
        "set-w-1-0": ("WorkloadFailed", fate),
    }


def test_the_executors_of_a_drained_driver_end_with_it():
    def spark(role, node, **metadata):
        labels = {"spark-app-selector": "app", "spark-role": role}
        return merged(*running(Work(role, "Pod", "a"), node), {"metadata": {"labels": labels, **metadata}})

    owner = {"apiVersion": "v1", "kind": "Pod", "name": "driver", "uid": "driver", "controller": True}
    pods = [spark("driver", "n0"), spark("executor", "n1", ownerReferences=[owner])]

    assert drained(2, pods, "reason", "replacement") == {
        "driver": ("NodeRemoval", "Gone"),
        "executor": ("WorkloadFailed", "Gone"),
    }


@pytest.mark.parametrize(("kind", "seconds"), [("ReplicaSet", 0), ("StatefulSet", 30), ("Job", 50)])
def test_the_quota_is_taken_back_when_the_owner_replaces_its_pods(kind, seconds):
    own = running(Work("own", kind, "a", gpus=2, grace=30), "n0", "n0", **(IGNORED if kind == "Job" else {}))
    lent = running(Work("lent", "StatefulSet", "b", gpus=4), "n1")

    found = drained(2, [*own, *lent], "reason", "afterSeconds", queues={"a": {"quota": 4}, "b": {"quota": 0}})

    assert found["lent-0"] == ("Reclaim", pytest.approx(seconds, abs=1))


def test_a_drained_service_takes_its_part_from_a_sweep_and_leaves_the_gang_alone():
    queues = {"a": {"quota": 4}, "b": {"quota": 8}, "c": {"quota": 8}}
    chat = running(Work("chat", "ReplicaSet", "a"), *["n0"] * 4)
    chat = [merged(one, {"metadata": {"labels": {"kai.scheduler/preemptibility": "non-preemptible"}}}) for one in chat]
    sweep = running(Work("sweep", "Job", "b"), *["n1", "n2"] * 4, completions=100, **IGNORED)
    gang = running(Work("gang", "Job", "c", gpus=4, is_gang=True), "n3", "n4", **IGNORED)

    found = drained(5, [*chat, *sweep, *gang], "queue", "reason", queues=queues)

    assert set(found.values()) == {("a", "NodeRemoval"), ("b", "MissingNodes")}


def test_a_pod_gets_a_new_node_rather_than_a_victim():
    lent, own = running(Work("lent", "Pod", "b", gpus=4), "n1"), running(Work("own", "StatefulSet", "a", gpus=4), "n0")
    pool = gpu_worlds.manifests({"pools": {"default": {}}, "types": {"t": {"has": {gpu_worlds.GPU_NAME: 4}}}})

    found = drained(2, [*lent, *own, *pool], "replacement", queues={"a": {"quota": 4}, "b": {"quota": 0}})

    assert found == {"own-0": ("Runs",)}


def test_what_would_happen_anyway_is_told_apart(later):
    queues = {"a": {"quota": 4}, "b": {"quota": 4}, "c": {"quota": 0}}
    objects = [*running(Work("x", "Pod", "c", gpus=4), "n0"), *running(Work("y", "Pod", "b", gpus=4), "n1")]
    objects.append(Work("new", "StatefulSet", "a", 2, 4).manifest())
    file = later(*Chore(0, queues, (), edits={"a": {"quota": 8}, "b": {"quota": 0}}).edited_queues())

    ended = asked(2, queues, objects, file)

    assert evictions(ended, "reason", "anyway") == {"x": ("Reclaim", True), "y": ("Reclaim", False)}
    assert json.loads(ended.out)["preview"]["replaced"] == ["Queue a", "Queue b"]
    assert f"{file} replaces Queue a of " in ended.err
    assert asked(2, queues, objects, file, "-o", "table").out.endswith(
        "The change would evict 1 pod; 1 pod would be evicted anyway.\n"
    )


@pytest.mark.parametrize(("words", "found"), [((), {"x": (6 * 3_600 - 60,)}), (("--for", "1h"), {})])
def test_a_long_minimum_run_time_is_waited_for(later, words, found):
    queues = {"a": {"quota": 0, "limit": 0}, "b": {"quota": 0, "spec": {"reclaimMinRuntime": "6h"}}}
    objects = [*running(Work("x", "Pod", "b", gpus=4), "n0"), Work("new", "Pod", "a", gpus=4).manifest()]
    file = later(*Chore(0, queues, (), edits={"a": {"quota": 4, "limit": 4}}).edited_queues())

    assert evictions(asked(1, queues, objects, file, *words), "afterSeconds") == found


@pytest.mark.parametrize("model", [{"nodeSelector": {"gpu": "typo"}}, {}], ids=["a typo", "no definition"])
def test_a_mistaken_edit_is_seen_as_an_edit(later, model):
    def queue(name, quota, **definition):
        entry = {"name": "h100", "quota": quota, **definition}
        return merged(Chore(0, {name: {"quota": -1}}, ()).cluster()[0], {"spec": {"deviceResources": [entry]}})

    nodes = [merged(one, {"metadata": {"labels": {"gpu": "h100"}}}) for one in Chore(2, {}, ()).cluster()]
    queues = [queue("a", 8, nodeSelector={"gpu": "h100"}), queue("b", 0)]
    pods = [*running(Work("x", "StatefulSet", "a", gpus=4), "n0", "n1"), Work("new", "Pod", "b", gpus=4).manifest()]

    ended = asked(0, {}, [*nodes, *queues, *pods], later(queue("a", 8, **model)))

    result = json.loads(ended.out)
    assert (result["evictions"], [one["pod"] for one in result["pending"]]) == ([], ["default/new"])
    assert [one["field"] for one in result["preview"]["queueChanges"]] == ["spec.deviceResources[h100].nodeSelector"]
    assert all("h100" in one["allocated"] for one in result["queues"] if one["name"] == "a")


def test_a_changed_workload_is_said_not_to_roll_out(later):
    web = running(Work("web", "ReplicaSet", "a"), "n0")

    ended = asked(1, ROOMY, web, later(manifests.workload("ReplicaSet", "web", 0)), "-o", "table")

    assert "no rollout and no scaling is played for ReplicaSet default/web" in ended.out


def loaded(*objects):
    return load_text("file", as_list(objects))


def with_history(chore):
    """Return a loop that has seen the workloads arrive, and has evicted some."""
    played = SimulatedCluster(complete(loaded(*chore.cluster())).objects, FILE_SETTINGS, (), NOW)
    for work in chore.works:
        born = {"metadata": {"creationTimestamp": time_of(played.api.time)}}
        for one in complete(loaded(URGENT, merged(work.manifest(), born))).objects:
            played.api.put(one)
        played.run_for(100)
    played.settle()
    return played


@pytest.mark.parametrize("seed", range(sample_size(18)))
def test_a_preview_from_the_objects_alone_equals_what_the_running_loop_then_does(seed):
    chore = random_chore(seed, ("Pod", "StatefulSet", "StatefulSet"), "40m")
    played = with_history(chore)
    api, known = played.api, len(played.evictions.done)
    dump = RawManifests(stored=[read(write(one)) for one in api.objects.values()], now=time_of(api.time))
    changed = complete(followed_by(dump, loaded(*chore.edited_queues())))

    foreseen = preview(changed, [chore.drained] if chore.drained else [])

    if node := api.get(Node, ObjectKey("", chore.drained)):
        taint = {"key": CORDON_TAINT, "effect": "NoSchedule", "timeAdded": time_of(api.time)}
        api.put(read(write(node) | {"spec": {"unschedulable": True, "taints": [taint]}}))
        for pod in (pod for pod in api.of(Pod) if pod.spec.node_name == node.name):
            played.evictions.evict(pod, "NodeRemoval")
    for queue in map(read, chore.edited_queues()):
        api.put(replace(api.get(Queue, ObjectKey("", queue.name)), spec=queue.spec))
    played.run_for(2 * 3_600)
    happened = sorted((one.pod.key, one.reason) for one in played.evictions.done[known:])
    assert sorted((one.eviction.pod.key, one.eviction.reason) for one in foreseen.evictions) == happened
