"""Moves a gang at once if it cannot be repaired where it runs, and fits elsewhere.

Its running members are evicted like those of a stale gang, and their new places are held for their replacements.
"""

import math
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SECONDS_PER_POD, SearchBudget
from dra_scheduling.basics.reasons import ClusterEvent, in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import place_hold
from dra_scheduling.cycle.allocate import RELEASED
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.evictions.eviction_tracker import DecidedEvictions
from dra_scheduling.cycle.holds.held_moves import GANG_MOVE, is_moving, needless_moves
from dra_scheduling.cycle.part import LoopPart, ObservedChange
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.cycle.search_policy import POD_STEPS
from dra_scheduling.cycle.timers import SearchDeadlines
from dra_scheduling.gangs.lost_places import former_of, has_grown, is_alive, standing_in
from dra_scheduling.gangs.relocation import NewPlace, Relocation, find_relocation
from dra_scheduling.jobs.families.built_in import LONGEST_BACKOFF_SECONDS
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN, is_stand_in
from dra_scheduling.jobs.staleness import grace_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import LONGEST_WAIT_SECONDS, MOVE, Hold
from dra_scheduling.model.eviction_events import EvictionCause
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import is_being_evicted
from dra_scheduling.victims.promises import EVICTIONS_A_SECOND, MARGIN_SECONDS, end_of

AGAIN_SECONDS = 10.0
"""Between two searches for one gang if nothing is released, and after the last check has refused."""
RETRY_SECONDS = 120.0
"""After a move whose evictions did not happen. Otherwise a webhook that refuses them would keep the places for ever."""
SMALL_GANG, SECONDS_A_MEMBER = 16, 0.01
"""A small gang is searched for after each release, before other jobs have a turn. A larger one pauses by its size."""
MAY_FIT = RELEASED | ClusterEvent.NODE | ClusterEvent.SLICES | ClusterEvent.CHARGES
SHOWN_NODES = 3


class GangMoveState(Value, frozen=True):
    """By gang, when it is searched for next, and from when on a release brings that forward."""

    times: tuple[tuple[JobKey, float, float], ...] = ()


