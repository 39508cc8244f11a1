"""Runs `dra simulate` on a cluster with and without a manifest, and reports the difference."""

from argparse import Namespace
from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from dra_cli.emulation.ignored_input import ignored_parts
from dra_cli.emulation.instance_catalogue import Catalogue
from dra_cli.emulation.loaded_manifests import LoadedManifests, subject_of
from dra_cli.manifests.load import RawManifests
from dra_cli.reports.instance_type_tables import claims_table
from dra_cli.reports.simulation_result import devices_text
from dra_cli.simulation.simulate import manifests_of, simulate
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
from dra_cli.terminal.problems import UnusableInputError
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.inventory import nominees_of
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.assignments import Assignment, Nominated

MOST_TRIES = 50_000
"""Waiting pods times nodes. Above this, scheduling them takes many times as long as the manifest alone."""
SHOWN = 5


def answers(question: WhatIfQuestion, loaded: RawManifests) -> Iterator[WhatIfAnswer]:
    """Yield answers, each more complete than the one before, since the budget may end at any time.

    Raises `UnusableInputError`.
    """
    manifests = _manifests(question, loaded)
    if problems := [one for one in manifests.problems if one.file == PASTED]:
        raise UnusableInputError(*problems)
    own, waiting, schedulers = [], [], manifests.settings.scheduler_names
    for pod in manifests.of(Pod):
        if manifests.files.get(subject_of(pod)) == PASTED:
            own.append(pod)
        elif not (pod.spec.node_name or pod.is_finished) and pod.spec.scheduler_name in schedulers:
            waiting.append(pod)
    if own and waiting:
        yield _Played(manifests, own, waiting).answer(WhatIfDepth.AHEAD, len(waiting))
        if len(waiting) * len(manifests.of(Node)) > MOST_TRIES and not question.schedules_waiting:
            return
    played = _Played(manifests, own)
    if not waiting and not played.simulation.evictions:
        yield played.answer(WhatIfDepth.COMPARED, 0)
        return
    yield played.answer(WhatIfDepth.IN_LINE, len(waiting))
    before = _Played(_manifests(question, RawManifests(stored=loaded.stored)), ())
    yield played.answer(WhatIfDepth.COMPARED, len(waiting), before)


def _manifests(question: WhatIfQuestion, loaded: RawManifests) -> LoadedManifests:
    flags = vars(question.arguments) | {"namespace": question.namespace, "now": question.now}
    return manifests_of(loaded, Namespace(**flags))


class _Played:
    """One simulation. `own` are the pods of the manifest."""

    def __init__(self, manifests: LoadedManifests, own: Sequence[Pod], passed_over: Sequence[Pod] = ()) -> None:
        self._manifests, self._own = manifests, own
        self.simulation = found = simulate(manifests, passed_over=passed_over)
        outcomes: tuple[Assignment | PodCondition, ...] = (*found.assignments, *found.nominations, *found.pending)
        self.outcomes = {one.pod.key: one for one in outcomes}

    def answer(self, depth: WhatIfDepth, waiting: int, before: "_Played | None" = None) -> WhatIfAnswer:
        found, own = self.simulation, {pod.key for pod in self._own}
        others = () if before is None else tuple(self._changes(before, own))
        served, names = own | {one.pod for one in others}, set(map(str, own))
        claims = [claim for claim in found.node_claims if any(one.key in served for one in nominees_of(claim))]
        searches = [one for one in found.choices if one.victims and names.intersection(one.pods)]
        return WhatIfAnswer(
            depth=depth,
            waiting=waiting,
            pods=self._pods(),
            victims=tuple(self._victims(before, own)),
            spared=searches[-1].spared if searches else {},
            node_claims=claims_table(claims, Catalogue(found.cluster)),
            others=others,
            notes=tuple(_notes(self._manifests, self._own, found.cluster)),
        )

    def _pods(self) -> tuple[PastedPods, ...]:
        cluster = self.simulation.cluster
        promised = {one.assignment.pod.key: one.assignment for one in cluster.placements.promised()}
        rows: dict[object, PastedPods] = {}
        counts = Counter[object]()
        for pod in sorted(self._own, key=lambda one: (len(one.key.name), one.key)):
            outcome, job = self.outcomes.get(pod.key), cluster.jobs.job_of(pod)
            row = PastedPods(pod=pod.key, prospect=_prospect(outcome), queue=job.queue if cluster.queues else "")
            if outcome is None:
                row = replace(row, queue="", message=_why_unseen(pod, cluster))
            elif isinstance(outcome, Assignment | Nominated):
                place = outcome if isinstance(outcome, Assignment) else promised.get(pod.key)
                row = replace(row, node=outcome.node, devices=devices_text(place, cluster) if place else "")
            if isinstance(outcome, Nominated):
                row = replace(row, node_claim=outcome.node_claim)
            elif outcome is not None and not isinstance(outcome, Assignment):
                row = replace(row, message=outcome.message)
            owner = pod.metadata.controller
            same = (owner.uid if owner else job.key, row.message) if row.message else pod.key
            rows.setdefault(same, row)
            counts[same] += 1
        return tuple(replace(row, more=counts[same] - 1) for same, row in rows.items())

    def _victims(self, before: "_Played | None", own: Collection[ObjectKey]) -> Iterator[WhatIfVictim]:
        cluster = self.simulation.cluster
        anyway = {one.pod.key for one in (before or self).simulation.evictions}
        for one in self.simulation.evictions:
            if one.preemptor in own or one.pod.key not in anyway:
                yield WhatIfVictim(
                    pod=one.pod.key,
                    node=one.pod.spec.node_name,
                    queue=cluster.jobs.job_of(one.pod).queue if cluster.queues else "",
                    reason=one.reason,
                    preemptor=str(one.preemptor or ""),
                )

    def _changes(self, before: "_Played", own: Collection[ObjectKey]) -> Iterator[OtherPod]:
        for key, earlier in before.outcomes.items():
            outcome = self.outcomes.get(key)
            if outcome is not None and key not in own and _prospect(outcome) is not _prospect(earlier):
                message = f"on node {outcome.node}" if isinstance(outcome, Assignment) else outcome.message
                yield OtherPod(pod=key, before=_prospect(earlier), after=_prospect(outcome), message=message)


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
