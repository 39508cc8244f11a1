"""The message of a waiting pod, for people: the cause, when it will start, and what would help, in 250 characters.

It is made of the facts and forms that the writers of reasons and remarks give, with no search. The outcome's own
`message` has all details, for `dra explain`.
A remedy is named only if it is sure to remove the cause. An expected start is given only
where the scheduler has committed to one: a forecast changes all the time, and would rewrite every pod. Nothing says how
long a new node takes.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from enum import IntEnum
from functools import partial
from itertools import chain

from msgspec.structs import replace

from dra_reports.status.fault_messages import faulty_nodes_text, lost_to_faults
from dra_reports.status.partial_jobs import MissingGang, partial_job
from dra_reports.status.reader_texts import ReaderTexts
from dra_scheduling.allocation import refusals
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import SHOWN_REASONS, FoldedReason, Wording, in_words, one_line, with_asides_once
from dra_scheduling.basics.short_texts import LONGEST_CLAUSE, SHORTEST_PART, Clause, Form, beginnings, fitted, shortened
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import BindGroup, Decisions, PodCondition
from dra_scheduling.cycle.nodes.nomination_messages import is_tied_to_plan
from dra_scheduling.disruption import Stay
from dra_scheduling.extended_resources.device_plugin_or_dra import NOT_ON_NODE, NOT_SERVED, extended_names
from dra_scheduling.fit.plugins.device_plugin_migration import ANNOUNCED_TWICE
from dra_scheduling.fit.plugins.node_unschedulable import stored_maintenance_reason
from dra_scheduling.fit.plugins.reservation import NODE_RESERVED
from dra_scheduling.gangs.empty_nodes import KnownRoom, TooLarge, demands_of, too_large
from dra_scheduling.jobs.remedies import (
    MissingQueue,
    QueueInOtherShard,
    UnservedResource,
    absent_template,
    unserved_resource,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.gangs.plan import NOT_PLANNED
from dra_scheduling.provisioning.result import NO_NEW_NODE_LEAD
from dra_scheduling.queues.queue_tree import NO_QUEUE, no_other_shard
from dra_scheduling.queues.quota_waits import EXPECTED_START
from dra_scheduling.state.assignments import (
    Assignment,
    Nominated,
    OutOfBudget,
    RefusalRemark,
    Refused,
    RemarkKind,
    RemarkPart,
    Topic,
    parts_of,
    reclaim_delay_of,
)
from dra_scheduling.state.gang_refusals import ObstacleKind

LONGEST_MESSAGE = 250
_LONGEST_CAUSE = 120
OtherShardOf = Callable[[str], QueueInOtherShard | None]
_OF_DEVICES = (refusals.NOT_ENOUGH, refusals.COUNTERS, refusals.CONSTRAINT, refusals.NO_CHOICE, refusals.NOT_ALL)
_OF_ROOM = dict.fromkeys((*_OF_DEVICES, NODE_RESERVED), 2) | {"InsufficientResource": 1, "TooManyPods": 1}
NOT_WANTED = ("NodeSelectorMismatch", "NodeAffinityMismatch", "NodeNameMismatch")
_WITH_ROOM = dict.fromkeys((OVER_LIMIT, OVER_QUOTA, ANNOUNCED_TWICE), 3)
_NEARNESS = _OF_ROOM | _WITH_ROOM | {"UntoleratedTaint": -1} | dict.fromkeys(NOT_WANTED, -2)
"""Nodes where only a limit or room is short say more about a wait than any number that are not for the pod."""
_COUNTS = re.compile(
    r"(?:(?<=\bon )|(?<=at most )|(?<=would hold )|(?<=fair share of )|(?<=room for )|(?<=: ))"
    r"\d[\d.]*[a-zA-Z]{0,2}(?![\w-])|(?<=\()\d[\d.]*[a-zA-Z]{0,2}(?= free)"
)
_PARTS = re.compile(r"; |(?<=nodes fit): ")


class Keep(IntEnum):
    """What is kept first."""

    ESSENTIAL = 0
    CAUSE = 1
    FIGURES = 2
    OTHER_CAUSE = 3
    DETAIL = 4
    OTHER_NODES = 5
    EVICTIONS = 6
    WORDING = 7
    REST = 8


_AT_ITS_LIMIT = "the search reached its limit"
_POINTER = (Form(Keep.ESSENTIAL, "see `dra explain`"), Form(Keep.REST, "`dra explain` says what would help"))


def for_people(cluster: Cluster, decisions: Decisions, other_shard: OtherShardOf = no_other_shard) -> Decisions:
    """Return the decisions with the texts that are written to conditions and Events.

    A pod's message has no name of another namespace. The other texts lose theirs with the Event, since they are logged.
    """
    if not (decisions.conditions or decisions.stale or decisions.notices or decisions.disruption or decisions.promises):
        return decisions
    jobs, message_of = cluster.jobs, message_maker(cluster, other_shard, hides_names=True)
    steps = decisions.disruption
    return replace(
        decisions,
        conditions=tuple(replace(one, message=message_of(one)) for one in decisions.conditions),
        promises=tuple(
            BindGroup(tuple(_with_queue(cluster, one) for one in group.members)) for group in decisions.promises
        ),
        stale=tuple(replace(one, message=jobs.named(one.message, one.job.namespace)) for one in decisions.stale),
        notices=tuple(replace(one, message=jobs.named(one.message, one.namespace)) for one in decisions.notices),
        disruption=tuple(replace(one, notice=jobs.named(one.notice)) if type(one) is Stay else one for one in steps),
    )


def _with_queue(cluster: Cluster, promised: Assignment) -> Assignment:
    """Return a promise with the job's queue, which is all that the binder may tell victims of another namespace."""
    return replace(promised, queue=cluster.jobs.queue_to_keep(promised.pod))


