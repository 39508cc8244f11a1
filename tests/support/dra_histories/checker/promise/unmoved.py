"""Finds the jobs within their quota that wait although a move is allowed, and worth it by any reasonable weighing."""

from collections.abc import Iterator
from itertools import combinations
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import min_runtime
from dra_histories.checker.books import NON_PREEMPTIBLE, Books, Gang, Member, gpus, has
from dra_histories.checker.promise.borrowed import Pods
from dra_histories.checker.promise.grants import Grants
from dra_histories.checker.promise.late import Lateness, may_evict
from dra_histories.checker.promise.losses import Losses
from dra_histories.checker.promise.quotas import Quotas, is_placeholder
from dra_histories.checker.promise.reader import Faults, Promise
from dra_histories.checker.promise.room import Room, ties
from dra_histories.checker.promise.wrongful import Loss, Wrongs
from dra_histories.checker.shares import unfair_reclaims

HOUR = 3_600.0
MOST_PODS = 3


class Unmoved(Lateness):
    """Also runs the clock of a job that no borrowed work makes room for, while it is owed a move."""

    def __init__(self, books: Books, grants: Grants) -> None:
        super().__init__(books, grants)
        self._idle_since: dict[Gang, float] = {}
        """Since when moves could have made room for each job, without a break."""
        self._idle_before: dict[Gang, float] = {}

    def _wait(self, seconds: float) -> Iterator[tuple[str, str]]:
        self._idle_before, self._idle_since = self._idle_since, {}
        return super()._wait(seconds)

    def victims_for(self, gang: Gang, quotas: Quotas) -> Pods | None:
        borrowed = super().victims_for(gang, quotas)
        return self._moves_for(gang, quotas) if borrowed is None and quotas.fit else borrowed

    def _finding(self, gang: Gang, victims: Pods) -> tuple[str, str]:
        if super().victims_for(gang, Quotas(self._books)) is not None:
            return super()._finding(gang, victims)
        names = " ".join(one.made.pod for one in victims)
        return "unmoved", f"{gang.name} waits within its quota, though moving {names} is worth it"

    def _moves_for(self, gang: Gang, quotas: Quotas) -> Pods | None:
        """Return a few pods that fit beside the job if all are placed anew; None if there are none."""
        books, job = self._books, gang.workload
        is_stranded = gpus(gang.running) and not has(gang.running, gang.floor)
        if is_stranded or any(one.is_nominated for one in gang.members) or not may_evict(books, job):
            return None
        # Neither the moved pods nor the job are owed room that is reserved for another.
        if set(books.reserving.values()) - {gang} or _has_run_time(books, gang) or job.child_gpus or gang.needs.later:
            return None
        if (room := self._room_for(gang, quotas)) is None:
            return None
        movable = [one for one in books.pods.values() if one.runs and self._may_move(one, gang, quotas)]
        if movable and room.fits_with(movable):
            self._idle_since[gang] = self._idle_before.get(gang, books.now)
        cheap = [one for one in movable if self._is_worth((one,), room)]
        sets = (one for size in range(MOST_PODS) for one in combinations(cheap, size + 1))
        return next((one for one in sets if self._is_worth(one, room) and room.fits_with(one)), None)

    def _may_move(self, pod: Member, other: Gang, quotas: Quotas) -> bool:
        """Whether it is a job or a replica by itself that comes back, and that nothing on the pages protects."""
        books, gang, job = self._books, pod.gang, pod.gang.workload
        own = [one for one in books.pods.values() if one.gang.workload is job]
        is_plain = job.comes_back and quotas.has_own(job) and ties(job) == ties(other.workload) and pod.made.gpus >= 1
        is_alone = sum(gang.needs.minimum.values()) <= 1 and job is not other.workload and not is_placeholder(job)
        is_protected = (
            job.priority > other.workload.priority
            or job.priority >= NON_PREEMPTIBLE
            or job.is_semi
            or job.budget
            or books.now < max(one.bound_at for one in own if one.node) + min_runtime(books, job, other.workload)
            or any(one.limit < inf for one in books.path(job.queue))
            or books.may_be_paused(gang)
            # Each job is moved rarely.
            or any(one.gang.workload is job for one, _ in books.evictions)
        )
        is_covered = len(own) > 1 and job.workload not in books.rollouts and all(one.is_ready for one in own)
        is_steady = all(one.runs for one in own) and (is_covered or not job.serves)
        return is_plain and is_alone and is_steady and not is_protected and not _has_run_time(books, gang)

    def _is_worth(self, pods: Pods, room: Room) -> bool:
        """Whether they lose less, at an hour for each restart, than the job does in an hour and half its idle wait."""
        now, came = self._books.now, max(one.created_at for one in room.ask.gang.members)
        # A new scheduler counts from 0.
        since = max(self._idle_since.get(room.ask.gang, now), self._books.down_until)
        waited = now - max(came, since, *(one.bound_at for one in pods))
        lost = sum(one.made.gpus * (HOUR + one.worked(now) + one.gang.workload.grace) for one in pods)
        return gpus(pods) < sum(room.ask.sizes) and lost <= sum(room.ask.sizes) * (HOUR + waited / 2)


class PromiseWithMoves(Promise):
    """The promise, the clear moves and the fair shares.

    That takes settings which allow moves, and quotas of all models or of none.
    """

    judges_models = True

    def __init__(self, losses: list[Loss] | None = None) -> None:
        """Each reclaim is compared with the best plan and added to `losses`, if there is such a list."""
        super().__init__()
        self._lateness, self._losses = Unmoved(self.books, self._grants), None if losses is None else Losses(losses)

    def _faults(self, wrongs: Wrongs, evicted: list[ev.Evicted]) -> Faults:
        yield from wrongs.faults()
        if all(one.quota != ev.UNLIMITED for one in self.books.queues.values()):
            # The checker's fair shares do not know the remainder.
            yield from unfair_reclaims(self.books, evicted)
        if self._losses is not None:
            self._losses.add(wrongs)


def _has_run_time(books: Books, gang: Gang) -> bool:
    """Whether it may be known to end soon, which can make a move pointless."""
    job = gang.workload
    return bool(job.declared) or any(one.default_run_time or one.max_run_time for one in books.path(job.queue))
