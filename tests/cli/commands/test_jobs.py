"""`dra jobs`."""

import json
from copy import deepcopy

import pytest

from dra_apiserver.http_front import HttpFront
from dra_cases.command import as_list, dra
from dra_cases.stuck_jobs import NOW, QUEUE, manifest, pod_spec, queue, sound_job
from dra_cases.web_sites import site_of_files
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_cli.sources.snapshots import time_now
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.kueue import POD_SET_LABEL, WORKLOAD_ANNOTATION
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION
from dra_scheduling.model.shards import SHARD_LABEL


@pytest.fixture
def world():
    """A pod runs in the queue team. There a gang waits, and behind it three pods of a Job; a service waits in web."""
    found = sound_job(1, 2, 2, is_gang=True)
    found.run("n0", range(4))
    found.queues |= {"web": queue("web"), "top": queue("top")}
    found.queues["team"]["spec"]["parentQueue"] = "top"
    array = manifest("batch/v1", "Job", "array", spec=deepcopy(found.job["spec"]) | {"parallelism": 3})
    array["metadata"] |= {"labels": {QUEUE: "team"}}
    template = {"metadata": {"labels": {"app": "chat"}}, "spec": pod_spec(1)}
    spec = {"replicas": 2, "selector": {"matchLabels": {"app": "chat"}}, "template": template}
    chat = manifest("apps/v1", "Deployment", "chat", spec=spec)
    chat["metadata"] |= {"namespace": "shop", "labels": {QUEUE: "web"}}
    found.spec["priorityClassName"] = "high"
    found.others += [array, chat, manifest("scheduling.k8s.io/v1", "PriorityClass", "high", value=10)]
    return found


def jobs(world, *words):
    return dra("jobs", *words, "-f", "-", "--now", NOW, text=as_list(world.objects))


def test_each_workload_has_one_row_in_the_order_of_its_queue(world):
    fields = ("kind", "name", "state", "placed", "pending", "devices", "position")

    assert [tuple(map(one.get, fields)) for one in json.loads(jobs(world).out)] == [
        ("Job", "job", "waiting", 0, 2, {"gpu": "4"}, 1),
        ("Job", "array", "waiting", 0, 3, {"gpu": "6"}, 2),
        ("Deployment", "chat", "waiting", 0, 2, {}, 1),
        ("Pod", "on-n0-0", "running", 1, 0, {"gpu": "4"}, None),
    ]


def test_a_job_without_gpus_shows_its_other_devices(world):
    world.queues["top"]["spec"]["deviceResources"] = [
        {"name": "card", "deviceClasses": ["gpu.nvidia.com"], "limit": -1}
    ]

    assert "6 card" in jobs(world, "array", "--gpu", "other.example.com", "-o", "table").out


def test_gpus_are_counted_without_queues_too(world):
    world.queues.clear()

    found = {one["name"]: (one["queue"], one["devices"].get("gpu")) for one in json.loads(jobs(world).out)}

    assert found == {"job": (None, "4"), "array": (None, "6"), "chat": (None, None), "on-n0-0": (None, "4")}


@pytest.mark.parametrize(
    ("words", "names"),
    [
        ("-q top --state waiting", "job array"),
        ("--state running", "on-n0-0"),
        ("--state finished", ""),
        ("-n shop", "chat"),
        ("-l app=chat", "chat"),
        ("job/array", "array"),
    ],
)
def test_filters_select_rows(world, words, names):
    assert [one["name"] for one in json.loads(jobs(world, *words.split()).out)] == names.split()


@pytest.mark.parametrize(("words", "meant"), [("-q taem", "team"), ("arary", "array")])
def test_a_mistyped_name_is_refused(world, words, meant):
    ended = jobs(world, *words.split())

    assert (ended.code, f'" not found; did you mean {meant}?' in ended.err) == (2, True)


def test_the_gpus_of_paused_jobs_are_counted(world, tmp_path):
    world.queues["top"]["spec"]["stopPolicy"] = "Hold"
    (path := tmp_path / "world.json").write_text(as_list(world.objects))

    assert "6 gpu" in site_of_files("-f", path).get("/jobs").html
    assert [one["devices"] for one in json.loads(jobs(world, "array").out)] == [{"gpu": "6"}]


