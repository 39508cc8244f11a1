"""Commands and pages name the same cause for a job that waits within quota."""

import json
import re

import pytest

from dra_builders.gpu_worlds import GPU_NAME, NOW, gpu_manifests
from dra_builders.shorthand import merged
from dra_builders.timed_worlds import HOUR, maintenance, timed
from dra_cases.command import as_list, dra
from dra_cases.published import settings_record
from dra_cases.web_sites import site_of_objects
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.job_checks import quota_findings
from dra_reports.explain import quota_waits
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.crds.device_usage import LAST_RESORT_SINCE
from dra_scheduling.wire import read

RESPECT = "--budgets=respect"
WORLD = {
    "pools": {},
    "types": {},
    "nodes": {"n": {"has": {GPU_NAME: 8}}},
    "quotas": {"a": 4, "b": 4},
    "budgets": {"all": 0},
    "pods": {
        "x": {"gpus": 8, "by": "plugin", "queue": "a", "runs": "n", "budget": "all"},
        "job": {"gpus": 4, "by": "plugin", "queue": "b"},
    },
}
JOB = {"job": "Pod default/job", "case": None, "pods": [], "protectedUntil": ""}
BUDGET = JOB | {
    "pods": ["default/x"],
    "cause": "DisruptionBudget",
    "detail": "pod default/x is protected by PodDisruptionBudget default/all",
}
OFF = JOB | {"cause": "EvictionOff", "detail": "it needs an eviction, and DRA_EVICTION is off"}
EXCESS = OFF | {"cause": "QuotasExceedCluster", "detail": "the gpu quotas add up to 16, but the cluster has 8"}
REFUSED = BUDGET | {"cause": "EvictionRefused", "detail": "the eviction of pod default/x was refused: denied"}


def of_gone_pod(wait):
    return wait | {"detail": wait["detail"].replace("default/x", "default/gone"), "pods": ["default/gone"]}


def manifests(change=None, stored=None, *, has_fields=True):
    found = list(gpu_manifests(merged(WORLD, change or {})))
    for one in found if stored else ():
        if (one["kind"], one["metadata"]["name"]) == ("Queue", "b"):
            message = f"{stored['job']} waits within quota: {stored['detail']}"
            condition = {"type": "WaitingWithinQuota", "status": "True", "reason": stored["cause"], "message": message}
            fields = {key: value for key, value in stored.items() if value and key != "cause"}
            one["status"] = {"conditions": [condition]} | ({"withinQuota": fields} if has_fields else {})
    return found


def output(found, *words):
    ended = dra(*words, "-f", "-", text=as_list([*found, settings_record(DRA_BUDGETS="respect")]))
    assert ended.code == 0, ended.err
    return ended.out


@pytest.mark.parametrize(
    ("change", "stored", "wait"),
    [
        ({}, None, BUDGET),
        ({"budgets": {"all": 1}}, None, None),
        ({"budgets": {"all": 1}}, OFF, OFF),
        ({}, OFF | {"job": "Pod default/started"}, BUDGET),
        ({"quotas": {"b": 3}}, OFF, None),
        ({}, EXCESS, BUDGET),
        ({"budgets": {"all": 1}}, EXCESS, None),
        ({}, of_gone_pod(BUDGET), BUDGET),
        ({"budgets": {"all": 1}}, REFUSED, REFUSED),
        ({"budgets": {"all": 1}}, of_gone_pod(REFUSED), None),
        ({"budgets": {"all": 1}}, BUDGET | {"cause": "Fragmentation"}, None),
    ],
    ids=[
        *("found", "about to evict", "a setting", "stored for another job", "above quota by now", "other quotas"),
        *("mended", "another pod", "refused", "refused and gone", "no longer in the way"),
    ],
)
def test_queues_and_explain_agree_on_what_holds_now_unless_only_the_scheduler_can_know(change, stored, wait):
    found = manifests(change, stored)

    queues = json.loads(output(found, "queues", "-o", "json"))
    explained = json.loads(output(found, "explain", "pod", "job", "-o", "json"))

    assert [one.get("withinQuota") for one in queues] == [None, wait]
    assert explained["wait"]["withinQuota"] == wait


