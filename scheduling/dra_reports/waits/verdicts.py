"""Decides the `WaitReason` of a pod from the outcome of its attempt, with no search.

The scheduler stores it. `dra explain` asks the same function about a trial of its own.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.text.blocks import counted
from dra_reports.waits.causes import (
    GANG,
    INSUFFICIENT,
    NO_NODES,
    NOT_WANTED,
    OF_DEVICES,
    OF_MAINTENANCE,
    WITHOUT_DEVICES,
    cause_named,
    plain_reason,
    terms_of,
)
from dra_reports.waits.existing_values import other_models
from dra_reports.waits.new_nodes import with_new_nodes
from dra_reports.waits.phrases import WHERE_IT_MAY_RUN, asked_devices, free_text, gang_text, on_one_node
from dra_reports.waits.unsuited_nodes import (
    closed_by_maintenance,
    is_being_updated,
    needed_in_maintenance,
    unsuited_nodes,
)
from dra_scheduling.allocation import refusals
from dra_scheduling.allocation.claims.validation import CLASS_MISSING
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import FoldedReason, Wording, did_you_mean, in_words
from dra_scheduling.basics.resources import amount_text
from dra_scheduling.basics.times import time_of
from dra_scheduling.blocked.reasons import GANG_INCOMPLETE
from dra_scheduling.charges.device_measure import alternatives_of
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import WAITING_FOR_VICTIMS
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.cycle.nodes.nomination_messages import NOMINATED, is_tied_to_plan
from dra_scheduling.extended_resources.device_plugin_or_dra import NOT_SERVED, extended_names
from dra_scheduling.fit.plugins.device_plugin_migration import ANNOUNCED_TWICE
from dra_scheduling.fit.plugins.reservation import NODE_RESERVED
from dra_scheduling.jobs.job import NON_PREEMPTIBLE_PRIORITY, POD_GROUP, Job, JobKey
from dra_scheduling.jobs.members.membership import NOT_CREATED, GroupSource
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION
from dra_scheduling.jobs.remedies import (
    MissingQueue,
    MissingTemplate,
    QueueInOtherShard,
    UnservedResource,
    absent_template,
    unserved_resource,
)
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.wait_reason import WaitOutlook, WaitReason
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import figure
from dra_scheduling.queues.queue_tree import NO_QUEUE, no_other_shard
from dra_scheduling.state.assignments import Nominated, OutOfBudget, Refused, Topic, reclaim_delay_of
from dra_scheduling.state.gang_refusals import ObstacleKind
from dra_scheduling.state.node_failures import BINDS_KEEP_FAILING

OtherShardOf = Callable[[str], QueueInOtherShard | None]
OF_LIMITS = frozenset({OVER_LIMIT, OVER_QUOTA})
_OF_ROOM = dict.fromkeys((*OF_DEVICES, NODE_RESERVED), 3) | {INSUFFICIENT: 2, "TooManyPods": 2}
_CLOSED = ("UntoleratedTaint", "NodeUnschedulable", "NodeFaulty", *NOT_WANTED)
_NEARNESS = (
    _OF_ROOM
    | dict.fromkeys((*OF_LIMITS, ANNOUNCED_TWICE), 4)
    | dict.fromkeys(WITHOUT_DEVICES, 0)
    | {"UntoleratedTaint": -1}
    | dict.fromkeys(NOT_WANTED, -2)
)
"""Nodes where only a limit or room is short say more about a wait than any number that are not for the pod."""
_CUT = WaitReason(cause=refusals.OUT_OF_BUDGET, detail="the search for its devices ran out of time")


class WaitVerdict(NamedTuple):
    """The value. If it `is_counted`, it comes from counting empty nodes, and the outcome may not show it."""

    reason: WaitReason
    is_counted: bool = False


def verdict_on(cluster: Cluster, outcome: PodCondition, other_shard: OtherShardOf = no_other_shard) -> WaitVerdict:
    """Return why the pod waits. The texts still have the scheduler's names for jobs, also of other namespaces."""
    pod = outcome.pod
    if outcome.reasons and outcome.reasons[0].reason == NO_QUEUE:
        return WaitVerdict(
            _mistake(NO_QUEUE, in_other_shard(cluster, pod, other_shard) or MissingQueue.of(cluster.jobs, pod))
        )
    if not isinstance(outcome, Refused):
        return WaitVerdict(_not_tried(cluster, outcome))
    own = own_reasons(outcome)
    found = _by_attempt(cluster, outcome, own)
    # A higher limit would be half a remedy, unless a new node may suit the job.
    is_mistake = found.outlook is WaitOutlook.NEEDS_CHANGE and (found.cause not in OF_LIMITS or cluster.inventory.pools)
    is_open = not (is_mistake or cluster.blocked.absence(pod))
    proof = unsuited_nodes(cluster, pod) if is_open else None
    if proof is None and found.cause == GANG:
        proof = needed_in_maintenance(cluster, pod)
    if proof and _says_more(found, proof, own):
        found, proof = (
            replace(
                found, outlook=proof.outlook, remedy=proof.remedy if proof.can_wait else found.remedy or proof.remedy
            ),
            None,
        )
    if proof and outcome.gang and outcome.gang.later:
        # The figures may be about pods that the user cannot see.
        proof = replace(proof, detail=f"{proof.detail} ({outcome.gang.with_later})")
    found = proof or found
    if found.cause == refusals.NO_MATCH:
        found = replace(found, instead=other_models(cluster, refused_member(cluster, outcome)))
    found = _with_notes(with_new_nodes(cluster, outcome, found), outcome)
    return WaitVerdict(found, proof is not None and proof.cause == found.cause)


