"""The book of holds, what its entries take, and the objects that keep them."""

from msgspec.structs import replace

from dra_cases.gpu_clusters import cluster_of, cluster_with, gpus, objects_of
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.gangs.lost_places import left_place, standing_in
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.holds import COOLDOWN, Hold, HoldSet
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import read, write

EMPTY = {"nodes": {"n": {"gpus": 2, "cpu": 4}}, "quotas": {"default-queue": 2}}


def held():
    """Return a cluster with the hold of a pod that is gone, and the hold."""
    cluster = cluster_of({**EMPTY, "pods": {"p": {"gpus": 1, "cpu": 3, "runs": "n"}}})
    pod = cluster.pod(ObjectKey("default", "p"))
    hold = replace(left_place(cluster, cluster.jobs.job_of(pod), pod), until=60.0)
    cluster.holds.put(hold)
    cluster.remove(Pod, pod.key)
    cluster.remove(ResourceClaim, ObjectKey("default", "p-gpu"))
    return cluster, hold


def taken(cluster):
    """Return the cores, devices and quota that are taken."""
    cores = 4 - cluster.nodes["n"].free["cpu"] / 1000
    return cores, cluster.ledger.taken_count, gpus(cluster.charges.charged("default-queue"))


def test_a_hold_takes_room_devices_and_quota_until_its_time_is_up():
    cluster, _ = held()
    cluster.holds.expire(59)
    assert (taken(cluster), cluster.holds.take_freed()) == ((3, 1, 1), ClusterEvent.NOTHING)
    cluster.holds.expire(60)
    assert taken(cluster) == (0, 0, 0)
    assert cluster.holds.take_freed() & ClusterEvent.ROOM
    assert cluster.holds.next_time() is None


def test_a_hold_that_ends_by_trial_comes_back_and_wakes_nobody():
    cluster, hold = held()
    with cluster.statement():
        cluster.holds.end(hold)
        assert (taken(cluster), cluster.holds.next_time()) == ((0, 0, 0), None)
    assert (taken(cluster), cluster.holds.next_time(), cluster.holds.has_freed) == ((3, 1, 1), 60, False)


def test_a_cluster_follows_a_hold_set_that_is_seen_before_its_node():
    stored = read(write(held()[0].stored_holds.hold_set("n")))
    cluster = cluster_with([stored, *objects_of(EMPTY)])
    assert taken(cluster) == (3, 1, 1)
    assert cluster.remove(HoldSet, ObjectKey("", "n")) & ClusterEvent.ROOM
    assert taken(cluster) == (0, 0, 0)


def test_a_huge_pod_keeps_no_other_hold_from_being_stored():
    cluster, hold = held()
    selector = {f"label-{number}": "x" * 60 for number in range(12_000)}
    huge = replace(hold, id="a", pod=replace(hold.pod, spec=replace(hold.pod.spec, node_selector=selector)))
    cluster.holds.put(huge, Hold(kind=COOLDOWN, id="z", node="n", until=30.0))
    assert [one.id for one in cluster.stored_holds.hold_set("n").spec.holds] == ["z", "p"]


def test_the_trial_of_a_stand_in_leaves_no_demand_and_no_change():
    cluster, hold = held()
    before = taken(cluster), dict(cluster.charges.requested("default-queue")), cluster.changes.mark()

    with standing_in(cluster, [replace(hold.pod, spec=replace(hold.pod.spec, resource_claims=()))]) as pods:
        assert list(cluster.pending()) == pods
        assert cluster.charges.requested("default-queue") != before[1]
        cluster.holds.lift([hold])
        cluster.assume(Assignment(pod=pods[0], node="n"))
        assert taken(cluster) != before[0]

    assert cluster.charges.observed(Pod) == ClusterEvent.NOTHING
    assert not cluster.pending()
    assert (taken(cluster), cluster.charges.requested("default-queue"), cluster.changes.mark()) == before
