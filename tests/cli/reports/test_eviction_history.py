"""Why pods were evicted, and for whom, from what the operator leaves behind."""

import pytest
from msgspec.structs import replace

from dra_cases.command import as_list, dra
from dra_cases.web_sites import NOW, site_of_objects
from dra_operator.roles.binder.role import EventReport
from dra_reports.listings.eviction_history import MOST_KEPT, recent_evictions
from dra_reports.listings.job_list.returning_jobs import returning_jobs
from dra_scheduling.cycle.evictions.past_evictions import history_key
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.bindrequests import BindPromise, BindRequest, BindRequestSpec, BindRequestStatus, Victim
from dra_scheduling.model.crds.eviction_records import (
    EvictedFor,
    EvictedPod,
    EvictionRecord,
    EvictionRecordSpec,
    EvictionRecordStatus,
    PastEviction,
)
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.events import InvolvedObject, KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, PodCondition, PodSpec, PodStatus
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.victims.eviction_backoff import record_key
from dra_scheduling.wire import key_of, write

SPEC = PodSpec(scheduler_name="dra-scheduler")
OWNER = OwnerReference("apps/v1", "ReplicaSet", "web", "web-uid", controller=True)
WINNER = Pod(ObjectMeta(name="urgent", namespace="b", uid="urgent"), SPEC)


def member(name, node="", **annotations):
    metadata = ObjectMeta(name=name, namespace="a", uid=name, owner_references=(OWNER,), annotations=annotations)
    return Pod(metadata, replace(SPEC, node_name=node))


def promise(victim, phase=""):
    terms = BindPromise(reason="Reclaim", victims=(Victim(*victim.key, victim.metadata.uid),))
    spec = BindRequestSpec("urgent", "n1", "urgent", promise=terms)
    return BindRequest(ObjectMeta(name="urgent", namespace="b"), spec, BindRequestStatus(phase))


class Reported(list):
    report = list.append


def event_of(victim):
    """The Event that the binder writes."""
    reported = Reported()
    EventReport(reported).evicted(promise(victim), WINNER, victim, "Reclaim")
    one = reported[0]
    metadata = ObjectMeta(name=one.name, namespace="a", annotations=one.annotations)
    return KubernetesEvent(
        metadata, InvolvedObject("Pod", *victim.key, one.regarding.uid), one.reason, one.message, NOW
    )


def terminating(pod):
    status = PodStatus(conditions=(PodCondition("DisruptionTarget", "True", "EvictionByEvictionAPI"),))
    return Pod(replace(pod.metadata, deletion_timestamp=NOW), pod.spec, status)


def test_a_view_that_opens_later_knows_why_and_for_whom():
    site = site_of_objects([event_of(member("web-1", "n1")), member("web-2"), WINNER])

    [one] = recent_evictions(site.snapshot)

    assert (one.pod.name, one.node, one.reason, one.preemptor) == ("web-1", "n1", "Reclaim", WINNER.key)
    assert "/pods/a/web-2" in site.get("/pods/a/web-1").html
    assert "/pods/b/urgent" in site.get("/pods/a/web-2").html
    assert "Evicted for it" in site.get("/pods/b/urgent").html


@pytest.mark.parametrize("groups", [[], [PodGroup(ObjectMeta(name="g", namespace="a"))]])
def test_a_group_has_the_evictions_of_pods_that_are_gone(groups):
    site = site_of_objects([event_of(member("g-0", "n1", **{"pod-group-name": "g"})), WINNER, *groups])

    assert "/pods/b/urgent" in site.get("/jobs/a/g/PodGroup").html
    assert recent_evictions(site.snapshot)[0].job == (JobKey("a", "g") if groups else None)


def test_a_promise_is_no_eviction_until_it_is_carried_out():
    victim = member("web-1", "n1")
    site = site_of_objects([victim, WINNER, promise(victim)])
    assert recent_evictions(site.snapshot) == []

    site.snapshot.add([promise(victim, "Failed")])

    assert recent_evictions(site.snapshot) == []


@pytest.mark.parametrize("order", ["pod promise", "promise pod", "event pod promise", "pod promise event"])
def test_an_eviction_is_one_row_in_any_order_and_outlasts_its_sources(order):
    victim = member("web-1", "n1")
    sources = {"pod": terminating(victim), "promise": promise(victim, "Pending"), "event": event_of(victim)}
    snapshot = site_of_objects([victim, WINNER]).snapshot
    recent_evictions(snapshot)

    snapshot.add(sources[name] for name in order.split())
    assert [one.is_under_way for one in recent_evictions(snapshot)] == [True]
    for value in sources.values():
        snapshot.change(type(value), key_of(value), None)

    assert [(one.node, one.reason, one.preemptor, one.is_under_way) for one in recent_evictions(snapshot)] == [
        ("n1", "Reclaim", ObjectKey("b", "urgent"), False)
    ]


@pytest.mark.parametrize(
    ("others", "said"), [([WINNER], ">Pod b/urgent</a>, 2h ago"), ([], "for b/pod-urgent, 2h ago")]
)
def test_without_an_event_the_record_says_whom_a_job_made_room_for(others, said):
    successor = member("web-2")
    site = site_of_objects([successor, *others])
    own, winner = (record_key(site.snapshot.cluster, pod) for pod in (successor, WINNER))
    spec = EvictionRecordSpec(evicted_for=(EvictedFor(record=str(winner), time="2026-01-01T10:00:00Z"),))

    site.snapshot.add([EvictionRecord(ObjectMeta(name=own.name, namespace=own.namespace), spec)])

    assert said in site.get("/pods/a/web-2").html


