"""The label of a namespace is the queue of its waiting pods that name none, and never reaches a running one."""

import pytest

from dra_builders.foreign_jobs import COSCHEDULING_API, VOLCANO_API, in_group
from dra_cases.foreign_site import ForeignSite
from dra_histories.checker.events import QueueSet
from dra_histories.manifests import manifest
from dra_scheduling.model.crds.podgroups import FORMER_QUEUE_ANNOTATION, NAMED_QUEUE_ANNOTATION, PodGroup
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

QUEUES = [QueueSet("team", 2), QueueSet("poor", 0), QueueSet("other", 2)]
OTHER = {"labels": {"kai.scheduler/queue": "other"}}
MEMBER = {"annotations": {"pod-group-name": "g"}}
GROUP_API = "scheduling.run.ai/v2alpha2"


def label(site, queue):
    labels = {"dra-scheduler.dev/queue": queue} if queue else {}
    site.put(read(manifest("v1", "Namespace", "default", {"labels": labels})))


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


def test_any_other_label_wins_and_a_guest_stays_one():
    site = ForeignSite(0, queues=QUEUES)
    site.save(manifest("batch/v1", "Job", "j", OTHER))
    site.pods("own", OTHER)
    site.pods("owned", owner="Job/j")
    site.pods("project", {"labels": {"project": "other"}})
    site.pods("guest", {"annotations": {"dra-scheduler.dev/guest": "true"}})

    label(site, "team")

    assert queues_of(site, "own owned project guest") == ["other", "other", "other", "~guests"]


@pytest.mark.parametrize(("node", "kept", "queue"), [("", "", "team"), ("n0", "", "default-queue"), ("n0", "x", "x")])
def test_a_derived_group_gets_the_queue_of_its_namespace_unless_it_runs(node, kept, queue):
    site = ForeignSite(2, queues=QUEUES)
    label(site, "team")
    site.save(manifest("batch/v1", "Job", "j", {"annotations": {"kai.scheduler/batch-min-member": "2"}}))
    site.pods("a", owner="Job/j")
    site.pods("b", {"annotations": {"dra-scheduler.dev/queue": kept}}, gpus=0, owner="Job/j", nodeName=node)

    site.derive_groups()

    assert [one.spec.queue for one in site.api.of(PodGroup)] == [queue]


@pytest.mark.parametrize(("named", "queue"), [("poor", "team"), ("other", "poor")], ids=["by the role", "by hand"])
def test_a_gang_that_was_being_bound_while_its_group_followed_the_label_keeps_its_queue(named, queue):
    site, notes = ForeignSite(2, queues=QUEUES), {NAMED_QUEUE_ANNOTATION: named, FORMER_QUEUE_ANNOTATION: "team"}
    site.save(manifest(GROUP_API, "PodGroup", "g", {"annotations": notes}, spec={"minMember": 1, "queue": "poor"}))
    site.pods("a", MEMBER)

    site.pods("a", {"annotations": {"pod-group-name": "g", "dra-scheduler.dev/queue": "team"}}, gpus=0, nodeName="n0")

    assert queues_of(site, "a") == [queue]
