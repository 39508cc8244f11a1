"""Evictions for listed taints over time: who goes, who stays and why, and the brake on many faults."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.faulty_worlds import FATAL, XID, rule_for, with_device, with_health, with_taints, without
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimConsumerReference
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

restarts = pytest.mark.parametrize("restart", RESTARTS)
IGNORING = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget", "status": "True"}]}]}
TOLERANT = {"requests": [{"name": "r", "tolerates": [f"{XID}:"]}], "has": ["n0/g0"], "users": ["p0"]}


def world_of(restart="never", *, nodes=8, gpus=1, pod=None, more=None, **eviction):
    """Return nodes n0, n1, ... with a pod p0, p1, ... on the first GPU of each."""
    pods = {f"p{number}": {"gpus": 1, "runs": f"n{number}", "moves": True, **(pod or {})} for number in range(nodes)}
    world = {"nodes": {f"n{number}": {"gpus": gpus} for number in range(nodes)}, "pods": pods, **(more or {})}
    settings = EvictionSettings(**{"fault_taints": frozenset({XID}), **eviction})
    return RestartedWorld(world, SchedulerSettings(eviction=settings), restart)


def taint(world, *nodes, devices="g0", written=FATAL):
    world.put(*(with_taints(world.find(ResourceSlice, f"n{one}"), devices, written, world.now) for one in nodes))


def spared(world):
    return {key.name: why for key, why in world.scheduler.cluster.faults.spared.items()}


@restarts
def test_only_the_member_on_the_tainted_device_is_evicted_once_the_taint_is_3_seconds_old(restart):
    world = world_of(restart, nodes=3, pod=MEMBER, more={"groups": {"g": {"min": 3}}})
    taint(world, 1)

    assert world.step(2) == []
    assert world.step(1) == ["p1"]
    assert world.reasons == [f"DeviceFault: pod p1 is evicted to be replaced: device a/n1/g0 has taint {FATAL}"]
    world.terminates("p1")
    assert world.step(25) == []


def test_an_eviction_that_has_no_effect_is_repeated():
    world = world_of()
    world.put(rule_for(pool="n2"))

    assert [world.step(3), world.step(9), world.step(1)] == [["p2"], [], ["p2"]]


def test_a_taint_that_goes_in_time_evicts_nobody():
    world = world_of()
    taint(world, 0)
    world.step(1)
    taint(world, 0, devices="")

    assert world.step(100) == []
    assert not world.scheduler.cluster.faults.evicting


@pytest.mark.parametrize(
    ("given", "written", "why"),
    [
        ({"fault_taints": frozenset()}, FATAL, None),
        ({}, "other:NoSchedule", None),
        ({"pod": {"spec": {"schedulerName": "other"}}}, FATAL, None),
        ({"nodes": 1, "pod": {"gpus": 0, "wants": TOLERANT}}, FATAL, "its claim tolerates the taint"),
        ({"pod": {"moves": False}}, FATAL, "no controller would replace it"),
        ({"mode": EvictionMode.OFF}, FATAL, "eviction is off"),
        ({"mode": EvictionMode.REPORT}, FATAL, "evictions are only reported"),
    ],
)
def test_a_faulty_pod_stays(given, written, why):
    world = world_of(**given)
    taint(world, 0, written=written)

    assert world.step(1000) == []
    assert [key.name for key in world.scheduler.cluster.faults.pods] == ["p0"]
    assert spared(world).get("p0") == why
    assert world.scheduler.next_time() is None


@pytest.mark.parametrize(
    ("spec", "evicted"),
    [({"backoffLimit": 1}, 0), ({"backoffLimit": 2}, 2), ({"backoffLimit": 1, "podFailurePolicy": IGNORING}, 2)],
)
def test_the_faulty_pods_of_a_job_go_only_if_it_survives_the_loss_of_all(spec, evicted):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "j"}
    job = {**owner, "metadata": {"name": "j", "namespace": "default", "uid": "j"}, "spec": {"parallelism": 8, **spec}}
    pod = {"moves": False, "metadata": {"ownerReferences": [owner | {"controller": True}]}}
    world = world_of(pod=pod, more={"objects": {"job": job}})
    taint(world, 0, 1)

    assert len(world.step(5)) == evicted
    assert ["its Job would fail" in why for why in spared(world).values()] == [True] * (2 - evicted)


def test_a_listed_taint_that_only_informs_is_no_fault():
    world = world_of()
    taint(world, 0, written=f"{XID}=13:None")

    assert world.step(1000) == []
    assert not world.scheduler.cluster.faults.pods


@pytest.mark.parametrize("restart", ["never", "replayed"])
def test_a_gpu_that_has_left_its_slice_evicts_only_with_a_rule(restart):
    world = world_of(restart, gpus=2)
    world.put(without(world.find(ResourceSlice, "n1"), "g0", generation=2))

    assert world.step(1000) == []
    assert [key.name for key in world.scheduler.cluster.faults.pods] == ["p1"]
    world.put(rule_for(driver="a", pool="n1", device="g0"))
    assert world.step(5) == ["p1"]


def test_devices_for_monitors_do_not_count_for_the_guard():
    world = world_of(fault_limit_percent=25)
    world.put(*(with_device(world.find(ResourceSlice, f"n{one}"), "all", type="admin") for one in range(8)))
    taint(world, 0, 1, 2, devices="g0 all")

    assert world.step(1000) == []
    assert "3 of 8 of a" in spared(world)["p0"]


def test_health_alone_evicts_nobody():
    world = world_of(fault_taints=frozenset({"Unhealthy"}))
    world.put(with_health(world.pod("p0"), "nvidia.com/gpu", "GPU-0"))

    assert world.step(100) == []


def test_a_pod_stays_while_another_keeps_its_claim():
    world = world_of(nodes=1)
    claim = next(one for one in world.objects if isinstance(one, ResourceClaim))
    users = (*claim.status.reserved_for, ResourceClaimConsumerReference(resource="pods", name="other", uid="other"))
    world.put(replace(claim, status=replace(claim.status, reserved_for=users)))
    taint(world, 0)

    assert world.step(100) == []
    assert spared(world) == {"p0": "its claim is shared, and would keep the device"}
    world.put(claim)
    assert world.step(1) == ["p0"]


@restarts
def test_a_budget_lets_faulty_pods_go_one_by_one(restart):
    world = world_of(restart, pod={"budget": "b"}, more={"budgets": {"b": 1}})
    taint(world, 0, 1)

    assert world.step(5) == ["p0"]
    world.terminates("p0")
    world.put(*objects({"budgets": {"b": 0}}))
    assert world.step(100) == []
    assert "PodDisruptionBudget" in spared(world)["p1"]
    world.put(*objects({"budgets": {"b": 1}}))
    assert world.step(2) == ["p1"]


def test_a_job_that_meets_one_faulty_device_after_the_other_is_spared_for_a_while():
    world = world_of(more={"pods": {}}, fault_limit_percent=100)

    def fails(number):
        said = {"gpus": 1, "runs": f"n{number}", "moves": True, "replaces": "first", "started": NOW - world.now}
        world.put(*objects({"pods": {f"p{number}": said}}))
        taint(world, number)
        return world.step(5)

    for number in range(3):
        assert fails(number) == [f"p{number}"]
        world.ends(f"p{number}")
        world.step(20)

    assert fails(3) == []
    assert spared(world)["p3"].startswith("evicted too often")
    assert world.step(300) == ["p3"]


@restarts
def test_many_faults_stop_evictions_for_as_long_as_they_last(restart):
    world = world_of(restart)
    for node in range(4):
        taint(world, node)
        assert world.step(0.5) == []

    assert world.step(86_400) == []
    many = "too many devices turned faulty at once: 4 of 8 of a, above the limit of 10%"
    assert spared(world) == dict.fromkeys(["p0", "p1", "p2", "p3"], many)
    assert not world.scheduler.cluster.faults.evicting
    taint(world, 7)
    assert world.step(5) == ["p7"]


def partitioned(world, node, by):
    """Publish the node's two cards as g0 and g1, with three more partitions each."""
    told = {"counters": lambda card: {"draws": {card: {"m": 1}}}, "parent": lambda card: {"is": {"parentUUID": card}}}
    told["uuid"] = told["parent"]
    devices = [{"name": card + part, **told[by](card)} for card in ("g0", "g1") for part in ("", "-1", "-2", "-3")]
    for whole in devices[::4] if by == "uuid" else ():
        whole["is"] = {"uuid": whole["name"]}
    pool = {"pool": node, "node": node, "count": 2}
    counters = [[card, {"m": 4}] for card in ("g0", "g1")]
    parts = [pool | {"name": node, "devices": devices}, pool | {"name": f"{node}-counters", "counters": counters}]
    world.put(*objects({"slices": parts}))


