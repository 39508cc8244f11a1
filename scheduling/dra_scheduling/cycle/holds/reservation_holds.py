"""Turns the room that was chosen for a job into holds: one on each node, and one for its queues and NodePools.

Each hold carries the same `ReservationTerms`, from which the rules tell which other pods may still use the room. A
changed hold costs a write of its HoldSet, so a hold is left as it is wherever that does no harm.
"""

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


def store_reservation(
    cluster: Cluster, preemptor: Preemptor, record: ReservationRecord, chosen: RoomToReserve, now: float
) -> ReservationTerms:
    """Replace the job's holds by those of the chosen room, and wake the pods that may use it now; return the terms."""
    book, reserved, key = cluster.holds, cluster.reservations, record.job
    former, before = reserved.terms.get(key), {hold.node: hold for hold in reserved.holds_of(key)}
    # Room that is lent to a victim is taken back by eviction. That frees no NodePool's limit, so a job that waits for a
    # node's removal lends nothing.
    lends = record.state is not ReservationState.NOT_LENDING and not any(pool.node_claims for pool in chosen.node_pools)
    takes_back = lends and reserved.may_evict and ineligible(preemptor, now) is None
    only_placeholders = bool(preemptor.job.admitted_by)
    terms = replace(_terms(cluster, preemptor, chosen), takes_back=takes_back, only_placeholders=only_placeholders)
    book.end(*(hold for node, hold in before.items() if node not in chosen.nodes.pods))
    holds = list(holds_for(key, chosen.nodes, terms, before, record.passers, record.backfills))
    book.put(*(hold for hold in holds if hold != before.get(hold.node)))
    _store_quota(cluster, record, chosen, terms)
    if former is not None and is_more_open(terms, former):
        book.wake(ClusterEvent.NODE)
    if any(_keeps_less(hold.reservation, before.get(hold.node, hold).reservation) for hold in holds):
        book.wake(ClusterEvent.DEVICES | ClusterEvent.ROOM)
    return terms


def _keeps_less(room: ReservedRoom | None, before: ReservedRoom | None) -> bool:
    """Whether the node has more left over for other pods than before, so that they are worth another attempt."""
    if room is None or before is None:
        return False
    whole, whole_before = (sum(not shares for shares in version.devices.values()) for version in (room, before))
    return whole < whole_before or any(room.amounts.get(name, 0) < amount for name, amount in before.amounts.items())


def _terms(cluster: Cluster, preemptor: Preemptor, chosen: RoomToReserve) -> ReservationTerms:
    job, reserved = preemptor.job, cluster.reservations
    own, used = reserved.terms.get(job.key), {terms.number for key, terms in reserved.terms.items() if key != job.key}
    # Without assignments the last trial was reused. Then the job has not changed, and neither has its demand.
    demand = own.demand if own and not chosen.fit.assignments else reserved.demand_of(job, preemptor.pods[0])
    if cluster.queues.models and len(chosen.fit.assignments) >= preemptor.count:
        demand = cluster.charges.demand_at(chosen.fit.assignments)
    awaited = chosen.quota.awaited if chosen.nodes is NO_NODES else chosen.nodes.ends
    ending = [end.occupant.pod for end in awaited if end.occupant.job.queue == job.queue] if demand else []
    terms = ReservationTerms(
        number=own.number if own and own.number not in used else next(n for n in count() if n not in used),
        queue=job.queue,
        priority=job.priority,
        demand=dict(demand),
        is_in_quota=chosen.quota.is_in_quota or reserved.is_firm_without_devices(job, preemptor.pods[0]),
        spares_unnamed=not cluster.queues and has_default_class(job),
        may_reclaim=reserved.fits_quota(job.queue, whole_amounts(dict(demand)), ending),
        awaits_own_queue=_awaits_own_queue(cluster, job, whole_amounts(dict(demand)), chosen),
    )
    return lent_until_end_of(terms, awaited, chosen.fit.opens_at)


