"""Makes an attempt for each ready job: a free place, else the promised one, else the place of victims.

The queue holds pods. When a member of a gang is taken, the other pending members are decided with it. Pods that no node
takes are gathered for a plan of new nodes, and tried once more before it.
"""

from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import closing
from functools import partial
from math import inf
from typing import cast

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import NO_HINTS, NodeHints
from dra_scheduling.cycle.allocate import TO_THE_END, PlaceSearch, allocate_job, other_members
from dra_scheduling.cycle.attempts.equal_jobs import EqualJobs
from dra_scheduling.cycle.attempts.lost_room import LostRoom
from dra_scheduling.cycle.attempts.reclaimers_first import ReadyReclaimers, ReclaimerFirstError
from dra_scheduling.cycle.attempts.stalled_rollouts import remark_on_rollout
from dra_scheduling.cycle.attempts.yielding import Yielding
from dra_scheduling.cycle.background.attempt_search import BackgroundAttempts, ForegroundSearch
from dra_scheduling.cycle.background.plan_search import find_plan
from dra_scheduling.cycle.background.search_results import FoundVictims
from dra_scheduling.cycle.background.searches import PLAN, BackgroundSearches, TooLongError
from dra_scheduling.cycle.decisions import NO_DECISIONS, Decisions, PodCondition, decided
from dra_scheduling.cycle.evictions.group_claim_releases import GroupReleases
from dra_scheduling.cycle.evictions.neighbouring_promises import beside_promises
from dra_scheduling.cycle.evictions.preempt import Preemption
from dra_scheduling.cycle.holds.forced_deletions import CooldownHolds
from dra_scheduling.cycle.holds.hold_messages import add_remark, remarks_on
from dra_scheduling.cycle.holds.lent_holds import NOTHING_LENT, lent_by_trial, lent_to, passing_reservations
from dra_scheduling.cycle.holds.reservations import Reservations
from dra_scheduling.cycle.nodes.batch_window import is_for_nodes
from dra_scheduling.cycle.nodes.nodes_and_victims import NodesAndVictims
from dra_scheduling.cycle.nodes.provisioner import FindPlan, Provisioner
from dra_scheduling.cycle.pending.equivalence import kind_of
from dra_scheduling.cycle.pending.job_order import JobOrder, in_job_order
from dra_scheduling.cycle.pending.pending_pods import PendingPods
from dra_scheduling.cycle.pending.queue_state import EntryState, QueueEntry
from dra_scheduling.cycle.pending.vanished_slices import VanishedSlices
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.cycle.search_policy import CALL_PART, RETRIES_SECONDS, attempt_budget, foreground_deadline
from dra_scheduling.cycle.timers import SearchDeadlines
from dra_scheduling.fit.plugins.other_schedulers import is_yielding
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import nominated_nodeclaim, plan_in_steps
from dra_scheduling.provisioning.pending_changes import ExpectedDevices
from dra_scheduling.state.assignments import (
    Assignment,
    Nominated,
    Outcome,
    Promise,
    Refused,
    Unschedulable,
    Waiting,
    reclaim_delay_of,
)
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.preemptor import next_step, refused_among
from dra_scheduling.victims.settings import EvictionMode, Prefer

LEAST_STEPS = 25
"""What a pod costs at least, in search steps."""
MOST_RECLAIMERS = 8
"""So many jobs may go ahead of one borrower."""


