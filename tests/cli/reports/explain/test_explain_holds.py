"""`dra` reads the holds of a dump."""

import json

import pytest

from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra
from dra_scheduling.basics.times import time_of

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
