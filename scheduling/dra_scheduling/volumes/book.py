"""The storage objects of a cluster, and what follows from them and from the pods that have a place.

Everything derived is a function of the current objects and uses, recomputed for the claim, volume or pod that changed.
That makes it independent of the order of events, and undoing a use restores it.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from typing import Any, NamedTuple

from dra_scheduling.basics.mappings import add_count, exchange, move_member
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.model import storage
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.persistent_volumes import AVAILABLE, PersistentVolume, PersistentVolumeClaim, volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import VolumeUse
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.volumes.attachments import Attachments
from dra_scheduling.volumes.class_supply import ClassSupply
from dra_scheduling.volumes.in_tree import PLUGINS, Attachable, in_tree_attachable, inline_disks
from dra_scheduling.volumes.node_volumes import Mounts, NodeDrivers, NodeVolumes
from dra_scheduling.volumes.topology import AccessingNodes, Labels

DEFAULT_DRIVER = storage.CSIDriverSpec()


class Provisioning(NamedTuple):
    """A volume of `size` bytes that is being provisioned for a node, or is planned to be."""

    node: str
    labels: Labels
    storage_class: str
    size: int


class ClaimHold(NamedTuple):
    """What a claim takes: PersistentVolumes by name, capacity, and an attachment on each node that uses it.

    `selected_node` may not exist. Then nothing is being provisioned, and the claim is free to go elsewhere.
    """

    volumes: tuple[str, ...] = ()
    selected_node: str = ""
    provisioning: Provisioning | None = None
    attachable: Attachable | None = None


NO_HOLD = ClaimHold()


class VolumeBook:
    """Claims, volumes, classes and drivers, with what bound pods, BindRequests and plans take of them."""

    def __init__(self, changes: ChangeLog) -> None:
        self.claims: dict[ObjectKey, PersistentVolumeClaim] = {}
        self.volumes: dict[str, PersistentVolume] = {}
        self.classes: dict[str, storage.StorageClass] = {}
        self.nodes = AccessingNodes()
        self.on_nodes = NodeVolumes(changes)
        self.attachments = Attachments(self, changes, self._may_help)
        self.unbound_users: Mapping[ObjectKey, int] = {}
        """A live view of how many unbound pods name each claim."""
        self.is_widest_first = False
        """Set during a gang's second search, in which shared claims prefer wide access to a small size."""
        self._changes = changes
        self._wake = ClusterEvent.NOTHING
        self._drivers: dict[str, storage.CSIDriverSpec] = {}
        self._capacities: dict[ObjectKey, storage.CSIStorageCapacity] = {}
        self._supplies: dict[str, ClassSupply] = {}
        self._uses: dict[ObjectKey, VolumeUse] = {}
        self._holds: dict[ObjectKey, ClaimHold] = {}
        self._held_volumes: dict[str, int] = {}
        self._available: dict[str, PersistentVolume] = {}
        self._pods_by_claim: dict[ObjectKey, set[ObjectKey]] = {}
        self._bound_users: dict[tuple[ObjectKey, str], int] = {}
        self._claims_by_volume: dict[str, set[ObjectKey]] = {}
        self._claims_by_node: dict[str, set[ObjectKey]] = {}
        self._volumes_by_claim: dict[ObjectKey, set[str]] = {}

    def driver(self, name: str) -> storage.CSIDriverSpec:
        """Return the settings of a CSI driver, or the defaults if it has no CSIDriver object."""
        return self._drivers.get(name, DEFAULT_DRIVER)

    def supply(self, storage_class: str) -> ClassSupply:
        """Return the available volumes and the capacity of a class."""
        if storage_class not in self._supplies:
            self._supplies[storage_class] = ClassSupply(self.nodes, self._changes)
        return self._supplies[storage_class]

    def hold_of(self, claim: ObjectKey) -> ClaimHold:
        """Return what the claim takes, by its own state or by a decision about one of its pods."""
        return self._holds.get(claim, NO_HOLD)

    def uses_of(self, claim: ObjectKey) -> Iterator[VolumeUse]:
        """Yield the placed pods that use the claim, in no particular order."""
        return (self._uses[pod] for pod in self._pods_by_claim.get(claim, ()))

    def is_used_on(self, volume: str, node: str) -> bool:
        """Return whether a pod that is bound to the node has a claim that names the PersistentVolume."""
        return any((claim, node) in self._bound_users for claim in self._claims_by_volume.get(volume, ()))

    def use_of(self, pod: ObjectKey) -> VolumeUse | None:
        """Return where the pod's volumes are counted, None if nowhere."""
        return self._uses.get(pod)

    def shared_claims(self, pod: Pod) -> tuple[ObjectKey, ...]:
        """Return the claims of the pod that another placed pod uses."""
        keys = (entry.key for entry in volume_claims(pod))
        return tuple(key for key in keys if any(other != pod.key for other in self._pods_by_claim.get(key, ())))

    def reserved_for(self, claim: PersistentVolumeClaim) -> list[PersistentVolume]:
        """Return the volumes whose `claimRef` names the claim, by name, unless a claim holds them already."""
        names = sorted(self._volumes_by_claim.get(claim.key, ()))
        named = (self.volumes[name] for name in names if name not in self._held_volumes)
        return [volume for volume in named if volume.is_reserved_for(claim)]

    def mounts_of(self, pod: Pod, node: str = "") -> Mounts:
        """Return the volumes that the pod has, or would have, on a node."""
        volumes = pod.spec.volumes
        found = (*(self.hold_of(one.key).attachable for one in volume_claims(pod)), *map(in_tree_attachable, volumes))
        distinct = {(one.driver, one.handle): one for one in found if one is not None}
        return Mounts(node, tuple(distinct.values()), tuple(disk for one in volumes for disk in inline_disks(one)))

    def set_object(
        self, kind: type[storage.StorageObject], key: ObjectKey, value: storage.StorageObject | None
    ) -> ClusterEvent:
        """Record an object, or with None its removal; return which pending pods this could help."""
        setters: dict[type[storage.StorageObject], Callable[[ObjectKey, Any], None]] = {
            PersistentVolumeClaim: self._set_claim,
            PersistentVolume: self._set_volume,
            storage.StorageClass: self._set_class,
            storage.CSINode: self._set_csi_node,
            storage.CSIDriver: self._set_driver,
            storage.CSIStorageCapacity: self._set_capacity,
            storage.VolumeAttachment: self._set_attachment,
        }
        setters[kind](key, value)
        return self._take_wake()

    def set_node(self, name: str, labels: Labels | None) -> ClusterEvent:
        """Record the labels of a node, or with None its removal; return which pending pods this could help."""
        self.nodes.set_node(name, labels)
        self._settle_claims(self._claims_by_node.get(name, ()))
        return self._take_wake()

    def set_use(self, pod: ObjectKey, use: VolumeUse | None) -> ClusterEvent:
        """Count the volumes of a pod on a node, or with None nowhere; return which pending pods this could help."""
        before = exchange(self._uses, pod, use) if use or self._uses else None
        if before is use:
            return ClusterEvent.NOTHING
        self._changes.journal.note(lambda: self.set_use(pod, before))
        old, new = ({claim.key for claim in volume_claims(one.pod)} if one else set() for one in (before, use))
        for key in old - new:
            move_member(self._pods_by_claim, pod, key, None)
        for key in new - old:
            move_member(self._pods_by_claim, pod, None, key)
        self._count_bound(before, old, -1)
        self._count_bound(use, new, 1)
        if any(one.bindings for one in (before, use) if one is not None):
            self._settle_claims(old | new)
        self._settle_pod(pod)
        if self._changes.journal.is_open:
            self.attachments.follow_by_trial(before, use)
        return self._take_wake()

    def recreate_ephemeral(self, pod: Pod) -> None:
        """Give a bound pod the unbound ephemeral claims of its replacement, until the open statement ends.

        A claim of an Immediate class stays as it is: nobody knows where its next volume would be.
        """
        for entry in volume_claims(pod) if pod.spec.node_name else ():
            claim = self.claims.get(entry.key)
            if not entry.is_ephemeral or claim is None or not claim.is_bound:
                continue
            storage_class = self.classes.get(claim.storage_class)
            if storage_class is not None and storage_class.volume_binding_mode == storage.WAIT_FOR_FIRST_CONSUMER:
                self._changes.journal.note(partial(self.set_object, PersistentVolumeClaim, entry.key, claim))
                self.set_object(PersistentVolumeClaim, entry.key, claim.recreated())

    def _count_bound(self, use: VolumeUse | None, claims: Iterable[ObjectKey], step: int) -> None:
        if use is not None and (node := use.pod.spec.node_name):
            for claim in claims:
                add_count(self._bound_users, (claim, node), step)

    def _take_wake(self) -> ClusterEvent:
        wake, self._wake = self._wake, ClusterEvent.NOTHING
        return wake

    def _may_help(self) -> None:
        self._wake |= ClusterEvent.VOLUMES

    def _set_claim(self, key: ObjectKey, claim: PersistentVolumeClaim | None) -> None:
        before = exchange(self.claims, key, claim)
        old, new = (None if one is None else one.spec.volume_name for one in (before, claim))
        move_member(self._claims_by_volume, key, old, new)
        self._settle_claim(key)
        self._wake |= ClusterEvent.CLAIMS

    def _set_volume(self, key: ObjectKey, volume: PersistentVolume | None) -> None:
        name = key.name
        before = exchange(self.volumes, name, volume)
        old, new = (one.spec.claim_ref.key if one and one.spec.claim_ref else None for one in (before, volume))
        move_member(self._volumes_by_claim, name, old, new)
        self._settle_volume(name)
        self._settle_claims(self._claims_by_volume.get(name, ()))
        self.attachments.volume_changed(name)
        self._may_help()

    def _set_class(self, key: ObjectKey, storage_class: storage.StorageClass | None) -> None:
        before = exchange(self.classes, key.name, storage_class)
        if _class_content(before) != _class_content(storage_class):
            self._settle_claims(claim.key for claim in self.claims.values() if claim.storage_class == key.name)
            self._may_help()

    def _set_csi_node(self, key: ObjectKey, node: storage.CSINode | None) -> None:
        if self.on_nodes.set_drivers(key.name, None if node is None else NodeDrivers.of(node)):
            self._may_help()

    def _set_driver(self, key: ObjectKey, driver: storage.CSIDriver | None) -> None:
        before = exchange(self._drivers, key.name, None if driver is None else driver.spec) or DEFAULT_DRIVER
        now = self.driver(key.name)
        lifts_capacity = before.storage_capacity and not now.storage_capacity
        if lifts_capacity or (before.prevent_pod_scheduling_if_missing and not now.prevent_pod_scheduling_if_missing):
            self._may_help()

    def _set_capacity(self, key: ObjectKey, capacity: storage.CSIStorageCapacity | None) -> None:
        before = exchange(self._capacities, key, capacity)
        if before is not None and (capacity is None or _segment_of(before) != _segment_of(capacity)):
            self.supply(before.storage_class_name).remove_capacity(before)
            before = None
        if capacity is not None:
            self.supply(capacity.storage_class_name).set_capacity(capacity)
            if before is None or _has_grown(before, capacity):
                self._may_help()

    def _set_attachment(self, key: ObjectKey, attachment: storage.VolumeAttachment | None) -> None:
        self.attachments.put(key.name, attachment)

    def _settle_pod(self, pod: ObjectKey) -> None:
        use = self._uses.get(pod)
        if self.on_nodes.set_mounts(pod, None if use is None else self.mounts_of(use.pod, use.node)):
            self._may_help()

    def _settle_volume(self, name: str) -> None:
        volume = None if name in self._held_volumes else self.volumes.get(name)
        if volume and (volume.spec.claim_ref or volume.status.phase != AVAILABLE or volume.metadata.is_deleting):
            volume = None
        before = exchange(self._available, name, volume)
        if before is volume:
            return
        if before is not None:
            self.supply(before.storage_class).remove_volume(before)
        if volume is not None:
            self.supply(volume.storage_class).add_volume(volume)

    def _settle_claims(self, keys: Iterable[ObjectKey]) -> None:
        for key in tuple(keys):
            self._settle_claim(key)

    def _settle_claim(self, key: ObjectKey) -> None:
        hold = self._derive_hold(key)
        before = exchange(self._holds, key, None if hold == NO_HOLD else hold) or NO_HOLD
        move_member(self._claims_by_node, key, before.selected_node, hold.selected_node)
        for name in set(before.volumes).symmetric_difference(hold.volumes):
            add_count(self._held_volumes, name, 1 if name in hold.volumes else -1)
            self._settle_volume(name)
            if name not in hold.volumes:
                self._may_help()
        if before.provisioning != hold.provisioning:
            if before.provisioning is not None:
                self.supply(before.provisioning.storage_class).release(key)
                self._may_help()
            if (started := hold.provisioning) is not None:
                self.supply(started.storage_class).reserve(key, started.size, started.labels)
        if before.attachable != hold.attachable:
            for pod in self._pods_by_claim.get(key, ()):
                self._settle_pod(pod)

    def _derive_hold(self, key: ObjectKey) -> ClaimHold:
        claim = self.claims.get(key)
        if claim is not None and claim.is_bound:
            return ClaimHold((claim.spec.volume_name,), attachable=self._attachable(claim))
        decided = [
            (binding.volume_name, use)
            for use in self.uses_of(key)
            for binding in use.bindings
            if binding.claim_name == key.name and (claim is None or binding.claim_uid in {"", claim.metadata.uid})
        ]
        volumes = tuple(sorted({name for name, _ in decided if name}))
        if claim is None:
            return ClaimHold(volumes)
        hosts = {use.node: use.planned_labels for name, use in decided if not name}
        node = min(hosts, default=claim.selected_node)
        labels = self.nodes.labels.get(node, hosts.get(node))
        provisioning = None if labels is None else Provisioning(node, labels, claim.storage_class, claim.size)
        return ClaimHold(volumes, node, provisioning, self._attachable(claim))

    def _attachable(self, claim: PersistentVolumeClaim) -> Attachable | None:
        """Return the claim's volume. Until that exists, the claim stands for one of its class's provisioner."""
        volume = self.volumes.get(claim.spec.volume_name)
        if volume is not None:
            csi = volume.spec.csi
            return in_tree_attachable(volume.spec) if csi is None else Attachable(csi.driver, csi.volume_handle)
        storage_class = self.classes.get(claim.storage_class)
        if storage_class is None:
            return None
        plugin, handle = PLUGINS.get(storage_class.provisioner), f"claim {claim.key}"
        if plugin is None:
            return Attachable(storage_class.provisioner, handle)
        return Attachable(plugin.driver, handle, plugin.name)


def _class_content(one: storage.StorageClass | None) -> object:
    return None if one is None else (one.provisioner, one.volume_binding_mode, one.allowed_topologies)


def _segment_of(capacity: storage.CSIStorageCapacity) -> object:
    return capacity.storage_class_name, capacity.node_topology


def _has_grown(before: storage.CSIStorageCapacity, now: storage.CSIStorageCapacity) -> bool:
    """Return whether a larger volume fits now, or more volumes; without `capacity` their sum is unlimited."""
    if now.largest_volume > before.largest_volume:
        return True
    has_more = before.capacity is not None and (now.capacity is None or now.capacity > before.capacity)
    return bool(now.largest_volume) and has_more
