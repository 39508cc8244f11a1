"""Finds volumes for the claims of a pod on one node: kube-scheduler's `FindPodVolumes`.

Each delayed claim, the smallest first, takes the smallest available PersistentVolume that matches. The rest are
provisioned. Unlike kube-scheduler, the claims of one class must fit into a segment's capacity together.
"""

from collections.abc import Callable, Container, Iterable, Sequence
from functools import lru_cache
from itertools import islice
from typing import NamedTuple

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.model.crds.bindrequests import VolumeBinding
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.storage import CSIStorageCapacity
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.class_supply import Segment
from dra_scheduling.volumes.pod_volumes import (
    BoundClaim,
    DelayedClaim,
    PodVolumes,
    ReservedVolume,
    conflict,
    pod_volumes,
)
from dra_scheduling.volumes.topology import Access, Labels, access_text, breadth, is_accessible
from kube_cel.quantity import NANO_PER_UNIT, Family, Quantity

KEPT_REFUSALS = 1024
FULL = 100
MOST_COMBINED = 4
"""Up to this many claims, a signature lists the utilization for each subset of them instead of the exact capacity."""


class OfferedVolume(NamedTuple):
    """An available PersistentVolume, and the volumes of the pod whose claims it matches."""

    size: int
    name: str
    matches: tuple[str, ...]


class OfferedCapacity(NamedTuple):
    """A CSIStorageCapacity in bytes. `free` is `published` less the claims of others that are being provisioned."""

    largest: int
    free: int
    published: int

    def holds(self, sizes: Sequence[int]) -> bool:
        """Return whether volumes of these sizes can all be provisioned."""
        return max(sizes) <= self.largest and sum(sizes) <= self.free


class SegmentOffer(NamedTuple):
    """The offer of one segment. `sizes` are those of the pod's claims of the class."""

    storage_class: str
    segment: str
    access: Access
    volumes: tuple[OfferedVolume, ...]
    capacities: tuple[OfferedCapacity, ...]
    sizes: tuple[int, ...]

    @property
    def signature(self) -> object:
        """What verdicts and scores depend on. It stays the same while equal volumes or ample capacity are used up."""
        capacities = [(one.largest, one.free, self._utilizations(one.published)) for one in self.capacities]
        return self.storage_class, self.segment, [(one.size, one.matches) for one in self.volumes], capacities

    def _utilizations(self, capacity: int) -> object:
        if len(self.sizes) > MOST_COMBINED:
            return capacity
        sums = [0]
        for size in self.sizes:
            sums += [size + one for one in sums]
        return [utilization(one, capacity) for one in sums]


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
        accessible = [one for one in offers if site.can_access(one.access)]
        found = _match_delayed(claims.delayed, accessible, site)
        if isinstance(found, Refusal) and any(one.is_shared for one in claims.delayed[:-1]):
            # The widest volume may be the only one for a later claim.
            found = _match_delayed([one._replace(is_shared=False) for one in claims.delayed], accessible, site)
    for claim in claims.bound:
        access = claim.migrated if claim.plugin in site.migrated else claim.access
        if not site.can_access(access):
            refusal = node_conflict(claim, access)
            if isinstance(found, Refusal):
                parts = *refusal.facts.volumes, (", ", ""), *found.facts.volumes
                return conflict(refusal.reason, *parts, more=refusal.wake)
            return refusal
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


def has_choice_of_access(book: VolumeBook, pod: Pod) -> bool:
    """Whether the pod shares an unbound claim whose class has storage for different sets of nodes."""
    if not pod.has_storage or isinstance(claims := pod_volumes(book, pod), Refusal):
        return False
    return any(one.is_shared and len(book.supply(one.storage_class).segments) > 1 for one in claims.delayed)


@lru_cache(KEPT_REFUSALS)
def node_conflict(claim: BoundClaim, access: Access) -> Refusal:
    """Return the refusal of nodes that cannot access the volume of a bound claim."""
    if claim.is_missing:
        lead = "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s): "
        return conflict("VolumeNotFound", (lead, claim.volume), more=ClusterEvent.NOTHING)
    lead = "node(s) didn't match PersistentVolume's node affinity: "
    return conflict("VolumeNodeAffinityConflict", (lead, claim.volume), end=f" needs {access_text(access)}")


