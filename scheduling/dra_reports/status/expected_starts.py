"""Forecasts when waiting pods start if nothing else arrives, by scheduling them ahead in a trial.

Pods end as `jobs/run_times` says, and never if it does not know. If any waiting job may evict, they end with their
queue's `maxRunTime` at the latest. After each end the jobs are attempted in queue order, and those that have waited
long reserve. Nobody else is evicted beyond what is promised, and no node comes or goes. The work is counted in steps;
jobs that have not started when these are used up get no time.

Fair shares and past usage stay as they are, no room is lent to possible victims, and a quota that is reserved in
order to reclaim keeps no other job out. A maintenance closes and opens its nodes, but ends no pod.
"""

from bisect import bisect_right, insort
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from functools import partial
from math import inf
from operator import itemgetter
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.status.jobs_within_quota import without_kept_answers
from dra_reports.status.waiting_jobs import WaitingJob, ordering_queue
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.queue_limits import Ceiling
from dra_scheduling.charges.quota_position import own_placeholders
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.job_terms import waiting_terms
from dra_scheduling.cluster.pod_prechecks import present_class, usable_claims
from dra_scheduling.cluster.statement import EvictedAs, Statement
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.cycle.holds.lent_holds import places_for
from dra_scheduling.cycle.holds.overdue_jobs import reservation_class
from dra_scheduling.cycle.holds.reservations import may_add_reservation
from dra_scheduling.cycle.pending.sort_keys import Fullness, JobPositions, JobSortKey
from dra_scheduling.cycle.pending.user_turns import UserHeap, gathers_room
from dra_scheduling.fit.backfill import Holder, JobRank, gives_way_to_devices, job_rank, passes_reservation
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.gangs.job_placement import place_job, room_check
from dra_scheduling.jobs.job import GUEST_QUEUE, Job
from dra_scheduling.jobs.run_times import RunTime, end_of, planned_run_time, queue_run_times, run_time_of
from dra_scheduling.model.crds.holds import QUOTA, Beneficiary, Hold, ReservedCeiling, ReservedQuota
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts
from dra_scheduling.queues.fair_shares import ShareTable
from dra_scheduling.queues.queue_order import ServingOrder, reclaims_from_guest
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.borrowers import is_protected, may_preempt
from dra_scheduling.victims.quota_times import is_behind, left_to_reserve
from dra_scheduling.victims.room_times import OVERDUE_SECONDS

FORECAST_STEPS = 30_000
"""In steps of the device search: up to about a second, or 150 jobs. Those that have not started get no time."""
CHECK_STEPS, CLASS_STEPS, END_STEPS, POD_STEPS, ATTEMPTS_A_STEP = 4, 8, 12, 30, 8
_SEARCH = SearchBudget(steps=5_000)
_Nodes = frozenset[str]


@dataclass(slots=True, eq=False)
class ForecastAttempt:
    """Pods that start together. Those of one `kind` fit in the same places; `line` is their `reservation_class`."""

    job: Job
    pods: Sequence[Pod]
    kind: int
    line: str
    pod_class: PodClass | None
    """The class of all its pods; None if they differ, or if it can change with what other jobs do."""
    has_devices: bool
    demand: Amounts
    run_time: RunTime
    since: float
    may_fit: Callable[[], bool] | None = None
    is_over: bool = False
    sort_key: JobSortKey | None = None

    @property
    def created(self) -> float:
        """When its first pod was created. With users, `since` is that of its queue's oldest job instead."""
        return seconds_of(self.pods[0].metadata.creation_timestamp)


class Forecast(NamedTuple):
    """The start of each pod that has one, in seconds since 1970. With `is_cut`, the steps ended before all jobs."""

    starts: Mapping[ObjectKey, float] | None = None
    """None in a cluster without run times."""
    is_cut: bool = False


class _Room(NamedTuple):
    """What an attempt has reserved."""

    attempt: ForecastAttempt
    nodes: _Nodes
    lent_until: float
    free_at: float
    others_until: float
    """When the last pod of another queue that it awaits has ended. Those that pass it later are not foreseen."""
    quota: ReservedQuota | None = None
    """Its room in the limits of its queues."""


