"""Ends holds whose time is up or whose place is gone, and wakes the pods that could use the room.

It also puts the holds into a snapshot, and decides when this replica begins to write the HoldSets.
"""

from collections.abc import Iterable, Mapping

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.holds.held_moves import needless_moves
from dra_scheduling.cycle.part import LoopPart, ObservedChange
from dra_scheduling.disruption.closed_nodes import keeps_place
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.pods import Node, Pod


class HoldEnds(LoopPart):
    """The part that ends holds, and wakes pods for them. It comes after the others, since they end holds too."""

    def __init__(self, cluster: Cluster, state: Iterable[Hold] | None = None, *, is_writing: bool = False) -> None:
        """With a `state`, the holds are these rather than those of the HoldSets, which may be behind."""
        self._cluster, self._book, self._stored = cluster, cluster.holds, cluster.stored_holds
        if state is not None:
            self._book.lift(list(self._book))
            self._book.put(*state)
        self._stored.set_writing(is_writing=is_writing)

    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> ClusterEvent:
        """End the holds of places that a node no longer offers; return whom it could help that holds have ended."""
        if self._book:
            if isinstance(value := change.value, Node) and (wake or change.is_removed):
                self._end_unusable(self._book.on(value.name))
            elif isinstance(value, Pod) and value.is_rejected:
                self._end_unusable(self._book.on(value.spec.node_name))
        return self._book.take_freed()

    def set_leading(self, now: float, *, is_leading: bool) -> None:  # noqa: ARG002  part of the protocol
        """Follow the objects again when another replica may be writing them."""
        if not is_leading:
            self._stored.set_writing(is_writing=False)

    def begin(self) -> None:
        """Begin to write the HoldSets.

        This waits for the leader's first decision. Before that it may not have seen all of them, and would overwrite
        holds that it does not know.
        """
        if not self._stored.is_writing:
            self._stored.set_writing(is_writing=True)
            self._end_unusable(list(self._book))

    def advance(self, now: float) -> ClusterEvent:
        """End the holds whose time is up."""
        if self._book:
            self._book.expire(now)
        return self._book.take_freed()

    def end_outdated(self, now: float) -> None:
        """End the holds that the decisions of this call have made needless or overdue."""
        if self._book:
            self._book.end(*needless_moves(self._cluster))
            self._book.expire(now)

    def next_time(self) -> float | None:
        """Return when the first hold ends."""
        is_due = self._book.has_freed or (not self._stored.is_writing and self._stored.has_any)
        return 0.0 if is_due else self._book.next_time()

    def saved(self) -> Mapping[str, object]:
        """Return the held places and reservations. Cool-downs and whole nodes are in the state of their own parts."""
        own = (hold for hold in self._book if hold.pod or hold.reservation or hold.quota or hold.queue or hold.size)
        places = sorted(own, key=lambda hold: hold.key)
        return {"holds": tuple(places), "writes_holds": self._stored.is_writing}

    def _end_unusable(self, holds: Iterable[Hold]) -> None:
        self._book.end(*(hold for hold in holds if hold.pod and not keeps_place(self._cluster, hold)))
