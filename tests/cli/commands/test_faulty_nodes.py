"""Every answer names a node that the scheduler avoids as faulty, with its fault, and advises a repair."""

import json

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders.gpu_worlds import gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra
from dra_cases.published import settings_record
from dra_cases.web_sites import site_of_files

RECORD = settings_record(DRA_FAULT_CONDITIONS="GpuMemWatch,HardwareReady=False", DRA_FAULT_TAINTS="example.com/xid")
MARKS = {
    "condition GpuMemWatch": ("status", {"conditions": [{"type": "GpuMemWatch", "status": "True"}]}),
    "condition HardwareReady=False": ("status", {"conditions": [{"type": "HardwareReady", "status": "False"}]}),
    "taint example.com/xid": ("spec", {"taints": [{"key": "example.com/xid", "effect": "NoSchedule"}]}),
}
every_mark = pytest.mark.parametrize("mark", MARKS)


def cluster(mark="condition GpuMemWatch", members=2, gpus=4, **spec):
    """A gang of whole nodes, and the nodes n1 and n2, of which n1 is faulty and has so many GPUs."""
    world = {
        "nodes": {"n1": {"gpus": gpus}, "n2": {"gpus": 4}},
        "quotas": {"team": 8},
        "groups": {"g": {"min": members, "queue": "team"}},
        "pods": {f"p{one}": {"gpus": 4, "group": "g"} for one in range(members)},
    }
    objects = list(gpu_manifests(world))
    (node,) = (one for one in objects if (one["kind"], one["metadata"]["name"]) == ("Node", "n1"))
    for part, fields in (MARKS[mark], ("spec", spec)):
        node[part] = node.get(part, {}) | fields
    return [*gpu_classes(), *objects, RECORD]


def said(words, objects):
    return " ".join(dra(*words.split(), "-f", "-", "-o", "table", text=as_list(objects)).out.split())


@every_mark
def test_explain_names_the_fault_and_never_advises_to_tolerate_it(mark):
    text = said("explain pod p0", cluster(mark))

    assert f"Why: on 1 node: faulty by the {mark}; even empty, the others have room for at most 1 of 2 pods" in text
    assert f". Faulty: n1 Quota: within it; node n1 is faulty by the {mark} (" in text
    assert "Would help: repair node n1 " in text
    assert "tolerate" not in text


def test_a_node_that_its_monitor_has_cordoned_needs_both():
    text = said("explain pod p0", cluster(unschedulable=True))

    assert ("Would help: repair and uncordon node n1 " in text, "Or: uncordon" in text) == (True, False)


@every_mark
def test_the_gangs_message_names_it(mark):
    assert f"node n1 is faulty by the {mark}: repair it" in said("simulate", cluster(mark))


@pytest.mark.parametrize("other", [{"members": 3}, {"gpus": 2}], ids=["too large a gang", "too small a node"])
def test_no_repair_is_advised_that_would_not_help(other):
    assert "faulty" not in said("simulate", cluster(**other))
    assert "repair node" not in said("explain pod p0", cluster(**other))


@every_mark
@pytest.mark.parametrize("words", ["gangs", "devices", "devices --by model"])
def test_the_lists_name_it(mark, words):
    assert f"FAULTY NODE CAUSE n1 {mark} A faulty node takes no new pods. Repair it" in said(words, cluster(mark))


@pytest.mark.parametrize(("flags", "state"), [((), "faulty"), (("--fault-conditions", ""), "free")])
def test_its_gpus_are_not_free(flags, state):
    found = json.loads(dra("devices", "n1", "-f", "-", *flags, text=as_list(cluster())).out)

    assert {(one["state"], one["free"], "nodeFaults" in one) for one in found} == {(state, bool(flags), not flags)}


@pytest.mark.parametrize("page", ["/devices", "/devices?state=broken", "/nodes/n1"])
def test_the_pages_name_it(write, page):
    site = site_of_files("-f", write("dump.json", as_list(cluster())))

    assert "The node n1 is faulty by the condition GpuMemWatch. A faulty node" in site.get(page).html
    assert "is faulty" not in site.get("/nodes/n2").html
    assert "/nodes/n2" not in site.get("/nodes?state=faulty").html


@every_mark
def test_the_doctor_names_it_by_the_published_settings(mark, tmp_path):
    with HttpFront(cluster(mark)) as server:
        found = json.loads(dra("doctor", "--kubeconfig", str(server.kubeconfig(tmp_path))).out)

    assert [(one["message"], one["remedy"][:6]) for one in found if one["check"] == "node-faults"] == [
        (f"node n1 is faulty by the {mark}, and takes no new pods", "repair")
    ]
