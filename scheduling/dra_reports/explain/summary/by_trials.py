"""The summary for an administrator: the `WaitReason` of a fresh trial, and the remedies that were tried."""

from collections.abc import Callable, Sequence
from functools import partial

from msgspec.structs import replace

from dra_reports.explain.advice import tried_remedies
from dra_reports.explain.attribute_values import existing_labels, existing_values
from dra_reports.explain.cluster_changes import (
    Room,
    awaited_cooldowns,
    higher_limits,
    maintenance_cause,
    missing_queue,
    nearest_room,
    refusal_when_idle,
)
from dra_reports.explain.explain_pod import Explanation, as_the_loop_has_it, class_of
from dra_reports.explain.hold_rows import why_it_is_held
from dra_reports.explain.job_rows import has_victims, promise_text, victims_after
from dra_reports.explain.job_trial import COMMAND_EFFORT, NO_CHANGE, JobTrial, TrialChange
from dra_reports.explain.lasting_refusals import as_refused, is_only_busy, level_of, nearest_node, unserved_everywhere
from dra_reports.explain.node_rows import NodeGroup, node_groups
from dra_reports.explain.node_source import Who, no_new_node
from dra_reports.explain.other_schedulers import contesting_scheduler
from dra_reports.explain.own_changes import RemedyKind, flavor_cause, near_queue, own_nodes_step, with_new_claims
from dra_reports.explain.position_rows import PositionRow
from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.explain.summary.job_warnings import with_job
from dra_reports.explain.summary.wait_summary import (
    JUST_WAIT,
    NEXT_ATTEMPT,
    NOT_ON_THESE_NODES,
    ONCE_FREE,
    ONCE_READY,
    PLACED,
    STARTS,
    UNDECIDED,
    UNTIL_MENDED,
    WAIT,
    WaitSummary,
    pods_called,
    start_in_line,
)
from dra_reports.listings.eviction_rows import SHOWN
from dra_reports.listings.instance_type_tables import reasons_text
from dra_reports.snapshots.written_state import (
    written_wait,
)
from dra_reports.status.binding_quota import above_quota_text
from dra_reports.status.fault_messages import faulty_nodes_text, lost_to_faults
from dra_reports.status.group_status import PENDING
from dra_reports.waits.causes import FAULTY, OF_MAINTENANCE, plain_reason
from dra_reports.waits.phrases import ONE_POD, followed_by, line_of, sentence_of
from dra_reports.waits.verdicts import OF_LIMITS, excess_text, verdict_on
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, in_short
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import WAITING_FOR_VICTIMS, other_members
from dra_scheduling.cycle.attempts.stalled_rollouts import StalledRollout
from dra_scheduling.cycle.attempts.yielding import yield_text
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED, combine
from dra_scheduling.extended_resources.device_plugin_or_dra import NOT_SERVED
from dra_scheduling.gangs.job_placement import JobPlacement
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.run_times import last_end
from dra_scheduling.model.crds.bind_faults import KEEP_FAILING
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.events import BIND_FAILED
from dra_scheduling.model.metadata.wait_reason import WaitOutlook, WaitReason
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.conditions import DEVICES_AS_PROMISED, LABELS_AS_PROMISED
from dra_scheduling.provisioning import nominated_nodeclaim
from dra_scheduling.provisioning.gangs.waiting import awaits_node_for_victims
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import unused_nodes_for
from dra_scheduling.provisioning.result import unplaced
from dra_scheduling.queues.queue_tree import INVALID_QUEUE
from dra_scheduling.state.assignments import Refused, Unschedulable, Waiting
from dra_scheduling.state.gang_refusals import ObstacleKind
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionMode, EvictionSettings, Prefer

