"""A node that came with less than its InstanceType promises changes what is planned of that type."""

import json

import pytest

from dra_builders.worlds import manifests
from dra_cases.command import as_list, dra

TYPES = {"small": {"cpu": 8, "memory": "32Gi"}, "large": {"cpu": 16, "memory": "64Gi", "price": 2}}
NEEDS_ALL = {"memory": "31Gi"}


def simulated(nodes, pod, types=TYPES, promised="32Gi"):
    """Return what becomes of a pod for which the first of these nodes of the type small was made. The rest is full."""
    labels = {"karpenter.sh/nodepool": "default", "node.kubernetes.io/instance-type": "small"}
    world = {"pools": {"default": {}}, "types": types, "pods": {"p": pod}, "nodes": {}, "nodeclaims": {}}
    for number, (name, room) in enumerate(nodes.items()):
        labelled = labels | {"karpenter.sh/initialized": "true"}
        world["nodes"][name] = {"cpu": 8, "memory": "32Gi", "labels": labelled} | room
        world["nodeclaims"][name] = {
            "is": labels,
            "node": name,
            "pods": [] if number else ["p"],
            "conditions": {"Launched": "True", "Registered": "True", "Initialized": "True"},
        }
        if number:
            world["pods"][f"on-{name}"] = {"cpu": 8, "runs": name, "phase": "Running"}
    objects = list(manifests(world))
    for claim in (one for one in objects if one["kind"] == "NodeClaim"):
        claim["status"]["allocatable"] = {"memory": promised}
        claim["metadata"].setdefault("annotations", {})["dra-scheduler.dev/provider"] = "kwok"
    ended = dra("simulate", "-", "-o", "json", text=as_list(objects))
    assert ended.code == 0, ended.err
    return json.loads(ended.out)


def planned_types(found):
    new = (one for one in found["nodeClaims"] if one["metadata"]["name"].startswith("default-"))
    return [
        sorted(one["values"])
        for claim in new
        for one in claim["spec"]["requirements"]
        if one["key"].endswith("/instance-type")
    ]


@pytest.mark.parametrize(("has", "needs"), [({"memory": "30Gi"}, NEEDS_ALL), ({"cpu": "7910m"}, {"cpu": 8})])
def test_a_pod_that_its_node_is_too_small_for_gets_a_larger_type(has, needs):
    assert planned_types(simulated({"n1": has}, needs)) == [["large"]]


def test_without_a_larger_type_the_pod_is_told_what_nodes_really_have():
    found = simulated({"n1": {"memory": "30Gi"}}, NEEDS_ALL, {"small": TYPES["small"]})

    assert planned_types(found) == []
    assert "NodePool default: Insufficient memory, needs 31Gi (30Gi free at most)" in found["pending"][0]["message"]


@pytest.mark.parametrize("whole", ["n0", "n2"])
def test_one_faulty_node_beside_a_whole_one_does_not_shrink_its_type(whole):
    found = simulated({"n1": {"memory": "16Gi", "taints": ["broken:NoSchedule"]}, whole: {}}, NEEDS_ALL)

    assert planned_types(found) == [["large", "small"]]


def test_a_node_from_before_an_edit_says_nothing_of_the_type():
    found = simulated({"n1": {"memory": "16Gi", "taints": ["broken:NoSchedule"]}}, NEEDS_ALL, promised="16Gi")

    assert planned_types(found) == [["large", "small"]]
