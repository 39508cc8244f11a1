"""A node goes only if the queues of its pods would admit their replacements."""

import pytest
from msgspec.structs import replace

from dra_cases.call_counts import calls_to
from dra_cases.fleet import NOW, Fleet
from dra_cases.fleet_steps import Api
from dra_scheduling.cluster.restarts import REFUSED_BY_QUEUE, first_lost_pod, queue_refusals
from dra_scheduling.disruption import (
    AbandonDecision,
    DisruptionView,
    Remove,
    WhatIfOptions,
    next_decision,
    simulate_without,
)
from dra_scheduling.inventory.replacements import DISRUPTION
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.nodeclaims.decision_annotations import annotated

STAYS = {"karpenter.sh/do-not-disrupt": "true"}
REFUSED = "pod default/of-a would not be admitted by its queue again"
FIRM = {"kai.scheduler/queue": "team", "kai.scheduler/preemptibility": "non-preemptible"}


def queue(name, quota=-1, limit=-1, **spec):
    spec |= {"resources": {"gpu": {"quota": quota, "limit": limit}}}
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def namespace(name, queue_name):
    meta = {"name": name, "labels": {"dra-scheduler.dev/queue": queue_name}}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": meta}


def add_pod(fleet, name, node="", labels=FIRM, **more):
    containers = [{"name": "main", "resources": {"requests": {"nvidia.com/gpu": "1"}}}]
    fleet.pod(name, node, labels=labels, spec={"containers": containers}, **more)


def three_pods(*objects, labels=FIRM):
    """One pod with a GPU on each of three nodes. The last node stays, and has room for all."""
    fleet = Fleet()
    fleet.show(*objects)
    for name in "abc":
        fleet.node(name, "cpu-8", notes=STAYS if name == "c" else {})
        node = fleet.cluster.nodes[name].node
        offered = node.status.allocatable | {"nvidia.com/gpu": node.status.allocatable["cpu"]}
        meta = replace(node.metadata, labels=node.metadata.labels | {"model": "old" if name == "c" else "new"})
        fleet.cluster.apply(replace(node, metadata=meta, status=replace(node.status, allocatable=offered)))
        add_pod(fleet, f"of-{name}", name, labels)
    return fleet


def stuck(fleet, *nodes):
    return [one.message for one in simulate_without(fleet.cluster, nodes, WhatIfOptions(now=NOW)).stuck]


BORROWS = {"kai.scheduler/queue": "team"}
QUEUES = {
    "a full quota": ([queue("team", 3)], FIRM, ""),
    "a cut quota": ([queue("team", 2)], FIRM, "quota for non-preemptible pods: 3 > 2"),
    "a cut quota, for borrowers": ([queue("team", 2)], BORROWS, ""),
    "a full limit": ([queue("team", 0, 3)], BORROWS, ""),
    "a lowered limit": ([queue("team", 0, 2)], BORROWS, "queue team would exceed its gpu limit"),
    "the parent's limit": ([queue("top", 0, 2), queue("team", 0, parentQueue="top")], BORROWS, "queue top would"),
    "a pause that lets pods be replaced": ([queue("team", 3, stopPolicy="Hold")], FIRM, ""),
    "a pause that drains": ([queue("team", 3, stopPolicy="HoldAndDrain")], FIRM, "is paused"),
    "a deleted queue": ([queue("other", 3)], BORROWS, "team"),
    "the queue of another namespace": ([queue("team", 3), namespace("theirs", "team")], BORROWS, "namespace"),
}


@pytest.mark.parametrize(("objects", "labels", "why"), QUEUES.values(), ids=QUEUES)
def test_a_preview_and_a_consolidation_ask_the_queue(objects, labels, why):
    fleet, told = three_pods(*objects, labels=labels), []

    decision = next_decision(DisruptionView(fleet.cluster), WhatIfOptions(now=NOW), tell=told.append)

    assert [why in one for one in stuck(fleet, "a")] == [True] * bool(why)
    assert (decision is None) == bool(why)
    assert [one.message for one in told if one.claim.name == "claim-a"] == [REFUSED] * bool(why)


@pytest.mark.parametrize(("quota", "goes"), [(3, True), (2, False)])
def test_drift_asks_the_queue(quota, goes):
    fleet = three_pods(queue("team", quota))
    fleet.pool("pool", template={"expireAfter": "1000h"}, disruption={"consolidateAfter": "Never"})

    assert (next_decision(DisruptionView(fleet.cluster), WhatIfOptions(now=NOW)) is not None) == goes


@pytest.mark.parametrize(("quota", "steps"), [(3, ["mark", "close", "remove"]), (2, ["mark closed", "close"])])
def test_expiry_asks_the_queue(quota, steps):
    api = Api(three_pods(queue("team", quota)))
    claim = api.fleet.claim_of("a")
    api.fleet.cluster.apply(replace(claim, spec=replace(claim.spec, expire_after="1h")))

    api.settle()

    assert [one.rpartition(" ")[0] for one in api.taken] == steps


