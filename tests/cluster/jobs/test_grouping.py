"""Gangs from Jobs, JobSets and Kubernetes' PodGroups, with the real Job controller and garbage collector."""

import json
import time
from collections.abc import Iterator
from uuid import uuid4

import pytest

from dra_builders import manifests
from dra_builders.gpu_worlds import queue
from dra_builders.groups import member_of, pod_group
from dra_cluster.apart import composite_api, group_api
from dra_cluster.cluster import Cluster
from dra_cluster.faults import Match
from dra_cluster.job_sets import JOB_SET_API, controller_of, create_jobs, definition
from dra_cluster.kai_schemas import kai_schema
from dra_cluster.mirror import CLAIMS, EVENTS, PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.world import OF_CLUSTER, World
from dra_controlplane.client import ApiError, Json, path_of
from dra_controlplane.installation import DEFINITIONS
from dra_controlplane.waiting import wait_until
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.crds.queues import DEVICE_QUOTAS_ANNOTATION

pytestmark = pytest.mark.long

GROUPS = "scheduling.run.ai/v2alpha2/podgroups"
MINIMUM = "kai.scheduler/batch-min-member"
PATIENCE = 90.0


@pytest.fixture(autouse=True)
def operator(apart: Cluster) -> RunningOperator:
    running = apart.operators.of_file("gangs", roles="scheduler,binder", account="dra-scheduler")
    running.run()
    return running


@pytest.fixture
def grouper(apart: Cluster) -> RunningOperator:
    return apart.operators.of_file("grouper", roles="podgroups", account="dra-podgroups")


def job_spec(pods: int, *claims: Json) -> Json:
    template = {"spec": manifests.pod("p", *claims)["spec"] | {"restartPolicy": "Never"}}
    return {"parallelism": pods, "completions": pods, "template": template}


def job(site: World, name: str, spec: Json, annotations: Json) -> Json:
    metadata = {"name": name, "annotations": annotations}
    return site.create({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec})


def groups(site: World, resource: str = GROUPS) -> tuple[Json, ...]:
    return site.api.items(resource, namespace=site.namespace)


def condition(site: World, reason: str, resource: str = GROUPS) -> Json:
    def found() -> Json:
        conditions = (one for group in groups(site, resource) for one in group.get("status", {}).get("conditions", ()))
        return next((one for one in conditions if one["reason"] == reason), {})

    return site.mirror.until(found, f"a group with the reason {reason}")


def event(site: World, kind: str, reason: str) -> str:
    def found() -> str:
        events = (one for one in site.mirror.items(EVENTS, site.namespace) if one["involvedObject"]["kind"] == kind)
        return next((one["message"] for one in events if one["reason"] == reason), "")

    return site.mirror.until(found, f"the event {reason} of a {kind}")


def wait_bound(site: World, count: int) -> None:
    site.mirror.until(lambda: len(site.bound_pods()) == count, f"{count} bound pods")


def create_custom(site: World, api_version: str, kind: str, **body: Json) -> Json:
    """Installs the kind, and creates an object of it."""
    site.api.apply(definition(api_version, kind))
    path = path_of(f"{api_version}/{kind.lower()}s", namespace=site.namespace)

    def created() -> Json:
        try:
            return site.api.request("POST", path, {"apiVersion": api_version, "kind": kind, **body})
        except ApiError:
            return {}

    return site.mirror.until(created, f"{kind} to be served")


@pytest.mark.controlplane
def test_without_the_role_only_gangs_wait(site: World, grouper: RunningOperator) -> None:
    grouper.kill()
    site.node("n")
    gang = job(site, "gang", job_spec(2), {MINIMUM: "2"})
    job(site, "plain", job_spec(3), {})

    wait_bound(site, 3)
    names = [pod["metadata"]["name"] for pod in site.mirror.items(PODS, site.namespace)]
    site.pending(min(names), "role podgroups", "Job gang")
    grouper.run()
    wait_bound(site, 5)

    site.told("gang", "EvictionsCountAsFailures", "podFailurePolicy")
    assert site.events("plain", "EvictionsCountAsFailures") == ()
    assert [one["metadata"]["name"] for one in groups(site)] == [f"pg-gang-{gang['metadata']['uid']}"]
    assert not any(pod["metadata"].get("annotations") for pod in site.mirror.items(PODS, site.namespace))