def message_maker(
    cluster: Cluster, other_shard: OtherShardOf = no_other_shard, *, hides_names: bool = False
) -> Callable[[PodCondition], str]:
    """Return `wait_message` for a cluster that does not change meanwhile. Thousands of equal pods wait at once."""
    known: dict[object, str] = {}
    counted: KnownRoom = {}
    reader = ReaderTexts(cluster) if hides_names else None
    hints: dict[object, MissingGang | None] = {}

    def message_of(one: PodCondition) -> str:
        job = cluster.jobs.job_of(one.pod)
        own = job.key if job.is_gang or job.key in cluster.reservations.terms else job.key.namespace
        # Reserved nodes say the same to pods of any size.
        is_reserved = not _is_of_minimum(one) and any(each.reason == NODE_RESERVED for each in one.reasons)
        size = demands_of(cluster, one.pod) if is_reserved else ()
        if (owner := (one.pod.metadata.namespace, one.pod.metadata.controller)) not in hints:
            hints[owner] = partial_job(cluster, one.pod)
        # The message has only the most frequent reasons, and the nearest one may be another.
        key = (
            one.message,
            one.reasons,
            own,
            size,
            in_other_shard(cluster, one.pod, other_shard),
            _awaited_until(cluster, one),
            hints[owner],
            (absent := cluster.blocked.absence(one.pod)) and absent.message,
        )
        if key not in known:
            known[key] = wait_message(cluster, one, other_shard, counted, reader=reader)
        return known[key]

    return message_of


def wait_message(
    cluster: Cluster,
    outcome: PodCondition,
    other_shard: OtherShardOf = no_other_shard,
    counted: KnownRoom | None = None,
    *,
    reader: ReaderTexts | None = None,
) -> str:
    """Return the message of the pod's condition `PodScheduled`. With a `reader`, it hides the names of others."""
    pod, reason = outcome.pod, outcome.reasons[0].reason if outcome.reasons else ""
    if reason == NO_QUEUE:
        mistake = in_other_shard(cluster, pod, other_shard) or MissingQueue.of(cluster.jobs, pod)
        return shortened(str(mistake), LONGEST_MESSAGE)
    namespace = pod.metadata.namespace
    hidden: Callable[[str], str] = partial(reader.without_foreign_names, pod) if reader else str

    def named(text: str) -> str:
        return cluster.jobs.named(hidden(text), namespace, reason)

    if not isinstance(outcome, Refused):
        until = _awaited_until(cluster, outcome)
        text, start = named(_of_template(cluster, outcome)), until and f"; {EXPECTED_START} {until}"
        room = LONGEST_MESSAGE - len(start)
        if len(text) > room and outcome.reasons and outcome.reasons[0].facts.wordings:
            text = hidden(in_words(outcome.reasons[0], Wording.BRIEF))
        return shortened(text, room) + start
    clauses = _with_room_for_the_end(list(_clauses(cluster, _with_names(outcome, named), counted)))
    text = fitted(clauses, LONGEST_MESSAGE)
    # The other wordings of a reason may have names too.
    return text if hidden(text) == text else fitted(clauses, LONGEST_MESSAGE, hidden)


