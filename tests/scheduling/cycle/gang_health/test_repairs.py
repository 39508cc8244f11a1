"""A gang of two needs one rack. One member loses its GPU, and its replacement needs the rack's third one."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW, racks
from dra_builders.shorthand import merged
from dra_builders.worlds import claim_template
from dra_cases.gpu_clusters import gpu_resource, objects, objects_of
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.recording.migrations import migrated_state
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.wire import read, write_value

pytestmark = pytest.mark.slow

SETTINGS = SchedulerSettings(gpu=gpu_resource())
TEMPLATE = read(merged(claim_template("t", [{"name": "r", "class": "a"}]), {"metadata": {"namespace": "default"}}))
XID = "gpu.nvidia.com/xid"
ON_THIRD = {"gpus": 1, "runs": "n2", "grace": 30, "priority": 10, "queue": "own"}
OF_OTHERS = ON_THIRD | {"queue": "other"}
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
    "lower job": (world({"x": ON_THIRD}), {"x": ("Preempt", 30)}, ("n2", 60)),
    "lower job, slow to end": (world({"x": ON_THIRD | {"grace": 300}}), {"x": ("Preempt", 30)}, ("n2", 330)),
    "above its quota": (world({"x": OF_OTHERS}, other=0), {"x": ("Reclaim", 30)}, ("n2", 60)),
    "can move": (world({"x": OF_OTHERS | {"moves": True}}, "1:a 1:a 1:a 1:b"), {"x": ("Consolidate", 30)}, ("n2", 60)),
    "cannot move": (world({"x": OF_OTHERS}), {"m0": ("Stale", 90)}, None),
    "within its min-runtime": (world({"x": ON_THIRD}, own=YOUNG), {}, None),
    "within a min-runtime that is too long to await": (
        world({"x": ON_THIRD}, own=VERY_YOUNG),
        {"m0": ("Stale", 90)},
        None,
    ),
    "protected by a budget": (
        world({"x": ON_THIRD | {"budget": "b"}}) | {"budgets": {"b": 0}},
        {"m0": ("Stale", 90)},
        None,
    ),
    "free": (world(), {}, ("n2", 30)),
    "free, and a rival within its quota takes it": (world({"rival": RIVAL}), {"m0": ("Stale", 90)}, None),
    "free, and the queue is at its limit": (world(own={"quota": 2, "limit": 2}), {}, ("n2", 30)),
    "taken, and the queue is at its limit": (
        world({"x": OF_OTHERS}, own={"quota": 2, "limit": 2}, other=0),
        {"x": ("Reclaim", 30)},
        ("n2", 60),
    ),
}


@pytest.mark.parametrize("by", ["slice", "rule"])
@pytest.mark.parametrize("case", THE_THIRD_GPU)
def test_the_replacement_gets_the_third_gpu_by_the_rights_of_its_gang(case, by):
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
def test_the_replacement_gets_a_free_place_in_the_rack_before_a_rival_that_comes_with_it(loss, restart):
    rack = Rack(world(fleet="1:a 1:a 1:a 1:b"), restart)
    LOSSES[loss](rack)
    assert rack.step(20) == []
    rack.is_replaced()
    rack.arrives("rival", RIVAL | {"count": 2})
    assert rack.step() == []
    assert (rack.placed["new"], rack.held) == ("n2", [])


@pytest.mark.parametrize("loss", LOSSES)
def test_nobody_is_evicted_and_no_other_place_is_held_until_the_replacement_exists(loss, restart):
    rack = Rack(world({"x": ON_THIRD}), restart)
    LOSSES[loss](rack)
    assert (rack.step(20), rack.victims, rack.requests) == ([], [], {})
    assert set(rack.held) <= {"n1"}
    rack.is_replaced()
    rack.step()
    assert rack.victims == ["x"]
    rack.arrives("rival", RIVAL)
    rack.ends("x")
    rack.step(5)
    assert (rack.placed, rack.held) == ({"new": "n2"}, [])


def test_nobody_is_evicted_while_the_third_gpu_is_held_for_an_abandoned_bind():
    said = world({"x": ON_THIRD, "gone": RIVAL}, "1:a 1:a 1:a 1:a", other=2)
    rack = Rack(said, settings=replace(SETTINGS, cooldown_seconds=30))
    rack.drop(Pod, "gone")
    fails(rack)
    rack.is_replaced()
    assert rack.step(35) == []
    assert (rack.placed["new"], rack.victims) == ("n3", [])


def test_a_member_that_has_no_place_left_keeps_the_others_places_held_while_it_ends():
    rack = Rack(world(member={"grace": 300}))
    is_drained(rack)
    rack.ends("m0")
    rack.step(200)
    assert rack.held == ["n0"]


def test_a_member_keeps_its_healthy_devices_if_its_node_has_another():
    rack = Rack(world(fleet="2:a 3:a", member={"gpus": 2, "by": "name"}, own=4))
    rack.put(*objects({"devicetaints": {"xid": {"taint": f"{XID}:NoExecute", "pool": "n1", "device": "g0"}}}))
    rack.arrives("rival", RIVAL | {"gpus": 2, "by": "name"})
    rack.step(1)
    rack.ends("m1")
    rack.step(5)
    rack.adds("new", queue="own", gpus=2, by="name")
    rack.step()
    assert rack.placed == {"new": "n1"}


def never_returns(rack):
    rack.step(61)


def loses_its_group(rack):
    rack.drop(PodGroup, "g")


def is_scaled_down(rack):
    rack.put(*objects({"groups": {"g": {"min": 1, "queue": "own", "required": "rack"}}}))


@pytest.mark.parametrize("happens", [never_returns, loses_its_group, is_scaled_down])
@pytest.mark.parametrize("is_third_free", [True, False])
def test_nothing_is_left_of_a_repair_that_is_not_needed(happens, is_third_free):
    rack = Rack(world({} if is_third_free else {"x": OF_OTHERS}), settings=replace(SETTINGS, staleness_seconds=-1))
    rack.drop(Node, "n1")
    rack.step()
    rack.ends("m1")
    rack.step()
    happens(rack)
    rack.step(6)
    state = rack.scheduler.state
    assert (state.holds, state.replacements.placeless) == ((), ())
    assert rack.scheduler.next_time() is None


def test_a_gang_without_room_in_its_rack_is_evicted_only_as_stale_although_another_rack_is_free():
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
    rack.is_replaced()
    rack.step()
    assert rack.placed == {"new": "n2"}


def as_spare(hold, **changed):
    """Return a lost member's hold as a release before 0.36.0 wrote it for a spare on the third node."""
    kept = {name: value for name, value in write_value(hold).items() if name not in changed}
    said = {name: value for name, value in changed.items() if value is not None}
    return kept | {"node": "n2", "allocations": {}, "volumes": [{"name": "data", "emptyDir": {}}]} | said


