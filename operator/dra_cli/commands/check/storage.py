"""PersistentVolumeClaims, PersistentVolumes, StorageClasses and capacities that cannot work together as written."""

from dra_cli.commands.check.findings import Remark, Remarks, error, warning
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_reports.text.subjects import subject_of
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.persistent_volumes import PersistentVolume, PersistentVolumeClaim, volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.storage import WAIT_FOR_FIRST_CONSUMER, CSIStorageCapacity, StorageClass
from dra_scheduling.state.node_state import DAEMON_SET
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.in_tree import DRIVER_ZONE_KEYS, PLUGINS
from dra_scheduling.volumes.topology import is_accessible, selector_access
from dra_scheduling.wire import KubernetesObject

SHOWN_NAMES = 3
CLASS_NAME = "$.spec.storageClassName"


class StorageChecks:
    """The checks of each storage object of an input against the others, which `book` has."""

    def __init__(self, manifests: LoadedManifests, book: VolumeBook) -> None:
        self._book = book
        self._files = manifests.files
        self._types = manifests.of(InstanceType)
        published = (pair for node in book.on_nodes.drivers.values() for pair in node.limits.items())
        self._limited_drivers = {*DRIVER_ZONE_KEYS, *(driver for driver, limit in published if limit is not None)}
        self._static_classes = {one.storage_class for one in book.volumes.values()}
        self._claims_by_name = grouped_by(book.claims, lambda key: key.name)

    def remarks(self, value: KubernetesObject) -> Remarks:
        """Yield what is wrong or suspicious in a storage object; nothing for other kinds."""
        match value:
            case PersistentVolumeClaim():
                yield from self._of_claim(value)
            case PersistentVolume():
                yield from self._of_volume(value)
            case CSIStorageCapacity():
                yield from self._of_capacity(value)
            case StorageClass():
                yield from self._of_class(value)
            case _:
                pass

    def pod_remarks(self, pod: Pod) -> Remarks:
        """Yield the claims that the pod lacks, and what is wrong with those that are created from its templates."""
        if pod.is_finished or pod.metadata.is_deleting:
            return
        # The simulator itself names the node of another scheduler's DaemonSet pod.
        is_daemon = pod.metadata.controller is not None and pod.metadata.controller.kind == DAEMON_SET
        paths = {volume.name: f"$.spec.volumes[{number}]" for number, volume in enumerate(pod.spec.volumes)}
        for use in volume_claims(pod):
            claim, path = self._book.claims.get(use.key), paths[use.volume]
            if claim is None and use.is_ephemeral:
                yield warning(f"{path}.ephemeral", f"expected a volumeClaimTemplate, or the claim {use.key}")
            elif claim is None:
                others = in_short([key.namespace for key in self._claims_by_name.get(use.key.name, ())], SHOWN_NAMES)
                hint = f"; a pod cannot use the one in namespace {others}" if others else ""
                message = f"expected a PersistentVolumeClaim of the input, got {use.key}{hint}"
                yield warning(f"{path}.persistentVolumeClaim.claimName", message)
            elif pod.spec.node_name and not is_daemon and self._needs_scheduler(claim):
                message = f"bypasses the scheduler, so claim {use.key.name} never gets a volume; use a nodeSelector"
                yield warning("$.spec.nodeName", message)
            elif subject_of(claim) not in self._files:
                for one in self._of_claim(claim):
                    yield Remark(one.severity, path, f"claim {use.key.name} from its template: {one.message}")

    def _needs_scheduler(self, claim: PersistentVolumeClaim) -> bool:
        storage_class = self._book.classes.get(claim.storage_class)
        is_delayed = storage_class is not None and storage_class.volume_binding_mode == WAIT_FOR_FIRST_CONSUMER
        return is_delayed and not claim.spec.volume_name and not claim.selected_node

    def _of_class(self, storage_class: StorageClass) -> Remarks:
        if not storage_class.volume_binding_mode:
            effect = "its volumes get a zone before their pod is scheduled"
            message = f"is not set, which means Immediate: {effect}; set {WAIT_FOR_FIRST_CONSUMER}"
            yield warning("$.volumeBindingMode", message)
        plugin = PLUGINS.get(storage_class.provisioner)
        driver = storage_class.provisioner if plugin is None else plugin.driver
        unlimited = sorted(one.name for one in self._types if driver not in one.spec.volume_attach_limits)
        if unlimited and driver in self._limited_drivers:
            remedy = f"set volumeAttachLimits in InstanceType {in_short(unlimited, SHOWN_NAMES)}"
            yield warning("$.provisioner", f"new nodes are planned without an attach limit for {driver}; {remedy}")

    def _of_claim(self, claim: PersistentVolumeClaim) -> Remarks:
        name, classes = claim.storage_class, self._book.classes
        if claim.spec.volume_name:
            yield from self._of_named_volume(claim)
        elif name and name not in classes and name not in self._static_classes:
            grade = error if classes else warning
            yield grade(CLASS_NAME, f"expected a StorageClass of the input, got {name}")
        elif claim.spec.storage_class_name is None and not name:
            if classes:
                yield warning(CLASS_NAME, "is not set, and no StorageClass of the input is the default")
        elif name not in classes or _is_static_and_immediate(classes[name]):
            yield warning("$.spec", "is not bound to a PersistentVolume of the input, and nothing provisions one")

    def _of_named_volume(self, claim: PersistentVolumeClaim) -> Remarks:
        path, name = "$.spec.volumeName", claim.spec.volume_name
        volume = self._book.volumes.get(name)
        if volume is None:
            yield warning(path, f"expected a PersistentVolume of the input, got {name}")
        elif volume.spec.claim_ref is not None and not volume.is_reserved_for(claim):
            yield error(path, f"PersistentVolume {name} is reserved for another claim, {volume.spec.claim_ref.key}")
        elif not claim.is_bound:
            yield warning(path, f"is not bound to PersistentVolume {name}: compare size, class and modes")

    def _of_volume(self, volume: PersistentVolume) -> Remarks:
        reference = volume.spec.claim_ref
        claim = None if reference is None else self._book.claims.get(reference.key)
        if reference is not None and (claim is None or not volume.is_reserved_for(claim)):
            message = f"is reserved for a claim {reference.key} that is not in the input; no other claim can have it"
            yield warning("$.spec.claimRef", message)

    def _of_capacity(self, capacity: CSIStorageCapacity) -> Remarks:
        name = capacity.storage_class_name
        storage_class = self._book.classes.get(name)
        if storage_class is None:
            yield warning("$.storageClassName", f"expected a StorageClass of the input, got {name}")
        elif not self._book.driver(storage_class.provisioner).storage_capacity:
            message = f"is ignored: the input has no CSIDriver {storage_class.provisioner} with spec.storageCapacity"
            yield warning("$.storageClassName", message)
        if capacity.node_topology is None:
            yield warning("$.nodeTopology", "is not set, so no node can access the storage")
        elif nodes := self._book.nodes.labels:
            access = selector_access(capacity.node_topology)
            near = self._book.nodes.candidates(access, len(nodes))
            if not any(is_accessible(access, nodes[one]) for one in (nodes if near is None else near)):
                yield warning("$.nodeTopology", "selects no node of the input")
        if capacity.capacity is not None and capacity.largest_volume > capacity.capacity.ceil_value():
            message = f"is more than the capacity of {capacity.capacity}, which only thin provisioning can deliver"
            yield warning("$.maximumVolumeSize", message)


def _is_static_and_immediate(storage_class: StorageClass) -> bool:
    return not storage_class.can_provision and storage_class.volume_binding_mode != WAIT_FOR_FIRST_CONSUMER
