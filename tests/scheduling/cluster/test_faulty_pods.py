"""Which running pods have faulty devices, after any order of changes."""

from random import Random

import pytest
from msgspec.structs import replace

from dra_cases.faulty_worlds import FATAL, XID, rule_for, with_health, with_taints, without
from dra_cases.gpu_clusters import gpu_resource, objects_of
from dra_reports.status.fault_messages import fault_condition
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimStatus
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.wire import key_of

PODS = {
    "x": {"gpus": 2, "runs": "n"},
    "y": {"gpus": 1, "runs": "n", "by": "name"},
    "z": {"gpus": 1, "runs": "m"},
    "waits": {"gpus": 1},
}
OBJECTS = objects_of({"nodes": {"n": {"gpus": 4}, "m": {"gpus": 2}}, "pods": PODS})
N, M, X, Z = (
    next(one for one in OBJECTS if isinstance(one, kind) and one.metadata.name == name)
    for kind, name in ((ResourceSlice, "n"), (ResourceSlice, "m"), (Pod, "x"), (Pod, "z"))
)
ENTRY = f"claim:{X.spec.resource_claims[0].name}"
GPUS = next(one for one in OBJECTS if isinstance(one, DeviceClass) and one.metadata.name == "a")
CLAIM_OF_Z = next(one for one in OBJECTS if isinstance(one, ResourceClaim) and one.metadata.name.startswith("z"))
LEFT = "has left its ResourceSlice"


def renamed(value, name, **spec):
    return replace(value, metadata=replace(value.metadata, name=name), spec=replace(value.spec, **spec))


def with_result(claim, **fields):
    allocation = claim.status.allocation
    devices = replace(allocation.devices, results=tuple(replace(one, **fields) for one in allocation.devices.results))
    return replace(claim, status=replace(claim.status, allocation=replace(allocation, devices=devices)))


def of_class(claim, name):
    requests = tuple(
        replace(one, exactly=replace(one.exactly, device_class_name=name)) for one in claim.spec.devices.requests
    )
    return replace(claim, spec=replace(claim.spec, devices=replace(claim.spec.devices, requests=requests)))


CASES = {
    "a GPU that left": ([without(N, "g1", generation=2)], [f"x: a/n/g1 {LEFT}"]),
    "a GPU that left within a generation": ([without(N, "g2")], [f"y: a/n/g2 {LEFT}"]),
    "a GPU that only an obsolete slice has": ([renamed(without(M, "g0", generation=2), "new")], [f"z: a/m/g0 {LEFT}"]),
    "the last GPU left": ([without(M, "g0 g1", generation=2)], [f"z: a/m/g0 {LEFT}"]),
    "a share of a GPU that left": ([without(M, "g0"), with_result(CLAIM_OF_Z, share_id="s")], [f"z: a/m/g0 {LEFT}"]),
    "an idle GPU that left": ([without(N, "g3", generation=2)], []),
    "a driver that starts with an empty pool": ([without(M, "g0 g1", generation=1)], []),
    "an incomplete pool": ([without(N, "g1", generation=2, resource_slice_count=2)], []),
    "a GPU that moved to another slice": (
        [
            without(N, "g1", generation=2, resource_slice_count=2),
            renamed(without(N, "g0 g2 g3", generation=2, resource_slice_count=2), "new"),
        ],
        [],
    ),
    "a generation for another node": ([renamed(without(M, "g0", generation=2), "new", node_name="n")], []),
    "a device that left and is no GPU": ([without(M, "g0"), of_class(CLAIM_OF_Z, "any")], []),
    "a device from a fabric": ([without(M, "g0"), with_result(CLAIM_OF_Z, binding_conditions=("Attached",))], []),
    "admin access to a GPU that left": ([without(M, "g0"), with_result(CLAIM_OF_Z, admin_access=True)], []),
    "a slice": ([with_taints(N, "g1")], [f"x: a/n/g1 has taint {FATAL}"]),
    "no effect": ([with_taints(N, "g0", "k:None")], []),
    "an unknown effect": ([with_taints(N, "g0", "k:Later")], []),
    "a rule without an effect": ([rule_for("r", "k:None", pool="m")], []),
    "an extended resource": ([with_taints(N, "g2", "k:NoExecute")], ["y: a/n/g2 has taint k:NoExecute"]),
    "an idle device": ([with_taints(N, "g3")], []),
    "a rule": ([rule_for("r", "k:NoSchedule", pool="m")], ["z: a/m/g0 has taint k:NoSchedule of DeviceTaintRule r"]),
    "a rule for another driver": ([rule_for(driver="b")], []),
    "a rule for a device that is not published": (
        [replace(M, spec=replace(M.spec, devices=())), rule_for("r", driver="a", pool="m", device="g0")],
        [f"z: a/m/g0 has taint {FATAL} of DeviceTaintRule r"],
    ),
    "an old generation": (
        [
            with_taints(M, "g0"),
            replace(
                M,
                metadata=replace(M.metadata, name="new"),
                spec=replace(M.spec, pool=replace(M.spec.pool, generation=9)),
            ),
        ],
        [],
    ),
    "health": ([with_health(X, ENTRY, "a/n/g1", message="too\nhot")], ["x: a/n/g1 has health Unhealthy (too hot)"]),
    "health by CDI name": ([with_health(X, f"{ENTRY}/r", "k8s.a/gpu=uid-g0")], ["x: a/n/g0 has health Unhealthy"]),
    "health of the only device": ([with_health(Z, ENTRY, "k8s.a/gpu=common")], ["z: a/m/g0 has health Unhealthy"]),
    "health of one of two": ([with_health(X, ENTRY, "a/gpu=all")], ["x: a/gpu=all has health Unhealthy"]),
    "health from a plugin": ([with_health(Z, "nvidia.com/gpu", "GPU-7")], ["z: GPU-7 has health Unhealthy"]),
    "unknown health": ([with_health(X, ENTRY, "a/n/g1", "Unknown")], []),
    "a finished pod": ([with_taints(M, "g0"), replace(Z, status=replace(Z.status, phase="Failed"))], []),
}