class _Closed(NamedTuple):
    """What an attempt may not use: nodes, and the room that other attempts have reserved in its queues' limits."""

    nodes: _Nodes = frozenset()
    limits_of: tuple[ForecastAttempt, ...] = ()


_NOTHING = _Closed()


def forecast(
    cluster: Cluster,
    waiting: Collection[WaitingJob],
    now: float,
    reserve_after: float,
    steps: int = FORECAST_STEPS,
    *,
    until: ObjectKey | None = None,
) -> Forecast:
    """Return when the pods of these jobs start. The cluster stays as it is; no statement may be open.

    A job reserves once it has waited `reserve_after` seconds, and never if that is negative.
    The forecast is cut once the pod `until` has started.
    """
    placements = cluster.placements
    placed = (pod for key, pod in placements.pods.items() if placements.is_committed(key)) if waiting else ()
    ends_overruns = _ends_overruns(cluster, waiting)
    end = _end_or_overrun if ends_overruns else _end
    ends = [(when, pod) for pod in placed if (when := end(cluster, pod, now)) < inf]
    is_timed = any(not (pod.metadata.is_deleting or placements.is_victim(pod.metadata.uid)) for _, pod in ends)
    reopens = any(cluster.is_closing(node) for nodes in cluster.openings().values() for node in nodes)
    has_maximum = any(queue_run_times(cluster.jobs, one.pods[0]).longest < inf for one in waiting)
    is_timed = is_timed or reopens or has_maximum
    if not is_timed and all(run_time_of(cluster.jobs, one.pods[0]).end(now) is None for one in waiting):
        return Forecast()
    with without_kept_answers(cluster), cluster.reservations.waived(), cluster.statement() as trial:
        return _Forecaster(cluster, trial, now, reserve_after, steps).run(
            waiting, ends, until, ends_overruns=ends_overruns
        )


def _end(cluster: Cluster, pod: Pod, now: float) -> float:
    if cluster.placements.is_victim(pod.metadata.uid) and not pod.metadata.is_deleting:
        return now + pod.grace_seconds
    end = end_of(cluster.jobs, pod, now)
    return inf if end is None or now > end.time + OVERDUE_SECONDS else max(end.time, now)


def _ends_overruns(cluster: Cluster, waiting: Iterable[WaitingJob]) -> bool:
    if not (cluster.queues.run_times and cluster.reservations.may_evict):
        return False
    return any(not (job.manager or job.is_placeholder) and may_preempt(cluster, pods[0]) for job, _, pods in waiting)


def _end_or_overrun(cluster: Cluster, pod: Pod, now: float) -> float:
    end, over = _end(cluster, pod, now), max(cluster.run_limits.end_of(pod, now), now)
    return min(end, over + pod.grace_seconds) if over < end and not is_protected(cluster, pod, over) else end


