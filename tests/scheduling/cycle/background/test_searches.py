"""Long searches leave the loop: others are decided meanwhile, and what was found is checked before it counts."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import members, racks
from dra_builders.shorthand import Json
from dra_cases.background_worlds import BackgroundWorld
from dra_cases.call_counts import calls_of, calls_to
from dra_cases.gpu_clusters import objects
from dra_cases.hard_searches import dominoes, hard_gang, many_new_nodes
from dra_cases.victim_fleets import full, with_gangs
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.cycle.background import attempt_search, early_checks
from dra_scheduling.cycle.events import LeadershipChanged, SearchEnded
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.search_policy import SMALL_CROWD, UNFINISHED_SECONDS
from dra_scheduling.gangs.job_placement import MANY_PODS
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.victims.occupants import Occupant


def tight_gang(priority: int = 0, fleet: str = "8:r0 8:r0 8:r0 8:r0") -> Json:
    """Return a gang that packs into one rack in only one way."""
    pods = {name: members({"are": size, "priority": priority}) for name, size in (("a", "4x3"), ("b", "4x5"))}
    group = {"min": 8, "required": "rack", "spec": {"priorityClassName": "own"}}
    return {**racks(fleet), "priorities": {"own": priority}, "groups": {"g": group}, "pods": pods}


def searching(world: Json, **more: object) -> BackgroundWorld:
    made = BackgroundWorld(world, **more)
    made.run()
    assert (len(made.searches.started), made.requests, made.says) == (1, {}, {})
    return made


HARD = {"gang": hard_gang(16), "victims": with_gangs(full(16), 1, 8), "devices": dominoes(2)}


@pytest.mark.parametrize("name", HARD)
def test_a_small_pod_is_placed_after_a_bounded_part_of_a_hard_search(name: str) -> None:
    # The first selector of a process builds the parser.
    BackgroundWorld({"nodes": {"n": {"gpus": 1}}, "pods": {"p": {"gpus": 1}}}).run()
    world = BackgroundWorld(HARD[name], readings=3)
    world.searches.is_run = False
    world.put(*objects({"pods": {"small": {"cpu": "100m", "queue": "own"}}}))

    calls = calls_of(world.run)

    assert (list(world.placed), len(world.searches.started)) == (["small"], 1)
    assert calls < 400_000


def test_a_gang_gets_the_places_that_were_found_under_a_stream_of_small_pods() -> None:
    world = searching(tight_gang())
    for number in range(20):
        world.add(**{f"s{number}": {"cpu": "100m"}})
    assert len(world.placed) == 20

    world.finish()

    assert (len(world.gang()), world.searches.started) == (8, [])
    world.assert_consistent()


def test_a_device_that_was_taken_meanwhile_is_not_given_twice() -> None:
    world = searching(tight_gang())
    world.add(small={"gpus": 1})

    world.finish()
    while world.searches.started:
        world.finish()

    assert list(world.placed) == ["small"]
    assert "does not fit" in world.says["a-00"]


def test_a_gang_whose_result_was_spoiled_is_not_passed_again() -> None:
    world = searching(tight_gang(fleet="8:r0 8:r0 8:r0 8:r0 8:r1 8:r1 8:r1 8:r1"))
    (rack,) = {int(one.node[1:]) // 4 for one in world.searches.started[0][1].places}
    world.add(first={"gpus": 1, "selector": {"t/rack": f"r{rack}"}})
    world.finish()

    world.add(second={"gpus": 1, "selector": {"t/rack": f"r{1 - rack}"}})
    assert list(world.placed) == ["first"]
    world.finish()

    assert len(world.gang()) == 8
    assert "second" in world.says


def test_a_lower_priority_waits_only_for_devices_that_the_gang_could_use() -> None:
    said = tight_gang(priority=10)
    said["nodes"]["other"] = {"gpus": 1, "labels": {"own": "x"}}
    rack = {"selector": {"t/rack": "r0"}}
    said["pods"] = {name: pods | rack for name, pods in said["pods"].items()}
    world = searching(said)

    world.add(low={"gpus": 1, **rack}, plain={}, spare={"gpus": 1, "selector": {"own": "x"}})
    assert (sorted(world.placed), world.says) == (["plain", "spare"], {})
    world.finish()

    assert (len(world.gang()), list(world.says)) == (8, ["low"])


BY_USER = {"quotas": {"default-queue": {"spec": {"fairSharing": {"by": "Label", "label": "user"}}}}}
ANN, BOB = ({"gpus": 1, "labels": {"user": user}, "priority": 9} for user in ("ann", "bob"))


def test_users_take_turns_at_long_searches() -> None:
    pods = {"low": {"gpus": 1, "runs": "n", "count": 2}, "a": ANN | {"count": 3}, "b": BOB}
    world = BackgroundWorld({"nodes": {"n": {"gpus": 2}}, "pods": pods} | BY_USER, readings=0)
    world.run()
    world.finish()
    world.finish()

    promised = [one for one in world.pods if world.cluster.placements.promise_of(one.metadata.uid)]
    assert sorted(one.key.name[0] for one in promised) == ["a", "b"]


@pytest.mark.parametrize(("user", "passes"), [(ANN, False), (BOB, True)])
def test_a_user_who_has_more_does_not_pass_a_search(user: dict, *, passes: bool) -> None:
    pods = {"old": ANN | {"runs": "n"}, "low": {"gpus": 1, "runs": "n"}, "b": BOB | {"gpus": 2}}
    world = BackgroundWorld({"nodes": {"n": {"gpus": 3}}, "pods": pods} | BY_USER, readings=0)
    world.run()
    world.ports["deadlines"].readings = 1_000
    world.add(late=user)

    assert ("late" in world.placed) == passes


@pytest.mark.parametrize(
    ("late", "passes"), [(ANN, False), (ANN | {"selector": {"kubernetes.io/hostname": "n"}}, True)]
)
def test_a_search_that_was_in_vain_before_keeps_only_an_equal_pod_waiting(late: dict, *, passes: bool) -> None:
    low = {"gpus": 1, "runs": "n", "labels": {"user": "eve"}, "spec": {"schedulerName": "other"}}
    pods = {"old": ANN | {"runs": "n"}, "other": low, "b": BOB}
    world = BackgroundWorld({"nodes": {"n": {"gpus": 2}}, "pods": pods} | BY_USER, readings=0)
    world.run()
    world.finish()
    world.put(*objects({"priorities": {"unused": 7}}))
    world.run(600)
    assert world.searches.started
    world.ports["deadlines"].readings = 1_000

    world.ends("other")
    world.add(late=late)

    assert ("late" in world.placed) == passes


def test_a_queue_above_its_share_does_not_pass_one_within_its_quota() -> None:
    said = tight_gang() | {"quotas": {"own": 32, "other": 0}}
    said["groups"]["g"]["queue"] = "own"
    world = searching(said)

    world.add(low={"gpus": 1, "queue": "other"})
    world.finish()

    assert (len(world.gang()), "low" in world.placed) == (8, False)


def test_a_node_that_has_left_the_rack_is_not_used() -> None:
    world = searching(tight_gang())
    world.put(*(one for one in objects(racks("8:r1")) if isinstance(one, Node)))

    while world.searches.started:
        world.finish()

    assert not world.placed


def test_room_that_was_freed_during_a_wasted_search_is_used() -> None:
    said = tight_gang()
    said["pods"]["old"] = {"gpus": 1, "runs": "n0", "by": "plugin"}
    said["nodes"] |= racks("8:r0", served_by="plugin")["nodes"]
    world = searching(said, readings=0)
    world.drop(Pod, "old")

    world.finish()
    world.run(2)
    while world.searches.started:
        world.finish()

    assert len(world.gang()) == 8


def test_a_search_whose_copy_is_lost_is_done_in_the_loop() -> None:
    world = searching(tight_gang())

    world.finish(is_lost=True)

    assert (len(world.gang()), world.searches.started) == (8, [])


def test_a_gang_that_falls_apart_during_its_search_leaves_no_search_behind() -> None:
    world = searching(tight_gang(priority=10))
    world.add(low={"gpus": 1})
    for name in [one.key.name for one in world.pods if one.key.name not in {"a-00", "low"}]:
        world.drop(Pod, name)

    world.finish()

    assert (list(world.placed), world.scheduler.state.background.searches) == (["low"], ())


def test_a_result_of_an_earlier_term_is_ignored() -> None:
    world = searching(tight_gang())
    earlier = world.searches.started.pop()
    for is_leading in (False, True):
        world.scheduler.observe(LeadershipChanged(is_leading=is_leading), world.now)
    world.run()

    world.scheduler.observe(SearchEnded(*earlier), world.now)
    world.run()
    assert not world.placed
    world.finish()
    assert len(world.gang()) == 8


def test_a_loop_that_goes_on_from_a_snapshot_takes_the_result() -> None:
    world = searching(tight_gang())
    world.resume()

    world.finish()

    assert (len(world.gang()), world.searches.started) == (8, [])


def reclaiming() -> tuple[BackgroundWorld, list[str]]:
    """Return a world that searches victims on one of two nodes, and those that it is going to find."""
    said = full(2) | {"groups": {"g": {"min": 2, "queue": "own"}}}
    said["pods"] |= {"a": {"count": 2, "gpus": 2, "group": "g"}}
    world = searching(said, readings=4)
    return world, [uid for unit in world.searches.started[0][1].victims.units for uid in unit.uids]


def test_victims_that_were_found_in_the_background_are_evicted() -> None:
    world, found = reclaiming()

    world.finish()

    assert (sorted(world.victims), len(found)) == (sorted(found), 4)


def test_a_search_for_victims_whose_copy_is_lost_has_a_time_limit_in_the_loop(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attempt_search, "LAST_SEARCH_SECONDS", 0.0)
    world, _ = reclaiming()

    world.finish(is_lost=True)

    assert (world.victims, world.searches.started) == ([], [])
    assert all(attempt_search.CANCELLED in message for message in world.says.values())
    world.run(UNFINISHED_SECONDS)
    world.finish()
    assert len(world.victims) == 4


def test_only_gangs_like_those_in_line_skip_the_short_search_for_victims() -> None:
    said = with_gangs(full(10), 4, 2)
    said["groups"]["odd"] = {"min": 2, "queue": "own"}
    gangs = [{name: one for name, one in said["pods"].items() if one.get("group") == f"g{at:02}"} for at in range(4)]
    running = {name: one for name, one in said["pods"].items() if "runs" in one}
    world = searching(said | {"pods": running | gangs[0] | gangs[1] | gangs[2]}, readings=0)
    world.ports["deadlines"].readings = 10**4

    world.add(**gangs[3])
    assert (len(world.scheduler.state.background.searches), world.victims) == (4, [])
    world.add(odd={"count": 2, "gpus": 1, "group": "odd"})

    assert len(world.victims) == 2


def borrowing(*names: str) -> BackgroundWorld:
    """Return a full cluster in which unlike jobs above their quota have begun long searches for victims."""
    said = full(4)
    said["quotas"] |= {"own": 8, "guests": 0}
    jobs = {name: {"gpus": 1, "cpu": cpu, "queue": "guests", "priority": 50} for cpu, name in enumerate(names, 1)}
    return searching(said | {"pods": said["pods"] | jobs}, readings=0)


def searchers(world: BackgroundWorld) -> list[str]:
    """Return the queue of the search that runs."""
    return [one.queue for _, one in world.scheduler.state.background.searches if one.number]


def test_a_job_within_its_quota_interrupts_a_borrowers_search_which_then_begins_again() -> None:
    world = borrowing("b1")
    world.searches.may_interrupt = True

    world.add(owed={"gpus": 1, "queue": "own"})
    assert searchers(world) == ["own"]
    world.searches.started.reverse()
    world.finish(is_lost=True)
    assert (searchers(world), world.victims) == (["own"], [])
    world.ports["deadlines"].readings = 10**4
    world.finish()
    assert (list(world.requests), searchers(world)) == (["owed"], ["guests"])
    world.finish()

    assert sorted(world.requests) == ["b1", "owed"]


def test_jobs_within_their_quota_search_before_earlier_borrowers_of_a_higher_priority() -> None:
    world = borrowing("b1", "b2")
    world.searches.may_interrupt = True
    world.add(first={"gpus": 1, "queue": "own"}, second={"gpus": 2, "queue": "own"})
    world.ports["deadlines"].readings = 10**4

    world.finish()

    assert searchers(world) == ["own"]


@pytest.mark.parametrize("priority", [0, 50])
def test_queues_take_turns_at_long_searches_and_each_goes_by_priority(priority: int) -> None:
    said = full(4)
    said["quotas"] |= {"busy": 8, "quiet": 8}
    backlog = {f"b{cpu}": {"gpus": 1, "cpu": cpu, "queue": "busy", "priority": priority} for cpu in range(1, 5)}
    world = searching(said | {"pods": said["pods"] | backlog}, readings=0)
    world.add(**{f"q{cpu}": {"gpus": 1, "cpu": cpu, "queue": "quiet"} for cpu in (1, 2)})
    world.add(urgent={"gpus": 1, "cpu": 5, "queue": "busy", "priority": 90})

    while world.searches.started:
        world.finish()

    assert list(world.requests) == ["b1", "q1", "urgent", "q2", "b2", "b3", "b4"]


def test_a_retry_that_goes_to_the_background_ends_the_call() -> None:
    said = with_gangs(full(6), 3, 2)
    for one in said["pods"].values():
        one["is"] = "non-preemptible"
    for number, name in enumerate(name for name in said["pods"] if name.startswith("g")):
        said["pods"][name]["cpu"] = 1 + number // 2
    world = BackgroundWorld(said, readings=10**4)
    world.run()
    world.ends(*(f"n0000-{slot}" for slot in range(8)))
    world.put(*objects({"nodes": {"empty": {"gpus": 0}}}))
    world.decide(1)
    world.ports["deadlines"].readings = 0
    world.now += 2
    world.put(*objects({"nodes": {"another": {"gpus": 0}}}))

    world.decide()

    assert len(world.scheduler.state.background.searches) == 1


def test_a_victim_that_is_protected_by_now_stays() -> None:
    world, found = reclaiming()
    pod = full(2)["pods"][found[0]] | {"is": "non-preemptible"}
    world.put(*(one for one in objects({"pods": {found[0]: pod}}) if isinstance(one, Pod)))

    for _ in range(4):
        world.finish() if world.searches.started else world.run(2)

    assert (len(world.victims), found[0] in world.victims) == (4, False)


def test_fewer_victims_go_if_another_pod_has_left_their_node() -> None:
    world, found = reclaiming()
    leaving = next(name for name in full(2)["pods"] if name[:5] == found[0][:5] and name not in found)
    world.ends(leaving)

    while world.searches.started:
        world.finish()

    assert len(world.victims) == 3


@pytest.mark.parametrize("deleted", [(), ("p0",)])
def test_small_pods_are_placed_during_a_plan_which_names_only_pods_that_are_left(deleted: tuple[str, ...]) -> None:
    world = BackgroundWorld(many_new_nodes(4) | {"nodes": {"n": {}}}, plan=PlanSettings())
    world.run()
    world.run(1.5)
    assert len(world.searches.started) == 1

    world.add(small={"cpu": "100m"})
    for name in deleted:
        world.drop(Pod, name)
    assert list(world.placed) == ["small"]

    decisions = world.finish()
    for order in (order for one in decisions for order in one.node_claims):
        world.write_node_claim(order.claim)
    decisions += world.run(1.5)
    decisions += world.finish() if world.searches.started else []
    orders = [order for one in decisions for order in one.node_claims]
    nominated = {one.pod.metadata.name for order in orders for one in order.nominated}
    assert nominated == {f"p{number}" for number in range(8)} - set(deleted)


def put_pod(world: BackgroundWorld, name: str, said: Json) -> None:
    world.put(*(one for one in objects({"pods": {name: said}}) if isinstance(one, Pod)))


def finish_all(world: BackgroundWorld) -> None:
    for _ in range(6):
        world.finish() if world.searches.started else world.run(2)


def test_a_protection_that_ends_during_a_wasted_search_is_noticed() -> None:
    old = {"runs": "n", "gpus": 1, "queue": "other"}
    pods = {"old": old | {"is": "non-preemptible"}, "new": {"gpus": 1, "queue": "own"}}
    world = searching({"nodes": {"n": {"gpus": 1}}, "quotas": {"own": 1, "other": 0}, "pods": pods}, readings=0)
    put_pod(world, "old", old)

    finish_all(world)

    assert world.victims == ["old"]


def two_full_racks() -> BackgroundWorld:
    """Return a gang that is hard to refuse: the GPUs of either rack suffice, but it packs only without a victim."""
    said = tight_gang(priority=10, fleet="9:r0 8:r0 8:r0 8:r0 9:r1 8:r1 8:r1 8:r1")
    said["pods"] |= {f"v{node}": {"gpus": 1, "runs": f"n{node}"} for node in (1, 5)}
    return searching(said, readings=0)


def test_nobody_is_evicted_for_a_gang_that_fits_elsewhere_by_now() -> None:
    world = two_full_racks()
    (chosen,) = world.searches.started[0][1].victims.units[0].uids
    world.ends(*{"v1", "v5"} - {chosen})

    finish_all(world)

    assert (len(world.gang()), world.victims) == (8, [])


def test_nobody_is_evicted_if_room_is_freed_during_the_second_search() -> None:
    world = two_full_racks()
    member = world.find(Pod, "a-00")
    world.put(replace(member, metadata=replace(member.metadata, labels={**member.metadata.labels, "edited": "yes"})))
    world.finish()
    (chosen,) = world.searches.started[0][1].victims.units[0].uids
    world.ends(*{"v1", "v5"} - {chosen})

    finish_all(world)

    assert (len(world.gang()), world.victims) == (8, [])


def test_nobody_is_evicted_for_a_limit_that_was_raised_meanwhile() -> None:
    pods = {"old": {"gpus": 1, "runs": "n", "queue": "own"}, "new": {"gpus": 1, "queue": "own", "priority": 10}}
    world = searching({"nodes": {"n": {"gpus": 2}}, "quotas": {"own": {"limit": 1}}, "pods": pods}, readings=0)
    assert world.searches.started[0][1].victims.units
    world.put(*objects({"quotas": {"own": {"limit": 2}}}))

    finish_all(world)

    assert (list(world.placed), world.victims) == (["new"], [])


def test_fewer_victims_go_if_another_node_has_room_for_a_member_by_now() -> None:
    pods = {f"v{node}": {"gpus": 1, "runs": f"n{node}", "by": "plugin"} for node in range(3)}
    said = racks("1:r0 1:r0 1:r0", served_by="plugin") | {"priorities": {"own": 10}}
    said["groups"] = {"g": {"min": 2, "spec": {"priorityClassName": "own"}}}
    said["pods"] = pods | {"a": {"count": 2, "gpus": 1, "by": "plugin", "group": "g", "priority": 10}}
    world = searching(said, readings=0)
    world.drop(Pod, *pods.keys() - {unit.uids[0] for unit in world.searches.started[0][1].victims.units})

    finish_all(world)

    assert len(world.victims) == 1


def test_a_gang_keeps_its_promise_if_its_victims_go_during_a_search() -> None:
    world = two_full_racks()
    world.finish()
    world.put(*objects({"nodes": {"small": {}}}))
    world.run(2)
    assert (len(world.victims), len(world.searches.started)) == (1, 1)
    world.finish_evictions()

    decisions = world.finish()

    assert not any(one.withdrawn_promises for one in decisions)
    finish_all(world)
    assert (len(world.gang()), len(world.victims)) == (8, 1)


def test_a_gang_that_awaits_devices_is_not_searched_again_when_a_pod_without_any_ends() -> None:
    said = with_gangs(full(7), 1, MANY_PODS)
    said["pods"] |= {name: one | {"gpus": 1} for name, one in said["pods"].items() if "group" in one}
    world = searching(said, readings=0)
    world.finish()
    world.put(*objects({"pods": {"small": {"cpu": "100m", "queue": "own", "runs": "n0000"}}}))

    world.drop(Pod, "small")
    world.run(2)
    assert (len(world.victims), world.searches.started) == (MANY_PODS, [])

    world.drop(Pod, "g00-000")
    assert any(one.withdrawn_promises for one in world.run(2))


def test_a_gang_on_several_nodes_stays_if_another_pod_has_made_room() -> None:
    running = {"gpus": 1, "by": "plugin"}
    pods = {f"{name}{node}": running | {"runs": f"n{node}", "group": name} for name in "xy" for node in (0, 1)}
    pods |= {"top": running | {"runs": "n0", "priority": 20}, "new": {"gpus": 2, "by": "plugin", "priority": 10}}
    pods["new"]["selector"] = {"t/rack": "r0"}
    said = racks("3:r0 2:r1", served_by="plugin") | {"groups": {"x": {"min": 2}, "y": {"min": 2}}, "pods": pods}
    world = searching(said, readings=0)
    world.drop(Pod, "top")

    finish_all(world)

    assert len(world.victims) == 2


def test_a_nominee_that_has_found_another_node_is_no_victim() -> None:
    pods = {"old": {"gpus": 1, "runs": "n0", "by": "plugin"}, "mid": {"gpus": 1, "by": "plugin", "priority": 5}}
    world = BackgroundWorld(racks("1:r0", served_by="plugin") | {"pods": pods}, readings=10**4)
    world.run()
    world.ports["deadlines"].readings = 0
    world.add(high={"gpus": 1, "by": "plugin", "priority": 10, "selector": {"t/rack": "r0"}})
    assert "mid" in [uid for unit in world.searches.started[0][1].victims.units for uid in unit.uids]
    world.ports["deadlines"].readings = 10**4
    world.put(*objects({"nodes": {"n1": racks("1:r0 1:r1", served_by="plugin")["nodes"]["n1"]}}))
    world.run(1)
    world.carry_out(world.requests["mid"])

    finish_all(world)

    assert set(world.victims) == {"old"}


@pytest.mark.parametrize("crowd", [0, SMALL_CROWD])
def test_searches_that_are_wasted_again_and_again_starve_no_other(crowd: int) -> None:
    hopeless = {f"h{size}": {"gpus": size, "by": "name", "priority": 10, "namespace": "b"} for size in (9, 10)}
    said = tight_gang()
    world = searching(said | {"pods": hopeless | {"low": {"runs": "n0"}}}, readings=0)
    world.add(**{f"f{number}": {"cpu": 999 + number} for number in range(crowd)})
    world.add(**said["pods"])

    for number in range(6):
        world.put(*objects({"nodes": {f"m{number}": {"gpus": 1}}}))
        world.run(2)
        world.finish()

    assert len(world.gang()) == 8


def test_a_repeated_search_does_not_wait_for_all_those_of_a_flood() -> None:
    large = {"gpus": 9, "by": "name", "priority": 10}
    world = searching(racks("8:r0") | {"pods": {"own": large, "low": {"runs": "n0"}}}, readings=0)
    world.finish()
    world.add(**{f"f{one}": large | {"gpus": 10 + one, "namespace": "b"} for one in range(SMALL_CROWD + 10)})
    world.put(*objects({"nodes": {"m": {"gpus": 1}}}))
    del world.says["own"]

    for _ in range(3):
        world.run(2)
        world.finish()

    assert "own" in world.says


def with_siblings(readings: int) -> BackgroundWorld:
    """Return a running gang whose optional subgroup `y` needs a victim."""
    group = {"minGroups": 1, "subgroups": {"first": {"min": 1}, "x": {"min": 2}, "y": {"min": 2}}}
    pods = {"f": {"runs": "a", "group": "g/first"}, "l": {"runs": "a", "gpus": 2}, **subgroup("y", 1)}
    return BackgroundWorld({"nodes": {"a": {"gpus": 2}}, "groups": {"g": group}, "pods": pods}, readings=readings)


def subgroup(name: str, gpus: int) -> Json:
    return {f"{name}{number}": {"priority": 9, "gpus": gpus, "group": f"g/{name}"} for number in range(2)}


def test_a_subgroup_keeps_its_promise_while_a_sibling_is_searched_for() -> None:
    world = with_siblings(readings=10**4)
    world.run()
    assert sorted(world.requests) == ["y0", "y1"]

    world.ports["deadlines"].readings = 0
    world.add(**subgroup("x", 1))
    finish_all(world)
    world.finish_evictions()
    finish_all(world)

    assert (sorted(world.placed), world.victims, world.searches.started) == (["y0", "y1"], ["l"], [])


def test_a_subgroup_that_fits_nowhere_does_not_take_the_results_of_its_sibling() -> None:
    world = with_siblings(readings=0)
    world.add(**subgroup("x", 2))

    finish_all(world)

    assert (sorted(world.requests), world.searches.started) == (["y0", "y1"], [])


def checking_victims(monkeypatch: pytest.MonkeyPatch, portions: int = 4) -> tuple[BackgroundWorld, list[str]]:
    """Return a world that has checked so many of the four nodes that a gang is to reclaim, and these nodes."""
    monkeypatch.setattr(early_checks, "PORTION", 8)
    world = searching(with_gangs(full(5), 1, 4), readings=0)
    number, result = world.searches.started.pop()
    world.scheduler.observe(SearchEnded(number, result), world.now)
    for _ in range(portions):
        assert not world.scheduler.decide(world.now).victims
    return world, [one.node for one in result.victims.places]


def test_other_pods_are_placed_while_many_victims_are_checked(monkeypatch: pytest.MonkeyPatch) -> None:
    world, _ = checking_victims(monkeypatch, portions=1)
    world.ports["deadlines"].readings = 10**4
    world.put(*objects({"pods": {"small": {"cpu": "100m", "queue": "own"}}}))

    first, *_ = world.run()

    assert ([one.pod.key.name for one in first.assignments], len(first.victims)) == (["small"], 0)
    assert (len(world.victims), len(world.requests)) == (32, 5)
    world.assert_consistent()


def test_each_portion_reads_a_part_of_the_pods_that_no_search_has_read(monkeypatch: pytest.MonkeyPatch) -> None:
    world, _ = checking_victims(monkeypatch, portions=0)
    world.resume()

    calls = [
        calls_to(lambda: world.scheduler.decide(world.now), Occupant.__init__, early_checks.portions_of)
        for _ in range(4)
    ]

    read, divided = zip(*calls, strict=True)
    assert (sum(read), max(read) <= 16, divided) == (40, True, (1, 0, 0, 0))
    world.run()
    assert len(world.victims) == 32


@pytest.mark.parametrize(("is_resumed", "evicted"), [(False, 0), (True, 32)], ids=["same loop", "from a snapshot"])
def test_the_attempt_repeats_no_trial_that_it_knows_of(
    monkeypatch: pytest.MonkeyPatch, *, is_resumed: bool, evicted: int
) -> None:
    world, _ = checking_victims(monkeypatch)
    if is_resumed:
        world.resume()

    assert (calls_to(world.run, Statement.evict), len(world.victims)) == ([evicted], 32)
    world.finish_evictions()
    world.ports["deadlines"].readings = 10**4
    world.run()
    assert len(world.placed) == 4


@pytest.mark.parametrize("change", ["a pod takes the cpu", "a taint", "a device is gone", "a limit"])
def test_a_change_after_the_check_of_a_node_keeps_its_victims(monkeypatch: pytest.MonkeyPatch, change: str) -> None:
    world, (node, *_) = checking_victims(monkeypatch)
    said = {
        "a pod takes the cpu": {"pods": {"late": {"runs": node, "cpu": 64, "is": "non-preemptible", "queue": "other"}}},
        "a taint": {"nodes": {node: {"gpus": 8, "cpu": 64, "taints": ["broken=yes:NoSchedule"]}}},
        "a device is gone": {"nodes": {node: {"gpus": 7, "cpu": 64}}},
        "a limit": {"quotas": {"own": {"quota": 40, "limit": 24}}},
    }
    world.put(*objects(said[change]))

    world.run()

    assert world.victims == []


def beside_a_reservation(**more: Json) -> BackgroundWorld:
    """Return a world whose fullest node `a` is about to be reserved by a job that may evict the pods of priority 0."""
    nodes = {"a": {"gpus": 4}, "b": {"gpus": 3, "labels": {"own": "b"}}, **more}
    pods = {"x": {"gpus": 2, "runs": "a", "priority": 5}}
    return BackgroundWorld({"nodes": nodes, "pods": pods}, readings=10**4)


def reserve(world: BackgroundWorld) -> None:
    world.add(big={"gpus": 4, "priority": 5})
    world.run(1_000)
    assert world.scheduler.cluster.reservations.on("a")


def search_for(world: BackgroundWorld, count: int, **pod: object) -> set[str]:
    """Add a job whose search goes to the background; return the nodes that it finds."""
    world.ports["deadlines"].readings = 0
    said = {"groups": {"g": {"min": count}}, "pods": {"m": {"gpus": 1, "count": count, "group": "g", **pod}}}
    world.put(*objects(said if count > 1 else {"pods": {"m": {"gpus": 1, **pod}}}))
    world.run()
    world.ports["deadlines"].readings = 10**4
    return {one.node for one in world.searches.started[0][1].places}


def test_a_gang_that_lost_its_places_does_not_borrow_while_it_fits_elsewhere() -> None:
    world = beside_a_reservation(c={"gpus": 3})
    reserve(world)
    assert search_for(world, 2) == {"b"}
    world.put(*objects({"pods": {"late": {"gpus": 3, "runs": "b", "priority": 5}}}))

    world.finish()

    assert world.placed == {"m-00": "c", "m-01": "c"}


@pytest.mark.parametrize("count", [1, 2], ids=["a pod", "a gang"])
def test_a_result_does_not_borrow_once_the_job_fits_elsewhere(count: int) -> None:
    world = beside_a_reservation(b={"gpus": 3, "taints": ["broken=yes:NoSchedule"]})
    reserve(world)
    assert search_for(world, count) == {"a"}
    world.put(*objects({"nodes": {"b": {"gpus": 3}}}))

    world.finish()

    assert list(world.placed.values()) == ["b"] * count


def test_a_pod_that_avoids_reserved_room_does_not_overtake_a_search() -> None:
    world = beside_a_reservation()
    reserve(world)
    assert search_for(world, 3, priority=3, selector={"own": "b"}) == {"b"}
    world.add(low={"gpus": 1})

    world.finish()

    assert world.placed == {"m-00": "b", "m-01": "b", "m-02": "b", "low": "a"}


def searching_in_a_pair(minimum: int, min_runtime: str = "0s") -> BackgroundWorld:
    """A job seeks the place of `victim`, one of a gang's two members. Later searches are short."""
    member = {"group": "g", "started": 0}
    pods = {"victim": {**member, "runs": "a", "gpus": 2}, "other": {**member, "runs": "a"}}
    manifests = {
        "quotas": {"default-queue": {"spec": {"preemptMinRuntime": min_runtime}}},
        "nodes": {"a": {"gpus": 2}},
        "groups": {"g": {"min": minimum}},
        "pods": pods | {"h": {"priority": 9, "gpus": 2}},
    }
    world = searching(manifests, readings=1)
    world.ports["deadlines"].readings = 999
    return world


