"""Chooses the next job for an attempt, and ends a call of `decide` when its limits are reached.

The order itself is `pending/job_order`. `docs/develop/order.md` lists all that can change it.
"""

from collections.abc import Callable
from contextlib import closing
from functools import partial

from msgspec.structs import replace

from dra_scheduling.cycle.attempts.attempt import Deferred
from dra_scheduling.cycle.attempts.job_attempts import JobAttempts
from dra_scheduling.cycle.attempts.reporting import Reporting
from dra_scheduling.cycle.decisions import NO_DECISIONS, Decisions, decided
from dra_scheduling.cycle.pending.equivalence import kind_of
from dra_scheduling.cycle.pending.job_order import JobOrder
from dra_scheduling.cycle.pending.queue_state import EntryState, QueueEntry
from dra_scheduling.cycle.reporter import Phase
from dra_scheduling.cycle.search_policy import CALL_PART, RETRIES_SECONDS, foreground_deadline
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment, Outcome, Unschedulable, Waiting

LEAST_STEPS = 25
"""What a pod costs at least, in search steps."""


class ReadyJobs:
    """Gives the jobs that are ready their attempts, in order."""

    def __init__(self, attempts: JobAttempts, reporting: Reporting) -> None:
        self._attempts, self._reporting = attempts, reporting
        self._cluster, self._queue, self._equal = attempts.cluster, attempts.pods.queue, attempts.equal_jobs
        self._searches, self._deadlines = attempts.background.searches, attempts.background.deadlines
        self._order = JobOrder(self._cluster, self._queue, self._searches.count_waiting)

    def allocate(self, now: float, limit: int, steps: int) -> Decisions:
        """Return what becomes of up to `limit` ready pods and their gangs. `search_policy` says when a call ends."""
        self._attempts.pods.follow_sharing(now)
        due = self._queue.next_time()
        if due is None or due > now:
            return NO_DECISIONS
        if self._attempts.preemption.promises.end_without_victims(now):
            self._reporting.refused.clear()
            self._queue.wake(self._cluster.holds.take_freed(), now)
        with self._cluster.reservations.keeping_answers():
            return self._allocate_woken(now, limit, steps)

    def _allocate_woken(self, now: float, limit: int, steps: int) -> Decisions:
        queue, reporting, both = self._queue, self._reporting, self._attempts.nodes_and_victims
        self._equal.wake(now)
        outcomes: dict[str, Outcome] = {}
        admitted = queue.admit_limited(now)
        with self._attempts.reporter.timed(Phase.ALLOCATE):
            attempt = partial(self._attempt_in_order, outcomes, admitted, now, steps)
            if (last := attempt(limit)) in queue.round.tried:
                self._go_through_retries(attempt, outcomes, limit)
        queue.rate_limit(one for one in admitted if one.uid not in outcomes)
        orders = () if both is None else both.orders(now, is_planning=self._searches.is_planning)
        for nominated in (one for order in orders for one in order.nominated):
            outcomes.pop(nominated.pod.metadata.uid, None)
            reporting.settle(nominated, now)
        reported = reporting.report(outcomes.values(), now)
        # A retry that waits for the background has no outcome. Left out of the round, it could end every call.
        queue.end_call((*outcomes, last), now)
        decisions = decided(*reported, *self._equal.retold(reported))
        return reporting.completed(replace(decisions, node_claims=orders) if orders else decisions)

    def _go_through_retries(self, attempt: Callable[[int], str], outcomes: dict[str, Outcome], limit: int) -> None:
        """Go on past the limits of a call that has ended on a job which was refused before.

        Every change wakes the same refused jobs at the head of the order, and they may use up each call. Without this,
        the jobs behind them would never be tried. If this takes too long too, the next call skips those refused here.
        """
        queue, first, is_over = self._queue, len(outcomes), self._deadlines.start(RETRIES_SECONDS)
        while queue.ready and (left := limit - sum(type(one) is Assignment for one in outcomes.values())) > 0:
            # In a new order each time: the old one passes over the delayed jobs behind one that was refused.
            if not attempt(left):
                return
            if is_over():
                queue.round.sit_out(list(outcomes)[first:])
                return

    def _attempt_in_order(
        self, outcomes: dict[str, Outcome], admitted: list[QueueEntry], now: float, steps: int, limit: int
    ) -> str:
        """Add outcomes until a limit is reached. Return the last pod's UID if its retry placed nothing, else ""."""
        queue, retried = self._queue, ""
        is_over = foreground_deadline(self._deadlines, self._searches.patience, CALL_PART)
        with closing(self._order.take(now, limit, outcomes)) as pods:
            for pod in pods:
                uid, has_gone = pod.metadata.uid, False
                if uid not in outcomes and not self._equal.passes_over(pod):
                    result = self._attempts.attempt(pod, outcomes, now)
                    steps -= max(result.steps, LEAST_STEPS)
                    has_gone = type(result) is Deferred and result.is_new
                    admitted += self._count_attempt(pod, outcomes.get(uid), now)
                self._equal.follow_holds(now)
                entry, outcome = queue.entry(pod), outcomes.get(uid)
                is_retry = (entry is not None and entry.tries > 0) or uid in queue.round.tried
                # A member is ready again if its gang was placed without it.
                in_vain = is_retry and type(outcome) is not Assignment and queue.state_of(uid) is not EntryState.READY
                # A job that has just gone to the background no longer heads the order. If the call went on, hundreds of
                # such jobs would each use up the time limit while new pods wait.
                retried = uid if in_vain and not has_gone else ""
                if is_late := is_over():
                    queue.rate_limiter.note_timeout(entry.tenant if entry else "")
                # A job that may reserve at once does so in the next call. If this one went on, later jobs would take
                # the free room first.
                if type(outcome) is Unschedulable and self._attempts.reservations.reserves_at_once(outcome, now):
                    return ""
                if is_late or steps <= 0:
                    return retried
        return "" if self._order.pods_left else retried

    def _count_attempt(self, pod: Pod, outcome: Outcome | None, now: float) -> list[QueueEntry]:
        """Count the attempt towards a flood of its tenant; return the rate-limited pods that this makes ready."""
        queue = self._queue
        entry = queue.entry(pod)
        if entry is None or not queue.rate_limiter.is_crowded(entry.tenant) or isinstance(outcome, Waiting):
            return []
        if outcome is None and pod.metadata.uid not in self._searches.by_key:
            return []
        kind = kind_of(self._cluster, pod) if isinstance(outcome, Assignment) else None
        return queue.count_attempt(entry.tenant, kind, now)
