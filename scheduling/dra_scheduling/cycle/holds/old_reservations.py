"""The functions and values of reservations as release 0.12.9 offered them."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple

from msgspec.structs import force_setattr, replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import HintsOf, NodeHints, decide_pod
from dra_scheduling.cycle.holds.overdue_jobs import OverduePods, RefusedPod
from dra_scheduling.cycle.holds.reservation_record import (
    NO_NODES,
    QuotaToReserve,
    ReservationRecord,
    ReservationState,
    RoomToReserve,
)
from dra_scheduling.cycle.holds.room_choice import ClaimChoice, NoRoom
from dra_scheduling.cycle.scheduler_state import SchedulerState
from dra_scheduling.gangs.job_placement import JobPlacement
from dra_scheduling.model.crds.holds import ReservedCeiling, ReservedPool
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.room_times import FreeRoom, PodEnd
from dra_scheduling.wire import read_as


def pod_without_borrowing(
    cluster: Cluster, place: Assignment, budget: SearchBudget, hints: NodeHints
) -> tuple[Assignment, int]:
    """Return the place, or the best one if the pod would be evicted from it for a reservation; and the steps."""
    if not _borrows(cluster, place, hints):
        return place, 0
    other, steps = decide_pod(cluster, place.pod, budget, hints)
    return other if isinstance(other, Assignment) else place, steps


def job_without_borrowing(
    cluster: Cluster, found: JobPlacement, hints: HintsOf, place_again: Callable[[], JobPlacement]
) -> JobPlacement:
    """Return the same for the places of a job, which are not assumed."""
    if not any(_borrows(cluster, one, hints(one.pod)) for one in found.assignments):
        return found
    other = place_again()
    return replace(other if other.assignments else found, steps=found.steps + other.steps)


def _borrows(cluster: Cluster, place: Assignment, hints: NodeHints) -> bool:
    is_settled = place.node in (*hints.nominated, hints.only) or cluster.placements.promise_of(place.pod.metadata.uid)
    return not is_settled and cluster.reservations.would_be_victim(place.pod, place.node)


class ReservingJob(ReservationRecord, frozen=True, kw_only=True):
    """A record whose state is given by two flags."""

    lends: bool = True
    is_refused: bool | None = None

    def __post_init__(self) -> None:
        states = {None: ReservationState.LENDING, False: ReservationState.TAKING_BACK, True: ReservationState.REFUSED}
        if self.state is ReservationState.LENDING:
            force_setattr(self, "state", states[self.is_refused] if self.lends else ReservationState.NOT_LENDING)


def with_named_states(state: SchedulerState, written: Mapping[str, Any]) -> SchedulerState:
    """Return a snapshot in which the flags of an earlier release's records have become their states."""
    if not state.reserve.jobs:
        return state
    pairs = zip(state.reserve.jobs, written["reserve"]["jobs"], strict=True)
    jobs = tuple(replace(record, state=read_as(ReservingJob, old).state) for record, old in pairs)
    return replace(state, reserve=replace(state.reserve, jobs=jobs))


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


class RoomChoice(ClaimChoice):
    """The choice with a `KeptRoom` in place of `RoomToReserve`."""

    def confirm(self) -> Any:  # noqa: ANN401  not the type of the base class
        """Return the room that the rules accept."""
        return _as_kept_room(super().confirm())

    def with_later_place(self, found: Any, first: RefusedPod, overdue: OverduePods) -> Any:  # noqa: ANN401  likewise
        """Count on the victims and the quota by which the job gets room sooner."""
        if isinstance(found, KeptRoom):
            quota = QuotaToReserve(found.ceilings, found.awaited, found.is_in_quota, found.is_quota_first)
            nodes = found.room if found.has_nodes else NO_NODES
            found = RoomToReserve(quota, nodes, found.node_pools, found.room, found.may_launch)
        return _as_kept_room(super().with_later_place(found, first, overdue))


def _as_kept_room(found: RoomToReserve | NoRoom) -> KeptRoom | NoRoom:
    if isinstance(found, NoRoom):
        return found
    quota = found.quota
    kept = KeptRoom(found.fit, quota.ceilings, quota.awaited, found.nodes is not NO_NODES, quota.is_in_quota)
    return kept._replace(is_quota_first=quota.is_first, may_launch=found.may_launch, node_pools=found.node_pools)
