"""Gangs of the whole operator beside a played Cluster Autoscaler. Its nodes take minutes, so the clock is virtual."""

import pytest

from dra_builders import manifests
from dra_builders.scale_ups import TRIGGERED, pod_event
from dra_builders.shorthand import merged
from dra_builders.staged_workloads import leader_worker_set
from dra_cluster.cluster_autoscaler import GPU, ClusterAutoscaler
from dra_cluster.faults import Match, answer
from dra_cluster.job_sets import definition
from dra_cluster.mirror import EVENTS, PODS
from dra_cluster.virtual.cluster import NAMESPACE, virtual_cluster
from dra_cluster.world import NODES, OF_CLUSTER, World
from dra_controlplane.installation import DEVELOPMENT
from dra_controlplane.waiting import clock, wait_until
from dra_scheduling.basics.times import time_of

EVENT_LISTS = Match(method="GET", path="/api/v1/events")


@pytest.fixture
def virtual():
    with virtual_cluster(DEVELOPMENT, {}) as cluster:
        yield cluster


@pytest.fixture
def cloud(virtual):
    return World(virtual.api, virtual.mirror, NAMESPACE)


def started(cluster, roles="scheduler,binder", **settings):
    operator = cluster.operators.add("autoscaled", roles=roles, account="dra-scheduler", **settings)
    operator.run()
    return operator


def member(world, name):
    marks = {"metadata": {"annotations": {"pod-group-name": "train"}}}
    return world.create(merged(manifests.pod(name, limits={GPU: 8}), marks))


def gang(world, size):
    group = {"apiVersion": "scheduling.run.ai/v2alpha2", "kind": "PodGroup", "metadata": {"name": "train"}}
    world.create(group | {"spec": {"minMember": size}})
    return [member(world, f"train-{index}") for index in range(size)]


def held_nodes(world):
    return [one["metadata"]["name"] for one in world.api.items(OF_CLUSTER["HoldSet"])]


def lose_a_node(world, autoscaler):
    for index in range(3):
        autoscaler.add_node(f"old-{index}")
    gang(world, 3)
    autoscaler.run(20)
    world.remove(NODES, world.bound("train-2"))
    world.remove(PODS, "train-2")
    member(world, "train-3")


def test_healthy_members_stay_while_the_replacement_node_boots_also_over_a_restart(virtual, cloud):
    operator, autoscaler = started(virtual), ClusterAutoscaler(cloud)
    lose_a_node(cloud, autoscaler)
    autoscaler.run(100)
    operator.terminate()
    operator.run()
    autoscaler.run(120)

    assert cloud.bound_pods() == ["train-0", "train-1", "train-3"]


def test_they_go_if_no_node_can_be_had_and_then_their_nodes_go(virtual, cloud):
    started(virtual)
    lose_a_node(cloud, autoscaler := ClusterAutoscaler(cloud, most=2))
    autoscaler.run(80)
    assert cloud.bound_pods() == []

    autoscaler.run(700)
    assert not cloud.api.items(NODES)


@pytest.mark.parametrize(("mode", "running"), [("auto", 0), ("assume", 3)])
def test_without_the_right_to_events_it_is_ready_and_waits_only_if_told_to(virtual, cloud, mode, running):
    with virtual.proxy.disturbed(EVENT_LISTS, answer(403)):
        operator = started(virtual, autoscaler=mode)
        lose_a_node(cloud, autoscaler := ClusterAutoscaler(cloud))
        autoscaler.run(220)

        assert (operator.ask("/readyz")[0], len(cloud.bound_pods())) == (200, running)
        assert operator.log_tail(most=10**6).count("cannot watch Events") == 1


def test_a_small_pod_does_not_take_the_first_node_of_a_gang_also_over_a_restart(virtual, cloud):
    with virtual.proxy.disturbed(EVENT_LISTS, answer(403)):
        # The right comes later.
        operator, autoscaler = started(virtual), ClusterAutoscaler(cloud)
    gang(cloud, 2)
    # A scan between the two marks would launch the nodes separately, and they would come together.
    for name in ("train-0", "train-1"):
        cloud.pending(name, "nodes")
    autoscaler.run(210)
    cloud.pod("small", limits={GPU: 1})
    cloud.pending("small", "held for", "train")
    operator.terminate()
    operator.run()
    autoscaler.run(120)
    assert (cloud.bound_pods(), held_nodes(cloud)) == (["train-0", "train-1"], [])

    autoscaler.run(90)
    assert (cloud.node_of("small"), autoscaler.bought) == (cloud.named("new-3"), 3)


def test_an_event_that_a_broken_watch_did_not_see_go_counts_no_longer(virtual, cloud):
    started(virtual)
    ClusterAutoscaler(cloud).add_node("first")
    event = cloud.create(pod_event(gang(cloud, 2)[1], TRIGGERED, time_of(clock().time_of_day())))
    wait_until(lambda: held_nodes(cloud), "the node to be held")
    with virtual.proxy.disturbed(EVENT_LISTS, answer(500)):
        assert virtual.proxy.end_watches("/events") == 1
        clock().sleep(5)
        cloud.remove(EVENTS, event["metadata"]["name"])

    wait_until(lambda: not held_nodes(cloud), "the hold to end", seconds=120)


def test_the_events_of_other_sources_are_neither_listed_nor_watched(virtual, cloud):
    ClusterAutoscaler(cloud).add_node("first")
    now, source = time_of(clock().time_of_day()), {"source": {"component": "kubelet"}}
    before, after = (pod_event(pod, TRIGGERED, now) | source for pod in gang(cloud, 2))
    cloud.create(before)
    started(virtual)
    cloud.create(after)
    clock().sleep(20)

    assert held_nodes(cloud) == []


def test_a_gang_with_a_leader_gets_all_its_nodes_from_zero(virtual, cloud):
    cloud.api.create(definition("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet"))
    started(virtual)
    virtual.operators.add("groups", roles="podgroups", account="dra-podgroups").run()
    autoscaler, uids = ClusterAutoscaler(cloud), {}

    def create(*bodies):
        for body in bodies:
            meta = body["metadata"]
            owners = [one | {"uid": uids[one["uid"]]} for one in meta["ownerReferences"]]
            meta = {key: meta.get(key, {}) for key in ("name", "labels", "annotations")} | {"ownerReferences": owners}
            meta["labels"].pop("priorityClassName", None)
            uids[body["metadata"]["uid"]] = cloud.create(body | {"metadata": meta})["metadata"]["uid"]

    workload, leaders, leader, *later = leader_worker_set("llm", {"size": 3, "gpus": 8})
    create(workload, leaders, leader)
    cloud.pending("llm-0", "not created yet")
    autoscaler.run(210)
    assert cloud.bound_pods() == ["llm-0"]

    create(*later)
    autoscaler.run(340)
    assert (cloud.bound_pods(), autoscaler.bought) == (["llm-0", "llm-0-1", "llm-0-2"], 3)


@pytest.mark.controlplane
def test_the_real_server_delivers_the_events_with_the_shipped_rights(apart, site):
    operator = started(apart)
    try:
        node, pods = ClusterAutoscaler(site).add_node("first"), gang(site, 2)
        site.pending("train-1", "room for at most 1 of 2")
        site.create(pod_event(pods[1], TRIGGERED, time_of(clock().time_of_day())))
        wait_until(lambda: node in held_nodes(site), "the first node to be held")
        ClusterAutoscaler(site).add_node("second")
        site.bound("train-0")
        wait_until(lambda: node not in held_nodes(site), "the hold to end")
    finally:
        operator.kill()
