"""Finds the pods that got reserved room by their own estimate, and have outlived it.

A pod *backfills* if it uses reserved room because it will end before the reserving job can start. That job may evict
one that overruns. Otherwise a pod could declare five minutes, run for days, and keep the job waiting beside idle GPUs.
"""

from math import inf

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.run_times import declared_run_time
from dra_scheduling.jobs.system_pods import is_agent
from dra_scheduling.model.crds.holds import Backfills, ReservationTerms
from dra_scheduling.model.pods import Pod


def backfill_estimate(cluster: Cluster, pod: Pod, terms: ReservationTerms, now: float) -> float | None:
    """Return the estimate of a pod that has just been placed, if only that makes it end in time.

    A queue's default run time does not count, because the pod's owner has not declared it. Services, pods outside the
    queues and further pods of a running job are never evicted for an estimate.
    """
    jobs, run_time = cluster.jobs, declared_run_time(cluster.jobs, pod)
    if not now + run_time.estimate <= (terms.lent_until or -inf) < min(now + run_time.limit, run_time.deadline):
        return None
    job = jobs.job_of(pod)
    is_exempt = job.manager or is_agent(pod) or jobs.serves(pod) or jobs.lifetime(pod) is Lifetime.SERVICE
    goes_on = (job.is_one_run and jobs.tally(job).bound) or jobs.is_needed_by_running_job(pod)
    return None if is_exempt or goes_on else run_time.estimate


def with_overruns(cluster: Cluster, known: Backfills | None, now: float) -> tuple[Backfills | None, float]:
    """Return the backfills that still run, and the earliest time at which they can have another overrun."""
    placements, jobs = cluster.placements, cluster.jobs
    estimates = (
        {uid: seconds for uid, seconds in known.estimates.items() if placements.takes_room(uid)} if known else {}
    )
    runs: dict[JobKey | str, list[Pod]] = {}
    for pod in filter(None, map(placements.pod_with, estimates)):
        if not (job := jobs.job_of(pod)).is_one_run:
            runs[pod.metadata.uid] = [pod]
        elif job.key not in runs:
            runs[job.key] = _members(cluster, job)
    overruns, due = list[str](), inf
    for pods in filter(None, runs.values()):
        if now < (end := max(_end(cluster, pod, estimates, now) for pod in pods)):
            due = min(due, end)
        else:
            overruns += (pod.metadata.uid for pod in pods)
    return Backfills(estimates=estimates, overruns=tuple(sorted(overruns))) if estimates else None, due


def _members(cluster: Cluster, job: Job) -> list[Pod]:
    return [pod for pod, _ in cluster.jobs.places(job) if pod.spec.scheduler_name in cluster.scheduler_names]


def _end(cluster: Cluster, pod: Pod, estimates: dict[str, float], now: float) -> float:
    """Return when the pod outlives its estimate.

    The estimate by which it got the room counts. Otherwise its owner could keep the room by editing the annotation.
    """
    seconds = estimates.get(pod.metadata.uid) or declared_run_time(cluster.jobs, pod).estimate
    return (seconds_of(pod.status.start_time) or now) + seconds
