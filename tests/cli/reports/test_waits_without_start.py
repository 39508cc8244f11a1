"""What an administrator and a user of one namespace read about a job that has no expected start."""

import json
import re

import pytest

from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_builders.timed_worlds import HOUR, timed
from dra_cases.command import as_list, dra
from dra_cases.gpu_clusters import cluster_of
from dra_reports.explain.position_rows import position_row
from dra_reports.listings import queue_positions
from dra_reports.status.group_status import group_report, pod_group_status
from dra_reports.status.position_format import IN_LINE, position_condition
from dra_reports.status.queue_positions import find_positions
from dra_reports.status.queue_views import NamespaceLine, is_line_outdated, namespace_lines
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.conditions import condition_of
from dra_scheduling.model.crds.podgroups import PodGroupStatus, QueuePosition
from dra_scheduling.model.crds.queue_views import ViewedJob

FEW_STEPS = 3_000


def backlog(quota):
    return cluster_of(world_with_backlog(quota))


def world_with_backlog(quota):
    """The oldest job needs the whole node, and never reserves it while small ones follow each other."""
    pods = {
        "short": {"gpus": 1, "runs": "n", "hours": 0.5, "queue": "a"},
        "long": {"gpus": 1, "runs": "n", "hours": 1, "queue": "a"},
        "wide": {"gpus": 2, "waited": 9, "hours": 1, "queue": "a"},
        "small": {"gpus": 1, "count": 99, "waited": 1, "hours": 1, "queue": "a"},
    }
    return timed({"pools": {}, "nodes": {"n": {"gpus": 2}}, "pods": pods, "quotas": {"a": quota}})


def pod_named(cluster, name):
    return next(pod for pod in cluster.pending() if pod.key.name == name)


def test_a_job_that_the_forecast_passes_over_learns_how_long_it_waits_at_least():
    cluster = backlog(2)
    found = find_positions(cluster, NOW, -1, FEW_STEPS)
    wide, *small = namespace_lines(cluster, found)["default"].jobs

    last = max(one.expected_start for one in small)
    assert (wide.name, wide.expected_start, wide.not_before) == ("wide", "", last)
    assert (small[-1].is_beyond_forecast, [one for one in small if one.not_before]) == (True, [])
    row = position_row(cluster, pod_named(cluster, "wide"), time_of(NOW), found)
    assert row.start.startswith(f"not expected before {last} (in ")
    whole = find_positions(cluster, NOW, -1)
    assert seconds_of(whole.places[cluster.jobs.job_of(pod_named(cluster, "wide")).key].expected_start) > seconds_of(
        last
    )


def test_the_list_of_jobs_has_that_time(monkeypatch):
    monkeypatch.setattr(
        queue_positions, "positions_in", lambda cluster, *_: find_positions(cluster, NOW, -1, FEW_STEPS)
    )
    text = as_list([*gpu_classes(), *gpu_manifests(world_with_backlog(2))])

    table, records = (
        dra("jobs", "-f", "-", "--now", time_of(NOW), "-o", one, text=text).out for one in ("table", "json")
    )

    assert [one["name"] for one in json.loads(records) if one["notBefore"]] == ["wide"]
    assert [line.split()[1] for line in table.splitlines() if re.search(r" in over [0-9]+h ", line)] == ["pod/wide"]


@pytest.mark.parametrize(
    ("quota", "text"), [(1, "it needs {} gpu, and queue a already holds 2 with a quota of 1"), (2, "")]
)
def test_the_view_names_a_quota_that_other_jobs_hold_unless_it_is_the_whole_cluster(quota, text):
    cluster = backlog(quota)

    wide, small, *_ = namespace_lines(cluster, find_positions(cluster, NOW, -1, FEW_STEPS))["default"].jobs

    assert [one.above_quota.partition(", so ")[0] for one in (wide, small)] == [text.format(2), text.format(1)]


@pytest.mark.parametrize(
    ("shown", "found", "has_changed", "is_outdated"),
    [(5, 9, True, False), (5, 2, True, True), (-1, 9, True, True), (5, 2, False, False), (-0.01, 0, True, False)],
)
def test_the_end_of_the_forecast_is_written_again_only_when_it_has_become_untrue(
    shown, found, has_changed, is_outdated
):
    old, new = (
        NamespaceLine((ViewedJob(kind="Pod", name="p", position=1, not_before=time_of(NOW + hours * HOUR)),))
        for hours in (shown, found)
    )

    assert is_line_outdated(old, new, NOW, has_changed=has_changed) == is_outdated


@pytest.mark.parametrize(("quotas", "names"), [({"a": 1}, ["right"]), ({}, ["right", "typo"])])
def test_a_job_in_a_missing_queue_has_no_position(quotas, names):
    pods = {"right": {"gpus": 2, "queue": "a"}, "typo": {"gpus": 2, "queue": "b"}}
    cluster = cluster_of(timed({"nodes": {"n": {"gpus": 1}}, "pods": pods, "quotas": quotas}))

    found = find_positions(cluster, NOW, -1)

    assert sorted(one.name for one in namespace_lines(cluster, found)["default"].jobs) == names
    assert [name for name in pods if position_row(cluster, pod_named(cluster, name), time_of(NOW))] == names


@pytest.mark.parametrize("minimum", [1, 3])
@pytest.mark.parametrize(("queue", "has_position"), [("a", True), ("deleted", False)])
def test_a_group_loses_its_position_with_its_queue(queue, has_position, minimum):
    groups, pods = {"g": {"min": minimum, "queue": queue}}, {"p": {"gpus": 2, "group": "g"}}
    cluster = cluster_of(timed({"nodes": {"n": {"gpus": 1}}, "quotas": {"a": 1}, "groups": groups, "pods": pods}))
    report = group_report(cluster, cluster.jobs.get(JobKey("default", "g")), {})
    before = PodGroupStatus((position_condition(QueuePosition(3)),), line=QueuePosition(3))

    after = pod_group_status(report, before, time_of(NOW))

    assert (bool(after.line), bool(condition_of(after.conditions, IN_LINE))) == (has_position, has_position)
