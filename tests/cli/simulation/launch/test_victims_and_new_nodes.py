"""Jobs that need victims and new nodes together, through `dra simulate --launch`."""

import json
from copy import deepcopy

import pytest
import yaml

from dra_builders.gpu_worlds import GPU_NAME, NOW, gpu_classes, gpu_manifests
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_scheduling.basics.times import time_of

# A gang of queue b needs four nodes. Queue a has borrowed three, and two can be made.
BASE, CASES = yaml.safe_load_all("""
nodes: {n: {count: 3}}
pools: {default: {limits: {nodes: 2}}}
quotas: {a: 0, b: 8}
groups: {g: {min: 4, queue: b}}
pods: {lent: {queue: a, runs: {"n*": 1}, gpus: 2}, g: {group: g, count: 4, gpus: 2}}
---
# `ends` counts the NodeClaims, the victims and the bound members.
as few victims as possible: {ends: [2, 2, 4]}
small victims of two nodes: {world: {pods: {lent: {runs: {"n*": 2}, gpus: 1}}}, ends: [2, 4, 4]}
victims within their quota: {world: {quotas: {a: 4}}, ends: [0, 0, 0]}
a budget allows too few borrowers: {world: &guarded {budgets: {one: 1}, pods: {lent: {budget: one}}}, ends: [2, 2, 4]}
that budget is respected: {world: *guarded, flags: [--budgets=respect], ends: [0, 0, 0]}
new nodes spare a budget, even where victims are preferred:
  world: &pair {budgets: {one: 0}, groups: {g: {min: 2}}, pods: {lent: {budget: one}, g: {count: 2}}}
  flags: [--prefer=evict]
  ends: [2, 0, 2]
without new nodes it is violated then:
  world: {<<: *pair, pools: {default: {limits: {nodes: 0}}}}
  flags: [--prefer=evict]
  ends: [0, 2, 2]
both together are too little: {world: {groups: {g: {min: 6}}, quotas: {b: 12}, pods: {g: {count: 6}}}, ends: [0, 0, 0]}
no right even with the new nodes: {world: {quotas: {b: 0}}, ends: [0, 0, 0]}
eviction is off: {flags: [--no-evict], ends: [0, 0, 0]}
by priority in one queue: {world: {pods: {lent: {queue: b}, g: {priority: 9}}}, ends: [2, 2, 4]}
a gang over the limit of its queue:
  {world: {quotas: {b: {quota: 8, limit: 8}}, pods: {lent: {queue: b}, g: {priority: 9}}}, ends: [1, 3, 4]}
victims alone would do, and new nodes spare two:
  {world: {groups: {g: {min: 3}}, pods: {g: {count: 3}}}, ends: [2, 1, 3]}
a small job goes beside a new node, in place of a gang:
  world:
    pools: {default: {limits: {nodes: 1}}}
    groups: {g: {min: 2}, lent: {min: 2, queue: a}}
    pods:
      lent: {runs: {n-00: 1, n-01: 1, "n*": 0}, group: lent}
      small: {queue: a, runs: n-02, gpus: 2}
      g: {count: 2}
  ends: [1, 1, 2]
no node is launched beside a gang that has to go anyway:
  world:
    groups: {g: {min: 3}, lent: {min: 3, queue: a}}
    pools: {default: {limits: {nodes: 1}}}
    pods: {lent: {group: lent}, g: {count: 3}}
  ends: [0, 3, 3]
placeholders go before a node is launched:
  world:
    groups: {g: {min: 3}}
    pods:
      lent: {runs: {n-00: 1, "n*": 0}}
      spare: {queue: a, runs: {n-01: 1, n-02: 1}, gpus: 2, priority: -10}
      g: {count: 3}
  ends: [1, 2, 3]
a new node and a placeholder spare a gang:
  world:
    pools: {default: {limits: {nodes: 1}}}
    quotas: {c: 2}
    groups: {g: {min: 2}, lent: {min: 2, queue: a}}
    pods:
      lent: {runs: {n-00: 1, n-01: 1, "n*": 0}, group: lent}
      spare: {queue: c, runs: n-02, gpus: 2, priority: -10}
      g: {count: 2}
  ends: [1, 1, 2]
a lone pod over the limit and larger than the nodes:
  world:
    quotas: {a: {quota: 6, limit: 6}}
    types: {t: {size: 4}}
    pods: {g: {count: 1, group: null, queue: a, gpus: 4, priority: 9}}
  ends: [1, 2, 1]
""")