@restarts
@pytest.mark.parametrize("by", ["counters", "parent", "uuid"])
@pytest.mark.parametrize(("cards", "evicted"), [(2, ["p0", "p1"]), (3, [])])
def test_a_card_counts_once_however_many_partitions_it_has(restart, by, cards, evicted):
    world = world_of(restart, nodes=4, gpus=2)
    for node in range(4):
        partitioned(world, f"n{node}", by)
    taint(world, *range(cards), devices="g0 g0-1 g0-2 g0-3")

    assert world.step(5) == evicted
    assert all("3 of 8 of a" in why for why in spared(world).values())


@pytest.mark.parametrize("restart", ["never", "replayed"])
def test_false_taints_that_go_one_by_one_evict_nobody_but_a_true_one_does(restart):
    world = world_of(restart)
    taint(world, 0, 1, 2, 3)
    for node in (3, 2, 1):
        assert world.step(20) == []
        taint(world, node, devices="")

    assert world.step(30) == []
    assert world.step(30) == ["p0"]


def test_a_rule_for_all_devices_evicts_nobody():
    world = world_of(gpus=4)
    world.put(rule_for(driver="a"))

    assert world.step(1000) == []
    world.drop(DeviceTaintRule, "rule")
    assert (world.step(1000), spared(world)) == ([], {})


@pytest.mark.parametrize(
    ("given", "nodes", "devices", "evicted"),
    [
        ({"nodes": 3}, 2, "g0", 2),
        ({"nodes": 3}, 3, "g0", 0),
        ({"nodes": 10, "gpus": 4}, 4, "g0", 4),
        ({"nodes": 10, "gpus": 4}, 5, "g0", 0),
        ({"nodes": 3, "gpus": 4}, 1, "g0 g1 g2 g3", 1),
        ({"nodes": 1, "gpus": 4}, 1, "g0 g1 g2 g3", 0),
        ({"nodes": 10, "gpus": 4}, 2, "g0 g1 g2 g3", 0),
        ({"fault_limit_percent": 100}, 8, "g0", 8),
    ],
)
def test_the_limit_of_faults_at_once(given, nodes, devices, evicted):
    world = world_of(**given)
    taint(world, *range(nodes), devices=devices)

    assert len(world.step(5)) == evicted


def test_faults_that_add_up_over_days_are_no_reason_to_stop():
    world = world_of()
    for node in range(6):
        taint(world, node)
        assert world.step(5) == [f"p{node}"]
        world.ends(f"p{node}")
        world.step(8 * 3600)
