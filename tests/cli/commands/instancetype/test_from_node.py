"""`dra instancetype from-node`, and what `dra check` says of types beside their nodes."""

import json
from contextlib import suppress

import pytest
import yaml

from dra_builders.running_nodes import GPUS, NICS, ROOT, running_node
from dra_cases.command import as_list, dra, findings
from dra_controlplane.client import ApiError
from dra_controlplane.installation import apply_crds


def asked(objects, *words):
    return dra("instancetype", "from-node", *words, "-f", "-", text=as_list(objects))


def derived(objects, *words):
    ended = asked(objects, *words)
    assert (ended.code, ended.err) == (0, "")
    return yaml.safe_load(ended.out)


def devices_of(objects, number=1):
    return objects[number]["spec"]["devices"]


def test_one_node_gives_its_resources_offering_and_devices():
    labels = {"eks.amazonaws.com/capacityType": "SPOT", "team": "a", "rack": "7", "nvidia.com/gpu.product": "A30"}
    limit = {"name": "disk.example.com", "nodeID": "a", "allocatable": {"count": 25}}
    csi = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "CSINode",
        "metadata": {"name": "a"},
        "spec": {"drivers": [limit]},
    }

    made = derived([*running_node("a", labels=labels), csi], "node/a", "--price", "1.25", "--label", "te*")

    assert made["metadata"] == {"name": "g5-large"}
    assert {one["key"]: one["values"] for one in made["spec"].pop("requirements")} == {
        "kubernetes.io/arch": ["amd64"],
        "node.kubernetes.io/instance-type": ["G5_Large"],
        "nvidia.com/gpu.product": ["A30"],
        "team": ["a"],
    }
    group = {
        "driver": GPUS,
        "name": "gpu-{index}",
        "count": 2,
        "attributes": {
            "productName": {"string": "A30"},
            "profile": {"string": "whole"},
            ROOT: {"string": "pci0000:0{index}"},
        },
        "attributesByIndex": {"minor": [{"int": 0}, {"int": 1}]},
        "capacity": {"memory": {"value": "24Gi"}},
    }
    assert made["spec"] == {
        "offerings": [{"zone": "zone-a", "price": "1.25", "capacityType": "spot"}],
        "capacity": {"cpu": "16", "memory": "64Gi", "pods": "110"},
        "overhead": {"cpu": "500m", "memory": "4Gi"},
        "devices": {"groups": [group]},
        "volumeAttachLimits": {"disk.example.com": 25},
    }


def test_comparison_tells_what_is_the_same_what_is_bound_and_what_is_unique():
    other = {"labels": {"topology.kubernetes.io/zone": "zone-b"}, "capacity": {"memory": "63Gi"}}
    objects = [*running_node("a", nics=(0, 0, 1)), *running_node("b", nics=(0, 0, 1), roots="8", **other)]

    ended = asked(objects, "-l", "kubernetes.io/arch=amd64", "-o", "json")

    spec = json.loads(ended.out)["spec"]
    assert ended.problems[:5] == [
        "From nodes a, b.",
        f"The same on every machine: {GPUS}/productName, {GPUS}/profile",
        f"The same on every machine, by index: dra.net/ifName, {GPUS}/minor",
        f"Only bound together, since machines differ: {ROOT}",
        f"Left out, since they are unique to a machine: dra.net/mac, {GPUS}/uuid",
    ]
    assert [one["devices"] for one in spec["devices"]["bindings"]] == [
        [{"driver": NICS, "name": "pci-0000-1{index}-00-0", "indexes": [0, 1]}, {"driver": GPUS, "name": "gpu-0"}],
        [{"driver": NICS, "name": "pci-0000-12-00-0"}, {"driver": GPUS, "name": "gpu-1"}],
    ]
    assert [one["zone"] for one in spec["offerings"]] == ["zone-a", "zone-b"]
    assert (spec["capacity"]["memory"], spec["overhead"]["memory"]) == ("63Gi", "3Gi")


