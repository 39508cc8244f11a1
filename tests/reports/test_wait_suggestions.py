"""What a user who cannot list nodes or devices is told in place of what a pod asks for, and whose remedy it gets."""

import pytest

from dra_builders.shorthand import merged
from dra_builders.values import node
from dra_cases.command import dra
from dra_cases.gpu_clusters import objects_of
from dra_cases.stuck_jobs import CLASS, sound_job
from dra_cases.told_waits import in_a_file, told_in, wait_of
from dra_cases.victim_worlds import VictimWorld
from dra_operating.planning import World
from dra_operating.supply import cpu_pod, instance_type, node_pool
from dra_reports.status.wait_messages import wait_text
from dra_reports.waits.causes import pending_cause
from dra_reports.waits.phrases import followed_by, line_of
from dra_scheduling.model.metadata.wait_reason import WaitOutlook
from dra_scheduling.state.assignments import Refused
from dra_scheduling.wire import read, write

PRODUCT, H100, L4 = "nvidia.com/gpu.product", "NVIDIA-H100-80GB-HBM3", "NVIDIA-L4"
NAME = f'device.attributes["{CLASS}"].productName'
MODELS = "the cluster has NVIDIA H100 80GB HBM3, NVIDIA L4"


@pytest.mark.parametrize(
    ("key", "values", "asked", "instead"),
    [
        (PRODUCT, (H100, L4), "NVIDIA-H100", f"did you mean {H100}?"),
        (PRODUCT, (H100, L4), "h100", f"did you mean {H100}?"),
        (PRODUCT, (H100, L4), "NVIDIA-B200", f"the cluster has {H100}, {L4}"),
        (PRODUCT, (H100, L4), "NVIDIA", f"the cluster has {H100}, {L4}"),
        (PRODUCT, ("NVIDIA-H200", L4, L4), "NVIDIA-B200", f"the cluster has {L4}, NVIDIA-H200"),
        ("topology.kubernetes.io/zone", "abcde", "x", "the cluster has a, b, c and 2 more"),
        ("team", ("speech", "vision"), "robots", ""),
        ("team", ("speech", "vision"), "sp", ""),
        ("team", ("team-a", "team-b"), "team-c", ""),
        ("team", ("speech", "vision"), "speach", "did you mean speech?"),
    ],
)
def test_a_label_gets_a_likely_value_else_those_of_hardware(key, values, asked, instead):
    nodes = {f"n{number}": {"labels": {key: one}} for number, one in enumerate(values)}
    pods = {"p": {"spec": {"nodeSelector": {key: asked}}}}

    found = told_in(VictimWorld(objects_of({"nodes": nodes, "pods": pods})))["p"]

    assert (found.reason.detail, found.reason.instead) == (f"no node has the label {key}={asked}", instead)
    assert instead in found.message


def asking_for(expression):
    stuck = sound_job(3, 1, 1, is_gang=False)
    for one, model in zip(stuck.slices, ("H100 80GB HBM3", "H100 80GB HBM3", "L4"), strict=True):
        for device in one["spec"]["devices"]:
            device["attributes"]["productName"]["string"] = f"NVIDIA {model}"
    stuck.request["selectors"] = [{"cel": {"expression": expression}}]
    return stuck


@pytest.mark.parametrize(
    ("expression", "instead"),
    [
        (f'{NAME}.contains("H1OO")', MODELS),
        (f'{NAME} in ["A", "B"]', MODELS),
        (f'{NAME} == "NVIDIA B200"', MODELS),
        (f'{NAME} == "H100"', "did you mean NVIDIA H100 80GB HBM3?"),
    ],
)
@pytest.mark.parametrize("has_choice", [False, True])
def test_a_selector_without_a_device_gets_the_models_of_its_class(expression, instead, has_choice, tmp_path):
    stuck = asking_for(expression)
    if has_choice:
        stuck.claim["requests"] = [{"name": "gpu", "firstAvailable": [stuck.request | {"name": one} for one in "ab"]}]

    assert line_of(wait_of(stuck, tmp_path).reason).endswith(f"; {instead}")


