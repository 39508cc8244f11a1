"""The overview sums up what the commands and the other pages say."""

import json
import re

import pytest

from dra_cases.command import dra
from dra_cases.waiting_pods import waiting_pod
from dra_cases.web_sites import site_of_files, site_of_objects
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_scheduling.wire import read


@pytest.fixture(scope="module")
def example():
    return site_of_files("--example")


def figures(site, target="/"):
    tiles = re.findall(
        r'<div class="stat">.*?">([A-Z][a-z ]+)</a></dt><dd class="figure">(.*?)</dd>', site.get(target).html
    )
    return {label: int(re.sub("<.*?>", "", value)) for label, value in tiles}


def test_the_devices_are_those_of_the_command_with_cards_in_place_of_partitions(example) -> None:
    models = json.loads(dra("devices", "--by", "model", "-o", "json", "-f", str(WEB_VIEW_EXAMPLE)).out)

    shown = figures(example)

    used, free = (sum(one[key] for one in models if "A100" not in one["model"]) for key in ("used", "free"))
    assert (shown["In use"] + shown["Broken"], shown["Free"] + shown["Stranded"]) == (used + 8, free)


def test_the_example_has_something_of_everything(example) -> None:
    shown = figures(example)

    assert list(shown) == ["In use", "Free", "Stranded", "Held", "Tainted", "Broken", "Waiting jobs"]
    assert all(shown.values())
    assert "vision/lr-sweep-0" in example.get("/").html


@pytest.mark.parametrize(
    ("query", "waiting", "has_evictions"),
    [("queue=research", 9, True), ("queue=product", 2, False), ("namespace=vision", 4, True), ("queue=none", 0, False)],
)
def test_filters_narrow_the_jobs_and_the_evictions(example, query, waiting, has_evictions) -> None:
    assert figures(example, f"/?{query}")["Waiting jobs"] == waiting
    assert ("No recent evictions" not in example.get(f"/?{query}").html) == has_evictions


def test_the_header_names_a_time_only_if_the_files_have_one(example, tmp_path) -> None:
    (tmp_path / "node.json").write_text(json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}}))

    assert f"<span>at {example.snapshot.now}" in example.get("/").html
    assert "<span>at" not in site_of_files("-f", tmp_path).get("/").html


def test_an_empty_cluster_says_so() -> None:
    site = site_of_objects([])

    assert set(figures(site).values()) == {0}
    assert all(text in site.get("/").html for text in ("No devices", "No job waits", "No recent evictions"))


def test_replicas_count_as_the_one_row_that_they_share() -> None:
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "chat", "uid": "chat", "controller": True}
    pods = [waiting_pod(f"chat-{number}") for number in range(4)]
    site = site_of_objects([read({**one, "metadata": one["metadata"] | {"ownerReferences": [owner]}}) for one in pods])

    assert '>Waiting jobs</a></dt><dd class="figure">1</dd><dd class="hint">4 pending pods' in site.get("/").html
    assert (">1 job<" in (jobs := site.get("/jobs").html), '>Waiting</a></dt><dd class="figure">1<' in jobs) == (
        True,
        True,
    )