def test_what_only_the_scheduler_can_know_is_shown_as_it_is_where_only_the_condition_is_stored():
    found = manifests({"budgets": {"all": 1}}, OFF, has_fields=False)

    queues = json.loads(output(found, "queues", "-o", "json"))

    assert queues[1]["withinQuota"] == OFF | {"job": "", "detail": f"{OFF['job']} waits within quota: {OFF['detail']}"}


def test_the_tables_have_the_cause_and_its_remedy():
    queues, explained = (
        " ".join(output(manifests(), *words, "-o", "wide").split()) for words in (["queues"], ["explain", "pod", "job"])
    )

    assert f"b Pod default/job DisruptionBudget {BUDGET['detail']}; let the budget allow a disruption" in queues
    assert f"Quota: within it; {BUDGET['detail']} (DisruptionBudget: let the budget allow" in explained


@pytest.mark.parametrize(
    ("change", "is_advised"),
    [
        ({}, True),
        ({"quotas": {"a": 0, "b": {"weight": 3}}, "pods": {"job": {"gpus": 6}}}, True),
        ({"pods": {"x": {"priority": 0}, "job": {"queue": "a", "priority": 9}}}, True),
        ({"quotas": {"a": 8, "b": 0}}, False),
    ],
    ids=["quota", "fair share", "priority", "no right to evict"],
)
def test_explain_advises_to_loosen_just_the_budget_in_the_way(change, is_advised):
    found = manifests(merged(change, {"budgets": {"other": 0}}))

    remedies = json.loads(output(found, "explain", "pod", "job", "-o", "json"))["wait"]["remedies"]

    advice = "let PodDisruptionBudget default/all allow more disruptions; other jobs are then evicted for it"
    assert [one["text"] for one in remedies if one["kind"] == "AllowDisruption"] == [advice] * is_advised


def test_the_pages_of_the_queue_and_of_the_job_name_the_cause():
    site = site_of_objects(map(read, manifests()), RESPECT)
    paths = ("/", "/queues", "/queues/b", "/pods/default/job", "/queues/a")

    named = [re.search("disruption ?budget", site.get(one).html, re.IGNORECASE) is not None for one in paths]
    assert named == [*[True] * 4, False]


def test_the_page_of_a_large_cluster_shows_only_what_is_stored(monkeypatch):
    monkeypatch.setattr(quota_waits, "MOST_PAGE_OBJECTS", 2)

    silent, stored = (site_of_objects(map(read, manifests(stored=one))).get("/queues").html for one in (None, OFF))

    assert ("within-quota" in silent, OFF["detail"] in stored) == (False, True)


def test_the_page_of_a_large_cluster_names_no_pod_that_is_gone(monkeypatch):
    monkeypatch.setattr(quota_waits, "MOST_PAGE_OBJECTS", 2)

    assert "default/gone" not in site_of_objects(map(read, manifests(stored=of_gone_pod(BUDGET)))).get("/queues").html


def test_the_doctor_warns_of_what_is_stored_and_only_notes_a_pause():
    paused = OFF | {"cause": "QueuePaused"}

    silent, off, noted = (quota_findings(map(read, manifests(stored=one))) for one in (None, OFF, paused))

    message = f"queue b: Pod default/job waits within quota: {OFF['detail']} (EvictionOff)"
    assert (silent, off) == ([], [Diagnosis(Health.WARNING, message, "set DRA_EVICTION to on")])
    assert [one.status for one in noted] == [Health.NOTE]


def explanation(nodes, pods, a=None, job=None, **more):
    """Return what `explain` says about 4 GPUs for queue b, beside pods of queue a."""
    pods = {name: {"gpus": 1, "by": "plugin", "queue": "a"} | one for name, one in pods.items()}
    world = {
        "nodes": {name: {"has": {GPU_NAME: 4}} | one for name, one in nodes.items()},
        "quotas": {"a": {"quota": 4, "spec": a or {}}, "b": 4},
        "pods": pods | {"job": WORLD["pods"]["job"] | (job or {})},
    }
    found = list(gpu_manifests(timed(world | more)))
    return " ".join(output(found, "explain", "pod", "job", "-o", "table", "--now", time_of(NOW)).split())


OWNER = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "r", "uid": "r", "controller": True}
OWNED = {"is": "preemptible", "metadata": {"ownerReferences": [OWNER], "labels": {"dra-scheduler.dev/serves": "false"}}}
TWO_NODES = {"n": {}, "m": {}}


