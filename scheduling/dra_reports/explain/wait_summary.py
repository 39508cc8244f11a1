"""The answer to "why does it wait": the cause, when it will start, and what would help.

`dra explain` and the web view open with it, and show the tables of an `Explanation` afterwards.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from dra_reports.explain.advice import Remedy, tried_remedies
from dra_reports.explain.attribute_values import existing_labels, existing_values
from dra_reports.explain.cluster_changes import (
    Room,
    awaited_cooldowns,
    higher_limits,
    maintenance_cause,
    missing_queue,
    missing_template,
    nearest_room,
    own_excess,
    refusal_when_idle,
)
from dra_reports.explain.explain_pod import Explanation, as_the_loop_has_it, class_of
from dra_reports.explain.hold_rows import why_it_is_held
from dra_reports.explain.job_rows import has_victims, promise_text, victims_after
from dra_reports.explain.job_trial import COMMAND_EFFORT, NO_CHANGE, JobTrial, TrialChange
from dra_reports.explain.node_rows import NodeGroup, ResourceServer, node_groups
from dra_reports.explain.node_source import Who, no_new_node
from dra_reports.explain.other_schedulers import contesting_scheduler
from dra_reports.explain.own_changes import RemedyKind, flavor_cause, near_queue, own_nodes_step, with_new_claims
from dra_reports.explain.plain_causes import (
    EACH_POD,
    gang_cause,
    is_only_busy,
    level_of,
    nodes_cause,
    unserved_resources,
)
from dra_reports.explain.position_rows import PositionRow
from dra_reports.explain.quota_waits import quota_wait_of
from dra_reports.explain.shared_cache import ExplainCache, explain_cache
from dra_reports.explain.workload_pods import ignored_keys
from dra_reports.listings.eviction_rows import SHOWN
from dra_reports.listings.instance_type_tables import reasons_text
from dra_reports.listings.job_list.overruns import OVERRUN_TEXT, has_overrun, idle_text, idleness
from dra_reports.listings.queue_states import use_text
from dra_reports.listings.wait_causes import asked_devices, cause_of
from dra_reports.snapshots.known_uids import with_known_names
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.snapshots.written_state import (
    awaited_bind,
    has_queues,
    published,
    published_queue,
    why_no_position,
    written_reason,
)
from dra_reports.status.binding_quota import above_quota_text
from dra_reports.status.fault_messages import faulty_nodes_text, lost_to_faults
from dra_reports.status.group_status import INCOMPLETE, group_report
from dra_reports.status.partial_jobs import partial_job
from dra_reports.status.wait_messages import in_other_shard
from dra_scheduling.allocation.claims.validation import CLASS_MISSING
from dra_scheduling.basics.refusals import Refusal, did_you_mean, in_short
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.device_measure import alternatives_of
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.attempts.lost_room import written_loss
from dra_scheduling.cycle.attempts.stalled_rollouts import StalledRollout
from dra_scheduling.cycle.attempts.yielding import yield_text
from dra_scheduling.cycle.nodes.nomination_messages import WaitFor, stored_nomination
from dra_scheduling.fit.plugins.reservation import NODE_RESERVED
from dra_scheduling.gangs.empty_nodes import too_large
from dra_scheduling.gangs.job_placement import JobPlacement
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION
from dra_scheduling.jobs.remedies import (
    UNCOUNTED_FRACTION,
    MissingQueue,
    MissingTemplate,
    UnservedResource,
    has_uncounted_fraction,
    job_at_risk,
)
from dra_scheduling.jobs.run_times import last_end
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.bind_faults import KEEP_FAILING
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QUEUE_LABEL
from dra_scheduling.model.events import BIND_FAILED
from dra_scheduling.model.node_faults import mark_text
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.nodeclaims.conditions import DEVICES_AS_PROMISED, LABELS_AS_PROMISED
from dra_scheduling.provisioning import nominated_nodeclaim
from dra_scheduling.provisioning.gangs.waiting import awaits_node_for_victims
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import unused_nodes_for
from dra_scheduling.queues.queue_tree import NO_QUEUE
from dra_scheduling.queues.quota_waits import QuotaWait, stored_cause
from dra_scheduling.state.assignments import Refused
from dra_scheduling.state.gang_refusals import ObstacleKind
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionMode, EvictionSettings, Prefer

UNDECIDED = "the scheduler has not decided yet"
UNKNOWN_START, UNTIL_MENDED = "unknown", "not before that is changed"
ONCE_FREE = "once that room is free"
NOT_ON_THESE_NODES = "not on the nodes as they are"
MISTAKES = frozenset(
    {
        "RunTimeTooLong",
        *("ClaimMissing", "ClaimUnnamed", "ClaimOfAnotherQueue", "DeviceClassMissing", "AdminAccessNotAllowed"),
        *("QueueInvalid", "PodGroupInvalid", "InvalidPodRule", "FractionNotSupported", "UnknownField"),
        *("VolumeClaimNotFound", "VolumeClaimUnusable", "QueuePaused", "QueueNotAllowed"),
    }
)
"""The reasons that hold on every node until somebody changes an object."""
NO_REMEDY = "no single change that was tried lets it start"
NODE_ON_OFFER = "; a NodePool offers a node that would take the pod"
RIVALS = "other waiting jobs may come first"
NEXT_ATTEMPT = "at the scheduler's next attempt"
ONCE_BOUND = "once a bind succeeds"
WAIT = "wait: "
JUST_WAIT = f"{WAIT}it is expected to start without any change"
UNTIL_GIVEN_UP = f"{WAIT}if that node refuses it for DRA_GATE_TIMEOUT_SECONDS, it is given up, and another is planned"
NOT_ALL_TRIED = "none was found, but the job is too large to try every change"


class WaitSummary(Value, frozen=True, kw_only=True, omit_defaults=False):
    """Why the `subject` waits, in phrases for people.

    With any one of the `remedies` it would start; with `is_for_next_pod`, only the next of its independent pods.
    `first_step` removes the cause, but is not known to be enough. `no_remedy` stands in for both.
    The `note` says what has to be recreated for the remedies.
    """

    subject: str
    cause: str
    start: str = UNKNOWN_START
    remedies: tuple[Remedy, ...] = ()
    is_for_next_pod: bool = False
    first_step: str = ""
    no_remedy: str = ""
    note: str = ""
    warnings: tuple[str, ...] = ()
    within_quota: QuotaWait | None = None
    above_quota: str = ""
    queue: str = ""
    """Its queue and what that holds, for a user who may not list the Queues."""
    details: str = ""
    """For that user, the scheduler's whole message, unless that is the `cause`."""

    @property
    def may_wait(self) -> bool:
        """Whether the job needs no change, and its remedies only let it start sooner."""
        return self.first_step.startswith(WAIT)

    @property
    def rows(self) -> Iterator[tuple[str, str]]:
        """The labels and their texts, in the order in which they are shown."""
        yield "Why", self.cause
        if wait := self.within_quota:
            yield "Quota", f"within it; {wait.detail} ({wait.cause.value}: {wait.remedy})"
        elif self.above_quota:
            yield "Quota", f"above it; {self.above_quota}"
        yield from ((label, text) for label, text in (("Details", self.details), ("Queue", self.queue)) if text)
        yield "Start", self.start
        step, label = ("Would help", "To start sooner") if self.may_wait else ("First step", "Would help")
        if self.first_step:
            yield step, self.first_step
        for number, one in enumerate(self.remedies):
            yield "Or" if number else "For the next pod" if self.is_for_next_pod else label, one.text
        if self.no_remedy:
            yield "Would help", self.no_remedy
        if self.note:
            yield "Note", self.note
        yield from (("Warning", one) for one in self.warnings)


