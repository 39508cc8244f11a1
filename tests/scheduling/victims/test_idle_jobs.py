"""Jobs with idle GPUs, from the condition to the eviction."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster.idle_jobs import IdleJobs
from dra_scheduling.cycle.events import BindRequestWrite, LeadershipChanged, WriteResult
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.gpu_idle import (
    IdleSpell,
    idle_condition,
    idle_spell,
    pod_idle_since,
    with_idle_spell,
)
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import was_idle
from dra_scheduling.victims.settings import BudgetPolicy, EvictionSettings
from dra_scheduling.wire import read, write

HOUR = 3600
RUNS = {"gpus": 4, "queue": "own", "runs": "a", "started": 9 * HOUR}
WAITS = {"gpus": 4, "queue": "other"}
HALF = RUNS | {"gpus": 2}
JUPYTER = {"metadata": {"labels": {"component": "singleuser-server"}}}


def owned(name, pod, kind="StatefulSet", version="apps/v1"):
    owner = {"apiVersion": version, "kind": kind, "name": name, "uid": name, "controller": True}
    return merged(pod, {"metadata": {"ownerReferences": [owner]}})


def notebook(name, pod):
    return merged(owned(name, pod), {"metadata": {"labels": {"notebook-name": name}}})


def world_of(pods, limit="2h", **more):
    """Only idleness gives the queue `other` a right to evict."""
    quotas = {"own": {"quota": 8, "spec": {"maxIdleTime": limit} if limit else {}}, "other": 0}
    said = {"nodes": {"a": {"gpus": 4}}, "quotas": quotas, "pods": pods, **more}
    return VictimWorld(objects_of(said), SchedulerSettings(eviction=EvictionSettings(budgets=BudgetPolicy.BEST_EFFORT)))


def idle(world, *names, since=3 * HOUR, age=0):
    for name in names:
        world.put(with_idle_spell(world.find(Pod, name), IdleSpell(NOW - since, world.now - age)))


def keep_idle(world, seconds, *names, since=3 * HOUR):
    for _ in range(seconds // 300):
        world.run(300)
        idle(world, *names, since=since)
    world.run(3)


def evicted_notebook(world=None):
    """The notebook's new pod `again` waits, since `job` has got its room."""
    world = world or world_of({"old": notebook("lab", RUNS), "job": WAITS})
    idle(world, "old")
    world.run()
    world.finish_evictions()
    world.run(3)
    world.carry_out(world.requests["job"])
    world.put(*objects({"pods": {"again": notebook("lab", {"gpus": 4, "queue": "own"})}}))
    return world


def with_node_pool(old, other=0):
    quotas = {"own": {"quota": 8, "spec": {"maxIdleTime": "2h"}}, "other": other}
    supply = {"pools": {"default": {}}, "types": {"t": {"devices": [{"driver": "a", "count": 4}]}}}
    said = {"nodes": {"a": {"gpus": 4}}, "quotas": quotas, "pods": {"old": old, "job": WAITS}, **supply}
    return VictimWorld(objects_of(said), SchedulerSettings(plan=PlanSettings()))


def planned_for(world):
    orders = [order for seconds in (0, 15) for decisions in world.run(seconds) for order in decisions.node_claims]
    return [one.pod.key.name for order in orders for one in order.nominated]


def reasons(world, name="job"):
    promise = world.requests[name].spec.promise
    return {one.name: promise.reason_for(one) for one in promise.victims}


@pytest.mark.parametrize(
    ("since", "age", "holds"),
    [
        (3 * HOUR, 899, True),
        (3 * HOUR, 900, False),
        (9 * HOUR, 0, True),
        (9 * HOUR + 1, 0, False),
        (3 * HOUR, -60, False),
        (-60, 0, False),
    ],
)
def test_the_condition_needs_a_recent_proof_and_dates_between_the_start_and_now(since, age, holds):
    world = world_of({"old": RUNS, "job": WAITS})
    idle(world, "old", since=since, age=age)
    assert pod_idle_since(read(write(world.find(Pod, "old"))), NOW) == (NOW - since if holds else None)
    world.run()
    assert world.victims == ["old"] * holds


def test_an_idle_job_is_warned_once_by_each_leader_at_half_time_and_goes_only_for_a_job_that_would_start():
    world = world_of({"old": RUNS | {"priority": 1000}, "large": WAITS | {"gpus": 5}})
    keep_idle(world, HOUR - 300, "old", since=0)
    assert world.notices == []
    keep_idle(world, 300, "old", since=0)
    keep_idle(world, 3 * HOUR, "old", since=0)
    [notice] = world.notices
    assert notice.startswith("GPUsIdle: ")
    assert "maxIdleTime of queue own (2h)" in notice
    assert (world.victims, [one for one in world.objects if isinstance(one, EvictionRecord)]) == ([], [])
    world.restart()
    keep_idle(world, HOUR, "old", since=0)
    assert world.notices == [notice] * 2

    world.put(*objects({"pods": {"job": WAITS}}))
    world.run(3)
    assert reasons(world) == {"old": "Idle"}


