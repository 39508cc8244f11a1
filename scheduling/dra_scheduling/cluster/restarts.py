"""Whether an evicted pod comes back, and how much of its time is lost.

A pod comes back if its controller replaces it, and its queue admits the replacement. The search for victims, moves for
a waiting job, the removal of nodes and its previews all ask here. Each weighs the loss in its own way: by devices, or
at the price of a node.
"""

from collections.abc import Iterable, Sequence
from enum import Enum
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.cluster.statement import EVICTED_AT, EvictedAs, as_unplaced
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.run_times import last_end, work_since
from dra_scheduling.model.ids import ObjectKey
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


_RISKS = {
    ReturnRisk.NO_CONTROLLER: "has no controller, and would not be recreated",
    ReturnRisk.LAST_RETRY: "could use up the last retry of its Job",
    ReturnRisk.UNKNOWN: "is not known to be recreated",
}
REFUSED_BY_QUEUE = "would not be admitted by its queue again"


class LostPod(NamedTuple):
    """A pod that might not come back. `why` follows its name."""

    key: ObjectKey
    why: str


def first_lost_pod(cluster: Cluster, pods: Sequence[Pod], *, gone: Iterable[Pod] = ()) -> LostPod | None:
    """Return one of the pods that might not come back if all leave. The queues are asked last: that takes a trial."""
    for pod in pods:
        if risk := return_risk(cluster.jobs, (pod,)):
            return LostPod(pod.key, _RISKS[risk])
    return next((LostPod(key, REFUSED_BY_QUEUE) for key in queue_refusals(cluster, pods, gone=gone)), None)


def queue_refusals(
    cluster: Cluster, pods: Sequence[Pod], *, gone: Iterable[Pod] = (), waiting: Iterable[Pod] = ()
) -> dict[ObjectKey, Refusal]:
    """Return why queues would refuse the replacements of these placed pods, which leave together and ask in this order.

    The `gone` pods leave too, and do not ask. The `waiting` pods ask first, unless they are behind in line. A ceiling
    that only some devices exceed refuses nobody here: whoever looks for the new place has to keep within it.
    """
    ours = [pod for pod in pods if cluster.jobs.is_ours(pod)] if cluster.queues else []
    found = {pod.key: refusal for pod in ours if (refusal := cluster.blocked.checks.of_policy(as_unplaced(pod)))}
    if not (asking := [pod for pod in ours if pod.key not in found and is_bounded_by_queue(cluster, pod)]):
        return found
    ahead, limits = _ahead_of(cluster, asking, waiting), cluster.limits
    with cluster.statement() as statement, cluster.clock.starting_at(is_move=True), limits.as_replacements(asking):
        for pod in (*gone, *ours):
            if (known := cluster.pod(pod.key)) is not None and known.metadata.uid == pod.metadata.uid:
                statement.evict(pod, EvictedAs.GONE)
        # Pods without a ceiling use no quota, and share no limit with the others.
        again = [statement.requeue(pod) for pod in asking]
        for pod in ahead:
            if not isinstance(limits.verdict(pod), Refusal):
                limits.plan(pod, {})
        for pod in again:
            if isinstance(verdict := limits.verdict(pod), Refusal):
                found[pod.key] = verdict
            else:
                limits.plan(pod, {})
    return found


def is_bounded_by_queue(cluster: Cluster, pod: Pod) -> bool:
    """Whether the pod's queue may have no room for it, or for its replacement."""
    if not (cluster.queues and cluster.jobs.is_ours(pod)):
        return False
    job = cluster.jobs.job_of(waiting := as_unplaced(pod))
    return cluster.limits.has_ceiling(waiting, job) or cluster.queues.refusal(job.queue) is not None


def waiting_under_ceilings(cluster: Cluster) -> list[Pod]:
    """Return the pending pods that could take the quota or limit that an evicted pod frees, in their order."""
    pending = filter(cluster.is_pending, cluster.placements.unbound.values()) if cluster.queues else ()
    return sorted(filter(cluster.limits.has_ceiling, pending), key=cluster.jobs.rank_in_line)


def _ahead_of(cluster: Cluster, pods: Sequence[Pod], waiting: Iterable[Pod]) -> list[Pod]:
    """Return the waiting pods that may get their turn before a replacement, and share a queue or ancestor with it.

    A replica that takes the turn of an equal one is no loss.
    """
    jobs, tree = cluster.jobs, cluster.queues
    created = (replace(pod, metadata=replace(pod.metadata, creation_timestamp=EVICTED_AT)) for pod in pods)
    last = max(jobs.rank_in_line(as_unplaced(pod)) for pod in created)
    leaves = {jobs.job_of(pod).queue for pod in pods}
    shared = {queue for leaf in leaves for queue in tree.path(leaf)}
    services = {pod.metadata.controller for pod in pods if jobs.is_stateless(pod)} - {None}

    def is_ahead(pod: Pod) -> bool:
        queue = jobs.job_of(pod).queue
        return jobs.rank_in_line(pod) < last if leaves == {queue} else not shared.isdisjoint(tree.path(queue))

    return [pod for pod in waiting if pod.metadata.controller not in services and is_ahead(pod)]


def return_risk(jobs: JobIndex, pods: Sequence[Pod]) -> ReturnRisk | None:
    """Return why these pods might not be replaced, or at a cost to their workload; None if they surely are."""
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
