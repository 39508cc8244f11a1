"""What `dra maintenance`, `explain`, `simulate` and `check` say about a planned maintenance."""

import json
from types import SimpleNamespace

import pytest

from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_builders.timed_worlds import HOUR, maintenance, timed
from dra_cases.command import as_list, dra, findings
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.stuck_jobs import sound_job
from dra_cases.web_sites import site_of_objects
from dra_cli.commands.doctor.run import CHECKS
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_reports.listings.device_report import device_report
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.metadata.run_limit import RUN_LIMIT
from dra_scheduling.state.maintenance_window import MAINTENANCE_AT, MAINTENANCE_UNTIL

PODS = {
    "short": {"runs": "n", "hours": 1},
    "long": {"runs": "n", "hours": 5},
    "overdue": {"runs": "n", "hours": 1, "started": 2 * HOUR},
    "theirs": {"runs": "n", "spec": {"schedulerName": "other"}},
    "agent": {"runs": "n", "daemon": "agent"},
    "done": {"runs": "n", "phase": "Succeeded"},
    "new": {},
}


def text_of(node) -> str:
    return as_list([*gpu_classes(), *gpu_manifests(timed({"nodes": {"n": node}, "pods": PODS}))])


def said(*words: str, hours: float = 0) -> str:
    return dra(*words, "-f", "-", "--now", time_of(NOW + hours * HOUR), text=text_of(maintenance(2, 3))).out


def test_the_jobs_that_will_still_run_are_listed():
    (window,) = json.loads(said("maintenance", "-o", "json"))

    ends = {one["pods"][0]: one["expectedEnd"] for one in window["jobs"]}
    assert ends == {"long": time_of(NOW + 5 * HOUR), "overdue": "", "theirs": ""}
    assert "default/long" in said("maintenance", "-o", "table")
    assert "default/long" not in said("maintenance", "-n", "other")
    assert "no maintenance is planned" in said("maintenance", "-l", "rack=none", "-o", "table")


@pytest.mark.parametrize(("hours", "state"), [(-23, "Planned"), (-22, "Closing"), (2, "InProgress"), (3, "Over")])
def test_a_window_has_a_state(hours, state):
    assert [one["state"] for one in json.loads(said("maintenance", "-o", "json", hours=hours))] == [state]


def test_a_job_goes_by_the_name_of_its_workload():
    world = sound_job(1, 2, 1, is_gang=True)
    world.nodes[0]["metadata"]["annotations"] = {MAINTENANCE_AT: time_of(NOW)}
    world.spec["nodeName"] = "n0"

    (window,) = json.loads(dra("maintenance", "-f", "-", text=as_list(world.objects)).out)

    assert [one["job"] for one in window["jobs"]] == ["Job default/job"]


async def test_the_doctor_names_a_bad_time_once_for_all_its_nodes():
    bad = {"count": 2, "metadata": {"annotations": {MAINTENANCE_AT: "Tuesday"}}}
    nodes = objects({"nodes": {"n": bad, "good": maintenance(1)}})

    (found,) = await CHECKS["maintenance"](ExaminedCluster(SimpleNamespace(objects=lambda _: nodes)), None)

    assert (found.status, found.details) == ("warning", ("n-00", "n-01"))


def test_a_waiting_pod_is_told_the_window_and_the_run_time_that_would_do():
    text = " ".join(said("explain", "pod", "new", "-o", "table").split())

    assert f"not known to end before the maintenance from {time_of(NOW + 2 * HOUR)}" in text
    assert "declare its run time (now at most 119m)" in text
    assert "NodeInMaintenance" in said("explain", "pod", "new", "-o", "json", hours=2)
    assert "MaintenanceAhead" in said("simulate", "-o", "json")
    assert "MaintenanceAhead" not in said("simulate", "-o", "json", "--maintenance-lead-seconds", "1h")


@pytest.mark.parametrize(
    ("notes", "problem"),
    [
        ({MAINTENANCE_AT: "Tuesday"}, "found 'Tuesday'"),
        ({MAINTENANCE_AT: "2030-01-01T08:00:00"}, "expected a time with its zone"),
        ({MAINTENANCE_UNTIL: time_of(NOW)}, "found none"),
        ({MAINTENANCE_AT: time_of(NOW), MAINTENANCE_UNTIL: "4h"}, "found '4h'"),
        ({MAINTENANCE_AT: time_of(NOW), MAINTENANCE_UNTIL: time_of(NOW)}, "expected a time after"),
    ],
)
def test_a_bad_time_is_named_and_closes_nothing(notes, problem):
    text = text_of({"metadata": {"annotations": notes}})

    assert [problem in one for one in findings(text) if one.startswith("error Node n")] == [True]
    assert problem in " ".join(dra("maintenance", "-f", "-", "-o", "table", text=text).out.split())
    assert "Maintenance" not in dra("simulate", "-", "-o", "json", text=text).out


def beside_a_full_node(pods, hours=0, **more) -> str:
    nodes = {"idle": maintenance(2, 3) | {"gpus": 2}, "full": {"gpus": 2}}
    world = timed({"nodes": nodes, "pods": {"old": {"runs": "full", "gpus": 2}, "new": {"gpus": 2}} | pods} | more)
    words = ("explain", "pod", "new", "-f", "-", "-o", "table", "--now", time_of(NOW + hours * HOUR))
    return " ".join(dra(*words, text=as_list([*gpu_classes(), *gpu_manifests(world)])).out.split())


