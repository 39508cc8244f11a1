"""Another scheduler binds a pod to a device or to room that a bound pod of ours has."""

import pytest

from dra_builders import manifests
from dra_cluster.faults import Hold, Match
from dra_cluster.mirror import PODS
from dra_cluster.operators import run_all
from dra_controlplane.waiting import wait_until

STANDING = "dra_scheduler_colliding_pods"
COUNTED = 'dra_scheduler_collisions_total{over="node"}'


@pytest.fixture
def operator(apart):
    found = apart.operators.of_file("scheduler", roles="scheduler", account="dra-scheduler")
    run_all(found, apart.operators.of_file("binder", roles="binder", account="dra-binder"))
    yield found
    apart.proxy.calm()


def collide(world):
    node, limits = world.node("n1", resources={world.resource: "1"}), {world.resource: 1}
    template = {"metadata": {"labels": {"of": "app"}}, "spec": {"containers": [{"name": "main", "image": "none"}]}}
    kind = {"apiVersion": "v1", "kind": "ReplicationController"}
    made = world.create(kind | {"metadata": {"name": "app"}, "spec": {"replicas": 1, "template": template}})
    pod = manifests.pod("ours", limits=limits, terminationGracePeriodSeconds=600)
    pod["metadata"]["ownerReferences"] = [kind | {"name": "app", "uid": made["metadata"]["uid"], "controller": True}]
    world.create(pod)
    world.bound("ours")
    world.pod("theirs", limits=limits, schedulerName="other", nodeName=node)


def is_terminating(world, name):
    return "deletionTimestamp" in world.api.get(PODS, name, namespace=world.namespace)["metadata"]


def test_both_pods_get_an_event_and_ours_is_evicted(site, operator):
    before = operator.metric(COUNTED)
    collide(site)

    site.told("ours", "SchedulerCollision", "theirs of other", "is overbooked", "is evicted")
    site.told("theirs", "SchedulerCollision", "ours of dra-scheduler")
    site.told("ours", "CollidingPodEvicted")
    assert [is_terminating(site, name) for name in ("ours", "theirs")] == [True, False]
    assert operator.metric(COUNTED) == before + 1
    wait_until(lambda: operator.metric(STANDING) == 0, "the collision to be over")


@pytest.mark.parametrize(
    ("request_", "name", "phase"),
    [
        (Match(method="GET", path="/pods/theirs$"), "theirs", "Failed"),
        (Match(method="GET", path="/pods/theirs$"), "ours", "Running"),
        (Match(method="POST", path="/eviction$"), "ours", "Running"),
    ],
)
def test_our_pod_stays_if_things_have_changed_since_the_decision(apart, site, operator, request_, name, phase):
    hold = Hold()
    apart.proxy.disturb(request_, hold.before())
    collide(site)
    hold.reached()
    wait_until(lambda: operator.metric(STANDING) == 1, "the collision to be counted")
    site.patch_status(PODS, "theirs", {"phase": "Running"})
    site.patch_status(PODS, name, {"phase": phase})
    hold.release()

    wait_until(lambda: operator.metric(STANDING) == 0, "the next look at the collision")
    assert not is_terminating(site, "ours")
