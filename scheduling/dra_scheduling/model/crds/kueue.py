"""Kueue's Workload (kueue.x-k8s.io), as far as placing its pods needs it, and the marks that Kueue puts on them."""

from dra_scheduling.model.base import NamespacedObject, Value
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.workloads import PodTemplate

POD_SET_LABEL = "kueue.x-k8s.io/podset"
"""Every admitted pod has it."""
WORKLOAD_ANNOTATION = "kueue.x-k8s.io/workload"
"""Kueue writes it only while its feature gate TopologyAwareScheduling is on."""
SLICE_ANNOTATION = "kueue.x-k8s.io/workload-slice-name"
"""The same on the pods of an elastic job and on all Workloads that replace each other as it grows."""
QUEUE_NAME_LABEL = "kueue.x-k8s.io/queue-name"
MANAGED_LABEL = "kueue.x-k8s.io/managed"
GROUP_NAME_KEY = "kueue.x-k8s.io/pod-group-name"
REQUIRED_ANNOTATION = "kueue.x-k8s.io/podset-required-topology"
PREFERRED_ANNOTATION = "kueue.x-k8s.io/podset-preferred-topology"
SLICE_LEVEL_ANNOTATION = "kueue.x-k8s.io/podset-slice-required-topology"
SET_GROUP_ANNOTATION = "kueue.x-k8s.io/podset-group-name"
TERMINATION_TARGET = "TerminationTarget"
"""The condition of a pod that Kueue deletes itself."""


class TopologyRequest(Value, frozen=True):
    """The levels are node labels. Pod sets with the same group name share a domain."""

    required: str = ""
    preferred: str = ""
    pod_set_group_name: str = ""
    pod_set_slice_required_topology: str = ""


NO_REQUEST = TopologyRequest()


class PodSet(Value, frozen=True):
    """Equal pods. With a `min_count`, Kueue may admit fewer than `count`."""

    name: str = "main"
    count: int = 1
    min_count: int | None = None
    topology_request: TopologyRequest = NO_REQUEST
    template: PodTemplate = PodTemplate()


class TopologyAssignment(Value, frozen=True):
    """Present if Kueue has chosen the domains, which it writes into the pods' node selectors."""


class PodSetAssignment(Value, frozen=True):
    """How many pods of a set are admitted; all without a `count`."""

    name: str = "main"
    count: int | None = None
    topology_assignment: TopologyAssignment | None = None
    flavors: dict[str, str] = {}
    """By resource. No decision reads them."""


class Admission(Value, frozen=True):
    """The quota that Kueue has reserved."""

    cluster_queue: str = ""
    pod_set_assignments: tuple[PodSetAssignment, ...] = ()


class ReclaimablePods(Value, frozen=True):
    """So many pods of a set have finished and are not replaced."""

    name: str = ""
    count: int = 0


class KueueWorkloadSpec(Value, frozen=True):
    """What a job asks Kueue for. Its `priority` is independent of the pods'."""

    pod_sets: tuple[PodSet, ...] = ()
    priority: int | None = None
    active: bool = True
    maximum_execution_time_seconds: int | None = None
    queue_name: str = ""


class KueueWorkloadStatus(Value, frozen=True):
    """What Kueue has decided."""

    conditions: tuple[Condition, ...] = ()
    admission: Admission | None = None
    reclaimable_pods: tuple[ReclaimablePods, ...] = ()
    accumulated_past_execution_time_seconds: int = 0
    accumulated_past_exexcution_time_seconds: int = 0
    """The same field, as v1beta1 spells it."""


class KueueWorkload(NamespacedObject, frozen=True):
    """A job in Kueue's hands."""

    spec: KueueWorkloadSpec = KueueWorkloadSpec()
    status: KueueWorkloadStatus = KueueWorkloadStatus()


class LocalQueueSpec(Value, frozen=True):
    """The ClusterQueue that has the quota."""

    cluster_queue: str = ""


class LocalQueue(NamespacedObject, frozen=True):
    """What a Workload names as its queue. Only tables of jobs read it."""

    spec: LocalQueueSpec = LocalQueueSpec()
