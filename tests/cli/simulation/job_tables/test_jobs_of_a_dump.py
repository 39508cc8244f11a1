"""The jobs of `kubectl get` and of `dra dump`, as rows."""

import io
import json
import sys

import pytest
import yaml
from msgspec.structs import replace

from dra_builders import manifests
from dra_builders.foreign_jobs import VOLCANO_API, admitted_as, in_group, kueue_queue, kueue_workload, other_group
from dra_builders.shorthand import merged
from dra_cases.command import dra
from dra_cli.simulation.job_tables.read_table import read_job_table
from dra_cli.simulation.job_tables.rows import JobRow
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.basics.times import seconds_of

CLASS = "gpu.nvidia.com"
SPEC = {
    "restartPolicy": "Never",
    "priorityClassName": "train",
    "resourceClaims": [{"name": "gpus", "resourceClaimTemplateName": "four"}],
    "containers": [{"name": "main", "image": "x", "resources": {"requests": {"cpu": "1500m", "memory": "1Gi"}}}],
}
OTHERS = [
    manifests.template("four", manifests.request("gpu", CLASS, count=4)),
    {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "train"}, "value": 50},
]


def at(clock):
    return f"2026-03-14T{clock}:00Z"


def job(name, end="Complete", template=SPEC, **spec):
    meta = {"name": name, "namespace": "default", "uid": name, "creationTimestamp": at("08:00")}
    conditions = [{"type": end, "status": "True", "lastTransitionTime": at("10:00")}] if end else []
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": meta | {"labels": {"kai.scheduler/queue": "vision"}},
        "spec": {"parallelism": 2, "template": {"spec": template}, **spec},
        "status": {"startTime": at("08:00"), "conditions": conditions},
    }


def pod(name, owner, **status):
    owners = [{"apiVersion": "batch/v1", "kind": "Job", "name": owner, "uid": owner, "controller": True}]
    meta = {"name": name, "namespace": "default", "uid": name, "ownerReferences": owners}
    spec = SPEC | {"priority": 50}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec, "status": {"phase": "Failed", **status}}


def listed(*objects):
    return {"apiVersion": "v1", "kind": "List", "items": list(objects)}


OBJECTS = listed(
    *OTHERS,
    job("train", activeDeadlineSeconds=14_400),
    pod("train-0", "train", startTime=at("09:00")),
    pod("train-1", "train", startTime=at("09:01")),
    job("waiting", end=""),
    job("starved", end="Failed"),
    pod("starved-0", "starved"),
)
ROW = JobRow(
    name="default/train",
    submit=seconds_of(at("08:00")),
    start=seconds_of(at("09:00")),
    duration=3_600,
    gpus=8,
    queue="vision",
    time_limit=14_400,
    priority=50,
    cpu=3,
    memory=2**31,
    nodes=2,
    device_class=CLASS,
    place="Job default/train",
)


@pytest.mark.parametrize("form", [json.dumps, yaml.safe_dump])
def test_a_finished_job_runs_from_the_start_of_its_first_pod(write, form):
    table = read_job_table(write("jobs", form(OBJECTS)))

    assert table.rows == (ROW,)
    assert table.notes[0] == "left out: 1 job that never ran"
    assert table.notes[1].startswith("left out: 1 job still waiting for 8 GPUs (longest wait so far: 2.0h). All waits")


def test_a_dump_of_the_same_objects_gives_the_same_job_also_through_a_pipe(write, monkeypatch):
    dumped = dra("dump", "-f", write("jobs.json", json.dumps(OBJECTS))).out
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(dumped.encode())))

    assert read_job_table("-").rows == (ROW,)


def test_without_pods_the_template_and_the_start_of_the_job_are_used(write):
    container = {"name": "main", "resources": {"limits": {"nvidia.com/gpu": 2}}}
    alone = job("train", template={"containers": [container], "activeDeadlineSeconds": 60}, completions=1)
    write("folder/jobs.json", json.dumps(listed(alone, job("lost"))))

    table = read_job_table("folder")

    changed = {"duration": 7_200, "time_limit": 7_200, "gpus": 2, "nodes": 1, "device_class": ""}
    assert table.rows == (replace(ROW, start=None, priority=0, cpu=0, memory=0, **changed),)
    assert table.notes == (
        "left out: 1 job whose ResourceClaimTemplate is missing",
        "1 job without pods in the dump: the time that they waited counts as run time",
    )


def test_broken_json_is_not_taken_for_a_csv(write):
    with pytest.raises(UnusableInputError, match="line 1, column 1: expected valid YAML"):
        read_job_table(write("jobs", f"```json\n{json.dumps(OBJECTS, indent=1)}\n```\n"))


@pytest.mark.parametrize(
    ("objects", "said"),
    [
        ((job("a", end=""),), "expected a job that has run; left out: 1 job still waiting"),
        ((job("a", parallelism="two"),), r"Job default/a: \$.spec.parallelism"),
        ((job("a", parallelism=10**6),), "Job default/a: .* 100,000 GPUs"),
        ((job("a"), pod("a-0", "a", startTime="noon")), r"Pod default/a-0: \$.status.startTime"),
    ],
)
def test_an_unusable_object_is_named_with_its_path(write, objects, said):
    with pytest.raises(UnusableInputError, match=said):
        read_job_table(write("jobs.json", json.dumps(listed(*OTHERS, *objects))))


