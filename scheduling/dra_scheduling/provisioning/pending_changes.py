"""The changes that a plan anticipates: terminating pods and nodes, in-flight NodeClaims, and returning devices."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping

import msgspec

from dra_scheduling.allocation.refusals import ANY_DEVICE_CHANGE
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.restarts import RESTART_SECONDS
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.devices.ledger import Source, holder_of
from dra_scheduling.inventory.replacements import is_replacement, is_to_go
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import in_flight
from dra_scheduling.provisioning.nodepool_limits import is_in_exceeded_pool
from dra_scheduling.state.claim_book import claim_source
from dra_scheduling.template_devices import Replanning


class VanishedPool(Value, frozen=True, kw_only=True):
    """A node's pool as it was when it was last complete. It is waited for `until` then, in seconds since 1970."""

    key: PoolKey
    node: str
    slices: tuple[ResourceSlice, ...]
    until: float


class ExpectedDevices(msgspec.Struct, frozen=True):
    """Devices of existing nodes that cannot be given out now, but are expected back sooner than a new node would come.

    These are pools that drivers will publish again, and ledger entries that end with a cool-down, with their nodes.
    """

    pools: tuple[VanishedPool, ...] = ()
    cooldowns: Mapping[Source, str] = {}

    @property
    def nodes(self) -> frozenset[str]:
        """The nodes that will have more devices than now."""
        return frozenset((*(one.node for one in self.pools), *self.cooldowns.values()))

    def assume(self, statement: Statement) -> None:
        """Make the devices available until the statement ends."""
        for pool in self.pools:
            statement.publish(pool.key, pool.slices)
        for source in self.cooldowns:
            statement.release(source)

    def refusal(self, node: str) -> Refusal | None:
        """Return why a pod that is planned for this node gets no new one, None if nothing is expected there."""
        until = min((one.until for one in self.pools if one.node == node), default=None)
        if until is not None:
            message = f"waiting until {time_of(until)} for node {node} to publish its ResourceSlices again"
            return Refusal(reason="WaitingForResourceSlices", message=message, wake=ANY_DEVICE_CHANGE)
        if node in self.cooldowns.values():
            message = f"node {node} will fit once the devices of force-deleted pods are released"
            return Refusal(reason="WaitingForCooldown", message=message, wake=ANY_DEVICE_CHANGE)
        return None


class PendingChanges(msgspec.Struct, frozen=True, kw_only=True):
    """The changes that a plan anticipates in the cluster.

    `emptying` are nodes that pods are about to leave. No node in `closed` takes a pod any more. `ready` are the nodes
    whose published devices count, None if they all do. `replanning` says whose devices are free because the pods
    `going` end or are planned anew. `in_flight` are the NodeClaims to come, in the order in which they are asked.
    `candidates` are the closed nodes that a simulation takes away. `wide` are the ledger's entries of claims that are
    planned anew, and whose devices several nodes reach. The `doubted` nodes stay, but the plan does not count on them.
    """

    going: frozenset[str] = frozenset()
    emptying: frozenset[str] = frozenset()
    closed: frozenset[str] = frozenset()
    ready: frozenset[str] | None = None
    replanning: Replanning = Replanning()
    in_flight: tuple[NodeClaim, ...] = ()
    candidates: tuple[Node, ...] = ()
    wide: tuple[Source, ...] = ()
    doubted: frozenset[str] = frozenset()

    @property
    def without_hosts(self) -> PendingChanges:
        """The same for a question about one host. Others and their pods are left out, and so affinity and spread."""
        return PendingChanges(ready=self.ready, replanning=self.replanning, wide=self.wide)

    @classmethod
    def of(  # noqa: PLR0913 - all but the cluster are optional
        cls,
        cluster: Cluster,
        overdue: str = "",
        recovering: frozenset[str] = frozenset(),
        *,
        now: str = "",
        wait_seconds: float = RESTART_SECONDS,
        may_exceed: bool = True,
        unsettled: Collection[NodeClaim] | None = None,
        claims_of: Callable[[frozenset[str]], Iterable[ResourceClaim]] | None = None,
    ) -> PendingChanges:
        """Return how things stand. Pods that should have been gone before `overdue` (RFC 3339) stay.

        So do those that may take more than `wait_seconds` from `now`: a new node or victims are quicker.
        `recovering` nodes are about to get devices back, and are asked like those that pods leave.
        Unless pools `may_exceed` their limits, the replacements by which they do are left out.
        A caller with indexes passes the NodeClaims that may be in flight or to go, and a look-up of claims by pod UIDs.
        """
        claims = cluster.inventory.claims.values() if unsettled is None else unsettled
        flying = tuple(one for one in in_flight(cluster, claims) if not cluster.inventory.is_karpenters(one))
        if not may_exceed:
            flying = tuple(one for one in flying if not (is_replacement(one) and is_in_exceeded_pool(cluster, one)))
        deleted = [pod for pod in cluster.placements.pods.values() if pod.metadata.deletion_timestamp]
        leaving = [pod for pod in deleted if pod.spec.node_name and pod.metadata.deletion_timestamp >= overdue]
        leaving = (
            [pod for pod in leaving if not is_slow_to_leave(pod, seconds_of(now), wait_seconds)] if now else leaving
        )
        closed = frozenset(one.status.node_name for one in claims if one.status.node_name and is_to_go(one))
        going = frozenset(pod.metadata.uid for pod in (*leaving, *_moving(cluster, flying, closed)))
        nodes = cluster.nodes
        is_settling = any(state.node.is_being_set_up for state in nodes.values())
        ready = (name for name, state in nodes.items() if not state.node.is_being_set_up)
        used = cluster.claims.values() if claims_of is None else claims_of(going)
        replanning = replanned(cluster, going, used if going else ())
        return cls(
            going=going,
            emptying=recovering.union(pod.spec.node_name for pod in leaving),
            closed=closed,
            ready=frozenset(ready) if is_settling else None,
            replanning=replanning,
            in_flight=flying,
            wide=tuple(_wide(cluster, replanning)),
        )


def is_slow_to_leave(pod: Pod, now: float, seconds: float = RESTART_SECONDS) -> bool:
    """Whether a terminating pod may stay for longer than this, by default the restart of a victim."""
    return seconds_of(pod.metadata.deletion_timestamp) > now + seconds


def replanned(cluster: Cluster, going: frozenset[str], claims: Iterable[ResourceClaim]) -> Replanning:
    """Return which of these claims get devices anew. One that another pod is just being bound with is in use."""
    return Replanning.of(going, (claim for claim in claims if cluster.claims.intended_consumers(claim.key) <= going))


def _wide(cluster: Cluster, replanning: Replanning) -> Iterator[Source]:
    if not replanning.holders or not cluster.pools.wide():
        return
    for claim in cluster.claims.values():
        if (allocation := claim.status.allocation) is not None and holder_of(claim) in replanning.holders:
            reaches = (cluster.pools.reach_of_device(one.device_id) for one in allocation.devices.results)
            if any(one.is_everywhere or len(one.nodes) > 1 for one in reaches):
                yield claim_source(claim)


def _moving(cluster: Cluster, flying: Iterable[NodeClaim], closed: frozenset[str]) -> Iterator[Pod]:
    """Yield the pods whose nodes are to be replaced by one of these NodeClaims."""
    for claim in filter(is_replacement, flying):
        yield from (pod for pod in cluster.nominated_pods(claim) if pod.spec.node_name in closed)
