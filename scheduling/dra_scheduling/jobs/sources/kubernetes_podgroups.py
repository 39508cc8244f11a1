"""Reads Kubernetes' own PodGroups into jobs."""

from dra_scheduling.jobs.job import DisruptionMode, Job, JobKey, MemberGroup
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.sources.kai_podgroups import invalid_group
from dra_scheduling.jobs.system_pods import SYSTEM_PRIORITY
from dra_scheduling.model.crds.podgroups import TopologyConstraint
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import CompositePodGroup, KubernetesGroup

NEVER_STALE = -1.0


def job_of_kubernetes_group(group: KubernetesGroup, workload: OwnerTerms) -> Job:
    """Return the job that the group is without its relatives. Its queue is empty unless a label names it."""
    meta, spec = group.metadata, group.spec
    key, terms = JobKey(meta.namespace, meta.name, KIND_NAMES[type(group)]), OwnerTerms.of(meta).below(workload)
    mode, problem = spec.disruption_mode, _problem(group)
    is_whole = mode == "PodGroup" if isinstance(mode, str) else mode.all is not None
    level = next((one.key for one in spec.scheduling_constraints.topology), "")
    return Job(
        key=key,
        uid=meta.uid,
        created=meta.creation_timestamp,
        queue=terms.queue_name,
        priority=spec.priority or 0,
        priority_class=spec.priority_class_name if spec.priority is None or spec.priority >= SYSTEM_PRIORITY else None,
        preemptibility=terms.preemptibility,
        preemption_policy=spec.preemption_policy,
        root=MemberGroup(
            minimum=_minimum(group), is_whole=is_whole, constraint=TopologyConstraint(required_topology_level=level)
        ),
        disruption=DisruptionMode.ALL if is_whole else DisruptionMode.SINGLE,
        claims=spec.resource_claims,
        preemption_delay=terms.delay_seconds,
        # In Kubernetes the minimum holds only at the start.
        staleness_grace=NEVER_STALE if terms.grace_seconds is None else terms.grace_seconds,
        fault=invalid_group(key, problem) if problem else None,
    )


def _minimum(group: KubernetesGroup) -> int:
    gang = group.spec.scheduling_policy.gang
    if gang is None:
        return 1
    return gang.min_group_count if isinstance(group, CompositePodGroup) else gang.min_count


def _problem(group: KubernetesGroup) -> str:
    spec, policy = group.spec, group.spec.scheduling_policy
    if (policy.basic is None) == (policy.gang is None):
        return "schedulingPolicy must be either basic or gang"
    if _minimum(group) < 1:
        return f"{'minGroupCount' if isinstance(group, CompositePodGroup) else 'minCount'} must be at least 1"
    if len(spec.scheduling_constraints.topology) > 1:
        return "only one topology key is supported"
    return ""