def plain_verdict(outcome: PodCondition) -> WaitReason:
    """Return the value for an outcome that is its own whole story, such as a nomination."""
    first = outcome.reasons[0] if outcome.reasons else None
    reason = first.reason if first else type(outcome).__name__
    if isinstance(outcome, Nominated) and reason == NOMINATED and outcome.node and first:
        reason = NOMINATED if first.facts.awaits_nodes else WAITING_FOR_VICTIMS
    return plain_reason(reason, outcome.message)


def own_reasons(outcome: Refused) -> Sequence[FoldedReason]:
    """Return the reasons of the attempt, without those of a plan for a new node."""
    return outcome.reasons[: len(outcome.reasons) - sum(one.reasons for one in outcome.remarks)]


def refused_member(cluster: Cluster, outcome: Refused) -> Pod:
    """Return the pod that the reasons are about: in a gang, that may be another member."""
    pod, gang = outcome.pod, outcome.gang
    return (gang and cluster.pod(ObjectKey(pod.key.namespace, gang.obstacle.member))) or pod


def nearest_reason(reasons: Sequence[FoldedReason]) -> FoldedReason:
    """Return the reason of the nodes that come nearest to taking the pod."""
    return max(reasons, key=lambda one: (may_pass(one), _NEARNESS.get(one.reason, 1), bool(one.facts.cause)))


def lost_to_maintenance(cluster: Cluster, outcome: Refused) -> str:
    """Return the nodes that a maintenance closes to a gang which has too little room on the others, else nothing."""
    gang = outcome.gang
    if not cluster.maintenance.windows or gang is None or gang.obstacle.kind is not ObstacleKind.ROOM:
        return ""
    closed = closed_by_maintenance(cluster, refused_member(cluster, outcome))
    most = Counter(one.message for one in closed).most_common(1)
    return "".join(f"on {counted(nodes, 'other node')}: {text}" for text, nodes in most)