NO_REMEDY = "no single change that was tried lets it start"
NODE_ON_OFFER = "; a NodePool offers a node that would take the pod"
RIVALS = "other waiting jobs may come first"
ONCE_BOUND = "once a bind succeeds"
UNTIL_GIVEN_UP = f"{WAIT}if that node refuses it for DRA_GATE_TIMEOUT_SECONDS, it is given up, and another is planned"
NOT_ALL_TRIED = "none was found, but the job is too large to try every change"


def wait_summary(
    kept: ExplainCache,
    found: Explanation,
    now: str,
    eviction: EvictionSettings = DEFAULT_EVICTION,
    *,
    siblings: Sequence[Pod] = (),
    effort: int = COMMAND_EFFORT,
) -> WaitSummary:
    """Return the summary for the pending pod of an explanation, and for its gang, at a time (RFC 3339).

    Without a gang, remedies are tried for its pending `siblings` as well. No `effort` leaves out all trials.
    The cluster is as before afterwards, but no loop may keep it.
    """
    cluster, pod = kept.cluster, found.pod
    with as_the_loop_has_it(cluster, pod, seconds_of(now)):
        summary = _awaited(cluster, found)
        if summary is None:
            alone = [one for one in (pod, *siblings) if not cluster.jobs.job_of(one).is_gang]
            leads = list({one.key: one for one in alone}.values()) if pod in alone[:1] else [pod]
            terms = kept, eviction, seconds_of(now)
            trial = JobTrial(cluster, leads, effort, partial(has_victims, *terms), partial(victims_after, *terms))
            summary = _with_supply(_tried(trial, found, _groups(kept, found), eviction), trial, found, now)
            summary = _or_waiting(summary, found.line)
            rollout = cluster.jobs.rollouts.of(pod)
            if rollout and rollout.is_under_way:
                summary = replace(summary, cause=f"{summary.cause}; {StalledRollout(rollout).cause}")
    return with_job(cluster, pod, summary)


def _with_supply(summary: WaitSummary, trial: JobTrial, found: Explanation, now: str) -> WaitSummary:
    """Return the summary with the reason why no node can be launched, unless Karpenter may still bring one."""
    cluster, is_karpenters = trial.cluster, found.source is not None and found.source.who is Who.KARPENTER
    if (
        found.supply is None
        or is_karpenters
        or not cluster.inventory.pools
        or summary.start in {ONCE_FREE, NEXT_ATTEMPT, ONCE_BOUND}
    ):
        return summary
    if broken := _broken_promise(cluster, found.pod):
        summary = replace(
            summary, cause=followed_by(summary.cause, broken), start=summary.start.removesuffix(NODE_ON_OFFER)
        )
        if not found.supply.refusals:
            summary = replace(summary, first_step=UNTIL_GIVEN_UP, no_remedy="")
    job = cluster.jobs.job_of(found.pod)
    is_planned = job.is_gang and not trial.is_spent and not awaits_node_for_victims(cluster, job)
    gang = [one for one in trial.pods if not is_stand_in(one)] if is_planned else []
    if (lack := no_new_node(cluster, found.supply, gang, now)) is None:
        return summary
    start = summary.start.removesuffix(NODE_ON_OFFER)
    summary = replace(summary, cause=followed_by(summary.cause, f"No new node: {lack.why}"), start=start)
    if lack.step and not (_has_own_step(summary) or summary.remedies or (found.job and found.job.victims)):
        return replace(summary, first_step=lack.step, no_remedy="")
    return summary


def _has_own_step(summary: WaitSummary) -> bool:
    """Whether the first step is more than the cause's usual remedy, which is given when the trials find none."""
    return bool(summary.first_step) and not summary.no_remedy


def _broken_promise(cluster: Cluster, pod: Pod) -> str:
    """Return how an empty node that was launched for the pod differs from its type, else nothing."""
    for claim, node in unused_nodes_for(cluster, pod):
        conditions = filter(None, map(claim.condition, (DEVICES_AS_PROMISED, LABELS_AS_PROMISED)))
        if differences := [one.message for one in conditions if one.status == "False"]:
            return f"Node {node.name} was launched for it, but {'; '.join(differences)}"
    return ""