def summary_in(
    snapshot: Snapshot, found: Explanation, siblings: Sequence[Pod] = (), effort: int = COMMAND_EFFORT
) -> WaitSummary:
    """Return `wait_summary` with the mistakes that only a snapshot shows: a queue of another shard, and ignored keys.

    A user who may not read what the scheduler decided from gets what it wrote.
    """
    cluster, pod = snapshot.cluster, found.pod
    if snapshot.is_partial:
        summary = _named(cluster, pod, _as_written(snapshot, found))
    else:
        kept, eviction = explain_cache(snapshot), snapshot.settings.eviction
        summary = wait_summary(kept, found, snapshot.now, eviction, siblings=siblings, effort=effort)
        summary = replace(summary, cause=with_known_names(snapshot, summary.cause))
    # A node that a NodePool offers is not planned yet in files.
    may_search = effort > 0 and not (found.supply and not found.supply.refusals)
    summary = replace(summary, within_quota=quota_wait_of(snapshot, pod, may_search=may_search))
    summary = _with_quota_remedy(_until_unprotected(summary, found.line))
    if snapshot.shard and (mistake := in_other_shard(cluster, pod, snapshot.shard.scope.other_shard_of)):
        return replace(summary, cause=mistake.cause, start=UNTIL_MENDED, first_step=mistake.remedy)
    ignored = ignored_keys(snapshot, pod)
    if QUEUE_LABEL in ignored and missing_queue(cluster, pod) == MissingQueue(DEFAULT_QUEUE):
        key = ignored.pop(QUEUE_LABEL)
        summary = replace(summary, cause=f"{summary.cause}. The {key}", first_step=key.remedy, remedies=(), note="")
    return replace(summary, warnings=(*summary.warnings, *(f"the {one}: {one.remedy}" for one in ignored.values())))