class JobAttempts:
    """The attempts of one loop: for the pods that the queue hands out, each put back according to its outcome."""

    def __init__(  # noqa: PLR0913 - the parts of the loop
        self,
        cluster: Cluster,
        pods: PendingPods,
        provisioner: Provisioner | None,
        forced: CooldownHolds,
        preemption: Preemption,
        *,
        reservations: Reservations,
        searches: BackgroundSearches,
        deadlines: SearchDeadlines,
        reporter: CycleReporter,
        yielding: Yielding | None = None,
        lost: LostRoom | None = None,
    ) -> None:
        self._yielding, self._lost = yielding, lost
        self.cluster = cluster
        self._pods, self._provisioner, self._forced = pods, provisioner, forced
        self._deadlines, self._reporter = deadlines, reporter
        self._reservations, self._searches = reservations, searches
        self._order = JobOrder(cluster, pods.queue)
        self._equal = EqualJobs(
            cluster,
            pods.queue,
            preemption,
            yielding=yielding.since if yielding else (),
            has_plans=provisioner is not None,
        )
        self.refused: dict[str, Unschedulable] = {}
        """By pod UID, the refusals since the last change of the cluster."""
        self._lent = NOTHING_LENT
        """By pod UID, the held places of the job that has its attempt."""
        self._reclaimers: ReadyReclaimers | None = None
        """The jobs that may go ahead of it."""
        self._preemption, self._promises = preemption, preemption.promises
        self._background = BackgroundAttempts(cluster, pods.queue, searches, deadlines, self, self._promises.retries)
        self._releases = GroupReleases(cluster, forced, self._promises)
        self._both = None if provisioner is None else NodesAndVictims(cluster, provisioner, preemption, reporter)

    def planned(
        self, provisioner: Provisioner, vanished: VanishedSlices, now: float
    ) -> Generator[int, None, Decisions]:
        """Yield the steps of a plan for the pods that were gathered, each tried on the nodes once more."""
        found: dict[str, Outcome] = {}
        searches, find = self._searches, cast("FindPlan", plan_in_steps)
        if searches.has_plan:
            # They have had no attempt since their plan began.
            known = {one.pod.metadata.uid: one for one in provisioner.take_these(searches.by_key[PLAN].uids)}
            for pod in self._pods.queue.pop_these(known):
                found[pod.metadata.uid] = replace(known[pod.metadata.uid], pod=pod)
        else:
            yield from self._last_attempts(provisioner, found, now)
        if searches.patience is not None:
            find = partial(find_plan, searches, foreground_deadline(self._deadlines, searches.patience))
        if self._both is not None:
            self._both.postpone(now)
        outcomes = found.values()
        left = [one for one in outcomes if isinstance(one, Refused) and is_for_nodes(self.cluster, one)]
        kept = {one.pod.metadata.uid for one in left}
        of_nodes = decided(*self._considered([one for one in outcomes if one.pod.metadata.uid not in kept], now))
        try:
            with self._reporter.timed(Phase.PLAN), lent_by_trial(self.cluster, [one.pod for one in left]):
                expected = ExpectedDevices(vanished.awaited, self._forced.sources)
                plans = yield from provisioner.plan(left, expected, now, find)
        except TooLongError:
            provisioner.gather_again(left, now)
            for one in left:
                self._pods.settle(one, now)
            return self._completed(of_nodes)
        missed = searches.by_key[PLAN].missed if searches.is_planning else ClusterEvent.NOTHING
        searches.end(PLAN)
        for condition in (*plans.conditions, *(one for order in plans.node_claims for one in order.nominated)):
            self._settle(condition, now)
            if isinstance(condition, Refused) and self._preemption.may_help(condition):
                self._promises.retries[condition.pod.metadata.uid] = now
        provisioner.outdate(missed)
        self._pods.queue.wake(missed, now)
        if any(provisioner.planned.only_node(one.pod) for one in plans.conditions):
            self._pods.queue.wake(ClusterEvent.DOMAINS, now)
        conditions = (*of_nodes.conditions, *plans.conditions)
        return self._completed(replace(plans, bind_groups=of_nodes.bind_groups, conditions=conditions))

    def _last_attempts(self, provisioner: Provisioner, found: dict[str, Outcome], now: float) -> Iterator[int]:
        """Yield the steps of trying the pods of a plan on the nodes. Once that takes long, their last refusals hold."""
        known = {} if self._searches.patience is None else provisioner.gathered
        is_long = foreground_deadline(self._deadlines, self._searches.patience)
        for pod in in_job_order(self.cluster, self._pods.queue.pop_these(provisioner.take(now)), found):
            uid = pod.metadata.uid
            if uid in self.refused:
                found.setdefault(uid, self.refused[uid])
            elif uid not in found and not (uid in known and is_long()):
                yield self._attempt(pod, found, now, may_defer=uid not in known)
            if uid not in found and uid in known and self._pods.queue.state_of(uid) is EntryState.TAKEN:
                found[uid] = replace(known[uid], pod=pod)

    def allocate_ready(self, now: float, limit: int, steps: int) -> Decisions:
        """Return what becomes of up to `limit` ready pods and their gangs. `search_policy` says when a call ends."""
        self._pods.follow_sharing(now)
        due = self._pods.queue.next_time()
        if due is None or due > now:
            return NO_DECISIONS
        if self._promises.end_without_victims(now):
            self.refused.clear()
            self._pods.queue.wake(self.cluster.holds.take_freed(), now)
        with self.cluster.reservations.keeping_answers():
            return self._allocate_woken(now, limit, steps)

    def _allocate_woken(self, now: float, limit: int, steps: int) -> Decisions:
        self._equal.wake(now)
        outcomes: dict[str, Outcome] = {}
        admitted = self._pods.queue.admit_limited(now)
        with self._reporter.timed(Phase.ALLOCATE):
            attempt = partial(self._attempt_in_order, outcomes, admitted, now, steps)
            if (last := attempt(limit)) in self._pods.queue.round.tried:
                self._go_through_retries(attempt, outcomes, limit)
        self._pods.queue.rate_limit(one for one in admitted if one.uid not in outcomes)
        orders = () if self._both is None else self._both.orders(now, is_planning=self._searches.is_planning)
        for nominated in (one for order in orders for one in order.nominated):
            outcomes.pop(nominated.pod.metadata.uid, None)
            self._settle(nominated, now)
        reported = self._considered(outcomes.values(), now)
        # A retry that waits for the background has no outcome.
        self._pods.queue.end_call((*outcomes, last), now)
        decisions = decided(*reported, *self._equal.retold(reported))
        return self._completed(replace(decisions, node_claims=orders) if orders else decisions)

    def _go_through_retries(self, attempt: Callable[[int], str], outcomes: dict[str, Outcome], limit: int) -> None:
        """Go on to the pods behind the retries. If that takes too long, the next call skips the jobs refused here."""
        queue, first, is_over = self._pods.queue, len(outcomes), self._deadlines.start(RETRIES_SECONDS)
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
        queue, retried = self._pods.queue, ""
        is_over = foreground_deadline(self._deadlines, self._searches.patience, CALL_PART)
        attempt: Callable[[Pod, dict[str, Outcome], float], int] = self._attempt
        if self.cluster.queues and self._preemption.settings.mode is EvictionMode.ON:
            ready = ReadyReclaimers(self.cluster, self._order, outcomes, now)
            attempt = partial(self._after_reclaimers, ready) if ready.may_matter else attempt
        with closing(self._order.take(now, limit, outcomes)) as pods:
            for pod in pods:
                uid = pod.metadata.uid
                if uid not in outcomes and not self._equal.passes_over(pod):
                    steps -= max(attempt(pod, outcomes, now), LEAST_STEPS)
                    admitted += self._count_attempt(pod, outcomes.get(uid), now)
                self._equal.follow_holds(now)
                entry, outcome = queue.entry(pod), outcomes.get(uid)
                is_retry = (entry is not None and entry.tries > 0) or uid in queue.round.tried
                # A member is ready again if its gang was placed without it.
                is_placed = type(outcome) is Assignment or queue.state_of(uid) is EntryState.READY
                retried = uid if is_retry and not is_placed else ""
                if is_late := is_over():
                    queue.rate_limiter.note_timeout(entry.tenant if entry else "")
                if self._reservations.reserves_at_once(outcome, now):
                    return ""
                if is_late or steps <= 0:
                    return retried
        return "" if self._order.pods_left else retried

    def _after_reclaimers(self, ready: ReadyReclaimers, pod: Pod, outcomes: dict[str, Outcome], now: float) -> int:
        """Like `_attempt`, but the jobs that would reclaim the pod's place have theirs first."""
        steps, cluster = 0, self.cluster
        # Only its model can make a promised place a borrowed one that nobody has looked at.
        is_promised = not cluster.queues.models and cluster.placements.promise_of(pod.metadata.uid) is not None
        for _ in range(0 if is_promised or self._pods.queue.is_repair(pod) else MOST_RECLAIMERS):
            self._reclaimers = ready
            try:
                return steps + self._attempt(pod, outcomes, now)
            except ReclaimerFirstError as error:
                first = error.pod
            finally:
                self._reclaimers = None
            steps += sum(self._attempt(one, outcomes, now) for one in self._order.take_early(first))
        return steps + self._attempt(pod, outcomes, now)

    def _count_attempt(self, pod: Pod, outcome: Outcome | None, now: float) -> list[QueueEntry]:
        """Count the attempt towards a flood of its tenant; return the rate-limited pods that this makes ready."""
        queue = self._pods.queue
        entry = queue.entry(pod)
        if entry is None or not queue.rate_limiter.is_crowded(entry.tenant) or isinstance(outcome, Waiting):
            return []
        if outcome is None and pod.metadata.uid not in self._searches.by_key:
            return []
        kind = kind_of(self.cluster, pod) if isinstance(outcome, Assignment) else None
        return queue.count_attempt(entry.tenant, kind, now)

    def _completed(self, decisions: Decisions) -> Decisions:
        return self._promises.added_to(self._releases.added_to(decisions))

    def _attempt(self, pod: Pod, outcomes: dict[str, Outcome], now: float, *, may_defer: bool = True) -> int:
        """Add the outcomes of the pod's attempt by UID, none after a defect or if it is deferred; return its steps."""
        self._reservations.before_attempt(pod, now)
        self._reporter.allocating(pod)
        budget = attempt_budget(self._deadlines)
        try:
            others = other_members(self.cluster, pod)
            members = (pod, *filter(self._pods.queue.may_try, others)) if others else (pod,)
            pods = next_step(self.cluster, members) if others else members
            if (cluster := self.cluster).holds:
                with (
                    lent_to(cluster, members) as self._lent,
                    passing_reservations(cluster, members, self._lent.values()),
                ):
                    found, steps = self._background.decide(pods, budget, now, may_defer=may_defer)
                self._promises.keep_for_moved(self._lent)
            else:
                self._lent = NOTHING_LENT
                found, steps = self._background.decide(pods, budget, now, may_defer=may_defer)
            self._equal.after_attempt(pod, found, now)
            of_rollout = remark_on_rollout(cluster, found)
        except TooLongError:
            self._pods.queue.suspend([one for one in pods if may_defer and one.metadata.uid not in outcomes], now)
            return 0
        except ReclaimerFirstError:
            raise
        except Exception as error:  # noqa: BLE001  whatever it is, it concerns this job alone
            self._promises.withdraw(self._promises.held_by((pod,)))
            self.cluster.forget(pod.metadata.uid)
            self._pods.queue.back_off(pod.metadata.uid, 1, now)
            self._reporter.failed(Phase.ALLOCATE, error, (pod,))
            return 0
        remarks = (*remarks_on(self.cluster, found), of_rollout, self._lost.remark(found) if self._lost else None)
        for outcome in found:
            self._reporter.allocated(outcome, steps if outcome is found[0] else 0)
            explained = self._forced.explained(outcome)
            for remark in remarks:
                explained = add_remark(explained, remark)
            outcomes[outcome.pod.metadata.uid] = explained
            if isinstance(outcome, Assignment):
                # Before the next attempt, so that the next job in queue order can reserve.
                self._reservations.note(outcome, now)
        if pod.metadata.uid not in outcomes:
            # The minimum was met without it, so it has another attempt as surplus.
            self._pods.queue.requeue((pod,), now)
        return steps

    def has_place(self, pods: Sequence[Pod]) -> bool:
        """Whether a place is held or promised for the job of this attempt, or a node was made for it."""
        return bool(self._lent or self._promises.held_by(pods) or any(self.cluster.nodes_made_for(pods[0])))

    def tried(self, pods: Sequence[Pod]) -> Sequence[Pod]:
        """Return the pods for which places are sought: of a job with promises, those that may use them."""
        return self._promises.in_promised_subgroups(pods) if self._promises.held_by(pods) else pods

    def victims_ahead(
        self, pods: Sequence[Pod], budget: SearchBudget, now: float, refused: Sequence[Refused]
    ) -> FoundVictims | None:
        """Return the victims that `decide` would find, None if it would not search. Nothing is promised."""
        may_search = not self._promises.held_by(pods) and self._may_evict(refused)
        if not may_search or self._prefers_node(refused, now) or self._fits_soon(refused, budget, TO_THE_END):
            return None
        return self._preemption.look_ahead(refused, now, budget.is_late)

    def decide(
        self, pods: Sequence[Pod], budget: SearchBudget, now: float, search: ForegroundSearch | None
    ) -> tuple[Sequence[Outcome], int]:
        """Return a job's outcomes and the steps: a free place, else the promised one, else the place of victims."""
        promises = self._promises
        if held := promises.held_by(pods):
            if waiting := promises.while_under_way(pods, now):
                return waiting, 0
            held = self._valid(held, pods, budget, now)
        tried = promises.in_promised_subgroups(pods) if held else pods
        places = beside_promises(self.cluster, held, search or TO_THE_END, now) if held else search or TO_THE_END
        places = places if self._yielding is None else self._yielding.around(places)
        if self._reclaimers is not None and not self._lent:
            places = self._reclaimers.around(places)
        found, steps = allocate_job(self.cluster, tried, budget, self.hints, places)
        if held and not any(map(is_yielding, found)):
            found = promises.after_attempt(held, pods, found, now)
        if not found or isinstance(found[0], Assignment):
            return found, steps
        found = self._releases.after_attempt(found, now)
        refused = refused_among(self.cluster, found)
        if not self._may_evict(refused):
            return found, steps
        searched, more = self._with_victims(pods, refused, budget, now, search)
        return list({one.pod.metadata.uid: one for one in (*found, *searched)}.values()), steps + more

    def _valid(self, held: list[Promise], pods: Sequence[Pod], budget: SearchBudget, now: float) -> list[Promise]:
        """Return the promises that the job keeps: they still hold, and no victims have turned up that leave sooner."""
        held = self._promises.valid(held, now)
        other = self._preemption.instead_of_turns(pods, now, budget.is_late)
        if other.victims is not None:
            self._promises.withdraw(held)
            return []
        if other.retry_at < inf:
            self._promises.retries[pods[0].metadata.uid] = other.retry_at
        return held

    def _with_victims(
        self,
        pods: Sequence[Pod],
        refused: Sequence[Refused],
        budget: SearchBudget,
        now: float,
        search: ForegroundSearch | None,
    ) -> tuple[Sequence[Outcome], int]:
        """Return the outcomes of the refused pods after a search for victims, if one is due, and its steps."""
        lost = self._lost and self._lost.delay(pods, now)
        end = lost.until if lost else max(self._pods.evicts_from(one.pod) for one in refused)
        if self._prefers_node(refused, now):
            return self._preemption.before_new_node(refused, now, budget.is_late) if end <= now else (refused, 0)
        if now < end:
            return self._preemption.delayed(refused, end, lost.lost_to if lost else ""), 0
        if self._fits_soon(refused, budget, search or TO_THE_END):
            return self._preemption.needless(refused), 0
        find = find_victims if search is None else search.find_victims
        nodes_come_first = self._both.nodes_come_first if self._both else None
        searched, steps = self._preemption.search(refused, now, budget.is_late, find, nodes_come_first)
        has_none = all(isinstance(one, Refused) and not reclaim_delay_of(one) for one in searched)
        if self._both and not self._searches.is_planning and has_none:
            self._both.without_victims(refused, now)
        return searched, steps

    def _may_evict(self, refused: Sequence[Refused]) -> bool:
        # Only the BindRequest of a real pod can carry evictions.
        if not any(map(self._preemption.may_help, refused)) or all(is_stand_in(one.pod) for one in refused):
            return False
        if self.cluster.lone_leader and self.cluster.jobs.job_of(refused[0].pod).key == self.cluster.lone_leader:
            return False
        return self._provisioner is None or not any(nominated_nodeclaim(self.cluster, one.pod) for one in refused)

    def _prefers_node(self, refused: Sequence[Refused], now: float) -> bool:
        """Whether a new node is tried before the eviction of any pod but a placeholder."""
        if self._provisioner is None or self._preemption.settings.prefer is Prefer.EVICT:
            return False
        return not self._provisioner.has_given_up(refused[0], now)

    def _fits_soon(self, refused: Sequence[Refused], budget: SearchBudget, search: PlaceSearch) -> bool:
        """Whether the job fits once the devices in cool-down are free."""
        cluster = self.cluster
        holds = cluster.holds.awaited(is_repair=self._pods.queue.is_repair(refused[0].pod))
        if not holds:
            return False
        with cluster.statement() as trial:
            cluster.holds.lift(holds)
            return bool(search.place_job(cluster, trial, [one.pod for one in refused], budget, self.hints).assignments)

    def hints(self, pod: Pod) -> NodeHints:
        """Return the nodes that the pod tries first, last or alone."""
        only = None if self._provisioner is None else self._provisioner.planned.only_node(pod)
        held, failed = self._lent.get(pod.metadata.uid), self._pods.failed_nodes.get(pod.metadata.uid, ())
        if only is None and held is None and not failed:
            return NO_HINTS
        return NodeHints(nominated=() if held is None else (held.node,), failed=failed, only=only)

    def _considered(self, outcomes: Iterable[Outcome], now: float) -> list[Assignment | PodCondition]:
        """Return what is decided about these pods; those that are to be planned for first are left out."""
        found: list[Assignment | PodCondition] = []
        for outcome in outcomes:
            reported = outcome if self._provisioner is None else self._provisioner.consider(outcome, now)
            reported = self._promises.condition_of(outcome) or reported
            self._settle(reported or outcome, now, is_reported=reported is not None)
            if isinstance(outcome, Unschedulable):
                self.refused[outcome.pod.metadata.uid] = outcome
            if isinstance(reported, Assignment) and self.cluster.queues:
                was_promised = reported.was_promised or self._promises.is_withdrawn(reported.pod)
                queue = self.cluster.jobs.queue_to_keep(reported.pod)
                limit = self.cluster.run_limits.annotation_for(reported.pod)
                grant = self.cluster.charges.grant_for(reported.pod)
                reported = replace(reported, queue=queue, run_limit=limit, grant=grant, was_promised=was_promised)
            is_shown = self._yielding is None or self._yielding.is_reported(outcome, now)
            if reported is not None and is_shown:
                found.append(reported)
        self._reservations.note_attempts(found, partial(self._awaits_search, now=now))
        return found

    def _awaits_search(self, outcome: Unschedulable, now: float) -> bool:
        """Whether the job's search for victims is still to come: after a plan for new nodes, a delay or a pause."""
        if outcome.delay and (outcome.delay.has_failed_binds or outcome.delay.lost_to):
            # Its evictions have been in vain, and it would go on lending its room for up to an hour.
            return False
        if not self._is_final(outcome) or self._prefers_node((outcome,), now):
            return True
        pods = outcome.pod, *other_members(self.cluster, outcome.pod)
        return any(self._preemption.backoffs.is_put_off(pod.metadata.uid, now) for pod in pods)

    def _settle(self, outcome: Outcome | Nominated, now: float, *, is_reported: bool = True) -> None:
        """Put the pod where its outcome says. One whose outcome is not reported yet is planned for first."""
        self._pods.settle(outcome, now)
        if not is_stand_in(outcome.pod):
            self._reporter.decided(outcome)
        if is_reported and not is_yielding(outcome):
            self._reservations.note(outcome, now)

    def _is_final(self, outcome: Unschedulable) -> bool:
        """Whether the search for victims was neither deferred nor cut short."""
        unfinished = self._preemption.backoffs.unfinished
        pods = (outcome.pod, *other_members(self.cluster, outcome.pod)) if unfinished else ()
        return not outcome.is_delayed and unfinished.isdisjoint(pod.metadata.uid for pod in pods)
