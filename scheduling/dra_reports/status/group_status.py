"""The state of a group as people see it: in its status, in metrics and in `dra gangs`.

`status.schedulingConditions` says why a group waits in the form that tools for KAI read.
"""

import math
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

import msgspec
from msgspec.structs import replace

from dra_reports.status.fault_messages import fault_condition
from dra_reports.status.position_format import IN_LINE, position_condition
from dra_reports.status.waiting_jobs import is_in_no_line
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.gangs.topology_domains import levels_of
from dra_scheduling.jobs import staleness
from dra_scheduling.jobs.job import COMPOSITE_GROUP, Job, JobKey
from dra_scheduling.jobs.members.membership import NOT_CREATED, has_completed
from dra_scheduling.jobs.members.reached_minimums import REACHED, reached_minimums
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.ready_backoff import NEVER_READY
from dra_scheduling.jobs.sources.kubernetes_podgroups import object_of
from dra_scheduling.model.conditions import Condition, condition_of, with_condition, without_condition
from dra_scheduling.model.crds import podgroups
from dra_scheduling.model.crds.podgroups import GroupResources, PodGroupStatus, ReasonDetails, SchedulingCondition
from dra_scheduling.model.device_faults import DEVICE_FAULT
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kubernetes_groups import SCHEDULED_CONDITIONS, KubernetesPodGroupStatus
from dra_scheduling.model.pods import DISRUPTION_TARGET, Pod
from dra_scheduling.queues.queue_status import figures_of, quantities
from dra_scheduling.state.assignments import Nominated, PreemptionDelay, Refused

KAI_REASONS = frozenset({OVER_QUOTA, OVER_LIMIT, "QueueDoesNotExist"})
SCHEDULED, UNSCHEDULABLE = "Scheduled", "Unschedulable"
NO_PODS, BEING_BOUND, PENDING, INCOMPLETE = "NoPods", "GangBeingBound", "Pending", "GangIncomplete"
PASSING_REASONS = frozenset({NO_PODS, BEING_BOUND, PENDING, INCOMPLETE, "ClaimNotCreated"})
"""Every gang goes through these on its way."""
UNDECIDED = Condition(SCHEDULED, "False", PENDING, "no decision yet")


class GroupReport(msgspec.Struct, frozen=True, kw_only=True):
    """The state of a group, in pods. The conditions have no times; `disruption` is set once it is a victim."""

    key: JobKey
    uid: str
    placed: int
    pending: int
    scheduled: Condition
    stale: Condition | None
    resources: GroupResources
    details: ReasonDetails | None = None
    delay: PreemptionDelay | None = None
    disruption: Condition | None = None
    reached: Condition | None = None
    fault: Condition | None = None
    never_ready: Condition | None = None
    line: podgroups.QueuePosition | None = None
    """Of a waiting group; None as long as its position has not been worked out."""
    lacks_queue: bool = False

    @property
    def is_waiting(self) -> bool:
        """Whether pods of its minimum are pending."""
        return bool(self.pending) and not self.scheduled.is_true

    @property
    def is_in_line(self) -> bool:
        """Whether it waits in a queue that exists."""
        return self.is_waiting and not self.lacks_queue


def group_report(
    cluster: Cluster, job: Job, waiting: Mapping[ObjectKey, PodCondition], now: float = -math.inf
) -> GroupReport:
    """Return the report on a group, given the latest decisions about pending pods."""
    jobs = cluster.jobs
    report = _report(cluster, job, jobs.members(job), waiting)
    may_be_stale = job.is_gang and staleness.grace_of(job) < math.inf
    cluster.charges.settle_protection()
    granted = cluster.charges.protection.as_granted(job)
    reached = reached_minimums(jobs, granted, cluster.reached_minimums.get(job.key)) if may_be_stale else None
    if reached is None:
        return report
    stale = staleness.stale_condition(jobs, job, reached, now, cluster.blocked.delays_staleness)
    return replace(report, stale=stale and _named(cluster, job, stale), reached=reached.condition)


def child_reports(cluster: Cluster, job: Job, waiting: Mapping[ObjectKey, PodCondition]) -> Iterator[GroupReport]:
    """Yield a report on each group below a CompositePodGroup."""
    jobs, by_leaf = cluster.jobs, dict[str, list[Pod]]()
    for pod in jobs.members(job):
        by_leaf.setdefault(jobs.leaf_of(job, pod), []).append(pod)
    for group in (one for child in job.root.children for one in child.walk()):
        key = object_of(job, group.name)
        part = replace(job, key=key, uid=jobs.groups[key].metadata.uid, root=replace(group, name=""))
        yield _report(cluster, part, [pod for leaf in group.leaves() for pod in by_leaf.get(leaf.name, ())], waiting)