def without_pointer(message: str) -> str:
    """Return a pod's message without its advice to ask `dra explain`, for `dra` itself."""
    return "; ".join(one for one in message.split("; ") if one not in {form.text for form in _POINTER})


def without_counts(message: str) -> frozenset[str]:
    """Return what a message says apart from the figures that every start and end changes, and from their order."""
    return frozenset(_PARTS.split(_COUNTS.sub("#", message)))


def in_other_shard(cluster: Cluster, pod: Pod, other_shard: OtherShardOf) -> QueueInOtherShard | None:
    """Return the mistake of a pod whose queue is in another shard, with the object to label."""
    job = cluster.jobs.job_of(pod)
    found = None if job.manager else other_shard(job.queue)
    return found and found._replace(labelled=cluster.jobs.labelled_for(pod))


def _is_of_minimum(outcome: PodCondition) -> bool:
    """Whether a gang is refused as a whole, and not one pod, which may be a surplus member."""
    return isinstance(outcome, Refused) and outcome.gang is not None and not outcome.gang.is_surplus


def _awaited_until(cluster: Cluster, outcome: PodCondition) -> str:
    """Return by when the pods are gone whose room a nominated pod gets, or nothing."""
    if isinstance(outcome, Refused):
        return ""
    if (own := cluster.placements.promise_of(outcome.pod.metadata.uid)) and own.assignment.promise:
        return own.assignment.promise.expires
    if isinstance(outcome, Nominated) and outcome.reasons[0].facts.awaits_deletions:
        return max((one.metadata.deletion_timestamp for one in cluster.placements.pods_on(outcome.node)), default="")
    return ""


def _of_template(cluster: Cluster, outcome: PodCondition) -> str:
    """Return the message, which for a claim that is not made yet says whether its template exists."""
    if not outcome.reasons or not (facts := outcome.reasons[0].facts).templates:
        return outcome.message
    text = absent_template(facts.templates, cluster.inventory.claim_templates) or (
        f"ResourceClaimTemplate {facts.templates[0].name} exists, but its claim is not made yet: "
        "see the pod's Events, and check that kube-controller-manager runs"
    )
    return f"{facts.lead}{text}"


def _with_names(outcome: Refused, named: Callable[[str], str]) -> Refused:
    """Return the outcome with the user's names for jobs. That comes first, since a cut may go through a name."""

    def of_remark(remark: RefusalRemark) -> RefusalRemark:
        parts = (replace(part, forms=tuple(map(named, part.forms))) for part in parts_of(remark.text, remark.parts))
        return replace(remark, parts=tuple(parts))

    reasons = tuple(replace(reason, message=named(reason.message)) for reason in with_asides_once(outcome.reasons))
    gang = outcome.gang
    gang = gang and replace(gang, obstacle=replace(gang.obstacle, detail=named(gang.obstacle.detail)))
    return replace(outcome, reasons=reasons, remarks=tuple(map(of_remark, outcome.remarks)), gang=gang)


def _clauses(cluster: Cluster, outcome: Refused, counted: KnownRoom | None) -> Iterator[Clause]:
    """Yield the causes, the lasting ones first, then the time, why nobody is evicted, and the remedy."""
    parts = {kind: [each for one in outcome.remarks if one.kind is kind for each in one.parts] for kind in RemarkKind}
    own = outcome.reasons[: len(outcome.reasons) - sum(one.reasons for one in outcome.remarks)]
    unserved = _unserved(cluster, outcome.pod, own)
    holds = [one for one in parts[RemarkKind.HELD] if _may_keep_out(one, own)]
    if absent := cluster.blocked.absence(outcome.pod):
        # A full node would give its lack of room as the reason.
        yield Clause(_in_part(absent.message, Keep.ESSENTIAL))
        holds, parts[RemarkKind.VICTIMS] = [], []
    elif size := _too_large(cluster, outcome.pod, own, holds, counted):
        yield from _of_size(cluster, outcome, size, own)
        holds, parts[RemarkKind.VICTIMS] = [], []
    else:
        yield from _causes(cluster, outcome, own)
        yield from _of_faulty_nodes(cluster, outcome)
    for remark in [one for one in outcome.remarks if one.kind is RemarkKind.NEW_NODE][-1:]:
        yield from _of_new_nodes(remark.text, outcome.reasons[len(outcome.reasons) - remark.reasons :][:SHOWN_REASONS])
    # Until when room is held is less important than the figures of the cause.
    yield from (Clause([*_in_part(one.forms[0], Keep.CAUSE), Form(Keep.OTHER_CAUSE, one.forms[-1])]) for one in holds)
    reserved = (Form(Keep.DETAIL, one.forms[-1]) for one in parts[RemarkKind.RESERVED])
    if delay := reclaim_delay_of(outcome):
        yield Clause([Form(Keep.ESSENTIAL, f"{delay.brief} to spare running work"), Form(Keep.DETAIL, str(delay))])
        parts[RemarkKind.VICTIMS] = []
    else:
        yield Clause([*_start(cluster, outcome.pod), *reserved])
    # A resource that nobody serves is not freed by any eviction.
    if unserved is None or len(own) > 1 + bool(outcome.gang):
        # Nobody has asked to move other pods, and that fails wherever the cluster is full.
        yield from (_of_victims(one) for one in parts[RemarkKind.VICTIMS] if one.topic is not Topic.MOVES)
    for hint in parts[RemarkKind.HINT]:
        yield Clause([Form(Keep.CAUSE, hint.forms[0]), Form(Keep.DETAIL, hint.forms[-1])])
    if (missing := partial_job(cluster, outcome.pod)) is not None:
        yield Clause([Form(Keep.FIGURES, missing.brief)])
    yield Clause([Form(Keep.ESSENTIAL, unserved.remedy)] if unserved else _POINTER)


