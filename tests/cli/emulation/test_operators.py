"""The pods of workloads that hold no whole pod template."""

import json
from pathlib import Path

import pytest

from dra_builders.shorthand import Json
from dra_cases.case_files import load_yaml
from dra_cases.command import as_list, dra
from dra_cli.commands.check.podgroups import cluster_of_jobs
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.model.pods import Pod
from kube_cel.quantity import Quantity

CASES = load_yaml(Path(__file__).with_name("operators.yaml").read_text())


def loaded(case: Json) -> RawManifests:
    version, kind = case["of"].split()
    raws = [{"kind": kind, "metadata": {"name": "w", "labels": {"kai.scheduler/queue": "q"}}, "spec": case["spec"]}]
    raws += ({"kind": one, "metadata": {"name": "r"}, "spec": spec} for one, spec in case.get("runtime", {}).items())
    return RawManifests(manifests=tuple(Manifest(file="-", raw={"apiVersion": version, **raw}) for raw in raws))


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_workload_gets_its_pods_in_its_queue(case: Json) -> None:
    world = complete(loaded(case))

    jobs, said = cluster_of_jobs(world).jobs, [*world.problems, *world.ignored, *world.unknown]
    assert case["says"] in str(said) if "says" in case else not said
    limits = {pod.key.name: [str(one.resources.limits["cpu"]) for one in pod.spec.containers] for pod in world.of(Pod)}
    assert limits == {name: [str(cpu)] for name, cpu in case.get("pods", {}).items()}
    assert [job.root.lacking({}) for job in jobs] == case.get("gangs", [])
    for pod in world.of(Pod):
        assert (jobs.job_of(pod).queue, pod.spec.node_selector) == ("q", case.get("selector", {}))


TEMPLATE = {"template": {"spec": {"schedulerName": "dra-scheduler", "containers": [{"name": "main"}]}}}
RAY = {"headGroupSpec": TEMPLATE, "workerGroupSpecs": [{"groupName": "gpu", "replicas": 1, **TEMPLATE}]}


@pytest.mark.parametrize(
    ("kind", "spec", "lifetime"),
    [
        ("RayService", {"rayClusterConfig": RAY}, Lifetime.SERVICE),
        ("RayJob", {"rayClusterSpec": RAY}, Lifetime.JOB),
        ("RayCluster", RAY, Lifetime.UNKNOWN),
    ],
)
def test_the_owner_of_a_ray_cluster_says_whether_it_ends(kind: str, spec: Json, lifetime: Lifetime) -> None:
    world = complete(loaded({"of": f"ray.io/v1 {kind}", "spec": spec}))

    jobs = cluster_of_jobs(world).jobs
    assert {jobs.lifetime(pod) for pod in world.of(Pod)} == {lifetime}


