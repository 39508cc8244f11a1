"""VolumeZone: the zone and region labels of bound PersistentVolumes, which predate their node affinity."""

from collections.abc import Collection, Iterable
from typing import NamedTuple

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import FORMER_NAMES
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.model.node_selectors import NodeSelectorRequirement
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Pod
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.pod_volumes import conflict
from dra_scheduling.volumes.topology import ZONE_LABELS, Labels, zone_labels


class ZoneLabel(NamedTuple):
    """A zone or region label of the PersistentVolume behind a volume of the pod."""

    volume: str
    required: NodeSelectorRequirement

    @property
    def refusal(self) -> Refusal:
        """The refusal of nodes elsewhere."""
        where = f" is in {self.required.key} {' or '.join(self.required.values)}"
        return conflict("VolumeZoneConflict", ("node(s) had no available volume zone: ", self.volume), end=where)


class VolumeZone(Rule[list[ZoneLabel]]):
    """Keeps pods off nodes in other zones than their volumes. Unusable claims are left to VolumeBinding."""

    name = "VolumeZone"
    follows_room = True
    is_of_instance_type = True

    def signature(self, pod: Pod, view: RuleView) -> object:
        """Return the labels of the pod's volumes."""
        return volume_zones(view.volumes, pod) if pod.spec.volumes else ()

    def prepare(self, wanted: Wanted, view: RuleView) -> list[ZoneLabel] | None:
        """Return the labels of the pod's volumes, None if they have none."""
        return volume_zones(view.volumes, wanted.pod) or None

    def group_labels(self, _: Wanted, _view: RuleView) -> Collection[str]:
        """Return the labels of zones and regions."""
        return ZONE_LABELS

    def filter(self, prepared: list[ZoneLabel], host: Host) -> Refusal | None:
        """Return the refusal for the first volume that is elsewhere."""
        return zone_refusal(prepared, host.node.metadata.labels)


def volume_zones(book: VolumeBook, pod: Pod) -> list[ZoneLabel]:
    """Return the zone and region labels of the pod's volumes; like kube-scheduler, not of ephemeral ones."""
    found: list[ZoneLabel] = []
    for entry in volume_claims(pod):
        claim = None if entry.is_ephemeral else book.claims.get(entry.key)
        volume = None if claim is None else book.volumes.get(claim.spec.volume_name)
        if volume is not None and volume.metadata.labels:
            found += (ZoneLabel(entry.volume, one) for one in zone_labels(volume))
    return found


def zone_refusal(zones: Iterable[ZoneLabel], labels: Labels) -> Refusal | None:
    """Return the refusal of a node with these labels. One without zone and region is in a single-zone cluster."""
    if labels.keys().isdisjoint(ZONE_LABELS):
        return None
    for zone in zones:
        key = zone.required.key
        if labels.get(key, labels.get(FORMER_NAMES.get(key, key))) not in zone.required.values:
            return zone.refusal
    return None