def in_other_shard(cluster: Cluster, pod: Pod, other_shard: OtherShardOf) -> QueueInOtherShard | None:
    """Return the mistake of a pod whose queue is in another shard, with the object to label."""
    job = cluster.jobs.job_of(pod)
    found = None if job.manager else other_shard(job.queue)
    return found and found._replace(labelled=cluster.jobs.labelled_for(pod))


def named_missing_group(cluster: Cluster, pod: Pod) -> JobKey | None:
    """Return the group that the pod itself names, if it does not exist. No part of the scheduler will create it."""
    member = cluster.jobs.membership(pod)
    if member is None or member.source is not GroupSource.USER or cluster.jobs.get(member.job) is not None:
        return None
    return None if cluster.jobs.job_of(pod).is_unread else member.job


def unserved_in(cluster: Cluster, resource: str) -> UnservedResource:
    """Return the mistake for a resource that no class of the cluster serves."""
    offered = chain(*cluster.offers, *cluster.inventory.offers)
    found = unserved_resource(resource, cluster.classes.classes.values(), offered)
    return found._replace(needs_gate=cluster.features.may_lack_extended_resources)


def unserved(cluster: Cluster, pod: Pod, reasons: Sequence[FoldedReason]) -> UnservedResource | None:
    """Return the resource that no node and no class serves, unless a device plugin may serve it on other nodes."""
    said = {one.reason for one in reasons if one.nodes} - {GANG}
    if NOT_SERVED not in said:
        return None
    names = sorted(name for name in extended_names(pod_requests(pod)) if cluster.classes.serving(name) is None)
    if len(names) != 1:
        return None
    found = unserved_in(cluster, names[0])
    return found if found.similar or len(said) == 1 or (found.device_class and said.isdisjoint(_OF_ROOM)) else None


def excess_text(cluster: Cluster, job: Job, pods: Sequence[Pod]) -> str:
    """Return in words a quota or limit that is too low even in an empty queue, else nothing.

    Of the job's pending `pods`, only as many count as have to start together.
    """
    pods = starting_together(cluster, job, pods)
    if (one := cluster.limits.too_low_for(pods)) is None:
        return ""
    demand = cluster.charges.least_demand(pods)
    wanted, bound = (figure(one.resource, amount) for amount in (demand[one.resource], one.bound))
    text = f"it needs {wanted} {one.resource}, but queue {one.queue} has a"
    if one.reason == OVER_LIMIT:
        return f"{text} limit of {bound}"
    who = f"{job.preemptibility} job" if job.preemptibility else f"job of priority {NON_PREEMPTIBLE_PRIORITY} or more"
    return f"{text} quota of {bound}, and a {who} cannot borrow"


def starting_together(cluster: Cluster, job: Job, pods: Sequence[Pod]) -> Sequence[Pod]:
    """Return as many of a job's pending pods as have to start together."""
    return pods[: max(job.root.lacking(cluster.jobs.counts(job)), 1) if job.is_gang else 1]


def _mistake(reason: str, mistake: MissingQueue | MissingTemplate | QueueInOtherShard | UnservedResource) -> WaitReason:
    cause = cause_named(reason)
    return WaitReason(cause=cause, detail=mistake.cause, outlook=WaitOutlook.NEEDS_CHANGE, remedy=mistake.remedy)


def _not_tried(cluster: Cluster, outcome: PodCondition) -> WaitReason:
    found = plain_verdict(outcome)
    if found.cause == CLASS_MISSING:
        return _of_pod(cluster, outcome.pod, found.cause, found.detail)
    if outcome.reasons and (templates := outcome.reasons[0].facts.templates):
        if absent := absent_template(templates, cluster.inventory.claim_templates):
            return _mistake(found.cause, absent)
        remedy = "see the pod's Events, and check that kube-controller-manager runs"
        detail = f"ResourceClaimTemplate {templates[0].name} exists, but its claim is not made yet"
        return replace(found, detail=detail, remedy=remedy)
    if found.cause == GANG_INCOMPLETE and (remedy := _above_parallelism(cluster, outcome.pod)):
        return replace(found, outlook=WaitOutlook.NEEDS_CHANGE, remedy=remedy)
    if found.cause == NOT_CREATED and (group := named_missing_group(cluster, outcome.pod)):
        where = f"annotation {POD_GROUP_ANNOTATION}" if group.kind == POD_GROUP else "template"
        remedy = f"create that PodGroup, or correct its name in the pod's {where}"
        return replace(found, outlook=WaitOutlook.NEEDS_CHANGE, remedy=remedy)
    return found


