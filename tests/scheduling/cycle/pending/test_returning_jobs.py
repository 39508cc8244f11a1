"""A Job that has lost its pods keeps its place in line, and nothing else gets an older one."""

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_reports.status.jobs_within_quota import jobs_within_quota
from dra_reports.status.waiting_jobs import jobs_in_queue_order
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.wire import read

HOUR = 3_600
REFUSED = {"conditions": [{"type": "PodScheduled", "status": "False"}]}
pytestmark = pytest.mark.parametrize("restart", RESTARTS)


def created(ago):
    return {"creationTimestamp": time_of(NOW - ago)}


def reference(name, kind="Job", version="batch/v1"):
    return {"ownerReferences": [{"apiVersion": version, "kind": kind, "name": name, "uid": name, "controller": True}]}


def owner(name, ago, kind="Job", version="batch/v1", **more):
    meta = {"name": name, "namespace": "default", "uid": name, "generation": 1, **created(ago)}
    return read(merged({"apiVersion": version, "kind": kind, "metadata": meta, "spec": {}}, more))


def pod(ago, of=None, **said):
    return merged({"gpus": 2, "by": "plugin", "queue": "a", "metadata": created(ago) | (of or {})}, said)


def full_node(restart, quotas=None, **young):
    """Two pods of one GPU fill the node, and the pod `young` waits for both."""
    running = {"gpus": 1, "by": "plugin", "runs": "n", "queue": "a", "is": "non-preemptible"}
    pods = {"one": running, "two": running, "young": pod(HOUR, status=REFUSED, **young)}
    world = {"nodes": {"n": {"has": {"nvidia.com/gpu": 2}}}, "quotas": {"a": 2} if quotas is None else quotas}
    return RestartedWorld(world | {"pods": pods}, SchedulerSettings(), restart)


def next_to_start(world, *owners, **pods):
    world.put(*owners, *objects({"pods": pods}))
    world.step(2)
    world.ends("one", "two")
    world.step(2)
    return sorted(world.placed)


@pytest.mark.parametrize("queue", ["a", "default-queue"])
@pytest.mark.parametrize(("age", "first"), [(10 * HOUR, "back"), (HOUR / 2, "young")])
def test_a_job_whose_pod_was_replaced_goes_by_its_own_age(restart, queue, age, first):
    world = full_node(restart, {"a": 2, "default-queue": 2}, queue=queue)

    assert next_to_start(world, owner("old", age), back=pod(0, reference("old"), queue=queue)) == [first]


@pytest.mark.parametrize(("queue", "quotas"), [("a", {"a": 8}), ("a", {"a": 0}), ("b", {"a": 8, "b": 8})])
def test_it_does_not_wait_for_the_reservation_of_a_later_job(restart, queue, quotas):
    world = full_node(restart, quotas)
    world.step(2 * HOUR)
    assert world.cluster.reservations.terms
    back = pod(-2 * HOUR, reference("old"), queue=queue)

    assert next_to_start(world, owner("old", 10 * HOUR), back=back) == ["back"]


def test_within_quota_it_passes_a_later_job_that_reserves_other_hardware_too(restart):
    world = full_node(restart, {"a": 8}, spec={"nodeSelector": {"kubernetes.io/hostname": "n"}})
    world.step(3 * HOUR)
    world.ends("one")

    world.put(owner("old", 10 * HOUR), *objects({"pods": {"back": pod(-3 * HOUR, reference("old"), gpus=1)}}))
    world.step(2)

    assert list(world.placed) == ["back"]


def test_a_first_pod_that_was_never_refused_does_not_reserve_at_once(restart):
    world = full_node(restart)
    world.ends("young")

    world.put(owner("old", 10 * HOUR + 1), *objects({"pods": {"first": pod(10 * HOUR, reference("old"))}}))
    world.step(1)

    assert not world.cluster.reservations.terms


def test_a_job_that_no_controller_runs_lends_no_age(restart):
    parked = owner("old", 10 * HOUR, spec={"managedBy": "example.com/nobody"})

    assert next_to_start(full_node(restart), parked, back=pod(0, reference("old"))) == ["young"]


def test_a_later_job_does_not_pass_its_reservation_from_another_queue(restart):
    world = full_node(restart, {"a": 8, "b": 8}, queue="b", gpus=1)
    world.put(owner("old", 10 * HOUR), *objects({"pods": {"back": pod(0, reference("old"))}}))
    world.step(2)

    world.ends("one")
    world.step(2)

    assert (world.placed, world.victims) == ({}, [])


def test_positions_and_the_jobs_within_quota_have_the_same_order(restart):
    world = full_node(restart, {"a": 8})
    world.put(owner("old", 10 * HOUR), *objects({"pods": {"back": pod(0, reference("old"))}}))
    world.step()

    assert [one.pods[0].key.name for one in jobs_in_queue_order(world.cluster).values()] == ["back", "young"]
    assert [one.pods[0].key.name for one in jobs_within_quota(world.cluster)["a"]] == ["back", "young"]


OLD = 10 * HOUR
NEW_WORK = {
    "a sweep": [owner("old", OLD, spec={"completions": 100})],
    "a Job that was resumed or enlarged": [owner("old", OLD, metadata={"generation": 2})],
    "a Job that has finished": [owner("old", OLD, spec={"completions": 1}, status={"succeeded": 1})],
    "a namesake": [owner("old", OLD, metadata={"uid": "other"})],
    "a CronJob": [owner("cron", OLD, "CronJob"), owner("old", 0, metadata=reference("cron", "CronJob"))],
    "a ReplicaSet": [owner("old", OLD, "ReplicaSet", "apps/v1")],
}


@pytest.mark.parametrize("case", NEW_WORK)
def test_an_old_owner_does_not_put_new_work_first(restart, case):
    of = reference("old", "ReplicaSet", "apps/v1") if "ReplicaSet" in case else reference("old")
    new = pod(0, of, labels={"priorityClassName": "train"})

    assert next_to_start(full_node(restart), *NEW_WORK[case], new=new) == ["young"]


def test_more_pods_than_a_job_runs_cannot_borrow_its_age(restart):
    forged = pod(0, reference("old"), count=2)

    assert next_to_start(full_node(restart), owner("old", OLD), forged=forged) == ["young"]


def test_without_queues_the_order_is_that_of_kube_scheduler(restart):
    assert next_to_start(full_node(restart, {}), owner("old", OLD), back=pod(0, reference("old"))) == ["young"]


@pytest.mark.parametrize(("kind", "first"), [("Training", ["back-00", "back-01"]), ("StatefulSet", ["young"])])
def test_the_gang_of_a_batch_workload_is_the_earlier_job_for_another_queue_too(restart, kind, first):
    world = full_node(restart, {"a": 8, "b": 8})
    world.step(2 * HOUR)
    is_service = kind == "StatefulSet"
    of = reference("old", kind, "apps/v1" if is_service else "example.com/v1")
    group = {"pg-old-old": {"min": 2, "queue": "b", "metadata": created(OLD)}}
    world.put(*objects({"groups": group}), *[owner("old", OLD, kind, "apps/v1")] if is_service else ())
    member = of | {"annotations": {"kai.scheduler/batch-min-member": "2"}}

    assert next_to_start(world, back=pod(-2 * HOUR, member, queue="b", gpus=1, count=2)) == first