def refused_pod(world, message):
    """Add a pod, made just now, that needs the GPUs of the running one."""
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
    pod = manifest("v1", "Pod", "p", spec=deepcopy(world.spec), status={"conditions": [condition]})
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": "j", "controller": True}
    pod["metadata"] |= {"creationTimestamp": NOW, "ownerReferences": [owner]}
    world.job["metadata"] |= {"uid": "j", "creationTimestamp": "2025-12-31T15:00:00Z", "annotations": {}}
    world.job["spec"]["parallelism"] = 1
    world.others.append(pod)


def test_a_new_pod_has_the_age_of_its_job_and_does_not_start_now_behind_an_overrun(world):
    refused_pod(world, "0/1 nodes fit")
    running = world.running["on-n0-0"][0]
    running["metadata"]["annotations"] = {"dra-scheduler.dev/expected-run-time": "1h"}
    running["status"]["startTime"] = time_of(seconds_of(NOW) - 3_610)

    assert jobs(world, "job/job", "-o", "table").out.splitlines()[1].split()[6:9] == ["10h", "1", "soon"]


@pytest.mark.parametrize(("name", "is_named"), [("hihgh", True), ("high", False)])
def test_explain_names_the_missing_class_of_a_label(world, name, is_named):
    world.job["metadata"]["labels"]["priorityClassName"] = name

    said = dra("explain", "job/job", "-A", "-f", "-", "-o", "table", text=as_list(world.objects)).out

    assert " ".join(said.split()).count(f'"{name}" is ignored: there is no such class; did you mean high?') == is_named


def test_the_table_of_a_dump_has_starts_and_reasons():
    lines = [" ".join(one.split()) for one in dra("jobs", "-f", str(WEB_VIEW_EXAMPLE), "-o", "table").out.splitlines()]

    assert lines[1] == "language podgroup/llm-pretrain degraded language 5/5 40 7h - - Faulty device"
    assert "vision podgroup/depth waiting vision 0/1 6 4h 1 in 4h Too few free devices" in lines
    assert "serving deployment/captions running serving 3/3 1.5 9h - - -" in lines


@pytest.mark.parametrize(
    ("lease", "seconds", "is_absent"),
    [
        ("dra-scheduler", 600, False),
        ("dra-scheduler-default", 600, False),
        ("dra-scheduler", 0, True),
        ("x", 600, True),
    ],
)
def test_a_missing_scheduler_is_named(world, tmp_path, monkeypatch, lease, seconds, is_absent):
    spec = {"holderIdentity": "a", "leaseDurationSeconds": seconds, "renewTime": time_now()}
    held, pod = (
        manifest("coordination.k8s.io/v1", "Lease", lease, spec=spec),
        manifest("v1", "Pod", "p", spec=pod_spec(1)),
    )
    held["metadata"]["namespace"], pod["metadata"]["namespace"] = "elsewhere", "default"

    with HttpFront([*world.nodes, held, pod]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))
        listed, explained = (dra(*words, "-o", "table").out for words in (["jobs"], ["explain", "pod/p"]))

    assert ("no scheduler is running" in listed) == is_absent
    assert ("it fits on n0 now, but no scheduler is running" in explained) == is_absent
    assert ("next attempt" in explained) != is_absent


@pytest.mark.parametrize(
    ("minute", "text"), [("05", "return in about 5m"), ("12", "return within 4m"), ("20", "kubectl describe")]
)
def test_an_evicted_job_of_six_pods_is_told_when_they_return(world, tmp_path, monkeypatch, minute, text):
    spec = {"job": {"kind": "Job", "name": "job"}, "evictedFor": [{"record": "default/job-hot-1", "time": NOW}]}
    record = manifest("dra-scheduler.dev/v1alpha1", "EvictionRecord", "r", spec=spec)
    world.job["spec"]["parallelism"] = 6
    world.job["metadata"]["namespace"] = record["metadata"]["namespace"] = "default"

    with HttpFront([world.job, record]) as server:
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig(tmp_path)))

        assert text in dra("explain", "job/job", "--now", f"2026-01-01T01:{minute}:00Z").out


