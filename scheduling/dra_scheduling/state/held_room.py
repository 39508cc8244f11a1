"""Lets holds take what they name: devices in the ledger, room and ports on the node, a place for pod affinity."""

from dra_scheduling.basics.mappings import move_member
from dra_scheduling.devices.ledger import Held, Source, held_by
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.claim_book import ClaimBook
from dra_scheduling.state.commitments import Commitments
from dra_scheduling.state.hold_book import HoldBook
from dra_scheduling.state.node_state import NodeState, charge_of
from dra_scheduling.topology.cluster_topology import ClusterTopology
from dra_scheduling.topology.placed_pods import PlacedPod


def source_of(hold: Hold, holder: str) -> Source:
    """Return the entry of the ledger for one of the hold's allocations."""
    return Source(hold.kind, f"{hold.id}/{holder}")


class HeldRoom:
    """The room and devices that holds take. It follows the book of holds, also through a rollback."""

    def __init__(
        self,
        book: HoldBook,
        nodes: dict[str, NodeState],
        claims: ClaimBook,
        topology: ClusterTopology,
        changes: ChangeLog,
        placements: Commitments,
    ) -> None:
        self._book, self._nodes, self._claims, self._topology, self._changes = book, nodes, claims, topology, changes
        self._placements = placements
        self._after: dict[ObjectKey, set[ObjectKey]] = {}
        """By pod, the holds that take its room once it has left."""
        book.watchers.append(self._changed)

    def node_added(self, node: str) -> None:
        """Take the room of the holds that were seen before their node."""
        for hold in self._book.on(node):
            self._set_room(hold, is_held=True)

    def _changed(self, before: Hold | None, now: Hold | None) -> None:
        if before and now and now.pod and before.pod is now.pod and before.allocations is now.allocations:
            # It takes what it took.
            return
        # The new devices come first, so that those which both name are never free in between.
        kept = {} if now is None else now.allocations
        if now is not None:
            for holder, allocation in kept.items():
                self._claims.hold(source_of(now, holder), held_by(holder, allocation))
        if before is not None:
            for holder in (one for one in before.allocations if one not in kept):
                self._claims.hold(source_of(before, holder), Held(""))
            self._set_room(before, is_held=False)
        if now is not None:
            self._set_room(now, is_held=True)

    def _set_room(self, hold: Hold, *, is_held: bool) -> None:
        if hold.pod is not None:
            self._topology.place(hold.key, PlacedPod(hold.pod, hold.node, is_nominated=True) if is_held else None)
            self._follow_former(hold, is_held=is_held)
            self._set_charge(hold, is_held=is_held)
        elif hold.is_whole_node or hold.reservation:
            self._changes.changed(hold.node)

    def _follow_former(self, hold: Hold, *, is_held: bool) -> None:
        watchers, had_any = self._placements.pod_watchers, bool(self._after)
        move_member(self._after, hold.key, *((None, hold.former_pod) if is_held else (hold.former_pod, None)))
        # A cluster without such holds pays nothing for each change of a pod.
        if self._after and not had_any:
            watchers.append(self._pod_changed)
        elif had_any and not self._after:
            watchers.remove(self._pod_changed)

    def _pod_changed(self, key: ObjectKey) -> None:
        for hold in filter(None, map(self._book.get, self._after.get(key, ()))):
            self._set_charge(hold, is_held=True)
            self._book.touch(hold)

    def _set_charge(self, hold: Hold, *, is_held: bool) -> None:
        if (node := self._nodes.get(hold.node)) is not None and hold.pod is not None:
            is_taken = is_held and not (hold.former_pod is not None and hold.id in node.charges)
            node.hold(str(hold.key), charge_of(hold.pod, hold.of_node) if is_taken else None)
            self._changes.changed(hold.node)
