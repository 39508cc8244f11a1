"""The minimum and the subgroups of each kind of workload. The rules are KAI's, except where a comment says why not."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

import msgspec

from dra_scheduling.jobs.job import Segments
from dra_scheduling.jobs.membership import LEADER, WORKERS, subgroup_name
from dra_scheduling.jobs.owner_kinds import JOB_ROLE, LWS_WORKER, REPLICA_TYPE
from dra_scheduling.jobs.owner_terms import MIN_MEMBER_ANNOTATION, MIN_SCALE_ANNOTATION, OwnerTerms
from dra_scheduling.model.podgroups import NO_CONSTRAINT, SubGroup, TopologyConstraint
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workload_specs import (
    CustomWorkload,
    CustomWorkloadSpec,
    GroveConstraint,
    JobSetStartup,
    PartTemplate,
    WorkloadPart,
)

MOST_SUBGROUPS = 10_000
MOST_DIGITS = 9
LWS_SIZE = "leaderworkerset.sigs.k8s.io/size"
RAY_HEAD = "headgroup"
GROVE_TOPOLOGY = "grove.io/topology-name"


class UngroupableError(ValueError):
    """A workload from which no PodGroup follows; the text says why."""


class GangShape(msgspec.Struct, frozen=True):
    """`minimum` counts pods, or direct subgroups if there are any; None is all of those."""

    minimum: int | None = None
    subgroups: tuple[SubGroup, ...] = ()
    segments: Segments | None = None
    constraint: TopologyConstraint = NO_CONSTRAINT


class ShapeInput(NamedTuple):
    """A workload, the terms of it and its owners, and the pods that the group has so far."""

    workload: CustomWorkload
    terms: OwnerTerms
    pods: Sequence[Pod]


def annotated_shape(terms: OwnerTerms) -> GangShape:
    """Return the shape that annotations give to any other owner. Raises `UngroupableError`."""
    return GangShape(
        _number(terms.min_member, MIN_MEMBER_ANNOTATION, _number(terms.min_scale, MIN_SCALE_ANNOTATION, 1))
    )


def _number(text: str, key: str, default: int) -> int:
    if text and not (text.isdecimal() and len(text) <= MOST_DIGITS):
        raise UngroupableError(f'the annotation {key} must be a whole number, not "{text[:40]}"')
    return int(text) if text else default


def _limited(subgroups: int) -> int:
    if subgroups > MOST_SUBGROUPS:
        raise UngroupableError(f"{subgroups} subgroups would be needed, and the limit is {MOST_SUBGROUPS}")
    return subgroups


def _constraint(template: PartTemplate, terms: OwnerTerms) -> TopologyConstraint:
    return OwnerTerms.of(template.metadata).over(OwnerTerms(topology=terms.topology)).constraint


def _segmentation(template: PartTemplate, terms: OwnerTerms) -> tuple[int, TopologyConstraint]:
    """Return the size of segments, 0 for none, and the constraint of each."""
    own = OwnerTerms.of(template.metadata).over(terms)
    constraint = TopologyConstraint(own.topology, own.segment_required_level, own.segment_preferred_level)
    size = _number(own.segment_size, "kai.scheduler/segment-size", 0)
    return size, constraint if constraint.is_set else NO_CONSTRAINT


def _job_set(given: ShapeInput) -> GangShape:
    spec = given.workload.spec
    jobs = [one for one in spec.replicated_jobs if one.size]
    _limited(sum(one.size for one in jobs))
    # A job with dependsOn has no pods until others run, so they must not wait for it.
    at_once = 1 if spec.startup_policy == JobSetStartup("InOrder") else sum(not one.depends_on for one in jobs)
    minimum = max(min(_number(given.terms.min_member, MIN_MEMBER_ANNOTATION, at_once), len(jobs)), 1)
    return GangShape(minimum, tuple(group for one in jobs for group in _replicated_job(one, given.terms)))


def _replicated_job(job: WorkloadPart, terms: OwnerTerms) -> Iterator[SubGroup]:
    name, counts = subgroup_name(job.name), job.template.spec
    # A Job never has more pods than completions.
    pods = counts.parallelism if counts.completions is None else min(counts.parallelism, counts.completions)
    minimum = _number(OwnerTerms.of(job.template.metadata).min_member, MIN_MEMBER_ANNOTATION, pods)
    constraint = _constraint(job.template, terms)
    yield SubGroup(name, min_sub_group=job.size)
    for index in range(job.size):
        yield SubGroup(f"{name}-replica-{index}", name, minimum, topology_constraint=constraint)


def _ray_cluster(given: ShapeInput) -> GangShape:
    spec = given.workload.spec
    groups = [SubGroup(RAY_HEAD, "", 1, topology_constraint=_constraint(spec.head_group_spec.template, given.terms))]
    # With `replicas` as the minimum of a cluster that runs, a scale-up that does not fit would make it stale.
    may_scale = spec.enable_in_tree_autoscaling or any(pod.spec.node_name for pod in given.pods)
    for one in spec.worker_group_specs:
        replicas = one.min_replicas or (0 if may_scale else one.replicas or 0)
        minimum = 0 if one.suspend else replicas * one.num_of_hosts
        constraint = _constraint(one.template, given.terms)
        groups.append(SubGroup(subgroup_name(one.group_name), "", minimum, topology_constraint=constraint))
    return GangShape(subgroups=tuple(groups))


def _kubeflow_minimum(spec: CustomWorkloadSpec, parts: Mapping[str, WorkloadPart]) -> int:
    if not parts:
        raise UngroupableError("there are no replica specs")
    written = spec.run_policy.scheduling_policy.min_available or spec.elastic_policy.min_replicas
    return written or sum(one.size for one in parts.values())


def _kubeflow_job(given: ShapeInput) -> GangShape:
    spec = given.workload.spec
    return GangShape(_kubeflow_minimum(spec, spec.tf_replica_specs or spec.xgb_replica_specs or spec.jax_replica_specs))


def _mpi_job(given: ShapeInput) -> GangShape:
    spec = given.workload.spec
    minimum = _kubeflow_minimum(spec, spec.mpi_replica_specs)
    roles = {pod.metadata.labels.get(key) for pod in given.pods for key in (JOB_ROLE, REPLICA_TYPE)}
    if spec.launcher_creation_policy == "WaitForWorkersReady" and "launcher" not in roles:
        minimum -= spec.mpi_replica_specs.get("Launcher", WorkloadPart()).size
    return GangShape(max(minimum, 1))


def _pytorch_job(given: ShapeInput) -> GangShape:
    spec = given.workload.spec
    parts = {name.lower(): one for name, one in spec.pytorch_replica_specs.items()}
    master, worker = (parts.get(name, WorkloadPart(replicas=0)) for name in ("master", "worker"))
    needed = max(_kubeflow_minimum(spec, parts) - master.size, 0)
    groups = [SubGroup("master", min_member=master.size)] if master.size else []
    size, constraint = _segmentation(worker.template, given.terms)
    together = _constraint(worker.template, given.terms)
    if not size or not worker.size:
        return GangShape(subgroups=(*groups, SubGroup("worker", min_member=needed, topology_constraint=together)))
    starts = range(0, worker.size, size)
    groups.append(SubGroup("worker", min_sub_group=_limited(len(starts)), topology_constraint=together))
    for index, start in enumerate(starts):
        minimum = min(size, worker.size - start) if start < needed else 0
        groups.append(SubGroup(f"worker-{index}", "worker", minimum, topology_constraint=constraint))
    return GangShape(subgroups=tuple(groups), segments=Segments("worker", size, 0))


def _leader_worker_set(given: ShapeInput) -> GangShape:
    spec = given.workload.spec
    group, leader = spec.leader_worker_template, SubGroup(LEADER, min_member=1)
    # During a rolling update to a larger size, all old replicas would go stale at once by the size in the spec.
    sizes = (_number(pod.metadata.annotations.get(LWS_SIZE, ""), LWS_SIZE, group.size) for pod in given.pods)
    group = msgspec.structs.replace(group, size=max(sizes, default=group.size))
    # Workers count once they exist, not once the leader has a node: one that is slow to get ready would go stale.
    has_workers = any(pod.metadata.labels.get(LWS_WORKER) != "0" for pod in given.pods)
    if group.size <= 1 or (spec.startup_policy == "LeaderReady" and not has_workers):
        return GangShape(subgroups=(leader,))
    annotated, constraint = _segmentation(group.worker_template, given.terms)
    size = group.sub_group_policy.sub_group_size or annotated
    if not size:
        return GangShape(subgroups=(leader, SubGroup(WORKERS, min_member=group.size - 1)))
    is_apart = group.sub_group_policy.sub_group_policy_type == "LeaderExcluded"
    # Where the workers divide evenly, the leader is an extra member of the first segment.
    first = int(is_apart or (group.size - 1) % size == 0)
    starts = range(first, group.size, size)
    _limited(2 * len(starts))
    groups = [leader if is_apart else SubGroup(LEADER, "segment-0", 1)]
    for index, start in enumerate(starts):
        groups.append(SubGroup(f"segment-{index}", topology_constraint=constraint))
        groups.append(SubGroup(f"{WORKERS}-{index}", f"segment-{index}", min(start + size, group.size) - max(start, 1)))
    return GangShape(subgroups=tuple(groups), segments=Segments(WORKERS, size, first))


def _pod_gang(given: ShapeInput) -> GangShape:
    spec, topology = given.workload.spec, given.workload.metadata.annotations.get(GROVE_TOPOLOGY, "")

    def packed(written: GroveConstraint) -> TopologyConstraint:
        levels = written.pack_constraint
        return OwnerTerms(
            topology=topology, required_level=levels.required, preferred_level=levels.preferred
        ).constraint

    sets = [one for one in spec.topology_constraint_group_configs if one.pod_group_names]
    parents = {name: subgroup_name(one.name) for one in sets for name in one.pod_group_names}
    groups = [SubGroup(subgroup_name(one.name), topology_constraint=packed(one.topology_constraint)) for one in sets]
    for one in spec.podgroups:
        name, constraint = subgroup_name(one.name), packed(one.topology_constraint)
        groups.append(SubGroup(name, parents.get(one.name, ""), one.min_replicas, topology_constraint=constraint))
    if not groups:
        raise UngroupableError("it lists no pod groups")
    return GangShape(subgroups=tuple(groups), constraint=packed(spec.topology_constraint))


SHAPES: Mapping[str, Callable[[ShapeInput], GangShape]] = {
    "JobSet": _job_set,
    "LeaderWorkerSet": _leader_worker_set,
    "RayCluster": _ray_cluster,
    "PyTorchJob": _pytorch_job,
    "MPIJob": _mpi_job,
    "TFJob": _kubeflow_job,
    "XGBoostJob": _kubeflow_job,
    "JAXJob": _kubeflow_job,
    "PodGang": _pod_gang,
}
"""By kind, for all that are grouped by their spec. Each may raise `UngroupableError`."""
