"""What an administrator and a user of one namespace read when the quota of a model is full, and `gpu` has room."""

import html
import re

import pytest

from dra_builders.gpu_worlds import GPU_NAME, NOW, gpu_manifests
from dra_builders.timed_worlds import timed
from dra_cases.command import as_list, dra
from dra_cases.refused_sites import both_sites, with_waits
from dra_cases.web_sites import site_of_objects
from dra_reports.listings.queue_states import viewed_queues
from dra_reports.listings.queue_tables import viewed_table
from dra_reports.status.borrowed_gpus import GpusInUse
from dra_scheduling.basics.times import time_of
from dra_scheduling.wire import read

BINDS = "above it; it needs 2 h100, and queue a already holds 4 with a quota of 4, so it must borrow"


def manifests(hours=None, **resources):
    """Each of two queues has its four H100s. The L4s of `a` are idle, and its next job wants H100s."""
    pod = {"gpus": 4, "by": "plugin", "runs": "big"} | ({"hours": hours} if hours else {})
    pods = {"x": pod | {"queue": "a"}, "y": pod | {"queue": "b"}, "job": {"gpus": 2, "by": "plugin", "queue": "a"}}
    nodes = {"big": {"has": {GPU_NAME: 8}}, "small": {"has": {GPU_NAME: 4}}}
    found = list(gpu_manifests(timed({"pools": {}, "types": {}, "nodes": nodes, "pods": pods})))
    for one in found:
        if one["kind"] == "Node":
            one["metadata"]["labels"]["model"] = one["metadata"]["name"]
        elif one["kind"] == "Pod":
            one["spec"]["nodeSelector"] = {"model": "big"}
            one["spec"]["containers"][0]["resources"]["requests"] = {"cpu": "1m", "memory": "1Mi"}
    h100, l4 = (
        {"name": name, "nodeSelector": {"model": on}, "quota": 4} for name, on in (("h100", "big"), ("l4", "small"))
    )
    specs = {"a": {"deviceResources": [h100, l4], "resources": resources}, "b": {"deviceResources": [h100]}}
    kind = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue"}
    return [*found, *(kind | {"metadata": {"name": name}, "spec": spec} for name, spec in specs.items())]


def sites(found):
    words = "--now", time_of(NOW)
    return both_sites(with_waits([read(one) for one in found], *words), *words)


def text_of(site, path):
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", site.get(path).html)).split())


@pytest.mark.parametrize("hours", [3, None], ids=["with an expected start", "without one"])
def test_both_are_told_in_the_same_words_which_quota_binds(hours):
    assert [BINDS in text_of(site, "/jobs/default/job/Pod") for site in sites(manifests(hours))] == [True, True]


def test_the_user_has_a_row_for_each_model():
    _, own = sites(manifests())

    rows = viewed_table([viewed_queues(own.snapshot)["a"]]).rows

    assert [(row[0], row[1], row[2], row[5]) for row in rows] == [
        ("a", "gpu", "8", "4"),
        ("", "h100", "4", "4"),
        ("", "l4", "4", "0"),
    ]
    assert "a h100 4 4 4 unlimited a l4 0 4 0 unlimited" in text_of(own, "/queues/a")


@pytest.mark.parametrize(
    ("resources", "form", "shown"),
    [
        ({}, "table", []),
        ({"cpu": {"quota": -1}, "memory": {"limit": 1000}}, "table", ["memory"]),
        ({"cpu": {"quota": 1000}}, "table", ["cpu"]),
        ({}, "wide", ["cpu", "memory"]),
    ],
)
def test_cpu_and_memory_have_a_row_where_they_are_bounded(resources, form, shown):
    table = dra("queues", "a", "-f", "-", "-o", form, text=as_list(manifests(**resources))).out

    assert re.findall(r"(?m)^ +(cpu|memory) ", table) == shown


@pytest.mark.parametrize(
    ("quotas", "parts"),
    [
        ({"h100": 4, "l4": 4}, {}),
        ({"h100": 1, "l4": 40}, {"h100": 0.75}),
        ({"h100": 4, "l4": 1}, {"l4": 0.5}),
        ({"h100": 4, "gpu": 5}, {"l4": 0.5}),
        ({"h100": 1, "gpu": 1}, {"h100": 0.75, "l4": 1}),
    ],
)
def test_the_bill_takes_for_borrowed_what_is_above_the_quota_of_its_model_or_else_of_gpu(quotas, parts):
    found = manifests(gpu={"quota": quotas.get("gpu", 0)})
    by_name = {one["metadata"]["name"]: one for one in found}
    by_name["job"]["spec"]["nodeName"] = "small"
    models = by_name["a"]["spec"]["deviceResources"]
    models[:] = [one | {"quota": quotas.get(one["name"], 0)} for one in models]

    sample = GpusInUse(site_of_objects([read(one) for one in found]).snapshot.cluster).sample(0.0)

    assert sample.borrowed_parts == {("a", model): part for model, part in parts.items()}
