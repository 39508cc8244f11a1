"""Keeps the spec that a queue in use had before a harmful edit. It is a hold, so that a restart and `dra` find it.

The definition of a device resource gets a hold of its own, since other queues may need it after its Queue is gone.
An edit that no replica saw leaves no earlier spec. `tree_repair` has the rules for both cases.
"""

from collections.abc import Collection, Iterable

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.holds import QUEUE_SPEC, Hold, hold_key
from dra_scheduling.model.crds.queues import DEFINITION, UNMATCHED_MODELS, DeviceQuota, Queue, QueueResources, QueueSpec
from dra_scheduling.model.slices import CELDeviceSelector, DeviceSelector
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, DeviceResource
from dra_scheduling.queues.queue_spec import MOST_DEVICE_RESOURCES, QueueTerms, device_quotas, terms_of
from dra_scheduling.queues.tree_repair import slipped

GRACE_SECONDS = 600.0
"""A deletion or a move may be meant, so it takes effect after this time. An invalid edit never does."""
MATCH_SECONDS = 10.0
"""So often at most, all nodes are searched for the devices of a model's new definition."""


class QueueEdits(LoopPart):
    """The part that makes and ends the holds of earlier specs."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._tree, self._book = cluster, cluster.queues, cluster.holds
        self._made: set[str] = set()
        """The holds for edits that this replica has seen. A follower ends these itself, since no HoldSet may."""
        self._awaits_takeover = False
        self._next_match, self._is_match_put_off = 0.0, False

    @hears(Queue)
    def before_change(self, change: ObservedChange) -> None:
        """Keep the definitions and the spec that an edit may spoil. `after_change` ends the holds that are needless."""
        tree, new = self._tree, change.value
        if not isinstance(new, Queue) or (old := tree.objects.get(new.name)) is None or not self._cluster.nodes:
            return
        before, after = tree.written_terms(old.name), QueueTerms(name=old.name) if change.is_removed else terms_of(new)
        if before == after:
            return
        hold = self._book.get(hold_key(QUEUE_SPEC, old.name))
        if hold or before.defined != after.defined:
            self._keep_definitions(resource.name for resource in (*before.defined, *after.defined))
        is_harmful = change.is_removed or after.parent != before.parent or after.errors or any(slipped(after, before))
        if not (hold or is_harmful) or tree.terms(old.name).errors:
            return
        if hold and hold.queue:
            # The next mistake must not undo what was edited on purpose since the first one.
            slips, parent = {name for name, _ in tree.repaired.slips.get(old.name, ())}, tree.terms(old.name).parent
            if before.errors:
                spec = _with_entries_of(hold.queue, old, _valid_resources(before) - slips, parent)
            else:
                spec = _with_entries_of(old, hold.queue, slips, parent)
            self._book.put(replace(hold, queue=_stored(old, spec)))
        elif not before.errors and self._cluster.charges.charged(old.name):
            self._keep(_stored(old, _with_entries_of(old, old, (), before.parent)), f"for the pods of queue {old.name}")

    @hears(Queue)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:
        """Follow an edit of the tree."""
        if wake:
            self._review(change.now, is_edited=True)

    def advance(self, now: float) -> None:
        """End the holds that are not needed, and time the others."""
        self._review(now, is_edited=False)

    def next_time(self) -> float | None:
        """Return now if there are holds before the first decision, with which a leader begins to write them."""
        if self._awaits_takeover:
            return 0.0
        return self._next_match if self._is_match_put_off else None

    def _keep(self, queue: Queue, reason: str) -> None:
        self._book.put(Hold(kind=QUEUE_SPEC, id=queue.name, node=min(self._cluster.nodes), reason=reason, queue=queue))
        self._made.add(queue.name)

    def _keep_definitions(self, names: Iterable[str]) -> None:
        in_force = self._tree.device_resources
        for name in sorted(in_force.keys() & names):
            if self._book.get(hold_key(QUEUE_SPEC, DEFINITION + name)) is None:
                self._keep(_defining(in_force[name]), f"for the queues that name {name}")

    def _review(self, now: float, *, is_edited: bool) -> None:
        """Only a leader is sure to have seen all Queues, so a follower reviews just the holds that it has made."""
        holds, is_writing = self._book.of_kind(QUEUE_SPEC), self._cluster.stored_holds.is_writing
        self._awaits_takeover, self._is_match_put_off = bool(holds) and not is_writing, False
        self._made.intersection_update(hold.id for hold in holds)
        may_match = is_edited or (is_writing and now >= self._next_match)
        for hold in [hold for hold in holds if hold.id in self._made] if self._awaits_takeover else holds:
            self._follow(self._with_needed_definitions(hold, now, may_match=may_match), now)

    def _with_needed_definitions(self, hold: Hold, now: float, *, may_match: bool) -> Hold:
        """Let the written definitions take effect that have devices by now, or that would lose none."""
        if not (hold.queue and (names := _definitions_in(hold))):
            return hold
        overruled, charges = self._tree.repaired.overruled, self._cluster.charges
        needed = [name for name in names if name in overruled]
        for written in filter(None, [overruled[name] for name in needed]):
            if not may_match:
                self._is_match_put_off = True
                break
            self._next_match = now + MATCH_SECONDS
            if not (written.is_model and charges.has_devices(written.name)) or charges.would_have_devices(written):
                needed.remove(written.name)
        if needed != names:
            metadata = hold.queue.metadata
            metadata = replace(metadata, annotations={**metadata.annotations, UNMATCHED_MODELS: "\n".join(needed)})
            self._book.put(hold := replace(hold, queue=replace(hold.queue, metadata=metadata)))
        return hold

    def _follow(self, hold: Hold, now: float) -> None:
        cluster, tree = self._cluster, self._tree
        is_deleted = not (hold.id.startswith(DEFINITION) or self._is_named(hold.id))
        # Once the last Queue is deleted, nothing is charged, so every queue would seem unused. Then the spec stays
        # while there is any pod.
        is_idle = is_deleted and not (cluster.charges.charged(hold.id) if tree else cluster.placements.pods)
        if is_idle or not (hold.id in tree.repaired.kept or _definitions_in(hold)):
            self._book.end(hold)
            return
        may_be_meant = is_deleted or hold.id in tree.repaired.delayed_moves
        until = (hold.until or now + GRACE_SECONDS) if may_be_meant else None
        node = hold.node if hold.node in cluster.nodes else min(cluster.nodes, default=hold.node)
        if (until, node) != (hold.until, hold.node) and not self._awaits_takeover:
            self._book.put(replace(hold, until=until, node=node))

    def _is_named(self, queue: str) -> bool:
        """Whether the Queue exists, or one below it."""
        return queue in self._tree.objects or any(map(self._is_named, self._tree.children(queue)))


def _definitions_in(hold: Hold) -> list[str]:
    return hold.queue.metadata.annotations.get(UNMATCHED_MODELS, "").splitlines() if hold.queue else []


def _defining(resource: DeviceResource) -> Queue:
    """Return the Queue of a hold that only keeps a definition."""
    entry = DeviceQuota(
        resource.name,
        resource.device_classes,
        resource.capacity,
        resource.counter,
        node_selector=dict(resource.node_selector),
        selectors=tuple(DeviceSelector(CELDeviceSelector(expression)) for expression in resource.selectors),
    )
    metadata = ObjectMeta(name=DEFINITION + resource.name, annotations={UNMATCHED_MODELS: resource.name})
    return Queue(metadata, QueueSpec(device_resources=(entry,)))


def _stored(queue: Queue, spec: QueueSpec) -> Queue:
    return Queue(ObjectMeta(name=queue.name, creation_timestamp=queue.metadata.creation_timestamp), spec)


def _valid_resources(terms: QueueTerms) -> set[str]:
    """Return the resources in whose entries no field is invalid."""
    bad = [f"{error.path}." for error in terms.errors]
    return {name for name, path in terms.paths.items() if not any(invalid.startswith(f"{path}.") for invalid in bad)}


def _with_entries_of(queue: Queue, other: Queue, resources: Collection[str], parent: str) -> QueueSpec:
    """Return the queue's spec below this parent, with another version's entries of some resources."""
    entries = [entry for _, entry in device_quotas(other)[0] if entry.name in resources]
    entries += (entry for _, entry in device_quotas(queue)[0] if entry.name not in resources)
    own = queue.spec.resources
    if built_in := {
        name: getattr(other.spec.resources, name, None) for name in BUILT_IN_RESOURCES if name in resources
    }:
        own = replace(own or QueueResources(), **built_in)
    devices = tuple(entries[:MOST_DEVICE_RESOURCES])
    return replace(queue.spec, parent_queue=parent, resources=own, device_resources=devices)