def test_the_warning_is_for_the_group_the_workload_and_the_pods():
    member = owned("train", {"gpus": 2, "group": "g", "runs": "a", "started": 9 * HOUR}, "Job", "batch/v1")
    world = world_of({"x": member, "y": member}, groups={"g": {"min": 2, "queue": "own"}})
    idle(world, "x", "y")

    [notice] = [one for decisions in world.run() for one in decisions.notices]

    named = [(one.kind, one.name) for one in (notice.job, *notice.related)]
    assert named == [("PodGroup", "g"), ("Job", "train"), ("Pod", "x"), ("Pod", "y")]
    assert notice.related[-1].uid == world.find(Pod, "y").metadata.uid


def test_a_waiting_job_is_woken_when_the_time_is_over_or_the_limit_is_set():
    timed, edited = world_of({"old": RUNS, "job": WAITS}), world_of({"old": RUNS, "job": WAITS}, "")
    idle(timed, "old", since=2 * HOUR - 30)
    idle(edited, "old")
    for world in (timed, edited):
        world.run()
        world.run(20)
        assert world.victims == []
    queue = edited.find(Queue, "own")
    edited.put(replace(queue, spec=replace(queue.spec, max_idle_time="1h")))
    for world in (timed, edited):
        world.run(12)
        assert world.victims == ["old"]


def test_the_least_limit_on_the_path_holds():
    quotas = {"top": {"quota": 8, "spec": {"maxIdleTime": "2h"}}, "other": 0}
    quotas["own"] = {"quota": 8, "spec": {"parentQueue": "top", "maxIdleTime": "9h"}}
    world = world_of({}, quotas=quotas)
    assert world.cluster.queues.idle_times == {"top": (2 * HOUR, "top"), "own": (2 * HOUR, "top")}


def test_a_renewed_proof_wakes_nobody_and_outdates_nothing():
    world = world_of({"old": RUNS, "job": WAITS}, "9h")
    idle(world, "old")
    world.run()
    world.run(10)
    before = world.cluster.changes.end, world.cluster.shares.revisions, world.scheduler.next_time()
    idle(world, "old")
    assert (world.cluster.changes.end, world.cluster.shares.revisions, world.scheduler.next_time()) == before
    assert world.cluster.idle_jobs.read(world.find(Pod, "old"), NOW + 905)
    world.assert_consistent()


@pytest.mark.parametrize(("priority", "victim"), [(1, "old"), (2, "young")])
@pytest.mark.parametrize("kind", [{}, JUPYTER])
def test_without_a_limit_it_is_only_the_first_among_equals(priority, victim, kind):
    pods = {"old": HALF | {"priority": priority} | kind, "young": HALF | {"started": 60, "priority": 1}}
    world = world_of(pods | {"job": {"gpus": 2, "queue": "own", "priority": 50}}, "", quotas={"own": 0})
    idle(world, "old")
    world.run()
    assert (reasons(world), world.notices) == ({victim: "Preempt"}, [])


@pytest.mark.parametrize(("names", "victims"), [("x", ""), ("xy", "cxy")])
@pytest.mark.parametrize("asks", [{}, {"rdma/hca": 1}])
def test_a_gang_is_idle_only_if_all_its_gpus_are(names, victims, asks):
    member = {"gpus": 2, "group": "g", "runs": "a", "started": 9 * HOUR}
    pods = {"x": member, "y": member, "c": member | {"gpus": 0, "asks": asks}, "job": WAITS | {"gpus": 2}}
    world = world_of(pods, groups={"g": {"min": 3, "queue": "own"}})
    idle(world, *names)
    world.run()
    assert sorted(world.victims) == list(victims)


def test_a_member_with_a_limit_for_devices_that_it_does_not_request_keeps_no_gang_from_being_idle():
    name = "deviceclass.resource.kubernetes.io/gpu.nvidia.com"
    spec = {"containers": [{"name": "main", "resources": {"limits": {name: "1"}, "requests": {name: "0"}}}]}
    member = {"gpus": 4, "group": "g", "runs": "a", "started": 9 * HOUR}
    pods = {"x": member, "c": member | {"gpus": 0, "spec": spec}, "job": WAITS | {"gpus": 2}}
    world = world_of(pods, groups={"g": {"min": 2, "queue": "own"}})
    idle(world, "x")
    world.run()
    assert sorted(world.victims) == ["c", "x"]


