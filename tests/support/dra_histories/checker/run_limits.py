"""Judges what a queue's maximum run time refuses, and who is evicted for an overrun."""

from collections.abc import Iterator
from math import inf

from dra_histories.checker.books import EDIT_SECONDS, Books, Member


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


def overlong_starts(books: Books, pods: list[Member]) -> Iterator[tuple[str, str]]:
    """Yield the pods that are about to start a workload, though it was too long for its queue from the beginning."""
    for pod in pods:
        job = pod.gang.workload
        is_known = books.limited_at.get(job.queue, -inf) + EDIT_SECONDS < pod.created_at
        if is_known and books.is_too_long(pod.gang) and job.workload not in books.started:
            yield "limit", f"{pod.made.pod} starts, though it declares more than the maximum run time"
