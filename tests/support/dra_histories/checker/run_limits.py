"""Judges what a queue's maximum run time refuses, and who is evicted for an overrun or for idleness."""

from collections.abc import Iterator
from math import inf

from dra_histories.checker.books import EDIT_SECONDS, Books, Member

IDLE_MARK_SECONDS = 3600.0
"""For so long at least, the new pods of a job that was evicted as idle may not evict."""


def overrun_faults(books: Books, pod: Member, preemptor: Member) -> Iterator[tuple[str, str]]:
    """Yield what speaks against evicting the pod for an overrun."""
    victim, job = pod.gang.workload, preemptor.gang.workload
    if not books.is_over_maximum(pod):
        if not books.is_late_backfill(pod, preemptor.gang):
            yield "right", "though it is over neither the maximum run time nor an estimate by which it backfilled"
        elif not books.is_preemptible(victim) or (victim.queue == job.queue and victim.priority > job.priority):
            yield "right", "though it needed no estimate to keep its room"
    if job.is_guest or (books.queues and job.queue not in books.queues):
        yield "right", f"for {preemptor.made.pod}, which has no queue"


def idleness_faults(books: Books, pod: Member, preemptor: Member) -> Iterator[tuple[str, str]]:
    """Yield what speaks against evicting the pod for its idleness."""
    victim, job = pod.gang.workload, preemptor.gang.workload
    is_gang = sum(pod.gang.floor.values()) > 1 or not pod.made.gpus
    since = books.idle_since(pod.gang.running if is_gang else [pod])
    if since == inf:
        yield "right", "though not all of its job's GPUs are known to be idle"
    elif books.now < since + books.max_idle_time(victim):
        yield "right", "though it is not over a maximum idle time"
    if job.is_guest or job.queue not in books.queues:
        yield "right", f"for {preemptor.made.pod}, which has no queue"


def return_faults(books: Books, preemptor: Member) -> Iterator[tuple[str, str]]:
    """Yield a fault if the pod evicts although it replaces one that was evicted for its idleness."""
    time = books.idled.get(preemptor.gang, inf)
    if time < preemptor.created_at < time + IDLE_MARK_SECONDS and books.max_idle_time(preemptor.gang.workload) < inf:
        yield "right", f"for {preemptor.made.pod}, which was itself evicted for its idleness"


def overlong_starts(books: Books, pods: list[Member]) -> Iterator[tuple[str, str]]:
    """Yield the pods that are about to start a workload, though it was too long for its queue from the beginning."""
    for pod in pods:
        job = pod.gang.workload
        is_known = books.limited_at.get(job.queue, -inf) + EDIT_SECONDS < pod.created_at
        if is_known and books.is_too_long(pod.gang) and job.workload not in books.started:
            yield "limit", f"{pod.made.pod} starts, though it declares more than the maximum run time"
