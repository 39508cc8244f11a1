"""The label of a namespace is the queue of its waiting pods that name none, and never reaches a running one."""

from collections import UserDict

import pytest

from dra_builders.foreign_jobs import COSCHEDULING_API, VOLCANO_API, in_group
from dra_cases.foreign_site import ForeignSite
from dra_histories.checker.events import QueueSet
from dra_histories.manifests import manifest
from dra_scheduling.grouping.pod_grouper import PodGrouper
from dra_scheduling.model.crds.podgroups import FORMER_QUEUE_ANNOTATION, MANAGED_BY, NAMED_QUEUE_ANNOTATION, PodGroup
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

QUEUES = [QueueSet("team", 2), QueueSet("poor", 0), QueueSet("other", 2)]
OTHER = {"labels": {"kai.scheduler/queue": "other"}}
MEMBER = {"annotations": {"pod-group-name": "g"}}
GROUP_API = "scheduling.run.ai/v2alpha2"


def namespace(name, queue):
    return read(manifest("v1", "Namespace", name, {"labels": {"dra-scheduler.dev/queue": queue} if queue else {}}))


def label(site, queue):
    site.put(namespace("default", queue))


def queues_of(site, names):
    return [site.cluster.jobs.job_of(site.find(Pod, name)).queue for name in names.split()]


def lone(site):
    return {}


def of_job(site):
    site.save(manifest("batch/v1", "Job", "j"))
    return {"owner": "Job/j"}


def of_own_group(site):
    site.save(manifest(GROUP_API, "PodGroup", "g", spec={"minMember": 1}))
    return {"metadata": MEMBER}


def of_volcano(site, api=VOLCANO_API):
    site.save(manifest(api, "PodGroup", "g", spec={"minMember": 1}))
    return {"metadata": in_group(api, "g")}


def of_coscheduling(site):
    return of_volcano(site, COSCHEDULING_API)


GROUPS = [of_own_group, of_volcano, of_coscheduling]


@pytest.mark.parametrize("kind", [lone, of_job, *GROUPS])
def test_a_waiting_pod_starts_when_the_label_is_corrected(kind):
    site = ForeignSite(2, queues=QUEUES)
    label(site, "taem")
    site.pods("a", **kind(site))
    assert site.run() == {}
    assert "queue taem does not exist" in site.reasons["a"]

    label(site, "team")

    assert (site.run().keys(), queues_of(site, "a")) == ({"a"}, ["team"])


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("edited", ["poor", ""])
@pytest.mark.parametrize("kind", [lone, of_job, *GROUPS])
def test_running_pods_keep_their_quota_through_an_edit(kind, edited, restarts):
    site = ForeignSite(2, queues=QUEUES, restarts=restarts)
    label(site, "team")
    fields = kind(site)
    site.pods("a b", **fields)
    site.run()

    label(site, edited)
    site.pods("later", **fields)
    site.pods("rival", OTHER)

    assert (site.run().keys(), site.victims) == ({"a", "b"}, set())
    later = "team" if kind in GROUPS else edited or "default-queue"
    assert queues_of(site, "a b later") == ["team", "team", later]


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("kind", [lone, of_job, *GROUPS])
def test_a_pod_that_keeps_no_queue_stays_in_the_default_one(kind, restarts):
    site = ForeignSite(1, queues=QUEUES, restarts=restarts)
    fields = kind(site)
    site.pods("running", gpus=0, nodeName="n0", **fields)
    site.pods("pending", gpus=4, priority=10, **fields)

    label(site, "poor")
    site.run()

    assert queues_of(site, "running") == ["default-queue"]


def test_a_group_follows_the_label_once_none_of_it_runs():
    site = ForeignSite(1, queues=QUEUES)
    label(site, "team")
    site.pods("a b", **of_own_group(site))
    site.run()
    label(site, "other")

    site.edit("a", phase="Failed")

    assert queues_of(site, "b") == ["other"]


def test_the_queue_label_wins_but_project_does_not_and_a_guest_stays_one():
    site = ForeignSite(0, queues=QUEUES)
    site.save(manifest("batch/v1", "Job", "j", OTHER))
    site.pods("own", OTHER)
    site.pods("owned", owner="Job/j")
    site.pods("project", {"labels": {"project": "other"}})
    site.pods("guest", {"annotations": {"dra-scheduler.dev/guest": "true"}})

    label(site, "team")

    assert queues_of(site, "own owned project guest") == ["other", "other", "team", "~guests"]


@pytest.mark.parametrize(("node", "kept", "queue"), [("", "", "team"), ("n0", "", "default-queue"), ("n0", "x", "x")])
def test_a_derived_group_gets_the_queue_of_its_namespace_unless_it_runs(node, kept, queue):
    site = ForeignSite(2, queues=QUEUES)
    label(site, "team")
    site.save(manifest("batch/v1", "Job", "j", {"annotations": {"kai.scheduler/batch-min-member": "2"}}))
    site.pods("a", owner="Job/j")
    site.pods("b", {"annotations": {"dra-scheduler.dev/queue": kept}}, gpus=0, owner="Job/j", nodeName=node)

    site.derive_groups()

    assert [one.spec.queue for one in site.api.of(PodGroup)] == [queue]


