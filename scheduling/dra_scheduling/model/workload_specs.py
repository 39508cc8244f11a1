"""The fields of custom workload kinds that decide about their gangs."""

from typing import Annotated

from msgspec import Meta

from dra_scheduling.model.base import ObjectMeta, OwnerReference, Value
from dra_scheduling.model.pods import PodSpec
from dra_scheduling.model.workloads import PodFailurePolicy

MOST_REPLICAS = 1_000_000
Replicas = Annotated[int, Meta(ge=0, le=MOST_REPLICAS)]


class JobCounts(Value, frozen=True):
    """How many pods a Job runs."""

    parallelism: Replicas = 1
    completions: Annotated[int, Meta(ge=0)] | None = None


class MemberTemplate(Value, frozen=True):
    """The template of a pod."""

    metadata: ObjectMeta = ObjectMeta()
    spec: PodSpec = PodSpec()


class JobTemplateSpec(JobCounts, frozen=True):
    """The spec in the template of a Job."""

    template: MemberTemplate = MemberTemplate()
    backoff_limit_per_index: int | None = None
    pod_failure_policy: PodFailurePolicy | None = None


class PartTemplate(Value, frozen=True):
    """The template of a Job."""

    metadata: ObjectMeta = ObjectMeta()
    spec: JobTemplateSpec = JobTemplateSpec()


class Dependency(Value, frozen=True):
    """A replicated job that must be Ready or Complete before another one is created."""

    name: str = ""
    status: str = ""


class _Replicated(Value, frozen=True):
    name: str = ""
    group_name: str = ""
    replicas: Replicas | None = None

    @property
    def size(self) -> int:
        """The replicas, 1 if omitted."""
        return 1 if self.replicas is None else self.replicas


class WorkloadPart(_Replicated, frozen=True):
    """A replica spec of Kubeflow, or a group of a RayCluster."""

    min_replicas: Replicas = 0
    num_of_hosts: Replicas = 1
    suspend: bool = False
    depends_on: tuple[Dependency, ...] = ()
    template: MemberTemplate = MemberTemplate()
    max_replicas: Annotated[int, Meta(ge=0)] | None = None
    restart_policy: str = ""


class ReplicatedJob(_Replicated, frozen=True):
    """Equal Jobs of a JobSet."""

    depends_on: tuple[Dependency, ...] = ()
    template: PartTemplate = PartTemplate()


class JobSetFailureRule(Value, frozen=True):
    """What a JobSet does about some failed Jobs. An empty list matches all."""

    action: str = ""
    on_job_failure_reasons: tuple[str, ...] = ()
    on_job_failure_message_patterns: tuple[str, ...] = ()
    target_replicated_jobs: tuple[str, ...] = ()


class JobSetFailurePolicy(Value, frozen=True):
    """The first rule that matches applies; without one the JobSet restarts, up to `max_restarts` times."""

    max_restarts: int = 0
    rules: tuple[JobSetFailureRule, ...] = ()


class KubeflowScheduling(Value, frozen=True):
    """Kubeflow's `schedulingPolicy`."""

    min_available: Replicas | None = None


class KubeflowRunPolicy(Value, frozen=True):
    """Kubeflow's `runPolicy`."""

    scheduling_policy: KubeflowScheduling = KubeflowScheduling()
    backoff_limit: int | None = None
    suspend: bool = False
    active_deadline_seconds: int | None = None


class ElasticPolicy(Value, frozen=True):
    """The lower bound of an elastic PyTorchJob or PaddleJob."""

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
    max_group_restarts: int | None = None
    sub_group_policy: SubGroupPolicy = SubGroupPolicy()
    worker_template: MemberTemplate = MemberTemplate()
    leader_template: MemberTemplate | None = None


class ExclusivePlacement(Value, frozen=True):
    """Unless the type is None, the pods get a domain of this node label to themselves."""

    type: str = ""
    topology: str = ""

    @property
    def level(self) -> str:
        """The node label, empty if nothing is exclusive."""
        return "" if self.type in {"", "None"} else self.topology


class PlacementPolicy(ExclusivePlacement, frozen=True):
    """Of a LeaderWorkerSet's groups and subgroups, or of a DisaggregatedSet's slices."""

    sub_group: ExclusivePlacement = ExclusivePlacement()


