"""Simulates a cluster with and without a pasted manifest, and reports the difference.

*Pasted* pods are those that the manifest has or that its workloads would create. *Waiting* pods were pending before.
"""

from argparse import Namespace
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from functools import cache, partial
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.emulation.complete import in_order
from dra_cli.emulation.gang_labels import is_custom_workload
from dra_cli.emulation.ignored_input import ignored_parts
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_cli.manifests.load import RawManifests
from dra_cli.manifests.names_and_uids import metadata_of
from dra_cli.simulation.preview.likely_mistakes import likely_mistakes, new_queues
from dra_cli.simulation.preview.play import Preview, preview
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
from dra_reports.listings.eviction_rows import PodEviction, charged_queue
from dra_reports.listings.instance_type_tables import claims_table
from dra_reports.listings.simulation_result import devices_text
from dra_reports.status.wait_messages import text_maker
from dra_reports.text.blocks import Table
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_reports.text.subjects import CONTROLLERS, subject_of
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.cluster import in_scheduling_order
from dra_scheduling.cycle.decisions import PodCondition
from dra_scheduling.cycle.warm_cluster import WarmCluster
from dra_scheduling.inventory import nominees_of
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.workloads import CronJob
from dra_scheduling.provisioning.instance_catalogue import Catalogue
from dra_scheduling.state.assignments import Assignment, Nominated

MOST_TRIES = 50_000
"""A backlog is long if waiting pods times nodes exceed this. It then takes far longer than the pasted pods alone."""
MOST_NAMED = 5
"""How many names a note lists."""


def answers(question: WhatIfQuestion, loaded: RawManifests, warm: WarmCluster | None = None) -> Iterator[WhatIfAnswer]:
    """Yield ever more complete answers. The process may be killed at any time, and the user then sees the last one.

    1. `AHEAD`: the pasted pods are scheduled as if they were first in line. With a long backlog this is the last
       answer, unless the question has `schedules_waiting`.
    2. `IN_LINE`: they take their turn among the waiting pods.
    3. `COMPARED`: a run without the manifest shows what it changes for others, and what would happen anyway.
    4. If the manifest changes Queues, the same once more with what shows only after some time.

    An answer that would add nothing is left out. `warm` is the cluster, built already; each simulation then runs in a
    fork. Raises `UnusableInputError`.
    """
    manifests = _manifests(question, loaded)
    if problems := [problem for problem in manifests.problems if problem.file == PASTED]:
        raise UnusableInputError(*problems)
    pasted, waiting = _pasted_and_waiting(manifests)
    changes = tuple(queue_changes(manifests))
    # A workload often comes with an unchanged copy of its Queue, which is then not what the user asks about.
    edited_queues = {change.queue for change in changes} if pasted else _queue_names(loaded)
    created, notes = tuple(new_queues(manifests, {PASTED})), () if pasted else tuple(_without_pods(loaded))
    blank = WhatIfAnswer(waiting=len(waiting), queues=changes, new_queues=created, notes=notes)

    def start_with_manifest(skipped: Sequence[Pod] = ()) -> _Started[_Result]:
        return _start(lambda: _Run(manifests, pasted, skipped, edited_queues, warm).result(), warm)

    def start_without_manifest(skipped: Sequence[Pod] = ()) -> _Started[_Result]:
        return _start(lambda: _Run(unchanged(), (), skipped, edited_queues, warm).result(), warm)

    @cache
    def unchanged() -> LoadedManifests:
        if all(isinstance(value_of(manifest.raw), Queue) for manifest in loaded.manifests):
            return _with_former_queues(manifests)
        return _manifests(question, RawManifests(stored=loaded.stored))

    is_backlog_long = len(waiting) * len(manifests.of(Node)) > MOST_TRIES
    if waiting and (pasted or (edited_queues and is_backlog_long)):
        # Both are started before either is awaited, so that the forks run at the same time.
        run = start_with_manifest(skipped=waiting)
        baseline = start_without_manifest(skipped=waiting) if edited_queues and is_backlog_long else None
        yield _answer(replace(blank, depth=WhatIfDepth.AHEAD), run.result(), baseline.result() if baseline else None)
        if is_backlog_long and not question.schedules_waiting:
            return
    after = start_with_manifest().result()
    if not waiting and not after.victims:
        # No other pod is affected, so there is nothing to compare.
        yield _answer(blank, after)
        return
    # A manifest without pods, such as a Node or a Queue, shows its effect only in the comparison.
    if pasted:
        yield _answer(replace(blank, depth=WhatIfDepth.IN_LINE), after)
    compared = _answer(blank, after, start_without_manifest().result())
    yield compared
    yield from _after_some_time(compared, after, manifests, unchanged(), warm) if edited_queues else ()


