"""Turns the outcomes of attempts into decisions, and puts each pod back into the queue according to its outcome."""

from collections.abc import Iterable
from functools import partial

from msgspec.structs import replace

from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.cycle.attempts.job_attempts import JobAttempts
from dra_scheduling.cycle.decisions import Decisions, PodCondition
from dra_scheduling.fit.plugins.other_schedulers import is_yielding
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.state.assignments import Assignment, Nominated, Outcome, Unschedulable


class Reporting:
    """The end of a run of attempts, for ready jobs or before a plan for new nodes."""

    def __init__(self, attempts: JobAttempts) -> None:
        self._cluster, self._pods, self._attempts = attempts.cluster, attempts.pods, attempts
        self._promises, self._backoffs = attempts.preemption.promises, attempts.preemption.backoffs
        self.refused: dict[str, Unschedulable] = {}
        """By pod UID, the refusals since the last change of the cluster. A plan need not try these pods again."""

    def report(self, outcomes: Iterable[Outcome], now: float) -> list[Assignment | PodCondition]:
        """Return the places and conditions of these pods. A pod that awaits a plan for new nodes has none yet."""
        provisioner, yielding = self._attempts.provisioner, self._attempts.yielding
        found: list[Assignment | PodCondition] = []
        if spared := self._attempts.spare_needless(now):
            outcomes = [spared.get(one.pod.metadata.uid, one) for one in outcomes]
        for outcome in outcomes:
            reported = outcome if provisioner is None else provisioner.consider(outcome, now)
            reported = self._promises.condition_of(outcome) or reported
            self.settle(reported or outcome, now, is_reported=reported is not None)
            if isinstance(outcome, Unschedulable):
                self.refused[outcome.pod.metadata.uid] = outcome
            if isinstance(reported, Assignment) and self._cluster.queues:
                reported = self._with_queue_terms(reported)
            is_shown = yielding is None or yielding.is_reported(outcome, now)
            if reported is not None and is_shown:
                found.append(reported)
        self._attempts.reservations.note_attempts(found, partial(self._awaits_search, now=now))
        return found

    def settle(self, outcome: Outcome | Nominated, now: float, *, is_reported: bool = True) -> None:
        """Put the pod where its outcome says. Once a refusal is reported, the job may reserve."""
        self._pods.settle(outcome, now)
        if not is_stand_in(outcome.pod):
            self._attempts.reporter.decided(outcome)
        # A job that yields to another scheduler does fit. As a pod that no longer waits, it would lose its reservation.
        if is_reported and not is_yielding(outcome):
            self._attempts.reservations.note(outcome, now)

    def completed(self, decisions: Decisions) -> Decisions:
        """Return the decisions with the promises and the releases of claims that the attempts have made."""
        return self._promises.added_to(self._attempts.releases.added_to(decisions))

    def _with_queue_terms(self, placed: Assignment) -> Assignment:
        """Return the place with what is stored on its pod, so that a later edit of labels or queues changes nothing."""
        cluster, pod = self._cluster, placed.pod
        return replace(
            placed,
            was_promised=placed.was_promised or self._promises.is_withdrawn(pod),
            queue=cluster.jobs.queue_to_keep(pod),
            run_limit=cluster.run_limits.annotation_for(pod),
            grant=cluster.charges.grant_for(pod),
        )

    def _awaits_search(self, outcome: Unschedulable, now: float) -> bool:
        """Whether the job's search for victims is still to come: after a plan for new nodes, a delay or a back-off."""
        if outcome.delay and (outcome.delay.has_failed_binds or outcome.delay.lost_to):
            # The job's last evictions were in vain, so it may not evict for up to an hour. If it counted as about to
            # search, its reservation would go on lending room to borrowers all that time.
            return False
        if outcome.is_delayed or self._attempts.prefers_node(outcome, now):
            return True
        uids = [pod.metadata.uid for pod in (outcome.pod, *other_members(self._cluster, outcome.pod))]
        return any(self._backoffs.is_unfinished(uid) or self._backoffs.is_put_off(uid, now) for uid in uids)
