"""The message of a waiting pod, for people: the cause, when it will start, and what would help, in 250 characters.

It renders the `WaitReason`, with the forms that the writers of reasons and remarks give. The outcome's own
`message` has all details, for `dra explain`.
A remedy is named only if it is sure to remove the cause. An expected start is given only
where the scheduler has committed to one: a forecast changes all the time, and would rewrite every pod. Nothing says how
long a new node takes.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from enum import IntEnum
from functools import partial
from operator import call

from msgspec.structs import asdict, replace

from dra_reports.status.fault_messages import faulty_nodes_text, lost_to_faults
from dra_reports.status.partial_jobs import MissingGang, partial_job
from dra_reports.status.reader_texts import ReaderTexts
from dra_reports.status.wait_text import LONGEST_MESSAGE, WaitText
from dra_reports.waits.causes import GANG, NOT_WANTED, OF_DEVICES, OF_MAINTENANCE, TOO_LARGE
from dra_reports.waits.new_nodes import main_obstacle, refused_plan
from dra_reports.waits.phrases import line_of
from dra_reports.waits.verdicts import (
    OF_LIMITS,
    OtherShardOf,
    WaitVerdict,
    in_other_shard,
    lost_to_maintenance,
    may_pass,
    nearest_reason,
    own_reasons,
    refused_member,
    shortage_of,
    unserved,
    unserved_in,
    verdict_on,
)
from dra_scheduling.allocation import refusals
from dra_scheduling.basics.refusals import SHOWN_REASONS, FoldedReason, Wording, in_words, one_line, with_asides_once
from dra_scheduling.basics.short_texts import LONGEST_CLAUSE, SHORTEST_PART, Clause, Form, beginnings, fitted, shortened
from dra_scheduling.basics.times import time_of
from dra_scheduling.blocked.reasons import GANG_INCOMPLETE
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import BindGroup, Decisions, PodCondition
from dra_scheduling.cycle.nodes.nomination_messages import is_tied_to_plan
from dra_scheduling.disruption import Stay
from dra_scheduling.extended_resources.device_plugin_or_dra import NOT_ON_NODE, NOT_SERVED
from dra_scheduling.fit.plugins.reservation import NODE_RESERVED
from dra_scheduling.gangs.empty_nodes import shape_of
from dra_scheduling.model.metadata.wait_reason import WaitOutlook, WaitReason
from dra_scheduling.model.pods import Pod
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
from dra_scheduling.state.gang_refusals import GangRefusal, ObstacleKind

_LONGEST_CAUSE = 120
TextOf = Callable[[PodCondition], WaitText]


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


class ToldDecisions(Decisions, frozen=True, kw_only=True):
    """Decisions with the texts for people, and by UID what is written on each pod of the `conditions`."""

    waits: Mapping[str, WaitText]


def for_people(
    cluster: Cluster,
    decisions: Decisions,
    other_shard: OtherShardOf = no_other_shard,
    guarded: Callable[[TextOf, PodCondition], WaitText] = call,
) -> Decisions:
    """Return the decisions with the texts that are written to conditions and Events.

    A pod's message has no name of another namespace. The other texts lose theirs with the Event, since they are logged.
    Each pod's text is made by way of `guarded`, so that the caller can keep a defect to that pod.
    """
    if not (decisions.conditions or decisions.stale or decisions.notices or decisions.disruption or decisions.promises):
        return decisions
    jobs, text_of = cluster.jobs, text_maker(cluster, other_shard, hides_names=True)
    steps, texts = decisions.disruption, [(one, guarded(text_of, one)) for one in decisions.conditions]
    return replace(
        ToldDecisions(**asdict(decisions), waits={one.pod.metadata.uid: text for one, text in texts}),
        conditions=tuple(replace(one, message=text.message) for one, text in texts),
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


def text_maker(cluster: Cluster, other_shard: OtherShardOf = no_other_shard, *, hides_names: bool = False) -> TextOf:
    """Return `wait_text` for a cluster that does not change meanwhile. Thousands of equal pods wait at once."""
    known: dict[object, WaitText] = {}
    reader = ReaderTexts(cluster) if hides_names else None
    hints: dict[object, MissingGang | None] = {}

    def text_of(one: PodCondition) -> WaitText:
        job = cluster.jobs.job_of(one.pod)
        own = job.key if job.is_gang or job.key in cluster.reservations.terms else job.key.namespace
        if (owner := (one.pod.metadata.namespace, one.pod.metadata.controller)) not in hints:
            hints[owner] = partial_job(cluster, one.pod)
        # The message has only the most frequent reasons, and the nearest one may be another.
        key = (
            one.message,
            one.reasons,
            own,
            # Full or reserved nodes say the same to pods of any size.
            (shape_of(cluster, one.pod), cluster.jobs.leaf_of(job, one.pod))
            if isinstance(one, Refused) and (one.gang is None or one.gang.is_surplus)
            else (),
            in_other_shard(cluster, one.pod, other_shard),
            _awaited_until(cluster, one),
            hints[owner],
            (absent := cluster.blocked.absence(one.pod)) and absent.message,
        )
        if (found := known.get(key)) is None:
            found = known[key] = wait_text(cluster, one, other_shard, reader)
        return found

    return text_of


def wait_text(
    cluster: Cluster,
    outcome: PodCondition,
    other_shard: OtherShardOf = no_other_shard,
    reader: ReaderTexts | None = None,
) -> WaitText:
    """Return what is written on the pod. With a `reader`, it hides the names of other namespaces."""
    pod, first = outcome.pod, outcome.reasons[0] if outcome.reasons else None
    verdict = verdict_on(cluster, outcome, other_shard)
    if first and first.reason == NO_QUEUE:
        return WaitText(verdict.reason, (f"{verdict.reason.detail}: {verdict.reason.remedy}",))
    hidden: Callable[[str], str] = partial(reader.without_foreign_names, pod) if reader else str

    def named(text: str) -> str:
        return text and cluster.jobs.named(hidden(text), pod.metadata.namespace, first.reason if first else "")

    whole = verdict.reason.detail, verdict.reason.instead, verdict.reason.no_new_node
    detail, instead, no_new_node = (shortened(named(one), LONGEST_MESSAGE) for one in whole)
    reason = replace(verdict.reason, detail=detail, instead=instead, no_new_node=no_new_node)
    if isinstance(outcome, Refused):
        return _of_refusal(cluster, _with_names(outcome, named), verdict._replace(reason=reason), hidden)
    text = named(verdict.reason.detail)
    if reason.remedy and first and (first.facts.templates or reason.cause == GANG_INCOMPLETE):
        text = f"{named(first.facts.lead)}{text}: {reason.remedy}"
    start = (until := _awaited_until(cluster, outcome)) and f"{EXPECTED_START} {until}"
    room = LONGEST_MESSAGE - len(start and f"; {start}")
    if len(text) > room and first and first.facts.wordings:
        text = hidden(in_words(first, Wording.BRIEF))
    reason = replace(reason, victim_queues=reader.victim_queues(pod) if reader else {})
    return WaitText(reason, (shortened(text, room), start), start=(start, start))


def _of_refusal(cluster: Cluster, outcome: Refused, verdict: WaitVerdict, hidden: Callable[[str], str]) -> WaitText:
    clauses = _with_room_for_the_end(list(_clauses(cluster, outcome, verdict)))
    texts, gists = fitted(clauses, LONGEST_MESSAGE)
    # The other wordings of a reason may have names too.
    if hidden(whole := "; ".join(texts)) != whole:
        texts, gists = fitted(clauses, LONGEST_MESSAGE, hidden)
    pointer = texts[-1] if any(texts[-1] == one.text for one in _POINTER) else ""
    times = [one.text for one in _start(cluster, outcome.pod) if one.rank is not Keep.OTHER_CAUSE]
    start = next(((one, times[0]) for one in times if one in texts), ("", ""))
    # A digest must not help anybody to guess a name.
    return WaitText(verdict.reason, texts[: -1 if pointer else None], pointer, start, frozenset(map(hidden, gists)))


def _awaited_until(cluster: Cluster, outcome: PodCondition) -> str:
    """Return by when the pods are gone whose room a nominated pod gets, or nothing."""
    if isinstance(outcome, Refused):
        return ""
    if (own := cluster.placements.promise_of(outcome.pod.metadata.uid)) and own.assignment.promise:
        return own.assignment.promise.expires
    if isinstance(outcome, Nominated) and outcome.reasons[0].facts.awaits_deletions:
        return max((one.metadata.deletion_timestamp for one in cluster.placements.pods_on(outcome.node)), default="")
    return ""


def _with_names(outcome: Refused, named: Callable[[str], str]) -> Refused:
    """Return the outcome with the user's names for jobs. That comes first, since a cut may go through a name."""

    def of_remark(remark: RefusalRemark) -> RefusalRemark:
        parts = (replace(part, forms=tuple(map(named, part.forms))) for part in parts_of(remark.text, remark.parts))
        return replace(remark, parts=tuple(parts))

    reasons = tuple(replace(reason, message=named(reason.message)) for reason in with_asides_once(outcome.reasons))
    gang = outcome.gang
    gang = gang and replace(gang, obstacle=replace(gang.obstacle, detail=named(gang.obstacle.detail)))
    return replace(outcome, reasons=reasons, remarks=tuple(map(of_remark, outcome.remarks)), gang=gang)


