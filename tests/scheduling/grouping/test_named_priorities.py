"""A priority that a user has chosen is told from a default."""

import pytest

from dra_builders.foreign_jobs import other_group
from dra_cases.foreign_site import ForeignSite
from dra_histories.checker.events import QueueSet
from dra_histories.manifests import manifest
from dra_scheduling.model.crds.podgroups import MANAGED_BY
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

GANG = {"kai.scheduler/batch-min-member": "2"}
USUAL = manifest("scheduling.k8s.io/v1", "PriorityClass", "usual", value=7, globalDefault=True)
OWNED = {"ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "uid-j"}]}


def submit(site, notes, label="", **spec):
    labels = {"priorityClassName": label} if label else {}
    site.save(manifest("batch/v1", "Job", "j", spec={"parallelism": 2}), annotations=notes, labels=labels)
    site.pods("a b", owner="Job/j", **spec)
    site.derive_groups()


def is_named(site):
    site.run()
    return site.cluster.jobs.job_of(site.find(Pod, "a")).names_priority


@pytest.mark.parametrize("notes", [{}, GANG], ids=["alone", "gang"])
@pytest.mark.parametrize(
    ("said", "expected"),
    [
        ({}, False),
        ({"label": "train"}, True),
        ({"label": "mistyped"}, False),
        ({"priorityClassName": "train", "priority": 50}, True),
        ({"priority": 3}, True),
        ({"priorityClassName": "usual", "priority": 7}, False),
    ],
    ids=str,
)
def test_a_workload_names_its_priority_by_label_or_spec(notes, said, expected):
    site = ForeignSite(2, queues=[QueueSet("default-queue", 2)])
    submit(site, notes, **said)
    site.put(read(USUAL))
    assert is_named(site) == expected


@pytest.mark.parametrize(
    ("metadata", "name", "expected"),
    [
        ({}, "train", True),
        ({}, "", False),
        (OWNED, "train", False),
        (OWNED | {"labels": {"priorityClassName": "train"}}, "train", True),
        (OWNED | {"labels": MANAGED_BY}, "train", False),
        (OWNED | {"labels": MANAGED_BY}, "high", True),
    ],
)
def test_a_default_class_in_a_stored_group_is_named_only_if_a_user_wrote_it(metadata, name, expected):
    site = ForeignSite(2)
    site.save(other_group("scheduling.run.ai/v2alpha2", "pg-j", minMember=2, priorityClassName=name), **metadata)
    site.pods("a b", {"annotations": {"pod-group-name": "pg-j"}})
    assert is_named(site) == expected


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize(("label", "priority", "goes"), [("", 0, False), ("train", 0, True), ("", 10, True)])
def test_without_queues_a_gang_preempts_only_if_somebody_named_a_priority(restarts, label, priority, goes):
    site = ForeignSite(2, restarts=restarts)
    site.pods("web", priority=priority)
    site.run()
    submit(site, GANG, label)
    site.run()
    assert site.victims == ({"web"} if goes else set())


@pytest.mark.parametrize(("priority", "running"), [(0, {"web"}), (10, {"web", "late"})])
def test_without_queues_such_a_gang_lends_only_room_that_it_could_take_back(priority, running):
    site = ForeignSite(2)
    site.pods("web")
    site.run()
    submit(site, GANG)
    site.run(1_000)
    site.pods("late", priority=priority)
    assert site.run().keys() == running