def _causes(cluster: Cluster, outcome: Refused, reasons: Sequence[FoldedReason]) -> Iterator[Clause]:
    lead, gang = f"{_AT_ITS_LIMIT}: " if isinstance(outcome, OutOfBudget) else "", outcome.gang
    if gang is not None:
        job = cluster.jobs.name_of(cluster.jobs.job_of(outcome.pod).key).short
        gang, reasons = replace(gang.without_steps(), job=job), reasons[1:]
        if not reasons or gang.obstacle.kind is not ObstacleKind.NODES:
            yield Clause([*_in_part(gang.brief(), Keep.ESSENTIAL), Form(Keep.FIGURES, gang.text())])
            return
        # Which member the nodes refuse is a detail, and its name is long.
        lead = replace(gang, obstacle=replace(gang.obstacle, detail="", member="")).text()
    if not reasons:
        yield Clause([Form(Keep.ESSENTIAL, _AT_ITS_LIMIT if isinstance(outcome, OutOfBudget) else one_line((), 0))])
    elif not reasons[0].nodes or is_tied_to_plan(outcome):
        yield from (Clause(_forms(one, Keep.ESSENTIAL), lead) for one in reasons)
    else:
        lead += f"0/{len(cluster.nodes)} nodes fit: "
        nearest = max(reasons, key=lambda one: (_NEARNESS.get(one.reason, 0), one.is_lasting and bool(one.facts.cause)))
        has_devices = any(one.reason in _OF_DEVICES or _is_served_elsewhere(cluster, one) for one in reasons)
        closed = next((one for one in reasons if stored_maintenance_reason(one.message)), None)
        for place, one in sorted(enumerate(reasons), key=lambda one: _order(one[1], has_devices=has_devices)):
            if _is_served_elsewhere(cluster, one):
                plain = replace(one, message=f"{NOT_ON_NODE} {one.facts.resource}")
                yield _on_nodes(plain, Keep.ESSENTIAL if one is nearest else Keep.REST, lead)
            elif one is closed and one is not nearest:
                # However few these nodes are, their devices may be idle.
                yield _on_nodes(one, Keep.FIGURES, lead)
            elif one is nearest or place < SHOWN_REASONS:
                rank = Keep.FIGURES if one.facts.cause and not has_devices else _rank_of_other(one, place)
                yield _on_nodes(one, Keep.ESSENTIAL if one is nearest else rank, lead)


def _of_faulty_nodes(cluster: Cluster, outcome: Refused) -> Iterator[Clause]:
    """Yield the faulty nodes, if they could hold all that a gang lacks: a fault must not rewrite every message."""
    if outcome.gang is None or (obstacle := outcome.gang.obstacle).kind is ObstacleKind.MEMBER:
        return
    if cluster.faults.nodes:
        job, is_counted = cluster.jobs.job_of(outcome.pod), obstacle.kind is ObstacleKind.ROOM
        lacking = obstacle.wanted - obstacle.pods if is_counted else job.root.lacking(cluster.jobs.counts(job))
        member = cluster.pod(ObjectKey(outcome.pod.key.namespace, obstacle.member)) or outcome.pod
        if names := lost_to_faults(cluster, member, max(lacking, 1)):
            text = faulty_nodes_text(cluster, names)
            yield Clause(
                [Form(Keep.CAUSE, text), Form(Keep.FIGURES, f"{text}: repair {'them' if names[1:] else 'it'}")]
            )


