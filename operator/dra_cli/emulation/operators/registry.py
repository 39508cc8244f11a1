"""Collects the workloads that need an operator, and the runtimes that they may name anywhere in the input."""

from collections.abc import Callable, Iterator, Mapping

from dra_cli.emulation.operators.argo_workflows import of_workflow
from dra_cli.emulation.operators.child_manifests import Copies, Raw, Runtimes, UnknownPodsError, child_of, overlaid
from dra_cli.emulation.operators.disaggregated_sets import of_disaggregated_set
from dra_cli.emulation.operators.knative_and_kserve import of_inference_service, of_knative_service
from dra_cli.emulation.operators.spark_applications import of_spark_application
from dra_cli.emulation.operators.train_jobs import of_train_job
from dra_cli.manifests.load import Manifest
from dra_scheduling.jobs.owners.owner_kinds import group_and_kind
from dra_scheduling.model.base import OwnerReference, Value
from dra_scheduling.model.kubernetes_groups import GroupPolicy
from dra_scheduling.model.pods import PodSpec
from dra_scheduling.model.workload_specs import CustomWorkload
from dra_scheduling.wire import InvalidObjectError, read_as

OPERATORS: Mapping[tuple[str, str], Callable[[Raw, Runtimes], Iterator[Raw | Copies]]] = {
    ("trainer.kubeflow.org", "TrainJob"): of_train_job,
    ("argoproj.io", "Workflow"): of_workflow,
    ("serving.knative.dev", "Service"): of_knative_service,
    ("serving.kserve.io", "InferenceService"): of_inference_service,
    ("sparkoperator.k8s.io", "SparkApplication"): of_spark_application,
    ("disaggregatedset.x-k8s.io", "DisaggregatedSet"): of_disaggregated_set,
}
RUNTIMES = frozenset({("trainer.kubeflow.org", "TrainingRuntime"), ("serving.kserve.io", "ServingRuntime")})
OF_CLUSTER = "Cluster"


class EmulatedOperators:
    """The operators of one input. Take all manifests first, then ask for the children of each of the `workloads`."""

    def __init__(self) -> None:
        self.workloads: list[Manifest] = []
        self._runtimes: dict[tuple[str, str, str], Raw] = {}

    @staticmethod
    def plays(raw: Raw) -> bool:
        """Whether the object is such a workload or a runtime."""
        group, kind = _kind_of(raw)
        return (group, kind) in OPERATORS or (group, kind.removeprefix(OF_CLUSTER)) in RUNTIMES

    def take(self, manifest: Manifest) -> bool:
        """Keep the object if it `plays`, and return whether it does. Raises `InvalidObjectError`."""
        if not self.plays(manifest.raw):
            return False
        group, kind = _kind_of(manifest.raw)
        meta = read_as(CustomWorkload, {**manifest.raw, "spec": {}}).metadata
        if not meta.name:
            raise InvalidObjectError(f"{kind} without a name", "$.metadata.name", "expected a name")
        if (group, kind) not in OPERATORS:
            self._runtimes[kind, "" if kind.startswith(OF_CLUSTER) else meta.namespace, meta.name] = manifest.raw
        else:
            self.workloads.append(manifest)
        return True

    def children(self, workload: Manifest) -> list[Raw | Copies]:
        """Return what its operator would create. Raises `InvalidObjectError` or `UnknownPodsError`."""
        raw: Raw = workload.raw
        if raw["metadata"].get("uid"):
            raise UnknownPodsError("that a cluster runs already")
        return list(OPERATORS[_kind_of(raw)](raw, self._runtimes))


class _JobScheduling(Value, frozen=True):
    scheduling_policy: GroupPolicy = GroupPolicy()


class _JobPods(Value, frozen=True):
    spec: PodSpec = PodSpec()


class _JobSpec(Value, frozen=True):
    scheduling: _JobScheduling
    parallelism: int = 1
    template: _JobPods = _JobPods()


class _Job(Value, frozen=True):
    spec: _JobSpec


def with_pod_group(job: Raw) -> tuple[Raw, Raw | None]:
    """Return a new Job as its pods see it, and the PodGroup for its `spec.scheduling`. Raises `InvalidObjectError`."""
    if job["metadata"].get("uid") or not isinstance(job.get("spec"), Mapping) or not job["spec"].get("scheduling"):
        return job, None
    spec, name = read_as(_Job, job).spec, f"{job['metadata']['name']}-job"
    if spec.template.spec.scheduling_group.pod_group_name:
        return job, None
    is_gang = spec.scheduling.scheduling_policy.gang is not None
    policy = {"gang": {"minCount": max(spec.parallelism, 1)}} if is_gang else {"basic": {}}
    layers = {"spec": {"schedulingPolicy": policy}}, {"spec": job["spec"]["scheduling"]}
    joined = overlaid(job, {"spec": {"template": {"spec": {"schedulingGroup": {"podGroupName": name}}}}})
    return joined, child_of(job, "scheduling.k8s.io/v1beta1", "PodGroup", name, *layers)


def _kind_of(raw: Raw) -> tuple[str, str]:
    return group_and_kind(OwnerReference(raw["apiVersion"], raw["kind"]))
