"""Which machines are bought for a pod after those of some NodePool or type have failed it, and how many."""

from itertools import pairwise

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME
from dra_cases.bad_nodes import REFUSED, BadNodes
from dra_cases.gpu_clusters import objects
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.disruption import Create
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node, Pod, PodCondition
from dra_scheduling.waits import WaitKind

NOT_READY = "device a/p/g0 of claim default/c could not be made ready: Failed"
POD = {"gpus": 1, "by": "plugin"}
REPLICA = POD | {"moves": True, "replaces": "app"}
TYPE = {"has": {GPU_NAME: 1}}
KEEPS_NODES = {"spec": {"disruption": {"consolidateAfter": "Never", "budgets": [{"nodes": "100%"}]}}}
IN_SERVICE = {"karpenter.sh/registered": "true", "karpenter.sh/initialized": "true"}
OLD_NODES = {name: TYPE | {"labels": {"pool": "a", "type": "t"} | IN_SERVICE} for name in ("n1", "n2", "n3")}


class FailingSupply(BadNodes):
    """The NodePools weigh less from one to the next. A machine comes at once, and fails if its pool or type does."""

    def __init__(self, pools, failing, reason=REFUSED, restart="never", **world):
        named = pools if isinstance(pools, dict) else dict.fromkeys(pools.split(), KEEPS_NODES)
        supply = {"pools": {name: {"weight": 50 - rank} | named[name] for rank, name in enumerate(named)}}
        self.failing, self.machines = set(failing.split()), {}
        self.refusing, self.replaced, self.replacement_pools = set(), 0, set()
        world = supply | {"types": {"t": TYPE}, "pods": {"p": POD}} | world
        super().__init__(world, "", reason, restart, plan=PlanSettings(), disruption_seconds=10.0)

    def run(self, seconds=0.0):
        found = super().run(seconds)
        created = (step.claim for one in found for step in one.disruption or () if isinstance(step, Create))
        self.replacement_pools |= {claim.metadata.labels[NODE_POOL_LABEL] for claim in created}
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
                meta = replace(claim.metadata, labels=made.metadata.labels, creation_timestamp=time_of(self.now))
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


def test_a_machine_that_fails_its_binds_is_not_paid_for_through_the_pause():
    world = FailingSupply("a", "a")
    world.play(WaitKind.FAILING_MACHINE.seconds)
    assert (world.purchases, world.paid) == ("a/t a/t", "a/t")

    world.play(180)

    assert (world.purchases, world.paid) == ("a/t a/t", "")


def test_a_pool_with_one_bad_machine_gets_its_turn_again():
    world = FailingSupply("a b", "a b")
    world.play(120)
    world.failing.remove("b")

    assert world.play(4500)["p"]
    assert world.purchases == "a/t b/t a/t b/t"


def test_an_outage_of_all_binds_buys_nothing_for_a_pod_that_has_room():
    world = FailingSupply("a b", "", nodes=OLD_NODES)
    world.bad.update(OLD_NODES)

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


RACK_POOLS = {
    name: KEEPS_NODES | {"labels": {"t/rack": name}, "needs": {"type": [kind]}}
    for name, kind in (("a", "cheap"), ("b", "dear"))
}
RACKS = {"types": TWO_TYPES, "topologies": {"default": {"levels": [{"nodeLabel": "t/rack", "alias": "rack"}]}}}


@pytest.mark.parametrize("in_one_rack", [False, True])
def test_a_gang_moves_to_another_pool_though_that_costs_more(in_one_rack):
    world = FailingSupply(
        RACK_POOLS,
        "a",
        **RACKS,
        groups={"g": {"min": 2} | ({"required": "rack"} if in_one_rack else {})},
        pods=dict.fromkeys("pq", POD | {"group": "g"}),
    )

    assert all(world.play(400).values())

    assert world.purchases == "a/cheap a/cheap b/dear b/dear"


def play_replicas(world, reason, seconds, *, removes_nodes=False, keeps_pods=False, replica=REPLICA):
    """Let kubelet reject the replicas on the bad machines, and replace them; return whether all have started."""
    end = world.now + seconds
    while world.now < end:
        world.refusing |= world.bad
        world.bad.clear()
        world.play(5, tries=len(world.tried) + 1) if world.requests else world.run(5)
        pods = [pod for pod in world.pods if not pod.is_finished]
        for pod in pods:
            if pod.spec.node_name in world.refusing:
                status = replace(pod.status, phase="Failed", reason=reason, message="Pod was rejected: no")
                world.put(replace(pod, status=replace(status, start_time=time_of(world.now))))
                keeps_pods or world.drop(Pod, pod.key.name)
                world.disrupted |= {pod.spec.node_name: ""} if removes_nodes else {}
                world.replaced += 1
                world.put(*objects({"pods": {f"p{world.replaced}": replica}}))
            elif pod.spec.node_name and not pod.bound_at:
                start(world, pod)
        if all(pod.spec.node_name not in {"", *world.refusing} for pod in pods):
            return True
    return False


