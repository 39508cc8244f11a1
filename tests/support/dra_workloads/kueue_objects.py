"""Kueue's objects as its administrator writes them, and the names of its marks on jobs and pods."""

from collections.abc import Iterator, Mapping, Sequence

from dra_controlplane.client import Json

VERSION = "kueue.x-k8s.io/v1beta2"
WORKLOADS = f"{VERSION}/workloads"
CLUSTER_QUEUES = f"{VERSION}/clusterqueues"
QUEUE_NAME = "kueue.x-k8s.io/queue-name"
WORKLOAD_MARK = "kueue.x-k8s.io/workload"
POD_SET_MARK = "kueue.x-k8s.io/podset"
LOCAL_QUEUE_MARK = "kueue.x-k8s.io/local-queue-name"
CLUSTER_QUEUE_MARK = "kueue.x-k8s.io/cluster-queue-name"
PRIORITIES = {"low": 10, "high": 1000}
# Kueue admits nothing that asks for a resource without a quota.
PLENTY = {"cpu": "1000", "memory": "1000Gi"}


def priority_classes() -> list[Json]:
    """The WorkloadPriorityClasses, which order Workloads and leave the priority of pods alone."""
    return [_object("WorkloadPriorityClass", name, value=value) for name, value in PRIORITIES.items()]


def flavor(name: str, node_labels: Mapping[str, str], levels: Sequence[str] = ()) -> Iterator[Json]:
    """A ResourceFlavor. With `levels`, which are labels of nodes, also the Topology by which Kueue places its pods."""
    if levels:
        yield _object("Topology", name, spec={"levels": [{"nodeLabel": label} for label in levels]})
    spec = {"nodeLabels": dict(node_labels)} | ({"topologyName": name} if levels else {})
    yield _object("ResourceFlavor", name, spec=spec)


def cohort(name: str) -> Json:
    """A Cohort without a quota of its own."""
    return _object("Cohort", name, spec={})


def cluster_queue(
    name: str, flavor_name: str, gpu: str, *, quota: int = 0, limit: int | None = None, **spec: object
) -> Json:
    """A ClusterQueue for all namespaces. It has `quota` of the resource `gpu`, and may borrow up to `limit` in all."""
    borrowing = {} if limit is None else {"borrowingLimit": limit - quota}
    resources = [{"name": resource, "nominalQuota": amount} for resource, amount in PLENTY.items()]
    resources.append({"name": gpu, "nominalQuota": quota, **borrowing})
    group = {"coveredResources": [*PLENTY, gpu], "flavors": [{"name": flavor_name, "resources": resources}]}
    return _object("ClusterQueue", name, spec={"namespaceSelector": {}, "resourceGroups": [group], **spec})


def local_queue(name: str, cluster_queue_name: str) -> Json:
    """A LocalQueue, still without a namespace."""
    return _object("LocalQueue", name, spec={"clusterQueue": cluster_queue_name})


def _object(kind: str, name: str, **fields: object) -> Json:
    return {"apiVersion": VERSION, "kind": kind, "metadata": {"name": name}, **fields}
