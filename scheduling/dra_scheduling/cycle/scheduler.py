"""The scheduling loop: a pure state machine that observes events and decides, for the operator and the simulator alike.

Time is passed in, as seconds since 1970. Nothing is read, written, logged or measured here: what happened comes in as
events, the outcomes of the loop's own writes included, and what is to be done is returned as `Decisions`.
"""

from collections.abc import Generator, Iterable
from typing import Any, cast

from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.cycle.allocate import RELEASED
from dra_scheduling.cycle.decisions import NO_DECISIONS, Decisions
from dra_scheduling.cycle.disrupt import Disruptor, DisruptState
from dra_scheduling.cycle.events import (
    BindRequestWrite,
    DecideDuration,
    DisruptionWrites,
    Event,
    LeadershipChanged,
    NodeClaimWrite,
    ObjectChanged,
    ObjectRemoved,
    WriteResult,
    changes_cluster,
)
from dra_scheduling.cycle.forced_deletions import ForcedDeletions
from dra_scheduling.cycle.job_turns import LEAST_STEPS, JobTurns
from dra_scheduling.cycle.loop import UNLIMITED, Backlog
from dra_scheduling.cycle.pending_pods import PendingPods
from dra_scheduling.cycle.preempt import Preemption
from dra_scheduling.cycle.promised_jobs import PromisedJobs
from dra_scheduling.cycle.provision import Provisioner
from dra_scheduling.cycle.provision_state import ProvisionState
from dra_scheduling.cycle.reporter import SILENT, CycleReporter
from dra_scheduling.cycle.scheduler_state import DEFAULT_SETTINGS, SchedulerSettings, SchedulerState
from dra_scheduling.cycle.share_changes import ShareChanges
from dra_scheduling.cycle.stale_gangs import StaleGangs
from dra_scheduling.cycle.terminating_pods import begins_to_terminate
from dra_scheduling.cycle.timers import NO_DEADLINES, CooldownTimers, SearchDeadlines
from dra_scheduling.cycle.vanished_slices import VanishedSlices
from dra_scheduling.cycle.victim_changes import VictimChanges
from dra_scheduling.disruption import Step
from dra_scheduling.fit.rule import Rule
from dra_scheduling.fit.rules import RULES
from dra_scheduling.model.bindrequests import BindRequest
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionMode
from dra_scheduling.wire import KubernetesObject, key_of

AT_ONCE = 0.0


