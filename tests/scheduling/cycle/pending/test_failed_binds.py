"""What follows a bind that has failed in a way that may be its node's."""

from itertools import pairwise

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME, NOW, racks
from dra_cases.bad_nodes import REFUSED, BadNodes
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import RESTARTS
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Node, Pod

NOT_READY = "device a/p/g0 of claim default/c could not be made ready: Failed"
TIMEOUT = "device binding timeout: not ready 600 s after the allocation"
NO_VOLUME = 'provisioning failed for PVC "data": its selected node was removed'
GOES = "binds to it keep failing (the Binding is refused), and no pod runs on it"
POD = {"gpus": 1}
SUPPLY = {"pools": {"default": {}}, "types": {"t": {"has": {GPU_NAME: 1}}}}
FABRIC = {"binds": True, "conditions": ["example.com/attached"], "failures": ["example.com/failed"]}


def fleet(names, **pods):
    """Nodes with one GPU each, in the zone of their first letter."""
    return {"nodes": {name: {"gpus": 1, "labels": {"zone": name[0]}} for name in names.split()}, "pods": pods}


@pytest.mark.parametrize(
    ("reason", "tried"),
    [
        (REFUSED, "a1 a2 b1 b2 a1"),
        ("could not create pods/binding default/p (500 InternalError): a webhook is down", "a1 a2 b1 b2 a1"),
        (NOT_READY, "a1 a2 b1 b2 a1"),
        (TIMEOUT, "a1 a2 b1 b2 a1"),
        (NO_VOLUME, "a1 b1 a2 b2 a1"),
        ("binding volumes: timed out after 600 s", "a1 b1 a2 b2 a1"),
        ("could not create pods/binding default/p (503 ServiceUnavailable)", "a1 a1 a1"),
        ("could not create pods/binding default/p (no answer)", "a1 a1 a1"),
        ("could not get pods default/p (500 InternalError)", "a1 a1 a1"),
        ("claim default/c has been allocated to other devices meanwhile", "a1 a1 a1"),
        ("claim default/c is being deleted", "a1 a1 a1"),
        (f"the gang failed: member q: {REFUSED}", "a1 a1 a1"),
    ],
)
def test_nodes_take_turns_only_if_the_failure_may_be_theirs(reason, tried):
    world = BadNodes(fleet("a1 a2 b1 b2", p=POD), "a1 a2 b1 b2", reason)

    world.play(tries=len(tried.split()))

    assert world.tried == tried.split()


@pytest.mark.parametrize("restart", RESTARTS)
def test_the_last_failure_outlasts_a_restart(restart):
    world = BadNodes(fleet("a1 a2", p=POD), "a1", restart=restart)

    assert (world.play(), world.tried) == ({"p": "a2"}, ["a1", "a2"])


def test_failures_count_for_as_long_as_the_pod_waits():
    world = BadNodes(fleet("a1 a2 a3", p=POD), "a1 a2", TIMEOUT)
    world.play(tries=1)
    world.run(7200)

    assert (world.play(), world.tried) == ({"p": "a3"}, ["a1", "a2", "a3"])


@pytest.mark.parametrize("restart", ["never", "replayed"])
def test_the_only_node_is_tried_at_least_every_five_minutes(restart):
    world = BadNodes(fleet("a1", p=POD), "a1", restart=restart)
    world.play(1500)
    pauses = [after - before for before, after in pairwise(world.times)]

    assert (pauses[:6], max(pauses)) == ([1, 2, 4, 8, 16, 32], 300)
    assert "its binds keep failing (the Binding is refused), next try at" in world.says["p"]
    world.bad.clear()
    assert world.play(301) == {"p": "a1"}


def test_a_new_node_of_the_same_name_has_a_fresh_start():
    world = BadNodes(fleet("a1 a2", p=POD), "a1")
    world.play(tries=1)
    world.remove(node := world.find(Node, "a1"))
    world.put(node)
    world.bad.clear()

    assert world.play() == {"p": "a1"}