@pytest.mark.parametrize("device", ["xilinx.com/fpga", "example.com/a100"])
def test_a_gang_is_not_idle_while_a_member_may_work_on_an_unknown_device(device):
    member = {"gpus": 2, "group": "g", "runs": "a", "started": 9 * HOUR}
    pods = {"x": member, "c": member | {"gpus": 0, "asks": {device: 1}}, "job": WAITS}
    world = world_of(pods, groups={"g": {"min": 2, "queue": "own"}})
    idle(world, "x")
    world.run()
    assert world.victims == []


@pytest.mark.parametrize("last", "xy")
def test_a_gang_is_idle_since_its_last_member_is(last):
    member = {"gpus": 2, "group": "g", "runs": "a", "started": 9 * HOUR}
    world = world_of({"x": member, "y": member, "job": WAITS}, groups={"g": {"min": 2, "queue": "own"}})
    idle(world, "x", "y")
    idle(world, last, since=2 * HOUR - 60)
    world.run()
    world.run(50)
    assert world.victims == []
    world.run(12)
    assert sorted(world.victims) == ["x", "y"]


@pytest.mark.parametrize(
    ("pod", "goes"),
    [
        (RUNS | {"replicaOf": "web"}, False),
        (owned("set", RUNS), False),
        (RUNS | {"budget": "none"}, False),
        (notebook("lab", RUNS), True),
        (RUNS | JUPYTER, True),
        (merged(RUNS | JUPYTER, {"metadata": {"labels": {"dra-scheduler.dev/serves": "true"}}}), False),
    ],
)
def test_services_and_budgets_stay_and_notebooks_go(pod, goes):
    world = world_of({"old": pod, "job": WAITS}, budgets={"none": 0})
    idle(world, "old")
    world.run()
    assert world.victims == ["old"] * goes


def test_it_goes_beside_a_borrower_each_for_its_own_reason():
    quotas = {"own": {"quota": 4, "spec": {"maxIdleTime": "2h"}}, "other": 0, "team": 8}
    pods = {"old": HALF, "near": HALF | {"queue": "other"}, "job": {"gpus": 4, "queue": "team"}}
    world = world_of(pods, quotas=quotas)
    idle(world, "old")
    world.run()
    assert reasons(world) == {"old": "Idle", "near": "Reclaim"}


@pytest.mark.parametrize("restart", ["none", "with the record", "before the record is written"])
def test_two_idle_notebooks_do_not_evict_each_other_in_turn(restart):
    pods = {"one": notebook("one", RUNS), "two": notebook("two", RUNS | {"runs": "b"}), "job": WAITS}
    world = world_of(pods, nodes={"a": {"gpus": 4}, "b": {"gpus": 4}})
    idle(world, "one")
    world.run()
    if restart != "none":
        world.restart([one for one in world.objects if restart[0] == "w" or not isinstance(one, EvictionRecord)])
        world.run()
    world.finish_evictions()
    world.run(3)
    world.carry_out(world.requests["job"])
    world.put(*objects({"pods": {"again": notebook("one", {"gpus": 4, "queue": "own"})}}))
    keep_idle(world, 3 * HOUR, "two")

    assert world.victims == ["one"]
    assert "it was evicted for its idle GPUs" in world.says["again"]

    world.ends("again")
    keep_idle(world, 2 * HOUR, "two")
    assert [one.spec.job.name for one in world.objects if isinstance(one, EvictionRecord)] == []


@pytest.mark.parametrize("change", ["wakes", "lapses"])
def test_a_promise_ends_if_its_victim_is_no_longer_known_to_be_idle(change):
    world = world_of({"old": notebook("lab", RUNS), "job": WAITS})
    idle(world, "old", age=895 if change == "lapses" else 0)
    world.run()
    assert reasons(world) == {"old": "Idle"}
    if change == "wakes":
        world.put(with_idle_spell(world.find(Pod, "old"), None))
    world.run(5)
    assert not world.requests
    assert not any(isinstance(one, EvictionRecord) for one in world.objects)


def test_a_victim_keeps_its_rights_if_it_wakes_and_its_promise_is_dropped_before_the_next_decision():
    world = world_of({"old": notebook("lab", RUNS), "job": WAITS})
    idle(world, "old")
    decisions = world.scheduler.decide(world.now)
    world.put(*decisions.eviction_records)
    assert was_idle(world.cluster, world.find(Pod, "old"))
    job = world.find(Pod, "job")

    world.put(with_idle_spell(world.find(Pod, "old"), None))
    world.scheduler.observe(BindRequestWrite(job.key, job.metadata.uid, WriteResult.DROPPED), world.now)
    world.run(5)

    assert not was_idle(world.cluster, world.find(Pod, "old"))


