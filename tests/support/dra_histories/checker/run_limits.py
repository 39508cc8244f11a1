"""Judges what a queue's maximum run time refuses and evicts."""

from collections.abc import Iterator
from math import inf

from dra_histories.checker.books import EDIT_SECONDS, Books, Member


def overrun_faults(books: Books, pod: Member, preemptor: Member) -> Iterator[tuple[str, str]]:
    """Yield what speaks against evicting the pod for an overrun."""
    start, limit = pod.run
    if books.now + EDIT_SECONDS < start + max(limit, books.max_run_time(pod.gang.workload)):
        yield "right", "though it is exempt from the maximum run time, or within it"
    if preemptor.gang.workload.queue not in books.queues:
        yield "right", f"for {preemptor.made.pod}, which has no queue"


def overlong_starts(books: Books, pods: list[Member]) -> Iterator[tuple[str, str]]:
    """Yield the pods that are about to start a workload, though it was too long for its queue from the beginning."""
    for pod in pods:
        job = pod.gang.workload
        is_known = books.limited_at.get(job.queue, -inf) + EDIT_SECONDS < pod.created_at
        if is_known and books.is_too_long(pod.gang) and job.workload not in books.started:
            yield "limit", f"{pod.made.pod} starts, though it declares more than the maximum run time"
