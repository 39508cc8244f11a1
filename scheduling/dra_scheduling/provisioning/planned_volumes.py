"""Volumes on the hosts of a plan: where a future node has to be for a pod's claims, and what the pod takes there.

The matching is that of existing nodes. A node whose labels are still open can access storage only if its requirements
guarantee it, so the ways to narrow them are listed first and each is then matched. Everything is read from the cluster
at the time of the question, because earlier pods of the plan take volumes and capacity.

Capacity that no CSIStorageCapacity reports counts as none, so no node is planned in a zone without one. Pods that share
an unbound claim get one node; those that do not fit wait until the claim is bound. For disruption, a generic ephemeral
volume is planned as a new claim, unless its class binds at once.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import islice

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.requirements import ZONE_LABEL, Requirement, Requirements, merged, on_new_nodes
from dra_scheduling.fit.plugins.node_volume_limits import limit_exceeded, wanted_attachments
from dra_scheduling.fit.plugins.volume_restrictions import WantedDisks, restrictions
from dra_scheduling.fit.plugins.volume_zone import volume_zones, zone_refusal
from dra_scheduling.model.node_selectors import NodeSelectorTerm
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.hosts.labels import ALIASES, ZONE_ALIASES, sample_labels, with_aliases
from dra_scheduling.provisioning.hosts.spec import HostSpec, Origin
from dra_scheduling.provisioning.pod_requirements import MAX_VARIANTS
from dra_scheduling.state.assignments import VolumeUse
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.matching import (
    SegmentOffer,
    VolumeMatch,
    VolumeSite,
    bindings_of,
    classes_of,
    find_bindings,
    match_volumes,
    offers_of,
)
from dra_scheduling.volumes.pod_volumes import DelayedClaim, PodVolumes, conflict, pod_volumes
from dra_scheduling.volumes.topology import Access, Labels, access_text

Narrowing = tuple[Requirement, ...]


class HostVolumes:
    """The volumes of one pod on a host of a plan that has these requirements and instance types (as bits)."""

    __slots__ = ("_book", "_known", "_name", "_pod", "_spec", "_types")

    def __init__(self, book: VolumeBook, pod: Pod, spec: HostSpec, known: Requirements, types: int) -> None:
        self._book, self._pod, self._spec, self._known, self._types = book, pod, spec, known, types
        self._name = spec.name if spec.node is None else spec.node.name

    def narrowings(self) -> Sequence[Narrowing] | Refusal:
        """Return alternative requirements under which all claims have volumes, or why there are none."""
        book, pod = self._book, self._pod
        restricted = restrictions(book, pod)
        refusal = restricted.refusal(self._name) if isinstance(restricted, WantedDisks) else restricted
        if refusal is not None:
            return refusal
        if self._spec.node is None:
            claims = pod_volumes(book, pod)
            return claims if isinstance(claims, Refusal) else self._narrowings_for(claims)
        found = find_bindings(book, pod, self._name, self._labels())
        return found if isinstance(found, Refusal) else zone_refusal(volume_zones(book, pod), self._labels()) or [()]

    def attaching_types(self) -> int | Refusal:
        """Return the types that can attach the volumes. A limit that no CSINode or InstanceType gives is no limit."""
        wanted, types, table = wanted_attachments(self._book, self._pod), self._types, self._spec.table
        if wanted is None:
            return types
        if self._spec.origin is Origin.THERE:
            return wanted.refusal(self._name) or types
        installed = self._book.on_nodes.drivers.get(self._name)
        for volumes in wanted.drivers:
            limits = table.by_attach_limit(volumes.driver)
            if installed is not None and volumes.driver in installed.limits:
                published = installed.limits[volumes.driver]
                limits = {} if published is None else {published: types}
            needed = wanted.needed_limit(volumes, self._name)
            too_low = {limit: machines for limit, machines in limits.items() if limit < needed and machines & types}
            types &= ~sum(too_low.values())
            if too_low and not types:
                return limit_exceeded(volumes.driver, max(too_low))
        return types

    def use(self) -> VolumeUse:
        """Return what the pod takes here. If its claims no longer fit, it still counts towards the attach limits."""
        book, pod, labels = self._book, self._pod, self._labels()
        if self._spec.node is not None:
            bindings = find_bindings(book, pod, self._name, labels)
        else:
            claims = pod_volumes(book, pod)
            found = claims if isinstance(claims, Refusal) else self._match(claims, self._offers(claims), ())
            bindings = found if isinstance(found, Refusal) else bindings_of(book, pod, found)
        return VolumeUse(pod, self._name, () if isinstance(bindings, Refusal) else bindings, labels)

    def _narrowings_for(self, claims: PodVolumes) -> Sequence[Narrowing] | Refusal:
        offers = self._offers(claims)
        ways: list[Narrowing] = [()]
        for zone in volume_zones(self._book, self._pod):
            ways = self._combined(ways, self._ways((NodeSelectorTerm((zone.required,)),)))
            if not ways:
                return zone.refusal
        for bound in claims.bound:
            ways = self._combined(ways, self._ways(bound.access))
        for delayed in claims.delayed:
            ways = self._combined(ways, list(self._ways_to_bind(delayed, offers)))
        valid = [way for way in ways if isinstance(self._match(claims, offers, way), VolumeMatch)]
        if any(map(self._known.is_within, valid)):
            return [()]
        return valid or self._refusal(claims, offers)

    def _ways_to_bind(self, claim: DelayedClaim, offers: Sequence[SegmentOffer]) -> Iterator[Narrowing]:
        """Yield where the claim has an existing volume, and then where one can be provisioned."""
        if claim.reserved is not None:
            yield from self._ways(claim.reserved.access)
            return
        own = [offer for offer in offers if offer.storage_class == claim.storage_class]
        for offer in own:
            if any(claim.volume in volume.matches for volume in offer.volumes):
                yield from self._ways(offer.access)
        allowed = self._ways(claim.provisionable)
        if not claim.needs_capacity:
            yield from allowed
        for offer in own:
            if any(capacity.holds((claim.size,)) for capacity in offer.capacities):
                yield from self._combined(allowed, self._ways(offer.access))

    def _refusal(self, claims: PodVolumes, offers: Sequence[SegmentOffer]) -> Refusal:
        """Return the refusal for a claim that no such node can serve, or else that the claims exclude each other."""
        site = VolumeSite(self._name, lambda access: any(map(self._is_possible, self._ways(access))))
        found = match_volumes(claims, offers, site)
        if isinstance(found, Refusal):
            return found
        needs = [access_text(one.access) for one in claims.bound]
        needs += [f"StorageClass {one.storage_class}" for one in claims.delayed]
        texts = "no one node can have all volumes: ", *(f" needs {need}, " for need in needs[:-1])
        parts = zip(texts, (one.volume for one in claims.bound + claims.delayed), strict=True)
        return conflict("VolumeNodeAffinityConflict", *parts, end=f" needs {needs[-1]}", more=ClusterEvent.NOTHING)

    def _match(self, claims: PodVolumes, offers: Sequence[SegmentOffer], way: Narrowing) -> VolumeMatch | Refusal:
        known = self._known.narrowed(way)
        site = VolumeSite(self._name, lambda access: any(map(known.is_within, self._ways(access))))
        return match_volumes(claims, offers, site)

    def _offers(self, claims: PodVolumes) -> list[SegmentOffer]:
        """Return the offers of all segments but those of labels that a new node cannot have, such as hostnames."""
        keys = {*self._known.by_key, *self._known.open_keys, *ALIASES}
        supplies = ((name, self._book.supply(name)) for name in classes_of(claims.delayed))
        return [one for name, supply in supplies for one in offers_of(name, supply.segments_by(keys), claims.delayed)]

    def _combined(self, ways: Iterable[Narrowing], more: Sequence[Narrowing]) -> list[Narrowing]:
        pairs = dict.fromkeys(merged((*one, *other)) for one in ways for other in more)
        return list(islice(filter(self._is_possible, pairs), MAX_VARIANTS))

    def _is_possible(self, way: Narrowing) -> bool:
        if not way:
            return True
        known = self._known
        return known.conflict(way) is None and bool(self._types & self._spec.table.offered(known.narrowed(way)))

    def _ways(self, access: Access) -> list[Narrowing]:
        """Return each term as requirements. A driver's own zone label is the zone, unless the NodePool sets it."""
        if access is None:
            return [()]
        aliases = ZONE_ALIASES.difference(self._known.by_key)
        terms = filter(None, map(on_new_nodes, access))
        return [merged(replace(one, key=ZONE_LABEL) if one.key in aliases else one for one in term) for term in terms]

    def _labels(self) -> Labels:
        """Return the labels of the node; for a future one, those of one node that it can become."""
        if self._spec.origin is Origin.THERE and self._spec.node is not None:
            return self._spec.node.labels
        return with_aliases(sample_labels(self._known.by_key.values()))
