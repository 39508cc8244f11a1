"""Nodes whose device plugin and DRA driver announce the same devices."""

from dra_cli.commands.check.findings import Remarks, warning
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.two_ways import REMEDY
from dra_scheduling.model.pods import Node
from dra_scheduling.state.node_state import SEPARATE_DEVICES, NodeState

ONE_WAY = "so only one of them is used at a time"


def announcers(state: NodeState) -> str:
    """Return who announces the node's devices twice, as the subject of a sentence."""
    drivers = sorted({key.driver for pools in state.twice.values() for key in pools})
    return f"the device plugin of {', '.join(state.twice)} and DRA driver {', '.join(drivers)}"


def two_way_remarks(node: Node, cluster: Cluster) -> Remarks:
    """Yield a warning for a node that announces devices twice, and for an annotation that has no effect."""
    if (value := node.metadata.annotations.get(SEPARATE_DEVICES, "false")) not in {"true", "false"}:
        yield warning(f"$.metadata.annotations['{SEPARATE_DEVICES}']", f'"{value}" has no effect: write "true"')
    if (state := cluster.nodes.get(node.name)) is not None and state.twice:
        yield warning("$.status.allocatable", f"{announcers(state)} announce the same devices, {ONE_WAY}: {REMEDY}")
