"""`dra doctor --pre` names what the defaults of 0.32 change in a cluster of 0.31, and is silent about the rest."""

import json

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders import manifests
from dra_builders.foreign_jobs import admitted_as, kueue_workload
from dra_builders.gpu_worlds import gpu_classes, gpu_manifests
from dra_builders.shorthand import merged
from dra_cases.command import dra
from dra_cases.published import settings_record
from dra_cases.upgrades import namespace, scheduler
from dra_scheduling.charges.gpu_setting import FORMER_GPU_TEXT
from dra_scheduling.model.metadata.fractions import fraction_request, with_fraction_claim
from dra_scheduling.wire import read, write

ADMISSION, GPU = "admissionregistration.k8s.io/v1", {"nvidia.com/gpu": "1"}
QUEUE, KUBE = "kai.scheduler/queue", "default-scheduler"
QUEUES = list(gpu_manifests({"quotas": {"vision": 2, "speech": 2}}))
TEAMS = [*QUEUES, namespace("detection", "vision"), namespace("asr", "speech"), namespace("lab")]
TENANTS = {"is a tenant": ["asr (queue speech)", "detection (queue vision)"]}


def workload(place, kind="Job", labels=None, notes=None, limits=GPU, **spec):
    made = manifests.workload(kind, "w", 1, containers=[manifests.container("main", limits=limits)], **spec)
    marks = {"metadata": {"namespace": place, "labels": labels or {}}}
    return merged(made, marks | {"spec": {"template": {"metadata": {"annotations": notes or {}}}}})


def nightly(job):
    return job | {"kind": "CronJob", "spec": {"schedule": "@daily", "jobTemplate": {"spec": job["spec"]}}}


def running(place, notes=None, owners=(), **spec):
    metadata = {"namespace": place, "annotations": notes or {}, "ownerReferences": list(owners)}
    return merged(manifests.pod("p", limits=GPU, nodeName="n", **spec), {"metadata": metadata})


@pytest.fixture
def changes(tmp_path):
    """Returns the names in each warning that has one of the expected texts; any other warning fails."""

    def check(objects, expected, *, release="0.31.0", has_mutation=True, **variables):
        with HttpFront([*gpu_classes(), scheduler(release, **variables)]) as server:
            if has_mutation:
                server.add_kind(ADMISSION, "MutatingAdmissionPolicy", "mutatingadmissionpolicies")
            server.add_kind("jobset.x-k8s.io/v1alpha2", "JobSet", "jobsets")
            for one in objects:
                server.put(one)
            said = json.loads(dra("doctor", "--pre", "--kubeconfig", str(server.kubeconfig(tmp_path))).out)
        own = [one for one in said if one["check"] == "upgrade" and one["status"] != "note"]
        texts = [next((text for text in expected if text in one["message"]), one["message"]) for one in own]
        assert dict(zip(texts, (one["details"] for one in own), strict=True)) == expected

    return check


OF_SET = {"apiVersion": "jobset.x-k8s.io/v1alpha2", "kind": "JobSet", "name": "set", "uid": "set", "controller": True}
JOB_SET = {key: OF_SET[key] for key in ("apiVersion", "kind")} | {
    "metadata": {"name": "set", "uid": "set", "labels": {QUEUE: "default-queue"}}
}
NO_QUEUE, NO_SCHEDULER = "may not use that queue", "needs the schedulerName"
CASES = {
    "all is in order": ([workload("asr"), workload("lab")], {}),
    "its own queue": ([workload("asr", labels={QUEUE: "speech"})], {}),
    "what the scheduler wrote": ([running("asr", {"dra-scheduler.dev/queue": "speech"})], {}),
    "another queue": (
        [workload("asr", labels={QUEUE: "vision"})],
        {NO_QUEUE: ["Job asr/w"], "is closed": ["vision (to asr)"]},
    ),
    "default-queue": ([workload("asr", labels={QUEUE: "default-queue"})], {NO_QUEUE: ["Job asr/w"]}),
    "on a custom kind": ([JOB_SET, running("asr", owners=[OF_SET])], {NO_QUEUE: ["JobSet asr/set"]}),
    "another scheduler": ([workload("asr", schedulerName="volcano")], {NO_SCHEDULER: ["Job asr/w"]}),
    "a node of its own choice": ([workload("asr", nodeName="n")], {NO_SCHEDULER: ["Job asr/w"]}),
    "a DaemonSet": ([workload("asr", "DaemonSet")], {"to a DaemonSet": ["DaemonSet asr/w"]}),
    "a long grace period": (
        [nightly(workload("asr", terminationGracePeriodSeconds=3601))],
        {"terminationGracePeriodSeconds of at most": ["CronJob asr/w"]},
    ),
    "without GPUs": ([workload("asr", "DaemonSet", limits={}, schedulerName=KUBE)], {}),
    "finished": ([workload("asr", schedulerName="volcano") | {"status": {"phase": "Complete"}}], {}),
    "a stranger's use": ([nightly(workload("lab", labels={QUEUE: "vision"}))], {"is closed": ["vision (to lab)"]}),
    "a stranger's project": ([workload("lab", labels={"project": "vision"})], {"is closed": ["vision (to lab)"]}),
    "project": (
        [
            merged(
                running("asr", {"dra-scheduler.dev/queue": "vision"}), {"metadata": {"labels": {"project": "vision"}}}
            )
        ],
        {"label project": ["Pod asr/p (vision, now speech)"]},
    ),
    "project beside a queue": ([workload("asr", labels={"project": "vision", QUEUE: "speech"})], {}),
    "a web server's project": ([workload("asr", "Deployment", {"project": "web"}, limits={}, schedulerName=KUBE)], {}),
    "a guest": ([workload("lab", "Deployment", schedulerName=KUBE)], {"become guests": ["lab"]}),
    "a tenant's pod": ([running("asr", schedulerName=KUBE)], {"without naming it": ["asr"]}),
    "a fraction": (
        [workload("lab", notes={"gpu-fraction": "0.5"}, limits={}, schedulerName=KUBE)],
        {"without naming it": ["lab"]},
    ),
    "a malformed fraction": (
        [workload("lab", notes={"gpu-fraction": "half"}, limits={}, schedulerName=KUBE)],
        {"without naming it": ["lab"], "expected a decimal": ["Job lab/w"], "would get no GPU": ["Job lab/w"]},
    ),
    "another scheduler's elsewhere": ([workload("lab", schedulerName="volcano")], {}),
}