class TopologyKey(Value, frozen=True):
    """A node label that must have the same value for all pods."""

    key: str = ""


class SchedulingConstraints(Value, frozen=True):
    """The server allows one topology key."""

    topology: tuple[TopologyKey, ...] = ()


class PartScheduling(Value, frozen=True):
    """What `spec.scheduling` asks for some pods of a workload."""

    scheduling_constraints: SchedulingConstraints = SchedulingConstraints()

    @property
    def level(self) -> str:
        """The node label of the one domain that they must be in, empty for none."""
        return next((one.key for one in self.scheduling_constraints.topology), "")


class ReplicatedJobsScheduling(PartScheduling, frozen=True):
    """For some replicated jobs together, or with `job` for each of their Jobs."""

    target_replicated_jobs: tuple[str, ...] = ()
    job: PartScheduling = PartScheduling()


class ReplicaScheduling(PartScheduling, frozen=True):
    """For each group of a LeaderWorkerSet, or for its leader and its workers."""

    leader: PartScheduling = PartScheduling()
    worker: PartScheduling = PartScheduling()


class WorkloadScheduling(PartScheduling, frozen=True):
    """The `spec.scheduling` of a JobSet or a LeaderWorkerSet."""

    replicated_jobs: tuple[ReplicatedJobsScheduling, ...] = ()
    replica: ReplicaScheduling = ReplicaScheduling()


class DisaggregatedRoleSpec(Value, frozen=True):
    """The spec of the LeaderWorkerSets of a role."""

    replicas: int | None = None
    leader_worker_template: LeaderWorkerTemplate = LeaderWorkerTemplate()


class DisaggregatedRole(Value, frozen=True):
    """A role of a DisaggregatedSet, such as prefill."""

    name: str = ""
    metadata: ObjectMeta = ObjectMeta()
    spec: DisaggregatedRoleSpec = DisaggregatedRoleSpec()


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
    replicated_jobs: tuple[ReplicatedJob, ...] = ()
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
    # Further fields of the kinds above
    suspend: bool = False
    replicas: int | None = None
    failure_policy: JobSetFailurePolicy = JobSetFailurePolicy()
    paddle_replica_specs: dict[str, WorkloadPart] = {}
    enable_dynamic_worker: bool = False
    placement_policy: PlacementPolicy = PlacementPolicy()
    scheduling: WorkloadScheduling = WorkloadScheduling()
    # DisaggregatedSet
    roles: tuple[DisaggregatedRole, ...] = ()
    # RayJob
    submission_mode: str = ""
    submitter_pod_template: MemberTemplate | None = None


class ReplicatedJobStatus(Value, frozen=True):
    """How many Jobs of a replicated job have succeeded, and how often each was restarted by itself."""

    name: str = ""
    succeeded: int = 0
    job_restarts_count_towards_max: tuple[int, ...] = ()


class WorkloadCondition(Value, frozen=True):
    """A condition, without the times and messages that change often."""

    type: str = ""
    status: str = ""


class TrafficTarget(Value, frozen=True):
    """A part of the requests of Knative's Service."""

    revision_name: str = ""
    percent: int | None = None


class CustomWorkloadStatus(Value, frozen=True):
    """The conditions of any kind, the counters of a JobSet, Kubeflow's start, Knative's route and a RayJob's state."""

    conditions: tuple[WorkloadCondition, ...] = ()
    replicated_jobs_status: tuple[ReplicatedJobStatus, ...] = ()
    restarts: int = 0
    restarts_count_towards_max: int = 0
    start_time: str = ""
    traffic: tuple[TrafficTarget, ...] = ()
    job_deployment_status: str = ""


class CustomWorkload(Value, frozen=True):
    """An object of one of the watched owner kinds."""

    api_version: str
    kind: str
    metadata: ObjectMeta
    spec: CustomWorkloadSpec = CustomWorkloadSpec()
    status: CustomWorkloadStatus = CustomWorkloadStatus()

    @property
    def reference(self) -> OwnerReference:
        """How the objects that it owns refer to it."""
        return OwnerReference(self.api_version, self.kind, self.metadata.name, self.metadata.uid)
