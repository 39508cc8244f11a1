"""Reserves room for jobs that have waited long, as in EASY backfilling. A reservation gives no right to evict.

Overdue jobs are classed by queue and kind of hardware. After each change that matters, the job of each class that is
first in queue order is reviewed: it gets a hold on each node of the room that will be free soonest. Jobs that end
earlier may still use that room (`fit/backfill.py`). Another hold keeps room in the limits of its queues, and is the
only one while these are short for longer than the nodes. A reservation that no review renews ends, so none can leak.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from enum import Enum, auto
from functools import partial
from itertools import chain, count
from math import inf

import msgspec
from msgspec.structs import replace

from dra_deprecated.old_members import OldAttribute
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.cycle.allocate import other_members
from dra_scheduling.cycle.holds.overdue_jobs import OverduePods, RefusedPod, ReviewOrder, was_refused
from dra_scheduling.cycle.holds.reservation_holds import holds_for, is_more_open, lent_until_end_of
from dra_scheduling.cycle.holds.room_choice import KeptRoom, NoRoom, ReservingJob, RoomChoice, RoomMeans, is_tried
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.cycle.pending.scheduling_queue import SchedulingQueue
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.cycle.search_policy import REVIEW_STEPS, next_review
from dra_scheduling.fit.reserved_devices import devices_of
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.run_times import end_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import (
    COOLDOWN,
    QUOTA,
    Beneficiary,
    Hold,
    ReservationTerms,
    ReservedCeiling,
    ReservedQuota,
    whole_amounts,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod, claim_keys
from dra_scheduling.provisioning import nominated_nodeclaim
from dra_scheduling.state.assignments import Assignment, Nominated, Outcome, OutOfBudget, Unschedulable
from dra_scheduling.victims.actions import ineligible
from dra_scheduling.victims.borrowers import is_protected
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import Preemptor, waiting_preemptor
from dra_scheduling.victims.room_times import OVERDUE_SECONDS, FreeRoom, RoomTimes
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

MOST_RESERVATIONS, MOST_WITH_QUEUES = 8, 32
"""Beyond the first number, only queues that have no reservation get one."""
STALL_SECONDS = 12 * 3_600.0
"""If none of the awaited pods ends for so long, or for as long as the job had waited before, they count as staying."""
RELEASE_SECONDS = 120.0
"""For so long a review waits for the devices of a pod that has ended."""
MOST_PASSES = 3
"""After so many pods of other queues have delayed a job, it does not wait for such pods alone."""
JOB_STEPS = 100
_NO_EVICTION = EvictionSettings(mode=EvictionMode.OFF)
_CHANGES_NODES = ClusterEvent.NODE | ClusterEvent.SLICES | ClusterEvent.CLASSES | ClusterEvent.QUEUES
_FREES = ClusterEvent.ROOM | ClusterEvent.DEVICES


class ReserveState(Value, frozen=True, kw_only=True):
    """Everything that is remembered, for a snapshot."""

    refused: tuple[RefusedPod, ...] = ()
    jobs: tuple[ReservingJob, ...] = ()
    staying: tuple[str, ...] = ()
    called: dict[str, bool] = msgspec.field(default_factory=dict)
    due: float | None = None
    busy_until: float = 0.0
    is_starting: bool = False


class _Review(Enum):
    RESERVED = auto()
    WAITS = auto()
    """The job is about to start, or the room that it needs is reserved for an earlier one. It keeps its position."""
    CANNOT = auto()


class _Round(msgspec.Struct):
    """The reviews at one time, and the nodes that they have `taken`, each with the queue of its job."""

    now: float
    steps: int = 0
    taken: dict[str, str] = {}
    kept: dict[JobKey, str] = {}
    """The queue of each job that keeps its reservation."""
    ceilings: list[ReservedCeiling] = []


class Reservations(LoopPart):
    """The part that makes, moves and ends reservations. With negative `seconds` it only ends those that it finds."""

    before_turn = OldAttribute("before_attempt")

    def __init__(  # noqa: PLR0913 - the parts of the loop
        self,
        cluster: Cluster,
        queue: SchedulingQueue,
        occupants: Callable[[], Occupants],
        seconds: float,
        state: ReserveState,
        *,
        reporter: CycleReporter,
        outdate_plans: Callable[[ClusterEvent], None] | None = None,
        eviction: EvictionSettings = _NO_EVICTION,
        removes_nodes: bool = False,
    ) -> None:
        """`outdate_plans` has refused pods planned for again. It is None if no nodes are made."""
        self._outdate_plans, self._is_starting = outdate_plans, state.is_starting
        self._cluster, self._book, self._reserved = cluster, cluster.holds, cluster.reservations
        self._queue, self._occupants, self._reporter, self._is_on = queue, occupants, reporter, seconds >= 0
        self._overdue = OverduePods(cluster, seconds, state.refused)
        self._jobs = {one.job: one for one in state.jobs}
        self._staying = frozenset(state.staying)
        """The UIDs of the pods that a reservation has awaited for too long."""
        self._called = dict(state.called)
        """By UID, the pods that were given an attempt because their room seems free, and whether they were refused.

        Each gets one such attempt, or the refusals of two jobs would have each other reviewed without end.
        """
        self._due = inf if state.due is None else state.due
        self._busy_until = state.busy_until
        by_trial = replace(eviction, consolidation=False, steps=REVIEW_STEPS)
        self._means = RoomMeans(by_trial, launches_nodes=outdate_plans is not None, removes_nodes=removes_nodes)
        self._reserved.is_protected = partial(is_protected, cluster)
        cluster.jobs.watchers.append(self._regrouped)
        cluster.jobs.time_watchers.append(self._retimed)

    def saved(self) -> Mapping[str, object]:
        """Return the refused pods, and what is known of the reservations beside their holds."""
        state = ReserveState(
            refused=tuple(one for _, one in sorted(self._overdue.pods.items())),
            jobs=tuple(one for _, one in sorted(self._jobs.items())),
            staying=tuple(sorted(self._staying)),
            called=dict(self._called),
            due=None if self._due == inf else self._due,
            busy_until=self._busy_until,
            is_starting=self._is_starting,
        )
        return {"reserve": state}

    def advance(self, now: float) -> None:
        """Let the rules know the time, from which they tell whether a pod ends in time."""
        self._reserved.now = now

    def set_leading(self, now: float, *, is_leading: bool) -> None:  # noqa: ARG002  part of the protocol
        """Take the reservations from the book again after another replica may have changed them."""
        self._is_starting = is_leading and self._is_on
        if not is_leading:
            self._jobs.clear()

    @hears(Pod, foreign=False)
    def before_change(self, change: ObservedChange) -> None:
        """Follow the pods on reserved nodes, and those that a queue's room awaits."""
        pod = change.before
        if not self._jobs or not isinstance(pod, Pod) or not isinstance(change.value, Pod):
            return
        if (change.is_removed or change.value.is_finished) and not pod.is_finished:
            for key, one in self._reserved.quotas.items():
                if one.quota and pod.metadata.uid in one.quota.awaited and (known := self._jobs.get(JobKey(*key))):
                    progress = known.progress if self._reserved.is_borrower(pod, one.quota.terms) else change.now
                    self._jobs[known.job] = replace(known, progress=progress)
        hold = self._reserved.on(pod.spec.node_name or change.value.spec.node_name)
        if hold is None or hold.reservation is None or (job := self._jobs.get(JobKey(*hold.beneficiary))) is None:
            return
        self._due = 0.0
        if (change.is_removed or change.value.is_finished) and not pod.is_finished:
            claims = (*claim_keys(pod).values(), *(one.key for one in self._cluster.claims.special_claims_of(pod)))
            room = hold.reservation
            is_progress = pod.metadata.uid in room.awaited and not self._reserved.is_borrower(pod, room.terms)
            progress = change.now if is_progress else job.progress
            # Other devices may be free first now.
            job = replace(job, counted={}) if room.devices else job
            self._jobs[job.job] = replace(job, progress=progress, releasing=job.releasing + claims, released=change.now)

    @hears(Pod, Node, wakes=True, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:
        """Note whether a review is due."""
        if not self._overdue.pods:
            return
        if isinstance(pod := change.value, Pod) and (change.is_removed or not self._cluster.is_pending(pod)):
            self._drop(pod.metadata.uid)
        if wake & _CHANGES_NODES or (change.is_removed and isinstance(change.value, Node)):
            self._invalidate()
        elif wake & _FREES and (self._jobs or self._called):
            self._due = 0.0
        if wake & ClusterEvent.SUPPLY and any(one.node_pools for one in self._reserved.quotas.values()):
            self._due = 0.0

    def note(self, outcome: Outcome | Nominated, now: float) -> None:
        """Follow a pod's outcome. Only a pod that gets neither a place, nor victims, nor a new node may reserve."""
        uid = outcome.pod.metadata.uid
        if isinstance(outcome, Nominated) and self._keeps_room(outcome.pod):
            return
        if self._jobs and isinstance(outcome, Assignment):
            self._placed(outcome, now)
        if isinstance(outcome, Unschedulable) and self._is_on:
            if self._overdue.refused(outcome.pod, now) or self._called.get(uid) is False:
                self._due = 0.0
            if uid in self._called:
                self._called[uid] = True
            self._note_refusal(outcome.pod)
        elif self._overdue.pods and not isinstance(outcome, OutOfBudget):
            self._drop(uid)

    def _note_refusal(self, pod: Pod) -> None:
        """Have a review judge a refused attempt to take room back. Another job may have passed just before it."""
        known = self._jobs.get(self._cluster.jobs.job_of(pod).key) if self._jobs else None
        if known is not None and known.is_refused is False:
            self._jobs[known.job], self._due = replace(known, is_refused=True), 0.0

    def _keeps_room(self, pod: Pod) -> bool:
        """Whether the pod's job has reserved room that it needs besides new nodes, for as long as these take."""
        known = self._jobs.get(self._cluster.jobs.job_of(pod).key) if self._jobs else None
        if known is None or not self._cluster.is_pending(pod):
            return False
        hold = self._reserved.quotas.get(known.job)
        has_limit = hold and hold.quota and not all(one.is_quota for one in hold.quota.ceilings)
        # Until it is bound the job is not charged, so pods on present nodes would take its queue's room.
        return known.needs_new_nodes or bool(has_limit and nominated_nodeclaim(self._cluster, pod))

    def before_attempt(self, pod: Pod, now: float) -> None:
        """Let the next job reserve as soon as one has started, before later jobs take the room that is free."""
        if not self._overdue.pods and not self._reserved.terms:
            return
        if self._due <= now:
            own = self._overdue.pods.get(pod.metadata.uid)
            if own is None or own.turn is None or self._overdue.first(own.line) is not own:
                self.update(now)
        if self._reserved.terms and self._cluster.queues:
            # The shares are not to be read during a trial.
            self._reserved.closed_to(pod)

    def stop_reviews(self) -> None:
        """Neither make nor move reservations any more. This is for a simulation that gives only some jobs a turn."""
        self._busy_until, self._is_starting = inf, False

    def next_time(self) -> float | None:
        """Return when a pod has waited long enough, or a review is due."""
        due = 0.0 if self._reserved.terms.keys() - self._jobs.keys() else self._due
        joins = self._overdue.next_time()
        first = min(max(due, self._busy_until), inf if joins is None else joins)
        return None if first == inf else first

    @property
    def has_work(self) -> bool:
        """Whether a job has a reservation or may get one."""
        return bool(self._overdue.pods or self._reserved.terms) or self._due != inf or self._is_starting

    def update(self, now: float) -> None:
        """Review the first job of each class, if anything has changed and reviews have not taken too much time."""
        if not self.has_work:
            return
        if self._is_starting:
            self._find_refused(now)
        self._adopt(now)
        if self._overdue.advance(now):
            self._due = 0.0
        if now < max(self._due, self._busy_until):
            return
        self._due, current = inf, _Round(now)
        self._staying = frozenset(filter(self._cluster.placements.takes_room, self._staying))
        self._called = {uid: is_refused for uid, is_refused in self._called.items() if uid in self._overdue.pods}
        with self._reserved.waived():
            is_complete = self._review_firsts(current)
        if not is_complete or self._jobs.keys() - current.kept:
            self._due = 0.0
        if is_complete:
            self._end(self._jobs.keys() - current.kept)
        self._busy_until = next_review(self._busy_until, now, current.steps)

    def _find_refused(self, now: float) -> None:
        """Take over the pods that an earlier leader has refused, so that they reserve before any pod is placed."""
        cluster, self._is_starting = self._cluster, False
        for pod in filter(was_refused, cluster.pending()):
            if cluster.placements.promise_of(pod.metadata.uid) is None and not nominated_nodeclaim(cluster, pod):
                self._overdue.refused(pod, now)

    def _adopt(self, now: float) -> None:
        """Take over the reservations of an earlier leader, whose jobs have waited long enough already."""
        for key in sorted(JobKey(*one) for one in self._reserved.terms.keys() - self._jobs.keys()):
            group, lone = self._cluster.jobs.get(key), self._cluster.pod(ObjectKey(key.namespace, key.name))
            members = self._cluster.jobs.members(group) if group else [lone] if lone else []
            pods = list(filter(self._cluster.is_pending, members)) if self._is_on else []
            for pod in pods:
                self._overdue.drop(pod.metadata.uid)
                self._overdue.refused(pod, now, is_due=True)
            rooms = filter(None, (one.reservation for one in self._reserved.holds_of(key)))
            passers = tuple(dict.fromkeys(uid for room in rooms for uid in room.passers))
            self._jobs[key], self._due = ReservingJob(job=key, pod="", progress=now, passers=passers), 0.0

    def _placed(self, placed: Assignment, now: float) -> None:
        """Follow a pod that takes a reserved node, or the quota with which a job would take lent room back."""
        hold, pod, jobs = self._reserved.on(placed.node), placed.pod, self._cluster.jobs
        if any(one.may_reclaim and one.queue == jobs.job_of(pod).queue for one in self._reserved.terms.values()):
            self._due = 0.0
        if hold is None or (room := hold.reservation) is None or not (job := self._jobs.get(JobKey(*hold.beneficiary))):
            return
        terms, end = room.terms, end_of(jobs, pod, now)
        if not room.devices.keys().isdisjoint(devices_of(allocations_of(placed))):
            job = replace(job, counted={})
        is_late = end is None or terms.lent_until is None or terms.lent_until < end.time
        is_foreign = self._cluster.queues and jobs.job_of(pod).queue != terms.queue
        is_foreign = is_foreign and not jobs.is_needed_by_running_job(pod)
        if (
            is_late
            and is_foreign
            and pod.metadata.uid not in job.passers
            and not self._reserved.is_borrower(pod, terms)
        ):
            older = filter(self._cluster.placements.takes_room, job.passers[:-MOST_PASSES])
            job = replace(job, passers=(*older, *job.passers[-MOST_PASSES:], pod.metadata.uid))
        self._jobs[job.job] = job

    def _drop(self, uid: str) -> None:
        self._called.pop(uid, None)
        if self._overdue.drop(uid):
            self._due = 0.0
            self._end([key for key, one in self._jobs.items() if one.pod == uid])

    def _regrouped(self, pods: Iterable[Pod]) -> None:
        if self._overdue.pods and any(pod.metadata.uid in self._overdue.pods for pod in pods):
            self._invalidate()

    def _retimed(self, pods: Iterable[Pod]) -> None:
        if self._jobs and (self._reserved.quotas or any(self._reserved.on(pod.spec.node_name) for pod in pods)):
            self._due = 0.0

    def _invalidate(self) -> None:
        """Have the rules asked again at the next review."""
        self._jobs = {key: replace(one, counted={}) for key, one in self._jobs.items()}
        for first in filter(None, (self._overdue.pods.get(one.pod) for one in self._jobs.values())):
            if first.place:
                self._overdue.note_place(first.uid, first.place, None)
        self._due = 0.0

    def _review_firsts(self, current: _Round) -> bool:
        """Review the first jobs in the order in which they are served; return whether the steps sufficed."""
        firsts = self._overdue.firsts()
        order, failed_steps = ReviewOrder(self._cluster, firsts), 0
        current.steps += len(firsts)
        for first, pod in order:
            if not may_add_reservation(self._cluster.jobs.job_of(pod).queue, current.kept.values()):
                continue
            if failed_steps > REVIEW_STEPS:
                return False
            pods, before = (pod, *other_members(self._cluster, pod)), current.steps
            current.steps += JOB_STEPS + len(pods)
            try:
                review = self._review(first, pods, current)
            except Exception as error:  # noqa: BLE001  whatever it is, it concerns this job alone
                self._reporter.failed(Phase.ALLOCATE, error, (pod,))
                review = _Review.CANNOT
            if review is _Review.CANNOT:
                failed_steps += current.steps - before
                self._overdue.pause((one.metadata.uid for one in pods), current.now)
                self._called.pop(first.uid, None)
                if following := self._overdue.first(first.line):
                    order.add(following)
        return True

    def _review(self, first: RefusedPod, pods: Sequence[Pod], current: _Round) -> _Review:
        cluster, now = self._cluster, current.now
        job = cluster.jobs.job_of(pods[0])
        if job.key in current.kept:
            return _Review.WAITS
        if (preemptor := waiting_preemptor(cluster, pods)) is None:
            return _Review.CANNOT
        if (known := self._jobs.get(job.key)) is not None:
            if now < (until := self._awaits_devices_until(known)):
                return self._keep(job.key, current, until)
            if self._give_up_on_pods(known, first, now) is _Review.CANNOT:
                return _Review.CANNOT
        times = RoomTimes(self._occupants(), preemptor, now, self._staying, first.since)
        times.assume_evicted(first.place.victims if first.place and is_tried(first, now) else ())
        try:
            if any(queue == job.queue and node in times.nodes for node, queue in current.taken.items()):
                return _Review.WAITS
            return self._choose(first, preemptor, times, current)
        finally:
            current.steps += times.steps

    def _choose(self, first: RefusedPod, preemptor: Preemptor, times: RoomTimes, current: _Round) -> _Review:
        known, now = self._jobs.get(key := preemptor.job.key), current.now
        choice = RoomChoice(self._occupants(), preemptor, times, known, self._means)
        lack = choice.count(self._closed(first, preemptor, current), current.ceilings)
        if lack is None:
            if not choice.is_free:
                self._called.pop(first.uid, None)
            elif not self._called.get(first.uid):
                # Its attempt costs less than a trial, and usually ends the matter.
                self._called[first.uid] = False
                self._queue.retry(preemptor.pods[:1], now)
                return self._keep(key, current, now + OVERDUE_SECONDS) if known else _Review.WAITS
        found = choice.with_later_place(lack or choice.confirm(), first, self._overdue)
        match found:
            case KeptRoom():
                return self._reserve(first, preemptor, found, current)
            case NoRoom.COUNT_AGAIN:
                return self._choose(self._overdue.pods[first.uid], preemptor, times, current)
            case NoRoom.NODES_COMING:
                return self._keep(key, current, now + OVERDUE_SECONDS)
            case NoRoom.NODES_TAKEN | NoRoom.LIMIT_TAKEN:
                return _Review.WAITS
            case NoRoom.NO_NODES | NoRoom.OVER_LIMIT:
                return _Review.CANNOT

    def _closed(self, first: RefusedPod, preemptor: Preemptor, current: _Round) -> set[str]:
        """Return the nodes of the reservations that the job does not displace."""
        closed = set(current.taken)
        for key, other in self._jobs.items():
            terms, holder = self._reserved.terms.get(key), self._overdue.pods.get(other.pod)
            is_behind = holder is not None and holder.line == first.line
            if terms is None or key == preemptor.job.key or is_behind:
                continue
            if not self._reserved.outranks(preemptor.job, preemptor.pods[0], terms):
                closed.update(one.node for one in self._reserved.holds_of(key))
        return closed

    def _awaits_devices_until(self, job: ReservingJob) -> float:
        """Return until when the devices of pods that have left are waited for. They would seem taken for good."""
        claims = filter(None, map(self._cluster.claims.get, job.releasing))
        released = job.released + RELEASE_SECONDS if any(one.status.allocation for one in claims) else 0.0
        own = {one.node for one in self._reserved.holds_of(job.job)}
        return max([released, *(one.until or 0.0 for one in self._book.of_kind(COOLDOWN) if one.node in own)])

    def _lapses_at(self, job: ReservingJob, first: RefusedPod) -> float:
        terms = self._reserved.terms.get(job.job)
        start = max(job.progress, (terms and terms.lent_until) or 0.0)
        return start + max(STALL_SECONDS, job.progress - first.since)

    def _give_up_on_pods(self, job: ReservingJob, first: RefusedPod, now: float) -> _Review | None:
        """Count the awaited pods as staying once they have stalled for too long, or all have passed the job."""
        is_stalled = now >= self._lapses_at(job, first)
        if not is_stalled and (len(job.passers) < MOST_PASSES or self._reserved.keeps_quota(job.job)):
            return None
        rooms = (one.reservation or one.quota for one in self._book.held_for(job.job))
        awaited = {uid for room in rooms if room for uid in room.awaited if self._cluster.placements.takes_room(uid)}
        if terms := self._reserved.terms.get(job.job):
            pods = filter(None, map(self._cluster.placements.pod_with, awaited))
            awaited = {pod.metadata.uid for pod in pods if not self._reserved.is_borrower(pod, terms)}
        if not is_stalled and not (awaited and awaited.issubset(job.passers)):
            return None
        self._staying |= awaited
        self._jobs[job.job] = replace(job, progress=now)
        return None if awaited else _Review.CANNOT

    def _keep(self, key: JobKey, current: _Round, until: float) -> _Review:
        current.kept[key] = self._reserved.terms.get(key, ReservationTerms()).queue
        holds = self._reserved.holds_of(key)
        current.taken |= {one.node: one.reservation.terms.queue for one in holds if one.reservation}
        if (hold := self._reserved.quotas.get(key)) and hold.quota:
            current.ceilings += hold.quota.ceilings
        self._due = min(self._due, until)
        return _Review.RESERVED

    def _reserve(self, first: RefusedPod, preemptor: Preemptor, kept: KeptRoom, current: _Round) -> _Review:
        key, now = preemptor.job.key, current.now
        room = kept.room if kept.has_nodes else FreeRoom({}, {})
        before = {one.node: one for one in self._reserved.holds_of(key)}
        displaced = {one.beneficiary for one in filter(None, map(self._reserved.on, room.pods))} - {key}
        self._end(JobKey(*one) for one in displaced)
        former, terms = self._reserved.terms.get(key), self._terms(preemptor, kept)
        last = self._jobs.get(key)
        must_evict = last is not None and last.lends and _must_evict(last, preemptor, kept, now)
        lends = last is None or (last.lends and not (must_evict and last.is_refused))
        may_evict = self._reserved.may_evict and not (
            kept.has_nodes and any(one.node_claims for one in kept.node_pools)
        )
        terms = replace(terms, takes_back=lends and may_evict and ineligible(preemptor, now) is None)
        self._book.end(*(one for node, one in before.items() if node not in room.pods))
        passers = last.passers if last else ()
        holds = holds_for(key, room, terms, before, passers)
        self._book.put(*(one for one in holds if one != before.get(one.node)))
        self._keep_quota(key, kept, lent_until_end_of(terms, kept.awaited) if kept.is_quota_first else terms)
        if former is not None and is_more_open(terms, former):
            self._book.wake(ClusterEvent.NODE)
        known, is_moved = self._jobs.get(key), before.keys() != room.pods.keys()
        progress = now if known is None or is_moved else known.progress
        counted = dict(kept.room.pods) if kept.room.is_counted else {}
        is_short = 0 < sum(room.pods.values()) < preemptor.count
        job = self._jobs[key] = ReservingJob(
            job=key,
            pod=first.uid,
            progress=progress,
            counted=counted,
            needs_new_nodes=is_short or kept.may_launch,
            passers=passers,
            lends=lends,
            is_refused=False if must_evict and lends else None,
        )
        # A plan's refusal is kept however much room comes free.
        if (is_due := is_short and room.time == -inf and former != terms) and self._outdate_plans:
            self._outdate_plans(ClusterEvent.SUPPLY)
        if is_moved or is_due or known is None or (must_evict and known.is_refused is None):
            self._queue.retry(preemptor.pods[:1], now)
        is_ahead = terms.lent_until is not None and now < terms.lent_until
        again = (terms.lent_until if is_ahead and terms.lent_until else now) + OVERDUE_SECONDS + 1
        return self._keep(key, current, min(again, self._lapses_at(job, first)))

    def _keep_quota(self, key: JobKey, kept: KeptRoom, terms: ReservationTerms) -> None:
        before = self._reserved.quotas.get(key)
        pools = kept.node_pools if kept.has_nodes else ()
        if not kept.ceilings and not pools:
            self._book.end(*filter(None, (before,)))
            return
        awaited = tuple(sorted(one.occupant.uid for one in kept.awaited))
        old = before.quota.awaited if before and before.quota else ()
        # The end of a pod is not worth a write.
        awaited = old if tuple(filter(self._cluster.placements.takes_room, old)) == awaited else awaited
        nodes = kept.room.pods
        hold = Hold(
            kind=QUOTA,
            id=f"{key.kind} {key.name}",
            node=before.node if before and (before.node in self._cluster.nodes or not nodes) else min(nodes),
            reason=f"for {key}",
            beneficiary=Beneficiary(*key),
            quota=ReservedQuota(terms=terms, awaited=awaited, ceilings=kept.ceilings, node_pools=pools),
        )
        if hold != before:
            self._book.put(hold)
        if before is not None and hold != before:
            self._book.wake(ClusterEvent.CHARGES)

    def _terms(self, preemptor: Preemptor, kept: KeptRoom) -> ReservationTerms:
        job, room = preemptor.job, kept.room
        used = {terms.number for key, terms in self._reserved.terms.items() if key != job.key}
        own = self._reserved.terms.get(job.key)
        # Without a trial, the job is as it was.
        demand = own.demand if own and not room.assignments else self._reserved.demand_of(job, preemptor.pods[0])
        awaited = list(chain(*room.awaited.values()) if kept.has_nodes else kept.awaited)
        ending = [one.occupant.pod for one in awaited if one.occupant.job.queue == job.queue] if demand else []
        terms = ReservationTerms(
            number=own.number if own and own.number not in used else next(n for n in count() if n not in used),
            queue=job.queue,
            priority=job.priority,
            demand=dict(demand),
            is_in_quota=kept.is_in_quota,
            may_reclaim=self._reserved.fits_quota(job.queue, whole_amounts(dict(demand)), ending),
        )
        return lent_until_end_of(terms, awaited)

    def _end(self, keys: Iterable[JobKey]) -> None:
        for key in sorted(keys):
            self._jobs.pop(key, None)
            self._book.end(*(one for one in self._book.held_for(key) if one.reservation or one.quota))


def may_add_reservation(queue: str, reserving: Collection[str]) -> bool:
    """Whether a job of this queue may reserve, given the queue of each job that does."""
    return len(reserving) < (MOST_RESERVATIONS if queue in reserving else MOST_WITH_QUEUES)


def _must_evict(job: ReservingJob, preemptor: Preemptor, kept: KeptRoom, now: float) -> bool:
    """Whether borrowers or victims are in the job's way, and nothing else. New nodes get the time to come."""
    is_due = sum(kept.room.pods.values()) >= preemptor.count or now >= job.progress + OVERDUE_SECONDS
    ends = [*chain(*kept.room.awaited.values()), *kept.awaited]
    return is_due and all(one.time == -inf for one in ends) and any(one.occupant.hold is None for one in ends)