def _report(
    cluster: Cluster, job: Job, members: Sequence[Pod], waiting: Mapping[ObjectKey, PodCondition]
) -> GroupReport:
    members = [pod for pod in members if not is_stand_in(pod)]
    placed = [pod for pod in members if cluster.placements.is_committed(pod.key) and not pod.metadata.is_deleting]
    pending = [pod for pod in members if not (pod.spec.node_name or pod.is_finished or pod.metadata.is_deleting)]
    pending = [pod for pod in pending if not cluster.placements.is_committed(pod.key)]
    completed = list(filter(has_completed, members))
    scheduled = _progress(cluster, job, [*placed, *completed], pending)
    why = None if scheduled else _last_outcome(pending, waiting)
    fault, never_ready = fault_condition(cluster, members), cluster.failed_starts.condition(job)
    return GroupReport(
        key=job.key,
        uid=job.uid,
        placed=len(placed),
        pending=len(pending),
        scheduled=_named(cluster, job, scheduled or _why_pending(cluster, pending, why)),
        stale=None,
        resources=_resources(cluster, job, placed, pending),
        details=None if why is None else reason_details(cluster, job, why, pending),
        delay=why.delay if isinstance(why, Refused) else None,
        fault=fault and _named(cluster, job, fault),
        never_ready=never_ready and _named(cluster, job, never_ready),
        lacks_queue=bool(pending) and is_in_no_line(cluster, pending[0]),
    )


def _named(cluster: Cluster, job: Job, condition: Condition) -> Condition:
    return replace(condition, message=cluster.jobs.named(condition.message, job.key.namespace, condition.reason))


def _progress(cluster: Cluster, job: Job, placed: Sequence[Pod], pending: Sequence[Pod]) -> Condition | None:
    """Return the condition `Scheduled`, unless it depends on why the pending pods are refused."""
    gone = cluster.jobs.completed_and_gone(job)

    def reach_minimum(pods: Sequence[Pod]) -> bool:
        return bool(pods) and job.root.is_satisfied(gone + Counter(cluster.jobs.leaf_of(job, pod) for pod in pods))

    if job.fault is None and reach_minimum(placed):
        if reach_minimum([pod for pod in placed if pod.spec.node_name]):
            return Condition(SCHEDULED, "True", SCHEDULED, "the minimum is bound")
        return Condition(SCHEDULED, "False", BEING_BOUND, "the minimum has its nodes and is being bound")
    levels = (levels_of(cluster, job, one.constraint) for one in job.root.walk() if one.constraint.is_set)
    if fault := job.fault or next((one for one in levels if isinstance(one, Refusal)), None):
        return Condition(SCHEDULED, "False", fault.reason, fault.message)
    if not placed and not pending:
        return Condition(SCHEDULED, "False", NO_PODS, f"no active pod in namespace {job.key.namespace} belongs to it")
    if not reach_minimum(alive := [*placed, *pending]):
        existing = staleness.progress(cluster.jobs, job, "", alive)
        return Condition(SCHEDULED, "False", INCOMPLETE, f"only {existing} exist")
    return None


def _last_outcome(pending: Sequence[Pod], waiting: Mapping[ObjectKey, PodCondition]) -> PodCondition | None:
    for pod in pending:
        outcome = waiting.get(pod.key)
        # With NOT_CREATED, the group exists by now, and the pod is about to be decided again.
        if outcome is not None and outcome.pod.metadata.uid == pod.metadata.uid and _reason(outcome) != NOT_CREATED:
            return outcome
    return None


def _reason(outcome: PodCondition) -> str:
    has_reason = outcome.reasons and not isinstance(outcome, Nominated)
    return outcome.reasons[0].reason if has_reason else type(outcome).__name__


def _why_pending(cluster: Cluster, pending: Sequence[Pod], outcome: PodCondition | None) -> Condition:
    """Prefer a failed bind to the passing reasons that members give while they back off from it."""
    refused = UNDECIDED if outcome is None else Condition(SCHEDULED, "False", _reason(outcome), outcome.message)
    for pod in pending if refused.reason in PASSING_REASONS else ():
        if why := cluster.placements.bind_failure(pod):
            return Condition(SCHEDULED, "False", "BindFailed", f"pod {pod.metadata.name} was not bound: {why}")
    return refused


def _resources(cluster: Cluster, job: Job, placed: Sequence[Pod], pending: Sequence[Pod]) -> GroupResources:
    if not cluster.queues:
        return GroupResources()
    held = +Counter(cluster.charges.held_by(placed))
    requested = quantities(held + Counter(cluster.charges.demand(pending)))
    kept = +Counter(cluster.charges.held_by([pod for pod in placed if not cluster.charges.is_preemptible(pod, job)]))
    return GroupResources(requested, quantities(held), quantities(kept))


