"""Reads Kubernetes' own PodGroups into jobs."""

from dra_scheduling.jobs.job import KUBERNETES_GROUP, DisruptionMode, Job, JobKey, MemberGroup
from dra_scheduling.jobs.kai_groups import invalid_group
from dra_scheduling.jobs.owner_terms import OwnerTerms
from dra_scheduling.jobs.system_pods import SYSTEM_PRIORITY
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup, KubernetesPodGroupSpec
from dra_scheduling.model.podgroups import TopologyConstraint

NEVER_STALE = -1.0


def job_of_kubernetes_group(group: KubernetesPodGroup) -> Job:
    """Return the job that the group describes. Its queue is empty unless the group has a label for it."""
    meta, spec = group.metadata, group.spec
    key, terms = JobKey(meta.namespace, meta.name, KUBERNETES_GROUP), OwnerTerms.of(meta)
    gang, mode, problem = spec.scheduling_policy.gang, spec.disruption_mode, _problem(spec)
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
            minimum=gang.min_count if gang else 1, constraint=TopologyConstraint(required_topology_level=level)
        ),
        disruption=DisruptionMode.ALL if is_whole else DisruptionMode.SINGLE,
        claims=spec.resource_claims,
        preemption_delay=terms.delay_seconds,
        # In Kubernetes the minimum holds only at the start.
        staleness_grace=NEVER_STALE if terms.grace_seconds is None else terms.grace_seconds,
        fault=invalid_group(key, problem) if problem else None,
    )


def _problem(spec: KubernetesPodGroupSpec) -> str:
    policy = spec.scheduling_policy
    if (policy.basic is None) == (policy.gang is None):
        return "schedulingPolicy must be either basic or gang"
    if policy.gang is not None and policy.gang.min_count < 1:
        return "minCount must be at least 1"
    if len(spec.scheduling_constraints.topology) > 1:
        return "only one topology key is supported"
    if spec.parent_composite_pod_group_name:
        return "CompositePodGroups are not supported; use the subgroups of a PodGroup of scheduling.run.ai"
    return ""