@pytest.mark.parametrize(
    ("pod", "job", "text"),
    [
        (OWNED, {}, "moving pod default/x would lose more work than it gains so far (Fragmentation: wait, since"),
        (OWNED, {"hours": 1}, "would lose more work than it gains (Fragmentation: wait for those pods to end"),
        ({}, {}, "and cannot be moved, such as pod default/"),
    ],
    ids=["not yet", "never for a short job", "without a controller"],
)
def test_a_move_that_is_not_worth_it_is_not_called_impossible(pod, job, text):
    pods = {"x": pod | {"runs": "n", "started": 20 * HOUR}, "y": pod | {"runs": "m", "started": 21 * HOUR}}

    assert text in explanation(TWO_NODES, pods, job=job)


@pytest.mark.parametrize(
    ("allowed", "text"),
    [
        (0, "of a drained queue is protected by PodDisruptionBudget default/chat (DisruptionBudget"),
        (2, "of a drained queue must terminate first (GracePeriod"),
    ],
)
def test_of_a_drained_queue_only_the_pods_stay_that_a_budget_keeps(allowed, text):
    pods = {"r": {"runs": "n"}, "chat": {"runs": {"n": 1, "m": 1}, "budget": "chat"}}

    found = explanation(TWO_NODES, pods, {"stopPolicy": "HoldAndDrain"}, budgets={"chat": allowed})

    assert text in found
    assert "cannot be moved" not in found


@pytest.mark.parametrize(("start", "remedy"), [(-1, "wait for its end)"), (1, "declare a run time")])
def test_a_run_time_is_advised_only_before_a_maintenance(start, remedy):
    assert f"(Maintenance: {remedy}" in explanation({"n": maintenance(start, 6)}, {})


@pytest.mark.parametrize(
    ("pod", "advice"),
    [({}, f"wait: from {time_of(NOW + 2 * HOUR)} on"), ({"hours": 9}, "wait: from"), ({"hours": 4}, "wait for the")],
)
def test_the_advice_is_to_wait_for_a_minimum_runtime_unless_the_pod_ends_first(pod, advice):
    pods = {"x": pod | {"gpus": 4, "runs": {"n": 1, "m": 1}, "started": 3 * HOUR}}

    found = explanation(TWO_NODES, pods, {"reclaimMinRuntime": "5h"})

    assert f"Would help: {advice}" in found
    assert found.count("wait for the end of") == (advice == "wait for the")


def table(found, *words):
    return " ".join(output(found, "explain", *words, "-o", "table").split())


@pytest.mark.parametrize(
    ("is_cordoned", "cause", "step"),
    [(True, "NodesUnavailable", "have an administrator uncordon"), (False, "Fragmentation", "let the job use other")],
)
def test_no_quota_is_blamed_for_a_job_that_names_a_full_node(is_cordoned, cause, step):
    small = {"has": {GPU_NAME: 2}}
    host = {"kubernetes.io/hostname": "n"}
    nodes = {"n": {"labels": host, "spec": {"unschedulable": is_cordoned}}, "m": small, "o": small}
    pods = {"x": {"budget": "none"}, "job": {"gpus": 4, "selector": host}}

    found = table(manifests({"nodes": nodes, "quotas": {"a": 8}, "pods": pods}), "pod", "job")

    assert f"({cause}: " in found
    assert f"First step: {step}" in found


def test_quotas_that_count_on_unusable_devices_are_blamed_with_a_remedy():
    nodes = {"m": {"has": {"nvidia.com/mig-7g.80gb": 2}}}
    x = {"gpus": 2, "runs": {"n": 4}, "budget": "none"}

    found = table(manifests({"nodes": nodes, "quotas": {"a": 6}, "pods": {"x": x}}), "pod", "job")

    assert "within it; the gpu quotas add up to 10, but the job can use only 8 of the cluster's 10 (QuotasEx" in found
    assert "First step: lower the quotas to what it can use" in found


@pytest.mark.parametrize(
    ("quotas", "text"),
    [
        ({}, "it needs 6 gpu, and queue b has a quota of 4, so it must borrow, and reclaims nothing beyond"),
        ({"a": 0}, "so it must borrow, and reclaims only from queues above their fair share"),
        ({"a": 8}, "it needs 6 gpu, and queue b has a quota of 4"),
        ({"a": 2, "b": 6}, ""),
    ],
    ids=["above its share", "within its share", "nobody borrows", "within quota"],
)
def test_a_job_is_told_that_it_is_above_its_quota(quotas, text):
    found = table(manifests({"quotas": quotas, "pods": {"job": {"gpus": 6}}}), "pod", "job")

    assert ("Quota: above it;" in found, text in found) == (bool(text), True)


