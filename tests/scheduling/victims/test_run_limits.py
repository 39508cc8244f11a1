"""A Queue's default and maximum run time, from the refusal to the eviction."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_reports.explain.explain_pod import explain_with_supply
from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.explain.summary.by_trials import wait_summary
from dra_reports.status.queue_positions import find_positions
from dra_reports.status.wait_messages import wait_text
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.run_time_annotations import RUN_TIME_ANNOTATION
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.kept_queue import KEPT_QUEUE
from dra_scheduling.model.metadata.run_limit import RUN_LIMIT
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import BudgetPolicy, EvictionSettings

HOUR = 3600
OWN, OTHER = {"gpus": 4, "queue": "own"}, {"gpus": 4, "queue": "other"}
MEMBER = {"gpus": 2, "group": "g"}
GANG = {"g": {"min": 2, "queue": "own"}}


def running(hours, limit="2h", **more):
    notes = {RUN_LIMIT: limit} if limit else {}
    return {**OWN, "runs": "a", "started": hours * HOUR, "metadata": {"annotations": notes}, **more}


def declaring(length):
    return {"metadata": {"annotations": {RUN_TIME_ANNOTATION: length}}}


def of_job(name, pod):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": name, "controller": True}
    return merged(pod, {"metadata": {"ownerReferences": [owner]}})


def batch_jobs(*names):
    job = {"apiVersion": "batch/v1", "kind": "Job", "spec": {"backoffLimit": 6}}
    return {name: job | {"metadata": {"name": name, "namespace": "default", "uid": name}} for name in names}


def world_of(pods, spec=None, **more):
    """Only an overrun gives the queue `other` a right to evict."""
    quotas = {"own": {"quota": 8, "spec": {"maxRunTime": "2h"} if spec is None else spec}, "other": 0}
    said = {"nodes": {"a": {"gpus": 4}}, "quotas": quotas, "pods": pods, **more}
    return VictimWorld(objects_of(said), SchedulerSettings(eviction=EvictionSettings(budgets=BudgetPolicy.BEST_EFFORT)))


def set_maximum(world, text):
    queue = world.find(Queue, "own")
    world.put(replace(queue, spec=replace(queue.spec, max_run_time=text)))


def limits(world):
    return {one.pod.key.name: one.run_limit for decisions in world.run(2) for one in decisions.assignments}


def share(world):
    return world.cluster.shares.current().fair_share("own").get("gpu", 0) // 10**9


@pytest.mark.parametrize(("said", "hours"), [({}, 2), (declaring("5h"), 4), ({"replicaOf": "web"}, None)])
def test_the_default_gives_an_expected_start_and_evicts_nobody(said, hours):
    world = world_of({"long": running(1, "") | said, "job": OWN}, {"defaultRunTime": "3h"})
    world.run()
    [place] = find_positions(world.cluster, NOW, -1).places.values()
    assert (place.expected_start or None) == (hours and time_of(NOW + hours * HOUR))
    world.run(9 * HOUR)
    assert (world.victims, world.notices) == ([], [])


@pytest.mark.parametrize(("default", "placed"), [("1h", {"small": "a"}), ("4h", {})])
def test_the_default_lets_a_job_use_reserved_room(default, placed):
    world = world_of({"long": running(1, gpus=2, **declaring("4h")), "job": OWN}, {"defaultRunTime": default})
    world.run()
    world.run(1000)
    world.put(*objects({"pods": {"small": OWN | {"gpus": 1}}}))
    world.run()
    assert world.placed == placed


@pytest.mark.parametrize("said", [declaring("150m"), {"spec": {"activeDeadlineSeconds": 9000}}])
def test_a_job_that_declares_too_much_claims_nothing_until_the_maximum_is_raised(said):
    world = world_of({"borrower": OTHER | {"runs": "a", "started": 60}, "job": OWN | said})
    [refused] = [one for decisions in world.run() for one in decisions.conditions]
    assert wait_text(world.cluster, refused).message == (
        "its run time of 2h30m exceeds the maxRunTime of queue own: "
        f"declare at most 2h in the annotation {RUN_TIME_ANNOTATION}, or use another queue"
    )
    world.run(1000)
    assert (world.victims, share(world), world.cluster.reservations.terms) == ([], 0, {})
    set_maximum(world, "150m")
    world.run(20)
    assert (world.victims, share(world)) == (["borrower"], 4)


def test_each_member_of_a_refused_gang_names_the_remedy_and_so_does_explain():
    world = world_of({"long": MEMBER | declaring("3h"), "short": MEMBER}, groups=GANG)
    said = [wait_text(world.cluster, one).message for decisions in world.run() for one in decisions.conditions]
    assert ["declare at most 2h" in one for one in said] == [True, True]
    found = explain_with_supply(world.cluster, world.find(Pod, "long"), time_of(NOW))
    assert "declare at most 2h" in str(wait_summary(ExplainCache(world.cluster), found, time_of(NOW)))
    assert share(world) == 0


def test_a_new_maximum_ends_the_promise_of_a_job_that_declares_more():
    world = world_of({"borrower": OTHER | {"runs": "a", "started": 60}, "job": OWN | declaring("3h")}, {})
    world.run()
    assert world.requests
    set_maximum(world, "2h")
    world.run(5)
    assert not world.requests


def test_a_new_maximum_takes_the_reservation_of_a_job_that_waits():
    world = world_of({"long": running(1, gpus=2, **declaring("4h")), "job": OWN | declaring("3h")}, {})
    world.run()
    world.run(1000)
    assert world.cluster.reservations.terms
    set_maximum(world, "2h")
    world.run(20)
    assert (share(world), world.cluster.reservations.terms) == (2, {})


def test_jobs_are_bound_with_the_maximum_and_services_without():
    web = OWN | declaring("9h") | {"gpus": 1, "replicaOf": "web"}
    world = world_of({"job": OWN | {"gpus": 1}, "web": web, "free": OTHER | {"gpus": 1}})
    assert limits(world) == {"job": "2h", "web": "", "free": ""}


@pytest.mark.parametrize(("limit", "inherited"), [("", ""), ("9h", f"9h since {time_of(NOW - HOUR)}")])
def test_a_replacement_has_the_terms_of_its_gang(limit, inherited):
    world = world_of({"old": running(1, limit, **MEMBER), "new": MEMBER | declaring("8h")}, groups=GANG)
    assert limits(world) == {"new": inherited}


def test_a_replacement_loses_its_share_when_its_gang_has_stopped():
    new = MEMBER | declaring("8h") | {"count": 2}
    world = world_of({"old": running(1, "", group="g"), "new": new}, groups=GANG)
    world.run()
    world.ends("old")
    world.run(20)
    assert (share(world), world.placed) == (0, {})


@pytest.mark.parametrize(("length", "victims"), [("1h", ["long"]), ("8h", [])])
def test_an_exempt_job_is_not_moved_if_it_would_be_refused_then(length, victims):
    pods = {"long": of_job("a", running(0.01, gpus=2, **declaring(length))), "job": OWN}
    world = world_of(pods, nodes={"a": {"gpus": 4}, "b": {"gpus": 2}}, objects=batch_jobs("a"))
    world.run()
    assert world.victims == victims


def test_an_overrun_gets_one_event_of_each_leader_and_runs_on_until_a_job_would_start_in_its_room():
    world = world_of({"long": running(1, priority=100), "huge": OTHER | {"gpus": 5}})
    world.run(HOUR - 1)
    assert world.notices == []
    world.run(1)
    for goes_on in (world.resume, world.restart, world.restart):
        goes_on()
        world.run(2 * HOUR)
    notice, *repeated = world.notices
    assert repeated == [notice] * 2
    assert not any(isinstance(one, EvictionRecord) for one in world.objects)
    assert notice.startswith("MaxRunTimeExceeded: ")
    assert "long has exceeded the maxRunTime of queue own (2h)" in notice
    assert world.victims == []
    world.put(*objects({"pods": {"job": OTHER}}))
    world.run()
    assert (world.victims, world.requests["job"].spec.promise.reason) == (["long"], "Overrun")


@pytest.mark.parametrize("job", [OWN, OTHER])
def test_a_waiting_job_takes_the_room_of_a_whole_gang_when_its_time_is_over(job):
    new = running(0, f"2h since {time_of(NOW - HOUR)}", **MEMBER)
    world = world_of({"old": running(1, **MEMBER), "new": new, "job": job | {"gpus": 1}}, groups=GANG)
    world.run()
    world.run(HOUR - 1)
    assert world.victims == []
    world.run(1)
    world.run(2)
    assert (sorted(world.victims), len(world.notices)) == (["new", "old"], 1)


SPARED = {
    "it ran before the rule": {"long": running(3, "")},
    "the maximum was lowered": {"long": running(3, "4h")},
    "the maximum was raised": {"long": running(1.5, "1h")},
    "its annotation is unreadable": {"long": running(3, "soon")},
    "it serves": {"long": running(3, replicaOf="web")},
    "a budget forbids it": {"long": running(3, budget="none")},
    "a member ran before the rule": {"old": running(3, "", **MEMBER), "new": running(3, **MEMBER)},
    "its room is not enough": {"long": running(3, gpus=2), "young": running(1, gpus=2)},
    "a placeholder waits": {"long": running(3), "job": OTHER | {"priority": -10}},
}


@pytest.mark.parametrize("why", SPARED)
def test_a_long_job_stays_if(why):
    world = world_of({"job": OTHER, **SPARED[why]}, groups=GANG, budgets={"none": 0})
    world.run()
    assert (world.victims, list(world.says)) == ([], ["job"])


def test_removing_the_maximum_ends_an_overrun():
    world = world_of({"long": running(3), "huge": OTHER | {"gpus": 5}})
    world.run()
    set_maximum(world, "")
    world.put(*objects({"pods": {"job": OTHER}}))
    world.run()
    assert world.victims == []


@pytest.mark.parametrize("is_record_lost", [False, True])
def test_recreated_pods_evict_nobody_and_their_record_ends_with_them(is_record_lost):
    pods = {"long": of_job("a", running(3)), "longer": running(4, runs="b"), "job": OTHER}
    world = world_of(pods, nodes={"a": {"gpus": 4}, "b": {"gpus": 4}}, objects=batch_jobs("a"))
    world.run()
    for record in [one for one in world.objects if is_record_lost and isinstance(one, EvictionRecord)]:
        world.remove(record)
    world.restart()
    world.run()
    world.finish_evictions()
    world.put(*objects({"pods": {"again": of_job("a", OWN)}}))
    world.run(3)
    world.carry_out(world.requests["job"])
    for _ in range(3):
        world.restart()
        world.run(2 * HOUR)
    assert world.victims == ["long"]
    assert "it was evicted for exceeding its queue's maxRunTime" in world.says["again"]
    world.ends("again", "longer")
    for index in range(2):
        world.put(*objects({"pods": {f"small{index}": OTHER | {"gpus": 1}}}))
        world.run(HOUR)
    assert not any(isinstance(one, EvictionRecord) for one in world.objects)


def test_explain_names_the_overrun_as_the_victim():
    world = world_of({"long": running(3), "job": OTHER})
    assert explain_with_supply(world.cluster, world.find(Pod, "job"), time_of(NOW)).job.victims.reason == "Overrun"


@pytest.mark.parametrize("is_submitter", [False, True])
def test_an_overrun_does_not_yield_to_a_pod_that_works_for_it(is_submitter):
    world = world_of({"long": running(3)})
    ray_job = {"apiVersion": "ray.io/v1", "kind": "RayJob", "name": "r", "uid": "r", "controller": True}
    owned = {"metadata": {"ownerReferences": [ray_job]}} if is_submitter else world.child_of("long")
    world.put(*objects({"pods": {"worker": OWN | owned}}))
    world.run()
    assert (world.victims, "possibly the driver of the waiting pod" in world.says["worker"]) == ([], True)


def sweep_of(old, new):
    return world_of({"old": of_job("a", old), "new": of_job("a", OWN | new)}, objects=batch_jobs("a"))


@pytest.mark.parametrize("phase", ["Running", "Succeeded"])
@pytest.mark.parametrize(
    ("limit", "length", "given"), [("", "8h", ""), ("9h", "8h", "9h"), ("1h", "2h", "2h"), ("4h", "8h", None)]
)
def test_the_later_pods_of_a_sweep_have_the_maximum_under_which_it_began(phase, limit, length, given):
    world = sweep_of(running(1, limit, gpus=2, status={"phase": phase}), declaring(length) | {"gpus": 2})
    assert limits(world).get("new") == given


def test_a_sweep_loses_its_terms_and_its_share_when_it_has_stopped():
    world = sweep_of(running(1, ""), declaring("8h"))
    world.run()
    world.ends("old")
    world.run(20)
    assert (share(world), world.placed) == (0, {})


@pytest.mark.parametrize(("queue", "placed"), [("own", {"new": ""}), ("other", {})])
def test_a_refused_pod_starts_once_its_sweep_is_seen_to_run_in_that_queue(queue, placed):
    world = world_of({"new": of_job("a", OWN | declaring("8h") | {"gpus": 2})}, objects=batch_jobs("a"))
    world.run()
    old = running(1, gpus=2, metadata={"annotations": {KEPT_QUEUE: queue}})
    world.put(*objects({"pods": {"old": of_job("a", old)}}))
    assert limits(world) == placed


BORROWER = {"gpus": 2, "queue": "other", "runs": "a"}
MIXED = {"long": of_job("a", running(3, gpus=2, priority=100)), "job": {"gpus": 4, "queue": "team", "priority": 5}}
BESIDE_AN_OVERRUN = {
    "Reclaim": {"near": BORROWER},
    "Preempt": {"near": BORROWER | {"queue": "team"}},
    "Consolidate": {"near": BORROWER | {"queue": "small", "moves": True}},
}


def mixed_world(pods, team=8, **more):
    quotas = {"own": {"quota": 4, "spec": {"maxRunTime": "2h"}}, "other": 0, "small": 2, "team": team}
    said = {"nodes": {"a": {"gpus": 4}, "b": {"gpus": 2}}, "quotas": quotas, "objects": batch_jobs("a"), **more}
    return world_of(MIXED | pods, **said)


def reasons(world):
    promise = world.requests["job"].spec.promise
    return {one.name: promise.reason_for(one) for one in promise.victims}


@pytest.mark.parametrize("is_record_lost", [False, True])
@pytest.mark.parametrize("reason", BESIDE_AN_OVERRUN)
def test_an_overrun_goes_together_with_another_victim_and_each_for_its_own_reason(reason, is_record_lost):
    world = mixed_world(BESIDE_AN_OVERRUN[reason])
    world.run()
    assert reasons(world) == {"long": "Overrun", "near": reason}

    if is_record_lost:
        world.restart([one for one in world.objects if not isinstance(one, EvictionRecord)])
        world.run()
    world.finish_evictions()
    world.put(*objects({"pods": {"again": of_job("a", OWN)}}))
    world.run(3)

    assert world.placed == {"job": "a"}
    assert "it was evicted for exceeding its queue's maxRunTime" in world.says["again"]


def test_a_budget_keeps_an_overrun_beside_a_borrower_even_if_budgets_are_best_effort():
    world = mixed_world({"near": BORROWER, "long": running(3, gpus=2, budget="none")}, budgets={"none": 0})
    world.run()
    assert world.victims == []


def test_a_borrowers_budget_is_best_effort_beside_an_overrun():
    world = mixed_world({"near": BORROWER | {"budget": "none"}}, budgets={"none": 0})
    world.run()
    assert reasons(world) == {"long": "Overrun", "near": "Reclaim"}


@pytest.mark.parametrize(("seconds", "victims"), [(600, []), (3_600, ["near"])])
def test_a_job_within_its_quota_awaits_a_terminating_pod_only_if_that_ends_soon(seconds, victims):
    ending = {"gpus": 2, "queue": "other", "runs": "b", "metadata": {"deletionTimestamp": time_of(NOW + seconds)}}
    world = mixed_world(
        {"long": running(1, gpus=2), "near": BORROWER, "old": ending, "job": MIXED["job"] | {"gpus": 2}}
    )
    world.run()
    assert (world.victims, "job" in world.requests) == (victims, True)


LAUNCHER = {"cpu": 1, "group": "g", "runs": "a", "scheduler": "other"}


def test_a_launcher_of_another_scheduler_stays_and_does_not_shield_its_workers():
    pods = {"launcher": LAUNCHER, "w1": running(3, **MEMBER), "w2": running(3, **MEMBER), "job": OTHER}
    world = world_of(pods, groups={"g": {"min": 3, "queue": "own"}})
    world.run()
    assert sorted(world.victims) == ["w1", "w2"]


@pytest.mark.parametrize("asks", [{}, {"rdma/hca": 1}, {"nvidia.com/hostdev": 1}], ids=["cpu", "network", "device"])
@pytest.mark.parametrize("scheduler", ["other", "dra-scheduler"], ids=["foreign", "created on its node"])
def test_workers_get_the_limit_although_such_a_launcher_runs_without_it(asks, scheduler):
    pods = {"launcher": LAUNCHER | {"asks": asks, "scheduler": scheduler}, "w1": MEMBER, "w2": MEMBER}
    assert limits(world_of(pods, groups={"g": {"min": 3, "queue": "own"}})) == {"w1": "2h", "w2": "2h"}


def test_they_get_none_after_a_launcher_that_was_bound_before_the_queue_had_a_maximum():
    launcher = LAUNCHER | {"scheduler": "dra-scheduler", "metadata": {"annotations": {KEPT_QUEUE: "own"}}}
    world = world_of({"launcher": launcher, "w1": MEMBER, "w2": MEMBER}, groups={"g": {"min": 3, "queue": "own"}})
    assert limits(world) == {"w1": "", "w2": ""}


@pytest.mark.parametrize(
    ("holder", "job", "victims"),
    [({"spec": {"preemptionPolicy": "Never"}}, OTHER, ["long"]), (OTHER, OTHER, ["long"]), ({}, OWN, [])],
    ids=["may not evict", "above its quota", "within its quota"],
)
def test_only_the_reservation_of_a_job_that_is_owed_the_room_shields_an_overrun(holder, job, victims):
    world = world_of({"long": running(1, gpus=2), "stays": running(1, "9h", gpus=2), "holder": OWN | holder})
    world.run()
    world.run(1000)
    world.put(*objects({"pods": {"job": job | {"gpus": 2}}}))
    world.run(2000)
    assert world.cluster.reservations.terms
    assert not world.victims
    world.run(610)
    assert world.victims == victims