@pytest.mark.parametrize(
    ("changed", "held"),
    [({"awaited": ["x"]}, []), ({"charge": None, "since": None}, []), ({}, ["n2"])],
    ids=["victims were to leave", "the member still ran", "it was free"],
)
def test_the_stored_spare_of_an_earlier_release_stays_only_if_it_was_free(changed, held):
    rack = Rack(world())
    rack.ends("m1")
    rack.step()
    (hold,) = rack.cluster.holds
    spare, gang = as_spare(hold, **changed), list(hold.beneficiary)
    hold_set = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "HoldSet", "metadata": {"name": "n2"}}
    recorded = {
        "holds": [spare],
        "replacements": {"wanting": [gang], "faulty": [["default", "m1"]]},
        "spares": {"due": [[gang, rack.now]], "isStirred": True},
        "sparePromises": [{"key": ["default", "dra-spare-1"], "node": "n2", "terms": {"reason": "Preempt"}}],
    }

    rack.restart([read(hold_set | {"spec": {"holds": [spare]}}), *rack.objects])

    assert (rack.step(5), rack.held) == ([], held)
    assert [one.node for one in migrated_state(recorded).holds] == held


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
    rack = Rack(merged(world({"x": ON_THIRD}), delayed))
    fails(rack)
    assert rack.step(6) == []
    rack.ends("m1")
    rack.adds("new", queue="own", metadata=MEMBER["metadata"] | {"creationTimestamp": time_of(rack.now)})
    assert (rack.step(6), rack.victims) == ([], [])
    rack.step(30)
    assert rack.victims == ["x"]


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
def test_a_job_is_not_moved_for_a_replacement_if_that_takes_its_last_retry(restart, spec, evicted):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "j"}
    job = {**owner, "metadata": {"name": "j", "namespace": "default", "uid": "j"}, "spec": spec}
    pod = OF_OTHERS | {"metadata": {"ownerReferences": [owner | {"controller": True}]}}
    rack = Rack(world({"x": pod}, "1:a 1:a 1:a 1:b") | {"objects": {"job": job}}, restart)
    rack.step()
    fails(rack)
    rack.is_replaced()
    rack.step(2)
    assert rack.victims == evicted
