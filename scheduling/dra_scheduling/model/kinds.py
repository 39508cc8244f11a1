"""The registry of kinds: what objects decisions read, where the API server keeps them, and which roles watch them.

A new kind is one entry here, its model, and the rights of the roles that watch it (`manifests/base/access`). Whoever
reads objects, be it from a file, a watch or a live cluster, goes by this.
"""

from collections.abc import Iterable, Mapping

from dra_scheduling.model import storage, workloads
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.device_usage import DailyUsage, DeviceUsage
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.kueue import KueueWorkload, LocalQueue
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.crds.other_podgroups import CoschedulingPodGroup, VolcanoPodGroup
from dra_scheduling.model.crds.podgroups import JobObject, PodGroup, PriorityClass, Topology
from dra_scheduling.model.crds.queue_views import QueueView
from dra_scheduling.model.crds.queues import Queue, QueueUsage
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.kubernetes_groups import CompositePodGroup, KubernetesPodGroup, KubernetesWorkload
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.persistent_volumes import PersistentVolume, PersistentVolumeClaim
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.model.workloads import DaemonSet

KubernetesObject = (
    Node
    | Namespace
    | Pod
    | ResourceClaim
    | ResourceClaimTemplate
    | ResourceSlice
    | DeviceClass
    | DeviceTaintRule
    | storage.StorageObject
    | workloads.SelectingObject
    | JobObject
    | Queue
    | QueueUsage
    | DeviceUsage
    | DailyUsage
    | QueueView
    | HoldSet
    | BindRequest
    | NodePool
    | NodeClaim
    | InstanceType
    | DaemonSet
    | PodDisruptionBudget
    | EvictionRecord
    | KubernetesEvent
    | LocalQueue
)

SCHEDULER, BINDER, NODECLAIMS, KWOK, PODGROUPS = "scheduler", "binder", "nodeclaims", "kwok", "podgroups"
CLUSTER_API = "cluster-api"
"""The roles of the operator."""
_API_NAMES: Mapping[type, str] = {
    workloads.BatchJob: "Job",
    KubernetesPodGroup: "PodGroup",
    KubernetesWorkload: "Workload",
    KubernetesEvent: "Event",
    CoschedulingPodGroup: "PodGroup",
    VolcanoPodGroup: "PodGroup",
    KueueWorkload: "Workload",
}
_QUALIFIED = frozenset({KubernetesPodGroup, CoschedulingPodGroup, VolcanoPodGroup, KueueWorkload})


class ApiKind(Value, frozen=True, kw_only=True):
    """One kind: `versions` are those that are read, the one that is written first.

    An object of a namespaced kind has a namespace. An optional kind is one that a cluster may do without: then it is as
    if there were no objects of it. The `roles` are those whose processes keep it in memory.
    """

    model: type[KubernetesObject]
    group: str
    versions: tuple[str, ...]
    plural: str
    roles: frozenset[str]
    is_namespaced: bool = False
    is_optional: bool = False

    @property
    def name(self) -> str:
        """What objects say in their `kind`."""
        return _API_NAMES.get(self.model, self.model.__name__)

    @property
    def qualifier(self) -> str:
        """What follows name and plural in messages and metrics: the group, where another kind has the same name."""
        return f".{self.group}" if self.model in _QUALIFIED else ""

    @property
    def api_versions(self) -> tuple[str, ...]:
        """What objects may say in their `apiVersion`."""
        return tuple(f"{self.group}/{version}" if self.group else version for version in self.versions)


def _kind(
    model: type[KubernetesObject], api_versions: str, plural: str, roles: Iterable[str], traits: str = ""
) -> ApiKind:
    """Return an entry; `api_versions` are as in `group/v1,v1beta1`, `traits` names what is true of the kind."""
    group, _, versions = api_versions.rpartition("/")
    return ApiKind(
        model=model,
        group=group,
        versions=tuple(versions.split(",")),
        plural=plural,
        roles=frozenset(roles),
        is_namespaced="namespaced" in traits,
        is_optional="optional" in traits,
    )


NODE_ROLES = (SCHEDULER, BINDER, NODECLAIMS, KWOK)
GROUP_APIS = "scheduling.k8s.io/v1beta1,v1alpha3,v1alpha2"
COMPOSITE_APIS = "scheduling.k8s.io/v1beta1,v1alpha3"
GROUPERS = (SCHEDULER, PODGROUPS)
PLANNERS = (SCHEDULER, NODECLAIMS, KWOK, CLUSTER_API)

