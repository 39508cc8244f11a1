"""Whether a new node is in the domains that were planned for its pod. Rules about one host cannot tell."""

from collections.abc import Iterator

from dra_scheduling.basics.requirements import HOSTNAME_LABEL, Requirements
from dra_scheduling.blocked.gang_shapes import Levels
from dra_scheduling.cluster import Cluster
from dra_scheduling.gangs.topology_domains import named_levels
from dra_scheduling.model.pods import Node
from dra_scheduling.provisioning.hosts.labels import present_name
from dra_scheduling.provisioning.pending_pod import PendingPod


def misplacement(cluster: Cluster, asked: PendingPod, promised: Requirements, node: Node) -> str:
    """Return in words which label is not as promised that the pod's affinity, spread or topology needs; else empty."""
    for key, minds_value in _needed_labels(cluster, asked):
        wanted, value = promised.by_key.get(present_name(key)), node.metadata.labels.get(key)
        if key == HOSTNAME_LABEL or wanted is None or wanted.has(value):
            continue
        if value is None:
            return f"it lacks the label {key}, with which the pod was planned"
        if minds_value:
            return f"it has the label {key}={value}, but the pod was planned for another domain"
    return ""


def _needed_labels(cluster: Cluster, asked: PendingPod) -> Iterator[tuple[str, bool]]:
    """Yield each label, and whether its value matters. Below a required level, a node only has to have one."""
    yield from ((term.key, True) for term in asked.domains)
    if (job := cluster.jobs.group_of(asked.pod)) is None:
        return
    for group in job.root.above({cluster.jobs.leaf_of(job, asked.pod)}):
        levels = named_levels(cluster, group.constraint) if group.constraint.required_topology_level else None
        if isinstance(levels, Levels):
            yield from ((label, depth < levels.required) for depth, label in enumerate(levels.labels))
