"""The VolumeAttachments of a cluster. Each counts towards its node's limit, and is removed only after its last pod."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Protocol

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.persistent_volumes import PersistentVolume, PersistentVolumeClaim, volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.storage import VolumeAttachment, VolumeAttachmentSpec
from dra_scheduling.state.assignments import VolumeUse
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.volumes.in_tree import Attachable
from dra_scheduling.volumes.node_volumes import Mounts, NodeVolumes


class _Book(Protocol):
    """What is read of the `VolumeBook`."""

    claims: dict[ObjectKey, PersistentVolumeClaim]
    volumes: dict[str, PersistentVolume]
    on_nodes: NodeVolumes

    def use_of(self, pod: ObjectKey) -> VolumeUse | None: ...
    def is_used_on(self, volume: str, node: str) -> bool: ...
    def mounts_of(self, pod: Pod) -> Mounts: ...


class Attachments:
    """The attachments by name. `on_freed` is called when one no longer counts."""

    def __init__(self, book: _Book, changes: ChangeLog, on_freed: Callable[[], None]) -> None:
        self._book, self._on_nodes, self._changes, self._on_freed = book, book.on_nodes, changes, on_freed
        self.awaited: dict[str, float] = {}
        """Until when the loop expects the removal of each one whose pod has ended, in the order of these times."""
        self._specs: dict[str, VolumeAttachmentSpec] = {}
        self._detached: set[str] = set()
        """Those that are gone by trial."""
        self._by_volume: dict[str, set[str]] = {}
        self._by_node: dict[str, set[str]] = {}

    def put(self, name: str, attachment: VolumeAttachment | None) -> None:
        """Record an attachment, or with None its removal."""
        spec = None if attachment is None else attachment.spec
        before = exchange(self._specs, name, spec)
        old, new = (None if one is None else one.source.persistent_volume_name for one in (before, spec))
        move_member(self._by_volume, name, old, new)
        old, new = (None if one is None else one.node_name for one in (before, spec))
        move_member(self._by_node, name, old, new)
        if spec is None:
            self.awaited.pop(name, None)
        self._settle(name)

    def volume_changed(self, volume: str) -> None:
        """Count the attachments of a PersistentVolume anew."""
        for name in self._by_volume.get(volume, ()):
            self._settle(name)

    def of(self, use: VolumeUse | None) -> Iterator[str]:
        """Yield the attachments of a pod, if it is bound."""
        if use is None or not use.pod.spec.node_name:
            return
        for entry in volume_claims(use.pod):
            claim = self._book.claims.get(entry.key)
            names = () if claim is None else self._by_volume.get(claim.spec.volume_name, ())
            yield from (name for name in names if self._specs[name].node_name == use.pod.spec.node_name)

    def unused_on(self, node: str) -> list[str]:
        """Return the attachments that count on a node, although no bound pod uses them."""
        return sorted(filter(self._is_unused, self._by_node.get(node, ())))

    def needs_detach(self, node: str, pods: Iterable[Pod]) -> bool:
        """Return whether a node with attachments has too few free ones for these pods, which have no place."""
        return node in self._by_node and any(self._lacks(node, *wanted) for wanted in self._wanted_by(pods).items())

    def awaits_detach(self, pod: ObjectKey) -> bool:
        """Return whether unused attachments keep a nominated pod over a limit of its node."""
        if (use := self._book.use_of(pod)) is None:
            return False
        node, on_nodes = use.node, self._on_nodes
        unused = [volume for name in self.unused_on(node) if (volume := self._counted(name))]
        for driver in {one.driver for one in unused}.intersection(self._wanted_by((use.pod,))):
            # As in kube-scheduler, a volume that is attached but unused counts again for the pod that wants it.
            again = sum(one.driver == driver and on_nodes.is_mounted(node, one) for one in unused)
            if (limit := on_nodes.limit(node, driver)) is not None and on_nodes.count(node, driver) + again > limit:
                return True
        return False

    def awaited_by(self, pods: Iterable[Pod]) -> set[str]:
        """Return the `awaited` attachments on whose nodes the pods may lack one."""
        if not self.awaited or not (wanted := self._wanted_by(pods)):
            return set()
        specs = ((name, self._specs[name]) for name in self.awaited)
        short = (name for name, one in specs if self._lacks(one.node_name, one.attacher, wanted[one.attacher]))
        return set(filter(self._is_unused, short))

    def await_until(self, name: str, until: float) -> None:
        """Expect the removal of an attachment, if it is there. No other may be awaited for longer."""
        self.awaited.pop(name, None)
        if name in self._specs:
            self.awaited[name] = until

    def stop_awaiting(self, name: str) -> None:
        """Count an attachment as stuck. That outdates what searches for victims have kept about its node."""
        del self.awaited[name]
        self._changes.changed(self._specs[name].node_name)

    def finish_detaching(self, pods: Iterable[Pod]) -> None:
        """Let the attachments that are `awaited_by` the pods be gone, until the open statement ends."""
        if names := self.awaited_by(pods):
            self._changes.journal.note(partial(self._set_detached, set(), names))
            self._set_detached(names, set())

    def follow_by_trial(self, before: VolumeUse | None, now: VolumeUse | None) -> None:
        """Let attachments leave and return with a bound pod; otherwise no eviction would free one."""
        self._set_detached(set(self.of(before)), set(self.of(now)))

    def _set_detached(self, leaving: set[str], returning: set[str]) -> None:
        self._detached |= leaving
        self._detached -= returning
        for name in sorted(leaving | returning):
            self._settle(name)

    def _settle(self, name: str) -> None:
        volume = self._counted(name)
        if self._on_nodes.set_mounts(name, None if volume is None else Mounts(self._specs[name].node_name, (volume,))):
            self._on_freed()

    def _counted(self, name: str) -> Attachable | None:
        if (spec := self._specs.get(name)) is None or name in self._detached:
            return None
        volume = self._book.volumes.get(spec.source.persistent_volume_name)
        csi = None if volume is None else volume.spec.csi
        return None if csi is None else Attachable(spec.attacher, csi.volume_handle)

    def _is_unused(self, name: str) -> bool:
        spec = self._specs[name]
        is_used = self._book.is_used_on(spec.source.persistent_volume_name, spec.node_name)
        return not is_used and self._counted(name) is not None

    def _wanted_by(self, pods: Iterable[Pod]) -> Counter[str]:
        return Counter(one.driver for one in {one for pod in pods for one in self._book.mounts_of(pod).attachables})

    def _lacks(self, node: str, driver: str, wanted: int) -> bool:
        return (free := self._on_nodes.free_attachments(node, driver)) is not None and free < wanted
