"""Which pods avoid a node whose kubelet rejects pods, and for how long."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME, NOW
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, OWNER, RESTARTS, RestartedWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.pods import Node, Pod

ADMISSION = "UnexpectedAdmissionError"
REPLICA = {"gpus": 1, "by": "plugin", "moves": True, "replaces": "app"}
OTHER = {"replaces": "other"}


def world_of(restart="never", more=None, **gpus):
    nodes = {name: {"has": {GPU_NAME: count}} for name, count in ({"bad": 2} | gpus).items()}
    return RestartedWorld({"nodes": nodes, **(more or {})}, SchedulerSettings(), restart)


def rejects(world, names="abc", reason=ADMISSION, ago=0, **said):
    status = {"phase": "Failed", "reason": reason, "message": "Pod was rejected: no"}
    pod = merged(REPLICA | {"runs": "bad", "status": status, "started": NOW - world.now + ago}, said)
    world.put(*objects({"pods": dict.fromkeys(names, pod)}))


def node_of_next(world, name="next", **said):
    world.put(*objects({"pods": {name: REPLICA | said}}))
    world.step()
    return world.placed.get(name)


@pytest.mark.parametrize(
    ("rejected", "node"),
    [
        ({}, "good"),
        ({"reason": "Evicted"}, "good"),
        ({"names": "a"}, "good"),
        ({"names": "a", **OTHER}, "bad"),
        ({"ago": 2159}, "good"),
        ({"ago": 2161}, "bad"),
        ({"reason": "Evicted", "status": {"message": "The node was low on resource: memory."}}, "bad"),
        ({"spec": {"schedulerName": "other"}}, "bad"),
    ],
)
def test_the_next_replica_goes_elsewhere_after_a_rejection(rejected, node):
    world = world_of(good=8)
    rejects(world, **rejected)

    assert node_of_next(world) == node


@pytest.mark.parametrize(("rejected", "node"), [({"names": "ab"}, "bad"), ({"ago": 719}, None), ({"ago": 721}, "bad")])
def test_the_only_node_is_refused_after_three_rejections(rejected, node):
    world = world_of()
    rejects(world, **rejected)

    assert node_of_next(world) == node


@pytest.mark.parametrize(
    ("reason", "pod", "avoids"),
    [
        (ADMISSION, OTHER, True),
        (f"OutOf{GPU_NAME}", OTHER, True),
        ("OutOfcpu", OTHER | {"gpus": 0}, True),
        ("TopologyAffinityError", {}, True),
        ("TopologyAffinityError", OTHER, False),
        ("SysctlForbidden", OTHER, False),
        (ADMISSION, OTHER | {"gpus": 0}, False),
        (ADMISSION, {"namespace": "second"}, False),
        (ADMISSION, {"metadata": {"ownerReferences": [OWNER | {"kind": "DaemonSet"}]}}, False),
    ],
)
def test_only_pods_that_may_meet_the_same_reason_avoid_it(reason, pod, avoids):
    world = world_of()
    rejects(world, reason=reason)

    assert node_of_next(world, **pod) == (None if avoids else "bad")


def test_all_namespaces_avoid_it_once_two_were_hit():
    world = world_of()
    rejects(world, "ab")
    rejects(world, "c", namespace="second")

    assert node_of_next(world, namespace="third") is None


@pytest.mark.parametrize("restart", RESTARTS)
def test_a_pod_says_why_it_waits_and_one_more_rejection_closes_the_node_again(restart):
    world = world_of(restart)
    rejects(world, ago=100)

    assert node_of_next(world) is None
    assert f"kubelet keeps rejecting pods ({ADMISSION}), next try at {time_of(NOW + 620)}" in world.says["next"]
    world.step(619)
    assert world.placed == {}
    world.step(1)
    assert world.placed == {"next": "bad"}
    rejects(world, ["next"])
    assert node_of_next(world, "last") is None


@pytest.mark.parametrize("restart", ["never", "replayed"])
def test_deleted_pods_count_and_a_clock_that_is_ahead_prolongs_nothing(restart):
    world = world_of(restart)
    rejects(world, ago=-86_400)
    for name in "abc":
        world.drop(Pod, name)
    world.step()

    assert node_of_next(world) is None
    world.step(720)
    assert world.placed == {"next": "bad"}
    world.step(3000)
    world.put(world.find(Node, "bad"))
    assert not world.cluster.failures.has_any


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("earlier", [0, 3, 6])
def test_no_retry_of_a_job_returns_to_the_node_after_three_rejections(restart, earlier):
    """A Job backs off for 10 seconds after its first failure, and for twice as long after each, up to 10 minutes."""
    world = world_of(restart, good=8)
    for failures, name in enumerate("abc", earlier):
        rejects(world, name)
        world.step(min(10 * 2**failures, 600))

    assert node_of_next(world) == "good"


@pytest.mark.parametrize("restart", RESTARTS)
def test_the_only_node_costs_one_retry_each_time_that_it_opens(restart):
    world = world_of(restart)
    rejects(world)
    for name in "defg":
        assert node_of_next(world, name) is None
        world.step(719)
        assert name not in world.placed
        world.step(1)
        assert name in world.placed
        rejects(world, name)


def test_a_new_node_of_the_same_name_is_not_avoided():
    world = world_of()
    rejects(world)
    world.remove(node := world.find(Node, "bad"))
    world.put(node)

    assert node_of_next(world) == "bad"


def test_an_equal_pod_of_another_controller_does_not_wait_behind_one_that_avoids_the_node():
    world = world_of(more={"pods": {"full": REPLICA | {"gpus": 2, "runs": "bad"}}})
    node_of_next(world, "first")
    node_of_next(world, "second", **OTHER)
    rejects(world, reason="SysctlForbidden")
    world.ends("full")
    world.step(20)

    assert world.placed == {"second": "bad"}


def test_the_places_that_are_held_for_rejected_members_are_given_up_with_their_node():
    member = MEMBER | {"by": "plugin"}
    pods = {name: member | {"runs": "bad"} for name in "abc"} | {"d": member | {"runs": "good"}}
    world = world_of(more={"pods": pods, "groups": {"g": {"min": 4}}}, bad=3, good=8)
    world.step()
    rejects(world, "ab", **member)
    world.step(1)
    assert [one.node for one in world.cluster.holds] == ["bad"] * 2

    rejects(world, "c", **member)
    world.step(1)

    assert not list(world.cluster.holds)
    world.adds(*"xyz", by="plugin")
    assert (world.step(5), world.placed) == ([], dict.fromkeys("xyz", "good"))


BY_CAUSE = pytest.mark.parametrize(
    ("reason", "nodes", "pod", "gets_room"),
    [
        (ADMISSION, ["bad"], {}, True),
        ("Evicted", ["bad"], {}, True),
        ("SysctlForbidden", ["bad"], {}, False),
        (ADMISSION, ["bad", "worse"], {}, False),
        (ADMISSION, ["bad", "worse"], OTHER, True),
    ],
)


@BY_CAUSE
def test_a_pod_that_every_kubelet_may_reject_evicts_nobody(reason, nodes, pod, gets_room):
    running = {"pods": {"low": {"gpus": 1, "by": "plugin", "runs": "full"}}}
    world = world_of(more=running, full=1, **dict.fromkeys(nodes, 2))
    for node in nodes:
        rejects(world, [node + one for one in "abc"], reason, runs=node)
    node_of_next(world, priority=10, **pod)

    assert world.victims == ["low"] * gets_room


@BY_CAUSE
def test_no_node_is_bought_for_it(reason, nodes, pod, gets_room):
    supply = {"pools": {"default": {}}, "types": {"t": {"has": {GPU_NAME: 2}}}}
    fleet = {"nodes": {name: {"has": {GPU_NAME: 2}} for name in nodes}}
    world = RestartedWorld(fleet | supply, SchedulerSettings(plan=PlanSettings()))
    for node in nodes:
        rejects(world, [node + one for one in "abc"], reason, runs=node)
    node_of_next(world, **pod)

    assert any(one.node_claims for one in world.run(15)) == gets_room


@pytest.mark.parametrize("restart", ["never", "replayed"])
def test_the_node_stays_avoided_while_the_pods_new_node_is_coming(restart):
    supply = {"pools": {"default": {}}, "types": {"t": {"has": {GPU_NAME: 2}}}}
    fleet = {"nodes": {"bad": {"has": {GPU_NAME: 2}}}}
    world = RestartedWorld(fleet | supply, SchedulerSettings(plan=PlanSettings()), restart)
    rejects(world, ago=600)
    node_of_next(world)
    (order,) = (order for one in world.run(15) for order in one.node_claims)
    world.write_node_claim(order.claim)

    for _ in range(3):
        world.step(60)
    assert "next" not in world.placed

    for gone in (*objects(supply), order.claim):
        world.remove(gone)
    world.step(120)
    assert world.placed["next"] == "bad"
