"""How `dra jobs`, `dra explain` and the map of devices show a job with idle GPUs."""

import json

import pytest

from dra_builders.gpu_worlds import NOW
from dra_cases.command import as_list, dra
from dra_cases.gpu_clusters import objects_of
from dra_cases.web_sites import site_of_objects
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.metadata.gpu_idle import IdleSpell, with_idle_spell
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import write

SINCE = NOW - 3 * 3600


def dump(limit="", age=0):
    runs = {"gpus": 1, "queue": "a", "runs": "n", "started": 9 * 3600}
    pods = {"old": runs, "busy": runs, "new": {"gpus": 1, "queue": "a"}}
    quotas = {"a": {"quota": 2, "spec": {"maxIdleTime": limit} if limit else {}}}
    return [
        with_idle_spell(one, IdleSpell(SINCE, NOW - age)) if isinstance(one, Pod) and one.key.name == "old" else one
        for one in objects_of({"nodes": {"n": {"gpus": 2}}, "pods": pods, "quotas": quotas})
    ]


def told(objects, *words):
    text = as_list([write(one) for one in objects])
    return " ".join(dra(*words, "-f", "-", "--now", time_of(NOW), text=text).out.split())


@pytest.mark.parametrize("age", [0, 900])
def test_the_list_of_jobs_and_the_map_mark_it_while_its_proof_holds(age):
    listed = {one["name"]: one["idleSince"] for one in json.loads(told(dump(age=age), "jobs", "-o", "json"))}
    page = site_of_objects(dump(age=age), "--now", time_of(NOW)).get("/devices").html

    assert listed == {"old": None if age else time_of(SINCE), "busy": None, "new": None}
    assert told(dump(age=age), "jobs", "-o", "table").count("Idle GPUs") == (not age)
    assert page.count(f", idle since {time_of(SINCE)}") == (not age)


@pytest.mark.parametrize(
    ("limit", "said"),
    [("", "first victim among jobs of its priority"), ("4h", f"from {time_of(NOW + 3600)} on"), ("2h", "evicted once")],
)
def test_explain_says_what_follows_from_it(limit, said):
    assert said in told(dump(limit), "explain", "pod", "old", "-o", "table")


def test_a_dump_is_enough_to_find_it_as_a_victim():
    said = [told(dump(limit), "explain", "pod", "new", "-o", "table") for limit in ("2h", "4h")]
    assert ["after the eviction of default/old" in one for one in said] == [True, False]


@pytest.mark.parametrize(("limit", "age", "is_said"), [("3h30m", 0, True), ("3h30m", 900, False), ("", 0, False)])
def test_the_advice_to_wait_says_when_an_idle_notebook_gives_way(limit, age, is_said):
    objects = [write(one) for one in dump(limit, age)]
    for meta in (one["metadata"] for one in objects if one["metadata"]["name"] in {"old", "busy"}):
        meta["labels"] |= {"notebook-name": meta["name"]}
        owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": meta["name"], "uid": f"set-{meta['name']}"}
        meta["ownerReferences"] = [owner | {"controller": True}]

    ended = dra("explain", "pod", "new", "-o", "table", "-f", "-", "--now", time_of(NOW), text=as_list(objects))
    said = " ".join(ended.out.split())

    assert ("may be evicted in 30m" in said, "a notebook ends only if it is stopped" in said) == (
        is_said,
        not is_said,
    ), said


@pytest.mark.parametrize("limit", ["2h", ""])
def test_the_advice_to_wait_says_that_idleness_cannot_be_measured(limit):
    objects = [write(one) for one in dump(limit)]
    for one in (one for one in objects if one["metadata"]["name"] in {"old", "busy"}):
        one["metadata"]["labels"] |= {"component": "singleuser-server"}
        for condition in one["status"].get("conditions", ()):
            condition |= {"status": "Unknown", "message": "Prometheus could not be read"}

    ended = dra("explain", "pod", "new", "-o", "table", "-f", "-", "--now", time_of(NOW), text=as_list(objects))
    said = " ".join(ended.out.split())

    assert ("old cannot be measured (Prometheus could not be read)" in said) == bool(limit), said
    assert "scaled down" not in said


@pytest.mark.parametrize("age", [0, 900])
def test_the_overview_counts_idle_gpus(age):
    page = site_of_objects(dump(age=age), "--now", time_of(NOW)).get("/").html

    assert ('>Idle</a></dt><dd class="figure">1</dd>' in page) == (not age)