@lru_cache(KEPT_REFUSALS)
def bind_conflict(claim: DelayedClaim) -> Refusal:
    """Return the refusal of nodes on which a delayed claim can neither be bound nor provisioned."""
    if claim.selected_node:
        cause = f"is being provisioned for node {claim.selected_node}"
    elif claim.reserved is not None:
        cause = f"has PersistentVolume {claim.reserved.name} reserved, which needs {access_text(claim.reserved.access)}"
    else:
        where = claim.provisionable
        limit = f"provisions only for {access_text(where)}" if where else "has no provisioner"
        size = _bytes_text(claim.size)
        cause = f"needs a matching {size} volume of StorageClass {claim.storage_class}, which {limit}"
    lead = "node(s) didn't find available persistent volumes to bind: "
    return conflict("VolumeBindConflict", (lead, claim.volume), end=f" {cause}")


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
    # Kubernetes leaves the choice among volumes of one size open, and the other pods may need other nodes.
    widths = {
        one: width
        for offer in offers
        for width in (breadth(offer.access) if claim.is_shared else (0, 0),)
        for one in offer.volumes
        if claim.volume in one.matches and one.name not in taken
    }
    if claim.is_widest_first:
        return max(widths, key=lambda one: (widths[one], -one.size), default=None)
    return max(widths, key=lambda one: (-one.size, widths[one]), default=None)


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
    size = _bytes_text(sum(claim.size for claim in claims))
    cause = f"no CSIStorageCapacity of StorageClass {claims[0].storage_class} has {size} left for "
    first = f"node(s) did not have enough free storage: {cause}", claims[0].volume
    return conflict("InsufficientStorage", first, *((" and ", claim.volume) for claim in claims[1:]))


def _bytes_text(size: int) -> str:
    return min((str(Quantity(size * NANO_PER_UNIT, family)) for family in (Family.BINARY, Family.DECIMAL)), key=len)


def utilization(requested: int, capacity: int) -> int:
    """Return the requested share of a capacity, from 0 to 100."""
    return FULL if requested >= capacity else requested * FULL // capacity


def classes_of(claims: Iterable[DelayedClaim]) -> list[str]:
    """Return the distinct StorageClasses of the claims, sorted."""
    return sorted({claim.storage_class for claim in claims})


def offers_of(storage_class: str, segments: Iterable[Segment], claims: Iterable[DelayedClaim]) -> list[SegmentOffer]:
    """Return what these segments of a class offer to the claims, in a fixed order and without empty offers."""
    own = [claim for claim in claims if claim.storage_class == storage_class]
    offers = (_offer(segment, own) for segment in sorted(segments, key=lambda one: one.name))
    return [offer for offer in offers if offer.volumes or offer.capacities]


def offers_at(book: VolumeBook, claims: Sequence[DelayedClaim], labels: Labels) -> list[SegmentOffer]:
    """Return the current offers of the segments that a node with these labels can access."""
    return [
        one for name in classes_of(claims) for one in offers_of(name, book.supply(name).segments_at(labels), claims)
    ]


def _offer(segment: Segment, claims: Sequence[DelayedClaim]) -> SegmentOffer:
    matches: dict[tuple[int, str], list[str]] = {}
    for claim in claims:
        if claim.reserved is None and not claim.selected_node:
            # The other claims of the pod can take all of these but one.
            for volume in islice(filter(claim.matches, segment.volumes_from(claim.size)), len(claims)):
                matches.setdefault((volume.size, volume.name), []).append(claim.volume)
    volumes = tuple(OfferedVolume(*key, tuple(matches[key])) for key in sorted(matches))
    sizes = tuple(claim.size for claim in claims if claim.needs_capacity)
    reserved = max(segment.reserved - sum(claim.size for claim in claims if claim.selected_node), 0)
    capacities = tuple(
        _capacity(segment.capacities[key], reserved, sizes) for key in sorted(segment.capacities) if sizes
    )
    return SegmentOffer(claims[0].storage_class, segment.name, segment.access, volumes, capacities, sizes)


def _capacity(capacity: CSIStorageCapacity, reserved: int, sizes: Sequence[int]) -> OfferedCapacity:
    """Return the capacity, capped at what the claims could use."""
    largest = min(capacity.largest_volume, max(sizes))
    if capacity.capacity is None:
        return OfferedCapacity(largest, sum(sizes), 0)
    published = capacity.capacity.ceil_value()
    # A thin pool may promise a single volume that is larger than its capacity.
    free = max(published, capacity.largest_volume) - reserved
    return OfferedCapacity(largest, max(min(free, sum(sizes)), 0), published)