def _or_waiting(summary: WaitSummary, line: PositionRow | None) -> WaitSummary:
    """Return the summary with the advice to wait, if the job has an expected start and no remedy says so."""
    is_advised = _has_own_step(summary) or any(one.kind is RemedyKind.JOBS_END for one in summary.remedies)
    if line and line.expected_start and (summary.remedies or summary.no_remedy) and not is_advised:
        return replace(summary, first_step=JUST_WAIT, no_remedy="")
    return summary


def _awaited(cluster: Cluster, found: Explanation) -> WaitSummary | None:
    """Return the summary of a pod whose place is decided."""
    if promise := promise_text(cluster, found.pod):
        return WaitSummary(
            subject="", cause=promise[0].lower() + promise[1:], reason=WAITING_FOR_VICTIMS, start=ONCE_FREE
        )
    if claim := nominated_nodeclaim(cluster, found.pod):
        cause = f"it {found.outcome}" if found.brief_outcome else f"it waits for NodeClaim {claim.name}"
        return WaitSummary(subject="", cause=cause, reason=NOMINATED, start=ONCE_READY)
    return None


def _groups(kept: ExplainCache, found: Explanation) -> Sequence[NodeGroup]:
    """Return what the nodes say, also where the pod's queue is full: that passes, and their reasons may not."""
    if not any(one.reason in {OVER_LIMIT, OVER_QUOTA} for one in found.reasons):
        return found.nodes
    with kept.cluster.limits.waived():
        pod_class = class_of(kept.cluster, found.pod)
        return () if isinstance(pod_class, Refusal) else node_groups(kept, pod_class)


def _tried(trial: JobTrial, found: Explanation, groups: Sequence[NodeGroup], eviction: EvictionSettings) -> WaitSummary:
    cluster, effort, placement = trial.cluster, trial.effort, trial.placement()
    stored = written_wait(found.pod)
    if placement.assignments:
        return replace(_with_room(trial, found, placement), reason=stored.cause if stored else PENDING)
    will_evict = bool(found.job and found.job.victims) and eviction.mode is EvictionMode.ON
    why = _present_reason(trial, found, groups, placement) or stored or plain_reason(PENDING, UNDECIDED)
    if stored and stored.cause in PLACED and why.outlook is not WaitOutlook.NEEDS_CHANGE:
        # Only the scheduler's plan knows whom the room is for.
        start = ONCE_READY if stored.cause == NOMINATED else ONCE_FREE
        return WaitSummary(subject="", cause=sentence_of(stored, ONE_POD), reason=stored.cause, start=start)
    if cooling := awaited_cooldowns(trial, has_victims=will_evict):
        return replace(_in_cooldown(trial, cooling), reason=why.cause)
    is_hopeless = bool(groups) and not any(is_only_busy(cluster, found.pod, one) for one in groups)
    if is_hopeless and why.cause in OF_LIMITS and not cluster.inventory.pools:
        # A higher limit would be half a remedy.
        why = replace(why, outlook=WaitOutlook.MAY_START, remedy="")
    cause = _with_findings(trial, found, groups, why, is_hopeless=is_hopeless)
    step = "" if is_hopeless or not found.remedies else f"nodes are considered once {found.remedies[0]}"
    if why.outlook is WaitOutlook.NEEDS_CHANGE or why.cause == NOT_SERVED:
        step = next((one.text for one in higher_limits(trial) if why.cause in OF_LIMITS), why.remedy)
    elif mistakes := unserved_everywhere(cluster, groups):
        step = mistakes[0].remedy
    elif is_hopeless and all(one.view.shortage for one in groups):
        step = next((one.text for one in with_new_claims(trial)), "")
    never = partial(_never_on_nodes, cluster, found, groups) if is_hopeless else partial(_never, cluster, found, effort)
    start = _start_of(found, eviction, never) if why.can_wait else STARTS[why.outlook]
    if awaits_node_for_victims(cluster, cluster.jobs.job_of(found.pod)):
        start = "once the new nodes of its gang are ready, and victims have made room for the rest"
    summary = WaitSummary(subject="", cause=cause, reason=why.cause, start=start, first_step=step)
    is_blocked = any(one.reason not in OF_LIMITS for one in found.reasons)
    if not (will_evict or is_blocked or start in STARTS.values()):
        summary = replace(summary, above_quota=above_quota_text(cluster, found.pod))
    summary = summary if will_evict or effort <= 0 else _with_remedies(summary, trial, groups, effort, found.line)
    return replace(summary, first_step=why.remedy) if summary.no_remedy else summary


