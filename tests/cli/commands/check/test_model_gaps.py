"""The commands show the limits of models, and point out those that miss devices."""

import json
from types import SimpleNamespace

import pytest

from dra_builders.gpu_worlds import GPU_CLASS, GPU_NAME, gpu_classes, gpu_manifests
from dra_builders.worlds import made
from dra_cases.command import as_list, dra
from dra_cases.model_worlds import is_model, model_world
from dra_cli.commands.doctor.device_checks import check_devices
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_operator.settings import Settings
from dra_scheduling.wire import read

PLUGIN = {"old": {"has": {GPU_NAME: 1}}}


def limited(model="big", told="labels", **more):
    case = {"quotas": {"a": {"models": {model: {"limit": 0}}}}, "pods": {}, **more}
    return [*gpu_classes(), *gpu_manifests(model_world(case, "name", told))]


def launchable(told="labels", pool=None, **instance_type):
    """Only nodes of the model small are up, and a NodePool has one type."""
    types = {"t": instance_type} if instance_type else {}
    return limited(told=told, gpus={"small": 4}, pools={"default": pool or {}}, types=types)


def of_karpenter(labels):
    reference = {"group": "karpenter.k8s.aws", "kind": "EC2NodeClass", "name": "default"}
    return launchable(pool={"labels": labels, "spec": {"template": {"spec": {"nodeClassRef": reference}}}})


def limited_by_class():
    objects = limited()
    (queue,) = (one for one in objects if one["kind"] == "Queue")
    queue["spec"]["deviceResources"] = [{"name": "big", "deviceClasses": ["big"], "limit": 0}]
    spec = {"selectors": [{"cel": {"expression": is_model("big")}}]}
    others = (one for one in objects if one["kind"] != "DeviceClass" or one["metadata"]["name"] == GPU_CLASS)
    return [*others, made("resource.k8s.io/v1", "DeviceClass", "big", spec=spec)]


@pytest.mark.parametrize(
    ("objects", "warnings"),
    [
        (limited(nodes=PLUGIN), []),
        (limited(told="cel"), []),
        (limited("bgi"), ["no ready node has a device of bgi"]),
        (launchable(needs={"model": ["big"]}, devices={"a": 1}), []),
        (limited(told="cel", nodes=PLUGIN), ["GPUs of device plugins never count as big"]),
        (limited_by_class(), [f"claims for DeviceClass {GPU_CLASS} get big devices for free"]),
    ],
    ids=["labels", "selectors", "typo", "launchable", "plugin", "class"],
)
async def test_doctor_warns_of_a_limit_that_misses_devices(objects, warnings):
    values = list(map(read, objects))
    cluster = ExaminedCluster(
        SimpleNamespace(objects=lambda kind: [one for one in values if type(one) is kind], skipped=())
    )

    found = await check_devices(cluster, Installation(deployments=(), local=Settings(), is_expected=True))

    assert [one.message.split(": ")[2] for one in found if one.message.startswith("Queue a")] == warnings


@pytest.mark.parametrize("words", [("check", "-"), ("queues", "-f", "-")], ids=["check", "queues"])
@pytest.mark.parametrize(
    ("objects", "is_absent"),
    [
        (launchable(needs={"model": ["big"]}, has={GPU_NAME: 1}), False),
        (launchable(pool={"labels": {"model": "big"}, "limits": {"cpu": 0}}, devices={"a": 1}), False),
        (launchable("cel", devices=[{"driver": "a", "count": 1, "is": {"model": "big"}}]), False),
        (of_karpenter({"model": "big"}), False),
        (launchable("cel", devices=[{"driver": "a", "count": 1, "is": {"model": "small"}}]), True),
        (launchable(needs={"model": ["big"]}), True),
        (of_karpenter({}), True),
    ],
    ids=["type", "pool", "attribute", "karpenter", "other attribute", "no GPU", "karpenter without the label"],
)
def test_a_model_that_a_nodepool_can_launch_is_not_missing(objects, is_absent, words):
    assert ("no ready node has a device of big" in dra(*words, text=as_list(objects)).out) == is_absent


def test_the_table_of_queues_has_a_limit_of_0():
    lines = dra("queues", "-f", "-", "-o", "table", text=as_list(limited())).out.splitlines()

    assert lines[1].split()[:4] == ["a", "big", "unlimited", "0"]


@pytest.mark.parametrize("job", [{}, {"group": "g"}], ids=["pod", "gang"])
def test_a_job_names_the_limit_beside_other_reasons(job):
    pods = {"a": {"runs": {"small": 4}}, "anew": job, "anext": job}
    text = as_list(limited(nodes={"cpu": {"count": 3}}, pods=pods, groups={"g": {"min": 2, "queue": "a"}}))

    waiting = json.loads(dra("simulate", "-", text=text).out)["pending"][0]
    wait = json.loads(dra("explain", "pod", "anew", "-f", "-", "-o", "json", text=text).out)["wait"]

    assert "big limit" in waiting["message"]
    assert "big limit" in wait["cause"]
