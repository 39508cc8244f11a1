"""Every label, annotation, owner and field that could protect a pod or hide its charge, and what keeps it from that.

A tenant has the role `edit` in a namespace under the chart's policy for tenants, which takes its lists of keys from
here. The keys that decide neither are listed too, so that a new one cannot be overlooked.
"""

from enum import Enum, auto
from typing import NamedTuple


class Where(Enum):
    """Where a key is read."""

    LABEL = auto()
    """On a pod, and mostly on its owners too."""
    ANNOTATION = auto()
    OWNER = auto()
    """The kind of a pod's controller."""
    FIELD = auto()
    GROUP = auto()
    """In the metadata of a PodGroup."""
    ELSEWHERE = auto()
    """On a namespace, a node, a Queue or an object of the operator, or in a status."""


class Guard(Enum):
    """Who may write a key, and what sees to that. The policy lets administrators pass, except for a guest's mark."""

    OWN = auto()
    """The scheduler. The policy refuses it on a new pod and in an update."""
    ADMISSION = auto()
    """The policy for opting in, which never writes it for a tenant. The policy for tenants refuses it likewise."""
    GROUPER = auto()
    """The role podgroups. The policy refuses it on a new PodGroup and in an update."""
    QUEUE = auto()
    """A tenant, on a new object. Policy and scheduler refuse other teams' queues, and the policy most updates."""
    FIXED = auto()
    """A tenant, on a new object. The policy refuses an update, and the scheduler protects only within the quota."""
    FIXED_ONCE_BOUND = auto()
    """A tenant, until the pod is bound. The policy refuses a later update."""
    LIMITED = auto()
    """A tenant. The policy refuses the harmful values, mostly only for pods with devices."""
    SCHEDULER = auto()
    """A tenant, at any time. Whatever it says, the scheduler charges the pod and reclaims what it borrows."""
    RBAC = auto()
    """No tenant: the role `edit` cannot write the object."""
    OPEN = auto()
    """A tenant, and nothing checks it by default. The manual's page on tenants has the remedy."""


class TenantInput(NamedTuple):
    """Keys, separated by spaces, and what they would gain a tenant if nothing checked them."""

    place: Where
    check: Guard
    keys: str
    gain: str


