"""The PodGroups of Volcano and coscheduling are gangs like ours."""

import pytest
from msgspec.structs import replace

from dra_builders.foreign_jobs import COSCHEDULING_API, VOLCANO_API, in_group, other_group
from dra_builders.shorthand import merged
from dra_cases.foreign_site import ForeignSite
from dra_histories.checker.events import QueueSet
from dra_histories.manifests import manifest
from dra_scheduling.grouping.pod_grouper import PodGrouper
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.crds.other_podgroups import CoschedulingPodGroup
from dra_scheduling.model.pods import DEFAULT_SCHEDULER_NAMES, Pod
from dra_scheduling.model.shards import SHARD_LABEL, Shard

each_api = pytest.mark.parametrize("api", [VOLCANO_API, COSCHEDULING_API])


@each_api
@pytest.mark.parametrize("restarts", [False, True])
def test_pods_wait_for_their_group_and_then_for_room_for_its_minimum(api, restarts):
    site = ForeignSite(4, restarts=restarts)
    site.pods("other")
    site.pods("a b c d", in_group(api, "g"))
    assert site.run().keys() == {"other"}
    assert f"PodGroup.{api.partition('/')[0]} default/g does not exist; create it, or remove" in site.reasons["a"]

    site.save(other_group(api, "g", minMember=4))
    assert site.run().keys() == {"other"}

    site.end("other")
    assert site.run().keys() == {*"abcd"}


def test_groups_of_one_name_in_three_apis_are_three_jobs():
    site = ForeignSite(4)
    for api, size in ((VOLCANO_API, 2), (COSCHEDULING_API, 3), ("scheduling.run.ai/v2alpha2", 1)):
        site.save(other_group(api, "g", minMember=size))
    site.pods("v1 v2", in_group(VOLCANO_API, "g"))
    site.pods("c1 c2", in_group(COSCHEDULING_API, "g"))
    site.pods("ours", {"annotations": {"pod-group-name": "g"}})

    assert site.run().keys() == {"v1", "v2", "ours"}


def test_each_task_needs_its_minimum_and_other_tasks_follow():
    site = ForeignSite(8)
    site.save(other_group(VOLCANO_API, "g", minMember=3, minTaskMember={"ps": 1, "worker": 2}))
    site.pods("w1 w2 w3", in_group(VOLCANO_API, "g", "worker"))
    site.pods("board", in_group(VOLCANO_API, "g", "board"))
    assert site.run() == {}

    site.pods("ps", in_group(VOLCANO_API, "g", "ps"))
    assert len(site.run()) == 5


def test_minimums_of_tasks_above_that_of_the_group_do_not_count():
    site = ForeignSite(2)
    site.save(other_group(VOLCANO_API, "g", minMember=2, minTaskMember={"worker": 3}))
    site.pods("a b c", in_group(VOLCANO_API, "g", "worker"))

    assert len(site.run()) == 2


@pytest.mark.parametrize(("named", "queue"), [("team", "team"), ("default", "default-queue")])
def test_the_queue_and_the_priority_class_of_volcano_count(named, queue):
    site = ForeignSite(4, queues=[QueueSet("team", 4), QueueSet("default-queue", 0)])
    site.save(other_group(VOLCANO_API, "g", minMember=1, queue=named, priorityClassName="high"))
    site.pods("a", in_group(VOLCANO_API, "g"))
    site.run()

    assert site.cluster.charges.charged(queue)
    assert site.cluster.jobs.job_of(site.find(Pod, "a")).priority == 75


@pytest.mark.parametrize("restarts", [False, True])
def test_a_job_from_before_the_upgrade_keeps_its_queue_though_its_group_names_one_of_volcano(restarts):
    site = ForeignSite(2, queues=[QueueSet("team", 2), QueueSet("other", 0)], restarts=restarts)
    member = merged(in_group(VOLCANO_API, "g"), {"labels": {"kai.scheduler/queue": "team"}})
    site.save(other_group(VOLCANO_API, "g", minMember=2, queue="only-in-volcano"))
    site.pods("a-waiting", member)
    site.pods("b c", merged(member, {"annotations": {"dra-scheduler.dev/queue": "team"}}), nodeName="n0")

    assert site.run().keys() >= {"b", "c"}
    assert site.cluster.jobs.job_of(site.find(Pod, "b")).queue == "team"


def save_job(site, minimum):
    notes = {"annotations": {"kai.scheduler/batch-min-member": str(minimum)}, "labels": {"kai.scheduler/queue": "team"}}
    site.save(manifest("batch/v1", "Job", "j", notes, spec={"parallelism": minimum}))


def grouper_of(site):
    grouper = PodGrouper(DEFAULT_SCHEDULER_NAMES)
    for one in site.objects:
        grouper.apply(one)
    return grouper


def group_of_earlier_release():
    site = ForeignSite(2)
    save_job(site, 2)
    site.pods("a", owner="Job/j")
    grouper = grouper_of(site)
    return grouper.group(*grouper.groups)


