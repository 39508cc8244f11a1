"""Which signs of another program's launch count, and which fresh nodes are held for a gang, until when."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME, NOW
from dra_builders.scale_ups import NOT_TRIGGERED, TO_BE_DELETED, TRIGGERED, karpenter_claim, pod_event
from dra_builders.shorthand import merged
from dra_cases.call_counts import calls_to
from dra_cases.command import as_list, dra
from dra_loop.loop import Loop
from dra_scenarios.scenario import Scenario, Step
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.crds.holds import FRESH_NODE
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.provisioning.gangs.autoscaled import is_fresh, place_some
from dra_scheduling.wire import read, write


class Cloud(Loop):
    """A gang of three pods waits for whole nodes."""

    def __init__(self, reason="Unschedulable", **group):
        status = {"conditions": [{"type": "PodScheduled", "status": "False", "reason": reason}]}
        pods = {"g": {"count": 3, "gpus": 4, "group": "g", "status": status}}
        world = {"groups": {"g": {"min": 3, **group}}, "topologies": {"default": {"levels": ["rack"]}}, "pods": pods}
        super().__init__(map(read, Scenario(name="", world=world, steps={}).manifests(NOW)), now=NOW)

    def create(self, *bodies, age=0):
        self.put(*(read(merged(one, {"metadata": {"creationTimestamp": time_of(self.now - age)}})) for one in bodies))

    def node(self, name="n1", age=0, **said):
        self.create(*Step(adds={"nodes": {name: {"gpus": 4, **said}}}).manifests(self.now), age=age)

    def pod(self, **said):
        self.create(*Step(pods={"small": said}).manifests(self.now))

    def claim(self, gpus=4, age=0, **spec):
        self.create(karpenter_claim("launch", {GPU_NAME: gpus}, **spec), age=age)

    def event(self, reason=TRIGGERED, age=0, **patch):
        self.create(merged(pod_event(write(self.find(Pod, "g-01")), reason, time_of(self.now - age)), patch))

    def held(self, seconds=1):
        for one in (one for decisions in self.due(seconds) for one in decisions.assignments):
            self.bind(one)
        return sorted(one.node for one in self.cluster.holds.of_kind(FRESH_NODE))


SIGNS = {
    "a NodeClaim": (Cloud.claim, {}, True),
    "one that a drain launched before the pods existed": (Cloud.claim, {"age": 600}, True),
    "an overdue one": (Cloud.claim, {"age": 1300}, False),
    "a small one": (Cloud.claim, {"gpus": 1}, False),
    "a tainted one": (Cloud.claim, {"taints": [{"key": "other", "effect": "NoSchedule"}]}, False),
    "an Event": (Cloud.event, {}, True),
    "an old Event": (Cloud.event, {"age": 1300}, False),
    "one of next year": (Cloud.event, {"age": -4e7}, False),
    "one without a valid time": (Cloud.event, {"lastTimestamp": "soon"}, False),
    "one about an earlier pod of the name": (Cloud.event, {"involvedObject": {"uid": "other"}}, False),
    "one in another namespace": (Cloud.event, {"metadata": {"namespace": "other"}}, False),
    "a refusal": (Cloud.event, {"reason": NOT_TRIGGERED}, False),
}


@pytest.mark.parametrize(("sign", "said", "counts"), SIGNS.values(), ids=SIGNS)
def test_a_fresh_node_is_held_only_on_a_sign_of_a_launch(sign, said, counts):
    cloud = Cloud()
    sign(cloud, **said)
    cloud.node()
    cloud.pod()

    assert (cloud.held(), cloud.find(Pod, "small").spec.node_name) == ((["n1"], "") if counts else ([], "n1"))


def holding(**said):
    cloud = Cloud(**said)
    cloud.claim()
    cloud.node(labels={"rack": "a"})
    cloud.held()
    return cloud


def test_nothing_is_held_for_a_gang_that_asks_for_no_node():
    assert holding(reason="NotScheduled").held() == []


def test_only_fresh_nodes_are_held_that_take_a_member():
    cloud = holding()
    cloud.node("old", age=1300)
    cloud.node("small", gpus=2)
    cloud.node("going", spec={"taints": [TO_BE_DELETED]})

    assert cloud.held() == ["n1"]


def test_a_launcher_holds_no_node_that_was_bought_for_another_pod():
    cloud = Cloud(min=4)
    launcher = {"gpus": 0, "group": "g", "status": write(cloud.find(Pod, "g-01"))["status"]}
    cloud.create(*Step(pods={"launcher": launcher}).manifests(cloud.now))
    cloud.claim(gpus=1)
    cloud.node(gpus=1)
    cloud.pod(gpus=1)

    assert (cloud.held(), cloud.find(Pod, "small").spec.node_name) == ([], "n1")


def test_a_gang_that_requires_one_rack_holds_nodes_of_one():
    cloud = holding(required="rack")
    for name in ("n2", "n3"):
        cloud.node(name, labels={"rack": "b"})

    assert cloud.held() == ["n2", "n3"]


def test_a_review_places_no_member_again_until_its_node_is_closed():
    cloud = holding()
    assert not any(calls_to(lambda: cloud.held(30), place_some))

    cloud.node(closed=True)
    assert cloud.held() == []


@pytest.mark.parametrize(("priority", "node"), [(50, "n1"), (10, "")])
def test_a_running_gang_is_not_evicted_beside_a_held_node_on_which_the_autoscaler_sees_its_replacement(priority, node):
    cloud, member = Cloud(), {"gpus": 2, "group": "r", "priority": priority}
    running = {name: member | {"runs": name} for name in ("kept", "lost")}
    world = {"groups": {"r": {"min": 2}}, "nodes": {name: {"gpus": 2} for name in running}}
    cloud.create(*Step(adds=world, pods=running).manifests(cloud.now), age=3600)
    cloud.event()
    cloud.node()
    assert cloud.held(10) == ["n1"]

    cloud.drop(Node, "lost")
    cloud.drop(Pod, "lost")
    cloud.pod(**member, status=write(cloud.find(Pod, "g-01"))["status"])
    cloud.held(10)

    assert not any(one.stale for one in cloud.due(120))
    assert cloud.find(Pod, "small").spec.node_name == node


def test_a_review_looks_at_no_old_node():
    few, many = holding(), holding()
    for number in range(20):
        many.node(f"old-{number}", age=1300, gpus=1)

    assert calls_to(lambda: many.held(31), is_fresh)[0] < 2 * calls_to(lambda: few.held(31), is_fresh)[0]


def test_a_higher_priority_passes():
    cloud = holding()
    cloud.pod(priority=75)

    assert (cloud.held(10), cloud.find(Pod, "small").spec.node_name) == ([], "n1")


@pytest.mark.parametrize("gone", [(Node, "n1"), (Pod, "g-00", "g-01", "g-02")], ids=["node", "gang"])
def test_a_hold_ends_with_its_node_or_its_gang(gone):
    cloud = holding()
    for name in gone[1:]:
        cloud.drop(gone[0], name)

    assert cloud.held(5) == []


def test_a_hold_outlasts_a_failed_launch_by_a_minute():
    cloud = holding()
    cloud.drop(NodeClaim, "launch")
    cloud.resume()

    assert (cloud.held(50), cloud.held(15)) == (["n1"], [])


def test_it_ends_when_cluster_autoscaler_gives_up_and_returns_with_its_next_try():
    cloud = Cloud()
    cloud.node()
    cloud.event()
    assert cloud.held(100) == ["n1"]
    cloud.event(NOT_TRIGGERED)
    assert cloud.held(65) == []
    cloud.event()
    assert cloud.held() == ["n1"]


def test_endless_launches_hold_nodes_for_twenty_minutes_and_a_restart_adds_nothing():
    cloud = holding()
    cloud.held(800)
    cloud.claim()
    cloud.restart([*cloud.objects, *cloud.hold_sets()])
    cloud.node("n2")

    assert (cloud.held(390), cloud.held(20), cloud.held(100)) == (["n1", "n2"], [], [])


@pytest.mark.parametrize("command", [("explain", "pod", "small", "-f"), ("simulate",)], ids=lambda one: one[0])
def test_the_commands_know_the_hold_from_a_dump(command):
    cloud = holding()
    cloud.pod()
    dump = as_list(map(write, (*cloud.objects, *cloud.hold_sets())))

    assert "until its other nodes are ready" in " ".join(
        dra(*command, "-", "--now", time_of(cloud.now), text=dump).out.split()
    )
