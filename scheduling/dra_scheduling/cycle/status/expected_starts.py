"""When waiting pods start if nothing else arrives: the line is played ahead by trial, with the scheduler's rules.

Pods end as `jobs/run_times` says, and never if it does not know. After each end the jobs have their turns, and those
that have waited long reserve. Nobody is evicted beyond what is promised, and no node comes or goes.
"""

from bisect import insort
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial
from math import inf
from operator import itemgetter
from typing import NamedTuple

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_refusals import present_class
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.cycle.holds.backfill_reservations import MOST_RESERVATIONS
from dra_scheduling.cycle.holds.lent_holds import places_for
from dra_scheduling.cycle.status.forecast_attempts import LineTurns, PlayedTurn
from dra_scheduling.cycle.status.waiting_jobs import WaitingJob, line_of
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.reserved_nodes import ShareRank, passes_reservation, share_rank
from dra_scheduling.gangs.job_placement import place_job, room_check
from dra_scheduling.jobs.run_times import end_of, run_time_of
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_order import ServingOrder
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.room_times import OVERDUE_SECONDS

FORECAST_STEPS = 30_000
"""In steps of the device search: up to about a second, or 150 jobs. Those that have not started get no time."""
CHECK_STEPS, END_STEPS, POD_STEPS, TURNS_A_STEP = 4, 12, 30, 8
_SEARCH = SearchBudget(steps=5_000)
_Nodes = frozenset[str]


class Forecast(NamedTuple):
    """The start of each pod that has one, in seconds since 1970. With `is_cut`, the steps ended before the line."""

    starts: Mapping[ObjectKey, float] | None = None
    """None in a cluster without run times."""
    is_cut: bool = False


class _Room(NamedTuple):
    """What a turn has reserved."""

    turn: PlayedTurn
    nodes: _Nodes
    lent_until: float
    free_at: float


def forecast(
    cluster: Cluster, line: Collection[WaitingJob], now: float, reserve_after: float, steps: int = FORECAST_STEPS
) -> Forecast:
    """Return when the pods of the line start. The cluster stays as it is; no statement may be open.

    A job reserves once it has waited `reserve_after` seconds, and never if that is negative.
    """
    placements = cluster.placements
    placed = (pod for pod in placements.pods.values() if placements.is_committed(pod.key)) if line else ()
    ends = [(when, pod) for pod in placed if (when := _end(cluster, pod, now)) < inf]
    is_timed = any(not (pod.metadata.is_deleting or placements.is_victim(pod.metadata.uid)) for _, pod in ends)
    if not is_timed and all(run_time_of(cluster.jobs, one.pods[0]).end(now) is None for one in line):
        return Forecast()
    # Answers that were found here would save the loop steps, and a replay of its recording would then differ.
    kept = cluster.pod_classes, cluster.node_signatures
    cluster.forget_answers()
    try:
        with cluster.reservations.waived(), cluster.statement() as trial:
            return _Play(cluster, trial, now, inf if reserve_after < 0 else reserve_after, steps).run(line, ends)
    finally:
        cluster.pod_classes, cluster.node_signatures = kept


def _end(cluster: Cluster, pod: Pod, now: float) -> float:
    if cluster.placements.is_victim(pod.metadata.uid) and not pod.metadata.is_deleting:
        return now + pod.grace_seconds
    end = end_of(cluster.jobs, pod, now)
    return inf if end is None or now > end.time + OVERDUE_SECONDS else max(end.time, now)


