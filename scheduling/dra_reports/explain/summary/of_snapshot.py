"""The summary for whoever has read a snapshot, with what only the other objects of that show."""

from collections.abc import Sequence

from msgspec.structs import replace

from dra_reports.explain.cluster_changes import (
    missing_queue,
)
from dra_reports.explain.explain_pod import Explanation
from dra_reports.explain.job_trial import COMMAND_EFFORT
from dra_reports.explain.own_changes import RemedyKind
from dra_reports.explain.position_rows import PositionRow
from dra_reports.explain.quota_waits import quota_wait_of
from dra_reports.explain.shared_cache import explain_cache
from dra_reports.explain.summary.as_stored import stored_summary
from dra_reports.explain.summary.by_trials import wait_summary
from dra_reports.explain.summary.job_warnings import with_job
from dra_reports.explain.summary.wait_summary import (
    UNTIL_MENDED,
    WAIT,
    WaitSummary,
)
from dra_reports.explain.workload_pods import ignored_keys
from dra_reports.snapshots.known_uids import with_known_names
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.waits.verdicts import in_other_shard, named_missing_group
from dra_scheduling.basics.refusals import did_you_mean
from dra_scheduling.jobs.members.membership import NOT_CREATED
from dra_scheduling.jobs.remedies import (
    MissingQueue,
)
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QUEUE_LABEL
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_tree import INVALID_QUEUE


def summary_in(
    snapshot: Snapshot, found: Explanation, siblings: Sequence[Pod] = (), effort: int = COMMAND_EFFORT
) -> WaitSummary:
    """Return `wait_summary` with the mistakes that only a snapshot shows: a queue of another shard, and ignored keys.

    A user who may not read what the scheduler decided from gets what it wrote.
    """
    cluster, pod = snapshot.cluster, found.pod
    if snapshot.is_partial:
        summary = with_job(cluster, pod, stored_summary(snapshot, found))
    else:
        kept, eviction = explain_cache(snapshot), snapshot.settings.eviction
        summary = wait_summary(kept, found, snapshot.now, eviction, siblings=siblings, effort=effort)
        summary = replace(summary, cause=with_known_names(snapshot, summary.cause))
    if summary.reason == NOT_CREATED and (group := named_missing_group(cluster, pod)):
        known = (one.name for one in cluster.jobs.groups if one._replace(name=group.name) == group)
        summary = replace(summary, cause=summary.cause + did_you_mean(group.name, known))
    # A node that a NodePool offers is not planned yet in files.
    may_search = effort > 0 and not (found.supply and not found.supply.refusals)
    summary = replace(summary, within_quota=quota_wait_of(snapshot, pod, may_search=may_search))
    summary = _with_quota_remedy(_until_unprotected(summary, found.line))
    if snapshot.shard and (mistake := in_other_shard(cluster, pod, snapshot.shard.scope.other_shard_of)):
        return replace(
            summary, cause=mistake.cause, reason=INVALID_QUEUE, start=UNTIL_MENDED, first_step=mistake.remedy
        )
    ignored = ignored_keys(snapshot, pod)
    if QUEUE_LABEL in ignored and missing_queue(cluster, pod) == MissingQueue(DEFAULT_QUEUE):
        key = ignored.pop(QUEUE_LABEL)
        summary = replace(summary, cause=f"{summary.cause}. The {key}", first_step=key.remedy, remedies=(), note="")
    return replace(summary, warnings=(*summary.warnings, *(f"the {one}: {one.remedy}" for one in ignored.values())))


def _until_unprotected(summary: WaitSummary, line: PositionRow | None) -> WaitSummary:
    """Return the summary with the advice to wait until the job may evict, unless it is expected to start sooner."""
    end = summary.within_quota.protected_until if summary.within_quota else ""
    if not end or (line and line.expected_start and line.expected_start <= end):
        return summary
    remedies = tuple(one for one in summary.remedies if one.kind is not RemedyKind.JOBS_END)
    step = f"{WAIT}from {end} on, the pods in its way may be evicted for it"
    return replace(summary, first_step=step, remedies=remedies, no_remedy="")


def _with_quota_remedy(summary: WaitSummary) -> WaitSummary:
    """Return the summary with the remedy for its wait within quota, if the trials have found none but to wait."""
    wait, kinds = summary.within_quota, {one.kind for one in summary.remedies}
    if wait is None or wait.passes_with_time or summary.first_step or kinds != {RemedyKind.JOBS_END}:
        return summary
    return replace(summary, first_step=wait.remedy)
