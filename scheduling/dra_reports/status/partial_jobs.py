"""Indexed Jobs that look like the ranks of one training, but are no gang, and so can hold devices in part."""

from typing import NamedTuple

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.cluster import Cluster
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.jobs.families.built_in import COMPLETION_INDEX, is_sweep, pods_at_start
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.kept_queues import is_loose
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION
from dra_scheduling.model.metadata.guest_pods import is_guest
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob


class MissingGang(NamedTuple):
    """An Indexed Job of so many pods with devices lacks the annotation that makes a gang."""

    job: str
    size: int

    @property
    def annotation(self) -> str:
        """What it lacks."""
        return f'{MIN_MEMBER_ANNOTATION}: "{self.size}"'

    @property
    def brief(self) -> str:
        """The hint for a pod's condition."""
        return f"only part of its Job runs: to start all pods together, annotate it {self.annotation}"

    def text(self, verb: str) -> str:
        """Return the whole hint, for a Job that `runs` or `can run` in part."""
        return (
            f"Indexed Job {self.job} is not a gang, so it {verb} with only some of its pods, which hold devices: "
            f'if its pods need each other, create it with the annotation {self.annotation}; otherwise with "1"'
        )


def missing_gang(jobs: JobIndex, pod: Pod, job: BatchJob) -> MissingGang | None:
    """Return the hint for the Job of this pod, unless its pods are plainly independent or somebody has chosen."""
    meta, size, owner = pod.metadata, pods_at_start(job), job.metadata.controller
    is_indexed = COMPLETION_INDEX in meta.annotations or COMPLETION_INDEX in meta.labels
    # Ranks all run at once, and end or fail together.
    are_independent = is_sweep(job) or job.status.succeeded or job.spec.backoff_limit_per_index is not None
    if (
        not is_indexed
        or is_guest(pod)
        or size <= 1
        or are_independent
        or (owner is not None and owner.kind != "CronJob")
    ):
        return None
    member = jobs.membership(pod)
    is_chosen = any(MIN_MEMBER_ANNOTATION in one.annotations for one in (meta, job.metadata))
    if is_chosen or (member is not None and not is_loose(member)) or jobs.job_of(pod).manager:
        return None
    has_devices = pod.spec.resource_claims or any(extended_names(pod_requests(pod)))
    return MissingGang(job.metadata.name, size) if has_devices else None


def partial_job(cluster: Cluster, pod: Pod) -> MissingGang | None:
    """Return that hint if some pods of the Job have a place while others wait."""
    job = cluster.jobs.batch_job_of(pod)
    if job is None or (hint := missing_gang(cluster.jobs, pod, job)) is None:
        return None
    # The group's counts spare a walk over a large Job for each of its waiting pods.
    if (group := cluster.jobs.group_of(pod)) is not None and cluster.is_pending(pod):
        return hint if any(cluster.jobs.tally(group).counts.values()) else None
    pods = [one for one in map(cluster.pod, cluster.jobs.pods_of_batch_job(job.key)) if one and not one.is_finished]
    is_placed = any(cluster.placements.is_committed(one.key) and not one.metadata.is_deleting for one in pods)
    return hint if is_placed and any(map(cluster.is_pending, pods)) else None