@pytest.mark.parametrize(("objects", "expected"), CASES.values(), ids=CASES)
def test_each_change_names_only_the_workloads_that_it_concerns(changes, objects, expected):
    changes([*TEAMS, *objects], TENANTS | expected)


def test_before_136_a_tenant_has_to_name_the_scheduler_and_nobody_becomes_a_guest(changes):
    objects = [workload(place, schedulerName=KUBE) for place in ("asr", "lab")]

    changes([*TEAMS, *objects], TENANTS | {NO_SCHEDULER: ["Job asr/w"]}, has_mutation=False)


@pytest.mark.parametrize("knows_sharing", [False, True])
def test_without_a_tag_the_published_settings_tell_the_release_and_its_defaults_are_not_kept(changes, knows_sharing):
    variables = {"DRA_GPU": FORMER_GPU_TEXT, "DRA_BUDGETS": "respect"} | (
        {"DRA_SHARED_QUEUES": ""} if knows_sharing else {}
    )
    objects, expected = CASES["a stranger's use"]

    changes(
        [*TEAMS, *objects, settings_record(json.dumps(variables))],
        {} if knows_sharing else TENANTS | expected,
        release="latest",
    )


def test_nothing_is_said_without_labelled_namespaces_or_with_the_new_defaults(changes):
    changes([*QUEUES, namespace("lab"), workload("lab", labels={QUEUE: "vision"})], {})
    changes([*TEAMS, *CASES["another queue"][0]], {}, release="0.32.0")


@pytest.mark.parametrize(
    ("resource", "variables", "expected"),
    [
        ("nvidia.com/gpu", {}, {}),
        ("nvidia.com/mig-1g.10gb", {}, {"a MIG partition": ["vision"]}),
        ("gpu.intel.com/i915", {}, {"gpu.intel.com/i915 counts as gpu": ["vision"]}),
        ("gpu.intel.com/i915", {"DRA_GPU": "nvidia.com/gpu"}, {}),
    ],
)
def test_a_queue_with_figures_is_named_if_they_count_something_else(changes, resource, variables, expected):
    world = {"nodes": {"n": {"has": {resource: 7}}}, "quotas": {"vision": 2, "open": -1}}

    changes(gpu_manifests(world), expected, **variables)


@pytest.mark.parametrize(
    ("quota", "variables", "expected"),
    [
        (1, {}, {"no longer keeps borrowed": ["default/web (queue vision)"]}),
        (2, {}, {}),
        (1, {"DRA_BUDGETS": "best-effort"}, {}),
        (1, {"DRA_BUDGETS": "respect"}, {}),
    ],
)
def test_a_budget_is_named_if_its_queue_borrows(changes, quota, variables, expected):
    pods = {"p": {"gpus": 1, "runs": {"n": 2}, "queue": "vision", "budget": "web"}}
    world = {"nodes": {"n": {"gpus": 4}}, "quotas": {"vision": quota}, "budgets": {"web": 0, "idle": 0}, "pods": pods}

    changes(gpu_manifests(world), expected, **variables)


@pytest.mark.parametrize(
    ("variables", "expected"), [({}, {"under Kueue": ["lab"]}), ({"DRA_KUEUE_FRACTIONS": "warn"}, {})]
)
def test_a_fraction_that_kueue_has_not_counted_is_named(changes, variables, expected):
    notes, place = {"annotations": {"gpu-fraction": "0.5"}}, {"metadata": {"namespace": "lab"}}
    written = merged(manifests.pod("p"), {"metadata": merged(notes, admitted_as("w"))})
    pod = write(with_fraction_claim(read(written), fraction_request(read(written))))
    admitted = kueue_workload("w", {"main": {"count": 1, "template": {"metadata": notes, "spec": written["spec"]}}})

    changes([merged(one, place) for one in (pod, admitted)], expected, **variables)
