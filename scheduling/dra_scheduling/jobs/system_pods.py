"""The pods that the cluster itself depends on, such as DNS and the network's agents."""

from dra_scheduling.model.pods import Pod
from dra_scheduling.state.node_state import DAEMON_SET

BUILT_IN_PRIORITIES = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}
SYSTEM_PRIORITY = min(BUILT_IN_PRIORITIES.values())
"""That of `system-cluster-critical`. The API server keeps the classes of users below it."""
SYSTEM_NAMESPACE = "kube-system"


def is_system_pod(pod: Pod) -> bool:
    """Whether the pod stands above the queues. Its priority alone is not enough: by default anyone may use it."""
    return pod.spec.priority >= SYSTEM_PRIORITY and pod.metadata.namespace == SYSTEM_NAMESPACE


def is_agent(pod: Pod) -> bool:
    """Whether it is a system pod or that of a DaemonSet. Neither reservations nor maintenance keep these out."""
    owner = pod.metadata.controller
    return (owner is not None and owner.kind == DAEMON_SET) or is_system_pod(pod)
