"""Leaves room to the pods of other schedulers that may be on their way to it: a job takes other room, or waits.

A job that waits for this keeps its promise and its reservation, evicts nobody, and asks for no node.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from math import inf

from msgspec import field

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import HintsOf, NodeHints, waiting
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.cycle.allocate import TO_THE_END, PlaceSearch
from dra_scheduling.cycle.part import LoopPart
from dra_scheduling.cycle.pending.scheduling_queue import FREES_ROOM, SchedulingQueue
from dra_scheduling.devices.ledger import held_by
from dra_scheduling.fit.contested_room import selected_by
from dra_scheduling.fit.plugins.other_schedulers import YIELDING, is_yielding
from dra_scheduling.fit.pod_needs import ExtendedNeed, PodNeeds
from dra_scheduling.gangs.job_placement import JobPlacement
from dra_scheduling.inbound.contests import Contest, amount_contest, device_contest, left_with, these
from dra_scheduling.inbound.inbound_pods import InboundPods, InboundState
from dra_scheduling.model.base import Value
from dra_scheduling.model.pods import UNSCHEDULABLE, Pod
from dra_scheduling.state.assignments import Assignment, Outcome, Waiting
from dra_scheduling.state.node_state import charge_of

LEAST_PAUSE, PAUSE_A_POD, PAUSE_A_NODE = 0.25, 0.002, 0.0002
"""The seconds between the attempts of the pods that yield. A burst of other pods would otherwise fill the loop."""


class YieldState(Value, frozen=True, kw_only=True):
    """Everything that is remembered, for a snapshot."""

    inbound: InboundState
    since: dict[str, float] = field(default_factory=dict)
    due: tuple[float, float, int] | None = None


def contest_for(
    cluster: Cluster, inbound: InboundPods, place: Assignment, uncounted: Sequence[Assignment]
) -> Contest | None:
    """Return the contest for a place. The `uncounted` places are on its node, and not in the cluster yet."""
    asked, *more = (charge_of(one.pod, one.of_node).amounts for one in (place, *uncounted))
    left = left_with(cluster.nodes[place.node], asked, more)
    stored = zip(place.claims, map(cluster.claims.get, place.claim_keys), strict=True)
    new = [one.allocation for one, claim in stored if not (claim and claim.status.allocation)]
    new += [place.extended.allocation] if place.extended else []
    devices = {device for one in new for device in held_by("", one).everything}
    return amount_contest(inbound, place.node, left) or device_contest(inbound, place.node, these(devices))


def yield_text(scheduler: str) -> str:
    """Return why a job that fits is not placed."""
    return f"waits for pods of {scheduler} that may be about to take the same room; if that lasts, see `dra doctor`"


class Yielding(LoopPart):
    """The pods that yield. They are tried again together, so that their order says who gets the room."""

    def __init__(
        self, cluster: Cluster, inbound: InboundPods, queue: SchedulingQueue, state: YieldState | None
    ) -> None:
        self._cluster, self._inbound, self._queue = cluster, inbound, queue
        self.since = dict(state.since) if state else {}
        """By pod UID, since when it has yielded at every attempt."""
        self._due = state.due if state else None
        """When the pods began to wait, when their first contest ends, and how many inbound pods had gone before."""
        if state is not None:
            inbound.restore(state.inbound)

    def saved(self) -> Mapping[str, object]:
        """Return who yields, and to whom."""
        return {"yielding": YieldState(inbound=self._inbound.state, since=dict(self.since), due=self._due)}

    def next_time(self) -> float | None:
        """Return when some contest may be over."""
        if self._due is None:
            return None
        began, until, departures = self._due
        pause = max(LEAST_PAUSE, PAUSE_A_POD * len(self.since) + PAUSE_A_NODE * len(self._cluster.nodes))
        changed = began if departures != self._inbound.departures else self._inbound.next_time()
        return min(until, max(began + pause, changed))

    def advance(self, now: float) -> None:
        """Give the pods another attempt when that time has come."""
        self._inbound.advance(now)
        if self._due is not None and self.is_due(now):
            self._due = None
            for uid in [uid for uid in self.since if uid not in self._queue]:
                del self.since[uid]
            self._queue.activate(sorted(self.since))

    def around(self, search: PlaceSearch) -> PlaceSearch:
        """Return a search that finds only uncontested places."""
        return _Uncontested(self, search) if self._inbound else search

    def is_reported(self, outcome: Outcome, now: float) -> bool:
        """Follow an outcome, and return whether the pod is to show it.

        One freed GPU makes many refused jobs yield for a moment. If they lost the condition Unschedulable each time,
        autoscalers would stop counting them, so it stays unless they yield for long.
        """
        uid = outcome.pod.metadata.uid
        if not is_yielding(outcome):
            self.since.pop(uid, None)
            return True
        is_long = now >= self.since.setdefault(uid, now) + self._inbound.waiting.seconds
        return is_long or outcome.pod.scheduled_reason != UNSCHEDULABLE

    def contest_for(self, place: Assignment, *, is_assumed: bool) -> Contest | None:
        """Return the contest for a place, if there is one."""
        return contest_for(self._cluster, self._inbound, place, () if is_assumed else (place,))

    @contextmanager
    def avoiding_contests(self) -> Iterator[None]:
        """Let the rules refuse contested room within the block."""
        room = self._cluster.contested
        room.judge, room.edition = self._is_contested, (self._inbound.now, self._inbound.revision)
        try:
            yield
        finally:
            room.judge = None

    def wait(self, pods: Sequence[Pod], contest: Contest) -> tuple[Waiting, ...]:
        """Return the outcomes of pods that have only contested room."""
        inbound = self._inbound
        began, until, departures = self._due or (inbound.now, inf, inbound.departures)
        # The pod knows only the contest for its best node, and another one may end sooner. So the wait has a limit.
        self._due = began, min(until, contest.until, inbound.now + inbound.waiting.seconds), departures
        message = f"it fits, but {yield_text(contest.scheduler)}"
        return tuple(waiting(pod, Refusal(reason=YIELDING, message=message, wake=FREES_ROOM)) for pod in pods)

    def _is_contested(self, needs: PodNeeds, node: str) -> bool:
        state = self._cluster.nodes[node]
        need = needs.on(state.offered, self._cluster.classes)
        if not isinstance(need, ExtendedNeed) or not need.node.has_room_in(state.free):
            return False
        left, devices = left_with(state, need.node.amounts, (need.node.amounts,)), partial(selected_by, need.query)
        return bool(amount_contest(self._inbound, node, left) or device_contest(self._inbound, node, devices))


class _Uncontested(PlaceSearch):
    """Searches once more if the best place is contested. Most are not, and cost only that question."""

    def __init__(self, yielding: Yielding, search: PlaceSearch) -> None:
        self._yielding, self._search = yielding, search

    def decide_pod(self, cluster: Cluster, pod: Pod, budget: SearchBudget, hints: NodeHints) -> tuple[Outcome, int]:
        best, steps = self._search.decide_pod(cluster, pod, budget, hints)
        contest = self._yielding.contest_for(best, is_assumed=False) if isinstance(best, Assignment) else None
        if contest is None:
            return best, steps
        with self._yielding.avoiding_contests():
            other, more = TO_THE_END.decide_pod(cluster, pod, budget, hints)
        if isinstance(other, Assignment) and hints.only in {None, other.node}:
            return other, steps + more
        return self._yielding.wait((pod,), contest)[0], steps + more

    def place_job(
        self, cluster: Cluster, trial: Statement, pods: Sequence[Pod], budget: SearchBudget, hints: HintsOf
    ) -> JobPlacement:
        def judged(found: JobPlacement) -> Contest | None:
            trial.rollback(start)
            for one in found.assignments:
                trial.assume(one)
            contests = (self._yielding.contest_for(one, is_assumed=True) for one in found.assignments)
            first = next(filter(None, contests), None)
            trial.rollback(start)
            return first

        start = trial.checkpoint()
        best = self._search.place_job(cluster, trial, pods, budget, hints)
        if (contest := judged(best)) is None:
            return best
        with self._yielding.avoiding_contests():
            other = TO_THE_END.place_job(cluster, trial, pods, budget, hints)
        if other.assignments and judged(other) is None:
            return JobPlacement(assignments=other.assignments, steps=best.steps + other.steps)
        return JobPlacement(refusals=self._yielding.wait(pods, contest), steps=best.steps + other.steps)
