"""A workload goes through its life, and its job follows."""

import random
from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import merged
from dra_cases.case_files import load_yaml
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cluster import Cluster
from dra_scheduling.grouping.pod_grouper import PodGrouper, WorkloadKey
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.owners.owner_kinds import owner_kind
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.workload_descriptions import DESCRIPTION_ANNOTATION
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.wire import read

CASES = load_yaml(Path(__file__).with_name("workload_lifecycle.yaml").read_text())
PHASES = {"pending": "Pending", "running": "Running", "done": "Succeeded"}


def labels_and_job(kind, name):
    """Returns the labels that the controller gives to a pod or a Job, and the Job of a pod."""
    part, replica, index, *_ = *name.split("-"), "0", "0"
    if kind == "JobSet":
        labels = {"jobset.sigs.k8s.io/replicatedjob-name": part, "jobset.sigs.k8s.io/job-index": replica}
        return labels | {"batch.kubernetes.io/job-completion-index": index}, f"{part}-{replica}"
    if kind == "RayCluster" and name in {"head", "redis-cleanup"}:
        return {"ray.io/group": "headgroup", "ray.io/node-type": name}, ""
    if kind == "RayCluster":
        labels = {"ray.io/group": part, "ray.io/worker-group-replica-name": f"{part}-{replica}"}
        return labels | {"ray.io/worker-group-replica-index": replica}, ""
    if kind == "LeaderWorkerSet":
        return {"leaderworkerset.sigs.k8s.io/worker-index": replica}, ""
    return {"training.kubeflow.org/job-role": part}, part if part == "launcher" else ""


