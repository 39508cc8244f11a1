"""A new node is for the pod that it was made for, in whatever order the watches show its arrival."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from dra_builders.values import node
from dra_operating.planning import POOL_LABEL, World
from dra_operating.supply import cpu_pod, instance_type, node_pool
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cycle.pending.scheduling_queue import PROMPT_TRIES, SchedulingQueue
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.nodeclaims import NodeClaimStatus
from dra_scheduling.model.pods import NodeSpec
from dra_scheduling.state.assignments import Assignment, Nominated, Unschedulable

WATCHES = {"launched": "NodeClaim", "named": "NodeClaim", "registered": "Node", "initialized": "Node"}
ORDERS = [
    order
    for order in permutations(WATCHES)
    if order.index("launched") < order.index("named") and order.index("registered") < order.index("initialized")
]


@pytest.mark.parametrize("order", ORDERS, ids="-".join)
def test_an_older_pod_that_waits_for_other_room_does_not_take_the_node(order):
    world = World()
    going = cpu_pod("going", "4")
    meta = replace(going.metadata, deletion_timestamp="2026-01-01T00:05:00Z")
    world.put(replace(going, metadata=meta, spec=replace(going.spec, node_name="n1")))
    world.put(node_pool(), instance_type(), node("n1", allocatable={"cpu": "4"}), cpu_pod("older", "4"))
    world.rest()
    world.put(cpu_pod("younger", "4"))
    (made,) = world.rest().node_claims
    claim = world.settle(made)
    owner = OwnerReference(api_version="karpenter.sh/v1", kind="NodeClaim", name=claim.name, uid=claim.metadata.uid)

    def owned(labels):
        come = node("new", labels=POOL_LABEL | labels, allocatable={"cpu": "4"})
        return replace(come, metadata=replace(come.metadata, owner_references=(owner,)), spec=NodeSpec(provider_id="m"))

    events = {
        "launched": replace(claim, status=NodeClaimStatus(provider_id="m")),
        "named": replace(claim, status=NodeClaimStatus(provider_id="m", node_name="new")),
        "registered": owned({}),
        "initialized": owned({"karpenter.sh/initialized": "true"}),
    }
    outcomes = []
    for name in order:
        world.put(events[name])
        outcomes += world.decide().outcomes

    assert [(one.pod.metadata.name, one.node) for one in outcomes if isinstance(one, Assignment)] == [
        ("younger", "new")
    ]


def test_a_pod_that_was_refused_often_has_no_pause_between_its_node_and_its_devices():
    queue, pod = SchedulingQueue(), cpu_pod("a")
    queue.push_or_update(pod, now=0)
    for _ in range(PROMPT_TRIES):
        queue.pop(0, 1)
        queue.done(Nominated(pod=pod, message="", reasons=(), wake=ClusterEvent.NODE, node_claim="claim"), now=0)
        queue.retry_at(pod.metadata.uid, 0)
    queue.wake_nominated("claim", now=1)
    queue.pop(1, 1)
    queue.done(Unschedulable(pod=pod, message="", reasons=(), wake=ClusterEvent.SLICES), now=1)

    queue.wake(ClusterEvent.SLICES, now=1)

    assert queue.pop(1, 1) == (pod,)
