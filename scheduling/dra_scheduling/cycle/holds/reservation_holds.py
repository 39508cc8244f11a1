"""The holds and terms in which a reservation is stored."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import count
from math import inf

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.cycle.holds.reservation_record import NO_NODES, ReservationRecord, ReservationState, RoomToReserve
from dra_scheduling.fit.plugins.reservation import amount_left_over, is_other_way
from dra_scheduling.fit.reserved_devices import devices_of
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.priority_classes import has_default_class
from dra_scheduling.model.crds.holds import (
    QUOTA,
    RESERVATION,
    Backfills,
    Beneficiary,
    Hold,
    ReservationTerms,
    ReservedQuota,
    ReservedRoom,
    whole_amounts,
)
from dra_scheduling.queues.amounts import Amounts
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.node_state import NodeState, charge_of
from dra_scheduling.victims.actions import ineligible
from dra_scheduling.victims.occupants import OccupantState
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.room_times import FreeRoom, PodEnd


def store_claims(
    cluster: Cluster, preemptor: Preemptor, record: ReservationRecord, claims: RoomToReserve, now: float
) -> ReservationTerms:
    """Make the job's holds equal to its claims, and wake the pods that may pass now; return the terms."""
    book, reserved, key = cluster.holds, cluster.reservations, record.job
    former, before = reserved.terms.get(key), {hold.node: hold for hold in reserved.holds_of(key)}
    # Room that is lent to a victim is taken back by eviction. That frees no NodePool's limit, so a job that waits for a
    # node's removal lends nothing.
    lends = record.state is not ReservationState.NOT_LENDING and not any(one.node_claims for one in claims.node_pools)
    takes_back = lends and reserved.may_evict and ineligible(preemptor, now) is None
    only_placeholders = bool(preemptor.job.admitted_by)
    terms = replace(_terms(cluster, preemptor, claims), takes_back=takes_back, only_placeholders=only_placeholders)
    book.end(*(hold for node, hold in before.items() if node not in claims.nodes.pods))
    holds = list(holds_for(key, claims.nodes, terms, before, record.passers, record.backfills))
    book.put(*(hold for hold in holds if hold != before.get(hold.node)))
    _store_quota(cluster, record, claims, terms)
    if former is not None and is_more_open(terms, former):
        book.wake(ClusterEvent.NODE)
    if any(_keeps_less(hold.reservation, before.get(hold.node, hold).reservation) for hold in holds):
        book.wake(ClusterEvent.DEVICES | ClusterEvent.ROOM)
    return terms


def _keeps_less(room: ReservedRoom | None, before: ReservedRoom | None) -> bool:
    """Whether the node has more left over for other pods than before, so that they are worth another attempt."""
    if room is None or before is None:
        return False
    whole, whole_before = (sum(not shares for shares in one.devices.values()) for one in (room, before))
    return whole < whole_before or any(room.amounts.get(name, 0) < amount for name, amount in before.amounts.items())


def _terms(cluster: Cluster, preemptor: Preemptor, claims: RoomToReserve) -> ReservationTerms:
    job, reserved = preemptor.job, cluster.reservations
    own, used = reserved.terms.get(job.key), {terms.number for key, terms in reserved.terms.items() if key != job.key}
    # If no trial was needed, the job has not changed, and its demand need not be computed again.
    demand = own.demand if own and not claims.fit.assignments else reserved.demand_of(job, preemptor.pods[0])
    if cluster.queues.models and len(claims.fit.assignments) >= preemptor.count:
        demand = cluster.charges.demand_at(claims.fit.assignments)
    awaited = claims.quota.awaited if claims.nodes is NO_NODES else claims.nodes.ends
    ending = [end.occupant.pod for end in awaited if end.occupant.job.queue == job.queue] if demand else []
    terms = ReservationTerms(
        number=own.number if own and own.number not in used else next(n for n in count() if n not in used),
        queue=job.queue,
        priority=job.priority,
        demand=dict(demand),
        is_in_quota=claims.quota.is_in_quota or reserved.is_firm_without_devices(job, preemptor.pods[0]),
        spares_unnamed=not cluster.queues and has_default_class(job),
        may_reclaim=reserved.fits_quota(job.queue, whole_amounts(dict(demand)), ending),
        awaits_own_queue=_awaits_own_queue(cluster, job, whole_amounts(dict(demand)), claims),
    )
    return lent_until_end_of(terms, awaited, claims.fit.opens_at)


def _awaits_own_queue(cluster: Cluster, job: Job, demand: Amounts, claims: RoomToReserve) -> bool:
    """Whether the job needs more than its quota, and waits only for pods of its own queue.

    Only then does it keep out its queue's later jobs: beside another queue's pod or a closed node, the queue would give
    up its quota for a job that still cannot start. A job that fits the quota keeps them out in any case, so for it the
    answer stays False, which saves writes.
    """
    if job.manager or claims.fit.opens_at > -inf or not cluster.reservations.is_larger_than_quota(job.queue, demand):
        return False
    return all(
        one.attributes.state is OccupantState.LEAVING
        or (one.job.is_placeholder and time == -inf)
        or (one.job.charged_queue == job.queue and one.attributes.state is not OccupantState.FOREIGN)
        for time, one, *_ in (*claims.nodes.ends, *claims.fit.ends, *claims.quota.awaited)
    )


