"""Finds the jobs within their quota that borrowed work could make room for, and that do not start."""

from collections.abc import Collection, Iterator
from math import inf

from dra_histories.checker import events as ev
from dra_histories.checker.asks import Ask, ask_of, can_start
from dra_histories.checker.books import NON_PREEMPTIBLE, Books, Gang, Member, gpus
from dra_histories.checker.exemptions import troubled_nodes
from dra_histories.checker.promise.borrowed import ROUNDING, Borrowed, Pods, Terms, names, overrun_at
from dra_histories.checker.promise.grants import Grants
from dra_histories.checker.promise.quotas import Quotas
from dra_histories.checker.promise.room import Room
from dra_histories.checker.services import may_be_safe
from dra_histories.checker.shortage import sure_parts, surely_shares_loss

ALLOWANCE_SECONDS = 120.0
"""So long a job may be owed a start, beside the time in which its victims terminate."""
PATIENCE_SECONDS, QUICK_SECONDS = 1800.0, 300
"""So long a job waits for a pod that is terminating anyway, if it could have victims with this grace period."""
HOLD_BACK_SECONDS = 7200.0
HELD_BACK_SECONDS = 3 * 86_400.0


def is_within_quota(books: Books, quotas: Quotas, ask: Ask, own: Collection[Member] = ()) -> bool:
    """Whether the job asks for GPUs that its queue's quota has left. Its `own` promises are part of the ask."""
    job, placed = ask.job, placed_beside(books, own)
    if not (quotas.has_own(job) and sum(ask.sizes)):
        return False
    later = sum(sum(later_sizes(one)) for one in _other_nominees(books, ask) if one.workload.queue == job.queue)
    left = [amount - later for _, amount in quota_left(quotas, job, placed)]
    return sum(ask.sizes) <= max(left, default=0) or len(ask.sizes) <= sum(
        max(one, 0) // max(ask.sizes) for one in left
    )


def quota_left(quotas: Quotas, job: ev.Submitted, placed: list[Member]) -> tuple[tuple[str, float], ...]:
    """Return each model that the job may use, with what its queue's quota of that has left beside these pods."""
    usable = (one for one in quotas.by_model if not one.model or job.model in {"", one.model})
    return tuple((one.model, one.most[job.queue] - one.used(job.queue, placed) - one.held(job.queue)) for one in usable)


def placed_beside(books: Books, own: Collection[Member]) -> list[Member]:
    return [one for one in books.pods.values() if one.node or (one.is_nominated and one not in own)]


def later_sizes(gang: Gang) -> list[float]:
    """Return the GPUs of each member that is created only once the first ones run."""
    begun = {one.made.part for one in gang.members}
    return [each for part, each in gang.needs.later.items() if part not in begun for _ in range(gang.floor[part])]


def _other_nominees(books: Books, ask: Ask) -> list[Gang]:
    """Return the other gangs that are promised a start. No event tells the places of their later members yet."""
    return [one for one in {pod.gang: None for pod in books.promised} if one is not ask.gang and not one.running]


def may_evict(books: Books, job: ev.Submitted) -> bool:
    """Whether neither its owner nor its queue's maximum run time has taken that right."""
    return job.may_evict and not books.has_yielded(job)


def room_behind_earlier_jobs(
    books: Books, quotas: Quotas, ask: Ask, own: Collection[Member] = (), leaving: Collection[Member] = ()
) -> Room | None:
    """Return the job's room, less what earlier jobs within quota have reserved; None if they need its quota.

    A node that is broken is no room either.
    """
    is_idle = Room(books, ask, own).fits(())
    reserved = {
        node: gang
        for node, gang in books.reserving.items()
        if gang is not ask.gang and _is_earlier(books, gang, ask.gang) and (is_idle or may_evict(books, gang.workload))
    }
    waiting = {gang: [one for one in gang.members if not (one.node or one.is_nominated)] for gang in reserved.values()}
    asks = (ask_of(books, gang) or Ask(gang, [gpus(pods)]) for gang, pods in waiting.items())
    # As the job found them: its own promise may take an earlier one above the quota.
    within = (one for one in asks if is_within_quota(books, quotas, one, own) or _needs_none(one))
    earlier = {one.gang: sum(one.sizes) for one in within}
    first = [amount for gang, amount in earlier.items() if gang.workload.queue == ask.job.queue]
    if not is_within_quota(books, quotas, ask._replace(sizes=[*ask.sizes, *first]), own):
        return None
    closed = [*(node for node, gang in reserved.items() if gang in earlier), *troubled_nodes(books)]
    left = quota_left(quotas, ask.job, placed_beside(books, own))
    ask = ask._replace(most=tuple((model, amount - sum(first)) for model, amount in left if model))
    return Room(books, ask, own, closed, leaving, [one for gang in earlier for one in waiting[gang]])


