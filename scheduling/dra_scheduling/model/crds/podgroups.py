"""KAI's PodGroup (scheduling.run.ai/v2alpha2) and Topology (kai.scheduler/v1alpha1), and PriorityClasses."""

from dra_scheduling.model.base import ClusterScopedObject, NamespacedObject, StrictValue, Value
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.kueue import KueueWorkload
from dra_scheduling.model.crds.other_podgroups import OtherPodGroup
from dra_scheduling.model.kubernetes_groups import KubernetesGroup, KubernetesWorkload
from dra_scheduling.model.workloads import MetadataObject
from kube_cel.quantity import Quantity

POD_GROUP_ANNOTATION = "pod-group-name"
SUBGROUP_LABEL = "kai.scheduler/subgroup-name"
QUEUE_LABEL = "kai.scheduler/queue"
PREEMPTIBILITY_LABEL = "kai.scheduler/preemptibility"
TASK_PRIORITY_LABEL = "kai.scheduler/task-priority"
LAST_START_ANNOTATION = "kai.scheduler/last-start-timestamp"
PREEMPTIBLE, NON_PREEMPTIBLE, SEMI_PREEMPTIBLE = "preemptible", "non-preemptible", "semi-preemptible"
PREEMPTIBILITIES = (PREEMPTIBLE, NON_PREEMPTIBLE, SEMI_PREEMPTIBLE)
DEFAULT_QUEUE = "default-queue"
NAMED_QUEUE_ANNOTATION = "dra-scheduler.dev/named-queue"
"""On a derived group: the queue that its labels gave last. It tells an edit of a label from an edit of the group."""
FORMER_QUEUE_ANNOTATION = "dra-scheduler.dev/former-queue"
"""On a derived group that has followed a label: its queue until then, in which a pod may just have been bound."""
MOVED_ANNOTATION = "dra-scheduler.dev/moved"
"""On a derived group whose own `queue` was edited. Its members may have been bound in other queues with permission."""
DEFAULT_STALENESS_SECONDS = 60.0
MANAGED_BY = {"app.kubernetes.io/managed-by": "dra-scheduler"}


class TopologyConstraint(StrictValue, frozen=True):
    """Keeps pods in one domain of a Topology. A level is a node label or its alias.

    Without a `topology`, the levels are node labels.
    """

    topology: str = ""
    required_topology_level: str = ""
    preferred_topology_level: str = ""

    @property
    def is_set(self) -> bool:
        """Whether it names a level."""
        return bool(self.required_topology_level or self.preferred_topology_level)


NO_CONSTRAINT = TopologyConstraint()
"""Only this very object is left out when a group is written."""


class SubGroup(StrictValue, frozen=True):
    """A part of a PodGroup. A leaf has `min_member`; the others may have `min_sub_group`."""

    name: str
    parent: str = ""
    min_member: int | None = None
    min_sub_group: int | None = None
    topology_constraint: TopologyConstraint = NO_CONSTRAINT


class PodGroupSpec(StrictValue, frozen=True):
    """What a group of pods needs in order to start. Durations are in Go's notation."""

    min_member: int | None = None
    min_sub_group: int | None = None
    queue: str = ""
    priority_class_name: str = ""
    preemptibility: str = ""
    topology_constraint: TopologyConstraint = NO_CONSTRAINT
    sub_groups: tuple[SubGroup, ...] = ()
    mark_unschedulable: bool | None = None
    scheduling_backoff: int | None = None
    preemption_delay: str = ""
    staleness_grace_period: str = ""
    unknown_fields: tuple[str, ...] = ()
    safe_to_disrupt: bool | None = None


class QueueDetails(Value, frozen=True):
    """The figures of the queue that refused a group, at the time of the refusal."""

    name: str = ""
    queue_requested_resources: dict[str, Quantity] = {}
    queue_deserved_resources: dict[str, Quantity] = {}
    queue_allocated_resources: dict[str, Quantity] = {}
    queue_allocated_non_preemptible_resources: dict[str, Quantity] = {}
    queue_resource_limits: dict[str, Quantity] = {}
    pod_group_requested_resources: dict[str, Quantity] = {}
    pod_group_requested_non_preemptible_resources: dict[str, Quantity] = {}


class ReasonDetails(Value, frozen=True):
    """What tools can read in place of a message."""

    queue_details: QueueDetails | None = None


class SchedulingReason(Value, frozen=True):
    """One reason for which a group waits."""

    reason: str = ""
    message: str = ""
    details: ReasonDetails | None = None


class SchedulingCondition(Value, frozen=True):
    """KAI's form of why a group waits."""

    type: str = ""
    status: str = ""
    node_pool: str = ""
    reasons: tuple[SchedulingReason, ...] = ()
    last_transition_time: str = ""


class GroupResources(Value, frozen=True):
    """A group's part of its queue's figures, by resource."""

    requested: dict[str, Quantity] = {}
    allocated: dict[str, Quantity] = {}
    allocated_non_preemptible: dict[str, Quantity] = {}


class QueuePosition(Value, frozen=True):
    """Where a job waits: `position` counts from 1 in its queue. `expected_start` is RFC 3339 text, empty if unknown."""

    position: int = 0
    expected_start: str = ""
    reserved_nodes: tuple[str, ...] = ()


class PodGroupStatus(Value, frozen=True):
    """The state of a group."""

    conditions: tuple[Condition, ...] = ()
    scheduling_conditions: tuple[SchedulingCondition, ...] = ()
    resources_status: GroupResources = GroupResources()
    line: QueuePosition | None = None


class PodGroup(NamespacedObject, frozen=True):
    """Pods that are scheduled together."""

    spec: PodGroupSpec = PodGroupSpec()
    status: PodGroupStatus = PodGroupStatus()

    @property
    def is_managed(self) -> bool:
        """Whether the role `podgroups` wrote it."""
        return MANAGED_BY.items() <= self.metadata.labels.items()


class TopologyLevel(Value, frozen=True):
    """One level of a Topology."""

    node_label: str
    alias: str = ""


class TopologySpec(Value, frozen=True):
    """The levels, from the widest to the narrowest."""

    levels: tuple[TopologyLevel, ...] = ()


class Topology(ClusterScopedObject, frozen=True):
    """A hierarchy of node labels, such as zone, block and rack."""

    spec: TopologySpec = TopologySpec()


class PriorityClass(ClusterScopedObject, frozen=True):
    """A named priority (scheduling.k8s.io/v1)."""

    value: int = 0
    global_default: bool = False
    preemption_policy: str = ""


GroupObject = PodGroup | KubernetesGroup | OtherPodGroup | KueueWorkload
"""What describes a job."""
JobObject = GroupObject | KubernetesWorkload | Topology | PriorityClass | MetadataObject
