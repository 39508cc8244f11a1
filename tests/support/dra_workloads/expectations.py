"""Compares the pods and workloads of a life with what a step expects of them."""

from collections import Counter, defaultdict
from collections.abc import Container, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase

from dra_cluster.witness import ENDED
from dra_controlplane.client import Json
from dra_scheduling.model.metadata.wait_reason import LAST_WAIT
from dra_workloads.ground import PART
from dra_workloads.kueue_objects import CLUSTER_QUEUE_MARK, LOCAL_QUEUE_MARK, POD_SET_MARK, WORKLOAD_MARK
from dra_workloads.life import Life, Step


def part_of(pod: Json) -> str:
    """The `part` of the pod's template."""
    return pod["metadata"]["labels"][PART]


def matches(pod: Json, pattern: str) -> bool:
    """Whether the pattern is the pod's part, or matches its name as in a shell."""
    return part_of(pod) == pattern or fnmatchcase(pod["metadata"]["name"], pattern)


def state_of(pod: Json) -> str:
    """One of pending, bound, running, terminating, succeeded and failed."""
    phase = pod["status"]["phase"]
    if phase in ENDED:
        return phase.lower()
    if "deletionTimestamp" in pod["metadata"]:
        return "terminating"
    return "bound" if phase == "Pending" and "nodeName" in pod["spec"] else phase.lower()


def is_evicted(pod: Json) -> bool:
    """Whether the Eviction API was used on the pod. Nobody but our operator uses it here."""
    return any(one.get("reason") == "EvictionByEvictionAPI" for one in pod["status"].get("conditions", ()))


def outcomes(workload: Json) -> set[str]:
    """The conditions that are true, and a RayJob's state."""
    status = workload.get("status", {})
    true = {one["type"] for one in status.get("conditions", ()) if one["status"] == "True"}
    return true | {status.get("jobDeploymentStatus")} - {None}


def differences(
    life: Life, step: Step, pods: Sequence[Json], workloads: Mapping[str, Json], lost: Container[str]
) -> list[str]:
    """A line for each thing that is not as the step says. Pods that it does not mention must have ended."""
    lines = [f"{pod['metadata']['name']} is on a lost node" for pod in pods if pod["spec"].get("nodeName") in lost]
    for state, wanted in {"running": step.running, "pending": step.pending, "bound": {}, "terminating": {}}.items():
        if (found := Counter(part_of(pod) for pod in pods if state_of(pod) == state)) != Counter(wanted):
            lines.append(f"{state}: {dict(found)} instead of {wanted}")
    running = [pod for pod in pods if state_of(pod) == "running"]
    for pattern, nodes in step.nodes.items():
        if (used := {_node(pod) for pod in running if matches(pod, pattern)}) != set(nodes):
            lines.append(f"{pattern} runs on {sorted(used)} instead of {list(nodes)}")
    for name, outcome in step.status.items():
        if outcome not in outcomes(workloads.get(name, {})):
            lines.append(f"{name} is not {outcome}")
    return [
        *lines,
        *_unsaid(step.says, pods),
        *_not_exclusive(life.exclusive, running),
        *_divided(life.indivisible, pods),
    ]


def kueues_differences(step: Step, pods: Sequence[Json], workloads: Mapping[str, Json]) -> list[str]:
    """A line for each of the step's `kueue` and `admitted` that does not hold. `workloads` are Kueue's, by name."""
    lines = []
    for pattern, wanted in step.kueue.items():
        found = [one for name, one in workloads.items() if fnmatchcase(name, pattern)]
        if not found or any(wanted not in outcomes(one) | _reasons(one) for one in found):
            lines.append(f"Workload {pattern} is not {wanted}")
    for pattern, queue in step.admitted.items():
        found = [pod for pod in pods if matches(pod, pattern) and state_of(pod) in {"running", "pending"}]
        if not found or not all(_is_admitted(pod, queue, workloads) for pod in found):
            lines.append(f"{pattern} lacks the marks of an admission by {queue}")
    return lines


def _reasons(workload: Json) -> set[str]:
    return {one["reason"] for one in workload.get("status", {}).get("conditions", ())}


def _is_admitted(pod: Json, queue: str, workloads: Mapping[str, Json]) -> bool:
    labels, workload = (
        pod["metadata"]["labels"],
        workloads.get(pod["metadata"].get("annotations", {}).get(WORKLOAD_MARK), {}),
    )
    if "Admitted" not in outcomes(workload):
        return False
    admission = workload["status"]["admission"]
    is_in_pod_set = any(one["name"] == labels.get(POD_SET_MARK) for one in admission["podSetAssignments"])
    queues = labels.get(LOCAL_QUEUE_MARK), labels.get(CLUSTER_QUEUE_MARK)
    return is_in_pod_set and queues == (queue, admission["clusterQueue"])


def _unsaid(says: Mapping[str, str], pods: Sequence[Json]) -> Iterator[str]:
    for pattern, words in says.items():
        found = [pod["status"] for pod in pods if matches(pod, pattern) and state_of(pod) == "pending"]
        said = ([one for one in status.get("conditions", ()) if one["type"] != LAST_WAIT] for status in found)
        messages = [" ".join(one.get("message", "") for one in some) for some in said]
        if not messages or any(words not in message for message in messages):
            yield f"{pattern} does not say '{words}'"


def _not_exclusive(label: str, running: Sequence[Json]) -> Iterator[str]:
    racks = {value: {_node(pod)[0] for pod in pods} for value, pods in _by_label(label, running).items()}
    used = [rack for some in racks.values() for rack in some]
    if not len(racks) == len(used) == len(set(used)):
        yield f"not one rack for each {label}: {racks}"


def _divided(label: str, pods: Sequence[Json]) -> Iterator[str]:
    for value, members in _by_label(label, pods).items():
        if {"running", "pending"} <= set(map(state_of, members)):
            yield f"{value} runs in part"


def _by_label(label: str, pods: Sequence[Json]) -> dict[str, list[Json]]:
    groups = defaultdict(list)
    for pod in pods:
        if label in pod["metadata"]["labels"]:
            groups[pod["metadata"]["labels"][label]].append(pod)
    return groups


def _node(pod: Json) -> str:
    return pod["spec"]["nodeName"].rpartition("-")[2]