def _is_served_elsewhere(cluster: Cluster, reason: FoldedReason) -> bool:
    """Whether these nodes merely lack the devices of other nodes, and no DeviceClass lacks the resource's name."""
    is_offered = reason.reason == NOT_SERVED and any(reason.facts.resource in one for one in cluster.offers)
    return is_offered and not unserved_in(cluster, reason.facts.resource).device_class


def _order(reason: FoldedReason, *, has_devices: bool) -> tuple[bool, bool]:
    """Lasting reasons come before passing ones. Last are the nodes that the pod does not want: they are no cause.

    Among those are nodes without its devices, if others have them.
    """
    is_unwanted = reason.reason in NOT_WANTED or (has_devices and reason.reason in {refusals.NO_MATCH, NOT_SERVED})
    return is_unwanted, not reason.is_lasting


def _too_large(
    cluster: Cluster, pod: Pod, reasons: Sequence[FoldedReason], holds: Sequence[RemarkPart], counted: KnownRoom | None
) -> TooLarge | None:
    """Return why the job would not fit anyway, if somebody's hold is about to be blamed. New nodes may be larger."""
    # For a lone pod, only holds on nodes that would take it are remarked on.
    is_held = bool(holds) and cluster.jobs.job_of(pod).is_gang
    is_blamed = any(one.reason == NODE_RESERVED or (is_held and one.nodes) for one in reasons)
    return too_large(cluster, pod, counted) if is_blamed and not cluster.inventory.pools else None


def _of_size(cluster: Cluster, outcome: Refused, size: TooLarge, reasons: Sequence[FoldedReason]) -> Iterator[Clause]:
    subject = cluster.jobs.name_of(cluster.jobs.job_of(outcome.pod).key).short if _is_of_minimum(outcome) else "the pod"
    yield Clause(_in_part(size.text(subject), Keep.ESSENTIAL))
    # Where not even one pod fits, the other nodes say what is lacking.
    for one in () if size.pods else reasons[bool(outcome.gang) :][:SHOWN_REASONS]:
        if one.reason != NODE_RESERVED:
            yield _on_nodes(one, _rank_of_other(one, 0))


def _on_nodes(reason: FoldedReason, rank: Keep, lead: str = "") -> Clause:
    return Clause([form._replace(text=f"on {reason.nodes}: {form.text}") for form in _forms(reason, rank)], lead)


def _may_keep_out(remark: RemarkPart, reasons: Sequence[FoldedReason]) -> bool:
    """Whether the hold or reservation of a remark can be what a pod with these reasons waits for."""
    if any(one.reason in {OVER_LIMIT, OVER_QUOTA} for one in reasons):
        # A held place is charged to its queue, and a reserved node is not.
        return remark.topic is not Topic.RESERVED_NODE
    of_nodes = [one for one in reasons if one.nodes and one.reason != "GangDoesNotFit"]
    return not (of_nodes and all(one.is_lasting for one in of_nodes))


def _rank_of_other(reason: FoldedReason, place: int) -> Keep:
    if reason.reason in NOT_WANTED:
        # Whoever wrote the pod knows that.
        return Keep.REST
    return Keep.OTHER_NODES if place > 1 else Keep.OTHER_CAUSE


def _of_new_nodes(text: str, reasons: Sequence[FoldedReason]) -> Iterator[Clause]:
    # That a gang is planned as a whole says less than what has stopped the plan.
    main = next((one for one in reasons if one.reason != NOT_PLANNED), reasons[-1] if reasons else None)
    for one in reasons:
        lead = "" if one.message == text else NO_NEW_NODE_LEAD
        yield Clause(_forms(one, Keep.CAUSE if one is main else Keep.OTHER_NODES), lead)


def _of_victims(part: RemarkPart) -> Clause:
    if part.topic in {Topic.REPLICAS, Topic.LAST_RESORT}:
        return Clause([Form(Keep.OTHER_CAUSE, part.forms[0])])
    if part.topic is Topic.REPORTED_VICTIMS:
        # Nothing else names them.
        return Clause(list(map(Form, (Keep.ESSENTIAL, Keep.CAUSE, Keep.DETAIL), part.forms, strict=False)))
    # What protects the pods may end in a long error. With the verdict before it, too little would be left.
    shorter = (Form(Keep.EVICTIONS, one, may_cut=place == 1) for place, one in enumerate(part.forms[:-1] or part.forms))
    return Clause([*shorter, Form(Keep.REST, part.forms[-1])])


