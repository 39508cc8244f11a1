"""The JobSet that Kubeflow Trainer makes of a TrainJob and its runtime."""

from collections.abc import Iterator
from typing import Any

from dra_cli.emulation.operators.child_manifests import Raw, Runtimes, UnknownPodsError, child_of, overlaid
from dra_scheduling.model.base import Value
from dra_scheduling.model.workload_specs import CustomWorkloadSpec, Replicas
from dra_scheduling.wire import read_as

NODE = "node"
"""The name of the trainer's container, and usually of its replicated job."""
STEP_LABEL = "trainer.kubeflow.org/trainjob-ancestor-step"


class _Reference(Value, frozen=True):
    name: str
    kind: str = "ClusterTrainingRuntime"


class _Mpi(Value, frozen=True):
    run_launcher_as_node: bool = False


class _Policy(Value, frozen=True):
    num_nodes: Replicas = 1
    mpi: _Mpi = _Mpi()


class _JobSet(Value, frozen=True):
    spec: CustomWorkloadSpec


class _RuntimeSpec(Value, frozen=True):
    template: _JobSet
    ml_policy: _Policy = _Policy()


class _Runtime(Value, frozen=True):
    spec: _RuntimeSpec


class _Trainer(Value, frozen=True):
    num_nodes: Replicas | None = None
    resources_per_node: dict[str, Any] = {}


class _Override(Value, frozen=True):
    target_jobs: tuple[_Reference, ...] = ()
    metadata: dict[str, Any] = {}
    spec: dict[str, Any] = {}


class _PatchedRuntime(Value, frozen=True):
    template: dict[str, Any] = {}


class _Patch(Value, frozen=True):
    training_runtime_spec: _PatchedRuntime = _PatchedRuntime()


class _TrainJobSpec(Value, frozen=True):
    runtime_ref: _Reference
    trainer: _Trainer = _Trainer()
    suspend: bool = False
    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}
    pod_template_overrides: tuple[_Override, ...] = ()
    runtime_patches: tuple[_Patch, ...] = ()


class _TrainJob(Value, frozen=True):
    spec: _TrainJobSpec


def of_train_job(raw: Raw, runtimes: Runtimes) -> Iterator[Raw]:
    """Yield the JobSet. Raises `InvalidObjectError` or `UnknownPodsError`."""
    spec, meta = read_as(_TrainJob, raw).spec, raw["metadata"]
    kind, name = spec.runtime_ref.kind, spec.runtime_ref.name
    runtime = runtimes.get((kind, meta["namespace"], name)) or runtimes.get((kind, "", name))
    if runtime is None:
        raise UnknownPodsError(f"without its {kind} {name}")
    layers = list(_layers(spec, read_as(_Runtime, runtime).spec))
    job_set = overlaid(runtime["spec"]["template"], *layers)
    yield child_of(raw, "jobset.x-k8s.io/v1alpha2", "JobSet", meta["name"], job_set)


def _layers(spec: _TrainJobSpec, runtime: _RuntimeSpec) -> Iterator[Raw]:
    yield {"metadata": {"labels": spec.labels, "annotations": spec.annotations}, "spec": {"suspend": spec.suspend}}
    for one in spec.pod_template_overrides:
        for target in one.target_jobs:
            yield _of_job(target.name, {"template": {"metadata": one.metadata, "spec": one.spec}})
    yield from (one.training_runtime_spec.template for one in spec.runtime_patches)
    jobs, policy = runtime.template.spec.replicated_jobs, runtime.ml_policy
    trainers = [
        one.name for one in jobs if one.name == NODE or one.template.metadata.labels.get(STEP_LABEL) == "trainer"
    ]
    pods = max((spec.trainer.num_nodes or policy.num_nodes) - policy.mpi.run_launcher_as_node, 1)
    for name in trainers:
        # With MPI the trainer's label is on the launcher, of which there is one.
        is_worker = name == NODE or NODE not in trainers
        if is_worker:
            yield _of_job(name, {"parallelism": pods, "completions": pods})
        if is_worker or policy.mpi.run_launcher_as_node:
            container = {"name": NODE, "resources": spec.trainer.resources_per_node}
            yield _of_job(name, {"template": {"spec": {"containers": [container]}}})


def _of_job(name: str, spec: Raw) -> Raw:
    return {"spec": {"replicatedJobs": [{"name": name, "template": {"spec": spec}}]}}
