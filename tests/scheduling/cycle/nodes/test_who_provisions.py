"""Who brings a pod's node beside Karpenter, over time."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from dra_builders.karpenter import GPU, STUCK, their_claim, their_pool
from dra_builders.values import devices, driver_class, resource_slice
from dra_builders.worlds import manifests
from dra_loop.loop import Loop
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.nodes.left_to_karpenter import CHANCE_SECONDS, LONGEST_SECONDS
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP, NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import PodCondition
from dra_scheduling.model.slices import ResourcePool, ResourceSlice
from dra_scheduling.provisioning.who_provisions import reason_beside_karpenter
from dra_scheduling.state.assignments import Waiting
from dra_scheduling.wire import key_of, read

SERVING = {"a": {"extendedResourceName": GPU, "selectors": [{"cel": {"expression": "device.driver == 'a'"}}]}}
BASE = {"classes": SERVING, "types": {"gpus": {"devices": {"a": 2}}}, "nodes": {"small": {"cpu": "100m"}}}
THEIRS, BOTH = {"theirs": their_pool()}, {"theirs": their_pool(), "ours": {"weight": 1}}
FULL = {"theirs": their_pool(), "ours": {"limits": {"cpu": 0}}}
ZONES = {"topologies": {"default": {"levels": ["topology.kubernetes.io/zone"]}}}
PODS = {
    "plain": {"pods": {"p": {}}},
    "claim": {"pods": {"p": {"wants": ["gpu"]}}},
    "extended": {"pods": {"p": {"asks": {GPU: 1}}}},
    "gang": {"groups": {"g": {"min": 2}}, "pods": {"p": {"group": "g", "count": 2}}},
    "huge claim": {"pods": {"p": {"wants": ["gpu"], "cpu": 99}}},
    "huge gang": {"groups": {"g": {"min": 2}}, "pods": {"p": {"group": "g", "count": 2, "cpu": 99}}},
    "huge gang in a zone": ZONES
    | {
        "groups": {"g": {"min": 2, "required": "topology.kubernetes.io/zone"}},
        "pods": {"p": {"group": "g", "count": 2, "cpu": 99}},
    },
    "no such class": {"pods": {"p": {"wants": [{"name": "gpu", "class": "none"}]}}},
}


def objects(**world):
    return [read(one) for one in manifests({"pools": {}, **world})]


class Beside(Loop):
    """The loop in one mode. The API server stores its NodeClaims and the reasons of its pods."""

    def __init__(self, mode, **world):
        self.creates = mode in {"own", "karpenter"}
        settings = SchedulerSettings(
            node_class_groups=frozenset({OWN_GROUP}) if self.creates else None,
            delegates=mode == "karpenter",
            plan=None if mode == "gate" else PlanSettings(is_trial=mode == "plan", minds_karpenter=self.creates),
        )
        self.reasons, self.pools, self.bound = [], [], []
        super().__init__((), settings)
        self.put(*objects(**BASE | world))

    def run(self, seconds):
        for made in self.due(seconds):
            self.bound += [one.node for one in made.assignments]
            for order in made.node_claims:
                self.pools.append(order.claim.metadata.labels["karpenter.sh/nodepool"])
                self.write_node_claim(order.claim)
            for told in (*made.conditions, *(one for order in made.node_claims for one in order.nominated)):
                if not isinstance(told, Waiting):
                    self._show(told.pod, reason_beside_karpenter(self.scheduler.cluster, told, creates=self.creates))
        return self

    def _show(self, pod, reason):
        if self.reasons[-1:] != [reason]:
            self.reasons.append(reason)
        condition = PodCondition(type="PodScheduled", status="False", reason=reason)
        self.put(replace(pod, status=replace(pod.status, conditions=(condition,))))


@pytest.mark.parametrize(
    ("mode", "pools", "pod", "reason", "pool"),
    [
        ("own", BOTH, "plain", "WaitingForNode", "ours"),
        ("own", BOTH, "claim", "WaitingForNode", "ours"),
        ("own", BOTH, "huge claim", "Unschedulable", None),
        ("own", BOTH, "no such class", "NotScheduled", None),
        ("own", FULL, "plain", "Unschedulable", None),
        ("own", THEIRS, "extended", "Unschedulable", None),
        ("own", THEIRS, "gang", "Unschedulable", None),
        ("karpenter", THEIRS, "plain", "Unschedulable", None),
        ("karpenter", THEIRS, "claim", "WaitingForNode", "theirs"),
        ("karpenter", THEIRS, "extended", "WaitingForNode", "theirs"),
        ("karpenter", THEIRS, "gang", "WaitingForNode", "theirs"),
        ("karpenter", THEIRS, "huge claim", "NoNewNode", None),
        ("karpenter", THEIRS, "huge gang", "Unschedulable", None),
        ("karpenter", THEIRS, "huge gang in a zone", "NoNewNode", None),
        ("karpenter", {"theirs": their_pool(ready=False)}, "claim", "NoNewNode", None),
        ("karpenter", {"theirs": their_pool(weight=9), "ours": {}}, "plain", "WaitingForNode", "ours"),
        ("karpenter", {"theirs": their_pool(weight=9), "ours": {}}, "claim", "WaitingForNode", "theirs"),
        ("plan", BOTH, "plain", "Unschedulable", None),
        ("gate", BOTH, "claim", "Unschedulable", None),
        ("gate", BOTH, "gang", "Unschedulable", None),
        ("gate", BOTH, "no such class", "NotScheduled", None),
    ],
)
def test_a_pod_has_one_provisioner_before_and_after_a_restart(mode, pools, pod, reason, pool):
    world = Beside(mode, pools=pools, **PODS[pod]).run(100)
    world.restart()
    world.run(100)

    assert (world.reasons, world.pools) == ([reason], [pool] if pool else [])


def test_a_pod_is_left_to_karpenter_in_a_cluster_without_nodes():
    assert Beside("own", pools=THEIRS, nodes={}, **PODS["plain"]).run(5).reasons == ["Unschedulable"]


@pytest.mark.parametrize("restarts", [False, True])
def test_a_left_pod_is_taken_back_once_karpenter_has_made_nothing_for_it(restarts):
    world = Beside("own", pools=FULL, **PODS["plain"]).run(2)
    world.put(*objects(pools=BOTH))
    if restarts:
        world.restart()

    assert world.run(CHANCE_SECONDS - 2).pools == []
    assert (world.run(30).pools, world.reasons) == (["ours"], ["Unschedulable", "WaitingForNode"])


@pytest.mark.parametrize(
    ("claim", "is_awaited"),
    [
        (their_claim({}), True),
        (their_claim({}, types=["gpus"]), True),
        (their_claim({"cpu": "100m"}), False),
        (their_claim({}, taints=["other:NoSchedule"]), False),
        (their_claim({}, conditions={"Launched": "InsufficientCapacity"}), False),
    ],
)
def test_a_left_pod_gets_no_node_of_ours_while_karpenter_may_bring_one(claim, is_awaited):
    world = Beside("own", pools=FULL, **PODS["plain"]).run(2)
    world.put(*objects(pools=BOTH, nodeclaims={"k": claim}))

    assert world.run(LONGEST_SECONDS - 10).pools == ([] if is_awaited else ["ours"])
    assert world.run(30).pools == ["ours"]


def test_a_pod_that_no_pool_of_karpenter_suits_is_taken_back_at_once():
    tainted = {"theirs": their_pool(taints=["other:NoSchedule"])}
    world = Beside("own", pools=FULL | tainted, **PODS["plain"]).run(2)
    world.put(*objects(pools=BOTH | tainted))

    assert world.run(8).pools == ["ours"]


def test_a_pod_that_was_taken_back_is_not_left_again_when_its_launch_fails():
    world = Beside("own", pools=FULL, **PODS["plain"]).run(2)
    world.put(*objects(pools=BOTH))
    for _ in range(3):
        *_, claim = world.run(60).scheduler.cluster.inventory.claims.values()
        failed = Condition("Launched", "False", "InsufficientCapacity")
        world.put(replace(claim, status=replace(claim.status, conditions=(failed,))))

    assert (world.run(60).reasons, len(world.pools)) == (["Unschedulable", "WaitingForNode"], 4)


SETTING_UP = {"labels": {"karpenter.sh/nodepool": "theirs"}, "machine": "m"}


def stuck(requests=None, condition=STUCK, **said):
    claim = their_claim(requests or {GPU: "1"}, node="n", machine="m", status={"conditions": [condition]})
    return {"nodes": {"n": SETTING_UP}, "nodeclaims": {"k": claim | said}}


@pytest.mark.parametrize("mode", ["own", "karpenter", "plan", "gate"])
def test_a_node_that_karpenter_never_initializes_takes_its_pod_when_the_driver_has_published(mode):
    world = Beside(mode, pools=THEIRS, types={}, **stuck(), **PODS["extended"]).run(5)
    world.put(resource_slice("nic", devices(1), driver="b", node="n"))
    assert world.run(5).bound == []

    world.put(resource_slice("gpus", devices(2), driver="a", node="n"))

    assert world.run(5).bound == ["n"]


PUBLISHED = resource_slice("gpus", devices(2), node="n")
CLASS = driver_class(extended_resource_name=GPU)


@pytest.mark.parametrize(
    ("world", "published", "is_open"),
    [
        (stuck(), PUBLISHED, True),
        (
            stuck(),
            resource_slice("gpus", devices(2), node="n", pool=ResourcePool(name="n", resource_slice_count=2)),
            False,
        ),
        (stuck(), resource_slice("gpus", devices(2), node="other"), False),
        (stuck({GPU: "1", "example.com/plugged": "1"}), PUBLISHED, False),
        (stuck(condition=STUCK | {"reason": "StartupTaintsExist"}), PUBLISHED, False),
        (stuck(spec={"resources": {"requests": {GPU: "1"}}}), PUBLISHED, False),
    ],
    ids=["published", "incomplete", "elsewhere", "a device plugin too", "tainted", "ours"],
)
def test_whether_such_a_node_is_open_does_not_depend_on_the_order_of_events(world, published, is_open):
    values = [one for one in objects(**world) if key_of(one).name in {"n", "k"}]
    for order in permutations([*values, published, CLASS]):
        cluster = Cluster()
        for value in order:
            cluster.apply(value)
        assert cluster.nodes["n"].node.is_being_set_up != is_open

    for kind, name in ((ResourceSlice, "gpus"), (NodeClaim, "k")):
        cluster.apply(published)
        cluster.remove(kind, ObjectKey("", name))
        assert cluster.nodes["n"].node.is_being_set_up
