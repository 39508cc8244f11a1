"""How decisions are carried out, one write after the other, and what becomes of them if a process is killed."""

import pytest
from msgspec.structs import replace

from dra_cases import fleet as fleets
from dra_cases.fleet import DRIVER, NOW, Fleet
from dra_cases.fleet_steps import Api, bring_up, replacements
from dra_loop.decide_pods import decide_pods
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cycle.nodes.gang_batches import node_holds
from dra_scheduling.cycle.pending.vanished_slices import VanishedSlices
from dra_scheduling.disruption import (
    AbandonDecision,
    Create,
    DisruptionView,
    MarkNodeClaim,
    Remove,
    Reopen,
    Uncordon,
    WhatIfOptions,
    is_under_way,
    next_decision,
    next_steps,
)
from dra_scheduling.disruption.pool_excess import over_limits
from dra_scheduling.fit.plugins.node_unschedulable import UNSCHEDULABLE
from dra_scheduling.inventory.replacements import CORDONED, OVER_LIMITS
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.provisioning import plan
from dra_scheduling.state.assignments import Assignment

LATER = "2026-01-02T00:02:00Z"


def oversized() -> Api:
    """One pod on a node that is too large: the decision is to replace it by a smaller one."""
    fleet = Fleet()
    fleet.node("a", "gpu-4")
    fleet.pod("one", "a", gpus=1)
    return Api(fleet)


def test_an_empty_node_is_marked_closed_looked_at_again_and_deleted() -> None:
    fleet = Fleet()
    fleet.node("a")
    api = Api(fleet)

    api.take(api.begin())
    api.settle()

    assert api.taken == ["mark pool/a", "close a", "remove pool/a"]


def test_a_replacement_is_there_before_its_node_goes() -> None:
    api = oversized()

    api.take(api.begin())
    api.settle()
    waiting = list(api.taken)
    assert is_under_way(api.fleet.cluster)
    bring_up(api)
    api.settle()

    assert not is_under_way(api.fleet.cluster)
    assert waiting == ["create pool/new", "mark pool/a", "close a"]
    assert api.taken[3:] == ["remove pool/a"]


def test_a_replacement_keeps_its_devices_for_the_pods_that_it_was_made_for() -> None:
    api = oversized()
    api.take(api.begin())
    (made,) = replacements(api)
    api.fleet.pod("late", gpus=2)
    late = api.fleet.cluster.pod(ObjectKey("default", "late"))
    assert late is not None

    found = plan(api.fleet.cluster, [late])

    assert found.nominations[0].node_claim not in {"", made.name}


@pytest.mark.parametrize("written", range(3))
def test_a_kill_after_any_write_of_a_decision_changes_nothing_in_the_end(written: int) -> None:
    api = oversized()

    api.take(api.begin()[:written])
    if not written:
        api.take(api.begin())
    api.settle()
    bring_up(api)
    api.settle()

    assert api.taken == ["create pool/new", "mark pool/a", "close a", "remove pool/a"]


def test_a_node_stays_if_what_replaces_it_does_not_come_up() -> None:
    api = oversized()
    api.take(api.begin())
    api.settle()
    (claim,) = replacements(api)
    failed = Condition(type="Launched", status="False", reason="InsufficientCapacity")
    api.fleet.cluster.apply(replace(claim, status=replace(claim.status, conditions=(failed,))))

    api.settle()

    assert api.taken[3:] == ["remove pool/new", "give up pool/a", "reopen a"]
    assert next_decision(DisruptionView(api.fleet.cluster), WhatIfOptions(now=LATER)) is None


def test_a_replacement_that_takes_too_long_is_given_up() -> None:
    api = oversized()
    api.take(api.begin())
    api.settle()

    api.settle("2026-01-02T01:01:00Z")

    assert api.taken[3:] == ["remove pool/new", "give up pool/a", "reopen a"]


@pytest.mark.parametrize("notes", [{"karpenter.sh/do-not-disrupt": "true"}, {"kai.scheduler/safe-to-disrupt": "false"}])
def test_a_node_that_got_a_protected_pod_meanwhile_stays(notes) -> None:
    api = oversized()
    api.take(api.begin())
    api.settle()
    bring_up(api)
    api.fleet.pod("late", "a", notes=notes)

    api.settle()

    assert api.taken[3:] == ["give up pool/a", "reopen a"]


