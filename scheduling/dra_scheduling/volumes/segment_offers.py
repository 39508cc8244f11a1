"""What a topology segment offers to the delayed claims of one pod: a snapshot of the little that can matter to them."""

from collections.abc import Iterable, Sequence
from itertools import islice
from typing import NamedTuple

from dra_scheduling.model.storage import CSIStorageCapacity
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.class_supply import Segment
from dra_scheduling.volumes.pod_volumes import DelayedClaim
from dra_scheduling.volumes.topology import Access, Labels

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
