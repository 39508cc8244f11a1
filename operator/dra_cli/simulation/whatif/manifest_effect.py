"""Runs `dra simulate` on a cluster with and without a manifest, and reports the difference."""

from argparse import Namespace
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from functools import cache, partial
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.emulation.complete import in_order
from dra_cli.emulation.ignored_input import ignored_parts
from dra_cli.emulation.instance_catalogue import Catalogue
from dra_cli.emulation.loaded_manifests import LoadedManifests, subject_of
from dra_cli.manifests.load import RawManifests
from dra_cli.reports.eviction_rows import PodEviction, charged_queue
from dra_cli.reports.instance_type_tables import claims_table
from dra_cli.reports.simulation_result import devices_text
from dra_cli.simulation.preview.play import preview
from dra_cli.simulation.preview.queue_changes import queue_changes
from dra_cli.simulation.simulate import manifests_of, simulate
from dra_cli.simulation.whatif.forks import Fork
from dra_cli.simulation.whatif.pasted_manifest import value_of
from dra_cli.simulation.whatif.pasted_waits import wait_summaries
from dra_cli.simulation.whatif.question_and_answer import (
    PASTED,
    OtherPod,
    PastedPods,
    PodProspect,
    WhatIfAnswer,
    WhatIfDepth,
    WhatIfQuestion,
    WhatIfVictim,
)
from dra_cli.terminal.output import Table
from dra_cli.terminal.problems import UnusableInputError
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.cluster import in_scheduling_order
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.cycle.status.wait_messages import message_maker
from dra_scheduling.cycle.warm_cluster import WarmCluster
from dra_scheduling.inventory import nominees_of
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.assignments import Assignment, Nominated

MOST_TRIES = 50_000
"""Waiting pods times nodes. Above this, scheduling them takes many times as long as the manifest alone."""
SHOWN = 5


def answers(question: WhatIfQuestion, loaded: RawManifests, warm: WarmCluster | None = None) -> Iterator[WhatIfAnswer]:
    """Yield answers, each more complete than the one before, since the budget may end at any time.

    With a `warm` cluster each simulation runs in a copy of this process. Raises `UnusableInputError`.
    """
    manifests = _manifests(question, loaded)
    if problems := [one for one in manifests.problems if one.file == PASTED]:
        raise UnusableInputError(*problems)
    own, waiting = _own_and_waiting(manifests)
    changes = tuple(queue_changes(manifests))
    # A workload often comes with a copy of its queue.
    queues = {one.queue for one in changes} if own else _queue_names(loaded)
    known = WhatIfAnswer(waiting=len(waiting), queues=changes)

    def with_it(frozen: Sequence[Pod] = ()) -> Callable[[], _Result]:
        return _begun(lambda: _Played(manifests, own, frozen, queues, warm).result(), warm)

    def without_it(frozen: Sequence[Pod] = ()) -> Callable[[], _Result]:
        return _begun(lambda: _Played(bare(), (), frozen, queues, warm).result(), warm)

    @cache
    def bare() -> LoadedManifests:
        if all(isinstance(value_of(one.raw), Queue) for one in loaded.manifests):
            return _with_former_queues(manifests)
        return _manifests(question, RawManifests(stored=loaded.stored))

    is_long = len(waiting) * len(manifests.of(Node)) > MOST_TRIES
    if waiting and (own or (queues and is_long)):
        ahead, before = with_it(waiting), without_it(waiting) if queues and is_long else None
        yield _answer(replace(known, depth=WhatIfDepth.AHEAD), ahead(), before() if before else None)
        if is_long and not question.schedules_waiting:
            return
    played = with_it()()
    if not waiting and not played.victims:
        yield _answer(known, played)
        return
    # Without pods of its own, all that a manifest does shows only in the comparison.
    if own:
        yield _answer(replace(known, depth=WhatIfDepth.IN_LINE), played)
    yield (compared := _answer(known, played, without_it()()))
    yield from _with_later_victims(compared, manifests, bare(), warm) if queues else ()


def _manifests(question: WhatIfQuestion, loaded: RawManifests) -> LoadedManifests:
    flags = vars(question.arguments) | {"namespace": question.namespace, "now": question.now}
    return manifests_of(loaded, Namespace(**flags))


def _queue_names(loaded: RawManifests) -> set[str]:
    return {value.name for one in loaded.manifests if isinstance(value := value_of(one.raw), Queue)}


def _with_former_queues(manifests: LoadedManifests) -> LoadedManifests:
    """Return the cluster as it is without the pasted Queues. No controller reads them, so none has to run again."""
    kept = (
        one for one in manifests.objects if not isinstance(one, Queue) or manifests.files[subject_of(one)] != PASTED
    )
    former = (queue for queue, _ in manifests.queue_edits())
    return replace(manifests, objects=in_order((*kept, *former)), replaced=())