def _as_written(snapshot: Snapshot, found: Explanation) -> WaitSummary:
    cluster, line = snapshot.cluster, found.line
    if bind := awaited_bind(snapshot, [found.pod]):
        return WaitSummary(subject="", cause=bind.message, start="once that wait is over")
    written, job = written_reason([found.pod]), cluster.jobs.job_of(found.pod)
    message = with_known_names(snapshot, written.message) or written.reason if written else UNDECIDED
    _, brief = cause_of(
        written.reason if written else "", message, lambda: True, partial(asked_devices, cluster, found.pod)
    )
    who = EACH_POD if sum(map(cluster.is_pending, cluster.jobs.members(job))) > 1 else "it"
    cause = f"{who} {brief}{_own_choice(found.pod)}" if brief.startswith("needs ") else message
    start, step = _start(line) if line else f"{UNKNOWN_START}; {why_no_position(snapshot, job)}", ""
    name, queue = job.charged_queue if has_queues(snapshot) else "", published_queue(snapshot, job)
    listed, above = published(snapshot).jobs.get(job.key), ""
    if stored_nomination(message):
        start = _start(line) if line and line.expected_start else ONCE_FREE
    elif line and line.expected_start:
        step, above = JUST_WAIT, listed.above_quota if listed else ""
    elif listed and listed.excess:
        cause, start, step = listed.excess, UNTIL_MENDED, "ask for less, or have an administrator raise that"
    elif listed and listed.too_large:
        cause = listed.too_large + _own_choice(found.pod)
        start, step = NOT_ON_THESE_NODES, "ask for less, or for other hardware"
    elif obstacle := stored_cause(message):
        step = obstacle.remedy
    elif written and written.reason in {*MISTAKES, NO_QUEUE}:
        start = UNTIL_MENDED
        known = {one for _, one in published(snapshot).queues} if written.reason == NO_QUEUE else set()
        message = cause = message + did_you_mean(job.queue, known - {job.queue})
    elif listed and (above := listed.above_quota) and cause != message:
        smaller = "" if queue and queue.quota == "0" else "ask for less at once, or "
        step = f"to start sooner, {smaller}have an administrator raise the quota"
    state = f"{name}, which {use_text(queue)}" if name and queue and queue.quota else name
    details = "" if cause == message else cluster.jobs.named(message, job.key.namespace)
    return WaitSummary(
        subject="", cause=cause, start=start, first_step=step, above_quota=above, queue=state, details=details
    )


def _own_choice(pod: Pod) -> str:
    """Return how the pod narrows its nodes, as the end of a cause. The scheduler's message is about those alone."""
    if labels := ", ".join(f"{key}={value}" for key, value in sorted(pod.spec.node_selector.items())):
        return f". Its nodeSelector allows only nodes with {labels}"
    has_affinity = pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution is not None
    return ". Only nodes that meet its required node affinity count" if has_affinity else ""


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