_L, _A = Where.LABEL, Where.ANNOTATION
NOTHING = "nothing"
# fmt: off
TENANT_INPUTS = (
    TenantInput(_A, Guard.OWN, "dra-scheduler.dev/granted", "protection without quota"),
    TenantInput(_A, Guard.OWN, "dra-scheduler.dev/queue", "a charge to another queue"),
    TenantInput(_A, Guard.OWN, "dra-scheduler.dev/max-run-time", "a longer run than the queue allows"),
    TenantInput(_A, Guard.OWN, "dra-scheduler.dev/labelled-elsewhere", "a broken gang that is never evicted"),
    TenantInput(_A, Guard.ADMISSION, "dra-scheduler.dev/guest", "no queue"),
    TenantInput(_L, Guard.QUEUE, "kai.scheduler/queue", "another team's quota"),
    TenantInput(_L, Guard.SCHEDULER, "project", "another team's quota, as in a namespace without a queue"),
    TenantInput(_L, Guard.FIXED,
                "kai.scheduler/preemptibility priorityClassName ray.io/priority-class-name dra-scheduler.dev/serves",
                "protection for what began as borrowed"),
    TenantInput(_A, Guard.FIXED_ONCE_BOUND, "pod-group-name scheduling.k8s.io/group-name", "another group's queue"),
    TenantInput(_L, Guard.FIXED_ONCE_BOUND, "scheduling.x-k8s.io/pod-group", "another group's queue"),
    TenantInput(_L, Guard.FIXED_ONCE_BOUND, "kueue.x-k8s.io/podset", "no queue and no eviction, as a job of Kueue"),
    TenantInput(Where.FIELD, Guard.LIMITED, "Pod.spec.schedulerName", "no queue and no eviction"),
    TenantInput(Where.FIELD, Guard.LIMITED, "Pod.spec.nodeName", "a start beyond the quota and the limit"),
    TenantInput(Where.FIELD, Guard.LIMITED,
                "Pod.spec.terminationGracePeriodSeconds DeleteOptions.gracePeriodSeconds Eviction.deleteOptions",
                "devices long after an eviction"),
    TenantInput(Where.FIELD, Guard.LIMITED, "ResourceClaim.metadata.ownerReferences", "a charge to another queue"),
    TenantInput(Where.FIELD, Guard.LIMITED, "ResourceClaim.spec.devices.requests",
                "a gang that is shielded by a member whose claim requests nothing"),
    TenantInput(Where.FIELD, Guard.SCHEDULER, "Container.resources",
                "a gang that is shielded by a member with an extended resource which the policy takes for no device"),
    TenantInput(Where.OWNER, Guard.LIMITED, "DaemonSet Node",
                "kube-scheduler, no eviction, and a way past pauses, reservations and maintenance"),
    TenantInput(Where.OWNER, Guard.SCHEDULER, "Job ReplicaSet StatefulSet", "the terms of another workload"),
    TenantInput(_A, Guard.SCHEDULER, "kubernetes.io/config.mirror", "no eviction; it needs a nodeName"),
    TenantInput(_L, Guard.SCHEDULER, "app.kubernetes.io/part-of dra-scheduler.dev/exempt", "kube-scheduler"),
    TenantInput(_L, Guard.SCHEDULER, "kai.scheduler/node-pool", "a shard that does not charge the pod"),
    TenantInput(_A, Guard.SCHEDULER, "karpenter.sh/do-not-disrupt kai.scheduler/safe-to-disrupt", "no move"),
    TenantInput(_A, Guard.SCHEDULER,
                "kai.scheduler/batch-min-member autoscaling.knative.dev/min-scale autoscaling.knative.dev/minScale",
                "a larger protected minimum"),
    TenantInput(_L, Guard.SCHEDULER, """
        kai.scheduler/skip-podgrouper kai.scheduler/subgroup-name kai.scheduler/task-priority volcano.sh/task-spec
        app.kubernetes.io/component component notebook-name pod-template-hash controller-revision-hash
        batch.kubernetes.io/job-completion-index dask.org/cluster-name dask.org/component
        disaggregatedset.x-k8s.io/name disaggregatedset.x-k8s.io/revision disaggregatedset.x-k8s.io/role
        disaggregatedset.x-k8s.io/slice
        grove.io/podclique grove.io/podgang isvc.generation
        jobset.sigs.k8s.io/job-index jobset.sigs.k8s.io/jobset-name jobset.sigs.k8s.io/jobset-uid
        jobset.sigs.k8s.io/replicatedjob-name jobset.sigs.k8s.io/restart-attempt
        leaderworkerset.sigs.k8s.io/group-index leaderworkerset.sigs.k8s.io/group-key leaderworkerset.sigs.k8s.io/name
        leaderworkerset.sigs.k8s.io/subgroup-key leaderworkerset.sigs.k8s.io/template-revision-hash
        leaderworkerset.sigs.k8s.io/worker-index
        ray.io/cluster ray.io/group ray.io/node-type ray.io/worker-group-replica-index ray.io/worker-group-replica-name
        serving.knative.dev/revision serving.knative.dev/service spark-app-selector spark-role
        training.kubeflow.org/job-role training.kubeflow.org/replica-index training.kubeflow.org/replica-type
        kueue.x-k8s.io/managed kueue.x-k8s.io/pod-group-name kueue.x-k8s.io/queue-name
    """, "a place in a workload whose other members are protected"),
    TenantInput(_A, Guard.SCHEDULER, """
        kueue.x-k8s.io/workload kueue.x-k8s.io/workload-slice-name leaderworkerset.sigs.k8s.io/size
        deployment.kubernetes.io/revision disaggregatedset.x-k8s.io/initial-replicas
    """, "the same"),
    TenantInput(_A, Guard.SCHEDULER, """
        dra-scheduler.dev/expected-run-time kai.scheduler/expected-runtime dra-scheduler.dev/last-checkpoint
        dra-scheduler.dev/workload-run-time dra-scheduler.dev/workload-checkpoint dra-scheduler.dev/workload-deadline
        batch.kubernetes.io/job-index-failure-count batch.kubernetes.io/job-index-ignored-failure-count
        kai.scheduler/staleness-grace-period
    """, "a later turn among the victims"),
    TenantInput(_A, Guard.SCHEDULER, """
        dra-scheduler.dev/opted-in kai.scheduler/preemption-delay resource.kubernetes.io/extended-resource-claim
        gpu-fraction gpu-memory gpu-fraction-num-devices gpu-fraction-container-name
        kai.scheduler/topology kai.scheduler/topology-preferred-placement kai.scheduler/topology-required-placement
        kai.scheduler/segment-size kai.scheduler/segment-topology-preferred-placement
        kai.scheduler/segment-topology-required-placement grove.io/topology-name
        alpha.jobset.sigs.k8s.io/exclusive-topology alpha.jobset.sigs.k8s.io/node-selector
        leaderworkerset.sigs.k8s.io/exclusive-topology leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology
        kueue.x-k8s.io/podset-group-name kueue.x-k8s.io/podset-preferred-topology
        kueue.x-k8s.io/podset-required-topology kueue.x-k8s.io/podset-slice-required-topology
    """, NOTHING),
    TenantInput(Where.GROUP, Guard.GROUPER, """
        dra-scheduler.dev/former-queue dra-scheduler.dev/named-queue dra-scheduler.dev/moved
        dra-scheduler.dev/named-class dra-scheduler.dev/confirmed-for dra-scheduler.dev/main-revision
        dra-scheduler.dev/segments dra-scheduler.dev/surge dra-scheduler.dev/workload
    """, "the terms of a whole gang"),
    TenantInput(Where.GROUP, Guard.LIMITED, "app.kubernetes.io/managed-by", "a group that is taken for the role's"),
    TenantInput(Where.GROUP, Guard.SCHEDULER, "kai.scheduler/last-start-timestamp", "a minimum runtime without end"),
    TenantInput(Where.ELSEWHERE, Guard.RBAC, """
        dra-scheduler.dev/opt-in dra-scheduler.dev/exempt dra-scheduler.dev/queue resource.kubernetes.io/admin-access
        dra-scheduler.dev/GPUIdle dra-scheduler.dev/device-quotas dra-scheduler.dev/remainder-since
        dra-scheduler.dev/last-resort-since
    """, "other rules for the whole team"),
    TenantInput(Where.FIELD, Guard.SCHEDULER, "PodDisruptionBudget.spec", "no eviction"),
    TenantInput(Where.FIELD, Guard.OPEN, "Pod.spec.priorityClassName", "a later turn among the victims"),
)
# fmt: on


def keys_with(check: Guard) -> list[str]:
    """Return the keys that have this check."""
    return [key for one in TENANT_INPUTS if one.check is check for key in one.keys.split()]
