"""Tries every set of borrowed pods that could leave for a job within its quota."""

from collections import Counter
from collections.abc import Callable, Iterator
from itertools import combinations
from math import inf

from dra_histories.checker.asks import min_runtime
from dra_histories.checker.books import NON_PREEMPTIBLE, Books, Gang, Member, gpus, has
from dra_histories.checker.promise.grants import Choice, Grants, core_of, pieces_of, running_gangs
from dra_histories.checker.promise.quotas import REMAINDER, Quotas, is_placeholder
from dra_histories.checker.promise.room import Room, likeness

ROUNDING = 2.0
"""Objects have their times in whole seconds."""
Pods = tuple[Member, ...]


class Borrowed:
    """A set may leave if nothing protects its pods, and each pool is above its quota until its last job goes.

    If the pools must `keep_quotas`, none may end below its own. The `spared` pods are not tried.
    """

    def __init__(
        self,
        books: Books,
        quotas: Quotas,
        grants: Grants,
        room: Room,
        *,
        keep_quotas: bool = False,
        spared: Callable[[Member], bool] = lambda _: False,
    ) -> None:
        self._books, self._quotas, self._grants, self._room = books, quotas, grants, room
        self._keep_quotas, self._spared, self._job = keep_quotas, spared, room.ask.job
        self._running = [one for one in books.pods.values() if one.runs and one not in room.leaving]
        self._own_pools = quotas.pools(self._job)

    def victims(self) -> Pods | None:
        """Return pods that would make room, if there are some whichever replicas the quotas protect."""
        if self._room.fits(()):
            return ()
        gangs = [one for one in running_gangs(self._books) if one is not self._room.ask.gang and self._is_open(one)]
        ways = [[one for one in self._ways_to_shrink(gang) if self._may_leave(one)] for gang in gangs]
        found = None
        for choice in self._grants.generous(self._quotas):
            allowed = [some for its in ways if (some := [one for one in its if self._respects(choice, one)])]
            if (found := self._search(allowed, (), set())) is None:
                return None
        return found

    def _search(self, ways: list[list[Pods]], gone: Pods, tried: set) -> Pods | None:
        """Return `gone` with at most one way of each further gang. A set that may not leave never may with more."""
        key = len(ways), likeness(gone)
        if key in tried or not self._may_leave(gone):
            return None
        tried.add(key)
        if self._room.fits(gone):
            return gone
        if not ways or not self._room.fits({*gone, *(pod for its in ways for one in its for pod in one)}):
            return None
        tries = (self._search(ways[1:], (*gone, *one), tried) for one in ((), *ways[0]))
        return next((one for one in tries if one is not None), None)

    def _is_open(self, gang: Gang) -> bool:
        """Whether it is ours to evict, and has had its minimum runtime."""
        job, pods = gang.workload, gang.running
        is_old = self._books.now >= max(one.bound_at for one in pods) + min_runtime(self._books, job, self._job)
        return bool(self._quotas.pools(job)) and is_old and all(one in self._running for one in pods)

    def _ways_to_shrink(self, gang: Gang) -> Iterator[Pods]:
        """Yield each kind of surplus that leaves the gang its minimum, and then all of it."""
        pods, seen, minimum = gang.running, set(), gang.floor
        pieces = [one for one in pieces_of(pods) if not any(pod.made.parent == one[0].made.pod for pod in pods)]
        for chosen in (one for size in range(len(pieces)) for one in combinations(pieces, size + 1)):
            gone = tuple(pod for piece in chosen for pod in piece)
            key = likeness(gone), tuple(sorted(one.made.part for one in gone))
            if key not in seen and len(gone) < len(pods) and has([one for one in pods if one not in gone], minimum):
                seen.add(key)
                yield gone
        yield tuple(pods)

    def _respects(self, choice: Choice, gone: Pods) -> bool:
        gang = gone[0].gang
        return all(map(self._is_unwanted, gone)) or not any(
            one.is_broken_by(gone) for one in choice if one.gang is gang
        )

    def _is_unwanted(self, pod: Member) -> bool:
        """Whether it goes whatever its queue holds."""
        return is_placeholder(pod.gang.workload) or self._books.now >= overrun_at(self._books, pod)

    def _may_leave(self, gone: Pods) -> bool:
        wanted = [one for one in gone if not self._is_unwanted(one)]
        if any(map(self._spared, gone)) or not all(map(self._may_borrow, wanted)):
            return False
        left = [one for one in self._running if one not in gone]
        for job in {one.gang.workload for one in gone}:
            if sum(one.is_ready for one in left if one.gang.workload is job) < job.budget:
                return False
        pools = {pool for one in wanted if one.made.gpus for pool in self._quotas.pools(one.gang.workload)}
        return all(self._can_spare(one, wanted, left) for one in pools.difference(self._own_pools))

    def _may_borrow(self, pod: Member) -> bool:
        job = pod.gang.workload
        pool = self._quotas.pools(job)[0]
        if pool == self._own_pools[0] or self._grants.is_fixed(job):
            return False
        if not self._books.has_only_cpus(job):
            return bool(gpus(pod.gang.running))
        # No queue here has a quota of CPUs but `default-queue`, as it is shipped.
        return pool != REMAINDER and job.priority < NON_PREEMPTIBLE and not job.is_semi

    def _can_spare(self, pool: str, wanted: list[Member], left: list[Member]) -> bool:
        quotas = self._quotas
        # A pod that starts at this moment may have been placed after the decision that is compared.
        after = quotas.used(pool, (one for one in left if not self._keep_quotas or one.bound_at < self._books.now))
        if after >= quotas.most[pool]:
            return True
        lost = Counter(one.gang for one in wanted if pool in quotas.pools(one.gang.workload))
        last = max(self._last_to_go(gang, [one for one in wanted if one.gang is gang]) for gang in lost)
        return not self._keep_quotas and after + last > quotas.most[pool]

    def _last_to_go(self, gang: Gang, gone: list[Member]) -> float:
        """Return the GPUs of the largest indivisible part of these pods."""
        core = core_of(gone, gang.floor) if len(gone) == len(gang.running) else []
        return gpus(core) if core else max(map(gpus, pieces_of(gone)))


def overrun_at(books: Books, pod: Member) -> float:
    """Return from when on the pod is surely over its queue's maximum run time or idle time."""
    job = pod.gang.workload
    if (limit := books.max_idle_time(job)) == inf:
        return _outrun_at(books, pod)
    run = [one for one in books.pods.values() if one.runs and one.gang.workload is job]
    # A proof that will lapse may do so before anybody has the room.
    since = books.idle_since(run) if all(one.idle[1] == inf for one in run) else inf
    return min(since + limit + ROUNDING, _outrun_at(books, pod))


def _outrun_at(books: Books, pod: Member) -> float:
    """An edit may leave the pod its old terms."""
    job = pod.gang.workload
    if (limit := books.max_run_time(job)) == inf or any(one.name in books.limited_at for one in books.path(job.queue)):
        return inf
    return max(one.bound_at for one in pod.gang.running or [pod]) + limit + ROUNDING