def _with_later_victims(
    answer: WhatIfAnswer, manifests: LoadedManifests, unchanged: LoadedManifests, warm: WarmCluster | None
) -> Iterator[WhatIfAnswer]:
    """Yield the answer with the pods that `dra simulate` names for the change, if time makes a difference."""

    def changed() -> tuple[float, list[tuple[str, WhatIfVictim]]]:
        found = preview(manifests, warm=warm)
        by_pod = sorted(found.evictions, key=lambda one: one.eviction.pod.key)
        return found.seconds, [(one.eviction.pod.metadata.uid, _victim(one.eviction, one.queue)) for one in by_pod]

    seconds, victims = _begun(changed, warm)()
    anyway = _begun(lambda: preview(unchanged, seconds=seconds, warm=warm).times, warm)() if victims else {}
    if (caused := tuple(victim for uid, victim in victims if uid not in anyway)) != answer.victims:
        yield replace(answer, victims=caused)


def _victim(eviction: PodEviction, queue: str) -> WhatIfVictim:
    return WhatIfVictim(
        pod=eviction.pod.key,
        node=eviction.pod.spec.node_name,
        queue=queue,
        reason=eviction.reason,
        preemptor=str(eviction.preemptor or ""),
    )


def _pasted_pods(manifests: LoadedManifests) -> set[ObjectKey]:
    return {one.key for one, file in manifests.files.items() if file == PASTED and one.kind == KIND_NAMES[Pod]}


def _own_and_waiting(manifests: LoadedManifests) -> tuple[list[Pod], list[Pod]]:
    """Return the pods of the manifest, and those that wait already."""
    pasted = _pasted_pods(manifests)
    names = {key.name for key in pasted}
    own, waiting, schedulers = [], [], manifests.settings.scheduler_names
    for pod in manifests.of(Pod):
        if pod.metadata.name in names and pod.key in pasted:
            own.append(pod)
        elif not (pod.spec.node_name or pod.is_finished) and pod.spec.scheduler_name in schedulers:
            waiting.append(pod)
    return own, waiting


class _Result(NamedTuple):
    """A simulation as plain values. `others` has prospect and message of the pods that wait already."""

    pods: tuple[PastedPods, ...]
    others: Mapping[ObjectKey, tuple[PodProspect, str]]
    own: frozenset[ObjectKey]
    victims: tuple[WhatIfVictim, ...]
    spared: dict[str, int]
    node_claims: Table
    nominees: Sequence[Collection[ObjectKey]]
    """The pods of each row of `node_claims`."""
    notes: tuple[str, ...]


def _begun[T](play: Callable[[], T], warm: WarmCluster | None) -> Callable[[], T]:
    """Return a function that waits for the result. A simulation uses the warm cluster up, so it gets a copy."""
    return play if warm is None else Fork(lambda: (play(),)).result


def _answer(known: WhatIfAnswer, played: _Result, before: _Result | None = None) -> WhatIfAnswer:
    """Return what is due to the manifest. Without the result from `before` it, that is what its own pods cause."""
    others = tuple(
        OtherPod(pod=key, before=earlier, after=now[0], message=now[1])
        for key, (earlier, _) in (before.others if before else {}).items()
        if (now := played.others.get(key)) and now[0] is not earlier
    )
    served, names = played.own | {one.pod for one in others}, set(map(str, played.own))
    anyway = {one.pod for one in (before or played).victims}
    claims = zip(played.node_claims.rows, played.nominees, strict=True)
    return replace(
        known,
        pods=played.pods,
        victims=tuple(one for one in played.victims if one.preemptor in names or one.pod not in anyway),
        spared=played.spared,
        node_claims=replace(played.node_claims, rows=tuple(row for row, pods in claims if not served.isdisjoint(pods))),
        others=others,
        tried=len(played.others),
        notes=played.notes,
    )


