"""The scheduling loop: a pure state machine that observes events and decides, for the operator and the simulator alike.

Time is passed in, as seconds since 1970. Nothing is read, written, logged or measured here: what happened comes in as
events, the outcomes of the loop's own writes included, and what is to be done is returned as `Decisions`.
"""

from collections.abc import Generator, Iterable
from dataclasses import dataclass
from typing import Any, cast

from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.basics.scoring import DEVICE_WASTE, scoring_named
from dra_scheduling.cluster.statement import StatementDecisions
from dra_scheduling.cycle.attempts.job_attempts import LEAST_STEPS, JobAttempts
from dra_scheduling.cycle.attempts.mix_learning import MixLearning
from dra_scheduling.cycle.background.searches import NO_BACKGROUND, Background, BackgroundSearches
from dra_scheduling.cycle.decisions import NO_DECISIONS, Decisions
from dra_scheduling.cycle.events import (
    Event,
    LeadershipChanged,
    ObjectChanged,
    ObjectRemoved,
    changes_cluster,
)
from dra_scheduling.cycle.evictions.eviction_tracker import DecidedEvictions
from dra_scheduling.cycle.evictions.faulty_devices import FaultEvictions
from dra_scheduling.cycle.evictions.preempt import Preemption
from dra_scheduling.cycle.evictions.promised_jobs import PromisedJobs
from dra_scheduling.cycle.gang_health.gang_moves import GangMoves
from dra_scheduling.cycle.gang_health.held_replacements import HeldReplacements
from dra_scheduling.cycle.gang_health.leader_admission import Leaders
from dra_scheduling.cycle.gang_health.spare_search import SpareSearch
from dra_scheduling.cycle.gang_health.stale_gangs import StaleGangs
from dra_scheduling.cycle.gang_health.unready_gangs import UnreadyGangs
from dra_scheduling.cycle.holds.backfill_reservations import Reservations
from dra_scheduling.cycle.holds.forced_deletions import CooldownHolds
from dra_scheduling.cycle.holds.hold_expiry import HoldEnds
from dra_scheduling.cycle.holds.unseen_allocations import UnseenAllocations
from dra_scheduling.cycle.loop import UNLIMITED, Backlog
from dra_scheduling.cycle.nodes.disrupt import Disruptor, DisruptState
from dra_scheduling.cycle.nodes.new_nodes import NewNodes
from dra_scheduling.cycle.nodes.provisioner import Provisioner, ProvisionState
from dra_scheduling.cycle.part import LoopParts, ObservedChange
from dra_scheduling.cycle.pending.cache_expiry import CacheExpiry
from dra_scheduling.cycle.pending.pending_pods import PendingPods
from dra_scheduling.cycle.pending.share_changes import ShareChanges
from dra_scheduling.cycle.pending.vanished_slices import VanishedSlices
from dra_scheduling.cycle.pending.victim_changes import VictimChanges
from dra_scheduling.cycle.reporter import SILENT, CycleReporter
from dra_scheduling.cycle.scheduler_state import DEFAULT_SETTINGS, SchedulerSettings, SchedulerState
from dra_scheduling.cycle.timers import NO_DEADLINES, CooldownTimers, SearchDeadlines
from dra_scheduling.fit.rule import Rule
from dra_scheduling.fit.rules import RULES
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import RESERVATION
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionMode
from dra_scheduling.wire import KubernetesObject, key_of

AT_ONCE = 0.0


@dataclass(slots=True)
class _Call:
    """One call of `decide`. Pods are placed at most once in it, and not while too many decisions are unwritten."""

    now: float
    steps: int
    may_place: bool


