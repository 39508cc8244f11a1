"""`dra explain` advises waiting for the job that ends first, and rounds the time until then."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME, NOW, gpu_manifests
from dra_cases.command import as_list, dra
from dra_scheduling.basics.times import time_of


@pytest.mark.parametrize("first", ["x", "y"])
@pytest.mark.parametrize("nodes", ["nn", "nm"])
@pytest.mark.parametrize("job", [{}, {"replicaOf": "chat"}], ids=["batch", "service"])
def test_the_advice_and_the_expected_start_agree(first, nodes, job):
    def running(name, node):
        notes = {"dra-scheduler.dev/expected-run-time": "3h" if name == first else "10h"}
        return {"gpus": 4, "by": "plugin", "runs": node, "started": 60, "metadata": {"annotations": notes}}

    pods = {name: running(name, node) for name, node in zip("xy", nodes, strict=True)}
    world = {
        "nodes": {name: {"has": {GPU_NAME: 4 * nodes.count(name)}} for name in nodes},
        "pods": {**pods, "job": {"gpus": 1, "by": "plugin", **job}},
    }
    text = as_list(list(gpu_manifests(world)))

    said = " ".join(
        dra("explain", "pod", "job", "-f", "-", "-o", "table", "--now", time_of(NOW), text=text).out.split()
    )

    assert "(in 3h)" in said
    assert f"wait for the end of Pod {first}" in said