def test_a_placeholder_of_its_own_queue_does_not_put_a_job_above_its_quota():
    pods = {"x": {"gpus": 6}, "spare": {"gpus": 2, "by": "plugin", "queue": "b", "runs": "n", "priority": -10}}

    found = table(manifests({"pods": pods}), "pod", "job")

    assert "Quota: within it; pod default/x is protected by PodDisruptionBudget" in found


def test_a_queue_whose_quota_is_full_of_placeholders_has_its_waiting_job_named():
    spare = {"gpus": 4, "by": "plugin", "queue": "b", "runs": "n", "priority": -10}
    pods = {"x": {"gpus": 6}, "spare": spare | {"budget": "all"}}

    found = output(manifests({"nodes": {"n": {"has": {GPU_NAME: 10}}}, "pods": pods}), "queues", "-o", "table")

    assert "DisruptionBudget" in found


def test_a_budget_whose_status_is_behind_is_among_the_remedies():
    found = manifests()
    budget = next(one for one in found if one["kind"] == "PodDisruptionBudget")
    budget["metadata"]["generation"], budget["status"]["observedGeneration"] = 2, 1

    # Not as files, whose budgets get a new status.
    page = site_of_objects(map(read, found), RESPECT).get("/pods/default/job").html

    assert "let PodDisruptionBudget default/all allow more disruptions" in page


def test_several_pods_behind_a_budget_are_offered_more_than_to_wait():
    found = manifests({"pods": {"job": {"gpus": 2, "count": 2, "labels": {"app": "job"}}}})

    assert "First step: let the budget allow a disruption" in table(found, "pods", "-l", "app=job")


def test_explain_points_to_the_command_for_queues():
    ended = dra("explain", "queue", "b", "-f", "-", text=as_list(manifests()))

    assert (ended.code, "see `dra queues b`" in ended.err) == (2, True)


def test_by_default_only_the_budget_is_blamed_that_keeps_no_borrowed_gpus():
    spare = {"gpus": 2, "by": "plugin", "queue": "b", "runs": "n", "priority": -10, "budget": "own"}
    found = manifests(
        {
            "budgets": {"own": 0},
            "quotas": {"a": 0, "b": 8},
            "pods": {"x": {"gpus": 6}, "spare": spare, "job": {"gpus": 8}},
        }
    )

    said = " ".join(dra("explain", "pod", "job", "-o", "table", "-f", "-", text=as_list(found)).out.split())

    assert "pod default/spare is protected by PodDisruptionBudget default/own (DisruptionBudget" in said
    assert "let PodDisruptionBudget default/own allow more disruptions" in said


@pytest.mark.parametrize(
    ("policy", "quota", "text"),
    [
        ("within-quota", 4, ", unless a job within its quota has no other victims."),
        ("within-quota", 8, "."),
        ("respect", 4, "."),
        ("best-effort", 8, ", unless a job has no other victims."),
    ],
)
def test_a_running_pod_is_told_how_far_its_budget_protects_it(policy, quota, text):
    found = as_list(manifests({"quotas": {"a": quota}}))

    said = dra("explain", "pod", "x", f"--budgets={policy}", "-o", "table", "-f", "-", text=found).out

    assert f"a PodDisruptionBudget limits that{text}" in " ".join(said.split())


@pytest.mark.parametrize("is_stored", [True, False], ids=["waiting since before", "not yet submitted"])
def test_a_job_older_than_the_last_resort_is_told_to_be_submitted_again(is_stored):
    upgrade = merged(settings_record(), {"metadata": {"annotations": {LAST_RESORT_SINCE: time_of(NOW - 5)}}})
    found = manifests()
    if not is_stored:
        del next(one for one in found if one["metadata"]["name"] == "job")["metadata"]["creationTimestamp"]

    said = " ".join(dra("explain", "pod", "job", "-o", "table", "-f", "-", text=as_list([*found, upgrade])).out.split())

    assert (f"{BUDGET['detail']}; submit the job again" in said, "(DisruptionBudget" in said) == (is_stored,) * 2, said
