"""The summary for a user of one namespace, from what the scheduler has stored on the pod and in the QueueView."""

from math import inf

from dra_reports.explain.explain_pod import Explanation
from dra_reports.explain.summary.wait_summary import (
    JUST_WAIT,
    ONCE_FREE,
    ONCE_READY,
    PLACED,
    STARTS,
    UNDECIDED,
    UNKNOWN_START,
    WaitSummary,
    pods_called,
    start_in_line,
)
from dra_reports.listings.queue_states import use_text
from dra_reports.snapshots.known_uids import with_known_names
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import (
    awaited_bind,
    has_queues,
    published,
    published_queue,
    why_no_position,
    written_reason,
    written_wait,
)
from dra_reports.status.group_status import PENDING
from dra_reports.waits.causes import BEING_BOUND, OF_ROOM, plain_reason, terms_of
from dra_reports.waits.phrases import followed_by, sentence_of
from dra_scheduling.basics.refusals import did_you_mean
from dra_scheduling.blocked.reasons import REASONS
from dra_scheduling.charges.queue_limits import OVER_LIMIT
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED
from dra_scheduling.model.crds.queue_views import ViewedQueue, ViewedResource
from dra_scheduling.model.pods import NodeAffinity, Pod
from dra_scheduling.queues.amounts import GPU, INFINITE, figure
from dra_scheduling.queues.queue_tree import INVALID_QUEUE
from dra_scheduling.queues.quota_waits import QuotaWaitCause


def stored_summary(snapshot: Snapshot, found: Explanation) -> WaitSummary:
    """Return the summary of a pending pod, still without its subject and warnings."""
    cluster, line, pod = snapshot.cluster, found.line, found.pod
    if bind := awaited_bind(snapshot, [pod]):
        return WaitSummary(subject="", cause=bind.message, reason=BEING_BOUND, start="once that wait is over")
    job, why = cluster.jobs.job_of(pod), written_wait(pod) or plain_reason(PENDING, UNDECIDED)
    cause = sentence_of(why, pods_called(pod, [pod, *other_members(cluster, pod)])) or why.cause
    start, step = start_in_line(line) if line else f"{UNKNOWN_START}; {why_no_position(snapshot, job)}", why.remedy
    name, queue = job.charged_queue if has_queues(snapshot) else "", published_queue(snapshot, job)
    listed = published(snapshot).jobs.get(job.key)
    lacks_place = why.can_wait and why.cause not in PLACED and why.cause not in REASONS
    above = listed.above_quota if listed and lacks_place else ""
    is_expected = bool(line and line.expected_start)
    if why.cause in PLACED:
        start = start if is_expected else ONCE_READY if why.cause == NOMINATED else ONCE_FREE
    elif not why.can_wait:
        start, known = STARTS[why.outlook], {one for _, one in published(snapshot).queues}
        cause += did_you_mean(job.queue, known - {job.queue}) if why.cause == INVALID_QUEUE else ""
    elif is_expected:
        step = JUST_WAIT
    elif why.within_quota in QuotaWaitCause:
        step = QuotaWaitCause(why.within_quota).remedy
    may_hint = lacks_place and step in {"", JUST_WAIT}
    hint = _hint(pod, why.cause, queue, needs_quota=bool(above) and not is_expected) if may_hint else ""
    hint = ", or to ".join(filter(None, (terms_of(why.other_cause).hint if may_hint else "", hint)))
    message = written.message if (written := written_reason([pod])) else ""
    details = (
        "" if message == why.detail else cluster.jobs.named(with_known_names(snapshot, message), pod.key.namespace)
    )
    return WaitSummary(
        subject="",
        cause=with_known_names(snapshot, followed_by(cause, why.no_new_node and f"No new node: {why.no_new_node}")),
        reason=why.cause,
        start=start,
        first_step=step,
        hint=hint and f"it may help to {hint}",
        above_quota=above,
        queue=f"{name}, which {use_text(queue)}" if name and queue and queue.quota else name,
        details=details,
    )


def _hint(pod: Pod, cause: str, queue: ViewedQueue | None, *, needs_quota: bool) -> str:
    """Return the cause's hint, with what the figures of the queue add to it."""
    hint, models = terms_of(cause).hint, queue.device_resources if queue else ()
    if needs_quota and cause in OF_ROOM:
        # Within its quota a smaller job reclaims, so it needs no free device. The job may depend on any of the quotas.
        has_room = queue and _left(queue, queue.quota) >= 1 and all(_left(one, one.quota) >= 1 for one in models)
        higher = "have an administrator raise the quota, if other queues have borrowed what it needs"
        return f"ask for less at once, or to {higher}" if has_room else higher
    may_name_model = (
        pod.spec.node_selector or pod.spec.affinity.node_affinity != NodeAffinity() or pod.spec.resource_claims
    )
    if cause == OVER_LIMIT and may_name_model and queue and _left(queue, queue.limit) >= 1:
        is_of_model = any(_left(one, one.limit) < _left(queue, queue.limit) for one in models)
        return f"ask for another model, or to {hint}" if is_of_model else hint
    return hint


def _left(used: ViewedQueue | ViewedResource, bound: str) -> float:
    return inf if bound == figure(GPU, INFINITE) else float(bound or 0) - float(used.allocated or 0)
