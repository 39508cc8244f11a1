"""Plays the YAML cases, with GPUs from a device plugin, from DRA, and from both.

`fleet` and `levels` are as for `racks`, `world` is shorthand, `g` the PodGroup and `pods` its `members`. One GPU is
taken on each node of `busy` by a lone pod, and of `running` by a member. Expected are the nodes that the pods go `to`
(none by default; also by name), or their `counts` by node, and what a waiting pod `says`.
"""

from pathlib import Path

import pytest
import yaml
from msgspec.structs import replace

from dra_builders.gpu_worlds import GPU_NAME, SERVED_BY, members, racks
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import cluster_of, objects
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import schedule
from dra_scheduling.state.assignments import Assignment, OutOfBudget

FILES = sorted(Path(__file__).parent.glob("*.yaml"))
CASES = {name: case for file in FILES for name, case in yaml.safe_load(file.read_text()).items()}


def prepared(case: Json, served_by: str) -> Cluster:
    there = {
        f"{word}-{number}": {"asks": {GPU_NAME: 1}, "selector": {"host": f"n{node}"}, **group}
        for word, group in (("busy", {}), ("running", {"group": "g"}))
        for number, node in enumerate(case.get(word, ()))
    }
    fleet = racks(case.get("fleet", ""), case.get("levels", "rack"), served_by)
    cluster = cluster_of(fleet, case.get("world", {}), {"pods": there, "groups": {"g": {}} if there else {}})
    for one in schedule(cluster, cluster.pending()).outcomes:
        assert isinstance(one, Assignment)
        cluster.apply(replace(one.pod, spec=replace(one.pod.spec, node_name=one.node)))
    pods = case["pods"] if isinstance(case["pods"], dict) else {"p": case["pods"]}
    for value in objects({"groups": {"g": case["g"]}, "pods": {name: members(said) for name, said in pods.items()}}):
        cluster.apply(value)
    return cluster


@pytest.mark.parametrize("served_by", SERVED_BY)
@pytest.mark.parametrize("name", CASES)
def test_a_gang_is_placed_as_its_case_says(name: str, served_by: str) -> None:
    case = CASES[name]
    cluster = prepared(case, served_by)
    pending = cluster.pending()

    outcomes = schedule(cluster, pending).outcomes

    placed = sorted((int(one.node[1:]), one.pod.metadata.name[0]) for one in outcomes if isinstance(one, Assignment))
    messages = "\n".join({one.message for one in outcomes if not isinstance(one, Assignment)})
    expected = case.get("to", [node for node, count in enumerate(case.get("counts", ())) for _ in range(count)])
    if isinstance(expected, dict):
        assert placed == sorted((node, pod) for pod, nodes in expected.items() for node in nodes), messages
    else:
        assert [node for node, _ in placed] == expected, messages
    assert case.get("says", "") in messages, messages
    assert len(outcomes) == len(pending) == len(placed) + len(cluster.pending())
    assert not any(isinstance(one, OutOfBudget) for one in outcomes)
