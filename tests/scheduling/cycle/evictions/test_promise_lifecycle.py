"""Between the choice of victims and the placement of their preemptor."""

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.events import BindRequestWrite, NodeClaimWrite, ObjectChanged, WriteResult
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.recording.file_format import event_line, read_line
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequest, BindRequestStatus
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.victims.settings import EvictionSettings, Prefer

LOW, HIGH = {"runs": "a", "gpus": 1}, {"priority": 9, "gpus": 1}
ONE: Json = {"nodes": {"a": {"gpus": 1}}, "pods": {"l": LOW, "h": HIGH}}
GANG: Json = {
    "nodes": {"a": {"gpus": 2}},
    "groups": {"g": {"min": 2}},
    "pods": {"k": LOW, "l": LOW, "h": {**HIGH, "group": "g"}, "i": {**HIGH, "group": "g"}},
}


def decided(world: Json) -> VictimWorld:
    found = VictimWorld(objects_of(world))
    found.run()
    return found


def add(world: VictimWorld, **more: Json) -> None:
    world.put(*objects_of(more))
    world.run()


def test_the_pod_is_placed_when_the_claim_lets_go_and_nobody_else_before() -> None:
    world = decided(ONE)
    world.drop(Pod, "l")
    for number in range(8):
        add(world, pods={"a-rival": HIGH}, nodes={f"empty-{number}": {}})
    assert not world.placed
    world.drop(ResourceClaim, "l-gpu")
    world.run()
    assert (world.placed, world.victims) == ({"h": "a"}, ["l"])


@pytest.mark.parametrize("direction", [1, -1])
@pytest.mark.parametrize("start", [ONE, GANG], ids=["pod", "gang"])
def test_after_a_restart_the_promises_hold(start: Json, direction: int) -> None:
    before = decided(start)
    world = VictimWorld([*before.objects, *objects_of({"pods": {"a-rival": HIGH}})][::direction])
    world.run(30)
    assert (world.requests, world.victims) == (before.requests, [])
    world.victims = before.victims
    world.finish_evictions()
    world.run()
    assert world.placed.keys() == before.requests.keys()


def test_a_restart_between_the_writes_of_a_gang_leads_to_a_whole_promise() -> None:
    before = decided(GANG)
    before.drop(BindRequest, "i")
    world = VictimWorld(before.objects)
    world.run()
    assert sorted(world.requests) == ["h", "i"]


def test_a_victim_that_never_ends_is_given_up_and_named() -> None:
    world = decided(ONE)
    add(world, pods={"l": {**LOW, "deleting": True}})
    world.run(89)
    assert world.requests
    world.run(1)
    assert (world.requests, world.in_vain) == ({}, 1)
    assert "terminating for too long (default/l)" in world.says["h"]


@pytest.mark.parametrize("change", [{"closed": True}, {"taints": ["a=b:NoSchedule"]}], ids=["cordoned", "tainted"])
def test_a_pod_whose_promised_node_refuses_it_for_good_looks_for_other_victims(change: Json) -> None:
    other = {**LOW, "runs": "b", "priority": 1}
    world = decided({"nodes": {"a": {"gpus": 1}, "b": {"gpus": 1}}, "pods": {**ONE["pods"], "m": other}})
    add(world, nodes={"a": change})
    world.run(2)
    assert (world.victims, world.requests["h"].spec.selected_node) == (["l", "m"], "b")


def test_a_promise_ends_with_its_node() -> None:
    world = decided(ONE)
    world.drop(Node, "a")
    world.run()
    assert (world.requests, world.in_vain) == ({}, 0)


@pytest.mark.parametrize("start", [ONE, GANG], ids=["pod", "gang"])
def test_a_free_place_elsewhere_replaces_the_promise(start: Json) -> None:
    world = decided(start)
    add(world, nodes={"b": {"gpus": 2}})
    assert world.placed["h"] == "b"
    assert not world.scheduler.cluster.placements.plans.victims


def test_a_refused_eviction_ends_the_promises_of_the_whole_gang_until_the_backoff_is_over() -> None:
    world = decided(GANG)
    world.put(replace(world.requests["h"], status=BindRequestStatus(phase=FAILED, failed_attempts=1)))
    world.run()
    assert list(world.requests) == ["h"]
    assert not world.scheduler.cluster.placements.promised()
    world.run(2)
    assert len(world.scheduler.cluster.placements.promised()) == 2


