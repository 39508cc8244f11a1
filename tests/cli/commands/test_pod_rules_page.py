"""`docs/reference/placement.md` names every rule, and the examples that it links to do what their comments say."""

import json
import re
from pathlib import Path

import pytest
import yaml

from dra_builders import manifests
from dra_cases.command import Ended, dra
from dra_scheduling.fit.rules import RULES

DOCS = Path(__file__).parents[3] / "docs"
CLUSTER = str(DOCS / "examples/pod-rules-cluster.yaml")
PAGE = (DOCS / "reference/placement.md").read_text()
FILE = (DOCS / "examples/pod-rules.yaml").read_text()
EXAMPLES = dict(re.findall(r"^--- # ([^\n]+)\n(.*?)(?=^---|\Z)", FILE, re.DOTALL | re.MULTILINE))
OUTCOME = re.compile(r"^# (web-\d): (.+)$", re.MULTILINE)


def simulate(rule: str, *words: str) -> Ended:
    labels, example = {"app": "web"}, EXAMPLES[rule]
    template = {"metadata": {"labels": labels}, "spec": manifests.pod("web", **yaml.safe_load(example))["spec"]}
    spec = {"replicas": len(OUTCOME.findall(example)), "selector": {"matchLabels": labels}, "template": template}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}
    ended = dra("simulate", CLUSTER, "-", *words, text=json.dumps(deployment))
    assert (ended.code, ended.err) == (0, "")
    return ended


@pytest.mark.parametrize("rule", EXAMPLES)
def test_an_example_ends_as_its_comments_say(rule: str) -> None:
    result = json.loads(simulate(rule).out)
    nodes = {one["spec"]["podName"]: one["spec"]["selectedNode"] for one in result["bindRequests"]}
    messages = {one["pod"]: one["message"] for one in result["pending"]}

    assert nodes or messages
    for pod, outcome in OUTCOME.findall(EXAMPLES[rule]):
        if outcome.startswith("pending, "):
            assert outcome.removeprefix("pending, ") in messages[f"default/{pod}"]
        else:
            assert nodes[pod] == outcome


@pytest.mark.parametrize("rule", [rule for rule, example in EXAMPLES.items() if "pending" in example])
def test_a_pending_pod_is_explained_with_a_remedy(rule: str) -> None:
    pod, _ = OUTCOME.findall(EXAMPLES[rule])[-1]

    told = json.loads(simulate(rule, "--explain", pod).out)["explanation"]

    assert told["remedies"] or told["nearestMiss"]["changes"]


def test_every_plugin_has_an_example() -> None:
    assert {rule.plugin for rule in RULES} <= {name for title in EXAMPLES for name in title.split(", ")}


def test_the_page_names_every_plugin() -> None:
    assert {rule.plugin for rule in RULES} <= set(re.findall(r"`(\w+)`", PAGE))


def test_the_page_shows_a_real_message() -> None:
    (pending,) = json.loads(simulate("NodeResourcesFit").out)["pending"]

    assert f"```text\n{pending['message']}\n```" in PAGE


def test_the_cluster_of_the_examples_has_no_findings() -> None:
    assert json.loads(dra("check", CLUSTER).out) == []


def test_an_explanation_counts_the_pods_in_each_domain() -> None:
    told = yaml.safe_load(simulate("InterPodAffinity", "--explain", "web-1", "-o", "yaml").out)["explanation"]

    assert [(one["open"], one["closed"]) for one in told["domains"]] == [({"b": 0}, {"a": 1})]


def test_an_explanation_names_the_claim_and_the_volume() -> None:
    shown = simulate("VolumeBinding", "--explain", "web-0", "-o", "table").out

    assert re.search(r"default/web-0 +data +dataset +disk +Bound +disk-1 +topology.kubernetes.io/zone.*b", shown)


@pytest.mark.parametrize("profile", ["pack", "kube"])
def test_an_explanation_shows_the_score_that_decides(profile: str) -> None:
    rule = "ImageLocality, NodeResourcesBalancedAllocation"

    shown = simulate(rule, "--explain", "web-0", "--scoring", profile, "-o", "table").out

    assert re.search(r"NODES +ImageLocality( +TOTAL)?\nb1 .*\na1 ", shown)
