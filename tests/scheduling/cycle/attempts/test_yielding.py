"""Room that a pod of another scheduler may be on its way to is left alone, for no longer than need be."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.allocate import allocate_job
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.warm_cluster import WarmCluster
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate, ResourceClaimTemplateSpec
from dra_scheduling.model.pods import Pod, PodCondition

SECONDS = 30
THEIRS = {"spec": {"schedulerName": "default-scheduler"}}
WAYS = pytest.mark.parametrize("by", ["template", "name", "plugin", "cpu"])


def node(by, count=1):
    return {"cpu": count} if by == "cpu" else {"has": {GPU_NAME: count}} if by == "plugin" else {"gpus": count}


def asks(by, count=1):
    return {"cpu": count} if by == "cpu" else {"gpus": count, "by": by}


def world_of(nodes, pods, **more):
    return VictimWorld(objects_of({"nodes": nodes, "pods": pods, **more}), SchedulerSettings(yield_seconds=SECONDS))


def add(world, **pods):
    new = {"metadata": {"creationTimestamp": time_of(world.now)}}
    world.put(*objects({"pods": {name: new | pod for name, pod in pods.items()}}))


def passes(world, seconds):
    for _ in range(seconds):
        world.run()
        world.run(1)


def refuse(world, name, message="no room", reason="Unschedulable", **status):
    pod, condition = world.find(Pod, name), PodCondition("PodScheduled", "False", reason, message)
    world.put(replace(pod, status=replace(pod.status, conditions=(condition,), **status)))


def bind(world, name, to):
    pod = world.find(Pod, name)
    world.put(replace(pod, spec=replace(pod.spec, node_name=to)))


def full_node(by, theirs=1, count=1):
    """Both schedulers have refused their pods long ago."""
    pods = {f"old{n}": asks(by) | {"runs": "a"} for n in range(count)}
    world = world_of({"a": node(by, count)}, pods | {"theirs": asks(by, theirs) | THEIRS, "ours": asks(by)})
    refuse(world, "theirs")
    passes(world, 2 * SECONDS)
    return world


def assert_waits_for(world, seconds, name="ours"):
    passes(world, seconds - 1)
    assert name not in world.placed
    passes(world, 2)
    assert name in world.placed


@WAYS
def test_the_pod_of_a_dead_scheduler_keeps_the_last_room_for_the_stated_time(by):
    world = world_of({"a": node(by)}, {"theirs": asks(by) | THEIRS, "ours": asks(by)})
    assert_waits_for(world, SECONDS)
    assert "waits for pods of default-scheduler" in world.says["ours"]


@WAYS
@pytest.mark.parametrize("end", [refuse, VictimWorld.ends])
def test_the_wait_ends_once_the_other_pod_is_refused_or_gone(by, end):
    world = world_of({"a": node(by)}, {})
    add(world, theirs=asks(by) | THEIRS, ours=asks(by))
    passes(world, 5)
    assert world.placed == {}
    end(world, "theirs")
    passes(world, 1)
    assert world.placed == {"ours": "a"}


def test_an_error_of_the_other_scheduler_is_no_refusal():
    world = world_of({"a": node("cpu")}, {"theirs": THEIRS, "ours": {}})
    passes(world, 20)
    refuse(world, "theirs", reason="SchedulerError")
    assert_waits_for(world, SECONDS)


@WAYS
@pytest.mark.parametrize("then", [VictimWorld.run, VictimWorld.resume, VictimWorld.restart])
def test_a_refused_pod_sets_out_again_when_room_comes_free(by, then):
    world = full_node(by)
    world.ends("old0")
    world.run()
    then(world)
    assert_waits_for(world, SECONDS)


def test_the_first_refusal_after_our_restart_may_be_older_than_the_free_room():
    world = full_node("plugin")
    world.ends("old0")
    world.restart()
    passes(world, 3)
    refuse(world, "theirs", "still no room")
    assert_waits_for(world, SECONDS)


@WAYS
def test_so_may_that_of_a_pod_which_had_none_when_we_started(by):
    world = world_of({"a": node(by)}, {"theirs": asks(by) | THEIRS, "ours": asks(by)})
    passes(world, 2)
    refuse(world, "theirs")
    assert_waits_for(world, SECONDS)


def test_a_refused_pod_sets_out_for_a_new_node():
    world = full_node("template")
    world.put(*objects({"nodes": {"b": node("template")}}))
    assert_waits_for(world, SECONDS)


@pytest.mark.parametrize("after", [1, 20])
def test_the_first_refusal_after_room_came_free_may_be_older_than_that(after):
    world = full_node("plugin")
    world.ends("old0")
    passes(world, after)
    refuse(world, "theirs", "still no room")
    assert_waits_for(world, SECONDS)


@WAYS
@pytest.mark.parametrize("order", ["come leave", "leave come", "leave tick come", "leave tick resume come"])
def test_nor_is_a_refusal_trusted_that_a_watch_brings_together_with_the_pod_and_the_room(by, order):
    world = world_of({"a": node(by)}, {"old": asks(by) | {"runs": "a"}})
    passes(world, 5)
    steps = {
        "come": lambda: add(world, theirs=asks(by) | THEIRS),
        "leave": lambda: world.ends("old"),
        "tick": lambda: passes(world, 1),
        "resume": world.resume,
    }
    for step in order.split():
        steps[step]()
    refuse(world, "theirs")
    add(world, ours=asks(by))
    assert_waits_for(world, SECONDS)


def test_a_pod_that_comes_well_after_the_room_was_refused_that_room():
    world = world_of({"a": node("plugin")}, {"old": asks("plugin") | {"runs": "a"}})
    world.ends("old")
    passes(world, 5)
    add(world, theirs=asks("plugin") | THEIRS, ours=asks("plugin"))
    refuse(world, "theirs")
    passes(world, 3)
    assert world.placed == {"ours": "a"}


def test_the_second_refusal_after_room_came_free_is_trusted():
    world = full_node("plugin")
    world.ends("old0")
    for message in ("still no room", "no volume"):
        passes(world, 1)
        refuse(world, "theirs", message)
    passes(world, 1)
    assert world.placed == {"ours": "a"}


@WAYS
def test_a_pod_for_which_the_freed_room_is_too_small_delays_nobody(by):
    world = full_node(by, theirs=2, count=2)
    world.ends("old0")
    world.run()
    assert world.placed == {"ours": "a"}


@pytest.mark.parametrize(
    "theirs",
    [
        THEIRS,
        THEIRS | {"gpus": 1, "selector": {"pool": "other"}},
        {"gpus": 1, "spec": THEIRS["spec"] | {"schedulingGates": [{"name": "later"}]}},
    ],
    ids=["no-device", "other-nodes", "gated"],
)
def test_a_pod_that_cannot_take_our_room_delays_nobody(theirs):
    world = world_of({"a": {"gpus": 1}}, {"theirs": theirs, "ours": {"gpus": 1}})
    world.run()
    assert world.placed == {"ours": "a"}


def test_of_an_amount_only_the_last_is_left():
    world = world_of(
        {"a": node("plugin", 4)}, {"theirs": asks("plugin") | THEIRS, "ours": asks("plugin") | {"count": 4}}
    )
    passes(world, 5)
    assert len(world.placed) == 3


@WAYS
@pytest.mark.parametrize("wanted", "ab")
@pytest.mark.parametrize("size", [1, 2])
def test_a_job_takes_uncontested_room_at_once(by, wanted, size):
    nodes = {name: node(by, size) | {"labels": {"name": name}} for name in "ab"}
    pods = {"theirs": asks(by, size) | THEIRS | {"selector": {"name": wanted}}}
    pods["ours"] = asks(by) | ({"count": size, "group": "g"} if size > 1 else {})
    world = world_of(nodes, pods, groups={"g": {"min": size}})
    world.run()
    assert list(world.placed.values()) == ["ab".replace(wanted, "")] * size


def test_a_gang_yields_as_a_whole():
    pods = {"theirs": asks("plugin") | THEIRS} | dict.fromkeys(
        ("ours", "second", "third"), asks("plugin") | {"group": "g"}
    )
    world = world_of({"a": node("plugin", 3)}, pods, groups={"g": {"min": 3}})
    assert_waits_for(world, SECONDS)
    assert len(world.placed) == 3


def test_a_pod_that_yields_evicts_nobody_and_keeps_its_turn():
    pods = {"low": {"gpus": 1, "runs": "b"}, "theirs": {"gpus": 1} | THEIRS, "early": {"gpus": 1}}
    world = world_of({"a": {"gpus": 1}, "b": {"gpus": 1}}, pods)
    passes(world, 5)
    add(world, ours={"gpus": 1, "priority": 9})
    assert_waits_for(world, SECONDS - 5)
    assert (world.victims, world.placed) == ([], {"ours": "a"})


def test_a_throttled_scheduler_is_awaited_for_as_long_as_it_works_on_earlier_pods():
    earlier = {f"p{n}": THEIRS | {"selector": {"pool": "cpus"}} for n in range(4)}
    nodes = {"a": {"gpus": 1}, "b": {"labels": {"pool": "cpus"}}}
    world = world_of(nodes, earlier | {"theirs": {"gpus": 1} | THEIRS, "ours": {"gpus": 1}})
    for name in earlier:
        passes(world, 20)
        bind(world, name, "b")
    assert_waits_for(world, SECONDS)


def test_pods_that_come_and_go_do_not_prolong_the_wait_for_a_stuck_one_for_ever():
    world = world_of({"a": {"gpus": 1}}, {"theirs": {"gpus": 1} | THEIRS, "ours": {"gpus": 1}})
    for name in (f"p{n}" for n in range(7)):
        add(world, **{name: THEIRS})
        bind(world, name, "a")
        passes(world, 10)
        world.ends(name)
    assert world.placed == {"ours": "a"}


def test_one_more_pod_of_a_batch_is_expected_for_a_moment():
    world = world_of({"a": node("plugin", 2)}, {"theirs": asks("plugin") | THEIRS, "ours": asks("plugin")})
    bind(world, "theirs", "a")
    assert_waits_for(world, 2)


@pytest.mark.parametrize(("by", "seconds"), [("plugin", 300), ("cpu", SECONDS)])
def test_as_many_pods_are_expected_as_a_stream_has_had_but_not_for_ever(by, seconds):
    world = world_of({"a": node(by, 4)}, {})
    for number in range(seconds + 2):
        assert world.placed == {} or number > seconds
        add(world, **{f"p{number}": asks(by) | THEIRS})
        world.ends(f"p{number}")
        if number == 4:
            add(world, ours=asks(by))
        passes(world, 1)
    assert world.placed == {"ours": "a"}


def test_the_devices_of_a_bound_pod_are_awaited_while_the_watch_of_claims_is_behind():
    world = world_of({"a": {"gpus": 2}}, {"theirs": {"gpus": 1} | THEIRS, "ours": {"gpus": 1}})
    bind(world, "theirs", "a")
    passes(world, 10)
    assert world.placed == {}
    bound = objects({"nodes": {"a": {"gpus": 2}}, "pods": {"theirs": {"gpus": 1, "runs": "a"} | THEIRS}})
    world.put(*(one for one in bound if isinstance(one, ResourceClaim)))
    passes(world, 1)
    assert world.placed == {"ours": "a"}


def test_the_room_of_a_preemptor_is_left_alone_while_its_last_victim_ends():
    world = full_node("plugin", theirs=2, count=2)
    refuse(world, "theirs", nominated_node_name="a")
    world.ends("old0")
    assert_waits_for(world, 600)


@pytest.mark.parametrize("has_attempts", [True, False])
def test_a_job_that_keeps_losing_says_so(has_attempts):
    pods = {f"old{n}": asks("plugin") | {"runs": "a"} for n in range(2)}
    pods |= {f"theirs{n}": asks("plugin") | THEIRS for n in range(2)}
    pods |= dict.fromkeys("pqr", asks("plugin")) | {"huge": asks("plugin", 3)}
    world = world_of({"a": node("plugin", 2)}, pods)
    world.shows = True
    world.run()
    for n in range(2):
        assert not any("losing" in one for one in world.says.values())
        world.ends(f"old{n}")
        passes(world, int(has_attempts))
        bind(world, f"theirs{n}", "a")
        passes(world, 12)
    assert {name for name, one in world.waits.items() if "default-scheduler" in one.reason.lost_room} == set("pqr")


def preempting():
    pods = {f"low{n}": asks("plugin") | {"runs": "a"} for n in range(2)}
    pods |= {f"theirs{n}": asks("plugin") | THEIRS for n in range(2)}
    world = world_of({"a": node("plugin", 2)}, pods | {"ours": asks("plugin") | {"priority": 9}})
    passes(world, 2)
    world.finish_evictions()
    return world


def test_a_job_keeps_its_promise_while_it_yields():
    world = preempting()
    passes(world, 5)
    assert world.requests["ours"].spec.promise
    assert_waits_for(world, SECONDS - 5)
    assert (len(world.victims), world.in_vain) == (1, 0)


def test_a_job_does_not_go_on_evicting_for_the_pods_of_another_scheduler():
    world = preempting()
    bind(world, "theirs0", "a")
    passes(world, 400)
    assert len(world.victims) == 1
    assert "default-scheduler took the room of its last victims" in world.says["ours"]
    world.ends("theirs1")
    passes(world, 301)
    assert set(world.victims) == {"low0", "low1"}


@WAYS
def test_a_pod_that_was_refused_for_an_unwritten_decision_sets_out_when_more_room_comes_free(by):
    pods = {"old": asks(by) | {"runs": "a"}, "first": asks(by) | THEIRS, "second": asks(by) | THEIRS, "ours": asks(by)}
    world = world_of({"a": node(by, 2)}, pods)
    refuse(world, "second")
    passes(world, 10)
    world.ends("old")
    world.run()
    world.resume()
    assert_waits_for(world, SECONDS)


def test_it_also_sets_out_when_the_pod_of_that_decision_is_deleted():
    world = world_of({"a": node("cpu")}, {"first": THEIRS, "second": THEIRS, "ours": {}})
    refuse(world, "second")
    passes(world, 10)
    world.ends("first")
    assert_waits_for(world, SECONDS)


def test_releases_do_not_prolong_the_wait_for_pods_that_only_seem_to_fit_for_ever():
    pods = {f"old{n}": {"gpus": 1, "runs": "a"} for n in range(7)}
    world = world_of({"a": {"gpus": 8}}, pods | {"theirs": {"gpus": 1, "count": 2} | THEIRS, "ours": {"gpus": 1}})
    for name in pods:
        world.ends(name)
        passes(world, 10)
    assert world.placed == {"ours": "a"}


def test_nor_do_equal_pods_that_come_later_and_are_bound():
    nodes = {"a": node("cpu") | {"labels": {"for": "us"}}, "b": node("cpu", 8)}
    world = world_of(nodes, {"stuck": THEIRS, "ours": {"selector": {"for": "us"}}})
    for name in (f"p{n}" for n in range(7)):
        add(world, **{name: THEIRS})
        bind(world, name, "b")
        passes(world, 10)
    assert world.placed == {"ours": "a"}


def test_a_refused_pod_is_awaited_while_others_are_bound_to_room_that_came_free_as_early():
    others = {f"p{n}": THEIRS | {"selector": {"pool": "cpus"}} for n in range(3)}
    world = full_node("plugin")
    add(world, **others)
    for name in others:
        refuse(world, name)
    passes(world, SECONDS)
    world.put(*objects({"nodes": {"b": {"labels": {"pool": "cpus"}}}}))
    world.ends("old0")
    for name in others:
        passes(world, 20)
        bind(world, name, "b")
    assert_waits_for(world, SECONDS)


def test_a_pod_sets_out_when_it_gets_its_claim_at_last():
    world = world_of({"a": {"gpus": 1}}, {})
    *claims, pod = sorted(objects({"pods": {"theirs": {"gpus": 1} | THEIRS}}), key=lambda one: isinstance(one, Pod))
    meta = replace(pod.metadata, name=pod.spec.resource_claims[0].resource_claim_template_name)
    world.put(ResourceClaimTemplate(metadata=meta, spec=ResourceClaimTemplateSpec(spec=claims[-1].spec)))
    world.put(replace(pod, status=replace(pod.status, resource_claim_statuses=())))
    passes(world, 2 * SECONDS)
    world.put(*claims, pod)
    add(world, ours={"gpus": 1})
    assert_waits_for(world, SECONDS)


def test_a_standby_keeps_nothing_of_pods_that_are_gone():
    warm = WarmCluster(SchedulerSettings(yield_seconds=SECONDS))
    (pod,) = objects({"pods": {"theirs": THEIRS}})
    warm.put(pod)
    warm.remove(Pod, pod.key)
    assert not warm.cluster.inbound


@pytest.mark.parametrize("is_lost", [True, False])
def test_one_job_yields_for_a_backlog_of_equal_ones(is_lost):
    world = full_node("plugin", count=2)
    add(world, later=asks("plugin") | {"count": 200})
    passes(world, 1)

    def release():
        world.ends("old0", "old1")
        passes(world, 2)
        bind(world, "theirs", "a") if is_lost else world.ends("theirs")
        passes(world, 2)

    assert calls_to(release, allocate_job)[0] < 10
    assert ("ours" in world.placed, len(world.placed)) == (True, 2 - is_lost)


def broken_gang(nodes, **pods):
    """The replacement `ours` waits, and its gang has a member on node a."""
    member = asks("plugin") | {"group": "g", "priority": 9}
    pods |= {"healthy": member | {"runs": "a"}, "lost": member | {"runs": "b"}}
    world = world_of(dict.fromkeys("ab", node("plugin")) | nodes, pods, groups={"g": {"min": 2}})
    passes(world, 2)
    world.ends("lost")
    add(world, ours=member)
    return world


def test_a_gang_is_not_evicted_while_its_replacement_yields():
    world = broken_gang({}, theirs=asks("plugin") | THEIRS)
    refuse(world, "theirs", nominated_node_name="b")
    assert_waits_for(world, 600)
    assert world.stranded == []


def test_it_is_evicted_once_the_other_scheduler_has_taken_the_room():
    world = broken_gang({}, theirs=asks("plugin") | THEIRS)
    bind(world, "theirs", "b")
    passes(world, 70)
    assert set(world.stranded) == {"healthy"}


def test_a_repair_does_not_go_on_evicting_for_the_pods_of_another_scheduler():
    pods = {f"low{n}": asks("plugin") | {"runs": "c"} for n in range(3)}
    world = broken_gang({"c": node("plugin", 3)}, **pods, **{f"t{n}": asks("plugin") | THEIRS for n in range(4)})
    bind(world, "t0", "b")
    passes(world, 10)
    (victim,) = {*world.victims, *world.stranded}
    world.ends(victim)
    passes(world, 1)
    bind(world, "t1", "c")
    passes(world, 100)
    assert {*world.victims, *world.stranded} == {victim}