def _store_quota(cluster: Cluster, record: ReservationRecord, claims: RoomToReserve, terms: ReservationTerms) -> None:
    """Store the claims on queues and NodePools in one hold. Its node only names the HoldSet that it is written to."""
    key, claim, before = record.job, claims.quota, cluster.reservations.quotas.get(record.job)
    node = before.node if before else ""
    node = node if node in cluster.nodes else min(claims.fit.pods or cluster.nodes, default=node)
    if not node or not (claim.ceilings or claims.node_pools):
        cluster.holds.end(*filter(None, (before,)))
        return
    awaited = tuple(sorted(end.occupant.uid for end in claim.awaited))
    old = before.quota.awaited if before and before.quota else ()
    quota = ReservedQuota(
        terms=lent_until_end_of(terms, claim.awaited) if claim.is_first else terms,
        # The stored list may keep pods that have ended. Otherwise each end would cost a write.
        awaited=old if tuple(filter(cluster.placements.takes_room, old)) == awaited else awaited,
        ceilings=claim.ceilings,
        node_pools=claims.node_pools,
        passers=() if claims.nodes.pods else record.passers,
        backfills=None if claims.nodes.pods else record.backfills,
    )
    job = Beneficiary(*key)
    hold = Hold(kind=QUOTA, id=f"{key.kind} {key.name}", node=node, reason=f"for {key}", beneficiary=job, quota=quota)
    if hold != before:
        cluster.holds.put(hold)
        if before is not None:
            cluster.holds.wake(ClusterEvent.CHARGES)


def lent_until_end_of(terms: ReservationTerms, awaited: Iterable[PodEnd], opens_at: float = -inf) -> ReservationTerms:
    """Return the terms with the time at which these pods have ended, and closed nodes have opened."""
    ends = [opens_at, *(one.time for one in awaited)]
    last = max((time for time in ends if abs(time) < inf), default=None)
    return replace(terms, lent_until=last, is_end_known=inf not in ends)


def holds_for(
    key: JobKey,
    room: FreeRoom,
    terms: ReservationTerms,
    before: Mapping[str, Hold],
    passers: tuple[str, ...] = (),
    backfills: Backfills | None = None,
) -> Iterator[Hold]:
    """Yield a hold for each node. Without assignments, the job takes what it took `before`."""
    placed = grouped_by(room.assignments, lambda one: one.node)
    job, first = Beneficiary(*key), min(room.awaited, default="")
    for node, ends in room.awaited.items():
        awaited = tuple(sorted(one.occupant.uid for one in ends))
        old = before[node].reservation if node in before else None
        if old is not None and set(awaited) <= set(old.awaited) and old.terms == terms:
            # The stored list may keep pods that have ended. Otherwise each end would cost a write.
            awaited = old.awaited
        old = old if room.pods[node] else ReservedRoom(is_emptied=True)
        taken = _taken_by(placed[node], terms) if node in placed or old is None else old
        if drained := room.draining.get(node):
            devices = {**taken.devices, **{name: {} for name in drained.names}}
            taken = replace(taken, devices=devices, amounts={**taken.amounts, **drained.amounts})
        reserved = replace(taken, terms=terms, awaited=awaited, passers=(), backfills=None)
        reserved = replace(reserved, passers=passers, backfills=backfills) if node == first else reserved
        yield Hold(kind=RESERVATION, id=node, node=node, reason=f"for {key}", beneficiary=job, reservation=reserved)


def _taken_by(assignments: Sequence[Assignment], terms: ReservationTerms) -> ReservedRoom:
    charges = [charge_of(one.pod, one.of_node) for one in assignments]
    results = (each for one in assignments for found in allocations_of(one) for each in found.devices.results)
    return ReservedRoom(
        terms=terms,
        amounts=dict(sum((Counter(one.amounts) for one in charges), Counter[str]())),
        pools=tuple(sorted({f"{one.driver}/{one.pool}" for one in results})),
        has_ports=any(one.ports for one in charges),
        devices=devices_of(found for one in assignments for found in allocations_of(one)),
    )


def is_in_the_way(placed: Assignment, room: ReservedRoom, node: NodeState) -> bool:
    """Whether a placed pod, which the node has counted already, may have taken some of the reserved room."""
    taken = _taken_by((placed,), room.terms)
    if room.is_emptied or (room.has_ports and taken.has_ports) or not set(room.pools).isdisjoint(taken.pools):
        return True
    if is_other_way(taken.amounts, taken.pools, room, node):
        return True
    return any(amount_left_over(name, room, node) < 0 for name in taken.amounts)


def takes_reserved(placed: Assignment, room: ReservedRoom, node: NodeState) -> bool:
    """Like `is_in_the_way`, but not for a pod on devices that are left over."""
    if not room.devices.keys().isdisjoint(devices_of(allocations_of(placed))):
        return True
    return is_in_the_way(placed, replace(room, pools=()) if room.devices else room, node)


def is_more_open(terms: ReservationTerms, before: ReservationTerms) -> bool:
    """Whether a job that was kept out may pass now."""
    is_later = (terms.lent_until or 0.0) > (before.lent_until or 0.0)
    is_weaker = terms.is_end_known < before.is_end_known or terms.is_in_quota < before.is_in_quota
    is_weaker |= terms.spares_unnamed < before.spares_unnamed or terms.awaits_own_queue < before.awaits_own_queue
    if is_weaker or terms.takes_back != before.takes_back or terms.may_reclaim > before.may_reclaim:
        return True
    return is_later or (terms.priority, terms.queue, terms.demand) != (before.priority, before.queue, before.demand)