def start(world, pod):
    bound = PodCondition(type="PodScheduled", status="True", last_transition_time=time_of(world.now))
    world.put(replace(pod, status=replace(pod.status, conditions=(*pod.status.conditions, bound))))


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


ADMISSION, SYSCTL = "UnexpectedAdmissionError", "SysctlForbidden"


def pool_that_waits(after):
    return {"spec": {"disruption": {"consolidateAfter": after, "budgets": [{"nodes": "100%"}]}}}


def minutes_between(times):
    return [round((later - earlier) / 60) for earlier, later in pairwise(times)]


@pytest.mark.parametrize("restart", ["never", "replayed"])
@pytest.mark.parametrize("after", ["Never", "1h"])
def test_a_machine_that_keeps_rejecting_its_pods_goes_by_a_deadline(after, restart):
    pool = pool_that_waits(after) | {"limits": {"nodes": "1"}}
    world = FailingSupply({"a": pool}, "a", restart=restart, pods={"p": REPLICA})
    assert not play_replicas(world, ADMISSION, WaitKind.FAILING_MACHINE.seconds - 20)
    world.failing.clear()
    assert (world.purchases, world.disrupted) == ("a/t", {})

    assert play_replicas(world, ADMISSION, 120)

    assert [*world.disrupted.values()] == ["its kubelet keeps rejecting pods, and no pod runs on it"]


def test_it_goes_though_its_workload_is_deleted():
    world = FailingSupply("a", "a", pods={"p": REPLICA})
    play_replicas(world, SYSCTL, 60)
    world.drop(Pod, *(pod.key.name for pod in world.pods))

    world.idle(int(WaitKind.FAILING_MACHINE.seconds))

    assert (world.purchases, world.paid) == ("a/t", "")


def test_it_stays_once_it_has_started_another_pod():
    world = FailingSupply("a", "a", pods={"p": REPLICA})
    play_replicas(world, SYSCTL, 60)
    world.drop(Pod, *(pod.key.name for pod in world.pods))
    world.refusing.clear()
    world.put(*objects({"pods": {"other": POD}}))
    assert play_replicas(world, SYSCTL, 60)
    world.drop(Pod, "other")

    world.idle(int(WaitKind.FAILING_MACHINE.seconds))

    assert world.paid == "a/t"


def test_a_new_scheduler_that_sees_the_rejected_pods_before_their_node_turns_to_another_pool():
    world = FailingSupply({"a": KEEPS_NODES, "b": {"limits": {"nodes": "0"}}}, "a", pods={"p": REPLICA})
    play_replicas(world, SYSCTL, 60, keeps_pods=True)
    world.put(*(one for one in objects({"pools": {"b": {"weight": 1}}}) if isinstance(one, NodePool)))
    world.restart(sorted(world.objects, key=lambda one: not isinstance(one, Pod)))

    assert play_replicas(world, SYSCTL, 60)
    assert world.purchases == "a/t b/t"


@pytest.mark.parametrize(
    ("pools", "reason", "removes_nodes", "restart", "pauses"),
    [
        ("a", ADMISSION, True, "never", [0, 20, 40, 60]),
        ("a", SYSCTL, True, "replayed", [0, 20, 40, 60]),
        ("a", SYSCTL, False, "never", [10, 20, 40, 60]),
        ("a b c d", ADMISSION, True, "never", [0, 0, 10, 60]),
    ],
)
def test_replicas_that_are_rejected_everywhere_buy_ever_more_slowly(pools, reason, removes_nodes, restart, pauses):
    world = FailingSupply(pools, pools, restart=restart, pods={"p": REPLICA})

    play_replicas(world, reason, 60 * sum(pauses) + 1000, removes_nodes=removes_nodes)

    assert minutes_between(world.bought) == pytest.approx(pauses, abs=1)
    assert not world.paid


def test_machines_that_were_bought_together_count_as_one_failure():
    world = FailingSupply("a", "a", pods=dict.fromkeys("qrst", REPLICA))
    world.play(tries=1)
    world.failing.clear()

    assert play_replicas(world, ADMISSION, 120, removes_nodes=True)
    assert len(world.bought) == 8


def test_a_replica_that_starts_ends_the_pause():
    world = FailingSupply("a", "a", pods={"p": REPLICA})
    play_replicas(world, ADMISSION, 120, removes_nodes=True)
    world.put(*objects({"nodes": {"n": TYPE}}))
    world.failing.clear()
    assert play_replicas(world, ADMISSION, 30)

    world.put(*objects({"pods": {"more": REPLICA}}))

    assert play_replicas(world, ADMISSION, 60)


