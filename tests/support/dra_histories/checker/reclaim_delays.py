"""A new preemptible job spares victims that would lose far more than it gains, for half an hour and no longer."""

from collections.abc import Iterable

from dra_histories.checker.books import Books, Gang, Member, gpus
from dra_histories.checker.services import is_safe_in_quota

BOUND_SECONDS, RESTART_SECONDS, COSTLY_SECONDS = 1800.0, 300.0, 3 * 3600.0
MARGIN_SECONDS = 300.0
"""A gang may be so much older than its first pod, and a pod may start so long after it was bound."""


def may_spare(books: Books, gang: Gang, asked: float) -> bool:
    """Whether the job's delay may still last, and the pods of other queues have enough to lose."""
    job, pending = gang.workload, [one for one in gang.members if not one.node and not one.is_leaving]
    if not pending or gang.is_in_part or job.queue not in books.queues or not books.is_preemptible(job):
        return False
    if books.now > min(one.created_at for one in pending) + BOUND_SECONDS:
        return False
    others = (one for one in books.pods.values() if one.runs and one.gang.workload.queue != job.queue)
    exposed = (one for one in others if books.is_preemptible(one.gang.workload))
    return _lost(exposed, books.now + 1) >= COSTLY_SECONDS * (asked or 1)


def must_spare(books: Books, gang: Gang, victims: Iterable[Member]) -> bool:
    """Whether the job is surely within its delay, and these victims of its reclaim are surely costly."""
    job = gang.workload
    pods = [one for one in books.known.values() if one.gang.workload is job]
    is_new = not any(one.node for one in pods) and not (gang.needs.later or job.child_gpus)
    if not is_new or job.is_system or not books.is_preemptible(job) or is_safe_in_quota(books, job):
        return False
    is_early = books.now + MARGIN_SECONDS < min(one.created_at for one in pods) + BOUND_SECONDS
    return is_early and _lost(victims, books.now - MARGIN_SECONDS) > COSTLY_SECONDS * max(gpus(pods), len(pods))


def _lost(pods: Iterable[Member], now: float) -> float:
    return sum(one.made.gpus * (max(now - one.bound_at, 0) + RESTART_SECONDS) for one in pods)
