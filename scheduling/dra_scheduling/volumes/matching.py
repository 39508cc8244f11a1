"""Finds volumes for the claims of a pod on one node: kube-scheduler's `FindPodVolumes`.

Each delayed claim, the smallest first, takes the smallest available PersistentVolume that matches. The rest are
provisioned. Unlike kube-scheduler, the claims of one class must fit into a segment's capacity together.
"""

from collections.abc import Callable, Container, Iterable, Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.model.crds.bindrequests import VolumeBinding
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.pod_volumes import (
    BoundClaim,
    DelayedClaim,
    PodVolumes,
    ReservedVolume,
    pod_volumes,
    volume_refusal,
    volume_title,
)
from dra_scheduling.volumes.segment_offers import OfferedVolume, SegmentOffer, classes_of, offers_at, utilization
from dra_scheduling.volumes.topology import Access, Labels, access_text, is_accessible
from kube_cel.quantity import NANO_PER_UNIT, Family, Quantity

KEPT_REFUSALS = 1024


class VolumeSite(NamedTuple):
    """A node as volumes see it: its name, whether it is certain to meet some terms, and its migrated plugins."""

    name: str
    can_access: Callable[[Access], bool]
    migrated: Container[str] = ()


class VolumeMatch(NamedTuple):
    """The PersistentVolume for each delayed claim, by the pod's volume name; an empty one is to be provisioned.

    `utilizations` has a percentage for each class: of the chosen volumes if there are any, else of the capacity.
    """

    volumes: dict[str, str]
    utilizations: tuple[int, ...]


NOTHING_TO_BIND = VolumeMatch({}, ())


def site_of(book: VolumeBook, node: str, labels: Labels) -> VolumeSite:
    """Return a node whose labels are known."""
    drivers = book.on_nodes.drivers.get(node)
    return VolumeSite(node, lambda access: is_accessible(access, labels), () if drivers is None else drivers.migrated)


def match_volumes(claims: PodVolumes, offers: Iterable[SegmentOffer], site: VolumeSite) -> VolumeMatch | Refusal:
    """Return the volumes that the claims get on the node, or the reasons of both the bound and the delayed ones."""
    found: VolumeMatch | Refusal = NOTHING_TO_BIND
    if claims.delayed:
        found = _match_delayed(claims.delayed, [one for one in offers if site.can_access(one.access)], site)
    for claim in claims.bound:
        access = claim.migrated if claim.plugin in site.migrated else claim.access
        if not site.can_access(access):
            refusal = node_conflict(claim, access)
            return (
                replace(refusal, message=f"{refusal.message}, {found.message}")
                if isinstance(found, Refusal)
                else refusal
            )
    return found


def bindings_of(book: VolumeBook, pod: Pod, match: VolumeMatch) -> tuple[VolumeBinding, ...]:
    """Return a match with the names of the pod's own claims."""
    return tuple(
        VolumeBinding(entry.key.name, book.claims[entry.key].metadata.uid, match.volumes[entry.volume])
        for entry in volume_claims(pod)
        if entry.volume in match.volumes
    )


def find_bindings(book: VolumeBook, pod: Pod, node: str, labels: Labels) -> tuple[VolumeBinding, ...] | Refusal:
    """Return how the pod's unbound claims would be bound on the node now, or why its volumes do not fit there."""
    claims = pod_volumes(book, pod)
    if isinstance(claims, Refusal):
        return claims
    found = match_volumes(claims, offers_at(book, claims.delayed, labels), site_of(book, node, labels))
    return found if isinstance(found, Refusal) else bindings_of(book, pod, found)


@lru_cache(KEPT_REFUSALS)
def node_conflict(claim: BoundClaim, access: Access) -> Refusal:
    """Return the refusal of nodes that cannot access the volume of a bound claim."""
    title = volume_title(claim.volume)
    if claim.is_missing:
        message = f"node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s): {title}"
        return volume_refusal("VolumeNotFound", message)
    message = f"node(s) didn't match PersistentVolume's node affinity: {title} needs {access_text(access)}"
    return volume_refusal("VolumeNodeAffinityConflict", message, ClusterEvent.NODE)


