"""All that is known of one job or pod, as a value, within the time that a web page has."""

from collections.abc import Sequence
from enum import StrEnum
from itertools import islice

import msgspec

from dra_reports.explain.explain_pod import Explanation, class_of, explain_briefly, most_telling
from dra_reports.explain.hold_rows import HoldRow, held_for
from dra_reports.explain.job_rows import promise_text
from dra_reports.explain.job_trial import PAGE_EFFORT
from dra_reports.explain.node_rows import queries_of
from dra_reports.explain.position_rows import PositionRow, ignored_times, position_row, published_position_row
from dra_reports.explain.shared_cache import ExplainCache, explain_cache
from dra_reports.explain.summary.of_snapshot import summary_in
from dra_reports.explain.summary.wait_summary import WaitSummary
from dra_reports.listings.eviction_history import Eviction, evictions_of, recent_evictions
from dra_reports.listings.fault_rows import FaultRecord, fault_records
from dra_reports.listings.gang_states import GangState, job_state
from dra_reports.listings.job_list.job_notes import JobNote, job_notes, job_warnings
from dra_reports.listings.job_list.missing_pods import MissingPods, why_missing
from dra_reports.listings.queue_positions import bounded_positions
from dra_reports.snapshots.known_uids import with_known_names
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import reported_pod, written_reason
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey
from dra_scheduling.model.crds.eviction_records import EvictionRecordSpec
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.victims.eviction_backoff import group_record_key, record_key

MOST_SEARCHED_OBJECTS = 3_000
"""With more pods and nodes, a search for victims takes too long. The scheduler's message has the result of its own."""
MOST_PREPARED = 200


class MemberState(StrEnum):
    """Where a pod is in its life."""

    WAITING = "Waiting"
    BINDING = "Being bound"
    STARTING = "Starting"
    RUNNING = "Running"
    TERMINATING = "Terminating"
    SUCCEEDED = "Succeeded"
    FAILED = "Failed"
    FOREIGN = "Left to another scheduler"


class JobReport(msgspec.Struct, frozen=True, kw_only=True):
    """A job, or one pod of it. `job` is None if it is gone, or if its PodGroup is missing.

    `written` is the scheduler's last word on the pod that waits, and `explanation` what the nodes say to that pod now;
    None where the user may not read them. Gang, victims and remedies are there only if it `is_searched`. `evicted`
    are the evictions of its pods, `evicted_for` those of others for its sake, and `record` counts for the back-off.
    """

    key: JobKey
    job: Job | None
    state: GangState | None
    pods: tuple[Pod, ...]
    faults: tuple[FaultRecord, ...]
    held: tuple[HoldRow, ...]
    node_claims: tuple[NodeClaim, ...]
    evicted: tuple[Eviction, ...]
    evicted_for: tuple[Eviction, ...]
    record: EvictionRecordSpec | None
    waiting: Pod | None = None
    line: PositionRow | None = None
    written: PodCondition | None = None
    promise: str = ""
    summary: WaitSummary | None = None
    explanation: Explanation | None = None
    is_searched: bool = False
    ignored: tuple[str, ...] = ()
    missing: MissingPods | None = None
    """Why its controller creates no pods."""
    notes: tuple[JobNote, ...] = ()


def job_report(snapshot: Snapshot, key: JobKey) -> JobReport | None:
    """Return the report on a job; None if neither it nor an eviction of it is known."""
    if key.kind == LONE_POD:
        return pod_report(snapshot, ObjectKey(key.namespace, key.name))
    jobs = snapshot.cluster.jobs
    report = _report(snapshot, key, jobs.get(key), jobs.members(Job(key=key)))
    return report if report.job or report.pods or report.evicted or report.missing or key in jobs.groups else None


def pod_report(snapshot: Snapshot, key: ObjectKey) -> JobReport | None:
    """Return the report on one pod; None if neither it nor an eviction of it is known."""
    pod, jobs = snapshot.cluster.pod(key), snapshot.cluster.jobs
    report = _report(snapshot, JobKey(*key, LONE_POD), jobs.job_of(pod) if pod else None, [pod] if pod else [])
    return report if pod or report.evicted else None