@pytest.mark.parametrize(
    ("named", "labels", "queue"),
    [("poor", MANAGED_BY, "team"), ("other", MANAGED_BY, "poor"), ("poor", {}, "poor")],
    ids=["by the role", "by hand", "not derived"],
)
def test_a_gang_that_was_being_bound_while_its_group_followed_the_label_keeps_its_queue(named, labels, queue):
    site, notes = ForeignSite(2, queues=QUEUES), {NAMED_QUEUE_ANNOTATION: named, FORMER_QUEUE_ANNOTATION: "team"}
    meta = {"annotations": notes, "labels": labels}
    site.save(manifest(GROUP_API, "PodGroup", "g", meta, spec={"minMember": 1, "queue": "poor"}))
    site.pods("a", MEMBER)

    site.pods("a", {"annotations": {"pod-group-name": "g", "dra-scheduler.dev/queue": "team"}}, gpus=0, nodeName="n0")

    assert queues_of(site, "a") == [queue]


@pytest.mark.parametrize(("queue", "labels"), [("", OTHER), ("team", OTHER), ("team", {})])
def test_a_member_that_is_created_on_a_node_does_not_move_its_group(queue, labels):
    site = ForeignSite(2, queues=QUEUES)
    label(site, "team")
    notes = {NAMED_QUEUE_ANNOTATION: "team", FORMER_QUEUE_ANNOTATION: "default-queue"}
    meta = {"annotations": notes, "labels": MANAGED_BY}
    site.save(manifest(GROUP_API, "PodGroup", "g", meta, spec={"minMember": 1, "queue": queue}))
    site.pods("waiting", MEMBER)

    site.pods("small", MEMBER | labels, gpus=0, nodeName="n0")

    assert queues_of(site, "waiting small") == ["team", "team"]


def test_nor_does_it_move_members_that_the_scheduler_has_bound():
    site = ForeignSite(2, queues=QUEUES)
    label(site, "team")
    site.pods("running", **of_own_group(site))
    site.run()

    site.pods("small", MEMBER, gpus=0, nodeName="n0")

    assert queues_of(site, "running") == ["team"]


def test_nor_the_group_that_is_derived_for_it():
    site = ForeignSite(2, queues=QUEUES)
    label(site, "team")
    site.save(manifest("batch/v1", "Job", "j", {"annotations": {"kai.scheduler/batch-min-member": "2"}}))
    site.pods("a", owner="Job/j")
    site.pods("b", OTHER, gpus=0, owner="Job/j", nodeName="n0")

    site.derive_groups()

    assert [one.spec.queue for one in site.api.of(PodGroup)] == ["team"]


def test_a_labelled_member_from_before_the_upgrade_stays_in_the_default_queue():
    site = ForeignSite(2, queues=QUEUES)
    label(site, "team")
    of_own_group(site)
    site.pods("old", MEMBER | OTHER, gpus=0, nodeName="n0")

    site.cluster.jobs.set_remainder(site.now + 60, is_on=True)

    assert queues_of(site, "old") == ["default-queue"]


class Unlisted(UserDict):
    def __iter__(self):
        raise AssertionError("all entries are read")


def test_only_the_first_label_reads_the_pods_of_other_namespaces(monkeypatch):
    site, grouper = ForeignSite(0, queues=QUEUES), PodGrouper(frozenset({"dra-scheduler"}))
    site.save(manifest("batch/v1", "Job", "j", {"annotations": {"kai.scheduler/batch-min-member": "2"}}))
    site.save(manifest("apps/v1", "ReplicaSet", "web"))
    site.pods("early gone")
    site.pods("member", owner="Job/j")
    site.put(namespace("empty", "other"))
    site.pods("late")
    site.pods("owned", owner="ReplicaSet/web")
    site.end("gone")
    for one in (*site.objects, namespace("empty", "poor")):
        grouper.apply(one)
    (group,) = grouper.groups
    jobs, told = site.cluster.jobs, set()
    jobs.watchers.append(lambda pods: told.update(pod.metadata.name for pod in pods))
    owners = jobs._owners  # noqa: SLF001  counts of work do not show a scan
    for owner, name in ((site.cluster.placements, "pods"), (owners, "_families"), (grouper, "_wanted")):
        monkeypatch.setattr(owner, name, Unlisted(getattr(owner, name)))

    jobs.set_namespace_queue("empty", "poor")
    assert (told, grouper.apply(namespace("empty", "team"))) == (set(), set())

    jobs.set_namespace_queue("default", "team")
    assert (told, grouper.apply(namespace("default", "team"))) == ({"early", "member", "late", "owned"}, {group})
    assert queues_of(site, "early late owned") == ["team"] * 3


def test_a_waiting_pod_follows_each_edit_of_its_owner_and_its_namespace():
    site = ForeignSite(2, queues=QUEUES)
    site.pods("a", **of_job(site))
    found = []
    for edit in (
        lambda: label(site, "team"),
        lambda: label(site, "poor"),
        lambda: site.save(manifest("batch/v1", "Job", "j", OTHER)),
    ):
        edit()
        found += queues_of(site, "a")

    assert found == ["team", "poor", "other"]
