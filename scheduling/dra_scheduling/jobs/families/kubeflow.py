"""The training operator's kinds and the MPI operator's MPIJob. A part is a replica type."""

from collections.abc import Mapping
from typing import ClassVar

from msgspec.structs import replace

from dra_scheduling.jobs.families import family
from dra_scheduling.jobs.families.family import GangShape, GroupedBy, MemberPlace, OwnerKind, Replacement, subgroup_name
from dra_scheduling.jobs.job import Segments
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import PodGroupSpec, SubGroup
from dra_scheduling.model.metadata.workload_descriptions import DescribedPart, Description
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workload_specs import CustomWorkloadSpec, WorkloadPart

REPLICA_TYPE, REPLICA_INDEX = "training.kubeflow.org/replica-type", "training.kubeflow.org/replica-index"
JOB_ROLE = "training.kubeflow.org/job-role"
MASTER, LAUNCHER, WORKER = "master", "launcher", "worker"
Parts = Mapping[str, WorkloadPart]
_ABSENT = WorkloadPart(replicas=0)
NOTEBOOK, NOTEBOOK_LABEL = "Notebook", "notebook-name"


def _kind(kind: str, versions: tuple[str, ...] = ("v1",)) -> OwnerKind:
    plural = f"{kind.lower()}s"
    return OwnerKind("kubeflow.org", kind, GroupedBy.SPEC, plural, versions, replacement=Replacement.AT_A_COST)


class Kubeflow(family.WorkloadFamily):
    """Kubeflow's jobs. The minimum is `minAvailable`, else `elasticPolicy.minReplicas`, else all replicas."""

    kinds: family.Kinds = (
        _kind("PyTorchJob"),
        _kind("MPIJob", ("v2beta1", "v1")),
        _kind("TFJob"),
        _kind("XGBoostJob"),
        _kind("JAXJob"),
        _kind("PaddleJob"),
        OwnerKind("kubeflow.org", NOTEBOOK, priority_class=family.BUILD),
    )
    vital: ClassVar[Mapping[str, frozenset[str]]] = {JOB_ROLE: frozenset({MASTER, LAUNCHER})}
    lifetimes = family.services("kubeflow.org", NOTEBOOK)

    def describe(self, given: family.ShapeInput) -> GangShape:
        """Return one flat group, or a subgroup for each replica type where they must be told apart."""
        spec = given.workload.spec
        parts = _replica_specs(spec)
        written = spec.run_policy.scheduling_policy.min_available or spec.elastic_policy.min_replicas
        minimum = written or sum(one.size for one in parts.values())
        is_elastic = bool(spec.mpi_replica_specs or spec.elastic_policy.min_replicas or spec.enable_dynamic_worker)
        description = Description(
            is_stopped=spec.run_policy.suspend or family.has_ended(given.workload, "Succeeded", "Failed"),
            is_elastic=is_elastic,
            may_grow=family.may_have_grown(given.workload, is_elastic=is_elastic),
        )
        if spec.launcher_creation_policy == "WaitForWorkersReady" and parts.get(WORKER, _ABSENT).size:
            return _workers_first(parts, minimum, given.terms, description)
        # The training operator fails the job for a failed pod, unless it may restart that.
        restarted = [name for name, one in parts.items() if one.restart_policy in {"OnFailure", "Always", "ExitCode"}]
        survivors = restarted if spec.run_policy.backoff_limit is None and not spec.mpi_replica_specs else []
        description = replace(description, parts=tuple(DescribedPart(name, survives_loss=True) for name in survivors))
        if spec.pytorch_replica_specs:
            return _pytorch(parts, minimum, given.terms, description)
        has_constraints = any(family.constraint_of(given.terms, one.template.metadata).is_set for one in parts.values())
        # In a flat group, a worker that is surplus or was added later could stand in for the launcher.
        if has_constraints or LAUNCHER in parts:
            return GangShape(subgroups=_by_type(parts, minimum, given.terms), description=description)
        return GangShape(max(minimum, 1), description=description)

    def segments_of_kai(self, spec: PodGroupSpec) -> Segments | None:
        """Return the segments of PyTorch's workers. The first one is full, and required if any is."""
        size = next((one.min_member for one in spec.sub_groups if one.name == f"{WORKER}-0"), None)
        return Segments(WORKER, size, 0) if size is not None and size > 0 else None

    def place(self, meta: ObjectMeta, terms: OwnerTerms) -> MemberPlace | None:  # noqa: ARG002 - the labels say all
        """Return the pod's replica type. The MPI operator writes only the role."""
        labels = meta.labels
        part = subgroup_name(labels.get(REPLICA_TYPE) or labels.get(JOB_ROLE, ""))
        return MemberPlace(part, part, family.whole_number(labels.get(REPLICA_INDEX, "")))

    def place_of_job(self, meta: ObjectMeta) -> MemberPlace | None:  # noqa: ARG002 - there is only one Job
        """Return the place of an MPIJob's launcher."""
        return MemberPlace(LAUNCHER, LAUNCHER)

    def later_controller(self, leader: Pod, leaf: str, description: Description) -> str:  # noqa: ARG002 - there is only one Job
        """Return the Job of an MPIJob's launcher. The MPIJob itself controls the workers."""
        owner = leader.metadata.controller
        return "" if owner is None else f"Job/{owner.name}-{LAUNCHER}"