def _present_reason(
    trial: JobTrial, found: Explanation, groups: Sequence[NodeGroup], placement: JobPlacement
) -> WaitReason | None:
    """Return what the scheduler would store now. What it has stored may be minutes old."""
    cluster, refusal, pod = trial.cluster, placement.refusal, found.pod
    is_fitting = any(one.fits for one in groups)
    if refusal is None and found.reasons:
        kind = Unschedulable if found.reasons[0].reason in OF_LIMITS else Waiting
        refusal = kind(pod=pod, message=reasons_text(found.reasons), reasons=found.reasons, wake=ClusterEvent.NOTHING)
    elif refusal is None and not is_fitting:
        refusal = as_refused(cluster, pod, groups)
    if refusal is None:
        return None
    why = _reason_for(cluster, refusal, found)
    # A gang's refusal is told to its first pod.
    if not is_fitting or refusal.pod.key in {one.key for one in (pod, *other_members(cluster, pod))}:
        return why
    some = f"only some of its {len(trial.pods)} pending pods fit"
    return WaitReason(cause=why.cause, detail=f"{some}: {why.detail}" if why.cause in OF_LIMITS else some)


def _reason_for(cluster: Cluster, refusal: Refused | Waiting, found: Explanation) -> WaitReason:
    """Return the value for a refusal, together with what the NodePools have against the pod."""
    if found.supply and found.supply.refusals and isinstance(refusal, Refused):
        refusal = combine(refusal, unplaced(found.pod, found.supply.refusals))
    return verdict_on(cluster, refusal).reason


def _with_findings(
    trial: JobTrial, found: Explanation, groups: Sequence[NodeGroup], why: WaitReason, *, is_hopeless: bool
) -> str:
    """Return the cause in a sentence, with what only asking every rule on every node shows."""
    cluster, pod, who = trial.cluster, found.pod, pods_called(trial.lead, trial.pods)
    closed = maintenance_cause(trial)
    values = (existing_labels(cluster, pod) or existing_values(cluster, groups)) if is_hopeless and not closed else ""

    def told(reason: WaitReason) -> str:
        # The whole list of values takes the place of the stored part of it.
        return sentence_of(replace(reason, instead="") if values else reason, who)

    cause = told(why)
    if (
        why.cause == INVALID_QUEUE
        and (mistake := missing_queue(cluster, pod))
        and (near := near_queue(cluster, mistake.queue))
    ):
        return f"{cause}, but {near} does"
    if why.cause != FAULTY and 0 < why.nodes < len(cluster.nodes) and (node := nearest_node(groups, why.cause)):
        cause = f"{cause}. The nearest node is {node}"
    is_open = is_hopeless and why.outlook is not WaitOutlook.NEEDS_OTHER_NODES
    if is_open and (lasting := verdict_on(cluster, as_refused(cluster, pod, groups)).reason).cause != why.cause:
        both = (told(lasting), cause) if why.can_wait else (cause, told(lasting))
        cause = followed_by(both[0], f"Besides, {both[1]}")
    elif found.reasons and found.reasons[0].reason in OF_LIMITS and why.cause not in OF_LIMITS:
        excess = excess_text(cluster, cluster.jobs.job_of(pod), trial.pods)
        cause = followed_by(cause, f"Besides, {excess or reasons_text(found.reasons)}")
    if closed:
        cause = closed if is_hopeless or why.cause in OF_MAINTENANCE else f"{closed}. Without that room, {cause}"
    cause = followed_by(cause, values)
    if not found.reasons and (names := lost_to_faults(cluster, pod)):
        is_told = why.cause == FAULTY
        cause += f". Faulty: {in_short(names, SHOWN)}" if is_told else f"; {faulty_nodes_text(cluster, names)}"
    return cause