def test_an_administrator_reads_the_models_once(tmp_path):
    said = dra("explain", "job", "job", *in_a_file(asking_for(f'{NAME}.contains("H1OO")'), tmp_path)).out

    assert " ".join(said.split()).count("NVIDIA L4") == 1


@pytest.mark.parametrize(
    ("asked", "needs"), [({}, "1 matching device"), ({"count": 12, "selectors": []}, "12 devices")]
)
def test_the_limit_of_a_model_that_would_not_do_is_left_out(asked, needs, tmp_path):
    stuck = asking_for(f'{NAME}.contains("B200")')
    stuck.request.update(asked)
    for one, model in zip(stuck.nodes, (H100, H100, L4), strict=True):
        one["metadata"]["labels"][PRODUCT] = model
    stuck.queues["team"]["spec"]["deviceResources"] = [{"name": "h100", "nodeSelector": {PRODUCT: H100}, "limit": 4}]
    stuck.run("n0", range(4))

    message = wait_of(stuck, tmp_path).message

    assert message.startswith(f"needs {needs} of class {CLASS}")
    assert "limit" not in message


def test_a_question_gets_no_full_stop():
    assert [followed_by(one, "Next") for one in ("a?", "a")] == ["a? Next", "a. Next"]


def beside_a_pool(selector, pool=None):
    """Return the value for a pod beside a cordoned node with an L4, where a NodePool has a type with an A10G."""
    a10g = {"requirements": [{"key": PRODUCT, "operator": "In", "values": ["NVIDIA-A10G"]}]}
    cordoned = {"metadata": {"labels": {PRODUCT: L4, "kubernetes.io/hostname": "n"}}, "spec": {"unschedulable": True}}
    changes = (
        (node_pool(), {"spec": pool or {}}),
        (instance_type(), {"spec": a10g}),
        (node("n", allocatable={"cpu": "4"}), cordoned),
        (cpu_pod("p"), {"spec": {"nodeSelector": selector}}),
    )
    world = World()
    world.put(*(read(merged(write(one), change)) for one, change in changes))
    (refused,) = (one for one in world.rest().conditions if isinstance(one, Refused))
    return wait_text(world.scheduler.cluster, refused)


TAINTED = {"template": {"spec": {"taints": [{"key": "own", "effect": "NoSchedule"}]}}}
FULL = {"limits": {"cpu": "1"}}


@pytest.mark.parametrize("pool", [None, TAINTED, FULL])
@pytest.mark.parametrize(
    ("selector", "lead", "remedy"),
    [
        ({PRODUCT: "NVIDIA-B200"}, "no node has the label", "correct or remove the nodeSelector"),
        (
            {"kubernetes.io/hostname": "n"},
            "0/1 nodes fit: on 1: node(s) were",
            "have an administrator uncordon the nodes",
        ),
    ],
)
def test_an_unrelated_node_pool_changes_neither_outlook_nor_remedy(selector, lead, remedy, pool):
    found = beside_a_pool(selector, pool)

    assert (found.reason.outlook, found.reason.remedy) == (WaitOutlook.NEEDS_OTHER_NODES, remedy)
    assert found.message.startswith(lead)


@pytest.mark.parametrize(
    ("pool", "remedy"), [(TAINTED, "tolerate the taints of the NodePool"), (FULL, "raise the limits")]
)
def test_a_pod_that_asks_for_what_the_node_pool_has_gets_its_remedy(pool, remedy):
    assert beside_a_pool({PRODUCT: "NVIDIA-A10G"}, pool).reason.remedy.endswith(remedy)


def test_an_unknown_level_is_not_called_a_missing_topology():
    topologies = {"default": {"levels": [{"nodeLabel": "t/rack", "alias": "rack"}]}}
    world = {"nodes": {"n": {}}, "topologies": topologies, "groups": {"g": {"min": 1, "required": "rak"}}}

    found = told_in(VictimWorld(objects_of(world | {"pods": {"p": {"group": "g"}}})))["p"].reason

    assert (pending_cause(found).title, "has no level rak" in found.detail) == ("Unknown topology or level", True)
