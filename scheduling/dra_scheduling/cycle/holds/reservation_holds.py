"""The holds and terms in which a reservation is stored."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import inf

from msgspec.structs import replace

from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.fit.reserved_devices import devices_of
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.holds import (
    RESERVATION,
    Beneficiary,
    Hold,
    ReservationTerms,
    ReservedRoom,
)
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.node_state import charge_of
from dra_scheduling.victims.room_times import FreeRoom, PodEnd


def lent_until_end_of(terms: ReservationTerms, awaited: Iterable[PodEnd]) -> ReservationTerms:
    """Return the terms with the time at which these pods have ended."""
    ends = [one.time for one in awaited]
    last = max((time for time in ends if abs(time) < inf), default=None)
    return replace(terms, lent_until=last, is_end_known=inf not in ends)


def holds_for(
    key: JobKey, room: FreeRoom, terms: ReservationTerms, before: Mapping[str, Hold], passers: tuple[str, ...] = ()
) -> Iterator[Hold]:
    """Yield a hold for each node. Without assignments, the job takes what it took `before`."""
    placed: dict[str, list[Assignment]] = {}
    for one in room.assignments:
        placed.setdefault(one.node, []).append(one)
    job, first = Beneficiary(*key), min(room.awaited, default="")
    for node, ends in room.awaited.items():
        awaited = tuple(sorted(one.occupant.uid for one in ends))
        old = before[node].reservation if node in before else None
        if old is not None and set(awaited) <= set(old.awaited) and old.terms == terms:
            # The end of a pod is not worth a write.
            awaited = old.awaited
        old = old if room.pods[node] else ReservedRoom(is_emptied=True)
        taken = _taken_by(placed[node], terms) if node in placed or old is None else old
        reserved = replace(taken, terms=terms, awaited=awaited, passers=passers if node == first else ())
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


def is_more_open(terms: ReservationTerms, before: ReservationTerms) -> bool:
    """Whether a job that was kept out may pass now."""
    is_later = (terms.lent_until or 0.0) > (before.lent_until or 0.0)
    is_weaker = terms.is_end_known < before.is_end_known or terms.is_in_quota < before.is_in_quota
    if is_weaker or terms.takes_back > before.takes_back or terms.may_reclaim > before.may_reclaim:
        return True
    return is_later or (terms.priority, terms.queue, terms.demand) != (before.priority, before.queue, before.demand)
