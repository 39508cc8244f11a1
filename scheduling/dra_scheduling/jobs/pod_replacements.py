"""What follows the eviction of a pod, by its controller and by the description of its workload."""

import math
from collections.abc import Mapping

from dra_scheduling.jobs.families.built_in import (
    JOB,
    backoff_seconds,
    may_lack_pods,
    pods_at_a_time,
    replacement_by,
    retries_left,
)
from dra_scheduling.jobs.families.family import MemberPlace, Replacement
from dra_scheduling.jobs.families.leader_worker_set import hashed_gang
from dra_scheduling.jobs.owners.owner_kinds import labelled_family, owner_kind
from dra_scheduling.jobs.stages import Stages
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob

BatchJobs = Mapping[ObjectKey, BatchJob]


def replacement_of(
    pod: Pod, jobs: BatchJobs, stages: Stages | None, place: MemberPlace, *, is_lost: bool, spare: int = 0
) -> Replacement:
    """Return what follows the loss of a pod, which with `is_lost` has begun already."""
    found = _by_controller(pod, jobs, is_lost=is_lost, spare=spare)
    if stages is None or pod.metadata.controller is None:
        return found
    description, part = stages.description, stages.parts.get(place.part)
    if description.is_stopped or description.is_spare:
        return Replacement.NONE
    # The successor of a hashed group is another gang, for which no place can be held. A lost leader spends no restart.
    if hashed_gang(pod.metadata) or (description.limits_restarts and place.ordinal > 0):
        return min(found, Replacement.AT_A_COST)
    if place.run.attempt > description.attempt:
        return found
    if 0 <= place.run.attempt < description.attempt:
        # The restart that replaces it has begun, and may be the last one.
        return max(found, Replacement.AT_A_COST)
    return Replacement.FREE if part is not None and part.survives_loss else found


def replaces_alike(before: BatchJob | None, after: BatchJob | None) -> bool:
    """Whether the eviction of a pod has the same result under both versions of its Job."""
    pod = Pod(ObjectMeta())
    old, new = (job and (job.metadata.uid, replacement_by(job, pod, is_lost=False)) for job in (before, after))
    return old == new


def seconds_until_replaced(pod: Pod, jobs: BatchJobs) -> float:
    """Return how long the pod's controller may wait before it creates a replacement."""
    job = batch_job_of(pod, jobs)
    return 0.0 if job is None else backoff_seconds(job, pod)


def may_back_off(pod: Pod, jobs: BatchJobs, unfinished: int) -> bool:
    """Whether the pod's controller may be delaying a new pod, while so many of its pods have not finished."""
    job = batch_job_of(pod, jobs)
    return job is not None and may_lack_pods(job, unfinished)


def lacks_pods(pod: Pod, jobs: BatchJobs, unfinished: int) -> bool:
    """Whether the pod's Job surely has a pod to create, while so many of its pods have not finished."""
    job = batch_job_of(pod, jobs)
    return job is not None and unfinished < pods_at_a_time(job) and may_lack_pods(job, unfinished)


def evictions_survived(pod: Pod, jobs: BatchJobs) -> float:
    """Return how many evictions of its pods the pod's controller survives."""
    job = batch_job_of(pod, jobs)
    return math.inf if job is None else retries_left(job)


def _by_controller(pod: Pod, jobs: BatchJobs, *, is_lost: bool, spare: int) -> Replacement:
    family, owner = labelled_family(pod.metadata), pod.metadata.controller
    if family is not None and (said := family.replacement(pod)) is not None:
        return said
    if (job := batch_job_of(pod, jobs)) is not None:
        return replacement_by(job, pod, is_lost=is_lost, spare=spare)
    return Replacement.NONE if owner is None else owner_kind(owner).replacement


def batch_job_of(pod: Pod, jobs: BatchJobs) -> BatchJob | None:
    """Return the Job that controls the pod, if it is known."""
    owner = pod.metadata.controller
    if owner is None or owner_kind(owner) is not JOB:
        return None
    job = jobs.get(ObjectKey(pod.metadata.namespace, owner.name))
    return job if job is not None and (owner.uid == job.metadata.uid or not (owner.uid and job.metadata.uid)) else None
