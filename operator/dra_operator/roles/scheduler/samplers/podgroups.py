"""Reports on the groups that have changed, on the scheduling thread and at intervals, and counts those that wait."""

import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from dra_operator.logs import log
from dra_operator.metrics import WAITING_GANGS
from dra_operator.roles.scheduler.samplers.queue_positions import QueuePositionSampler
from dra_reports.status.group_status import GroupReport, child_reports, group_report
from dra_reports.status.mixed_groups import PodNote, mixed_notes
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import Decisions, PodCondition
from dra_scheduling.gangs.foreign_members import is_foreign_member
from dra_scheduling.jobs.job import COMPOSITE_GROUP, KUBERNETES_GROUP, POD_GROUP, DisruptionMode, JobKey
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import DISRUPTION_TARGET
from dra_scheduling.model.shards import Shard
from dra_scheduling.state.assignments import Assignment

SAMPLE_SECONDS = 1.0
PREEMPTED = Condition(DISRUPTION_TARGET, "True", "PreemptionByScheduler", "all pods are evicted for another job")

_log = log("groups")


@dataclass(eq=False)
class GroupSampler:
    """The sampler of groups. With `line`, the reports on those that wait have their queue positions.

    It calls `deliver` with each changed group that has an object; its report is None if it is gone or not ours.
    `note` gets each changed group of Kubernetes, with the conditions that are to be written on its members.
    """

    cluster: Cluster
    deliver: Callable[[Sequence[tuple[JobKey, GroupReport | None]]], None]
    line: QueuePositionSampler | None = None
    shard: Shard | None = None
    note: Callable[[JobKey, Sequence[PodNote]], None] = lambda _key, _notes: None

    def __post_init__(self) -> None:
        self._had_members: set[JobKey] = set()
        self._due = 0.0
        self._changed: set[JobKey] = set()
        self._refusals: dict[JobKey, dict[ObjectKey, PodCondition]] = {}
        self._victims: dict[JobKey, str] = {}
        """For each group that is being evicted as a whole, the UID of one of its victims."""
        self._counted: dict[JobKey, str] = {}
        self._grace_ends: dict[JobKey, float] = {}
        """By gang, when the grace period of a member ends next. It may be stale from then on, with no event."""
        self.cluster.jobs.group_watchers.append(self._changed.add)
        self.cluster.faults.watchers.append(self._pod_changed)
        self.cluster.charges.protection.watchers.append(self._protection_changed)

    def _protection_changed(self, keys: Iterable[ObjectKey]) -> None:
        for key in keys:
            self._pod_changed(key)

    def decided(self, decisions: Decisions) -> None:
        """Note why members wait, and which groups are victims."""
        jobs = self.cluster.jobs
        for outcome in (*decisions.outcomes, *(one for order in decisions.node_claims for one in order.nominated)):
            if (membership := jobs.membership(outcome.pod)) is not None:
                self._changed.add(membership.job)
                if not isinstance(outcome, Assignment):
                    self._refusals.setdefault(membership.job, {})[outcome.pod.key] = outcome
        if self.line is not None:
            self.line.refused(one.pod for one in decisions.conditions)
        for pod in filter(None, (self.cluster.pod(one.key) for one in decisions.victims)):
            if (job := jobs.group_of(pod)) is not None and job.disruption is DisruptionMode.ALL:
                self._victims[job.key] = pod.metadata.uid
                self._changed.add(job.key)

    def unmarked(self, decisions: Decisions) -> frozenset[str]:
        """Return the UIDs of the refused pods whose group has `markUnschedulable: false`."""
        jobs = ((one.pod, self.cluster.jobs.group_of(one.pod)) for one in decisions.conditions)
        return frozenset(pod.metadata.uid for pod, job in jobs if job is not None and not job.marks_unschedulable)

    def run(self, now: float) -> float:
        """Take a sample if one is due, and return when the next one is. No statement may be open."""
        self.cluster.charges.settle_protection()
        if now >= self._next_time():
            self._due = now + SAMPLE_SECONDS
            try:
                self.deliver(self._sample(now))
            except Exception as error:  # noqa: BLE001  scheduling goes on without a report
                _log.error("the state of the groups could not be read", exc_info=error)
        return self._next_time()

    def _pod_changed(self, key: ObjectKey) -> None:
        if (pod := self.cluster.pod(key)) and (membership := self.cluster.jobs.membership(pod)):
            self._changed.add(membership.job)

    def _next_time(self) -> float:
        if self._changed:
            return self._due
        return max(self._due, min((math.inf if self.line is None else self.line.due, *self._grace_ends.values())))

    def _sample(self, now: float) -> list[tuple[JobKey, GroupReport | None]]:
        line = self.line
        self._changed.update(key for key, end in self._grace_ends.items() if end <= now)
        self._grace_ends = {key: end for key, end in self._grace_ends.items() if key not in self._changed}
        changed = sorted(self._changed.union(line.run(now) if line else ()))
        self._changed.clear()
        for key in (one for one in changed if one.kind in {KUBERNETES_GROUP, COMPOSITE_GROUP}):
            job = self.cluster.jobs.get(key)
            self.note(key, tuple(mixed_notes(self.cluster, job, sees_all=self.shard is None)) if job else ())
        reports = self._reports(changed, now)
        if line is None:
            return reports
        # The groups below a CompositePodGroup wait as one job.
        places = {
            key: line.note(key, now, is_waiting=bool(one and one.is_in_line)) for key, one in reports[: len(changed)]
        }
        return [(key, replace(one, line=places[key]) if one and places.get(key) else one) for key, one in reports]

    def _reports(self, changed: Sequence[JobKey], now: float) -> list[tuple[JobKey, GroupReport | None]]:
        reports = {key: self._report(key, now) for key in changed}
        for key in changed:
            if key.kind == COMPOSITE_GROUP and reports[key] and (job := self.cluster.jobs.get(key)):
                reports |= {one.key: one for one in child_reports(self.cluster, job, self._refusals.get(key, {}))}
        return list(reports.items())

    def _report(self, key: JobKey, now: float) -> GroupReport | None:
        cluster, refusals, victim = self.cluster, self._pending_refusals(key), self._victims.pop(key, "")
        job = cluster.jobs.get(key)
        if job is None or key not in cluster.jobs.groups:
            self._had_members.discard(key)
            faults = (cluster.jobs.job_of(one.pod).fault for one in refusals.values() if job is None)
            self._count(key, next((fault.reason for fault in faults if fault), ""))
            return None
        members = cluster.jobs.members(job)
        is_ours = not all(is_foreign_member(cluster, pod) for pod in members)
        if self._is_elsewhere(key, is_ours=is_ours) or (
            not is_ours and (members or (key.kind != POD_GROUP and not victim))
        ):
            self._count(key, "")
            return None
        report = group_report(cluster, job, refusals, now)
        ends = (seconds_of(pod.metadata.deletion_timestamp) for pod in members if pod.metadata.is_deleting)
        if job.is_gang and (coming := [end for end in ends if end > now]):
            self._grace_ends[key] = min(coming)
        self._count(key, report.scheduled.reason if report.is_waiting and job.is_gang else "")
        if victim and (not report.scheduled.is_true or any(pod.metadata.uid == victim for pod in members)):
            self._victims[key] = victim
            return replace(report, disruption=PREEMPTED)
        return report

    def _is_elsewhere(self, key: JobKey, *, is_ours: bool) -> bool:
        """Whether it may be another shard's group, which looks empty here."""
        if self.shard is None:
            return False
        labels = self.cluster.jobs.groups[key].metadata.labels
        if self.shard.label in labels:
            return not is_ours and not self.shard.has(labels)
        if is_ours:
            self._had_members.add(key)
        return key not in self._had_members

    def _pending_refusals(self, key: JobKey) -> dict[ObjectKey, PodCondition]:
        """Return the latest refusals of the group's pending members, and forget the others."""
        cluster, known = self.cluster, self._refusals.pop(key, {})
        pods = (pod for pod in map(cluster.pod, known) if pod is not None and cluster.is_pending(pod))
        kept = {pod.key: known[pod.key] for pod in pods if (one := cluster.jobs.membership(pod)) and one.job == key}
        if kept:
            self._refusals[key] = kept
        return kept

    def _count(self, key: JobKey, reason: str) -> None:
        if before := self._counted.pop(key, ""):
            WAITING_GANGS.labels(before).dec()
        if reason:
            self._counted[key] = reason
            WAITING_GANGS.labels(reason).inc()
