"""Kubernetes' own PodGroup, CompositePodGroup and Workload (scheduling.k8s.io), each in one model for all versions."""

from dra_scheduling.model.base import NamespacedObject, StrictValue, Value
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.pods import PodResourceClaim, PodResourceClaimStatus

SCHEDULED_CONDITIONS = {
    "v1beta1": "PodGroupInitiallyScheduled",
    "v1alpha3": "PodGroupInitiallyScheduled",
    "v1alpha2": "PodGroupScheduled",
}
"""The type of the scheduler's condition, by API version."""


class UnionMember(StrictValue, frozen=True):
    """A member of a union that has no fields."""


class GangPolicy(StrictValue, frozen=True):
    """No pod starts unless `min_count` can; in a CompositePodGroup, unless `min_group_count` children can."""

    min_count: int = 0
    min_group_count: int = 0


class GroupPolicy(StrictValue, frozen=True):
    """A union; with `basic`, pods are scheduled one by one."""

    basic: UnionMember | None = None
    gang: GangPolicy | None = None


class GroupTopologyKey(StrictValue, frozen=True):
    """A node label that must have the same value for all pods."""

    key: str


class GroupConstraints(StrictValue, frozen=True):
    """Where the pods may run. The server allows one topology key."""

    topology: tuple[GroupTopologyKey, ...] = ()


class GroupDisruption(StrictValue, frozen=True):
    """The disruption mode of v1beta1, a union."""

    single: UnionMember | None = None
    all: UnionMember | None = None


class WorkloadReference(Value, frozen=True):
    """The Workload from whose template a group was made."""

    workload_name: str = ""


class TemplateReference(Value, frozen=True):
    """Where v1alpha2 has that reference."""

    workload: WorkloadReference = WorkloadReference()


class KubernetesPodGroupSpec(StrictValue, frozen=True):
    """In v1alpha2, `disruption_mode` is the text Pod or PodGroup."""

    scheduling_policy: GroupPolicy = GroupPolicy()
    scheduling_constraints: GroupConstraints = GroupConstraints()
    resource_claims: tuple[PodResourceClaim, ...] = ()
    disruption_mode: GroupDisruption | str = ""
    priority_class_name: str = ""
    priority: int | None = None
    preemption_policy: str = ""
    parent_composite_pod_group_name: str = ""
    workload_ref: WorkloadReference = WorkloadReference()
    pod_group_template_ref: TemplateReference = TemplateReference()
    unknown_fields: tuple[str, ...] = ()

    @property
    def workload_name(self) -> str:
        """The name of the group's Workload, empty if it has none."""
        return self.workload_ref.workload_name or self.pod_group_template_ref.workload.workload_name


class KubernetesPodGroupStatus(Value, frozen=True):
    """Conditions, and the claims that were created from the group's templates."""

    conditions: tuple[Condition, ...] = ()
    resource_claim_statuses: tuple[PodResourceClaimStatus, ...] = ()


class KubernetesPodGroup(NamespacedObject, frozen=True):
    """The group that pods name in `spec.schedulingGroup`."""

    spec: KubernetesPodGroupSpec = KubernetesPodGroupSpec()
    status: KubernetesPodGroupStatus = KubernetesPodGroupStatus()


class CompositePodGroup(NamespacedObject, frozen=True):
    """The parent of PodGroups and of other CompositePodGroups."""

    spec: KubernetesPodGroupSpec = KubernetesPodGroupSpec()
    status: KubernetesPodGroupStatus = KubernetesPodGroupStatus()


class KubernetesWorkload(NamespacedObject, frozen=True):
    """Only its labels and annotations are read: controllers copy its templates into the groups."""


KubernetesGroup = KubernetesPodGroup | CompositePodGroup