@pytest.mark.parametrize(
    ("name", "said", "later", "node"),
    [
        ("p", {}, 0, "a2"),
        ("q", {"replaces": "app"}, 0, "a2"),
        ("q", {"replaces": "app"}, 2200, "a1"),
        ("q", {"replaces": "other"}, 0, "a1"),
    ],
)
def test_a_replacement_starts_on_another_node(name, said, later, node):
    world = BadNodes(fleet("a1 a2", p=POD | {"moves": True, "replaces": "app"}), "a1")
    world.play(tries=1)
    world.ends("p")
    world.bad.clear()
    world.run(later)
    world.put(*objects({"pods": {name: {"moves": bool(said), "metadata": {"uid": "new"}} | said}}))

    assert world.play() == {name: node}


def test_a_pod_that_fails_everywhere_closes_no_node_to_the_others_of_its_controller():
    replica = POD | {"moves": True, "replaces": "app"}
    world = BadNodes(fleet("a1", p=replica), "a1")
    world.play(tries=7)
    world.bad.clear()
    world.put(*objects({"pods": {"q": replica}}))

    assert world.play(1) == {"p": "", "q": "a1"}


def gang_in(fleet_of_racks, **group):
    return racks(fleet_of_racks) | {
        "groups": {"g": {"min": 2, **group}},
        "pods": dict.fromkeys("pq", POD | {"group": "g"}),
    }


@pytest.mark.parametrize(
    ("nodes", "group", "bad", "tried"),
    [
        ("2:r1 2:r1", {}, "n0", "n0 n1"),
        ("1:r1 1:r1 1:r2 1:r2", {"required": "rack"}, "n1", "n0+n1 n2+n3"),
        ("1:r1 1:r1 1:r2 1:r2", {"preferred": "rack"}, "n1", "n0+n1 n2+n3"),
        ("2:r1 2:r2 2:r3 2:r4", {"required": "rack"}, "n0 n1 n2", "n0 n1 n2 n3"),
        ("2:r1 2:r2 2:r3", {"required": "rack"}, "n0 n1 n2", "n0 n1 n2 n0 n1 n2"),
    ],
)
def test_a_gang_tries_other_nodes_in_whichever_rack(nodes, group, bad, tried):
    world = BadNodes(gang_in(nodes, **group), bad)

    world.play(tries=len(tried.split()))

    assert world.tried == tried.split()
    world.assert_consistent()


def test_a_new_scheduler_may_see_the_failure_of_a_member_before_its_gang():
    world = BadNodes(gang_in("2:r1 2:r2"), "n0")
    world.play(tries=1)
    world.restart(sorted(world.objects, key=lambda one: isinstance(one, PodGroup)))

    assert (world.play(), world.tried) == ({"p": "n1", "q": "n1"}, ["n0", "n1"])


def test_new_members_of_a_gang_keep_off_the_node_of_the_old_ones():
    world = BadNodes(gang_in("2:r1 2:r2"), "n0")
    world.play(tries=1)
    world.ends("p", "q")
    world.put(*objects({"pods": dict.fromkeys("xy", POD | {"group": "g"})}))

    assert (world.play(), world.tried) == ({"x": "n1", "y": "n1"}, ["n0", "n1"])


@pytest.mark.parametrize("restart", ["never", "replayed"])
@pytest.mark.parametrize(("bad", "earliest", "latest"), [("a1", 60, 90), ("a1 a2", 600, 1000)])
def test_a_node_is_bought_and_the_failed_ones_stay_closed_while_it_comes(restart, bad, earliest, latest):
    nodes = {name: {"has": {GPU_NAME: 1}} for name in bad.split()}
    pods = {"p": POD | {"by": "plugin"}}
    world = BadNodes({"nodes": nodes, "pods": pods} | SUPPLY, bad, restart=restart, plan=PlanSettings())

    world.play(latest + 500)

    (bought,) = world.bought
    assert earliest <= bought <= latest
    assert max(world.times) < bought


def launched_for_p(*names):
    """The objects of empty nodes that were launched for the pod p."""
    labels = {"type": "t", "zone": "z1", "pool": "default", "capacity": "on-demand"}
    in_service = {"karpenter.sh/registered": "true", "karpenter.sh/initialized": "true"}
    done = dict.fromkeys(("Launched", "Registered", "Initialized"), f"since {time_of(NOW)}")
    claim = {"pods": ["p"], "is": labels, "types": ["t"], "conditions": done}
    return {
        "nodes": {name: {"has": {GPU_NAME: 1}, "labels": labels | in_service, "machine": name} for name in names},
        "nodeclaims": {f"for-{name}": claim | {"node": name, "machine": name} for name in names},
    }