def _clauses(cluster: Cluster, outcome: Refused, verdict: WaitVerdict) -> Iterator[Clause]:
    """Yield the causes, the lasting ones first, then the time, why nobody is evicted, and the remedy."""
    parts = {kind: [each for one in outcome.remarks if one.kind is kind for each in one.parts] for kind in RemarkKind}
    own = own_reasons(outcome)
    mistake = unserved(cluster, outcome.pod, own)
    holds = [one for one in parts[RemarkKind.HELD] if _may_keep_out(one, own)]
    if absent := cluster.blocked.absence(outcome.pod):
        # A full node would give its lack of room as the reason.
        yield Clause(_in_part(absent.message, Keep.ESSENTIAL))
    elif verdict.is_counted:
        yield from _of_count(cluster, outcome, verdict.reason, own)
    else:
        yield from _causes(cluster, outcome, own)
        yield from _of_faulty_nodes(cluster, outcome)
    if absent or verdict.is_counted:
        holds, parts[RemarkKind.VICTIMS] = [], []
    remark, of_plan = refused_plan(outcome)
    yield from _of_new_nodes(remark.text, of_plan) if remark else ()
    if verdict.reason.outlook is WaitOutlook.NEEDS_OTHER_NODES and not mistake:
        yield Clause([Form(Keep.REST, "waiting for other jobs does not help")])
    # Until when room is held is less important than the figures of the cause.
    yield from (Clause([*_in_part(one.forms[0], Keep.CAUSE), Form(Keep.OTHER_CAUSE, one.forms[-1])]) for one in holds)
    reserved = (Form(Keep.DETAIL, one.forms[-1]) for one in parts[RemarkKind.RESERVED])
    if delay := reclaim_delay_of(outcome):
        yield Clause([Form(Keep.ESSENTIAL, f"{delay.brief} to spare running work"), Form(Keep.DETAIL, str(delay))])
        parts[RemarkKind.VICTIMS] = []
    else:
        yield Clause([*_start(cluster, outcome.pod), *reserved])
    # A resource that nobody serves is not freed by any eviction.
    if mistake is None or len(own) > 1 + bool(outcome.gang):
        # Nobody has asked to move other pods, and that fails wherever the cluster is full.
        yield from (_of_victims(one) for one in parts[RemarkKind.VICTIMS] if one.topic is not Topic.MOVES)
    for hint in parts[RemarkKind.HINT]:
        yield Clause([Form(Keep.CAUSE, hint.forms[0]), Form(Keep.DETAIL, hint.forms[-1])])
    if (missing := partial_job(cluster, outcome.pod)) is not None:
        yield Clause([Form(Keep.FIGURES, missing.brief)])
    yield Clause([Form(Keep.ESSENTIAL, mistake.remedy)] if mistake else _POINTER)


