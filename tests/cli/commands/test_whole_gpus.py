"""Requests for whole GPUs, where the driver makes a share of a request without capacity."""

import json
import re

import pytest

from dra_builders import manifests as make
from dra_cases.command import dra, findings
from dra_cli.commands.doctor.device_checks import diagnoses_of
from dra_scheduling.basics.features import DEFAULT_FEATURES
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.wire import read_as

DRIVER, ROOT, API = "gpu.nvidia.com", "resource.kubernetes.io/pcieRoot", "resource.k8s.io/v1"


def capacity(value, default):
    return {"value": value, "requestPolicy": {"default": default, "validRange": {"min": "0"}}}


MODES = {
    "number": {"memory": capacity("40Gi", "0"), "shares": capacity("3", "1")},
    "unlimited": {"memory": capacity("40Gi", "0")},
    "one share": {"memory": capacity("40Gi", "0"), "shares": capacity("1", "1")},
    "memory": {"memory": capacity("40Gi", "40Gi")},
    "default share": {"memory": capacity("40Gi", "10Gi")},
    "adapter": {"bandwidth": capacity("100", "10")},
}
both_modes = pytest.mark.parametrize("mode", ["number", "unlimited"])


def slice_of(node, mode, roots):
    shared = {"allowMultipleAllocations": True, "capacity": MODES[mode]}
    devices = [{"name": f"g{n}", "attributes": {ROOT: {"string": root}}, **shared} for n, root in enumerate(roots)]
    pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": DRIVER, "nodeName": node, "pool": pool, "devices": devices}
    return {"apiVersion": API, "kind": "ResourceSlice", "metadata": {"name": node}, "spec": spec}


def ask(count=1, **amounts):
    return {"deviceClassName": DRIVER, "count": count, **({"capacity": {"requests": amounts}} if amounts else {})}


def text_of(mode, nodes, *pods, **claim):
    """`nodes` has a letter for the PCIe root of each card; a pod is a list of requests."""
    selectors = [{"cel": {"expression": f'device.driver == "{DRIVER}"'}}]
    objects = [
        {"apiVersion": API, "kind": "DeviceClass", "metadata": {"name": DRIVER}, "spec": {"selectors": selectors}}
    ]
    for name, roots in nodes.items():
        status = {"allocatable": {"cpu": "8", "pods": "20"}}
        objects += [{"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": status}]
        objects += [slice_of(name, mode, roots)]
    for number, asks in enumerate(pods):
        name, requests = f"p{number}", [{"name": f"r{n}", "exactly": one} for n, one in enumerate(asks)]
        spec = {"spec": {"devices": {"requests": requests, **claim}}}
        objects += [{"apiVersion": API, "kind": "ResourceClaimTemplate", "metadata": {"name": name}, "spec": spec}]
        objects += [make.pod(name, make.from_template("gpu", name))]
    return "\n---\n".join(map(json.dumps, objects))


def cards(*given, **claim):
    """The cards of each pod."""
    lines = dra("simulate", "-", "-o", "table", text=text_of(*given, **claim)).out.splitlines()
    rows = [line.split(maxsplit=2) for line in lines if line.startswith("default/p")]
    return [sorted(f"{node}/{card}" for card in re.findall(r"\bg\d\b", devices)) for _, node, devices in rows]


def different(found):
    return len({card for some in found for card in some})


@both_modes
@pytest.mark.parametrize("nodes", [{"n": "aabb"}, {"n": "ab", "m": "ab"}, dict.fromkeys("klmn", "a")])
def test_each_pod_gets_a_card_of_its_own_while_one_is_idle(mode, nodes):
    found = cards(mode, nodes, *[[ask()]] * 5)

    assert different(found[:4]) == 4
    assert found[4] in found[:4]


@pytest.mark.parametrize("nodes", [{"n": "ab"}, {"n": "a", "m": "a"}])
def test_without_an_idle_card_the_emptiest_is_taken(nodes):
    found = cards("number", nodes, *[[ask()]] * 4)

    assert different(found[2:]) == 2


@both_modes
def test_the_requests_of_one_pod_get_different_cards(mode):
    assert different(cards(mode, {"n": "aabb"}, [ask(), ask()], [ask(), ask()])) == 4


@both_modes
def test_idle_cards_count_more_than_close_ones(mode):
    assert different(cards(mode, {"n": "aab"}, [ask(memory="1Gi")], [ask(2)])) == 3
    assert different(cards(mode, {"n": "aabb"}, [ask(3)], [ask(2)])) == 4


@both_modes
def test_a_constraint_is_met_in_the_group_that_is_idle(mode):
    found = cards(mode, {"n": "aabb"}, [ask(2)], [ask(2)], constraints=[{"matchAttribute": ROOT}])

    assert sorted(found) == [["n/g0", "n/g1"], ["n/g2", "n/g3"]]


@pytest.mark.parametrize(
    ("mode", "request_"), [("number", ask(memory="8Gi")), ("default share", ask()), ("adapter", ask())]
)
def test_what_is_meant_as_a_share_is_still_packed(mode, request_):
    assert different(cards(mode, {"n": "ab", "m": "ab"}, *[[request_]] * 3)) == 1


@pytest.mark.parametrize("mode", MODES)
def test_check_and_doctor_warn_once_of_such_a_driver(mode):
    checked = findings(text_of(mode, {"n": "ab", "m": "ab"}))
    slices = [read_as(ResourceSlice, slice_of(name, mode, "ab")) for name in "nm"]
    remedies = [one.remedy for one in diagnoses_of(slices, DEFAULT_FEATURES) if "only a share" in one.message]

    assert len(checked) == len(remedies) == (mode in {"number", "unlimited"})
    assert all(line.startswith("warning ResourceSlice m $.spec.devices[0].capacity") for line in checked)
    assert all("consumableShares=memory" in line for line in (*checked, *remedies))


@pytest.mark.parametrize(
    ("driver", "fields", "is_warned"),
    [
        (DRIVER, {"attributes": {"type": {"string": "gpu"}}}, True),
        ("gpu.example.com", {}, True),
        (DRIVER, {"allowMultipleAllocations": False}, False),
        (DRIVER, {"attributes": {"type": {"string": "admin"}}}, False),
        ("net.example.com", {}, False),
    ],
)
def test_check_and_doctor_warn_once_of_a_shareable_gpu_without_capacity(driver, fields, is_warned):
    slices = [slice_of(name, "memory", "a") for name in "nm"]
    for spec in (one["spec"] for one in slices):
        spec["driver"] = driver
        spec["devices"].append({"name": "bare", "allowMultipleAllocations": True, **fields})
    problem = f"with driver {driver}, a GPU is shareable but publishes no capacity"

    checked = findings("\n---\n".join(map(json.dumps, slices)))
    diagnoses = diagnoses_of([read_as(ResourceSlice, one) for one in slices], DEFAULT_FEATURES)

    expected = f"warning ResourceSlice m $.spec.devices[1].capacity: {problem}"
    assert [line[: len(expected)] for line in checked] == [expected] * is_warned
    assert sum(one.message.startswith(problem) for one in diagnoses) == is_warned
