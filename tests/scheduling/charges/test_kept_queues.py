"""A bound pod stays in its queue whatever happens to its owners."""

import pytest
from msgspec.structs import replace

from dra_builders.values import node
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.kept_queue import KEPT_QUEUE, with_kept_queue
from dra_scheduling.wire import read

QUEUES = [Queue(ObjectMeta(name=name)) for name in ("a", "b", "default-queue")]


def made(kind, owner="", queue="", name="x", node_name="", **metadata):
    reference = {"apiVersion": "apps/v1", "kind": owner, "name": "x", "uid": f"{owner}-x", "controller": True}
    metadata |= {"name": name, "namespace": "default", "uid": f"{kind}-{name}"}
    metadata |= {
        "ownerReferences": [reference] * bool(owner),
        "labels": {"kai.scheduler/queue": queue} if queue else {},
    }
    spec = {"schedulerName": "dra-scheduler", "nodeName": node_name, "containers": [{"name": "c"}]}
    return read({"apiVersion": "v1" if kind == "Pod" else "apps/v1", "kind": kind, "metadata": metadata, "spec": spec})


DEPLOYMENT, REPLICA_SET = made("Deployment", queue="a"), made("ReplicaSet", "Deployment")
BOUND = made("Pod", "ReplicaSet", node_name="n")
EDITS = {
    "relabelled": ObjectChanged(made("Deployment", queue="b")),
    "label removed": ObjectChanged(made("Deployment")),
    "deleted": ObjectRemoved(DEPLOYMENT),
    "ReplicaSet orphaned": ObjectChanged(made("ReplicaSet")),
    "pod orphaned": ObjectChanged(made("Pod", node_name="n")),
}


def started(*values):
    scheduler = Scheduler()
    for value in (node("n"), *QUEUES, *values):
        scheduler.observe(ObjectChanged(value), 0)
    scheduler.observe(LeadershipChanged(is_leading=True), 0)
    return scheduler


def queues(scheduler):
    cluster = scheduler.cluster
    return [cluster.jobs.job_of(pod).queue for _, pod in sorted(cluster.placements.pods.items())]


@pytest.mark.parametrize("edit", EDITS.values(), ids=EDITS)
def test_a_pod_that_another_scheduler_bound_keeps_its_queue(edit):
    scheduler = started(BOUND, REPLICA_SET, DEPLOYMENT)

    scheduler.observe(edit, 1)

    assert queues(scheduler) == ["a"]
    assert queues(Scheduler(objects=[*QUEUES, BOUND], state=scheduler.state)) == ["a"]
    scheduler.observe(ObjectRemoved(BOUND), 2)
    assert not scheduler.state.kept_queues


def test_a_decision_names_the_queue_that_the_pod_keeps_after_a_restart():
    (decision,) = started(DEPLOYMENT, REPLICA_SET, made("Pod", "ReplicaSet")).decide(1).assignments
    orphan = with_kept_queue(made("Pod", node_name="n"), decision.queue)

    assert queues(started(orphan)) == ["a"]


@pytest.mark.parametrize("is_annotated", [False, True])
def test_new_pods_of_a_relabelled_owner_go_to_the_new_queue(is_annotated):
    old = replace(BOUND, metadata=replace(BOUND.metadata, annotations={KEPT_QUEUE: "a"} if is_annotated else {}))
    scheduler = started(DEPLOYMENT, REPLICA_SET, old, made("Pod", "ReplicaSet", name="y"))

    scheduler.observe(EDITS["relabelled"], 1)

    assert queues(scheduler) == ["a", "b"]


def test_a_rolling_update_to_another_queue_does_not_inherit_the_old_one():
    old = with_kept_queue(made("Pod", "ReplicaSet", "a", node_name="n"), "a")
    scheduler = started(made("Deployment"), REPLICA_SET, old, made("Pod", "ReplicaSet", "b", name="y"))

    assert [one.queue for one in scheduler.decide(1).assignments] == ["b"]


def test_a_pending_pod_cannot_choose_its_queue_by_the_annotation():
    pod = made("Pod", "ReplicaSet", annotations={KEPT_QUEUE: "b"})

    assert [one.queue for one in started(DEPLOYMENT, REPLICA_SET, pod).decide(1).assignments] == ["a"]


def test_the_job_of_a_lone_pod_is_derived_once_and_follows_its_owner():
    pending = made("Pod", "Widget")
    scheduler = started(pending)
    job_of = scheduler.cluster.jobs.job_of
    assert job_of(pending) is job_of(pending)

    of_deployment = made("Pod", "ReplicaSet")
    for value in (of_deployment, REPLICA_SET, made("Deployment")):
        scheduler.observe(ObjectChanged(value), 1)
    assert job_of(of_deployment).queue == "default-queue"
    scheduler.observe(EDITS["relabelled"], 2)
    assert scheduler.cluster.jobs.queue_to_keep(of_deployment) == "b"
