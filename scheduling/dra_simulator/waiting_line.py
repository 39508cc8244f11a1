"""The jobs that wait in each queue, in the order in which the scheduler tries them."""

from typing import NamedTuple

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.order import NO_QUEUE, JobPositions
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.pods import Pod


class WaitingJob(NamedTuple):
    """A job with its pending pods. `position` counts from 1 in its queue, or in the cluster if that has no Queues.

    It is 0 where the jobs ahead, and the PriorityClasses, may be hidden from the user.
    """

    job: Job
    position: int
    pods: list[Pod]

    @property
    def since(self) -> str:
        """When the oldest of the pods was created."""
        return min(pod.metadata.creation_timestamp for pod in self.pods)


def waiting_line(cluster: Cluster) -> dict[JobKey, WaitingJob]:
    """Return the jobs that have pending pods; those of one queue are in the order of their positions."""
    positions, lengths = JobPositions(cluster), dict[str, int]()
    found: dict[JobKey, WaitingJob] = {}
    for pod in sorted(cluster.pending(), key=lambda pod: _within_its_queue(positions, pod)):
        job = cluster.jobs.job_of(pod)
        if job.key not in found:
            queue = job.queue if cluster.queues else NO_QUEUE
            lengths[queue] = lengths.get(queue, 0) + 1
            found[job.key] = WaitingJob(job, lengths[queue], [])
        found[job.key].pods.append(pod)
    return found


def _within_its_queue(positions: JobPositions, pod: Pod) -> tuple[object, ...]:
    # Pods for which a node was made have no queue in their turn, and so come first.
    turn = positions.turn(pod, 0.0)
    return (turn.queue != NO_QUEUE, *turn[1:])