@pytest.mark.parametrize(("bad", "is_replaced"), [("a1", True), ("a1 a2", False)])
def test_a_machine_that_fails_its_pod_is_replaced_unless_others_have_failed_too(bad, is_replaced):
    pools = {"default": {"spec": {"disruption": {"consolidateAfter": "Never"}}}}
    world = launched_for_p(*bad.split()) | SUPPLY | {"pools": pools, "pods": {"p": POD | {"by": "plugin"}}}
    world = BadNodes(world, bad, plan=PlanSettings(), disruption_seconds=10.0)

    world.play(120)

    assert set(world.tried) == world.bad
    assert (bool(world.bought), world.disrupted) == (is_replaced, {"for-a1": GOES} if is_replaced else {})


def with_empty_machines(names, after, *, pods=("p",), are_new=True, reason=REFUSED, restart="never"):
    world = launched_for_p(*names.split())
    if not are_new:
        world["nodeclaims"] = {name: claim | {"pods": []} for name, claim in world["nodeclaims"].items()}
    pools = {"default": {"spec": {"disruption": {"consolidateAfter": after, "budgets": [{"nodes": "100%"}]}}}}
    gang = {"groups": {"g": {"min": 2}}} if pods[1:] else {}
    pod = POD | {"by": "plugin"} | ({"group": "g"} if gang else {})
    world |= SUPPLY | gang | {"pools": pools, "pods": dict.fromkeys(pods, pod)}
    return BadNodes(world, names, reason, restart, disruption_seconds=10.0)


def fail_until_closed(world):
    while not any(failed.closed_until for failed in world.cluster.failures.binds):
        world.play(tries=len(world.tried) + 1)


def start_on_a_new_node(world):
    """Add a sound node at once, before a failed one has been empty for long enough to go."""
    assert not world.disrupted
    world.put(*objects({"nodes": {"sound": {"has": {GPU_NAME: 2}}}}))
    assert "sound" in world.play(15).values()
    for _ in range(6):
        world.run(10)


@pytest.mark.parametrize("restart", ["never", "replayed"])
@pytest.mark.parametrize("pods", [("p",), ("p", "q")], ids=["pod", "gang"])
@pytest.mark.parametrize(
    ("after", "are_new", "goes"),
    [("1h", True, True), ("1h", False, True), ("Never", True, True), ("Never", False, False)],
)
def test_a_failing_machine_goes_once_its_pod_has_started_elsewhere(after, are_new, goes, pods, restart):
    world = with_empty_machines("a1 a2", after, pods=pods, are_new=are_new, restart=restart)
    fail_until_closed(world)
    failed = {f"for-{bind.node}" for bind in world.cluster.failures.binds}

    start_on_a_new_node(world)

    assert world.disrupted == (dict.fromkeys(failed, GOES) if goes else {})


def test_the_reason_says_what_has_failed():
    world = with_empty_machines("a1 a2", "1h", reason=NO_VOLUME)
    fail_until_closed(world)

    start_on_a_new_node(world)

    assert set(world.disrupted.values()) == {"binds to it keep failing (volumes are not bound), and no pod runs on it"}


def test_no_machine_goes_for_a_short_trouble():
    world = with_empty_machines("a1 a2", "1h")
    world.play(tries=2)

    start_on_a_new_node(world)

    assert not world.disrupted


@pytest.mark.parametrize("pods", [("p",), ("p", "q")], ids=["pod", "gang"])
@pytest.mark.parametrize("names", ["a1 a2 a3", "a1 a2 a3 a4 a5"])
def test_no_machine_goes_after_an_outage_of_all_binds(names, pods):
    world = with_empty_machines(names, "1h", pods=pods)
    fail_until_closed(world)
    world.bad.clear()
    assert world.play(300)["p"]

    world.put(replace(pod := world.pod("p"), status=replace(pod.status, message="seen again")))
    for _ in range(6):
        world.run(10)

    assert not world.disrupted


