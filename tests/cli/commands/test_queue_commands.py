"""`dra queues`, `dra check` of queues, and the example of the page about migrating."""

import json
import re
from collections import Counter
from pathlib import Path

import pytest

from dra_cases.command import as_list, dra, findings
from dra_cases.queue_tables import queue
from dra_docs import blocks, saved_files
from dra_scheduling.wire import write

ROOT = Path(__file__).parents[3]
CLUSTER = ROOT / "docs/examples/queues-cluster.yaml"
EXAMPLES = [one for one in blocks("docs/use/migrating.md", "yaml") if "kind: Queue" in one]
SAVED = saved_files("docs/use/queues.md")
QUEUES = ("queues", "-f", str(CLUSTER), "-f", "-")
BROKEN = as_list(map(write, [queue("a/b"), queue("b/a"), queue("speech", 1), queue("speech/c", 2)]))


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda text: text.splitlines()[0])
def test_an_example_ends_as_its_comment_says(example: str) -> None:
    result = json.loads(dra("simulate", str(CLUSTER), "-", text=example).out)

    got = Counter(one["spec"]["podName"].split("-")[0] for one in result["bindRequests"])
    assert example.splitlines()[0] == f"# speech gets {got['speech']}, vision gets {got['vision']}"
    assert [one for one in findings(CLUSTER.read_text(), example) if " Queue" in one] == []


def test_one_queue_is_shown_with_its_figures_and_waiting_pods() -> None:
    (vision,) = json.loads(dra(*QUEUES, "vision", text=SAVED["weights.yaml"]).out)

    assert [vision[key]["gpu"] for key in ("deserved", "limit", "fairShare", "requested")] == ["2", "-1", "5", "8"]
    assert sum(one["pods"] for one in vision["waiting"]) == 8


def test_an_unknown_name_is_answered_with_the_known_ones() -> None:
    ended = dra(*QUEUES, "nope", text=SAVED["department.yaml"])

    assert ended.code == 2
    assert "research, speech, vision" in ended.err


def test_queues_outside_of_the_tree_are_listed_with_their_problem() -> None:
    problems = {one["name"]: one["problems"] for one in json.loads(dra(*QUEUES, text=BROKEN).out)}

    assert problems["a"] == ["spec.parentQueue: the parents form a cycle: a, b"]
    assert problems["vision"] == ["it does not exist"]


@pytest.mark.parametrize(
    "finding",
    [
        "error Queue a .*form a cycle",
        r"warning Queue speech \$.spec.resources.gpu: .*add up to 2",
        "warning .*queue speech has child queues",
        "warning .*queue vision does not exist",
    ],
)
def test_check_finds_bad_queues_and_their_pods(finding: str) -> None:
    assert re.search(finding, "\n".join(findings(CLUSTER.read_text(), BROKEN)))


def test_check_warns_of_a_job_that_declares_more_than_the_maximum() -> None:
    text = """
{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: default-queue}, spec: {maxRunTime: 2h}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: long, annotations: {dra-scheduler.dev/expected-run-time: 1d}}
spec: {template: {spec: {schedulerName: dra-scheduler, restartPolicy: Never, containers: [{name: main, image: a}]}}}
"""
    assert re.search(
        "warning Pod default/long-0 .*24h exceeds the maxRunTime", "\n".join(findings(CLUSTER.read_text(), text))
    )
