"""Finds the evictions after which a service has no ready replica, though nothing that its user wrote asks for that."""

from collections.abc import Iterator, Mapping

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Member, gpus
from dra_histories.checker.services import is_safe, is_up

OUTAGE = "and its service has no ready replica left"


def outages(books: Books, victims: Mapping[Member, ev.Evicted]) -> Iterator[tuple[str, str]]:
    """Yield the victims of one moment that take a service down. The books do not have these evictions yet."""
    for job in dict.fromkeys(one.gang.workload for one in victims if one.gang.workload.serves):
        pods = [one for one in books.pods.values() if one.gang.workload is job]
        left = [one for one in pods if one not in victims]
        own = {one: victims[one] for one in pods if one in victims}
        demanded = [one for one, eviction in own.items() if _is_demanded(books, one, eviction)]
        # A move holds a place, so it does less harm than the preemption that the same workload is entitled to.
        entitled = {_workload_behind(books, own[one]) for one in demanded if own[one].reason == "Preempt"}
        needless = [
            one
            for one, eviction in own.items()
            if one not in demanded
            and not (eviction.reason == ev.MOVED and _workload_behind(books, eviction) in entitled)
        ]
        if not is_up(books, left) and is_up(books, [*left, *needless]):
            yield from (("outage", f"{one.made.pod} is evicted ({victims[one].reason}), {OUTAGE}") for one in needless)


def _workload_behind(books: Books, eviction: ev.Evicted) -> str:
    return books.known[eviction.preemptor].made.workload if eviction.preemptor else ""


def _is_demanded(books: Books, pod: Member, eviction: ev.Evicted) -> bool:
    """Whether the pod goes for a priority that a user has named, or has borrowed its room."""
    if eviction.reason in {ev.STALE, ev.MOVED, ev.DRAINED, ev.IDLE}:
        return eviction.reason == ev.DRAINED or (eviction.reason == ev.IDLE and pod.gang.workload.is_notebook)
    by = books.known[eviction.preemptor].gang
    service, job = pod.gang.workload, by.workload
    if job.is_system:
        return True
    if service.queue not in books.queues:
        return service.names_priority or job.names_priority or job.is_kueues
    if is_safe(books, pod.gang, by, as_only_replica=True):
        return False
    if job.queue == service.queue or books.has_only_cpus(service):
        return True
    queue = books.queues[service.queue]
    held = books.held_for_later(queue) + books.held_for_lost(queue) + gpus(books.below(queue, books.displaced_by(by)))
    return not books.is_within_quota(service, held)