def _replica_specs(spec: CustomWorkloadSpec) -> Parts:
    written = (
        spec.pytorch_replica_specs
        or spec.mpi_replica_specs
        or spec.tf_replica_specs
        or spec.xgb_replica_specs
        or spec.jax_replica_specs
        or spec.paddle_replica_specs
    )
    if not written:
        raise family.UngroupableError("there are no replica specs")
    return {subgroup_name(name): one for name, one in sorted(written.items())}


def _subgroup(name: str, part: WorkloadPart, minimum: int, terms: OwnerTerms) -> SubGroup:
    return SubGroup(name, "", minimum, topology_constraint=family.constraint_of(terms, part.template.metadata))


def _by_type(parts: Parts, minimum: int, terms: OwnerTerms) -> tuple[SubGroup, ...]:
    """Return a subgroup for each type. All that are not workers are required, and the workers make up the rest."""
    groups = [_subgroup(name, one, one.size, terms) for name, one in parts.items() if name != WORKER and one.size]
    needed = max(minimum - sum(one.min_member or 0 for one in groups), 0)
    return (*groups, _subgroup(WORKER, parts.get(WORKER, _ABSENT), needed, terms))


def _workers_first(parts: Parts, minimum: int, terms: OwnerTerms, description: Description) -> GangShape:
    """Return the gang of an MPIJob whose launcher is created when all workers are ready, whatever the minimum."""
    launcher, workers = parts.get(LAUNCHER, WorkloadPart()), parts[WORKER]
    staged = [DescribedPart(WORKER, running_minimum=minimum)] if minimum < workers.size else []
    staged.append(DescribedPart(LAUNCHER, after_ready=(WORKER,), template=family.carried(launcher.template)))
    groups = _subgroup(WORKER, workers, workers.size, terms), _subgroup(LAUNCHER, launcher, launcher.size, terms)
    return GangShape(1, groups, description=replace(description, parts=tuple(staged), started_by=LAUNCHER))


def _pytorch(parts: Parts, minimum: int, terms: OwnerTerms, description: Description) -> GangShape:
    *groups, workers = _by_type(parts, minimum, terms)
    worker = parts.get(WORKER, _ABSENT)
    size, constraint = family.segmentation(worker.template.metadata, terms)
    if not size or not worker.size:
        return GangShape(subgroups=(*groups, workers), description=description)
    starts = range(0, worker.size, size)
    groups.append(SubGroup(WORKER, "", None, family.limited(len(starts)), workers.topology_constraint))
    for index, start in enumerate(starts):
        needed = min(size, worker.size - start) if start < (workers.min_member or 0) else 0
        groups.append(SubGroup(f"{WORKER}-{index}", WORKER, needed, topology_constraint=constraint))
    return GangShape(subgroups=tuple(groups), segments=Segments(WORKER, size, 0), description=description)
