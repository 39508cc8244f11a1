"""Pods on faulty devices in the commands."""

import json
import re
from pathlib import Path

import pytest
import yaml

from dra_apiserver.http_front import HttpFront
from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_cases.command import dra, findings
from dra_scheduling.basics.times import time_of

CLUSTER = (Path(__file__).parents[3] / "docs/examples/failures-cluster.yaml").read_text()
DEVICE, CAUSE = "gpu.nvidia.com/gpu-a/gpu-1", "taint gpu.nvidia.com/xid=79:NoSchedule"
FAULT = {"pod": "default/train-1", "node": "gpu-a", "device": DEVICE, "cause": CAUSE}


def without_second_member(text):
    return "\n---\n".join(one for one in text.split("\n---\n") if not ("kind: Pod\n" in one and "train-1" in one))


def with_devices(change):
    objects = list(yaml.safe_load_all(CLUSTER))
    (spec,) = (one["spec"] for one in objects if one["kind"] == "ResourceSlice")
    spec["devices"] = change(spec["devices"])
    return yaml.safe_dump_all(objects)


def without_faulty_gpu():
    return with_devices(lambda devices: [one for one in devices if one["name"] != "gpu-1"])


def answer(*words, text=CLUSTER):
    return json.loads(dra(*words, "-o", "json", text=text).out)


@pytest.mark.parametrize("words", ["gangs -f", "gangs train -f", "devices -f", "explain pod train-1 -f", "simulate"])
def test_a_table_names_pod_device_and_cause(words):
    lines = dra(*words.split(), "-", "-o", "table", text=CLUSTER).out.splitlines()

    assert [line for line in lines if "train-1" in line and DEVICE in line and CAUSE in line]


def test_by_default_the_gang_shows_its_fault_and_nobody_is_evicted():
    result = answer("simulate", "-", "--for", "10m")

    assert [(one["status"], one["faults"]) for one in result["podGroups"]] == [("DeviceTainted", [FAULT])]
    assert result["faults"] == [FAULT]
    assert not result.get("evictions")


def test_with_a_listed_key_the_member_is_replaced():
    result = answer("simulate", "-", "--for", "10m", "--fault-taints", "a, gpu.nvidia.com/xid")

    assert [(one["pod"], one["reason"]) for one in result["evictions"]] == [("default/train-1", "DeviceFault")]
    assert [(one["status"], one["placed"]) for one in result["podGroups"]] == [("Scheduled", 2)]
    assert "faults" not in result


@pytest.mark.parametrize("is_lost", [False, True])
@pytest.mark.parametrize("output", ["table", "json"])
@pytest.mark.parametrize("subject", ["podgroup train", "pod train-0"])
def test_explain_warns_of_a_gang_that_has_lost_a_member(is_lost, output, subject):
    text = without_second_member(CLUSTER) if is_lost else CLUSTER

    out = dra("explain", *subject.split(), "-f", "-", "-o", output, text=text).out

    assert ("with 1 of 2 pods; its remaining pods may be evicted" in " ".join(out.split())) == is_lost


def test_explain_also_warns_of_a_gang_that_is_never_stale():
    never = CLUSTER.replace("minMember: 2", "minMember: 2, stalenessGracePeriod: -1s")

    found = answer("explain", "podgroup", "train", "-f", "-", text=without_second_member(never))

    assert found["warnings"] == ["PodGroup default/train runs below its minimum: only 1 of 2 pods exist"]


def test_a_pod_that_stays_says_why():
    bare = re.sub(r"ownerReferences:.*", "", CLUSTER)

    result = answer("simulate", "-", "--evict", "--fault-taints", "gpu.nvidia.com/xid", text=bare)

    assert result["faults"][0]["notEvicted"] == "no controller would replace it"
    assert result["podGroups"][0]["message"].endswith("pod train-1 is not evicted: no controller would replace it")


def test_a_taint_that_only_informs_is_a_note_of_its_device():
    harmless, note = CLUSTER.replace("NoSchedule", "None"), CAUSE.replace("NoSchedule", "None")

    result = answer("simulate", "-", "--evict", "--fault-taints", "gpu.nvidia.com/xid", text=harmless)
    table = dra("devices", "-f", "-", "-o", "table", text=harmless).out

    assert "faults" not in result
    assert result["podGroups"][0]["status"] == "Scheduled"
    assert findings(harmless) == []
    assert note in table
    assert "fault" not in table.lower().replace("default", "")


