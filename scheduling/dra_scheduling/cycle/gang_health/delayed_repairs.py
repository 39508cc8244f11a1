"""Finds the replacements that wait only for a delay of this scheduler, so that their gang is not evicted as stale.

These are cool-downs, the gang's preemption delay, and the minimum runtimes and eviction back-off of its victims. That
one of them runs proves nothing, so the searches are made as they will be afterwards. Nothing is promised or remembered.
"""

from collections.abc import Sequence

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.evictions.preempt import Preemption
from dra_scheduling.cycle.pending.pending_pods import PendingPods
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.cycle.search_policy import attempt_budget
from dra_scheduling.cycle.timers import SearchDeadlines
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.gangs.lost_places import has_grown
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.crds.holds import COOLDOWN
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Refused
from dra_scheduling.victims.preemptor import preemptor_of


class DelayedRepairs:
    """Looks ahead for the pending members of a gang whose grace period is over."""

    def __init__(
        self,
        cluster: Cluster,
        pods: PendingPods,
        preemption: Preemption,
        deadlines: SearchDeadlines,
        reporter: CycleReporter,
    ) -> None:
        self._cluster, self._queue, self._preemption = cluster, pods.queue, preemption
        self._deadlines, self._reporter = deadlines, reporter

    def placed_by(self, job: Job, pods: Sequence[Pod], now: float, until: float) -> list[Pod]:
        """Return those of the pending members that get a place once the delays are over that end by `until`."""
        cluster = self._cluster
        # A place is of no use to a pod whose binds keep failing.
        pods = [pod for pod in pods if self._queue.failures_of(pod.metadata.uid).count <= 1]
        if not pods or has_grown(cluster, job):
            return []
        ending = [one for one in cluster.holds.of_kind(COOLDOWN) if (one.until or 0.0) <= until]
        try:
            with cluster.statement(), cluster.reservations.waived():
                cluster.holds.lift((*ending, *(one for one in cluster.holds.held_for(job.key) if one.pod is not None)))
                return [one.pod for one in self._places(pods, attempt_budget(self._deadlines), now, until)]
        except Exception as error:  # noqa: BLE001  whatever it is, it concerns this gang alone
            self._reporter.failed(Phase.ALLOCATE, error, ())
            return []

    def _places(self, pods: Sequence[Pod], budget: SearchBudget, now: float, until: float) -> Sequence[Assignment]:
        cluster, preemption = self._cluster, self._preemption
        with cluster.statement() as trial:
            free = place_job(cluster, trial, pods, budget)
        refused = [one for one in free.refusals if isinstance(one, Refused)]
        if not refused or not preemption.may_help(refused[0]) or not (preemptor := preemptor_of(cluster, refused)):
            return free.assignments
        result = preemption.checked(preemptor, now, budget.is_late)
        # First when the next delay ends: later on, a victim may have too much work to lose for a move.
        for time in (result.retry_at, until):
            if result.victims is None and result.retry_at <= until:
                result = preemption.checked(preemptor, time, budget.is_late)
        preemption.occupants.refresh(now)
        found = result.victims
        # The API server may refuse the same eviction again.
        is_sure = found is not None and not any(cluster.refused_evictions.of(one.uid).count for one in found.pods)
        return found.assignments if found is not None and is_sure else ()
