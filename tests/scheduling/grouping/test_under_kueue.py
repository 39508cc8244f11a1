"""Each Workload that Kueue admits is placed whole. Its quota and its eviction stay Kueue's."""

import json
from math import inf

import pytest

from dra_builders import manifests
from dra_builders.foreign_jobs import COSCHEDULING_API, VOLCANO_API, admitted_as, in_group, kueue_workload, other_group
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.foreign_site import ForeignSite
from dra_cases.web_sites import site_of_objects
from dra_histories.checker import events as ev
from dra_histories.checker.events import NodeSet, QueueSet
from dra_histories.failures import judged
from dra_histories.manifests import GPU, RACK, RESOURCES, claim_spec, manifest
from dra_histories.plans import KUEUE, Plan, Step, Wish
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster.admitted_devices import beyond_admission
from dra_scheduling.disruption.do_not_disrupt import gang_protection
from dra_scheduling.gangs.foreign_members import is_shared
from dra_scheduling.jobs.run_times import end_of
from dra_scheduling.model.metadata.fractions import fraction_request, with_fraction_claim
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.wire import read, write
from dra_scheduling.wire.interning import keep_only_requests

MARKS, TEAM = admitted_as("w"), {"labels": {"kai.scheduler/queue": "team"}}
EVICTED = ("Admitted", "Evicted")
with_restarts = pytest.mark.parametrize("restarts", [False, True])
with_queues = pytest.mark.parametrize("queues", [(), [QueueSet("team", 4)]], ids=["no queues", "queues"])


def minimum_of(count):
    return {"annotations": {"kai.scheduler/batch-min-member": str(count)}}


