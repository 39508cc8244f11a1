"""Plays the YAML cases, with GPUs from a device plugin, from DRA, and from both in a cluster with queues.

`fleet` and `levels` are as for `racks`, `world` is shorthand, `g` the PodGroup and `pods` its `members`. One GPU is
taken on each node of `busy` by a lone pod, and of `running` by a member. Expected are the nodes that the pods go `to`
(none by default; also by name), or their `counts` by node, and what a waiting pod `says`.
"""

from pathlib import Path

import pytest

from dra_builders.gpu_worlds import SERVED_BY, members, racks
from dra_builders.shorthand import Json
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import objects_of
from dra_cases.invariants import checked_cycle
from dra_loop.decide_pods import decide_pods
from dra_scheduling.gangs.domain_choice import NodeScope
from dra_scheduling.state.assignments import Assignment, OutOfBudget
from dra_scheduling.wire import KubernetesObject

pytestmark = pytest.mark.slow

QUEUES = {"quotas": {"top": -1, "default-queue": {"parent": "top"}}}
FILES = [Path(__file__).with_name(name) for name in ("catalogue.yaml", "search.yaml")]
CASES = {name: case for file in FILES for name, case in load_yaml(file.read_text()).items()}


def objects_for(case: Json, served_by: str) -> list[KubernetesObject]:
    fleet = racks(case.get("fleet", ""), case.get("levels", "rack"), served_by)
    there = {
        f"{word}-{number}": {
            "gpus": 1,
            "runs": node,
            "by": "name" if "gpus" in fleet["nodes"][node] else "plugin",
            **group,
        }
        for word, group in (("busy", {}), ("running", {"group": "g"}))
        for number, node in enumerate(map("n{}".format, case.get(word, ())))
    }
    pods = case["pods"] if isinstance(case["pods"], dict) else {"p": case["pods"]}
    gang = {"groups": {"g": case["g"]}, "pods": there | {name: members(said) for name, said in pods.items()}}
    return objects_of(fleet, case.get("world", {}), gang, QUEUES if served_by == "mixed" else {})


@pytest.mark.parametrize("served_by", SERVED_BY)
@pytest.mark.parametrize("name", CASES)
def test_a_gang_is_placed_as_its_case_says(name: str, served_by: str) -> None:
    case = CASES[name]

    cluster, outcomes = checked_cycle(lambda one: decide_pods(one).outcomes, objects_for(case, served_by))

    placed = sorted((int(one.node[1:]), one.pod.metadata.name[0]) for one in outcomes if isinstance(one, Assignment))
    messages = "\n".join({one.message for one in outcomes if not isinstance(one, Assignment)})
    expected = case.get("to", [node for node, count in enumerate(case.get("counts", ())) for _ in range(count)])
    if isinstance(expected, dict):
        assert placed == sorted((node, pod) for pod, nodes in expected.items() for node in nodes), messages
    else:
        assert [node for node, _ in placed] == expected, messages
    assert case.get("says", "") in messages, messages
    assert len(outcomes) == len(placed) + len(cluster.pending())
    assert not any(isinstance(one, OutOfBudget) for one in outcomes)


def test_a_scope_takes_its_title_by_name_and_by_position() -> None:
    assert NodeScope(1, title="in the rack, ") == NodeScope(1, "in the rack, ", None)
