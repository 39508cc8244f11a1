"""`dra gangs`, `dra check` of groups, and the examples of the page about grouping."""

import json
import re
from pathlib import Path

import pytest

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_cases.command import as_list, dra, findings
from dra_scheduling.jobs.ignored_topology import REQUIRED_PLACEMENT
from dra_scheduling.jobs.owners.job_labels import ANNOTATION_FIELDS, LABEL_FIELDS
from dra_scheduling.jobs.owners.owner_kinds import WATCHED_OWNERS

PAGE = (Path(__file__).parents[3] / "docs/use/workloads.md").read_text()
RULES = (Path(__file__).parents[3] / "docs/reference/job-rules.md").read_text()
EXAMPLES = re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL)
SOUND: Json = {
    "pools": {},
    "nodes": {"a": {"cpu": 4, "labels": {"block": "1", "rack": "1"}}},
    "topologies": {"default": {"levels": ["block", "rack"]}},
    "groups": {"g": {"min": 2, "required": "rack"}},
    "pods": {"p": {"count": 2, "group": "g"}},
}


def world(**changes: Json) -> str:
    return as_list(manifests(SOUND | changes))


def placed(example: str, gpus: int) -> int:
    in_a_rack = {"cpu": 4, "has": {"nvidia.com/gpu": gpus}, "labels": {"example.com/rack": "1"}}
    node = world(nodes={"a": in_a_rack}, groups={}, pods={})
    return len(json.loads(dra("simulate", "-", text=f"{node}\n---\n{example}").out)["bindRequests"])


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda text: text.splitlines()[0])
def test_an_example_ends_as_its_comment_says(example: str) -> None:
    (gpus,) = map(int, re.findall(r"^# Starts once (\d+) GPUs? (?:is|are) free", example))

    assert placed(example, gpus) >= gpus
    assert placed(example, gpus - 1) == 0


def test_the_page_shows_the_real_table() -> None:
    assert f"llm.yaml\n{dra('gangs', 'llm', '-f', '-', '-o', 'table', text=EXAMPLES[1]).out}```" in PAGE


def test_the_page_names_every_kind_and_key() -> None:
    names = (*(one.kind for one in WATCHED_OWNERS), *LABEL_FIELDS, *ANNOTATION_FIELDS)

    assert [name for name in names if name not in PAGE + RULES] == []


def test_gangs_shows_the_schedulers_reason_and_missing_groups() -> None:
    status = {"conditions": [{"type": "Scheduled", "status": "False", "reason": "OverLimit"}]}
    text = world(groups={"g": {"min": 2, "status": status}}, pods=SOUND["pods"] | {"q": {"group": "h"}})

    found = [(one["name"], one["pending"], one["status"]) for one in json.loads(dra("gangs", "-f", "-", text=text).out)]

    assert found == [("g", 2, "OverLimit"), ("h", 1, "PodGroupNotCreated")]
    assert json.loads(dra("gangs", "-n", "other", "-f", "-", text=text).out) == []
    assert dra("gangs", "unknown", "-f", "-", text=text).code == 2


def test_a_bad_annotation_in_a_dump_holds_up_only_its_own_pods() -> None:
    stored = EXAMPLES[0].replace('"6"', "six").replace("name: train", "name: train\n  uid: u")

    ended = dra("simulate", "-", text=f"{world()}\n---\n{stored}")

    assert (ended.code, len(json.loads(ended.out)["pending"])) == (0, 6)
    assert 'not "six"' in str(findings(stored))


def test_a_sound_group_has_no_finding() -> None:
    assert findings(world()) == []


@pytest.mark.parametrize(
    ("changes", "finding"),
    [
        ({"groups": {"g": {"min": 3}}}, "warning PodGroup .* only 2 of 3 pods exist"),
        ({"groups": {"g": {"subgroups": {"a": {"parent": "b"}, "b": {"parent": "a"}}}}}, "error PodGroup .* cycle"),
        ({"groups": {"g": {"subgroups": {"a": {}}}}}, 'error Pod .* no leaf subgroup "", only a'),
        ({"groups": {"g": {"namespace": "other"}}}, "warning Pod .* another namespace"),
        ({"groups": {"g": {"required": "row"}}}, "error PodGroup .* no level row"),
        ({"groups": {"g": {"required": "rack", "preferred": "block"}}}, "warning PodGroup .* no effect"),
        ({"groups": {"g": {"spec": {"schedulingBackoff": 1}}}}, "warning PodGroup .* tried until it is placed"),
        ({"topologies": {}}, "warning PodGroup .* Topology default does not exist"),
        ({"nodes": {"a": {}}}, "warning Topology .* no node has the label rack"),
        ({"nodes": SOUND["nodes"] | {"b": {}}}, "warning Topology .* 1 of 2 nodes lack the label rack"),
        ({"pods": {"p": {}}}, "warning PodGroup .* no pod of the input"),
        ({"pods": {"p": {"group": "g", "spec": {"schedulingGroup": {"podGroupName": "k"}}}}}, "warning Pod .* ignored"),
        (
            {"pods": {"p": {"count": 2, "group": "g", "metadata": {"annotations": {REQUIRED_PLACEMENT: "block"}}}}},
            'warning Pod .*"block" is ignored',
        ),
    ],
)
def test_check_finds(changes: Json, finding: str) -> None:
    assert re.search(finding, "\n".join(findings(world(**changes))))
