"""The common mistakes in what users apply, as `dra doctor` and `dra check` find them."""

import asyncio
import cProfile
import json
from types import SimpleNamespace

import pytest

from dra_builders import manifests
from dra_cases.command import dra, findings
from dra_cli.commands.check.podgroups import cluster_with_jobs
from dra_cli.commands.doctor.job_checks import (
    check_gangs,
    check_queues,
    gang_findings,
    queue_findings,
    resource_findings,
)
from dra_cli.commands.doctor.shard_checks import shard_findings
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_operator.settings import Settings
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.namespaces import OPT_IN_LABEL
from dra_scheduling.model.shards import SHARD_LABEL, Shard
from dra_scheduling.wire import read

NAMES = frozenset({"dra-scheduler"})
GPU, QUEUE = "nvidia.com/gpu", "kai.scheduler/queue"
GANG = {"annotations": {"kai.scheduler/batch-min-member": "2"}}
IGNORING = {"podFailurePolicy": {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}}
NVIDIA, PLUGIN = manifests.device_class("gpu.nvidia.com"), manifests.node("old", resources={GPU: "8"})
SET_NAME = f"set spec.extendedResourceName: {GPU} on DeviceClass gpu.nvidia.com"
EAST = {"labels": {SHARD_LABEL: "east"}}


def pod(name, meta=None, **spec):
    body = manifests.pod(name, **spec)
    return body | {"metadata": {"name": name, "namespace": "default", **(meta or {})}}


def queue(name, meta=None, **spec):
    metadata = {"name": name, **(meta or {})}
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": metadata, "spec": spec}


def job(meta, scheduler="dra-scheduler", **spec):
    template = {"spec": manifests.pod("", schedulerName=scheduler, restartPolicy="Never")["spec"]}
    metadata, spec = {"name": "big", "namespace": "default", **meta}, {"parallelism": 2, "template": template, **spec}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}


def owned_by(version, kind):
    return {"ownerReferences": [{"apiVersion": version, "kind": kind, "name": "big", "uid": kind, "controller": True}]}


def with_pods(body):
    scheduler = body["spec"]["template"]["spec"]["schedulerName"]
    stored = body | {"metadata": body["metadata"] | {"uid": "Job"}}
    return [stored, *(pod(name, owned_by("batch/v1", "Job"), schedulerName=scheduler) for name in "ab")]


def parsed(*objects):
    return [read(one) for one in objects]


ASKING = pod("p", limits={GPU: 1})
RESOURCES = {
    "a pod asks": ([NVIDIA, ASKING], [("default/p",)]),
    "nobody asks yet": ([NVIDIA], [()]),
    "it waits beside a device plugin": ([NVIDIA, PLUGIN, ASKING], [("default/p",)]),
    "a device plugin is enough": ([NVIDIA, PLUGIN, pod("p", limits={GPU: 1}, nodeName="old")], []),
    "the class has the name": ([manifests.device_class("gpu.nvidia.com", extended=GPU), ASKING], []),
    "another vendor": ([manifests.device_class("gpu.example.com")], []),
    "another scheduler": ([pod("p", limits={GPU: 1}, schedulerName="other")], []),
}


@pytest.mark.parametrize(("objects", "pods"), RESOURCES.values(), ids=RESOURCES)
def test_a_class_without_the_name_of_its_resource_is_found(objects, pods) -> None:
    found = resource_findings(parsed(*objects), NAMES)

    assert [(one.details, one.remedy) for one in found] == [(some, SET_NAME) for some in pods]


def test_check_names_that_class_too() -> None:
    (found,) = findings(json.dumps(NVIDIA), json.dumps(ASKING))

    assert found.endswith(SET_NAME)


DEFAULT = queue("default-queue")
QUEUES = {
    "all is well": ([DEFAULT, pod("p")], "ok: 1 Queue,"),
    "no default": ([queue("team"), pod("p")], "ok: 1 Queue,"),
    "the label of a Job": ([DEFAULT, *with_pods(job({"labels": {QUEUE: "typo"}}))], "typo does not exist (2 pending"),
    "a parent": ([DEFAULT, queue("team", parentQueue="default-queue"), pod("p")], "has child queues (team)"),
    "a limit of 0": (
        [DEFAULT, queue("team", resources={"gpu": {"quota": 4, "limit": 0}})],
        "warning: queue team: spec.resources.gpu.l",
    ),
    "a misspelt class": (
        [NVIDIA, queue("default-queue", deviceResources=[{"name": "big", "deviceClasses": ["gpu.nvida.com"]}])],
        "does not exist; did you mean gpu.nvidia.com?",
    ),
    "an orphan": ([DEFAULT, queue("team", parentQueue="gone")], "warning: queue team is invalid"),
}


