"""Whether an evicted pod comes back, and how much of its time is lost.

The search for victims, moves for a waiting job and the consolidation of nodes all ask here. Each weighs the answer in
its own way: by devices, or at the price of a node.
"""

from collections.abc import Iterable, Sequence
from enum import Enum
from math import inf

from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.run_times import last_end, work_since
from dra_scheduling.model.pods import DEFAULT_GRACE_SECONDS, Pod

RESTART_SECONDS = 1_800
"""What even a pod loses that has just started: it is stopped, waits, starts again, and loads its data."""
LONGEST_GRACE_SECONDS = 365 * 86_400
"""A longer grace period counts as this one, so that its end is a date that can be written."""


class ReturnRisk(Enum):
    """Why a pod is not evicted only to run elsewhere. Each value is how messages describe such pods."""

    NO_CONTROLLER = "without a controller"
    LAST_RETRY = "could use up the last retry of its Job"
    UNKNOWN = "not known to be recreated"


def return_risk(jobs: JobIndex, pods: Sequence[Pod]) -> ReturnRisk | None:
    """Return why these pods might not come back, or at a cost to their workload; None if they surely do."""
    if any(pod.metadata.controller is None for pod in pods):
        return ReturnRisk.NO_CONTROLLER
    if all(map(jobs.keeps_a_retry, pods)) and not any(map(jobs.is_vital, pods)):
        return None
    return ReturnRisk.LAST_RETRY if all(map(jobs.comes_back, pods)) else ReturnRisk.UNKNOWN


def survives_eviction(jobs: JobIndex, pod: Pod, job: Job) -> bool:
    """Whether the pod's workload goes on, if only with its last retry. A gang's Job needs a retry for each member."""
    return jobs.comes_back(pod) if job.is_gang else jobs.is_replaced(pod) and not jobs.is_vital(pod)


def loses_work_since(jobs: JobIndex, pod: Pod, began: float | None = None) -> float:
    """Return since when the pod's work would have to be done again. Infinite before its start, and for a service.

    `began` is its `work_since`, if the caller has that already.
    """
    if jobs.is_stateless(pod):
        return inf
    return work_since(jobs, pod, inf) if began is None else began


def seconds_lost(pod: Pod, since: float, now: float) -> int:
    """Return the time since `loses_work_since`, that of the restart, and that of an unusually slow end."""
    grace = pod.spec.termination_grace_period_seconds
    slow = min(grace, LONGEST_GRACE_SECONDS) if grace and grace > DEFAULT_GRACE_SECONDS and pod.spec.node_name else 0
    return RESTART_SECONDS + slow + int(max(now - since, 0))


def seconds_left(jobs: JobIndex, pods: Iterable[Pod], now: float) -> float:
    """Return when the last of these pods ends by itself, after which a move gains nothing; infinite if unknown."""
    end = last_end(jobs, pods, now)
    # Nobody knows when a pod ends that is past its estimate.
    return inf if end is None or end.time < now else end.time - now
