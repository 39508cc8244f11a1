"""Keeps the holds of each node in a HoldSet, from which a restarted scheduler and `dra` rebuild them.

A cluster follows the objects until its scheduler begins to decide. From then on the objects follow the book: what the
watch shows of them is the echo of an earlier write, which would bring back a hold that has been used up since.

Holds have a kind of their own: a tenant could forge an annotation on its PodGroup, and a force-deleted pod leaves
nothing to annotate.
"""

from msgspec import json
from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.holds import COOLDOWN, GANG_NODE, Hold, HoldSet, HoldSetSpec
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.shards import INHERITED
from dra_scheduling.state.hold_book import HoldBook
from dra_scheduling.state.migrations import migrated_holds

MOST_BYTES = 750_000
"""Half of what etcd takes of one object. The holds of ordinary pods have 1 to 2 kB each."""


class StoredHolds:
    """The HoldSets as they were last seen, and the nodes whose HoldSet may be out of date."""

    def __init__(self, book: HoldBook) -> None:
        self._book = book
        self._seen: dict[str, dict[ObjectKey, Hold]] = {}
        self._outdated: set[str] = set()
        self.is_writing = False
        book.watchers.append(self._touch)

    @property
    def has_any(self) -> bool:
        """Whether there are HoldSets."""
        return bool(self._seen)

    def set_object(self, key: ObjectKey, value: HoldSet | None) -> ClusterEvent:
        """Take in a HoldSet, or with None its removal; return whom that could help."""
        node = key.name
        stored = None if value is None else migrated_holds(value.spec.holds)
        holds = None if stored is None else {hold.key: replace(hold, node=node) for hold in stored}
        before, after = exchange(self._seen, node, holds) or {}, holds or {}
        if self.is_writing:
            self._outdated.add(node)
            if value is not None and INHERITED in value.metadata.annotations:
                # The node has come from another shard, and these devices may still be in use.
                self._book.put(*(one for name, one in after.items() if one.kind == COOLDOWN and name not in before))
            return ClusterEvent.NOTHING
        gone = (self._book.get(name) for name in before if name not in after)
        self._book.end(*(one for one in gone if one is not None and one.node == node))
        self._book.put(*(self._with_seen_devices(one) for name, one in after.items() if before.get(name) != one))
        return self._book.take_freed()

    def _with_seen_devices(self, stored: Hold) -> Hold:
        """Return the hold with the devices that a standby has seen its force-deleted pod give up.

        The leader may have stored the cool-down before it saw the claims change, and that may be its last write.
        """
        own = self._book.get(stored.key) if stored.kind == COOLDOWN and not stored.abandoned_bind else None
        if own is None:
            return stored
        # By value, since the shares of an ended allocation get another holder.
        more = {holder: one for holder, one in own.allocations.items() if one not in stored.allocations.values()}
        return replace(stored, allocations=more | stored.allocations) if more else stored

    def set_writing(self, *, is_writing: bool) -> None:
        """Let the objects follow the book from now on, or the book the objects."""
        self.is_writing = is_writing
        self._outdated = {*self._seen, *self._book.nodes} if is_writing else set()

    def take_outdated(self) -> dict[str, HoldSet | None]:
        """Return, by node, the HoldSets as they should be where that may have changed; None for no object."""
        nodes, self._outdated = sorted(self._outdated), set()
        return {node: self.hold_set(node) for node in nodes}

    def hold_set(self, node: str) -> HoldSet | None:
        """Return the node's object. If not all holds fit, devices that may be in use come first, then the smallest."""
        # A node that was planned here is held by what its NodeClaim says.
        holds = [one for one in self._book.on(node) if one.kind != GANG_NODE]
        sizes = {one.key: len(json.encode(one, enc_hook=str)) for one in holds}
        if sum(sizes.values()) > MOST_BYTES:
            holds.sort(key=lambda one: (one.pod is None, -sizes[one.key]), reverse=True)
            while sum(sizes.values()) > MOST_BYTES:
                del sizes[holds.pop().key]
        return HoldSet(ObjectMeta(name=node), HoldSetSpec(tuple(holds))) if holds else None

    def _touch(self, before: Hold | None, now: Hold | None) -> None:
        if self.is_writing:
            self._outdated.update(one.node for one in (before, now) if one is not None)