class Scheduler:
    """Observes a cluster and decides about its pods and nodes."""

    def __init__(  # noqa: PLR0913, PLR0915 - the ports, and one statement a part
        self,
        settings: SchedulerSettings = DEFAULT_SETTINGS,
        *,
        deadlines: SearchDeadlines = NO_DEADLINES,
        reporter: CycleReporter = SILENT,
        objects: Iterable[KubernetesObject] = (),
        state: SchedulerState | None = None,
        rules: tuple[Rule[Any], ...] = RULES,
        background: Background = NO_BACKGROUND,
    ) -> None:
        """`objects` and `state` are those of an earlier scheduler that this one goes on for.

        Settings with `patience_seconds` need `deadlines` and a `background`.
        """
        known = SchedulerState() if state is None else state
        self.settings = settings
        self._deadlines, self._reporter = deadlines, reporter
        self._is_leading = known.is_leading
        self._cooldown = CooldownTimers(settings.cooldown_seconds)
        self.cluster = settings.new_cluster(self._cooldown, rules)
        self.cluster.jobs.kept_queues.remembered.update(known.kept_queues)
        there = tuple(objects)
        for value in (*there, *known.leaders.objects):
            self.cluster.apply(value)
        if state is not None:
            self._count_decided(state)
        self._cooldown.restart(known.cooldown)
        self._holds = HoldEnds(self.cluster, None if state is None else state.holds, is_writing=known.writes_holds)
        self._forced = CooldownHolds(self.cluster, settings.cooldown_seconds, known.forced_deletions)
        self.cluster.ledger.restore_charges(known.charges)
        self.cluster.charges.restore(known.last_charges)
        self._vanished = VanishedSlices(self.cluster, settings.republish_seconds, known.vanished_pools)
        self._pods = PendingPods(self.cluster, self._forget_plan, known.pending)
        self._pods.restore(value for value in there if isinstance(value, BindRequest))
        self._shares = ShareChanges(self.cluster, known.shares, self._pods.queue)
        self._victims = VictimChanges(self.cluster, self._pods.queue, known.victim_changes)
        self._searches = BackgroundSearches(
            self.cluster, self._pods.queue, background, settings.patience_seconds, known.background
        )
        self._provisioner = self._made_provisioner(known.provision)
        self._disruptor = self._made_disruptor(known.disrupt)
        self._plan: Generator[int, None, Decisions] | None = None
        self._advanced_to: float | None = None
        self._late: list[tuple[Event, float]] = []
        promises = PromisedJobs(self.cluster, self._pods, reporter, known.moves, known.heirs)
        self._evictions = DecidedEvictions(self.cluster, settings.eviction, known.evictions)
        self._preemption = Preemption(
            self.cluster, settings.eviction, promises, known.paused_searches, self._evictions, self._holds.end_outdated
        )
        reservations = Reservations(
            self.cluster,
            self._pods.queue,
            lambda: self._preemption.occupants,
            settings.reservation_seconds,
            known.reserve,
            reporter=reporter,
        )
        self._attempts = JobAttempts(
            self.cluster,
            self._pods,
            self._provisioner,
            self._forced,
            self._preemption,
            reservations=reservations,
            searches=self._searches,
            deadlines=deadlines,
            reporter=reporter,
        )
        awaits_node = None if self._provisioner is None else self._provisioner.awaits_node
        self._stale = StaleGangs(self.cluster, self._grace, known.stale, awaits_node)
        self._unready = UnreadyGangs(self.cluster, settings.ready_seconds, self._evictions, known.unready)
        self._openings = self.cluster.topology.openings
        self._leaders = Leaders(
            self.cluster, self._pods, self.observe, known.leaders, reporter=reporter, is_leading=known.is_leading
        )
        self._spares = self._made_spare_search(known)
        self._gang_moves = self._made_gang_moves(known)
        self._parts = LoopParts(
            self._pods,
            self._stale,
            self._unready,
            self._victims,
            self._shares,
            self._forced,
            UnseenAllocations(self.cluster, settings.cooldown_seconds, self._pods.in_flight, known)
            if settings.cooldown_seconds
            else None,
            FaultEvictions(self.cluster, settings.eviction, self._evictions, known.faults)
            if settings.eviction.fault_taints
            else None,
            self._spares.replacements,
            self._spares,
            self._gang_moves,
            None if self._provisioner is None else NewNodes(self._provisioner, self._pods, reporter, self._searches),
            self._vanished,
            promises,
            self._preemption,
            self._evictions,
            self._disruptor,
            self._leaders,
            reservations,
            self._holds,
            CacheExpiry(self.cluster, self._pods.queue, settings.cache_seconds) if settings.cache_seconds else None,
            None if settings.patience_seconds is None else self._searches,
            MixLearning(self.cluster, known.mix) if scoring_named(settings.profile).has(DEVICE_WASTE) else None,
        )

    def observe(self, event: Event, now: float) -> None:
        """Take in what has happened; while a plan is being made, which is for one state of the cluster, it waits."""
        if self._plan is not None:
            self._late.append((event, now))
            return
        if now != self._advanced_to:
            self._advance(now)
        if changes_cluster(event):
            # What the nodes have said holds no longer.
            self._attempts.refused.clear()
        try:
            self._take_in(event, now)
        except Exception as error:  # noqa: BLE001  whatever it is, it concerns this event alone
            self._reporter.not_observed(event, error)

    def decide(self, now: float, steps: int = UNLIMITED) -> Decisions:
        """Return what is to be written next. After about so many search steps it returns; the next call goes on.

        What is decided counts in the cluster at once, so that the next decision sees it.
        """
        self._advance(now)
        if not self._is_leading and self._plan is None:
            return NO_DECISIONS
        if not self.is_busy:
            for part in self._parts.beginning:
                part.begin()
            for part in self._parts.updating:
                part.update(now)
            self._retry(self.cluster.holds.take_freed(), now)
        decisions, call = NO_DECISIONS, _Call(now, steps, may_place=self._room > 0)
        order = (
            self._evict_stale,
            self._hold_spares,
            self._move_gangs,
            self._withdraw_doubles,
            self._plan_nodes,
            self._allocate,
            self._remove_nodes,
        )
        for step in order[order.index(self._plan_nodes) :] if self.is_busy else order:
            decisions = step(call)
            if self.is_busy or not decisions.is_empty:
                break
        for part in self._parts.settling:
            decisions = part.settled(decisions, now)
        self._let_in(now)
        return decisions

    def pass_over(self, pods: Iterable[Pod]) -> None:
        """Take pending pods out of the queue until they change, except those of jobs with a reservation."""
        for pod in pods:
            if self.cluster.jobs.job_of(pod).key not in self.cluster.reservations.terms:
                self._pods.queue.withdraw(pod.metadata.uid)

    def next_time(self) -> float | None:
        """Return when there is something to decide if nothing happens, None for never; a time in the past is now."""
        if self._plan is not None:
            return AT_ONCE
        if not self._is_leading or self._room <= 0:
            return None
        times = (part.next_time() for part in self._parts.timed)
        return min((when for when in times if when is not None), default=None)

    @property
    def is_busy(self) -> bool:
        """Whether a plan is being made, and the next call of `decide` goes on with it."""
        return self._plan is not None

    @property
    def backlog(self) -> Backlog:
        """How much there is to do."""
        queue = self._pods.queue.depth
        return Backlog(
            ready=queue.ready,
            waiting=max(queue.waiting - self._leaders.stand_ins, 0),
            held=queue.held,
            planned=self._provisioner.depth if self._provisioner is not None else 0,
            in_flight=len(self._pods.in_flight),
            devices=self.cluster.ledger.taken_count,
            reserving_jobs=len(self.cluster.reservations.terms),
            reserved_nodes=self.cluster.holds.count_of(RESERVATION),
        )

    @property
    def state(self) -> SchedulerState:
        """What another scheduler needs to go on, besides the objects; not while this one `is_busy`."""
        of_parts: dict[str, Any] = {name: value for part in self._parts.all for name, value in part.saved().items()}
        return SchedulerState(
            is_leading=self._is_leading,
            cooldown=self._cooldown.state,
            charges=self.cluster.ledger.charges,
            kept_queues=dict(self.cluster.jobs.kept_queues.remembered),
            last_charges=self.cluster.charges.state,
            assignments=self.cluster.placements.assumed(),
            allocations=self.cluster.claims.assumed(),
            node_claims=self.cluster.inventory.assumed(),
            **of_parts,
        )

    @property
    def _room(self) -> int:
        # Decisions that cannot be written as fast as they are made would only grow old.
        return 2 * self.settings.cycle_pods - len(self._pods.in_flight)

    @property
    def _grace(self) -> float | None:
        return self.settings.staleness_seconds if self.settings.eviction.mode is EvictionMode.ON else None

    def _made_provisioner(self, state: ProvisionState | None) -> Provisioner | None:
        plan = self.settings.plan
        if plan is None:
            return None
        return Provisioner(self.cluster, plan, deadlines=self._deadlines, reporter=self._reporter, state=state)

    def _made_disruptor(self, state: DisruptState | None) -> Disruptor | None:
        interval = self.settings.disruption_seconds
        if interval is None:
            return None
        return Disruptor(self.cluster, interval, deadlines=self._deadlines, reporter=self._reporter, state=state)

    def _made_spare_search(self, known: SchedulerState) -> SpareSearch:
        seconds = self.settings.replacement_seconds
        return SpareSearch(
            self.cluster,
            HeldReplacements(self.cluster, seconds, known.replacements, is_leading=known.is_leading),
            self._preemption,
            known.spares,
            makes_nodes=self._provisioner is not None,
            deadlines=self._deadlines,
            reporter=self._reporter,
        )

    def _made_gang_moves(self, known: SchedulerState) -> GangMoves:
        return GangMoves(
            self.cluster,
            self._grace,
            self._evictions,
            self._spares.replacements.reviewed,
            known.gang_moves,
            deadlines=self._deadlines,
            reporter=self._reporter,
        )

    def _count_decided(self, state: SchedulerState) -> None:
        cluster = self.cluster
        for promise in cluster.placements.promised():
            # Its BindRequest may be on its way out.
            cluster.forget(promise.assignment.pod.metadata.uid)
        StatementDecisions(
            assignments=state.assignments,
            promises=state.promises,
            allocations=state.allocations,
            node_claims=state.node_claims,
        ).count_in(cluster.placements, cluster.claims, cluster.inventory)

    def _evict_stale(self, call: _Call) -> Decisions:
        """Evict the gangs that have been below their minimum for too long, and the rest of half-evicted ones."""
        stale = self._evictions.permitted(self._stale.decide(), call.now)
        stale += self._unready.decide()
        return Decisions(stale=stale) if stale else NO_DECISIONS

    def _hold_spares(self, call: _Call) -> Decisions:
        """Hold places for the replacements of lost members, before any new work has a turn."""
        return self._spares.decide(call.now)

    def _move_gangs(self, call: _Call) -> Decisions:
        """Evict the gangs that have no spare and fit elsewhere, before new work takes that room."""
        moved = self._gang_moves.decide(call.now)
        return Decisions(stale=moved) if moved else NO_DECISIONS

    def _withdraw_doubles(self, call: _Call) -> Decisions:
        """Delete the NodeClaims that were made for pods which wait for older ones."""
        if not call.may_place or self._provisioner is None or not self._provisioner.has_doubtful:
            return NO_DECISIONS
        self._wake_preemptors(call.now)
        call.may_place = False
        return Decisions(withdrawn=self._provisioner.take_doubles())

    def _plan_nodes(self, call: _Call) -> Decisions:
        """Plan new nodes for the pods that were gathered, if it is time, or go on with the plan."""
        provisioner, now = self._provisioner, call.now
        if self._plan is None and provisioner is not None and call.may_place:
            self._wake_preemptors(now)
            self._pods.queue.wake(provisioner.backoff_ended(now), now)
            self._retry(provisioner.hold_gang_nodes(now), now)
            if self._searches.has_plan or (not self._searches.is_running and provisioner.is_due(now)):
                self._plan = self._attempts.planned(provisioner, self._vanished, now)
        if self._plan is None:
            return NO_DECISIONS
        call.may_place = False
        return self._go_on(self._plan, call.steps)

    def _allocate(self, call: _Call) -> Decisions:
        """Give ready jobs their turns: a free place, else the promised one, else the place of victims."""
        if not call.may_place:
            return NO_DECISIONS
        self._wake_preemptors(call.now)
        return self._attempts.allocate_ready(call.now, min(self.settings.cycle_pods, self._room), call.steps)

    def _remove_nodes(self, call: _Call) -> Decisions:
        """Let nodes go. This is the last step, and it begins nothing new while pods wait for a decision."""
        if self._disruptor is None:
            return NO_DECISIONS
        self._let_in(call.now)
        is_planning = self._provisioner is not None and bool(self._provisioner.depth)
        is_quiet = not (
            self._pods.queue.depth.ready or self._pods.queue.sets.is_dirty or is_planning or self._searches.by_key
        )
        return Decisions(disruption=self._disruptor.steps(call.now, self._vanished.awaited, is_quiet=is_quiet))

    def _advance(self, now: float) -> None:
        self._cooldown.advance(now)
        self._advanced_to = now if self._plan is None else None
        for part in self._parts.advancing if self._plan is None else ():
            if change := part.advance(now):
                self._retry(change, now)

    def _retry(self, change: ClusterEvent | None, now: float) -> None:
        if change:
            self._attempts.refused.clear()
            self._pods.queue.wake(change, now)

    def _take_in(self, event: Event, now: float) -> None:
        if isinstance(event, ObjectChanged | ObjectRemoved):
            self._changed(event.value, now, is_removed=isinstance(event, ObjectRemoved))
            return
        if isinstance(event, LeadershipChanged):
            self._is_leading = event.is_leading
        for part in self._parts.observing:
            part.observe_event(event, now)

    def _changed(self, value: KubernetesObject, now: float, *, is_removed: bool) -> None:
        cluster = self.cluster
        claim = cluster.claims.get(value.key) if isinstance(value, ResourceClaim) else None
        change = ObservedChange(value, cluster.pod(value.key) if isinstance(value, Pod) else claim, is_removed, now)
        for part in self._parts.before_change:
            if freed := part.before_change(change):
                self._retry(freed, now)
        wake = cluster.remove(type(value), key_of(value)) if is_removed else cluster.apply(value)
        for part in self._parts.after_change:
            if freed := part.after_change(change, wake):
                self._retry(freed, now)
        self._pods.queue.wake(wake, now, None if is_removed else claim, value)

    def _wake_preemptors(self, now: float) -> None:
        """Wake the jobs that may have new rights to evict."""
        self._retry(self._shares.look() | self._victims.take(now), now)

    def _let_in(self, now: float) -> None:
        """Let pods try again for which a decision about others has opened a group of nodes, or ended a hold."""
        if self._plan is not None:
            return
        holds = self.cluster.holds
        if holds:
            self._holds.end_outdated(now)
            if self._provisioner is not None and self.cluster.gang_nodes.holds:
                self._retry(self._provisioner.hold_gang_nodes(now), now)
        self._retry(holds.take_freed(), now)
        openings = self.cluster.topology.openings
        if openings != self._openings:
            self._openings = openings
            self._pods.queue.wake(ClusterEvent.DOMAINS, now)

    def _forget_plan(self, uid: str) -> None:
        self._preemption.pauses.forget(uid)
        if self._provisioner is not None:
            self._provisioner.forget(uid)

    def _go_on(self, plan: Generator[int, None, Decisions], steps: int) -> Decisions:
        """Go on with a plan; once it is made, take in what has happened meanwhile."""
        spent = 0
        while spent < steps:
            try:
                spent += max(next(plan), LEAST_STEPS)
            except StopIteration as end:
                self._plan = None
                late, self._late = self._late, []
                for event, when in late:
                    self.observe(event, when)
                return cast("Decisions", end.value)
        return NO_DECISIONS