def stored(value, **meta):
    own = {"namespace": "default", "uid": value["metadata"]["name"], "creationTimestamp": at("08:00")}
    return value | {"metadata": value["metadata"] | own | meta}


def bound(name, clock, **meta):
    scheduled = {"type": "PodScheduled", "status": "True", "lastTransitionTime": at(clock)}
    value = manifests.pod(name, limits={"nvidia.com/gpu": 1}, nodeName="n1")
    return stored(value | {"status": {"phase": "Running", "conditions": [scheduled]}}, **meta)


def workload(name, *true, **rest):
    sets = {"main": {"count": 2, "template": {"spec": SPEC}}}
    return stored(kueue_workload(name, sets, true=true, since=at("08:30"), queueName="team", **rest))


def test_a_dump_has_kueues_starts_queues_and_backlog_and_no_job_twice(write):
    owner = pod("", "train")["metadata"]["ownerReferences"]
    objects = [
        *OTHERS,
        stored(kueue_queue("LocalQueue", "team", clusterQueue="research")),
        job("train", end=""),
        stored(workload("job-train", "Admitted", priority=1_000), ownerReferences=owner),
        bound("train-0", "08:40", ownerReferences=owner, **admitted_as("job-train")),
        bound("train-1", "09:00", ownerReferences=owner, **admitted_as("job-train")),
        workload("held"),
        workload("unplaced", "Admitted"),
        stored(manifests.pod("unplaced-0"), **admitted_as("unplaced")),
    ]
    dumped = dra("dump", "-f", write("objects.json", json.dumps(listed(*objects)))).out

    rows = read_job_table(write("dump.yaml", dumped), backlog=600).rows

    assert [(one.name, one.queue, one.gpus, one.start) for one in rows] == [
        ("default/train", "all", 8, seconds_of(at("09:00"))),
        ("default/held", "research", 8, None),
        ("default/unplaced", "all", 8, None),
    ]
    assert (rows[0].priority, rows[0].preemptibility, rows[1].duration) == (1_000, "preemptible", 600)


JOB_SET = {"apiVersion": "jobset.x-k8s.io/v1alpha2", "kind": "JobSet", "name": "set", "uid": "set", "controller": True}


@pytest.mark.parametrize(
    ("owners", "minimum", "names"),
    [([JOB_SET], None, ["set"]), ([JOB_SET], 8, ["set"]), ([], 8, ["ring"]), ([], None, ["ring"]), ([], 2, [*"abcd"])],
    ids=["JobSet", "JobSet in a group", "group", "group not dumped", "each Job is enough for the group"],
)
@pytest.mark.parametrize("order", [1, -1])
def test_jobs_that_start_together_are_one_row(write, owners, minimum, names, order):
    objects = [*OTHERS, *([stored(other_group(VOLCANO_API, "ring", minMember=minimum))] if minimum else [])]
    for name, start in zip("abcd", ("08:58", "09:00", "08:59", "08:59"), strict=True):
        objects.append(merged(job(name), {"metadata": {"ownerReferences": owners}}))
        objects.append(merged(pod(f"{name}-0", name, startTime=at(start)), {"metadata": in_group(VOLCANO_API, "ring")}))

    rows = read_job_table(write("jobs.json", json.dumps(listed(*objects[::order])))).rows

    assert {one.name: one.gpus for one in rows} == {f"default/{one}": 32 // len(names) for one in names}
    assert min(one.duration for one in rows) == 3_600


def test_the_pods_of_a_podgroup_are_one_job_and_a_pod_without_gpus_is_none(write):
    objects = [
        stored(other_group(VOLCANO_API, "ring", queue="speech")),
        bound("ring-0", "08:10", **in_group(VOLCANO_API, "ring")),
        bound("ring-1", "08:20", **in_group(VOLCANO_API, "ring")),
        bound("notebook", "09:20"),
        stored(manifests.pod("web")),
    ]

    rows = read_job_table(write("jobs.json", json.dumps(listed(*objects)))).rows

    assert [(one.name, one.queue, one.nodes, one.duration) for one in rows] == [
        ("default/ring", "speech", 2, 3_600),
        ("default/notebook", "", 1, 0),
    ]


def test_a_pod_in_a_dump_has_the_queue_of_its_owner(write):
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "chat", "uid": "chat", "controller": True}
    objects = listed(
        stored(manifests.workload("StatefulSet", "chat", 1), labels={"kai.scheduler/queue": "serving"}),
        bound("chat-0", "08:10", ownerReferences=[owner]),
    )
    dumped = dra("dump", "-f", write("objects.json", json.dumps(objects))).out

    assert [one.queue for one in read_job_table(write("dump.yaml", dumped)).rows] == ["serving"]


def test_the_time_between_a_failed_pod_and_its_replacement_is_a_wait(write):
    stopped = [{"type": "Ready", "status": "False", "lastTransitionTime": at("08:10")}]
    pods = pod("old", "train", startTime=at("08:00"), conditions=stopped), pod("new", "train", startTime=at("09:10"))

    (row,) = read_job_table(write("jobs.json", json.dumps(listed(*OTHERS, job("train"), *pods)))).rows

    assert (row.start, row.duration) == (ROW.start, 3_600)
