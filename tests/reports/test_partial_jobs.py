"""An Indexed Job with devices that starts in part is told how to become a gang, and no other Job is."""

import json

import pytest

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra, findings
from dra_scheduling.jobs.families.built_in import COMPLETION_INDEX

HINT = 'kai.scheduler/batch-min-member: "2"'
GPUS = [{"name": "c", "image": "i", "resources": {"limits": {"nvidia.com/gpu": 8}}}]
JOB = merged(manifests.workload("Job", "train", 2, containers=GPUS), {"spec": {"completionMode": "Indexed"}})
NO_GANGS = [
    {"spec": {"completions": 3}},
    {"spec": {"completionMode": "NonIndexed"}},
    {"spec": {"backoffLimitPerIndex": 1}},
    {"metadata": {"annotations": {"kai.scheduler/batch-min-member": "1"}}},
    {"spec": {"template": {"spec": {"containers": [GPUS[0] | {"resources": {"requests": {"cpu": 8}}}]}}}},
]


def node(gpus):
    allocatable = {"cpu": "9", "pods": "110", "nvidia.com/gpu": str(gpus)}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "status": {"allocatable": allocatable}}


@pytest.mark.parametrize("change", [{}, *NO_GANGS])
def test_check_warns_only_of_a_likely_gang(change):
    assert (HINT in str(findings(as_list([merged(JOB, change)]))).replace("\\", "")) == (not change)


@pytest.mark.parametrize(("change", "gpus"), [({}, 8), ({}, 4), *((one, 8) for one in NO_GANGS)])
def test_the_waiting_pod_of_a_likely_gang_has_the_hint_while_another_runs(change, gpus):
    brief = dra("simulate", "-", "-o", "table", text=as_list([node(gpus), merged(JOB, change)])).out

    assert "PENDING POD" in brief
    assert (HINT in brief) == (not change and gpus == 8)


@pytest.mark.parametrize("runs", [False, True])
def test_explain_has_the_hint_while_a_pod_runs(runs):
    job = merged(JOB, {"metadata": {"uid": "j"}})
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "train", "uid": "j", "controller": True}
    pods = [manifests.pod(f"train-{index}", containers=GPUS) for index in (0, 1)]
    for index, pod in enumerate(pods):
        pod["metadata"] |= {"ownerReferences": [owner], "annotations": {COMPLETION_INDEX: str(index)}}
    pods[0]["spec"]["nodeName"] = "n1" if runs else ""

    said = dra("explain", "job/train", "-f", "-", "-o", "json", text=as_list([node(8), job, *pods])).out

    assert (HINT in "".join(json.loads(said)["wait"]["warnings"])) == runs
