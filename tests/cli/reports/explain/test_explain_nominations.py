"""`dra explain` repeats a plan's nomination to an existing node, which no other object records."""

import json

import pytest

from dra_builders.gpu_worlds import gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra
from dra_cases.written_pods import wait_status
from dra_scheduling.model.metadata.wait_reason import WaitReason

WAITS = "waits for the pods that are being deleted on node a"


def cause_of(gpus, queue="q"):
    status = wait_status(WaitReason(cause="WaitingForVictims", detail=WAITS))
    pods = {
        "old": {"gpus": 1, "runs": "a", "deleting": True, "queue": "q"},
        "new": {"gpus": 1, "status": status, "queue": queue},
    }
    world = {"nodes": {"a": {"gpus": gpus}}, "quotas": {"q": 2}, "pods": pods}
    text = as_list([*gpu_classes(), *gpu_manifests(world)])
    return json.loads(dra("explain", "pod", "new", "-f", "-", "-o", "json", text=text).out)["wait"]["cause"]


@pytest.mark.parametrize(("gpus", "is_repeated"), [(1, True), (2, False)], ids=["no room", "room by now"])
def test_the_node_that_a_pod_waits_for_is_its_cause(gpus, is_repeated):
    assert (cause_of(gpus) == WAITS) == is_repeated


def test_an_old_nomination_does_not_hide_a_missing_queue():
    assert "gone" in cause_of(1, queue="gone")


def test_no_victims_are_named_for_a_place_that_another_queue_would_reclaim():
    pods = {
        "low": {"gpus": 3, "queue": "p", "runs": "a"},
        "other": {"gpus": 3, "queue": "q"},
        "high": {"gpus": 4, "queue": "p", "priority": 1},
    }
    world = {"nodes": {"a": {"gpus": 4}, "b": {"gpus": 2}}, "quotas": {"p": 3, "q": 3}, "pods": pods}
    text = as_list([*gpu_classes(), *gpu_manifests(world)])
    assert "other would reclaim the place" in dra("explain", "pod", "high", "-f", "-", "-o", "json", text=text).out
