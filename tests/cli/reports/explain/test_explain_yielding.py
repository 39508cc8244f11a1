"""`dra explain` names the other scheduler for whose pods a job waits."""

import pytest

from dra_builders.gpu_worlds import GPU_NAME, gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra
from dra_cases.written_pods import wait_status
from dra_scheduling.model.metadata.wait_reason import WaitReason

THEIRS = {"spec": {"schedulerName": "default-scheduler"}}
LOSING = "it keeps losing room to default-scheduler (see `dra doctor`)"


def said(node, pods, lost_room="", **more):
    objects = [*gpu_classes(), *gpu_manifests({"nodes": {"n": node}, "pods": pods, **more})]
    ours = next(one for one in objects if (one["kind"], one["metadata"]["name"]) == ("Pod", "ours"))
    why = WaitReason(cause="NotEnoughDevices", detail="no room", lost_room=lost_room)
    ours.setdefault("status", {}).update(wait_status(why))
    return " ".join(dra("explain", "pod", "ours", "-f", "-", "-o", "table", text=as_list(objects)).out.split())


@pytest.mark.parametrize("gpus", [0, 1])
def test_a_pod_yields_only_to_pods_that_could_take_its_room(gpus):
    text = said({"gpus": 1}, {"ours": {"gpus": 1}, "theirs": {"gpus": gpus} | THEIRS})

    assert "Why: it fits on n now" in text
    assert ("waits for pods of default-scheduler" in text, "dra doctor" in text) == (bool(gpus), bool(gpus))


@pytest.mark.parametrize("gpus", [2, 3])
def test_the_members_of_a_gang_count_together(gpus):
    asks = {"gpus": 1, "by": "plugin"}
    pods = dict.fromkeys(("ours", "second"), asks | {"group": "g"}) | {"theirs": asks | THEIRS}

    assert ("waits for pods of" in said({"has": {GPU_NAME: gpus}}, pods, groups={"g": {"min": 2}})) == (gpus == 2)


def test_a_pod_that_keeps_losing_is_told_so():
    pods = {"ours": {"gpus": 1}, "theirs": {"gpus": 1, "runs": "n"} | THEIRS}

    assert f"Warning: {LOSING}" in said({"gpus": 1}, pods, LOSING)
