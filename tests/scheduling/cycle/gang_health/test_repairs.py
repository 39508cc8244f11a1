"""A gang of two needs one rack. One member loses its GPU, and the rack's third GPU is the spare."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW, racks
from dra_builders.shorthand import merged
from dra_builders.worlds import claim_template
from dra_cases.gpu_clusters import gpu_resource, objects, objects_of
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.events import BindRequestWrite, WriteResult
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.crds.bindrequests import FAILED
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import Node, NodeCondition, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings
from dra_scheduling.wire import read

pytestmark = pytest.mark.slow

SETTINGS = SchedulerSettings(gpu=gpu_resource())
TEMPLATE = read(merged(claim_template("t", [{"name": "r", "class": "a"}]), {"metadata": {"namespace": "default"}}))
XID = "gpu.nvidia.com/xid"
ON_SPARE = {"gpus": 1, "runs": "n2", "grace": 30, "priority": 10, "queue": "own"}
OF_OTHERS = ON_SPARE | {"queue": "other"}
RIVAL = {"gpus": 1, "priority": 90, "queue": "other"}


def world(pods=None, fleet="1:a 1:a 1:a", member=None, **quotas):
    member = MEMBER | {"queue": "own", "grace": 30} | (member or {})
    return racks(fleet) | {
        "quotas": {"own": 2, "other": 1} | quotas,
        "groups": {"g": {"min": 2, "queue": "own", "required": "rack"}},
        "pods": {"m0": member | {"runs": "n0"}, "m1": member | {"runs": "n1"}, **(pods or {})},
    }


def rule(effect, node="n1"):
    return objects({"devicetaints": {f"xid-{node}": {"taint": f"{XID}=79:{effect}", "pool": node}}})[0]


def in_slice(values, effect):
    found = next(one for one in values if isinstance(one, ResourceSlice) and one.spec.node_name == "n1")
    devices = tuple(replace(one, taints=(Taint(key=XID, value="79", effect=effect),)) for one in found.spec.devices)
    return replace(found, spec=replace(found.spec, devices=devices))


YOUNG = {"quota": 2, "spec": {"preemptMinRuntime": "1h"}}
VERY_YOUNG = {"quota": 2, "spec": {"preemptMinRuntime": "2h"}}
# The evictions with their seconds after the fault, and where and when the replacement is bound.
THE_THIRD_GPU = {
    "lower job": (world({"x": ON_SPARE}), {"x": ("Preempt", 0)}, ("n2", 30)),
    "lower job, slow to end": (world({"x": ON_SPARE | {"grace": 300}}), {"x": ("Preempt", 0)}, ("n2", 300)),
    "above its quota": (world({"x": OF_OTHERS}, other=0), {"x": ("Reclaim", 0)}, ("n2", 30)),
    "can move": (world({"x": OF_OTHERS | {"moves": True}}, "1:a 1:a 1:a 1:b"), {"x": ("Consolidate", 0)}, ("n2", 30)),
    "cannot move": (world({"x": OF_OTHERS}), {"m0": ("Stale", 90)}, None),
    "within its min-runtime": (world({"x": ON_SPARE}, own=YOUNG), {}, None),
    "within a min-runtime that is too long to await": (
        world({"x": ON_SPARE}, own=VERY_YOUNG),
        {"m0": ("Stale", 90)},
        None,
    ),
    "protected by a budget": (
        world({"x": ON_SPARE | {"budget": "b"}}) | {"budgets": {"b": 0}},
        {"m0": ("Stale", 90)},
        None,
    ),
    "free, and a rival waits": (world({"rival": RIVAL}), {}, ("n2", 30)),
    "free, and the queue is at its limit": (
        world({"rival": RIVAL}, own={"quota": 2, "limit": 2}),
        {},
        ("n2", 30),
    ),
    "taken, and the queue is at its limit": (
        world({"x": OF_OTHERS}, own={"quota": 2, "limit": 2}, other=0),
        {"x": ("Reclaim", 0)},
        ("n2", 30),
    ),
}


@pytest.mark.parametrize("by", ["slice", "rule"])
@pytest.mark.parametrize("case", THE_THIRD_GPU)
def test_the_grace_periods_of_member_and_victim_run_side_by_side(case, by):
    said, evictions, replacement = THE_THIRD_GPU[case]
    values = [*objects_of(said), TEMPLATE]
    fault = rule("NoExecute") if by == "rule" else in_slice(values, "NoExecute")
    played = SimulatedCluster([*values, fault], SETTINGS, (), time_of(NOW + 1))
    bound = []
    played.api.watchers.append(
        lambda one, exists: (
            isinstance(one, Pod)
            and one.metadata.name == "m1"
            and one.spec.node_name not in {"", "n1"}
            and bound.append((one.spec.node_name, int(played.api.time - played.start)))
        )
    )
    played.run_for(400)

    done = {one.pod.metadata.name: (one.reason, int(one.time - played.start)) for one in played.evictions.done}
    assert done == {"m1": ("DeviceTaint", 0)} | evictions
    assert bound[:1] == ([replacement] if replacement else [])
    assert len(played.cluster.holds) == 0


class Rack(RestartedWorld):
    def __init__(self, said, restart="never", settings=SETTINGS):
        super().__init__(said, settings, restart)
        self.put(TEMPLATE)
        self.run()

    @property
    def held(self):
        return [one.node for one in self.scheduler.cluster.holds]

    def arrives(self, name, said):
        self.put(*objects({"pods": {name: said}}))

    def is_replaced(self):
        self.ends("m1")
        self.adds("new", queue="own")


def fails(rack):
    rack.put(rule("NoSchedule"))
    pod = rack.pod("m1")
    rack.put(replace(pod, status=replace(pod.status, phase="Failed")))


def fails_before_its_taint(rack):
    pod = rack.pod("m1")
    rack.put(replace(pod, status=replace(pod.status, phase="Failed")))
    rack.run()
    rack.put(rule("NoSchedule"))


def is_deleted(rack):
    rack.put(rule("NoSchedule"))
    rack.terminates("m1")


def is_drained(rack):
    node = rack.find(Node, "n1")
    rack.put(replace(node, spec=replace(node.spec, unschedulable=True)))
    rack.terminates("m1")


def is_deleted_and_then_loses_its_node(rack):
    rack.terminates("m1")
    rack.run()
    rack.drop(Node, "n1")


def loses_its_device(rack):
    rack.drop(ResourceSlice, "n1")
    rack.terminates("m1")


LOSSES = {
    "NoExecute": lambda rack: rack.put(rule("NoExecute")),
    "node gone": lambda rack: rack.drop(Node, "n1"),
    **{
        one.__name__: one
        for one in (
            fails,
            fails_before_its_taint,
            is_deleted,
            is_drained,
            is_deleted_and_then_loses_its_node,
            loses_its_device,
        )
    },
}


@pytest.fixture(params=RESTARTS)
def restart(request):
    return request.param


@pytest.mark.parametrize("loss", LOSSES)
def test_a_spare_in_the_rack_is_held_from_the_loss_on(loss, restart):
    rack = Rack(world(fleet="1:a 1:a 1:a 1:b"), restart)
    LOSSES[loss](rack)
    rack.arrives("rival", RIVAL | {"count": 2})
    assert rack.step(20) == []
    assert (rack.held, list(rack.placed.values())) == (["n2"], ["n3"])
    assert any("room on node n2 is held for the replacement of pod default/m1" in one for one in rack.says.values())
    rack.is_replaced()
    assert rack.step() == []
    assert (rack.placed["new"], rack.held) == ("n2", [])


@pytest.mark.parametrize("loss", LOSSES)
def test_victims_go_before_the_replacement_exists_and_do_not_get_their_place_back(loss, restart):
    rack = Rack(world({"x": ON_SPARE}), restart)
    LOSSES[loss](rack)
    assert rack.step(2) == ["x"]
    assert rack.reasons[0] == "Preempt for m1"
    rack.terminates("x")
    rack.arrives("rival", RIVAL)
    assert rack.step(15) == []
    rack.ends("x")
    assert rack.step(5) == []
    rack.is_replaced()
    rack.step()
    assert (rack.placed, rack.held, rack.victims) == ({"new": "n2"}, [], [])


def test_nobody_is_evicted_while_the_spare_is_held_for_an_abandoned_bind():
    said = world({"x": ON_SPARE, "gone": RIVAL}, "1:a 1:a 1:a 1:a", other=2)
    rack = Rack(said, settings=replace(SETTINGS, cooldown_seconds=30))
    rack.drop(Pod, "gone")
    fails(rack)
    assert rack.step(20) == []
    assert rack.step(15) == []
    assert rack.held == ["n3"]


@pytest.mark.parametrize("is_eviction_seen", [True, False])
def test_a_replacement_that_comes_early_waits_for_the_same_victim(is_eviction_seen, restart):
    rack = Rack(world({"x": ON_SPARE, "y": ON_SPARE | {"runs": "n3"}}, "1:a 1:a 1:a 1:a"), restart)
    fails(rack)
    (victim,) = set(rack.step())
    if is_eviction_seen:
        rack.terminates(victim)
    rack.is_replaced()
    assert (set(rack.step(1)) | set(rack.victims)) <= {victim}
    assert rack.requests["new"].spec.selected_node == rack.pod(victim).spec.node_name


@pytest.mark.parametrize("loss", LOSSES)
def test_a_spare_that_becomes_free_later_goes_to_the_repair(loss, restart):
    rack = Rack(world({"x": OF_OTHERS, "rival": RIVAL | {"priority": 10}}), restart)
    LOSSES[loss](rack)
    rack.step(12)
    rack.ends("x")
    rack.step()
    assert (rack.placed, rack.held) == ({}, ["n2"])


def test_a_spare_that_turns_faulty_is_exchanged(restart):
    rack = Rack(world(fleet="1:a 1:a 1:a 1:a"), restart)
    fails(rack)
    rack.step(2)
    (first,) = rack.held
    rack.put(rule("NoSchedule", first))
    rack.step(1)
    assert {first, *rack.held} == {"n2", "n3"}


def test_members_that_are_lost_together_get_their_spares_together(restart):
    said = world({"m2": MEMBER | {"queue": "own", "runs": "n1"}}, "1:a 2:a 1:a 1:a", own=3)
    rack = Rack(merged(said, {"groups": {"g": {"min": 3}}}), restart)
    rack.drop(Node, "n1")
    rack.arrives("rival", RIVAL)
    rack.step(5)
    assert (sorted(rack.held), rack.placed) == (["n2", "n3"], {})


def test_a_member_keeps_its_healthy_devices_if_its_node_has_a_spare():
    rack = Rack(world(fleet="2:a 3:a", member={"gpus": 2, "by": "name"}, own=4))
    rack.put(*objects({"devicetaints": {"xid": {"taint": f"{XID}:NoExecute", "pool": "n1", "device": "g0"}}}))
    rack.arrives("rival", RIVAL)
    rack.step(1)
    rack.ends("m1")
    rack.step(5)
    rack.adds("new", queue="own", gpus=2, by="name")
    rack.step()
    assert rack.placed == {"new": "n1"}


def test_nobody_is_evicted_from_a_node_that_the_volume_does_not_reach(restart):
    storage = {"pvs": {"v": {"claim": "data", "at": {"kubernetes.io/hostname": ["n1"]}}}, "pvcs": {"data": {"pv": "v"}}}
    rack = Rack(world({"x": ON_SPARE}, member={"volumes": ["data"]}) | storage, restart)
    fails(rack)
    rack.step()
    rack.ends("m1")
    assert rack.step(20) == []


@pytest.mark.parametrize("end", ["fails", "expires", WriteResult.REFUSED, WriteResult.LOST])
def test_another_victim_is_chosen_only_once_the_promise_for_the_first_can_evict_no_more(end, restart):
    rack = Rack(world({"x": ON_SPARE, "y": ON_SPARE | {"runs": "n3"}}, "1:a 1:a 1:a 1:a", {"grace": 300}), restart)
    is_deleted(rack)
    first, start = rack.step(2), rack.now
    (request,) = rack.requests.values()
    if end == "fails":
        rack.api.set_phase(request, FAILED)
    elif end != "expires":
        rack.scheduler.observe(BindRequestWrite(request.key, request.pod_uid, end), rack.now)
    rack.run()
    rack.run(6 if end in {"fails", WriteResult.REFUSED} else 0)
    if end in {"expires", WriteResult.LOST}:
        assert rack.step(58) == []
        assert list(rack.requests) == [request.key.name]
        rack.step(start + 66 - rack.now)
    (second,) = rack.requests.values()
    assert sorted([*first, *(one.name for one in second.spec.promise.victims)]) == ["x", "y"]
    assert len(rack.held) == 1


@pytest.mark.parametrize("is_evicted", [True, False])
def test_the_promise_for_a_spare_is_withdrawn_once_its_victim_is_evicted_or_its_gang_is_gone(is_evicted, restart):
    rack = Rack(world({"x": ON_SPARE}), restart)
    fails(rack)
    assert rack.step() + rack.step(5) == ["x"]
    assert len(rack.requests) == 1
    if is_evicted:
        rack.terminates("x")
    else:
        rack.drop(PodGroup, "g")
    assert rack.step() == []
    assert (rack.requests, rack.cluster.placements.plans.victims) == ({}, {})


def test_a_promise_whose_hold_was_lost_in_a_crash_gets_no_second_victim():
    rack = Rack(world({"x": ON_SPARE, "y": ON_SPARE | {"runs": "n3"}}, "1:a 1:a 1:a 1:a"))
    fails(rack)
    rack.step()
    before = rack.requests, rack.held
    rack.restart(list(rack.objects))
    assert rack.step(5) == []
    assert (rack.requests, rack.held) == before


def test_a_victim_gang_goes_whole_and_leaves_no_holds():
    low = MEMBER | ON_SPARE | {"group": "low"}
    said = world({"x": low, "y": low | {"runs": "n3"}}, "1:a 1:a 1:a 1:b")
    rack = Rack(merged(said, {"groups": {"low": {"min": 2, "queue": "own"}}}))
    fails(rack)
    assert rack.step() == ["x", "y"]
    rack.terminates("x", "y")
    rack.step(15)
    rack.ends("x", "y")
    rack.step()
    assert rack.held == ["n2"]


def never_returns(rack):
    rack.step(61)


def loses_its_group(rack):
    rack.drop(PodGroup, "g")


def is_scaled_down(rack):
    rack.put(*objects({"groups": {"g": {"min": 1, "queue": "own", "required": "rack"}}}))


@pytest.mark.parametrize("happens", [never_returns, loses_its_group, is_scaled_down])
@pytest.mark.parametrize("is_spare_free", [True, False])
def test_nothing_is_left_of_a_repair_that_is_not_needed(happens, is_spare_free):
    rack = Rack(world({} if is_spare_free else {"x": OF_OTHERS}), settings=replace(SETTINGS, staleness_seconds=-1))
    rack.drop(Node, "n1")
    rack.step()
    rack.ends("m1")
    rack.step()
    happens(rack)
    rack.step(6)
    state = rack.scheduler.state
    assert (state.holds, state.replacements.placeless, state.replacements.wanting, state.spares.due) == ((),) * 4
    assert rack.scheduler.next_time() is None


def test_the_spare_is_free_again_if_the_taint_goes_before_the_member(restart):
    rack = Rack(world(), restart)
    rack.put(rule("NoExecute"))
    rack.arrives("rival", RIVAL)
    rack.step(2)
    rack.drop(DeviceTaintRule, "xid-n1")
    rack.step()
    assert (rack.placed, rack.held) == ({"rival": "n2"}, [])


def taints_only(rack):
    rack.put(rule("NoSchedule"))


def deletes_the_workload(rack):
    is_deleted(rack)
    rack.run(0.5)
    rack.terminates("m0")


@pytest.mark.parametrize(
    ("happens", "member", "settings"),
    [
        (taints_only, {}, SETTINGS),
        (deletes_the_workload, {}, SETTINGS),
        (lambda rack: rack.terminates("m1"), {}, SETTINGS),
        (fails, {"metadata": {}}, SETTINGS),
        (fails, {"spec": {"preemptionPolicy": "Never"}}, SETTINGS),
        (fails, {}, replace(SETTINGS, eviction=EvictionSettings(mode=EvictionMode.REPORT))),
        (fails, {}, replace(SETTINGS, replacement_seconds=0)),
    ],
    ids=["it runs on", "all are deleted", "its place is good", "no owner", "never preempts", "report", "turned off"],
)
def test_in_doubt_nobody_is_evicted(happens, member, settings):
    rack = Rack(world({"x": ON_SPARE}, member=member), settings=settings)
    happens(rack)
    assert rack.step(25) == []


def is_on_a_dead_node(rack):
    node = rack.find(Node, "n1")
    rack.put(replace(node, status=replace(node.status, conditions=(NodeCondition("Ready", "Unknown"),))))
    is_drained(rack)


def outlasts_its_grace_period(rack):
    rack.terminates("m1")
    rack.step(31)
    rack.put(rule("NoSchedule"))


@pytest.mark.parametrize("happens", [is_on_a_dead_node, outlasts_its_grace_period])
@pytest.mark.parametrize(
    "then",
    [lambda rack: rack.ends("m1"), lambda rack: rack.adds("new", queue="own")],
    ids=["it ends", "it is replaced"],
)
def test_nobody_is_evicted_for_a_stuck_member(happens, then):
    rack = Rack(world({"x": ON_SPARE}))
    happens(rack)
    assert rack.step(15) == []
    then(rack)
    assert {*rack.step(11), *rack.victims} == {"x"}


def test_a_gang_without_a_spare_is_evicted_only_as_stale_although_another_rack_is_free():
    rack = Rack(world(fleet="1:a 1:a 1:b 1:b"))
    is_drained(rack)
    rack.ends("m1")
    rack.adds("new", queue="own")
    assert rack.step(55) == []
    assert set(rack.step(15)) == {"m0"}


@pytest.mark.parametrize("quotas", [{"own": 0, "other": 3}, None], ids=["queue above its quota", "no queues"])
def test_a_pending_replacement_goes_before_higher_priorities_and_other_queues(quotas):
    said = world({"m1": MEMBER | {"queue": "own"}, "rival": RIVAL | {"spec": {"preemptionPolicy": "Never"}}}, "1:a 1:a")
    assert Rack(said | {"quotas": quotas or {}}).placed == {"m1": "n1"}


def test_a_replacement_that_was_refused_often_is_still_first():
    rack = Rack(world({"m1": MEMBER | {"queue": "own"}, "x": OF_OTHERS | {"runs": "n1"}}, "1:a 1:a"))
    for number in range(8):
        rack.put(*objects({"nodes": {f"small{number}": {}}}))
        rack.run()
    assert rack.placed == {}
    rack.ends("x")
    rack.arrives("rival", RIVAL)
    rack.run()
    assert rack.placed == {"m1": "n1"}


def test_a_repair_passes_a_reservation():
    big = RIVAL | {"gpus": 2}
    said = world({"x": OF_OTHERS | {"priority": 90}, "big": big}, "1:a 1:a 2:a", other=3)
    rack = Rack(said, settings=replace(SETTINGS, reservation_seconds=10))
    rack.step(20)
    assert rack.scheduler.backlog.reserved_nodes == 1
    fails(rack)
    rack.step(5)
    assert [one.node for one in rack.scheduler.cluster.holds if one.former_pod == ObjectKey("default", "m1")] == ["n2"]
    rack.is_replaced()
    rack.step()
    assert rack.placed == {"new": "n2"}


def test_a_gang_that_raises_its_minimum_waits_its_turn():
    rack = Rack(world())
    rack.step(2)
    rack.put(*objects({"groups": {"g": {"min": 3, "queue": "own", "required": "rack"}}}))
    rack.adds("more", queue="own")
    rack.arrives("rival", RIVAL)
    rack.step()
    assert rack.placed == {"rival": "n2"}


def test_a_gang_whose_search_for_victims_is_put_off_is_not_given_up():
    delayed = {"groups": {"g": {"spec": {"preemptionDelay": "30s"}}}}
    rack = Rack(merged(world({"x": ON_SPARE}), delayed))
    fails(rack)
    assert rack.step(6) == []
    rack.ends("m1")
    rack.adds("new", queue="own", metadata=MEMBER["metadata"] | {"creationTimestamp": time_of(rack.now)})
    assert (rack.step(6), rack.victims) == ([], [])
    rack.step(30)
    assert rack.victims == ["x"]


def test_the_spare_is_held_from_a_listed_taint_on_and_victims_wait_for_the_eviction(restart):
    settings = replace(SETTINGS, eviction=EvictionSettings(fault_taints=frozenset({XID})))
    free, taken = (Rack(world(pods), restart, settings) for pods in ({}, {"x": ON_SPARE}))
    for rack in (free, taken):
        rack.put(rule("NoSchedule"))
        rack.arrives("rival", RIVAL | {"spec": {"preemptionPolicy": "Never"}})
        assert rack.step(10)[:1] == ["m1"]
    assert (free.held, free.placed) == (["n2"], {})
    taken.terminates("m1")
    assert taken.step(6)[:1] == ["x"]


@pytest.mark.parametrize(("gpus", "placed"), [(1, {"new": "n2"}), (2, {})])
@pytest.mark.parametrize("is_reserved", [False, True])
def test_a_replacement_that_is_larger_than_any_member_is_new_work(gpus, placed, is_reserved):
    big = RIVAL | {"gpus": 3, "spec": {"preemptionPolicy": "Never"}}
    waiting = {"x": OF_OTHERS | {"priority": 90}, "big": big} if is_reserved else {}
    rack = Rack(world(waiting, "1:a 1:a 3:a", own=0, other=4), settings=replace(SETTINGS, reservation_seconds=10))
    rack.step(20)
    rack.put(rule("NoSchedule"))
    rack.ends("m1")
    rack.adds("new", queue="own", gpus=gpus)
    if not is_reserved:
        rack.arrives("big", big | {"gpus": 2})
    rack.step()
    assert {name: node for name, node in rack.placed.items() if name == "new"} == placed


def test_a_member_without_devices_is_not_replaced_first_by_one_with_devices():
    rack = Rack(world(member={"gpus": 0}, fleet="0:a 0:a 1:a", own=0))
    rack.ends("m1")
    rack.adds("new", queue="own")
    rack.arrives("rival", RIVAL)
    rack.step()
    assert rack.placed == {"rival": "n2"}


@pytest.mark.parametrize(
    ("spec", "evicted"),
    [
        ({"backoffLimit": 1}, []),
        ({"backoffLimit": 2}, ["x"]),
        ({"backoffLimitPerIndex": 1}, []),
        ({"backoffLimitPerIndex": 2}, ["x"]),
    ],
)
@pytest.mark.parametrize("restart", RESTARTS)
def test_a_job_is_not_moved_for_a_spare_if_that_takes_its_last_retry(restart, spec, evicted):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "j"}
    job = {**owner, "metadata": {"name": "j", "namespace": "default", "uid": "j"}, "spec": spec}
    pod = OF_OTHERS | {"metadata": {"ownerReferences": [owner | {"controller": True}]}}
    rack = Rack(world({"x": pod}, "1:a 1:a 1:a 1:b") | {"objects": {"job": job}}, restart)
    rack.step()
    fails(rack)
    assert rack.step(2) == evicted


@pytest.mark.parametrize("end", ["fails", "is deleted", "is pruned and deleted"])
def test_a_replacement_preempts_by_itself_once_the_promise_for_its_spare_has_ended(end):
    rack = Rack(world({"x": ON_SPARE, "y": ON_SPARE | {"runs": "n3"}}, "1:a 1:a 1:a 1:a"))
    fails(rack)
    rack.step()
    (request,) = rack.requests.values()
    rack.is_replaced()
    rack.step(2)
    assert rack.victims == []
    if end == "is pruned and deleted":
        # An older CRD drops the field, and the binder deletes a request without a pod.
        rack.put(replace(request, spec=replace(request.spec, promise=replace(request.spec.promise, spare_for=""))))
    if end == "fails":
        rack.api.set_phase(request, FAILED)
    else:
        rack.drop(type(request), request.key.name)
    rack.step(2)
    assert len(rack.victims) == 1


@pytest.mark.parametrize("end", ["fails", "is deleted"])
def test_victims_back_off_if_the_binder_ends_their_promise(end):
    rack = Rack(world({"x": ON_SPARE}, member={"grace": 300}))
    is_deleted(rack)
    promises, until = 0, rack.now + 9
    while rack.now < until and promises < 30:
        rack.step(1)
        for request in list(rack.requests.values()):
            promises += 1
            rack.api.set_phase(request, FAILED) if end == "fails" else rack.drop(type(request), request.key.name)
    assert promises == 1