@pytest.mark.parametrize(("objects", "said"), QUEUES.values(), ids=QUEUES)
def test_a_queue_that_takes_no_pods_is_found(objects, said) -> None:
    (found,) = queue_findings(parsed(*objects), NAMES, None)

    assert said in f"{found.status}: {found.message}"


def test_without_the_remainder_a_missing_default_queue_is_found() -> None:
    objects = parsed(queue("team"), pod("p"))
    state = cluster_with_jobs(objects, NAMES, Queue)
    state.use_remainder(is_on=False)

    (found,) = queue_findings(objects, NAMES, None, state)

    assert found.message.endswith("that name no queue, does not exist (1 pending pod: default/p)")


def test_the_checks_of_queues_and_gangs_share_one_index_of_jobs() -> None:
    objects = parsed(DEFAULT, *with_pods(job(GANG | {"labels": {QUEUE: "typo"}})))
    live = SimpleNamespace(
        objects=lambda kind: [one for one in objects if type(one) is kind], request=lambda *_, **__: (200, {})
    )
    cluster, installation = ExaminedCluster(live), Installation(deployments=(), local=Settings(), is_expected=True)

    with cProfile.Profile() as profile:
        (of_queues,), (of_gangs,) = (asyncio.run(check(cluster, installation)) for check in (check_queues, check_gangs))

    assert "typo does not exist" in of_queues.message
    assert of_gangs.details == ("default/big",)
    assert [one.callcount for one in profile.getstats() if one.code is cluster_with_jobs.__code__] == [1]


def test_a_shard_without_queues_misses_none() -> None:
    objects = parsed(DEFAULT, pod("p", {"labels": {QUEUE: "any", SHARD_LABEL: "east"}}))

    assert [queue_findings(objects, NAMES, shard)[0].status for shard in (Shard("east"), None)] == ["ok", "warning"]


def test_a_job_that_names_a_queue_of_another_shard_is_told_the_label_that_mends_it() -> None:
    def found(labels):
        objects = parsed(DEFAULT, queue("vision", EAST), *with_pods(job({"labels": {QUEUE: "vision", **labels}})))
        return shard_findings([Shard("default"), Shard("east")], NAMES, objects, [])[1:]

    assert [one.remedy for one in found({})] == [f"label Job big {SHARD_LABEL}=east; until then new pods wait"]
    assert found(EAST["labels"]) == []


JOBS = {
    "a gang": (job(GANG, backoffLimit=0), True),
    "it ignores evictions": (job(GANG, **IGNORING), False),
    "no gang": (job({}), False),
    "another scheduler": (job(GANG, "other"), False),
}


@pytest.mark.parametrize(("body", "is_found"), JOBS.values(), ids=JOBS)
def test_a_gang_that_evictions_can_fail_is_found_by_both_commands(body, is_found) -> None:
    by_doctor, by_check = gang_findings(parsed(*with_pods(body)), NAMES), findings(json.dumps(body))

    assert [one.details for one in by_doctor] == [("default/big",)] * is_found
    assert [one.partition(":")[0] for one in by_check] == ["warning Job default/big $.spec.podFailurePolicy"] * is_found


def test_a_new_job_that_admission_gives_its_policy_is_found_only_if_it_was_stored_without() -> None:
    assert findings(json.dumps(job(GANG))) == []
    assert [one.details for one in gang_findings(parsed(*with_pods(job(GANG))), NAMES)] == [("default/big",)]


@pytest.mark.parametrize(
    ("version", "kind", "count"),
    [("batch/v1", "CronJob", 1), ("jobset.x-k8s.io/v1alpha2", "JobSet", 1), ("kubeflow.org/v2beta1", "MPIJob", 0)],
)
def test_the_doctor_names_only_jobs_whose_spec_the_user_writes(version, kind, count) -> None:
    metadata = {"name": "g", "namespace": "default"}
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": metadata}
    owner, *pods = with_pods(job(owned_by(version, kind), backoffLimit=0))
    for one in pods:
        one["metadata"]["annotations"] = {"pod-group-name": "g"}

    assert len(gang_findings(parsed(group | {"spec": {"minMember": 2}}, owner, *pods), NAMES)) == count


@pytest.mark.parametrize(
    ("of_job", "of_set", "is_found"),
    [({}, {}, True), (IGNORING, {}, False), ({}, {"failurePolicy": {"maxRestarts": 3}}, False)],
)
def test_check_finds_a_job_set_that_neither_ignores_evictions_nor_restarts(of_job, of_set, is_found) -> None:
    jobs = [{"name": "workers", "template": {"spec": job({}, completions=2, **of_job)["spec"]}}]
    kind = {"apiVersion": "jobset.x-k8s.io/v1alpha2", "kind": "JobSet"}

    found = findings(json.dumps(kind | {"metadata": {"name": "big"}, "spec": {"replicatedJobs": jobs, **of_set}}))

    path = "$.spec.replicatedJobs[0].template.spec.podFailurePolicy"
    assert [one.partition(":")[0] for one in found] == [f"warning JobSet default/big {path}"] * is_found