@pytest.mark.parametrize(
    "words", ["gangs -f", "devices -f", "devices --by node -f", "explain pod train-1 -f", "simulate", "check"]
)
def test_a_gpu_that_has_left_its_slice_is_shown_as_a_fault(words):
    out = dra(*words.split(), "-", "-o", "table", text=without_faulty_gpu()).out

    assert re.search(f"train-1.*{DEVICE}.* left its ResourceSlice", " ".join(out.split()))


@pytest.mark.parametrize(
    ("change", "causes"),
    [
        (lambda devices: devices, [CAUSE]),
        (lambda devices: [one for one in devices if one["name"] != "gpu-1"], ["left its ResourceSlice"]),
        (lambda devices: [one | {"taints": []} for one in devices], []),
    ],
    ids=["tainted", "left its slice", "sound"],
)
def test_the_doctor_names_a_pod_on_a_faulty_device(change, causes, tmp_path):
    with HttpFront(list(yaml.safe_load_all(with_devices(change)))) as server:
        found = json.loads(dra("doctor", "--kubeconfig", str(server.kubeconfig(tmp_path))).out)

    said = [one["details"] for one in found if one["message"] == "pod default/train-1 runs on a faulty device"]
    assert len(said) == len(causes)
    assert all(DEVICE in line and cause in line for (line,), cause in zip(said, causes, strict=True))


def test_such_a_gpu_is_listed_as_used_and_its_pod_stays():
    result = answer("simulate", "-", "--evict", "--fault-taints", "gpu.nvidia.com/xid", text=without_faulty_gpu())
    (sums,) = answer("devices", "--by", "node", "-f", "-", text=without_faulty_gpu())

    assert [one["status"] for one in result["podGroups"]] == ["DeviceUnpublished"]
    assert not result.get("evictions")
    assert [sums[name] for name in ("total", "used", "free", "faulty")] == [3, 2, 1, 1]


@pytest.mark.parametrize("words", ["devices -f", "devices --by model -f", "simulate", "check"])
@pytest.mark.parametrize("fields", [{}, {"allowMultipleAllocations": True}])
def test_a_device_for_monitors_changes_no_output(words, fields):
    admin = {"name": "gpu-admin", "attributes": {"type": {"string": "admin"}}, **fields}
    texts = (with_devices(list), with_devices(lambda devices: [*devices, admin]))

    usual, found = (dra(*words.split(), "-", "-o", "table", text=text).out for text in texts)

    assert found == usual


def test_check_warns():
    assert findings(CLUSTER) == [f"warning Pod default/train-1 $.status: device {DEVICE} has {CAUSE}"]


@pytest.mark.parametrize(
    "flag", ["--fault-taints=xid:NoSchedule", "--fault-limit-percent=101", "--fault-limit-percent=nan"]
)
def test_a_bad_setting_is_refused(flag):
    ended = dra("simulate", "-", flag, text=CLUSTER)

    assert ended.code == 2
    assert "expected a " in ended.err


def manifests_of(**pods):
    return "\n---\n".join(
        map(json.dumps, (*gpu_classes(), *gpu_manifests({"nodes": {"n": {"gpus": 2}}, "pods": pods})))
    )


def test_a_collision_is_explained_for_both_pods_and_ours_gives_way():
    bound = {"gpus": 1, "runs": "n", "holds": ["g0"], "phase": "Pending"}
    text = manifests_of(ours=bound | {"moves": True}, theirs=bound | {"spec": {"schedulerName": "other"}})

    for name, other in (("ours", "theirs"), ("theirs", "ours")):
        assert f"collides with pod default/{other}" in str(dra("explain", "pod", name, "-f", "-", text=text))
    result = answer("simulate", "-", "--for", "1m", text=text)
    assert [(one["pod"], one["reason"]) for one in result["evictions"]] == [("default/ours", "Collision")]


@pytest.mark.parametrize(("seconds", "reasons"), [(719, ["NodeRejectsPods"]), (720, [])])
def test_a_node_that_rejects_pods_is_explained_while_it_is_avoided(seconds, reasons):
    text = manifests_of(
        old={"runs": {"n": 3}, "started": 0, "status": {"phase": "Failed", "reason": "OutOfcpu"}}, new={}
    )

    (node,) = answer("explain", "pod", "new", "-f", "-", "--now", time_of(NOW + seconds), text=text)["nodes"]

    assert [one["reason"] for one in node["reasons"]] == reasons