@pytest.mark.controlplane
def test_a_job_starts_whole_and_is_evicted_when_stale(
    site: World, grouper: RunningOperator, operator: RunningOperator
) -> None:
    grouper.run()
    waiting = 'dra_scheduler_waiting_gangs{reason="GangDoesNotFit"}'
    site.gpu_node("a", 2)
    spec = job_spec(3, manifests.from_template("gpu", site.gpu_template(site.gpu_class())))
    job(site, "train", spec, {MINIMUM: "3", "kai.scheduler/staleness-grace-period": "2s"})
    condition(site, "GangDoesNotFit")
    assert (site.bound_pods(), operator.metric(waiting)) == ([], 1)
    assert event(site, "PodGroup", "GangDoesNotFit")

    second = site.gpu_node("b", 1)
    condition(site, "Scheduled")
    wait_bound(site, 3)
    assert operator.metric(waiting) == 0
    assert "schedulingConditions" not in groups(site)[0]["status"]

    lost, *others = sorted(site.bound_pods(), key=site.node_of, reverse=True)
    site.remove("v1/nodes", second)
    site.remove(PODS, lost)
    assert "2 of 3 pods" in event(site, "PodGroup", "StaleGangEvicted")
    site.mirror.until(lambda: all("deletionTimestamp" in site.find_pod(one)["metadata"] for one in others), "evictions")


@pytest.mark.controlplane
def test_a_group_follows_the_annotation_of_its_job(site: World, grouper: RunningOperator) -> None:
    grouper.run()
    site.node("n")
    job(site, "train", job_spec(2), {MINIMUM: "many"})
    path = path_of("batch/v1/jobs", "train", namespace=site.namespace)
    assert 'not "many"' in event(site, "Job", "PodGrouperWarning")

    site.api.patch(path, {"metadata": {"annotations": {MINIMUM: "5"}}})
    assert condition(site, "GangIncomplete")["message"] == "only 2 of 5 pods exist"
    site.api.patch(path, {"metadata": {"annotations": {MINIMUM: "2"}}})
    wait_bound(site, 2)

    site.api.request("DELETE", path, {"propagationPolicy": "Background"})
    wait_until(lambda: not groups(site), "the group to be collected", seconds=PATIENCE)


@pytest.mark.controlplane
def test_job_sets_are_watched_while_their_crd_exists(site: World, grouper: RunningOperator) -> None:
    grouper.run()
    process, start = grouper.pid, grouper.log_size()
    site.node("n")
    metadata = {"name": "llm", "labels": {"kai.scheduler/queue": "research"}}
    train_job = create_custom(site, "trainer.kubeflow.org/v1alpha1", "TrainJob", metadata=metadata)
    parts = [{"name": name, "replicas": n, "template": {"spec": job_spec(n)}} for name, n in (("a", 1), ("b", 2))]
    owned = {"name": "llm", "ownerReferences": [controller_of(train_job)]}
    job_set = create_custom(site, JOB_SET_API, "JobSet", metadata=owned, spec={"replicatedJobs": parts})

    create_jobs(site, job_set, "b")
    condition(site, "GangIncomplete")
    assert (site.bound_pods(), groups(site)[0]["spec"]["queue"]) == ([], "research")
    create_jobs(site, job_set, "a")
    wait_bound(site, 5)

    site.api.delete(DEFINITIONS, "jobsets.jobset.x-k8s.io")
    wait_until(lambda: "stopped watching" in grouper.log_tail(start, 10**6), "the watch to stop", seconds=PATIENCE)
    assert (grouper.pid, grouper.ask("/readyz")[0]) == (process, 200)


@pytest.mark.controlplane
def test_a_pod_follows_the_label_of_its_workflow(
    site: World, grouper: RunningOperator, operator: RunningOperator
) -> None:
    grouper.run()
    site.node("n")
    operator.wait_seen(site.create(queue(site.named("team"), {})))
    metadata = {"name": "w", "labels": {"kai.scheduler/queue": "typo"}}
    workflow = create_custom(site, "argoproj.io/v1alpha1", "Workflow", metadata=metadata)
    own = {"name": "step", "labels": {"project": "absent"}, "ownerReferences": [controller_of(workflow)]}
    site.create(manifests.pod("step") | {"metadata": own})
    site.pending("step", "typo")

    path = path_of("argoproj.io/v1alpha1/workflows", "w", namespace=site.namespace)
    site.api.patch(path, {"metadata": {"labels": {"kai.scheduler/queue": None, "project": site.named("team")}}})

    site.bound("step")


@pytest.fixture
def kai_crds(apart: Cluster) -> Iterator[None]:
    with kai_schema(apart.api, "Queue"), kai_schema(apart.api, "PodGroup"):
        yield


