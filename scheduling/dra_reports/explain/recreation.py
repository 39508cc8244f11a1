"""What has to be created again for a change to count: the specs of Jobs, pods, claims and templates are immutable."""

from collections.abc import Sequence

from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.members.membership import GroupSource
from dra_scheduling.model.pods import Pod

TEMPLATE = "ResourceClaimTemplate"
ROLLING = frozenset({"ReplicaSet", "StatefulSet", "DaemonSet"})
"""The pod template of their workloads can be edited."""


def workload_to_recreate(cluster: Cluster, pod: Pod) -> str:
    """Return the workload whose pod template cannot be edited; nothing for a bare pod or a workload that rolls."""
    owner, member = pod.metadata.controller, cluster.jobs.membership(pod)
    if owner is None or owner.kind in ROLLING:
        return ""
    is_in_named_group = member is not None and member.source is GroupSource.USER
    return f"{owner.kind} {owner.name}" if is_in_named_group else cluster.jobs.labelled_for(pod)


def recreation_note(cluster: Cluster, pod: Pod, sources: Sequence[str], *, changes_pods: bool) -> str:
    """Return how to change the pods, and these claims or templates; nothing if edits are enough."""
    workload, owner, names = workload_to_recreate(cluster, pod), pod.metadata.controller, " or ".join(sources)
    notes = [f"to change its pods, recreate {workload or 'them'}"] if changes_pods and (workload or not owner) else []
    if sources:
        # Pods keep the claims that were made from a template.
        then = f" and then {workload or 'the pods'}" if any(one.startswith(TEMPLATE) for one in sources) else ""
        notes.append(f"to change {names}, recreate it{then}")
    return "; ".join(notes)
