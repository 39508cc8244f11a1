"""Keeps the spec that a queue in use had before a harmful edit. It is a hold, so that a restart and `dra` find it.

An edit that no replica saw leaves no earlier spec. `tree_repair` has the rules for both cases.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.holds import QUEUE_SPEC, Hold
from dra_scheduling.model.crds.queues import DEVICE_QUOTAS_ANNOTATION, UNMATCHED_MODELS, Queue
from dra_scheduling.queues.queue_spec import QueueTerms, terms_of

GRACE_SECONDS = 600.0
"""A deletion or a move may be meant, so it takes effect after this time. An invalid edit never does."""
MATCH_SECONDS = 10.0
"""So often at most, all nodes are searched for the devices of a model's new definition."""


class QueueEdits(LoopPart):
    """The part that makes and ends the holds of earlier specs."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._tree, self._book = cluster, cluster.queues, cluster.holds
        self._made: set[str] = set()
        """The queues whose edit this replica has seen. A follower ends these holds itself, since no HoldSet may."""
        self._awaits_takeover = False
        self._next_match, self._is_match_put_off = 0.0, False

    @hears(Queue)
    def before_change(self, change: ObservedChange) -> None:
        """Keep the spec of a Queue in use that is deleted, moved or made invalid, or whose model gets a typo."""
        cluster, tree, new = self._cluster, self._tree, change.value
        if not isinstance(new, Queue) or (old := tree.objects.get(new.name)) is None:
            return
        terms = terms_of(new)
        is_redefined = terms.defined != tree.written_terms(old.name).defined
        unmatched = self._unmatched(terms) if is_redefined else []
        for hold in self._book.of_kind(QUEUE_SPEC) if is_redefined else ():
            if hold.id == old.name:
                self._note_unmatched(hold, unmatched)
        if not (change.is_removed or new.spec.parent_queue != old.spec.parent_queue or terms.errors or unmatched):
            return
        is_sound = old.name not in tree.repaired.kept and not tree.terms(old.name).errors
        if is_sound and cluster.nodes and (unmatched or self._is_in_use(old.name)):
            notes = {key: text for key, text in old.metadata.annotations.items() if key == DEVICE_QUOTAS_ANNOTATION}
            notes |= {UNMATCHED_MODELS: "\n".join(unmatched)} if unmatched else {}
            metadata = ObjectMeta(name=old.name, creation_timestamp=old.metadata.creation_timestamp, annotations=notes)
            kept, reason = Queue(metadata, old.spec), f"for the pods of queue {old.name}"
            self._book.put(Hold(kind=QUEUE_SPEC, id=old.name, node=min(cluster.nodes), reason=reason, queue=kept))
            self._made.add(old.name)

    @hears(Queue)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:
        """Follow an edit of the tree."""
        if wake:
            self.advance(change.now)

    def advance(self, now: float) -> None:
        """End the holds that are not needed, and time the others. Only a leader is sure to have seen all Queues."""
        cluster, tree = self._cluster, self._tree
        if cluster.stored_holds.is_writing:
            self._match_again(now)
        holds = self._book.of_kind(QUEUE_SPEC)
        self._awaits_takeover = bool(holds) and not cluster.stored_holds.is_writing
        self._made.intersection_update(one.id for one in holds)
        for hold in [one for one in holds if one.id in self._made] if self._awaits_takeover else holds:
            is_deleted = not self._is_named(hold.id)
            # Once the last Queue is deleted, nothing is charged, so every queue would seem unused. Then the spec stays
            # while there is any pod.
            is_idle = is_deleted and not (self._is_in_use(hold.id) if tree else cluster.placements.pods)
            if is_idle or hold.id not in tree.repaired.kept:
                self._book.end(hold)
                continue
            may_be_meant = is_deleted or hold.id in tree.repaired.delayed_moves
            until = (hold.until or now + GRACE_SECONDS) if may_be_meant else None
            node = hold.node if hold.node in cluster.nodes else min(cluster.nodes, default=hold.node)
            if (until, node) != (hold.until, hold.node) and not self._awaits_takeover:
                self._book.put(replace(hold, until=until, node=node))

    def next_time(self) -> float | None:
        """Return now if there are holds before the first decision, with which a leader begins to write them."""
        if self._awaits_takeover:
            return 0.0
        return self._next_match if self._is_match_put_off else None

    def _unmatched(self, written: QueueTerms) -> list[str]:
        """Return the models that would lose all their devices by these terms."""
        charges, valid = self._cluster.charges, {one.name: one for one in self._tree.terms(written.name).defined}
        changed = (one for one in written.defined if one.is_model and valid.get(one.name, one) != one)
        return [one.name for one in changed if charges.has_devices(one.name) and not charges.would_have_devices(one)]

    def _note_unmatched(self, hold: Hold, names: Sequence[str]) -> None:
        if (queue := hold.queue) and queue.metadata.annotations.get(UNMATCHED_MODELS, "") != (text := "\n".join(names)):
            metadata = replace(queue.metadata, annotations={**queue.metadata.annotations, UNMATCHED_MODELS: text})
            self._book.put(replace(hold, queue=replace(queue, metadata=metadata)))

    def _match_again(self, now: float) -> None:
        """Let the new definitions take effect that have devices by now."""
        is_early, self._is_match_put_off = now < self._next_match, False
        for hold in self._book.of_kind(QUEUE_SPEC):
            if hold.queue and (names := hold.queue.metadata.annotations.get(UNMATCHED_MODELS, "").splitlines()):
                if is_early:
                    self._is_match_put_off = True
                    return
                written = (one for one in self._tree.written_terms(hold.id).defined if one.name in names)
                self._note_unmatched(
                    hold, [one.name for one in written if not self._cluster.charges.would_have_devices(one)]
                )
                self._next_match = now + MATCH_SECONDS

    def _is_in_use(self, queue: str) -> bool:
        """Whether the queue has running pods, or defines a device resource that another Queue only names."""
        tree = self._tree
        if self._cluster.charges.charged(queue):
            return True
        own = {one.name for one in tree.terms(queue).defined}
        others = [tree.terms(name) for name in tree.objects if name != queue] if own else []
        own.difference_update(one.name for terms in others for one in terms.defined)
        return any(not own.isdisjoint(terms.paths) for terms in others)

    def _is_named(self, queue: str) -> bool:
        """Whether the Queue exists, or one below it."""
        return queue in self._tree.objects or any(map(self._is_named, self._tree.children(queue)))