def test_a_gang_that_is_half_evicted_gets_no_new_member_unless_the_rest_stays() -> None:
    member = {**LOW, "group": "g"}
    world = decided({**GANG, "pods": {"k": member, "l": member, "h": {**HIGH, "gpus": 2}}})
    world.drop(Pod, "k")

    add(world, nodes={"b": {"gpus": 1}}, pods={"new": {"gpus": 1, "group": "g"}})
    assert (world.placed, world.says["new"]) == ({}, "PodGroup default/g is being evicted")

    world.drop(Pod, "h")
    world.run(2)
    assert world.placed == {"new": "b"}


def test_a_pod_that_has_failed_has_no_promise_also_after_a_restart() -> None:
    world = decided(ONE)
    add(world, pods={"h": {**HIGH, "phase": "Failed"}})
    for one in (world, VictimWorld(world.objects)):
        assert not one.scheduler.cluster.placements.promised()


def test_a_pod_that_can_never_be_bound_evicts_less_and_less_often() -> None:
    world, evicted_at = decided({"nodes": {"a": {"cpu": 1}}, "pods": {"l": {"runs": "a"}, "h": {"priority": 9}}}), []
    for second in range(0, 600, 10):
        if world.victims:
            evicted_at.append(second)
            world.finish_evictions()
            world.victims.clear()
            world.run()
            world.put(replace(world.requests["h"], status=BindRequestStatus(phase=FAILED, failed_attempts=1)))
            add(world, pods={f"l-{second}": {"runs": "a"}})
        world.run(10)

    assert evicted_at == [0, 10, 70, 190, 430]
    assert "preemption: delayed until" in world.says["h"]


def test_after_a_short_outage_a_pod_evicts_soon_however_often_its_binds_failed() -> None:
    world = decided({"nodes": {"a": {"gpus": 1}}, "pods": {"h": HIGH}})
    for attempts, seconds in enumerate((0, 1, 2, 4, 8, 16), start=1):
        world.run(seconds)
        request = world.requests["h"]
        status = BindRequestStatus(
            phase=FAILED, failed_attempts=attempts, observed_generation=request.metadata.generation
        )
        world.put(replace(request, status=status))
    add(world, pods={"l": LOW})
    world.run(90)
    assert not world.victims
    world.run(2)
    assert world.victims == ["l"]


def test_a_higher_priority_takes_over_a_nomination_and_its_victim() -> None:
    world = decided(ONE)
    add(world, pods={"top": {**HIGH, "priority": 20}})
    assert (list(world.requests), world.victims) == (["top"], ["l", "l"])
    assert "nominated" not in world.says["h"]


def test_no_placement_overtakes_a_promise_that_is_being_written() -> None:
    world = VictimWorld(objects_of(ONE))
    pod = world.scheduler.decide(world.now).promises[0].members[0].pod
    add(world, nodes={"b": {"gpus": 1}})
    assert not world.placed
    world.scheduler.observe(BindRequestWrite(pod.key, "h", WriteResult.REFUSED), world.now)
    world.run(1)
    assert world.placed == {"h": "b"}


def test_a_promise_is_withdrawn_if_the_placement_that_replaces_it_is_not_written() -> None:
    world = decided(ONE)
    world.finish_evictions()
    (placed,) = world.scheduler.decide(world.now).assignments
    world.scheduler.observe(BindRequestWrite(placed.pod.key, "h", WriteResult.LOST), world.now)
    world.drop(Node, "a")

    world.run(30)

    assert not world.requests


@pytest.mark.parametrize("between", [None, WriteResult.UNSETTLED, WriteResult.DONE])
def test_a_failed_write_takes_back_only_its_own_decision(between) -> None:
    world = VictimWorld(objects_of(ONE))
    promised = world.scheduler.decide(world.now)
    pod = promised.promises[0].members[0].pod

    def is_pending_after(decisions, result: WriteResult) -> bool:
        write = BindRequestWrite(pod.key, "h", result, decisions.number)
        world.scheduler.observe(read_line(event_line(write, world.now)).content, world.now)
        return world.cluster.is_pending(pod)

    assert is_pending_after(promised, WriteResult.UNSETTLED)
    world.put(*objects({"nodes": {"b": {"gpus": 1}}}))
    placed = world.scheduler.decide(world.now)
    assert [one.node for one in placed.assignments] == ["b"]
    assert Scheduler(state=world.scheduler.state).state.pending == world.scheduler.state.pending
    assert between is None or not is_pending_after(placed, between)

    assert not is_pending_after(promised, WriteResult.LOST)
    assert between is WriteResult.DONE or is_pending_after(placed, WriteResult.LOST)
    assert not world.scheduler.state.pending.last_decisions


def test_a_withdrawal_that_is_still_to_be_written_is_part_of_the_state() -> None:
    world = decided(ONE)
    world.finish_evictions()
    (placed,) = world.scheduler.decide(world.now).assignments
    world.scheduler.observe(BindRequestWrite(placed.pod.key, "h", WriteResult.LOST), world.now)

    again = Scheduler(state=world.scheduler.state)

    assert [one.pod.key for one in again.state.withdrawn_promises] == [placed.pod.key]