class _Played:
    """One simulation. `own` are the pods of the manifest. Of those `frozen`, the first in `queues` get a turn."""

    def __init__(
        self,
        manifests: LoadedManifests,
        own: Sequence[Pod],
        frozen: Sequence[Pod],
        queues: AbstractSet[str],
        warm: WarmCluster | None,
    ) -> None:
        # No time passes here, so a delay would hide the victims.
        settings = replace(manifests.settings, eviction=replace(manifests.settings.eviction, reclaim_delay_seconds=0.0))
        self._manifests, self._own = replace(manifests, settings=settings), own
        self.simulation = found = simulate(self._manifests, frozen=partial(_skipped, frozen, queues), warm=warm)
        outcomes: tuple[Assignment | PodCondition, ...] = (*found.assignments, *found.nominations, *found.pending)
        self.outcomes = {one.pod.key: one for one in outcomes}
        self._message_of = message_maker(found.cluster)

    def result(self) -> _Result:
        found, own = self.simulation, frozenset(pod.key for pod in self._own)
        names = set(map(str, own))
        searches = [one for one in found.choices if one.victims and names.intersection(one.pods)]
        result = _Result(
            pods=self._pods(),
            others={
                key: (
                    _prospect(one),
                    f"on node {one.node}" if isinstance(one, Assignment) else self._message_of(one),
                )
                for key, one in self.outcomes.items()
                if key not in own
            },
            own=own,
            victims=tuple(_victim(one, charged_queue(found.cluster, one.pod)) for one in found.evictions),
            spared=searches[-1].spared if searches else {},
            node_claims=claims_table(found.node_claims, Catalogue(found.cluster)),
            nominees=[[one.key for one in nominees_of(claim)] for claim in found.node_claims],
            notes=tuple(_notes(self._manifests, self._own, found.cluster)),
        )
        waits = wait_summaries(found, self._own, self._manifests.settings.eviction)
        return result._replace(pods=tuple(replace(row, wait=waits.get(row.pod)) for row in result.pods))

    def _pods(self) -> tuple[PastedPods, ...]:
        cluster = self.simulation.cluster
        promised = {one.assignment.pod.key: one.assignment for one in cluster.placements.promised()}
        rows: dict[object, list[PastedPods]] = {}
        for pod in sorted(self._own, key=lambda one: (len(one.key.name), one.key)):
            outcome, job = self.outcomes.get(pod.key), cluster.jobs.job_of(pod)
            row = PastedPods(
                pod=pod.key, prospect=_prospect(outcome), queue=job.charged_queue if cluster.queues else ""
            )
            if outcome is None:
                row = replace(row, queue="", message=_why_unseen(pod, cluster))
            elif isinstance(outcome, Assignment | Nominated):
                place = outcome if isinstance(outcome, Assignment) else promised.get(pod.key)
                row = replace(row, node=outcome.node, devices=devices_text(place, cluster) if place else "")
            if isinstance(outcome, Nominated):
                row = replace(row, node_claim=outcome.node_claim)
            elif outcome is not None and not isinstance(outcome, Assignment):
                row = replace(row, message=self._message_of(outcome))
            owner = pod.metadata.controller
            same = (owner.uid if owner else job.key, row.message) if row.message else pod.key
            rows.setdefault(same, []).append(row)
        return tuple(replace(first, more=len(others)) for first, *others in rows.values())


def _skipped(waiting: Sequence[Pod], queues: AbstractSet[str], cluster: Cluster) -> Sequence[Pod]:
    """Return the waiting pods but for the first jobs in or below these queues, as many as `MOST_TRIES` allows."""
    if not queues:
        return waiting
    jobs: dict[JobKey, list[Pod]] = {}
    for pod in in_scheduling_order(waiting):
        job = cluster.jobs.job_of(pod)
        if not queues.isdisjoint(cluster.queues.path(job.queue)):
            jobs.setdefault(job.key, []).append(pod)
    first: set[ObjectKey] = set()
    for pods in jobs.values():
        if first and (len(first) + len(pods)) * len(cluster.nodes) > MOST_TRIES:
            break
        first.update(pod.key for pod in pods)
    return [pod for pod in waiting if pod.key not in first]


def _prospect(outcome: Assignment | PodCondition | None) -> PodProspect:
    if isinstance(outcome, Nominated):
        return PodProspect.NEW_NODE if outcome.node_claim else PodProspect.EVICTS
    if isinstance(outcome, Assignment):
        return PodProspect.STARTS
    return PodProspect.UNSEEN if outcome is None else PodProspect.WAITS


def _why_unseen(pod: Pod, cluster: Cluster) -> str:
    if pod.spec.node_name:
        return "It is bound to a node without this scheduler, by spec.nodeName or as the pod of a DaemonSet."
    if pod.spec.scheduler_name not in cluster.scheduler_names:
        return f"It is left to {pod.spec.scheduler_name}. Set schedulerName: {min(cluster.scheduler_names)}."
    return "It is not pending: it has finished, is being deleted, or has no turn yet."


def _notes(manifests: LoadedManifests, own: Sequence[Pod], cluster: Cluster) -> Iterator[str]:
    """Yield what of the manifest has no effect on the answer, or would be refused by the API server."""
    subjects = [subject for subject, file in manifests.files.items() if file == PASTED]
    part = replace(
        manifests,
        objects=tuple(own),
        unknown=tuple(one for one in manifests.unknown if manifests.files.get(one.subject) == PASTED),
        left_out=tuple(one for one in manifests.left_out if one.file == PASTED),
    )
    yield from map(str, (*manifests.warnings, *(one for one in manifests.stored_anyway if one.file == PASTED)))
    yield from map(str, ignored_parts(part, cluster))
    if manifests.ignored:
        yield f"Ignored, since the scheduler does not read them: {in_short(list(manifests.ignored), SHOWN)}"
    known = {subject.key.name for subject in manifests.files if subject.kind == "Namespace"}
    if known and (missing := sorted({one.key.namespace for one in subjects} - known - {""})):
        yield f"The cluster has no namespace {in_short(missing, SHOWN)}."
    if any(one.kind == KIND_NAMES[DeviceTaintRule] for one in subjects):
        yield "Evictions for a NoExecute taint are not played here; dra simulate --evict shows them."
