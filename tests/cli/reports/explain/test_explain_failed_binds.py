"""A pod that fits, and whose binds fail: the scheduler remembers those, and `dra explain` has to read them."""

import pytest

from dra_builders.worlds import manifests
from dra_cases.command import as_list, dra
from dra_cases.written_pods import wait_status
from dra_reports.waits.causes import plain_reason
from dra_scheduling.model.metadata.wait_reason import WaitReason

REFUSED = "could not create pods/binding default/p (403 Forbidden): not on this node"
CLOSED = "its binds keep failing (the Binding is refused), next try at 2030-01-01T00:05:00Z"
KEPT_OUT = wait_status(WaitReason(cause="BindsKeepFailing", detail=CLOSED, nodes=1, has_failing_binds=True))


def failed(text):
    return wait_status(plain_reason("BindFailed", f"Could not bind to n: {text}"), reason="BindFailed")


def explained(name, reasons, written=None, *, is_gang=False, uid=None):
    pod = {"cpu": 1} | ({"group": "g"} if is_gang else {})
    groups = {"groups": {"g": {"min": 2}}} if is_gang else {}
    items = list(manifests({"nodes": {"n": {}}, "pods": dict.fromkeys("pq" if is_gang else "p", pod)} | groups))
    for item in [item for item in items if item["kind"] == "Pod"]:
        metadata = item["metadata"]
        if written:
            item["status"] = item.get("status", {}) | written
        if reason := reasons.get(metadata["name"]):
            owner = {"apiVersion": "v1", "kind": "Pod", "name": metadata["name"], "uid": uid or metadata["uid"]}
            request = {
                "apiVersion": "scheduling.run.ai/v1alpha2",
                "kind": "BindRequest",
                "metadata": {
                    "name": owner["name"],
                    "namespace": "default",
                    "generation": 1,
                    "ownerReferences": [owner],
                },
                "spec": {"podName": owner["name"], "selectedNode": "n"},
                "status": {"phase": "Failed", "reason": reason, "failedAttempts": 1, "observedGeneration": 1},
            }
            items.append(request)
    ended = dra("explain", "pod", name, "-f", "-", "-o", "wide", text=as_list(items))
    assert not ended.err
    return " ".join(ended.out.split())


@pytest.mark.parametrize(
    ("reasons", "written", "said"),
    [
        ({"p": REFUSED}, None, f"but its last bind failed: {REFUSED}"),
        ({"p": REFUSED}, failed(REFUSED), f"but its last bind failed: {REFUSED}"),
        ({"p": REFUSED}, KEPT_OUT, f"but its binds keep failing, the last with: {REFUSED}"),
        ({}, failed("no"), "but its last bind failed: Could not bind to n: no"),
        ({}, KEPT_OUT, f"but the scheduler last wrote: on 1 node: {CLOSED}"),
    ],
)
def test_failed_binds_are_the_cause(reasons, written, said):
    answer = explained("p", reasons, written)

    assert f"it fits on n now, {said}" in answer
    assert "once a bind succeeds" in answer
    assert "next attempt" not in answer


def test_a_member_names_the_one_that_failed_its_gang():
    answer = explained("p", {"p": f"the gang failed: member q: {REFUSED}", "q": REFUSED}, is_gang=True)

    assert f"its last bind failed: the gang failed: member q: {REFUSED}" in answer


def test_the_failure_of_a_former_pod_of_that_name_is_no_cause():
    assert "next attempt" in explained("p", {"p": REFUSED}, uid="former")
