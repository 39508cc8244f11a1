"""Pods share a new node only where that is no dearer than smaller nodes."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME
from dra_builders.worlds import TYPE_LABEL
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import cluster_of
from dra_scheduling.provisioning import plan

# `prices` are by the number of GPUs of a type, which has four cores for each. `makes` are those numbers.
CASES = load_yaml("""
two small nodes: {prices: {1: 1, 4: 5.7, 8: 16.3}, pods: {p: {count: 2}}, makes: [1, 1]}
no single cut pays: {prices: {1: 1, 4: 4.2}, pods: {p: {count: 4}}, makes: [1, 1, 1, 1]}
nor for many pods: {prices: {1: 1, 4: 5.7, 8: 16}, pods: {p: {count: 6}}, makes: [1, 1, 1, 1, 1, 1]}
a large node pays once it is full: {prices: {1: 1, 4: 3.5}, pods: {p: {count: 4}}, makes: [4]}
and not before: {prices: {1: 1, 4: 3.5}, pods: {p: {count: 7}}, makes: [1, 1, 1, 4]}
the size in between: {prices: {1: 1, 4: 3, 8: 7}, pods: {p: {count: 9}}, makes: [1, 4, 4]}
at equal prices fewer nodes: {prices: {1: 1, 2: 2}, pods: {p: {count: 2}}, makes: [2]}
pods of several sizes: {prices: {1: 1, 2: 2, 8: 9}, pods: {p: {gpus: 2, cpu: 2}, q: {count: 2}}, makes: [2, 2]}
small pods do not make the node of a large one grow:
  {prices: {1: 1, 4: 5.7, 8: 8}, pods: {p: {gpus: 4, cpu: 2}, q: {count: 2}}, makes: [1, 1, 4]}
and share a node of their own if that pays:
  {prices: {1: 1, 2: 1.5, 4: 5.7, 8: 16}, pods: {p: {gpus: 4, cpu: 2}, q: {count: 2}}, makes: [2, 4]}
types that are not launched do not use up the limit:
  {prices: {1: 1, 4: 5}, pools: {default: {limits: {cpu: 20}}}, pods: {p: {count: 4}}, makes: [1, 1, 1, 1]}
pods without GPUs do not make a GPU node grow:
  {prices: {0: 0.2, 1: 1, 4: 4}, pods: {p: {}, q: {gpus: 0, count: 6}}, makes: [0, 1]}
a limit on nodes comes before the price:
  {prices: {1: 1, 4: 5}, pools: {default: {limits: {nodes: 1}}}, pods: {p: {count: 2}}, makes: [4]}
pods that need one host stay together:
  prices: {1: 1, 4: 5}
  pods: {p: {count: 2, labels: {app: x}, affinity: [{by: host, of: {app: [x]}}]}}
  makes: [4]
""")


def instance_type(gpus, price, by):
    devices = {"has": {GPU_NAME: gpus}} if by == "plugin" else {"devices": {"a": gpus}}
    return {"cpu": 4 * max(gpus, 1), "price": price, **(devices if gpus else {})}


@pytest.mark.parametrize("by", ["plugin", "template", "name"])
@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_plan_makes_the_cheaper_nodes(case, by):
    types = {f"g{gpus}": instance_type(gpus, price, by) for gpus, price in case["prices"].items()}
    pods = {name: {"gpus": 1, "by": by, "cpu": 1, **pod} for name, pod in case["pods"].items()}
    cluster = cluster_of({"pools": case.get("pools", {"default": {}}), "types": types, "pods": pods})

    result = plan(cluster, cluster.pending())

    cheapest = [one.values[0] for claim in result.created for one in claim.spec.requirements if one.key == TYPE_LABEL]
    assert (sorted(cheapest), result.refused) == ([f"g{gpus}" for gpus in case["makes"]], ())


def test_a_pod_gets_a_cheaper_node_from_another_nodepool():
    pools = {"cpu": {"needs": {"type": ["g0"]}}, "gpu": {"needs": {"type": ["g1", "g4"]}}}
    types = {f"g{gpus}": instance_type(gpus, price, "plugin") for gpus, price in {0: 0.2, 1: 3, 4: 4}.items()}
    pods = {"p": {"gpus": 1, "by": "plugin", "cpu": 4}, "q": {"cpu": 2}}
    cluster = cluster_of({"pools": pools, "types": types, "pods": pods})

    assert sorted(claim.name[:3] for claim in plan(cluster, cluster.pending()).created) == ["cpu", "gpu"]


def test_a_small_pod_does_not_move_a_large_node_to_a_dearer_zone():
    def offers(price):
        return [{"zone": "z1", "price": price}, {"zone": "z2", "price": 2 * price}]

    types = {"small": {"cpu": 2, "offers": offers(1)}, "large": {"cpu": 16, "offers": offers(8)}}
    pods = {"p": {"cpu": 12}, "q": {"cpu": 1, "needs": {"zone": ["z2"]}}}
    cluster = cluster_of({"pools": {"default": {}}, "types": types, "pods": pods})

    assert len(plan(cluster, cluster.pending()).created) == 2
