"""An expired or drifted node takes no new pods, and waits for its jobs."""

import pytest
from msgspec.structs import replace

from dra_cases.fleet import NOW, Fleet
from dra_cases.fleet_steps import Api
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster.missing_nodes import MissingNodes
from dra_scheduling.cycle.nodes.disrupt import Disruptor
from dra_scheduling.cycle.reporter import SILENT
from dra_scheduling.cycle.timers import NO_DEADLINES
from dra_scheduling.disruption import Close, DisruptionView, MarkClosed, WhatIfOptions, first_steps, next_decision
from dra_scheduling.inventory.replacements import CLOSED
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.decision_annotations import record_of

NEVER = {"consolidateAfter": "Never"}
EDITED = {"expireAfter": "1000h"}
CLOSES = ["mark closed pool/a", "close a"]


def after(hours):
    return time_of(seconds_of(NOW) + 3_600 * hours)


def aged(reason, grace="", **node):
    """Node `a` has just expired or drifted, and node `b` has room for its pods."""
    fleet, template = Fleet(disruption=NEVER), {"terminationGracePeriod": grace} if grace else {}
    if reason == "Expired":
        fleet.pool("pool", template=template, disruption=NEVER)
    fleet.node("a", "gpu-2", claim={"expireAfter": "24h"} if reason == "Expired" else {}, **node)
    if reason == "Drifted":
        fleet.pool("pool", template=template | EDITED, disruption=NEVER)
    fleet.node("b", "gpu-2")
    return Api(fleet)


def add_job(fleet, name="job", node="a", **more):
    fleet.pod(name, node, **{"owner": "Job"} | more)


def play(api, now=NOW):
    """Take all steps and decisions, and return what was written. Each step is derived from the objects alone."""
    api.taken.clear()
    api.settle(now)
    if decision := next_decision(DisruptionView(api.fleet.cluster), WhatIfOptions(now=now)):
        api.take(first_steps(decision, now))
        api.settle(now)
    return list(api.taken)


def closed(fleet):
    return [name for name, state in sorted(fleet.cluster.nodes.items()) if state.node.spec.taints]


both = pytest.mark.parametrize("reason", ["Expired", "Drifted"])


@both
@pytest.mark.parametrize(
    "more",
    [{}, {"spec": {"schedulerName": "default-scheduler"}}, {"spec": {"tolerations": [{"operator": "Exists"}]}}],
    ids=["ours", "another scheduler's", "tolerant"],
)
def test_the_node_closes_and_goes_once_its_job_has_ended(reason, more):
    api = aged(reason)
    add_job(api.fleet, **more)

    assert play(api) == CLOSES
    assert record_of(api.fleet.claim_of("a"), CLOSED).reason == reason
    assert MissingNodes(api.fleet.cluster).shortage() is None
    assert play(api, after(500)) == []

    api.fleet.cluster.remove(Pod, ObjectKey("default", "job"))

    assert play(api, after(500)) == ["mark pool/a", "remove pool/a"]


@both
@pytest.mark.parametrize(("is_bare", "steps"), [(True, CLOSES), (False, ["mark pool/a", "close a", "remove pool/a"])])
def test_a_bare_pod_is_a_job_and_the_pod_of_a_deployment_is_none(reason, is_bare, steps):
    api = aged(reason)
    api.fleet.pod("p", "a")
    pod = api.fleet.cluster.pod(ObjectKey("default", "p"))
    if is_bare:
        api.fleet.cluster.apply(replace(pod, metadata=replace(pod.metadata, owner_references=())))

    assert play(api) == steps


@both
def test_the_wait_ends_with_the_termination_grace_period_of_the_pool(reason):
    api = aged(reason, "2h")
    add_job(api.fleet, notes={"karpenter.sh/do-not-disrupt": "true"})

    assert play(api) == CLOSES
    assert record_of(api.fleet.claim_of("a"), CLOSED).message.endswith(f"its jobs have ended, or from {after(2)}")
    assert play(api, after(1.99)) == []
    assert play(api, after(2)) == ["mark pool/a", "remove pool/a"]