class Life:
    """The scheduler and the role podgroups around one workload. Pods are bound as soon as they have a BindRequest."""

    def __init__(self, case):
        version, self.kind = case["of"].split()
        self.owner = {"apiVersion": version, "kind": self.kind, "name": "w", "uid": "w", "controller": True}
        metadata = {"name": "w", "namespace": "default", "uid": "w", "annotations": case.get("notes", {})}
        self.raw = {"apiVersion": version, "kind": self.kind, "metadata": metadata, "spec": case["spec"]}
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n", "labels": {"rack": "r", "zone": "z"}}}
        node["status"] = {"allocatable": {"cpu": case.get("cpu", 100), "pods": 100}}
        self.world = VictimWorld([read(one) for one in (node, case.get("also")) if one])
        self.grouper, self.made, self.edits = PodGrouper(frozenset({"dra-scheduler"})), 0, 0
        self.edit({})

    def edit(self, patch):
        self.edits += 1
        self.raw = merged(merged(self.raw, patch), {"metadata": {"generation": self.edits}})
        if self.kind == "Job":
            self.put(read(self.raw))
        else:
            kind = owner_kind(OwnerReference(self.raw["apiVersion"], self.kind))
            self.grouper.set_workload(WorkloadKey(kind, ObjectKey("default", "w")), self.raw)

    def put(self, value):
        self.grouper.apply(value)
        self.world.put(value)

    def remove(self, kind, name):
        if self.world.find(kind, name):
            self.grouper.remove(self.world.find(kind, name))
            self.world.drop(kind, name)

    def play(self, step):
        if "edit" in step:
            self.edit(step["edit"])
        for name, said in step.get("jobs", {}).items():
            if said == "gone":
                self.remove(BatchJob, name)
            else:
                metadata = self._metadata(name, step) | {"uid": name, "ownerReferences": [self.owner]}
                self.put(read({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, **said}))
        for state, names in step.get("pods", {}).items():
            for name in names.split():
                self.remove(Pod, name)
                if state != "gone":
                    self.put(self._pod(name, state, step))
        if not step.get("unseen"):
            self._write_groups()

    def bind(self):
        self.world.run(12)
        placed = self.world.placed
        for name, node in placed.items():
            pod = self.world.find(Pod, name)
            self.put(replace(pod, spec=replace(pod.spec, node_name=node)))
            self.world.drop(BindRequest, name)
        self.world.run(2)
        return " ".join(sorted(placed))

    def _write_groups(self):
        for key in {*self.grouper.groups, *self.grouper.stored_groups}:
            group = self.grouper.group(key)
            if group is None:
                stored, text = self.world.find(PodGroup, key.name), self.grouper.description_without_pods(key)
                group = replace(stored, metadata=replace(stored.metadata, annotations={DESCRIPTION_ANNOTATION: text}))
            self.grouper.set_stored(JobKey(*group.key), group)
            self.world.put(group)

    def _metadata(self, name, step):
        labels = labels_and_job(self.kind, name)[0] | step.get("labels", {})
        return {"name": name, "namespace": "default", "labels": labels, "annotations": step.get("notes", {})}

    def _pod(self, name, state, step):
        self.made += 1
        job = labels_and_job(self.kind, name)[1]
        owner = self.owner | {"apiVersion": "batch/v1", "kind": "Job", "name": job, "uid": job} if job else self.owner
        metadata = self._metadata(name, step) | {"uid": f"pod-{self.made}", "ownerReferences": [owner]}
        spec = {"schedulerName": "dra-scheduler", "nodeName": "" if state == "pending" else "n"}
        spec["containers"] = [{"name": "c", "resources": {"requests": {"cpu": 1}}}]
        status = {"phase": PHASES[state]}
        return read({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": status})


def shape(group):
    inside = " ".join(f"{one.name}:{shape(one)}" if one.children else shape(one) for one in group.children)
    level = group.constraint.required_topology_level
    return f"{group.minimum}{f'({inside})' if inside else ''}{f'@{level}' if level else ''}"


def stage_in(jobs):
    job = next((one for one in jobs if jobs.members(one)), None)
    if job is None:
        return {}
    later = {one.leaf: one.count for one in jobs.later_members(job)}
    return {"tree": shape(job.root), "whole": shape(jobs.whole(job).root), "later": later}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_job_follows_its_workload_and_not_the_order_of_events(case):
    life = Life(case)
    for number, step in enumerate(case["steps"]):
        life.play(step)
        found = stage_in(life.world.scheduler.cluster.jobs)
        objects = life.world.objects
        for seed in range(4):
            fresh = Cluster()
            for value in random.Random(seed).sample(objects, len(objects)):
                fresh.apply(value)
            assert stage_in(fresh.jobs) == found, f"step {number}"
        found["binds"] = life.bind()
        expected = {word: step[word] for word in found if word in step}
        assert {word: found[word] for word in expected} == expected, f"step {number}"
    assert not life.world.victims


def only_pod(life, step):
    life.play(step)
    (pod,) = (one for one in life.world.objects if isinstance(one, Pod))
    return pod


DISRUPTIONS = {"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}
FRAGILE = {"backoffLimit": 0}


def failing_on(operator, *values):
    return {"action": "FailJob", "onExitCodes": {"operator": operator, "values": values}}


@pytest.mark.parametrize(
    ("spec", "status", "comes_back", "is_replaced", "seconds"),
    [
        ({}, {}, True, True, 10),
        (FRAGILE, {}, False, False, 10),
        ({}, {"failed": 3}, True, True, 80),
        ({}, {"failed": 5, "uncountedTerminatedPods": {"failed": ["u"]}}, False, False, 600),
        ({"parallelism": 7}, {}, False, True, 10),
        ({"parallelism": 7, "completions": 9}, {"succeeded": 3}, True, True, 10),
        ({"parallelism": 2}, {"succeeded": 1}, False, False, 0),
        ({"parallelism": 99, "backoffLimitPerIndex": 1}, {"failed": 50}, True, True, 10),
        ({"backoffLimitPerIndex": 0}, {}, False, False, 10),
        (FRAGILE | {"podFailurePolicy": {"rules": [failing_on("In", 42), DISRUPTIONS]}}, {}, True, True, 600),
        (FRAGILE | {"podFailurePolicy": {"rules": [failing_on("NotIn", 0), DISRUPTIONS]}}, {}, False, False, 600),
        ({"podFailurePolicy": {"rules": [DISRUPTIONS | {"action": "FailJob"}]}}, {}, False, False, 10),
        ({"suspend": True}, {}, False, False, 0),
        ({}, {"conditions": [{"type": "FailureTarget", "status": "True"}]}, False, False, 0),
    ],
)
def test_a_pod_comes_back_if_its_job_survives(spec, status, comes_back, is_replaced, seconds):
    life = Life({"of": "batch/v1 Job", "spec": spec})
    pod, jobs = (
        only_pod(life, {"edit": {"status": status}, "pods": {"running": "p"}}),
        life.world.scheduler.cluster.jobs,
    )

    assert (jobs.comes_back(pod), jobs.is_replaced(pod)) == (comes_back, is_replaced)
    assert jobs.replacement_seconds(pod) == seconds


@pytest.mark.parametrize(
    ("policy", "used", "comes_back"),
    [
        ({}, 0, False),
        ({"maxRestarts": 2}, 1, True),
        ({"maxRestarts": 2}, 2, False),
        ({"rules": [{"action": "RestartJobSetAndIgnoreMaxRestarts"}]}, 2, True),
        ({"maxRestarts": 2, "rules": [{"action": "FailJobSet", "targetReplicatedJobs": ["a"]}]}, 0, False),
        ({"maxRestarts": 2, "rules": [{"action": "FailJobSet", "targetReplicatedJobs": ["b"]}]}, 0, True),
        ({"maxRestarts": 2, "rules": [{"action": "FailJobSet", "onJobFailureReasons": ["DeadlineExceeded"]}]}, 0, True),
    ],
)
def test_a_restart_of_its_job_set_brings_a_pod_back(policy, used, comes_back):
    life = Life(
        {"of": "jobset.x-k8s.io/v1alpha2 JobSet", "spec": {"failurePolicy": policy, "replicatedJobs": [{"name": "a"}]}}
    )
    step = {"edit": {"status": {"restartsCountTowardsMax": used}}, "jobs": {"a-0": {"spec": FRAGILE}}}

    pod = only_pod(life, step | {"pods": {"running": "a-0-0"}})

    assert life.world.scheduler.cluster.jobs.comes_back(pod) == comes_back


@pytest.mark.parametrize(
    ("owner", "spec", "name", "comes_back", "is_replaced"),
    [
        ("apps/v1 ReplicaSet", {}, "p", True, True),
        ("apps/v1 DaemonSet", {}, "p", False, True),
        ("argoproj.io/v1alpha1 Workflow", {}, "p", False, False),
        ("example.com/v1 ReplicaSet", {}, "p", False, False),
        ("ray.io/v1 RayCluster", {}, "head", False, True),
        ("ray.io/v1 RayCluster", {}, "g-0-0", True, True),
        ("ray.io/v1 RayCluster", {"suspend": True}, "g-0-0", False, False),
        ("leaderworkerset.x-k8s.io/v1 LeaderWorkerSet", {"replicas": 0}, "leader-0", False, False),
        ("kubeflow.org/v1 PaddleJob", {"paddleReplicaSpecs": {"Worker": {}}}, "worker-0", False, True),
        (
            "kubeflow.org/v1 JAXJob",
            {"jaxReplicaSpecs": {"Worker": {"restartPolicy": "OnFailure"}}},
            "worker",
            True,
            True,
        ),
    ],
)
def test_only_known_controllers_bring_a_pod_back(owner, spec, name, comes_back, is_replaced):
    life = Life({"of": owner, "spec": spec})
    pod, jobs = only_pod(life, {"pods": {"running": name}}), life.world.scheduler.cluster.jobs

    assert (jobs.comes_back(pod), jobs.is_replaced(pod)) == (comes_back, is_replaced)


def test_a_pod_whose_job_is_gone_is_replaced_until_its_job_set_is_suspended():
    spec = {"failurePolicy": {"maxRestarts": 1}, "replicatedJobs": [{"name": "a"}]}
    life = Life({"of": "jobset.x-k8s.io/v1alpha2 JobSet", "spec": spec})
    labels = {"jobset.sigs.k8s.io/jobset-name": "w", "jobset.sigs.k8s.io/jobset-uid": "w"}
    pod = only_pod(life, {"jobs": {"a-0": {"spec": FRAGILE}}, "pods": {"running": "a-0-0"}, "labels": labels})
    jobs, touched = life.world.scheduler.cluster.jobs, []
    life.play({"jobs": {"a-0": "gone"}, "pods": {"gone": "a-0-0"}})
    assert jobs.is_replaced(pod)
    jobs.group_watchers.append(touched.append)

    life.play({"edit": {"spec": {"suspend": True}}})

    assert (jobs.is_replaced(pod), set(touched)) == (False, {JobKey("default", "pg-w-w")})


def test_the_cleanup_pod_of_a_ray_cluster_is_alone_in_the_queue_of_the_cluster():
    life = Life({"of": "ray.io/v1 RayCluster", "spec": {}})
    life.play({"edit": {"metadata": {"labels": {"kai.scheduler/queue": "q"}}}, "pods": {"running": "head"}})

    job = life.world.scheduler.cluster.jobs.job_of(
        only_pod(life, {"pods": {"gone": "head", "pending": "redis-cleanup"}})
    )

    assert (job.key.kind, job.queue) == ("Pod", "q")


def test_a_running_pod_stays_a_member_when_its_job_is_deleted():
    life = Life({"of": "jobset.x-k8s.io/v1alpha2 JobSet", "spec": {"replicatedJobs": [{"name": "a"}]}})
    labels = {"jobset.sigs.k8s.io/jobset-name": "w", "jobset.sigs.k8s.io/jobset-uid": "w"}
    pod = only_pod(life, {"jobs": {"a-0": {}}, "pods": {"running": "a-0-0"}, "labels": labels})

    life.play({"jobs": {"a-0": "gone"}})

    assert life.world.scheduler.cluster.jobs.job_of(pod).key.name == "pg-w-w"


def test_a_group_without_a_description_has_the_minimum_of_its_spec_and_a_bad_one_is_named():
    life = Life(CASES["initializers finish, and their pods go"])
    life.play({"jobs": {"data-0": {}}, "pods": {"pending": "data-0-0"}})
    group, jobs = life.world.find(PodGroup, "pg-w-w"), life.world.scheduler.cluster.jobs

    life.world.put(replace(group, metadata=replace(group.metadata, annotations={})))
    assert stage_in(jobs)["tree"] == "2(data:1(1) model:1(1) node:1(2))"

    life.world.put(
        replace(group, metadata=replace(group.metadata, annotations={DESCRIPTION_ANNOTATION: '{"needs": 0}'}))
    )
    assert "cannot be read: $.needs" in next(iter(jobs)).fault.message


def test_only_the_first_pod_of_a_part_concerns_the_other_members():
    life = Life({"of": "jobset.x-k8s.io/v1alpha2 JobSet", "spec": {"replicatedJobs": [{"name": "a", "replicas": 50}]}})
    life.play({"jobs": {f"a-{index}": {} for index in range(50)}, "pods": {"running": "a-0-0"}})
    told = []
    life.world.scheduler.cluster.jobs.watchers.append(told.extend)

    for index in range(1, 50):
        life.play({"pods": {"running": f"a-{index}-0"}, "unseen": True})
    for index in range(49):
        done = {f"a-{index}": {"status": {"succeeded": 1}}}
        life.play({"jobs": done, "pods": {"gone": f"a-{index}-0"}, "unseen": True})

    assert told == []


def test_an_expected_replica_of_several_hosts_concerns_no_other_member():
    group = {"groupName": "g", "replicas": 20, "numOfHosts": 2}
    life, told = Life({"of": "ray.io/v1 RayCluster", "spec": {"workerGroupSpecs": [group]}}), []
    life.play({"pods": {"pending": "head g-0-0"}})
    life.world.scheduler.cluster.jobs.watchers.append(told.extend)

    life.play({"pods": {"pending": " ".join(f"g-{index}-1" for index in range(20))}})

    assert told == []