def cluster_of(objects):
    cluster = Cluster(gpu=gpu_resource())
    for value in objects:
        cluster.apply(value)
    return cluster


def latest(*objects):
    return {(type(one), key_of(one)): one for one in objects}


def named(cluster):
    faults = sorted(cluster.faults.pods.items())
    return [f"{key.name}: {one.name} has {one.cause}" for key, some in faults for one in some]


@pytest.mark.parametrize("name", CASES)
def test_faults_are_named_in_any_order_of_arrival(name):
    changes, expected = CASES[name]
    objects = list(latest(*OBJECTS, *changes).values())

    assert named(cluster_of([*OBJECTS, *changes])) == expected
    for seed in range(6):
        assert named(cluster_of(Random(seed).sample(objects, len(objects)))) == expected


@pytest.mark.parametrize("seed", range(20))
def test_after_any_changes_the_faults_are_those_of_a_new_cluster_and_watchers_know_them(seed):
    dice, there, seen = Random(seed), latest(*OBJECTS), {}
    claims = [one for one in OBJECTS if isinstance(one, ResourceClaim)]
    choices = [*(one for changes, _ in CASES.values() for one in changes), N, M, X, Z, GPUS, *claims]
    choices += [replace(one, status=ResourceClaimStatus()) for one in claims]
    cluster = cluster_of(OBJECTS)
    cluster.faults.watchers.append(lambda key: seen.update({key: cluster.faults.pods.get(key)}))

    for value in dice.choices(choices, k=25):
        if dice.random() < 0.25:
            there.pop((type(value), key_of(value)), None)
            cluster.remove(type(value), key_of(value))
        else:
            there |= latest(value)
            cluster.apply(value)

        assert cluster.faults.pods == cluster_of(there.values()).faults.pods
        assert cluster.faults.pods == {key: faults for key, faults in seen.items() if faults}


def test_a_driver_that_restarts_causes_no_fault():
    cluster, told = cluster_of(OBJECTS), []
    cluster.faults.watchers.append(told.append)

    cluster.remove(ResourceSlice, key_of(N))
    cluster.apply(without(N, "g0 g1 g2 g3", generation=1))
    cluster.apply(without(N, "g0 g1", generation=2, resource_slice_count=2))
    cluster.apply(renamed(without(N, "g2 g3", generation=2, resource_slice_count=2), "new"))

    assert (told, cluster.pools.lacking) == ([], set())


def test_the_condition_names_pod_device_and_cause_of_a_few_pods():
    cluster = cluster_of(objects_of({"nodes": {"n": {"gpus": 7}}, "pods": {"p": {"gpus": 1, "runs": {"n": 7}}}}))
    cluster.apply(rule_for("r"))

    found = fault_condition(cluster, cluster.placements.pods.values())

    assert (found.type, found.reason) == ("DeviceFault", "DeviceTainted")
    assert f": device a/n/g0 has taint {XID}=79:NoSchedule of DeviceTaintRule r; pod " in found.message
    assert found.message.endswith("; and 2 more")