@pytest.mark.parametrize("rejected", ["p", "q"])
def test_a_gang_in_one_rack_leaves_the_pool_that_has_rejected_any_of_its_controllers(rejected):
    world = FailingSupply(
        RACK_POOLS,
        "",
        **RACKS,
        nodes={"n1": OLD_NODES["n1"]},
        groups={"g": {"min": 2, "required": "rack"}},
        pods={name: POD | {"moves": True, "group": "g"} for name in "pq"},
    )
    status = {"phase": "Failed", "reason": ADMISSION, "startTime": time_of(world.now)}
    earlier = REPLICA | {"replaces": rejected, "spec": {"nodeName": "n1"}, "status": status}
    world.put(*objects({"pods": dict.fromkeys("xyz", earlier)}))

    assert all(world.play(60).values())
    assert world.purchases == "b/dear b/dear"


def test_two_rejecting_nodes_outside_all_pools_keep_a_replica_from_a_new_one_only_for_a_while():
    world = FailingSupply("a", "", nodes={"n1": TYPE, "n2": TYPE}, pods={"p": REPLICA})
    world.bad.update(("n1", "n2"))

    assert play_replicas(world, ADMISSION, WaitKind.UNTRIED_POOL.seconds + 60)
    assert world.bought[0] >= WaitKind.UNTRIED_POOL.seconds


def test_pods_without_a_controller_turn_to_another_pool_after_three_rejections():
    world = FailingSupply("a b", "a")

    assert play_replicas(world, ADMISSION, 300, replica=POD)
    assert world.purchases == "a/t b/t"


def test_a_new_machine_that_starts_the_second_replica_counts_against_no_pool():
    world = FailingSupply("a b", "a", pods={"p": REPLICA})
    while not world.replaced:
        play_replicas(world, ADMISSION, 1)
    world.refusing, world.failing = set(), set()
    assert play_replicas(world, ADMISSION, 30)

    world.put(*objects({"pods": {"more": REPLICA}}))

    assert play_replicas(world, ADMISSION, 60)
    assert world.purchases == "a/t a/t"


def begin_to_delete_rejected(world):
    [pod] = (one for one in world.pods if one.is_rejected)
    world.put(replace(pod, metadata=replace(pod.metadata, deletion_timestamp=time_of(world.now))))


def restart_with_rejected_last(world):
    world.restart(sorted(world.objects, key=lambda one: isinstance(one, Pod) and one.is_rejected))


def restart_with_nodes_last(world):
    world.restart(sorted(world.objects, key=lambda one: isinstance(one, Node)))


@pytest.mark.parametrize(
    "then", [begin_to_delete_rejected, restart_with_rejected_last, restart_with_nodes_last, FailingSupply.resume]
)
def test_a_rejected_pod_that_is_left_over_does_not_count_again(then):
    world = FailingSupply("a b", "a", pods={"p": REPLICA})
    while not world.replaced:
        play_replicas(world, ADMISSION, 1, keeps_pods=True)
    world.refusing, world.failing = set(), set()
    assert play_replicas(world, ADMISSION, 30)
    world.run(3600)

    then(world)
    world.run()
    assert not list(world.scheduler.cluster.failures.source_doubts)
    world.put(*objects({"pods": {"more": REPLICA}}))

    assert play_replicas(world, ADMISSION, 60)
    assert world.purchases == "a/t a/t"


def test_an_outage_of_all_binds_counts_against_no_pool_once_it_is_over():
    world = FailingSupply("a b", "", nodes=OLD_NODES, pods={"p": REPLICA})
    world.bad.update(OLD_NODES)
    world.play(150)
    world.bad.clear()
    assert world.play(300)["p"]

    world.put(*objects({"pods": dict.fromkeys("qrs", REPLICA)}))

    assert all(world.play(60).values())
    assert world.purchases == "a/t"


@pytest.mark.parametrize("restart", ["never", "replayed"])
@pytest.mark.parametrize("by_kubelet", [False, True])
def test_a_replica_is_not_consolidated_into_the_pool_that_has_failed_it(by_kubelet, restart):
    pools = {
        name: pool_that_waits("30s") | {"needs": {"type": [kind]}} for name, kind in (("a", "cheap"), ("b", "dear"))
    }
    replica = POD | {"replicaOf": "app"}
    pods = {"p": replica, "serving": replica | {"runs": "n"}}
    world = FailingSupply(pools, "a", restart=restart, types=TWO_TYPES, nodes={"n": TYPE}, pods=pods)
    assert play_replicas(world, ADMISSION, 300, replica=replica) if by_kubelet else world.play(300)["p"]

    for _ in range(23):
        world.step(0)
        world.run(3600)
    assert (world.paid, world.replacement_pools) == ("b/dear", set())
    world.run(3600)
    world.idle(60)
    assert world.replacement_pools == {"a"}