def _manifests(question: WhatIfQuestion, loaded: RawManifests) -> LoadedManifests:
    flags = vars(question.arguments) | {"namespace": question.namespace, "now": question.now}
    return manifests_of(loaded, Namespace(**flags))


def _queue_names(loaded: RawManifests) -> set[str]:
    return {value.name for manifest in loaded.manifests if isinstance(value := value_of(manifest.raw), Queue)}


def _without_pods(loaded: RawManifests) -> Iterator[str]:
    """Yield a note on each workload of a manifest that has no pods. No schema here shows a typo in a custom kind."""
    for raw in (manifest.raw for manifest in loaded.manifests):
        if is_custom_workload(raw) or isinstance(value_of(raw), (*CONTROLLERS, CronJob)):
            name = metadata_of(raw).get("name") or "without a name"
            yield f"{raw['kind']} {name} would create no pod now, as far as the simulation can tell."


def _with_former_queues(manifests: LoadedManifests) -> LoadedManifests:
    """Return the cluster without the pasted Queues. No emulated controller reads Queues, so none has to run again."""
    kept = (
        value
        for value in manifests.objects
        if not isinstance(value, Queue) or manifests.files[subject_of(value)] != PASTED
    )
    former = (queue for queue, _ in manifests.queue_edits())
    return replace(manifests, objects=in_order((*kept, *former)), replaced=())


class _Ending(NamedTuple):
    """The outcome of a preview, as plain values that a fork can send to its parent."""

    seconds: float
    victims: Mapping[str, WhatIfVictim]
    """By the UID of their pod."""
    nominees: Mapping[ObjectKey, tuple[PodProspect, str]]
    """The prospect and the message of each pod that was waiting for a new node, once that has had time to come up."""


def _after_some_time(
    answer: WhatIfAnswer,
    at_first: _Result,
    manifests: LoadedManifests,
    unchanged: LoadedManifests,
    warm: WarmCluster | None,
) -> Iterator[WhatIfAnswer]:
    """Yield the answer with what a preview finds, unless that is the same.

    The other simulations decide one moment. A preview lets time pass, as `dra simulate` does for a changed Queue. So it
    also finds the victims that are protected for a while, and the pods that wait for new nodes `at_first`, but whose
    queue will not let them start there. What happens in that time without the manifest too is left out.
    """
    waiting = {key for key, (prospect, _) in at_first.others.items() if prospect is PodProspect.NEW_NODE}
    nominees = frozenset(waiting - {other.pod for other in answer.others})
    after = _start(lambda: _ending(preview(manifests, warm=warm), nominees), warm).result()
    before = after
    if after.victims or nominees:
        before = _start(lambda: _ending(preview(unchanged, seconds=after.seconds, warm=warm), nominees), warm).result()
    victims = tuple(victim for uid, victim in after.victims.items() if uid not in before.victims)
    later = replace(answer, victims=victims, others=(*answer.others, *_changed(before.nominees, after.nominees)))
    if later != answer:
        yield later


def _ending(previewed: Preview, nominees: Collection[ObjectKey]) -> _Ending:
    simulation, by_pod = previewed.simulation, sorted(previewed.evictions, key=lambda row: row.eviction.pod.key)
    text_of = text_maker(simulation.cluster)
    left = (one for one in simulation.pending if one.pod.key in nominees)
    waiting = {one.pod.key: (PodProspect.WAITS, text_of(one).message) for one in left}
    return _Ending(
        seconds=previewed.seconds,
        victims={row.eviction.pod.metadata.uid: _victim(row.eviction, row.queue) for row in by_pod},
        nominees=dict.fromkeys(sorted(nominees), (PodProspect.NEW_NODE, "once its node is there")) | waiting,
    )


