"""Which pods serve, and what their replicas are."""

import pytest
from msgspec.structs import replace

from dra_cli.commands.check.podgroups import cluster_of_jobs
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION, SERVES_LABEL
from dra_scheduling.model.pods import Pod, PodStatus
from dra_scheduling.wire import read_as


def template(labels=None, **spec):
    spec = {"schedulerName": "dra-scheduler", "containers": [{"name": "main"}], **spec}
    return {"metadata": {"labels": {"app": "w", **(labels or {})}}, "spec": spec}


def deployment(**more):
    return "apps/v1 Deployment", {"replicas": 2, "template": template(**more)}


def ray(hosts=1):
    workers = {"groupName": "gpu", "replicas": 2, "numOfHosts": hosts, "template": template()}
    return {"headGroupSpec": {"template": template()}, "workerGroupSpecs": [workers]}


JOB = "batch/v1 Job", {"parallelism": 2, "template": template()}
GROUPS = {"replicas": 2, "leaderWorkerTemplate": {"size": 3, "workerTemplate": template()}}
LWS = "leaderworkerset.x-k8s.io/v1 LeaderWorkerSet", GROUPS
RAY_SERVICE = "ray.io/v1 RayService", {"rayClusterConfig": ray()}
YES, NO = ({"labels": {SERVES_LABEL: value}} for value in ("true", "false"))


def cluster_of(workload, metadata=None):
    version, kind = workload[0].split()
    raw = {"apiVersion": version, "kind": kind, "metadata": {"name": "w", **(metadata or {})}, "spec": workload[1]}
    return cluster_of_jobs(complete(RawManifests(manifests=(Manifest(file="-", raw=raw),))))


def running(pod, ready="True"):
    status = read_as(PodStatus, {"phase": "Running", "conditions": [{"type": "Ready", "status": ready}]})
    return replace(pod, spec=replace(pod.spec, node_name="n"), status=status)


@pytest.mark.parametrize(
    ("workload", "metadata", "sizes"),
    [
        (deployment(), {}, [1, 1]),
        (deployment(), {"annotations": {MIN_MEMBER_ANNOTATION: "2"}}, [2]),
        (deployment(), NO, []),
        (deployment(**NO), {}, []),
        (deployment(), {"labels": {SERVES_LABEL: "no"}}, [1, 1]),
        (deployment(priority=-10), {}, []),
        (deployment(priority=-10), YES, [1, 1]),
        (JOB, {}, []),
        (JOB, YES, [1, 1]),
        (LWS, {}, [3, 3]),
        (LWS, NO, []),
        (RAY_SERVICE, {}, [1, 1, 1]),
        (RAY_SERVICE, NO, []),
        (("ray.io/v1 RayService", {"rayClusterConfig": ray(hosts=2)}), {}, [1, 2, 2]),
        (("ray.io/v1 RayCluster", ray()), {}, []),
        (("ray.io/v1 RayCluster", ray()), YES, [1, 1, 1]),
    ],
)
def test_the_family_or_the_label_says_what_the_replicas_are(workload, metadata, sizes):
    services = cluster_of(workload, metadata).jobs.services

    found = {one[1:]: sorted(map(len, services.replicas(one).values())) for one in services}
    assert found == ({(workload[0].split()[1], "w"): sizes} if sizes else {})


@pytest.mark.parametrize(("workload", "left"), [(deployment(), [1, 1]), (LWS, [1] * 6), (RAY_SERVICE, [0, 1, 1])])
def test_a_replica_is_ready_with_all_its_pods_and_its_head(workload, left):
    cluster = cluster_of(workload)
    services, pods = cluster.jobs.services, list(cluster.placements.pods.values())
    (service,) = services
    assert services.ready(service) == []
    for pod in pods:
        cluster.apply(running(pod))

    found = []
    for pod in pods:
        assert len(services.ready(service)) == 2
        cluster.apply(running(pod, ready="False"))
        found.append(len(services.ready(service)))
        cluster.apply(running(pod))
    assert sorted(found) == left


def test_a_service_goes_with_its_last_pod_and_is_never_another_schedulers():
    cluster = cluster_of(deployment())
    pods = list(cluster.placements.pods.values())
    for pod in pods:
        cluster.remove(Pod, pod.key)
    cluster.apply(replace(pods[0], spec=replace(pods[0].spec, scheduler_name="other")))

    assert (bool(cluster.jobs.services), list(cluster.jobs.services)) == (False, [])
