"""A user of one namespace may not read BindRequests, and learns from the pod's Events what a bind waits for."""

import pytest

from dra_apiserver.http_front import HttpFront
from dra_cases.command import dra
from dra_cases.waiting_pods import waiting_pod

WAIT = "Binding to n1: waiting for a volume"


def event(pod: dict, reason: str, message: str, second: int) -> dict:
    about = {"kind": "Pod", **{key: pod["metadata"][key] for key in ("name", "namespace", "uid")}}
    return {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": reason.lower(), "namespace": about["namespace"]},
        "involvedObject": about,
        "source": {"component": "dra-scheduler"},
        "reason": reason,
        "message": message,
        "lastTimestamp": f"2026-05-04T12:00:0{second}Z",
    }


@pytest.mark.parametrize(("failed_at", "waits"), [(1, True), (2, False), (3, False)])
def test_the_wait_of_a_bind_is_shown_until_it_has_failed(tmp_path, failed_at, waits):
    with HttpFront(refusals={"bindrequests": 403}) as server:
        pod = server.put(waiting_pod("train"))
        server.put(event(pod, "VolumeBindingPending", WAIT, 2))
        server.put(event(pod, "BindFailed", "Could not bind to n1: no volume", failed_at))
        server.only = pod["metadata"]["namespace"]
        login = ("-o", "wide", "--kubeconfig", str(server.kubeconfig(tmp_path, namespace=server.only)))

        answers = dra("explain", "pod", "train", *login).out, dra("jobs", *login).out

    assert [WAIT in " ".join(one.split()) for one in answers] == [waits, waits]