class Scheduler:
    """Observes a cluster and decides about its pods and nodes."""

    def __init__(
        self,
        settings: SchedulerSettings = DEFAULT_SETTINGS,
        *,
        deadlines: SearchDeadlines = NO_DEADLINES,
        reporter: CycleReporter = SILENT,
        objects: Iterable[KubernetesObject] = (),
        state: SchedulerState | None = None,
        rules: tuple[Rule[Any], ...] = RULES,
    ) -> None:
        """`objects` and `state` are those of an earlier scheduler that this one goes on for."""
        known = SchedulerState() if state is None else state
        self.settings = settings
        self._deadlines = deadlines
        self._reporter = reporter
        self._is_leading = known.is_leading
        self._cooldown = CooldownTimers(settings.cooldown_seconds)
        self.cluster = settings.new_cluster(self._cooldown, rules)
        there = tuple(objects)
        for value in there:
            self.cluster.apply(value)
        for promise in () if state is None else self.cluster.placements.promised():
            # Its BindRequest may be on its way out.
            self.cluster.forget(promise.assignment.pod.metadata.uid)
        for assignment in known.assignments:
            self.cluster.assume(assignment)
        for promise in known.promises:
            self.cluster.placements.promise(promise)
        for key, allocation in known.allocations:
            self.cluster.claims.assume(key, allocation)
        for claim in known.node_claims:
            self.cluster.inventory.assume(claim)
        self._cooldown.restart(known.cooldown)
        self._forced = ForcedDeletions(self.cluster, settings.cooldown_seconds, known.forced_deletions)
        self.cluster.ledger.restore_charges(known.charges)
        self.cluster.charges.restore(known.last_charges)
        self._vanished = VanishedSlices(self.cluster, settings.republish_seconds, known.vanished_pools)
        self._shares = ShareChanges(self.cluster, known.shares)
        self._pods = PendingPods(self.cluster, self._forget_plan, known.pending)
        self._pods.restore(value for value in there if isinstance(value, BindRequest))
        self._victims = VictimChanges(self.cluster, self._pods.queue, known.victim_changes)
        self._provisioner = self._made_provisioner(known.provision)
        self._disruptor = self._made_disruptor(known.disrupt)
        self._plan: Generator[int, None, Decisions] | None = None
        self._late: list[tuple[Event, float]] = []
        self._promises = PromisedJobs(self.cluster, self._pods, reporter, known.moves)
        self._preemption = Preemption(self.cluster, settings.eviction, self._promises, known.paused_searches)
        self._turns = JobTurns(
            self.cluster,
            self._pods,
            self._provisioner,
            self._forced,
            self._preemption,
            deadlines=deadlines,
            reporter=reporter,
        )
        grace = settings.staleness_seconds if settings.eviction.mode is EvictionMode.ON else None
        awaits_node = None if self._provisioner is None else self._provisioner.awaits_node
        self._stale = StaleGangs(self.cluster, grace, known.stale, awaits_node)
        self._has_looked = False
        self._openings = self.cluster.topology.openings

    def observe(self, event: Event, now: float) -> None:
        """Take in what has happened; while a plan is being made, which is for one state of the cluster, it waits."""
        if self._plan is not None:
            self._late.append((event, now))
            return
        self._advance(now)
        if changes_cluster(event):
            # What the nodes have said holds no longer.
            self._turns.refused.clear()
        try:
            self._take_in(event, now)
        except Exception as error:  # noqa: BLE001  whatever it is, it concerns this event alone
            self._reporter.not_observed(event, error)

    def decide(self, now: float, steps: int = UNLIMITED) -> Decisions:
        """Return what is to be written next. After about so many search steps it returns; the next call goes on.

        What is decided counts in the cluster at once, so that the next decision sees it.
        """
        self._advance(now)
        self._has_looked = False
        if not self._is_leading and self._plan is None:
            return NO_DECISIONS
        if self._plan is None and (stale := self._stale.decide()):
            return Decisions(stale=stale)
        self._preemption.begin()
        decisions = self._decide_pods(now, steps)
        self._let_in(now)
        if self.is_busy or decisions != NO_DECISIONS or self._disruptor is None:
            # Nodes are looked at when there is nothing else to do.
            return decisions
        self._has_looked = True
        return Decisions(disruption=self._decide_nodes(self._disruptor, now))

    def next_time(self) -> float | None:
        """Return when there is something to decide if nothing happens, None for never; a time in the past is now."""
        if self._plan is not None:
            return AT_ONCE
        if not self._is_leading or self._room <= 0:
            return None
        if self._provisioner is not None and self._provisioner.has_doubtful:
            return AT_ONCE
        parts = (
            self._promises.moves,
            self._pods.queue,
            self._shares,
            self._victims,
            self._provisioner,
            self._disruptor,
            self._forced,
            self._vanished,
            self._stale,
        )
        times = (part.next_time() for part in parts if part is not None)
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
            waiting=queue.waiting,
            held=queue.held,
            planned=self._provisioner.depth if self._provisioner is not None else 0,
            in_flight=len(self._pods.in_flight),
            devices=self.cluster.ledger.taken_count,
        )

    @property
    def state(self) -> SchedulerState:
        """What another scheduler needs to go on, besides the objects; not while this one `is_busy`."""
        return SchedulerState(
            is_leading=self._is_leading,
            pending=self._pods.state,
            provision=self._provisioner.state if self._provisioner is not None else None,
            disrupt=self._disruptor.state if self._disruptor is not None else None,
            stale=self._stale.state,
            cooldown=self._cooldown.state,
            shares=self._shares.state,
            victim_changes=self._victims.state,
            charges=self.cluster.ledger.charges,
            last_charges=self.cluster.charges.state,
            forced_deletions=self._forced.state,
            vanished_pools=self._vanished.state,
            assignments=self.cluster.placements.assumed(),
            promises=self.cluster.placements.promised(),
            moves=self._promises.moves.state,
            paused_searches=self._preemption.pauses.state,
            allocations=self.cluster.claims.assumed(),
            node_claims=self.cluster.inventory.assumed(),
        )

    @property
    def _room(self) -> int:
        # Decisions that cannot be written as fast as they are made would only grow old.
        return 2 * self.settings.cycle_pods - len(self._pods.in_flight)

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

    def _advance(self, now: float) -> None:
        self._cooldown.advance(now)
        self._stale.now = now
        if self._plan is None and (self._forced.next_time() or self._vanished.next_time()):
            self._retry(self._forced.advance(now) | self._vanished.advance(now), now)

    def _retry(self, change: ClusterEvent, now: float) -> None:
        if change:
            self._turns.refused.clear()
            self._pods.queue.wake(change, now)

    def _take_in(self, event: Event, now: float) -> None:
        match event:
            case ObjectChanged(value):
                self._changed(value, now)
            case ObjectRemoved(value):
                self._removed(value, now)
            case BindRequestWrite(pod, uid, WriteResult.DONE | WriteResult.UNSETTLED):
                self._pods.written(uid)
            case BindRequestWrite(pod, uid):
                self._pods.not_written(pod, uid, now)
            case NodeClaimWrite():
                self._node_claim_written(event, now)
            case LeadershipChanged():
                self._lead(event)
            case DisruptionWrites(created) if self._disruptor is not None:
                self._disruptor.written(created)
            case DecideDuration(seconds) if self._has_looked and self._disruptor is not None:
                self._disruptor.took(seconds)
            case _:
                pass

    def _lead(self, event: LeadershipChanged) -> None:
        self._is_leading = event.is_leading
        self._stale.take_over()
        if event.is_leading:
            if self._provisioner is not None:
                self._provisioner.begin()
            self._promises.moves.rebuild()

    def _changed(self, value: KubernetesObject, now: float) -> None:
        before = self._pods.replaced(value)
        known = self.cluster.claims.get(value.key) if isinstance(value, ResourceClaim) else None
        if before or known:
            self._retry(self._forced.replacing(before or known, value, now), now)
        wake = self.cluster.apply(value)
        if self._provisioner is not None and isinstance(value, Pod) and begins_to_terminate(before, value):
            self._provisioner.terminates(value)
        if isinstance(value, Pod):
            self._stale.touch((value,))
        self._pods.changed(value, now)
        self._victims.changed(before or known, value)
        self._wake(value, wake, now, known)

    def _removed(self, value: KubernetesObject, now: float) -> None:
        if isinstance(value, Pod):
            self._pods.forget(value.metadata.uid)
            self._stale.touch((value,))
        self._retry(self._forced.replacing(value, None, now), now)
        self._vanished.removing(value, now)
        wake = self.cluster.remove(type(value), key_of(value))
        self._pods.removed(value, now)
        self._wake(value, wake, now)

    def _wake(
        self, value: KubernetesObject, change: ClusterEvent, now: float, known: ResourceClaim | None = None
    ) -> None:
        if self._provisioner is not None:
            for name in self._provisioner.changed(value, change, now):
                self._pods.queue.wake_nominated(name, now)
        self._retry(self._vanished.changed(value), now)
        self._pods.queue.wake(change, now, known, value)
        self._promises.observe(value, now)

    def _let_in(self, now: float) -> None:
        """Let pods try again for which a decision about others has opened a group of nodes, or ended a promise."""
        if self._plan is None and (self._promises.moves.expire(now) or self._promises.has_released):
            self._promises.has_released = False
            self._retry(RELEASED | ClusterEvent.DOMAINS, now)
        if self.cluster.gang_nodes.holds and self._provisioner is not None and self._plan is None:
            self._retry(self._provisioner.hold_gang_nodes(now), now)
        openings = self.cluster.topology.openings
        if openings != self._openings and self._plan is None:
            self._openings = openings
            self._pods.queue.wake(ClusterEvent.DOMAINS, now)

    def _forget_plan(self, uid: str) -> None:
        self._preemption.pauses.forget(uid)
        if self._provisioner is not None:
            self._provisioner.forget(uid)

    def _node_claim_written(self, event: NodeClaimWrite, now: float) -> None:
        if self._provisioner is None:
            return
        if event.result is WriteResult.DONE:
            self._reporter.nominated(self._provisioner.written(event.name))
            return
        pods, wake = self._provisioner.not_written(event.name)
        for pod in pods:
            self._pods.pause(pod.key, pod.metadata.uid, now)
        self._pods.queue.wake(wake, now)

    def _decide_pods(self, now: float, steps: int) -> Decisions:
        if self._plan is None:
            if self._room <= 0:
                return NO_DECISIONS
            self._retry(self._shares.look() | self._victims.take(now), now)
            provisioner = self._provisioner
            if provisioner is not None and provisioner.has_doubtful:
                return Decisions(withdrawn=provisioner.take_doubles())
            if provisioner is not None:
                self._pods.queue.wake(provisioner.backoff_ended(now), now)
                self._retry(provisioner.hold_gang_nodes(now), now)
                if provisioner.is_due(now):
                    self._plan = self._turns.planned(provisioner, self._vanished, now)
        if self._plan is None:
            return self._turns.allocate_ready(now, min(self.settings.cycle_pods, self._room), steps)
        return self._go_on(self._plan, steps)

    def _decide_nodes(self, disruptor: Disruptor, now: float) -> tuple[Step, ...]:
        """Return what is to be written so that nodes go; nothing new while pods wait for a decision."""
        is_planning = self._provisioner is not None and bool(self._provisioner.depth)
        return disruptor.steps(
            now, self._vanished.awaited, is_quiet=not self._pods.queue.depth.ready and not is_planning
        )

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