def test_a_member_whose_gang_is_half_bound_gets_its_node_before_the_gang_is_stale():
    member = POD | {"by": "plugin", "group": "g"}
    nodes = {name: {"has": {GPU_NAME: 1}} for name in ("a1", "a2")}
    gang = {"groups": {"g": {"min": 2}}, "pods": {"p": member, "q": member | {"runs": "a2", "started": 0}}}
    world = BadNodes({"nodes": nodes} | gang | SUPPLY, "a1", plan=PlanSettings())

    world.play(120)

    assert (len(world.bought), world.stranded) == (1, [])


def beside_victims(free, full, bad, reason):
    low = {f"on-{node}": POD | {"runs": node, "priority": rank} for rank, node in enumerate(full.split())}
    return BadNodes(fleet(f"{free} {full}", p=POD | {"priority": 10}, **low), bad, reason)


@pytest.mark.parametrize(
    ("free", "full", "bad", "reason", "evicted"),
    [
        ("a1", "b1", "a1", REFUSED, ["on-b1"]),
        ("", "b1 b2", "b1", REFUSED, ["on-b2"]),
        ("", "b1 b2 b3", "b1 b2", REFUSED, ["on-b3"]),
        ("a1 a2", "b1", "a1 a2", REFUSED, []),
        ("a1", "b1", "a1", NOT_READY, []),
        ("a1", "b1", "a1", NO_VOLUME, []),
    ],
)
def test_it_evicts_on_another_node_unless_it_may_be_the_cause_itself(free, full, bad, reason, evicted):
    world = beside_victims(free, full, bad, reason)

    node = world.play(900)["p"]

    assert (world.evicted, node) == (evicted, evicted[0].removeprefix("on-") if evicted else "")
    assert evicted or "its bind may fail on another node too" in world.says["p"]


def test_a_pod_that_has_to_evict_anyway_turns_to_another_node():
    world = beside_victims("", "b1 b2", "b1", NOT_READY)
    for number in range(1, 5):
        world.play(tries=number)
        if not world.find(Pod, "p").spec.node_name:
            world.put(*objects({"pods": {f"again-{number}": POD | {"runs": "b1"}}}))

    assert (world.find(Pod, "p").spec.node_name, world.tried[-2:]) == ("b2", ["b1", "b2"])


def test_it_keeps_its_promise_while_the_victims_take_their_time():
    world = beside_victims("a1", "b1", "a1", REFUSED)
    victim = world.pod("on-b1")
    world.put(replace(victim, spec=replace(victim.spec, termination_grace_period_seconds=600)))
    world.play(tries=7)
    world.step(100)
    world.terminates("on-b1")

    world.step(400)

    assert (world.placed, world.requests["p"].spec.selected_node) == ({}, "b1")


def test_it_reserves_a_sound_node_that_small_pods_would_fill_again():
    small = {name: POD | {"runs": "good"} for name in ("s1", "s2")}
    nodes = {"bad": {"gpus": 2, "labels": {"zone": "a"}}, "good": {"gpus": 2, "labels": {"zone": "b"}}}
    world = BadNodes({"nodes": nodes, "pods": {"p": {"gpus": 2}} | small, "quotas": {"default": 8}}, "bad")
    world.play(1500)
    world.ends("s1")
    world.put(*objects({"pods": {"s3": POD | {"selector": {"zone": "b"}}}}))
    world.play(400)
    world.ends("s2")

    assert world.play(5)["p"] == "good"


def fabric(cards):
    return {"slices": [{"name": "fabric", "pool": "fabric", "devices": [FABRIC | {"name": card} for card in cards]}]}


@pytest.mark.parametrize("scoring", ["pack", "kube"])
def test_a_free_device_comes_before_one_that_has_to_be_attached_on_another_node(scoring):
    nodes = {"a1": {}, "a2": {"gpus": 2}}
    pods = {"p": POD, "busy": {"cpu": 4, "runs": "a2"}}
    world = BadNodes({"nodes": nodes, "pods": pods} | fabric("xy"), "", profile=scoring)

    assert world.play()["p"] == "a2"


def test_a_pod_returns_to_the_failed_node_for_the_device_that_was_attached_there():
    world = BadNodes({"nodes": {"a1": {}, "a2": {}}, "pods": {"p": POD}} | fabric("xy"), "a1 a2", NOT_READY)
    world.play(tries=1)
    world.bad.clear()
    world.put(*objects(fabric("y"), {"nodes": {"a1": {"gpus": 1}}}))

    assert world.play() == {"p": "a1"}
