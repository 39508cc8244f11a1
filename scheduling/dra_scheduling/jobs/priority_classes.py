"""Resolves PriorityClasses: the priority and the preemption policy of a lone pod, and of a group."""

from collections.abc import Mapping

from msgspec.structs import replace

from dra_scheduling.jobs.families.family import BUILD, INFERENCE, TRAIN
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.system_pods import SYSTEM_PRIORITY
from dra_scheduling.model.crds.podgroups import PriorityClass
from dra_scheduling.model.pods import Pod

DEFAULT_CLASSES = frozenset({TRAIN, BUILD, INFERENCE})
NAMED_CLASS_ANNOTATION = "dra-scheduler.dev/named-class"
"""On a derived PodGroup: the workload itself names this one of the default classes."""


def class_name(pod: Pod, terms: OwnerTerms, default: str) -> str:
    """Return the PriorityClass that replaces the pod's own priority if it exists; empty if none does."""
    return terms.priority_class or ("" if pod.spec.priority_class_name or pod.spec.priority else default)


def names_priority(pod: Pod, terms: OwnerTerms, classes: Mapping[str, PriorityClass]) -> bool:
    """Whether a user has chosen the pod's priority. Admission writes the `globalDefault` class into all other pods."""
    named = (classes.get(terms.priority_class) or classes.get(pod.spec.priority_class_name)) if classes else None
    return bool(pod.spec.priority_class_name or pod.spec.priority) if named is None else not named.global_default


def has_default_class(job: Job) -> bool:
    """Whether the priority of a group is that of the default class for its kind."""
    return job.priority_class in DEFAULT_CLASSES and job.priority > 0 and not job.names_priority


def with_priority(group: Job, of_members: Job, classes: Mapping[str, PriorityClass]) -> Job:
    """Return a group with the priority of its class, or if there is no such class, with that of its members."""
    if group.priority_class is None:
        defaults = {0, *(one.value for one in classes.values() if one.global_default)}
        return replace(group, names_priority=of_members.names_priority or group.priority not in defaults)
    named = classes.get(group.priority_class)
    # A ResourceQuota can keep a system class from pods, but not from groups.
    if named is None or named.value >= SYSTEM_PRIORITY:
        priority, policy, is_named = of_members.priority, of_members.preemption_policy, of_members.names_priority
    else:
        priority, policy = named.value, named.preemption_policy
        is_named = (group.names_priority or of_members.names_priority) and not named.global_default
    return replace(
        group, priority=priority, names_priority=is_named, preemption_policy=group.preemption_policy or policy
    )
