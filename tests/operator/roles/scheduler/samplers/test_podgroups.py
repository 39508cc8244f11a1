"""What is reported of groups, and the status that follows from it."""

import math

import pytest

from dra_builders.gpu_worlds import queue
from dra_builders.groups import pod_group
from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects
from dra_operator.metrics import REGISTRY
from dra_operator.roles.scheduler.samplers.podgroups import PREEMPTED, GroupSampler
from dra_reports.status.group_status import GroupReport, kubernetes_conditions, pod_group_status
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.podgroups import PodGroupStatus
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroupStatus
from dra_scheduling.wire import write_value

NOW, LATER = "2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z"
TWO: Json = {"count": 2, "group": "g"}


class Sampled:
    """A node of 4 CPUs and a world, after one cycle and one sample."""

    def __init__(self, **world: Json) -> None:
        self.loop = Scheduler()
        self.reports: dict[JobKey, GroupReport | None] = {}
        self.sampler = GroupSampler(self.loop.cluster, self.reports.update)
        for value in objects({"nodes": {"n": {"cpu": 4}}, **world}):
            self.loop.observe(ObjectChanged(value), 0)
        self.loop.observe(LeadershipChanged(is_leading=True), 0)
        self.sampler.decided(self.loop.decide(10))
        assert self.sampler.run(10) == math.inf

    @property
    def report(self) -> GroupReport:
        (found,) = filter(None, self.reports.values())
        return found


@pytest.mark.parametrize(
    ("group", "pods", "reasons"),
    [
        ({"min": 2}, {"runs": "n"}, "Scheduled MinimumReached"),
        ({"min": 2}, {}, "GangBeingBound"),
        ({"min": 2}, {"cpu": 3}, "GangDoesNotFit"),
        ({"min": 2**31 - 1}, {}, "GangIncomplete"),
        ({"min": 3}, {"runs": "n"}, "GangIncomplete BelowMinimum MinimumReached"),
        ({"min": 2}, {"namespace": "other"}, "NoPods"),
        ({"min": 2, "required": "rack"}, {}, "TopologyUnknown"),
        ({"subgroups": {"a": {"parent": "b"}, "b": {"parent": "a"}}}, {}, "PodGroupInvalid"),
    ],
)
def test_the_status_says_why_and_is_written_once(group: Json, pods: Json, reasons: str) -> None:
    report = Sampled(groups={"g": group}, pods={"p": TWO | pods}).report

    status = pod_group_status(report, PodGroupStatus((Condition("Foreign", reason="Kept"),)), NOW)

    assert [one.reason for one in status.conditions] == ["Kept", *reasons.split()]
    assert pod_group_status(report, status, LATER) == status


def test_a_gang_is_reported_as_stale_once_a_member_outlasts_its_grace_period() -> None:
    member = {"group": "g", "runs": "n"}
    stuck = member | {"metadata": {"deletionTimestamp": "1970-01-01T00:02:00Z"}}
    sampled = Sampled(groups={"g": {"min": 2}}, pods={"a": member, "b": member})
    sampled.loop.observe(ObjectChanged(*objects({"pods": {"b": stuck}})), 20)

    assert (sampled.sampler.run(20), sampled.report.stale) == (120, None)
    assert sampled.sampler.run(120) == math.inf
    assert sampled.report.stale.reason == "BelowMinimum"


def test_the_status_has_the_figures_and_reasons_of_kai() -> None:
    spec = {"resources": {"cpu": {"quota": 2000, "limit": 2000}}}
    limited = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "q"}, "spec": spec}
    pods = {"p": TWO, "r": {"group": "g", "runs": "n"}}
    report = Sampled(objects={"q": limited}, groups={"g": {"min": 3, "queue": "q"}}, pods=pods).report

    status = pod_group_status(report, PodGroupStatus(), NOW)

    assert write_value(status.resources_status) == {"requested": {"cpu": "3"}, "allocated": {"cpu": "1"}}
    assert status.scheduling_conditions[0].reasons[0].reason == "OverLimit"


