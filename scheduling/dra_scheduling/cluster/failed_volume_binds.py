"""Steers a pod away from the nodes on which its volumes could not be bound.

A provisioner that fails leaves no trace that a rule could read, and ties between nodes are broken by name. Without
this the pod would return to the same node for ever.

While a CSIStorageCapacity is out of date, each pod may fail on that node once.
"""

from collections.abc import Iterable, Sequence

from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.instancetypes import ZONE_LABEL

MOST_REMEMBERED = 64


def with_failure(failed: Sequence[str], node: str) -> tuple[str, ...]:
    """Return the failed nodes of a pod, oldest failure first, after one more failure."""
    return (*(other for other in failed if other != node), node)[-MOST_REMEMBERED:]


def least_recently_failed(cluster: Cluster, feasible: Iterable[str], failed: Sequence[str]) -> str | None:
    """Return the feasible node to try next, None if there is none. `feasible` is ordered best first.

    Untried nodes come first. Since storage often fails for a whole zone, their zones take turns.
    """

    def zone(node: str) -> str | None:
        return cluster.nodes[node].node.metadata.labels.get(ZONE_LABEL)

    by_node = {node: recency for recency, node in enumerate(failed, start=1) if node in cluster.nodes}
    by_zone = {zone(node): recency for node, recency in by_node.items()}
    return min(feasible, key=lambda node: (by_node.get(node, 0), by_zone.get(zone(node), 0)), default=None)