def _causes(
    cluster: Cluster, outcome: Refused, reasons: Sequence[FoldedReason], main: FoldedReason | None = None
) -> Iterator[Clause]:
    lead, gang = f"{_AT_ITS_LIMIT}: " if isinstance(outcome, OutOfBudget) else "", outcome.gang
    if gang is not None:
        job = cluster.jobs.name_of(cluster.jobs.job_of(outcome.pod).key).short
        gang, first, reasons = replace(gang.without_steps(), job=job), reasons[0], reasons[1:]
        if not reasons or gang.obstacle.kind is not ObstacleKind.NODES:
            forms, gist = (
                (*_in_part(gang.brief(), Keep.ESSENTIAL), Form(Keep.FIGURES, gang.text())),
                _gist_of_gang(gang, first),
            )
            yield Clause([one._replace(gist=gist) for one in forms])
            if not reasons and (closed_nodes := lost_to_maintenance(cluster, outcome)):
                yield Clause([Form(Keep.OTHER_CAUSE, closed_nodes)])
            return
        # Which member the nodes refuse is a detail, and its name is long.
        lead = replace(gang, obstacle=replace(gang.obstacle, detail="", member="")).text()
    if not reasons:
        yield Clause([Form(Keep.ESSENTIAL, _AT_ITS_LIMIT if isinstance(outcome, OutOfBudget) else one_line((), 0))])
    elif not reasons[0].nodes or is_tied_to_plan(outcome):
        yield from (Clause(_forms(one, Keep.ESSENTIAL), lead) for one in reasons)
    else:
        yield from _of_nodes(cluster, reasons, main or nearest_reason(reasons), lead, is_main_first=main is not None)


