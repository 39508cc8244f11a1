"""Placeholders go for any higher priority, so they use up no quota when such a job's rights are judged."""

from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.queues.amounts import Amounts


def placeholder_charges(charges: ClusterCharges, priority: int) -> dict[str, Amounts]:
    """Return, by queue, the `staying` charges of the placeholders below a priority."""
    placements, jobs = charges.sources.placements, charges.sources.jobs
    if not placements.of_negative_priority:
        return {}
    pods = (placements.pods.get(key) for key in sorted(placements.of_negative_priority))
    placed = (pod for pod in pods if pod and placements.takes_room(pod.metadata.uid))
    lower = [pod for pod in placed if (job := jobs.job_of(pod)).is_placeholder and job.priority < priority]
    return charges.freed_by(lower) if lower else {}
