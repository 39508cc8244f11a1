"""Resolves PriorityClasses: the priority and the preemption policy of a lone pod, and of a group."""

from collections.abc import Mapping

from msgspec.structs import replace

from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.system_pods import SYSTEM_PRIORITY
from dra_scheduling.model.crds.podgroups import PriorityClass
from dra_scheduling.model.pods import Pod


def class_name(pod: Pod, terms: OwnerTerms, default: str) -> str:
    """Return the PriorityClass that replaces the pod's own priority if it exists; empty if none does."""
    return terms.priority_class or ("" if pod.spec.priority_class_name or pod.spec.priority else default)


def with_priority(group: Job, of_members: Job, classes: Mapping[str, PriorityClass]) -> Job:
    """Return a group with the priority of its class, or if there is no such class, with that of its members."""
    if group.priority_class is None:
        return group
    named = classes.get(group.priority_class)
    # A ResourceQuota can keep a system class from pods, but not from groups.
    if named is None or named.value >= SYSTEM_PRIORITY:
        priority, policy = of_members.priority, of_members.preemption_policy
    else:
        priority, policy = named.value, named.preemption_policy
    return replace(group, priority=priority, preemption_policy=group.preemption_policy or policy)
