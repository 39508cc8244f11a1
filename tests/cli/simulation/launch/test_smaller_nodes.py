"""A node that differs from what its InstanceType promises changes what is planned of that type."""

import json

import pytest

from dra_builders.worlds import manifests
from dra_cases.command import as_list, dra

TYPES = {"small": {"cpu": 8, "memory": "32Gi"}, "large": {"cpu": 16, "memory": "64Gi", "price": 2}}
NEEDS_ALL = {"memory": "31Gi"}
GPU = "example.com/gpu"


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


def beside_a_full_node(node, pods, *flags, claim=None, claim_status=None, **more):
    """Return the result for pods beside one node of the type small, which its NodeClaim describes in these words."""
    labels = {"karpenter.sh/nodepool": "default", "node.kubernetes.io/instance-type": "small", **(claim or {})}
    opened = {"karpenter.sh/initialized": "true"}
    ready = dict.fromkeys(("Launched", "Registered", "Initialized"), "True")
    world = {
        "pools": {"default": {}, "other": {}},
        "types": TYPES,
        "nodes": {"n1": TYPES["small"] | node | {"labels": labels | opened | node.get("labels", {})}},
        "nodeclaims": {"n1": {"is": labels, "node": "n1", "conditions": ready, "status": claim_status or {}}},
        "pods": {**pods, "old": {"cpu": 7, "runs": "n1", "phase": "Running"}},
    }
    return json.loads(dra("simulate", "-", "-o", "json", *flags, text=as_list(list(manifests(world | more)))).out)


def test_what_another_launcher_wrote_into_the_nodeclaim_is_no_earlier_promise():
    found = beside_a_full_node({"cpu": "7900m"}, {"p": {"cpu": 8}}, claim_status={"allocatable": {"cpu": "7900m"}})

    assert planned_types(found) == [["large"]]


@pytest.mark.parametrize(
    ("agent", "claim", "types"),
    [
        ({"selector": {"late": "a"}}, {}, ["large"]),
        ({"needs": {"late": {"operator": "Exists"}}}, {}, ["large"]),
        ({"selector": {"late": "b"}}, {}, ["large", "small"]),
        ({"selector": {"late": "a", "never": "a"}}, {}, ["large", "small"]),
        ({"selector": {"late": "a"}}, {"late": "a"}, ["large", "small"]),
    ],
    ids=["selector", "affinity", "other value", "one label more", "the NodeClaim's own label"],
)
def test_a_daemon_counts_if_it_selects_what_a_node_of_the_type_got_after_joining(agent, claim, types):
    daemons = {"agent": {"cpu": "100m", "memory": "2Gi", **agent}}

    found = beside_a_full_node({"labels": {"late": "a"}}, {"p": {"cpu": 2, **NEEDS_ALL}}, claim=claim, daemons=daemons)

    assert planned_types(found) == [types]


@pytest.mark.parametrize(("pool", "nodes"), [("default", 2), ("other", 8)])
def test_time_slices_count_in_the_nodepool_whose_node_has_them(pool, nodes):
    pods = {"p": {"count": 8, "cpu": 2, "asks": {GPU: 1}, "selector": {"pool": pool}}}
    types = {"small": {"has": {GPU: 1}}}

    found = beside_a_full_node({"has": {GPU: 4}}, pods, "--launch", types=types)

    assert (len(found["nodeClaims"]), found["pending"]) == (nodes, [])