@pytest.mark.parametrize(
    ("phase", "labels", "row"),
    [
        (None, {QUEUE: "team"}, ("waiting", "team", "JobBackoff")),
        (None, {}, ("waiting", None, "JobBackoff")),
        ("Failed", {QUEUE: "team"}, ("waiting", "team", "JobBackoff")),
        ("Failed", {}, ("waiting", "default-queue", "JobBackoff")),
        ("Running", {QUEUE: "team"}, ("running", "team", None)),
        ("Running", {}, ("running", "default-queue", None)),
    ],
)
def test_an_evicted_job_without_a_group_has_one_row(world, tmp_path, phase, labels, row):
    spec = {"job": {"kind": "Job", "name": "job"}, "evictedFor": [{"record": "default/job-hot-1", "time": NOW}]}
    record = manifest("dra-scheduler.dev/v1alpha1", "EvictionRecord", "r", spec=spec)
    refused_pod(world, "")
    pod = world.others[-1] | {"spec": pod_spec(1) | {"nodeName": "n0"}, "status": {"phase": phase}}
    world.job["metadata"]["labels"] = labels

    with HttpFront([*world.nodes, *world.queues.values(), world.job, record, *([pod] if phase else [])]) as server:
        source = ("--kubeconfig", str(server.kubeconfig(tmp_path)), "--now", NOW)
        (found,) = json.loads(dra("jobs", "--state", "all", *source).out)
        page = site_of_files(*source).get("/jobs").html

    assert (found["name"], found["state"], found["queue"], found["reason"]) == ("job", *row)
    assert ("its pods return" in page, "/evictions?namespace=" in page) == (phase != "Running", not phase)


@pytest.mark.parametrize(
    ("written", "words", "devices", "warning"),
    [
        (("",), (), {"gpu": "4"}, ""),
        (("other.example.com",), (), {}, ""),
        (("other.example.com", ""), ("--gpu", "gpu.nvidia.com"), {"gpu": "4"}, ""),
        (("other.example.com", ""), (), {"gpu": "4"}, "disagree on DRA_GPU (the default, 'other.example.com')"),
        (("other.example.com", ""), ("--shard", "default"), {}, ""),
        (("no class",), (), {"gpu": "4"}, "invalid DRA_GPU ('no class')"),
    ],
)
def test_gpus_count_by_the_setting_that_the_queues_agree_on(world, tmp_path, written, words, devices, warning):
    for one, setting in zip(world.queues.values(), written, strict=False):
        one["status"] = {"gpus": {"setting": setting}}
    world.queues["web"]["metadata"]["labels"] = {SHARD_LABEL: "b"}

    with HttpFront(world.objects) as server:
        ended = dra("jobs", "--state", "running", "--kubeconfig", str(server.kubeconfig(tmp_path)), *words)

    assert [one["devices"] for one in json.loads(ended.out)] == [devices]
    assert [warning in line for line in ended.err.splitlines() if "DRA_GPU" in line] == [True] * bool(warning)


def test_the_list_of_devices_follows_that_setting_too(world, tmp_path):
    world.queues["team"]["status"] = {"gpus": {"setting": "example.com/card"}}
    world.nodes[0]["status"]["allocatable"]["example.com/card"] = "2"

    with HttpFront(world.objects) as server:
        assert "example.com/card" in dra("devices", "--kubeconfig", str(server.kubeconfig(tmp_path))).out


@pytest.mark.parametrize("has_queues", [True, False])
@pytest.mark.parametrize("manager", ["kueue", "guest"])
def test_a_waiting_job_of_another_manager_shows_what_it_asks_for(has_queues, manager):
    containers = [{"name": "main", "image": "x", "resources": {"limits": {"nvidia.com/gpu": 2}}}]
    marks = {"labels": {POD_SET_LABEL: "main"}, "annotations": {WORKLOAD_ANNOTATION: "w"}}
    spec = {"containers": containers, "restartPolicy": "Never", "schedulerName": "dra-scheduler"}
    template = {
        "metadata": marks if manager == "kueue" else {"annotations": {GUEST_ANNOTATION: "true"}},
        "spec": spec,
    }
    objects = [manifest("batch/v1", "Job", "job", spec={"parallelism": 2, "template": template})]
    objects += [queue("team")] * has_queues

    listed = json.loads(dra("jobs", "-f", "-", text=as_list(objects)).out)

    assert [one["devices"] for one in listed] == [{"gpu": "4"}]
