"""GPUs that are announced twice count once. `dra check` and `dra doctor` name them, and those that no queue counts."""

import json
from types import SimpleNamespace

import pytest

from dra_builders import manifests
from dra_cases.command import as_list, dra
from dra_cases.replays import GPU, gpu_class, gpu_node, objects_of, team
from dra_cli.commands.doctor.device_checks import check_devices
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_operator.settings import Settings
from dra_scheduling.state.node_state import SEPARATE_DEVICES

PLUGIN, HAMI, CHANNELS = "nvidia.com/gpu", "hami-core-gpu.project-hami.io", "compute-domain.nvidia.com"
VGPU = "example.com/vgpu"
VGPU_QUEUE = team("b", 0) | {
    "spec": {"deviceResources": [{"name": VGPU, "deviceClasses": ["vgpu.example.com"], "limit": 8}]}
}


def twice(annotation="", driver=GPU):
    (node,), (_, published) = gpu_node("n1", 4, PLUGIN), gpu_node("n1", 4, driver)
    node["metadata"]["annotations"] = {SEPARATE_DEVICES: annotation} if annotation else {}
    return [node, published, manifests.device_class(driver, f'device.driver == "{driver}"')]


def of_driver(driver, kind):
    node, published = gpu_node("n1", 2, driver)
    for device in published["spec"]["devices"]:
        device["attributes"] = {"type": {"string": kind}}
    return [node, published, gpu_class(), manifests.device_class(driver, f'device.driver == "{driver}"')]


def checked(objects, *flags):
    found = json.loads(dra("check", "-", "-o", "json", *flags, text=as_list(objects)).out)
    return [f"{one['object']}: {one['message']}" for one in found]


async def diagnosed(objects):
    values = objects_of(objects)
    cluster = ExaminedCluster(
        SimpleNamespace(objects=lambda kind: [one for one in values if type(one) is kind], skipped=())
    )
    found = await check_devices(cluster, Installation(deployments=(), local=Settings(), is_expected=True))
    return [f"{one.message}: {one.remedy}" for one in found]


def having(texts, *parts):
    return sum(all(part in text for part in parts) for text in texts)


@pytest.mark.parametrize(("objects", "count"), [(twice(), 1), (twice("true"), 0), (twice(driver=CHANNELS), 0)])
async def test_both_commands_name_the_node_and_the_remedy(objects, count):
    parts = "n1", "announce the same devices", "stop one of the two", SEPARATE_DEVICES

    assert (having(checked(objects), *parts), having(await diagnosed(objects), *parts)) == (count, count)


def test_a_mistyped_annotation_is_named():
    assert having(checked(twice("yes")), '"yes" has no effect') == 1


@pytest.mark.parametrize(
    ("objects", "count"),
    [
        ([*of_driver(HAMI, "hami-gpu"), team("a", 1)], 1),
        (of_driver(HAMI, "hami-gpu"), 0),
        ([*of_driver("tpu.example.com", "tpu"), team("a", 1)], 1),
        ([*of_driver(CHANNELS, "channel"), team("a", 1)], 0),
        ([*gpu_node("n1"), gpu_class(), team("a", 1)], 0),
    ],
    ids=["HAMi", "no queues", "unknown TPUs", "channels", "counted"],
)
async def test_both_commands_name_gpus_that_no_queue_counts(objects, count):
    parts = "no queue counts", "add it to DRA_GPU"

    assert (having(checked(objects), *parts), having(await diagnosed(objects), *parts)) == (count, count)


def test_the_advice_ends_the_warning():
    assert not having(checked([*of_driver(HAMI, "hami-gpu"), team("a", 1)], "--gpu", HAMI), "no queue counts")


def with_plugin(*names):
    return manifests.node("n1", resources=dict.fromkeys(names, "16"))