class GangMoves(LoopPart):
    """Serves the `blocked` repairs. `grace` is as for `StaleGangs`; `lost_places` returns the replacement holds."""

    def __init__(  # noqa: PLR0913 - the parts of the loop
        self,
        cluster: Cluster,
        grace: float | None,
        evictions: DecidedEvictions,
        lost_places: Callable[[JobKey], Sequence[Hold]],
        state: GangMoveState,
        *,
        deadlines: SearchDeadlines,
        reporter: CycleReporter,
    ) -> None:
        self._cluster, self._grace, self._evictions, self._lost_places = cluster, grace, evictions, lost_places
        self._deadlines, self._reporter = deadlines, reporter
        self._times = {key: (due, earliest) for key, due, earliest in state.times}
        if grace is not None:
            cluster.repairs.watchers.append(self._blocked)

    def saved(self) -> Mapping[str, object]:
        """Return the times of the searches."""
        return {"gang_moves": GangMoveState(tuple((key, *times) for key, times in self._times.items()))}

    def next_time(self) -> float | None:
        """Return when a gang is searched for next."""
        return min(due for due, _ in self._times.values()) if self._times else None

    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Note that room may have become free."""
        if self._times and wake & MAY_FIT:
            self._times = {key: (earliest, earliest) for key, (_, earliest) in self._times.items()}

    def decide(self, now: float) -> tuple[EvictionRequest, ...]:
        """Return the gangs that move, those of higher priority first. They have passed the last check."""
        if self._cluster.holds.count_of(MOVE):
            # In a gang's turn some of its holds are lent, and would outlast the others.
            self._cluster.holds.end(*needless_moves(self._cluster))
        if not self._times:
            return ()
        jobs, blocked = self._cluster.jobs, self._cluster.repairs.blocked
        self._times = {key: times for key, times in self._times.items() if key in blocked and jobs.get(key)}
        due = filter(None, (jobs.get(key) for key, (when, _) in self._times.items() if when <= now))
        found: list[EvictionRequest] = []
        for job in sorted(due, key=lambda one: one.rank):
            size = jobs.size(job)
            self._times[job.key] = (now + AGAIN_SECONDS, now + (size > SMALL_GANG) * size * SECONDS_A_MEMBER)
            try:
                found += self._move(job, now) if self._may_move(job) else ()
            except Exception as error:  # noqa: BLE001  whatever it is, it concerns this gang alone
                self._reporter.failed(Phase.ALLOCATE, error, ())
            if is_moving(self._cluster, job.key):
                self._times[job.key] = (now + RETRY_SECONDS, now + RETRY_SECONDS)
        return tuple(found)

    def _blocked(self, key: JobKey) -> None:
        if (job := self._cluster.jobs.get(key)) is not None and self._has_staleness(job):
            self._times[key] = (0.0, 0.0)

    def _has_staleness(self, job: Job) -> bool:
        return self._grace is not None and grace_of(job, self._grace) < math.inf

    def _may_move(self, job: Job) -> bool:
        """Whether the gang may be evicted at all, and nothing else is under way for it."""
        cluster, tally = self._cluster, self._cluster.jobs.tally(job)
        members = cluster.jobs.members(job)
        return (
            self._has_staleness(job)
            and not (tally.victims or tally.being_bound or is_moving(cluster, job.key))
            and not any(is_stand_in(pod) or cluster.placements.promise_of(pod.metadata.uid) for pod in members)
            and not is_being_evicted(cluster, job.key)
            and not has_grown(cluster, job)
        )

    def _move(self, job: Job, now: float) -> Iterator[EvictionRequest]:
        cluster = self._cluster
        pending = list(filter(cluster.is_pending, cluster.jobs.members(job)))
        budget = SearchBudget(steps=POD_STEPS, is_late=self._deadlines.start(SECONDS_PER_POD))
        with standing_in(cluster, self._not_replaced(job, pending)) as stand_ins:
            own = [pod for pod in stand_ins if cluster.jobs.job_of(pod).key == job.key]
            found = find_relocation(cluster, job, [*pending, *own], budget)
        if found is None:
            return
        nodes = in_short(sorted({one.place.node for one in found.places}), SHOWN_NODES)
        message = f"{job.key} has lost a member that cannot be replaced where it runs, and moves to {nodes}"
        gang = EvictionRequest(job.key, tuple(found.pods), message, EvictionCause.GANG_MOVED)
        self._times[job.key] = (now + AGAIN_SECONDS, now + AGAIN_SECONDS)
        if self._evictions.passes(gang, now):
            until = self._end_of(job, found, now)
            cluster.holds.put(*(self._hold_of(job, one, until) for one in found.places))
            yield gang

    def _not_replaced(self, job: Job, pending: Sequence[Pod]) -> Iterator[Pod]:
        """Yield the lost members whose replacements are awaited and do not exist yet."""
        there = Counter(self._cluster.jobs.leaf_of(job, pod) for pod in pending)
        for hold in self._lost_places(job.key):
            former = former_of(self._cluster, hold)
            if hold.pod is not None and not (former and is_alive(former)):
                there[hold.subgroup] -= 1
                if there[hold.subgroup] < 0:
                    yield replace(hold.pod, spec=replace(hold.pod.spec, volumes=hold.volumes))

    def _end_of(self, job: Job, found: Relocation, now: float) -> float:
        jobs = self._cluster.jobs
        leaving = (pod for pod in jobs.members(job) if pod.metadata.is_deleting)
        gone = min(max(now, *(end_of(pod, now) for pod in (*found.pods, *leaving))), now + LONGEST_WAIT_SECONDS)
        # Each evicted pod doubles the back-off of a Job.
        backoff = max(map(jobs.replacement_seconds, found.pods)) * 2.0 ** min(len(found.pods), 10)
        return gone + min(backoff, LONGEST_BACKOFF_SECONDS) + MARGIN_SECONDS + len(found.pods) // EVICTIONS_A_SECOND

    def _hold_of(self, job: Job, new: NewPlace, until: float) -> Hold:
        member = new.member
        hold = place_hold(
            MOVE,
            member.metadata.uid.removeprefix(STAND_IN),
            new.place,
            beneficiary=job.key,
            reason=f"{GANG_MOVE} {job.key} (pod {member.metadata.name.removeprefix('replacement of ')})",
            until=until,
            subgroup=new.subgroup,
            charge=new.charge,
        )
        return replace(hold, former_pod=member.key) if member.spec.node_name else hold
