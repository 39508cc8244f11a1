"""The queue, priority and time limit of an observed job: from its pod, owners and group, as in the scheduler."""

from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.simulation.job_tables.job_parts import AnyPodGroup, JobParts, WholeJob
from dra_cli.simulation.job_tables.rows import HIGHEST_PRIORITY
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.membership import gang_by_owners, lone_job
from dra_scheduling.jobs.owners.job_labels import NO_TERMS
from dra_scheduling.jobs.owners.unnamed_queues import unnamed_queue
from dra_scheduling.jobs.priority_classes import with_priority
from dra_scheduling.jobs.run_time_annotations import time_terms
from dra_scheduling.jobs.sources.kai_podgroups import job_of_group
from dra_scheduling.jobs.sources.kubernetes_podgroups import job_of_kubernetes_group
from dra_scheduling.jobs.sources.other_podgroups import job_of_other_group
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.kueue import QUEUE_NAME_LABEL
from dra_scheduling.model.crds.other_podgroups import VolcanoPodGroup
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, PREEMPTIBLE, PodGroup
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup
from dra_scheduling.model.pods import KUBE_SCHEDULER_NAME, Pod


class ObservedTerms(NamedTuple):
    """The fields of these names of an `ObservedJob`."""

    queue: str
    priority: int
    preemptibility: str
    time_limit: float
    may_lack_owners: bool


def observed_terms(parts: JobParts, namespace: str, pod: Pod, owner: WholeJob | None) -> ObservedTerms:
    """Return the terms of a pod, or of the template of its `owner`."""
    pod = _as_created(parts, namespace, pod, owner)
    lineage, group = parts.owners.lineage(pod), parts.group_of(namespace, pod)
    if group is None and (gang := gang_by_owners(pod, lineage)):
        group = parts.find(PodGroup, namespace, gang.job.name)
    described = _job_of(group, reads_project=lineage.reads_project) if group else None
    ours = (described.queue if described else "") or lineage.queue_named(pod.metadata)
    theirs = group.spec.queue if isinstance(group, VolcanoPodGroup) else ""
    theirs = theirs or parts.cluster_queue(namespace, (owner or pod).metadata.labels.get(QUEUE_NAME_LABEL, ""))
    names_scheduler = pod.spec.scheduler_name not in {"", KUBE_SCHEDULER_NAME}
    is_unnamed = not (group.spec.queue if isinstance(group, PodGroup) else ours)
    if names_scheduler and is_unnamed and (unnamed := unnamed_queue(pod, lineage)) != DEFAULT_QUEUE:
        ours = unnamed
    by_default = names_scheduler and parts.find(Queue, "", DEFAULT_QUEUE)
    # Only in our Queues does a kind have a default class, and a high priority keep a job within its quota.
    is_ours = not theirs and bool(ours or by_default)
    alone = lone_job(pod, lineage if is_ours else replace(lineage, default_class=""), parts.priority_classes)
    job = with_priority(described, alone, parts.priority_classes) if described else alone
    estimate = time_terms(pod.metadata.annotations).over(parts.owners.times(pod)).estimate
    limits = estimate, pod.spec.active_deadline_seconds, owner.spec.active_deadline_seconds if owner else None
    return ObservedTerms(
        queue=theirs or ours,
        priority=min(job.priority, HIGHEST_PRIORITY),
        preemptibility=job.preemptibility or alone.preemptibility or ("" if is_ours else PREEMPTIBLE),
        time_limit=min(filter(None, limits), default=0),
        may_lack_owners=pod.metadata.is_deleting or lineage.unseen is not None,
    )


def _as_created(parts: JobParts, namespace: str, pod: Pod, owner: WholeJob | None) -> Pod:
    """Return the pod with the namespace, controller and priority that a template lacks."""
    meta = replace(pod.metadata, namespace=namespace)
    if owner:
        job = OwnerReference(api_version="batch/v1", kind="Job", name=owner.metadata.name, uid=owner.metadata.uid)
        meta = replace(meta, owner_references=(replace(job, controller=True),))
    named = parts.priority_classes.get(pod.spec.priority_class_name)
    return Pod(meta, replace(pod.spec, priority=named.value) if named else pod.spec)


def _job_of(group: AnyPodGroup, *, reads_project: bool) -> Job:
    if isinstance(group, KubernetesPodGroup):
        return job_of_kubernetes_group(group, NO_TERMS, reads_project=reads_project)
    return (
        job_of_group(group) if isinstance(group, PodGroup) else job_of_other_group(group, reads_project=reads_project)
    )