def _of_nodes(
    cluster: Cluster,
    reasons: Sequence[FoldedReason],
    main: FoldedReason | None,
    lead: str = "",
    *,
    is_main_first: bool = False,
) -> Iterator[Clause]:
    """Yield what the nodes have said. Only the `main` reason is sure to be kept."""
    lead += f"0/{len(cluster.nodes)} nodes fit: "
    has_devices = any(one.reason in OF_DEVICES or _is_served_elsewhere(cluster, one) for one in reasons)
    closed = next((one for one in reasons if one.reason in OF_MAINTENANCE), None)
    ordered = sorted(enumerate(reasons), key=lambda one: _order(one[1], has_devices=has_devices))
    for place, one in sorted(ordered, key=lambda one: is_main_first and one[1] is not main):
        if _is_served_elsewhere(cluster, one):
            plain = replace(one, message=f"{NOT_ON_NODE} {one.facts.resource}")
            yield _on_nodes(plain, Keep.ESSENTIAL if one is main else Keep.REST, lead)
        elif one is closed and one is not main:
            # However few these nodes are, their devices may be idle.
            yield _on_nodes(one, Keep.FIGURES, lead)
        elif one is main or place < SHOWN_REASONS:
            rank = Keep.FIGURES if one.facts.cause and not has_devices else _rank_of_other(one, place)
            yield _on_nodes(one, Keep.ESSENTIAL if one is main else rank, lead)


def _gist_of_gang(gang: GangRefusal, reason: FoldedReason) -> str:
    obstacle = gang.obstacle
    steady = replace(obstacle, pods=0, detail=reason.facts.steady or obstacle.steady or obstacle.detail)
    return replace(gang, obstacle=steady).brief()


def _of_count(cluster: Cluster, outcome: Refused, reason: WaitReason, own: Sequence[FoldedReason]) -> Iterator[Clause]:
    """Yield the cause that holds even on empty nodes, and then what else the nodes have said that matters."""
    of_gang = own[: bool(outcome.gang)]
    of_nodes = [one for one in own[len(of_gang) :] if one.nodes and one.reason != NODE_RESERVED]
    # Whoever holds or reserves room, or shares its queue, is not to blame.
    is_said = bool(of_nodes) and len(of_nodes) == len(own) - len(of_gang)
    main = _same_cause(cluster, outcome, reason, of_nodes) if is_said else None
    # Beside closed nodes, a lack of room may be why the others are no way out.
    kept = [
        one
        for one in of_nodes
        if one is main
        or (one.reason in OF_MAINTENANCE and reason.cause not in OF_MAINTENANCE)
        or (one.reason not in (reason.cause, *OF_LIMITS) and (reason.nodes or one.facts.cause or not may_pass(one)))
    ]
    if main:
        yield from _causes(cluster, outcome, [*of_gang, *kept], main)
        if reason.cause == TOO_LARGE:
            is_same = _is_same_shortage(cluster, outcome, reason, main, of_nodes)
            forms = Form(Keep.ESSENTIAL, reason.detail), Form(Keep.REST, reason.detail if is_same else line_of(reason))
            yield Clause(forms)
    else:
        job = cluster.jobs.name_of(cluster.jobs.job_of(outcome.pod).key).short if outcome.gang else ""
        yield Clause(_in_part(line_of(replace(reason, instead="")), Keep.ESSENTIAL), job and f"{job}: ")
    if reason.instead:
        yield Clause([Form(Keep.OTHER_CAUSE, reason.instead)])
    if not is_said:
        yield from (Clause(_forms(one, Keep.OTHER_CAUSE)) for one in own if one.reason in OF_LIMITS and not one.nodes)
    elif not main:
        yield from _of_nodes(cluster, kept, None)
    yield from _of_faulty_nodes(cluster, outcome)


