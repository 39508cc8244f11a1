"""The terms of a waiting job: the one value from which every key for equal jobs is built.

A new term goes here. The keys add only what their own question reads of the pods, such as classes or run times.
Run times are no term, because nearly every job has another one, and few answers depend on it.
"""

from msgspec import Struct

from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.priority_classes import has_default_class
from dra_scheduling.model.pods import Pod


class QuotaTerms(Struct, frozen=True, array_like=True):
    """What limits and reservations read of a job. Plans and forecasts evict nobody, so they need no more."""

    queue: str
    is_preemptible: bool


class JobTerms(Struct, frozen=True, array_like=True):
    """Those, and what decides whom the job may evict."""

    quota: QuotaTerms
    priority: int
    preemptibility: str
    manager: str
    has_default_class: bool
    """Without Queues, such a job spares pods that name no priority either."""
    serves: bool = False
    """While nodes are missing, only a service reclaims within other queues' quotas."""


def job_terms(job: Job, *, is_preemptible: bool, serves: bool = False) -> JobTerms:
    """Return the terms of those of a job's pods that need no quota, or of the others."""
    quota = QuotaTerms(job.queue, is_preemptible)
    return JobTerms(quota, job.priority, job.preemptibility, job.manager, has_default_class(job), serves)


def waiting_terms(cluster: Cluster, job: Job, pod: Pod) -> JobTerms:
    """Return the terms on which a pod of the job waits."""
    return job_terms(job, is_preemptible=cluster.charges.is_preemptible(pod, job), serves=cluster.jobs.serves(pod))
