"""Tells jobs without any devices from the launchers and drivers of jobs that have some."""

from dra_scheduling.extended_resources.resource_names import is_cpu_pod
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.pods import Pod

__all__ = ["is_cpu_job", "is_cpu_pod", "is_foreign_launcher"]


def is_cpu_job(jobs: JobIndex, job: Job) -> bool:
    """Whether none of the job's members has devices, nor any that its controller is known to create later."""
    return all(map(is_cpu_pod, (*jobs.members(job), *(one.template for one in jobs.later_members(job)))))


def has_idle_members(jobs: JobIndex, job: Job) -> bool:
    """Whether members are bound, but too few to work. A launcher or head leaves no device idle."""
    if not job.is_gang or job.root.is_satisfied(jobs.tally(job).bound_by_leaf):
        return False
    bound = [pod for pod, _ in jobs.places(job) if pod.spec.node_name]
    return bool(bound) and (not all(map(is_cpu_pod, bound)) or is_cpu_job(jobs, job))


def is_foreign_launcher(jobs: JobIndex, pod: Pod) -> bool:
    """Whether a member has no devices and is left to another scheduler. It is never evicted, and shields no other."""
    return not jobs.is_ours(pod) and is_cpu_pod(pod)