def test_the_late_event_of_a_promise_does_not_undo_the_placement() -> None:
    world = decided(ONE)
    world.finish_evictions()
    (placed,) = world.scheduler.decide(world.now).assignments
    world.scheduler.observe(ObjectChanged(world.requests["h"]), world.now)
    assert world.scheduler.cluster.placements.is_committed(placed.pod.key)


def test_a_budget_counts_the_victims_of_earlier_promises_and_wakes_the_pod_when_it_allows_more() -> None:
    low = {**LOW, "budget": "b"}
    world = decided({**GANG, "budgets": {"b": 1}, "pods": {"k": low, "l": low, "h": HIGH, "i": HIGH}})
    assert world.victims == ["k"]
    add(world, budgets={"b": 2})
    assert world.victims == ["k", "l"]


def test_a_pod_that_is_being_bound_is_a_victim_only_afterwards() -> None:
    world = decided({**ONE, "pods": {"l": {"gpus": 1}}})
    add(world, pods={"h": HIGH})
    assert not world.victims
    add(world, pods={"l": LOW})
    world.run(2)
    assert world.victims == ["l"]


def test_the_end_of_a_min_runtime_needs_no_event() -> None:
    quotas = {"default-queue": {"spec": {"preemptMinRuntime": "60s"}}}
    world = decided({**ONE, "quotas": quotas, "pods": {"l": {**LOW, "started": 30}, "h": HIGH}})
    assert "within the min-runtime of 60s" in world.says["h"]
    world.run(30)
    assert world.victims == ["l"]


@pytest.mark.parametrize(
    ("prefer", "devices", "victims"),
    [(Prefer.PROVISION, 1, []), (Prefer.PROVISION, 0, ["l"]), (Prefer.EVICT, 1, ["l"])],
)
def test_victims_and_a_new_node_are_never_both_used(prefer: Prefer, devices: int, victims: list[str]) -> None:
    supply = {"pools": {"default": {}}, "types": {"t": {"devices": {"a": devices}} if devices else {}}}
    settings = SchedulerSettings(plan=PlanSettings(), eviction=EvictionSettings(prefer=prefer))
    world = VictimWorld(objects_of(ONE | supply), settings)
    orders = [order for _ in range(3) for one in world.run(15) for order in one.node_claims]
    assert (world.victims, len(orders)) == (victims, 1 - len(victims))


def test_a_search_that_runs_out_of_steps_goes_on_where_it_stopped_also_from_a_snapshot() -> None:
    names = [f"n{number:02}" for number in range(30)]
    pods: Json = {f"l-{name}": {"runs": name} for name in names}
    pods |= {f"x-{name}": {"runs": name, "ports": [80], "priority": 9 * (name != "n29")} for name in names}
    objects = objects_of({"nodes": {name: {} for name in names}, "pods": {**pods, "h": {"priority": 9, "ports": [80]}}})
    settings = SchedulerSettings(eviction=EvictionSettings(steps=1000))
    world = VictimWorld(objects, settings)
    world.run()
    assert "no victims found within the search limit" in world.says["h"]
    world.resume()
    world.run(1)
    assert world.victims == ["x-n29"]


def test_an_optional_subgroup_that_loses_a_member_loses_its_promises() -> None:
    group = {"minGroups": 1, "subgroups": {"first": {"min": 1}, "later": {"min": 2}}}
    later = {"group": "g/later", "priority": 9}
    pods = {"l": {"runs": "a", "cpu": 2}, "f": {"runs": "a", "group": "g/first"}, "h": later, "i": later}
    world = VictimWorld(objects_of({"nodes": {"a": {"cpu": 3}}, "groups": {"g": group}, "pods": pods}))
    world.run()
    assert sorted(world.requests) == ["h", "i"]

    world.drop(Pod, "i")
    world.run(2)

    assert "h" not in world.requests


def refuse(world: VictimWorld, name: str) -> None:
    """Fail the promise that lists this victim, as the binder does."""
    ((request, victim),) = (
        (one, victim)
        for one in world.requests.values()
        if one.spec.promise and one.phase != FAILED
        for victim in one.spec.promise.victims
        if victim.name == name
    )
    world.victims.clear()
    world.put(replace(request, status=BindRequestStatus(FAILED, f"{victim.refusal_prefix}403 no", failed_attempts=1)))
    world.run()


