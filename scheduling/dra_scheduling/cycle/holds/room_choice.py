"""Chooses what one overdue job reserves: room on nodes, in its queues and in NodePools. No hold changes here.

Counting proposes the nodes that are free first, and a trial confirms them. If no present nodes will do, new ones are
planned by trial. Where other jobs would pass the job for ever, it keeps its queue's quota, and counts on its victims.
"""

from collections.abc import Collection, Sequence
from contextlib import nullcontext
from enum import Enum, auto
from functools import cached_property
from itertools import chain
from math import inf
from typing import NamedTuple

import msgspec

from dra_scheduling.cycle.holds.overdue_jobs import OverduePods, RefusedPod
from dra_scheduling.cycle.holds.pool_room import PoolRoom, RoomAndLimits
from dra_scheduling.fit.backfill import BRIEF_SECONDS
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.holds import (
    ReservedCeiling,
    ReservedPool,
    whole_amounts,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.provisioning import nominated_nodeclaim
from dra_scheduling.provisioning.gangs.waiting import awaits_nodes
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.quota_times import QuotaTimes
from dra_scheduling.victims.rights import Preempt
from dra_scheduling.victims.room_times import FreeRoom, PodEnd, RoomTimes
from dra_scheduling.victims.search.later_attempt import LaterAttempt, LaterPlace
from dra_scheduling.victims.search.room_with_new_nodes import room_with_new_nodes
from dra_scheduling.victims.settings import EvictionSettings

TRIAL_SECONDS = 900.0
"""For so long the result of a `LaterAttempt` stands."""
MOST_ENDING = 1_000


class ReservingJob(Value, frozen=True, kw_only=True):
    """What is remembered of a reservation beside its holds. `pod` is the UID of the pod that was reviewed."""

    job: JobKey
    pod: str
    progress: float
    """When an awaited pod last ended, or the nodes were chosen."""
    counted: dict[str, int] = msgspec.field(default_factory=dict)
    """The pods by node that the rules have confirmed. While counting proposes the same, they are not asked again."""
    releasing: tuple[ObjectKey, ...] = ()
    """The claims of the pods that have left its nodes since the last review."""
    released: float = 0.0
    needs_new_nodes: bool = False
    passers: tuple[str, ...] = ()
    """The UIDs of the pods of other queues that were placed on its nodes, and do not end in time."""
    lends: bool = True
    """False once the job has failed to take its room back."""
    is_refused: bool | None = None
    """Whether its one attempt to take the room back was refused. None unless only borrowers or victims are left."""


class KeptRoom(NamedTuple):
    """What a job reserves: `room` on nodes, and room below `ceilings` once the `awaited` pods have ended."""

    room: FreeRoom
    ceilings: tuple[ReservedCeiling, ...]
    awaited: Sequence[PodEnd]
    has_nodes: bool = True
    """Otherwise the `room` only shows that the job can fit, or names a node to store the hold on."""
    is_in_quota: bool = False
    """As in `ReservationTerms`."""
    is_quota_first: bool = False
    """Whether the job will start once its quota is free, which is therefore lent only until then."""
    may_launch: bool = False
    """Whether it may then need new nodes as well."""
    node_pools: tuple[ReservedPool, ...] = ()
    """As in `RoomAndLimits`."""


class NoRoom(Enum):
    """Why nothing was chosen. What is *taken* is reserved for a job that comes earlier."""

    NO_NODES = auto()
    NODES_TAKEN = auto()
    NODES_COMING = auto()
    OVER_LIMIT = auto()
    LIMIT_TAKEN = auto()
    COUNT_AGAIN = auto()
    """Borrowers or victims now count as gone, as they will in the next review, which might choose other nodes."""


class RoomMeans(NamedTuple):
    """How the scheduler can make room, besides waiting."""

    eviction: EvictionSettings
    launches_nodes: bool
    removes_nodes: bool


def is_tried(first: RefusedPod, now: float) -> bool:
    """Whether the result of the last trial for the pod's job still stands."""
    return first.tried_at is not None and now < first.tried_at + TRIAL_SECONDS


class RoomChoice:
    """The choice for one job in one review: `count`, then `confirm`. The work counts among the steps of `times`."""

    def __init__(
        self, occupants: Occupants, preemptor: Preemptor, times: RoomTimes, known: ReservingJob | None, means: RoomMeans
    ) -> None:
        self._occupants, self._cluster, self._reserved = occupants, occupants.cluster, occupants.cluster.reservations
        self._preemptor, self._job, self._times, self._now = preemptor, preemptor.job, times, times.now
        self._known, self._means = known, means
        self._has_pools = means.launches_nodes and bool(self._cluster.inventory.pools)
        self._limits = QuotaTimes(occupants, preemptor, times)
        self._needed = [] if self._limits.is_free else self._limits.soonest()
        self._closed: Collection[str] = ()
        self._earlier: Sequence[ReservedCeiling] = ()
        self._counted: Sequence[tuple[FreeRoom, Collection[str]]] = ()

    def count(self, closed: Collection[str], earlier: Sequence[ReservedCeiling]) -> NoRoom | None:
        """Count the room beside the nodes and ceilings of earlier jobs; return why there is none, if that is clear."""
        self._closed, self._earlier, self._counted = closed, earlier, self._times.counted(closed)
        if self._needed is None:
            return NoRoom.OVER_LIMIT
        is_kept = any(one.is_quota and one.queue == self._job.queue for one in earlier)
        if (self._quota if is_kept else self._limits).is_behind(earlier):
            return NoRoom.LIMIT_TAKEN
        return NoRoom.NODES_TAKEN if not self._counted and closed and self._times.counted() else None

    @cached_property
    def _quota(self) -> QuotaTimes:
        return QuotaTimes(self._occupants, self._preemptor, self._times, with_quota=True)

    @property
    def is_free(self) -> bool:
        """Whether all that the job needs counts as free now."""
        is_counted = bool(self._counted) and self._counted[0][0].time == -inf
        return is_counted and all(one.time == -inf for one in self._needed or ())

    def confirm(self) -> KeptRoom | NoRoom:
        """Return the room that the rules accept."""
        limits, known = self._limits, self._known
        if self._awaits_only_launches() and (kept := self._only_ceilings()):
            return kept
        with nullcontext() if limits.is_free else self._cluster.limits.waived():
            present = self._on_present_nodes()
            found = RoomAndLimits(present) if present else self._with_new_nodes()
        if isinstance(found, NoRoom):
            if known and known.needs_new_nodes and awaits_nodes(self._cluster, self._job):
                return NoRoom.NODES_COMING
            kept = self._only_ceilings() if found is NoRoom.NO_NODES else None
            return kept if kept and self._could_launch() else found
        room, along = found.room, limits.along_with(found.room)
        may_lend = along is not None and any(room.pods.values())
        if may_lend and self._job.key in self._reserved.quotas and self._times.assume_reserved(room.pods):
            return NoRoom.COUNT_AGAIN
        if self._lacks_quota_for(room) and self._times.assume_no_reclaim():
            return NoRoom.COUNT_AGAIN
        awaited = (self._needed or ()) if along is None else along
        kept = KeptRoom(room, limits.reserved(self._earlier), awaited, along is not None, node_pools=found.node_pools)
        return self._with_quota(kept)

    def _lacks_quota_for(self, room: FreeRoom) -> bool:
        """Whether the room counts on a reclaim, but no longer awaits the pods whose end gives the right to it."""
        terms, queue = self._reserved.terms.get(self._job.key), self._job.queue
        if terms is None or not terms.may_reclaim:
            return False
        ends = list(chain(*room.awaited.values()))
        if not any(one.time == -inf and one.occupant.job.queue != queue for one in ends):
            return False
        own = [one.occupant.pod for one in ends if one.occupant.job.queue == queue]
        return not self._reserved.fits_quota(queue, whole_amounts(terms.demand), own)

    def _only_ceilings(self) -> KeptRoom | None:
        """Return the room in its queues for a job that gets new nodes, if it lacks that room or has waited for it."""
        hold, ceilings = self._reserved.quotas.get(self._job.key), self._limits.reserved(self._earlier)
        if not self._has_pools or not ceilings or (self._limits.is_free and hold is None):
            return None
        node = min(self._cluster.nodes, default=hold.node if hold else "")
        room = FreeRoom({node: 0}, {}, is_counted=False)
        return KeptRoom(room, ceilings, self._needed or (), has_nodes=False, may_launch=True) if node else None

    def _awaits_only_launches(self) -> bool:
        """Whether new nodes are coming, and the job needs nothing else of what it has reserved."""
        key = self._job.key
        if not self._has_pools or key not in self._reserved.quotas:
            return False
        coming = sum(nominated_nodeclaim(self._cluster, pod) is not None for pod in self._preemptor.pods)
        has_more = self._reserved.holds_of(key) or self._reserved.keeps_quota(key)
        return coming >= (self._preemptor.count if has_more else 1)

    def _could_launch(self) -> bool:
        with self._cluster.limits.waived():
            return PoolRoom(self._cluster, self._preemptor, self._times, self._now).is_free(self._closed)

    def with_later_place(self, found: KeptRoom | NoRoom, first: RefusedPod, overdue: OverduePods) -> KeptRoom | NoRoom:
        """Count on the victims and the quota by which the job gets room sooner, if later jobs keep it from that."""
        if isinstance(found, NoRoom) and found not in {NoRoom.NO_NODES, NoRoom.NODES_TAKEN}:
            return found
        place = first.place
        is_old = place is not None and first.tried_at != self._now
        # Counting takes tainted and shared devices for free, so only confirmed room shows a failure.
        is_free = isinstance(found, KeptRoom) and found.has_nodes and found.room.time == -inf
        has_failed = is_old and is_free and (self._quota if place and place.needs_quota else self._limits).is_free
        if has_failed or (is_old and found is NoRoom.NO_NODES) or not is_tried(first, self._now):
            ending = [] if has_failed else self._in_the_way(found, first)
            if ending is None:
                return found
            overdue.note_place(first.uid, place := self._tried(ending), self._now)
            if self._times.assume_evicted(place.victims if place else ()):
                return NoRoom.COUNT_AGAIN
        return self._with_quota_first(found, place) if place and place.needs_quota else found

    def _in_the_way(self, found: KeptRoom | NoRoom, first: RefusedPod) -> list[PodEnd] | None:
        """Return the pods to try the job without: those that have passed it and end soon, and those in its quota."""
        job, now, occupants = self._job, self._now, self._occupants
        ends = () if isinstance(found, NoRoom) else chain(*found.room.awaited.values())
        until = inf if isinstance(found, NoRoom) else max((one.time for one in ends), default=-inf)
        if until <= now or not (len(self._cluster.queues) > 1 or Preempt.may_apply(occupants, job)):
            return None
        later = [one for one in occupants.by_uid.values() if one.started > first.since and one.hold is None]
        self._times.steps += len(later)
        is_kept = self._reserved.keeps_quota(job.key)
        if not (later or is_kept or first.place):
            return None
        is_overtaken = is_kept or any(one.job.queue == job.queue for one in later)
        # Services are victims that the trial has to find again, or a reservation would end its own reason.
        quota = (self._quota.without_staying().soonest() if is_overtaken else None) or ()
        # The trial takes these for nothing. With pods that end late it would find no victims, and no sooner place.
        useful = self._times.ends_of(one for one in later if one.node in self._times.nodes)
        soon = [one for one in useful if -inf < one.time <= (now + until) / 2][:MOST_ENDING]
        return list(dict.fromkeys([*soon, *(one for one in quota if one.time < until or until == inf)]))

    def _tried(self, ending: Sequence[PodEnd]) -> LaterPlace | None:
        """Return the job's place without these pods, if it needs victims or others' reservations, and has the right."""
        has_quota = self._quota.fits_without(ending)
        if not has_quota and not Preempt.may_apply(self._occupants, self._job):
            return None
        may_launch = self._has_pools and self._job.is_gang
        trial = LaterAttempt(self._occupants, self._means.eviction, self._now, may_launch=may_launch)
        place = trial.place_of(self._preemptor.pods, [one.occupant.pod for one in ending])
        self._times.steps += trial.steps
        if place is None or (place.needs_quota and not has_quota):
            return None
        return place if place.victims or any(node in self._closed for node in place.nodes) else None

    def _with_quota_first(self, found: KeptRoom | NoRoom, place: LaterPlace) -> KeptRoom | NoRoom:
        quota, ceilings = self._quota, self._quota.reserved(self._earlier)
        is_short = not quota.is_free or self._reserved.keeps_quota(self._job.key)
        awaited = quota.soonest() if is_short and any(one.is_quota for one in ceilings) else None
        node = next((one for one in place.nodes if one in self._cluster.nodes), None)
        if awaited is None or node is None:
            return found
        if isinstance(found, NoRoom):
            found = KeptRoom(FreeRoom({node: 1}, {}, is_counted=False), (), (), has_nodes=False)
        elif place.victims:
            known = {one.occupant.uid for one in awaited}
            awaited += (one for one in chain(*found.room.awaited.values()) if one.occupant.uid not in known)
        may_launch = found.may_launch or (self._has_pools and self._job.is_gang)
        return found._replace(ceilings=ceilings, awaited=awaited, is_quota_first=True, may_launch=may_launch)

    def _on_present_nodes(self) -> FreeRoom | None:
        """Return the room that is free first. The rules are not asked again about the same room."""
        best = self._counted[0][0] if self._counted and not self.is_free else None
        is_same = self._known is not None and best is not None and self._known.counted == best.pods
        if best and is_same and (self._reserved.holds_of(self._job.key) or self._limits.along_with(best) is None):
            return best
        return self._times.soonest(self._counted, may_search=True)

    def _with_new_nodes(self) -> RoomAndLimits | NoRoom:
        if not self._has_pools:
            return NoRoom.NO_NODES
        pools, closed = PoolRoom(self._cluster, self._preemptor, self._times, self._now), self._closed
        removes = self._means.removes_nodes
        found = pools.soonest(closed) if removes and pools.is_kept else None
        if found is None and self._job.is_gang:
            room = room_with_new_nodes(self._cluster, self._preemptor, self._times, closed, self._now)
            found = pools.with_limits(room, closed) if room else None
        if found is None and removes and not pools.is_kept:
            found = pools.soonest(closed)
        is_behind = pools.is_taken(found) if found else bool(removes and closed and pools.soonest(()))
        return NoRoom.NODES_TAKEN if is_behind else found or NoRoom.NO_NODES

    def _with_quota(self, kept: KeptRoom) -> KeptRoom:
        """Keep the queue's quota too once other queues pass the job. Within its quota, none can."""
        is_kept = self._reserved.keeps_quota(self._job.key)
        if not is_kept and not (self._known and self._known.passers):
            return kept
        quota, ceilings = self._quota, self._quota.reserved(self._earlier)
        if (quota.is_free and not is_kept) or not any(one.is_quota for one in ceilings):
            return kept
        if (awaited := quota.soonest()) is None:
            return kept
        ends = [one.time for some in kept.room.awaited.values() for one in some if one.time < inf]
        until = max([self._now + BRIEF_SECONDS, *ends])
        awaited += quota.ending_by(max(ends, default=-inf), awaited)
        return kept._replace(ceilings=ceilings, awaited=awaited, is_in_quota=all(one.time <= until for one in awaited))
