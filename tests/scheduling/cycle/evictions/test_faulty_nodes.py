"""Faults that a Node reports by a taint or a condition: who goes, who stays and why, and who keeps off."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_CLASS, GPU_NAME, racks
from dra_builders.shorthand import merged
from dra_builders.worlds import claim_template
from dra_cases.faulty_worlds import with_device, without
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_reports.status.fault_messages import fault_condition
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.fit.rules import static_refusal
from dra_scheduling.model.node_faults import CONDITION_TAINT
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import CORDON_TAINT, Node, NodeCondition
from dra_scheduling.model.slices import CELDeviceSelector, DeviceClass, DeviceSelector, ResourceSlice
from dra_scheduling.settings.table import SCHEDULING_SETTINGS
from dra_scheduling.state.node_state import SEPARATE_DEVICES
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.wire import read
from kube_cel.quantity import Quantity

XID, MEMORY = "nvidia.com/gpu-xid-error", "GpuMemWatch"
LISTED = {"fault_taints": frozenset({XID}), "fault_conditions": frozenset({MEMORY})}
NOT_ALL = "it does not have all of the node's GPUs, so its own may be healthy"
restarts = pytest.mark.parametrize("restart", RESTARTS)
ways = pytest.mark.parametrize(("served_by", "by"), [("dra", "template"), ("dra", "name"), ("plugin", "plugin")])


def world_of(pods=None, restart="never", *, nodes=8, served_by="dra", more=None, **eviction):
    """Return nodes n0, n1, ... with two GPUs each. By default p0, p1, ... have them all."""
    pods = pods or {f"p{one}": {"gpus": 2, "runs": f"n{one}"} for one in range(nodes)}
    said = racks("2:a " * nodes, served_by=served_by) | {"pods": {key: {"moves": True} | pods[key] for key in pods}}
    settings = SchedulerSettings(eviction=EvictionSettings(**LISTED | eviction))
    return RestartedWorld(merged(said, more or {}), settings, restart)


def condition(world, *names, status="True", kind=MEMORY):
    for node in (world.find(Node, name) for name in names):
        others = (one for one in node.status.conditions if one.type != kind)
        conditions = (*others, NodeCondition(kind, status, last_transition_time=time_of(world.now)))
        world.put(replace(node, status=replace(node.status, conditions=conditions)))


def taint(world, *names, status="True", key=XID, effect="NoSchedule"):
    taints = (Taint(key, "true", effect),) if status == "True" else ()
    world.put(*(replace(node := world.find(Node, name), spec=replace(node.spec, taints=taints)) for name in names))


marks = pytest.mark.parametrize("mark", [condition, taint])


def spared(world):
    return {key.name: why for key, why in world.scheduler.cluster.faults.spared.items()}


def tolerating(key):
    return {"spec": {"tolerations": [{"key": key, "operator": "Exists"}]}}


@ways
@pytest.mark.parametrize(
    ("mark", "cause"), [(condition, f"condition {MEMORY}"), (taint, f"taint {XID}=true:NoSchedule")]
)
def test_the_pod_with_all_gpus_is_evicted_after_a_minute(mark, cause, served_by, by):
    world = world_of({"p": {"gpus": 2, "runs": "n1", "by": by}, "cpu": {"runs": "n1"}}, served_by=served_by)
    mark(world, "n1")

    assert [world.step(59), world.step(1)] == [[], ["p"]]
    assert world.reasons == [f"DeviceFault: pod p is evicted to be replaced: node n1 has {cause}"]
    assert [key.name for key in world.scheduler.cluster.faults.pods] == ["p"]


@ways
@pytest.mark.parametrize("names", ["a", "ab"])
def test_pods_with_some_of_the_gpus_are_only_reported(names, served_by, by):
    world = world_of({name: {"gpus": 1, "runs": "n0", "by": by} for name in names}, served_by=served_by)
    condition(world, "n0")

    assert world.step(1000) == []
    assert spared(world) == dict.fromkeys(names, NOT_ALL)
    found = fault_condition(world.scheduler.cluster, [world.pod("a")])
    message = f"pod a: node n0 has condition {MEMORY}; pod a is not evicted: {NOT_ALL}"
    assert (found.reason, found.message) == ("NodeFaulty", message)


@pytest.mark.parametrize("monitor", [{}, {"monitor": {"gpus": 1, "runs": "n0", "holds": ["other"], "moves": False}}])
@pytest.mark.parametrize(
    ("attributes", "evicted"),
    [
        ({"type": "admin"}, ["p"]),
        ({"type": "channel"}, ["p"]),
        ({"type": "mig", "parentUUID": "GPU-2"}, []),
        ({"type": "vfio", "productName": "L4"}, []),
    ],
)
def test_a_device_outside_the_classes_of_gpus_counts_only_if_it_is_of_a_card(attributes, evicted, monitor):
    world = world_of({"p": {"gpus": 2, "runs": "n0"}} | monitor)
    untyped = DeviceSelector(CELDeviceSelector('!("type" in device.attributes["a"])'))
    for gpus in (world.find(DeviceClass, name) for name in ("a", GPU_CLASS)):
        world.put(replace(gpus, spec=replace(gpus.spec, selectors=(untyped,))))
    world.put(with_device(world.find(ResourceSlice, "n0"), "other", **attributes))
    condition(world, "n0")

    assert world.step(100) == evicted


def test_a_neighbours_gpu_that_has_left_its_slice_may_be_the_faulty_one():
    world = world_of({name: {"gpus": 1, "runs": "n0"} for name in "ab"})
    world.put(without(world.find(ResourceSlice, "n0"), "g1", generation=2))
    condition(world, "n0")

    assert (world.step(1000), spared(world)) == ([], dict.fromkeys("ab", NOT_ALL))


@pytest.mark.parametrize(("gpus", "evicted"), [(1, []), (2, ["p"])])
def test_a_gpu_that_the_plugin_no_longer_offers_still_counts(gpus, evicted):
    world = world_of({"p": {"gpus": gpus, "runs": "n0", "by": "plugin"}}, served_by="plugin")
    status = (node := world.find(Node, "n0")).status
    fewer = status.allocatable | {GPU_NAME: Quantity.parse("1")}
    world.put(replace(node, status=replace(status, capacity=status.allocatable, allocatable=fewer)))
    taint(world, "n0")

    assert world.step(100) == evicted


@pytest.mark.parametrize("left", [{}, {GPU_NAME: Quantity.parse("0")}])
@pytest.mark.parametrize(("published", "gpus", "evicted"), [(2, 1, []), (2, 2, ["p"]), (0, 1, [])])
def test_after_the_plugin_has_stopped_only_a_driver_tells_how_many_gpus_there_are(published, gpus, evicted, left):
    driver = {"nodes": {"n0": {"gpus": published}}} if published else {}
    world = world_of({"p": {"gpus": gpus, "runs": "n0", "by": "plugin"}}, served_by="plugin", more=driver)
    status = (node := world.find(Node, "n0")).status
    rest = {name: some for name, some in status.allocatable.items() if name != GPU_NAME} | left
    world.put(replace(node, status=replace(status, capacity=rest, allocatable=rest)))
    taint(world, "n0")

    assert world.step(100) == evicted


@pytest.mark.parametrize("by", ["plugin", "template"])
@pytest.mark.parametrize(("separate", "evicted"), [("false", ["p"]), ("true", [])])
def test_the_gpus_of_a_plugin_and_a_driver_add_up_only_if_they_are_separate(separate, evicted, by):
    world = world_of({"p": {"gpus": 2, "runs": "n0", "by": by}}, more={"nodes": {"n0": {"has": {GPU_NAME: "2"}}}})
    node = world.find(Node, "n0")
    world.put(replace(node, metadata=replace(node.metadata, annotations={SEPARATE_DEVICES: separate})))
    taint(world, "n0")

    assert world.step(100) == evicted


@pytest.mark.parametrize(
    "mark",
    [
        lambda world: condition(world, "n0", status="Unknown"),
        lambda world: condition(world, "n0", kind="GpuThermalWatch"),
        lambda world: taint(world, "n0", key="other"),
        lambda world: taint(world, "n0", effect="PreferNoSchedule"),
    ],
)
def test_other_marks_are_no_faults(mark):
    world = world_of()
    mark(world)

    assert (world.step(1000), world.scheduler.cluster.faults.pods) == ([], {})


@pytest.mark.parametrize(
    ("marks", "key"),
    [([taint], XID), ([condition, taint], XID), ([condition], CONDITION_TAINT), ([condition], CORDON_TAINT)],
)
def test_a_pod_that_tolerates_the_fault_is_placed_and_stays(marks, key):
    pods = {"old": {"gpus": 2, "runs": "n0"} | tolerating(key), "new": {"gpus": 2} | tolerating(key)}
    world = world_of(pods, nodes=2, fault_limit_percent=100)
    for mark in marks:
        mark(world, "n0", "n1")

    assert world.step(100) == []
    assert (spared(world), world.placed) == ({"old": "it tolerates the node's fault"}, {"new": "n1"})


def test_a_new_pod_keeps_off_until_the_condition_is_cleared():
    world = world_of({"new": {"gpus": 1}}, nodes=1)
    condition(world, "n0")
    world.step(5)

    refusal = static_refusal(world.pod("new"), world.scheduler.cluster.nodes["n0"].node)
    assert (world.placed, refusal.reason, refusal.message) == ({}, "NodeFaulty", f"faulty by the condition {MEMORY}")
    condition(world, "n0", status="False")
    world.step(5)
    assert world.placed == {"new": "n0"}


def gang(restart="never", fleet="2:a 2:a 2:a"):
    member = MEMBER | {"gpus": 2, "moves": False}
    pods = {"m0": member | {"runs": "n0"}, "m1": member | {"runs": "n1"}}
    more = racks(fleet) | {"groups": {"g": {"min": 2, "required": "rack"}}}
    world = world_of(pods, restart, nodes=3, more=more)
    template = claim_template("t", [{"name": "r", "class": "a", "count": 2}])
    world.put(read(merged(template, {"metadata": {"namespace": "default"}})))
    world.run()
    return world


@restarts
@marks
def test_a_gang_is_repaired_on_the_free_node_before_a_rival_that_comes_with_the_replacement(mark, restart):
    world = gang(restart)
    mark(world, "n1")

    assert world.step(100) == ["m1"]
    world.terminates("m1")
    world.step(5)
    world.ends("m1")
    world.put(*objects({"pods": {"rival": {"gpus": 2, "priority": 50}}}))
    world.adds("new", gpus=2)
    world.step(5)
    assert world.placed == {"new": "n2"}


@restarts
@marks
@pytest.mark.parametrize("fleet", ["2:a 2:a 2:a", "2:a 2:a 2:b 2:b"])
def test_a_flapping_fault_neither_evicts_nor_holds_nor_moves(mark, restart, fleet):
    world = gang(restart, fleet)
    for _ in range(3):
        for status, seconds in (("True", 50), ("False", 1)):
            mark(world, "n1", status=status)
            assert (world.step(seconds), list(world.scheduler.cluster.holds)) == ([], [])

    faults = world.scheduler.cluster.faults
    assert (world.step(1000), faults.pods, faults.nodes, faults.spared) == ([], {}, {}, {})


def test_a_flap_that_the_watch_has_skipped_starts_the_minute_anew():
    world = world_of()
    condition(world, "n0")
    world.step(50)
    condition(world, "n0")

    assert [world.step(59), world.step(1)] == [[], ["p0"]]


@restarts
@marks
def test_many_faulty_nodes_evict_nobody_until_they_are_few(mark, restart):
    world = world_of(restart=restart)
    for name in ("n0", "n1", "n2"):
        mark(world, name)
        assert world.step(20) == []

    assert world.step(1000) == []
    why = "too many nodes turned faulty at once: 3 of 8 of the GPU nodes, above the limit of 10%"
    assert spared(world) == dict.fromkeys(("p0", "p1", "p2"), why)
    mark(world, "n2", status="False")
    assert world.step(100) == ["p0", "p1"]


@pytest.mark.parametrize(("percent", "evicted"), [(10, []), (100, ["p0", "p1"])])
def test_two_faulty_nodes_are_many_if_they_are_most_of_those_with_gpus(percent, evicted):
    world = world_of(nodes=3, more={"nodes": {f"cpu{one}": {} for one in range(30)}}, fault_limit_percent=percent)
    condition(world, "n0", "n1")

    assert world.step(100) == evicted


def test_conditions_of_long_ago_belong_to_no_wave_of_today():
    world = world_of({"p": {"gpus": 2, "runs": "n0"}})
    condition(world, "n1", "n2", "n3")
    world.step(601)
    condition(world, "n0")

    assert world.step(100) == ["p"]


def test_a_heartbeat_of_a_faulty_node_wakes_nothing():
    world = world_of({"p": {"gpus": 1, "runs": "n0"}, "large": {"gpus": 3}})
    condition(world, "n0")
    world.step(100)
    cluster = world.scheduler.cluster
    before = cluster.changes.end, cluster.faults.revision, world.scheduler.next_time()

    node = world.find(Node, "n0")
    world.put(replace(node, metadata=replace(node.metadata, resource_version="999")))

    assert (cluster.changes.end, cluster.faults.revision, world.scheduler.next_time()) == before


def test_ready_cannot_be_listed():
    (setting,) = (one for one in SCHEDULING_SETTINGS if one.field == "fault_conditions")

    assert setting.parsed("KernelDeadlock, NotReady") == {"KernelDeadlock", "NotReady"}
    with pytest.raises(ValueError, match="other than Ready"):
        setting.parsed("KernelDeadlock,Ready")


@pytest.mark.parametrize("entry", ["Ready=False", "AcceleratedHardwareReady", "GpuMemWatch=Unknown", "=False"])
def test_an_entry_that_would_close_healthy_nodes_or_none_is_refused(entry):
    (setting,) = (one for one in SCHEDULING_SETTINGS if one.field == "fault_conditions")

    assert len(setting.parsed("AcceleratedHardwareReady=False,OddReady=True")) == 2
    with pytest.raises(ValueError, match="as in AcceleratedHardwareReady=False"):
        setting.parsed(entry)


@pytest.mark.parametrize("listed", ["True", "False"])
@pytest.mark.parametrize("status", ["True", "False", "Unknown"])
def test_a_condition_is_a_fault_only_with_the_listed_status(listed, status):
    pods = {"old": {"gpus": 2, "runs": "n0"}}
    world = world_of(pods, fault_conditions=frozenset({f"HardwareReady={listed}"}))
    condition(world, "n0", kind="HardwareReady", status=status)

    assert world.step(60) == ["old"] * (status == listed)
    assert all(one.endswith("HardwareReady" + "=False" * (listed == "False")) for one in world.reasons)