def test_the_details_are_those_of_the_queue_that_refuses_and_stay_with_their_message() -> None:
    queues = {
        "top": queue("top", {"resources": {"cpu": {"quota": 1000, "limit": 2000}}}),
        "q": queue("q", {"spec": {"parentQueue": "top"}}),
    }
    first, later = (
        Sampled(objects=queues, groups={"g": {"min": 3, "queue": "q"}}, pods={"p": TWO | {"count": count}}).report
        for count in (4, 5)
    )

    status = pod_group_status(first, PodGroupStatus(), NOW)

    written: Json = write_value(status.scheduling_conditions[0].reasons[0])
    figures = written["details"]["queueDetails"]
    assert figures.pop("name") == "top"
    assert {name: one["cpu"] for name, one in figures.items() if one} == {
        "queueRequestedResources": "4",
        "queueDeservedResources": "1",
        "queueAllocatedResources": "0",
        "queueAllocatedNonPreemptibleResources": "0",
        "queueResourceLimits": "2",
        "podGroupRequestedResources": "3",
    }
    assert pod_group_status(later, status, LATER).scheduling_conditions == status.scheduling_conditions


def test_a_preemption_delay_is_a_reason_of_its_own() -> None:
    group = pod_group("g", {}) | {"spec": {"minMember": 2, "preemptionDelay": "5m"}}
    report = Sampled(objects={"g": group}, pods={"low": {"count": 4, "runs": "n"}, "p": TWO | {"priority": 9}}).report

    (condition,) = pod_group_status(report, PodGroupStatus(), NOW).scheduling_conditions

    assert [one.reason for one in condition.reasons] == ["PodSchedulingErrors", "PreemptionDelayNotElapsed"]


def test_the_group_of_another_scheduler_is_left_alone() -> None:
    sampled = Sampled(groups={"g": {"min": 2}}, pods={"p": TWO | {"spec": {"schedulerName": "other"}}})

    assert list(sampled.reports.values()) == [None]


def test_a_missing_group_counts_once_and_only_while_pods_wait() -> None:
    def waiting() -> float:
        return REGISTRY.get_sample_value("dra_scheduler_waiting_gangs", {"reason": "PodGroupNotCreated"}) or 0

    before = waiting()
    sampled = Sampled(pods={"p": TWO})
    assert waiting() == before + 1

    for pod in sampled.loop.cluster.pending():
        sampled.loop.observe(ObjectRemoved(pod), 10)
    sampled.sampler.run(sampled.sampler.run(10))
    assert waiting() == before


def test_a_group_that_comes_after_its_pods_is_not_reported_as_missing() -> None:
    sampled = Sampled(pods={"p": TWO})

    for value in objects({"groups": {"g": {"min": 2}}}):
        sampled.loop.observe(ObjectChanged(value), 11)
    sampled.sampler.run(11)

    assert sampled.report.scheduled.reason == "Pending"


def test_a_group_of_kubernetes_stays_scheduled() -> None:
    """U28 of kube-scheduler's tables."""
    before = KubernetesPodGroupStatus((Condition("PodGroupInitiallyScheduled", "True"),))
    report = Sampled(groups={"g": {"min": 3}}, pods={"p": TWO}).report

    assert kubernetes_conditions(report, before, "v1beta1", NOW) == before.conditions


def test_a_group_that_is_evicted_as_a_whole_is_a_disruption_target() -> None:
    spec: Json = {"schedulingPolicy": {"basic": {}}, "disruptionMode": {"all": {}}}
    metadata = {"name": "g", "namespace": "default"}
    group = {"apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup", "metadata": metadata, "spec": spec}
    low = {"count": 4, "runs": "n", "spec": {"schedulingGroup": {"podGroupName": "g"}}}

    report = Sampled(objects={"g": group}, pods={"low": low, "high": {"priority": 9}}).report

    assert kubernetes_conditions(report, KubernetesPodGroupStatus(), "v1beta1", "")[-1] == PREEMPTED
