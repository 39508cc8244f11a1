"""Places in line and expected starts in `dra gangs`, `dra queues` and `dra explain`, and ignored run times."""

import json

import pytest

from dra_builders.gpu_worlds import NOW, gpu_classes, gpu_manifests
from dra_builders.shorthand import Json, merged
from dra_builders.timed_worlds import HOUR, timed
from dra_cases.command import as_list, dra
from dra_scheduling.basics.times import time_of
from dra_scheduling.jobs.run_time_annotations import CHECKPOINT_ANNOTATION, KAI_RUN_TIME_ANNOTATION, RUN_TIME_ANNOTATION

WORLD: Json = {
    "pools": {},
    "nodes": {"n": {"gpus": 2}},
    "quotas": {"q": 2},
    "groups": {"g": {"min": 2, "queue": "q"}},
    "pods": {
        "run": {"gpus": 2, "runs": "n", "hours": 2, "queue": "q"},
        "member": {"gpus": 1, "count": 2, "group": "g", "hours": 3, "waited": 3},
        "lone": {"gpus": 2, "waited": 2, "queue": "q"},
        "last": {"gpus": 1, "waited": 1, "queue": "q"},
    },
}


def run(*words: str, change: Json | None = None, output: str = "table") -> str:
    text = as_list([*gpu_classes(), *gpu_manifests(timed(merged(WORLD, change or {})))])
    return dra(*words, "-f", "-", "--now", time_of(NOW), "-o", output, text=text).out


def after(hours: int) -> str:
    return time_of(NOW + hours * HOUR)


def test_gangs_and_queues_list_groups_and_lone_pods_with_their_places() -> None:
    expected = [(1, after(2)), (2, after(5)), (3, None)]

    gangs, (queue,) = json.loads(run("gangs", output="json")), json.loads(run("queues", output="json"))

    assert [(one["kind"], one["name"]) for one in gangs] == [("PodGroup", "g")]
    named = [one for name in ("lone", "last") for one in json.loads(run("gangs", name, output="json"))]
    for records in (gangs + named, queue["line"]):
        assert [(one["position"], one["expectedStart"]) for one in records] == expected


@pytest.mark.parametrize("command", ["gangs", "queues"])
def test_the_tables_have_expected_starts_only_where_run_times_are_known(command: str) -> None:
    untimed = {"pods": {"run": {"hours": None}, "member": {"hours": None}}}

    assert f"{after(5)} (in 5h)" in run(command, output="wide")
    assert "in 5h" in run(command)
    assert "EXPECTED START" not in run(command, change=untimed)


@pytest.mark.parametrize(
    ("pod", "line"),
    [
        ("lone", f"expected to start by {after(5)} (in 5h); position 2 of 3 in queue q\n"),
        (
            "last",
            "no expected start: the pods with known run times would not free enough; position 3 of 3 in queue q",
        ),
    ],
)
def test_explain_has_the_place_or_says_why_there_is_no_time(pod: str, line: str) -> None:
    assert line in run("explain", "pod", pod)


def test_explain_has_the_start_of_each_pod_of_a_group_that_is_no_gang() -> None:
    change = {"groups": {"g": {"min": 1}}, "pods": {"member": {"gpus": 2}, "lone": None, "last": None}}

    found = [json.loads(run("explain", "pod", f"member-0{one}", change=change, output="json")) for one in (0, 1)]

    assert [(one["line"]["position"], one["line"]["expectedStart"]) for one in found] == [(1, after(2)), (1, after(5))]


def test_check_and_explain_name_the_annotations_that_are_ignored() -> None:
    group = {"metadata": {"annotations": {RUN_TIME_ANNOTATION: "2 hours"}}}
    pod = {"metadata": {"annotations": {CHECKPOINT_ANNOTATION: "noon"}}}
    change = {"groups": {"g": group}, "pods": {"member": pod}}
    text = as_list([*gpu_classes(), *gpu_manifests(merged(WORLD, change))])

    for out in (
        dra("explain", "pod", "member-00", "-f", "-", "-o", "table", text=text).out,
        dra("check", "-", text=text).out,
    ):
        assert '"2 hours" is ignored: expected a positive duration' in out.replace('\\"', '"')
        assert '"noon" is ignored: expected a time' in out.replace('\\"', '"')


def test_a_wrong_run_time_is_named_on_its_own_job_only() -> None:
    change = {"pods": {"run": {"hours": None, "metadata": {"annotations": {KAI_RUN_TIME_ANNOTATION: "4"}}}}}

    waits, runs = (json.loads(run("explain", "pod", one, change=change, output="json")) for one in ("member-00", "run"))

    assert (waits["line"]["expectedStart"], waits.get("ignored")) == (None, None)
    assert ['"4" is ignored' in one for one in runs["ignored"]] == [True]