def pod_group_status(report: GroupReport, before: PodGroupStatus, now: str) -> PodGroupStatus:
    """Return the status of a PodGroup of ours. Conditions of others stay; `now` is RFC 3339."""
    conditions = with_condition(before.conditions, replace(report.scheduled, last_transition_time=now))
    noted = condition_of(conditions, staleness.STALE)
    # The grace period of the whole gang does not start with that of a subgroup.
    if noted is not None and report.stale is not None and staleness.part_of(report.stale) != staleness.part_of(noted):
        conditions = without_condition(conditions, staleness.STALE)
    conditions = _with(conditions, staleness.STALE, report.stale, now)
    conditions = _with(conditions, REACHED, report.reached, now)
    conditions = _with_common(conditions, report, now)
    if not report.is_waiting:
        return PodGroupStatus(conditions, (), report.resources)
    why = condition_of(conditions, SCHEDULED) or report.scheduled
    unschedulable = scheduling_condition(why, report.details, before.scheduling_conditions, report.delay)
    line = (report.line or before.line) if report.is_in_line else None
    return PodGroupStatus(conditions, (unschedulable,), report.resources, line)


def _with_common(conditions: tuple[Condition, ...], report: GroupReport, now: str) -> tuple[Condition, ...]:
    """Return the conditions with those that the groups of all APIs have. A position stays until another is known."""
    conditions = _with(_with(conditions, DEVICE_FAULT, report.fault, now), NEVER_READY, report.never_ready, now)
    if not report.is_in_line:
        return without_condition(conditions, IN_LINE)
    return conditions if report.line is None else _with(conditions, IN_LINE, position_condition(report.line), now)


def _with(conditions: tuple[Condition, ...], kind: str, new: Condition | None, now: str) -> tuple[Condition, ...]:
    if new is None:
        return without_condition(conditions, kind)
    return with_condition(conditions, replace(new, last_transition_time=now))


def kubernetes_conditions(
    report: GroupReport, before: KubernetesPodGroupStatus, version: str, now: str
) -> tuple[Condition, ...]:
    """Return the conditions of a PodGroup of Kubernetes in that API version. Once scheduled, it stays so."""
    conditions, kind = before.conditions, SCHEDULED_CONDITIONS[version]
    kind, invalid = (f"Composite{kind}", "Invalid") if report.key.kind == COMPOSITE_GROUP else (kind, "SchedulerError")
    known = condition_of(conditions, kind)
    if (known is None or not known.is_true) and (report.is_waiting or report.scheduled.is_true):
        reason = {SCHEDULED: SCHEDULED, "PodGroupInvalid": invalid}.get(report.scheduled.reason, UNSCHEDULABLE)
        conditions = _with(conditions, kind, replace(report.scheduled, type=kind, reason=reason), now)
    conditions = _with_common(conditions, report, now)
    if report.disruption is not None:
        return with_condition(conditions, replace(report.disruption, last_transition_time=now))
    return without_condition(conditions, DISRUPTION_TARGET) if report.scheduled.is_true else conditions


def reason_details(cluster: Cluster, job: Job, why: PodCondition, pending: Sequence[Pod]) -> ReasonDetails | None:
    """Return the figures of the queue whose limit or quota holds the job back, which may be an ancestor of its own."""
    queues = {one.queue for one in why.reasons} if why.reasons and why.reasons[0].queue else ()
    name = next((one for one in cluster.queues.path(job.queue) if one in queues), None) if queues else None
    if name is None:
        return None
    figures = figures_of(cluster.shares.current(), name, (), {})
    asked = quantities(cluster.charges.demand(pending[: job.root.lacking(cluster.jobs.counts(job)) or 1]))
    may_borrow = all(cluster.charges.is_preemptible(pod, job) for pod in pending[:1])
    return ReasonDetails(
        podgroups.QueueDetails(
            name=name,
            queue_requested_resources=quantities(figures.requested),
            queue_deserved_resources=quantities(figures.deserved),
            queue_allocated_resources=quantities(figures.allocated),
            queue_allocated_non_preemptible_resources=quantities(figures.non_preemptible),
            queue_resource_limits=quantities(figures.limit),
            pod_group_requested_resources=asked,
            pod_group_requested_non_preemptible_resources={} if may_borrow else asked,
        )
    )


def scheduling_condition(
    why: Condition,
    details: ReasonDetails | None,
    before: Sequence[SchedulingCondition],
    delay: PreemptionDelay | None = None,
) -> SchedulingCondition:
    """Return the condition of a group that waits, given its condition `Scheduled`."""
    # The figures stay with their message. Or each new pod of a queue would rewrite all groups that wait in it.
    written = (one.details for old in before for one in old.reasons if one.details and one.message == why.message)
    reason = why.reason if why.reason in KAI_REASONS else "PodSchedulingErrors"
    delayed = () if delay is None else (podgroups.SchedulingReason("PreemptionDelayNotElapsed", str(delay)),)
    return SchedulingCondition(
        type="UnschedulableOnNodePool",
        status="True",
        node_pool="default",
        reasons=(podgroups.SchedulingReason(reason, why.message, next(written, details)), *delayed),
        last_transition_time=why.last_transition_time,
    )