def _with_remedies(
    summary: WaitSummary, trial: JobTrial, groups: Sequence[NodeGroup], effort: int, line: PositionRow | None
) -> WaitSummary:
    job, room = trial.cluster.jobs.job_of(trial.lead), nearest_room(trial, groups)
    if room and room.domain and not any(one.fits for one in groups):
        nearest = f"All must be in one {level_of(job)}, and the best candidate is {room.domain}"
        summary = replace(summary, cause=followed_by(summary.cause, nearest))
    if flavor := flavor_cause(trial):
        summary = replace(summary, cause=followed_by(summary.cause, flavor))
    if (advice := tried_remedies(trial, groups, _in_time(trial, room, line))).remedies:
        return replace(summary, remedies=advice.remedies, note=advice.note, first_step="")
    if trial.pods[1:] and not job.is_gang:
        first = JobTrial(trial.cluster, [trial.lead], effort // 2)
        if not first.fits(NO_CHANGE):
            own = tried_remedies(first, groups, _in_time(first, nearest_room(first, groups), line))
            if own.remedies:
                return replace(summary, remedies=own.remedies, note=own.note, is_for_next_pod=True, first_step="")
    # Without nodes to ask, the cause is a message that names what to mend.
    if summary.first_step or not groups:
        return summary
    if step := f"{advice.contested}; then there is room, but {RIVALS}" if advice.contested else own_nodes_step(trial):
        return replace(summary, first_step=step)
    return replace(summary, no_remedy=NOT_ALL_TRIED if trial.is_spent else NO_REMEDY)


def _in_time(trial: JobTrial, room: Room | None, line: PositionRow | None) -> Room | None:
    """Return the room, unless the job is expected to start before that is known to be free."""
    if not (room and line and line.expected_start):
        return room
    jobs = trial.cluster.jobs
    end = last_end(jobs, room.change.ended, trial.cluster.reservations.now)
    # Of independent pods, only the first starts then.
    is_sweep = trial.pods[1:] and not jobs.job_of(trial.lead).is_gang
    return room if end and (is_sweep or time_of(end.time) <= line.expected_start) else None


def _with_room(trial: JobTrial, found: Explanation, placement: JobPlacement) -> WaitSummary:
    nodes = in_short(sorted({one.node for one in placement.assignments}), SHOWN)
    if scheduler := contesting_scheduler(trial.cluster, placement.assignments):
        start = "once those pods are bound elsewhere or refused, or have made no progress for DRA_YIELD_SECONDS"
        return WaitSummary(subject="", cause=f"it fits on {nodes} now, but {yield_text(scheduler)}", start=start)
    written = written_wait(found.pod)
    if failure := _failed_binds(trial.cluster, found.pod, written):
        step = "if that goes on, mend its cause; the pod's Events BindFailed list the attempts"
        cause = f"it fits on {nodes} now, but {failure}"
        return WaitSummary(subject="", cause=cause, start=ONCE_BOUND, first_step=step)
    # Among refused pods, reservations may be due that no HoldSet shows yet. The forecast makes them.
    is_later = written and found.line and seconds_of(found.line.expected_start or "") > trial.cluster.clock.now + 1
    if is_later or (not trial.starts() and not trial.is_spent):
        cause = f"there is room on {nodes}, but {RIVALS}"
        return WaitSummary(subject="", cause=cause, start=start_in_line(found.line))
    last = f"the scheduler last wrote: {line_of(written)}" if written and written.detail else UNDECIDED
    return WaitSummary(subject="", cause=f"it fits on {nodes} now; {last}", start=NEXT_ATTEMPT, fits_on=nodes)


def _failed_binds(cluster: Cluster, pod: Pod, written: WaitReason | None) -> str:
    """Return in words how the pod's binds have failed. A trial does not know which nodes that has closed to it."""
    reason = cluster.placements.bind_failure(pod)
    if written and written.has_failing_binds:
        return f"{KEEP_FAILING}, the last with: {reason}" if reason else f"the scheduler last wrote: {line_of(written)}"
    # A plain pod has no BindRequest.
    reason = reason or (written.detail if written and written.cause == BIND_FAILED else "")
    return reason and f"its last bind failed: {reason}"


def _in_cooldown(trial: JobTrial, cooling: Sequence[Hold]) -> WaitSummary:
    last = cooling[-1]
    end = "" if last.until is None else f", at {time_of(last.until)}"
    if trial.is_spent:
        start = f"there is room when those devices are released{end}, or sooner"
        return WaitSummary(subject="", cause="devices are blocked after a forced deletion", start=start)
    cause = f"devices on node {last.node} are blocked after a forced deletion, {why_it_is_held(last)}"
    start, is_first = f"when those devices are released{end}", trial.starts(TrialChange(holds=cooling))
    return WaitSummary(subject="", cause=cause, start=start if is_first else f"{start}, but {RIVALS}")


def _never_on_nodes(cluster: Cluster, found: Explanation, groups: Sequence[NodeGroup]) -> str:
    """Return the start of a job against which every node has more than a lack of room; nothing if that may pass."""
    return "" if _reason_for(cluster, as_refused(cluster, found.pod, groups), found).can_wait else NOT_ON_THESE_NODES


def _never(cluster: Cluster, found: Explanation, effort: int) -> str:
    """Return the start of a job of which only a trial shows that the end of all others would not help, else nothing."""
    if (refusal := refusal_when_idle(cluster, found.pod, effort)) is None:
        return ""
    if any(one.reason in {OVER_LIMIT, OVER_QUOTA} for one in refusal.reasons):
        return UNTIL_MENDED
    is_of_room = refusal.gang is not None and refusal.gang.obstacle.kind is not ObstacleKind.MEMBER
    return NOT_ON_THESE_NODES if is_of_room or any(one.nodes for one in refusal.reasons) else ""


def _start_of(found: Explanation, eviction: EvictionSettings, never: Callable[[], str]) -> str:
    """Return when a job starts that does not fit. `never` has the answer where waiting cannot help."""
    start = start_in_line(found.line) + (f"; {found.job.unmoved}" if found.job and found.job.unmoved else "")
    if found.job and (choice := found.job.victims):
        evicted = f"the eviction of {in_short(choice.victims, SHOWN)}" if choice.victims else "terminating pods end"
        if choice.victims and found.supply and not found.supply.refusals and eviction.prefer is Prefer.PROVISION:
            evicted += ", unless new nodes spare them"
        return (
            f"after {evicted}" if eviction.mode is EvictionMode.ON else f"{start}; with evictions on, after {evicted}"
        )
    if found.job and (end := found.job.reclaims_at):
        return f"when room comes free, or else by reclaim at {end}: its victims would lose far more work than it gains"
    if found.supply and not found.supply.refusals:
        return start + NODE_ON_OFFER
    # A new node, or one that is being set up, may be all that is missing.
    may_come = found.source or (found.supply and any(one.is_only_held_back for one in found.supply.groups))
    is_expected = found.line and found.line.expected_start
    return start if may_come or is_expected else never() or start