def _same_cause(
    cluster: Cluster, outcome: Refused, reason: WaitReason, said: Sequence[FoldedReason]
) -> FoldedReason | None:
    """Return the reason of some nodes that can stand for the counted cause."""
    if outcome.gang and outcome.gang.obstacle.kind is not ObstacleKind.NODES:
        return None
    nearest = nearest_reason(said)
    if reason.cause == TOO_LARGE:
        # Devices are asked for last, so these nodes have enough of all else. They name the claim.
        is_of_devices = reason.needs and nearest.reason in OF_DEVICES
        return nearest if is_of_devices or _is_same_shortage(cluster, outcome, reason, nearest, said) else None
    # A constraint on an attribute that no device has. These nodes name the claim.
    if (nearest.reason, nearest.found, reason.cause) == (refusals.CONSTRAINT, None, refusals.NO_MATCH):
        return nearest
    if nearest.reason == reason.cause and (reason.nodes or reason.cause in (*NOT_WANTED, refusals.NO_MATCH)):
        return nearest
    return next((one for one in said if (one.message, one.nodes) == (reason.detail, reason.nodes)), None)


def _is_same_shortage(
    cluster: Cluster, outcome: Refused, reason: WaitReason, nearest: FoldedReason, said: Sequence[FoldedReason]
) -> bool:
    short = shortage_of(cluster, refused_member(cluster, outcome), nearest, said)
    return bool(short and reason.needs and short.needs == reason.needs)


def _of_faulty_nodes(cluster: Cluster, outcome: Refused) -> Iterator[Clause]:
    """Yield the faulty nodes, if they could hold all that a gang lacks: a fault must not rewrite every message."""
    if outcome.gang is None or (obstacle := outcome.gang.obstacle).kind is ObstacleKind.MEMBER:
        return
    if cluster.faults.nodes:
        job, is_counted = cluster.jobs.job_of(outcome.pod), obstacle.kind is ObstacleKind.ROOM
        lacking = obstacle.wanted - obstacle.pods if is_counted else job.root.lacking(cluster.jobs.counts(job))
        if names := lost_to_faults(cluster, refused_member(cluster, outcome), max(lacking, 1)):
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


def _on_nodes(reason: FoldedReason, rank: Keep, lead: str = "") -> Clause:
    return Clause([form._replace(text=f"on {reason.nodes}: {form.text}") for form in _forms(reason, rank)], lead)


def _may_keep_out(remark: RemarkPart, reasons: Sequence[FoldedReason]) -> bool:
    """Whether the hold or reservation of a remark can be what a pod with these reasons waits for."""
    if any(one.reason in OF_LIMITS for one in reasons):
        # A held place is charged to its queue, and a reserved node is not.
        return remark.topic is not Topic.RESERVED_NODE
    of_nodes = [one for one in reasons if one.nodes and one.reason != GANG]
    return not (of_nodes and all(one.is_lasting for one in of_nodes))


def _rank_of_other(reason: FoldedReason, place: int) -> Keep:
    if reason.reason in NOT_WANTED:
        # Whoever wrote the pod knows that.
        return Keep.REST
    return Keep.OTHER_NODES if place > 1 else Keep.OTHER_CAUSE


def _of_new_nodes(text: str, reasons: Sequence[FoldedReason]) -> Iterator[Clause]:
    main = main_obstacle(reasons)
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
    forms = part.forms
    shorter = [Form(Keep.EVICTIONS, one, may_cut=place == 1) for place, one in enumerate(forms[:-1])]
    return Clause([*shorter, Form(Keep.REST if shorter else Keep.EVICTIONS, forms[-1], gist=part.steady)])


def _start(cluster: Cluster, pod: Pod) -> Iterator[Form]:
    reservation = cluster.reservations.of(cluster.jobs.job_of(pod).key)
    if reservation is not None and reservation.free_at is not None:
        time = time_of(reservation.free_at)
        yield Form(Keep.ESSENTIAL, f"{EXPECTED_START} {time}")
        yield Form(Keep.DETAIL, f"room is reserved for it, and is expected to be free by {time}")
    elif reservation is not None:
        yield Form(Keep.OTHER_CAUSE, "room is reserved for it")


def _forms(reason: FoldedReason, rank: Keep) -> list[Form]:
    """Return the wordings of a reason, the shortest first, all with the same gist."""
    facts = reason.facts
    has_figure = reason.found is not None
    gist = (
        f"{reason.reason} {facts.subject} {facts.resource} {facts.cause}"
        if has_figure
        else facts.steady or reason.message
    )
    return [one._replace(gist=gist) for one in _wordings(reason, rank)]


def _wordings(reason: FoldedReason, rank: Keep) -> list[Form]:
    """Return the wordings of a reason. If it has a cause, all of them keep that."""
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
    first = cause.forms[0]._replace(text=shortened(cause.forms[0].text, max(room - len(lead), SHORTEST_PART)))
    cut = (one._replace(forms=[first, *one.forms[1:]]) if one is cause else one for one in clauses)
    return [one._replace(lead=lead) if one.lead == cause.lead else one for one in cut]
