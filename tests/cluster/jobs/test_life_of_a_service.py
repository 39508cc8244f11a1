"""Services under the real Deployment and StatefulSet controllers. Those of other controllers are in tests/workloads."""

from collections import Counter

import pytest

from dra_builders import gpu_worlds, manifests
from dra_builders.shorthand import merged
from dra_cluster.mirror import PODS
from dra_cluster.world import NODES, REMOVED_FIRST
from dra_controlplane.client import path_of
from dra_controlplane.installation import documents
from dra_controlplane.waiting import wait_until
from dra_workloads.cluster import PRIORITY_CLASSES
from dra_workloads.expectations import is_evicted, matches, part_of, state_of
from dra_workloads.ground import GPU, PART, QUEUE
from dra_workloads.kubelet import Kubelet
from dra_workloads.replicas import ready_replicas

pytestmark = pytest.mark.controlplane


def template_of(part):
    return {"spec": {"template": {"metadata": {"labels": {PART: part}}}}}


def workload(kind, name, pods, part, queue):
    containers = [manifests.container("main", limits={GPU: 1})]
    body = manifests.workload(kind, name, pods, containers=containers, terminationGracePeriodSeconds=30)
    return merged(body, {"metadata": {"labels": {QUEUE: queue}}, **template_of(part)})


def ready_over_time(history):
    pods = {}
    for event, pod in history:
        pods[pod["metadata"]["uid"]] = pod if event != "DELETED" and matches(pod, "serve-*") else None
        yield ready_replicas(filter(None, pods.values()))


@pytest.fixture
def world(apart, site):
    """Four nodes with a GPU each, and two queues with a quota of two."""
    for one in (*documents(PRIORITY_CLASSES), *(gpu_worlds.queue(name, {"quota": 2}) for name in ("team", "other"))):
        site.create(one)
    for number in range(4):
        site.node(f"n{number}", resources={GPU: "1"})
    apart.operators.of_file("service", roles="scheduler,binder,podgroups", account="dra-scheduler").run()
    return site


def test_a_deployment_stays_up_through_a_rollout_at_its_quota_a_drain_a_scale_up_and_a_reclaim(world):
    api, kubelet = world.api, Kubelet(world.api)
    serve = path_of(REMOVED_FIRST["Deployment"], "serve", namespace=world.namespace)

    def reach(pending=(), **running):
        wanted = {(part, "running"): count for part, count in running.items()} | {
            (one, "pending"): 1 for one in pending
        }

        def pods_if_reached():
            kubelet.sync(pods := world.mirror.items(PODS, world.namespace))
            return Counter((part_of(pod), state_of(pod)) for pod in pods) == wanted and pods

        return wait_until(pods_if_reached, f"the pods {wanted}")

    world.create(workload("Job", "train", 1, "train", "other"))
    world.create(workload("Deployment", "serve", 2, "old", "team"))
    reach(train=1, old=2)

    api.patch(serve, template_of("new"))
    drained = next(pod for pod in reach(train=1, new=2) if part_of(pod) == "new")

    node = path_of(NODES, drained["spec"]["nodeName"])
    api.patch(node, {"spec": {"unschedulable": True}})
    api.delete(PODS, drained["metadata"]["name"], namespace=world.namespace)
    world.mirror.see(PODS, world.namespace, drained["metadata"]["name"])
    reach(train=1, new=2)
    api.patch(node, {"spec": {"unschedulable": False}})

    api.patch(serve, {"metadata": {"labels": {"kai.scheduler/preemptibility": "semi-preemptible"}}})
    api.patch(serve, {"spec": {"replicas": 3}})
    reach(train=1, new=3)

    world.create(workload("Job", "more", 2, "train", "other"))
    reach(train=2, new=2, pending=("new", "train"))

    history = world.mirror.history(PODS, world.namespace)
    ready = list(ready_over_time(history))
    assert min(ready[ready.index(2) :]) == 1
    assert list({pod["metadata"]["uid"]: part_of(pod) for _, pod in history if is_evicted(pod)}.values()) == ["new"]


@pytest.mark.parametrize("preemptibility", ["semi-preemptible", "preemptible"])
def test_an_updated_stateful_set_loses_its_highest_ordinals_and_can_still_shrink(world, preemptibility):
    api, kubelet = world.api, Kubelet(world.api)
    db = path_of(REMOVED_FIRST["StatefulSet"], "db", namespace=world.namespace)

    def reach(part, *states):
        wanted = {f"db-{ordinal}": (part, state) for ordinal, state in enumerate(states)}

        def is_reached():
            kubelet.sync(pods := world.mirror.items(PODS, world.namespace))
            own = (pod for pod in pods if part_of(pod) != "train")
            return {pod["metadata"]["name"]: (part_of(pod), state_of(pod)) for pod in own} == wanted

        wait_until(is_reached, f"the pods {wanted}")

    labels = {"metadata": {"labels": {"kai.scheduler/preemptibility": preemptibility}}}
    world.create(merged(workload("StatefulSet", "db", 4, "old", "team"), labels))
    reach("old", *["running"] * 4)
    api.patch(db, template_of("new"))
    reach("new", *["running"] * 4)

    world.create(workload("Job", "train", 2, "train", "other"))
    # The controller creates no pod behind one that waits.
    reach("new", "running", "running", "pending")
    api.patch(db, {"spec": {"replicas": 1}})
    reach("new", "running")

    history = world.mirror.history(PODS, world.namespace)
    assert {pod["metadata"]["name"] for _, pod in history if is_evicted(pod)} == {"db-2", "db-3"}