REGISTRY: tuple[ApiKind, ...] = (
    _kind(Node, "v1", "nodes", (*NODE_ROLES, CLUSTER_API)),
    _kind(Namespace, "v1", "namespaces", GROUPERS),
    _kind(DeviceClass, "resource.k8s.io/v1", "deviceclasses", (*NODE_ROLES, CLUSTER_API)),
    _kind(ResourceSlice, "resource.k8s.io/v1", "resourceslices", NODE_ROLES),
    _kind(ResourceClaim, "resource.k8s.io/v1", "resourceclaims", (SCHEDULER, BINDER), "namespaced"),
    _kind(ResourceClaimTemplate, "resource.k8s.io/v1", "resourceclaimtemplates", (SCHEDULER, BINDER), "namespaced"),
    _kind(storage.StorageClass, "storage.k8s.io/v1", "storageclasses", (SCHEDULER,)),
    _kind(storage.CSIDriver, "storage.k8s.io/v1", "csidrivers", (SCHEDULER,)),
    _kind(storage.CSINode, "storage.k8s.io/v1", "csinodes", (SCHEDULER,)),
    _kind(storage.CSIStorageCapacity, "storage.k8s.io/v1", "csistoragecapacities", (SCHEDULER,), "namespaced"),
    _kind(storage.VolumeAttachment, "storage.k8s.io/v1", "volumeattachments", (SCHEDULER,)),
    _kind(PersistentVolume, "v1", "persistentvolumes", (SCHEDULER, BINDER)),
    _kind(PersistentVolumeClaim, "v1", "persistentvolumeclaims", (SCHEDULER, BINDER), "namespaced"),
    _kind(workloads.Service, "v1", "services", (SCHEDULER,), "namespaced"),
    _kind(workloads.ReplicationController, "v1", "replicationcontrollers", (SCHEDULER,), "namespaced"),
    _kind(workloads.ReplicaSet, "apps/v1", "replicasets", GROUPERS, "namespaced"),
    _kind(workloads.StatefulSet, "apps/v1", "statefulsets", GROUPERS, "namespaced"),
    _kind(workloads.Deployment, "apps/v1", "deployments", GROUPERS, "namespaced"),
    _kind(workloads.CronJob, "batch/v1", "cronjobs", GROUPERS, "namespaced"),
    _kind(workloads.BatchJob, "batch/v1", "jobs", GROUPERS, "namespaced"),
    _kind(PriorityClass, "scheduling.k8s.io/v1", "priorityclasses", (SCHEDULER,)),
    _kind(Topology, "kai.scheduler/v1alpha1", "topologies", (SCHEDULER,), "optional"),
    _kind(PodGroup, "scheduling.run.ai/v2alpha2", "podgroups", GROUPERS, "optional namespaced"),
    _kind(KubernetesWorkload, GROUP_APIS, "workloads", (SCHEDULER,), "optional namespaced"),
    _kind(CompositePodGroup, COMPOSITE_APIS, "compositepodgroups", (SCHEDULER,), "optional namespaced"),
    _kind(KubernetesPodGroup, GROUP_APIS, "podgroups", (SCHEDULER,), "optional namespaced"),
    _kind(CoschedulingPodGroup, "scheduling.x-k8s.io/v1alpha1", "podgroups", (SCHEDULER,), "optional namespaced"),
    _kind(VolcanoPodGroup, "scheduling.volcano.sh/v1beta1", "podgroups", (SCHEDULER,), "optional namespaced"),
    _kind(KueueWorkload, "kueue.x-k8s.io/v1beta2,v1beta1", "workloads", (SCHEDULER,), "optional namespaced"),
    _kind(LocalQueue, "kueue.x-k8s.io/v1beta2,v1beta1", "localqueues", (), "optional namespaced"),
    _kind(Queue, "scheduling.run.ai/v2", "queues", (SCHEDULER,), "optional"),
    _kind(QueueUsage, "dra-scheduler.dev/v1alpha1", "queueusages", (SCHEDULER,), "optional"),
    _kind(DeviceUsage, "dra-scheduler.dev/v1alpha1", "deviceusages", (SCHEDULER,), "optional"),
    _kind(DailyUsage, "dra-scheduler.dev/v1alpha1", "dailyusages", (), "optional"),
    _kind(HoldSet, "dra-scheduler.dev/v1alpha1", "holdsets", (SCHEDULER,), "optional"),
    _kind(BindRequest, "scheduling.run.ai/v1alpha2", "bindrequests", (SCHEDULER, BINDER), "namespaced"),
    _kind(Pod, "v1", "pods", (*NODE_ROLES, PODGROUPS), "namespaced"),
    # Kubernetes 1.36 has them as a beta that is off, and 1.37 as v1.
    _kind(DeviceTaintRule, "resource.k8s.io/v1,v1beta2", "devicetaintrules", (SCHEDULER, NODECLAIMS), "optional"),
    _kind(NodePool, "karpenter.sh/v1", "nodepools", PLANNERS, "optional"),
    _kind(InstanceType, "dra-scheduler.dev/v1alpha1", "instancetypes", PLANNERS, "optional"),
    _kind(NodeClaim, "karpenter.sh/v1", "nodeclaims", PLANNERS, "optional"),
    _kind(DaemonSet, "apps/v1", "daemonsets", (SCHEDULER, NODECLAIMS), "optional namespaced"),
    _kind(PodDisruptionBudget, "policy/v1", "poddisruptionbudgets", (SCHEDULER,), "optional namespaced"),
    _kind(EvictionRecord, "dra-scheduler.dev/v1alpha1", "evictionrecords", (SCHEDULER,), "optional namespaced"),
    _kind(QueueView, "dra-scheduler.dev/v1alpha1", "queueviews", (), "optional namespaced"),
    _kind(KubernetesEvent, "v1", "events", (), "optional namespaced"),
)
"""All kinds, in the order in which a live cluster is read."""
KIND_OF: Mapping[type[KubernetesObject], ApiKind] = {one.model: one for one in REGISTRY}
KIND_NAMES: Mapping[type[KubernetesObject], str] = {one.model: one.name + one.qualifier for one in REGISTRY}
"""What each kind is called in messages."""