@each_api
@pytest.mark.parametrize("restarts", [False, True])
def test_a_gang_from_before_the_upgrade_stays_one_though_it_names_a_missing_group(api, restarts):
    site = ForeignSite(2, queues=[QueueSet("team", 2)], restarts=restarts)
    save_job(site, 2)
    site.pods("a b", in_group(api, "g"), owner="Job/j")
    assert site.run() == {}
    assert grouper_of(site).groups == []

    site.put(group_of_earlier_release())
    assert site.run().keys() == {"a", "b"}
    site.end("b")
    site.pods("c", in_group(api, "g"), owner="Job/j")
    assert site.run().keys() == {"a", "c"}

    site.pods("urgent", {"labels": {"kai.scheduler/queue": "team"}}, priority=90)
    site.run()
    assert site.victims == {"a", "c"}


def test_the_group_of_such_a_gang_follows_its_owner_and_yields_to_the_named_one():
    site, stored = ForeignSite(2), group_of_earlier_release()
    site.put(stored)
    save_job(site, 3)
    site.pods("a", in_group(VOLCANO_API, "g"), owner="Job/j")
    grouper = grouper_of(site)
    grouper.set_stored(JobKey(*stored.key), stored)
    assert grouper.group(JobKey(*stored.key)).spec.min_member == 3
    assert site.run() == {}

    site.save(other_group(VOLCANO_API, "g", minMember=1))
    assert site.run().keys() == {"a"}


@pytest.mark.parametrize("had_group", [False, True])
def test_pods_without_a_gang_are_replaced_if_their_owner_has_run_without_the_group(had_group):
    site, marks = ForeignSite(4), in_group(COSCHEDULING_API, "g")
    site.save(manifest("apps/v1", "ReplicaSet", "web", spec={"replicas": 2}))
    site.pods("b", marks, owner="ReplicaSet/web")
    site.pods("a", marks, gpus=0, owner="ReplicaSet/web", nodeName="n0")
    site.pods("stranger", marks, owner="ReplicaSet/other")
    if had_group:
        site.save(other_group(COSCHEDULING_API, "g", minMember=4))
        site.remove(site.find(CoschedulingPodGroup, "g"))

    assert site.run().keys() == ({"a"} if had_group else {"a", "b"})


@each_api
@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("kind", ["StatefulSet", "ReplicaSet"])
def test_the_only_pod_of_such_an_owner_is_replaced_too(api, restarts, kind):
    site, marks = ForeignSite(2, restarts=restarts), in_group(api, "g")
    site.save(manifest("apps/v1", kind, "old", spec={"replicas": 1}))
    site.save(manifest("apps/v1", kind, "pair", spec={"replicas": 2}))
    site.pods("a", marks, gpus=0, owner=f"{kind}/old", nodeName="n0")
    site.run(600)
    site.end("a")
    site.save(manifest("apps/v1", kind, "new", spec={"replicas": 1}))
    site.pods("d", marks, owner=f"{kind}/pair")
    site.pods("b", marks, owner=f"{kind}/old")
    site.pods("c", marks, owner=f"{kind}/new")

    assert site.run(600).keys() == {"b"}


@pytest.mark.parametrize(
    ("spec", "remedy"),
    [
        ({"subGroupPolicy": [{"name": "part"}]}, "use subGroups"),
        ({"networkTopology": {"highestTierAllowed": 1}}, "kai.scheduler/topology-required-placement"),
    ],
)
def test_what_cannot_be_honoured_is_refused_with_a_remedy(spec, remedy):
    site = ForeignSite(4)
    site.save(other_group(VOLCANO_API, "g", minMember=2, **spec))
    site.pods("a b", in_group(VOLCANO_API, "g", "worker"))

    assert site.run() == {}
    assert remedy in site.reasons["a"]


@each_api
def test_the_label_of_the_group_names_the_shard(api):
    site = ForeignSite(1)
    site.save(other_group(api, "g", minMember=1), labels={SHARD_LABEL: "b"})
    site.pods("member", in_group(api, "g"))
    site.pods("namesake", {"annotations": {"pod-group-name": "g"}})
    scope = ShardScope(Shard("a"), DEFAULT_SCHEDULER_NAMES, site.objects)

    assert [scope.shard_of(site.find(Pod, name)) for name in ("member", "namesake")] == ["b", "default"]


@each_api
def test_a_pod_starts_when_it_no_longer_names_the_missing_group(api):
    site = ForeignSite(1)
    site.pods("a", in_group(api, "g"))
    assert site.run(5) == {}

    pod = site.find(Pod, "a")
    site.put(replace(pod, metadata=replace(pod.metadata, labels={}, annotations={})))

    assert site.run(5).keys() == {"a"}


@each_api
@pytest.mark.parametrize(("scheduler", "victims"), [("default-scheduler", set()), (None, {"a"})])
def test_a_gang_is_not_stale_while_another_scheduler_may_place_its_replacement(api, scheduler, victims):
    site = ForeignSite(2)
    site.save(other_group(api, "g", minMember=2), annotations={"kai.scheduler/staleness-grace-period": "1m"})
    site.pods("a b", in_group(api, "g"))
    assert len(site.run()) == 2

    site.end("b")
    if scheduler:
        site.pods("c", in_group(api, "g"), schedulerName=scheduler)
    site.run(300)

    assert site.victims == victims
