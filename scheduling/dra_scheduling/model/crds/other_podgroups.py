"""The PodGroups of coscheduling (scheduling.x-k8s.io) and Volcano (scheduling.volcano.sh). They are only read."""

from dra_scheduling.model.base import NamespacedObject, StrictValue, Value
from dra_scheduling.model.conditions import Condition

COSCHEDULING_LABEL = "scheduling.x-k8s.io/pod-group"
VOLCANO_ANNOTATION = "scheduling.k8s.io/group-name"
VOLCANO_TASK_KEY = "volcano.sh/task-spec"


class OtherGroupStatus(Value, frozen=True):
    """What the group's own controller or scheduler has written."""

    phase: str = ""
    conditions: tuple[Condition, ...] = ()


class CoschedulingSpec(StrictValue, frozen=True):
    """How many pods start together. Its resources and timeout have no effect here."""

    min_member: int = 0
    min_resources: dict[str, object] = {}
    schedule_timeout_seconds: int | None = None
    unknown_fields: tuple[str, ...] = ()


class CoschedulingPodGroup(NamespacedObject, frozen=True):
    """The group of the coscheduling plugin."""

    spec: CoschedulingSpec = CoschedulingSpec()
    status: OtherGroupStatus = OtherGroupStatus()


class NetworkTopology(Value, frozen=True):
    """A constraint in terms of Volcano's HyperNodes; `mode` is hard or soft."""

    mode: str = "hard"


class VolcanoSubGroup(Value, frozen=True):
    """Divides pods into subgroups by their labels."""

    name: str = ""


class GroupAffinityTerms(StrictValue, frozen=True):
    """`required` and `preferred` name tiers of HyperNodes, which are not read. So both count as unknown."""


class GroupAffinity(StrictValue, frozen=True):
    """Rules between groups, from Volcano 1.16."""

    pod_group_anti_affinity: GroupAffinityTerms | None = None


class VolcanoSpec(StrictValue, frozen=True):
    """How many pods start together, in all and of each task."""

    min_member: int = 0
    min_task_member: dict[str, int] = {}
    queue: str = ""
    priority_class_name: str = ""
    network_topology: NetworkTopology | None = None
    sub_group_policy: tuple[VolcanoSubGroup, ...] = ()
    min_resources: dict[str, object] = {}
    topology_affinity: GroupAffinity | None = None
    unknown_fields: tuple[str, ...] = ()


class VolcanoPodGroup(NamespacedObject, frozen=True):
    """The group of Volcano."""

    spec: VolcanoSpec = VolcanoSpec()
    status: OtherGroupStatus = OtherGroupStatus()


OtherPodGroup = CoschedulingPodGroup | VolcanoPodGroup
