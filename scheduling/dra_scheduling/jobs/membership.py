"""Which job a pod belongs to. This follows from the pod; nothing is written to it."""

from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey
from dra_scheduling.model.podgroups import (
    DEFAULT_QUEUE,
    POD_GROUP_ANNOTATION,
    PREEMPTIBILITY_LABEL,
    QUEUE_LABEL,
    SUBGROUP_LABEL,
)
from dra_scheduling.model.pods import Pod


class Membership(NamedTuple):
    """The group of a pod, which need not exist, and the name of its leaf there."""

    job: JobKey
    subgroup: str = ""


def membership_of(pod: Pod) -> Membership | None:
    """Return the group that the pod names, None for a lone pod."""
    meta = pod.metadata
    name = meta.annotations.get(POD_GROUP_ANNOTATION)
    return Membership(JobKey(meta.namespace, name), meta.labels.get(SUBGROUP_LABEL, "")) if name else None


def lone_job(pod: Pod) -> Job:
    """Return the job of a pod that is in no group."""
    meta = pod.metadata
    return Job(
        key=JobKey(meta.namespace, meta.name, LONE_POD),
        uid=meta.uid,
        created=meta.creation_timestamp,
        queue=meta.labels.get(QUEUE_LABEL) or DEFAULT_QUEUE,
        priority=pod.spec.priority,
        preemptibility=meta.labels.get(PREEMPTIBILITY_LABEL, ""),
    )


def job_without_group(pod: Pod, missing: JobKey) -> Job:
    """Return the job of a pod whose group does not exist: it waits if pending, and counts as a lone pod if it runs."""
    fault = Refusal(reason="PodGroupNotCreated", message=f"{missing} does not exist", wake=ClusterEvent.POD)
    return replace(lone_job(pod), fault=fault)
