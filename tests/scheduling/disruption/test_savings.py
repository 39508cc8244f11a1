"""A node is consolidated only if its pods come back, and if that saves more than the work that they lose."""

import pytest
from msgspec.structs import replace

from dra_cases.call_counts import calls_to
from dra_cases.fleet import NOW, Fleet
from dra_cases.fleet_steps import Api, bring_up
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.disruption import AbandonDecision, DisruptionView, Remove, WhatIfOptions, next_decision
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.ids import ObjectKey

HOUR = 3_600
READY = Condition(type="Ready", status="True")
TOO_DEAR = "the work that pod default/{} would lose costs more than the removal saves"
STAYS = {"karpenter.sh/do-not-disrupt": "true"}
JOB = OwnerReference(api_version="batch/v1", kind="Job", name="j", uid="j", controller=True)
WORKFLOW = OwnerReference(api_version="argoproj.io/v1alpha1", kind="Workflow", name="w", uid="w", controller=True)


def run(fleet, name, node, hours=0.0, *, left=None, owners=None, **more):
    """Add a pod with one GPU that has run for so many hours, and whose time limit leaves it `left` more."""
    limit = {} if left is None else {"activeDeadlineSeconds": int((hours + left) * HOUR)}
    fleet.pod(name, node, gpus=1, **more | {"spec": more.get("spec", {}) | limit})
    pod = fleet.cluster.pod(ObjectKey("default", name))
    meta = pod.metadata if owners is None else replace(pod.metadata, owner_references=owners)
    status = replace(pod.status, start_time=time_of(seconds_of(NOW) - hours * HOUR))
    fleet.cluster.apply(replace(pod, metadata=meta, status=status))


def batch_job(retries):
    template = {"spec": {"containers": [{"name": "main"}]}}
    meta = {"name": "j", "uid": "j", "namespace": "default"}
    spec = {"backoffLimit": retries, "completions": 1, "parallelism": 1, "template": template}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": spec}


def decided(fleet):
    """Return the decision, and by node why each stays."""
    told = []
    decision = next_decision(DisruptionView(fleet.cluster), WhatIfOptions(now=NOW), tell=told.append)
    return decision, {one.claim.status.node_name: one.message for one in told}


def oversized(**pod):
    """One pod on a node for 1.80 an hour. A node for it alone costs 1."""
    fleet = Fleet()
    fleet.node("a", "gpu-2")
    run(fleet, "p", "a", **pod)
    return fleet


def needless(**pod):
    """One pod on a node for 1 an hour, and room for it on a node that stays."""
    fleet = Fleet()
    fleet.node("a")
    fleet.node("b", "gpu-4", notes=STAYS)
    run(fleet, "p", "a", **pod)
    return fleet


@pytest.mark.parametrize("fleet_of", [oversized, needless])
@pytest.mark.parametrize(
    ("owners", "retries", "why"),
    [
        ((), 6, "pod default/p has no controller, and would not be recreated"),
        ((WORKFLOW,), 6, "pod default/p is not known to be recreated"),
        ((JOB,), 0, "pod default/p is not known to be recreated"),
        ((JOB,), 1, "pod default/p could use up the last retry of its Job"),
        ((JOB,), 2, None),
    ],
)
@pytest.mark.parametrize("scheduler", ["dra-scheduler", "default-scheduler"])
def test_a_pod_that_may_not_come_back_keeps_its_node(fleet_of, owners, retries, why, scheduler):
    fleet = fleet_of(owners=owners, left=24, spec={"schedulerName": scheduler})
    fleet.show(batch_job(retries))

    decision, told = decided(fleet)

    assert (decision is None, told.get("a")) == (bool(why), why)


CHECKPOINT = {"dra-scheduler.dev/last-checkpoint": time_of(seconds_of(NOW) - HOUR)}
PAYS = {
    # The replacement saves 19.20 in a day, which is 10.67 hours at 1.80.
    "ten hours and a restart": (oversized, {"hours": 10}, True),
    "a little more": (oversized, {"hours": 10.25}, False),
    "a day at most": (oversized, {"hours": 10.25, "left": 100}, False),
    "an end in four hours": (oversized, {"hours": 1, "left": 4}, True),
    "an end in three hours": (oversized, {"hours": 1, "left": 3}, False),
    "a slow end": (oversized, {"hours": 10, "spec": {"terminationGracePeriodSeconds": 900}}, False),
    "a checkpoint": (oversized, {"hours": 100, "notes": CHECKPOINT}, True),
    "the whole price is saved": (needless, {"hours": 23}, True),
    "more than a day is lost": (needless, {"hours": 24}, False),
    "an end before the restart is over": (needless, {"left": 0.4}, False),
}


@pytest.mark.parametrize(("fleet_of", "pod", "goes"), PAYS.values(), ids=PAYS)
def test_the_lost_work_must_cost_less_than_the_removal_saves(fleet_of, pod, goes):
    decision, told = decided(fleet_of(**pod))

    assert (decision is not None, told.get("a")) == (goes, None if goes else TOO_DEAR.format("p"))


@pytest.mark.parametrize("beside_a_service", [False, True])
@pytest.mark.parametrize(
    ("pod", "goes"),
    [
        ({"hours": 0.4}, True),
        ({"hours": 0.6}, False),
        ({"hours": 18, "left": 20}, True),
        ({"hours": 18, "notes": {"dra-scheduler.dev/last-checkpoint": NOW}}, True),
    ],
)
def test_the_saving_counts_for_an_hour_if_the_end_of_a_job_is_unknown(pod, goes, beside_a_service):
    fleet = needless(owners=(JOB,), **pod)
    fleet.show(batch_job(6))
    if beside_a_service:
        fleet.pod("worker", "a", born=NOW, notes={"dra-scheduler.dev/last-checkpoint": NOW})

    later = WhatIfOptions(now=time_of(seconds_of(NOW) + 60))

    assert (next_decision(DisruptionView(fleet.cluster), later) is not None) == goes


