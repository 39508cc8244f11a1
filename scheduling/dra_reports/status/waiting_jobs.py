"""The jobs that wait in each queue, in the order in which the scheduler tries them."""

from itertools import filterfalse
from typing import NamedTuple

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.pending.sort_keys import NO_QUEUE, JobPositions, JobSortKey
from dra_scheduling.cycle.pending.user_turns import gathers_room
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey
from dra_scheduling.jobs.members.membership import NOT_CREATED
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.crds.holds import whole_amounts
from dra_scheduling.model.pods import Pod


class WaitingJob(NamedTuple):
    """A job with its pending pods. `position` counts from 1 in its queue, or in the cluster if that has no Queues."""

    job: Job
    position: int
    pods: list[Pod]

    @property
    def since(self) -> str:
        """When the oldest of the pods was created."""
        return min(pod.metadata.creation_timestamp for pod in self.pods)


def jobs_in_queue_order(cluster: Cluster) -> dict[JobKey, WaitingJob]:
    """Return the jobs that have pending pods; those of one queue are in the order of their positions.

    A job whose queue is closed to its namespace is in nobody's way, and has the position 0. So do the pods of a group
    that does not exist, which are one job by the key of the first.
    """
    positions, lengths = JobPositions(cluster), dict[str, int]()
    pending = [pod for pod in cluster.placements.unbound.values() if cluster.is_pending(pod) and not is_stand_in(pod)]
    found: dict[JobKey, WaitingJob] = {}
    if cluster.jobs.access.is_on:
        for pod in sorted(filter(cluster.jobs.access_refusal, pending), key=lambda pod: pod.rank):
            job = cluster.jobs.job_of(pod)
            found.setdefault(job.key, WaitingJob(job, 0, [])).pods.append(pod)
        pending = list(filterfalse(cluster.jobs.access_refusal, pending))
    keyed = sorted(((positions.sort_key(pod, 0.0), pod) for pod in pending), key=lambda one: _within_its_queue(one[0]))
    reserving = cluster.reservations.terms.items()
    holders = {JobKey(*key) for key, terms in reserving if gathers_room(whole_amounts(terms.demand))}
    queued = cluster.users.in_turns([pod for key, pod in keyed if key.queue != NO_QUEUE], holders)
    of_missing: dict[JobKey, WaitingJob] = {}
    for pod in (*(pod for key, pod in keyed if key.queue == NO_QUEUE), *queued):
        job = cluster.jobs.job_of(pod)
        if _lacks_group(job) and (member := cluster.jobs.membership(pod)):
            of_missing.setdefault(member.job, WaitingJob(job, 0, [])).pods.append(pod)
            continue
        if job.key not in found:
            queue = ordering_queue(cluster, job)
            lengths[queue] = lengths.get(queue, 0) + 1
            found[job.key] = WaitingJob(job, lengths[queue], [])
        found[job.key].pods.append(pod)
    return found | {one.job.key: one for one in of_missing.values()}


def ordering_queue(cluster: Cluster, job: Job) -> str:
    """Return the queue in which the job has its position. Without Queues, all jobs are in one without a name."""
    return job.queue if cluster.queues else NO_QUEUE


def lacks_queue(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod waits for a queue that does not exist here."""
    job, queues = cluster.jobs.job_of(pod), cluster.queues
    is_missing = job.queue not in queues.objects and queues.refusal(job.queue) is not None
    return is_missing and not (job.manager or is_system_pod(pod))


def is_in_no_line(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod has no position, because its group or queue is missing, or that is closed to its namespace."""
    jobs = cluster.jobs
    return lacks_queue(cluster, pod) or jobs.access_refusal(pod) is not None or _lacks_group(jobs.job_of(pod))


def _lacks_group(job: Job) -> bool:
    """Whether the job is only a pod whose group, and so whose queue and priority, are not known yet."""
    return job.fault is not None and job.fault.reason == NOT_CREATED and job.key.kind == LONE_POD


def _within_its_queue(key: JobSortKey) -> tuple[object, ...]:
    # Pods for which a node was made have no queue in their sort key, and so come first.
    return (key.queue != NO_QUEUE, *key[1:])
