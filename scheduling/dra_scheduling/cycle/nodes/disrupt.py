"""The disruption part of the loop: checks periodically for nodes that can be removed.

What it decides is a list of writes, in order. Until they are made (or not), nothing new is decided; what is left of an
earlier decision, by this process or another, is found on the NodeClaims themselves.

It also marks the empty nodes that refuse pods and keep them from other nodes, and removes those that the role
`nodeclaims` then gives up. That goes on with disruption off.
"""

from collections.abc import Iterable, Mapping
from functools import cached_property
from typing import TypeGuard

import msgspec

from dra_scheduling import disruption
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.events import DecideDuration, DisruptionWrites, Event
from dra_scheduling.cycle.part import LoopPart
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.cycle.timers import SearchDeadlines
from dra_scheduling.disruption import DisruptionView, Ineligible, MarkUnfit, Stay, Step, WhatIfOptions
from dra_scheduling.disruption.nodeclaim_cache import NodeClaimCache
from dra_scheduling.disruption.replacement_pods import SuccessorsState
from dra_scheduling.disruption.unfit_nodes import changed_marks, concerned_claims
from dra_scheduling.disruption.unfit_removal import removal_steps
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import REPLACEMENT, Hold
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims.conditions import DISRUPTED_TAINT, has_taint
from dra_scheduling.nodeclaims.decision_annotations import DISRUPTION_GIVEN_UP, handover_of
from dra_scheduling.provisioning.pending_changes import VanishedPool
from dra_scheduling.provisioning.pods_at_limits import PodsAtLimits

CARRY_SECONDS = 1.0
"""The interval at which decisions that are under way are continued."""
MOST_NODES = 25
"""The number of single nodes that one search checks, and of new nodes that one turn compares with their promise."""
MOST_SECONDS = 1.0
LEAST_REST = 10.0
"""The pause after a search without a decision is at least so many times as long as that search."""
NOTICE_SECONDS = 900.0
"""The shortest time between two Events about a NodeClaim that stays."""
MOST_NOTICES = 10
"""The NodeClaims that get such an Event in one search; the others get theirs in the next."""


class DisruptState(Value, frozen=True, kw_only=True):
    """The fields of `Disruptor`, for a snapshot."""

    decides_at: float = 0.0
    carries_at: float = 0.0
    seen: dict[str, tuple[str, ...]] = msgspec.field(default_factory=dict)
    changed: dict[str, float] = msgspec.field(default_factory=dict)
    since: float | None = None
    told: dict[str, tuple[str, float]] = msgspec.field(default_factory=dict)
    successors: SuccessorsState = SuccessorsState()
    doubted: dict[str, float] = msgspec.field(default_factory=dict)
    turn: int = 0
    compared: str = ""
    assumed: tuple[str, ...] = ()
    is_writing: bool = False


class StayNotices:
    """The last Event of each NodeClaim that stays. Only a new reason is reported, and seldom."""

    __slots__ = ("last",)

    def __init__(self, last: dict[str, tuple[str, float]] | None = None) -> None:
        self.last = dict(last or {})

    def news(self, kept: Iterable[Ineligible], now: float) -> tuple[Stay, ...]:
        """Return the notices that are due; they count as reported."""
        new = [one for one in kept if self._is_new(one, now)][:MOST_NOTICES]
        self.last.update({one.claim.metadata.uid: (one.message, now) for one in new})
        return tuple(
            Stay(claim=one.claim, notice=one.message, is_merge_over_budget=one.is_merge_over_budget) for one in new
        )

    def keep_only(self, uids: frozenset[str]) -> None:
        """Forget all other NodeClaims."""
        self.last = {uid: notice for uid, notice in self.last.items() if uid in uids}

    def _is_new(self, kept: Ineligible, now: float) -> bool:
        last = self.last.get(kept.claim.metadata.uid)
        return last is None or (kept.message != last[0] and now >= last[1] + NOTICE_SECONDS)