def test_a_node_stays_if_its_replica_has_become_the_only_one() -> None:
    api = Api(fleet := Fleet())
    for name in "ab":
        fleet.node(name, "gpu-2")
        fleet.pod(name, name, gpus=1, serves=True)
    api.take(api.begin())
    api.take(api.steps())
    assert list(map(type, api.steps())) == [Remove]
    fleet.pod("b", "b", serves=True, phase="Failed")

    (step,) = api.steps()

    assert (type(step), step.notice) == (AbandonDecision, "a pod on it is needed to keep ReplicaSet default/o up")


@pytest.mark.parametrize(
    ("change", "goes"), [("none", True), ("replaced", False), ("to go", False), ("down for long", True)]
)
def test_a_drifted_node_stays_if_it_has_got_the_last_ready_replica_and_another_is_coming(change, goes) -> None:
    api = Api(fleet := Fleet(disruption={"consolidateAfter": "Never"}))
    for name in "ab":
        fleet.node(name)
        fleet.pod(name, name, gpus=1, serves=True)
    fleet.pool("pool", template={"expireAfter": "100h"}, disruption={"consolidateAfter": "Never"})
    api.take(api.begin())
    api.settle()
    bring_up(api)
    if change == "to go":
        other = fleet.claim_of("b")
        fleet.cluster.apply(replace(other, metadata=replace(other.metadata, deletion_timestamp=NOW)))
    elif change != "none":
        fleet.pod("b", "b", serves=True, phase="Pending", born=NOW if change == "replaced" else fleets.BORN)

    (step,) = api.steps()

    assert (type(step), "last ready replica" in step.notice) == ((Remove, False) if goes else (AbandonDecision, True))


def replaced_at_the_limit() -> tuple[Api, str]:
    """The replacement in a pool of one node is up, and the old node has got a pod that must stay."""
    api = oversized()
    api.fleet.pool("pool", spec={"limits": {"nodes": "1"}})
    api.take(api.begin())
    api.settle()
    bring_up(api)
    api.fleet.pod("late", "a", notes={"karpenter.sh/do-not-disrupt": "true"})
    (new,) = api.fleet.cluster.nodes.keys() - {"a"}
    return api, new


def test_an_unused_replacement_over_the_limit_goes_when_its_node_stays() -> None:
    api, new = replaced_at_the_limit()

    api.settle()

    assert api.taken[3:] == ["give up pool/a", f"close {new}", f"remove pool/{new}", "reopen a"]


def attempt(api: Api, name: str, now: float = 0.0):
    """Return the outcome of a pending pod, with the nodes held as the loop holds them."""
    cluster = api.fleet.cluster
    cluster.gang_nodes.update(node_holds(cluster, (), {}, now))
    return decide_pods(cluster, [cluster.pod(ObjectKey("default", name))]).outcomes[0]


def test_no_pod_is_placed_on_a_replacement_over_the_limit_so_that_it_can_go() -> None:
    api, new = replaced_at_the_limit()
    api.fleet.pod("next", "")

    assert "its NodePool is over its limits" in attempt(api, "next").message
    api.settle()

    assert api.taken[3:] == ["give up pool/a", f"close {new}", f"remove pool/{new}", "reopen a"]


def drained(limit: int) -> Api:
    """The old NodeClaim is being deleted and its pod is gone, while another pod has been waiting for a GPU."""
    api = oversized()
    api.fleet.pool("pool", spec={"limits": {"nodes": str(limit)}})
    api.take(api.begin())
    api.settle()
    bring_up(api)
    api.fleet.pod("waiting", "", gpus=1)
    old = api.fleet.claim_of("a")
    api.fleet.cluster.apply(replace(old, metadata=replace(old.metadata, deletion_timestamp=NOW)))
    api.fleet.cluster.remove(Pod, ObjectKey("default", "one"))
    return api


def test_a_pod_that_waits_for_the_limits_leaves_the_replacement_to_the_drained_pods_successor() -> None:
    api, now = drained(limit=1), seconds_of(NOW) + 5

    assert "its NodePool is over its limits" in attempt(api, "waiting", now).message
    api.fleet.pod("successor", "", gpus=1, born=NOW)
    assert isinstance(attempt(api, "successor", now), Assignment)