def test_only_evictions_count_and_only_so_many():
    event = event_of(member("web-1", "n1"))
    snapshot = site_of_objects([replace(event, reason="EvictionFailed")]).snapshot
    assert recent_evictions(snapshot) == []

    snapshot.add(replace(event, involved_object=InvolvedObject("Pod", "a", f"p{n}")) for n in range(2 * MOST_KEPT))

    assert MOST_KEPT <= len(recent_evictions(snapshot)) <= MOST_KEPT * 1.1


@pytest.mark.parametrize(
    ("reason", "message", "known"),
    [
        ("Preempted", "Preempted by pod b/m on node n (reason: Reclaim)", "Preempted"),
        ("StaleGangEvicted", "below its minimum", "Stale"),
        ("FaultyPodEvicted", "its device is tainted", "DeviceFault"),
    ],
)
def test_an_event_without_annotations_gives_its_reason_and_its_message_as_it_is(reason, message, known):
    event = event_of(member("web-1", "n1"))
    event = replace(event, metadata=replace(event.metadata, annotations={}), reason=reason, message=message)

    (one,) = recent_evictions(site_of_objects([event]).snapshot)

    assert (one.reason, one.message, one.preemptor) == (known, message, None)


def history(**rest):
    pods = (EvictedPod(name="web-1", uid="web-1", node="n1", owner="Job/web"),)
    times = {"time": "2025-12-25T12:00:00Z", "until": "2025-12-25T12:00:00Z"}
    entry = PastEviction(**times, reason="Reclaim", made_room_for="Job b/train", preemptor="b/train-0", pods=pods)
    spec = EvictionRecordSpec(job=OwnerReference("batch/v1", "Job", "web"))
    return EvictionRecord(ObjectMeta(name="r", namespace="a"), spec, EvictionRecordStatus((replace(entry, **rest),)))


@pytest.mark.parametrize("page", ["/jobs/a/pg-web-j/PodGroup", "/pods/a/web-1", "/evictions"])
def test_a_week_later_the_pages_have_the_eviction_from_its_record(page):
    owner = OwnerReference("batch/v1", "Job", "web", "j", controller=True)
    site = site_of_objects([history(), PodGroup(ObjectMeta(name="pg-web-j", namespace="a", owner_references=(owner,)))])

    html = site.get(page).html

    assert [text for text in ("7d ago", "Reclaim", '"For">Job b/train<') if text not in html] == []


@pytest.mark.parametrize(("resumed_at", "is_cause"), [("", True), (NOW, False)])
def test_an_eviction_before_the_last_start_does_not_explain_missing_pods(resumed_at, is_cause):
    job = BatchJob(ObjectMeta(name="web", namespace="a"))
    snapshot = site_of_objects([history(time=NOW, until=NOW, resumed_at=resumed_at), job]).snapshot

    assert ("evicted for Job b/train;" in str(returning_jobs(snapshot))) == is_cause


@pytest.mark.parametrize(("name", "is_known"), [("job/web", True), ("pod/web-1", True), ("deploy/web", False)])
def test_explain_answers_for_what_is_gone(name, is_known):
    ended = dra("explain", name, "-n", "a", "-f", "-", "--now", NOW, "-o", "table", text=as_list([write(history())]))

    line = "Evicted 7d ago, at 2025-12-25T12:00:00Z, for Job b/train (Reclaim). Pods: web-1."
    assert (line in ended.out, ended.code) == (is_known, 2)


@pytest.mark.parametrize(("created", "is_earlier"), [("2025-12-24T00:00:00Z", False), ("2025-12-26T00:00:00Z", True)])
def test_explain_says_which_evictions_were_those_of_a_deleted_job_of_the_same_name(created, is_earlier):
    metadata = {"name": "web", "namespace": "a", "creationTimestamp": created}
    template = {"spec": {"restartPolicy": "Never", "containers": [{"name": "main", "image": "web"}]}}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": {"template": template}}
    text = as_list([write(history(resumed_at="2025-12-27T00:00:00Z")), job])

    table, record = (
        dra("explain", "job/web", "-n", "a", "-f", "-", "--now", NOW, "-o", one, text=text).out
        for one in ("table", "json")
    )

    said = "An earlier Job of the same name" in table, "It ran again" not in table, "ofEarlierWorkload" in record
    assert said == (is_earlier,) * 3


def test_the_page_of_a_replacement_names_the_hidden_job_that_its_workload_was_evicted_for():
    owner = OwnerReference("batch/v1", "Job", "web", "j", controller=True)
    pod = Pod(ObjectMeta(name="web-2", namespace="a", uid="web-2", owner_references=(owner,)), SPEC)
    record = replace(
        history(pods=(EvictedPod(name="web-1"),)), metadata=ObjectMeta(name=history_key("a", owner).name, namespace="a")
    )

    assert "for Job b/train (Reclaim)" in site_of_objects([record, pod]).get("/pods/a/web-2").html