def without_scheduler(summary: WaitSummary, absence: str) -> WaitSummary:
    """Return the summary for a cluster in which no scheduler runs."""
    if summary.start != NEXT_ATTEMPT:
        return replace(summary, warnings=(f"{absence}; see `dra doctor`", *summary.warnings))
    cause = f"{summary.cause.partition('; ')[0]}, but {absence}"
    return replace(summary, cause=cause, start="once a scheduler runs", first_step="see `dra doctor`")


def warnings_about(cluster: Cluster, pod: Pod) -> tuple[str, ...]:
    """Return a mistake in the pod's Job, a lost member or room, an uncounted fraction, an overrun, idle GPUs."""
    gang = cluster.jobs.job_of(pod)
    job = cluster.jobs.batch_job_of(pod) if gang.is_gang else None
    mistake = job and job_at_risk(cluster.jobs, pod, job)
    loss = _loss(cluster, gang) if gang.key in cluster.jobs.groups else ""
    # A refusal is the cause already.
    is_uncounted = not cluster.jobs.kueue.refuses_fractions and has_uncounted_fraction(cluster.jobs, pod)
    losing = (written := written_reason([pod])) and written_loss(written.message)
    is_over = cluster.run_limits.pods and has_overrun(cluster, (pod, *cluster.jobs.members(gang)))
    overrun = is_over and f"{cluster.jobs.name_of(gang.key)} {OVERRUN_TEXT}"
    run = (pod, *cluster.jobs.members(gang)) if cluster.idle_jobs.pods and gang.is_one_run else (pod,)
    idle = (spell := idleness(cluster, run)) and f"{cluster.jobs.name_of(gang.key)} {idle_text(spell)}"
    in_part = (hint := partial_job(cluster, pod)) and hint.text("runs")
    found = mistake, in_part, loss, losing, is_uncounted and UNCOUNTED_FRACTION, overrun, idle
    return tuple(str(one) for one in found if one)


def _loss(cluster: Cluster, gang: Job) -> str:
    report = group_report(cluster, gang, {})
    if report.stale:
        return f"{report.stale.message}; its remaining pods may be evicted when the grace period ends"
    is_short = report.placed and report.scheduled.reason == INCOMPLETE
    return f"{cluster.jobs.name_of(gang.key)} runs below its minimum: {report.scheduled.message}" if is_short else ""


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
            if rollout and rollout.is_under_way and (cause := StalledRollout(rollout).cause) not in summary.cause:
                summary = replace(summary, cause=f"{summary.cause}; {cause}")
    return _named(cluster, pod, summary)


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
        summary = replace(summary, cause=f"{summary.cause}. {broken}", start=summary.start.removesuffix(NODE_ON_OFFER))
        if not found.supply.refusals:
            summary = replace(summary, first_step=UNTIL_GIVEN_UP, no_remedy="")
    job = cluster.jobs.job_of(found.pod)
    is_planned = job.is_gang and not trial.is_spent and not awaits_node_for_victims(cluster, job)
    gang = [one for one in trial.pods if not is_stand_in(one)] if is_planned else []
    if (lack := no_new_node(cluster, found.supply, gang, now)) is None:
        return summary
    start = summary.start.removesuffix(NODE_ON_OFFER)
    summary = replace(summary, cause=f"{summary.cause}. No new node: {lack.why}", start=start)
    if lack.step and not (summary.first_step or summary.remedies or (found.job and found.job.victims)):
        return replace(summary, first_step=lack.step, no_remedy="")
    return summary


def _broken_promise(cluster: Cluster, pod: Pod) -> str:
    """Return how an empty node that was launched for the pod differs from its type, else nothing."""
    for claim, node in unused_nodes_for(cluster, pod):
        conditions = filter(None, map(claim.condition, (DEVICES_AS_PROMISED, LABELS_AS_PROMISED)))
        if differences := [one.message for one in conditions if one.status == "False"]:
            return f"Node {node.name} was launched for it, but {'; '.join(differences)}"
    return ""