def _changed(
    before: Mapping[ObjectKey, tuple[PodProspect, str]], after: Mapping[ObjectKey, tuple[PodProspect, str]]
) -> Iterator[OtherPod]:
    for key, (earlier, _) in before.items():
        if (later := after.get(key)) and later[0] is not earlier:
            yield OtherPod(pod=key, before=earlier, after=later[0], message=later[1])


def _victim(eviction: PodEviction, queue: str) -> WhatIfVictim:
    return WhatIfVictim(
        pod=eviction.pod.key,
        node=eviction.pod.spec.node_name,
        queue=queue,
        reason=eviction.reason,
        preemptor=str(eviction.preemptor or ""),
    )


def _pasted_pod_keys(manifests: LoadedManifests) -> set[ObjectKey]:
    files = manifests.files.items()
    return {subject.key for subject, file in files if file == PASTED and subject.kind == KIND_NAMES[Pod]}


def _pasted_and_waiting(manifests: LoadedManifests) -> tuple[list[Pod], list[Pod]]:
    """Return the pods of the manifest, and the other pods that wait for this scheduler."""
    keys = _pasted_pod_keys(manifests)
    names = {key.name for key in keys}
    pasted, waiting, schedulers = [], [], manifests.settings.scheduler_names
    for pod in manifests.of(Pod):
        if pod.metadata.name in names and pod.key in keys:
            pasted.append(pod)
        elif not (pod.spec.node_name or pod.is_finished) and pod.spec.scheduler_name in schedulers:
            waiting.append(pod)
    return pasted, waiting


class _Result(NamedTuple):
    """The outcome of a simulation, as plain values that a fork can send to its parent."""

    pods: tuple[PastedPods, ...]
    others: Mapping[ObjectKey, tuple[PodProspect, str]]
    """The prospect and the message of each waiting pod that had a turn."""
    pasted: frozenset[ObjectKey]
    victims: tuple[WhatIfVictim, ...]
    spared: dict[str, int]
    node_claims: Table
    nominees: Sequence[Collection[ObjectKey]]
    """For each row of `node_claims`, the pods that wait for that NodeClaim."""
    mistakes: tuple[InputProblem, ...]
    notes: tuple[str, ...]


class _Started[T](NamedTuple):
    """A simulation whose `result` waits until it is there."""

    result: Callable[[], T]


def _start[T](simulation: Callable[[], T], warm: WarmCluster | None) -> _Started[T]:
    """Start it in a fork, since it changes the warm cluster. Without one, it runs here when its result is asked for."""
    return _Started(simulation if warm is None else Fork(lambda: (simulation(),)).result)


def _answer(blank: WhatIfAnswer, after: _Result, before: _Result | None = None) -> WhatIfAnswer:
    """Fill in the answer with what the manifest causes, given the results with it (`after`) and without it (`before`).

    If `before` is not known, only the victims and NodeClaims of the pasted pods themselves count as caused.
    """
    others = tuple(_changed(before.others, after.others)) if before else ()
    affected, pasted_names = after.pasted | {other.pod for other in others}, set(map(str, after.pasted))
    evicted_anyway = {victim.pod for victim in (before or after).victims}
    victims = (
        victim for victim in after.victims if victim.preemptor in pasted_names or victim.pod not in evicted_anyway
    )
    rows = zip(after.node_claims.rows, after.nominees, strict=True)
    return replace(
        blank,
        pods=after.pods,
        victims=tuple(victims),
        spared=after.spared,
        node_claims=replace(after.node_claims, rows=tuple(row for row, pods in rows if not affected.isdisjoint(pods))),
        others=others,
        tried=len(after.others),
        mistakes=after.mistakes,
        notes=(*blank.notes, *after.notes),
    )


