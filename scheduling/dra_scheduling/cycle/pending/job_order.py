"""Hands out ready pods in the order of their queues and jobs.

Every decision changes a queue's dominant share, so pods are handed out one at a time, from one heap per queue.
A cluster without Queues and groups needs none of this, and is served in batches from the scheduling queue.
"""

from collections.abc import Callable, Container, Generator, Iterable, Iterator

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.pending.queue_state import EntryState, QueueEntry
from dra_scheduling.cycle.pending.scheduling_queue import JobHeap, SchedulingQueue
from dra_scheduling.cycle.pending.sort_keys import NO_QUEUE, JobPositions, JobSortKey, SortKey, sort_key_of, sorted_pods
from dra_scheduling.cycle.pending.user_turns import Turn, UserHeap, turn_of, with_pod
from dra_scheduling.cycle.search_policy import is_far_behind
from dra_scheduling.jobs.job import GUEST_QUEUE
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts
from dra_scheduling.queues.fair_shares import ShareTable
from dra_scheduling.queues.queue_order import ServingOrder, reclaims_from_guest
from dra_scheduling.queues.users import User

EARLY_REFUSALS = 20
"""After so many pods were tried ahead of their time and refused, one `take` tries no more of them."""
_Head = tuple[JobSortKey, str]
"""The sort key and the UID of the first pod of a heap."""


