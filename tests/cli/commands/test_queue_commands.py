"""`dra queues`, `dra check` of queues, and the examples of the pages about queues."""

import json
import re
from collections import Counter
from pathlib import Path

import pytest

from dra_cases.command import as_list, dra, findings
from dra_cases.queue_tables import queue
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.bindrequests import RECLAIM
from dra_scheduling.model.eviction_events import preempted_by
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import write

ROOT = Path(__file__).parents[3]
CLUSTER = ROOT / "docs/examples/queues-cluster.yaml"
PAGES = "".join((ROOT / f"docs/{name}.md").read_text() for name in ("use/queues", "use/migrating"))
BLOCKS = re.findall(r"```yaml\n(.*?)```", PAGES, re.DOTALL)
EXAMPLES = [one for one in BLOCKS if "kind: Queue" in one]
BORROWED = str(ROOT / "docs/examples/reclaim-cluster.yaml")
QUEUES = ("queues", "-f", str(CLUSTER), "-f", "-")
BROKEN = as_list(map(write, [queue("a/b"), queue("b/a"), queue("speech", 1), queue("speech/c", 2)]))


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda text: text.splitlines()[0])
def test_an_example_ends_as_its_comment_says(example: str) -> None:
    result = json.loads(dra("simulate", str(CLUSTER), "-", text=example).out)

    got = Counter(one["spec"]["podName"].split("-")[0] for one in result["bindRequests"])
    assert example.splitlines()[0] == f"# speech gets {got['speech']}, vision gets {got['vision']}"
    assert [one for one in findings(CLUSTER.read_text(), example) if " Queue" in one] == []


def test_the_page_shows_the_real_table() -> None:
    table = dra("queues", "-f", BORROWED, "-f", "-", "-o", "table", text=EXAMPLES[0]).out

    assert f"queues.yaml\n{table}```" in PAGES


def test_the_job_of_the_page_reclaims_as_shown() -> None:
    words, text = ("simulate", BORROWED, "-", "--evict"), "---\n".join(BLOCKS[:2])
    shown = PAGES.partition("job.yaml --evict\n")[2].partition("```")[0]
    event, condition = re.findall(r"```text\n(.*?)\n```", PAGES)[:2]

    printed = dra(*words, "-o", "table", text=text).out.splitlines()

    assert set(shown.splitlines()) - set(printed) == {"…"}
    assert any(line.startswith("default/detect-3") and f"; {condition}; " in line for line in printed)
    assert event == preempted_by(Pod(metadata=ObjectMeta(name="asr-0", namespace="default")), "n1", RECLAIM)


def test_one_queue_is_shown_with_its_figures_and_waiting_pods() -> None:
    (vision,) = json.loads(dra(*QUEUES, "vision", text=EXAMPLES[0]).out)

    assert [vision[key]["gpu"] for key in ("deserved", "limit", "fairShare", "requested")] == ["2", "-1", "5", "8"]
    assert sum(one["pods"] for one in vision["waiting"]) == 8


def test_an_unknown_name_is_answered_with_the_known_ones() -> None:
    ended = dra(*QUEUES, "nope", text=EXAMPLES[0])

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