@pytest.mark.parametrize("scheduler", ["dra-scheduler", "default-scheduler"])
@pytest.mark.parametrize(("labels", "goes"), [({}, True), ({"notebook-name": "n"}, False)], ids=["replica", "notebook"])
def test_a_replica_loses_only_its_restart(scheduler, labels, goes):
    more = {"hours": 500, "serves": True, "labels": labels, "spec": {"schedulerName": scheduler}}
    fleet = needless(**more)
    run(fleet, "other", "b", **more)
    for name in ("p", "other"):
        pod = fleet.cluster.pod(ObjectKey("default", name))
        fleet.cluster.apply(replace(pod, status=replace(pod.status, conditions=(READY,))))

    decision, told = decided(fleet)

    assert (decision is not None, told.get("a")) == (goes, None if goes else TOO_DEAR.format("p"))


@pytest.mark.parametrize(("hours", "types"), [(0, ("gpu-1", "gpu-2")), (14, ("gpu-1",))])
def test_a_replacement_keeps_only_the_types_that_pay_for_the_lost_work(hours, types):
    fleet = Fleet()
    fleet.node("a", "gpu-4")
    run(fleet, "p", "a", hours)

    (claim,) = decided(fleet)[0].created

    assert next(one.values for one in claim.spec.requirements if one.key.endswith("instance-type")) == types


def four_small_nodes(*pods):
    """Each costs 1 an hour, and one for all four pods costs 3."""
    fleet = Fleet({"gpu-1": {"price": "1", "gpus": 1}, "gpu-4": {"price": "3", "gpus": 4}})
    for number, pod in enumerate(pods):
        fleet.node(f"n{number}")
        run(fleet, f"p{number}", f"n{number}", **pod)
    return fleet


MERGES = {
    "young pods": ([{"hours": 5}] * 4, 4),
    "the losses add up": ([{"hours": 6}] * 4, 0),
    "three nodes would be empty in five hours": ([{}, *[{"left": 5}] * 3], 0),
    "one pod would not come back": ([{"owners": ()}, {}, {}, {}], 0),
}


@pytest.mark.parametrize(("pods", "count"), MERGES.values(), ids=MERGES)
def test_a_merge_weighs_the_work_of_all_its_nodes(pods, count):
    decision, _ = decided(four_small_nodes(*pods))

    assert len(decision.claims if decision else ()) == count


def test_a_merge_asks_no_queue_about_nodes_that_do_not_pay():
    view, options = DisruptionView(four_small_nodes(*[{"hours": 30}] * 4).cluster), WhatIfOptions(now=NOW)

    assert calls_to(lambda: next_decision(view, options, most=0), DisruptionView.lost_pod) == [0]


@pytest.mark.parametrize("hours", [6, 20])
def test_the_nodes_of_a_merge_that_loses_too_much_work_say_so(hours):
    _, told = decided(four_small_nodes(*[{"hours": hours}] * 4))

    why = "but the work that their pods would lose costs more than that saves"
    assert set(told.values()) == {f"4 nodes could be merged for 3 instead of 4 an hour, {why}"}


@pytest.mark.parametrize(("minutes", "goes"), [(25, True), (90, False)])
def test_no_pod_is_moved_to_room_that_a_slow_pod_still_holds(minutes, goes):
    fleet = Fleet()
    fleet.node("a")
    fleet.node("b", notes=STAYS)
    run(fleet, "p", "a")
    run(fleet, "slow", "b")
    pod, end = fleet.cluster.pod(ObjectKey("default", "slow")), time_of(seconds_of(NOW) + 60 * minutes)
    fleet.cluster.apply(replace(pod, metadata=replace(pod.metadata, deletion_timestamp=end)))

    assert (next_decision(DisruptionView(fleet.cluster, now=NOW), WhatIfOptions(now=NOW)) is not None) == goes


def test_a_long_job_does_not_ride_on_the_saving_of_other_nodes():
    fleet = needless(hours=25)
    for name in "cd":
        fleet.node(name, "gpu-4")
        run(fleet, f"of-{name}", name)

    assert "claim-a" not in [one.name for one in decided(fleet)[0].claims]


def test_drift_does_not_weigh_the_work_of_a_pod_that_never_ends():
    fleet = oversized(hours=100)
    fleet.pool("pool", template={"expireAfter": "1000h"})
    api = Api(fleet)
    api.take(api.begin())
    api.settle()
    bring_up(api)

    assert [(type(one), one.reason) for one in api.steps()] == [(Remove, "Drifted")]


@pytest.mark.parametrize(
    ("minutes", "retries", "why"),
    [(5, 6, ""), (15, 6, TOO_DEAR.format("p")), (5, 1, "pod default/p could use up the last retry of its Job")],
)
def test_the_last_check_asks_again_once_the_replacement_is_ready(minutes, retries, why):
    api = Api(oversized(hours=10, left=48, owners=(JOB,)))
    api.fleet.show(batch_job(6))
    api.take(api.begin())
    api.settle()
    bring_up(api)
    api.fleet.show(batch_job(retries))

    (step,) = api.steps(time_of(seconds_of(NOW) + 60 * minutes))

    assert (type(step), step.notice if why else "") == (AbandonDecision if why else Remove, why)


def test_a_merge_that_has_begun_is_finished_although_its_last_node_would_not_pay_alone():
    api = Api(four_small_nodes({}, {}, {}, {}))
    api.take(api.begin())
    api.settle()
    bring_up(api)
    api.take(api.steps()[:3])

    assert [type(one) for one in api.steps()] == [Remove]
