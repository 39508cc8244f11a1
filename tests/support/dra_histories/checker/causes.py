"""Judges the recorded cause of each eviction: it must be true, and for a job within its quota on the short list.

Only that list comes from the scheduler. The causes that need no other job, and the run times, are their own right, so
`rights.py` judges their truth, and `removals.py` that of a node's drain.
"""

from collections import Counter
from collections.abc import Iterator

from dra_histories.checker import events as ev
from dra_histories.checker.books import Books, Gang, Member, gpus
from dra_histories.checker.replacements import refusal
from dra_histories.checker.shortage import missing_nodes
from dra_scheduling.model.eviction_causes import WITHIN_QUOTA

Faults = Iterator[tuple[str, str]]


def charged_before_last(books: Books, queue: ev.QueueSet, account: str, by: Gang, lost: Counter[Gang]) -> float:
    """Return the most that the queue is charged when it has lost these GPUs of all jobs but the largest."""
    charged = books.charged(queue, account) + books.held_for_later(queue) + books.held_for_lost(queue)
    lost = lost.copy()
    # A promised job is a victim like any other, but its withdrawal is told before the evictions.
    for one in books.below(queue, books.displaced_by(by), account):
        if books.is_preemptible(one.gang.workload):
            charged += one.made.gpus
            lost[one.gang] += one.made.gpus
    return charged - lost.total() + max(lost.values(), default=0)


class Causes:
    """The evictions of one moment, which the books do not have yet."""

    def __init__(self, books: Books, evicted: list[ev.Evicted]) -> None:
        self._books = books
        self._victims = {books.pods[one.pod]: one for one in evicted}

    def faults(self) -> Faults:
        """Yield the invariants that are broken, each with a sentence."""
        for pod, eviction in self._victims.items():
            for invariant, why in self._of(pod, eviction):
                yield invariant, f"{eviction.pod} is evicted ({eviction.reason}), though {why}"

    def _of(self, pod: Member, eviction: ev.Evicted) -> Faults:
        by = self._books.known.get(eviction.preemptor)
        if eviction.reason not in WITHIN_QUOTA and self._is_within_quota(pod, by.gang if by else pod.gang):
            yield "cause", "it is within its quota, and that cause is not on the list"
        if by is None:
            return
        match eviction.reason:
            case ev.PREEMPT:
                yield from self._preempted(pod.gang.workload, by.gang.workload, eviction.detail)
            case ev.RECLAIM:
                yield from self._reclaimed(pod, by.gang, eviction.detail)
            case ev.MISSING_NODES:
                yield from self._for_missing_nodes(pod, eviction, by.gang.workload)
            case ev.MOVED:
                moved = [one for one, its in self._victims.items() if its.reason == ev.MOVED]
                if why := refusal(self._books, pod, moved, self._victims):
                    yield "refused", why

    def _has_quota(self, pod: Member) -> bool:
        """Whether a written quota of GPUs can cover it. None covers placeholders."""
        job = pod.gang.workload
        queue = self._books.queues.get(job.queue)
        return bool(queue and queue.quota != ev.UNLIMITED and job.priority >= 0 and gpus(pod.gang.running))

    def _is_within_quota(self, pod: Member, by: Gang) -> bool:
        books = self._books
        return self._has_quota(pod) and all(
            charged_before_last(books, queue, account, by, Counter()) <= books.quota(queue, account)
            for queue in books.path(pod.gang.workload.queue)
            for account in books.accounts_of(pod.gang.running)
        )

    def _preempted(self, victim: ev.Submitted, job: ev.Submitted, detail: str) -> Faults:
        """The record says that a higher priority needed the room, or a service of the same queue."""
        is_own = job.queue == victim.queue
        if job.priority + (job.serves and is_own and detail != ev.PRIORITY) <= victim.priority:
            yield "cause", f"the priority of {job.workload} is not higher"
        elif {job.queue, victim.queue} <= self._books.queues.keys() and not is_own and victim.priority >= 0:
            yield "cause", f"{job.workload} is of another queue, where no priority counts"
        elif not {ev.SERVICE: job.serves, ev.CRITICAL_POD: job.is_system}.get(detail, True):
            yield "cause", f"{job.workload} is no {detail}"

    def _reclaimed(self, pod: Member, by: Gang, detail: str) -> Faults:
        """The record says that its queue had borrowed, or a parent. That is so until their last reclaimed job goes."""
        books, victim = self._books, pod.gang.workload
        path = books.path(victim.queue)
        borrowers = {ev.BORROWED: path[:1], ev.PARENT_BORROWED: path[1:]}.get(detail, path)
        if victim.queue == by.workload.queue:
            yield "cause", f"{by.workload.workload} is of the same queue"
        elif self._has_quota(pod) and not any(
            charged_before_last(books, queue, account, by, self._reclaimed_of(queue, account))
            > books.quota(queue, account)
            for queue in borrowers
            for account in books.accounts_of(pod.gang.running)
        ):
            yield (
                "cause",
                f"its GPUs are within the quota of {' and '.join(one.name for one in borrowers) or 'its queue'}",
            )

    def _reclaimed_of(self, queue: ev.QueueSet, account: str) -> Counter[Gang]:
        books, lost = self._books, Counter[Gang]()
        for one in books.below(queue, self._victims, account):
            if self._victims[one].reason == ev.RECLAIM and account in books.accounts_of([one]):
                lost[one.gang] += one.made.gpus
        return lost

    def _for_missing_nodes(self, pod: Member, eviction: ev.Evicted, job: ev.Submitted) -> Faults:
        gang, missing = pod.gang, {one.name for one in missing_nodes(self._books)}
        if not missing:
            yield "cause", "no node is missing"
        elif eviction.nodes is not None and not (eviction.nodes and missing >= {*eviction.nodes}):
            named = " ".join(eviction.nodes) or "no node"
            yield "cause", f"its record names {named}, while {' '.join(sorted(missing))} is missing"
        if not job.serves or job.queue == gang.workload.queue:
            yield "cause", f"{job.workload} is no service of another queue"
        left = [one for one in gang.running if one not in self._victims]
        if sum(gang.floor.values()) > 1 and not left:
            yield "missing", "that stops its gang"
        elif gang.workload.is_bare:
            yield "missing", "nobody replaces it"
        elif why := refusal(self._books, pod, [pod], self._victims):
            yield "missing", why