def test_the_heads_of_ray_jobs_leave_room_for_workers() -> None:
    main = {"name": "main", "resources": {"requests": {"cpu": "2"}}}
    group = {"template": {"spec": {"schedulerName": "dra-scheduler", "containers": [main]}}}
    workers = [{"groupName": "gpu", "replicas": 0, **group}]
    spec = {"rayClusterSpec": {"enableInTreeAutoscaling": True, "headGroupSpec": group, "workerGroupSpecs": workers}}
    status = {"allocatable": {"cpu": "8", "pods": "110"}}
    items = [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": status}]
    items += [
        {"apiVersion": "ray.io/v1", "kind": "RayJob", "metadata": {"name": name}, "spec": spec} for name in "abcd"
    ]

    said = dra("simulate", "-", "-o", "table", text=as_list(items)).out
    assert "2 of 4 pods placed" in said
    assert "waiting until other drivers of Spark or Ray have an executor" in said


SPARK = {
    "the defaults": ({}, {"driver": ("1", "1408Mi"), "exec-1": ("1", "1408Mi")}),
    "Python has a larger overhead": (
        {
            "type": "Python",
            "driver": {"coreRequest": "500m", "cores": 4},
            "executor": {"instances": 2, "memory": "10g"},
        },
        {"driver": ("500m", "1433Mi"), "exec-1": ("1", "14Gi"), "exec-2": ("1", "14Gi")},
    ),
    "sizes in sparkConf, and in MiB without a unit": (
        {"sparkConf": {"spark.executor.instances": "0", "spark.driver.memory": "600", "spark.driver.cores": "3"}},
        {"driver": ("3", "984Mi")},
    ),
    "dynamic allocation": (
        {"dynamicAllocation": {"enabled": True, "minExecutors": 2}, "executor": {"cores": 2, "memoryOverhead": "1G"}},
        {"driver": ("1", "1408Mi"), "exec-1": ("2", "2Gi"), "exec-2": ("2", "2Gi")},
    ),
    "suspended": ({"suspend": True}, {}),
}


def spark(spec):
    return complete(loaded({"of": "sparkoperator.k8s.io/v1beta2 SparkApplication", "spec": spec}))


@pytest.mark.parametrize(("spec", "expected"), SPARK.values(), ids=SPARK)
def test_the_pods_of_a_spark_application_are_sized_as_by_spark(spec, expected):
    requests = {pod.key.name: pod.spec.containers[0].resources.requests for pod in spark(spec).of(Pod)}

    assert requests == {
        f"w-{name}": {"cpu": Quantity.parse(cpu), "memory": Quantity.parse(memory)}
        for name, (cpu, memory) in expected.items()
    }


def test_executors_belong_to_the_job_of_their_driver_and_keep_their_template():
    claim = {"name": "gpu", "resourceClaimName": "c"}
    template = {"spec": {"containers": [{"name": "own", "image": "i"}], "resourceClaims": [claim]}}
    executor = {"template": template, "gpu": {"name": "nvidia.com/gpu", "quantity": 2}}
    world = spark({"batchScheduler": "dra-scheduler", "executor": executor})

    driver, pod = world.of(Pod)
    jobs, (container,) = cluster_of_jobs(world).jobs, pod.spec.containers
    assert (jobs.job_of(pod), jobs.job_of(pod).queue) == (jobs.job_of(driver), "q")
    assert pod.metadata.controller.uid == driver.metadata.uid
    assert (container.name, container.resources.limits["nvidia.com/gpu"]) == ("own", Quantity.parse("2"))
    assert (pod.spec.scheduler_name, len(pod.spec.resource_claims)) == ("dra-scheduler", 1)


@pytest.mark.parametrize(
    ("spec", "path"),
    [
        ({"driver": {"memory": "2Gi"}}, "$.spec.driver.memory"),
        ({"memoryOverheadFactor": "nan"}, "$.spec.memoryOverheadFactor"),
        ({"executor": {"instances": 200_000}}, "$.spec.executor.instances"),
    ],
)
def test_a_spark_application_that_spark_would_refuse_is_named_with_its_field(spec, path):
    world = spark(spec)

    assert ([one.path for one in world.problems], world.of(Pod)) == ([path], ())


POD = {"spec": {"containers": [{"name": "c", "image": "i"}]}}
STAGES = [{"name": name, "template": {"spec": {"template": POD}}} for name in ("init", "train")]


@pytest.mark.parametrize(
    ("kind", "spec", "status", "pods"),
    [
        ("batch/v1 Job", {"completions": 9}, {"active": 3}, 3),
        ("batch/v1 Job", {"completions": 9}, {"active": 3, "failed": 4}, 4),
        ("batch/v1 Job", {"completions": 9}, {"active": 3, "failed": 4, "failedIndexes": "2"}, 3),
        ("batch/v1 Job", {"completions": 9}, {"succeeded": 7}, 2),
        ("batch/v1 Job", {}, {"succeeded": 1}, 0),
        ("jobset.x-k8s.io/v1alpha2 JobSet", {}, {"replicatedJobsStatus": [{"name": "init", "succeeded": 1}]}, 1),
        ("jobset.x-k8s.io/v1alpha2 JobSet", {}, {"conditions": [{"type": "Completed", "status": "True"}]}, 0),
    ],
)
def test_the_status_of_a_workload_says_which_pods_are_still_to_come(kind, spec, status, pods):
    version, kind = kind.split()
    spec = {**spec, "parallelism": 4, "template": POD} if kind == "Job" else {"replicatedJobs": STAGES}
    raw = {"apiVersion": version, "kind": kind, "metadata": {"name": "w", "uid": "w"}, "spec": spec, "status": status}

    assert len(complete(RawManifests(manifests=(Manifest(file="-", raw=raw),))).of(Pod)) == pods


GPU_POD = {
    "spec": {
        "schedulerName": "dra-scheduler",
        "containers": [{"name": "c", "image": "i", "resources": {"limits": {"nvidia.com/gpu": 1}}}],
    }
}


def placed(version, kind, spec, annotations):
    """Return the rack of each placed pod. Rack a has one node of 3 GPUs, and b two of one GPU."""
    room = {"a": 3, "b1": 1, "b2": 1}
    nodes = [
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": name, "labels": {"rack": name[0]}},
            "status": {"allocatable": {"cpu": 8, "pods": 9, "nvidia.com/gpu": gpus}},
        }
        for name, gpus in room.items()
    ]
    raw = {"apiVersion": version, "kind": kind, "metadata": {"name": "w", "annotations": annotations}, "spec": spec}
    result = json.loads(dra("simulate", "-", "-o", "json", text=as_list([*nodes, raw])).out)
    return {one["spec"]["podName"]: one["spec"]["selectedNode"][0] for one in result["bindRequests"]}