class JobOrder:
    """The ready pods by queue.

    A pod that was refused often waits a moment before its next try. If pods that rank behind it are ready meanwhile,
    it is tried early: otherwise a queue that keeps submitting would get every device that becomes free.
    Once one is refused, the others of its queue and user only go ahead of that queue's pods of lower priority.
    """

    def __init__(self, cluster: Cluster, queue: SchedulingQueue, deferred: Callable[[], int] = int) -> None:
        """`deferred` returns how many pods await a search in the background."""
        self._cluster, self._deferred = cluster, deferred
        self._queue = queue
        self._ready, self._delayed = queue.ready_by_queue, queue.delayed_by_queue
        self._positions = JobPositions(cluster)
        self._refused_early: dict[str, set[User | None]] = {}
        """By queue, the users with such a refusal; None for all of the queue."""
        self._early_refusals = 0
        self._steady: set[int] = set()
        """The tickets of lone pods whose place was checked in this call: decisions about others do not move them."""
        self._touched = queue.touched_queues
        """The queues whose next job the serving order may not know."""
        self._serving: ServingOrder | None = None
        self._serving_terms, self._mark = (0, False), 0
        self.pods_left = 0
        """How many pods the last `take` has left of its limit."""

    def take(self, now: float, limit: int, decided: Container[str]) -> Generator[Pod]:
        """Yield up to `limit` pods; decide each before asking for the next, and close the generator to stop early.

        `decided` are the UIDs of the pods that have an outcome by now, such as the gang of an earlier pod.
        """
        self.pods_left = limit
        if not (self._ready or _has_queues_or_groups(self._cluster)):
            yield from self._in_batch(now)
            return
        if len(self._touched) > len(self._queue) + len(self._cluster.queues):
            # The set is not read while only one queue has pods, and labels can name any number of queues. It would grow
            # without a limit.
            self._touched.clear()
            self._serving = None
        self._positions, self._refused_early = JobPositions(self._cluster, self._queue.arrival_or_zero), {}
        self._early_refusals = 0
        try:
            yield from self._in_order(now, decided)
        finally:
            self._steady.clear()

    def _in_order(self, now: float, decided: Container[str]) -> Iterator[Pod]:
        self._sort_in(now)
        for sort_key, uid in self._heads_in_order(decided):
            entry = self._queue[uid]
            is_early = entry.state is EntryState.WAITING
            yield from self._queue.pop_these((uid,))
            self._positions.decided(entry.pod)
            self._sort_in(now)
            if is_early and self._cluster.is_pending(entry.pod):
                self._early_refusals += 1
                users = self._refused_early.setdefault(sort_key.queue, set())
                users.add(self._cluster.users.user_of(entry.pod) if len(users) < EARLY_REFUSALS else None)
            else:
                self.pods_left -= 1
            if self.pods_left <= 0 or not self._queue.ready:
                return

    def _in_batch(self, now: float) -> Iterator[Pod]:
        queue = self._queue
        batch = sorted_pods(self._cluster, queue.pop(now, self.pods_left), queue.arrival_or_zero)[::-1]
        try:
            while batch and self.pods_left:
                ready = queue.ready
                yield batch.pop()
                self.pods_left -= 1
                if queue.ready > ready:
                    # The attempt has woken the next job of its set. Less important pods of the batch would go before
                    # it.
                    batch += queue.pop(now, queue.ready - ready)
                    batch = sorted_pods(self._cluster, batch, queue.arrival_or_zero)[::-1]
        finally:
            queue.requeue(reversed(batch), now)

    def _sort_in(self, now: float) -> None:
        for entry in self._queue.drain(now):
            self._push(entry, entry.job_turn or self._positions.sort_key(entry.pod, entry.arrived))

    def _push(self, entry: QueueEntry, sort_key: JobSortKey) -> None:
        entry.job_turn = sort_key
        self._touched.add(sort_key.queue)
        heaps = self._ready if entry.state is EntryState.READY else self._delayed
        shares, queue = self._cluster.users, sort_key.queue
        user = shares.user_of(entry.pod) if queue else None
        heaps[queue] = with_pod(heaps.get(queue), shares, entry.uid, sort_key, user)

    def _turn(self, head: _Head) -> tuple[Turn, str]:
        shares, (key, uid) = self._cluster.users, head
        return turn_of(shares, key, shares.user_of(self._queue[uid].pod)), uid

    def _heads_in_order(self, decided: Container[str]) -> Iterator[_Head]:
        """Yield the next pod each time. A guest has no share, so it is compared with the queues' next pod."""
        for head in self._heads_of_queues(decided):
            guest = self._next_of(GUEST_QUEUE, decided)
            yield guest if guest and self._goes_before(guest, head) else head
        while self._queue.ready and (guest := self._next_of(GUEST_QUEUE, decided)):
            yield guest

    def _goes_before(self, guest: _Head, head: _Head) -> bool:
        """Whether the guest has the better rank, and the other pod would not reclaim its place at once."""
        cluster = self._cluster
        if not self._plain_rank(guest) < self._plain_rank(head):
            return False
        if head[0].queue == NO_QUEUE or not cluster.queues.remainder.written:
            return True
        table = cluster.shares.current()
        return not reclaims_from_guest(table, head[0].queue, self._demand_of(head), self._demand_of(guest))

    def _heads_of_queues(self, decided: Container[str]) -> Iterator[_Head]:
        while head := self._head(self._ready, NO_QUEUE, decided):
            yield head
        if not self._queue.ready or not self._ready:
            return
        if len(self._ready) == 1 and self._delayed.keys() <= self._ready.keys():
            (only,) = self._ready
            while head := self._next_of(only, decided):
                yield head
            return
        table = self._cluster.shares.current()
        serving = self._serving_order(table, decided)
        while (queue := serving.first()) is not None:
            # A queue may have nothing to offer in this call only. Unless it is ranked again, the next call would skip
            # it.
            self._touched.add(queue)
            if head := self._next_of(queue, decided):
                yield head
            serving.update(table, {queue: self._next_demand(queue, decided)})

    def _serving_order(self, table: ShareTable, decided: Container[str]) -> ServingOrder:
        """Return the order of the previous call, with the queues ranked again that have changed since."""
        self._mark, charged = self._cluster.charges.touched_since(self._mark)
        queues = self._touched.union(charged)
        self._touched.clear()
        # A job within its quota gets room in any case. If its department is above its share, it would first wait for
        # all refusals of the other departments, which after a restart is the whole backlog.
        is_behind = is_far_behind(len(self._queue.round.tried) + self._deferred(), self._queue.depth.ready)
        terms = table.tree.revision, is_behind
        if self._serving is None or self._serving_terms != terms:
            self._serving, self._serving_terms = ServingOrder(table, is_quota_first=is_behind), terms
            queues = {*self._ready, *self._delayed}
        self._serving.update(table, {queue: self._next_demand(queue, decided) for queue in sorted(queues)})
        return self._serving

    def _next_demand(self, queue: str, decided: Container[str]) -> Amounts | None:
        head = None if queue == GUEST_QUEUE else self._next_of(queue, decided)
        return None if head is None else self._demand_of(head)

    def _demand_of(self, head: _Head) -> Amounts:
        return self._cluster.charges.preferred_demand(self._positions.next_pods(self._queue[head[1]].pod))

    def _next_of(self, queue: str, decided: Container[str]) -> _Head | None:
        ready = self._head(self._ready, queue, decided)
        refused = self._refused_early.get(queue, ())
        if ready and refused and self._early_refusals < EARLY_REFUSALS:
            first = self._head(self._delayed, queue, decided)
            if first and first[0].negated_priority < ready[0].negated_priority:
                return first
        if queue not in self._delayed or None in refused or len(self._refused_early) >= EARLY_REFUSALS:
            return ready
        delayed = self._head(self._delayed, queue, decided, refused)
        return delayed if delayed and (not ready or self._turn(delayed) < self._turn(ready)) else ready

    def _head(
        self, heaps: dict[str, JobHeap], queue: str, decided: Container[str], without: Container[User | None] = ()
    ) -> _Head | None:
        """Return the first undecided pod of a queue. Pods whose sort key has changed are sorted in again."""
        while heap := heaps.get(queue):
            if (head := heap.first_except(without) if isinstance(heap, UserHeap) else heap.peek()) is None:
                return None
            sort_key, uid = head
            entry = self._queue[uid]
            if uid in decided:
                heap.discard(uid)
            elif entry.ticket in self._steady:
                return head
            elif (current := self._positions.sort_key(entry.pod, entry.arrived)) == sort_key:
                if self._cluster.jobs.group_of(entry.pod) is None:
                    self._steady.add(entry.ticket)
                return head
            else:
                heap.discard(uid)
                self._push(entry, current)
        heaps.pop(queue, None)
        return None

    def _plain_rank(self, head: _Head) -> tuple[bool, SortKey]:
        """Return the rank of a pod by its own priority: a guest does not get the default class of queued jobs."""
        key, entry = head[0], self._queue[head[1]]
        place, queued_at = None if key.is_unplanned else key.place, self._cluster.jobs.queued_at(entry.pod)
        return not key.is_repair, sort_key_of(entry.pod, place, entry.arrived, queued_at)


def in_job_order(cluster: Cluster, pods: Iterable[Pod], decided: Container[str] = ()) -> Iterator[Pod]:
    """Yield these pods in the order of the loop; decide each before asking for the next."""
    if not _has_queues_or_groups(cluster):
        yield from sorted_pods(cluster, pods)
        return
    queue = SchedulingQueue()
    for pod in pods:
        queue.push_or_update(pod, 0.0)
    yield from JobOrder(cluster, queue).take(0.0, len(queue), decided)


def _has_queues_or_groups(cluster: Cluster) -> bool:
    return bool(cluster.queues) or any(cluster.jobs)
