"""Which machines are bought for a pod after those of some NodePool or type have failed it, and how many."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME
from dra_cases.bad_nodes import REFUSED, BadNodes
from dra_cases.gpu_clusters import objects
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod, PodCondition
from dra_scheduling.waits import WaitKind

NOT_READY = "device a/p/g0 of claim default/c could not be made ready: Failed"
POD = {"gpus": 1, "by": "plugin"}
REPLICA = POD | {"moves": True, "replaces": "app"}
TYPE = {"has": {GPU_NAME: 1}}
KEEPS_NODES = {"spec": {"disruption": {"consolidateAfter": "Never", "budgets": [{"nodes": "100%"}]}}}
IN_SERVICE = {"karpenter.sh/registered": "true", "karpenter.sh/initialized": "true"}


class FailingSupply(BadNodes):
    """The NodePools weigh less from one to the next. A machine comes at once, and fails if its pool or type does."""

    def __init__(self, pools, failing, reason=REFUSED, restart="never", **world):
        named = pools if isinstance(pools, dict) else dict.fromkeys(pools.split(), KEEPS_NODES)
        supply = {"pools": {name: {"weight": 50 - rank} | named[name] for rank, name in enumerate(named)}}
        self.failing, self.machines = set(failing.split()), {}
        world = supply | {"types": {"t": TYPE}, "pods": {"p": POD}} | world
        super().__init__(world, "", reason, restart, plan=PlanSettings(), disruption_seconds=10.0)

    def run(self, seconds=0.0):
        found = super().run(seconds)
        for name in self.disrupted:
            if claim := self.find(NodeClaim, name):
                self.drop(Node, name)
                self.remove(claim)
        return found

    def write_node_claim(self, claim):
        super().write_node_claim(claim)
        kind = next(one.values[0] for one in claim.spec.requirements if one.key == INSTANCE_TYPE_LABEL)
        pool, name = claim.metadata.labels[NODE_POOL_LABEL], claim.name
        labels = claim.metadata.labels | {"type": kind, "zone": "z1", "capacity": "on-demand"}
        done = dict.fromkeys(("Launched", "Registered", "Initialized"), f"since {time_of(self.now)}")
        said = {"pool": pool, "is": labels, "types": [kind], "conditions": done, "node": name, "machine": name}
        node = TYPE | {"labels": labels | IN_SERVICE, "machine": name}
        for made in objects({"nodes": {name: node}, "nodeclaims": {name: said}}):
            if isinstance(made, NodeClaim):
                meta = replace(claim.metadata, labels=made.metadata.labels)
                self.put(replace(claim, metadata=meta, status=made.status))
            elif isinstance(made, Node):
                self.put(made)
        self.machines[name] = f"{pool}/{kind}"
        if self.failing & {pool, kind}:
            self.bad.add(name)

    def idle(self, seconds):
        for _ in range(seconds // 10):
            self.run(10)

    @property
    def purchases(self):
        return " ".join(self.machines.values())

    @property
    def paid(self):
        return " ".join(source for name, source in self.machines.items() if self.find(Node, name))


@pytest.mark.parametrize("restart", ["never", "replayed"])
@pytest.mark.parametrize("reason", [REFUSED, NOT_READY])
def test_the_second_machine_is_of_another_pool_and_the_first_one_goes(reason, restart):
    world = FailingSupply("a b", "a", reason, restart)

    assert world.play(120)["p"]
    world.idle(60)

    assert (world.purchases, world.paid) == ("a/t b/t", "b/t")


def test_a_new_scheduler_turns_to_another_pool_too():
    world = FailingSupply("a b", "a")
    world.play(tries=4)
    world.restart()

    assert world.play(180)["p"]
    assert world.purchases == "a/t b/t"


TWO_TYPES = {"cheap": TYPE, "dear": TYPE | {"price": 2}}


@pytest.mark.parametrize(
    ("pools", "failing", "purchases", "seconds"),
    [
        ("a", "cheap", "a/cheap a/dear", 120),
        ("a b", "a", "a/cheap b/cheap", 120),
        ("a b", "cheap", "a/cheap b/cheap a/dear", 1700),
        ("a b c", "a b", "a/cheap b/cheap c/cheap", 240),
        ("a b c d", "a b c", "a/cheap b/cheap c/cheap d/cheap", 900),
    ],
)
def test_other_pools_come_first_and_then_other_types(pools, failing, purchases, seconds):
    world = FailingSupply(pools, failing, types=TWO_TYPES)

    assert world.play(seconds)["p"]
    world.idle(60)

    assert (world.purchases, world.paid) == (purchases, purchases.split()[-1])


def test_a_pool_that_cannot_serve_the_pod_does_not_end_its_pause():
    world = FailingSupply({"a": KEEPS_NODES, "b": {"taints": ["team=b:NoSchedule"]}}, "a")

    world.play(900)

    assert world.purchases == "a/t a/t"
    assert "its bind may fail on another node too" in world.says["p"]


def test_a_pod_that_fails_everywhere_buys_few_machines_and_each_goes_by_a_deadline():
    world = FailingSupply("a b c d", "a b c d")

    world.play(600)
    assert world.purchases == "a/t b/t c/t"
    world.play(WaitKind.PURCHASE_PAUSE.seconds)
    assert world.purchases == "a/t b/t c/t d/t"
    world.play(2 * WaitKind.FAILING_NODES.seconds)

    assert (world.purchases, world.paid) == ("a/t b/t c/t d/t a/t", "a/t")


def test_a_pool_with_one_bad_machine_gets_its_turn_again():
    world = FailingSupply("a b", "a b")
    world.play(120)
    world.failing.remove("b")

    assert world.play(4500)["p"]
    assert world.purchases == "a/t b/t a/t b/t"


def test_an_outage_of_all_binds_buys_nothing_for_a_pod_that_has_room():
    nodes = {name: TYPE | {"labels": {"pool": "a", "type": "t"} | IN_SERVICE} for name in ("n1", "n2", "n3")}
    world = FailingSupply("a b", "", nodes=nodes)
    world.bad.update(nodes)

    assert world.play(700)["p"]

    assert world.purchases == "b/t"
    assert world.bought[0] >= WaitKind.UNTRIED_POOL.seconds


def test_only_the_pods_of_the_same_controller_pass_the_pool_over():
    world = FailingSupply("a b", "a", pods={"p": REPLICA})
    assert world.play(120)["p"]
    world.idle(60)

    world.put(*objects({"pods": {"other": REPLICA | {"replaces": "other"}, "sibling": REPLICA}}))
    world.play(15)

    claims = (one for one in world.objects if isinstance(one, NodeClaim))
    sources = {nominee.key.name: world.machines[claim.name] for claim in claims for nominee in nominees_of(claim)}
    assert sources == {"p": "b/t", "other": "a/t", "sibling": "b/t"}


@pytest.mark.parametrize("in_one_rack", [False, True])
def test_a_gang_moves_to_another_pool_though_that_costs_more(in_one_rack):
    pools = {
        name: KEEPS_NODES | {"labels": {"t/rack": name}, "needs": {"type": [kind]}}
        for name, kind in (("a", "cheap"), ("b", "dear"))
    }
    world = FailingSupply(
        pools,
        "a",
        types=TWO_TYPES,
        topologies={"default": {"levels": [{"nodeLabel": "t/rack", "alias": "rack"}]}},
        groups={"g": {"min": 2} | ({"required": "rack"} if in_one_rack else {})},
        pods=dict.fromkeys("pq", POD | {"group": "g"}),
    )

    assert all(world.play(400).values())

    assert world.purchases == "a/cheap a/cheap b/dear b/dear"


def play_replicas(world, reason, seconds, *, removes_nodes=False):
    """Let kubelet reject the replica on the bad machines, and replace it; return whether one has started."""
    end, number, refusing = world.now + seconds, 0, set()
    while world.now < end:
        refusing |= world.bad
        world.bad.clear()
        world.play(5, tries=len(world.tried) + 1) if world.requests else world.run(5)
        (pod,) = world.pods
        if pod.spec.node_name in refusing:
            status = replace(pod.status, phase="Failed", reason=reason, message="Pod was rejected: no")
            world.put(replace(pod, status=replace(status, start_time=time_of(world.now))))
            world.drop(Pod, pod.key.name)
            world.disrupted |= {pod.spec.node_name: ""} if removes_nodes else {}
            world.put(*objects({"pods": {f"p{(number := number + 1)}": REPLICA}}))
        elif pod.spec.node_name:
            bound = PodCondition(type="PodScheduled", status="True", last_transition_time=time_of(world.now))
            world.put(replace(pod, status=replace(pod.status, conditions=(bound,))))
            return True
    return False


@pytest.mark.parametrize("restart", ["never", "replayed"])
@pytest.mark.parametrize("removes_nodes", [False, True])
@pytest.mark.parametrize("reason", ["UnexpectedAdmissionError", "SysctlForbidden"])
def test_a_replica_that_kubelet_rejects_turns_to_another_pool(reason, removes_nodes, restart):
    world = FailingSupply("a b", "a", restart=restart, pods={"p": REPLICA})

    assert play_replicas(world, reason, 300, removes_nodes=removes_nodes)
    world.idle(60)

    assert (world.purchases, world.paid) == ("a/t b/t", "b/t")


def test_a_replica_that_every_kubelet_rejects_tries_three_pools():
    world = FailingSupply("a b c d", "a b c d", pods={"p": REPLICA})

    assert not play_replicas(world, "SysctlForbidden", 600)
    assert world.purchases == "a/t b/t c/t"
