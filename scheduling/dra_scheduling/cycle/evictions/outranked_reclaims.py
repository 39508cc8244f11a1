"""Finds the reclaims whose place an overdue job of the same queue would take at once, by its higher priority.

That job has no right to the victims, or it would have evicted them itself. A job within its quota always reclaims.
"""

from collections.abc import Callable, Iterable

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.fit.backfill import ShareRank
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.bindrequests import RECLAIM
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.actions import ineligible
from dra_scheduling.victims.preemptor import Preemptor, waiting_preemptor
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.search.victim_search import Victims

WAIT_SECONDS = 900.0
"""Before it has waited for so long, a job holds up no later ones."""
TRIAL_STEPS = 10_000
RETRY_SECONDS = 60.0
"""No event tells a job that the other one has stopped waiting."""


class OutrankedReclaims:
    """The answers in one call of `decide`. Only the first overdue job of each queue is tried."""

    def __init__(self, cluster: Cluster, waiting: Callable[[float], Iterable[Pod]]) -> None:
        self._cluster, self._waiting = cluster, waiting
        self._firsts: dict[str, Pod] | None = None

    def taker(self, preemptor: Preemptor, found: Victims, now: float) -> JobKey | None:
        """Return the job that would fit instead of the reclaiming one, but not beside it."""
        cluster, job = self._cluster, preemptor.job
        if found.reason != RECLAIM or not found.cost.pods or (job.is_gang and cluster.jobs.tally(job).bound):
            return None
        if cluster.reservations.rank_of(job, preemptor.pods[0]) is ShareRank.WITHIN_QUOTA:
            return None
        pod = self._first_of(job.queue, now)
        if pod is None or not self._has_no_place(pod) or cluster.jobs.job_of(pod).priority <= job.priority:
            return None
        other = waiting_preemptor(cluster, (pod, *other_members(cluster, pod)))
        if other is None or ineligible(other, now) is not None:
            return None
        takes = self._fits(other, found, is_beside=False) and not self._fits(other, found, is_beside=True)
        return other.job.key if takes else None

    def _has_no_place(self, pod: Pod) -> bool:
        return self._cluster.is_pending(pod) and self._cluster.placements.promise_of(pod.metadata.uid) is None

    def _first_of(self, queue: str, now: float) -> Pod | None:
        if self._firsts is None:
            job_of, pods = self._cluster.jobs.job_of, filter(self._has_no_place, self._waiting(now - WAIT_SECONDS))
            last_first = sorted(pods, key=lambda pod: (-job_of(pod).priority, pod.rank), reverse=True)
            self._firsts = {job_of(pod).queue: pod for pod in last_first}
        return self._firsts.get(queue)

    def _fits(self, other: Preemptor, found: Victims, *, is_beside: bool) -> bool:
        with self._cluster.statement() as statement:
            trials = Trials(self._cluster, statement, other.pods, SearchBudget(steps=TRIAL_STEPS))
            trials.evict_only(found.pods)
            for one in found.assignments if is_beside else ():
                statement.assume(one)
            return bool(trials.place(self._cluster.nodes))