@lru_cache(KEPT_REFUSALS)
def bind_conflict(claim: DelayedClaim) -> Refusal:
    """Return the refusal of nodes on which a delayed claim can neither be bound nor provisioned."""
    if claim.selected_node:
        cause = f"is being provisioned for node {claim.selected_node}"
    elif claim.reserved is not None:
        cause = f"has PersistentVolume {claim.reserved.name} reserved, which needs {access_text(claim.reserved.access)}"
    else:
        limit = (
            f"provisions only for {access_text(claim.provisionable)}" if claim.provisionable else "has no provisioner"
        )
        cause = (
            f"needs a matching {_bytes_text(claim.size)} volume of StorageClass {claim.storage_class}, which {limit}"
        )
    message = f"node(s) didn't find available persistent volumes to bind: {volume_title(claim.volume)} {cause}"
    return volume_refusal("VolumeBindConflict", message, ClusterEvent.NODE)


def _match_delayed(
    claims: Sequence[DelayedClaim], offers: Sequence[SegmentOffer], site: VolumeSite
) -> VolumeMatch | Refusal:
    names: dict[str, str] = {}
    static: dict[str, tuple[int, int]] = {}
    for claim in claims:
        if claim.selected_node not in {"", site.name}:
            return bind_conflict(claim)
        volume = _static_volume(claim, offers, site, names.values())
        names[claim.volume] = "" if volume is None else volume.name
        if volume is not None:
            requested, capacity = static.get(claim.storage_class, (0, 0))
            static[claim.storage_class] = (requested + claim.size, capacity + volume.size)
        elif not site.can_access(claim.provisionable):
            return bind_conflict(claim)
    dynamic = _provision([one for one in claims if one.needs_capacity and not names[one.volume]], offers)
    if isinstance(dynamic, Refusal):
        return dynamic
    return VolumeMatch(names, tuple(utilization(*one) for one in static.values()) or dynamic)


def _static_volume(
    claim: DelayedClaim, offers: Sequence[SegmentOffer], site: VolumeSite, taken: Container[str]
) -> OfferedVolume | ReservedVolume | None:
    if claim.reserved is not None:
        return claim.reserved if site.can_access(claim.reserved.access) else None
    matching = (
        one for offer in offers for one in offer.volumes if claim.volume in one.matches and one.name not in taken
    )
    return min(matching, key=lambda one: one.size, default=None)


def _provision(claims: Sequence[DelayedClaim], offers: Sequence[SegmentOffer]) -> tuple[int, ...] | Refusal:
    """Return the utilization of a segment for each class, or the first class of which no segment has enough."""
    found = []
    for name in classes_of(claims):
        own = tuple(claim for claim in claims if claim.storage_class == name)
        sizes = [claim.size for claim in own]
        capacities = (one for offer in offers if offer.storage_class == name for one in offer.capacities)
        capacity = next((one for one in capacities if one.holds(sizes)), None)
        if capacity is None:
            return _not_enough_storage(own)
        found.append(utilization(sum(sizes), capacity.published))
    return tuple(found)


@lru_cache(KEPT_REFUSALS)
def _not_enough_storage(claims: tuple[DelayedClaim, ...]) -> Refusal:
    titles = " and ".join(volume_title(claim.volume) for claim in claims)
    size = _bytes_text(sum(claim.size for claim in claims))
    cause = f"no CSIStorageCapacity of StorageClass {claims[0].storage_class} has {size} left for {titles}"
    return volume_refusal(
        "InsufficientStorage", f"node(s) did not have enough free storage: {cause}", ClusterEvent.NODE
    )


def _bytes_text(size: int) -> str:
    return min((str(Quantity(size * NANO_PER_UNIT, family)) for family in (Family.BINARY, Family.DECIMAL)), key=len)