def member_state(cluster: Cluster, pod: Pod) -> MemberState:
    """Return the state of a pod in a word."""
    if pod.metadata.is_deleting:
        return MemberState.TERMINATING
    if pod.is_finished:
        return MemberState(pod.status.phase)
    if pod.spec.node_name:
        return MemberState.STARTING if pod.status.phase == "Pending" else MemberState.RUNNING
    if pod.spec.scheduler_name not in cluster.scheduler_names:
        return MemberState.FOREIGN
    return MemberState.WAITING if cluster.is_pending(pod) else MemberState.BINDING


def _report(snapshot: Snapshot, key: JobKey, job: Job | None, pods: Sequence[Pod]) -> JobReport:
    cluster, every, names = snapshot.cluster, recent_evictions(snapshot), {pod.key for pod in pods}
    record = cluster.eviction_records.get(record_key(cluster, pods[0]) if pods else group_record_key(key))
    claims = {one.name: one for pod in pods if not pod.spec.node_name for one in cluster.inventory.nominated_to(pod)}
    name, pending = cluster.jobs.name_of(key), list(filter(cluster.is_pending, pods))
    report = JobReport(
        key=key,
        job=job,
        state=None if key.kind == LONE_POD else job_state(snapshot, key),
        pods=tuple(pods),
        faults=tuple(fault_records(cluster, pods)),
        held=held_for(cluster, job.key if job else key, pods, seconds_of(snapshot.now)),
        node_claims=tuple(claims[name] for name in sorted(claims)),
        evicted=tuple(evictions_of(every, key, pods, f"{name.kind}/{name.name}")),
        evicted_for=tuple(one for one in every if one.preemptor in names),
        record=None if record is None else record.spec,
        missing=why_missing(snapshot, name, pods),
        # Of a job that waits, the ignored times are part of the answer why.
        notes=tuple((job_warnings if pending else job_notes)(snapshot, pods)),
    )
    return _with_wait(snapshot, report, pending) if pending else report


def _prepared(snapshot: Snapshot) -> ExplainCache:
    """Return a cache that knows what the waiting pods select by, since each new attribute sorts all nodes again."""
    cluster, kept = snapshot.cluster, explain_cache(snapshot)
    different = {pod.spec.resource_claims: pod for pod in cluster.pending()}
    for pod_class in (class_of(cluster, pod) for pod in islice(different.values(), MOST_PREPARED)):
        if not isinstance(pod_class, Refusal):
            kept.device_states(queries_of(cluster, pod_class))
    return kept


def _with_wait(snapshot: Snapshot, report: JobReport, pending: Sequence[Pod]) -> JobReport:
    cluster, now, kept = snapshot.cluster, snapshot.now, snapshot.kept(_prepared)
    is_small = len(cluster.placements.pods) + len(cluster.nodes) <= MOST_SEARCHED_OBJECTS
    is_searched = is_small and not snapshot.is_partial
    pod = most_telling(kept, pending) if is_searched else reported_pod(pending)
    if snapshot.is_partial:
        line, explanation = published_position_row(snapshot, pod), None
    else:
        line = position_row(cluster, pod, now, bounded_positions(snapshot))
        explanation = explain_briefly(kept, pod, now, snapshot.settings.eviction if is_searched else None)
    found = msgspec.structs.replace(explanation or Explanation(pod=pod), line=line)
    written = written_reason([pod, *pending])
    return msgspec.structs.replace(
        report,
        summary=summary_in(snapshot, found, pending, PAGE_EFFORT if is_searched else 0),
        waiting=pod,
        line=line,
        written=written and msgspec.structs.replace(written, message=with_known_names(snapshot, written.message)),
        promise=promise_text(cluster, pod),
        explanation=explanation,
        is_searched=is_searched,
        ignored=ignored_times(snapshot, cluster, pod),
    )