@pytest.mark.parametrize(
    ("of", "spec", "key"),
    [
        (
            "jobset.x-k8s.io/v1alpha2 JobSet",
            {
                "replicatedJobs": [
                    {"name": "s", "replicas": 2, "template": {"spec": {"parallelism": 2, "template": GPU_POD}}}
                ]
            },
            "alpha.jobset.sigs.k8s.io/exclusive-topology",
        ),
        (
            "leaderworkerset.x-k8s.io/v1 LeaderWorkerSet",
            {"replicas": 2, "leaderWorkerTemplate": {"size": 2, "workerTemplate": GPU_POD}},
            "leaderworkerset.sigs.k8s.io/exclusive-topology",
        ),
    ],
)
def test_each_exclusive_replica_gets_a_rack_of_its_own(of, spec, key):
    racks = "".join(rack for _, rack in sorted(placed(*of.split(), spec, {key: "rack"}).items()))

    assert racks in {"aabb", "bbaa"}


@pytest.mark.parametrize(("first", "trainers"), [(GPU_POD, 0), ({"spec": GPU_POD["spec"] | POD["spec"]}, 5)])
def test_a_stage_is_left_out_only_if_it_takes_over_devices(first, trainers):
    stages = [
        {"name": "first", "template": {"spec": {"template": first}}},
        {
            "name": "train",
            "dependsOn": [{"name": "first", "status": "Complete"}],
            "template": {"spec": {"parallelism": 5, "template": GPU_POD}},
        },
    ]

    pods = placed("jobset.x-k8s.io/v1alpha2", "JobSet", {"replicatedJobs": stages}, {})

    assert sorted(pods) == ["w-first-0", *(f"w-train-{number}" for number in range(trainers))]


def asking(gpus, part="requests", resource="nvidia.com/gpu"):
    return {"resources": {part: {resource: gpus}}} if gpus else {}


def model_of(head, worker, runtime=None, **sizes):
    ours = {"schedulerName": "dra-scheduler"}
    workers = {"pipelineParallelSize": 2, "tensorParallelSize": 4, "containers": [worker], **ours, **sizes}
    predictor = {"model": {"runtime": "r", **head}, "workerSpec": workers, **ours}
    case = {"of": "serving.kserve.io/v1beta1 InferenceService", "spec": {"predictor": predictor}}
    return complete(loaded(case | {"runtime": {"ServingRuntime": runtime} if runtime else {}}))


@pytest.mark.parametrize(
    ("head", "worker", "runtime", "gpus"),
    [
        (asking(4), asking(4), None, [4, 4]),
        ({}, asking(3), None, [2, 3, 3]),
        (asking(6), {}, None, [6, 1, 1]),
        (asking(16), asking(4), None, [8]),
        (asking(4, "limits"), asking(4, "limits"), None, [1] * 8),
        (asking(4, resource="amd.com/gpu"), asking(4, resource="amd.com/gpu"), None, [4, 4]),
        ({}, {}, {"workerSpec": {"containers": [{"name": "worker-container", **asking(2)}]}}, [2] * 4),
        ({}, asking(1), {"annotations": {"multinode/executor-backend": "mp"}}, [4, 4]),
    ],
    ids=["both", "workers", "head", "head alone", "only limits", "AMD", "runtime", "mp"],
)
def test_a_model_of_several_nodes_is_one_gang_that_is_sized_as_by_kserve(head, worker, runtime, gpus):
    world = model_of(head, worker, runtime)

    limits = [list(map(str, pod.spec.containers[0].resources.limits.values())) for pod in world.of(Pod)]
    assert (world.problems, limits) == ((), [[str(one)] for one in gpus])
    assert [(job.queue, job.root.lacking({})) for job in cluster_of_jobs(world).jobs] == [("q", len(gpus))] * (
        len(gpus) > 1
    )


@pytest.mark.parametrize(
    ("head", "sizes", "field"), [(asking(1), {}, ""), ({}, {"tensorParallelSize": 0}, ".tensorParallelSize")]
)
def test_a_model_that_kserve_would_refuse_is_named_with_its_field(head, sizes, field):
    world = model_of(head, asking(4), **sizes)

    assert ([one.path for one in world.problems], world.of(Pod)) == ([f"$.spec.predictor.workerSpec{field}"], ())


@pytest.mark.parametrize(("name", "count"), [(None, 1), ("dra-scheduler", 0)])
def test_workers_without_our_name_get_a_warning(name, count):
    predictor = {"model": {}, "schedulerName": "dra-scheduler"}
    predictor["workerSpec"] = {"pipelineParallelSize": 2, "schedulerName": name}
    case = {"of": "serving.kserve.io/v1beta1 InferenceService", "spec": {"predictor": predictor}}

    said = dra("check", "-", "-o", "table", text=as_list([one.raw for one in loaded(case).manifests])).out
    assert said.count("w-predictor-worker: $.spec.template.spec.schedulerName") == count
