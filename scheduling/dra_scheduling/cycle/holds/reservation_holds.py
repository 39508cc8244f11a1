"""Turns the room that a job reserves into holds, one for each node."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.holds import RESERVATION, Beneficiary, Hold, ReservationTerms, ReservedRoom
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.node_state import charge_of
from dra_scheduling.victims.room_times import FreeRoom


def holds_for(key: JobKey, room: FreeRoom, terms: ReservationTerms, before: Mapping[str, Hold]) -> Iterator[Hold]:
    """Yield a hold for each node. Without assignments, the job takes what it took `before`."""
    placed: dict[str, list[Assignment]] = {}
    for one in room.assignments:
        placed.setdefault(one.node, []).append(one)
    for node, ends in room.awaited.items():
        awaited = tuple(sorted(one.occupant.uid for one in ends))
        old = before[node].reservation if node in before else None
        if old is not None and set(awaited) <= set(old.awaited) and old.terms == terms:
            # The end of a pod is not worth a write.
            awaited = old.awaited
        taken = _taken_by(placed[node], terms) if node in placed or old is None else old
        reserved = replace(taken, terms=terms, awaited=awaited)
        yield Hold(
            kind=RESERVATION,
            id=node,
            node=node,
            reason=f"for {key}",
            beneficiary=Beneficiary(*key),
            reservation=reserved,
        )


def _taken_by(assignments: Sequence[Assignment], terms: ReservationTerms) -> ReservedRoom:
    charges = [charge_of(one.pod, one.of_node) for one in assignments]
    results = (each for one in assignments for found in allocations_of(one) for each in found.devices.results)
    return ReservedRoom(
        terms=terms,
        amounts=dict(sum((Counter(one.amounts) for one in charges), Counter[str]())),
        pools=tuple(sorted({f"{one.driver}/{one.pool}" for one in results})),
        has_ports=any(one.ports for one in charges),
    )


def is_more_open(terms: ReservationTerms, before: ReservationTerms) -> bool:
    """Whether a job that was kept out may pass now."""
    is_later = (terms.lent_until or 0.0) > (before.lent_until or 0.0)
    return is_later or (terms.priority, terms.queue, terms.demand) != (before.priority, before.queue, before.demand)
