"""Finds out whether a whole job would start after a change, by the scheduler's own placement.

No statement can undo an edit of a node or Queue. Edits are applied and taken back, so no loop may keep the cluster.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import cached_property
from typing import NamedTuple

from dra_reports.status.waiting_jobs import jobs_in_queue_order, ordering_queue
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.cycle.holds.lent_holds import lent_by_trial, passing_reservations, places_for
from dra_scheduling.gangs.job_placement import JobPlacement, place_job
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.wire import KubernetesObject, key_of

PAGE_EFFORT, COMMAND_EFFORT = 500, 20_000
"""For all trials of one job, in pods that are placed. It is no time, so that every machine gives the same answer."""
NODES_PER_EFFORT, STEPS_PER_EFFORT = 100, 200
TRIAL_STEPS = 10_000
MOST_RIVALS = 50


class Edit(NamedTuple):
    """An object as it is, None if it does not exist, and as it would be."""

    before: KubernetesObject | None
    after: KubernetesObject


class TrialChange(NamedTuple):
    """Edits of objects, and running pods and holds that would have ended."""

    edits: Sequence[Edit] = ()
    ended: Sequence[Pod] = ()
    holds: Sequence[Hold] = ()


NO_CHANGE = TrialChange()


class JobTrial:
    """Trials for the pending `leads`, each with the rest of its gang. Once `effort` is used up, every trial fails."""

    def __init__(
        self,
        cluster: Cluster,
        leads: Sequence[Pod],
        effort: int,
        has_victims: Callable[[JobPlacement], bool] | None = None,
        victims_after: Callable[[JobPlacement], Sequence[Pod] | None] | None = None,
    ) -> None:
        self._has_victims, self._victims_after = has_victims, victims_after
        self.cluster, self.effort, self.lead = cluster, effort, leads[0]
        self._leads = [pod.key for pod in leads]
        self.pods = [one for pod in leads for one in (pod, *other_members(cluster, pod))]
        self._lent = list(places_for(cluster, self.pods).values())

    @property
    def is_spent(self) -> bool:
        """Whether trials were left out."""
        return self.effort <= 0

    def placement(self, change: TrialChange = NO_CHANGE, *, after_rivals: bool = False) -> JobPlacement:
        """Return the places of all pods, or the first refusal; neither if the effort is used up."""
        if self.is_spent:
            return JobPlacement()
        self.effort -= len(change.edits) + len(change.ended) // 4 + len(self.cluster.nodes) // NODES_PER_EFFORT
        rivals = self._rivals if after_rivals else []
        with self._edited(change.edits), self.cluster.statement() as trial, lent_by_trial(self.cluster, self.pods):
            self.cluster.holds.lift(change.holds)
            for pod in change.ended:
                trial.evict(pod, EvictedAs.GONE)
            is_first = bool(rivals) and self._is_within_quota(self.cluster.placements.pods[self.lead.key])
            for key in rivals:
                # The line also has pods that are being bound, and the change may have ended these.
                rival = self.cluster.pod(key)
                if rival and self.cluster.is_pending(rival) and not (is_first and self._borrows_elsewhere(rival)):
                    self._place(trial, key)
            found = JobPlacement()
            for key in self._leads:
                one = self._place(trial, key)
                if not one.assignments:
                    return one
                found = JobPlacement(assignments=(*found.assignments, *one.assignments))
            return found

    def fits(self, change: TrialChange) -> bool:
        """Whether there would be room for the job."""
        return bool(self.placement(change).assignments)

    def starts(self, change: TrialChange = NO_CHANGE) -> bool:
        """Whether there would be room for the job once those that may come first have taken theirs."""
        return bool(self.placement(change, after_rivals=True).assignments)

    def evicts(self, change: TrialChange) -> bool:
        """Whether the scheduler would make room for the job after these edits."""
        if self._has_victims is None or self._leads[1:] or self.is_spent:
            return False
        with self._edited(change.edits):
            return self._has_victims(self.placement())

    def victims(self, change: TrialChange) -> Sequence[Pod]:
        """Return the pods that the scheduler would evict for the job after these edits."""
        if self._victims_after is None or self._leads[1:] or self.is_spent:
            return ()
        with self._edited(change.edits):
            return self._victims_after(self.placement()) or ()

    @cached_property
    def _rivals(self) -> list[ObjectKey]:
        """The jobs ahead in its queue, then those of other queues, whose turn depends on shares that change."""
        cluster, own = self.cluster, {pod.key for pod in self.pods}
        queue = ordering_queue(cluster, cluster.jobs.job_of(self.lead))
        waiting = jobs_in_queue_order(cluster).values()
        last = max((one.position for one in waiting if any(pod.key in own for pod in one.pods)), default=0)
        ahead = [one for one in waiting if ordering_queue(cluster, one.job) == queue and one.position <= last]
        others = [one for one in waiting if ordering_queue(cluster, one.job) != queue]
        pods = (pod for one in (*ahead, *others) for pod in (one.pods[:1] if one.job.is_gang else one.pods))
        mine = cluster.jobs.job_of(self.lead).key
        return [pod.key for pod in pods if pod.key not in own and cluster.jobs.job_of(pod).key != mine][:MOST_RIVALS]

    def _is_within_quota(self, pod: Pod) -> bool:
        waiting = waiting_preemptor(self.cluster, (pod, *other_members(self.cluster, pod)))
        return waiting is not None and waiting.is_within_quota(self.cluster)

    def _borrows_elsewhere(self, rival: Pod) -> bool:
        """Whether it would take another queue above its quota, and so comes after a job within quota."""
        job = self.cluster.jobs.job_of(rival)
        queue = self.cluster.jobs.job_of(self.cluster.placements.pods[self.lead.key]).queue
        is_queued = job.charged_queue and not is_system_pod(rival) and job.queue != queue
        return bool(is_queued) and not self._is_within_quota(rival)

    def _place(self, trial: Statement, key: ObjectKey) -> JobPlacement:
        cluster, pod = self.cluster, self.cluster.placements.pods[key]
        if self.is_spent:
            return JobPlacement()
        pods = (pod, *other_members(cluster, pod))
        lent = self._lent if key in self._leads else ()
        with passing_reservations(cluster, pods, lent):
            found = place_job(cluster, trial, pods, SearchBudget(steps=TRIAL_STEPS))
        self.effort -= len(pods) + found.steps // STEPS_PER_EFFORT
        return found

    @contextmanager
    def _edited(self, edits: Sequence[Edit]) -> Iterator[None]:
        with ExitStack() as undo:
            for before, after in edits:
                if before is None:
                    undo.callback(self.cluster.remove, type(after), key_of(after))
                else:
                    undo.callback(self.cluster.apply, before)
                self.cluster.apply(after)
            yield
