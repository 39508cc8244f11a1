"""Imported Queues give pods the models that Kueue's quotas meant. Each number is worked out from Kueue's rules."""

import json
from collections import Counter

import pytest
import yaml

from dra_builders.foreign_jobs import kueue_queue
from dra_builders.gpu_worlds import GPU_NAME, NOW, gpu_classes, gpu_manifests
from dra_cases.command import as_list, dra, findings
from dra_scheduling.basics.times import time_of

pytestmark = pytest.mark.slow
LABELS = {"big": {"model": "big"}, "small": {"model": "small"}, "any": {}, "gpu": {"model": "big"}}
FIELDS = ("nominalQuota", "borrowingLimit", "lendingLimit")


def queue(name, cohort="all", kind="ClusterQueue", **flavors):
    listed = [
        {"name": flavor, "resources": [{"name": GPU_NAME, **dict(zip(FIELDS, terms, strict=False))}]}
        for flavor, terms in flavors.items()
    ]
    parent = {"parentName" if kind == "Cohort" else "cohortName": cohort}
    return kueue_queue(kind, name, resourceGroups=[{"flavors": listed}], **parent)


def play(queues, pods, by):
    """Return the GPUs that pending pods get by node, and those that are reclaimed."""
    flavors = [kueue_queue("ResourceFlavor", name, nodeLabels=labels) for name, labels in LABELS.items()]
    printed = dra("import", "queues", "-f", "-", text=as_list([*queues, *flavors])).out
    assert findings(printed) == []
    gpus = {"has": {GPU_NAME: 8}} if by == "plugin" else {"gpus": 8}
    world = {
        "nodes": {name: {"labels": LABELS[name], **gpus} for name in ("big", "small")},
        "pods": {name: {"queue": name, "gpus": 1, "by": by, "cpu": "10m", **one} for name, one in pods.items()},
    }
    objects = [*yaml.safe_load_all(printed), *gpu_classes(), *gpu_manifests(world, NOW)]
    result = json.loads(dra("simulate", "-", "--evict", "--now", time_of(NOW), text=as_list(objects)).out)
    nodes = Counter(one["spec"]["selectedNode"] for one in result["bindRequests"])
    return nodes["big"], nodes["small"], len(result["evictions"])


ALONE = {
    "no Cohort": ([queue("a", "", big=[1], small=[3])], 1, 3),
    "the whole Cohort": ([queue("a", big=[1], small=[0]), queue("b", big=[2], small=[5])], 3, 5),
    "a flavor that it does not list": ([queue("a", small=[2]), queue("b", big=[4], small=[1])], 0, 3),
    "borrowingLimit": ([queue("a", big=[1, 1], small=[1]), queue("b", big=[4], small=[4])], 2, 5),
    "lendingLimit": ([queue("a", big=[1], small=[1]), queue("b", big=[4, None, 1], small=[4, None, 0])], 2, 1),
    "a tree of Cohorts": (
        [
            queue("lab", kind="Cohort", big=[1, 1]),
            queue("a", "lab", big=[1], small=[0]),
            queue("far", kind="Cohort", small=[1, None, 2]),
            queue("b", "far", big=[4], small=[4]),
        ],
        3,
        2,
    ),
    "flavors with equal labels": ([queue("a", big=[1], gpu=[2], small=[1])], 3, 1),
    "a flavor called gpu": ([queue("a", gpu=[2], small=[1])], 2, 1),
}


@pytest.mark.parametrize("by", ["plugin", "template"])
@pytest.mark.parametrize(("queues", "big", "small"), ALONE.values(), ids=ALONE)
def test_a_queue_gets_of_each_model_what_kueue_would_admit(queues, big, small, by):
    assert play(queues, {"a": {"count": 12}}, by) == (big, small, 0)


@pytest.mark.parametrize("by", ["plugin", "template"])
def test_the_nominal_quota_of_each_flavor_is_reclaimed(by):
    queues = [queue("a", big=[3], small=[1]), queue("b", big=[5], small=[7])]

    assert play(queues, {"a": {"count": 8}, "b": {"runs": {"big": 8, "small": 8}}}, by) == (3, 1, 4)


@pytest.mark.parametrize(
    ("queues", "gpus"),
    [([queue("a", any=[10]), queue("b", "", big=[2])], 10), ([queue("a", any=[2]), queue("b", any=[4, None, 1])], 3)],
)
def test_a_flavor_without_labels_has_all_nodes(queues, gpus):
    assert sum(play(queues, {"a": {"count": 12}}, "plugin")) == gpus