class Disruptor(LoopPart):
    """The controller that removes nodes; everything it knows besides the cluster is in its `state`."""

    def __init__(  # noqa: PLR0913  the last four are optional
        self,
        cluster: Cluster,
        interval: float,
        *,
        deadlines: SearchDeadlines,
        reporter: CycleReporter,
        state: DisruptState | None = None,
        gate_seconds: float = 0.0,
        removes_nodes: bool = True,
        at_limits: PodsAtLimits | None = None,
    ) -> None:
        known = DisruptState() if state is None else state
        self._cluster = cluster
        self._interval, self._gate_seconds = interval, gate_seconds
        self._removes_nodes = removes_nodes
        self._at_limits = PodsAtLimits(cluster) if at_limits is None else at_limits
        self._deadlines = deadlines
        self._reporter = reporter
        self._decides_at, self._carries_at = known.decides_at, known.carries_at
        self._seen = {node: frozenset(uids) for node, uids in known.seen.items()}
        self._changed = dict(known.changed)
        self._since = known.since
        self._notices = StayNotices(known.told)
        self._successors = disruption.Successors(known.successors)
        self._unconfirmed = dict(known.doubted)
        self._first_node = known.turn
        self._last_compared = known.compared
        self._assumed = known.assumed
        self._is_writing = known.is_writing
        self._searched_at: float | None = None
        cluster.holds.watchers.append(self._hold_changed)
        cluster.inventory.claim_watchers.append(self._claim_changed)

    @property
    def state(self) -> DisruptState:
        """The state from which another one can be made, on a cluster with the same content."""
        return DisruptState(
            decides_at=self._decides_at,
            carries_at=self._carries_at,
            seen={node: tuple(sorted(uids)) for node, uids in self._seen.items()},
            changed=dict(self._changed),
            since=self._since,
            told=dict(self._notices.last),
            successors=self._successors.state,
            doubted=dict(self._unconfirmed),
            turn=self._first_node,
            compared=self._last_compared,
            assumed=self._assumed,
            is_writing=self._is_writing,
        )

    def next_time(self) -> float | None:
        """Return when to check next; None while writes are being made, or where there are no NodeClaims."""
        if self._is_writing or not self._cluster.inventory.claims:
            return None
        return min(self._decides_at, self._carries_at)

    def saved(self) -> Mapping[str, object]:
        """Return the state."""
        return {"disrupt": self.state}

    def begin(self) -> None:
        """Take note that another call of `decide` begins: its duration counts only if it searches."""
        self._searched_at = None

    def observe_event(self, event: Event, now: float) -> None:  # noqa: ARG002  part of the protocol
        """Follow the writes of steps, and the time that a search took."""
        if isinstance(event, DisruptionWrites):
            self.written(event.created)
        elif isinstance(event, DecideDuration):
            self.took(event.seconds)

    def steps(self, now: float, awaited: Iterable[VanishedPool] = (), *, is_quiet: bool) -> tuple[Step, ...]:
        """Return what is to be written now; `written` has to be called when that is done.

        Nothing new is decided unless it is quiet: pods that wait come first.
        Nodes that depend on an `awaited` pool are left alone.
        """
        self._searched_at = None
        if not self.is_due(now):
            return ()
        with self._reporter.timed(Phase.DISRUPT):
            try:
                steps = self._steps(now, awaited, is_quiet=is_quiet)
            except Exception as error:  # noqa: BLE001  whatever it is, scheduling goes on without it
                self._reporter.failed(Phase.DISRUPT, error, ())
                steps = ()
        self._is_writing = bool(steps)
        return steps

    def written(self, created: frozenset[str]) -> None:
        """Take note that the writes are over, and which NodeClaims were created."""
        for name in self._assumed:
            if name not in created:
                self._cluster.inventory.forget(name)
        self._assumed = ()
        self._is_writing = False

    def took(self, seconds: float) -> None:
        """Take note of how long the last search took: after a long one without a decision the next one can wait."""
        if self._searched_at is not None:
            self._decides_at = self._searched_at + max(self._interval, LEAST_REST * seconds)

    def _hold_changed(self, before: Hold | None, now: Hold | None) -> None:
        """Open a closed node before the pod comes for which a place is held there."""
        cluster = self._cluster
        is_new = before is None and now is not None and now.kind == REPLACEMENT and not cluster.journal.is_open
        if is_new and now and (state := cluster.nodes.get(now.node)) and has_taint(state.node, DISRUPTED_TAINT):
            self._carries_at = 0.0

    def _claim_changed(self, name: str) -> None:
        """Close a node as soon as it is given up."""
        if (claim := self._cluster.inventory.claims.get(name)) is not None and handover_of(claim):
            self._carries_at = 0.0

    @cached_property
    def _cache(self) -> NodeClaimCache:
        """Made at the first search, so that a cluster without NodeClaims pays for no watchers."""
        return NodeClaimCache(self._cluster, follows=True)

    def _steps(self, now: float, awaited: Iterable[VanishedPool], *, is_quiet: bool) -> tuple[Step, ...]:
        is_carrying = self._removes_nodes and disruption.is_under_way(self._cluster)
        is_due = now >= self._decides_at
        is_deciding = is_due and is_quiet
        if is_due:
            self._decides_at = now + (self._interval if is_quiet else CARRY_SECONDS)
        # Expired and drifted nodes have to close in a cluster that is never quiet, too.
        if not (is_deciding or is_carrying or now >= self._carries_at):
            return ()
        self._carries_at = now + (CARRY_SECONDS if is_carrying else self._interval)
        view = DisruptionView(self._cluster, awaited, self._cache, time_of(now // 1), self._gate_seconds)
        of_unfit = (*self._removals(view, now), *self._marks(view, now))
        if not self._removes_nodes:
            return of_unfit
        self._successors.look(view, now)
        # No deadline here: what was decided is not to be given up because a search took long.
        steps = (*disruption.next_steps(view, WhatIfOptions(now=time_of(now // 1))), *of_unfit)
        confirmed = self._confirmed(steps, now)
        # Successors will need room that others must not be moved to meanwhile.
        if self._successors.are_expected or (steps and is_deciding):
            self._decides_at = now + CARRY_SECONDS
            return confirmed
        return self._decided(view, now) if is_deciding else confirmed

    def _removals(self, view: DisruptionView, now: float) -> tuple[Step, ...]:
        """Return the next steps for the nodes that were given up. Each leads to another."""
        if steps := tuple(removal_steps(view, now // 1)):
            self._carries_at = now + CARRY_SECONDS
        return steps

    def _marks(self, view: DisruptionView, now: float) -> tuple[Step, ...]:
        """Compare the next few empty nodes: all nodes of a large gang may stand empty while it waits for the last."""
        left = [claim for name, claim in concerned_claims(view, self._at_limits).items() if name > self._last_compared]
        self._last_compared = left[MOST_NODES - 1].name if len(left) > MOST_NODES else ""
        if self._last_compared:
            self._carries_at = now + CARRY_SECONDS
        changed = changed_marks(view, left[:MOST_NODES], self._at_limits, time_of(now // 1))
        return tuple(MarkUnfit(claim=claim, mark=mark) for claim, mark in changed)

    def _confirmed(self, steps: tuple[Step, ...], now: float) -> tuple[Step, ...]:
        """Leave out what takes a decision back until the next check has confirmed it.

        A node that replaces another may be seen before its devices, and would not do without them.
        """
        taken_back = {step.claim.metadata.uid for step in steps if is_taken_back(step)}
        self._unconfirmed = {uid: self._unconfirmed.get(uid, now) for uid in taken_back}
        confirmed = {uid for uid, since in self._unconfirmed.items() if now >= since + CARRY_SECONDS}
        return tuple(step for step in steps if not is_taken_back(step) or step.claim.metadata.uid in confirmed)

    def _decided(self, view: DisruptionView, now: float) -> tuple[Step, ...]:
        if self._since is None:
            self._since = now
        self._note_changes(view, now)
        budget = SearchBudget(is_late=self._deadlines.start(MOST_SECONDS))
        options = WhatIfOptions(now=time_of(now // 1), budget=budget)
        activity = disruption.NodeActivity(changed=self._changed, since=self._since)
        kept: list[Ineligible] = []
        decision = disruption.next_decision(
            view, options, activity=activity, first=self._first_node, most=MOST_NODES, tell=kept.append
        )
        if decision is None:
            self._first_node += MOST_NODES
            self._decides_at = now + self._interval
            self._searched_at = now
            self._notices.keep_only(frozenset(one.metadata.uid for one in self._cluster.inventory.claims.values()))
            return self._notices.news(kept, now)
        self._reporter.disrupting(decision)
        steps = disruption.first_steps(decision, options.now)
        made = tuple(step.claim for step in steps if isinstance(step, disruption.Create))
        for claim in made:
            self._cluster.inventory.assume(claim)
        self._assumed = tuple(claim.name for claim in made)
        # One decision may open the way for the next.
        self._decides_at = now + CARRY_SECONDS
        return steps

    def _note_changes(self, view: DisruptionView, now: float) -> None:
        """Remember when pods came or went, or what a node replaces, node by node, as far as searches have seen it."""
        seen = dict(view.cache.of_pods.each(_contents, view).values())
        self._changed.update({node: now for node, found in seen.items() if self._seen.get(node, found) != found})
        self._seen = seen
        self._changed = {node: when for node, when in self._changed.items() if node in seen}


def _contents(view: DisruptionView, claim: NodeClaim) -> tuple[str, frozenset[str]] | None:
    node = claim.status.node_name
    pods = frozenset(pod.metadata.uid for pod in view.moving_from(node))
    # Once what it replaces is gone, the pods from there are on their way.
    return (node, pods | disruption.still_replaced(view.cluster, claim)) if node in view.cluster.nodes else None


def is_taken_back(step: Step) -> TypeGuard[disruption.AbandonDecision | disruption.Remove]:
    """Whether the step is one of those that end a decision because it was no good."""
    return isinstance(step, disruption.AbandonDecision) or (
        isinstance(step, disruption.Remove) and step.reason == DISRUPTION_GIVEN_UP
    )
