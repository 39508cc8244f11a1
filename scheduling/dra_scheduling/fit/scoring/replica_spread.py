"""A service with replicas on several nodes outlives the loss of one.

The pods of a larger replica are better off together, so they avoid only those of the other replicas.
"""

from functools import partial

from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.fit.scoring.device_waste import DeviceWaste
from dra_scheduling.fit.scoring.profiles import RuleScore
from dra_scheduling.fit.scoring.terms import FeasibleNode
from dra_scheduling.jobs.owners.owner_kinds import replica_labels
from dra_scheduling.model.pods import Pod

_UNUSED_NODE, _USED_NODE, _SHARED_DEVICE = range(3)


class ReplicaSpread(Rule[None]):
    """Puts the default spread before the packing of devices, where that takes no unused node or card."""

    name = "ReplicaSpread"
    part_of = "PodTopologySpread"
    holds_for_group = True

    def signature(self, pod: Pod, view: RuleView) -> bool | None:
        """Return True for a pod that is a whole replica, or whose labels tell its replica from the others."""
        if not view.services:
            return None
        return bool(view.services.is_whole_replica(pod) or spread_labels(pod, view)) or None

    def prepare(self, _: Wanted, __: RuleView) -> None:
        """Return None: the rule refuses no host."""

    def score(self, wanted: Wanted, view: RuleView) -> RuleScore | None:
        """Return the more, the smaller the unused piece is that the pod begins."""
        if not wanted.has_devices or view.waste is None or not self.signature(wanted.pod, view):
            return None
        return RuleScore(count=partial(_kept_whole, view.waste), weight=0, precedes_spread=True)


def spread_labels(pod: Pod, view: RuleView) -> tuple[str, str] | None:
    """Return the `replica_labels` of a pod that is a part of a replica."""
    if not (services := view.services):
        return None
    is_part = services.replica_of(pod) and not services.is_whole_replica(pod)
    return replica_labels(pod.metadata) if is_part else None


def _kept_whole(waste: DeviceWaste, node: FeasibleNode) -> int:
    if node.joined > 0:
        return _SHARED_DEVICE
    return _USED_NODE if waste.is_in_use(node.state, node.extended) else _UNUSED_NODE
