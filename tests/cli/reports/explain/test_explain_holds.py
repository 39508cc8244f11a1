"""`dra` reads the holds of a dump."""

import json

import pytest

from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra
from dra_cases.gpu_clusters import cluster_of
from dra_reports.explain.explain_pod import explain_with_supply
from dra_reports.explain.job_trial import COMMAND_EFFORT
from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.explain.summary.by_trials import wait_summary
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


def summary(pods, seconds, gpus=3, effort=COMMAND_EFFORT, **world):
    """Return why `next` waits where each of the first devices is in a cool-down of so many seconds."""
    cluster = cluster_of({"nodes": {"n": {"gpus": gpus}}, "pods": pods, **world})
    for number, left in enumerate(seconds):
        held = {f"default/old-{number}": {"devices": {"results": [{**DEVICE, "device": f"g{number}"}]}}}
        cluster.holds.put(read_as(Hold, {**HOLD, "id": str(number), "until": NOW + left, "allocations": held}))
    found = explain_with_supply(cluster, cluster.pod(ObjectKey("default", "next")), time_of(NOW))
    rows = [dict(wait_summary(ExplainCache(cluster), found, time_of(NOW), effort=effort).rows) for _ in range(2)]
    assert rows[0] == rows[1], "the trials have left a trace"
    return rows[0]


@pytest.mark.parametrize(("gpus", "left"), [(1, 10), (2, 20), (3, 30)])
def test_a_job_that_only_cooldowns_keep_out_starts_when_enough_of_them_have_ended(gpus, left):
    assert summary({"next": {"gpus": gpus}}, (30, 10, 20)) == {
        "Why": f"devices on node n are blocked after a forced deletion, {HOLD['reason']}",
        "Start": f"when those devices are released, at {time_of(NOW + left)}",
    }


def test_the_end_of_a_cooldown_is_not_promised_to_a_job_behind_another():
    start = summary({"ahead": {"gpus": 1, "priority": 9}, "next": {"gpus": 1}}, (10,), gpus=1)["Start"]

    assert start.endswith(f"{time_of(NOW + 10)}, but other waiting jobs may come first")


def test_no_cooldown_is_named_if_the_effort_ends_before_the_one_that_is_enough_is_found():
    assert summary({"next": {"gpus": 1}}, (30, 10, 20), effort=2) == {
        "Why": "devices are blocked after a forced deletion",
        "Start": f"there is room when those devices are released, at {time_of(NOW + 30)}, or sooner",
    }


@pytest.mark.parametrize(
    ("is_repair", "priority", "start"),
    [(True, 9, "after the eviction of"), (False, 9, "when those devices"), (True, 0, "when those devices")],
)
def test_only_a_repair_with_victims_does_not_wait_for_a_cooldown(is_repair, priority, start):
    member = {"gpus": 1, "group": "gang", "priority": priority}
    pods = {"low": {"gpus": 1, "runs": "n", "holds": ["g1"]}, "next": member}
    if is_repair:
        pods["first"] = {**member, "runs": "n", "holds": ["g2"]}

    found = summary(pods, (10,), gpus=2 + is_repair, groups={"gang": {"min": 1 + is_repair}})

    assert found["Start"].startswith(start)


def test_a_member_that_asks_for_more_than_the_others_is_no_repair_and_waits_for_a_cooldown():
    member = {"group": "gang", "priority": 9, "queue": "team"}
    pods = {
        "low": {"gpus": 2, "runs": "n", "holds": ["g2", "g3"], "queue": "team"},
        "first": {**member, "gpus": 1, "runs": "n", "holds": ["g4"]},
        "next": {**member, "gpus": 2},
    }

    found = summary(pods, (10, 10), gpus=5, groups={"gang": {"min": 2, "queue": "team"}}, quotas={"team": 5})

    assert found["Start"].startswith("when those devices")


def test_a_cooldown_whose_end_would_not_be_enough_is_not_blamed():
    assert "forced deletion" not in str(summary({"next": {"gpus": 4}}, (10,)))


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