@pytest.mark.parametrize("by", ["plugin", "name"])
@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_nodes_are_launched_only_if_victims_may_go_for_the_rest(case, by):
    world = deepcopy(merged(BASE, case.get("world", {})))
    size = world.get("types", {}).get("t", {}).get("size", 2)
    world["types"] = {"t": {"has": {GPU_NAME: size}} if by == "plugin" else {"devices": {"a": size}}}
    world["nodes"]["n"] |= {"has": {GPU_NAME: 2}} if by == "plugin" else {"gpus": 2}
    world["pods"] = {name: {k: v for k, v in pod.items() if v} | {"by": by} for name, pod in world["pods"].items()}
    text = as_list([*gpu_classes(), *gpu_manifests(world)])

    ended = dra("simulate", "-", "--now", time_of(NOW), "--launch", *case.get("flags", []), text=text)

    result = json.loads(ended.out)
    bound = [one for one in result["bindRequests"] if one["spec"]["podName"].startswith("g")]
    assert [len(result["nodeClaims"]), len(result["evictions"]), len(bound)] == case["ends"], result["pending"]


def test_the_explanation_of_a_member_names_no_victims_while_the_nodes_of_its_gang_are_launched():
    sizes = {"types": {"t": {"devices": {"a": 2}}}, "nodes": {"n": {"gpus": 2}}}
    world = merged(merged(BASE, sizes), {"groups": {"g": {"min": 3}}, "pods": {"g": {"count": 3}}})
    text = as_list([*gpu_classes(), *gpu_manifests(world)])

    ended = dra("simulate", "-", "--now", time_of(NOW), "-o", "table", "--explain", "g-00", text=text)

    assert "Start: once the new nodes of its gang are ready" in ended.out


@pytest.mark.parametrize(("pools", "is_said"), [(BASE["pools"], True), ({}, False)])
def test_before_the_launch_the_explanation_says_that_nodes_may_spare_the_victims(pools, is_said):
    sizes = {"types": {"t": {"devices": {"a": 2}}}, "nodes": {"n": {"gpus": 2}}}
    world = merged(merged(BASE, sizes), {"groups": {"g": {"min": 3}}, "pods": {"g": {"count": 3}}}) | {"pools": pools}
    text = as_list([*gpu_classes(), *gpu_manifests(world)])

    said = " ".join(
        dra("explain", "pod", "g-00", "-f", "-", "--now", time_of(NOW), "-o", "table", text=text).out.split()
    )

    assert "Start: after the eviction of" in said
    assert ("unless new nodes spare them" in said) == is_said


def test_a_new_node_spares_the_minimum_of_an_elastic_gang_beside_many_small_jobs():
    """Each small job loses less than the surplus, and four of them more than the whole gang."""
    world = yaml.safe_load("""
    nodes: {n: {count: 2, gpus: 4}, s: {count: 4, gpus: 1}}
    types: {t: {devices: {a: 4}}}
    pools: {default: {limits: {nodes: 1}}}
    quotas: {a: 0, b: 8}
    groups: {g: {min: 8, queue: b}, lent: {min: 1, queue: a}}
    pods:
      lent: {queue: a, runs: {"n*": 1}, gpus: 4, group: lent, started: 100000}
      small: {queue: a, runs: {"s*": 1}, gpus: 1, started: 380000}
      g: {group: g, count: 8, gpus: 1}
    """)
    text = as_list([*gpu_classes(), *gpu_manifests(world)])

    result = json.loads(dra("simulate", "-", "--now", time_of(NOW), "--launch", text=text).out)

    assert (len(result["nodeClaims"]), len(result["evictions"])) == (1, 1)