def test_a_preemptor_gets_past_many_victims_whose_evictions_are_refused() -> None:
    pods = {"l": {**LOW, "count": 15}, "dearer": {**LOW, "priority": 1}, "h": HIGH}
    world = decided({"nodes": {"a": {"gpus": 16, "cpu": 99}}, "pods": pods})
    for _ in range(40):
        if world.victims != ["dearer"]:
            refuse(world, *world.victims)
            world.run(1)
    assert world.victims == ["dearer"]


def test_a_refused_victim_is_named_and_tried_ever_more_rarely_and_before_all_others() -> None:
    nodes, pods = {name: {"gpus": 1} for name in "ab"}, {**GANG["pods"], "l": {**LOW, "runs": "b"}}
    world = decided({**GANG, "nodes": nodes, "pods": pods})
    for pause in (10, 20, 40):
        refuse(world, "l")
        world.resume()
        world.run(pause - 1)
        assert not world.victims
        assert "refused the eviction of default/l: 403 no" in world.says["h"]
        world.run(1)
        lists = [one.spec.promise.victims for one in world.requests.values() if one.spec.promise]
        assert sorted([one.name for one in victims] for victims in lists) == [[], ["l", "k"]]
    world.finish_evictions()
    world.run()
    assert sorted(world.placed) == ["h", "i"]


@pytest.mark.parametrize(("priority", "placed"), [(0, {}), (9, {"h": "a"})])
def test_only_a_higher_priority_takes_the_zone_of_a_planned_pod(priority: int, placed: Json) -> None:
    zone = {"example.com/zone": "z"}
    term = {"labelSelector": {"matchLabels": {"app": "h"}}, "topologyKey": "example.com/zone"}
    shuns = {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    supply = {"pools": {"default": {"labels": zone}}, "types": {"t": {"devices": {"a": 1}}}}
    start = {"nodes": {"a": {"labels": zone}}, "pods": {"l": {"gpus": 1, "spec": shuns}}, **supply}
    world = VictimWorld(objects_of(start), SchedulerSettings(plan=PlanSettings()))
    (order,) = (order for _ in range(2) for one in world.run(15) for order in one.node_claims)
    world.scheduler.observe(NodeClaimWrite(order.claim.name, WriteResult.DONE), world.now)

    add(world, pods={"h": {"priority": priority, "labels": {"app": "h"}}})
    world.run(15)

    assert world.placed == placed


@pytest.mark.parametrize(
    "group",
    [{"groups": {"g": {"min": 2}}}, {"native": {"g": {"disruptionMode": {"all": {}}}}}],
    ids=["gang", "disruption mode"],
)
def test_a_promise_stays_until_the_whole_victim_is_evicted_although_the_pod_fits_earlier(group: Json) -> None:
    member = {"runs": "a", "group" if "groups" in group else "in": "g"}
    world = decided({**group, "nodes": {"a": {"cpu": 2}}, "pods": {"k": member, "l": member, "h": {"priority": 9}}})
    assert world.victims == ["k", "l"]
    world.drop(Pod, "k")
    world.run(5)
    assert not world.placed
    add(world, pods={"l": {**member, "deleting": True}})
    world.run(1)
    assert world.placed == {"h": "a"}


def with_a_late_small_subgroup(pod: str) -> VictimWorld:
    """Return a tree that needs one subgroup. The large one has promises, and one of its two victims is gone."""
    child, member = {"parentCompositePodGroupName": "top"}, {**HIGH, "in": "large"}
    world = decided(
        {
            "nodes": {"a": {"gpus": 2}},
            "composites": {"top": {"priority": 9}},
            "native": {"large": {**child, "schedulingPolicy": {"gang": {"minCount": 2}}}, "small": child},
            "pods": {"k": LOW, "l": LOW, "h": member, "i": member},
        }
    )
    add(world, pods={pod: {**HIGH, "in": "small"}})
    world.drop(Pod, "k")
    world.drop(ResourceClaim, "k-gpu")
    world.run(2)
    return world


@pytest.mark.parametrize("pod", ["first", "last"])
def test_a_small_subgroup_does_not_take_the_room_promised_to_its_sibling(pod: str) -> None:
    world = with_a_late_small_subgroup(pod)
    assert not world.placed
    world.finish_evictions()
    world.run(2)
    assert sorted(world.placed) == ["h", "i"]
    assert "surplus does not fit" in world.says[pod]
    world.assert_settled()


@pytest.mark.parametrize("pod", ["first", "last"])
def test_a_small_subgroup_starts_when_its_sibling_has_lost_the_promised_room(pod: str) -> None:
    world = with_a_late_small_subgroup(pod)
    world.finish_evictions()
    add(world, pods={"intruder": {**LOW, "priority": 99}})
    assert list(world.placed) == [pod]
    world.assert_settled()
