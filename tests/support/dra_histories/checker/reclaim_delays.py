"""With a reclaim delay, a new job above its quota spares victims that would lose far more than it gains."""

from collections.abc import Iterable

from dra_histories.checker.books import Books, Gang, Member, gpus
from dra_histories.checker.promise.quotas import Quotas
from dra_histories.checker.services import is_safe_in_quota

RESTART_SECONDS, COSTLY_SECONDS = 300.0, 3 * 3600.0
MARGIN_SECONDS = 300.0
"""A gang may be so much older than its first pod, and a pod may start so long after it was bound."""


def may_spare(books: Books, gang: Gang, asked: float) -> bool:
    """Whether the job's delay may still last, and the pods of other queues have enough to lose."""
    if not books.reclaim_delay:
        return False
    job, pending = gang.workload, [one for one in gang.members if not one.node and not one.is_leaving]
    if not pending or gang.is_in_part or job.queue not in books.queues or not books.is_preemptible(job):
        return False
    if books.now > min(one.created_at for one in pending) + books.reclaim_delay:
        return False
    quotas, placed = Quotas(books), [one for one in books.pods.values() if one.node or one.is_nominated]
    needed = {pool: quotas.used(pool, placed) + quotas.held(pool) + asked for pool in quotas.pools(job)}
    if asked and quotas.has_own(job) and all(amount <= quotas.least[pool] for pool, amount in needed.items()):
        return False
    others = (one for one in books.pods.values() if one.runs and one.gang.workload.queue != job.queue)
    exposed = (one for one in others if books.is_preemptible(one.gang.workload))
    return _lost(exposed, books.now + 1) >= COSTLY_SECONDS * (asked or 1)


def must_spare(books: Books, gang: Gang, victims: Iterable[Member]) -> bool:
    """Whether the job is surely above its quota and within its delay, and these victims are surely costly."""
    if not (books.reclaim_delay and _is_above_quota(books, gang)):
        return False
    job = gang.workload
    pods = [one for one in books.known.values() if one.gang.workload is job]
    is_new = not any(one.node for one in pods) and not (gang.needs.later or job.child_gpus)
    if not is_new or job.is_system or not books.is_preemptible(job) or is_safe_in_quota(books, job):
        return False
    is_early = books.now + MARGIN_SECONDS < min(one.created_at for one in pods) + books.reclaim_delay
    return is_early and _lost(victims, books.now - MARGIN_SECONDS) > COSTLY_SECONDS * max(gpus(pods), len(pods))


def _is_above_quota(books: Books, gang: Gang) -> bool:
    """Whether even its smallest start does not fit the quota beside the pods that it cannot preempt."""
    job, quotas = gang.workload, Quotas(books)
    least = sum(sorted(one.made.gpus for one in gang.members)[: max(sum(gang.needs.minimum.values()), 1)])
    staying = (one for one in books.pods.values() if one.runs and not books.outranks(job, one.gang.workload))
    return quotas.has_own(job) and quotas.used(job.queue, staying) + least > quotas.most[job.queue]


def _lost(pods: Iterable[Member], now: float) -> float:
    return sum(one.made.gpus * (one.worked(now) + RESTART_SECONDS) for one in pods)