def _above_parallelism(cluster: Cluster, pod: Pod) -> str:
    """Return the remedy for a Job that never has as many pods as its gang needs, else nothing."""
    job, batch_job = cluster.jobs.job_of(pod), cluster.jobs.batch_job_of(pod)
    if batch_job is None or MIN_MEMBER_ANNOTATION not in batch_job.metadata.annotations or job.manager:
        return ""
    most = batch_job.spec.parallelism
    is_above = not job.root.children and 0 < most < job.root.minimum
    return f"lower {MIN_MEMBER_ANNOTATION} to {most}, or raise the Job's parallelism" if is_above else ""


def _by_attempt(cluster: Cluster, outcome: Refused, own: Sequence[FoldedReason]) -> WaitReason:
    pod, gang, member = outcome.pod, outcome.gang, refused_member(cluster, outcome)
    if absent := cluster.blocked.absence(pod):
        remedy = terms_of(absent.reason, is_of_nodes=True).remedy
        return WaitReason(
            cause=absent.reason, detail=absent.message, outlook=WaitOutlook.NEEDS_OTHER_NODES, remedy=remedy
        )
    if gang is not None and gang.obstacle.kind is ObstacleKind.MEMBER:
        return _of_pod(cluster, member, own[0].reason, gang.obstacle.detail)
    if own and (not own[0].nodes or is_tied_to_plan(outcome)):
        return _of_pod(cluster, pod, own[0].reason, "; ".join(one.message for one in own))
    if not cluster.nodes:
        _, outlook, remedy, _ = terms_of(NO_NODES)
        return WaitReason(cause=NO_NODES, detail="the cluster has no nodes", outlook=outlook, remedy=remedy)
    if gang is not None and not own[1:]:
        cause = refusals.OUT_OF_BUDGET if isinstance(outcome, OutOfBudget) else GANG
        texts = gang_text(gang, asked_devices(cluster, member)), lost_to_maintenance(cluster, outcome)
        return WaitReason(cause=cause, detail="; ".join(filter(None, texts)))
    is_decided = own and not isinstance(outcome, OutOfBudget)
    return _with_excess(cluster, pod, _by_nodes(cluster, member, own[1:] if gang else own)) if is_decided else _CUT


def _of_pod(cluster: Cluster, pod: Pod, reason: str, detail: str) -> WaitReason:
    if reason == CLASS_MISSING:
        requests = (one for claim in cluster.claims.of_pod(pod) for one in claim.spec.devices.requests)
        names = (one.device_class_name for request in requests for _, one in alternatives_of(request))
        known = cluster.classes.classes
        detail += next((did_you_mean(name, known) for name in names if name not in known), "")
    return _with_excess(cluster, pod, plain_reason(reason, detail))


def _with_excess(cluster: Cluster, pod: Pod, found: WaitReason) -> WaitReason:
    """Return the value with the quota or limit that the job exceeds by itself."""
    if found.cause not in OF_LIMITS:
        return found
    job = cluster.jobs.job_of(pod)
    pods = [
        pod,
        *(one for one in cluster.jobs.members(job) if job.is_gang and one.key != pod.key and cluster.is_pending(one)),
    ]
    if not (excess := excess_text(cluster, job, pods)):
        return found
    return WaitReason(
        cause=found.cause, detail=excess, outlook=WaitOutlook.NEEDS_CHANGE, remedy=terms_of(found.cause).remedy
    )


