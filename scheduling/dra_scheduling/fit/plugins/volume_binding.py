"""VolumeBinding: bound claims need a node that can access their volume, delayed ones a node where they can get one."""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.scoring import StorageFit
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.ranking.node_ranking import OnlyNodes
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.fit.scoring.profiles import RuleScore
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.volumes import matching
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.in_tree import DRIVER_ZONE_KEYS
from dra_scheduling.volumes.matching import SegmentOffer, VolumeMatch
from dra_scheduling.volumes.pod_volumes import PodVolumes, pod_volumes
from dra_scheduling.volumes.topology import ZONE_LABELS, anchors, wide_labels

FEW_NODES = 2
"""A volume that at most this many nodes can access is local: no other node is evaluated for its pod."""
ZONE_KEYS = frozenset({*ZONE_LABELS, *DRIVER_ZONE_KEYS.values()})
"""A zonal volume is never local, so that pods which need new nodes in an empty zone are planned as one class."""


class VolumeDemand(NamedTuple):
    """The claims of a class of pods, with the offers of StorageClasses that have few segments.

    The other StorageClasses are looked up for each node; `epochs` has the epoch of each of them (`ClassSupply`).
    """

    book: VolumeBook
    claims: PodVolumes
    offers: Sequence[SegmentOffer]
    epochs: dict[str, int]

    def match(self, node: Node) -> VolumeMatch | Refusal:
        """Return the volumes that the claims get on the node."""
        labels, offers = node.metadata.labels, self.offers
        if self.epochs:
            looked_up = [claim for claim in self.claims.delayed if claim.storage_class in self.epochs]
            offers = (*offers, *matching.offers_at(self.book, looked_up, labels))
        return matching.match_volumes(self.claims, offers, matching.site_of(self.book, node.name, labels))


class VolumeBindingRule(Rule[VolumeDemand]):
    """Keeps pods off nodes where one of their PersistentVolumeClaims cannot have a volume."""

    name = "VolumeBinding"
    follows_room = True
    is_of_instance_type = True

    def signature(self, pod: Pod, view: RuleView) -> object:
        """Return the shape of the claims, and what is on offer for them."""
        demand = _demand(view.volumes, pod) if pod.spec.volumes else None
        if not isinstance(demand, VolumeDemand):
            return demand
        offers = [offer.signature for offer in demand.offers]
        return demand.claims, offers, demand.epochs, self.only_nodes(demand) is None

    def prepare(self, wanted: Wanted, view: RuleView) -> VolumeDemand | Refusal | None:
        """Return the claims, None if there are none, or why one of them cannot be used."""
        return _demand(view.volumes, wanted.pod)

    def group_labels(self, wanted: Wanted, view: RuleView) -> Collection[str] | None:
        """Return the labels that say where the volumes are or can be, unless more than zones and regions decide."""
        demand = _demand(view.volumes, wanted.pod)
        if not isinstance(demand, VolumeDemand) or demand.epochs or self.only_nodes(demand):
            return None
        bound, delayed = demand.claims
        if any(claim.plugin for claim in bound):
            return None
        places = [*(claim.access for claim in bound), *(offer.access for offer in demand.offers)]
        places += (claim.reserved.access for claim in delayed if claim.reserved)
        return wide_labels([*places, *(claim.provisionable for claim in delayed)])

    def only_nodes(self, prepared: VolumeDemand) -> OnlyNodes | None:
        """Return the nodes of a local volume, or the node for which a volume is being provisioned."""
        for delayed in prepared.claims.delayed:
            if delayed.selected_node:
                return OnlyNodes((delayed.selected_node,), matching.bind_conflict(delayed))
        for bound in prepared.claims.bound:
            names = None if bound.plugin else prepared.book.nodes.candidates(bound.access, FEW_NODES)
            if names is not None and ZONE_KEYS.isdisjoint(key for key, _ in anchors(bound.access) or ()):
                return OnlyNodes(names, matching.node_conflict(bound, bound.access))
        return None

    def filter(self, prepared: VolumeDemand, host: Host) -> Refusal | None:
        """Return why a claim cannot have a volume on the node."""
        found = prepared.match(host.node)
        return found if isinstance(found, Refusal) else None

    def score(self, wanted: Wanted, view: RuleView) -> RuleScore | None:
        """Return a score by how much of the storage the claims would use; None if nothing is on offer."""
        demand = _demand(view.volumes, wanted.pod)
        if not isinstance(demand, VolumeDemand):
            return None
        if not (demand.offers or demand.epochs or any(claim.reserved for claim in demand.claims.delayed)):
            return None
        fit = wanted.storage_fit
        return RuleScore(
            count=lambda node: _score(demand.match(node.state.node), fit), weight=1, normalization=None, is_default=True
        )


def _demand(book: VolumeBook, pod: Pod) -> VolumeDemand | Refusal | None:
    if not pod.has_storage:
        return None
    claims = pod_volumes(book, pod)
    if isinstance(claims, Refusal):
        return claims
    offers: list[SegmentOffer] = []
    epochs: dict[str, int] = {}
    for name in matching.classes_of(claims.delayed):
        supply = book.supply(name)
        if supply.has_few_segments:
            offers += matching.offers_of(name, supply.segments.values(), claims.delayed)
        else:
            epochs[name] = supply.epoch
    return VolumeDemand(book, claims, offers, epochs) if claims.bound or claims.delayed else None


def _score(match: VolumeMatch | Refusal, fit: StorageFit) -> int:
    """Return the mean score of the StorageClasses, rounded half up."""
    if isinstance(match, Refusal) or not match.utilizations:
        return 0
    scores = [used if fit is StorageFit.TIGHTEST else matching.FULL - used for used in match.utilizations]
    return (2 * sum(scores) + len(scores)) // (2 * len(scores))
