"""ResourceClaims: allocated ones must be reachable from the host, and the others must find devices there."""

from collections.abc import Sequence

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims, reach_refusal
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.fit.host import Host, ResourceHost
from dra_scheduling.fit.rule import OnlyRequests, ResourceRule, Rule, RuleView, Wanted
from dra_scheduling.fit.scoring.profiles import Normalization, RuleScore
from dra_scheduling.fit.scoring.terms import FeasibleNode
from dra_scheduling.model.pods import Pod

AWAITING_WEIGHT = 10
"""It outweighs what the profile `kube` gives for an emptier node."""


class AllocatedClaims(OnlyRequests, Rule[ResolvedClaims]):
    """Keeps pods off nodes that cannot use the devices that their claims have; a part of DynamicResources."""

    name = "AllocatedClaims"
    part_of = "DynamicResources"
    is_of_instance_type = True

    def prepare(self, wanted: Wanted, _: RuleView) -> ResolvedClaims | None:
        """Return the claims, None where none of them has devices."""
        resolved = wanted.resolved
        return resolved if any(item.allocation is not None for item in resolved.claims) else None

    def filter(self, prepared: ResolvedClaims, host: Host) -> Refusal | None:
        """Return the refusal for the first claim whose devices are out of reach."""
        return reach_refusal(prepared, host.meets)


class DynamicResources(OnlyRequests, ResourceRule[bool]):
    """Keeps pods off hosts that cannot allocate all of their claims at once, the special claim included."""

    name = "DynamicResources"
    holds_for_group = True
    is_prerequisite = True

    def prepare(self, wanted: Wanted, _: RuleView) -> bool | None:
        """Return True if the pods may need devices, else None."""
        return wanted.has_devices or None

    def fit(self, _: object, host: ResourceHost) -> Sequence[Refusal]:
        """Keep the machines on which the search finds devices; return the allocator's reason if there are none."""
        refusal = host.require_devices()
        return () if refusal is None else (refusal,)


class BindingConditions(Rule[None]):
    """Prefers the nodes on which fewer of a pod's devices have to be awaited; a part of DynamicResources.

    The driver of a fabric attaches a device to a node, and has the pod scheduled again. By the other scores, the pod
    would leave that device idle, and have one attached to the next node.
    """

    name = "BindingConditions"
    part_of = "DynamicResources"
    holds_for_group = True

    def signature(self, _: Pod, view: RuleView) -> bool | None:
        """Return True if any device has binding conditions, else None."""
        return True if view.conditional_slices else None

    def prepare(self, _: Wanted, _view: RuleView) -> None:
        """Return None, since no node is refused."""

    def score(self, wanted: Wanted, view: RuleView) -> RuleScore | None:
        """Return the score, None where it would be the same on all nodes."""
        if not (wanted.has_devices and view.conditional_slices):
            return None
        fewest = Normalization(is_reversed=True)
        return RuleScore(count=_awaited, weight=AWAITING_WEIGHT, normalization=fewest, precedes_packing=True)


def _awaited(node: FeasibleNode) -> int:
    return 0 if node.chosen is None else node.chosen.awaited