@pytest.mark.parametrize(("reason", "steps"), [("Expired", CLOSES), ("Drifted", [])])
def test_a_period_of_ages_is_no_error_although_such_a_pool_launches_nothing(reason, steps):
    api = aged(reason, "99999999999h")
    add_job(api.fleet)

    assert play(api) == steps


@both
def test_a_job_that_comes_just_before_the_taint_keeps_the_node(reason):
    api = aged(reason)
    api.take(api.steps() or api.begin())
    add_job(api.fleet)

    assert play(api) == ["close a", "give up pool/a", "mark closed pool/a"]


@both
def test_a_node_of_karpenter_is_left_to_it(reason):
    api = aged(reason, group="karpenter.k8s.aws")
    add_job(api.fleet)

    assert play(api) == []


def test_a_drift_that_is_undone_opens_the_node_again():
    api = aged("Drifted")
    add_job(api.fleet)
    play(api)
    api.fleet.pool("pool", disruption=NEVER)
    api.taken.clear()

    api.settle()

    assert api.taken == ["mark open pool/a", "reopen a"]


def drifted_pool(budget):
    """Four drifted nodes, each with a job."""
    fleet = Fleet()
    for name in "abcd":
        fleet.node(name)
        add_job(fleet, f"of-{name}", name)
    fleet.pool("pool", template=EDITED, disruption=NEVER | {"budgets": [{"nodes": budget}]})
    return Api(fleet)


@pytest.mark.parametrize(("budget", "first", "a_day_later"), [("0", 0, 0), ("1", 1, 2), ("100%", 2, 2)])
def test_drifted_nodes_close_in_turns(budget, first, a_day_later):
    api, counts = drifted_pool(budget), []
    for hours in (0, 23, 24):
        play(api, after(hours))
        counts.append(len(closed(api.fleet)))

    assert counts == [first, first, a_day_later]


def fail(fleet, kind, **status):
    known = fleet.cluster.inventory.instance_types[kind]
    fleet.cluster.apply(replace(known, status=replace(known.status, **status)))


@pytest.mark.parametrize("failure", ["launch", "registration"])
def test_drifted_nodes_are_open_while_their_type_keeps_failing(failure):
    api, counts = drifted_pool("1"), []
    for failures, hours in ((2, 0), (3, 0), (0, 0), (3, 24), (3, 25)):
        fail(api.fleet, "gpu-1", **{f"{failure}_failures": failures, f"{failure}_retry_after": after(1)})
        play(api, after(hours))
        counts.append(len(closed(api.fleet)))

    assert counts == [1, 0, 1, 0, 1]


@pytest.mark.parametrize(("kind", "closing"), [("gpu-2", ["a"]), ("mistyped", [])])
def test_a_node_closes_only_if_its_pool_has_a_type_to_launch(kind, closing):
    api = drifted_pool("1")
    only = {"key": "node.kubernetes.io/instance-type", "operator": "In", "values": [kind]}
    api.fleet.pool("pool", template={"requirements": [only]}, disruption=NEVER | {"budgets": [{"nodes": "1"}]})

    play(api)

    assert closed(api.fleet) == closing


def test_a_waiting_node_leaves_the_budget_to_one_that_can_go():
    api = drifted_pool("1")
    play(api)
    api.fleet.cluster.remove(Pod, ObjectKey("default", "of-d"))

    assert play(api) == ["mark pool/d", "close d", "remove pool/d"]


def test_a_node_is_not_empty_while_a_job_runs_that_tolerates_its_drain():
    fleet = Fleet()
    fleet.node("a")
    add_job(fleet, spec={"tolerations": [{"operator": "Exists"}]})

    assert play(Api(fleet)) == []


@both
def test_it_closes_although_pods_wait_all_the_time(reason):
    fleet, now = aged(reason).fleet, seconds_of(NOW)
    add_job(fleet)
    disruptor, looks = Disruptor(fleet.cluster, 10.0, deadlines=NO_DEADLINES, reporter=SILENT), {}

    for second in range(15):
        if steps := disruptor.steps(now + second, is_quiet=False):
            looks[second] = [type(one) for one in steps]
            disruptor.written(frozenset())

    assert looks == {0: [MarkClosed, Close], 10: [MarkClosed, Close]}