def _or_waiting(summary: WaitSummary, line: PositionRow | None) -> WaitSummary:
    """Return the summary with the advice to wait, if the job has an expected start and no remedy says so."""
    is_advised = summary.first_step or any(one.kind is RemedyKind.JOBS_END for one in summary.remedies)
    if line and line.expected_start and (summary.remedies or summary.no_remedy) and not is_advised:
        return replace(summary, first_step=JUST_WAIT, no_remedy="")
    return summary


def _named(cluster: Cluster, pod: Pod, summary: WaitSummary) -> WaitSummary:
    jobs, namespace = cluster.jobs, pod.key.namespace
    member, job = jobs.membership(pod), jobs.job_of(pod)
    return replace(
        summary,
        subject=str(jobs.name_of(member.job if member else job.key)),
        cause=jobs.named(summary.cause, namespace, job.fault.reason if job.fault else ""),
        warnings=warnings_about(cluster, pod),
    )


def _awaited(cluster: Cluster, found: Explanation) -> WaitSummary | None:
    """Return the summary of a pod whose place is decided."""
    if promise := promise_text(cluster, found.pod):
        return WaitSummary(subject="", cause=promise[0].lower() + promise[1:], start=ONCE_FREE)
    if claim := nominated_nodeclaim(cluster, found.pod):
        cause = f"it {found.outcome}" if found.outcome.startswith("waits") else f"it waits for NodeClaim {claim.name}"
        return WaitSummary(subject="", cause=cause, start="when its new node is ready")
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
    if placement.assignments:
        return _with_room(trial, found, placement)
    will_evict = bool(found.job and found.job.victims) and eviction.mode is EvictionMode.ON
    if cooling := awaited_cooldowns(trial, has_victims=will_evict):
        return _in_cooldown(trial, cooling)
    written = written_reason([found.pod])
    if mistake := _mistake(cluster, found.pod, groups):
        near = near_queue(cluster, mistake.queue) if isinstance(mistake, MissingQueue) else ""
        cause = f"{mistake.cause}, but {near} does" if near else mistake.cause
        summary = WaitSummary(subject="", cause=cause, start=UNTIL_MENDED, first_step=mistake.remedy)
    elif written and stored_nomination(written.message) in {WaitFor.TERMINATING_PODS, WaitFor.OTHER_PODS}:
        # Only the scheduler's plan knows whom the room is for.
        return WaitSummary(subject="", cause=f"it {written.message}", start=ONCE_FREE)
    else:
        is_hopeless = bool(groups) and not any(is_only_busy(cluster, found.pod, one) for one in groups)
        cause = _cause(trial, found, groups, placement, is_hopeless=is_hopeless)
        if closed := maintenance_cause(trial):
            cause = closed if is_hopeless else f"{closed}. Without that room, {cause}"
        elif is_hopeless and (values := existing_labels(cluster, found.pod) or existing_values(cluster, groups)):
            cause = f"{cause}. {values}"
        cause = _with_faulty_nodes(cluster, found, cause)
        step = "" if is_hopeless or not found.remedies else f"nodes are considered once {found.remedies[0]}"
        if is_hopeless and all(one.view.shortage for one in groups):
            step = next((one.text for one in with_new_claims(trial)), "")
        step = _above_parallelism(cluster, found.pod) or step
        start = _start_of(
            found, eviction, lambda: NOT_ON_THESE_NODES if is_hopeless else _never(cluster, found, effort)
        )
        if awaits_node_for_victims(cluster, cluster.jobs.job_of(found.pod)):
            start = "once the new nodes of its gang are ready, and victims have made room for the rest"
        summary = WaitSummary(subject="", cause=cause, start=start, first_step=step)
        summary = summary if is_hopeless else _with_excess(summary, trial)
        if not (will_evict or found.reasons or summary.start in {UNTIL_MENDED, NOT_ON_THESE_NODES}):
            summary = replace(summary, above_quota=above_quota_text(cluster, found.pod))
    return summary if will_evict or effort <= 0 else _with_remedies(summary, trial, groups, effort, found.line)