def test_a_pod_that_may_not_borrow_is_not_moved_to_a_model_whose_quota_is_used_up():
    team = queue("team", 3)
    team["spec"]["deviceResources"] = [{"name": "old", "nodeSelector": {"model": "old"}, "quota": 1}]

    assert len(stuck(three_pods(team), "a", "b")) == 2


def test_pods_that_leave_together_count_together():
    fleet = three_pods(queue("team", 2))
    pods = [fleet.cluster.pod(ObjectKey("default", name)) for name in ("of-a", "of-b")]

    assert first_lost_pod(fleet.cluster, pods) == (pods[1].key, REFUSED_BY_QUEUE)
    assert len(stuck(fleet, "a", "b")) == 1


def test_a_pod_without_a_controller_spares_the_trial_of_the_queues():
    fleet = three_pods(queue("team", 2))
    asking, bare = (fleet.cluster.pod(ObjectKey("default", name)) for name in ("of-a", "of-b"))
    fleet.cluster.apply(bare := replace(bare, metadata=replace(bare.metadata, owner_references=())))

    assert first_lost_pod(fleet.cluster, [asking, bare]).key == bare.key
    assert calls_to(lambda: first_lost_pod(fleet.cluster, [asking, bare]), queue_refusals) == [0]


def test_the_pods_of_an_earlier_decision_come_first():
    fleet = three_pods(queue("team", 2))
    fleet.cluster.apply(annotated(fleet.claim_of("b"), {DISRUPTION: "{}"}))

    assert len(stuck(fleet, "a")) == 1


def add_waiting(fleet, priority, labels=FIRM):
    """Add a pending pod of another workload. All others of a fleet have the same owner, and so are one job."""
    add_pod(fleet, "waiting", labels=labels, owner="StatefulSet")
    pod = fleet.cluster.pod(ObjectKey("default", "waiting"))
    meta = replace(pod.metadata, owner_references=(replace(pod.metadata.controller, name="other", uid="other"),))
    fleet.cluster.apply(replace(pod, metadata=meta, spec=replace(pod.spec, priority=priority)))


def bound_by_request(fleet, name):
    pod = fleet.cluster.pod(ObjectKey("default", name))
    spec = {"podName": name, "podUID": pod.metadata.uid, "selectedNode": pod.spec.node_name}
    kind = {"apiVersion": "scheduling.run.ai/v1alpha2", "kind": "BindRequest"}
    fleet.show(
        kind | {"metadata": {"name": name, "namespace": "default"}, "spec": spec, "status": {"phase": "Succeeded"}}
    )


@pytest.mark.parametrize("has_request", [False, True])
@pytest.mark.parametrize(("priority", "is_lost"), [(0, True), (-1, False)])
def test_a_waiting_pod_that_is_ahead_in_line_would_take_the_quota(priority, is_lost, has_request):
    fleet = three_pods(queue("team", 3))
    if has_request:
        bound_by_request(fleet, "of-a")
    add_waiting(fleet, priority)
    running = fleet.cluster.pod(ObjectKey("default", "of-a"))

    assert bool(stuck(fleet, "a")) == is_lost
    assert bool(queue_refusals(fleet.cluster, [running], waiting=fleet.cluster.pending())) == is_lost
    assert len(fleet.cluster.placements.living(running)) == has_request


@pytest.mark.parametrize(("running", "waiting", "is_lost"), [("low", "high", True), ("high", "low", False)])
def test_the_line_goes_by_the_priorities_of_jobs_which_the_pods_specs_may_lack(running, waiting, is_lost):
    kind = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
    classes = (kind | {"metadata": {"name": name}, "value": value} for name, value in (("low", 100), ("high", 125)))
    fleet = three_pods(queue("team", 3), *classes, labels=FIRM | {"priorityClassName": running})
    add_waiting(fleet, -1 if is_lost else 100, FIRM | {"priorityClassName": waiting})

    assert bool(stuck(fleet, "a")) == is_lost


@pytest.mark.parametrize(("limit", "is_lost"), [(2, False), (1, True)])
def test_a_pod_is_not_moved_to_a_model_that_its_queue_has_no_room_for(limit, is_lost):
    team = queue("team", 3)
    team["spec"]["deviceResources"] = [{"name": "old", "nodeSelector": {"model": "old"}, "limit": limit}]
    fleet = three_pods(team, labels=BORROWS)

    assert len(stuck(fleet, "a", "b")) == 1 + is_lost


@pytest.mark.parametrize(("quota", "step"), [(3, Remove), (1, AbandonDecision)])
def test_the_last_check_sees_a_quota_that_was_cut_since_the_decision(quota, step):
    api = Api(three_pods(queue("team", 3)))
    api.take(api.begin())
    api.take(api.steps())
    api.fleet.show(queue(name="team", quota=quota))

    assert {type(one) for one in api.steps()} == {step}
