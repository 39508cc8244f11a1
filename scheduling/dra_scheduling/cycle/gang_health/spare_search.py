"""Finds spares for the lost members of gangs before their replacements exist, and evicts for them.

No pod exists whose BindRequest could carry a promise. So the loop evicts the victims itself, like a stale gang, and the
replacement's hold covers their place. A replacement that comes while they terminate is promised that place.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from dra_scheduling.allocation.search_budget import SECONDS_PER_POD, SearchBudget
from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import NO_DECISIONS, Decisions, EvictionRequest
from dra_scheduling.cycle.events import Event, LeadershipChanged
from dra_scheduling.cycle.evictions.preempt import MAY_EVICT, Preemption
from dra_scheduling.cycle.gang_health.held_replacements import HeldReplacements
from dra_scheduling.cycle.part import LoopPart, ObservedChange
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.cycle.search_policy import POD_STEPS
from dra_scheduling.cycle.timers import SearchDeadlines
from dra_scheduling.gangs.lost_places import former_of, is_alive, is_doomed
from dra_scheduling.gangs.spare_places import SpareTrial, spare_trial
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.eviction_events import EvictionCause
from dra_scheduling.model.pods import DISRUPTION_TARGET, Pod
from dra_scheduling.state.assignments import Refused, Unschedulable
from dra_scheduling.victims.preemptor import preemptor_of
from dra_scheduling.victims.promises import EVICTIONS_A_SECOND, is_leaving
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.settings import Prefer

AGAIN_SECONDS = 5.0
"""Between two searches for the victims of one gang. A free spare is looked for before any other job has a turn."""
MOST_PROMPT_MEMBERS = 64
"""A gang that has lost more members is not searched for between these times: each search places them all."""
DELETION_SECONDS = 1.0
"""Nobody is evicted for so long after a user has deleted a member: the whole workload may be following it."""
EVICTION_SECONDS = 10.0
"""A victim that has not begun to terminate after this time counts as refused."""


class SpareState(Value, frozen=True):
    """The fields of `SpareSearch`, for a snapshot."""

    due: tuple[tuple[JobKey, float], ...] = ()
    evicting: tuple[tuple[str, float], ...] = ()
    is_stirred: bool = False


class SpareSearch(LoopPart):
    """Serves the gangs that `HeldReplacements` has found `wanting`. With `makes_nodes`, a new node may come first."""

    def __init__(  # noqa: PLR0913 - the parts of the loop
        self,
        cluster: Cluster,
        replacements: HeldReplacements,
        preemption: Preemption,
        state: SpareState,
        *,
        makes_nodes: bool,
        deadlines: SearchDeadlines,
        reporter: CycleReporter,
    ) -> None:
        self._cluster, self.replacements, self._preemption = cluster, replacements, preemption
        self._makes_nodes, self._deadlines, self._reporter = makes_nodes, deadlines, reporter
        self._due = dict(state.due)
        """By gang, when victims are sought next."""
        self._evicting: dict[str, float] = {}
        """By UID, the pods that count as victims, and until when."""
        self._is_dirty = state.is_stirred
        for uid, until in state.evicting:
            self._count_as_victim(uid, until)
        cluster.holds.wake_watchers.append(self._mark_dirty)

    def saved(self) -> Mapping[str, object]:
        """Return the times of searches and evictions."""
        due, evicting = tuple(sorted(self._due.items())), tuple(sorted(self._evicting.items()))
        return {"spares": SpareState(due, evicting, self._is_dirty)}

    def next_time(self) -> float | None:
        """Return when a gang is searched for, or an eviction should have begun."""
        wanting = self.replacements.wanting
        if not (wanting or self._evicting):
            return None
        searches = (0.0 if self._is_dirty else self._due.get(key, 0.0) for key in wanting)
        return min((*searches, *self._evicting.values()))

    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Note that a spare may have become free."""
        if self.replacements.wanting and wake & MAY_EVICT:
            self._mark_dirty()

    def observe_event(self, event: Event, now: float) -> None:  # noqa: ARG002  part of the protocol
        """Leave the evictions that have not begun to the next leader."""
        if isinstance(event, LeadershipChanged):
            self._due.clear()
            for uid in list(self._evicting):
                self._count_as_victim(uid, None)

    def advance(self, now: float) -> None:
        """Give up on the victims that still run, so that others are chosen."""
        at = self._cluster.placements
        for uid in [uid for uid, until in self._evicting.items() if until <= now] if self._evicting else ():
            self._count_as_victim(uid, None)
            if at.takes_room(uid) and not is_leaving(self._cluster, uid):
                self._cluster.refused_evictions.note(uid, "it has not begun to terminate", now)
                self.replacements.stays(uid)

    def decide(self, now: float) -> Decisions:
        """Hold spares, the gangs of higher priority first; return the evictions that this takes."""
        wanting, jobs = self.replacements.wanting, self._cluster.jobs
        is_dirty, self._is_dirty = self._is_dirty, False
        if not (wanting or self._due):
            return NO_DECISIONS
        self._due = {key: when for key, when in self._due.items() if key in wanting}
        evictions: list[EvictionRequest] = []
        for job in sorted(filter(None, map(jobs.get, wanting)), key=lambda one: (-one.priority, one.rank)):
            is_due = self._due.get(job.key, 0.0) <= now
            try:
                evictions += self._serve(job, now, is_due=is_due) if is_due or is_dirty else ()
            except Exception as error:  # noqa: BLE001  whatever it is, it concerns this gang alone
                self._due[job.key] = now + AGAIN_SECONDS
                self._reporter.failed(Phase.ALLOCATE, error, ())
        return self._preemption.promises.added_to(Decisions(stale=tuple(evictions)))

    def _mark_dirty(self) -> None:
        self._is_dirty = bool(self.replacements.wanting)

    def _serve(self, job: Job, now: float, *, is_due: bool) -> list[EvictionRequest]:
        cluster, holds = self._cluster, self.replacements.reviewed(job.key)
        if is_due:
            is_early = job.key not in self._due and any(_was_deleted(former_of(cluster, one)) for one in holds)
            self._due[job.key] = now + (DELETION_SECONDS if is_early else AGAIN_SECONDS)
            is_due = not is_early
        elif len(holds) > MOST_PROMPT_MEMBERS:
            return []
        pending = list(filter(cluster.is_pending, cluster.jobs.members(job)))
        if job.key not in self.replacements.wanting or self._preemption.promises.held_by(pending):
            return []
        budget = SearchBudget(steps=POD_STEPS, is_late=self._deadlines.start(SECONDS_PER_POD))
        with cluster.reservations.waived(), spare_trial(cluster, job, holds, now) as trial:
            spares, refused = trial.among_free(budget)
            may_evict = is_due and bool(refused) and self._may_evict(job, holds, pending)
            found = self._victims(trial, refused, now, budget) if may_evict else None
        if found is not None:
            spares = trial.holds_at(found.assignments, (one.uid for one in found.pods if one.pod.spec.node_name))
        evictions = [] if found is None else list(self._evictions(holds, found, now))
        # With places for only some members, the gang is searched for again, and finds those that it has.
        if any(cluster.holds.get(one.key) != one for one in spares):
            self.replacements.move(job.key, spares)
        return evictions

    def _may_evict(self, job: Job, holds: Sequence[Hold], pending: Sequence[Pod]) -> bool:
        """Whether members run, the loss is certain, and neither real replacements nor a new node come first."""
        cluster, tally = self._cluster, self._cluster.jobs.tally(job)
        formers = filter(None, (former_of(cluster, one) for one in holds))
        waiting = Counter(cluster.jobs.leaf_of(job, pod) for pod in pending)
        may_get_node = self._makes_nodes and cluster.inventory.pools
        return (
            bool(tally.bound)
            and not tally.victims
            # A budget may yet refuse the eviction of a member on a faulty device.
            and all(is_doomed(cluster, pod) for pod in formers if is_alive(pod))
            and not waiting >= Counter(one.subgroup for one in holds)
            and not (may_get_node and self._preemption.settings.prefer is not Prefer.EVICT)
        )

    def _victims(
        self, trial: SpareTrial, refused: Sequence[Refused], now: float, budget: SearchBudget
    ) -> Victims | None:
        """Return the victims, and note whether the gang is known to have no way left."""
        cluster, preemption = self._cluster, self._preemption
        if (ending := cluster.holds.of_binds()) and trial.among_free(budget, ending)[0]:
            return None
        is_final = isinstance(refused[0], Unschedulable) and not (self._makes_nodes and cluster.inventory.pools)
        with trial.members_leaving():
            refused = trial.refusals_beside_members(budget) or refused
            preemptor = preemptor_of(cluster, refused) if preemption.may_help(refused[0]) else None
            result = None if preemptor is None else preemption.checked(preemptor, now, budget.is_late)
        if preemptor is not None and result is not None:
            if result.victims is not None:
                # Only the binder may go past a budget or take claims from a group, for the real replacement.
                return None if _needs_binder(result.victims) else result.victims
            is_final &= not (result.searched or result.is_delayed)
        if is_final and trial.is_conclusive:
            cluster.repairs.set_blocked(trial.job.key, is_blocked=True)
        return None

    def _evictions(self, holds: Sequence[Hold], found: Victims, now: float) -> Iterator[EvictionRequest]:
        cluster, lost = self._cluster, {one.id for one in holds}
        cleared = self._preemption.promises.clear_way(found, now).pods
        running = [one for one in cleared if one.pod.spec.node_name and not is_leaving(cluster, one.uid)]
        running = sorted((one for one in running if one.uid not in lost), key=lambda one: (one.job.key, one.pod.key))
        for one in running:
            self._count_as_victim(one.uid, now + EVICTION_SECONDS + len(running) // EVICTIONS_A_SECOND)
        self._preemption.follow(found, now)
        member = min(one.former_pod for one in holds if one.former_pod)
        for key, same in groupby(running, key=lambda one: one.job.key):
            message = f"Preempted by the replacement of pod {member} (reason: {found.reason})"
            yield EvictionRequest(
                key, tuple(one.pod for one in same), message, EvictionCause(found.reason), preemptor=member
            )

    def _count_as_victim(self, uid: str, until: float | None) -> None:
        was = self._evicting.pop(uid, None)
        if until is not None:
            self._evicting[uid] = until
        self._cluster.placements.plans.count_victim(uid, (until is not None) - (was is not None))


def _was_deleted(pod: Pod | None) -> bool:
    """Whether the pod terminates although it was neither evicted nor has failed."""
    if pod is None or not pod.metadata.is_deleting or pod.is_finished:
        return False
    return not any(one.type == DISRUPTION_TARGET for one in pod.status.conditions)


def _needs_binder(found: Victims) -> bool:
    return bool(found.violating) or any(claim.reserving_group for one in found.pods for claim in one.claims)