def _needs_none(ask: Ask) -> bool:
    """Whether the job is non-preemptible and asks for no GPUs. No queue here has a quota of CPUs."""
    return not sum(ask.sizes) and ask.job.priority >= NON_PREEMPTIBLE


def _is_earlier(books: Books, one: Gang, other: Gang) -> bool:
    """Whether the one may be the older job, or its queue puts it first. Gangs and Jobs keep their age with new pods."""
    if one.workload.queue == other.workload.queue and one.workload.priority > other.workload.priority:
        return True
    came, job = books.submitted_at[one.workload.workload], other.workload
    takes_turns = job.queue == one.workload.queue and any(queue.fair_by for queue in books.path(job.queue))
    if job.keeps_place and job.workload not in books.scaled and not takes_turns:
        return came <= books.submitted_at[job.workload] + ROUNDING
    return came <= max(pod.created_at for pod in other.members) + ROUNDING


def is_held_back(books: Books, quotas: Quotas, ask: Ask) -> bool:
    """Whether an earlier job of its queue has waited for two hours, has reserved, and fits the quota or `_is_alone`.

    That holds back no higher priority, and no job that leaves it its quota. Its nodes are closed to that one anyway.
    """
    waiting = (one.created_at for one in ask.gang.members if not one.node)
    if books.now > min(waiting, default=books.now) + HELD_BACK_SECONDS:
        return False
    for gang in set(books.reserving.values()) - {ask.gang}:
        job = gang.workload
        if job.queue != ask.job.queue or books.now < books.submitted_at[job.workload] + HOLD_BACK_SECONDS - ROUNDING:
            continue
        other = ask_of(books, gang)
        if not (other and _is_earlier(books, gang, ask.gang) and can_start(books, other, ())):
            continue
        both = ask._replace(sizes=[*ask.sizes, *other.sizes])
        if ask.job.priority > job.priority or is_within_quota(books, quotas, both, ask.gang.members):
            continue
        most = min(quotas.most[job.queue], *(one.limit for one in books.path(job.queue)))
        if sum(other.sizes) <= most or _is_alone(books, other):
            return True
    return False


def _is_alone(books: Books, ask: Ask) -> bool:
    """Whether the job could start in the room that it has reserved, beside all that other queues run."""
    running = ((one, one.gang.workload) for one in books.pods.values() if one.node and not one.is_leaving)
    others = [one for one, job in running if job.queue != ask.job.queue and job.priority >= 0]
    own = {node for node, gang in books.reserving.items() if gang is ask.gang and node in books.nodes}
    return can_start(books, ask, others, dict.fromkeys(books.nodes.keys() - own if own else (), inf))