@pytest.mark.parametrize("gone", [(Pod, "other"), (PodGroup, "g")], ids=["last member", "no gang"])
def test_a_pod_that_has_ceased_to_be_surplus_during_the_search_has_its_min_runtime(gone) -> None:
    world = searching_in_a_pair(1, "30s")
    world.drop(*gone)

    world.finish()
    world.run(29)
    assert world.victims == []

    world.run(2)
    assert world.victims == ["victim"]


def test_a_member_that_was_placed_during_the_search_is_not_left_behind() -> None:
    world = searching_in_a_pair(2)
    world.add(late={"group": "g"})

    world.finish()
    assert (list(world.placed), world.victims) == (["late"], [])

    world.carry_out(world.requests["late"])
    world.run(3)
    assert world.victims == ["victim"]


def test_a_pod_that_has_changed_during_the_search_is_still_moved() -> None:
    small = {"gpus": 1, "moves": True, "started": 1}
    pods = {"x": {**small, "runs": "a"}, "y": {"runs": "b", "gpus": 1}, "h": {"gpus": 2}}
    nodes = {"a": {"gpus": 2}, "b": {"gpus": 2}}
    world = searching({"quotas": {"default-queue": 4}, "nodes": nodes, "pods": pods}, readings=1)
    pod = world.find(Pod, "x")
    world.put(replace(pod, metadata=replace(pod.metadata, labels={**pod.metadata.labels, "new": "label"})))

    world.finish()

    assert world.victims == ["x"]
    assert "(Consolidate)" in world.says["h"]