def _awaits_own_queue(cluster: Cluster, job: Job, demand: Amounts, chosen: RoomToReserve) -> bool:
    """Whether the job needs more than its quota, and waits only for pods of its own queue.

    Only then does it keep out its queue's later jobs: beside another queue's pod or a closed node, the queue would give
    up its quota for a job that still cannot start. A job that fits the quota keeps them out in any case, so for it the
    answer stays False, which saves writes.
    """
    if job.manager or chosen.fit.opens_at > -inf or not cluster.reservations.is_larger_than_quota(job.queue, demand):
        return False
    return all(
        occupant.attributes.state is OccupantState.LEAVING
        or (occupant.job.is_placeholder and time == -inf)
        or (occupant.job.charged_queue == job.queue and occupant.attributes.state is not OccupantState.FOREIGN)
        for time, occupant, *_ in (*chosen.nodes.ends, *chosen.fit.ends, *chosen.quota.awaited)
    )


def _store_quota(cluster: Cluster, record: ReservationRecord, chosen: RoomToReserve, terms: ReservationTerms) -> None:
    """Store the room in queues and NodePools as one hold. Its node only names the HoldSet that it is written to."""
    key, in_queues, before = record.job, chosen.quota, cluster.reservations.quotas.get(record.job)
    node = before.node if before else ""
    node = node if node in cluster.nodes else min(chosen.fit.pods or cluster.nodes, default=node)
    if not node or not (in_queues.ceilings or chosen.node_pools):
        cluster.holds.end(*filter(None, (before,)))
        return
    awaited = tuple(sorted(end.occupant.uid for end in in_queues.awaited))
    old = before.quota.awaited if before and before.quota else ()
    quota = ReservedQuota(
        terms=lent_until_end_of(terms, in_queues.awaited) if in_queues.is_first else terms,
        # The stored list may keep pods that have ended. Otherwise each end would cost a write.
        awaited=old if tuple(filter(cluster.placements.takes_room, old)) == awaited else awaited,
        ceilings=in_queues.ceilings,
        node_pools=chosen.node_pools,
        passers=() if chosen.nodes.pods else record.passers,
        backfills=None if chosen.nodes.pods else record.backfills,
    )
    job = Beneficiary(*key)
    hold = Hold(kind=QUOTA, id=f"{key.kind} {key.name}", node=node, reason=f"for {key}", beneficiary=job, quota=quota)
    if hold != before:
        cluster.holds.put(hold)
        if before is not None:
            cluster.holds.wake(ClusterEvent.CHARGES)


def lent_until_end_of(terms: ReservationTerms, awaited: Iterable[PodEnd], opens_at: float = -inf) -> ReservationTerms:
    """Return the terms that lend the room until these pods have ended, and nodes in maintenance have opened."""
    ends = [opens_at, *(end.time for end in awaited)]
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
    """Yield a hold for each node. Where no new trial has placed pods, it reserves the same as the hold `before`."""
    placed = grouped_by(room.assignments, lambda place: place.node)
    job, first = Beneficiary(*key), min(room.awaited, default="")
    for node, ends in room.awaited.items():
        awaited = tuple(sorted(end.occupant.uid for end in ends))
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
    charges = [charge_of(place.pod, place.of_node) for place in assignments]
    results = (
        result for place in assignments for allocation in allocations_of(place) for result in allocation.devices.results
    )
    return ReservedRoom(
        terms=terms,
        amounts=dict(sum((Counter(charge.amounts) for charge in charges), Counter[str]())),
        pools=tuple(sorted({f"{result.driver}/{result.pool}" for result in results})),
        has_ports=any(charge.ports for charge in charges),
        devices=devices_of(allocation for place in assignments for allocation in allocations_of(place)),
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
    """Like `is_in_the_way`, but not for a pod whose devices only share a pool with the reserved ones."""
    if not room.devices.keys().isdisjoint(devices_of(allocations_of(placed))):
        return True
    return is_in_the_way(placed, replace(room, pools=()) if room.devices else room, node)


def is_more_open(terms: ReservationTerms, before: ReservationTerms) -> bool:
    """Whether the new terms may let a job use the room that the earlier ones kept out."""
    is_later = (terms.lent_until or 0.0) > (before.lent_until or 0.0)
    is_weaker = terms.is_end_known < before.is_end_known or terms.is_in_quota < before.is_in_quota
    is_weaker |= terms.spares_unnamed < before.spares_unnamed or terms.awaits_own_queue < before.awaits_own_queue
    if is_weaker or terms.takes_back != before.takes_back or terms.may_reclaim > before.may_reclaim:
        return True
    return is_later or (terms.priority, terms.queue, terms.demand) != (before.priority, before.queue, before.demand)