def _start(cluster: Cluster, pod: Pod) -> Iterator[Form]:
    reservation = cluster.reservations.of(cluster.jobs.job_of(pod).key)
    if reservation is not None and reservation.free_at is not None:
        time = time_of(reservation.free_at)
        yield Form(Keep.ESSENTIAL, f"{EXPECTED_START} {time}")
        yield Form(Keep.DETAIL, f"room is reserved for it, and is expected to be free by {time}")
    elif reservation is not None:
        yield Form(Keep.OTHER_CAUSE, "room is reserved for it")


def _forms(reason: FoldedReason, rank: Keep) -> list[Form]:
    """Return the wordings of a reason, the shortest first. If it has a cause, all of them keep that."""
    whole, facts = reason.message, reason.facts
    cause = f"{facts.lead}a launch failed: {facts.answer}" if facts.answer else facts.cause
    brief, next_rank = in_words(reason, Wording.BRIEF), max(rank, Keep.FIGURES)
    if reason.reason in NOT_WANTED and not cause:
        # The pod's own terms matter less than why it gets no new node.
        return [Form(rank, brief), Form(next_rank, whole, may_cut=rank is Keep.ESSENTIAL)]
    forms = _in_part(brief, rank)
    if cause:
        least = shortened(cause, _LONGEST_CAUSE)
        about = facts.subject and f"{facts.subject}: "
        more = next_rank if rank is Keep.ESSENTIAL else rank
        # The subject may displace the end of a long cause, but never its beginning.
        forms = [Form(rank, least), Form(more, about + least), Form(more, about + cause, may_cut=True)]
        forms += (Form(next_rank, text) for text in beginnings(brief) if least in text or text == brief)
    return [*forms, Form(max(rank, Keep.WORDING), in_words(reason, Wording.NO_SELECTOR)), Form(Keep.REST, whole)]


def _in_part(text: str, rank: Keep) -> list[Form]:
    """Return the beginning of a text, and the rest with the figures. Minor reasons are kept whole or not at all."""
    if rank > Keep.OTHER_CAUSE:
        return [Form(rank, text)]
    if rank is not Keep.ESSENTIAL:
        return [Form(rank, one) for one in beginnings(text)]
    return [Form(rank, shortened(text, LONGEST_CLAUSE)), Form(Keep.FIGURES, text, may_cut=True)]


def _with_room_for_the_end(clauses: list[Clause]) -> list[Clause]:
    """Return the clauses with the main cause cut so that the time and the remedy fit, even beside long names."""
    cause, *rest = (one for one in clauses if one.forms and one.forms[0].rank is Keep.ESSENTIAL)
    room = LONGEST_MESSAGE - sum(len(one.forms[0].text) + len("; ") for one in rest)
    lead = cause.lead and shortened(cause.lead.rstrip(), max(room - SHORTEST_PART, SHORTEST_PART)) + " "
    first = Form(Keep.ESSENTIAL, shortened(cause.forms[0].text, max(room - len(lead), SHORTEST_PART)))
    cut = (one._replace(forms=[first, *one.forms[1:]]) if one is cause else one for one in clauses)
    return [one._replace(lead=lead) if one.lead == cause.lead else one for one in cut]


def _unserved(cluster: Cluster, pod: Pod, reasons: Sequence[FoldedReason]) -> UnservedResource | None:
    """Return the resource that no node and no class serves, unless a device plugin may serve it on other nodes."""
    said = {one.reason for one in reasons if one.nodes} - {"GangDoesNotFit"}
    if NOT_SERVED not in said:
        return None
    names = sorted(name for name in extended_names(pod_requests(pod)) if cluster.classes.serving(name) is None)
    if len(names) != 1:
        return None
    found = unserved_in(cluster, names[0])
    return found if found.similar or len(said) == 1 or (found.device_class and said.isdisjoint(_OF_ROOM)) else None


def unserved_in(cluster: Cluster, resource: str) -> UnservedResource:
    """Return the mistake for a resource that no class of the cluster serves."""
    offered = chain(*cluster.offers, *cluster.inventory.offers)
    found = unserved_resource(resource, cluster.classes.classes.values(), offered)
    return found._replace(needs_gate=cluster.features.may_lack_extended_resources)
