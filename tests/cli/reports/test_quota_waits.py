"""Commands and pages name the same cause for a job that waits within quota."""

import json

import pytest

from dra_builders.gpu_worlds import GPU_NAME, gpu_manifests
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.web_sites import site_of_objects
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.job_checks import quota_findings
from dra_cli.reports.explain import quota_waits
from dra_scheduling.wire import read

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
BUDGET = {
    "job": "Pod default/job",
    "cause": "DisruptionBudget",
    "detail": "pod default/x is protected by PodDisruptionBudget default/all",
}
OFF = {"job": "Pod default/job", "cause": "EvictionOff", "detail": "it needs an eviction, and DRA_EVICTION is off"}


def manifests(change=None, stored=None):
    found = list(gpu_manifests(merged(WORLD, change or {})))
    for one in found if stored else ():
        if (one["kind"], one["metadata"]["name"]) == ("Queue", "b"):
            message = f"{stored['job']} waits within quota: {stored['detail']}"
            condition = {"type": "WaitingWithinQuota", "status": "True", "reason": stored["cause"], "message": message}
            one["status"] = {"conditions": [condition]}
    return found


def output(found, *words):
    ended = dra(*words, "-f", "-", text=as_list(found))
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
    ],
    ids=["found", "about to evict", "stored", "stored for another job", "above quota by now"],
)
def test_queues_and_explain_agree_and_prefer_what_the_scheduler_wrote(change, stored, wait):
    found = manifests(change, stored)

    queues = json.loads(output(found, "queues", "-o", "json"))
    explained = json.loads(output(found, "explain", "pod", "job", "-o", "json"))

    assert [one.get("withinQuota") for one in queues] == [None, wait]
    assert explained["wait"]["withinQuota"] == wait


def test_the_tables_have_the_cause_and_its_remedy():
    queues, explained = (
        " ".join(output(manifests(), *words, "-o", "wide").split()) for words in (["queues"], ["explain", "pod", "job"])
    )

    assert f"b Pod default/job DisruptionBudget {BUDGET['detail']}; let the budget allow a disruption" in queues
    assert f"Quota: within it, but {BUDGET['detail']} (DisruptionBudget: let the budget allow" in explained


@pytest.mark.parametrize(
    ("change", "is_advised"),
    [
        ({}, True),
        ({"quotas": {"a": 0, "b": 0}}, True),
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
    site = site_of_objects(map(read, manifests()))
    paths = ("/", "/queues", "/queues/b", "/pods/default/job", "/queues/a")

    assert ["DisruptionBudget<" in (html := site.get(one).html) or "(DisruptionBudget" in html for one in paths] == [
        *[True] * 4,
        False,
    ]


def test_the_page_of_a_large_cluster_shows_only_what_is_stored(monkeypatch):
    monkeypatch.setattr(quota_waits, "MOST_PAGE_OBJECTS", 2)

    silent, stored = (site_of_objects(map(read, manifests(stored=one))).get("/queues").html for one in (None, OFF))

    assert ("within-quota" in silent, OFF["detail"] in stored) == (False, True)


def test_the_doctor_warns_of_what_is_stored_and_only_notes_a_pause():
    paused = OFF | {"cause": "QueuePaused"}

    silent, off, noted = (quota_findings(map(read, manifests(stored=one))) for one in (None, OFF, paused))

    message = f"queue b: Pod default/job waits within quota: {OFF['detail']} (EvictionOff)"
    assert (silent, off) == ([], [Diagnosis(Health.WARNING, message, "set DRA_EVICTION to on")])
    assert [one.status for one in noted] == [Health.NOTE]
