"""`dra explain` repeats a plan's nomination to an existing node, which no other object records."""

import json

import pytest

from dra_builders.gpu_worlds import gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra

WAITS = "waits for the pods that are being deleted on node a"


@pytest.mark.parametrize(("gpus", "is_repeated"), [(1, True), (2, False)], ids=["no room", "room by now"])
def test_the_node_that_a_pod_waits_for_is_its_cause(gpus, is_repeated):
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": WAITS}
    pods = {
        "old": {"gpus": 1, "runs": "a", "deleting": True},
        "new": {"gpus": 1, "status": {"conditions": [condition]}},
    }
    text = as_list([*gpu_classes(), *gpu_manifests({"nodes": {"a": {"gpus": gpus}}, "pods": pods})])

    cause = json.loads(dra("explain", "pod", "new", "-f", "-", "-o", "json", text=text).out)["wait"]["cause"]

    assert (cause == f"it {WAITS}") == is_repeated
