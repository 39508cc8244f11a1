"""Services and the controllers of pods. Selectors are read for default topology spread, metadata for grouping.

Of what can be scaled, also the replicas. Of a Job, also what says whether it has finished, and whether it
survives the loss of a pod. Of a DaemonSet, the pod that takes room and devices of nodes to come.
Of the other templates only the scheduler and the queue, by which a workload without pods is listed.
"""

from msgspec import field
from msgspec.structs import replace

from dra_scheduling.model.base import NamespacedObject, ObjectMeta, Value
from dra_scheduling.model.node_selectors import LabelSelector
from dra_scheduling.model.pod_disruption_budgets import NumberOrPercent
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME, Pod, PodSpec


class OutlinedLabels(Value, frozen=True):
    """The labels of a `TemplateOutline`."""

    queue: str = field(default="", name="kai.scheduler/queue")


class OutlinedMeta(Value, frozen=True):
    """The metadata of a `TemplateOutline`."""

    labels: OutlinedLabels = OutlinedLabels()


class OutlinedSpec(Value, frozen=True):
    """The spec of a `TemplateOutline`."""

    scheduler_name: str = KUBE_SCHEDULER_NAME


class TemplateOutline(Value, frozen=True):
    """Where the pods of a template go. Whole templates would cost as much memory as the pods."""

    metadata: OutlinedMeta = OutlinedMeta()
    spec: OutlinedSpec = OutlinedSpec()


class LabelSetSpec(Value, frozen=True):
    """A spec that selects pods by a set of labels."""

    selector: dict[str, str] = {}


class LabelSelectorSpec(Value, frozen=True):
    """A spec that selects pods by a label selector."""

    selector: LabelSelector = LabelSelector()
    replicas: int | None = None
    pod_management_policy: str = ""
    """Only of a StatefulSet."""
    template: TemplateOutline = TemplateOutline()


class RollingUpdateSteps(Value, frozen=True):
    """How many pods a rolling update may add, and how many may be unavailable."""

    max_surge: NumberOrPercent = "25%"
    max_unavailable: NumberOrPercent = "25%"


class DeploymentStrategy(Value, frozen=True):
    """How a Deployment replaces its pods."""

    type: str = ""
    rolling_update: RollingUpdateSteps = RollingUpdateSteps()


class DeploymentSpec(Value, frozen=True):
    """How many pods a Deployment runs, and how it replaces them."""

    replicas: int | None = None
    paused: bool = False
    strategy: DeploymentStrategy = DeploymentStrategy()

    @property
    def wanted(self) -> int:
        """The `replicas`, or their default."""
        return 1 if self.replicas is None else self.replicas


class Service(NamespacedObject, frozen=True):
    """A Service (v1)."""

    spec: LabelSetSpec = LabelSetSpec()


class ReplicationController(NamespacedObject, frozen=True):
    """A ReplicationController (v1)."""

    spec: LabelSetSpec = LabelSetSpec()


class ReplicaSet(NamespacedObject, frozen=True):
    """A ReplicaSet (apps/v1)."""

    spec: LabelSelectorSpec = LabelSelectorSpec()


class StatefulSet(NamespacedObject, frozen=True):
    """A StatefulSet (apps/v1)."""

    spec: LabelSelectorSpec = LabelSelectorSpec()


class Deployment(NamespacedObject, frozen=True):
    """A Deployment (apps/v1)."""

    spec: DeploymentSpec = DeploymentSpec()


class PodTemplate(Value, frozen=True):
    """The pod that a workload makes."""

    metadata: ObjectMeta = ObjectMeta()
    spec: PodSpec = PodSpec()


class DaemonSetSpec(Value, frozen=True):
    """What runs on every node."""

    template: PodTemplate = PodTemplate()


class DaemonSet(NamespacedObject, frozen=True):
    """A pod for every node that it may run on."""

    spec: DaemonSetSpec = DaemonSetSpec()

    @property
    def pod(self) -> Pod:
        """A pod as it would run on a node."""
        template = self.spec.template
        return Pod(metadata=replace(template.metadata, namespace=self.metadata.namespace), spec=template.spec)


class ExitCodes(Value, frozen=True):
    """The exit codes that a rule is about; the operator is In or NotIn."""

    operator: str = "In"
    values: tuple[int, ...] = ()


class PodConditionPattern(Value, frozen=True):
    """A condition of the pods that a rule is about."""

    type: str = ""
    status: str = "True"


class PodFailureRule(Value, frozen=True):
    """What a Job does about some failed pods: Ignore, Count, FailIndex or FailJob."""

    action: str = ""
    on_exit_codes: ExitCodes | None = None
    on_pod_conditions: tuple[PodConditionPattern, ...] = ()


class PodFailurePolicy(Value, frozen=True):
    """The first rule that matches a failed pod applies."""

    rules: tuple[PodFailureRule, ...] = ()


class BatchJobSpec(Value, frozen=True):
    """How many pods a Job runs, how many may fail, and how long it may take."""

    parallelism: int = 1
    completions: int | None = None
    suspend: bool = False
    backoff_limit: int | None = None
    backoff_limit_per_index: int | None = None
    pod_failure_policy: PodFailurePolicy = PodFailurePolicy()
    active_deadline_seconds: int | None = None
    pod_replacement_policy: str = ""
    managed_by: str = ""
    template: TemplateOutline = TemplateOutline()


class UncountedPods(Value, frozen=True):
    """The UIDs of pods that have ended, and that the counters do not have yet."""

    failed: tuple[str, ...] = ()


class BatchJobStatus(Value, frozen=True):
    """How many pods have ended. The numbers of active and ready pods change often, and are not read."""

    succeeded: int = 0
    failed: int = 0
    uncounted_terminated_pods: UncountedPods = UncountedPods()
    conditions: tuple[object, ...] = ()
    """As they were written: one that cannot be read holds nothing, and does not make the Job unusable."""
    start_time: str = ""
    failed_indexes: str = ""
    """Those that are not tried again, as in `1,3-5`."""

    def holds(self, *types: str) -> bool:
        """Whether a condition of one of these types is true."""
        return self.true_condition(*types) is not None

    def true_condition(self, *types: str) -> dict[str, object] | None:
        """Return the first condition of these types that is true."""
        readable = (one for one in self.conditions if isinstance(one, dict))
        return next((one for one in readable if one.get("type") in types and one.get("status") == "True"), None)


class BatchJob(NamespacedObject, frozen=True):
    """A Job (batch/v1)."""

    spec: BatchJobSpec = BatchJobSpec()
    status: BatchJobStatus = BatchJobStatus()


class CronJob(NamespacedObject, frozen=True):
    """A CronJob (batch/v1)."""


MetadataObject = Deployment | BatchJob | CronJob
OwnerObject = MetadataObject | ReplicaSet | StatefulSet
ScalableObject = Deployment | ReplicaSet | StatefulSet
SelectingObject = Service | ReplicationController | ReplicaSet | StatefulSet