def owned_by(kind, name):
    return [{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": f"uid-{name}"}]


@with_restarts
@with_queues
def test_pods_wait_for_their_workload_its_admission_and_room_for_all(restarts, queues):
    site = ForeignSite(4, queues=queues, restarts=restarts)
    site.pods("other", TEAM)
    site.pods("a b c d", MARKS)
    assert site.run().keys() == {"other"}
    assert "Workload.kueue.x-k8s.io default/w has not been seen" in site.reasons["a"]

    site.save(kueue_workload("w", {"main": 4}, true=()))
    assert site.run().keys() == {"other"}
    assert "waits to be admitted by Kueue" in site.reasons["a"]

    site.save(kueue_workload("w", {"main": 4}, priority=1000))
    assert (site.run().keys(), site.victims) == ({"other"}, set())
    assert "preemption: left to Kueue" in site.reasons["a"]

    site.end("other")
    assert site.run().keys() == {*"abcd"}


@with_restarts
@with_queues
@pytest.mark.parametrize(
    ("marks", "priority", "own", "goes"),
    [
        (TEAM, -5, {}, True),
        (TEAM, 1, {"priority": 1000}, False),
        (TEAM, -5, {"priority": -5}, False),
        (admitted_as("low"), -5, {}, False),
        (merged(TEAM, {"labels": {"kai.scheduler/preemptibility": "non-preemptible"}}), -5, {}, False),
    ],
    ids=["placeholder", "not negative", "not lower", "Kueue's own", "non-preemptible"],
)
def test_only_placeholders_go_for_an_admitted_job(restarts, queues, marks, priority, own, goes):
    site = ForeignSite(2, queues=queues, restarts=restarts)
    site.save(kueue_workload("low", {"main": 1}, priority=priority))
    site.pods("spare", TEAM, priority=-9)
    site.pods("other", marks, priority=priority)
    assert len(site.run()) == 2

    site.save(kueue_workload("w", {"main": 2}, **own))
    site.pods("a b", MARKS)
    site.run()
    assert site.victims == ({"spare", "other"} if goes else set())
    assert [site.cluster.placements.promise_of(f"uid-{name}") is not None for name in "ab"] == [goes] * 2


@pytest.mark.parametrize(
    ("pod_set", "finished", "needed"),
    [
        ({"count": 6, "minCount": 2, "admitted": {"count": 3}}, 0, 3),
        ({"count": 6, "minCount": 2, "admitted": {"count": 4}}, 2, 2),
        ({"count": 4}, 1, 3),
        ({"count": 4, "admitted": {"count": 3}}, 1, 3),
    ],
    ids=["partial", "partial, then finished", "finished", "finished before the admission"],
)
def test_the_minimum_is_what_is_admitted_and_has_not_finished(pod_set, finished, needed):
    site = ForeignSite(8)
    site.save(kueue_workload("w", {"main": pod_set}, status={"reclaimablePods": [{"name": "main", "count": finished}]}))
    site.pods(" ".join("abc"[: needed - 1]), MARKS)
    assert site.run() == {}

    site.pods("last", MARKS)
    assert len(site.run()) == needed


@with_restarts
@pytest.mark.parametrize(
    ("completions", "status", "reclaimed", "needed"),
    [
        (4, {"failedIndexes": "1"}, 0, 3),
        (4, {"failedIndexes": "1"}, 1, 3),
        (4, {"failedIndexes": "1", "succeeded": 1}, 1, 2),
        (7, {"failedIndexes": "0,2-4,6-9,12"}, 0, 2),
        (7, {"failedIndexes": "0-2"}, 0, 4),
        (4, {"failedIndexes": "x,3-1,-"}, 0, 4),
        (None, {"succeeded": 1}, 1, 1),
    ],
    ids=["Kueue 0.17", "Kueue 0.19", "one succeeded", "ranges", "more to do", "unreadable", "work queue"],
)
def test_no_pod_is_awaited_that_its_job_will_not_create(restarts, completions, status, reclaimed, needed):
    for created, bound in ((needed - 1, 0), (needed, needed)):
        site = ForeignSite(8, restarts=restarts)
        job = manifest("batch/v1", "Job", "j", minimum_of(4), spec={"parallelism": 4, "completions": completions})
        site.save(job)
        site.save(kueue_workload("w", {"main": 4}, status={"reclaimablePods": [{"name": "main", "count": reclaimed}]}))
        site.pods(" ".join("abcd"[:created]), MARKS, owner="Job/j")
        site.run()
        site.save(job | {"status": status})

        assert len(site.run()) == bound


@with_restarts
@pytest.mark.parametrize(
    ("completions", "metadata", "pod_set", "marks", "bound"),
    [
        (40, {}, {}, {}, 2),
        (40, minimum_of(2), {}, {}, 2),
        (40, minimum_of(3), {}, {}, 0),
        (40, {}, {}, in_group(VOLCANO_API, "g"), 0),
        (6, {}, {"count": 6, "minCount": 3, "admitted": {"count": 4}}, {}, 0),
        (4, {}, {}, {}, 0),
    ],
    ids=["sweep", "its minimum fits", "its minimum does not", "in a group", "partial admission", "all at once"],
)
def test_the_pods_of_a_sweep_start_alone_unless_it_names_a_minimum(
    restarts, completions, metadata, pod_set, marks, bound
):
    site = ForeignSite(2, restarts=restarts)
    site.save(kueue_workload("w", {"main": pod_set or 4}))
    site.pods("a b c d", merged(MARKS, marks), owner="Job/j")
    assert site.run() == {}

    site.save(manifest("batch/v1", "Job", "j", metadata, spec={"parallelism": 4, "completions": completions}))
    assert len(site.run()) == bound


def test_a_success_that_only_the_job_has_counted_is_not_counted_twice():
    site, job = ForeignSite(3), manifest("batch/v1", "Job", "j", spec={"parallelism": 3, "completions": 3})
    site.save(job)
    site.save(kueue_workload("w", {"main": 3}))
    site.pods("a b c", MARKS, owner="Job/j")
    site.run()
    site.api.finish(site.find(Pod, "a"), "Succeeded")
    site.save(job | {"status": {"succeeded": 1}})
    site.end("b c")
    site.pods("d", MARKS, owner="Job/j")

    assert site.run() == {}


@pytest.mark.parametrize("true", [None, ("Admitted",), EVICTED, ("Admitted", "Finished")])
@with_queues
def test_the_redis_cleanup_of_ray_is_a_pod_like_any_other_despite_the_marks_of_its_head(true, queues):
    site = ForeignSite(4, queues=queues)
    if true:
        site.save(kueue_workload("w", {"main": 2}, true=true))
    site.pods("cleanup", merged(merged(MARKS, TEAM), {"labels": {"ray.io/node-type": "redis-cleanup"}}))

    assert (site.run().keys(), bool(site.cluster.charges.charged("team"))) == ({"cleanup"}, bool(queues))


def test_pods_that_succeeded_in_an_earlier_admission_do_not_count():
    site = ForeignSite(2)
    site.save(kueue_workload("w", {"main": 2}))
    site.pods("a b", MARKS)
    for name in site.run():
        site.edit(name, start_time=time_of(site.now))
        site.api.finish(site.find(Pod, name), "Succeeded")
    site.save(kueue_workload("w", {"main": 2}, since=time_of(site.now + 5)))
    site.pods("c", MARKS)

    assert site.run() == {}


@pytest.mark.parametrize(("labels", "bound"), [({}, 1), ({"kueue.x-k8s.io/pod-group-name": "w"}, 0)])
def test_only_plain_pods_await_a_pod_set_that_has_no_pods_yet(labels, bound):
    site = ForeignSite(4)
    site.save(kueue_workload("w", {"driver": 1, "workers": 2}))
    site.pods("driver", merged(admitted_as("w", "driver"), {"labels": labels}))
    site.run()
    site.pods("w1", merged(admitted_as("w", "workers"), {"labels": labels}))
    assert len(site.run()) == bound

    site.pods("w2", merged(admitted_as("w", "workers"), {"labels": labels}))
    assert len(site.run()) == 3


@pytest.mark.parametrize(("policy", "bound"), [("OrderedReady", 1), ("Parallel", 0)])
def test_a_stateful_set_is_a_gang_if_it_creates_all_pods_at_once(policy, bound):
    site = ForeignSite(4)
    site.save(kueue_workload("w", {"main": 3}), ownerReferences=owned_by("StatefulSet", "s"))
    site.save(manifest("apps/v1", "StatefulSet", "s", spec={"replicas": 3, "podManagementPolicy": policy}))
    site.pods("s-0", MARKS, owner="StatefulSet/s")

    assert len(site.run()) == bound


def test_without_its_name_a_workload_is_found_by_its_owner_and_topology_is_read_from_the_pods():
    site = ForeignSite(1, 1, 2)
    site.pods("other", nodeSelector={RACK: "r4"})
    site.run()
    site.save(manifest("batch/v1", "Job", "j", spec={"parallelism": 2}))
    marks = merged(admitted_as(""), {"annotations": {"kueue.x-k8s.io/podset-required-topology": RACK}})
    site.pods("a b", marks, owner="Job/j")
    site.save(kueue_workload("job-j", {"main": 2}), ownerReferences=owned_by("Job", "j"))
    assert site.run().keys() == {"other"}

    site.end("other")
    assert site.run() == {"a": "n2", "b": "n2"}


@pytest.mark.parametrize(("admitted", "bound"), [({}, 0), ({"topologyAssignment": {"levels": [RACK]}}, 2)])
def test_a_required_level_is_ours_to_keep_unless_kueue_has_assigned_domains(admitted, bound):
    site = ForeignSite(1, 1)
    site.save(kueue_workload("w", {"main": {"count": 2, "topologyRequest": {"required": RACK}, "admitted": admitted}}))
    site.pods("a b", MARKS)

    assert len(site.run()) == bound


def test_the_pods_of_an_elastic_job_follow_the_slice_that_is_admitted():
    site, note = ForeignSite(4), {"kueue.x-k8s.io/workload-slice-name": "w"}
    site.save(kueue_workload("w", {"main": 1}), annotations=note)
    site.pods("a", merged(MARKS, {"annotations": note}))
    site.run()
    site.save(kueue_workload("w2", {"main": 3}), annotations=note)
    site.save(kueue_workload("w", {"main": 1}, true=("Admitted", "Finished")), annotations=note)
    site.pods("b c", merged(MARKS, {"annotations": note}))

    assert len(site.run()) == 3


@with_restarts
@with_queues
def test_its_pods_are_no_victims_and_queues_divide_what_they_leave(restarts, queues):
    site = ForeignSite(4, queues=queues, restarts=restarts)
    site.save(kueue_workload("w", {"main": 1}))
    site.pods("a", merged(MARKS, TEAM), gpus=3)
    site.run()
    site.pods("urgent", TEAM, gpus=2, priority=75, priorityClassName="high")
    charges = site.cluster.charges

    assert (site.run().keys(), site.victims) == ({"a"}, set())
    assert (charges.charged("team"), charges.total().get("gpu")) == ({}, 10**9 if queues else None)
    assert "admitted by Kueue" in gang_protection(site.cluster.jobs, [site.find(Pod, "a")])


@with_queues
def test_its_gpu_hours_are_under_its_name_also_on_a_node_that_is_down(queues):
    site = ForeignSite(4, queues=queues)
    site.save(kueue_workload("w", {"main": 1}))
    site.pods("a", merged(MARKS, TEAM), gpus=3)
    site.run()
    charges, used = site.cluster.charges, {("~Kueue", "default", "gpu"): 3 * 10**9}
    assert (charges.in_use(), charges.charged("team")) == (used, {})

    down = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
    site.put(read(merged(write(site.cluster.nodes["n0"].node), down)))
    assert charges.in_use() == used
    site.end("a")
    assert charges.in_use() == {}


@with_queues
@pytest.mark.parametrize(("gpus", "claimed", "starts"), [(2, 0, True), (1, 1, True), (3, 0, False), (0, 3, False)])
def test_a_pod_gets_no_more_gpus_than_its_template_has(queues, gpus, claimed, starts):
    site = ForeignSite(4, queues=queues)
    spec = {"containers": [{"name": "main", "image": "train", "resources": {"limits": {GPU: "2"}}}]}
    raw = kueue_workload("w", {"main": {"count": 1, "template": {"spec": spec}}})
    workload = read(merged(raw, {"metadata": {"namespace": "default", "uid": "w"}}))
    keep_only_requests(workload)
    site.put(workload)
    site.save(manifest(RESOURCES, "ResourceClaim", "c", spec=claim_spec(claimed or 1)))
    site.pods("a", MARKS, gpus=gpus, resourceClaims=[{"name": "gpu", "resourceClaimName": "c"}] if claimed else [])

    assert ("a" in site.run()) == starts
    assert starts or "asks for 1 gpu more than Kueue has admitted" in site.reasons["a"]
    assert "train" not in json.dumps(write(workload))


@pytest.mark.parametrize("owner", ["StatefulSet", "Job"])
def test_a_fraction_needs_no_annotation_in_the_template_that_kueue_copies_from_a_statefulset(owner):
    site = ForeignSite(4)
    site.cluster.jobs.kueue.refuses_fractions = False
    template = {"spec": {"containers": [{"name": "main"}]}}
    site.save(kueue_workload("w", {"main": {"count": 1, "template": template}}))
    site.pods("a", merged(MARKS, {"annotations": {"gpu-fraction": "0.5"}}), gpus=0, owner=f"{owner}/o")
    pod = read(write(site.find(Pod, "a")) | {"spec": template["spec"]})
    pod = with_fraction_claim(pod, fraction_request(pod))
    name = pod.spec.resource_claims[0].resource_claim_template_name
    site.save(manifest(RESOURCES, "ResourceClaimTemplate", name, spec={"spec": claim_spec(1)}))

    assert (beyond_admission(site.cluster, pod) is None) == (owner == "StatefulSet")


def asking_for_a_fraction(*, is_in_template):
    """Return a site with an admitted pod that has the claim which admission adds for its annotation."""
    site, notes = ForeignSite(4), {"annotations": {"gpu-fraction": "0.5"}}
    spec = {"resourceClaims": [{"name": "gpu-fraction", "resourceClaimTemplateName": "gpu-fraction-0.5"}]}
    template = {"metadata": notes, "spec": {"containers": [{"name": "main"}]} | (spec if is_in_template else {})}
    site.save(kueue_workload("w", {"main": {"count": 1, "template": template}}))
    site.save(manifest(RESOURCES, "ResourceClaimTemplate", "gpu-fraction-0.5", spec={"spec": claim_spec(1)}))
    site.pods("a", merged(MARKS, notes), containers=[{"name": "main"}], **spec)
    owner = {"apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "uid-a", "controller": True}
    site.save(manifest(RESOURCES, "ResourceClaim", "a-share", spec=claim_spec(1)), ownerReferences=[owner])
    created = {"resourceClaimStatuses": [{"name": "gpu-fraction", "resourceClaimName": "a-share"}]}
    site.save(merged(write(site.find(Pod, "a")), {"status": created}))
    return site


@pytest.mark.parametrize("is_in_template", [False, True])
def test_only_a_fraction_that_kueue_has_counted_starts(is_in_template):
    decided = asking_for_a_fraction(is_in_template=is_in_template).due(20)

    assert sum(len(one.assignments) for one in decided) == is_in_template


def test_a_fraction_waits_if_the_workload_shows_no_template():
    site = asking_for_a_fraction(is_in_template=True)
    site.save(kueue_workload("w", {"main": {"count": 1}}))

    assert beyond_admission(site.cluster, site.find(Pod, "a")).reason == "FractionNotSupported"


@pytest.mark.parametrize("is_in_template", [False, True])
def test_commands_show_such_a_fraction_and_a_setting_lets_it_start(is_in_template):
    text = as_list(map(write, asking_for_a_fraction(is_in_template=is_in_template).objects))

    def said(words):
        return dra(*words.split(), "-o", "json", "-f", "-", text=text).out

    assert json.loads(said("simulate --kueue-fractions warn"))["pending"] == []
    assert bool(json.loads(said("simulate"))["pending"]) != is_in_template
    for words in (
        "check",
        "explain pod a",
        "explain pod a --kueue-fractions warn",
        "simulate",
    ):
        assert ("Kueue does not count" in said(words)) != is_in_template, words


@pytest.mark.parametrize(
    ("kind", "label", "is_warned"),
    [("Job", "queue-name", True), ("Job", "x", False), ("Deployment", "queue-name", False)],
)
def test_check_finds_the_fraction_in_a_template_before_kueue_admits_it(kind, label, is_warned):
    spec = {"template": {"metadata": {"annotations": {"gpu-memory": "2000"}}}} | (
        {"suspend": True} if kind == "Job" else {}
    )
    raw = merged(
        manifests.workload(kind, "j", 1), {"metadata": {"labels": {f"kueue.x-k8s.io/{label}": "q"}}, "spec": spec}
    )

    assert ("Kueue does not count" in dra("check", "-", text=json.dumps(raw)).out) == is_warned


@pytest.mark.parametrize(("kind", "bound"), [("Pod", 1), ("Job", 3), ("JobSet", 3)])
def test_plain_pods_may_not_use_the_quota_of_reclaimed_ones(kind, bound):
    site, status = ForeignSite(4), {"reclaimablePods": [{"name": "main", "count": 2}]}
    site.save(kueue_workload("w", {"main": 3}, status=status), ownerReferences=owned_by(kind, "j"))
    site.pods("a b c", MARKS)

    assert len(site.run()) == bound


@pytest.mark.parametrize(("owner", "is_charged"), [(None, True), ("other", True), ("j", False)])
def test_marks_take_a_running_pod_out_of_its_queue_only_for_the_workload_of_its_owner(owner, is_charged):
    site = ForeignSite(4, queues=[QueueSet("team", 4)])
    site.save(manifest("batch/v1", "Job", "j", spec={"parallelism": 1}))
    site.pods("a", TEAM, owner="Job/j")
    site.run()
    if owner:
        site.save(kueue_workload("w", {"main": 1}), ownerReferences=owned_by("Job", owner))
    site.save(merged(write(site.find(Pod, "a")), {"metadata": MARKS}))

    assert bool(site.cluster.charges.charged("team")) == is_charged


@with_restarts
@pytest.mark.parametrize("count", [1, 2])
def test_no_more_pods_run_than_are_admitted(restarts, count):
    site = ForeignSite(8, restarts=restarts)
    site.save(kueue_workload("w", {"main": {"count": 5, "minCount": 1, "admitted": {"count": count}}}))
    site.pods("a b c d", MARKS)
    site.pods("stranger", admitted_as("w", "unknown"))
    assert site.run().keys() == {*"ab"[:count]}
    assert f'its pod set "main" is limited to {count}' in site.reasons["c"]

    site.save(kueue_workload("w", {"main": count + 1}))
    assert site.run().keys() == {*"abc"[: count + 1]}


@pytest.mark.parametrize("end", ["terminating", "failed", "gone"])
def test_a_replacement_starts_as_soon_as_a_member_ends(end):
    site = ForeignSite(8)
    site.save(kueue_workload("w", {"main": 2}))
    site.pods("b c", MARKS)
    site.run()
    site.pods("a", MARKS, priority=100)
    assert "a" not in site.run()

    if end == "terminating":
        site.save(write(site.find(Pod, "b")), deletionTimestamp=time_of(site.now + 600))
    elif end == "failed":
        site.edit("b", phase="Failed")
    else:
        site.end("b")
    assert "a" in site.run(2)


@pytest.mark.parametrize(("kind", "bound"), [("RayService", 2), ("RayJob", 1)])
def test_a_ray_service_may_run_twice_for_an_upgrade(kind, bound):
    site = ForeignSite(4)
    site.save(kueue_workload("w", {"main": 1}), ownerReferences=owned_by(kind, "r"))
    site.pods("a b c", MARKS)

    assert len(site.run()) == bound


def test_a_pod_that_kueue_has_reclaimed_does_not_stand_in_for_a_lost_one():
    site = ForeignSite(3)
    site.save(manifest("batch/v1", "Job", "j", spec={"parallelism": 3}))
    site.save(kueue_workload("w", {"main": 3}))
    site.pods("a b c", MARKS, owner="Job/j")
    site.run()
    site.api.finish(site.find(Pod, "a"), "Succeeded")
    site.pods("first second")
    site.run()
    site.save(kueue_workload("w", {"main": 3}, status={"reclaimablePods": [{"name": "main", "count": 1}]}))
    site.end("c")

    assert site.run().keys() == {"b", "first"}


@pytest.mark.parametrize("admitted", [{}, {"topologyAssignment": {"levels": [RACK]}}], ids=["flavor", "topology"])
def test_pods_with_claims_that_kueue_sends_to_one_gpu_say_what_helps(admitted):
    site = ForeignSite(1, 1)
    site.save(kueue_workload("w", {"main": {"count": 2, "admitted": admitted}}))
    for name in "ab":
        site.save(manifest(RESOURCES, "ResourceClaim", name, spec=claim_spec(1)))
        claims = [{"name": "gpu", "resourceClaimName": name}]
        site.pods(name, MARKS, gpus=0, nodeSelector={RACK: "r0"}, resourceClaims=claims)

    assert site.run() == {}
    assert "does not fit" in site.reasons["b"]
    assert ("use a ResourceFlavor without a topologyName" in site.reasons["b"]) == bool(admitted)


@pytest.mark.parametrize("marks", [MARKS, in_group(VOLCANO_API, "w"), in_group(COSCHEDULING_API, "w")])
def test_a_gang_of_any_system_is_shared_while_a_member_waits_for_another_scheduler(marks):
    site = ForeignSite(4)
    site.save(kueue_workload("w", {"main": 2}))
    for api in (VOLCANO_API, COSCHEDULING_API):
        site.save(other_group(api, "w", minMember=2))
    site.pods("ours", marks)
    site.pods("theirs", marks, schedulerName="default-scheduler")

    assert (site.run(), "left to default-scheduler" in site.reasons["ours"]) == ({}, True)
    assert is_shared(site.cluster, site.cluster.jobs.job_of(site.find(Pod, "ours")))


def test_its_devices_are_shown_under_its_name():
    site = ForeignSite(1, queues=[QueueSet("team", 4)])
    site.save(kueue_workload("w", {"main": 1}))
    site.pods("a", MARKS)
    site.run()
    html = site_of_objects(site.objects).get("/devices").html

    assert ("Kueue" in html, "other schedulers" in html) == (True, False)


def running_gang(restarts):
    site = ForeignSite(2, restarts=restarts)
    site.save(manifest("batch/v1", "Job", "j", spec={"parallelism": 2}))
    site.save(kueue_workload("w", {"main": 2}))
    site.pods("a b", MARKS, owner="Job/j")
    site.run()
    site.pods("rival")
    return site


@with_restarts
def test_a_lost_member_gets_its_place_back_and_a_broken_gang_is_left_to_kueue(restarts):
    site = running_gang(restarts)
    site.end("b")
    assert site.run().keys() == {"a"}
    site.pods("c", MARKS, owner="Job/j")
    assert site.run().keys() == {"a", "c"}

    site.end("c")
    assert (site.run(7200).keys(), site.victims) == ({"a", "rival"}, set())


@with_restarts
@pytest.mark.parametrize("first", ["workload", "pods", "condition"])
def test_nothing_is_held_for_pods_that_kueue_stops(restarts, first):
    site = running_gang(restarts)
    if first == "workload":
        site.save(kueue_workload("w", {"main": 2}, true=EVICTED))
    elif first == "condition":
        site.edit("b", conditions=(PodCondition("TerminationTarget", "True"),))
    site.end("b")
    if first == "pods":
        assert "rival" not in site.run(5)
        site.save(kueue_workload("w", {"main": 2}, true=EVICTED))

    assert "rival" in site.run(10)


@with_restarts
@pytest.mark.parametrize("queues", [(), [QueueSet("team", 1)]], ids=["no queues", "a borrower"])
def test_a_job_that_waits_reserves_room_until_kueue_takes_it_back(restarts, queues):
    site = ForeignSite(4, queues=queues, restarts=restarts)
    site.pods("long", merged(TEAM, {"annotations": {"dra-scheduler.dev/expected-run-time": "2h"}}))
    site.run()
    site.save(kueue_workload("w", {"main": 4}, priority=50))
    site.pods("a b c d", MARKS)
    site.run(1000)
    site.pods("later", TEAM, priority=50, priorityClassName="train")
    assert "later" not in site.run()

    site.save(kueue_workload("w", {"main": 4}, true=EVICTED))
    assert ("later" in site.run(), list(site.cluster.holds)) == (True, [])
    assert "was evicted by Kueue (Preempted)" in site.reasons["a"]


@pytest.mark.parametrize(("limit", "starts"), [(3600, True), (9000, False)])
def test_a_time_limit_lets_it_pass_a_reservation(limit, starts):
    site = ForeignSite(4)
    site.pods("long", {"annotations": {"dra-scheduler.dev/expected-run-time": "2h"}})
    site.run()
    site.pods("large", gpus=4)
    site.run(1000)
    used = {"accumulatedPastExecutionTimeSeconds": 100}
    site.save(kueue_workload("w", {"main": 1}, since=time_of(site.now), status=used, maximumExecutionTimeSeconds=limit))
    site.pods("a", MARKS)

    assert end_of(site.cluster.jobs, site.find(Pod, "a"), site.now) == (site.now + limit - 100, True)
    assert ("a" in site.run()) == starts


@pytest.mark.parametrize("kind", ["LWS", "JobSet", "MPI"])
def test_a_workload_in_stages_starts_with_room_for_all_and_leaves_nothing_held(kind):
    wishes = (
        Wish("first", "Pod", "team", gpus=2, run_time=100),
        Wish("staged", kind, size=3, is_staged=True, warm_up=5, source=KUEUE),
        Wish("next", "Pod", "team", gpus=4),
    )
    steps = [(0, "submit", "first"), (5, "submit", "staged"), (50, "restart"), (300, "submit", "next")]
    steps = tuple(Step(*one) for one in (*steps, (400, "take back", "staged")))
    history, found = judged(Plan((NodeSet("n", 4, has_dra=True),), (QueueSet("team", 4, inf),), wishes, steps))
    bound = {one.pod: time for time, one in history if isinstance(one, ev.Bound)}
    staged = [time for name, time in bound.items() if name.startswith("staged")]

    assert found == []
    assert (len(staged) >= 3, min(staged) >= 100, 400 < bound["next"] < 415) == (True, True, True)


def test_a_sweep_goes_on_without_its_failed_index():
    wish = Wish("sweep", "Gang", size=3, source=KUEUE, is_sweep=True, ignores_disruptions=True)
    steps = ((0, "submit"), (50, "crash"), (100, "delete"), (101, "delete"))
    steps = tuple(Step(time, verb, "sweep") for time, verb in steps)
    history, found = judged(Plan((NodeSet("n", 4, has_dra=True),), (), (wish,), steps))

    assert (found, sum(time > 100 for time, one in history if isinstance(one, ev.Bound))) == ([], 2)


def test_commands_and_pages_show_the_workload_without_a_queue():
    site = ForeignSite(3, queues=[QueueSet("team", 4)])
    site.save(kueue_workload("w", {"main": 4}))
    site.pods("a b c d", MARKS)
    text, pages = as_list(map(write, site.objects)), site_of_objects(site.objects)

    for words in ("simulate", "explain workload/w", "check"):
        assert "room for 3 of 4 pods" in dra(*words.split(), "-f", "-", text=text).out, words
    assert json.loads(dra("explain", "pod", "a", "-o", "json", "-f", "-", text=text).out)["queues"] == []
    assert [one["name"] for one in json.loads(dra("queues", "-f", "-", text=text).out)] == ["team"]
    assert "admitted by Kueue" in pages.get("/jobs/default/w/Workload.kueue.x-k8s.io").html
    assert "does not exist" not in pages.get("/queues").html


def test_the_list_of_gangs_has_the_reason_of_the_pods_and_no_finished_workload():
    site = ForeignSite(3)
    site.save(kueue_workload("w", {"main": 4}))
    site.save(kueue_workload("old", {"main": 2}, true=("Admitted", "Finished")))
    site.pods("a b c d", MARKS)
    site.pods("y z", admitted_as("old"))
    why = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "room for 3"}
    said = {name: {"phase": "Succeeded"} if name in "yz" else {"conditions": [why]} for name in "abcdyz"}
    raws = [write(one) for one in site.objects]
    text = as_list(
        merged(one, {"status": said[one["metadata"]["name"]]}) if one["kind"] == "Pod" else one for one in raws
    )

    listed = json.loads(dra("gangs", "-f", "-", text=text).out)

    assert [(one["name"], one["message"]) for one in listed] == [("w", "room for 3")]


def test_a_scheduler_resumes_from_a_recording_with_a_held_place():
    site = running_gang(restarts=False)
    site.end("b")
    site.run(1)
    site.resume()
    site.pods("c", MARKS, owner="Job/j")

    assert site.run().keys() == {"a", "c"}
