"""When the limits and quotas of its queues will have room for a job, if their pods end as expected."""

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from copy import copy
from functools import cached_property
from math import inf

from dra_scheduling.basics.mappings import plus
from dra_scheduling.charges.queue_limits import OVER_LIMIT, Ceiling
from dra_scheduling.model.crds.holds import ReservedCeiling, whole_amounts
from dra_scheduling.queues.amounts import Amounts
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.room_times import FreeRoom, PodEnd, RoomTimes

MOST_COUNTED = 200
"""Of the pods that end in time anyway, so many are counted on. Their UIDs are stored, and read for each refusal."""


def is_behind(ceilings: Iterable[Ceiling], demand: Amounts, earlier: Sequence[ReservedCeiling]) -> bool:
    """Whether a demand needs room below these ceilings that earlier jobs have reserved."""
    return any(
        one._replace(used=one.used + int(kept.amount)).is_exceeded_by(demand)
        for one in ceilings
        for kept in filter(one.is_same_as, earlier)
    )


def left_to_reserve(
    ceilings: Iterable[Ceiling], demand: Amounts, earlier: Sequence[ReservedCeiling]
) -> tuple[ReservedCeiling, ...]:
    """Return what a demand reserves. A ceiling has one reservation, so that no two jobs keep each other out."""
    return tuple(one.reserving(demand[one.resource]) for one in ceilings if not any(map(one.is_same_as, earlier)))


class QuotaTimes:
    """The answers for one job at one time. The work counts among the steps of `times`."""

    def __init__(
        self,
        occupants: Occupants,
        preemptor: Preemptor,
        times: RoomTimes,
        *,
        with_quota: bool = False,
        placed: Sequence[Assignment] = (),
    ) -> None:
        """`with_quota` asks when the job would be within its queue's quota, although it may borrow.

        Where it would be `placed` tells its models.
        """
        cluster, job, pod = occupants.cluster, preemptor.job, preemptor.pods[0]
        self._cluster, self._occupants, self._times = cluster, occupants, times
        if placed:
            self._demand = cluster.charges.demand_at(placed)
        elif with_quota:
            self._demand = cluster.reservations.demand_of(job, pod)
        else:
            has_ceiling = cluster.limits.has_ceiling(pod)
            self._demand = cluster.charges.demand(cluster.reservations.attempt_of(job, pod)) if has_ceiling else {}
        for charge in filter(None, (one.charge for one in cluster.holds.held_for(job.key))):
            # Its held places are charged already.
            self._demand = plus(self._demand, whole_amounts(charge.amounts), -1)
        self._ceilings = cluster.limits.ceilings(pod, self._demand, with_quota=with_quota)
        self.is_free = not any(one.is_exceeded_by(self._demand) for one in self._ceilings)
        """Whether there is room now."""

    def is_behind(self, earlier: Sequence[ReservedCeiling]) -> bool:
        """Whether the job would need room that earlier jobs have reserved."""
        return is_behind(self._ceilings, self._demand, earlier)

    def reserved(self, earlier: Sequence[ReservedCeiling]) -> tuple[ReservedCeiling, ...]:
        """Return what the job keeps."""
        return left_to_reserve(self._ceilings, self._demand, earlier)

    def along_with(self, room: FreeRoom) -> list[PodEnd] | None:
        """Return the pods of the queues that end before this room is free, None if the job has to wait for more."""
        if not self._ceilings:
            return []
        awaited = {one.occupant: one.time for some in room.awaited.values() for one in some}
        found = [one for one in self._ends if one.occupant in awaited]
        found += self.ending_by(room.known_time, found)
        # Beside free nodes, the pods that are found are borrowers.
        is_in_time = room.time > -inf or bool(found)
        has_room = self.is_free or (is_in_time and self.fits_without(found))
        return found if has_room else None

    def soonest(self) -> list[PodEnd] | None:
        """Return the pods after whose end there is room first, None if there never is."""
        if any(one._replace(used=0).is_exceeded_by(self._demand) for one in self._ceilings):
            return None
        found: dict[PodEnd, None] = {}
        for ceiling in (one for one in self._ceilings if not self._fits(one, ())):
            if (needed := self._needed_for(ceiling)) is None:
                return None
            found |= dict.fromkeys(needed)
        return [*found, *self.ending_by(max((one.time for one in found if one.time < inf), default=-inf), found)]

    def without_staying(self) -> QuotaTimes:
        """Return the answers that do not count on borrowers which would leave only if the job evicted them."""
        other = copy(self)
        other._ends = [one for one in self._ends if not self._times.stays(one.occupant)]  # noqa: SLF001 - its own copy
        return other

    def fits_without(self, ends: Sequence[PodEnd]) -> bool:
        """Whether there is room once these pods have ended."""
        return self.is_free or all(self._fits(one, ends) for one in self._ceilings)

    def ending_by(self, time: float, besides: Iterable[PodEnd]) -> list[PodEnd]:
        """Return the other pods of the queues that end by then anyway."""
        known = set(besides)
        return [one for one in self._ends if one.time <= time and one not in known][:MOST_COUNTED]

    def _needed_for(self, ceiling: Ceiling) -> list[PodEnd] | None:
        cluster, is_limit = self._cluster, ceiling.reason == OVER_LIMIT
        ends = [
            one
            for one in self._ends
            if (is_limit or not one.occupant.attributes.is_preemptible)
            and ceiling.queue in cluster.queues.path(one.occupant.job.queue)
            and cluster.charges.held_by((one.occupant.pod,)).get(ceiling.resource)
        ]
        count = bisect_left(range(len(ends) + 1), 1, key=lambda count: self._fits(ceiling, ends[:count]))
        return ends[:count] if count <= len(ends) else None

    def _fits(self, ceiling: Ceiling, ends: Sequence[PodEnd]) -> bool:
        self._times.steps += len(ends)
        then = self._cluster.limits.without(ceiling, [one.occupant.pod for one in ends])
        return not then.is_exceeded_by(self._demand)

    @cached_property
    def _ends(self) -> list[PodEnd]:
        """The pods below the ceilings that will leave, the first one first."""
        limited, path = {one.queue for one in self._ceilings}, self._cluster.queues.path
        kinds = (one for one in self._occupants.attribute_counts if not limited.isdisjoint(path(one.queue)))
        pods = [one for one in self._occupants.having(kinds) if one.hold is None]
        self._times.steps += len(pods)
        return self._times.ends_of(pods)
