"""Nodes whose device plugin and DRA driver announce the same devices, or whose plugin has left pods behind."""

from collections.abc import Sequence

from dra_cli.commands.check.findings import Remarks, warning
from dra_reports.text.blocks import some_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.two_ways import REMEDY
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.state.node_state import SEPARATE_DEVICES, NodeState, charge_of

ONE_WAY = "so only one of them is used at a time"


def announcers(state: NodeState) -> str:
    """Return who announces the node's devices twice, as the subject of a sentence."""
    drivers = sorted({key.driver for pools in state.twice.values() for key in pools})
    return f"the device plugin of {', '.join(state.twice)} and DRA driver {', '.join(drivers)}"


def two_way_remarks(node: Node, cluster: Cluster) -> Remarks:
    """Yield a warning for a node that announces devices twice, and for an annotation that has no effect."""
    if (value := node.metadata.annotations.get(SEPARATE_DEVICES, "false")) not in {"true", "false"}:
        yield warning(f"$.metadata.annotations['{SEPARATE_DEVICES}']", f'"{value}" has no effect: write "true"')
    if SEPARATE_DEVICES in node.metadata.labels and SEPARATE_DEVICES not in node.metadata.annotations:
        yield warning(
            f"$.metadata.labels['{SEPARATE_DEVICES}']", "this has no effect as a label: make it an annotation"
        )
    if (state := cluster.nodes.get(node.name)) is not None and state.twice:
        yield warning("$.status.allocatable", f"{announcers(state)} announce the same devices, {ONE_WAY}: {REMEDY}")


def stopped_plugin_remarks(node: Node, pods: Sequence[Pod], cluster: Cluster) -> Remarks:
    """Yield a warning if `pods` of the node have devices from a stopped plugin, which keeps DRA's from being used."""
    if (state := cluster.nodes.get(node.name)) is None:
        return
    held = {str(pod.key): _from_plugin(pod) for pod in pods if not pod.is_finished}
    for name in cluster.two_ways.stopped_on(state, sorted(set().union(*held.values()))):
        holders = some_of([pod for pod, names in held.items() if name in names])
        message = f"the device plugin of {name} has stopped, and DRA gives out none of these devices until its pods end"
        yield warning("$.status.allocatable", f"{message}: evict {holders}, or let them finish")


def _from_plugin(pod: Pod) -> tuple[str, ...]:
    status = pod.status.extended_resource_claim_status
    return charge_of(pod, (), status.request_mappings if status else ()).from_plugin