class _Forecaster:
    """One forecast, in an open statement. The fair shares stay those of its beginning."""

    def __init__(self, cluster: Cluster, trial: Statement, now: float, reserve_after: float, steps: int) -> None:
        self._cluster, self._trial, self._time = cluster, trial, now
        self._reserve_after, self._steps = inf if reserve_after < 0 else reserve_after, steps
        self._shares = cluster.shares.current() if cluster.queues else None
        self._attempts = ForecastAttempts(cluster)
        self._ends: list[tuple[float, Pod | Hold | None]] = []
        self._queues: dict[str, list[ForecastAttempt]] = {}
        self._reserved: dict[str, _Room] = {}
        self._cannot_reserve: set[int] = set()
        self._awaits_limit: set[int] = set()
        """The kinds for which the known ends were found to free enough of the limits. That is asked only once."""
        self._refused: set[tuple[int | PodClass, _Closed]] = set()
        """The kinds and classes that do not fit outside of some room, since the last pod ended."""
        self._hopeful: set[tuple[int | PodClass, _Closed]] = set()
        """Those for which there is a node, since the last pod ended or started."""
        self._kept_others_out: set[ForecastAttempt] = set()
        """Those whose reserved room was closed to another job in this round of attempts."""
        self._ranks: dict[tuple[int, int], JobRank] = {}
        self._starts: dict[ObjectKey, float] = {}
        self._ends_overruns = False

    def run(
        self,
        waiting: Collection[WaitingJob],
        ends: Iterable[tuple[float, Pod]],
        until: ObjectKey | None,
        *,
        ends_overruns: bool,
    ) -> Forecast:
        self._ends_overruns = ends_overruns
        holds = [(max(one.until, self._time), one) for one in self._cluster.holds if one.until is not None]
        windows = [(time, None) for time in self._cluster.openings() if self._time < time]
        self._ends = sorted([*ends, *holds, *windows], key=itemgetter(0))
        self._queues = self._attempts.by_queue(waiting, self._steps // 8)
        self._steps -= self._attempts.steps
        self._take_over(waiting)
        while self._steps > 0:
            del self._ends[: self._release(0, self._time)]
            with self._cluster.clock.starting_at(self._time):
                self._attempt_all()
            if self._queues and any(one.is_over for one in self._kept_others_out):
                # What a reserving job has left over is free now, not after the next end.
                continue
            if not self._ends or not self._queues:
                break
            if until is not None and self._starts.get(until, inf) <= self._time:
                return Forecast(self._starts, is_cut=True)
            self._time = self._ends[0][0]
        return Forecast(self._starts, self._attempts.is_cut or self._steps <= 0)

    def _take_over(self, waiting: Collection[WaitingJob]) -> None:
        """Go on from the promises and reservations that there are."""
        placements = self._cluster.placements
        for job in waiting if placements.plans.is_awaiting else ():
            promises = list(filter(None, (placements.promise_of(pod.metadata.uid) for pod in job.pods)))
            victims = filter(None, map(placements.pod_with, {uid for one in promises for uid in one.victims}))
            start = max((_end(self._cluster, pod, self._time) for pod in victims), default=self._time)
            for one in promises if start < inf else ():
                self._started(one.assignment.pod, start)
        seen = set()
        for attempt in (attempt for attempts in self._queues.values() for attempt in attempts):
            if attempt.job.key not in seen and (found := self._cluster.reservations.of(attempt.job.key)):
                seen.add(attempt.job.key)
                times = found.terms.lent_until or -inf, found.free_at or -inf
                others_until = -inf if found.terms.awaits_own_queue else self._end_of_awaited_others(attempt.job)
                room = _Room(attempt, frozenset(found.nodes), *times, others_until, self._stored_limits(attempt.job))
                self._reserved.setdefault(attempt.line, room)

    def _stored_limits(self, job: Job) -> ReservedQuota | None:
        if (hold := self._cluster.reservations.quotas.get(job.key)) is None or hold.quota is None:
            return None
        limits = tuple(one for one in hold.quota.ceilings if not one.is_quota)
        return replace(hold.quota, ceilings=limits) if limits else None

    def _end_of_awaited_others(self, job: Job) -> float:
        cluster = self._cluster
        rooms = filter(None, (one.reservation for one in cluster.reservations.holds_of(job.key)))
        uids = filter(cluster.placements.takes_room, (uid for room in rooms for uid in room.awaited))
        others = (pod for pod in map(cluster.placements.pod_with, uids) if pod and self._is_of_other_queue(pod, job))
        return max((_end(cluster, pod, self._time) for pod in others), default=-inf)

    def _is_of_other_queue(self, pod: Pod, job: Job) -> bool:
        return self._cluster.jobs.job_of(pod).charged_queue != job.queue

    def _release(self, first: int, until: float) -> int:
        """Let what ends by then be gone, from an index of the ends on; return the next index."""
        while first < len(self._ends) and self._ends[first][0] <= until:
            what = self._ends[first][1]
            if isinstance(what, Hold):
                self._cluster.holds.lift((what,))
            elif what is not None:
                self._trial.evict(what, EvictedAs.GONE)
            first += 1
            self._steps -= END_STEPS
        return first

    def _attempt_all(self) -> None:
        self._refused.clear()
        self._kept_others_out.clear()
        self._hopeful.clear()
        self._ranks.clear()
        candidates = {queue: self._candidates(attempts) for queue, attempts in self._queues.items()}
        firsts = {queue: attempt for queue, attempts in candidates.items() if (attempt := next(attempts, None))}
        while firsts and self._steps > 0:
            attempt = firsts.pop(queue := self._served_next(firsts))
            closed = self._closed_to(attempt)
            with self._keeping_limits(closed):
                assignments = self._place(attempt, closed.nodes)
            if assignments:
                self._start(attempt, assignments)
            else:
                self._refused.add((attempt.kind, closed))
                self._reserve(attempt)
            if following := next(candidates[queue], None):
                firsts[queue] = following
        left = {queue: [one for one in attempts if not one.is_over] for queue, attempts in self._queues.items()}
        self._queues = {queue: attempts for queue, attempts in left.items() if attempts}

    def _candidates(self, attempts: Sequence[ForecastAttempt]) -> Iterator[ForecastAttempt]:
        """Yield the attempts of a queue that may fit now. Those that are passed over may still reserve."""
        self._steps -= len(attempts) // ATTEMPTS_A_STEP
        for attempt in self._in_turns(attempts) if attempts[0].job.queue in self._cluster.queues.sharing else attempts:
            # The controller gives the job up then.
            if attempt.run_time.deadline <= self._time:
                self._leave(attempt)
            elif (own := self._reserved.get(attempt.line)) and own.attempt is attempt and self._time < own.free_at:
                continue
            elif not self._is_refused(attempt, _NOTHING) and not self._is_refused(attempt, self._closed_to(attempt)):
                yield attempt
            elif own is None:
                self._reserve(attempt)

    def _in_turns(self, attempts: Sequence[ForecastAttempt]) -> Iterator[ForecastAttempt]:
        """Yield the attempts of a queue with users by their shares, which each start changes."""
        heap, count, since = UserHeap(self._cluster.users), len(attempts), min(one.since for one in attempts)
        self._steps -= count
        for index, one in enumerate(attempts):
            # As in the loop, all may reserve once the oldest does.
            one.since = since
            if (own := self._reserved.get(one.line)) and own.attempt is one and not gathers_room(one.demand):
                del self._reserved[one.line]
            one.sort_key = one.sort_key or JobPositions(self._cluster).sort_key(one.pods[0], 0.0)
            is_holder = (own := self._reserved.get(one.line)) and own.attempt is one
            heap.add(str(index), one.sort_key, None if is_holder else self._cluster.users.user_of(one.pods[0]))
        while heap:
            yield attempts[int(heap.pop())]
        yield from attempts[count:]

    def _served_next(self, firsts: Mapping[str, ForecastAttempt]) -> str:
        if self._shares is None or len(firsts) == 1:
            return next(iter(firsts))
        self._steps -= CHECK_STEPS * len(firsts)
        order = ServingOrder(self._shares)
        order.update(self._shares, {queue: attempt.demand for queue, attempt in firsts.items() if queue != GUEST_QUEUE})
        served, guest = order.first() or next(iter(firsts)), firsts.get(GUEST_QUEUE)
        if guest is None or not self._cluster.jobs.is_behind_guest(firsts[served].pods[0], guest.pods[0]):
            return served
        return served if reclaims_from_guest(self._shares, served, firsts[served].demand, guest.demand) else GUEST_QUEUE

    def _closed_to(self, attempt: ForecastAttempt) -> _Closed:
        """Return the reserved room that the attempt may not use now, by the rule Reservation for whole nodes."""
        end, job, pod = attempt.run_time.end(self._time), attempt.job, attempt.pods[0]
        closed: _Nodes = frozenset()
        limits_of: tuple[ForecastAttempt, ...] = ()
        blocking = self._cluster.jobs.blocking_jobs_if_needed(pod) if self._reserved else None
        for other, nodes, lent_until, _, others_until, quota in self._reserved.values():
            shares_limit = quota is not None and self._is_below(job.queue, quota.ceilings)
            if not (nodes or shares_limit):
                continue
            is_needed = blocking is not None and other.job.key not in blocking
            is_ahead = partial(self._is_ahead, attempt, other)
            tie = partial(self._cluster.reservations.wins_tie, job, pod, other.job.key)
            passes = (
                other is attempt
                # It is taken to fit into what the reserving job leaves over.
                or (other.has_devices and not attempt.has_devices)
                or passes_reservation(
                    pod,
                    job,
                    end.time if end else inf,
                    other.job,
                    lent_until,
                    is_ahead,
                    is_needed=is_needed,
                    wins_tie=tie,
                    is_owed=partial(self._is_owed, attempt, other, others_until),
                )
            )
            if not passes:
                self._kept_others_out.add(other)
                closed = closed | nodes if closed else nodes
                limits_of += (other,) if shares_limit else ()
        return _Closed(closed, limits_of) if closed or limits_of else _NOTHING

    def _is_below(self, queue: str, ceilings: Iterable[Ceiling | ReservedCeiling]) -> bool:
        path = self._cluster.queues.path(queue)
        return any(one.queue in path for one in ceilings)

    def _keeping_limits(self, closed: _Closed) -> AbstractContextManager[None]:
        """Let the rule QueueLimits see the closed room, as it does in the loop."""
        if not closed.limits_of:
            return nullcontext()
        holds = [
            Hold(kind=QUOTA, id=one.line, node="", beneficiary=Beneficiary(*one.job.key), quota=quota)
            for one in closed.limits_of
            if (quota := self._reserved[one.line].quota)
        ]
        return self._cluster.limits.keeping(holds)

    def _is_ahead(self, attempt: ForecastAttempt, other: ForecastAttempt) -> bool:
        lower = min(attempt.job, other.job, key=lambda job: job.priority)
        if self._shares is None or (lower.is_placeholder and attempt.job.priority != other.job.priority):
            return attempt.job.priority > other.job.priority
        return self._rank(self._shares, attempt).is_ahead_of(self._rank(self._shares, other))

    def _is_owed(self, attempt: ForecastAttempt, other: ForecastAttempt, others_until: float) -> bool:
        if (shares := self._shares) is None or not (rank := self._rank(shares, attempt)).is_guaranteed:
            return False
        reserved = self._cluster.reservations
        only_waits = reserved.only_waits(other.job, other.pods[0])
        place = other.job.priority, seconds_of(self._cluster.jobs.queued_at(other.pods[0]))
        holder = Holder(other.job.queue, self._rank(shares, other), other.demand, other.created, only_waits, *place)
        holder = holder._replace(awaits_own_queue=others_until <= self._time)
        return reserved.is_owed_at(self._time, attempt.job, attempt.pods[0], rank, attempt.created, holder)

    def _rank(self, shares: ShareTable, attempt: ForecastAttempt) -> JobRank:
        job = attempt.job
        if (key := (attempt.kind, job.priority)) not in self._ranks:
            gives_way = gives_way_to_devices(self._cluster.jobs, job, attempt.pods[0])
            spare = own_placeholders(self._cluster.charges, job.queue, job.priority)
            self._ranks[key] = job_rank(shares, job.queue, attempt.demand, gives_way=gives_way, placeholders=spare)
        return self._ranks[key]

    def _is_refused(self, attempt: ForecastAttempt, closed: _Closed) -> bool:
        """Whether it is known, or found cheaply, that the attempt does not fit outside of this room."""
        key = (attempt.pod_class or attempt.kind, closed)
        if key in self._refused or (attempt.kind, closed) in self._refused:
            return True
        if key not in self._hopeful:
            with self._keeping_limits(closed):
                (self._hopeful if self._has_node(attempt, closed.nodes) else self._refused).add(key)
        return key in self._refused

    def _has_node(self, attempt: ForecastAttempt, closed: _Nodes) -> bool:
        """Whether a node takes one of the attempt's pods. Where that is not cheap to say, it is left to `_place`."""
        pod_class = attempt.pod_class
        if pod_class is None:
            if len(attempt.pods) > 1 or (self._cluster.holds and places_for(self._cluster, attempt.pods)):
                return True
            self._steps -= 2 * CHECK_STEPS
            present = present_class(self._cluster, attempt.pods[0])
            if not isinstance(present, PodClass):
                return False
            pod_class = present
        self._steps -= CHECK_STEPS
        return any(node not in closed for node in self._trial.evaluate(pod_class, _SEARCH))

    def _place(self, attempt: ForecastAttempt, closed: _Nodes) -> Sequence[Assignment]:
        """Assume the attempt's pods outside of these nodes, and return where; nothing if they do not fit."""
        cluster, trial, pods = self._cluster, self._trial, attempt.pods
        start = trial.checkpoint()
        cluster.holds.lift(places_for(cluster, pods).values())
        if len(pods) > 1 and attempt.pod_class is not None:
            attempt.may_fit = attempt.may_fit or room_check(cluster, trial, pods, _SEARCH, cluster.nodes)
            self._steps -= 4 * CHECK_STEPS
            if not attempt.may_fit():
                return ()
        found = place_job(cluster, trial, pods, _SEARCH, cluster.nodes.keys() - closed if closed else None)
        self._steps -= max(found.steps, POD_STEPS * len(pods)) + (len(cluster.nodes) // 50 if closed else 0)
        if not found.assignments:
            trial.rollback(start)
        return found.assignments

    def _start(self, attempt: ForecastAttempt, assignments: Sequence[Assignment]) -> None:
        self._leave(attempt)
        self._hopeful.clear()
        self._ranks.clear()
        for one in assignments:
            self._started(one.pod, self._time)
        for pod in attempt.pods:
            if pod.key not in self._starts and (surplus := self._attempts.attempt(attempt.job, (pod,))):
                self._queues[ordering_queue(self._cluster, attempt.job)].append(surplus)

    def _started(self, pod: Pod, time: float) -> None:
        self._starts[pod.key] = time
        is_limited = self._ends_overruns and not is_protected(self._cluster, pod, time)
        if (end := (planned_run_time if is_limited else run_time_of)(self._cluster.jobs, pod).end(time)) is not None:
            insort(self._ends, (max(end.time, time), pod), key=itemgetter(0))
            for line, room in self._reserved.items():
                if room.quota and end.time <= room.lent_until:
                    awaited = (*room.quota.awaited, pod.metadata.uid)
                    self._reserved[line] = room._replace(quota=replace(room.quota, awaited=awaited))

    def _leave(self, attempt: ForecastAttempt) -> None:
        attempt.is_over = True
        if (own := self._reserved.get(attempt.line)) and own.attempt is attempt:
            del self._reserved[attempt.line]
            self._cannot_reserve.clear()

    def _reserve(self, attempt: ForecastAttempt) -> None:
        """Let a job that has waited long enough have the room in which it fits first, if its class has none."""
        is_due = attempt.since + self._reserve_after <= self._time and attempt.kind not in self._cannot_reserve
        if not is_due or attempt.line in self._reserved:
            return
        if not may_add_reservation(attempt.job.queue, [one.attempt.job.queue for one in self._reserved.values()]):
            return
        if room := self._room_for(attempt):
            self._reserved[attempt.line] = room
        else:
            self._cannot_reserve.add(attempt.kind)

    def _room_for(self, attempt: ForecastAttempt) -> _Room | None:
        """Return what the attempt reserves. That is nothing if it needs room in a limit that another has reserved."""
        cluster, pod = self._cluster, attempt.pods[0]
        has_ceiling = cluster.limits.has_ceiling(pod)
        with cluster.limits.waived():
            if isinstance(cluster.limits.verdict(pod), Refusal):
                return None
        demand = cluster.charges.demand(attempt.pods) if has_ceiling else {}
        ceilings = cluster.limits.ceilings(pod, demand)
        full = [one for one in ceilings if one.is_exceeded_by(demand)]
        if self._limits_to_reserve(ceilings, demand) is None:
            return None
        if full and attempt.kind not in self._awaits_limit:
            ending = self._ending_below(full, inf)
            if any(cluster.limits.without(one, ending).is_exceeded_by(demand) for one in full):
                return None
            self._awaits_limit.add(attempt.kind)
        room, assignments = self._first_room(attempt, is_at_limit=bool(full))
        if room is None or not has_ceiling:
            return room
        # Only its places tell the models, and so the limits, that it needs.
        demand = cluster.charges.demand_at(assignments)
        if (kept := self._limits_to_reserve(cluster.limits.ceilings(pod, demand), demand)) is None:
            return None
        awaited = tuple(one.metadata.uid for one in self._ending_below(kept, room.lent_until))
        return room._replace(quota=ReservedQuota(awaited=awaited, ceilings=kept)) if kept else room

    def _limits_to_reserve(self, ceilings: Sequence[Ceiling], demand: Amounts) -> tuple[ReservedCeiling, ...] | None:
        earlier = [kept for one in self._reserved.values() if one.quota for kept in one.quota.ceilings]
        return None if is_behind(ceilings, demand, earlier) else left_to_reserve(ceilings, demand, earlier)

    def _ending_below(self, ceilings: Sequence[Ceiling | ReservedCeiling], until: float) -> list[Pod]:
        """Return the pods under these ceilings that end by then."""
        ends = self._ends[: bisect_right(self._ends, until, key=itemgetter(0))] if ceilings else []
        self._steps -= len(ends) // ATTEMPTS_A_STEP
        pods = (what for _, what in ends if isinstance(what, Pod))
        return [pod for pod in pods if self._is_below(self._cluster.jobs.job_of(pod).charged_queue, ceilings)]

    def _first_room(self, attempt: ForecastAttempt, *, is_at_limit: bool) -> tuple[_Room | None, Sequence[Assignment]]:
        """Return the room in which the attempt fits first, and its places. Nodes that are free sooner stay open."""
        closed = frozenset[str]().union(*(one.nodes for one in self._reserved.values()))
        # A job that never fits must leave steps for the others.
        start, index, floor = self._trial.checkpoint(), 0, self._steps * 3 // 4
        others_until: dict[str, float] = {}
        room, assignments, time, awaits_nodes = None, list[Assignment](), self._time, True
        while index < len(self._ends) and self._steps > floor and room is None:
            if is_at_limit and awaits_nodes:
                awaits_nodes = not self._fits_but_for_limits(attempt, closed, time)
            time = self._ends[index][0]
            for _, what in self._ends[index : bisect_right(self._ends, time, key=itemgetter(0))]:
                if isinstance(what, Pod) and self._is_of_other_queue(what, attempt.job):
                    others_until[self._cluster.placements.node_of(what.key)] = time
            index = self._release(index, time)
            with self._cluster.clock.starting_at(time):
                assignments += self._place(attempt, closed) if self._has_node(attempt, closed) else ()
            if assignments:
                nodes = frozenset(one.node for one in assignments if awaits_nodes)
                last = max((others_until.get(node, -inf) for node in nodes), default=-inf)
                room = _Room(attempt, nodes, time, -inf, last)
        self._trial.rollback(start)
        return room, assignments

    def _fits_but_for_limits(self, attempt: ForecastAttempt, closed: _Nodes, time: float) -> bool:
        start = self._trial.checkpoint()
        with self._cluster.limits.waived(), self._cluster.clock.starting_at(time):
            # For a single pod, a node that takes it is proof enough.
            fits = self._has_node(attempt, closed) and (len(attempt.pods) == 1 or bool(self._place(attempt, closed)))
        self._trial.rollback(start)
        return fits


class ForecastAttempts:
    """The maker of attempts. It counts the `steps` of that, and of first evaluating their classes on the nodes."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._kinds: dict[Hashable, tuple[int, str, Amounts]] = {}
        self._classes: set[PodClass] = set()
        self._has_windows = cluster.depends_on_start
        """Whether classes change with the time."""
        self.steps = 0
        self.is_cut = False

    def by_queue(self, waiting: Collection[WaitingJob], steps: int) -> dict[str, list[ForecastAttempt]]:
        """Return the attempts of each queue. If the steps do not suffice, those of the front of every queue."""
        positions, found = JobPositions(self._cluster), list[tuple[JobSortKey, ForecastAttempt]]()
        for job, pods, is_first in self._batches(sorted(waiting, key=lambda one: one.position)):
            if self.steps > steps:
                self.is_cut = True
                break
            if (attempt := self.attempt(job, pods)) is not None:
                place = positions.sort_key(pods[0], 0.0)
                attempt.sort_key = place if is_first else place._replace(fullness=Fullness.ABOVE_MINIMUM)
                found.append((attempt.sort_key, attempt))
        ordered = sorted(found, key=lambda one: one[0][1:])
        return grouped((ordering_queue(self._cluster, attempt.job), attempt) for _, attempt in ordered)

    def attempt(self, job: Job, pods: Sequence[Pod]) -> ForecastAttempt | None:
        """Return the attempt of these pods; None if they wait for something that the end of no pod brings."""
        cluster, pod = self._cluster, pods[0]
        classes = [one for one in map(self._class_of, pods) if not isinstance(one, Refusal)]
        if not classes:
            return None
        first, has_places = classes[0], bool(places_for(cluster, pods))
        is_stable = not (has_places or first.local or pod.has_storage or cluster.limits.has_ceiling(pod))
        is_unique = has_places or (job.is_gang and cluster.jobs.tally(job).counts.total() > 0)
        equivalence = (
            pod.key if is_unique else None,
            waiting_terms(cluster, job, pod).quota,
            job.root,
            self._has_windows and frozenset(map(cluster.run_terms_of, pods)),
            *classes,
        )
        if equivalence not in self._kinds:
            demand = cluster.reservations.demand_of(job, pod)
            self._kinds[equivalence] = len(self._kinds), reservation_class(cluster, pod), demand
        kind, reserves_as, demand = self._kinds[equivalence]
        return ForecastAttempt(
            job=job,
            pods=pods,
            kind=kind,
            line=reserves_as,
            pod_class=first if is_stable and not self._has_windows and classes.count(first) == len(pods) else None,
            has_devices=any(one.has_devices for one in classes),
            demand=demand,
            run_time=run_time_of(cluster.jobs, pod),
            since=seconds_of(cluster.jobs.queued_at(pod)),
        )

    def _batches(self, waiting: Sequence[WaitingJob]) -> Iterator[tuple[Job, Sequence[Pod], bool]]:
        """Yield the pods of each attempt, and whether it is its job's first. A promise or a new node needs none."""
        cluster = self._cluster
        for job, _, pending in waiting:
            pods = [pod for pod in pending if not has_place_ahead(cluster, pod)]
            if pods and (others := other_members(cluster, pods[0])):
                yield from [(job, (pods[0], *others), True)] if len(pods) == len(pending) else ()
            else:
                yield from ((job, (pod,), pod is pending[0]) for pod in pods)

    def _class_of(self, pod: Pod) -> PodClass | Refusal:
        """Return the pod's class, whatever its queue's limits say now."""
        cluster = self._cluster
        claims = usable_claims(cluster, pod)
        found = claims if isinstance(claims, Refusal) else cluster.pod_classes.class_of(pod, claims, cluster.classes)
        self.steps += CLASS_STEPS
        if isinstance(found, PodClass) and (local := found.local or found) not in self._classes:
            self._classes.add(local)
            self.steps += len(cluster.nodes) // 2
        return found


def has_place_ahead(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod waits for victims to leave or for a new node, rather than for its attempt."""
    return cluster.placements.promise_of(pod.metadata.uid) is not None or any(cluster.inventory.nominated_to(pod))
