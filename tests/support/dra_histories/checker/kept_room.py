"""Judges a job that has room but for reservations. It may be kept out only if it could delay a job that goes first."""

from collections.abc import Iterable, Mapping
from math import ceil, inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, fits, is_allowed, is_in_quota, may_start, min_runtime
from dra_histories.checker.books import Books, Member, gpus
from dra_histories.checker.promise.quotas import REMAINDER, Quotas, has_models
from dra_histories.checker.reclaim_delays import may_spare
from dra_histories.checker.room import contested_nodes
from dra_histories.checker.services import is_safe_in_quota, may_surge, safe_pods

MARGIN_SECONDS = 300.0
"""A job that ends so long before the awaited pods surely delays nobody."""


class KeptRoom:
    """`holders` has the other jobs that reserve, by node."""

    def __init__(self, books: Books, ask: Ask, staying: list[Member], holders: Mapping[str, Ask]) -> None:
        self._books, self._ask, self._staying = books, ask, staying
        self._holders = holders
        self._rightful = {node: one for node, one in holders.items() if self._could_delay(one)}

    def deadlocked(self) -> Ask | None:
        """Return a holder that cannot start before the job's driver has ended."""
        if self._ask.driver is None:
            return None
        staying = [self._ask.driver, *filter(self._books.is_endless, self._staying)]
        holders = (one._replace(opened_by=inf) for one in self._holders.values())
        return next((one for one in holders if not self._may_start(one, staying)), None)

    def is_in_vain(self, closed: Mapping[str, float]) -> bool:
        """Whether the job fits beside all that the holders need whom it could delay."""
        books, ask = self._books, self._ask
        kept = {node: self._most_taken(one, node) for node, one in self._rightful.items()}
        kept |= kept_models(books, ask, self._rightful.values(), self._staying)
        has_quota = not any(takes_queue_room(books, ask, one, self._staying) for one in self._rightful.values())
        return has_quota and fits(books, ask, self._staying, {**kept, **closed})

    def _could_delay(self, holder: Ask) -> bool:
        """Whether the holder goes first, can be expected to start, and might start later if the job ran."""
        books, job = self._books, self._ask.job
        if goes_first(books, self._ask, holder, self._staying):
            return False
        if may_spare(books, holder.gang, sum(holder.sizes)):
            return True
        is_protected = job.budget or min_runtime(books, job, holder.job) or books.is_spared(job.workload)
        is_protected = is_protected or is_safe_in_quota(books, job) or self._evicts_nobody(holder)
        if (books.outranks(holder.job, job) or self._stays_reclaimable(holder)) and not is_protected:
            return False
        staying = [one for one in self._staying if one.runs and (books.is_endless(one) or self._outlasts(one))]
        staying = [one for one in staying if not self._may_lose(one, holder)]
        # It may await the end of a maintenance, like that of a pod.
        is_known = job.declared and not job.child_gpus
        opened_by = books.now + job.declared + MARGIN_SECONDS if is_known else inf
        return self._may_start(holder._replace(opened_by=opened_by), staying)

    def _evicts_nobody(self, holder: Ask) -> bool:
        """Whether it has lost that right, or only a rollout lets it exceed the quota, for which it takes idle room."""
        books = self._books
        is_surge = may_surge(books, holder.job) and not is_allowed(books, holder, safe_pods(books, self._staying))
        return is_surge or books.has_yielded(holder.job)

    def _may_start(self, holder: Ask, staying: list[Member]) -> bool:
        """In a rollout any revision may be the one that stays. Each may borrow if it fits the quota by itself."""
        books, job, own = self._books, holder.job, {one.made.revision for one in holder.gang.members}
        others = [one for one in staying if one.gang.workload is not job or one.made.revision in own]
        surges = may_surge(books, job) and is_allowed(books, holder, others)
        return may_start(books, holder._replace(is_borrowing=surges), staying)

    def _stays_reclaimable(self, holder: Ask) -> bool:
        """Whether the holder can reclaim from the job, whichever other pods end meanwhile."""
        books, ask = self._books, self._ask
        side = [one for one in books.path(ask.job.queue) if one not in books.path(holder.job.queue)]
        quotas = [one.quota for one in side]
        if ask.job.is_guest and not has_models(books) and holder.job.queue in Quotas(books).most:
            quotas = [Quotas(books).most[REMAINDER]]
        if not quotas or not self._may_reclaim(holder, ask.job) or max(quotas) >= min(ask.sizes):
            return False
        return is_in_quota(books, holder, [one for one in self._staying if self._may_start(holder, [one])])

    def _outlasts(self, pod: Member) -> bool:
        """Whether the pod declares that it ends well after the job would, if that started now."""
        job, declared = self._ask.job, pod.gang.workload.declared
        is_known = bool(declared and job.declared) and not (pod.gang.needs.later or job.child_gpus)
        return is_known and pod.bound_at + declared > self._books.now + job.declared + MARGIN_SECONDS

    def _may_lose(self, pod: Member, holder: Ask) -> bool:
        """Whether the holder might evict the pod once the rest of its room is free."""
        return self._books.outranks(holder.job, pod.gang.workload) or self._may_reclaim(holder, pod.gang.workload)

    def _may_reclaim(self, holder: Ask, victim: ev.Submitted) -> bool:
        """Whether the holder could reclaim from the job if the quotas allowed it. Nobody is evicted for Kueue's."""
        is_outside = holder.job.is_kueues or holder.job.is_guest
        return not is_outside and victim.queue != holder.job.queue and self._books.is_preemptible(victim)

    def _most_taken(self, holder: Ask, node: str) -> float:
        """Return the most GPUs that the holder could take of a node; all of it, if they may compete for CPUs."""
        # While nobody knows which pod frees them first, a holder leaves over no CPUs at all.
        there = [one for one in self._staying if one.node == node and one.gang.workload.cpus]
        if holder.job.cpus and (self._ask.job.cpus or there[1:]):
            return inf
        sizes, room = [ceil(one) for one in holder.sizes if one], self._books.nodes.get(node)
        if room is None or len({*sizes}) != 1:
            return sum(sizes)
        return min(room.gpus // sizes[0], len(sizes)) * sizes[0]


def goes_first(books: Books, ask: Ask, holder: Ask, staying: list[Member]) -> bool:
    """Whether the job comes before the holder: by its priority, or by a quota of which the holder has too little."""
    job, queue = ask.job, books.queues.get(holder.job.queue)
    if job.is_system or job.queue == holder.job.queue:
        return job.priority > holder.job.priority
    # The children of a driver are not asked for yet.
    is_borrower = queue is not None and sum(holder.sizes) - holder.job.child_gpus > queue.quota
    is_borrower |= queue is not None and books.has_only_cpus(holder.job) and books.is_preemptible(holder.job)
    return is_borrower and job.queue in books.queues and is_in_quota(books, ask, staying)


def kept_models(books: Books, ask: Ask, holders: Iterable[Ask], staying: list[Member]) -> dict[str, float]:
    """Return as closed the nodes on which the job would take what a holder needs of a model's limit."""
    found = (contested_nodes(books, ask.gang, sum(ask.sizes), one.gang, sum(one.sizes), staying) for one in holders)
    return {node: inf for nodes in found for node in nodes}


def takes_queue_room(books: Books, ask: Ask, holder: Ask, staying: list[Member]) -> bool:
    """Whether the job would take what the holder needs of a limit, or of the quota that it has against other queues."""
    if not books.share_a_queue(ask.job, holder.job):
        return False
    if not (is_allowed(books, ask, staying, holder) and is_allowed(books, holder, staying, ask)):
        return True
    queue = books.queues[holder.job.queue]
    if ask.job.queue != queue.name or not (holder.gang.was_passed or may_spare(books, holder.gang, sum(holder.sizes))):
        return False
    endless = [one for one in staying if books.is_endless(one) and not books.outranks(holder.job, one.gang.workload)]
    room = queue.quota - sum(holder.sizes)
    return gpus(books.below(queue, endless)) <= room < gpus(books.below(queue, staying)) + sum(ask.sizes)