class _Play:
    """One forecast, in an open statement. The fair shares stay those of its beginning."""

    def __init__(self, cluster: Cluster, trial: Statement, now: float, reserve_after: float, steps: int) -> None:
        self._cluster, self._trial, self._time = cluster, trial, now
        self._reserve_after, self._steps = reserve_after, steps
        self._shares = cluster.shares.current() if cluster.queues else None
        self._turns = LineTurns(cluster)
        self._ends: list[tuple[float, Pod | Hold]] = []
        self._queues: dict[str, list[PlayedTurn]] = {}
        self._reserved: dict[str, _Room] = {}
        self._cannot_reserve: set[int] = set()
        self._refused: set[tuple[int | PodClass, _Nodes]] = set()
        """The kinds and classes that do not fit outside of some nodes, since the last pod ended."""
        self._hopeful: set[tuple[int | PodClass, _Nodes]] = set()
        """Those for which there is a node, since the last pod ended or started."""
        self._ranks: dict[int, ShareRank] = {}
        self._starts: dict[ObjectKey, float] = {}

    def run(self, line: Collection[WaitingJob], ends: Iterable[tuple[float, Pod]]) -> Forecast:
        holds = [(max(one.until, self._time), one) for one in self._cluster.holds if one.until is not None]
        self._ends = sorted([*ends, *holds], key=itemgetter(0))
        self._queues = self._turns.by_queue(line, self._steps // 8)
        self._steps -= self._turns.steps
        self._take_over(line)
        while self._steps > 0:
            del self._ends[: self._release(0, self._time)]
            self._give_turns()
            if not self._ends or not self._queues:
                break
            self._time = self._ends[0][0]
        return Forecast(self._starts, self._turns.is_cut or self._steps <= 0)

    def _take_over(self, line: Collection[WaitingJob]) -> None:
        """Go on from the promises and reservations that there are."""
        placements = self._cluster.placements
        for waiting in line if placements.plans.is_awaiting else ():
            promises = list(filter(None, (placements.promise_of(pod.metadata.uid) for pod in waiting.pods)))
            victims = filter(None, map(placements.pod_with, {uid for one in promises for uid in one.victims}))
            start = max((_end(self._cluster, pod, self._time) for pod in victims), default=self._time)
            for one in promises if start < inf else ():
                self._started(one.assignment.pod, start)
        seen = set()
        for turn in (turn for turns in self._queues.values() for turn in turns):
            if turn.job.key not in seen and (found := self._cluster.reservations.of(turn.job.key)):
                seen.add(turn.job.key)
                room = _Room(turn, frozenset(found.nodes), found.terms.lent_until or -inf, found.free_at or -inf)
                self._reserved.setdefault(turn.line, room)

    def _release(self, first: int, until: float) -> int:
        """Let what ends by then be gone, from an index of the ends on; return the next index."""
        while first < len(self._ends) and self._ends[first][0] <= until:
            what = self._ends[first][1]
            if isinstance(what, Hold):
                self._cluster.holds.lift((what,))
            else:
                self._trial.evict(what, EvictedAs.GONE)
            first += 1
            self._steps -= END_STEPS
        return first

    def _give_turns(self) -> None:
        self._refused.clear()
        self._hopeful.clear()
        self._ranks.clear()
        candidates = {queue: self._candidates(turns) for queue, turns in self._queues.items()}
        firsts = {queue: turn for queue, turns in candidates.items() if (turn := next(turns, None))}
        while firsts and self._steps > 0:
            turn = firsts.pop(queue := self._served_next(firsts))
            closed = self._closed_to(turn)
            if assignments := self._place(turn, closed):
                self._start(turn, assignments)
            else:
                self._refused.add((turn.kind, closed))
                self._reserve(turn)
            if following := next(candidates[queue], None):
                firsts[queue] = following
        left = {queue: [turn for turn in turns if not turn.is_over] for queue, turns in self._queues.items()}
        self._queues = {queue: turns for queue, turns in left.items() if turns}

    def _candidates(self, turns: Sequence[PlayedTurn]) -> Iterator[PlayedTurn]:
        """Yield the turns of a queue that may fit now. Those that are passed over get their chance to reserve."""
        self._steps -= len(turns) // TURNS_A_STEP
        for turn in turns:
            # The controller gives the job up then.
            if turn.run_time.deadline <= self._time:
                self._leave(turn)
            elif (own := self._reserved.get(turn.line)) and own.turn is turn and self._time < own.free_at:
                continue
            elif not self._is_refused(turn, frozenset()) and not self._is_refused(turn, self._closed_to(turn)):
                yield turn
            elif own is None:
                self._reserve(turn)

    def _served_next(self, firsts: Mapping[str, PlayedTurn]) -> str:
        if self._shares is None or len(firsts) == 1:
            return next(iter(firsts))
        self._steps -= CHECK_STEPS * len(firsts)
        order = ServingOrder(self._shares)
        order.update(self._shares, {queue: turn.demand for queue, turn in firsts.items()})
        return order.first() or next(iter(firsts))

    def _closed_to(self, turn: PlayedTurn) -> _Nodes:
        """Return the reserved nodes that the turn may not use now, as the rule Reservation has it for whole nodes."""
        end, job, pod = turn.run_time.end(self._time), turn.job, turn.pods[0]
        closed: _Nodes = frozenset()
        for other, nodes, lent_until, _ in self._reserved.values():
            is_ahead = partial(self._is_ahead, turn, other)
            passes = (
                other is turn
                # It is taken to fit into what the reserving job leaves over.
                or (other.has_devices and not turn.has_devices)
                or passes_reservation(pod, job, end.time if end else inf, other.job, lent_until, is_ahead)
            )
            if not passes:
                closed = closed | nodes if closed else nodes
        return closed

    def _is_ahead(self, turn: PlayedTurn, other: PlayedTurn) -> bool:
        return self._rank(turn) < self._rank(other)

    def _rank(self, turn: PlayedTurn) -> ShareRank:
        if self._shares is None:
            return ShareRank.WITHIN_QUOTA
        if turn.kind not in self._ranks:
            self._ranks[turn.kind] = share_rank(self._shares, turn.job.queue, turn.demand)
        return self._ranks[turn.kind]

    def _is_refused(self, turn: PlayedTurn, closed: _Nodes) -> bool:
        """Whether it is known, or found cheaply, that the turn does not fit outside of these nodes."""
        key = (turn.pod_class or turn.kind, closed)
        if key in self._refused or (turn.kind, closed) in self._refused:
            return True
        if key not in self._hopeful:
            (self._hopeful if self._has_node(turn, closed) else self._refused).add(key)
        return key in self._refused

    def _has_node(self, turn: PlayedTurn, closed: _Nodes) -> bool:
        """Whether a node takes one of the turn's pods. Where that is not cheap to say, it is left to `_place`."""
        pod_class = turn.pod_class
        if pod_class is None:
            if len(turn.pods) > 1 or (self._cluster.holds and places_for(self._cluster, turn.pods)):
                return True
            self._steps -= 2 * CHECK_STEPS
            present = present_class(self._cluster, turn.pods[0])
            if not isinstance(present, PodClass):
                return False
            pod_class = present
        self._steps -= CHECK_STEPS
        return any(node not in closed for node in self._trial.evaluate(pod_class, _SEARCH))

    def _place(self, turn: PlayedTurn, closed: _Nodes) -> Sequence[Assignment]:
        """Assume the turn's pods outside of these nodes, and return where; nothing if they do not fit."""
        cluster, trial, pods = self._cluster, self._trial, turn.pods
        start = trial.checkpoint()
        own = list(places_for(cluster, pods).values())
        cluster.holds.lift(own)
        if len(pods) > 1 and turn.pod_class is not None:
            turn.may_fit = turn.may_fit or room_check(cluster, trial, pods, _SEARCH, cluster.nodes)
            self._steps -= 4 * CHECK_STEPS
            if not turn.may_fit():
                return ()
        found = place_job(cluster, trial, pods, _SEARCH, cluster.nodes.keys() - closed if closed else None)
        self._steps -= max(found.steps, POD_STEPS * len(pods)) + (len(cluster.nodes) // 50 if closed else 0)
        if not found.assignments:
            trial.rollback(start)
        return found.assignments

    def _start(self, turn: PlayedTurn, assignments: Sequence[Assignment]) -> None:
        self._leave(turn)
        self._hopeful.clear()
        self._ranks.clear()
        for one in assignments:
            self._started(one.pod, self._time)
        for pod in turn.pods:
            if pod.key not in self._starts and (surplus := self._turns.turn(turn.job, (pod,))):
                self._queues[line_of(self._cluster, turn.job)].append(surplus)

    def _started(self, pod: Pod, time: float) -> None:
        self._starts[pod.key] = time
        if (end := run_time_of(self._cluster.jobs, pod).end(time)) is not None:
            insort(self._ends, (max(end.time, time), pod), key=itemgetter(0))

    def _leave(self, turn: PlayedTurn) -> None:
        turn.is_over = True
        if (own := self._reserved.get(turn.line)) and own.turn is turn:
            del self._reserved[turn.line]
            self._cannot_reserve.clear()

    def _reserve(self, turn: PlayedTurn) -> None:
        """Let a turn that has waited long enough have the nodes on which it fits first, if its line has none."""
        is_due = turn.since + self._reserve_after <= self._time and turn.kind not in self._cannot_reserve
        if not is_due or turn.line in self._reserved or len(self._reserved) >= MOST_RESERVATIONS:
            return
        if isinstance(self._cluster.limits.verdict(turn.pods[0]), Refusal):
            self._cannot_reserve.add(turn.kind)
            return
        closed = frozenset[str]().union(*(one.nodes for one in self._reserved.values()))
        # A job that never fits must leave steps for the others.
        start, index, floor = self._trial.checkpoint(), 0, self._steps * 3 // 4
        while index < len(self._ends) and self._steps > floor and turn.line not in self._reserved:
            time = self._ends[index][0]
            index = self._release(index, time)
            if self._has_node(turn, closed) and (assignments := self._place(turn, closed)):
                self._reserved[turn.line] = _Room(turn, frozenset(one.node for one in assignments), time, -inf)
        self._trial.rollback(start)
        if turn.line not in self._reserved:
            self._cannot_reserve.add(turn.kind)