def may_pass(reason: FoldedReason) -> bool:
    """Whether what some nodes have said can end without anybody changing them or the pod."""
    return not reason.is_lasting or terms_of(reason.reason, is_of_nodes=True).outlook is WaitOutlook.MAY_START


def _by_nodes(cluster: Cluster, pod: Pod, reasons: Sequence[FoldedReason]) -> WaitReason:
    if mistake := unserved(cluster, pod, reasons):
        found = _mistake(NOT_SERVED, mistake)
        return replace(found, outlook=WaitOutlook.NEEDS_OTHER_NODES) if mistake.lacks_nodes else found
    nearest = nearest_reason(reasons)
    found = shortage_of(cluster, pod, nearest, reasons) or WaitReason(
        cause=cause_named(nearest.reason), detail=in_words(nearest, Wording.NO_REQUEST), nodes=nearest.nodes
    )
    if (closed := next((one for one in reasons if one.reason in OF_MAINTENANCE), nearest)) is not nearest:
        # These nodes were not asked for their room, and may be idle.
        detail = f"{found.detail}; on {counted(closed.nodes, 'other node')}: {closed.message}"
        found = replace(found, detail=detail, other_cause=closed.reason)
    if may_pass(nearest) or (nearest.facts.cause and is_being_updated(cluster.pools.by_key.values())):
        return found
    return replace(found, outlook=WaitOutlook.NEEDS_OTHER_NODES, remedy=terms_of(found.cause, is_of_nodes=True).remedy)


def shortage_of(
    cluster: Cluster, pod: Pod, nearest: FoldedReason, reasons: Sequence[FoldedReason]
) -> WaitReason | None:
    """Return a shortage of devices or room in plain words; None where counts do not tell the story."""
    facts, free = nearest.facts, nearest.found
    where = WHERE_IT_MAY_RUN if any(one.reason in _CLOSED for one in reasons) else ""
    if nearest.reason == refusals.NO_MATCH and not facts.cause and (need := asked_devices(cluster, pod)):
        return WaitReason(cause=nearest.reason, needs=need, detail=f"no node{where} has such a device")
    if free is None or not facts.wanted or facts.cause:
        return None
    if name := facts.resource:
        left = free_text(free, amount_text(name, free)) + where
        cause = refusals.NOT_ENOUGH if "/" in name else INSUFFICIENT
        need = f"{amount_text(name, facts.wanted)} {name}"
        return WaitReason(cause=cause, needs=on_one_node(need, facts.wanted if "/" in name else None), detail=left)
    left = "none has enough left" if facts.has_full_shares and not free else free_text(free)
    need = asked_devices(cluster, pod, facts.wanted, facts.subject) or refusals.devices(facts.wanted)
    return WaitReason(cause=refusals.NOT_ENOUGH, needs=on_one_node(need, facts.wanted), detail=left + where)


def _says_more(found: WaitReason, proof: WaitReason, reasons: Sequence[FoldedReason]) -> bool:
    """Whether the attempt knows why the devices are missing, which the count only finds to be so."""
    is_explained = found.cause == NOT_SERVED or (not found.can_wait and any(one.facts.cause for one in reasons))
    return is_explained and proof.cause in WITHOUT_DEVICES and (found.cause == proof.cause or not found.nodes)


def _with_notes(found: WaitReason, outcome: Refused) -> WaitReason:
    delay, parts = reclaim_delay_of(outcome), (part for one in outcome.remarks for part in one.parts)
    has_failed = outcome.delay is not None and outcome.delay.has_failed_binds
    return replace(
        found,
        reclaims_at=time_of(delay.until) if delay else "",
        lost_room=next((one.forms[-1] for one in parts if one.topic is Topic.LOST_ROOM), ""),
        has_failing_binds=has_failed or any(one.reason == BINDS_KEEP_FAILING for one in outcome.reasons),
    )
