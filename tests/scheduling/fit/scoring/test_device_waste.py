"""The tier `DeviceWaste` in small worlds, through the loop, which learns the mix."""

from pathlib import Path

import pytest

from dra_builders.shorthand import merged
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import objects, objects_of
from dra_loop.loop import Loop
from dra_scheduling.cluster.plugin_results import node_scores
from dra_scheduling.cluster.pod_prechecks import present_class
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings

FILE = load_yaml(Path(__file__).with_name("device_waste.yaml").read_text())
CASES = [
    pytest.param(case, pod, id=f"{case['name']}, {number}")
    for case in FILE["cases"]
    for number, pod in enumerate(case["pods"], 1)
]


@pytest.mark.parametrize(("case", "pod"), CASES)
def test_a_pod_goes_where_it_wastes_least(case, pod) -> None:
    core = Loop((), SchedulerSettings(profile=case.get("profile", "pack")), now=0.0)
    cluster = core.scheduler.cluster
    core.put(*objects_of(merged(FILE["base"], case["world"])))
    assert not core.scheduler.decide(core.now).assignments
    *claims, new = objects({"pods": {"new": {"memory": 0, **pod}}})
    core.put(*claims, new)

    scores = node_scores(cluster, present_class(cluster, new))

    assert {node: found.by_plugin["DeviceWaste"] for node, found in scores.items()} == pod["waste"]
    assert [one.node for one in core.scheduler.decide(core.now).assignments] == [pod["chooses"]]
