"""The result of a plan: NodeClaims to create, nominated pods, and the reasons why other pods get no new node."""

import msgspec

from dra_scheduling.allocation.refusals import OUT_OF_BUDGET
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, as_reason, joined, wake_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.inventory.nodepool_validation import pool_faults
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.pods import NODE_POOL_LABEL, Pod
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.state.assignments import OutOfBudget, Unschedulable

MOST_REPORTED = 3
NO_NEW_NODE_LEAD = "no new node: "
NO_NODE_POOL = Refusal(
    reason="NoNodePool", message="there is no NodePool that could make one", wake=ClusterEvent.SUPPLY
)


class Nomination(msgspec.Struct, frozen=True, kw_only=True):
    """The pod waits for a host: a NodeClaim, or with `node` a node that is about to have room."""

    pod: Pod
    node_claim: str = ""
    node: str = ""


class ProvisioningResult(msgspec.Struct, frozen=True, kw_only=True):
    """What a plan wants written. `created` are whole NodeClaims, `extended` those that are to take more pods.

    All of it is counted in the cluster at once; what cannot be written is to be taken back with `Inventory.forget`.
    `questions` is how often a host was asked about a pod, `search_steps` what the searches for devices took.
    """

    created: tuple[NodeClaim, ...] = ()
    extended: tuple[NodeClaim, ...] = ()
    nominations: tuple[Nomination, ...] = ()
    refused: tuple[Unschedulable | OutOfBudget, ...] = ()
    questions: int = 0
    search_steps: int = 0


def unplaced(pod: Pod, refusals: tuple[Refusal, ...]) -> Unschedulable | OutOfBudget:
    """Return what becomes of a pod that no host takes, with what they have against it in their order."""
    # In their order, so that the NodePool of most weight is never among the "other reasons" if it is for the pod.
    folded = tuple(map(as_reason, refusals))
    wake = ClusterEvent.SUPPLY | ClusterEvent.POD | wake_of(refusals)
    message = NO_NEW_NODE_LEAD + joined(folded)
    is_unknown = any(one.reason == OUT_OF_BUDGET for one in refusals)
    return (OutOfBudget if is_unknown else Unschedulable)(pod=pod, message=message, reasons=folded, wake=wake)


def with_unusable_pools(cluster: Cluster, asked: PendingPod, refusals: tuple[Refusal, ...]) -> tuple[Refusal, ...]:
    """Return the refusals of the hosts that were asked, after those of the NodePools that were not; at least one."""
    return (*unusable_pools(cluster, asked), *refusals) or pools_without_nodes(cluster) or (NO_NODE_POOL,)


def unusable_pools(cluster: Cluster, asked: PendingPod) -> tuple[Refusal, ...]:
    """Return why NodePools that the pod wants its node from make none; nothing where it leaves the choice."""
    usable = {template.name for template in cluster.inventory.templates()}
    # The last variants are those without anything that is only preferred.
    wanted = (one for one in asked.variants[-1].requirements or () if one.key == NODE_POOL_LABEL and not one.excludes)
    names = [name for one in wanted for name in sorted(one.values - usable)]
    return tuple(_refusal(cluster, name) for name in names[:MOST_REPORTED])


def pools_without_nodes(cluster: Cluster) -> tuple[Refusal, ...]:
    """Return why no NodePool of the cluster makes nodes for pods, where there are NodePools but none that does."""
    return tuple(_refusal(cluster, name) for name in sorted(cluster.inventory.pools)[:MOST_REPORTED])


def _refusal(cluster: Cluster, name: str) -> Refusal:
    pool = cluster.inventory.pools.get(name)
    why = "there is none of that name, or it cannot be read" if pool is None else _why(cluster, pool)
    return Refusal(reason="NodePoolNotUsable", message=f"NodePool {name}: {why}", wake=ClusterEvent.SUPPLY)


def _why(cluster: Cluster, pool: NodePool) -> str:
    if pool.metadata.is_deleting:
        return "it is being deleted"
    faults = pool_faults(pool)
    if faults:
        return f"it is not valid: {faults[0]}"
    said = pool.condition("ValidationSucceeded")
    if said is not None and said.status == "False":
        return f"it is not valid: {said.message or said.reason}"
    if pool.spec.replicas is not None:
        return "it has a fixed number of nodes and makes none for pods"
    if cluster.inventory.is_delegated(pool):
        return "Karpenter has not marked it Ready"
    group = pool.spec.template.spec.node_class_ref.group
    return f"another program provisions its nodes, since its node class is of group {group}"