@pytest.mark.usefixtures("kai_crds")
@pytest.mark.controlplane
def test_with_kais_crds_device_quotas_hold_and_pruned_fields_are_not_written_again(
    apart: Cluster, site: World, grouper: RunningOperator, operator: RunningOperator
) -> None:
    grouper.run()
    team, queues, gpu = site.named("team"), OF_CLUSTER["Queue"], site.gpu_class()

    def limited(limit: int) -> Json:
        quotas = json.dumps([{"name": "card", "deviceClasses": [gpu], "limit": limit}])
        return {"metadata": {"name": team, "annotations": {DEVICE_QUOTAS_ANNOTATION: quotas}}}

    def status(name: str) -> Json:
        return dict(site.api.get(queues, name).get("status", {}))

    def writes_after_a_sample() -> int:
        name = site.create(queue("", {}) | {"metadata": {"name": site.named(uuid4().hex)}})["metadata"]["name"]
        wait_until(lambda: status(name), "the status of a new queue")
        return len(apart.proxy.writes(Match(path=f"/queues/{team}|/{site.namespace}/podgroups")))

    operator.wait_seen(site.create(queue(team, {}) | limited(1)))
    site.gpu_node("n", 2)
    spec = job_spec(2, manifests.from_template("gpu", site.gpu_template(gpu)))
    spec["template"]["metadata"] = {"labels": {"kai.scheduler/queue": team}}
    job(site, "train", spec, {MINIMUM: "2", "kai.scheduler/staleness-grace-period": "1h"})
    assert "drops stalenessGracePeriod" in event(site, "Job", "PodGrouperWarning")
    condition(site, "OverLimit")
    (reason,) = groups(site)[0]["status"]["schedulingConditions"][0]["reasons"]
    assert reason["details"]["queueDetails"]["queueResourceLimits"]["card"] == "1"

    site.api.patch(path_of(queues, team), limited(2))

    wait_bound(site, 2)
    condition(site, "Scheduled")
    wait_until(lambda: status(team).get("allocated", {}).get("card") == "2", "the queue's figures")
    assert "fairShare" not in status(team)
    wait_until(lambda: writes_after_a_sample() == writes_after_a_sample(), "the writes to end")


def test_pods_are_not_marked_for_autoscalers_if_their_group_says_so(site: World) -> None:
    site.node("n")
    for name, is_marked in (("quiet", False), ("marked", True)):
        site.create(pod_group(name, {}) | {"metadata": {"name": name}, "spec": {"markUnschedulable": is_marked}})
        pod = manifests.pod(name, nodeSelector={"no": "such"})
        site.create(pod | {"metadata": {"name": name, **member_of(name)}})

        site.pending(name, "0/1 nodes fit")

        assert (site.find_pod(name)["status"]["conditions"][0]["reason"] == "Unschedulable") is is_marked


def kubernetes_group(site: World, *claims: Json, **spec: object) -> None:
    """Creates the pods a and b, and then their gang."""
    for name in "ab":
        site.pod(name, *claims, schedulingGroup={"podGroupName": "g"})
    spec |= {"schedulingPolicy": {"gang": {"minCount": 2}}, "resourceClaims": claims}
    site.create({"apiVersion": group_api(), "kind": "PodGroup", "metadata": {"name": "g"}, "spec": spec})


@pytest.mark.controlplane
def test_a_waiting_group_has_its_place_in_its_status_until_it_starts(site: World) -> None:
    site.gpu_node("n", 1)
    gpu = manifests.from_template("gpu", site.gpu_template(site.gpu_class()))
    site.create(manifests.pod("first", gpu, activeDeadlineSeconds=7200))
    wait_bound(site, 1)
    site.create(pod_group("g", {}) | {"metadata": {"name": "g"}, "spec": {"minMember": 1}})
    site.create(manifests.pod("second", gpu) | {"metadata": {"name": "second", **member_of("g")}})

    condition(site, "NoRoomReserved")
    status = groups(site)[0]["status"]
    line, told = status["line"], status["conditions"][-1]
    assert told["message"] == f"position {line['position']} in line; expected to start by {line['expectedStart']}"
    assert (
        7200
        <= seconds_of(line["expectedStart"]) - seconds_of(site.find_pod("first")["metadata"]["creationTimestamp"])
        < 9000
    )

    site.gpu_node("more", 1)
    condition(site, "Scheduled")
    status = groups(site)[0]["status"]
    assert ("line" in status, [one["type"] for one in status["conditions"]]) == (False, ["Scheduled"])