def test_devices_that_agree_on_one_machine_only_are_not_bound():
    objects = [*running_node("a", nics=(0,)), *running_node("b", nics=(1,))]

    assert "bindings" not in derived(objects, "a", "b")["spec"]["devices"]


def test_partitions_are_grouped_across_gpus_and_bound_to_their_parent():
    objects = running_node("a", gpus=8, is_mig=True)

    made = derived(objects, "a")

    devices = made["spec"]["devices"]
    assert [(one["name"], one["count"]) for one in devices["sharedCounters"]] == [("gpu-{index}-counter-set", 8)]
    assert [one["count"] for one in devices["groups"]] == [8] * 7
    assert [(one["attribute"], len(one["devices"])) for one in devices["bindings"]] == [(f"{GPUS}/parentUUID", 6)] * 8
    assert findings(as_list([*objects, made])) == []


def test_a_taint_of_one_machine_is_not_promised():
    objects = [*running_node("a"), *running_node("b")]
    devices_of(objects)[0]["taints"] = [{"key": "example.com/unhealthy", "effect": "NoSchedule"}]

    assert "taints" not in asked(objects, "a", "b").out
    assert f"a passing state: {GPUS}/gpu-0" in asked(objects, "a").out


def test_what_may_be_a_mistake_is_noted():
    node = running_node("a", labels={"team": "a", "topology.ebs.csi.aws.com/zone": "zone-a"})[0]

    ended = asked([node], "a", "--label", "team", "--label", "topology*")

    assert "# No DRA devices" in ended.out
    assert "# --label topology* keeps nothing" in ended.out
    assert "--label team" not in ended.out


def of_model(name):
    objects = running_node("b")
    devices_of(objects)[0]["attributes"]["productName"] = {"string": name}
    return objects


SAME = "input: Node b: -: expected a node of the same type as a: it"


@pytest.mark.parametrize(
    ("other", "problem"),
    [
        (
            running_node("b", labels={"node.kubernetes.io/instance-type": "G6"}),
            f"{SAME} has node.kubernetes.io/instance-type=G6 instead of G5_Large",
        ),
        (running_node("b", capacity={"cpu": "32"}), f"{SAME} has 32 cpu instead of 16"),
        (running_node("b", capacity={"memory": "128Gi"}), f"{SAME} has 128Gi memory instead of 64Gi"),
        (running_node("b", gpus=1), f"{SAME} lacks the devices {GPUS}/gpu-1"),
        (running_node("b", is_mig=True), f"{SAME} also has the devices {GPUS}/gpu-0-mig-1g-0"),
        (of_model("L4"), f"{SAME} has {GPUS}/gpu-0 with productName 'L4' instead of 'A30'"),
        (running_node("b")[:-1], f"input: Node b: -: the devices of {GPUS} cannot be told: pool b has 1 of 2 slices"),
        ([], 'node "b" not found; did you mean a?'),
    ],
)
def test_nodes_that_give_no_single_type_are_refused(other, problem):
    ended = asked([*running_node("a"), *other], "a", "b")

    assert (ended.code, ended.out, len(ended.problems)) == (2, "", 1)
    assert ended.err.startswith(problem)


def test_what_a_server_would_refuse_is_not_printed():
    ended = asked(running_node("a", labels={"node-role.kubernetes.io/worker": "true"}), "a", "--label", "*")

    assert (ended.code, ended.out) == (2, "")
    assert "would be invalid" in ended.err


@pytest.mark.parametrize("words", [(), ("a",), ("from-node",), ("from-node", "a", "--price", "$3")])
def test_a_wrong_command_line_says_what_is_expected(words):
    ended = dra("instancetype", *words)

    assert ended.code == 2
    assert "expected" in ended.problems[-1]


def launched_as(kind, zone):
    labels = {"node.kubernetes.io/instance-type": kind, "topology.kubernetes.io/zone": zone}
    spec = {"nodeClassRef": {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "x"}, "requirements": []}
    meta = {"name": "claim", "labels": labels}
    return {
        "apiVersion": "karpenter.sh/v1",
        "kind": "NodeClaim",
        "metadata": meta,
        "spec": spec,
        "status": {"nodeName": "c"},
    }


