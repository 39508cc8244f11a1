"""The last check of a NodePool's limits, against the NodeClaims that are stored.

A scheduler counts what it has seen, and a creation cannot be made conditional: one may arrive late, or twice. So each
NodeClaim is counted with all that were stored before it. Of those that are launched, the last one has met all others.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import KW_ONLY, dataclass

from dra_kube.resources import Kind
from dra_operator.api_resources import INSTANCE_TYPES, NODE_POOLS
from dra_operator.logs import log
from dra_operator.providers.instances import provider_of_claim
from dra_operator.providers.writer import LaunchWriter
from dra_operator.watch.cache import Cache, version
from dra_operator.watch.freshness import BEHIND_SECONDS, Freshness
from dra_scheduling.basics.features import Features
from dra_scheduling.cluster import Cluster
from dra_scheduling.inventory.replacements import REPLACES, is_replacement, is_to_go
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.nodeclaims.conditions import INITIALIZED, LAUNCHED
from dra_scheduling.nodeclaims.decision_annotations import record_of
from dra_scheduling.provisioning.nodepool_limits import SUPPLY, Limits
from dra_scheduling.wire import KubernetesObject, key_of

OVER_POOL_LIMIT = "NodePoolLimitExceeded"
WATCH_SECONDS = 0.05
"""After so long the watch has usually brought what this process knew from the answer to its own write."""

_log = log("launcher")


@dataclass(eq=False)
class PoolLimitCheck:
    """The check of limits, counted as in plans. Without `progress`, the cache must fill in the server's order."""

    writer: LaunchWriter
    _: KW_ONLY
    cache: Cache
    freshness: Freshness
    features: Features
    progress: Callable[[Kind], int] | None

    def __post_init__(self) -> None:
        self._cluster = Cluster(features=self.features)
        self._within: dict[str, int] = {}
        """By NodePool, the version up to which its NodeClaims were within its limits: one count serves a burst."""

    def changed(self, value: KubernetesObject) -> None:
        """Take over what a count depends on."""
        if isinstance(value, SUPPLY):
            self._cluster.apply(value)

    def removed(self, value: KubernetesObject) -> None:
        """Forget it."""
        if isinstance(value, SUPPLY):
            self._cluster.remove(type(value), key_of(value))
            self._within.clear()

    async def hold_back(self, claim: NodeClaim) -> float | None:
        """Return None if it may be launched, else the seconds until the next reconcile. Raises `ApiError`."""
        pool = claim.metadata.labels.get(NODE_POOL_LABEL, "")
        template = self._cluster.inventory.template(pool)
        if template is None or not template.limits or version(claim) <= self._within.get(pool, -1):
            return None
        seen = version(claim) if self.progress is None else self.progress(NodeClaim)
        if seen < version(claim):
            return WATCH_SECONDS
        if not self._exceeded(pool):
            self._within[pool] = seen
            return None
        is_current = await self.freshness.has_all(NODE_POOLS) and await self.freshness.has_all(INSTANCE_TYPES)
        if not is_current or not (exceeded := self._exceeded(pool)):
            return BEHIND_SECONDS
        message = f"with it, NodePool {pool} would exceed its limit of {', '.join(exceeded)}"
        _log.warning("not launched", nodeclaim=claim.name, reason=message)
        await self.writer.say(claim, LAUNCHED, "False", OVER_POOL_LIMIT, message)
        self.writer.report(claim, OVER_POOL_LIMIT, message)
        return 0.0

    def _exceeded(self, pool: str) -> list[str]:
        template = self._cluster.inventory.template(pool)
        claims = _counted(self.cache.of_kind(NodeClaim))
        return [] if template is None else Limits(self._cluster).exceeded_by(template, claims)


def _counted(claims: Iterable[NodeClaim]) -> Iterator[NodeClaim]:
    """Yield those that have a machine or may get one, but for those whose place a replacement takes."""
    by_name = {one.name: one for one in claims if not one.metadata.is_deleting or provider_of_claim(one) is not None}
    replaced = {
        name
        for one in filter(is_replacement, by_name.values())
        if (record := record_of(one, REPLACES)) is not None
        for name in record.node_claims
        # A replacement is created before its nodes say that they go. If they stay in the end, it may stay, too.
        if name in by_name and (is_to_go(by_name[name]) or not one.holds(INITIALIZED))
    }
    return (one for name, one in by_name.items() if name not in replaced)