@pytest.mark.parametrize(("limit", "seconds", "is_gone"), [(1, 600, False), (1, 5, True), (2, 5, False)])
def test_it_gets_that_room_after_a_while_or_at_once_if_the_successor_can_get_a_node(
    limit: int, seconds: int, *, is_gone: bool
) -> None:
    api = drained(limit)
    if is_gone:
        api.fleet.remove_node(api.fleet.claim_of("a"))

    assert isinstance(attempt(api, "waiting", seconds_of(NOW) + seconds), Assignment)


@pytest.mark.parametrize("limit", [1, 2])
def test_a_replacement_takes_other_pods_once_its_pool_is_within_the_limit(limit: int) -> None:
    api = oversized()
    api.fleet.pool("pool", spec={"limits": {"nodes": str(limit)}})
    api.take(api.begin())
    api.settle()
    api.fleet.pod("next", "")
    cluster = api.fleet.cluster
    assert bool(plan(cluster, cluster.pending()).extended) is (limit == 2)
    bring_up(api)

    if limit == 1:
        assert not isinstance(attempt(api, "next"), Assignment)
        api.settle()
        assert api.taken[3:] == ["remove pool/a"]
    assert isinstance(attempt(api, "next"), Assignment)


def test_a_replacement_over_the_limit_that_gets_a_pod_stays_and_the_old_node_takes_no_more() -> None:
    api, new = replaced_at_the_limit()
    api.take(api.steps())
    api.take(api.steps())
    api.fleet.pod("just-in-time", new)

    api.settle()
    assert api.taken[3:] == ["give up pool/a", f"close {new}", f"reopen {new}"]
    api.fleet.pool("pool", spec={"limits": {"nodes": "2"}})
    api.settle()
    assert api.taken[6:] == ["reopen a"]


def cordon(api: Api, name: str) -> None:
    """As after the registration, with the taint that Kubernetes adds."""
    node = api.fleet.cluster.nodes[name].node
    metadata = replace(node.metadata, annotations={OVER_LIMITS: CORDONED})
    spec = replace(node.spec, unschedulable=True, taints=(UNSCHEDULABLE,))
    api.fleet.cluster.apply(replace(node, metadata=metadata, spec=spec))


def test_our_cordon_does_not_keep_the_moving_pods_out_and_ends_with_the_old_node() -> None:
    api = oversized()
    api.fleet.pool("pool", spec={"limits": {"nodes": "1"}})
    api.take(api.begin())
    api.settle()
    bring_up(api)
    (new,) = api.fleet.cluster.nodes.keys() - {"a"}
    cordon(api, new)

    api.take(api.steps())

    assert api.taken[3:] == ["remove pool/a"]
    assert is_under_way(api.fleet.cluster)
    assert [(type(step), step.node) for step in api.steps()] == [(Uncordon, new)]


def test_the_status_names_a_replacement_that_is_left() -> None:
    api, _ = replaced_at_the_limit()
    api.take(api.steps())

    cluster = api.fleet.cluster
    assert over_limits(cluster, "pool", cluster.inventory.claims.values()).reason == "ReplacementLeft"


def test_consolidation_begins_with_a_pool_that_is_over_its_limits() -> None:
    fleet = Fleet()
    fleet.pool("tight", spec={"limits": {"nodes": "0"}})
    for name, pool in (("a", "pool"), ("b", "tight")):
        fleet.node(name, "gpu-4", pool)
        fleet.pod(f"on-{name}", name, gpus=2)

    assert [step.claim.status.node_name for step in Api(fleet).begin()] == ["b"]


def test_an_empty_node_that_got_a_pod_meanwhile_stays() -> None:
    fleet = Fleet()
    fleet.node("a")
    api = Api(fleet)
    api.take(api.begin())
    fleet.pod("late", "a")

    api.settle()

    assert api.taken == ["mark pool/a", "close a", "give up pool/a", "reopen a"]


def test_an_empty_node_whose_device_got_a_holder_meanwhile_stays() -> None:
    fleet = Fleet()
    fleet.node("a")
    api = Api(fleet)
    api.take(api.begin())
    fleet.show(fleets.claim("held", [DeviceID(DRIVER, "a", "gpu-0")], users=["elsewhere"]))

    api.settle()

    assert api.taken == ["mark pool/a", "close a", "give up pool/a", "reopen a"]