def _with_faulty_nodes(cluster: Cluster, found: Explanation, cause: str) -> str:
    """Return the cause with the faulty nodes that would suit the pod, unless it is refused whatever the node."""
    if found.reasons or not (names := lost_to_faults(cluster, found.pod)):
        return cause
    is_named = cause.endswith(tuple(mark_text(one) for name in names for one in cluster.faults.nodes[name]))
    return cause if is_named and "faulty" in cause else f"{cause}; {faulty_nodes_text(cluster, names)}"


def _with_excess(summary: WaitSummary, trial: JobTrial) -> WaitSummary:
    """Return the summary with the quota or limit that a gang exceeds by itself."""
    if not (excess := own_excess(trial)):
        return summary
    step = summary.first_step or next((one.text for one in higher_limits(trial)), "")
    return replace(summary, cause=excess, start=UNTIL_MENDED, first_step=step)


def _above_parallelism(cluster: Cluster, pod: Pod) -> str:
    """Return the remedy for a Job that never has as many pods as its gang needs, else nothing."""
    job, batch_job = cluster.jobs.job_of(pod), cluster.jobs.batch_job_of(pod)
    if batch_job is None or MIN_MEMBER_ANNOTATION not in batch_job.metadata.annotations or job.manager:
        return ""
    most = batch_job.spec.parallelism
    is_above = not job.root.children and 0 < most < job.root.minimum
    return f"lower {MIN_MEMBER_ANNOTATION} to {most}, or raise the Job's parallelism" if is_above else ""


def _with_remedies(
    summary: WaitSummary, trial: JobTrial, groups: Sequence[NodeGroup], effort: int, line: PositionRow | None
) -> WaitSummary:
    job, room = trial.cluster.jobs.job_of(trial.lead), nearest_room(trial, groups)
    if room and room.domain and not any(one.fits for one in groups):
        nearest = f"All must be in one {level_of(job)}, and the best candidate is {room.domain}"
        summary = replace(summary, cause=f"{summary.cause}. {nearest}")
    if flavor := flavor_cause(trial):
        summary = replace(summary, cause=f"{summary.cause}. {flavor}")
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
    written = written_reason([found.pod])
    if failure := _bind_failure(trial.cluster, found.pod, written):
        step = "if that goes on, mend its cause; the pod's Events BindFailed list the attempts"
        cause = f"it fits on {nodes} now, but {failure}"
        return WaitSummary(subject="", cause=cause, start=ONCE_BOUND, first_step=step)
    # Among refused pods, reservations may be due that no HoldSet shows yet. The forecast makes them.
    is_later = written and found.line and seconds_of(found.line.expected_start or "") > trial.cluster.clock.now + 1
    if is_later or (not trial.starts() and not trial.is_spent):
        cause = f"there is room on {nodes}, but {RIVALS}"
        return WaitSummary(subject="", cause=cause, start=_start(found.line))
    last = f"the scheduler last wrote: {written.message}" if written and written.message else UNDECIDED
    return WaitSummary(subject="", cause=f"it fits on {nodes} now; {last}", start=NEXT_ATTEMPT)


def _bind_failure(cluster: Cluster, pod: Pod, written: PodCondition | None) -> str:
    """Return in words how the pod's binds have failed. A trial does not know which nodes that has closed to it."""
    reason = cluster.placements.bind_failure(pod)
    if written and KEEP_FAILING in written.message:
        return f"{KEEP_FAILING}, the last with: {reason}" if reason else f"the scheduler last wrote: {written.message}"
    # A plain pod has no BindRequest.
    reason = reason or (written.message if written and written.reason == BIND_FAILED else "")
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


def _mistake(
    cluster: Cluster, pod: Pod, groups: Sequence[NodeGroup]
) -> MissingQueue | MissingTemplate | UnservedResource | None:
    served = {one.resource for group in groups for one in group.view.served if one.server is not ResourceServer.NOBODY}
    unserved = (one for one in unserved_resources(cluster, groups) if one.resource not in served)
    return missing_queue(cluster, pod) or missing_template(cluster, pod) or next(unserved, None)


