"""Plays the provisioners of Immediate claims, which choose a zone without knowing of any pod.

A real provisioner's choice cannot be predicted. Here the claims of a class take its topology segments in turn.
"""

from collections.abc import Iterator
from itertools import cycle, product

from msgspec.structs import replace

from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_cli.emulation.storage.volume_controller import bound_pair
from dra_cli.manifests.names_and_uids import with_uid
from dra_scheduling.model import persistent_volumes
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.node_selectors import NodeSelector, NodeSelectorTerm
from dra_scheduling.model.persistent_volumes import PersistentVolume, PersistentVolumeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.model.storage import IMMEDIATE, CSINode, StorageClass
from dra_scheduling.volumes.topology import one_of
from dra_scheduling.wire import KubernetesObject

TopologySegment = tuple[tuple[str, str], ...]
"""Label keys and values. An empty one is accessible from every node."""


def with_immediate_volumes(manifests: LoadedManifests) -> LoadedManifests:
    """Return the manifests with a bound volume for each unbound claim of an Immediate class that has a provisioner."""
    provisioners = {
        one.metadata.name: (one.provisioner, cycle(sorted(set(_segments(manifests, one))) or [()]))
        for one in manifests.of(StorageClass)
        if one.can_provision and one.volume_binding_mode == IMMEDIATE
    }
    objects: list[KubernetesObject] = []
    for value in manifests.objects:
        if isinstance(value, PersistentVolumeClaim) and value.storage_class in provisioners and _is_waiting(value):
            driver, segments = provisioners[value.storage_class]
            objects += bound_pair(value, _volume(value, driver, next(segments)))
        else:
            objects.append(value)
    return replace(manifests, objects=tuple(objects))


def _is_waiting(claim: PersistentVolumeClaim) -> bool:
    # Provisioners refuse claims with a selector.
    return not claim.spec.volume_name and claim.spec.selector is None and not claim.metadata.is_deleting


def _segments(manifests: LoadedManifests, storage_class: StorageClass) -> Iterator[TopologySegment]:
    """Yield the class's allowed topologies, or without any, those of the nodes that run its driver."""
    for term in storage_class.allowed_topologies:
        yield from product(*([(one.key, value) for value in one.values] for one in term.match_label_expressions))
    if storage_class.allowed_topologies:
        return
    nodes = {node.name: node.metadata.labels for node in manifests.of(Node)}
    for csi_node in manifests.of(CSINode):
        labels = nodes.get(csi_node.metadata.name, {})
        for driver in csi_node.spec.drivers:
            if driver.name == storage_class.provisioner and labels.keys() >= set(driver.topology_keys):
                yield tuple((key, labels[key]) for key in sorted(driver.topology_keys))


def _volume(claim: PersistentVolumeClaim, driver: str, segment: TopologySegment) -> PersistentVolume:
    name = f"pvc-{claim.metadata.uid}"
    term = NodeSelectorTerm(tuple(one_of(key, (value,)) for key, value in segment))
    spec = persistent_volumes.PersistentVolumeSpec(
        capacity=claim.spec.resources.requests,
        access_modes=claim.spec.access_modes,
        storage_class_name=claim.storage_class,
        volume_mode=claim.spec.volume_mode,
        node_affinity=persistent_volumes.VolumeNodeAffinity(NodeSelector((term,)) if segment else None),
        csi=persistent_volumes.CSIPersistentVolumeSource(driver, name),
    )
    return with_uid(PersistentVolume(ObjectMeta(name=name), spec))
