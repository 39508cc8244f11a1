"""What the eviction of one pod does to its workload. This orders victims of equal priority."""

from enum import IntEnum

from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.pods import Pod


class Harm(IntEnum):
    """The least first. Several pods together can cause an outage that none does alone, which `ServiceOutages` finds."""

    RESTART = 0
    UNREADY_REPLICA = 1
    FEWER_REPLICAS = 2
    END = 3
    OUTAGE = 4


def harm_of(jobs: JobIndex, pod: Pod, job: Job) -> Harm:
    """Return the harm of evicting a running pod. A gang's Job needs a retry for each member."""
    if (replica := jobs.services.replica_of(pod)) is not None:
        if replica.service in jobs.rollouts.mixed and not jobs.services.is_ready(replica):
            return Harm.UNREADY_REPLICA
        return Harm.OUTAGE if pod.key in jobs.services.indispensable(replica.service) else Harm.FEWER_REPLICAS
    if not (pod.metadata.owner_references or pod.metadata.labels):
        return Harm.END
    is_back = jobs.comes_back(pod) if job.is_gang else jobs.is_replaced(pod) and not jobs.is_vital(pod)
    return Harm.RESTART if is_back else Harm.END
