"""`dra` reads the holds of a dump."""

import json

import pytest

from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra
from dra_cases.gpu_clusters import cluster_of
from dra_cli.reports.explain.explain_pod import explain_with_supply
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import read_as

DEVICE = {"request": "r", "driver": "a", "pool": "n", "device": "g0"}
HOLD = {
    "kind": "cooldown",
    "id": "old",
    "node": "n",
    "reason": "because pod default/old was deleted while its containers were running",
    "until": NOW + 20,
    "formerPod": ["default", "old"],
    "allocations": {"default/old-gpu": {"devices": {"results": [DEVICE]}}},
}
WORLD = {"nodes": {"n": {"gpus": 1}}, "pods": {"next": {"gpus": 1}}}


def run(*words, at=0, hold=HOLD):
    stored = {
        "apiVersion": "dra-scheduler.dev/v1alpha1",
        "kind": "HoldSet",
        "metadata": {"name": "n"},
        "spec": {"holds": [hold]},
    }
    return dra(
        "simulate",
        "-",
        "--now",
        time_of(NOW + at),
        *words,
        text=as_list([stored, *gpu_classes(), *gpu_manifests(WORLD)]),
    )


@pytest.mark.parametrize(("at", "pending"), [(0, 1), (21, 0)])
def test_a_stored_hold_keeps_its_device_until_its_end(at, pending):
    assert len(json.loads(run(at=at).out)["pending"]) == pending


def test_an_explanation_has_a_row_for_the_hold():
    assert f"n g0 {HOLD['reason']} {time_of(NOW + 20)}" in " ".join(run("--explain", "next", "-o", "table").out.split())


def test_a_faulty_hold_is_named_by_its_path():
    ended = run(hold={**HOLD, "until": "soon"})
    assert ended.code
    assert "HoldSet n" in ended.err
    assert "spec.holds[0].until" in ended.err


@pytest.mark.parametrize(("group", "is_kept_out"), [({}, True), ({"group": "g"}, False)], ids=["new", "replacement"])
def test_a_reservation_is_not_blamed_for_a_pod_that_completes_a_running_gang(group, is_kept_out):
    room = {"terms": {}, "pools": ["a/n"]}
    hold = {"kind": "reservation", "id": "n", "node": "n", "reason": "for Pod default/big", "reservation": room}
    pods = {"runs": {"gpus": 1, "group": "g", "runs": "n"}, "big": {"gpus": 2}, "next": {"gpus": 1, **group}}
    world = {"nodes": {"n": {"gpus": 2}}, "groups": {"g": {"min": 2}}, "pods": pods}

    cluster = cluster_of(world)
    cluster.holds.put(read_as(Hold, {**hold, "beneficiary": ["default", "big", "Pod"]}))

    explanation = explain_with_supply(cluster, cluster.pod(ObjectKey("default", "next")), time_of(NOW))

    assert any(one.fits for one in explanation.nodes) is not is_kept_out


def test_an_explanation_names_the_job_that_has_reserved_the_queues_limit():
    quota = {"terms": {"queue": "q"}, "ceilings": [{"queue": "q", "resource": "gpu", "amount": 2 * 10**9}]}
    hold = {"kind": "quota", "id": "big", "node": "n", "reason": "for Pod default/big", "quota": quota}
    pods = {"big": {"gpus": 2, "queue": "q"}, "next": {"gpus": 1, "queue": "q"}}
    cluster = cluster_of({"nodes": {"n": {"gpus": 4}}, "quotas": {"q": {"quota": 2, "limit": 2}}, "pods": pods})
    cluster.holds.put(read_as(Hold, {**hold, "beneficiary": ["default", "big", "Pod"]}))

    found = explain_with_supply(cluster, cluster.pod(ObjectKey("default", "next")), time_of(NOW))

    assert "room in the gpu limit of queue q is reserved for Pod default/big" in repr(found.reasons)