def test_a_job_that_is_chosen_again_and_wakes_keeps_the_ban_of_its_earlier_eviction():
    world = evicted_notebook()
    world.ends("job")
    world.run(3)
    world.carry_out(world.requests["again"])
    again = world.find(Pod, "again")
    world.put(replace(again, status=replace(again.status, start_time=time_of(world.now))))
    world.run(60)
    keep_idle(world, 2 * HOUR + 300, "again", since=NOW - world.now // 1)
    world.put(*objects({"pods": {"next": WAITS}}))
    world.run(3)
    assert reasons(world, "next") == {"again": "Idle"}

    world.put(with_idle_spell(world.find(Pod, "again"), None))
    world.run(5)

    assert not world.requests
    assert was_idle(world.cluster, world.find(Pod, "again"))


def test_the_last_check_reads_the_conditions_again(monkeypatch):
    world = world_of({"old": RUNS})
    idle(world, "old")
    world.run()
    monkeypatch.setattr(IdleJobs, "next_time", lambda _: None)
    monkeypatch.setattr(IdleJobs, "update", lambda *_: [])
    world.put(*objects({"pods": {"job": WAITS}}))
    world.run(1000)
    assert world.victims == []
    assert "is not idle for its maxIdleTime" in world.says["job"]


@pytest.mark.parametrize(("hours", "victims", "planned"), [(3, ["old"], []), (1, [], ["job"])])
def test_an_idle_victim_comes_before_a_new_node(hours, victims, planned):
    world = with_node_pool(RUNS)
    idle(world, "old", since=hours * HOUR)
    assert (planned_for(world), world.victims) == (planned, victims)


def test_its_new_pod_gets_a_node_since_it_might_else_wait_for_good():
    assert planned_for(evicted_notebook(with_node_pool(notebook("lab", RUNS), other=4))) == ["again"]


def test_a_recording_that_begins_after_a_renewal_knows_the_idle_job():
    world = world_of({"old": RUNS})
    idle(world, "old")
    world.run()
    world.now += 300
    idle(world, "old")
    due = world.scheduler.next_time()
    world.resume()
    assert world.cluster.idle_jobs.over
    assert world.cluster.idle_jobs.next_time() >= due == NOW + 900
    world.put(*objects({"pods": {"job": WAITS}}))
    world.run(700)
    assert (reasons(world), len(world.notices)) == ({"old": "Idle"}, 1)


def test_a_former_leaders_warnings_do_not_hide_the_record_of_the_next():
    pods = {"old": notebook("lab", RUNS)}
    former, later = world_of(pods, "10m"), world_of(pods | {"job": WAITS}, "10m")
    for _ in range(5):
        idle(former, "old", since=NOW - former.now + 330)
        former.run(10)
        former.put(with_idle_spell(former.find(Pod, "old"), None))
        former.run(360)
    idle(later, "old")
    later.run()
    [record] = later.api.of(EvictionRecord)
    assert len(former.notices) > record.spec.revision

    former.scheduler.observe(LeadershipChanged(is_leading=False), former.now)
    former.put(record)

    assert former.cluster.eviction_records[record.key].spec == record.spec


@pytest.mark.parametrize(("proved", "counts"), [("2999-01-02T00:00:00Z", True), ("2999-01-01T24:00:00Z", False)])
def test_a_proof_counts_only_at_a_time_that_the_api_server_reads(proved, counts):
    world = world_of({"old": RUNS})
    idle(world, "old")
    pod = world.find(Pod, "old")
    said = replace(idle_condition(pod), last_probe_time=proved)

    spell = idle_spell(replace(pod, status=replace(pod.status, conditions=(said,))))

    assert (spell is not None) == counts


@pytest.mark.parametrize(
    ("high", "victims"), [(HALF, ["high"]), (notebook("lab", HALF), ["low"])], ids=["bare", "owned"]
)
def test_an_idle_pod_of_a_higher_priority_goes_to_keep_a_quota_only_if_it_does_not_come_back(high, victims):
    pods = {
        "high": high | {"priority": 50, "is": "preemptible"},
        "middle": owned("m", HALF | {"runs": "c", "priority": 20, "is": "preemptible"}, "Job", "batch/v1"),
        "low": RUNS | {"runs": "b"},
        "job": WAITS | {"gpus": 2},
    }
    nodes = {"a": {"gpus": 2}, "b": {"gpus": 4}, "c": {"gpus": 2}}
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"own": 6, "other": 2}, "pods": pods}))
    idle(world, "high")

    world.run()

    assert world.victims == victims
