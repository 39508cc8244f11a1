"""Keeps new pods off a replacement that takes its NodePool over its limits, until the old nodes are being deleted.

If the disruption is given up, the replacement is thus unused, and can go without an eviction. A hold keeps out our
pods, and a cordon those of other schedulers.

A pod can still get there if it names the node or tolerates the cordon, or if Karpenter launched the node, which is then
not cordoned. Such a replacement is deleted once it is empty. Until then an old node of its NodePool keeps its taint, so
that it runs empty.

While the old nodes are drained, the hold stays for the pods that were waiting already. They would be first in line,
and the limits allow the drained pods' successors no other node.
"""

from collections.abc import Iterable, Iterator

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.candidates import still_replaced
from dra_scheduling.disruption.view import is_moved
from dra_scheduling.inventory import nominees_of
from dra_scheduling.inventory.replacements import is_cordoned_by_us, is_to_go
from dra_scheduling.jobs.gang_nodes import REPLACED, NodeHold
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node
from dra_scheduling.nodeclaims.kept_nodes import is_protected
from dra_scheduling.provisioning.nodepool_limits import Limits, is_in_exceeded_pool

ABOVE_ALL_PRIORITIES = 2**31
DRAIN_SECONDS = 600.0
"""For so long a replacement is kept for the successors: a budget may block a drain for ever."""


def is_protected_in_service(claim: NodeClaim, node: Node) -> bool:
    """Whether the node is not to be disrupted. A replacement that never was in service has nothing to disrupt."""
    return not is_cordoned_by_us(node) and is_protected(claim, node)


def excess_nodes(cluster: Cluster) -> Iterator[tuple[str, NodeHold]]:
    """Yield these replacements' nodes with their holds. The pods that are to move pass, in simulations."""
    claims, pods_on = cluster.inventory.claims, cluster.placements.pods_on
    for claim in cluster.inventory.replacements.values():
        if (state := cluster.node_of(claim)) is None or is_to_go(claim):
            continue
        old = sorted(name for name in still_replaced(cluster, claim) if not claims[name].metadata.is_deleting)
        if not old or is_protected_in_service(claim, state.node):
            continue
        if not any(map(is_moved, pods_on(state.node.name))) and is_in_exceeded_pool(cluster, claim):
            yield state.node.name, _hold(cluster, claim, old[0])


def awaiting_successors(cluster: Cluster, now: float) -> Iterator[tuple[str, NodeHold]]:
    """Yield the same while their old nodes are drained. Pods pass that were created since that began."""
    inventory = cluster.inventory
    for claim in inventory.replacements.values():
        old = [inventory.claims[name] for name in sorted(still_replaced(cluster, claim))]
        if not old or not all(one.metadata.is_deleting for one in old) or is_to_go(claim):
            continue
        state, template = cluster.node_of(claim), inventory.template(claim.metadata.labels.get(NODE_POOL_LABEL, ""))
        begun = min(seconds_of(one.metadata.deletion_timestamp) for one in old)
        if state is None or template is None or now >= begun + DRAIN_SECONDS:
            continue
        if Limits(cluster).exceeded_by(template, inventory.claims.values()):
            unbound = (pod.metadata for pod in cluster.placements.unbound.values())
            younger = (one.uid for one in unbound if seconds_of(one.creation_timestamp) >= begun)
            yield state.node.name, _hold(cluster, claim, old[0].name, younger)


def _hold(cluster: Cluster, replacement: NodeClaim, replaced: str, passing: Iterable[str] = ()) -> NodeHold:
    leaving = {
        one.status.node_name for one in cluster.inventory.claims.values() if is_to_go(one)
    } & cluster.nodes.keys()
    moving = (pod.metadata.uid for node in leaving for pod in cluster.placements.pods_on(node))
    uids = frozenset((*passing, *moving, *(one.uid for one in nominees_of(replacement))))
    return NodeHold(JobKey("", replaced, REPLACED), ABOVE_ALL_PRIORITIES, uids)
