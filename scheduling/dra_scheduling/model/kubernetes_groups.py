"""Kubernetes' own PodGroup (scheduling.k8s.io): v1alpha2 of 1.36 and v1beta1 of 1.37 in one model.

A Workload is only the template of PodGroups. Like kube-scheduler, we do not read it.
"""

from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.pods import PodResourceClaim, PodResourceClaimStatus

SCHEDULED_CONDITIONS = {"v1beta1": "PodGroupInitiallyScheduled", "v1alpha2": "PodGroupScheduled"}
"""The type of the scheduler's condition, by API version."""


class UnionMember(Value, frozen=True):
    """A member of a union that has no fields."""


class GangPolicy(Value, frozen=True):
    """No pod starts unless `min_count` can."""

    min_count: int = 0


class GroupPolicy(Value, frozen=True):
    """A union; with `basic`, pods are scheduled one by one."""

    basic: UnionMember | None = None
    gang: GangPolicy | None = None


class GroupTopologyKey(Value, frozen=True):
    """A node label that must have the same value for all pods."""

    key: str


class GroupConstraints(Value, frozen=True):
    """Where the pods may run. The server allows one topology key."""

    topology: tuple[GroupTopologyKey, ...] = ()


class GroupDisruption(Value, frozen=True):
    """The disruption mode of v1beta1, a union."""

    single: UnionMember | None = None
    all: UnionMember | None = None


class KubernetesPodGroupSpec(Value, frozen=True):
    """In v1alpha2, `disruption_mode` is the text Pod or PodGroup."""

    scheduling_policy: GroupPolicy = GroupPolicy()
    scheduling_constraints: GroupConstraints = GroupConstraints()
    resource_claims: tuple[PodResourceClaim, ...] = ()
    disruption_mode: GroupDisruption | str = ""
    priority_class_name: str = ""
    priority: int | None = None
    preemption_policy: str = ""
    parent_composite_pod_group_name: str = ""


class KubernetesPodGroupStatus(Value, frozen=True):
    """Conditions, and the claims that were created from the group's templates."""

    conditions: tuple[Condition, ...] = ()
    resource_claim_statuses: tuple[PodResourceClaimStatus, ...] = ()


class KubernetesPodGroup(Value, frozen=True):
    """The group that pods name in `spec.schedulingGroup`."""

    metadata: ObjectMeta
    spec: KubernetesPodGroupSpec = KubernetesPodGroupSpec()
    status: KubernetesPodGroupStatus = KubernetesPodGroupStatus()