class _Run:
    """A simulation, run by the constructor. The `skipped` pods get no turn, except the first in edited queues."""

    def __init__(
        self,
        manifests: LoadedManifests,
        pasted: Sequence[Pod],
        skipped: Sequence[Pod],
        edited_queues: AbstractSet[str],
        warm: WarmCluster | None,
    ) -> None:
        # No time passes here, so a delay would hide the victims.
        settings = replace(manifests.settings, eviction=replace(manifests.settings.eviction, reclaim_delay_seconds=0.0))
        self._manifests, self._pasted = replace(manifests, settings=settings), pasted
        frozen = partial(_without_first_jobs, skipped, edited_queues)
        self.simulation = simulation = simulate(self._manifests, frozen=frozen, warm=warm)
        outcomes: tuple[Assignment | PodCondition, ...] = (
            *simulation.assignments,
            *simulation.nominations,
            *simulation.pending,
        )
        self.outcomes = {outcome.pod.key: outcome for outcome in outcomes}
        self._text_of = text_maker(simulation.cluster)

    def result(self) -> _Result:
        simulation, cluster = self.simulation, self.simulation.cluster
        pasted = frozenset(pod.key for pod in self._pasted)
        names = set(map(str, pasted))
        searches = [choice for choice in simulation.choices if choice.victims and names.intersection(choice.pods)]
        result = _Result(
            pods=self._pasted_rows(),
            others={
                key: (
                    _prospect(outcome),
                    f"on node {outcome.node}" if isinstance(outcome, Assignment) else self._text_of(outcome).message,
                )
                for key, outcome in self.outcomes.items()
                if key not in pasted
            },
            pasted=pasted,
            victims=tuple(_victim(eviction, charged_queue(cluster, eviction.pod)) for eviction in simulation.evictions),
            spared=searches[-1].spared if searches else {},
            node_claims=claims_table(simulation.node_claims, Catalogue(cluster)),
            nominees=[[nominee.key for nominee in nominees_of(node_claim)] for node_claim in simulation.node_claims],
            mistakes=likely_mistakes(self._manifests, {PASTED}, cluster),
            notes=tuple(_notes(self._manifests, cluster)),
        )
        waits = wait_summaries(simulation, self._pasted, self._manifests.settings.eviction)
        return result._replace(pods=tuple(replace(row, wait=waits.get(row.pod)) for row in result.pods))

    def _pasted_rows(self) -> tuple[PastedPods, ...]:
        """Return a row for each pod that gets a place. The others share one if workload and message are the same."""
        cluster = self.simulation.cluster
        promised = {promise.assignment.pod.key: promise.assignment for promise in cluster.placements.promised()}
        rows: dict[object, list[PastedPods]] = {}
        # Shorter names first, so that worker-2 comes before worker-10.
        for pod in sorted(self._pasted, key=lambda pod: (len(pod.key.name), pod.key)):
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
                row = replace(row, message=self._text_of(outcome).message)
            owner = pod.metadata.controller
            row_key = (owner.uid if owner else job.key, row.message) if row.message else pod.key
            rows.setdefault(row_key, []).append(row)
        return tuple(replace(first, more=len(others)) for first, *others in rows.values())


def _without_first_jobs(waiting: Sequence[Pod], queues: AbstractSet[str], cluster: Cluster) -> Sequence[Pod]:
    """Return the waiting pods less the first jobs in or below these queues: one job, and more up to `MOST_TRIES`."""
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


def _notes(manifests: LoadedManifests, cluster: Cluster) -> Iterator[str]:
    """Yield a note on each part of the manifest that the simulation ignores or the API server would refuse."""
    subjects = [subject for subject, file in manifests.files.items() if file == PASTED]
    pasted_part = replace(
        manifests,
        objects=(),
        unknown=(),
        left_out=tuple(problem for problem in manifests.left_out if problem.file == PASTED),
    )
    yield from map(
        str, (*manifests.warnings, *(problem for problem in manifests.stored_anyway if problem.file == PASTED))
    )
    yield from map(str, ignored_parts(pasted_part, cluster))
    if manifests.ignored:
        yield f"Ignored, since the scheduler does not read them: {in_short(list(manifests.ignored), MOST_NAMED)}"
    if any(subject.kind == KIND_NAMES[DeviceTaintRule] for subject in subjects):
        yield "Evictions for a NoExecute taint are not played here; dra simulate --evict shows them."
