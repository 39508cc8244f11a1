"""Keeps pods off the room that is reserved for a job which has waited long, unless they end before it is free.

A reservation takes no room, since lending a held place would change nodes in every attempt and void their cached
answers. A pod's class has only the numbers of the reservations that are closed to it, whatever its run time.
"""

from collections.abc import Iterable
from typing import NamedTuple

from dra_scheduling.allocation.allocator import survey
from dra_scheduling.allocation.outcomes import Chosen
from dra_scheduling.basics.refusals import ClusterEvent, ReasonFacts, Refusal
from dra_scheduling.basics.times import time_of
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.fit.backfill import ReservedNodes
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.reserved_devices import left_over
from dra_scheduling.fit.rule import Check, Rule, RuleView, Wanted
from dra_scheduling.model.crds.holds import Hold, ReservedRoom
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.node_state import NodeState

NODE_RESERVED = "NodeReserved"
MAY_PASS = ClusterEvent.NODE | ClusterEvent.QUEUES | ClusterEvent.SHARES | ClusterEvent.CHARGES
"""The end of a reservation counts as a change of its nodes. A job also passes once it is within its queue's share."""


class _Closed(NamedTuple):
    """The reservations that keep such pods out, by number."""

    nodes: ReservedNodes
    numbers: frozenset[int]
    wanted: Wanted


class Reservation(Rule[_Closed]):
    """Refuses reserved nodes. A pod that does not pass may still have what the job leaves over."""

    name = "Reservation"
    part_of = "NodeResourcesFit"
    holds_for_group = True  # It refuses only nodes that are a group of their own.
    follows_room = True

    def signature(self, pod: Pod, view: RuleView) -> list[int] | None:
        """Return the numbers of the reservations that keep the pod out. They are reused, and so are the classes."""
        nodes = view.reservations
        return (nodes.closed_to(pod) or None) if nodes is not None and nodes.terms else None

    def prepare(self, wanted: Wanted, view: RuleView) -> _Closed | None:
        """Return the live reservations and those that are closed to such pods, None if there are none."""
        numbers = self.signature(wanted.pod, view)
        return _Closed(view.reservations, frozenset(numbers), wanted) if numbers and view.reservations else None

    def filter(self, prepared: _Closed, host: Host) -> Refusal | None:
        """Return the refusal of a node on which the pod could delay the reserving job."""
        nodes, name = prepared.nodes, host.node.name
        hold = nodes.on(name)
        if hold is None or (room := hold.reservation) is None or room.terms.number not in prepared.numbers:
            return None
        state = nodes.sources.nodes.get(name)
        need = state and prepared.wanted.needs.on(state.offered, nodes.sources.classes)
        if state is None or not isinstance(need, ExtendedNeed):
            return None
        if room.is_emptied or (room.has_ports and prepared.wanted.ports):
            return reserved_refusal(hold, room, MAY_PASS)
        if _shares_pool(nodes, need, room, state) and not _has_devices_left(nodes, need, room, state):
            return reserved_refusal(hold, room, MAY_PASS | ClusterEvent.DEVICES)
        return None if _is_left_over(need, room, state) else reserved_refusal(hold, room, MAY_PASS | ClusterEvent.ROOM)


def _shares_pool(nodes: ReservedNodes, need: ExtendedNeed, room: ReservedRoom, state: NodeState) -> bool:
    if need.query is None:
        return False
    pools = (pool for pool in nodes.sources.pools.on_node(state.place) if str(pool.key) in room.pools)
    return any(pool.verdict(criteria).usable for pool in pools for criteria in need.query.all_criteria)


def _has_devices_left(nodes: ReservedNodes, need: ExtendedNeed, room: ReservedRoom, state: NodeState) -> bool:
    if need.query is None or not room.devices:
        return False
    ledger = left_over(nodes, room, nodes.ledger)
    return isinstance(survey(need.query, state.place, nodes.sources.pools, ledger), Chosen)


def ledger_for(checks: Iterable[Check], node: str, ledger: Ledger) -> Ledger:
    """Return the ledger from which pods with these checks get their devices on a node."""
    for _, closed in checks:
        if type(closed) is _Closed and (hold := closed.nodes.on(node)) and (room := hold.reservation):
            return left_over(closed.nodes, room, ledger) if room.terms.number in closed.numbers else ledger
    return ledger


def _is_left_over(need: ExtendedNeed, room: ReservedRoom, state: NodeState) -> bool:
    """Whether the node has room for the pod beside the reserving job, once the awaited pods are gone."""
    awaited = [charge.amounts for uid in room.awaited if (charge := state.charges.get(uid))]
    return all(
        state.free.get(name, 0) + sum(one.get(name, 0) for one in awaited) >= room.amounts[name] + amount
        for name, amount in need.node.items()
        if amount and name in room.amounts and name in state.offered
    )


def reserved_refusal(hold: Hold, room: ReservedRoom, wake: ClusterEvent) -> Refusal:
    """Return the refusal of a node that this hold reserves."""
    until = room.terms.lent_until
    lent = "" if until is None else f", except for jobs that end by {time_of(until)}"
    return Refusal(
        reason=NODE_RESERVED, message=f"reserved {hold.reason}{lent}", wake=wake, facts=ReasonFacts(optional=lent)
    )


def is_stored_reservation(message: str) -> bool:
    """Whether a stored message is that of this rule."""
    return message.startswith("reserved ")
