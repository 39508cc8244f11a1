"""When pods end, by their own fields, their groups and their owners."""

import math

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json, merged
from dra_cli.commands.check.podgroups import cluster_of_jobs
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.run_time_annotations import (
    CHECKPOINT_ANNOTATION,
    KAI_RUN_TIME_ANNOTATION,
    RUN_TIME_ANNOTATION,
    time_problems,
    time_terms,
)
from dra_scheduling.jobs.run_times import end_of, outlives_estimate_at, work_since
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.wire import read_as

HOUR = 3600
START = seconds_of("2026-03-01T10:00:00Z")
NOW = START + HOUR
OWNER = {"apiVersion": "batch/v1", "kind": "Job", "name": "w", "uid": "w", "controller": True}
NAMED: Json = {"metadata": {"name": "w", "namespace": "default", "uid": "w"}}
RUNNING: Json = {
    "metadata": NAMED["metadata"] | {"annotations": {"pod-group-name": "w"}, "ownerReferences": [OWNER]},
    "spec": {"nodeName": "a"},
    "status": {"startTime": time_of(START)},
}


def noted(text: str, key: str = RUN_TIME_ANNOTATION) -> Json:
    return {"metadata": {"annotations": {key: text}}}


def limited(hours: float, **more: object) -> Json:
    return {"spec": {"activeDeadlineSeconds": int(hours * HOUR), **more}}


def running(said: Json) -> tuple[Cluster, Pod]:
    cluster, pod = Cluster(), read_as(Pod, merged(RUNNING, said.get("pod", {})))
    cluster.apply(pod)
    cluster.apply(read_as(PodGroup, merged(NAMED, said.get("group", {}))))
    cluster.apply(read_as(BatchJob, merged(NAMED, said.get("job", {}))))
    return cluster, pod


WAITED = {"status": {"startTime": time_of(START - HOUR)}}
ENDS = {
    "nothing is known": ({}, None),
    "the pod's limit": ({"pod": limited(2)}, (2, True)),
    "a Job's limit runs while it waits": ({"job": limited(4) | WAITED}, (3, True)),
    "a Job without a status has the whole limit": ({"job": limited(4)}, (4, True)),
    "a suspended Job has no limit": ({"job": limited(4, suspend=True) | WAITED}, None),
    "the earlier limit": ({"pod": limited(9), "job": limited(4) | WAITED}, (3, True)),
    "an estimate below the limit": ({"pod": limited(9) | noted("2h")}, (2, False)),
    "an estimate above the limit": ({"pod": limited(2) | noted("9h")}, (2, True)),
    "a limit replaces an outlived estimate": ({"pod": limited(9) | noted("30m")}, (9, True)),
    "an outlived estimate alone is past": ({"pod": noted("30m")}, (0.5, False)),
    "the pod before its group": ({"pod": noted("5h"), "group": noted("2h")}, (5, False)),
    "the group before the owner": ({"group": noted("5h"), "job": noted("2h")}, (5, False)),
    "a malformed estimate gives way": ({"pod": noted("soon"), "job": noted("1d2h")}, (26, False)),
    "KAI's key": ({"group": noted("2h", KAI_RUN_TIME_ANNOTATION)}, (2, False)),
    "the end of the grace period": ({"pod": {"metadata": {"deletionTimestamp": time_of(NOW + HOUR)}}}, (2, True)),
    "a pod that is being bound starts now": ({"pod": limited(2) | {"status": {"startTime": None}}}, (3, True)),
}


@pytest.mark.parametrize(("said", "expected"), ENDS.values(), ids=ENDS)
def test_the_end_of_a_pod(said: Json, expected: tuple[float, bool] | None) -> None:
    cluster, pod = running(said)

    end = end_of(cluster.jobs, pod, NOW)

    assert (end and ((end.time - START) / HOUR, end.is_limit)) == expected


@pytest.mark.parametrize(("minutes", "since"), [(-5, 0), (20, 20), (90, 60)])
def test_a_checkpoint_counts_between_the_start_and_now(minutes: int, since: int) -> None:
    cluster, pod = running({"job": noted(time_of(START + 60 * minutes), CHECKPOINT_ANNOTATION)})

    assert work_since(cluster.jobs, pod, NOW) == START + 60 * since


@pytest.mark.parametrize("kind", [PodGroup, BatchJob])
def test_an_edit_of_a_running_job_counts_at_once_and_regroups_nobody(kind: type[PodGroup | BatchJob]) -> None:
    cluster, pod = running({})
    nodes, regrouped = [], []
    cluster.placements.node_watchers.append(nodes.append)
    cluster.jobs.watchers.append(regrouped.extend)

    wake = cluster.apply(read_as(kind, merged(NAMED, noted("2h"))))

    assert (outlives_estimate_at(cluster.jobs, pod), nodes, regrouped, bool(wake)) == (NOW + HOUR, ["a"], [], False)
    cluster.apply(read_as(kind, NAMED))
    assert outlives_estimate_at(cluster.jobs, pod) == math.inf


@pytest.mark.parametrize("text", ["", "3600", "0s", "-1h", "1d-2h", "2 hours", "1w", "1.5d", "9" * 400 + "h"])
def test_a_malformed_run_time_is_ignored_and_named(text: str) -> None:
    ((key, problem),) = time_problems({RUN_TIME_ANNOTATION: text})

    assert (key, time_terms({key: text}).estimate) == (RUN_TIME_ANNOTATION, 0)
    assert len(problem) < 120


def test_a_custom_workload_passes_its_times_on_through_its_group() -> None:
    template = {"spec": {"schedulerName": "dra-scheduler", "containers": [{"name": "pytorch", "image": "i"}]}}
    spec = {"pytorchReplicaSpecs": {"Worker": {"replicas": 2, "template": template}}, "runPolicy": limited(4)["spec"]}
    raw = {"apiVersion": "kubeflow.org/v1", "kind": "PyTorchJob", "spec": spec, **WAITED}
    raw |= merged({"metadata": {"name": "w"}}, noted("90m"))

    world = complete(RawManifests(manifests=(Manifest(file="-", raw=raw),)))

    jobs, pod = cluster_of_jobs(world).jobs, world.of(Pod)[0]
    assert end_of(jobs, pod, START) == (START + 1.5 * HOUR, False)
    late = replace(pod, status=replace(pod.status, start_time=time_of(START + 2 * HOUR)))
    assert end_of(jobs, late, START + 2 * HOUR) == (START + 3 * HOUR, True)