class Lateness:
    """Keeps a clock for each job that is owed a start. `owed` has those for which pods had to leave."""

    def __init__(self, books: Books, grants: Grants) -> None:
        self._books, self._grants = books, grants
        self._clocks: dict[Gang, float] = {}
        self.owed: set[Gang] = set()

    @property
    def has_suspects(self) -> bool:
        return bool(self._clocks)

    def started(self, gang: Gang) -> None:
        self._clocks.pop(gang, None)

    def until(self, end: float) -> Iterator[tuple[str, str]]:
        """Let time pass without an event."""
        books = self._books
        while books.now < end:
            then = min(one for one in (end, *self._turning_points()) if one > books.now)
            yield from self._wait(then - books.now)
            books.now = then

    def _turning_points(self) -> Iterator[float]:
        """Yield when the scheduler returns, a back-off, cool-down or minimum runtime ends, or a pod overruns."""
        books = self._books
        yield books.down_until
        yield from (end - before for end in books.cools_until.values() for before in (0, PATIENCE_SECONDS))
        terms = {time for one in books.queues.values() for time in (one.preempt_after, one.reclaim_after) if time}
        for pod in books.pods.values():
            yield from (pod.gang.waits_until, pod.nomination[0] + PATIENCE_SECONDS)
            if pod.runs:
                yield from (overrun_at(books, pod), *(pod.bound_at + one for one in terms))

    def _wait(self, seconds: float) -> Iterator[tuple[str, str]]:
        books = self._books
        before, self._clocks = self._clocks, {}
        if books.now < books.down_until or not (waiting := books.waiting_gangs):
            return
        quotas = Quotas(books)
        for gang in (one for one in waiting if quotas.fit or one.workload.serves):
            if self._awaits_grace_period(gang, quotas) or self._awaits_cooldown(gang, quotas):
                self._clocks |= {gang: before[gang]} if gang in before else {}
            elif (victims := self.victims_for(gang, quotas)) is not None:
                self._clocks[gang] = before.get(gang, 0) + seconds
                self.owed |= {gang} if victims else set()
                if self._clocks[gang] > ALLOWANCE_SECONDS:
                    yield self._finding(gang, victims)

    def _finding(self, gang: Gang, victims: Pods) -> tuple[str, str]:
        way = f"{names(victims)} could leave" if victims else "it has room"
        return "late", f"{gang.name} waits within its quota, though {way}"

    def _awaits_grace_period(self, gang: Gang, quotas: Quotas) -> bool:
        """Whether it is promised a place that a pod is still leaving, on a node or in a queue.

        For pods that are not its victims it waits half an hour, and longer only if it has no harmless, quick ones.
        """
        books = self._books
        if not (nodes := {one.nomination[1] for one in gang.members if one.is_nominated and not one.node}):
            return bool(books.pool) and self._fits_soon(gang, quotas)
        victims = {one for one, by in books.evictions if by and by.gang is gang}
        if later_sizes(gang):
            # Only the pods that it awaits show where its later members are promised their places.
            victims.update(books.pods.get(name) for one in gang.members if one.is_nominated for name in one.awaits)
        leaving = [one for one in books.pods.values() if one.node and one.is_leaving]
        if not victims.isdisjoint(leaving):
            return True
        if not any(one.node in nodes or books.share_a_queue(gang.workload, one.gang.workload) for one in leaving):
            return False
        if books.now < min(one.nomination[0] for one in gang.members if one.is_nominated) + PATIENCE_SECONDS:
            return True
        terms = Terms(keep_quotas=True, outages=0, spared=lambda pod: pod.gang.workload.grace > QUICK_SECONDS)
        return self._borrowed_for(gang, quotas, terms) is None

    def _fits_soon(self, gang: Gang, quotas: Quotas) -> bool:
        """Whether pods that end in its first half hour make room. Beside a NodePool, no promise tells that."""
        books, end = self._books, min(one.created_at for one in gang.members if not one.node) + PATIENCE_SECONDS
        ending = [one for one in books.pods.values() if one.node and one.leaving_since + one.gang.workload.grace <= end]
        room = self._room_for(gang, quotas) if ending and books.now < end else None
        return room is not None and not room.fits(()) and room.fits(ending)

    def _awaits_cooldown(self, gang: Gang, quotas: Quotas) -> bool:
        """Whether the GPUs of force-deleted pods make room within half an hour. A repair does not wait for them."""
        books = self._books
        nodes = [node for node, end in books.cools_until.items() if books.now < end <= books.now + PATIENCE_SECONDS]
        room = self._room_for(gang, quotas) if nodes and not gang.is_in_part else None
        if room is None or room.fits(()):
            return False
        room.cool(nodes)
        return room.fits(())

    def victims_for(self, gang: Gang, quotas: Quotas) -> Pods | None:
        """Return the borrowed pods, perhaps none, whose room the job is owed now."""
        has_other_way = any(one.is_nominated for one in gang.members)
        return self._borrowed_for(gang, quotas, Terms(keep_budgets=has_other_way or not quotas.fit))

    def _borrowed_for(self, gang: Gang, quotas: Quotas, terms: Terms) -> Pods | None:
        if (room := self._room_for(gang, quotas)) is None:
            return None
        if not quotas.fit:
            # While a node is missing, a service is owed the pods that come back, above their queues' parts of the rest.
            if not (parts := sure_parts(self._books, gang.workload, sum(room.ask.sizes))):
                return None
            quotas, is_spared = Quotas(self._books), terms.spared
            running = [one for one in self._books.pods.values() if one.runs and not one.is_leaving]
            within = {queue for queue in parts if quotas.used(queue, running) <= quotas.most[queue]}
            quotas.most |= parts

            def stays(pod: Member) -> bool:
                job = pod.gang.workload
                keeps_quota = job.queue in within if job.serves else not surely_shares_loss(self._books, pod.gang)
                return keeps_quota or may_be_safe(self._books, pod.gang) or is_spared(pod)

            terms = terms._replace(spared=stays)
        if not may_evict(self._books, gang.workload):
            return () if room.fits(()) else None
        return Borrowed(self._books, quotas, self._grants, room, terms).victims()

    def _room_for(self, gang: Gang, quotas: Quotas) -> Room | None:
        """Return the room of a job that is within its quota, and that no earlier one holds back."""
        books = self._books
        own = [one for one in gang.members if one.is_nominated]
        if (ask := ask_of(books, gang)) is None or books.is_too_long(gang):
            return None
        if not is_within_quota(books, quotas, ask, own) or not (
            room := room_behind_earlier_jobs(books, quotas, ask, own)
        ):
            return None
        if is_held_back(books, quotas, ask):
            return None
        later = [size for one in _other_nominees(books, ask) for size in later_sizes(one)]
        room.ask = room.ask._replace(sizes=[*ask.sizes, *later])
        return room