@pytest.mark.parametrize(
    ("pods", "groups"),
    [
        ({}, {}),
        ({"new": {"gpus": 2, "hours": 5}}, {}),
        ({"old": {"runs": "full", "gpus": 2, "hours": 9}}, {}),
        ({"old": {"runs": "full"}} | {one: {"group": "g", "gpus": 2} for one in ("new", "peer")}, {"g": {"min": 2}}),
    ],
)
def test_idle_room_before_a_maintenance_is_named_first(pods, groups):
    text = beside_a_full_node(pods, groups=groups)

    assert "Why: there is room on idle, but it is not known to end before the maintenance from" in text
    assert f"To start sooner: if it ends by {time_of(NOW + 2 * HOUR - 60)}, declare its run time" in text
    assert "wait for the end of" not in text


def test_a_maintenance_is_blamed_only_for_room_and_a_run_time_advised_only_before_it():
    during = beside_a_full_node({}, hours=2)

    assert "Why: there is room on idle, but that is closed for the maintenance" in during
    assert "declare" not in during
    assert "there is room" not in beside_a_full_node({"other": {"runs": "idle", "gpus": 1}})


def test_a_run_time_is_advised_if_the_queues_maximum_outlasts_the_start():
    world = sound_job(1, 1, 1, is_gang=False)
    world.nodes[0]["metadata"] |= maintenance(2)["metadata"]
    next(one for one in world.objects if one["kind"] == "Queue")["spec"]["maxRunTime"] = "3h"

    out = dra("explain", "job", "job", "-f", "-", "--now", time_of(NOW), text=as_list(world.objects)).out

    assert "declare its run time (now at most 119m)" in out


def told(world, *words: str) -> str:
    text = as_list([*gpu_classes(), *gpu_manifests(timed(world))])
    return " ".join(dra(*words, "-f", "-", "--now", time_of(NOW), text=text).out.split())


def test_a_service_is_listed_whatever_its_estimate_and_is_advised_none():
    service = {"labels": {"dra-scheduler.dev/serves": "true"}}
    estimate = service | {"annotations": {"dra-scheduler.dev/expected-run-time": "1h"}}
    pods = {"web": {"runs": "n", "metadata": estimate}, "new": {"metadata": service}}
    world = {"nodes": {"n": maintenance(2, 3)}, "pods": pods}

    (window,) = json.loads(told(world, "maintenance", "-o", "json"))
    text = told(world, "explain", "pod", "new", "-o", "table")

    assert [(one["pods"], one["expectedEnd"]) for one in window["jobs"]] == [(["web"], "")]
    assert "not known to end before the maintenance" in text
    assert "declare" not in text


def limited(ran: float, **waiting):
    old = {"runs": "n", "hours": 200, "started": ran * HOUR, "metadata": {"annotations": {RUN_LIMIT: "2h"}}}
    pods = {name: said | {"gpus": 1, "queue": "a"} for name, said in {"old": old | {"grace": 0}, **waiting}.items()}
    quotas = {"a": {"quota": 1, "spec": {"maxRunTime": "2h"}}}
    return {"nodes": {"n": {"gpus": 1, **maintenance(20)}}, "pods": pods, "quotas": quotas}


@pytest.mark.parametrize("ran", [1, 3])
def test_an_overrun_is_marked_and_no_longer_expected_to_end_in_time(ran):
    (job,) = json.loads(told(limited(ran), "jobs", "-o", "json"))
    (window,) = json.loads(told(limited(ran), "maintenance", "-o", "json"))

    marks = (
        "Over its maxRunTime" in told(limited(ran), "jobs", "-o", "table"),
        "has exceeded its queue's maxRunTime" in told(limited(ran), "explain", "pod", "old", "-o", "table"),
    )
    assert {job["overrun"], bool(window["jobs"]), *marks} == {ran > 2}


@pytest.mark.parametrize(("spec", "hours"), [({}, [1, 3]), ({"preemptionPolicy": "Never"}, [])])
def test_expected_starts_count_on_the_maximum_for_jobs_that_may_evict(spec, hours):
    jobs = json.loads(told(limited(1, p={"count": 2, "spec": spec}), "jobs", "-o", "json"))

    assert [one["expectedStart"] for one in jobs if one["expectedStart"]] == [time_of(NOW + n * HOUR) for n in hours]


@pytest.mark.parametrize(("minutes", "starts"), [(119, True), (120, False)])
def test_simulate_and_the_forecast_agree_on_the_longest_run_time(minutes, starts):
    minute = NOW // 60 * 60
    node = {"metadata": {"annotations": {MAINTENANCE_AT: time_of(minute + 2 * HOUR)}}}
    pod = {"metadata": {"annotations": {"dra-scheduler.dev/expected-run-time": f"{minutes}m"}}}
    text = as_list([*gpu_classes(), *gpu_manifests(timed({"nodes": {"n": node}, "pods": {"new": pod}}))])

    (job,) = json.loads(dra("jobs", "-f", "-", "-o", "json", "--now", time_of(minute), text=text).out)
    simulated = dra("simulate", "-", "--fail-on-pending", "--now", time_of(minute), text=text)

    assert (job["expectedStart"] == time_of(minute), simulated.code) == (starts, 0 if starts else 1)


def test_the_idle_gpus_of_a_node_are_not_free_during_its_maintenance():
    world = {"nodes": {"n": maintenance(2, 3) | {"gpus": 4}}}
    snapshot = site_of_objects(objects_of(world), "--now", time_of(NOW)).snapshot

    def counts_after(hours):
        snapshot.now = time_of(NOW + hours * HOUR)
        (counts,) = device_report(snapshot).models.values()
        return counts.free, counts.cordoned

    assert [counts_after(hours) for hours in (1, 2.5, 4)] == [(4, 0), (0, 4), (4, 0)]