def _class_hint(cluster: Cluster, found: Explanation) -> str:
    if not any(one.reason == CLASS_MISSING for one in found.reasons):
        return ""
    requests = (one for claim in cluster.claims.of_pod(found.pod) for one in claim.spec.devices.requests)
    names = (one.device_class_name for request in requests for _, one in alternatives_of(request))
    known = cluster.classes.classes
    return next((did_you_mean(name, known) for name in names if name not in known), "")


def _cause(
    trial: JobTrial, found: Explanation, groups: Sequence[NodeGroup], placement: JobPlacement, *, is_hopeless: bool
) -> str:
    cluster, pod, refusal = trial.cluster, found.pod, placement.refusal
    fitting = next((one.view for one in groups if one.fits), None)
    if found.reasons:
        own = reasons_text(found.reasons) + _class_hint(cluster, found)
        return f"{nodes_cause(cluster, pod, groups, _who(trial))}. Besides, {own}" if is_hopeless else own
    is_of_pod = refusal and fitting is None and refusal.reasons and not refusal.reasons[0].nodes
    if refusal is not None and (is_of_pod or not isinstance(refusal, Refused)):
        more = _of_nodes(trial, pod, groups) if is_hopeless else ""
        return f"{refusal.message}. Besides, {more}" if more and not more.endswith(refusal.message) else refusal.message
    is_reserved = any(each.reason == NODE_RESERVED for one in groups for each in one.view.refusals)
    if (size := too_large(cluster, pod) if is_reserved and not is_hopeless else None) or fitting is None:
        return size.text("it") if size else _of_nodes(trial, pod, groups)
    if refusal is None:
        written = written_reason([pod])
        return written.message if written else UNDECIDED
    if refusal.gang is not None:
        return gang_cause(refusal.gang, fitting)
    is_by_queue = refusal.reasons and refusal.reasons[0].queue
    return f"only some of its {len(trial.pods)} pending pods fit" + (f": {refusal.message}" if is_by_queue else "")


def _of_nodes(trial: JobTrial, pod: Pod, groups: Sequence[NodeGroup]) -> str:
    if not groups:
        return "the cluster has no nodes"
    cause = nodes_cause(trial.cluster, pod, groups, _who(trial))
    limits = (each.message for one in groups for each in one.view.refusals if each.reason in {OVER_LIMIT, OVER_QUOTA})
    return cause if (limit := next(limits, "")) in cause else f"{cause}. On some nodes, {limit}"


def _who(trial: JobTrial) -> str:
    pods, spec = [one for one in trial.pods if not is_stand_in(one)], trial.lead.spec
    if len(pods) == 1:
        return "it"
    wanted = [one.resources for one in spec.containers], spec.resource_claims
    are_equal = all(
        ([each.resources for each in one.spec.containers], one.spec.resource_claims) == wanted for one in pods
    )
    return EACH_POD if are_equal else f"pod {trial.lead.key.name}"


def _start(line: PositionRow | None) -> str:
    if line is None:
        return UNKNOWN_START
    return "; ".join(filter(None, (line.start or UNKNOWN_START, f"position {line.place}", line.reserved, line.behind)))


def _never(cluster: Cluster, found: Explanation, effort: int) -> str:
    """Return the start of a job that the end of all others would not help, else nothing."""
    if any(one.reason in MISTAKES for one in found.reasons):
        return UNTIL_MENDED
    if (refusal := refusal_when_idle(cluster, found.pod, effort)) is None:
        return ""
    if any(one.reason in {OVER_LIMIT, OVER_QUOTA} for one in refusal.reasons):
        return UNTIL_MENDED
    is_of_room = refusal.gang is not None and refusal.gang.obstacle.kind is not ObstacleKind.MEMBER
    return NOT_ON_THESE_NODES if is_of_room or any(one.nodes for one in refusal.reasons) else ""


def _start_of(found: Explanation, eviction: EvictionSettings, never: Callable[[], str]) -> str:
    """Return when a job starts that does not fit. `never` has the answer where waiting cannot help."""
    start = _start(found.line) + (f"; {found.job.unmoved}" if found.job and found.job.unmoved else "")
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