@pytest.mark.controlplane
@pytest.mark.since("1.36", "GenericWorkload")
def test_a_group_of_kubernetes_waits_for_one_domain(site: World) -> None:
    resource = f"{group_api()}/podgroups"
    for name in ("a1", "b1"):
        site.node(name, labels={"rack": name[0]}, resources={"pods": "1"})
    kubernetes_group(site, schedulingConstraints={"topology": [{"key": "rack"}]})
    condition(site, "Unschedulable", resource)
    assert site.bound_pods() == []

    site.node("b2", labels={"rack": "b"}, resources={"pods": "1"})

    assert {site.bound(name)[:2] for name in "ab"} == {"b1", "b2"}
    expected = "PodGroupScheduled" if "v1alpha2" in resource else "PodGroupInitiallyScheduled"
    assert condition(site, "Scheduled", resource)["type"] == expected


@pytest.mark.controlplane
@pytest.mark.since("1.36", "GenericWorkload")
def test_the_claim_of_a_group_is_reserved_for_the_group(site: World) -> None:
    site.gpu_node("small", 1, resources={"pods": "1"})
    large = site.gpu_node("large", 1)
    kubernetes_group(site, manifests.from_template("gpu", site.gpu_template(site.gpu_class())))

    wait_bound(site, 2)

    (claim,) = site.api.items(CLAIMS, namespace=site.namespace)
    assert set(map(site.node_of, "ab")) == {large}
    assert [(one["resource"], one["name"]) for one in claim["status"]["reservedFor"]] == [("podgroups", "g")]


@pytest.mark.controlplane
@pytest.mark.since("1.37", "CompositePodGroup")
def test_a_composite_group_starts_whole_and_each_child_has_its_own_claim(site: World) -> None:
    def create(kind: str, name: str, gang: Json, **spec: object) -> None:
        spec |= {"schedulingPolicy": {"gang": gang}, "workloadRef": {"workloadName": "w", "templateName": name}}
        site.create({"apiVersion": composite_api(), "kind": kind, "metadata": {"name": name}, "spec": spec})

    composites, leaves = f"{composite_api()}/compositepodgroups", f"{group_api()}/podgroups"
    site.gpu_node("n1", 1)
    claim = manifests.from_template("gpu", site.gpu_template(site.gpu_class()))
    create("CompositePodGroup", "top", {"minGroupCount": 2})
    for name in "ab":
        create("PodGroup", name, {"minCount": 1}, parentCompositePodGroupName="top", resourceClaims=[claim])
        site.pod(name, claim, schedulingGroup={"podGroupName": name})
    site.pending("a", "CompositePodGroup", "does not fit")
    condition(site, "Unschedulable", leaves)
    assert site.bound_pods() == []

    site.gpu_node("n2", 1)

    assert condition(site, "Scheduled", composites)["type"] == "CompositePodGroupInitiallyScheduled"
    assert condition(site, "Scheduled", leaves)["type"] == "PodGroupInitiallyScheduled"
    users = (user for one in site.api.items(CLAIMS, namespace=site.namespace) for user in one["status"]["reservedFor"])
    assert sorted((one["resource"], one["name"]) for one in users) == [("podgroups", "a"), ("podgroups", "b")]


@pytest.mark.controlplane
def test_the_status_of_a_group_of_5000_subgroups_is_written(site: World) -> None:
    site.node("n")
    parts = {f"segment-{number}": {"min": 1} for number in range(5_000)}
    site.create(pod_group("large", {"minGroups": 2, "subgroups": parts}) | {"metadata": {"name": "large"}})

    for name in ("segment-7", "segment-4999"):
        site.create(manifests.pod(name) | {"metadata": {"name": name, **member_of(f"large/{name}")}})

    wait_bound(site, 2)
    assert condition(site, "Scheduled")["status"] == "True"
    # The server compares these on every write of the status.
    assert json.dumps(groups(site)[0]["metadata"]["managedFields"]).count('"f:') < 100
    site.remove(GROUPS, "large")


@pytest.mark.controlplane
@pytest.mark.parametrize("notes", [{}, {MINIMUM: "2"}])
def test_a_waiting_job_starts_before_a_maintenance_once_it_has_a_run_time(
    site: World, grouper: RunningOperator, notes: Json
) -> None:
    grouper.run()
    closing = {"annotations": {"dra-scheduler.dev/maintenance-at": time_of(time.time() + 7_200)}}
    site.api.patch(path_of("v1/nodes", site.node("n")), {"metadata": closing})
    job(site, "tune", job_spec(2), notes)
    site.mirror.until(lambda: "before the maintenance" in event(site, "Pod", "FailedScheduling"), "the Event")

    declared = {"metadata": {"annotations": {"dra-scheduler.dev/expected-run-time": "90m"}}}
    site.api.patch(path_of("batch/v1/jobs", "tune", namespace=site.namespace), declared)

    wait_bound(site, 2)