def test_a_replacement_whose_companions_were_never_made_goes_again() -> None:
    fleet = Fleet({"gpu-1": {"gpus": 1}, "old": {"gpus": 2}}, disruption={"consolidateAfter": "Never"})
    fleet.node("a", "old")
    fleet.pod("one", "a", gpus=1)
    fleet.pod("two", "a", gpus=1)
    fleet.remove_kind("old")
    api = Api(fleet)
    steps = api.begin()
    assert [type(step) for step in steps] == [Create, Create, MarkNodeClaim]

    api.take(steps[:1])
    api.settle()
    early = list(api.taken)
    api.settle(LATER)

    assert (early, api.taken[1:]) == (["create pool/new"], ["remove pool/new"])


def test_an_expired_node_of_a_service_goes_whatever_its_pods_and_budgets_say() -> None:
    fleet = Fleet(disruption={"budgets": [{"nodes": "0"}]})
    fleet.node("a", claim={"expireAfter": "23h"})
    fleet.pod("one", "a", notes={"karpenter.sh/do-not-disrupt": "true"})

    api = Api(fleet)
    api.take(api.steps())
    api.take(api.steps())

    assert api.taken == ["mark pool/a", "close a"]
    assert [(type(step), step.reason) for step in api.steps()] == [(Remove, "Expired")]


def test_a_taint_that_nobody_needs_any_more_is_taken_off() -> None:
    fleet = Fleet()
    fleet.node("a", taints=[{"key": "karpenter.sh/disrupted", "effect": "NoSchedule"}])

    assert Api(fleet).steps() == (Reopen(node="a", uid="uid-a"),)


def without_slices(fleet: Fleet, node: str) -> DisruptionView:
    """The view after the node's kubelet has deleted its slices."""
    vanished = VanishedSlices(fleet.cluster, 180.0)
    (pool,) = fleet.cluster.pools.on_node(fleet.cluster.nodes[node].place)
    for one in pool.slice_views:
        vanished.removing(one.indexed_slice.content, 0.0)
        fleet.cluster.remove(ResourceSlice, ObjectKey("", one.indexed_slice.name))
    return DisruptionView(fleet.cluster, vanished.awaited)


def test_a_node_that_lost_its_slices_stays_and_so_does_one_whose_pods_could_move_there() -> None:
    fleet = oversized().fleet
    fleet.node("restarted")
    assert next_decision(without_slices(fleet, "restarted"), WhatIfOptions(now=NOW)) is None


def test_nodes_without_such_devices_go_while_slices_are_awaited() -> None:
    fleet = Fleet()
    fleet.node("restarted")
    fleet.node("plain", "cpu-8")

    decision = next_decision(without_slices(fleet, "restarted"), WhatIfOptions(now=NOW))

    assert decision is not None
    assert decision.claims == (fleet.claim_of("plain"),)


def test_a_decision_is_neither_finished_nor_given_up_while_its_replacement_has_lost_its_slices() -> None:
    api = oversized()
    api.take(api.begin())
    api.settle()
    bring_up(api)
    (replacement,) = api.fleet.cluster.nodes.keys() - {"a"}

    assert next_steps(without_slices(api.fleet, replacement), WhatIfOptions(now=NOW)) == ()


def test_a_replacement_of_a_slow_type_has_its_launch_time_on_top() -> None:
    api = oversized()
    api.take(api.begin())
    api.settle()
    (claim,) = replacements(api)
    kind = api.fleet.cluster.inventory.instance_type("gpu-1")
    labels = claim.metadata.labels | {"node.kubernetes.io/instance-type": kind.name}
    api.fleet.cluster.apply(replace(kind, spec=replace(kind.spec, launch_timeout="2h")))
    api.fleet.cluster.apply(replace(claim, metadata=replace(claim.metadata, labels=labels)))

    api.settle("2026-01-02T02:59:00Z")
    assert api.taken[3:] == []
    api.settle("2026-01-02T03:01:00Z")
    assert api.taken[3:] == ["remove pool/new", "give up pool/a", "reopen a"]
