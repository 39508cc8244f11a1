"""The faults of running pods and of nodes in words, for conditions, Events and commands."""

from collections.abc import Iterable, Sequence

from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.rules import static_refusal
from dra_scheduling.gangs.empty_nodes import demands_of, pods_when_empty
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.device_faults import DEVICE_FAULT, DeviceFault
from dra_scheduling.model.node_faults import mark_text
from dra_scheduling.model.pods import Pod

TAINTED, NOT_HEALTHY, NODE_FAULTY = "DeviceTainted", "DeviceUnhealthy", "NodeFaulty"
NOT_PUBLISHED = "DeviceUnpublished"
SHOWN_PODS, SHOWN_FAULTS, SHOWN_NODES = 5, 3, 2


def faulty_nodes_text(cluster: Cluster, names: Sequence[str]) -> str:
    """Return that these nodes are faulty, and by what."""
    marks = dict.fromkeys(mark_text(one) for name in names for one in cluster.faults.nodes[name])
    subject = f"nodes {in_short(names, SHOWN_NODES)} are" if names[1:] else f"node {names[0]} is"
    return f"{subject} faulty by the {in_short(list(marks), SHOWN_NODES)}"


def lost_to_faults(cluster: Cluster, pod: Pod, wanted: int = 1) -> list[str]:
    """Return the nodes that only a fault closes to this pod, if they are large enough for `wanted` such pods."""
    faults, room = cluster.faults, dict[str, int]()
    demands = demands_of(cluster, pod) if faults.nodes else ()
    for state in filter(None, map(cluster.nodes.get, sorted(faults.nodes))):
        pods, node = pods_when_empty(cluster, state, demands, wanted), state.node
        if pods and static_refusal(pod, node) and not static_refusal(pod, faults.marks.repaired(node)):
            room[node.name] = pods
    return list(room) if sum(room.values()) >= wanted else []


def faults_text(cluster: Cluster, pod: Pod) -> str:
    """Return the pod's faulty devices with their causes."""
    return in_short([str(one) for one in cluster.faults.of(pod)], SHOWN_FAULTS)


def fault_condition(cluster: Cluster, pods: Iterable[Pod]) -> Condition | None:
    """Return the condition that names those of the pods which have faulty devices; None if there are none."""
    faults = cluster.faults
    faulty = sorted(filter(faults.of, pods), key=lambda pod: pod.key) if faults.pods else []
    if not faulty:
        return None
    message = in_short([f"pod {pod.metadata.name}: {faults_text(cluster, pod)}" for pod in faulty], SHOWN_PODS, "; ")
    spared = {faults.spared[pod.key]: pod for pod in reversed(faulty) if pod.key in faults.spared}
    for why, pod in sorted(spared.items(), key=lambda one: one[1].key)[:SHOWN_FAULTS]:
        message += f"; pod {pod.metadata.name} is not evicted: {why}"
    return Condition(DEVICE_FAULT, "True", _reason([one for pod in faulty for one in faults.of(pod)]), message)


def _reason(faults: Sequence[DeviceFault]) -> str:
    if tainted := [one for one in faults if one.taint is not None]:
        return NODE_FAULTY if any(one.node for one in tainted) else TAINTED
    return NOT_PUBLISHED if any(one.is_unpublished for one in faults) else NOT_HEALTHY