def said_by(command, *objects):
    return " ".join(dra(*command.split(), "-o", "table", text="\n---\n".join(map(json.dumps, objects))).out.split())


@pytest.mark.parametrize("command", ["check -", "explain job/big -f -", "explain pod/big-0 -f -"])
def test_a_misspelt_scheduler_is_told_from_another_one(command) -> None:
    typos, others = ["dra-sheduler", "dar-scheduler", "dra"], ["kai-scheduler", "default-scheduler", "volcano"]

    assert [one for one in typos + others if "mean dra-scheduler?" in said_by(command, job({}, one))] == typos


@pytest.mark.parametrize("command", ["check -", "explain pod/p -f -"])
def test_a_misspelt_class_of_a_claim_gets_the_right_name(command) -> None:
    template = manifests.template("gpu", manifests.request("gpu", "gpu.nvida.com"))
    asking = manifests.pod("p", manifests.from_template("gpu", "gpu"))

    assert "did you mean gpu.nvidia.com?" in said_by(command, NVIDIA, PLUGIN, template, asking)


LABELLED = {"labels": {QUEUE: "team"}}
FORGETFUL = job(LABELLED, "")
SELECTED = {"selector": {"matchLabels": {"a": "b"}}}
TEMPLATE = {"metadata": {"labels": {"a": "b"}}, "spec": pod("", schedulerName="")["spec"]}


@pytest.mark.parametrize(
    "workload",
    [
        pod("p", LABELLED, schedulerName=""),
        FORGETFUL,
        FORGETFUL | {"apiVersion": "apps/v1", "kind": "Deployment", "spec": SELECTED | {"template": TEMPLATE}},
    ],
    ids=lambda one: one["kind"],
)
def test_a_queue_without_our_scheduler_is_found_unless_the_namespace_has_opted_in(workload) -> None:
    opted = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default", "labels": {OPT_IN_LABEL: "true"}}}

    assert said_by("check -", workload).count(f"in no queue, and ignore {QUEUE}") == 1
    assert "0 errors, 0 warnings" in said_by("check -", workload, opted)


@pytest.mark.parametrize(
    ("resources", "said"),
    [
        ({"cpu": {"limit": 128}}, "only 128 millicores: for 128 CPUs, write 128000"),
        ({"memory": {"limit": 1024}}, "only 1024 MB: for 1024 GB, write 1024000"),
        ({"gpu": {"quota": 5, "limit": -1}}, "add up to 9, but the nodes of the input have 8"),
        ({"gpu": {"quota": -1, "limit": 5}}, "add up to 9, but the nodes of the input have 8"),
        ({"cpu": {"quota": -1, "limit": 4000}, "memory": {"limit": 16000}}, "0 errors, 0 warnings"),
    ],
)
def test_check_warns_of_unlikely_amounts(resources, said) -> None:
    half = {"gpu": {"quota": 4, "limit": -1}}
    queues = queue("a", resources=half | resources), queue("b", resources=half)

    assert said in said_by("check -", PLUGIN, *queues, queue("c", parentQueue="b", resources=half))


@pytest.mark.parametrize(("parent", "child", "blamed"), [(-1, 8, "a"), (8, 100, "dept")])
def test_check_counts_a_childs_quota_only_below_an_unlimited_parent(parent, child, blamed) -> None:
    def gpus(quota):
        return {"gpu": {"quota": quota, "limit": -1}}

    queues = queue("dept", resources=gpus(parent)), queue("a", parentQueue="dept", resources=gpus(child))

    said = said_by("check -", PLUGIN, *queues, queue("b", resources=gpus(4)))

    assert (
        f"Queue {blamed}: $.spec.resources.gpu: the gpu quotas add up to 12, but the nodes of the input have 8" in said
    )


def test_check_does_not_take_the_limits_of_a_model_for_quotas() -> None:
    node = manifests.node("n", resources={GPU: "8"}, labels={"model": "h100"})
    model, half = {"name": "h100", "limit": 6}, {"gpu": {"quota": 4}}
    first = queue("a", resources=half, deviceResources=[model | {"nodeSelector": {"model": "h100"}}])

    assert "0 errors, 0 warnings" in said_by(
        "check -", node, first, queue("b", resources=half, deviceResources=[model])
    )


def test_simulate_points_to_explain_which_raises_a_limit_of_0_to_the_quota() -> None:
    objects = PLUGIN, ASKING, queue("default-queue", resources={"gpu": {"quota": 4, "limit": 0}})

    flag = "--explain default/p"

    assert flag in said_by("simulate -", *objects)
    assert "gpu.limit of Queue default-queue to 4" in said_by(f"simulate - {flag}", *objects)
    assert "--explain" not in said_by("simulate -", PLUGIN, ASKING)
