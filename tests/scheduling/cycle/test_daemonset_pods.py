import pytest
from msgspec.structs import replace

from dra_builders.values import container, node, pod
from dra_cli.emulation.workload_pods import pinned
from dra_loop.decide_pods import decide_pods
from dra_operating.planning import POOL_LABEL, World, names, said
from dra_operating.supply import instance_type, node_pool
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.plugins.node_affinity import NodeAffinityRule
from dra_scheduling.fit.rules import RULES
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.node_selectors import NodeSelector, Taint
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Unschedulable

OWNER = OwnerReference(api_version="apps/v1", kind="DaemonSet", name="agent", uid="agent", controller=True)
GPU = {"example.com/gpu": "1"}


class CountingAffinity(NodeAffinityRule):
    def __init__(self) -> None:
        self.asked: set[str] = set()

    def filter(self, prepared: NodeSelector, host: Host) -> Refusal | None:
        self.asked.add(host.node.name)
        return super().filter(prepared, host)


def daemon(node_name: str, **limits: str) -> Pod:
    made = pod("agent", container(limits=limits))
    return replace(made, metadata=replace(made.metadata, owner_references=(OWNER,)), spec=pinned(made.spec, node_name))


@pytest.mark.parametrize(("cpu", "kind"), [("1", Assignment), ("9", Unschedulable)])
def test_a_daemon_is_evaluated_on_its_own_node_only(cpu: str, kind: type) -> None:
    counting = CountingAffinity()
    cluster = Cluster(rules=tuple(counting if isinstance(rule, NodeAffinityRule) else rule for rule in RULES))
    for number in range(20):
        cluster.apply(node(f"n{number}", allocatable={"cpu": "2"}))
    cluster.apply(daemon("n7", cpu=cpu))

    (outcome,) = decide_pods(cluster).outcomes

    assert (type(outcome), counting.asked) == (kind, {"n7"})


def test_a_daemon_that_is_seen_before_its_node_waits_for_it() -> None:
    world = World()
    world.put(node("n1"), node("n2"), daemon("n3"))
    assert said(world.rest()).startswith("0/2 nodes fit: on 2:")

    world.put(node("n3"))

    assert names(world.rest(), Assignment) == ["agent"]


def test_a_driver_is_bound_to_the_new_node_that_waits_for_it() -> None:
    world = World()
    world.put(node_pool(), instance_type())
    claim = world.nominate("trainer")
    world.show(claim, node_name=claim.name)
    ready = node(claim.name, labels=POOL_LABEL)
    not_ready = Taint(key="node.kubernetes.io/not-ready", effect="NoSchedule")
    world.put(replace(ready, spec=replace(ready.spec, taints=(not_ready,))), daemon(claim.name))
    assert names(world.rest(), Unschedulable) == ["agent"]

    world.put(ready)

    assert names(world.rest(), Assignment) == ["agent"]


def test_a_daemon_with_devices_waits_until_its_node_is_initialized() -> None:
    world = World()
    world.put(node("n1", labels=POOL_LABEL, allocatable=GPU), daemon("n1", **GPU))

    assert "still being set up" in said(world.rest())


@pytest.mark.parametrize(("requested", "limit", "waits"), [("1", "", True), ("1", "1", True), ("0", "1", False)])
def test_the_request_says_whether_a_daemon_has_devices(requested: str, limit: str, *, waits: bool) -> None:
    name, made, world = "deviceclass.resource.kubernetes.io/gpu", daemon("n1"), World()
    asking = container(requests={name: requested}, limits={name: limit} if limit else {})
    world.put(node("n1", labels=POOL_LABEL), replace(made, spec=replace(made.spec, containers=(asking,))))

    outcomes = world.rest()

    assert "still being set up" in said(outcomes) if waits else names(outcomes, Assignment) == ["agent"]
