"""NodePools that are over their limits: which nodes bring them back, and what their status says."""

from collections import Counter
from collections.abc import Iterable

from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.view import DisruptionView
from dra_scheduling.inventory.replacements import REPLACES, is_to_go
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.nodeclaims.conditions import LAUNCHED
from dra_scheduling.nodeclaims.decision_annotations import record_of
from dra_scheduling.nodeclaims.nodepool_status import OVER_LIMITS
from dra_scheduling.provisioning.nodepool_limits import Limits

CAUSES = {
    "NodesLeaving": "until the nodes that are being replaced or deleted are gone",
    "ReplacementLeft": "until a replacement or the nodes that it was made for are gone",
    "NodesInUse": "since the limit is below what its nodes have; no pod is evicted for that, but empty nodes go",
}


class PoolExcess:
    """What each pool has too much, not counting the nodes that are to go."""

    def __init__(self, view: DisruptionView) -> None:
        self._inventory, self._limits = view.cluster.inventory, view.limits
        self._excess: dict[str, Counter[str]] = {}
        for (pool, amounts), count in Counter(view.cache.of_node.each(_lasting_part, view).values()).items():
            self._excess.setdefault(pool, Counter()).update({name: count * amount for name, amount in amounts})
        for template in filter(None, map(self._inventory.template, self._excess)):
            self._excess[template.name] -= Counter(template.limits)

    def includes(self, claim: NodeClaim) -> bool:
        """Whether the NodeClaim has some of what its pool has too much of."""
        return bool(self._part_of(claim))

    def take_off(self, claim: NodeClaim) -> None:
        """Count the NodeClaim as gone."""
        if part := self._part_of(claim):
            self._excess[claim.metadata.labels[NODE_POOL_LABEL]] -= part

    def _part_of(self, claim: NodeClaim) -> Counter[str] | None:
        pool = claim.metadata.labels.get(NODE_POOL_LABEL, "")
        if (excess := self._excess.get(pool)) and (template := self._inventory.template(pool)):
            return excess & self._limits.total_of(template, (claim,))
        return None


def _lasting_part(view: DisruptionView, claim: NodeClaim) -> tuple[str, frozenset[tuple[str, int]]] | None:
    """Return the NodeClaim's pool, and what it takes of its limits for good."""
    template = view.cluster.inventory.template(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
    # One that is not launched counts as its largest type, or will be refused.
    if template is None or not template.limits or not claim.holds(LAUNCHED) or is_to_go(claim):
        return None
    return template.name, frozenset(view.limits.total_of(template, (claim,)).items())


def over_limits(supply: Cluster, pool: str, claims: Iterable[NodeClaim]) -> Condition | None:
    """Return the condition of a pool whose launched NodeClaims exceed its limits, with the cause that lasts longest."""
    template, limits = supply.inventory.template(pool), Limits(supply)
    launched = [one for one in claims if one.holds(LAUNCHED)]
    if template is None or not (exceeded := limits.exceeded_by(template, launched)):
        return None
    lasting = {one.name: one for one in launched if not is_to_go(one)}
    records = ((one, record_of(one, REPLACES)) for one in lasting.values())
    single = [one for one, record in records if record is None or lasting.keys().isdisjoint(record.node_claims)]
    if limits.exceeded_by(template, single):
        reason = "NodesInUse"
    else:
        reason = "ReplacementLeft" if limits.exceeded_by(template, lasting.values()) else "NodesLeaving"
    message = f"it exceeds its limit of {', '.join(exceeded)} {CAUSES[reason]}"
    return Condition(type=OVER_LIMITS, status="True", reason=reason, message=message)
