"""The rules for pods give the answers of kube-scheduler's plugins."""

import re
from collections import Counter
from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_cases.catalogue import Entry, entries
from dra_pod_oracle.comparison import compare
from dra_pod_oracle.decisions import DECISIONS
from dra_pod_oracle.kube_scheduler import Evaluation, KubeScheduler, Question
from dra_pod_oracle.random_worlds import random_world
from dra_pod_oracle.smaller_worlds import smallest_with
from dra_pod_oracle.world import Cycle, PodWorld

pytestmark = pytest.mark.long

WORLDS = 300
FAIR_SHARE = 0.03
BY_THE_CAPACITY_FOUND = ("VolumeBinding score", "total score", "chosen node")
FILTERS_AND_SCORES = (
    "TaintToleration",
    "NodeAffinity",
    "NodeResourcesFit",
    "VolumeBinding",
    "PodTopologySpread",
    "InterPodAffinity",
)
FILTERS = (
    *FILTERS_AND_SCORES,
    "NodeUnschedulable",
    "NodePorts",
    "VolumeRestrictions",
    "NodeVolumeLimits",
    "VolumeZone",
    "NodeDeclaredFeatures",
)
SCORES = (*FILTERS_AND_SCORES, "NodeResourcesBalancedAllocation", "ImageLocality")


def deciding(answer: Evaluation) -> set[str]:
    """The filters and scores that tell one node from another."""
    return {
        *(f"{name} filter" for name in FILTERS if len({name in one for one in answer.refusals.values()}) > 1),
        *(f"{name} score" for name in SCORES if len({one.get(name) for one in answer.scores.values()}) > 1),
    }


@pytest.mark.timeout(1200)
def test_random_worlds_in_which_every_plugin_decides_get_the_same_answers(kube_scheduler: KubeScheduler) -> None:
    shares = Counter(dict.fromkeys([*(f"{name} filter" for name in FILTERS), *(f"{name} score" for name in SCORES)], 0))
    for seed in range(WORLDS):
        outcomes = list(compare(kube_scheduler, random_world(seed)))
        shares.update({what for outcome in outcomes for what in deciding(outcome.theirs)})

        assert [one for outcome in outcomes for one in (*outcome.invalid, *outcome.differences)] == [], f"seed {seed}"

    assert {what: worlds for what, worlds in shares.items() if worlds < FAIR_SHARE * WORLDS} == {}


def is_comparable(entry: Entry) -> bool:
    """Devices are compared with Kubernetes' allocator instead, and kube-scheduler has no profile `pack`."""
    groups = {one["apiVersion"].partition("/")[0] for step in entry.steps for one in step.objects}
    return bool(groups) and "resource.k8s.io" not in groups and "pack" not in entry.settings.get("profile", "")


def has_overlapping_capacities(objects):
    """Of those that suffice for a node, kube-scheduler scores the first in the random order of a Go map."""
    capacities = [one for one in objects if one["kind"] == "CSIStorageCapacity" and "nodeTopology" in one]
    reached = Counter(
        (node["metadata"]["name"], one["storageClassName"])
        for node in objects
        if node["kind"] == "Node"
        for one in capacities
        if one["nodeTopology"].get("matchLabels", {}).items() <= node["metadata"].get("labels", {}).items()
    )
    return any(count > 1 for count in reached.values())


@pytest.mark.parametrize("entry", [one for one in entries() if is_comparable(one)], ids=lambda entry: entry.title)
def test_a_case_of_the_catalogue_gets_the_same_answers(kube_scheduler: KubeScheduler, entry: Entry) -> None:
    for step in entry.steps:
        *objects, pod = step.objects
        world = PodWorld(
            cycles=(Cycle(applied=tuple(objects), pod=pod),), gates=entry.features, settings=entry.settings
        )
        (outcome,) = compare(kube_scheduler, world)

        by_chance = BY_THE_CAPACITY_FOUND if has_overlapping_capacities(objects) else ()
        assert [one for one in outcome.differences if one.subject not in by_chance] == []


class Misinformed(KubeScheduler):
    """Is not told one field of the pod, as if one side had a bug."""

    def __init__(self, field: str) -> None:
        super().__init__()
        self._field = field

    def evaluate(self, question: Question) -> Evaluation:
        return super().evaluate(
            replace(question, pod={**question.pod, "spec": {**question.pod["spec"], self._field: None}})
        )


def first_world_with(kube: KubeScheduler, subject: str) -> PodWorld | None:
    for world in map(random_world, range(WORLDS)):
        if any(one.subject == subject for outcome in compare(kube, world) for one in outcome.differences):
            return world
    return None


@pytest.mark.usefixtures("kube_scheduler")
@pytest.mark.parametrize(
    ("field", "subject"),
    [
        ("tolerations", "TaintToleration filter is laxer"),
        ("volumes", "VolumeBinding filter is stricter"),
        ("volumes", "rejection VolumeClaimUnbound"),
        ("volumes", "provisioned claims"),
        ("topologySpreadConstraints", "PodTopologySpread score"),
        ("affinity", "chosen node"),
    ],
)
def test_a_difference_is_found_and_no_decision_explains_it(field: str, subject: str) -> None:
    with Misinformed(field) as kube:
        assert first_world_with(kube, subject) is not None


@pytest.mark.usefixtures("kube_scheduler")
def test_a_world_shrinks_to_the_cause_of_its_difference() -> None:
    subject = "NodeAffinity filter is stricter"
    with Misinformed("nodeSelector") as kube:
        world = first_world_with(kube, subject)
        assert world is not None
        small = smallest_with(kube, world, subject)

    assert [one["kind"] for cycle in small.cycles for one in cycle.applied] == ["Node"]
    assert set(small.cycles[-1].pod["spec"]) == {"containers", "nodeSelector"}


def test_the_page_has_a_row_for_every_decision_and_no_others() -> None:
    page = Path(__file__).with_name("differences.md").read_text()
    section = page.split("### Filters and scores\n")[1].split("\n#")[0]

    assert re.findall(r"^\| `(.*?)` \|", section, re.MULTILINE) == list(DECISIONS)
