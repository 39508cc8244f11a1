"""The fields of custom workload kinds that decide about their gangs. Pod specs are not kept."""

from typing import Annotated

from msgspec import Meta

from dra_scheduling.model.base import ObjectMeta, OwnerReference, Value

Replicas = Annotated[int, Meta(ge=0, le=1_000_000)]


class JobCounts(Value, frozen=True):
    """How many pods a Job runs."""

    parallelism: Replicas = 1
    completions: Annotated[int, Meta(ge=0)] | None = None


class PartTemplate(Value, frozen=True):
    """The template of a Job or a pod."""

    metadata: ObjectMeta = ObjectMeta()
    spec: JobCounts = JobCounts()


class WorkloadPart(Value, frozen=True):
    """A replicated job of a JobSet, a replica spec of Kubeflow, or a group of a RayCluster."""

    name: str = ""
    group_name: str = ""
    replicas: Replicas | None = None
    min_replicas: Replicas = 0
    num_of_hosts: Replicas = 1
    suspend: bool = False
    depends_on: tuple[Value, ...] = ()
    template: PartTemplate = PartTemplate()

    @property
    def size(self) -> int:
        """The replicas, 1 if omitted."""
        return 1 if self.replicas is None else self.replicas


class KubeflowScheduling(Value, frozen=True):
    """Kubeflow's `schedulingPolicy`."""

    min_available: Replicas | None = None


class KubeflowRunPolicy(Value, frozen=True):
    """Kubeflow's `runPolicy`."""

    scheduling_policy: KubeflowScheduling = KubeflowScheduling()


class ElasticPolicy(Value, frozen=True):
    """The lower bound of an elastic PyTorchJob."""

    min_replicas: Replicas | None = None


class JobSetStartup(Value, frozen=True):
    """AnyOrder or InOrder."""

    startup_policy_order: str = ""


class SubGroupPolicy(Value, frozen=True):
    """How a LeaderWorkerSet divides a group."""

    sub_group_size: Replicas = 0
    sub_group_policy_type: str = ""


class LeaderWorkerTemplate(Value, frozen=True):
    """One group of a LeaderWorkerSet; `size` counts the leader."""

    size: Replicas = 1
    sub_group_policy: SubGroupPolicy = SubGroupPolicy()
    worker_template: PartTemplate = PartTemplate()


class PackConstraint(Value, frozen=True):
    """Grove's levels, as node labels."""

    required: str = ""
    preferred: str = ""


class GroveConstraint(Value, frozen=True):
    """Grove's `topologyConstraint`."""

    pack_constraint: PackConstraint = PackConstraint()


class GroveGroup(Value, frozen=True):
    """The pods of one PodClique, or with `pod_group_names` several such groups that share a constraint."""

    name: str = ""
    min_replicas: Replicas = 0
    pod_group_names: tuple[str, ...] = ()
    topology_constraint: GroveConstraint = GroveConstraint()


class CustomWorkloadSpec(Value, frozen=True):
    """The fields of all kinds; each kind has a few of them."""

    # JobSet and LeaderWorkerSet
    replicated_jobs: tuple[WorkloadPart, ...] = ()
    startup_policy: JobSetStartup | str = ""
    leader_worker_template: LeaderWorkerTemplate = LeaderWorkerTemplate()
    # RayCluster
    head_group_spec: WorkloadPart = WorkloadPart()
    worker_group_specs: tuple[WorkloadPart, ...] = ()
    enable_in_tree_autoscaling: bool = False
    # Kubeflow
    pytorch_replica_specs: dict[str, WorkloadPart] = {}
    mpi_replica_specs: dict[str, WorkloadPart] = {}
    tf_replica_specs: dict[str, WorkloadPart] = {}
    xgb_replica_specs: dict[str, WorkloadPart] = {}
    jax_replica_specs: dict[str, WorkloadPart] = {}
    run_policy: KubeflowRunPolicy = KubeflowRunPolicy()
    elastic_policy: ElasticPolicy = ElasticPolicy()
    launcher_creation_policy: str = ""
    # PodGang
    podgroups: tuple[GroveGroup, ...] = ()
    topology_constraint: GroveConstraint = GroveConstraint()
    topology_constraint_group_configs: tuple[GroveGroup, ...] = ()
    priority_class_name: str = ""


class CustomWorkload(Value, frozen=True):
    """An object of one of the watched owner kinds."""

    api_version: str
    kind: str
    metadata: ObjectMeta
    spec: CustomWorkloadSpec = CustomWorkloadSpec()

    @property
    def reference(self) -> OwnerReference:
        """How the objects that it owns refer to it."""
        return OwnerReference(self.api_version, self.kind, self.metadata.name, self.metadata.uid)
