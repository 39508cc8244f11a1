"""What keeps a bound pod from running. Its phase does not tell, since a dead kubelet leaves that as it was."""

from math import inf

from dra_scheduling.charges.restricted_nodes import is_down
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.nodeclaims.initialization import not_ready
from dra_scheduling.state.unstarted_pods import start_deadline


def outage_text(node: Node | None) -> str:
    """Return how the node is reported if it is down, else nothing."""
    unmet = not_ready(node) if node is not None and is_down(node) else None
    return "" if unmet is None else unmet.message


def stall_text(cluster: Cluster, pod: Pod) -> str:
    """Return that the pod's node is down, or that kubelet has not set the pod up; nothing if neither is known."""
    state = cluster.nodes.get(pod.spec.node_name)
    unstarted = "kubelet has not started it yet" if start_deadline(pod) < inf else ""
    return outage_text(state.node if state else None) or unstarted
