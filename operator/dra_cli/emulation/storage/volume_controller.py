"""What admission and the PersistentVolume controller do before the scheduler sees a claim.

An object without a UID is new. A stored claim and a stored volume are not bound to each other: a dump shows the
cluster as it is. Source: pkg/controller/volume/persistentvolume of Kubernetes.
"""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from dra_cli.manifests.names_and_uids import with_uid
from dra_scheduling.model.persistent_volumes import (
    AVAILABLE,
    BETA_STORAGE_CLASS,
    BIND_COMPLETED,
    ClaimReference,
    PersistentVolume,
    PersistentVolumeClaim,
    VolumeStatus,
)
from dra_scheduling.model.storage import IMMEDIATE, WAIT_FOR_FIRST_CONSUMER, StorageClass
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.class_supply import Segment
from dra_scheduling.volumes.pod_volumes import DelayedClaim, unbound_claim
from dra_scheduling.wire import KubernetesObject, key_of

DEFAULT_CLASS = ("storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class")
PENDING, BOUND = VolumeStatus(), VolumeStatus("Bound")


def with_default_mode(value: KubernetesObject) -> KubernetesObject:
    """Return a new StorageClass without a mode as the API server stores it, and any other object unchanged."""
    if isinstance(value, StorageClass) and not value.volume_binding_mode and not value.metadata.uid:
        return replace(value, volume_binding_mode=IMMEDIATE)
    return value


def with_claims_bound(objects: Sequence[KubernetesObject]) -> list[KubernetesObject]:
    """Return the objects with default classes set, volumes Available, and claims bound that need no consumer."""
    book = VolumeBook(ChangeLog())
    default = _default_class(one for one in objects if isinstance(one, StorageClass))
    for value in objects:
        if isinstance(value, PersistentVolumeClaim):
            _store(book, _with_class(value, default))
        elif isinstance(value, PersistentVolume):
            _store(book, replace(value, status=VolumeStatus(AVAILABLE)) if value.status == PENDING else value)
        elif isinstance(value, StorageClass):
            _store(book, value)
    unbound = (one for one in book.claims.values() if not one.is_bound and not one.metadata.is_deleting)
    for claim in sorted(unbound, key=lambda one: (not one.spec.volume_name, one.metadata.creation_timestamp, one.key)):
        volume = _volume_for(book, claim)
        if volume is not None and not (claim.metadata.uid and volume.metadata.uid):
            _store(book, *bound_pair(with_uid(claim), volume))
    others = (one for one in objects if not isinstance(one, PersistentVolumeClaim | PersistentVolume))
    return [*others, *book.claims.values(), *book.volumes.values()]


def bound_pair(
    claim: PersistentVolumeClaim, volume: PersistentVolume
) -> tuple[PersistentVolumeClaim, PersistentVolume]:
    """Return both objects as they are when their binding is complete."""
    metadata = replace(claim.metadata, annotations={**claim.metadata.annotations, BIND_COMPLETED: "yes"})
    reference = ClaimReference(metadata.namespace, metadata.name, metadata.uid)
    return (
        PersistentVolumeClaim(metadata, replace(claim.spec, volume_name=volume.name), BOUND),
        PersistentVolume(volume.metadata, replace(volume.spec, claim_ref=reference), BOUND),
    )


def _store(book: VolumeBook, *values: PersistentVolumeClaim | PersistentVolume | StorageClass) -> None:
    for value in values:
        book.set_object(type(value), key_of(value), value)


def _default_class(classes: Iterable[StorageClass]) -> str | None:
    """Return the newest of the classes that are marked as the default; of equally old ones, the first by name."""
    marked = (one.metadata for one in classes if "true" in map(one.metadata.annotations.get, DEFAULT_CLASS))
    newest = max(sorted(marked, key=lambda meta: meta.name), key=lambda meta: meta.creation_timestamp, default=None)
    return None if newest is None else newest.name


def _with_class(claim: PersistentVolumeClaim, default: str | None) -> PersistentVolumeClaim:
    """Return the claim with the default class, which a stored claim gets too as long as it names no volume."""
    has_class = claim.spec.storage_class_name is not None or BETA_STORAGE_CLASS in claim.metadata.annotations
    if has_class or (claim.metadata.uid and claim.spec.volume_name):
        return claim
    return replace(claim, spec=replace(claim.spec, storage_class_name=default))


def _volume_for(book: VolumeBook, claim: PersistentVolumeClaim) -> PersistentVolume | None:
    wanted = unbound_claim(book, "", claim)
    if claim.spec.volume_name:
        named = book.volumes.get(claim.spec.volume_name)
        if named is None or named.is_reserved_for(claim):
            return named
        return named if named.spec.claim_ref is None and wanted._replace(selector=None).matches(named) else None
    if wanted.reserved is not None:
        return book.volumes[wanted.reserved.name]
    storage_class = book.classes.get(claim.storage_class)
    if storage_class is not None and storage_class.volume_binding_mode == WAIT_FOR_FIRST_CONSUMER:
        return None
    segments = book.supply(claim.storage_class).segments.values()
    matching = (one for segment in segments for one in _candidates(segment, wanted))
    return min(matching, key=lambda one: (len(one.spec.access_modes), one.size, one.name), default=None)


def _candidates(segment: Segment, wanted: DelayedClaim) -> Iterator[PersistentVolume]:
    """Yield the matching volumes by size, up to the first without a spare access mode: no later one is better."""
    for volume in filter(wanted.matches, segment.volumes_from(wanted.size)):
        yield volume
        if len(volume.spec.access_modes) == len(wanted.access_modes):
            return