@pytest.mark.parametrize(
    ("objects", "count"),
    [
        pytest.param([with_plugin(VGPU), team("a", 4)], 1, id="unknown"),
        pytest.param([with_plugin("google.com/tpu"), team("a", 4)], 0, id="TPUs"),
        pytest.param([with_plugin("aws.amazon.com/neuron", "aws.amazon.com/neuroncore"), team("a", 4)], 1, id="Neuron"),
        pytest.param([with_plugin(VGPU)], 0, id="no queues"),
        pytest.param([with_plugin(VGPU), team("a", -1)], 0, id="no quota or limit"),
        pytest.param([with_plugin(VGPU), team("a", 4), VGPU_QUEUE], 0, id="a resource of their own"),
        pytest.param([with_plugin(PLUGIN, "nvidia.com/gpumem"), team("a", 4)], 0, id="the memory of counted GPUs"),
        pytest.param([with_plugin("nvidia.com/hostdev", "vpc.amazonaws.com/efa"), team("a", 4)], 0, id="network cards"),
    ],
)
async def test_both_commands_name_accelerators_of_device_plugins_that_no_queue_counts(objects, count):
    parts = "no queue counts", "to DRA_GPU"

    assert (having(checked(objects), *parts), having(await diagnosed(objects), *parts)) == (count, count)


def test_a_request_shows_uncounted_accelerators_without_any_node_and_the_advice_ends_the_warning():
    objects = [manifests.pod("p", limits={VGPU: 4}), team("a", 4)]

    assert having(checked(objects), f"Queue a: no queue counts {VGPU}", f"add {VGPU} to DRA_GPU") == 1
    assert not having(checked(objects, "--gpu", VGPU), "no queue counts")


def load(first):
    """Return four pods of each way, in two queues that are each promised all four GPUs."""
    ways = {"plugin": {"limits": {PLUGIN: 1}}, "claim": {"resourceClaims": [manifests.from_template("gpu", "one")]}}
    pods = []
    for way, asks in ways.items():
        for index in range(4):
            pods.append(manifests.pod(f"{'a' if way == first else 'b'}-{index}", **asks))
            pods[-1]["metadata"]["labels"] = {"kai.scheduler/queue": "ml"}
    return [manifests.template("one", manifests.request("gpu", GPU)), team("ml", 0), *pods]


@pytest.mark.parametrize("first", ["plugin", "claim"])
@pytest.mark.parametrize(("annotation", "gpus"), [("", 4), ("true", 8)])
def test_the_gpus_count_once(first, annotation, gpus):
    table = dra("simulate", "-", "-o", "table", text=as_list([*twice(annotation), *load(first)])).out

    assert f"{gpus} of 8 pods placed, 1 node, {gpus} of {gpus} devices allocated" in table
    assert ["ml", "gpu", "0", "unlimited", "1", str(gpus), str(gpus), "8"] in [
        one.split()[:8] for one in table.splitlines()
    ]


@pytest.mark.parametrize(("bound", "rows"), [(0, [(GPU, 1)] * 4), (1, [(PLUGIN, 4)])])
def test_the_list_of_devices_has_each_gpu_once(bound, rows):
    pods = [manifests.pod("p", limits={PLUGIN: 1}, nodeName="n1")] * bound

    found = json.loads(dra("devices", "-f", "-", "-o", "json", text=as_list([*twice(), *pods])).out)

    assert [(one["driver"], one["total"]) for one in found] == rows


def test_the_annotation_as_a_label_is_named():
    objects = twice()
    objects[0]["metadata"]["labels"] = {SEPARATE_DEVICES: "true"}

    assert having(checked(objects), "n1", "no effect as a label") == 1


def stopped(phase="Running", **node):
    """Return a node whose device plugin has stopped under a pod with two of its four GPUs."""
    objects, pod = twice(**node), manifests.pod("old", limits={PLUGIN: 2}, nodeName="n1")
    objects[0]["status"]["allocatable"][PLUGIN] = "0"
    return [*objects, pod | {"status": {"phase": phase}}]


@pytest.mark.parametrize(
    ("objects", "used", "free"),
    [
        (stopped(), 2, 0),
        (stopped("Succeeded"), 0, 4),
        (stopped(annotation="true"), 0, 4),
        (stopped(driver=CHANNELS), 0, 4),
    ],
    ids=["held", "ended", "separate", "channels"],
)
def test_the_gpus_of_a_stopped_plugins_pods_are_in_use(objects, used, free):
    found = json.loads(dra("devices", "-f", "-", "-o", "json", text=as_list(objects)).out)

    assert [sum(one[name] for one in found) for name in ("total", "used", "free")] == [4, used, free]
    assert f"{used} of 4 devices allocated" in dra("simulate", "-", "-o", "table", text=as_list(objects)).out
    assert having(checked(objects), "Node n1", "has stopped", "default/old") == bool(used)