def edited(change):
    objects = running_node("c", nics=(0,))
    change(objects)
    return objects


GROUP = "$.spec.devices.groups[1]"
PRODUCED = {
    "as promised": (running_node("c", nics=(0,), roots="5"), []),
    "another type": (running_node("c", gpus=1, labels={"node.kubernetes.io/instance-type": "other"}), []),
    "not initialized": (running_node("c", gpus=1, labels={"karpenter.sh/nodepool": "p"}), []),
    "fewer devices": (
        [*running_node("c", gpus=1, nics=(0,)), *running_node("d", gpus=1, nics=(0,))],
        [f"{GROUP}: node c lacks the devices {GPUS}/gpu-1 (and 1 more node)"],
    ),
    "more devices": (
        running_node("c", gpus=3, nics=(0,)),
        [f"$.spec.devices: node c also has the devices {GPUS}/gpu-2"],
    ),
    "a device for monitors": (
        edited(lambda it: devices_of(it).append({"name": "gpu-admin", "attributes": {"type": {"string": "admin"}}})),
        [],
    ),
    "a broken binding": (
        running_node("c", nics=(1,)),
        [f"$.spec.devices.bindings: node c has {NICS}/pci-0000-10-00-0 and {GPUS}/gpu-0 without a common {ROOT}"],
    ),
    "another attribute": (
        edited(lambda it: devices_of(it)[0]["attributes"].update(minor={"int": 7})),
        [f'{GROUP}.attributesByIndex["minor"]: node c has {GPUS}/gpu-0 with 7 instead of 0'],
    ),
    "a smaller device": (
        edited(lambda it: devices_of(it)[0]["capacity"].update(memory={"value": "23Gi"})),
        [f'{GROUP}.capacity["memory"]: node c has {GPUS}/gpu-0 with 23Gi instead of 24Gi'],
    ),
    "less memory": (
        edited(lambda it: it[0]["status"]["allocatable"].update(memory="59Gi")),
        ['$.spec.capacity["memory"]: node c has 59Gi allocatable, capacity less overhead is 60Gi'],
    ),
    "the cloud made something else": (
        [
            *running_node("c", nics=(0,), labels={"node.kubernetes.io/instance-type": "G6"}),
            launched_as("G5_Large", "z"),
        ],
        [
            "$.spec.offerings: node c was launched for z and is in zone-a",
            "$.spec.requirements: node c has node.kubernetes.io/instance-type=G6 instead of G5_Large",
        ],
    ),
}


@pytest.fixture(scope="module")
def promise():
    return derived([*running_node("a", nics=(0,)), *running_node("b", nics=(0,), roots="8")], "a", "b")


@pytest.mark.parametrize(("objects", "expected"), PRODUCED.values(), ids=PRODUCED)
def test_check_compares_a_type_with_its_nodes(promise, objects, expected):
    assert findings(as_list([promise, *objects])) == [f"warning InstanceType g5-large {one}" for one in expected]


@pytest.mark.since("1.36", "DRAPartitionableDevices")
def test_the_real_server_takes_the_type_of_its_own_nodes(control_plane, api, namespace, nobody_else):
    apply_crds(api)
    names = [f"{namespace}-{one}" for one in "ab"]
    machines = [running_node(name, gpus=8, is_mig=True, nics=(0, 1), roots=name[-1]) for name in names]
    objects = [one for machine in machines for one in machine]
    try:
        for one in objects:
            api.create(one)
        ended = dra("instancetype", "from-node", *names, "--kubeconfig", str(control_plane.kubeconfig))
    finally:
        for one in objects:
            with suppress(ApiError):
                kinds = "v1/nodes" if one["kind"] == "Node" else "resource.k8s.io/v1/resourceslices"
                api.delete(kinds, one["metadata"]["name"])

    made = yaml.safe_load(ended.out)
    assert made == derived(objects, *names)
    path = "/apis/dra-scheduler.dev/v1alpha1/instancetypes?dryRun=All&fieldValidation=Strict"
    assert len(api.request("POST", path, made)["spec"]["devices"]["bindings"]) == 16
