"""`dra simulate` tells a lost member from a scale-up, whatever a dump leaves out."""

import json

import pytest

from dra_cases.command import as_list, dra

START = "2026-01-01T00:00:00Z"
SPEC = {
    "schedulerName": "dra-scheduler",
    "containers": [{"name": "c", "image": "i", "resources": {"requests": {"cpu": 1}}}],
}
TEMPLATE = {"template": {"spec": SPEC}}
KUBEFLOW, JOBSET, LWS = "training.kubeflow.org/", "jobset.sigs.k8s.io/", "leaderworkerset.sigs.k8s.io/"


def thing(version, kind, name, spec=None, **metadata):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "uid": name, **metadata}, "spec": spec}


def pod(name, owner=None, labels=None, phase="Running", **metadata):
    if owner:
        names = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True}
        metadata["ownerReferences"] = [names | dict.fromkeys(("name", "uid"), owner["metadata"]["name"])]
    made = thing("v1", "Pod", name, SPEC, labels=labels, creationTimestamp=START, **metadata)
    started = {"spec": SPEC | {"nodeName": "n"}, "status": {"phase": phase, "startTime": START}}
    return made if phase == "Pending" else made | started


def played(cpus, *objects):
    """Return the pods that are evicted, placed and pending."""
    node = thing("v1", "Node", "n", {}) | {"status": {"allocatable": {"cpu": cpus, "pods": 99}}}
    result = json.loads(dra("simulate", "-", "--for", "5m", text=as_list([node, *objects])).out)
    evicted, pending = (
        [one["pod"].removeprefix("default/") for one in result[key]] for key in ("evictions", "pending")
    )
    placed = [one["spec"]["podName"] for one in result["bindRequests"]]
    return tuple(" ".join(sorted(names)) for names in (evicted, placed, pending))


@pytest.mark.parametrize(("generation", "evicted"), [(None, "a"), (1, "a"), (2, "")])
@pytest.mark.parametrize("kind", ["StatefulSet", "PodGroup"])
def test_a_group_without_a_time_is_as_old_as_its_pods(kind, generation, evicted):
    if kind == "PodGroup":
        top = thing("scheduling.run.ai/v2alpha2", kind, "g", {"minMember": 2}, generation=generation)
        member = {"annotations": {"pod-group-name": "g"}}
    else:
        notes = {"kai.scheduler/batch-min-member": "2"}
        top = thing("apps/v1", kind, "g", {"replicas": 2, **TEMPLATE}, generation=generation, annotations=notes)
        member = {"owner": top}

    assert played(1, top, pod("a", **member), pod("b", phase="Pending", **member))[0] == evicted


@pytest.mark.parametrize(("waiting", "evicted"), [("head", "a b"), ("b", "")])
def test_no_scale_up_explains_a_head_that_waits(waiting, evicted):
    workers = {"groupName": "w", "replicas": 2, "minReplicas": 2, **TEMPLATE}
    ray = thing(
        "ray.io/v1", "RayCluster", "r", {"headGroupSpec": TEMPLATE, "workerGroupSpecs": [workers]}, generation=2
    )
    labels = {"head": {"ray.io/group": "headgroup", "ray.io/node-type": "head"}}
    labels |= {name: {"ray.io/group": "w"} for name in "ab"}
    pods = [pod(name, ray, own, "Pending" if name == waiting else "Running") for name, own in labels.items()]

    assert played(2, ray, *pods)[0] == evicted


@pytest.mark.parametrize(
    ("phases", "succeeded", "cpus", "expected"),
    [
        (["Running", "Running", "Running"], 0, 9, ("", "", "")),
        (["Pending", "Pending", "Pending"], 0, 2, ("", "", "p0 p1 p2")),
        (["Running", "Running"], 1, 9, ("", "", "")),
        (["Running", "Running", "Pending"], 0, 2, ("p0 p1", "", "p0 p1 p2")),
    ],
)
def test_a_jobset_without_its_jobs(phases, succeeded, cpus, expected):
    part = {"name": "w", "replicas": 3, "template": {"spec": TEMPLATE}}
    jobset = thing("jobset.x-k8s.io/v1alpha2", "JobSet", "s", {"replicatedJobs": [part]})
    jobset["status"] = {"replicatedJobsStatus": [{"name": "w", "succeeded": succeeded}]}
    pods = [
        pod(
            f"p{index}",
            thing("batch/v1", "Job", f"s-w-{index}"),
            {f"{JOBSET}replicatedjob-name": "w", f"{JOBSET}job-index": str(index)},
            phase,
        )
        for index, phase in enumerate(phases)
    ]

    assert played(cpus, jobset, *pods) == expected


def test_a_leader_worker_set_without_its_stateful_sets():
    spec = {"leaderWorkerTemplate": {"size": 2, "workerTemplate": {"spec": SPEC}}}
    labels = [{f"{LWS}name": "l", f"{LWS}group-index": "0", f"{LWS}worker-index": index} for index in "01"]
    leader = pod("l-0", thing("apps/v1", "StatefulSet", "l"), labels[0], "Pending")
    worker = pod("l-0-1", thing("apps/v1", "StatefulSet", "l-0"), labels[1], "Pending")
    lws = thing("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "l", spec, uid="set")

    assert played(1, lws, leader, worker) == ("", "", "l-0 l-0-1")
    assert played(9, lws, leader, worker) == ("", "l-0 l-0-1", "")


def test_an_mpijob_without_the_job_of_its_launcher():
    parts = {"Launcher": TEMPLATE, "Worker": TEMPLATE}
    mpi = thing("kubeflow.org/v2beta1", "MPIJob", "m", {"mpiReplicaSpecs": parts}, generation=1)
    launcher = pod("l", thing("batch/v1", "Job", "m-launcher"), {f"{KUBEFLOW}job-role": "launcher"})

    assert played(9, mpi, launcher, pod("w", mpi, {f"{KUBEFLOW}job-role": "worker"})) == ("", "", "")


def test_kubeflow_creates_the_type_that_is_missing_and_repeats_no_success():
    parts = {"Master": TEMPLATE, "Worker": {"replicas": 2, **TEMPLATE}}
    job = thing("kubeflow.org/v1", "PyTorchJob", "t", {"pytorchReplicaSpecs": parts})
    labels = {f"{KUBEFLOW}replica-type": "worker"}

    assert played(9, job, pod("a", job, labels), pod("b", job, labels, "Succeeded")) == ("", "t-master-0", "")


def test_a_description_cannot_raise_the_minimum_of_a_gang_that_has_started():
    job = thing("kubeflow.org/v1", "PyTorchJob", "t")
    member = pod("a", job, {f"{KUBEFLOW}replica-type": "worker"})
    metadata = {
        "labels": {"app.kubernetes.io/managed-by": "dra-scheduler"},
        "annotations": {"dra-scheduler.dev/workload": '{"parts": [{"name": "worker", "runningMinimum": 50}]}'},
        "ownerReferences": member["metadata"]["ownerReferences"],
    }
    spec = {"subGroups": [{"name": "worker", "minMember": 1}]}
    group = thing("scheduling.run.ai/v2alpha2", "PodGroup", "pg-t-t", spec, **metadata)

    assert played(1, group, member) == ("", "", "")
